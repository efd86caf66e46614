# shellcheck shell=sh
# SPDX-License-Identifier: GPL-2.0-or-later
# vm-alarm.sh - what reaches the cluster without waiting for a monitor.
#
#   NAME.hook changed   remusd runs it when anything changed (on_change)
#   NAME.hook watch     is left behind by start, and waits for the end of remusd
#                       by its lock; stop ends it
#   NAME.hook cut       runs while a primary waits for a backup out of reach
#   NAME.hook taken     a guest was taken away from here: Pacemaker is to look
#   NAME.hook resume    the peer is fenced: see vm-takeover.sh
#   NAME.hook forgive   takes back, in Pacemaker's list of failures, what is over
#   NAME.hook held      runs while the agent refuses to let go of the last copy (vm-hold.sh)
#
# The hook is a script that start writes: it has the resource's parameters, gets
# into the queue of the actions (one at a time acts on this node's machine), and
# becomes the agent.  The agent's own actions go on when they cannot get the lock
# of that queue: a lock must not be why a machine cannot be stopped.
# shellcheck disable=SC2034,SC2154 # set by who sources this, or by eval

HOOK=$STATE_DIR/$NAME.hook
QUEUE=$STATE_DIR/$NAME.queue
WATCHER=$STATE_DIR/$NAME.watcher # its process id
CUT=$STATE_DIR/$NAME.cut	 # and of who watches the latest cut
MOVING=$STATE_DIR/$NAME.moving	 # when a hand-over began
PASSING=$STATE_DIR/$NAME.passing # failures that end with protection
LEAVING=$STATE_DIR/$NAME.leaving # when which nodes' instances began to stop

# A hand-over that takes longer than this is told of.
MOVING_S=15
# How often a backup that stays out of reach is given up anew.
CUT_AGAIN_S=30
# How long a peer that Pacemaker stops is out of reach without a failure.
LEAVING_S=60
# How long it is seen to that Pacemaker knows of a guest that was taken away: at
# most, and once it seems to know.
TAKEN_S=60
KNOWN_S=8
# How long a failure may take from the agent's exit to Pacemaker's list.
LISTED_S=20

queue_up() { # SECONDS
	[ -d "$STATE_DIR" ] || mkdir -p "$STATE_DIR" || return
	command exec 9>"$QUEUE" && flock -w "$1" 9
} 2>/dev/null

# For a shell, into $quoted; a process only where it has quotes of its own.
quote() {
	quoted=$1
	case $1 in
	*\'*) quoted=$(printf '%s' "$1" | sed "s/'/'\\\\''/g") ;;
	esac
	quoted="'$quoted'"
}

# The agent's path, wherever it was called from.
agent_path() {
	case $0 in
	/*) echo "$0" ;;
	*) echo "$PWD/$0" ;;
	esac
}

make_hook() {
	mkdir -p "$STATE_DIR" && {
		echo "# made by ocf:remus:vm; see vm-alarm.sh"
		quote "$STATE_DIR/$NAME"
		printf 'STATE=%s ' "$quoted"
		quote "$(lock_file)"
		printf 'LOCK=%s\n' "$quoted"
		hook_variables
		quote "$(agent_path)"
		printf 'agent() { %s "$@"; }\n' "$quoted"
		hook_body
	} >"$HOOK.new" && mv -f "$HOOK.new" "$HOOK"
}

hook_variables() {
	env | sed -n 's/^\(\(OCF\|HA\|PCMK\|REMUS\)_[A-Za-z0-9_]*\)=.*/\1/p' |
		sort -u | while read -r variable; do
		case $variable in
		OCF_RESKEY_CRM_meta_notify_* | OCF_RESKEY_CRM_meta_timeout | \
			OCF_RESKEY_CRM_meta_interval | OCF_TRACE_*) continue ;;
		esac
		eval "value=\$$variable"
		quote "$value"
		printf 'export %s=%s\n' "$variable" "$quoted"
	done
	quote "$PATH"
	printf 'export PATH=%s\n' "$quoted"
}

hook_body() {
	cat <<-'END'
	queue() { exec 9>"$STATE.queue" && flock -w 30 9; }
	case $1 in
	watch) flock -s "$LOCK" true && queue && agent died ;;
	changed) queue && agent changed ;;
	cut)
		# The latest cut counts: who saw an earlier one may be in a long
		# pause, or about to act as if this one were as old.
		echo $$ >"$STATE.cut"
		latest() { [ "$(cat "$STATE.cut")" = $$ ]; }
		pause=$2
		while sleep "$pause"; do
			# Who cannot get into the queue knows nothing yet.
			(queue || exit 2; latest && agent cut)
			case $? in
			0) pause=$3 ;;
			2) pause=$2 ;;
			*) break ;;
			esac
		done
		;;
	taken)
		# Who is at it already may be about to end.
		exec 8>"$STATE.taken"
		flock -w 10 8 || exit 0
		agent taken
		;;
	held)
		exec 8>"$STATE.holding"
		flock -w 10 8 || exit 0
		while sleep 2; do
			(queue || exit 0; agent held 8>&-)
			[ $? -ne 1 ] || break
		done
		;;
	resume)
		# No long wait: the proof holds only while its notification lasts.
		case " $2 " in *" ${OCF_RESOURCE_INSTANCE%%:*} "*)
			exec 9>"$STATE.queue" && flock -w 2 9 && agent resume "$3"
		esac
		;;
	forgive) sleep 1 && agent forgive ;;
	esac
	END
}

