# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# healing - how long machines are without protection when hosts of a larger cluster are lost.

# shellcheck disable=SC2034 # for the cases
healing_rounds() { # FUNCTION
	local REPORT=cell WATCH_DIR=$LAB_DIR/watch LONG=1 vm
	[ "$QUICK" = false ] || LONG=
	. "$TESTS_DIR/cluster/cases/52-any-node.sh"
	. "$TESTS_DIR/cluster/cases/53-five-nodes.sh"
	mkdir "$WATCH_DIR"
	cp "$BENCH_BIN/ackclient" "$LAB_DIR/"
	"$1"
	echo "All clients together: $(for vm in "${VMS[@]}"; do watch_verdict "$vm"; done |
		tr ' ' '\n' | awk -F = '{ sum[$1] += $2; if ($2 > most[$1]) most[$1] = $2 } END {
			printf "%d writes acknowledged in %d minutes, %d lost, %d doubled, ",
				sum["acked"], most["seconds"] / 60, sum["lost"], sum["duplicated"]
			printf "%d connections broken; the longest silence was %d s.",
				sum["reconnects"], most["blackout_ms"] / 1000 }')" >>"$NOTES"
}

healing_table() { # NAME TITLE FUNCTION NOTE...
	table "$1" "$2, seconds from the loss of one" \
		"lost|host|-" "guests|its guests|0" "copies|its copies|0" "noticed|noticed|0" \
		"started|instance started|0" "copying|copy begun|0" "protected|protected|0" \
		"last|the last one|0" "busy|busy %|0"
	step "a cluster"
	in_cluster healing_rounds "$3"
	rows_of_cells
	note "${@:4}"
	load_note
	table_end
}

table_healing() {
	healing_table healing "Ten machines with disks on five hosts" case_five_nodes \
		"A host dies every two minutes; after each third one all come back. Times are" \
		"medians of the machines that it had, by the hosts' logs. Guests of 128 MB with a" \
		"disk of 32 MB, interval 1 s, idle but for a client that writes once a second;" \
		"corosync's token is 3 s, and rests after two rounds. Pacemaker has" \
		"node-action-limit=20, and comes before the emulators (nice -15). Busy are the" \
		"processors that all hosts share, from noticed to protected."
}
