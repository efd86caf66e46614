#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# ocf:remus:vm in each state that remusd can tell, most of them told by a stand-in;
# what hangs; and parameters.
set -eu
# shellcheck source=tests/agents/stage.sh
. "${top_srcdir:-$(cd "$(dirname "$0")/../.." && pwd)}/tests/agents/stage.sh"

expect $OK alpha start
expect $OK beta start
expect $OK beta promote
notify alpha post promote beta
notify beta post promote beta
wait_told beta "primary protected"
wait_told alpha "backup standby"

begin "every state has its exit code and its score"
stand_in_start alpha
# canned ROLE STATE LINK TICKET CODE SCORE SEEN
canned() {
	cat >"$LAB_DIR/canned/status" <<-END
	role=$1
	state=$2
	link_up=$3
	ticket=$4
	generation=99
	peer=beta
	reason=because
	witnesses=${WITNESSES:-none}
	disks=${DISKS:-none}
	unfit=${UNFIT:-}
	unfit_kind=${UNFIT:+takeover}
	unfit_node=${UNFIT:+beta}
	verify_state=${VERIFY_STATE:-none}
	verify_completed_at=${VERIFY_AT:-0}
	verify_result=repaired
	END
	rm -f "$STUBS/config/remus-$VM-ticket"
	[ "$5" -ne $DEGRADED ] || ra alpha monitor "$stand_in" || :
	grace_is_over alpha
	expect "$5" alpha monitor "$stand_in" OCF_RESKEY_alone=freeze
	is "score of $*" "$(stub_score alpha)" "$6"
	is "state of $*" "$(stub_attr alpha remus-$VM-state)" "$7"
}
mv "$STUBS/attr/remus-$VM-state@beta" "$LAB_DIR/aside"
never=-INFINITY
canned primary failed true 'protected(alpha,beta)' $FAILED $never failed
said because
canned primary protected true 'protected(alpha,beta)' $PROMOTED 2000 \
	"primary protected"
canned primary syncing true 'alone(alpha)' $DEGRADED 3000 "primary syncing"
canned primary syncing false 'protected(alpha,beta)' $DEGRADED 2000 \
	"primary waiting"
canned primary alone false 'alone(alpha)' $DEGRADED 3000 "primary alone"
canned primary active true 'alone(alpha)' $DEGRADED 3000 "primary active"
# The node that was fenced has not said yet that it lost it.
echo "primary protected" >"$STUBS/attr/remus-$VM-state@beta"
canned primary protected true 'protected(alpha,beta)' $PROMOTED 3000 \
	"primary protected"
rm "$STUBS/attr/remus-$VM-state@beta"
canned primary protected true 'protected(alpha,beta)' $PROMOTED 2000 \
	"primary protected"
canned backup failed true none $ERROR $never failed
canned backup standby true 'protected(beta,alpha)' $OK 1000 "backup standby"
canned backup standby false 'protected(beta,alpha)' $OK 1000 "backup standby"
canned backup standby true 'alone(beta)' $OK $never "backup stale"
canned backup standby true 'protected(alpha,beta)' $OK $never "backup stale"
canned backup syncing true 'alone(beta)' $OK $never "backup syncing"
canned backup syncing false 'alone(beta)' $OK $never "backup empty"
canned backup syncing false 'protected(beta,alpha)' $OK 6 "backup empty"
canned backup syncing false 'alone(alpha)' $OK 10 "backup empty"
mv "$LAB_DIR/aside" "$STUBS/attr/remus-$VM-state@beta"
canned backup syncing false 'alone(alpha)' $OK $never "backup empty"

begin "on a busy node an answer is late, which is no failure of the only copy"
busy() { echo 2 >"$LAB_DIR/canned/late"; expect "$@" "$stand_in"; }
pid=$(pid_of alpha)
canned primary alone false 'alone(alpha)' $DEGRADED 3000 "primary alone"
busy $DEGRADED alpha monitor
busy $OK alpha demote
canned backup standby true 'protected(beta,alpha)' $OK 1000 "backup standby"
busy $OK alpha monitor
busy $OK alpha start
busy $OK alpha promote
is "alpha's remusd" "$(pid_of alpha)" "$pid"

