# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# the service's clients hold the ticket; hosts and lines fail
# when: all
# runs: beside

long=(--except t_monitor_first)
[ -z "${CHECK_LONG:-}" ] || long=(--long)
t_cases "$SRC/tests/cluster/run" "${long[@]}" 'w_*' 't_*'
