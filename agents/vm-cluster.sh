# shellcheck shell=sh
# SPDX-License-Identifier: GPL-2.0-or-later
# vm-cluster.sh - what ocf:remus:vm tells the cluster and knows from it: states,
# the newest ticket, promotion scores and attributes.
# shellcheck disable=SC2034,SC2154 # set by who sources this, or by eval

SCORE_NEVER=-INFINITY # the others are in src/cluster/decide_score.c

# In the notes: longer ago than any of the times below.
NEVER=-999999

# How often it is seen to that the cluster has not lost what it was told.
ASSURE_EVERY_S=60

# How long a demotion waits until the cluster knows the score again.
SCORE_S=10

# How long a peer counts as new.
REPLACED_S=30

# Numbers go to the cluster this seldom: each makes it think.
NUMBERS_EVERY_S=60

# A machine that gets its protection is not yet a failure.  Pacemaker keeps a
# degraded result in its list of failures until a cleanup.
GRACE_S=20

# ---- what the cluster knows ----

attr() { echo "remus-$NAME-$1"; }

# 0: the CIB has a match; 1: it has none; 2: unknown.  A live CIB finds nothing for an XPath
# with a newline.
cib_has() { # XPATH
	cibadmin --query --node-path --xpath "$1" >/dev/null 2>&1
	case $? in
	0) return 0 ;;
	105 | 6) return 1 ;;
	esac
	return 2
}

# The word of everyone who has an instance, as lines "NODE VALUE" (the value may have blanks).
states() { words state; }

words() { # ATTRIBUTE
	# With these set, -A means the node that they name.
	(
		unset OCF_RESKEY_CRM_meta_on_node \
			OCF_RESKEY_CRM_meta_physical_host \
			OCF_RESKEY_CRM_meta_container_attribute_target
		exec attrd_updater -Q -A -n "$(attr "$1")" 2>/dev/null
	) | sed -n 's/.*host="\([^"]*\)" value="\([^"][^"]*\)".*/\1 \2/p' # "": taken back
}

# The newest ticket that any primary had: "GENERATION TICKET", kept in the
# cluster's configuration.  A loss of power may lose its latest change.  Into
# cluster_generation and cluster_ticket; 1: cannot be told.
cluster_ticket() {
	cluster_generation=0
	cluster_ticket=none
	value=$(crm_attribute -q --type crm_config --set-name remus \
		--name "$(attr ticket)" --query 2>/dev/null)
	case $? in
	0) ;;
	105 | 6) return 0 ;; # there is none
	*) return 1 ;;
	esac
	[ -n "$value" ] || return 0
	cluster_generation=${value%% *}
	cluster_ticket=${value#* }
	case $cluster_generation in
	'' | *[!0-9]*) return 1 ;;
	esac
}

# 0: another node had the guest more recently than this one knows of; 1: not so; 2: no answer.
is_left_behind() {
	decide behind self="$SELF" ticket="$remus_generation $remus_ticket" \
		cluster="$cluster_generation $cluster_ticket" || return 2
	[ "$remus_answer" = yes ]
}