begin "a sync refreshes all attributes only if the CIB has lost the score"
sync_begins() {
	canned primary alone false 'alone(alpha)' $DEGRADED 3000 "primary alone"
	: >"$STUBS/calls"
	canned primary syncing true 'alone(alpha)' $DEGRADED 3000 "primary syncing"
}
sync_begins
! grep "attrd_updater -R" "$STUBS/calls" || wrong "a refresh may undo another node's change"
touch "$STUBS/lost"
sync_begins
wait_call "alpha attrd_updater -R"
rm -f "$STUBS/lost"

begin "a guest that was taken away by the witnesses"
mv "$STUBS/attr/remus-$VM-state@beta" "$LAB_DIR/aside"
canned primary protected true 'protected(alpha,beta)' $PROMOTED 2000 \
	"primary protected"
: >"$STUBS/calls"
printf '<failure op_key="%s" node="%s"/>\n' "${VM}_monitor_9000" beta "${VM}_monitor_7000" alpha >"$STUBS/failures"
cleanup="alpha crm_resource --cleanup --resource $VM --node alpha --operation monitor --interval 7000ms"
echo '<nodes><node state="promoted">alpha</node></nodes>' >"$STUBS/located"
canned backup syncing true 'alone(beta)' $OK $never "backup syncing"
wait_call "alpha crm_resource --locate --resource $VM --output-as=xml"
rm "$STUBS/located"
wait_call "$cleanup"
! grep -e "cibadmin --delete" -e "cibadmin --modify" "$STUBS/calls" || wrong "it edits the history"
# Promoted again at once: the failure of a monitor that was faster is over, too.
: >"$STUBS/calls"
canned primary protected true 'protected(alpha,beta)' $PROMOTED 2000 \
	"primary protected"
canned backup syncing true 'alone(beta)' $OK $never "backup syncing"
canned primary protected true 'protected(alpha,beta)' $PROMOTED 2000 \
	"primary protected"
wait_call "$cleanup"
! grep -e --cleanup -e fail-count "$STUBS/calls" | grep -vxF "$cleanup" || wrong "it clears the failures of others"
rm "$STUBS/failures"

begin "clients that reach the other node alone"
tell_beta() { echo "$2" >"$STUBS/attr/remus-$VM-$1@beta"; }
tell_beta state "backup standby"
for case in lost/reached/500 reached/reached/2000 lost/lost/2000 lost//2000; do
	IFS=/ read -r WITNESSES there score <<<"$case"
	tell_beta witnesses "$there"
	canned primary protected true 'protected(alpha,beta)' $PROMOTED \
		"$score" "primary protected"
	is "alpha's witnesses" "$(stub_attr alpha remus-$VM-witnesses)" \
		"$WITNESSES"
done
# A backup that has nothing, or went away, is no better place.
WITNESSES=lost
tell_beta witnesses reached
canned primary syncing true 'alone(alpha)' $DEGRADED 3000 "primary syncing"
for state in "backup syncing" "backup stale" failed; do
	tell_beta state "$state"
	canned primary protected true 'protected(alpha,beta)' $PROMOTED 2000 \
		"primary protected"
done
rm "$STUBS/attr/remus-$VM-state@beta"
canned primary protected true 'protected(alpha,beta)' $PROMOTED 2000 \
	"primary protected"
canned backup standby true 'protected(beta,alpha)' $OK 1000 "backup standby"
WITNESSES=none

begin "disks that fail: the guest moves, unless it is the same there"
DISKS=failing
canned primary protected true 'protected(alpha,beta)' $PROMOTED 500 \
	"primary protected"
canned backup standby true 'protected(beta,alpha)' $OK 400 "backup standby"
DISKS=none

