# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# nested.sh - the one failure after which a case of a PVH or HVM guest gets a second try.
#
# QEMU's emulation of SVM sometimes leaks host state into a guest's, and Xen then ends that guest.
# Any other failure is the product's or the test's.
#
#   nested_symptom LOG...     print the first line of Xen's console that shows it; 1: there is none
#   nested_case TYPE CMD...   run CMD with a guest of this type; once more after that symptom

# hvm_triple_fault() in xen/arch/x86/hvm/hvm.c, and domain_crash() called by Xen's SVM code.
NESTED_SYMPTOM='d[1-9][0-9]*v[0-9]+ Triple fault - invoking HVM shutdown action'
NESTED_SYMPTOM+='|domain_crash called from (.*/)?svm\.c:[0-9]+'

nested_symptom() {
	local line
	line=$(grep -ahsE "\(XEN\) ($NESTED_SYMPTOM)" "$@") || [ -n "$line" ] || return 1
	echo "${line%%[$'\r\n']*}"
}

# In a process of its own, so that what it began ends with it.
nested_try() ( # TYPE CMD...
	set -e
	cleanups_begin
	XEN_TYPE=$1 "${@:2}"
)

nested_case() { # TYPE CMD...
	local try rc symptom why
	for try in 1 2; do
		set +e
		nested_try "$@" 2>&1 | tee "$LAB_DIR/nested.out"
		rc=${PIPESTATUS[0]}
		set -e
		[ "$rc" -ne 0 ] || return 0
		# The cleanups of pair_start print after the failure.
		why=$(sed '/^--- /,$d' "$LAB_DIR/nested.out" | tail -n 1)
		xen_guest_log alpha || :
		xen_guest_log beta || :
		symptom=$(nested_symptom "$LAB_DIR"/*-console.log) ||
			die "$1: $why (exit $rc; no fault of the emulation on Xen's console)"
		[ "$try" -eq 1 ] || die "$1: the emulation failed twice: $symptom"
		fact "retry 1 of 1 after $symptom"
		xen_off
		rm -f "$LAB_DIR"/*-console.log
	done
}
