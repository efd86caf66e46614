#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# ocf:remus:vm resumes the guests of a fenced host ahead of their promotion, and on no less proof.
set -eu
# shellcheck source=tests/agents/stage.sh
. "${top_srcdir:-$(cd "$(dirname "$0")/../.." && pwd)}/tests/agents/stage.sh"

printf '#!/bin/sh\necho crm_simulate >>%s\nexec cat %s\n' "$STUBS/calls" "$STUBS/plan" |
	install /dev/stdin "$STUBS/bin/crm_simulate"

# What crm_simulate prints when alpha is fenced, as far as it is read.
plan() { # [LINE...]
	local vm
	for vm in vm1 vm2; do
		cat <<-END
		"${vm}_promote_0 beta" [ style=bold color="green" fontcolor="black"]
		"$vm:1_start_0 gamma" [ style=bold color="green" fontcolor="black"]
		"other_running_0" -> "$vm-clone_start_0" [ style = bold]
		"$vm-clone_running_0" -> "$vm-clone_promote_0" [ style = bold]
		"$vm-clone_confirmed-pre_notify_promote_0" -> "$vm-clone_promote_0" [ style = bold]
		"Cancel ${vm}_monitor_11000 beta" -> "${vm}_promote_0 beta" [ style = bold]
		"$vm-clone_promote_0" -> "${vm}_promote_0 beta" [ style = bold]
		END
	done
	printf '%s\n' "$@" '<node name="alpha" id="1" online="false" unclean="false" type="member"/>'
}

hears_of_fencing() {
	host_exec beta rm -f /run/remus/takeovers
	notify beta post stop alpha
}

stays() { # WHY
	hears_of_fencing
	[ "$(status beta role)" = backup ] || wrong "the guest resumed although $1"
}

stays_with() { # WHY SED-SCRIPT [LINE...]
	plan "${@:3}" | sed "$2" >"$STUBS/plan"
	stays "$1"
}

kept_long_ago() { host_exec beta sh -c "echo -999 resumed >/run/remus/$VM.not-demoted"; }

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
stays_with "another node is promoted" 's/_promote_0 beta/_promote_0 gamma/'
stays_with "the promotion is blocked" 's/style=bold/style=dashed/'
for vm in vm1 vm2; do
	ordered+=("\"fs_start_0 beta\" -> \"$vm-clone_promote_0\" [ style = bold]")
	unfenced+=("\"stonith 'off' gamma\" -> \"${vm}_promote_0 beta\" [ style = bold]")
	stopped+=("\"${vm}_stop_0 beta\" [ style=bold color=\"green\" fontcolor=\"black\"]")
done
stays_with "another resource comes first" '' "${ordered[@]}"
stays_with "another node is still to be fenced" '' "${unfenced[@]}"
stays_with "the instance is to be restarted" '' "${stopped[@]}"

begin "one plan serves the notifications that follow"
: >"$STUBS/calls"
notify beta pre start gamma
! called crm_simulate || wrong "the scheduler ran again"

begin "nor does it resume if the cluster knows a newer ticket"
plan "${ordered[1]}" >"$STUBS/plan"
ticket=$(stub_config remus-vm1-ticket)
echo "$(status beta generation) alone(alpha)" >"$STUBS/config/remus-vm1-ticket"
stays "its epoch is stale"
host_exec beta test ! -e /run/remus/vm1.not-demoted || wrong "it awaits a promotion"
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
