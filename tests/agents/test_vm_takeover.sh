#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# ocf:remus:vm resumes the guests of a fenced host ahead of their promotion, and on no less proof.
set -eu
# shellcheck source=tests/agents/stage.sh
. "${top_srcdir:-$(cd "$(dirname "$0")/../.." && pwd)}/tests/agents/stage.sh"

printf '#!/bin/sh\necho crm_simulate >>%s\nexec cat %s\n' "$STUBS/calls" "$STUBS/plan" |
	install /dev/stdin "$STUBS/bin/crm_simulate"

action() { # KEY [NODE]
	local task=${1%_*} element=pseudo_event
	[ -z "${2:-}" ] || element=rsc_op
	echo "<$element operation='${task##*_}' operation_key='$1'${2:+ on_node=\"$2\"}/>"
}
synapse() { # ACTION INPUT...
	echo "<synapse><action_set>$1</action_set><inputs>$(printf '<trigger>%s</trigger>' "${@:2}")" \
		"</inputs></synapse>"
}

# What crm_simulate prints when alpha is fenced, as far as it is read.  The VMs of $hindered have one
# more input of the clone's promotion or of the instance's, or a stop.
plan() { # [clone|instance|stop|implied]
	local vm more
	echo "<transition_graph>"
	for vm in vm1 vm2; do
		more=
		[[ ${hindered:-vm1 vm2} != *$vm* ]] || more=${1:-}
		synapse "$(action ${vm}_promote_0 beta)" "$(action $vm-clone_promote_0)" \
			"$(action ${vm}_monitor_11000 beta)" \
			"$([ "$more" != instance ] || echo '<crm_event operation_key="stonith-gamma-off"/>')"
		synapse "$(action $vm:1_start_0 gamma)"
		synapse "$(action $vm-clone_start_0)" "$(action other_running_0)"
		synapse "$(action $vm-clone_promote_0)" "$(action $vm-clone_running_0)" \
			"$(action $vm-clone_confirmed-pre_notify_promote_0)" \
			"$([ "$more" != clone ] || action fs_start_0 beta)"
		[ "$more" != stop ] || synapse "$(action ${vm}_stop_0 beta)"
		[ "$more" != implied ] || synapse "$(action $vm:1_stop_0)"
	done
	echo '</transition_graph><pacemaker-result><nodes>'
	echo '<node name="alpha" id="1" online="false" unclean="false"/></nodes></pacemaker-result>'
}

hears_of_fencing() {
	host_exec beta rm -f /run/remus/takeovers
	notify beta post stop alpha
}

stays() { # WHY
	hears_of_fencing
	[ "$(status beta role)" = backup ] || wrong "the guest resumed although $1"
}

stays_with() { # WHY SED-SCRIPT [HINDRANCE]
	plan "${@:3}" | sed "$2" >"$STUBS/plan"
	stays "$1"
}

kept_long_ago() { record beta promotion=resumed promotion_at=-999; }

for VM in vm2 vm1; do
	define
	[ $VM = vm1 ] || sed -i s/:7070/:7071/ "$(host_dir alpha etc)/vm2.conf" "$(host_dir beta etc)/vm2.conf"
	expect $OK alpha start
	expect $OK beta start
	expect $OK alpha promote
	wait_told beta "backup standby"
done

begin "without the proof or the plan, nothing resumes"
plan >"$STUBS/plan"
stays "its peer is a member"
host_kill alpha
forget_node alpha
echo beta >"$STUBS/members"
echo 0 >"$STUBS/quorum"
stays "there is no quorum"
rm "$STUBS/quorum"
echo false >"$STUBS/config/stonith-enabled"
stays "there is no fencing"
rm "$STUBS/config/stonith-enabled"
stays_with "the peer is unclean" 's/unclean="false"/unclean="true"/'
stays_with "another node is lost" 's/name="alpha"/name="gamma"/'
stays_with "the scheduler says nothing" d
stays_with "another node is promoted" 's/on_node="beta"/on_node="gamma"/'
stays_with "the promotion is blocked" '/<action_set><rsc_op operation=.promote/d'
stays_with "another resource comes first" '' clone
stays_with "another node is still to be fenced" '' instance
stays_with "the instance is to be restarted" '' stop
stays_with "fencing is still to stop another instance" '' implied

begin "one plan serves the notifications that follow"
: >"$STUBS/calls"
notify beta pre start gamma
! called crm_simulate || wrong "the scheduler ran again"

begin "nor does it resume if the cluster knows a newer ticket"
hindered=vm2 plan clone >"$STUBS/plan"
ticket=$(stub_config remus-vm1-ticket)
echo "$(status beta generation) alone(alpha)" >"$STUBS/config/remus-vm1-ticket"
stays "its epoch is stale"
! host_exec beta grep -q ^promotion= /run/remus/vm1.agent || wrong "it awaits a promotion"
echo "$ticket" >"$STUBS/config/remus-vm1-ticket"

begin "one VM's notification resumes both, each with its own parameters"
plan >"$STUBS/plan"
host_exec beta rm /run/remus/takeovers
expect $OK beta notify OCF_RESKEY_CRM_meta_notify_{type=post,operation=stop,stop_uname=alpha} \
	OCF_RESKEY_CRM_meta_promoted_max=2
for VM in vm2 vm1; do
	is "$VM" "$(status beta state)" active
	is "the ticket" "$(stub_config remus-$VM-ticket)" "$(status beta generation) alone(beta)"
	wait_told beta "primary active"
done

begin "until its promotion the guest is no failure, and seeks no backup"
expect $OK beta monitor
notify beta post start alpha
kept_long_ago
expect $OK beta monitor
is "the reason" "$(status beta reason)" ""
expect $OK beta promote
expect $PROMOTED beta monitor
has_reason() { [ -n "$(status beta reason)" ]; }
wait_until 20 has_reason || wrong "it seeks no backup after its promotion"

begin "Pacemaker learns of a guest that it no longer plans to promote, or probes"
VM=vm2
: >"$STUBS/plan"
kept_long_ago
expect $PROMOTED beta monitor
plan >"$STUBS/plan"
kept_long_ago
expect $OK beta monitor
probe $PROMOTED beta
expect $PROMOTED beta monitor
log ok
