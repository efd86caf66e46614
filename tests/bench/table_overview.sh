# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# overview - what an open page of remus-cockpit(7) costs each node.  The VMs are table_agent.sh's.

# shellcheck source=tests/bench/table_agent.sh
. "$BENCH_DIR/table_agent.sh"

# overview_ticks NODE: the CPU time of four groups of its processes, each with the children that it
# has reaped: the page's command, remus-node, all remusd, and the daemons that answer the command.
overview_ticks() {
	# shellcheck disable=SC2016 # expands in the host
	host_exec "$1" bash -c '
		for pattern in "^remusctl list" "^remus-node " "^remusd" "^corosync |^/usr/lib.*/pacemaker-(based|fenced|controld)"; do
			pids=$(pgrep -d , -f "$pattern")
			[[ $pattern != ^remusctl* || -z $pids ]] || # with their sandboxes
				pids=$(pgrep -d , -s "$(ps -o sid= -p "$pids" | xargs | tr " " ,)")
			for pid in ${pids//,/ }; do cat "/proc/$pid/stat"; done 2>/dev/null |
				sed "s/.*) //" | awk "{ s += \$12 + \$13 + \$14 + \$15 } END { printf \"%d \", s }"
		done'
}

# overview_sample SECONDS FILE: for alpha and beta a line each, with those four in per cent of a CPU.
overview_sample() {
	local n began ms
	local -A before
	began=$(now_ms)
	for n in alpha beta; do before[$n]=$(overview_ticks "$n"); done
	sleep "$1"
	ms=$(($(now_ms) - began))
	for n in alpha beta; do
		echo "${before[$n]} $(overview_ticks "$n")"
	done | awk -v per="$((ms * $(getconf CLK_TCK)))" '
		{ for (i = 1; i <= 4; i++) printf "%f ", ($(i + 4) - $i) * 100000 / per; print "" }' >"$2"
}

overview_says_yes() { grep . "$LAB_DIR/alpha-page.log" | tail -n 1 | has "All $1 running VMs would survive"; }

overview_cells() { # COUNT SECONDS
	local n=0 node command service remusd pacemaker total
	trio_cluster alpha beta
	fake_define "$1"
	fake_run "$1"
	fake_resources "$1" | host_exec alpha cibadmin --modify --scope resources --allow-create --xml-pipe
	wait_for 600 "$1 promoted" fakes_promoted "$1"
	wait_for 300 "$1 protected" fakes_protected "$1"
	wait_for 120 rest idle
	host_spawn alpha page remusctl list --overview --follow --json
	wait_for 60 "the verdict" overview_says_yes "$1"
	overview_sample "$2" /dev/null # a new cluster's status changes a lot
	overview_sample "$2" "$LAB_DIR/open"
	overview_says_yes "$1" || die "the verdict has changed"
	host_signal alpha page TERM
	wait_for 10 "the overview's end" not quiet alpha pgrep -f '^remusctl list'
	overview_sample "$2" "$LAB_DIR/closed"
	for node in "serves the page" other; do
		n=$((n + 1))
		read -r command service remusd pacemaker total < <(paste "$LAB_DIR/closed" "$LAB_DIR/open" |
			awk -v row="$n" 'NR == row {
				for (i = 1; i <= 4; i++) { printf "%f ", $(i + 4) - $i; s += $(i + 4) - $i }
				print s }')
		cell vms="$1" node="$node" command="$command" service="$service" remusd="$remusd" \
			pacemaker="$pacemaker" total="$total"
	done
}

table_overview() {
	local count=50 seconds=60
	[ "$QUICK" != true ] || count=5 seconds=10
	table overview "An open overview, per cent of one CPU" "vms|VMs|0" "node|node|-" \
		"command|remusctl|2" "service|remus-node|2" "remusd|remusd|2" "pacemaker|cluster|2" \
		"total|total|2"
	step "$count VMs"
	in_cluster overview_cells "$count" "$seconds"
	rows_of_cells
	note "The overview's first $seconds s are not counted: a new cluster's status changes a lot."
	note "Each is the increase over the next $seconds s, without the overview.  Every VM has a remusd on both nodes."
	note "remusctl includes Pacemaker's tools.  Cockpit, which passes on a line a second, is not included."
	load_note
	table_end
}
