# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# the soak's judge finds each kind of violation
# when: all
# runs: beside

t_run soak-judge python3 -B "$SRC/tests/cluster/soak/test_judge.py"
