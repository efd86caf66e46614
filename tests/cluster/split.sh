# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# split.sh - what the time of a failover was made of, by the words of those who
# took part:
#
#     fault --detection--> noticed --decision--> called --activation--> answer
#
#   noticed  corosync on the survivor has a membership without the host.
#   called   Pacemaker's executor begins the promote action there, or, if that is
#            earlier, the agent records the takeover's ticket.
#   answer   the first that the client has after that (ackclient --answers).
#            A TCP whose last segment got lost asks again only when its timer
#            says so, which doubles each time: 0.2, 0.7, 1.6, 3.5, 7.3 s after
#            the fault or thereabouts.  So beside it:
#   heard    the first echo reply of the guest; one is asked for every 20 ms
#
#   split_mark               the fault is now; right before it
#   split_answered FILE      has the client had an answer since?
#   split_take HOST FILE     sets DETECTION_MS, DECISION_MS, ACTIVATION_MS
#                            and FAILOVER_MS, their sum; and HEARD_MS, from the
#                            call to the first echo.  1 and a word on stderr
#                            when one of the events is not found
#   split_ear                from now on listen for echoes, until the end of the
#                            script or split_ear_end
#
# HOST is where the guest is promoted.  All hosts have this machine's clock.
# The logs of corosync and pacemaker take theirs from the kernel's tick (4 ms).
# shellcheck disable=SC2034 # for those who source this

SPLIT_FROM=0
# An answer that was under way may still come so late.
SPLIT_STRAY_MS=200

split_mark() { SPLIT_FROM=$(now_ms); }

# log_clock FILE PATTERN: the milliseconds of every line that matches, and comes
# after the mark.
log_clock() {
	local month day clock
	grep -E -- "$2" "$1" 2>/dev/null | tail -n 40 |
		while read -r month day clock _; do
			date -d "$month $day $clock" +%s%3N
		done | awk -v from="$SPLIT_FROM" '$1 >= from'
}

split_log() { # HOST KIND: file and pattern, a line each
	local logs
	logs=$(host_dir "$1" disk)/var/log
	case $2 in
	host)
		echo "$logs/corosync.log"
		echo '\[TOTEM \] A new membership .* Members left: '
		;;
	called)
		echo "$logs/pacemaker/pacemaker.log"
		echo "pacemaker-execd.* executing - rsc:$VM action:promote|pacemaker-based.*remus-$VM-ticket.* alone\($1\)"
		;;
	esac
}

split_clock() { # HOST KIND
	local words
	mapfile -t words < <(split_log "$1" "$2")
	log_clock "${words[@]}"
}

# The first answer after the milliseconds $2; nothing if there is none.
split_answer() { awk -v t="$2" '$1 > t { printf "%d\n", $1; exit }' "$1"; }

# longest_gap FILE FROM: of a list of clocks, the longest time between two, of
# those after FROM.
longest_gap() {
	awk -v from="$2" '$1 > from && last && $1 - last > gap {
			gap = $1 - last }
		{ last = $1 } END { printf "%.0f\n", gap }' "$1"
}

split_answered() {
	[ -n "$(split_answer "$1" $((SPLIT_FROM + SPLIT_STRAY_MS)))" ]
}

split_ear() {
	rm -f "$LAB_DIR/client-ear.log"
	host_spawn client ear ping -n -D -i 0.02 "$VM_IP"
	on_exit split_ear_end
}

split_ear_end() { host_signal client ear TERM 2>/dev/null || :; }

# The milliseconds of every echo.
split_echoes() {
	awk '/bytes from/ { printf "%d\n", substr($1, 2) * 1000 }' \
		"$LAB_DIR/client-ear.log"
}

split_take() {
	local noticed called answer echo
	noticed=$(split_clock "$1" host | head -n 1)
	called=$(split_clock "$1" called | head -n 1)
	answer=$(split_answer "$2" "${called:-0}")
	echo=$(split_echoes | awk -v t="${called:-0}" '$1 > t { print; exit }')
	if [ -z "$noticed" ] || [ -z "$called" ] || [ -z "$answer" ] ||
		[ -z "$echo" ]; then
		warn "the logs do not tell all of the failover:" \
			"fault=$SPLIT_FROM noticed=$noticed called=$called" \
			"heard=$echo answer=$answer"
		return 1
	fi
	HEARD_MS=$((echo - called))
	DETECTION_MS=$((noticed - SPLIT_FROM))
	DECISION_MS=$((called - noticed))
	ACTIVATION_MS=$((answer - called))
	FAILOVER_MS=$((answer - SPLIT_FROM))
}

# With witnesses, remusd's own log tells.  Its lines get their milliseconds as they are written.
split_follow() { # HOST
	# shellcheck disable=SC2016 # expands in the host
	host_spawn "$1" follow bash -c 'tail -n 0 -f /var/log/syslog | while read -r line; do
		echo "$((${EPOCHREALTIME/[.,]/} / 1000)) $line"; done'
}

split_followed() { # HOST PATTERN FROM
	awk -v from="$3" -v pattern="$2" '$1 >= from && $0 ~ pattern { print $1; exit }' \
		"$LAB_DIR/$1-follow.log" | grep .
}

# HOST FILE: as split_take, after split_follow, and without HEARD_MS.
split_take_witnessed() {
	local noticed decided answer
	noticed=$(split_followed "$1" 'the primary lost|backup not connected' "$SPLIT_FROM") &&
		decided=$(split_followed "$1" 'the witnesses agree' "$noticed") &&
		answer=$(split_answer "$2" "$decided" | grep .) || return 1
	DETECTION_MS=$((noticed - SPLIT_FROM))
	DECISION_MS=$((decided - noticed))
	ACTIVATION_MS=$((answer - decided))
	FAILOVER_MS=$((answer - SPLIT_FROM))
}
