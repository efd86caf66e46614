# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# schedule.sh - runs the parts of tests/check, some of them beside each other.
#
#   schedule FILE...   all of them; each counts in $RESULTS, by parts.sh
#   SCHEDULE_ENDS      a value of $SECONDS at which it stops.  What has passed or failed by then
#                      counts, and nothing after that.  An idle part then takes a lab's place in its
#                      turn, for beside all labs it would get no time.
#   schedule_order SEED FILE...   prints them in that seed's order, a line each
#   schedule_pieces DIR FILE...   prints them, a line each; in place of a part with pieces, the links
#                      that it makes to it in DIR
#
# A line in the head of a part says what it bears:
#
#   # runs: beside     a lab, with clocks of its own, that waits more than it
#                      works: LABS_AT_ONCE of them run beside each other
#   # runs: idle       it computes and has no clock: one at a time has the
#                      processor time that all others leave
#   # pieces: N        it is N parts, NAME.1 and so on, each with a stretch of its lab's cases: a
#                      slice then reaches every case, and a long run has no lab that outlasts all others
#
# Beside any other part run only idle ones.  Parts begin in the given order, so the
# longest lab has the lowest number; the idle ones begin with the first of all.
#
# What runs beside something else is shown as a whole when it has ended.  Each
# part is a process group of its own: an interruption ends all that run, and what
# a part leaves behind ends with it.

. "${BASH_SOURCE[0]%/*}/progress.sh"

# A lab waits for a third of its time, if its guest works hard, and up to two thirds.
LABS_AT_ONCE=$(($(nproc) + 1))
declare -A PART_PID=() PART_KIND=() PART_BEGAN=() # of those that run, by name
declare -a PARTS_IDLE=()
IDLE_MAY_RUN=