# What this node would know by its remusd: remus_generation and remus_ticket.  1: it has no
# ticket; 2: that cannot be told.
read_ticket() {
	dir=$(conf_get state_dir)
	decide ticket file="${dir:-/var/lib/remus}/$NAME.ticket" || return 2
	remus_generation=${remus_answer_value%% *} remus_ticket=${remus_answer_value#* }
	[ "$remus_generation" != 0 ]
}

# For a cold boot after the cluster has lost its latest ticket.  A probe does this: Pacemaker
# probes each node that joins, and before it starts an instance (pcmk__probe_rsc_on_node() in
# lib/pacemaker/pcmk_sched_probes.c).  A private attribute stays out of the CIB and so aborts no
# transition (daemons/attrd/attrd_cib.c); both from 2.1.5 to 3.0.
tell_own_ticket() {
	out=$(attrd_updater --private -n "$(attr own-ticket)" -U "$remus_generation $remus_ticket" 2>&1) ||
		ocf_log warn "$NAME: cannot report the ticket of $SELF: $out"
}

# remember_ticket GENERATION TICKET
remember_ticket() {
	notes_read
	[ "$1 $2" != "$told_ticket" ] || return 0
	out=$(crm_attribute --type crm_config --set-name remus \
		--name "$(attr ticket)" --update "$1 $2" 2>&1) || {
		ocf_log warn "$NAME: cannot record the ticket in the cluster: $out"
		return 1
	}
	told_ticket="$1 $2"
	notes_write || : # a full /run does not undo what the cluster keeps
}

# Pacemaker 3.0.2 calls it fencing-enabled, and reads stonith-enabled where that is
# not set; older ones know the latter alone (lib/common/options.c).  2: unknown.
can_fence() {
	value=$(crm_attribute -q --type crm_config --name stonith-enabled \
		--query --default true 2>/dev/null) || return 2
	value=$(crm_attribute -q --type crm_config --name fencing-enabled \
		--query --default "$value" 2>/dev/null) || return 2
	ocf_is_true "$value"
}

is_member() {
	members=$(crm_node --partition 2>/dev/null) && one_of "$1" "$members"
}

# 0: the cluster has made sure that nothing of the machine is left on the peer.
# To be asked only where Pacemaker holds the peer's instance for stopped: it
# probed or stopped it, or fenced the node; a node that is just out of sight was
# fenced only if there is fencing, and by a partition with quorum.  (With
# no-quorum-policy=freeze the others tell of stops, too, that nobody made.)
is_gone_for_sure() {
	is_member "$1" || { can_fence && has_quorum; }
}

# A node that left is unclean, until it is fenced.
is_offline_and_clean() { # NODE
	shown "$1" | grep -F ' online="false"' | grep -qF ' unclean="false"'
}

# With requires=nothing Pacemaker starts and promotes meanwhile.
is_unclean() { shown "$1" | grep -qF ' unclean="true"'; } # NODE

shown() { # NODE
	crm_mon --one-shot --output-as=xml 2>/dev/null |
		grep -F "<node name=\"$1\" "
}

has_quorum() { [ "$(crm_node --quorum 2>/dev/null)" = 1 ]; }

# ---- the agent's notes: what was told to the cluster, and when ----

notes_read() {
	told_state='' told_score='' told_ticket='' told_numbers=$NEVER bare_since=0
	told_witnesses='' told_unfit='' told_disks='' assured=$NEVER
	told_verified=''
	looked_at_options=$NEVER told_options='?'
	[ -e "$NOTES" ] || return 0
	while IFS='=' read -r key value; do
		case $key in
		state) told_state=$value ;;
		score) told_score=$value ;;
		ticket) told_ticket=$value ;;
		numbers) noted "$value" && told_numbers=$noted ;;
		bare_since) noted "$value" && bare_since=$noted ;;
		witnesses) told_witnesses=$value ;;
		unfit) told_unfit=$value ;;
		disks) told_disks=$value ;;
		verified) told_verified=$value ;;
		assured) noted "$value" && assured=$noted ;;
		looked_at_options) noted "$value" && looked_at_options=$noted ;;
		options) told_options=$value ;;
		esac
	done <"$NOTES"
}

notes_write() {
	{ [ -d "$STATE_DIR" ] || mkdir -p "$STATE_DIR"; } &&
		printf '%s=%s\n' state "$told_state" score "$told_score" \
			ticket "$told_ticket" numbers "$told_numbers" \
			bare_since "$bare_since" witnesses "$told_witnesses" \
			assured "$assured" unfit "$told_unfit" disks "$told_disks" \
			verified "$told_verified" \
			looked_at_options "$looked_at_options" \
			options "$told_options" \
			>"$NOTES.new" &&
		mv -f "$NOTES.new" "$NOTES"
}

forget_notes() { rm -f "$NOTES" "$UNFIT"; }

# ---- scores and attributes ----

# The score of $seen, into $wanted.  1: no answer.
rate() {
	notes_read
	callers_why=$why
	if [ "$seen" = "backup standby" ] && awaits_fencing; then
		remus_answer=score remus_answer_value=$SCORE_NEVER
	elif [ "$seen" = "backup empty" ]; then
		is_of_many
		decide_here score others="$other_nodes" states="$(states)"
	else
		decide_here score
	fi
	wanted=$remus_answer_value why=$callers_why
	[ -n "$remus_answer" ]
}

seems_primary() { says "$1" state primary; } # NODE

# By its own word, as the cluster knows it.
says() { # NODE ATTRIBUTE BEGIN
	all=$(words "$2")
	case "
$all" in
	*"
$1 $3"*) return 0 ;;
	esac
	return 1
}

# ocf_promotion_score takes a dozen processes to learn that crm_attribute has -p, which it
# has from feature set 3.10.0 on (ocf-shellfuncs of resource-agents 4.12).
promotion_score() {
	case $OCF_RESKEY_crm_feature_set in
	3.[1-9][0-9].*) "$HA_SBIN_DIR/crm_attribute" -p "$@" ;;
	*) ocf_promotion_score "$@" ;;
	esac
}

