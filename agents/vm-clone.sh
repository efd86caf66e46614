# shellcheck shell=sh
# SPDX-License-Identifier: GPL-2.0-or-later
# vm-clone.sh - the options of the clone: of a machine there is one guest and one
# backup, and some options assume something else.
#
# What is missing, and harmless to add, is added; what somebody has chosen is told,
# with its reason.  Nothing is refused: the machine runs.  Pacemaker passes few of the
# options to an agent, and a recurring monitor keeps those of the day on which it was
# scheduled, so the configuration is asked.
# shellcheck disable=SC2034,SC2154 # set by who sources this, or by eval

OPTIONS_EVERY_S=600
ONE_COPY="a VM may run on only one node"

CLONE="//*[self::clone or self::master][.//primitive[@id='$RESOURCE']]"

# The options at one place of the configuration, added to $options in lines NAME=VALUE;
# the first one of a name counts.  1: there are none, or nobody tells.
ask_options() { # XPATH
	found=$(cibadmin --query --xpath "$1/meta_attributes/nvpair" 2>/dev/null |
		sed -n 's/.*<nvpair .*name="\([^"]*\)".* value="\([^"]*\)".*/\1=\2/p')
	options="$options
$found
"
	[ -n "$found" ]
}

# Those of the clone.  1: nobody tells, for every promotable clone has at least that option.
ask_clone() {
	options=
	ask_options "$CLONE" || return 1
	ask_options //rsc_defaults || :
}