# ---- the end of remusd ----

# As good as known, and without a fork: each monitor asks.
watcher_lives() {
	[ -r "$WATCHER" ] && read -r watcher <"$WATCHER" &&
		read -r comm <"/proc/$watcher/comm" && one_of "$comm" "sh systemd-run"
} 2>/dev/null

watch_remusd() {
	watcher_lives && return 0
	[ -e "$HOOK" ] || return 0
	run_hook watch
	echo $! >"$WATCHER"
}

end_watcher() {
	! watcher_lives ||
		! grep -qF "$HOOK" "/proc/$watcher/cmdline" 2>/dev/null ||
		kill -s TERM -- "-$watcher" 2>/dev/null
	rm -f "$WATCHER"
}

vm_died() {
	rm -f "$WATCHER"
	if ask_status; then
		watch_remusd # somebody has started another
		return
	fi
	! resume_kept || return 0
	notes_read
	[ "$told_state" != gone ] || return 0 # a monitor was faster
	ocf_log err "$NAME: remusd has exited"
	publish_gone tell_failure
}

# `remusctl keep` ends remusd, for an upgrade, and leaves the guest or the epoch for the
# next one.  That is no failure, of which Pacemaker would make an end.
resume_kept() {
	awaits_next && [ -e "$STATE_DIR/$NAME.conf" ] && nothing_here || return 1
	ocf_log info "$NAME: remusd exited for remusctl keep: starting it again"
	start_again && watch_remusd
}

# Holds the queue until a preserved guest has resumed.
start_again() {
	effective=$STATE_DIR/$NAME.conf
	start_kept || return
	notes_read
	case $told_state in primary*) until_role primary 10 ;; esac
	return 0
}

# After ask_status.  The remusd that exits for `remusctl keep`, and the next one at first, call
# themselves an empty backup; Pacemaker would move or stop the guest for that.  A guest that has
# not resumed within a minute is reported.
is_guest_preserved() {
	[ "$remus_role,$remus_link_up" = backup,false ] && [ "$remus_state" != failed ] || return 1
	notes_read
	case $told_state in primary*) ;; *) return 1 ;; esac
	preserved=$(run_dir)/$NAME
	[ -n "$(find "$preserved.kept" "$preserved.resumed" -mmin -1 2>/dev/null)" ]
}

# ---- changes ----

vm_changed() {
	is_moving && return
	await_other_takeovers
	ask_status || return "$OCF_SUCCESS" # the watcher knows why
	notes_read
	before=$told_state
	publish
	[ "$seen" != "$before" ] || return 0
	await_peer_stop
	case $seen in
	failed) tell_failure "$SELF" ;;
	*) forgive_later ;;
	esac
}

# During a hand-over each moment is one without the guest, and the promotion
# tells everything.
is_moving() { noted_within "$MOVING_S" "$MOVING"; }

tell_failure() { # NODE
	out=$(crm_resource --fail --resource "$RESOURCE" --node "$1" 2>&1) ||
		ocf_log warn "$NAME: cannot report the failure" \
			"on $1: $out"
}

# ---- a guest that was taken away ----

# The same seen from the other side (takeover = clients): the guest went on here before
# Pacemaker has decided anything.  By its score this node is to be promoted, and until
# that is done monitor does not contradict.
has_taken_over() {
	[ "$(conf_get takeover)" = clients ] || return 0
	ocf_log warn "$NAME: $SELF took over with the witnesses' consent: waiting for its promotion"
	now_s >"$KEPT"
}

# The witnesses have the peer go on, and this node was not asked: it was frozen,
# or cut off.  Its Pacemaker, back among the others, still reports a promoted
# instance, and of two that one would be demoted.  By a new probe it learns the
# truth; a monitor that was faster has a failure in the list, which is over.
was_taken_away() {
	[ ! -e "$HOOK" ] || run_hook taken
}

