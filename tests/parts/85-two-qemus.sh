# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# a guest between this QEMU and those of Debian 13 and its backports
# when: all
# runs: beside

# shellcheck source=/dev/null
. "$SRC/tests/lib/trixie.sh"
packages_need xen # has mmdebstrap

t_gcc_build || exit 1
CHECK_ALL='' t_product
between_qemus() { # a tiny guest changes hosts, and resets there
	local t
	for t in tests/unit/guest/test_driver_{qemu,slow}; do
		make -s -C "$GCC_BUILD" "$t" &&
			REMUS_TRACK_LIB=$GCC_BUILD/src/libremus-track.so \
			REMUS_OTHER_QEMU=$TRIXIE_QEMU "$GCC_BUILD/$t" || return
	done
}
for suite in trixie trixie-backports; do
	trixie_qemu "$suite"
	export OTHER_QEMU=$TRIXIE_QEMU
	t_run "driver beside QEMU of $suite" between_qemus || :
	t_run "guests beside QEMU of $suite" "$SRC/tests/e2e/run" versions || :
done
# The part e2e runs these under Debian 13's QEMU.
t_run "short pauses of QEMU of $suite" "$SRC/tests/e2e/run" saves || :
t_run "recovery under QEMU of $suite" "$SRC/tests/e2e/run" 'recovery*' || :
