# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034,SC2153 # set here for those who source it

# Planned switchover and back, again and again
case_switchover() {
	local n rounds=${ALL:+20} heard=$P from=$P to=$B
	watch_start
	for ((n = 1; n <= ${rounds:-2}; n++)); do
		on "$from" pcs resource move vm1-clone "$to" --promoted
		wait_for 120 "vm1 promoted on $to" promoted vm1-clone "$to"
		heard+=" $to"
		settled_at "$to"
		to=$from
		from=$(other "$to")
		watch_goes_on
	done
	watch_end vm1 "$heard"
}

# standby of the node that runs it, then of the one that keeps up; a clone starts before
case_standby() {
	# The agent has added what vm_make left out; without it the healthy guest is
	# restarted when net starts on the other node.
	wait_for 30 "interleave=true" interleaved
	on "$P" pcs resource create net ocf:pacemaker:Dummy clone
	on "$P" pcs constraint order start net-clone 'then' start vm1-clone
	watch_start
	on "$B" pcs node standby "$P"
	wait_for 120 "vm1 promoted on $B" promoted vm1-clone "$B"
	watch_goes_on
	on "$B" pcs node unstandby "$P"
	settled_at "$B"
	watch_goes_on
	# Now the backup: the guest goes on alone, and is protected again.
	on "$B" pcs node standby "$P"
	wait_for 60 rest idle
	watch_goes_on
	wait_for 30 "vm1 at $B still" promoted vm1-clone "$B"
	on "$B" pcs node unstandby "$P"
	settled_at "$B"
	watch_goes_on
	# pcs disables it first, for which the guest is suspended.
	on "$B" pcs resource delete net-clone
	settled_at "$B"
	watch_goes_on
	watch_end vm1 "$P $B"
}

interleaved() {
	quiet "$P" crm_resource --resource vm1-clone --meta \
		--get-parameter interleave 2>/dev/null | has true
}