set_score() {
	notes_read
	[ "$1" != "$told_score" ] || return 0
	# Not -v: of "-v -INFINITY" crm_attribute makes the node FINITY.
	out=$(promotion_score --update="$1" 2>&1) || {
		ocf_log warn "$NAME: cannot set the promotion score $1: $out"
		return 1
	}
	told_score=$1
	notes_write
}

# Two halves of a cluster that meet again go on with the newer one of their two
# configurations, which may be that of a node that thawed: there ours is lost, its
# score too, for a second or more.  Nobody is promoted then.  All that was told is
# written anew.
remind() { attrd_updater -R >/dev/null 2>&1; }

# The score of this node that Pacemaker decides by, into $known; empty: there is
# none.  1: cannot be told.
ask_score() {
	known=$(cibadmin --query --scope status --xpath \
		"//node_state[@uname='$SELF']//nvpair[@name='master-$RESOURCE']" \
		2>/dev/null)
	case $? in
	0)
		known=${known#* value=\"}
		known=${known%%\"*}
		;;
	105 | 6) known= ;;
	*) return 1 ;;
	esac
}

# 0: a score was told that makes this node a choice.
has_told_score() {
	notes_read
	case $told_score in
	'' | *[!0-9]*) return 1 ;;
	esac
}

# 1: Pacemaker has another one than was told, or none.
score_is_known() {
	! has_told_score || ! ask_score || [ "$known" = "$told_score" ]
}

# Pacemaker's attribute manager may have it still, or not.
tell_score_anew() {
	promotion_score --update="$told_score" >/dev/null 2>&1
	remind
}

# Whoever is to be demoted for want of a score tells it anew.  Pacemaker hears of
# it before the answer to this notification, drops what it was about, and thinks
# again.
await_score() {
	score_is_known && return 0
	ocf_log warn "$NAME: the cluster has lost the score of $SELF, and would" \
		"demote it: setting it again"
	end=$(($(now_s) + SCORE_S))
	until tell_score_anew; score_is_known; do
		[ "$(now_s)" -lt "$end" ] || return 0
		sleep 0.2
	done
	sleep 0.5
}

# Nothing but a change is told, so that what gets lost stays lost.
assure_score() {
	has_told_score || return 0
	time=$(now_s)
	[ $((time - assured)) -ge "$ASSURE_EVERY_S" ] || return 0
	assured=$time
	notes_write
	ask_score && [ -z "$known" ] || return 0
	ocf_log warn "$NAME: the cluster has lost the score of $SELF:" \
		"setting it again"
	tell_score_anew
}

tell() { # ATTRIBUTE VALUE [DELAY]
	attrd_updater -n "$(attr "$1")" -B "$2" -d "${3:-0}" >/dev/null 2>&1
}

tell_witnesses() {
	notes_read
	[ "$remus_witnesses" != "$told_witnesses" ] || return 0
	case $remus_witnesses in
	lost) ocf_log warn "$NAME: no majority of the witnesses answers" ;;
	reached) ;;
	*) return 0 ;;
	esac
	tell witnesses "$remus_witnesses" || return 0
	told_witnesses=$remus_witnesses
	notes_write
}

# The caller has read the notes.
tell_unfit() {
	[ "$remus_unfit" != "$told_unfit" ] || return 0
	advise unfit "$remus_unfit" || return 0
	told_unfit=$remus_unfit
	notes_write
}

# When the disks were last verified, and the result: it changes once for each pass.
tell_verified() {
	[ "$remus_verify_state" = idle ] && [ "$remus_link_up" = true ] || return 0
	[ "${remus_verify_completed_at:-0}" -gt 0 ] || return 0
	verified="$remus_verify_completed_at $remus_verify_result"
	[ "$verified" != "$told_verified" ] || return 0
	tell verified "$(date -u -d "@$remus_verify_completed_at" +%FT%RZ) $remus_verify_result" 5 ||
		return 0
	[ "$remus_verify_result" = equal ] ||
		ocf_log warn "$NAME: verification of the disks: $remus_verify_result" \
			"(see remusctl status $NAME)"
	told_verified=$verified
	notes_write
}

