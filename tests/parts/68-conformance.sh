# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# every device is busy through failovers, under Debian 12's and 13's QEMU; --long: a hundred, and the newest
# when: all
# runs: beside

# shellcheck source=/dev/null
. "$SRC/tests/lib/trixie.sh"
packages_need lab xen # has mmdebstrap
t_gcc_build || exit 1

conforms() { # TITLE [VARIABLE=VALUE...]
	t_run "$1" env "top_builddir=$GCC_BUILD" "${@:2}" bash "$SRC/tests/qemu/conformance.sh" || :
}
with_qemu() { # TITLE PROGRAM
	conforms "$1" "TINY_QEMU=$2" ${CHECK_LONG:+FAILOVERS=100}
	[ -z "${CHECK_LONG:-}" ] || conforms "$1, full stops" "TINY_QEMU=$2" FAILOVERS=20 PLAIN_STOPS=1
}

with_qemu "this host's" qemu-system-x86_64
for suite in trixie ${CHECK_LONG:+trixie-backports}; do
	trixie_qemu "$suite"
	with_qemu "$suite" "$TRIXIE_QEMU"
done
# Elsewhere the case "devices" of the part kvm-more stands in.
if [[ -n ${CHECK_LONG:-} && -w /dev/kvm ]] && grep -qwE 'vmx|svm' /proc/cpuinfo; then
	conforms KVM ACCEL=kvm FAILOVERS=300
fi
