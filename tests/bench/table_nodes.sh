# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034,SC2153 # for tests/cluster, and by it
#
# nodes - three nodes and nothing else: the client's longest silence when the primary's host dies,
# and in a move; with `witness = nodes`, and by Pacemaker with fence_ipmilan.

# EVENT: unless only vm1 moves, the others are on its host.
nodes_all_ready() {
	local n
	protected_without none &&
		[ "$(for n in "${NODES[@]}"; do
			[[ $1 != move && $n != "$P" ]] || quiet "$n" remusctl list --json
		done | jq -s '[.[].vms[].status | select(.state == "protected")] | length')" = ${#VMS[@]} ] &&
		idle
}

nodes_round() { # WHO-DECIDES kill|move|move-all ROUND
	wait_for 300 "all protected" nodes_all_ready "$2"
	client_begin "$1.$2.${#VMS[@]}.$3"
	split_ear_end
	sleep "0.$((RANDOM % 900 + 100))"
	split_mark
	if [ "$2" != kill ]; then
		on "$P" pcs resource move vm1-clone "$B" --promoted
	else
		cord_pull "$P"
		power_fail "$P" off
		sleep 1 # nothing of ours is to want a processor meanwhile
		wait_for 60 "an answer" eval '[ -n "$(split_answer "$ANSWERS" $((SPLIT_FROM + 1000)))" ]'
	fi
	client_end
	cell decides="$1" event="$2" guests=${#VMS[@]} \
		silence="$(longest_gap "$ANSWERS" "$SPLIT_FROM")" \
		bad="$(jq '.lost + .duplicated + .reconnects' "$LAB_DIR/client.json")"
	wait_for 120 "vm1 promoted on $B" promoted vm1-clone "$B"
	bmc_power_on "$P"
	host_running "$P" || node_rejoin "$P"
}

nodes_rounds() { # WHO-DECIDES GUESTS KILLS MOVES
	local n lines=() VM_INTERVAL=default
	. "$TESTS_DIR/cluster/bmc.sh"
	cluster_hub on
	trio_cluster
	if [ "$1" = witnesses ]; then
		lines=("witness = nodes")
	else
		lines=("arbiter = operator")
		bmc_fencing
	fi
	VMS=(vm1)
	trio_vm vm1 "${lines[@]}"
	trio_settled
	for ((n = 2; n <= $2; n++)); do
		nodes_add_fake "vm$n" $((7070 + n)) "${lines[@]}"
	done
	for ((n = 1; n <= $4; n++)); do
		nodes_round "$1" move "$n"
	done
	for n in "${VMS[@]:1}"; do
		on alpha pcs constraint colocation add Promoted "$n-clone" with Promoted vm1-clone 5000 --force
	done
	for ((n = 1; $2 > 1 && n <= $3; n++)); do
		nodes_round "$1" move-all "$n"
	done
	for ((n = 1; n <= $3; n++)); do
		nodes_round "$1" kill "$n"
	done
}

nodes_add_fake() { # VM PORT [LINE...]
	local h
	VMS+=("$1")
	for h in "${NODES[@]}"; do
		{
			printf '%s\n' "name = $1" "driver = fake" "memory = 2M" "interval = 100ms" "${@:3}"
			sed -n "/^key_file/p; /^node/s/:7070/:$2/p" "$(host_dir alpha etc)/vm1.conf"
		} >"$(host_dir "$h" etc)/$1.conf"
	done
	on alpha pcs resource create "$1" ocf:remus:vm "config=/etc/remus/$1.conf" promotable \
		notify=true interleave=true clone-max=2 --disabled
	on alpha pcs constraint colocation add "$1-clone" with vm1-clone
	on alpha pcs resource enable "$1-clone"
}

nodes_summary() {
	jq -cs 'group_by([.decides != "witnesses", .decides, .event, .guests])[] | (map(.silence) | sort) as $ms |
		(.[0] | del(.silence)) + { rounds: length, least: $ms[0], most: $ms[-1],
			median: (($ms[(length - 1) / 2 | floor] + $ms[length / 2 | floor]) / 2),
			bad: (map(.bad) | add) }' "$ROWS" >"$ROWS.new"
	mv "$ROWS.new" "$ROWS"
}

table_nodes() {
	local run runs=("witnesses 1 7 3" "witnesses 10 2 1" "Pacemaker 1 3 1")
	[ "$QUICK" = false ] || runs=("witnesses 1 2 2")
	[ -z "${NODES_RUN:-}" ] || runs=("$NODES_RUN")
	packages_need bmc
	table nodes "Three nodes: the client's longest silence, milliseconds" \
		"decides|decided by|-" "event|event|-" "guests|guests|0" "rounds|rounds|0" \
		"least|least|0" "median|median|0" "most|most|0" "bad|wrong|0"
	for run in "${runs[@]}"; do
		step "$run"
		# shellcheck disable=SC2086 # words
		in_cluster nodes_rounds $run
		rows_of_cells
	done
	nodes_summary
	note "All keys have their defaults. kill: the primary's host loses its cables and its power at" \
		"a random time. move: pcs resource move. move-all: the other nine follow at once." \
		"Pacemaker fences with fence_ipmilan, against" \
		"ipmi_sim. Nine of the ten guests are simulated. wrong: lost or duplicated writes, and" \
		"reconnects."
	load_note
	table_end
}
