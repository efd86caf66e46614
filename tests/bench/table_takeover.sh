# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# takeover - the guest's host dies under the counting client, and the backup asks the
# witnesses by itself (takeover = clients).  Pacemaker runs, and has to agree.

takeover_kill() { # ROUND
	local client=$LAB_DIR/client.json agreed runs heard
	look
	rm -f "$LAB_DIR/$B-events.log"
	host_spawn "$B" events "${QEMU_EVENTS[@]}" resume
	client_begin "$1"
	split_mark
	host_kill "$P"
	sleep 1 # nothing of ours is to want a processor meanwhile
	wait_for 60 "an answer" split_answered "$ANSWERS"
	QUERY=$B wait_for 60 "the cluster's consent" promoted vm1-clone "$B"
	agreed=$(now_ms)
	client_end
	runs=$(cat "$LAB_DIR/$B-events.log")
	heard=$(split_echoes | awk -v t="$runs" '$1 > t && !seen++')
	cell round="$1" runs=$((runs - SPLIT_FROM)) heard=$((heard - SPLIT_FROM)) \
		answer="$(jq .blackout_ms "$client")" agreed=$((agreed - SPLIT_FROM)) \
		acked="$(jq .acked "$client")" \
		bad="$(jq '.lost + .duplicated + .reconnects' "$client")"
	QUERY=$B no_failures || die "a failure is listed"
	node_rejoin "$P"
	settled
	promoted vm1-clone "$B" || die "the guest has moved again"
}

# shellcheck disable=SC2034 # for tests/cluster
takeover_rounds() {
	local n
	. "$TESTS_DIR/lib/witness.sh"
	. "$TESTS_DIR/cluster/cases/70-witness.sh"
	VMS=(vm1) WITNESSED=1 QDEVICE=1 VM_INTERVAL=25ms
	VM_LINES="takeover = clients"$'\n'$(observed_qemu)
	witnessed_cluster alpha beta
	vm_make vm1
	settled
	for ((n = 1; n <= $1; n++)); do
		takeover_kill "$n"
	done
}

# The rounds become three lines.
takeover_summary() {
	jq -cs '. as $all | (["least", 0], ["median", (length / 2 | floor)], ["most", -1]) as
		[$name, $rank] | .[0] | with_entries(.key as $k |
		.value = ($all | map(.[$k]) | sort | .[$rank])) | .round = $name' \
		"$ROWS" >"$ROWS.new"
	mv "$ROWS.new" "$ROWS"
}

table_takeover() {
	local n=${TAKEOVER_ROUNDS:-15}
	[ "$QUICK" = false ] || n=2
	table takeover "takeover = clients: the guest's host dies, milliseconds" \
		"round|of $n kills|-" "runs|guest runs|0" "heard|first ping|0" \
		"answer|client's silence|0" "agreed|Pacemaker agrees|0" \
		"acked|acknowledged|0" "bad|wrong|0"
	step "$n kills"
	in_cluster takeover_rounds "$n"
	rows_of_cells
	takeover_summary
	note "Interval 25 ms. Times are from the host's death until QEMU resumes the guest, until" \
		"the first reply to a ping sent every 20 ms, and until crm_mon shows the new" \
		"primary. client's silence: the longest gap on its TCP connection. wrong: lost or" \
		"duplicated writes, and reconnects."
	load_note
	table_end
}
