# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# healing_one - healing, with so few guests that they do not wait for the lab's processors.

# shellcheck source=tests/bench/table_healing.sh
. "$BENCH_DIR/table_healing.sh"

# The guest's host and the copy's, by turns.
# shellcheck disable=SC2034 # for the cases
one_machine() {
	local VM_DISK=32M WATCH_RATE=10 LONG='' role lost
	any_node_begin cluster_start
	for role in P B P B; do
		protected_without none
		lost=${!role}
		lose_one "$lost"
		node_rejoin "$lost"
		all_heal
	done
	watch_end vm1 "$(places_of vm1)"
}

table_healing_one() {
	healing_table healing_one "One machine with a disk on three hosts" one_machine \
		"A guest of 128 MB with a disk of 32 MB, interval 100 ms; corosync's token is 1 s." \
		"Each lost host comes back before the next one dies."
}
