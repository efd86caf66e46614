# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# a random administrator and random faults on four nodes; with --long for an hour
# when: long

t_cases "$SRC/tests/cluster/run" ${CHECK_LONG:+--long} soak
