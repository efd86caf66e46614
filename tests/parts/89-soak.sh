# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# a random administrator and random faults, and overloaded hosts
# when: all
# pieces: 3

SOAK_SEED=$CHECK_SEED t_reference t_cases "$SRC/tests/cluster/run" soak soak_witnesses overload
