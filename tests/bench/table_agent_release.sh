# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# agent_release - this version beside 0.2.0, whose resource agent is a shell script: what a monitor
# costs, and how long a failover by Pacemaker takes.

. "$BENCH_DIR/table_agent.sh"
. "$BENCH_DIR/table_cluster.sh"

# Each of the cells has only some of the columns.
agent_release_rounds() { # CALLS FAILOVERS
	local n
	. "$TESTS_DIR/cluster/cases/53-five-nodes.sh"
	. "$TESTS_DIR/cluster/cases/54-many-guests.sh"
	recipe_cluster two
	# A constant in each failover, which would hide a difference.
	on alpha pcs property set priority-fencing-delay=0
	make_guests 0
	monitor_cell "$P" Promoted 8 "$1"
	monitor_cell "$B" Unpromoted 0 "$1"
	for ((n = 1; n <= $2; n++)); do
		cluster_round "$n"
	done
}

cells_median() { # KEY [ROLE]
	grep -F "${2:+role=$2}" "$CELLS" | grep -oP "(^|\t)$1=\K[^\t]*" | median /dev/stdin 1
}

agent_release_row() { # VERSION CALLS FAILOVERS
	step "$1"
	in_cluster agent_release_rounds "$2" "$3"
	! grep -P '\tbad=[^0]' "$CELLS" || die "a client has lost a write or its connection"
	row version="$1" promoted="$(cells_median cpu Promoted)" \
		unpromoted="$(cells_median cpu Unpromoted)" decision="$(cells_median decision)" \
		heard="$(cells_median heard)" total="$(cells_median total)"
	rm "$CELLS"
}

table_agent_release() {
	local calls=50 failovers=5
	[ "$QUICK" = false ] || calls=5 failovers=1
	table agent_release "ocf:remus:vm beside that of 0.2.0, medians in milliseconds" \
		"version|version|-" "promoted|monitor's CPU, primary|1" "unpromoted|backup|1" \
		"decision|failover: decision|0" "heard|first ping|0" "total|client's silence|0"
	release_build "$RELEASE_0_2"
	PRODUCT_ROOT=$RELEASE_ROOT agent_release_row "version 0.2.0" $calls $failovers
	agent_release_row "this one" $calls $failovers
	note "$(jq -rs 'def ratio($key): .[1][$key] / .[0][$key] * 100 | round / 100;
		"This one against 0.2.0: a monitor \(ratio("promoted")) on the primary and " +
		"\(ratio("unpromoted")) on the backup, a failover \(ratio("total"))."' "$ROWS")"
	note "$calls monitors of each role, and $failovers failovers as in the table cluster," \
		"with two nodes, one guest and no fencing delay."
	load_note
	table_end
}