# option NAME...: the value of the first of these names that has one, into $option.
option() {
	for name in "$@"; do
		option=${options#*"
$name="}
		[ "$option" = "$options" ] || {
			option=${option%%"
"*}
			return 0
		}
	done
	option=
	return 1
}

attend_options() {
	notes_read
	time=$(now_s)
	[ $((time - looked_at_options)) -ge "$OPTIONS_EVERY_S" ] || return 0
	looked_at_options=$time
	notes_write
	wrong=
	# A node that died in a refusal has left these.
	unblock
	drop_preference
	ask_clone || return 0
	complete_options
	judge_clone
	options=
	ask_options "//primitive[@id='$RESOURCE']"
	ask_options "$CLONE"
	ask_options //rsc_defaults
	judge_resource
	[ "$wrong" = "$told_options" ] || {
		advise options "$wrong"
		told_options=$wrong
		notes_write
	}
}

# Before Pacemaker starts one on each node: of surplus instances it stops any, also the one that has
# the disks.  So the probe does it, which a start waits for.  (With an action Pacemaker tells what
# counts; each question costs time for which a promotion elsewhere waits.)
limit_instances() {
	[ "$OCF_RESKEY_CRM_meta_clone_max" != 2 ] &&
		definition | names_many || return 0
	! ask_clone || set_clone_max
}

set_clone_max() {
	option clone-max || put_right clone-max 2 "a VM has one primary and one backup"
}

complete_options() {
	! is_of_many || set_clone_max
	option notify && ocf_is_true "$option" ||
		put_right notify true "notifications tell the agent that the peer was stopped or fenced"
	option interleave ||
		put_right interleave true "without it, Pacemaker restarts the guest when a clone that is ordered before it starts on the other node"
	! option promoted-max master-max || one_of "$option" "0 1" ||
		put_right "$name" 1 "$ONE_COPY"
}

clone_id() {
	cibadmin --query --node-path --xpath "$CLONE" 2>/dev/null |
		sed -n "s/.*@id='\([^']*\)'.*/\1/p"
}

# Of the clone itself: crm_resource would prefer the primitive, where pcs writes what
# stands behind "promotable meta", and where these options have no effect.
put_right() { # OPTION VALUE REASON
	clone=$(clone_id)
	out=$(crm_resource --resource "$clone" --force --meta --set-parameter "$1" \
		--parameter-value "$2" 2>&1) || {
		object "$1=$2 is needed: $3 (pcs resource meta $clone $1=$2)"
		return 1
	}
	ocf_log warn "$NAME: the clone $clone gets $1=$2: $3"
}

# ---- two promoted ones ----

# With promoted-max above 1, Pacemaker promotes the backup while the guest runs on the
# other node.  A promotion proves nothing then.
may_be_second() {
	one_of "${OCF_RESKEY_CRM_meta_promoted_max:-1}" "0 1" && return 1
	if is_member "$remus_peer"; then
		seems_primary "$remus_peer" &&
			! one_of "$remus_peer" "$OCF_RESKEY_CRM_meta_notify_demote_uname $OCF_RESKEY_CRM_meta_notify_stop_uname"
	else
		! is_gone_for_sure "$remus_peer" ||
			! is_offline_and_clean "$remus_peer"
	fi
}

# The node that runs the guest is told of it before.  Pacemaker sees the changed option
# before the answer to this notification, drops what it was about, and thinks again.
forbid_second() {
	one_of "${OCF_RESKEY_CRM_meta_promoted_max:-1}" "0 1" && return 0
	one_of "$SELF" "$OCF_RESKEY_CRM_meta_notify_promoted_uname" &&
		! one_of "$SELF" "$OCF_RESKEY_CRM_meta_notify_demote_uname $OCF_RESKEY_CRM_meta_notify_stop_uname" ||
		return 0
	wrong=
	put_right promoted-max 1 "$ONE_COPY"
	sleep 0.5
}

# ---- a clone that becomes something else ----

# With globally-unique=true Pacemaker takes VM:0 and VM:1 for new resources, and the VM
# that runs for one that was removed: it probes those and ends this.  With
# promotable=false, or without the clone, it ends what it had promoted.  Nobody has asked
# for an end of the machine in any of these cases.  (create_fake_resource(),
# unpack_find_resource() and process_rsc_state() in lib/pengine/unpack.c of 2.1.5 to 3.0.)
NOT_TWO="the guest and its backup are one VM, not two services"
NEVER_PROMOTED="the guest runs on the promoted node"

# To a probe.  As the option is set back, Pacemaker forgets the new names; had they an
# instance that runs, it would be ended as one too many.
is_of_new_name() {
	ocf_is_probe && ocf_is_true "$OCF_RESKEY_CRM_meta_globally_unique" &&
		put_right globally-unique false "$NOT_TWO"
}

# The result of that probe stays in the cluster's status until the node leaves.  Once the
# machine is stopped, crm_mon before 3.0 crashes over it, and with it `pcs resource enable`
# (node_history_list() in lib/pengine/pe_output.c).
forget_new_names() {
	cibadmin --delete-all --force \
		--xpath "//lrm_resource[starts-with(@id,'$RESOURCE:')]" >/dev/null 2>&1
}

# To a demotion or a stop.  0: it comes of such a change, which is set back where that can
# be, and $why.  (Each action of a transition has on_node; each instance of a promotable
# clone has promoted_max.  An option may be right again by now: nodes act side by side.)
is_misled() {
	[ -n "$OCF_RESKEY_CRM_meta_on_node" ] &&
		[ -z "$OCF_RESKEY_CRM_meta_promoted_max" ] &&
		place=$(cibadmin --query --node-path \
			--xpath "//primitive[@id='$RESOURCE']" 2>/dev/null) ||
		return 1 # in order, or deleted
	options=
	ask_options "//primitive[@id='$RESOURCE']"
	ask_options "$CLONE"
	ask_options //rsc_defaults
	! option target-role || [ "$option" != Stopped ] || return 1
	why="the clone's options changed its resource type"
	case $place in
	*/clone\[*)
		! option globally-unique || ! ocf_is_true "$option" ||
			put_right globally-unique false "$NOT_TWO" || return
		{ option promotable && ocf_is_true "$option"; } ||
			put_right promotable true "$NEVER_PROMOTED"
		;;
	*/master\[*) ;;
	*) why="$RESOURCE is not a clone: pcs resource promotable $RESOURCE makes it one" ;;
	esac
}

# ---- what is told ----

object() { wrong="$wrong${wrong:+; }$*"; }

judge_clone() {
	! option interleave || ocf_is_true "$option" ||
		object "interleave=$option restarts the guest when a clone that is ordered before it starts on the other node: set it to true"
	! option globally-unique || ! ocf_is_true "$option" ||
		object "globally-unique=$option treats the guest and its backup as two services: set it to false"
	! option clone-node-max || one_of "$option" "0 1" ||
		object "clone-node-max=$option: a node has only one instance of a VM: remove it"
	! option clone-max || [ "$option" != 1 ] ||
		object "clone-max=1 leaves no instance for the backup: set it to 2"
	! option clone-max || one_of "$option" "1 2" || ! is_of_many ||
		object "clone-max=$option: a VM has one backup, and further instances would stay empty: set it to 2"
}

judge_resource() {
	! option allow-migrate || ! ocf_is_true "$option" ||
		object "allow-migrate=$option: a VM moves by promotion: remove it"
	! option requires || one_of "$option" "fencing unfencing" ||
		object "requires=$option lets the backup take over before the other node is fenced: remove it"
	! option migration-threshold || one_of "$option" "0 INFINITY" ||
		option failure-timeout ||
		object "migration-threshold: after that many failures a node gets no backup until pcs resource cleanup: set failure-timeout too"
}
