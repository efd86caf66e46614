# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# tiny guests under Debian 13's QEMU, which asserts more than Debian 12's
# when: all
# runs: beside

# shellcheck source=/dev/null
. "$SRC/tests/lib/trixie.sh"
packages_need lab xen # has mmdebstrap
t_gcc_build || exit 1

for suite in trixie ${CHECK_LONG:+trixie-backports}; do
	trixie_qemu "$suite"
	for name in disk_options guest_sleep gpu_reset ioeventfd_drain many_ranges remusd_crash usual_guest; do
		T_TEST=tests/qemu/test_$name.sh
		t_run "$name, $suite" env "top_builddir=$GCC_BUILD" "TINY_QEMU=$TRIXIE_QEMU" \
			bash "$SRC/$T_TEST" || :
	done
done
