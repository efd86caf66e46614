# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034,SC2153 # set here for those who source it

# Two machines in opposite directions, and one host dies
case_two_vms() {
	vm_make vm2
	VMS=(vm1 vm2)
	settled
	if [ "$(where_promoted vm2-clone)" = "$P" ]; then
		on "$P" pcs resource move vm2-clone "$B" --promoted
		settled
	fi
	[ "$(where_promoted vm2-clone)" = "$B" ]
	watch_start vm1
	watch_start vm2
	node_crash "$P"
	wait_for 60 "vm1 promoted on $B" promoted vm1-clone "$B"
	watch_goes_on vm1
	watch_goes_on vm2
	node_rejoin "$P"
	settled_at "$B"
	watch_goes_on vm1
	watch_goes_on vm2
	watch_end vm1 "$P $B"
	watch_end vm2 "$B"
	on "$P" pcs resource delete vm2-clone
	VMS=(vm1)
	settled
}

# The cluster's status loses what the nodes told it, as where two halves meet
case_scores_lost() {
	local who generation before
	generation=$(vm_value vm1 "$P" .generation)
	before=$(scores_lost "$P") || :
	watch_start
	# Of the primary; of both, so that nobody would be promoted instead.
	for who in "@uname='$P'" @uname; do
		on "$P" cibadmin --delete-all --force \
			--xpath "//node_state[$who]/transient_attributes"
		wait_for 20 "the score of $P" knows_score "$P"
		settled
		stays_at "$P" 3
	done
	# Pacemaker 3.0 writes all attributes again by itself, usually before the agent misses one.
	is_pacemaker_3 || [ "$(scores_lost "$P")" -eq $((before + 2)) ]
	[ "$(vm_value vm1 "$P" .generation)" = "$generation" ]
	# Who is moved on purpose does not stay.
	on "$P" pcs resource move vm1-clone "$B" --promoted
	settled_at "$B"
	watch_end vm1 "$P $B"
}

knows_score() {
	quiet "$1" cibadmin --query --scope status --xpath \
		"//node_state[@uname='$1']//nvpair[@name='master-vm1']" |
		grep -q value=
}

scores_lost() { # HOST
	grep -c "vm1: the cluster has lost the score of $1" \
		"$(host_dir "$1" disk)/var/log/pacemaker/pacemaker.log"
}

# A third node that may run neither, and gives the majority (fresh)
case_third_node() {
	VMS=(vm1)
	cluster_start alpha beta gamma
	vm_make vm1
	# The definition is not there, and nobody has to tell the cluster.
	settled
	on alpha crm_mon -1
	look
	[[ $(located vm1-clone) != *gamma* ]]
	watch_start
	node_crash "$P"
	wait_for 60 "vm1 promoted on $B" promoted vm1-clone "$B"
	watch_goes_on
	node_rejoin "$P"
	settled_at "$B"
	# The other way round: a pair that loses the third feels nothing.
	node_crash gamma
	wait_for 60 "gamma offline" offline gamma
	watch_goes_on
	node_rejoin gamma
	settled_at "$B"
	watch_end vm1 "$P $B"
}
