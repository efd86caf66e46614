# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# plans - whether any plan of Pacemaker's ends a guest.

# shellcheck source=tests/lib/trixie.sh
. "$TESTS_DIR/lib/trixie.sh"

plans_row() { # WRAPPER SCHEDULES
	local words
	step "$("$1" crm_simulate --version | sed -n 1p)"
	words=$(REMUS_SIM_PLANS=$(cache_dir)/agent-plans "$1" \
		"$BENCH_BIN/agent_sim" --schedules "$2" --jobs "$(nproc)") ||
		die "agent_sim with $1: $words"
	# shellcheck disable=SC2086 # KEY=VALUE each
	row version="$("$1" crm_simulate --version | sed -n '1s/.* //p')" $words
}

table_plans() {
	local schedules=2000
	[ "$QUICK" = false ] || schedules=10
	packages_need cluster
	table plans "The agent under Pacemaker's scheduler: random changes and faults" \
		"version|Pacemaker|-" "schedules|schedules|0" "events|changes|0" "faults|faults|0" \
		"transitions|transitions|0" "handovers|moved|0" "takeovers|taken over|0" \
		"refusals|refused|0" "unlucky|unlucky|0" "violations|violations|0"
	plans_row env "$schedules"
	if [ "$QUICK" = false ]; then
		trixie_scheduler
		plans_row "$TRIXIE_SCHEDULER" "$schedules"
	fi
	note "2 to 4 nodes and 1 or 2 VMs. The agent and the scheduler are real; Pacemaker's other" \
		"parts and remusd are models. unlucky: a fault took one copy while Pacemaker was" \
		"removing the other. violations: a guest was ended or ran twice, an order was not" \
		"obeyed, or a stop waited for nothing."
	table_end
}