# Not in the queue.  The cluster may be long in coming together.
vm_taken() {
	known=0
	end=$(($(now_s) + TAKEN_S))
	while [ "$known" -lt "$KNOWN_S" ] && [ "$(now_s)" -lt "$end" ]; do
		sleep 1
		# It may have been promoted meanwhile, and the failure is there.
		! ask_status || [ "$remus_role" != primary ] || break
		known=$((known + 1))
		believed_promoted "$SELF" || continue
		known=0
		ocf_log warn "$NAME: the cluster still treats $SELF as promoted:" \
			"requesting a probe"
		out=$(timeout 10 crm_resource --refresh --node "$SELF" \
			--resource "$RESOURCE" 2>&1) ||
			ocf_log warn "$NAME: cannot refresh the resource on $SELF: $out"
	done
	forgive "$SELF" monitor
}

believed_promoted() { # NODE
	out=$(crm_resource --locate --resource "$RESOURCE" 2>/dev/null)
	case "$out
" in
	*" on: $1 Promoted
"* | *" on: $1 Master
"*) return 0 ;;
	esac
	return 1
}

# ---- a backup out of reach, whose node is alive ----

notice_cut() {
	[ "$OCF_RESKEY_alone" != run ] || [ ! -e "$HOOK" ] ||
		run_hook cut "$OCF_RESKEY_reconnect_wait" "$CUT_AGAIN_S"
}

# Pacemaker restarts the peer's instance.  That it was stopped in between is the
# proof by which the output may go (post-stop in vm_notify); what is started
# again holds nothing, and gets everything when the connection is back.
# 0: still so; 2: the peer's node is away, or nothing is known, so look again
# soon; else it is over.
vm_cut() {
	ask_status || return 2
	look
	[ "$seen" = "primary waiting" ] || return 1
	if [ -e "$PEER_GONE" ] || ! is_member "$remus_peer" || has_stopped "$remus_peer"; then
		look_for_peer # Pacemaker has decided, or fencing does
		return 2
	fi
	! is_leaving "$remus_peer" || return 2 # the end of that is told
	# A connection that came back meanwhile, and was lost again just now.
	case ${remus_output_held_ms:-0} in
	0) ;; # not known
	*)
		[ "$remus_output_held_ms" -ge \
			$((OCF_RESKEY_reconnect_wait * 1000)) ] || return 2
		;;
	esac
	ocf_log warn "$NAME: $remus_peer is in the cluster, but cannot be" \
		"reached for replication: restarting its instance"
	passes "$remus_peer" asyncmon 0
	# That node may be dead, and corosync not know it yet.  Then crm_resource waits a minute
	# for its answer, in which Pacemaker has much to do here.
	flock -u 9 2>/dev/null
	tell_failure "$remus_peer"
	return 0
}

is_leaving() { # NODE
	noted_within "$LEAVING_S" "$LEAVING" && one_of "$1" "$rest"
}

# ---- what is over ----

# passes NODE OPERATION MILLISECONDS: a failure that ends when the machine is protected.
# Apart from the notes, which a probe and a stop forget, and Pacemaker's list does not.
passes() {
	grep -qxF "$*" "$PASSING" || echo "$*" >>"$PASSING"
} 2>/dev/null

# In the background: the cleanup makes Pacemaker look again, with a monitor.
forgive_later() {
	[ -e "$PASSING" ] && is_covered && [ -e "$HOOK" ] || return 0
	run_hook forgive
}

# There are two copies.
is_covered() {
	[ "$remus_link_up" = true ] && one_of "${seen#* }" "protected standby"
}

# Of the operations named here alone: a failure of another kind stays in the
# list until somebody has seen it.
vm_forgive() {
	ask_status && look && is_covered || return 0
	# What comes meanwhile begins a new file.
	mv "$PASSING" "$PASSING.$$" 2>/dev/null || return 0
	while read -r node operation ms <&3; do
		await_listed
		case $? in
		0) forgive "$node" "$operation" "${ms}ms" ;;
		1) ;; # somebody else has removed it
		*) false ;;
		esac || passes "$node" "$operation" "$ms"
	done 3<"$PASSING.$$"
	rm -f "$PASSING.$$"
}

# A cleanup that comes before the failure succeeds, and the failure stays.  1: it is not
# listed; 2: nobody tells.
await_listed() { # $node $operation $ms
	end=$(($(now_s) + LISTED_S))
	while list=$(crm_mon --one-shot --output-as=xml 2>/dev/null); do
		case $list in
		*"op_key=\"${RESOURCE}_${operation}_$ms\" node=\"$node\""*) return 0 ;;
		esac
		[ "$(now_s)" -lt "$end" ] || return 1
		sleep 1
	done
	return 2
}

forgive() { # NODE OPERATION [INTERVAL]
	out=$(crm_resource --cleanup --resource "$RESOURCE" --node "$1" \
		--operation "$2" ${3:+--interval "$3"} 2>&1) || {
		ocf_log warn "$NAME: cannot clean up $2 on $1: $out"
		return 1
	}
}
