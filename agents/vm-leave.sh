# shellcheck shell=sh
# SPDX-License-Identifier: GPL-2.0-or-later
# vm-leave.sh - the facts by which `remusctl decide leave` tells whether the guest, or its
# replica, may end on this node.  src/cluster/decide_leave.h has the answers.
# shellcheck disable=SC2034,SC2154 # set by eval, by the cluster, or for who sources this

# How long a demotion waits for a sync to complete.  No other transition begins meanwhile.
SYNC_GRACE_S=3

# After ask_status.  The answer is in $remus_answer; without one, the copy must stay.
decide_leave() { # [failed|unfit], for a handover that was tried
	facts_by_status
	if [ "$guest,$replica" = false,false ]; then
		remus_answer=end
		return 0
	fi
	[ "$1" != unfit ] || unfit=true
	[ "$protected" = true ] || ! judged || witnesses=true
	ask_about_copy leave "tried=${1:+true}" || remus_answer=refuse
}

no_facts() {
	guest=false replica=false protected=false alone=false unfit=false unscored=false
	witnesses=false
}

facts_by_status() {
	no_facts
	look
	case $seen in
	primary*) guest=true ;;
	"backup standby") replica=true ;;
	esac
	[ "$seen" != "primary protected" ] || protected=true
	[ "$remus_ticket" != "alone($SELF)" ] || alone=true
	[ -z "$remus_unfit" ] || unscored=true
	! peer_is_unfit || unfit=true
}

# After ask_status on the primary.  A remusd without the member demote_obstacle shows the peer's
# failed check only if it has none of its own.
peer_is_unfit() {
	case $remus_unfit in "$remus_peer: "*) return 0 ;; esac
	[ -n "$remus_demote_obstacle" ]
}

ask_about_copy() { # QUESTION [KEY=VALUE...]
	stop=false
	[ "$__OCF_ACTION" != stop ] || stop=true
	decide "$@" "self=$SELF" "peer=$remus_peer" "stop=$stop" "guest=$guest" \
		"replica=$replica" "protected=$protected" "alone=$alone" "unfit=$unfit" \
		"unscored=$unscored" "link_up=$remus_link_up" "witnesses=$witnesses" \
		"active=$OCF_RESKEY_CRM_meta_notify_active_uname" \
		"promoted=${OCF_RESKEY_CRM_meta_notify_promoted_uname:-$OCF_RESKEY_CRM_meta_notify_master_uname}" \
		"starts=$OCF_RESKEY_CRM_meta_notify_start_uname" \
		"stops=$OCF_RESKEY_CRM_meta_notify_stop_uname" \
		"promotes=$OCF_RESKEY_CRM_meta_notify_promote_uname" \
		"demotes=$OCF_RESKEY_CRM_meta_notify_demote_uname"
}

await_sync() {
	end=$(($(now_s) + SYNC_GRACE_S))
	while [ "$remus_state,$remus_link_up" = syncing,true ] && [ "$(now_s)" -lt "$end" ]; do
		sleep 0.2
		ask_status || return 0
	done
}

# An action without on_node is not Pacemaker's: an administrator has typed it.
learn_order() {
	fact=stop
	[ -n "$OCF_RESKEY_CRM_meta_on_node" ] || return 0
	cib_has "//primitive[@id='$RESOURCE']"
	[ $? -ne 1 ] || return 0 # deleted
	# These two apply rules and defaults, as the scheduler does.
	case $(meta_option target-role) in
	[Ss][Tt][Oo][Pp]*) return 0 ;;
	[Uu][Nn][Pp][Rr][Oo]* | [Ss][Ll][Aa]*) fact=pause ;;
	*) if holds_up_a_disable; then fact=dependency; else fact=; fi ;;
	esac
	[ "$(meta_option clone-max)" != 0 ] && ! has_property stop-all-resources || fact=stop
}

# The VM is ordered after something, and a disabled resource has not stopped yet.  That covers
# chains and sets of constraints.
holds_up_a_disable() {
	after="@then='$RESOURCE' or @then=$CLONE/@id or .//resource_ref/@id=$CLONE/@id"
	cib_has "//rsc_order[$after]" &&
		crm_mon --one-shot --output-as=xml 2>/dev/null |
		grep -q '<resource .* target_role="[Ss]topped".* active="true"'
}

meta_option() { crm_resource --resource "$RESOURCE" --meta --get-parameter "$1" 2>/dev/null; }

has_property() {
	ocf_is_true "$(crm_attribute -q --type crm_config --name "$1" --query 2>/dev/null)"
}

is_ordered_to_stop() { learn_order && [ "$fact" = stop ]; }

# The controller requests a shutdown by this node attribute, whose value is a time or 0
# (pe__shutdown_requested() in lib/pengine/utils.c of 2.1.5 to 3.0).
learn_leaving() {
	fact=$(node_names "[transient_attributes//nvpair[@name='shutdown'][@value!='0']]")
}

node_names() { # PREDICATE of node_state
	cibadmin --query --no-children --xpath "//node_state$1" 2>/dev/null |
		sed -n 's/.*<node_state .*uname="\([^"]*\)".*/\1/p' | tr '\n' ' '
}

learn_quorum() { learn has_quorum; }
learn_peer_replica() { learn peer_could_resume; }
learn_peer_guest() { learn seems_primary "$remus_peer"; }
learn_peer_gone() { learn is_peer_gone; }

# Without a link even a backup that cannot start the guest says "standby".
peer_could_resume() {
	says "$remus_peer" state "backup standby" && ! says "$remus_peer" unfit "$remus_peer: "
}

is_peer_gone() {
	is_fenced "$remus_peer" || { has_stopped "$remus_peer" && ! says "$remus_peer" state ""; }
}
