# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# a cluster loses a host, under the sanitizers
# when: all
# runs: beside

t_product
t_cases "$SRC/tests/cluster/run" host_crash
