# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Debian 13: its gcc without a warning, make check, and its QEMUs beside ours
# when: long

# shellcheck source=/dev/null
. "$SRC/tests/lib/trixie.sh"
packages_need xen # has mmdebstrap
export TRIXIE_SHARE=$CHECK_DIR

t_gcc_build || exit 1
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
	t_run "short pauses of QEMU of $suite" "$SRC/tests/e2e/run" saves || :
	t_run "recovery under QEMU of $suite" "$SRC/tests/e2e/run" 'recovery*' || :
done

# From here on in there, also by t_make_check.
make() { trixie_exec "$PART_DIR/build" make "$@"; }
build() {
	mkdir build
	trixie_exec "$PART_DIR/build" "$SRC/configure" --quiet --enable-werror &&
		make -s -j"$(nproc)"
}
trixie_root
t_run "builds with its gcc" build && t_make_check "$PART_DIR/build" check || :

# It installs a cluster, so in a root of its own, and a copy of the sources.
tutorial() {
	trixie_cached TRIXIE_ROOT debian-13-cluster apt trixie mount ca-certificates
	git clone -q "$REMUS_CHECKOUT" "$PART_DIR/sources" &&
		trixie_exec "$PART_DIR/sources" tests/cluster/run --asked tutorial adopt
}
t_run "the tutorial and adopt, with its Pacemaker, pcs and libvirt" tutorial || :
t_run "the view, with its libvirt" trixie_exec "$PART_DIR/sources" tests/libvirt/run --long || :
