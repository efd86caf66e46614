# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# ten machines on five nodes, of which three are lost in turn; with --long for an hour
# when: long

t_cases "$SRC/tests/cluster/run" ${CHECK_LONG:+--long} five_nodes many_guests
