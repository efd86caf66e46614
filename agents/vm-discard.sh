# shellcheck shell=sh
# SPDX-License-Identifier: GPL-2.0-or-later
# vm-discard.sh - the agent's only way to destroy a guest, a replica or preserved state (S10).
#
# discard() looks at the node again, and asks `remusctl decide discard` (src/cluster/decide_discard.h).
# A timeout is not among the facts.  tests/source/test_one_door_agent.sh checks that no other
# function has such a step.
# shellcheck disable=SC2034,SC2154 # set by eval, or for who sources this

NO_PERMIT=99 # no exit code of remusctl

# 0: done.  $NO_PERMIT: nothing was touched.  Otherwise the step has failed.  The same is in $code,
# and the reason in $out.
discard() { # STEP [OPTION...]
	may_discard "$1" || {
		out=$why code=$NO_PERMIT
		return "$NO_PERMIT"
	}
	ocf_log debug "$NAME: step $1 is permitted: $remus_answer_value"
	step=$1 code=0
	shift
	case $step in
	stop) ctl stop "$@" ;;
	off) ctl stop --end "$@" ;; # with a last epoch
	end) ctl demote --end "$@" ;;
	boot) ctl start --peer-is-dead --unattended "$@" ;;
	term) kill -s TERM "$(cat "$(lock_file)")" ;;
	kill)
		# remusd first: its guest ends with it, and without it no frame passes.
		ocf_log warn "$NAME: killing the remaining processes: ${found% }"
		if is_locked && pid=$(cat "$lock") && is_remusd "$pid"; then
			kill -s KILL "$pid" 2>/dev/null
			sleep 0.2
		fi
		for pid in $(processes); do
			kill -s KILL "$pid" 2>/dev/null || : # it has exited meanwhile
		done
		;;
	preserved)
		dir=$(conf_get ram_dir)
		out=$(rm -f "$(run_dir)/$NAME.kept" "$(run_dir)/$NAME.retained" \
			"${dir:-/dev/shm}/remus-$NAME.kept."* 2>&1)
		;;
	esac
}

# 1: $why not.  Without an answer from remusctl there is no permit.
may_discard() { # STEP
	patience=5
	[ "$1" != kill ] || patience=1 # the caller has waited already
	if [ "$1" = preserved ]; then
		facts_by_ticket
		set -- preserved=true
	elif [ "$1" = boot ] && is_left_here; then
		why="state of $NAME is preserved on $SELF, and a boot would discard it"
		return 1
	elif ! has_remusd; then
		no_facts # QEMU cannot continue without the remusd that has started it
		set --
	elif ask_status "$patience"; then
		facts_by_status
		set --
	else
		facts_by_ticket
		set -- silent=true
	fi
	ask_about_copy discard "$@" && [ "$remus_answer" = yes ]
}

has_remusd() {
	! is_locked || return 0
	for process in $(processes); do
		! is_remusd "$process" || return 0
	done
	return 1
}

# remusd stores a ticket before it acts on it, so the file tells the most that this node can hold.
# The agent's notes may be older.
facts_by_ticket() {
	no_facts
	remus_link_up=false
	read_ticket
	case $?,$remus_ticket in
	2,* | *",alone($SELF)") guest=true alone=true ;;
	*",protected($SELF,"*) guest=true ;;
	*",protected("*",$SELF)") replica=true ;;
	esac
	! peer_by_ticket || remus_peer=$chosen
}

# Is this node's stored ticket older than the cluster's?  In a subshell, because it asks
# questions of its own.
learn_behind() { learn is_behind_cluster; }
is_behind_cluster() (cluster_ticket && read_ticket && is_left_behind)
