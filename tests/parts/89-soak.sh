# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# a random administrator and random faults, and overloaded hosts; with --long an hour each
# when: long

t_cases "$SRC/tests/cluster/run" ${CHECK_LONG:+--long} soak soak_witnesses overload
