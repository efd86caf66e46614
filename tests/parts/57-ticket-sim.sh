# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# random schedules of the ticket's witnesses, nodes and fences; in a slice or with --long, new ones
# when: all
# runs: idle

t_gcc_build
t_run "builds ticket_sim" make -s -C "$GCC_BUILD" tests/sim/ticket_sim
schedules=20000 seed=$CHECK_SEED
[ -z "${CHECK_LONG:-}" ] || schedules=200000 seed=$(date +%s)
t_run "$schedules schedules" "$GCC_BUILD/tests/sim/ticket_sim" \
	--schedules "$schedules" --seed "${REMUS_SIM_SEED:-$seed}" \
	--jobs "$(nproc)"
t_last_line
