# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034,SC2153,SC2154 # shared by the files of the soak
#
# faults.sh - the soak's faults; see admin.sh for soak_do_KIND.
#
# A fault that destroys copies is usually careful: it waits until the cluster is at rest and each
# VM that it hits has a complete copy on another node.  It excuses nothing, whatever the
# administrator does next.  One in five strikes at once.  That one excuses a VM's next boot if the
# struck node had an instance of it, and no other node has a complete copy afterwards.
# With witnesses, oracle.sh decides that instead.

soak_do_cut() {
	local cable
	soak_pick cable repl repl svc
	soak_step "cut_$cable" "$node"
	soak_remember "cut:$cable:$node" soak_heal "$node" "$cable"
	link_cut "$node" "$cable"
	SOAK_LAST_FAULT=$SECONDS
}

soak_heal() {
	link_heal "$1" "$2"
	SOAK_LAST_FAULT=$SECONDS
}

soak_do_slow() {
	local mbit
	soak_pick mbit 10 30
	soak_step slow_link "$node: $mbit Mbit/s"
	soak_remember "slow:$node" link_throttle "$node" 0
	link_throttle "$node" "$mbit"
}

# VM...: they can lose $node.  Each remusd has had the time to notice the previous fault.
soak_is_expendable() {
	local v
	[ "$SECONDS" -gt $((SOAK_LAST_FAULT + SOAK_LINK_TIMEOUT_S)) ] && soak_at_rest || return 1
	soak_find_copies
	for v; do
		! soak_holds "$v" "$node" 'protected|guest|replica' ||
			{ ! soak_holds "$v" "$node" guest && soak_copy_elsewhere "$v" "$node"; } || return 1
	done
	soak_at_rest
}

soak_nothing_stops() {
	local n
	for n in "${SOAK_MEMBERS[@]}"; do
		! quiet "$n" pgrep -f '/remus/vm (stop|demote)$' || return 1
	done
}

# SINCE VM...: a stop or a switchover that began before the fault may still take the other copy.
# So it has to be there both at once and after those have ended.
soak_excuse_if_lost() {
	local since=$1 v pass
	local -A lost=()
	shift
	for pass in first second; do
		[ "$pass" = first ] || { sleep 2 && wait_until 60 soak_nothing_stops; } || :
		soak_find_copies
		for v; do
			soak_copy_elsewhere "$v" "$node" || lost[$v]=1
		done
	done
	for v in "${!lost[@]}"; do
		soak_excuse "$v" "the loss of its only copy" "$since"
		soak_expire "$excuse"
	done
}

# KIND VM...: soak_strike_KIND destroys what $node has of these.  Pacemaker neither fences nor
# recovers in maintenance.
soak_strike() {
	local kind=$1 v hit=() since manner=carefully
	shift
	soak_undo 'maintenance:*'
	if soak_one_in 5; then
		manner="at once"
		soak_find_copies
	else
		soak_undo 'cut:repl:*'
		wait_until 30 soak_is_expendable "$@" || return 0
	fi
	for v; do
		! soak_holds "$v" "$node" '.*' || hit+=("$v")
	done
	soak_step "$kind" "$node, $manner, with ${hit[*]:-no VM}"
	if [ -n "$SOAK_WITNESSED" ]; then
		soak_destroy "$kind" "$@"
		return
	fi
	since=${EPOCHREALTIME/,/.}
	"soak_strike_$kind"
	SOAK_LAST_FAULT=$SECONDS
	[ "$manner" = carefully ] || soak_excuse_if_lost "$since" "${hit[@]}"
}

soak_strike_node() { # KIND
	soak_in_force "away:$node" || ! soak_can_spare_node || soak_strike "$1" "${VMS[@]}"
}
soak_do_crash() { soak_strike_node crash; }
soak_do_cut_ring() { soak_strike_node cut_ring; }

soak_strike_crash() {
	soak_power_off "$node"
	soak_mark_away "$node"
	SOAK_UNFENCED+=("$node")
}

soak_strike_cut_ring() {
	link_cut "$node" ring
	soak_wait 180 "the fencing of $node" not host_running "$node"
	soak_strike_crash
}

soak_do_kill() {
	local program
	soak_pick program remusd qemu
	! soak_holds "$vm" "$node" '.*' || soak_strike "kill_$program" "$vm"
}

# The instance may have been stopped since it was chosen.
soak_kill() { # PID...
	{ [ $# -gt 0 ] && quiet "$node" kill -s KILL "$@"; } || note "it was not running"
}
# shellcheck disable=SC2046 # process ids
soak_strike_kill_remusd() { soak_kill $(quiet "$node" pgrep -x -F "/run/remus/$vm.lock" remusd); }
# shellcheck disable=SC2046
soak_strike_kill_qemu() { soak_kill $(quiet "$node" pgrep -f "^[^ ]*qemu-system.*guest=$vm"); }
