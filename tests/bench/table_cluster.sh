# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# cluster - a host with ten guests, and with one, loses its power under corosync and pacemaker,
# which are set up by the recipes of remus-tutorial(7): how long until the client's next answer.

# The guest has answered the client, and an echo request, after this millisecond.
is_back() { [ -n "$(split_answer "$ANSWERS" "$1")" ] && [ "$(split_echoes | tail -n 1)" -gt "$1" ]; }

cluster_round() {
	local last dc=no
	host_running "$P" || {
		# So that one node has all new backups.
		[ ${#NODES[@]} -eq 2 ] || wait_for 200 "all protected on $B" all_protected_on "$B"
		node_rejoin "$P"
		guests_rest "$B"
	}
	[[ $(crm_xml) != *"<current_dc "*" name=\"$P\" id="*"with_quorum"* ]] || dc=yes
	client_begin "${#NODES[@]}.${#VMS[@]}.$1"
	hear_fakes "$B"
	split_mark
	host_kill "$P"
	wait_for 60 "an answer" is_back $(($(now_ms) + 5 * SPLIT_STRAY_MS))
	wait_for 20 "all guests" all_fakes_heard
	end_fakes_ear
	client_end
	split_take "$B" "$ANSWERS"
	last=$({ fakes_heard; echo $((SPLIT_FROM + DETECTION_MS + DECISION_MS + HEARD_MS)); } |
		sort -n | tail -n 1)
	cell nodes=${#NODES[@]} guests=${#VMS[@]} dc=$dc detection="$DETECTION_MS" \
		decision="$DECISION_MS" heard="$HEARD_MS" last=$((last - SPLIT_FROM)) \
		total="$FAILOVER_MS" acked="$(jq .acked "$LAB_DIR/client.json")" \
		bad="$(jq '.lost + .duplicated + .reconnects' "$LAB_DIR/client.json")"
}

cluster_rounds() { # two|three ROUNDS
	local n
	. "$TESTS_DIR/cluster/cases/53-five-nodes.sh"
	. "$TESTS_DIR/cluster/cases/54-many-guests.sh"
	recipe_cluster "$1"
	make_guests 9
	for ((n = 1; n <= $2; n++)); do
		cluster_round "$n"
	done
	remove_fakes
	for ((n = 1; n <= $2; n++)); do
		cluster_round "$n"
	done
}

remove_fakes() {
	wait_for 100 "rest in the cluster" idle
	quiet "$B" cibadmin --delete-all --force --xpath "//clone[starts-with(@id,'vm0')]"
	VMS=(vm1)
	wait_for 100 "rest in the cluster" idle
	quiet "$B" cibadmin --delete-all --force --xpath "//lrm_resource[starts-with(@id,'vm0')]"
}

# Of the medians.
cluster_ratio() { # NODES KEY
	jq -s --argjson nodes "$1" --arg key "$2" '
		def median($guests): map(select(.nodes == $nodes and .guests == $guests)[$key]) |
			sort | (.[(length - 1) / 2 | floor] + .[length / 2 | floor]) / 2;
		median(10) / median(1) * 100 | round / 100' "$ROWS"
}

table_cluster() {
	local nodes recipes=([2]=two [3]=three) rounds=([2]=2 [3]=3)
	[ "$QUICK" = false ] || rounds=([2]=1 [3]=1)
	table cluster "Pacemaker: the guests' host loses its power, milliseconds" \
		"nodes|nodes|0" "guests|guests|0" "dc|DC|-" "detection|detection|0" \
		"decision|decision|0" "heard|first ping|0" "last|last guest|0" "total|client's silence|0" \
		"acked|acknowledged|0" "bad|wrong|0"
	for nodes in "${!recipes[@]}"; do
		step "$nodes nodes"
		in_cluster cluster_rounds "${recipes[nodes]}" "${rounds[nodes]}"
		rows_of_cells
		note "Ten guests against one, $nodes nodes: the client's silence" \
			"$(cluster_ratio "$nodes" total), the last guest $(cluster_ratio "$nodes" last)."
	done
	note "DC: the failed host was Pacemaker's DC. detection: until corosync has a new" \
		"membership. decision: from there until the node is fenced and the ticket is" \
		"recorded. first ping: from there until the guest replies. last guest, client's" \
		"silence: from the failure until every guest has sent a packet, and until the" \
		"next reply over TCP. Nine of the ten guests are simulated."
	load_note
	table_end
}
