# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# ten machines on five nodes, of which three are lost in turn
# when: all

t_reference t_cases "$SRC/tests/cluster/run" five_nodes many_guests
