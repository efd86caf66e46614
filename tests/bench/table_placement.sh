# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# placement - what the loss of a node costs in clusters that are too large for the lab.

placement_row() { # NODES MACHINES GROUP ROOM
	local words
	step "$1 nodes, $2 machines"
	words=$(python3 -B "$BENCH_DIR/placement.py" "$1" "$2" "$3" --room "$4") ||
		die "placement.py $*"
	# shellcheck disable=SC2086 # KEY=VALUE each
	row nodes="$1" machines="$2" group="$3" room="$4" $words
}

table_placement() {
	packages_need cluster
	table placement "Pacemaker's scheduler: three nodes are lost in turn, and come back" \
		"nodes|nodes|0" "machines|machines|0" "group|group|0" "room|room|1" "hit|hit|0" \
		"moved_gb|moved GB|0" "most_gb|to one|0" "back_gb|back|0" "others|others|0" \
		"evicted|evicted|0" "seconds|decision s|1" "scheduler_mb|MB|0" "cib_mb|CIB MB|1"
	placement_row 5 10 5 2.5
	placement_row 16 100 16 1.1
	placement_row 16 100 16 8
	if [ "$QUICK" = false ]; then
		placement_row 32 300 16 8
	fi
	note "$(pacemakerd --version | sed -n 1p), placement-strategy=balanced, guests of 4 GB." \
		"group: the nodes that a machine may have, by a rule; the three are of one. room: a" \
		"node's capacity, as a multiple of its share. For each loss, medians: hit: machines" \
		"that had an instance there; moved: their memory, which is copied; to one: the most" \
		"of it that one node gets. In all: back: GB moved when the three return; others:" \
		"instances stopped on healthy nodes; evicted: guests whose last copy Pacemaker" \
		"stopped, which the agent would refuse." \
		"decision, MB: processor time and memory of one run of crm_simulate."
	load_note
	table_end
}
