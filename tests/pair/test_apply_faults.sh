#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# remusctl apply installs on all nodes or on none: when it races with another, and when strace
# kills it or a node's service before each durable write and each request.
# Without CHECK_LONG, only at the two steps around the decision.
command -v strace >/dev/null && strace -o /dev/null true 2>/dev/null || {
	echo "strace is missing, or may not trace"
	exit 77
}
export ASAN_OPTIONS=${ASAN_OPTIONS:+$ASAN_OPTIONS:}detect_leaks=0 # that needs ptrace(2) too
# shellcheck source=apply_lab.sh
. "$(dirname "$0")/apply_lab.sh"

services
guest_runs
ms=100 outcomes=''

next_change() {
	old=$(value a interval_ms)
	ms=$((ms + 2))
	wanted "s/100ms/${ms}ms/; s/2M /${ms}M /"
}
is_settled() { ! compgen -G "$dir/[ab]/.vm1.change" >/dev/null; }
is_all_or_none() {
	local now
	is_settled || fail "a change stays recorded"
	both_have vm1.conf "$dir/a/vm1.conf"
	both_have vm1.conf.next "$dir/a/vm1.conf.next"
	now=$(sed -n 's/^interval = \(.*\)ms/\1/p' "$dir/a/vm1.conf")
	grep -q "= ${now}M" "$dir/a/vm1.conf.next" || fail "the two files are of different changes"
	[ "$(value a interval_ms) $(value b interval_ms)" = "$now $now" ] || fail "$now is not in force"
	case $now in
	"$ms") outcomes+=" all" ;;
	"$old") outcomes+=" none" ;;
	*) fail "interval is $now, neither $old nor $ms" ;;
	esac
}
killer() { killer=(strace "${@:3}" -o /dev/null -e "trace=$1" -e "inject=$1:signal=KILL:when=$2"); }
apply_dies() { # NODE CALL N
	next_change
	killer "$2" "$3"
	local tracer=("${killer[@]}")
	! (on "$1" apply vm1 "$dir/wanted") >/dev/null 2>&1
}
settle_by_command() { does b apply vm1 "$dir/wanted" --dry-run; }
had_both() {
	echo "  $outcomes"
	[[ $outcomes == *none*all* && $outcomes != *all*none* ]] || fail "outcomes:$outcomes"
	outcomes=''
}

echo "-- races"
for round in 1 ${CHECK_LONG:+2 3}; do
	racers=()
	for n in a b a b; do
		next_change
		cp "$dir/wanted" "$dir/$ms"
		on $n apply vm1 "$dir/$ms" >>"$dir/races.log" 2>&1 &
		racers+=($!)
	done
	for racer in "${racers[@]}"; do
		wait "$racer" || fail "an apply has failed in round $round"
	done
	old=$(value a interval_ms)
	is_all_or_none
done
outcomes=''

for run in ${CHECK_LONG:+'a fdatasync 1' 'b fdatasync 1' 'a sendto 1'}; do
	read -r node call stride <<<"$run"
	echo "-- the caller on $node dies at each $call"
	for ((step = 1; ; step += stride)); do
		apply_dies "$node" "$call" $step || break
		settle_by_command
		is_all_or_none
	done
	had_both
done

echo "-- the service alone settles"
for step in 2 3; do
	apply_dies a fdatasync $step || fail "apply has survived"
	eventually "the change is settled" is_settled
	is_all_or_none
done
had_both

echo "-- a node dies at each durable write"
for step in 1 2 ${CHECK_LONG:+3 4 5}; do
	crash b-service
	enter b
	killer fdatasync $step -f -D
	wrapper+=("${killer[@]}")
	serve b
	next_change
	! out=$(on a apply vm1 "$dir/wanted" 2>&1) || fail "apply has not noticed the loss of b"
	says 'lost remus-node on b'
	crash b-service
	enter b
	serve b
	settle_by_command
	is_all_or_none
done
had_both
