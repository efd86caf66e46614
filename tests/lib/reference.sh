# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# reference.sh - parts of tests/check run their labs on Debian 13, the system that users have: with
# its QEMU, libvirt, Pacemaker and pcs, and with a product that is built for its libraries.  On another system
# that happens in a root of trixie.sh.  Sourced by parts.sh.
#
#   t_reference CMD...   CMD is t_run or t_cases, and runs on Debian 13
#   t_reference_build    makes the root and the product, once in a run

# shellcheck source=tests/lib/trixie.sh
. "${BASH_SOURCE[0]%/*}/trixie.sh"

is_reference() { grep -qsx VERSION_CODENAME=trixie /etc/os-release; }

# CMD... in the root, with the variables that parts set for their labs.  The root shares the
# directory of all runs' logs, because this run's exists only after a failure.
reference_exec() {
	local name settings=() logs
	for name in CASES_{PASSED,PIECE} REMUS_{LOGS,KEEP,SLOW} CLOCK_SECONDS SAVES SEED SOAK_SEED; do
		[ -z "${!name:-}" ] || settings+=("$name=${!name}")
	done
	logs=$(dirname "${REMUS_LOGS%/*}")
	mkdir -p "$logs"
	TRIXIE_SHARE=$(printf '%s\n' "$logs" "$CHECK_DIR" "$SRC") trixie_exec "$PART_DIR" \
		env "${settings[@]}" TMPDIR=/var/tmp "REMUS_PRODUCT=$CHECK_DIR/reference-product" "$@"
}

# In a process of its own, so that t_run survives its failure.
reference_make() (
	packages_need xen && trixie_labs_root && # the group xen has mmdebstrap
		mkdir -p "$CHECK_DIR/reference-build" || exit
	reference_exec "BUILD_ONCE=${BUILD_ONCE:-}" "$SRC/tests/lib/reference-build" "$CHECK_DIR/reference-build"
)

t_reference_build() {
	local lock rc=0 built=$CHECK_DIR/reference.built
	! is_reference || return 0
	exec {lock}>"$built.lock"
	flock "$lock"
	[ -e "$built" ] || { t_run "builds on Debian 13" reference_make && : >"$built"; } || rc=$?
	exec {lock}>&-
	[ "$rc" -eq 0 ] || return "$rc"
	trixie_labs_root
}

t_reference() {
	if is_reference; then
		"$@"
		return
	fi
	t_reference_build || return
	machine_lock shared # a lab in the root has another cache, and so another lock
	T_THERE=reference_exec "$@"
}