begin "an unfit backup is named, and is promoted only when the primary is gone"
UNFIT="beta: bridge br0 is down"
canned primary syncing true 'protected(alpha,beta)' $DEGRADED 2000 "primary syncing"
canned backup standby true 'protected(beta,alpha)' $OK $never "backup standby"
is "the reason" "$(stub_attr alpha remus-$VM-unfit)" "$UNFIT"
canned backup standby false 'protected(beta,alpha)' $OK 400 "backup standby"
UNFIT=
canned backup standby true 'protected(beta,alpha)' $OK 1000 "backup standby"
is "the reason" "$(stub_attr alpha remus-$VM-unfit)" ""

begin "a verification is published once, when it has completed"
VERIFY_STATE=running VERIFY_AT=1800000000
canned backup standby true 'protected(beta,alpha)' $OK 1000 "backup standby"
is "the last verification" "$(stub_attr alpha remus-$VM-verified)" ""
VERIFY_STATE=idle
canned backup standby true 'protected(beta,alpha)' $OK 1000 "backup standby"
is "the last verification" "$(stub_attr alpha remus-$VM-verified)" "2027-01-15T08:00Z repaired"
: >"$STUBS/calls"
canned backup standby true 'protected(beta,alpha)' $OK 1000 "backup standby"
! grep -q "remus-$VM-verified" "$STUBS/calls" || wrong "it publishes the same again"
VERIFY_STATE=none

begin "demoted, because the cluster takes the other node for promoted too"
canned primary alone false 'alone(alpha)' $DEGRADED 3000 "primary alone"
both=(OCF_RESKEY_witnesses=w1=http://192.0.2.1:7071
	"OCF_RESKEY_CRM_meta_notify_promoted_uname=alpha beta"
	"OCF_RESKEY_CRM_meta_notify_active_uname=alpha beta"
	OCF_RESKEY_CRM_meta_notify_demote_uname=alpha)
: >"$LAB_DIR/canned/calls"
asked() { grep -q "^demote" "$LAB_DIR/canned/calls"; }
expect $OK alpha demote "$stand_in" "${both[@]}"
! asked || wrong "it ends the only copy"
# Until the cluster promotes the other node, which has a copy now.
to_beta=(OCF_RESKEY_CRM_meta_notify_type=pre
	OCF_RESKEY_CRM_meta_notify_operation=promote
	OCF_RESKEY_CRM_meta_notify_promote_uname=beta)
expect $OK alpha notify "$stand_in" "${to_beta[@]/%beta/alpha}"
! asked || wrong "it hands over to itself"
expect $OK alpha notify "$stand_in" "${to_beta[@]}"
asked || wrong "it does not hand over what was kept"
: >"$LAB_DIR/canned/calls"
expect $OK alpha notify "$stand_in" "${to_beta[@]}"
! asked || wrong "it hands over what was not kept"
canned primary alone false 'alone(alpha)' $DEGRADED 3000 "primary alone"
expect $OK alpha demote "$stand_in" "${both[@]}"
expect $OK alpha monitor "$stand_in"
probe $PROMOTED alpha "$stand_in"
expect $OK alpha promote "$stand_in"
expect $DEGRADED alpha monitor "$stand_in" # the probe has not restarted the time without protection
# As it was: an arbiter that judges nothing; a peer that is to be demoted; a
# stop; a ticket that is not sure.
expect $OK alpha demote "$stand_in" "${both[@]:1}"
asked || wrong "it keeps the guest without a witness"
: >"$LAB_DIR/canned/calls"
expect $OK alpha demote "$stand_in" "${both[@]}" \
	"OCF_RESKEY_CRM_meta_notify_demote_uname=alpha beta"
asked || wrong "it keeps the guest although both are demoted"
: >"$LAB_DIR/canned/calls"
expect $OK alpha demote "$stand_in" "${both[@]}" OCF_RESKEY_CRM_meta_timeout=8000 \
	OCF_RESKEY_CRM_meta_notify_stop_uname=alpha
grep -q "^shutdown" "$LAB_DIR/canned/calls" || wrong "it keeps the guest although it is stopped"
expect $OK alpha promote "$stand_in"
canned primary syncing false 'protected(alpha,beta)' $DEGRADED 2000 \
	"primary waiting"
: >"$LAB_DIR/canned/calls"
expect $OK alpha demote "$stand_in" "${both[@]}"
asked || wrong "it keeps a guest that waits"