tell_numbers() {
	tell peer "$remus_peer" 5
	tell epoch "$remus_epoch_committed" 5
	tell lag_ms "$remus_lag_ms" 5
	tell ratio "${remus_ratio%?}" 5
	tell pause_p99_us "$remus_pause_us_p99" 5
	[ "${remus_recovery:-off}" = off ] || tell recoveries "${remus_recoveries:-0}" 5
	# Brought down by a copy of the disks.
	[ "${remus_disks:-none}" = none ] ||
		tell disks_differ_mb "$((${remus_disks_differ_bytes:-0} >> 20))" 5
}

untell() {
	for a in "$@"; do
		attrd_updater -n "$(attr "$a")" -D >/dev/null 2>&1
	done
}

# What is told only where the guest runs.
untell_guest() {
	untell unprotected peer epoch lag_ms ratio pause_p99_us recoveries disks_differ_mb
}

# What somebody should see to: in the log, and in crm_mon until it is empty.
advise() { # TOPIC TEXT
	[ -n "$2" ] || {
		untell "$1"
		return
	}
	ocf_log warn "$NAME: $2"
	tell "$1" "$2"
}

# One line for people, when protection comes or goes.
log_change() { # BEFORE NOW
	case $1,$2 in
	*",primary protection-off") ocf_log info "$NAME: protection is switched off" ;;
	"primary protected,primary "*)
		[ "$remus_protection_off" = true ] || ocf_log warn "$NAME: protection lost:" \
			"${remus_reason:-$remus_state}"
		;;
	*",primary protected")
		ocf_log info "$NAME: protected by $remus_peer," \
			"generation $remus_generation"
		;;
	*,failed) ocf_log err "$NAME: failed: $remus_reason" ;;
	*) ocf_log info "$NAME: $2" ;;
	esac
}

# Tell the cluster what ask_status() found, as far as it is news.
publish() {
	look
	! is_guest_preserved || return 0
	# Here it is: whatever was proven is no more so.
	[ "$remus_link_up" != true ] || [ ! -e "$PEER_GONE" ] ||
		rm -f "$PEER_GONE"
	tell_witnesses
	! rate || set_score "$wanted" # either reads the notes
	tell_unfit
	tell_disks
	tell_verified
	if [ "$seen" != "$told_state" ]; then
		former_state=$told_state
		log_change "$told_state" "$seen"
		case $told_state,$seen in
		"primary "*,"backup "*) was_taken_away ;;
		"backup "*,"primary "*) [ -n "$promoting" ] || has_taken_over ;;
		esac
		case $told_state,$seen in
		"primary "*,*) ;;
		*,"primary "*) decline_offers ;;
		esac
		# Not at once: at first there is little to tell.
		told_numbers=$(($(now_s) - NUMBERS_EVERY_S + 10))
		# A guest that comes back here begins its time without protection anew.
		case $seen in primary*) ;; *) bare_since=0 ;; esac
		[ "$told_state" != "primary protection-off" ] || bare_since=0
		tell state "$seen" && told_state=$seen
		notes_write
		case $seen in
		# A node that has just got the instance is no half that comes back.
		"primary syncing") noted_within "$REPLACED_S" "$REPLACED" || remind ;;
		"primary waiting") notice_cut ;;
		esac
		case $__OCF_ACTION,$former_state,$seen in
		*,*,primary*) ;;
		start,* | *,backup*,*) ;; # nothing is left of one, and a takeover may wait for this
		*) untell_guest ;;
		esac
	fi
	case $seen in
	primary*) ;;
	*) return 0 ;;
	esac
	remember_ticket "$remus_generation" "$remus_ticket"
	time=$(now_s)
	note_protection
	# Each of them makes Pacemaker drop what it is about, which may be other guests' takeovers.
	[ "$bare_since" -eq 0 ] || [ $((time - bare_since)) -ge "$GRACE_S" ] || return 0
	if [ $((time - told_numbers)) -ge "$NUMBERS_EVERY_S" ]; then
		tell_numbers
		told_numbers=$time
		notes_write
	fi
}

# Since when it runs without protection; 0: it has it.
note_protection() {
	if [ "$seen" = "primary protected" ]; then
		[ "$bare_since" -eq 0 ] && return 0
		bare_since=0
		untell unprotected
	else
		[ "$bare_since" -ne 0 ] && return 0
		bare_since=$time
		tell unprotected "$(date +%s)" 2
	fi
	notes_write
}

# It is gone, and not because we stopped it: what this node was good for, it is
# not any more.  TELL, if it is given, between what decides and what is shown.
publish_gone() { # [TELL]
	forget_notes
	set_score "$SCORE_NEVER"
	told_state=gone
	notes_write
	[ -z "$1" ] || "$1" "$SELF"
	tell state failed
	untell witnesses unfit disks verified
	untell_guest
}
