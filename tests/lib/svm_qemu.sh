# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# svm_qemu.sh - the QEMU that emulates a host with AMD's SVM, on which a hypervisor runs Linux.
#
#   svm_qemu     sets SVM_QEMU, a command as an array; it is built once, and kept in the cache
#
# helper_vmrun() in svm_helper.c delivers an injected interrupt and leaves it in
# cs->exception_index too.  The CPU loop then delivers it again, even while interrupts are off, and
# a Linux guest hangs within a minute.  Debian's QEMU 7.2, 10.0 and 11.1 all have that assignment,
# so Debian's source package is built without it, and with the labs' few devices only.
#
# In QEMU 7.2, VMRUN and #VMEXIT also load DR7 by a plain assignment, so that a guest's hardware
# breakpoints never fire.  Here they call cpu_x86_update_dr7() of bpt_helper.c, as a MOV to DR7 does.
#
# Needs packages and common.

# shellcheck source=tests/lib/archive.sh
. "$TESTS_DIR/lib/archive.sh"
# shellcheck source=tests/lib/svm_qemu_speed.sh
. "$TESTS_DIR/lib/svm_qemu_speed.sh"

# Under QEMU's emulation smap kills Xen's dom0, rdtscp its PVH guests, and vector state corrupts
# the memory of both.  With erms or fsrm a kernel would copy byte by byte.
# shellcheck disable=SC2034 # for the labs
SVM_CPU=max,-smap,-smep,-pku,-la57,-umip,-avx,-avx2,-f16c,-fma,-xsave,-rdtscp,-erms,-fsrm
SVM_QEMU_VERSION=1:7.2+
SVM_QEMU_DEVICES="Q35 I440FX VIRTIO_PCI VIRTIO_BLK VIRTIO_NET VIRTIO_9P HPET"

svm_qemu_mend() { # FILE
	sed -i.orig '/case SVM_EVTINJ_TYPE_INTR:/{n;/cs->exception_index = vector;/d}' "$1"
	! cmp "$1" "$1.orig" || return 1
	sed -i -E '/env->dr\[7\] = x86_ldq_phys/{N;s/env->dr\[7\] = (.*);/cpu_x86_update_dr7(env, \1);/}' "$1"
	[ "$(grep -c cpu_x86_update_dr7 "$1")" = 2 ]
}

# A compiler that optimises only what emulates the processor, which shortens the build.
svm_qemu_compiler() { # FILE
	cat >"$1" <<-'END'
		#!/bin/bash
		case ${*: -1} in
		*/tcg/* | */fpu/* | */target/i386/* | */softmmu/* | */util/* | */qom/* | */hw/core/cpu*) exec gcc "$@" ;;
		esac
		exec gcc "$@" -O0 -U_FORTIFY_SOURCE
	END
	chmod +x "$1"
}

svm_qemu_make() {
	local src=$1/src
	archive_source "$1" qemu "$SVM_QEMU_VERSION"
	svm_qemu_mend "$src/target/i386/tcg/sysemu/svm_helper.c"
	svm_qemu_speed_up "$src"
	# shellcheck disable=SC2086 # words
	printf 'CONFIG_%s=y\n' $SVM_QEMU_DEVICES >"$src/configs/devices/x86_64-softmmu/lab.mak"
	svm_qemu_compiler "$1/cc"
	mkdir "$1/build" "$1/out"
	cd "$1/build"
	PATH=/usr/bin:/bin # Debian's python and meson; no compiler cache
	"$src/configure" --cc="$1/cc" --target-list=x86_64-softmmu \
		--with-git-submodules=ignore --without-default-features --without-default-devices \
		--with-devices-x86_64=lab --enable-tcg --enable-virtfs --enable-attr --enable-cap-ng \
		--enable-fdt=system --disable-install-blobs --disable-debug-info --disable-qom-cast-debug \
		--disable-stack-protector --disable-werror --enable-trace-backends=nop
	ninja -j"$(nproc)" qemu-system-x86_64
	cp qemu-system-x86_64 "$1/out/"
}

svm_qemu() {
	local digest dir
	packages_need build lab svm
	[ -n "$(archive_sources deb)" ] || packages_apt update || :
	digest=$({ echo "$SVM_QEMU_VERSION $SVM_QEMU_DEVICES"
		declare -f svm_qemu_{mend,keep_jumps,filter_pauses,compiler,make}; } | sha256sum)
	archive_cached dir svm-qemu "${digest:0:16}" svm_qemu_make
	# shellcheck disable=SC2034 # for the labs
	SVM_QEMU=("$dir/qemu-system-x86_64" -L /usr/share/qemu -L /usr/share/seabios)
}