begin "demoted for a node that has no whole copy"
canned primary alone false 'alone(alpha)' $DEGRADED 3000 "primary alone"
: >"$LAB_DIR/canned/refuse"
: >"$STUBS/primitive"
for_beta=(OCF_RESKEY_witnesses=w1=http://192.0.2.1:7071
	OCF_RESKEY_CRM_meta_on_node=alpha OCF_RESKEY_CRM_meta_promoted_max=1
	OCF_RESKEY_CRM_meta_notify_promoted_uname=alpha
	"OCF_RESKEY_CRM_meta_notify_active_uname=alpha beta"
	OCF_RESKEY_CRM_meta_notify_demote_uname=alpha
	OCF_RESKEY_CRM_meta_notify_promote_uname=beta)
: >"$LAB_DIR/canned/calls"
expect $OK alpha demote "$stand_in" "${for_beta[@]}"
! asked || wrong "it tries to hand over"
is "alpha's score" "$(stub_score alpha)" 3000
expect $OK alpha monitor "$stand_in"
expect $OK alpha promote "$stand_in"
expect $DEGRADED alpha monitor "$stand_in"
# Nobody judges who may be seen; it is to be stopped anyway; the peer has a copy.
expect $ERROR alpha demote "$stand_in" "${for_beta[@]:1}"
said "the guest keeps running on alpha"
grep -q "on-fail='block'" "$STUBS/calls" || wrong "Pacemaker would stop it"
expect $ERROR alpha demote "$stand_in" "${for_beta[@]}" \
	OCF_RESKEY_CRM_meta_notify_stop_uname=alpha
said "the guest keeps running on alpha"
canned primary syncing false 'protected(alpha,beta)' $DEGRADED 2000 \
	"primary waiting"
echo "backup standby" >"$STUBS/attr/remus-$VM-state@beta"
expect $ERROR alpha demote "$stand_in" "${for_beta[@]}"
said "beta cannot be reached"
# A guest that stayed, and a promotion of a peer that has lost its replica.
echo "backup empty" >"$STUBS/attr/remus-$VM-state@beta"
record alpha promotion=not-demoted "promotion_at=$(cut -d . -f 1 /proc/uptime)"
pid=$(pid_of alpha)
: >"$LAB_DIR/canned/calls"
expect $OK alpha notify "$stand_in" "${to_beta[@]}"
asked || wrong "it does not try to hand over"
host_exec alpha test -e "/proc/$pid/exe" || wrong "it has ended the last copy"
record alpha promotion= promotion_at=
rm "$LAB_DIR/canned/refuse" "$STUBS/primitive"
mv "$LAB_DIR/aside" "$STUBS/attr/remus-$VM-state@beta"

begin "a score that the cluster has lost is told anew, before a demotion for want of it"
canned primary protected true 'protected(alpha,beta)' $PROMOTED 2000 \
	"primary protected"
pre_demote() {
	expect $OK alpha notify "$stand_in" OCF_RESKEY_CRM_meta_notify_type=pre \
		OCF_RESKEY_CRM_meta_notify_operation=demote "$@"
}
told_anew() { [ ! -e "$STUBS/lost" ]; }
: >"$STUBS/lost"
pre_demote OCF_RESKEY_CRM_meta_notify_demote_uname=beta
pre_demote OCF_RESKEY_CRM_meta_notify_demote_uname=alpha \
	OCF_RESKEY_CRM_meta_notify_stop_uname=alpha