part_name() { local n=${1##*/}; n=${n%.sh}; echo "${n#*-}"; }
part_title() { sed -n '3s/^# *//p' "$1"; }
part_pieces() { sed -n 's/^# pieces: //p' "$1"; }
part_kind() { sed -n 's/^# runs: //p' "$1"; }

# shellcheck disable=SC2016 # expands in the part's own process
PART_SCRIPT='
	# Sessions share the processor evenly, whatever their processes ask for,
	# unless told otherwise (sched(7), autogroup).
	[ -z "$PART_IS_IDLE" ] || echo 19 >/proc/self/autogroup || :
	. "$0/lib/packages.sh"; . "$0/lib/common.sh"
	. "$0/lib/build.sh"; . "$0/lib/parts.sh"
	on_exit t_worked
	[ ! -e "$CHECK_DIR/product.ok" ] ||
		export REMUS_PRODUCT=$CHECK_DIR/product
	mkdir -p "$PART_DIR"; cd "$PART_DIR"; . "$1"'

schedule_order() {
	local file
	for file in "${@:2}"; do
		printf '%s\t%s\n' "$(sha256sum <<<"$1 $(part_name "$file")")" "$file"
	done | LC_ALL=C sort | cut -f 2
}

schedule_pieces() {
	local file pieces k link
	for file in "${@:2}"; do
		pieces=$(part_pieces "$file")
		[ -n "$pieces" ] || echo "$file"
		for ((k = 1; k <= ${pieces:-0}; k++)); do
			link=$1/${file##*/}
			link=${link%.sh}.$k.sh
			ln -s "$file" "$link"
			echo "$link"
		done
	done
}

schedule_is_over() { [[ -n ${SCHEDULE_ENDS:-} && $SECONDS -ge $SCHEDULE_ENDS ]]; }

# A test that is being ended may report that as its failure.
schedule_stop() {
	local name
	cp "$RESULTS" "$RESULTS.in-time"
	for name in "${!PART_PID[@]}"; do
		[ ! -e "$CHECK_DIR/$name.failures" ] || cp "$CHECK_DIR/$name".failures{,.in-time}
	done
	parts_end +1
	mv "$RESULTS.in-time" "$RESULTS"
	for name in "${!PART_PID[@]}"; do
		rm -f "$CHECK_DIR/$name.failures"
		[ ! -e "$CHECK_DIR/$name.failures.in-time" ] || mv "$CHECK_DIR/$name".failures{.in-time,}
	done
	PART_PID=() PARTS_IDLE=()
}

part_begin() { # FILE KIND [held]
	! schedule_is_over || return 0
	local name
	local run=(bash -euo pipefail -c "$PART_SCRIPT" "$SRC/tests" "$1")
	name=$(part_name "$1")
	local -x PART=$name PART_DIR=$CHECK_DIR/$name PART_IS_IDLE='' REMUS_LOGS=$REMUS_LOGS/$name
	local -x CASES_PIECE=
	[[ $name != *.* ]] || CASES_PIECE=${name#*.}/$(part_pieces "$1")
	PART_KIND[$name]=$2
	PART_BEGAN[$name]=$SECONDS
	printf '== %s: %s\n' "$name" "$(part_title "$1")" >"$CHECK_DIR/$name.out"
	if [ -z "${3:-}" ]; then
		cat "$CHECK_DIR/$name.out"
		rm "$CHECK_DIR/$name.out"
		set -m
		"${run[@]}" </dev/null &
	elif [ "$2" = idle ]; then
		# Without `set -m`, whose jobs cannot become sessions in place.
		PART_IS_IDLE=1 chrt --idle 0 setsid "${run[@]}" \
			</dev/null >>"$CHECK_DIR/$name.out" 2>&1 &
	else
		set -m
		"${run[@]}" </dev/null >>"$CHECK_DIR/$name.out" 2>&1 &
	fi
	PART_PID[$name]=$!
	set +m
	[ -z "${3:-}" ] || echo ".. $name has begun"
}

# All of a part's process group but its first process, which is not reaped yet.
part_leftovers() { pgrep -g "$1" | grep -vx "$1"; }
part_is_alone() { ! part_leftovers "$1"; }

part_end_leftovers() { # PID
	part_leftovers "$1" >/dev/null || return 0
	kill -s TERM -- "-$1" 2>/dev/null || :
	wait_until 30 part_is_alone "$1" || kill -s KILL -- "-$1" 2>/dev/null || :
}

# A part that ended badly without having counted a failure has failed.
part_ended() { # NAME
	local name=$1 rc=0 took=$((SECONDS - PART_BEGAN[$1])) worked
	part_end_leftovers "${PART_PID[$name]}"
	wait "${PART_PID[$name]}" || rc=$?
	unset "PART_PID[$name]"
	if [ -e "$CHECK_DIR/$name.out" ]; then
		cat "$CHECK_DIR/$name.out"
		rm "$CHECK_DIR/$name.out"
	fi
	if [ "$rc" -ne 0 ] && ! grep -q "^fail"$'\t'"$name: " "$RESULTS"; then
		printf 'fail\t%s: ended badly\texit %s\t0\n' "$name" "$rc" >>"$RESULTS"
		echo "    fail  $name: exit $rc"
	fi
	progress_part_ended "$name"
	worked=$(cat "$CHECK_DIR/$name.worked" 2>/dev/null) || worked="?"
	printf '   %s took %d s, and %s s of a processor\n' "$name" "$took" "$worked"
	printf '%d\t%s\n' "$took" "$name" >>"$CHECK_DIR/seconds"
	[ -n "${REMUS_KEEP:-}" ] || rm -rf "${CHECK_DIR:?}/$name"
}

more_run() { # KIND THAN
	local name n=0
	for name in "${!PART_PID[@]}"; do
		[ "${PART_KIND[$name]}" != "$1" ] || n=$((n + 1))
	done
	[ "$n" -gt "$2" ]
}

# Until one has ended, or more.
part_await() {
	local name ended=
	while [ -z "$ended" ]; do
		! schedule_is_over || schedule_stop
		if [ -n "$IDLE_MAY_RUN" ] && [ ${#PARTS_IDLE[@]} -gt 0 ] &&
			! more_run idle 0; then
			part_begin "${PARTS_IDLE[0]}" idle held
			PARTS_IDLE=("${PARTS_IDLE[@]:1}")
		fi
		[ ${#PART_PID[@]} -gt 0 ] || return 0
		sleep 0.3
		for name in "${!PART_PID[@]}"; do
			pid_running "${PART_PID[$name]}" || ended+=" $name"
		done
	done
	for name in $ended; do
		part_ended "$name"
	done
}

parts_await_labs() { # as many as may still run
	while more_run beside "$1"; do
		part_await
	done
}

schedule_alone() { # FILE
	local held=
	parts_await_labs 0
	[ ${#PART_PID[@]} -eq 0 ] && [ -z "$IDLE_MAY_RUN" ] || held=held
	part_begin "$1" alone $held
	while more_run alone 0; do
		part_await
	done
}

schedule() {
	local file kind only_one='' left=()
	for file; do
		progress_replay "$(part_name "$file")" || left+=("$file")
	done
	set -- "${left[@]}"
	[ $# -gt 1 ] || only_one=1
	logs_begin
	on_exit parts_end
	PARTS_IDLE=() IDLE_MAY_RUN=
	for file; do
		[[ $(part_kind "$file") != idle || -n ${SCHEDULE_ENDS:-} ]] || PARTS_IDLE+=("$file")
	done
	[ ${#PARTS_IDLE[@]} -eq $# ] || IDLE_MAY_RUN=1
	for file; do
		kind=$(part_kind "$file")
		if [[ $kind == idle && -z ${SCHEDULE_ENDS:-} ]]; then
			continue
		elif [[ -n $kind && -z $only_one ]]; then
			parts_await_labs $((LABS_AT_ONCE - 1))
			part_begin "$file" "$kind" held
			PART_KIND[$(part_name "$file")]=beside
		else
			schedule_alone "$file"
		fi
	done
	while [ -n "$IDLE_MAY_RUN" ] &&
		[ $((${#PART_PID[@]} + ${#PARTS_IDLE[@]})) -gt 0 ]; do
		part_await
	done
	for file in "${PARTS_IDLE[@]}"; do # there was nothing to run beside
		schedule_alone "$file"
	done
}

# An interruption: first tell all, then wait for each.
parts_end() { # [LINES to show of each, as for tail]
	local name
	for name in "${!PART_PID[@]}"; do
		kill -s TERM -- "-${PART_PID[$name]}" 2>/dev/null || :
	done
	for name in "${!PART_PID[@]}"; do
		wait_pid_end "${PART_PID[$name]}" 30 || :
		part_end_leftovers "${PART_PID[$name]}"
		kill -s KILL -- "-${PART_PID[$name]}" 2>/dev/null || :
		[ ! -e "$CHECK_DIR/$name.out" ] || tail -n "${1:-15}" "$CHECK_DIR/$name.out"
		echo "   $name was interrupted after $((SECONDS - PART_BEGAN[$name])) s"
	done
}
