# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# plans - whether any plan of Pacemaker's ends a guest.

# shellcheck source=tests/lib/trixie.sh
. "$TESTS_DIR/lib/trixie.sh"

plans_row() { # SCHEDULER AGENT CLUSTERS [OPTION]
	local words
	step "$("$1" --version | sed -n 1p), $2"
	words=$(python3 -B "$BENCH_DIR/random_plans.py" --scheduler "$1" --clusters "$3" "${@:4}" \
		--remusctl "$PRODUCT_ROOT/usr/sbin/remusctl") || [ -n "${4:-}" ] ||
		die "random_plans.py $*: $words"
	# shellcheck disable=SC2086 # KEY=VALUE each
	row version="$("$1" --version | sed -n '1s/.* //p')" agent="$2" $words
}

table_plans() {
	local clusters=100
	[ "$QUICK" = false ] || clusters=2
	packages_need cluster
	table plans "Pacemaker's scheduler: random configurations and events" \
		"version|Pacemaker|-" "agent|agent|-" "configurations|configurations|0" \
		"events|events|0" "plans|plans|0" "hand_over|moved|0" "refuse|refused|0" \
		"ended|ended|0" "twice|twice|0" "disobeyed|disobeyed|0"
	plans_row crm_simulate remus "$clusters"
	if [ "$QUICK" = false ]; then
		trixie_scheduler
		plans_row "$TRIXIE_SCHEDULER" remus "$clusters"
		plans_row crm_simulate obedient 10 --obedient
	fi
	note "2 to 6 nodes and 1 to 5 VMs; constraints, scores, capacities and options change, and" \
		"nodes are drained and lost, often before a sync is complete. The agent's answers are" \
		"those of remusctl decide; obedient is an agent that never refuses. twice: a" \
		"promotion while the guest ran elsewhere. disobeyed: clusters that were not protected" \
		"again once all was undone, or then ignored a move, standby, ban or disable."
	table_end
}