! told_anew || wrong "it tells what nobody asks for"
pre_demote OCF_RESKEY_CRM_meta_notify_demote_uname=alpha
told_anew || wrong "the cluster does not know the score"
# Another one than was told.
echo 7 >"$STUBS/attr/score@alpha"
pre_demote OCF_RESKEY_CRM_meta_notify_demote_uname=alpha
is "alpha's score" "$(stub_score alpha)" 2000
# Without a demotion it takes a minute.
: >"$STUBS/lost"
minute_is_over() {
	host_exec alpha flock /run/remus/$VM.queue \
		sed -i 's/^assured=.*/assured=-99/' /run/remus/$VM.agent
}
minute_is_over
expect $PROMOTED alpha monitor "$stand_in"
told_anew || wrong "a monitor does not tell the score anew"
: >"$STUBS/lost"
expect $PROMOTED alpha monitor "$stand_in"
! told_anew || wrong "each monitor asks for the score"
# Of a cluster that does not answer nothing is known.
: >"$STUBS/refuse"
pre_demote OCF_RESKEY_CRM_meta_notify_demote_uname=alpha
rm "$STUBS/refuse" "$STUBS/lost"

begin "demote ends what hangs"
: >"$STUBS/calls"
host_exec beta kill -s STOP "$(pid_of beta)"
expect $NOT_RUNNING beta demote
probe $NOT_RUNNING beta
! called "beta crm_resource --fail --resource $VM --node beta" ||
	wrong "it tells of a failure that the cluster knows"
expect $OK beta stop
expect $OK beta start

begin "stop ends what hangs, and proves it"
host_exec beta kill -s STOP "$(pid_of beta)"
expect $OK beta stop
is "beta's state" "$(stub_attr beta remus-$VM-state)" ""
is "beta's score" "$(stub_score beta)" ""
probe $NOT_RUNNING beta
notify alpha post stop beta
expect $OK alpha stop
expect $OK alpha stop
probe $NOT_RUNNING alpha

begin "parameters instead of the definition's lines"
params=("OCF_RESKEY_peers=alpha=10.77.1.1 beta=10.77.1.2:9"
	OCF_RESKEY_port=7171 OCF_RESKEY_interval=30ms
	"OCF_RESKEY_authkey=/etc/remus/$VM.key" OCF_RESKEY_gate=fake)
expect $OK alpha start "${params[@]}"
is peer "$(status alpha peer_address)" 10.77.1.2:7171
is interval "$(status alpha interval_ms)" 30
IN_FORCE=1 expect $OK alpha reload-agent "${params[@]/interval=30ms/interval=}"
is "the definition's interval" "$(status alpha interval_auto)" true
expect $OK alpha stop "${params[@]}"
expect $OK alpha start OCF_RESKEY_port=7272
is peer "$(status alpha peer_address)" 10.77.1.2:7272
expect $OK alpha stop
params=("OCF_RESKEY_witnesses=w1=http://192.0.2.1:7071 w2=http://192.0.2.2:1"
	"OCF_RESKEY_witness_key=/etc/remus/$VM.key" OCF_RESKEY_alone=freeze)
expect $OK alpha start "${params[@]}"
is witnesses "$(host_exec alpha grep -E '^(arbiter|witness|alone)' /run/remus/$VM.conf)" \
"alone = freeze
arbiter = witness
witness = w1 http://192.0.2.1:7071
witness = w2 http://192.0.2.2:1
witness_key = /etc/remus/$VM.key"
expect $OK alpha stop "${params[@]}"

if command -v ocf-tester >/dev/null; then
	begin "ocf-tester"
	echo alpha >"$STUBS/members"
	rm -f "$STUBS"/config/* "$STUBS"/attr/*-own-ticket@* "$(host_dir alpha lib)/$VM.ticket"
	# Where nobody, as whom it asks for the metadata, can read it too.
	host_exec alpha mkdir -p /run/agents
	host_exec alpha cp -p "$top/agents/vm" /run/agents
	host_exec alpha chmod -R a+rX /run/agents
	host_exec alpha env PATH="$STUBS/bin:$programs:$PATH" \
		REMUS_AGENT="$agent" \
		OCF_RESKEY_crm_feature_set=3.16.1 \
		ocf-tester -n $VM -o config=/etc/remus/$VM.conf \
		/run/agents/vm >"$LAB_DIR/said" 2>&1 ||
		wrong "$(cat "$LAB_DIR/said")"
	grep -q "passed all tests" "$LAB_DIR/said" ||
		wrong "$(cat "$LAB_DIR/said")"
else
	echo "skipped ocf-tester: it is not installed"
fi
log "ok"
