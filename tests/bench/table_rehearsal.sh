# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# rehearsal - what the backup's repeated trials cost the guest, and a takeover in the middle of one.

oldest_on() { pgrep -o --ns "$(host_first "$1")" --nslist pid "$2"; } # HOST PROGRAM
rehearsal() { timeout 600 python3 "$BENCH_DIR/rehearsal.py" "$1" "$(oldest_on beta remusd)" "${@:2}"; }

# Appends the takeover's microseconds to a file.
rehearsal_takeover() { # during|between
	local primary
	step "a takeover $1 trials"
	pair_up 256 ""
	protect
	wait_epochs 80
	primary=$(oldest_on alpha remusd)
	[ "$1" = between ] || rehearsal next || give_up "the backup makes no trial"
	kill -KILL "$primary"
	host_exec beta remusctl activate "$VM" --peer-is-dead --json | jq -e .took_us >>"$LAB_DIR/$1" ||
		give_up "activate fails"
	pair_down
}

table_rehearsal() {
	local i n=5 cost during between
	[ "$QUICK" = false ] || n=1
	table rehearsal "Trials on the backup, under a guest that gets more requests than it can answer" \
		"ms|a trial ms|0" "during|guest meanwhile|2" "overall|guest overall|4" \
		"between|takeover ms|1" "within|in a trial ms|1" "ratio|ratio|2"
	step "$n trials"
	pair_up 256 ""
	protect
	load_begin 100000
	cost=$(rehearsal cost "$(oldest_on alpha qemu-system)" "$n") || give_up "the backup makes no trial"
	vm_state_is alpha protected || give_up "no longer protected"
	load_end >/dev/null
	pair_down
	for ((i = 0; i < n; i++)); do
		rehearsal_takeover between
		rehearsal_takeover during
	done
	between=$(jq -s 'sort | .[length / 2 | floor] / 1000' "$LAB_DIR/between")
	during=$(jq -s 'sort | .[length / 2 | floor] / 1000' "$LAB_DIR/during")
	row ms="$(jq .ms <<<"$cost")" during="$(jq .during <<<"$cost")" overall="$(jq .overall <<<"$cost")" \
		between="$between" within="$during" ratio="$(jq -n "$during / $between")"
	note "guest: the CPU time of its vCPU, over that between trials. Times are medians of $n."
	load_note
	table_end
}
