# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034,SC2153 # for tests/cluster, and by it
#
# compare - this build against another installation, COMPARE_WITH=DESTDIR, in the set-up of the
# table nodes: the client's longest silence when the primary's host dies, when the backup's does, and in a move.
# shellcheck source=tests/bench/table_nodes.sh
. "$BENCH_DIR/table_nodes.sh"

compare_backup_dies() { # BUILD ROUND
	wait_for 300 "all protected" nodes_all_ready kill
	client_begin "$1.backup.$2"
	split_ear_end
	sleep "0.$((RANDOM % 900 + 100))"
	split_mark
	power_cut "$B"
	sleep 1 # nothing of ours is to want a processor meanwhile
	wait_for 60 "an answer" eval '[ -n "$(split_answer "$ANSWERS" $((SPLIT_FROM + 1000)))" ]'
	client_end
	cell decides="$1" event=backup guests=1 silence="$(longest_gap "$ANSWERS" "$SPLIT_FROM")" \
		bad="$(jq '.lost + .duplicated + .reconnects' "$LAB_DIR/client.json")"
	trio_reunite
}

compare_rounds() { # BUILD ROUNDS
	local n event
	. "$TESTS_DIR/cluster/bmc.sh"
	cluster_hub on
	trio_cluster
	VMS=(vm1) VM_DISK=${COMPARE_DISK-64M}
	trio_vm vm1 "witness = nodes"
	trio_settled
	for ((n = 1; n <= $2; n++)); do
		for event in ${COMPARE_EVENTS:-kill backup move}; do
			case $event in
			backup) compare_backup_dies "$1" "$n" ;;
			kill | move) nodes_round "$1" "$event" "$n" ;;
			*) die "COMPARE_EVENTS has '$event': write kill, backup or move" ;;
			esac
		done
	done
}

compare_ratios() {
	jq -cs '. as $all | sort_by(.event)[] | .event as $event | . + { ratio: (.median /
		($all[] | select(.decides == "other" and .event == $event).median)) }' \
		"$ROWS" >"$ROWS.new"
	mv "$ROWS.new" "$ROWS"
}

table_compare() {
	local rounds=${COMPARE_ROUNDS:-9}
	[ "$QUICK" = false ] || rounds=1
	[ -d "${COMPARE_WITH:-}" ] || die "compare needs COMPARE_WITH=DESTDIR of another installation"
	packages_need bmc
	make_tmp BENCH_BIN
	"${CC:-gcc}" -std=c23 -D_GNU_SOURCE -O2 -o "$BENCH_BIN/ackclient" "$TESTS_DIR/lib/ackclient.c"
	table compare "Against another build: the client's longest silence, milliseconds" \
		"event|event|-" "decides|build|-" "rounds|rounds|0" "least|least|0" \
		"median|median|0" "most|most|0" "ratio|ratio|2" "bad|wrong|0"
	step "the other build"
	PRODUCT_ROOT=$COMPARE_WITH in_cluster compare_rounds other "$rounds"
	rows_of_cells
	step "this build"
	in_cluster compare_rounds this "$rounds"
	rows_of_cells
	nodes_summary
	compare_ratios
	note "kill: the primary's host loses its cables and its power. backup: the backup's does." \
		"move: pcs resource move. ratio: of the medians."
	load_note
	table_end
}
