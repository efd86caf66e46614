# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034,SC2153 # set here for those who source it
#
# takeover = clients under Pacemaker: the guest has gone on before the cluster has
# decided anything, and the cluster comes to agree: no failure stays listed, and the guest
# does not move again.  See 70-witness.sh.

# A frozen host's kernel still answers, so the takeover comes after 1.5 s.  With the lab's token
# corosync drops the node after 2.2 s, and with its default one after 6.6.
stage_takeover() {
	local TOKEN_MS=3000
	VM_LINES="takeover = clients"
	stage_witnesses
}

# The guest serves at HOST by itself, and stays there until and after the cluster has
# promoted it.
agrees() { # HOST
	local end
	wait_for 5 "the guest at $1" serves_now "$1"
	say "the guest is at $1"
	end=$((SECONDS + 60))
	until promoted vm1-clone "$1"; do
		serves_now "$1" || { say "$1 has it no more"; return 1; }
		[ "$SECONDS" -lt "$end" ] || { say "the cluster does not agree"; return 1; }
		sleep 0.2
	done
	say "the cluster agrees"
	keeps "$1" 10
}

# witnesses: the backup takes over from a dead host by itself, and the cluster agrees (takeover)
case_t_host_crash() {
	node_crash "$P"
	QUERY=$B
	agrees "$B"
	no_new_failure
	watch_goes_on
	QUERY=
	node_rejoin "$P"
	settled
	watch_end vm1 "$P $B"
}

# witnesses: and from one that froze so briefly that the cluster has not noticed (takeover)
case_t_short_freeze() {
	node_freeze "$P"
	wait_for 5 "the guest at $B" serves_now "$B"
	node_thaw "$P"
	agrees "$B"
	# The thawed node's monitor may find a backup where Pacemaker expects the guest.  The agent
	# clears that after KNOWN_S queries, however long they take; `settled` waits for it.
	no_new_failure "op_key=\"vm1_monitor_[0-9]*\" node=\"$P\""
	settled
	promoted vm1-clone "$B"
	watch_goes_on
	watch_end vm1 "$P $B"
}

has_failed_monitor() { crm_xml | has "<failure op_key=\"vm1_monitor_10000\" node=\"$1\""; }

# witnesses: the thawed node's monitor comes before the agent's probe, and is cleared (takeover)
case_t_monitor_first() {
	local state=/run/remus/vm1
	# Neither a demotion nor the hook, which waits for this lock, may come before the monitor.
	host_spawn "$P" lock flock --no-fork "$state.taken" sleep infinity
	wait_for 10 "the hook's lock" not quiet "$P" flock -n "$state.taken" true
	on "$P" pcs resource unmanage vm1-clone
	wait_for 60 "rest in the cluster" idle
	node_freeze "$P"
	wait_for 5 "the guest at $B" serves_now "$B"
	node_thaw "$P"
	wait_for 30 "a failed monitor on $P" has_failed_monitor "$P"
	on "$B" pcs resource manage vm1-clone
	agrees "$B"
	has_failed_monitor "$P"
	host_signal "$P" lock TERM
	on "$P" sh "$state.hook" taken
	settled
	watch_goes_on
	watch_end vm1 "$P $B"
}
