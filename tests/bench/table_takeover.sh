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
	local n=50
	[ "$QUICK" = false ] || n=2
	table takeover "takeover = clients: the guest's host dies, milliseconds" \
		"round|of $n kills|-" "runs|guest runs|0" "heard|guest heard|0" \
		"answer|client's silence|0" "agreed|Pacemaker agrees|0" \
		"acked|acknowledged|0" "bad|wrong|0"
	step "$n kills"
	in_cluster takeover_rounds "$n"
	rows_of_cells
	limit_note "Until the guest is heard," heard 300
	limit_note "The client's silence," answer 450
	takeover_summary
	note "The interval is the default, 25 ms."
	note "From the end of the host: guest runs, until QEMU's event RESUME; guest heard," \
		"until the first echo reply, of which one is asked for every 20 ms; Pacemaker" \
		"agrees, until crm_mon shows the guest there. client's silence: the longest on" \
		"its one TCP connection. wrong: writes lost or doubled, and connections made again."
	load_note
	table_end
}
