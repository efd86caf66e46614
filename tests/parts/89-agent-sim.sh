# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# the resource agent under the schedulers of Pacemaker 2.1 and 3.0, through random schedules
# when: long
# runs: idle

# shellcheck source=tests/lib/trixie.sh
. "$TESTS_DIR/lib/trixie.sh"

agent_schedules() { # WRAPPER COUNT [OPTION]
	t_run "$2 schedules${3:+ with $3}, $("$1" crm_simulate --version | sed -n 1p)" \
		env REMUS_SIM_PLANS="$(cache_dir)/agent-plans" "$1" \
		"$GCC_BUILD/tests/sim/agent_sim" --schedules "$2" --seed "${REMUS_SIM_SEED:-1}" \
		--jobs "$(nproc)" "${@:3}"
	t_last_line
}

t_gcc_build
t_run "builds agent_sim" make -s -C "$GCC_BUILD" tests/sim/agent_sim
agent_schedules env 1000
trixie_scheduler
agent_schedules "$TRIXIE_SCHEDULER" 1000
agent_schedules "$TRIXIE_SCHEDULER" 500 --neighbours
