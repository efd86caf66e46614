# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# a cluster loses a host, under the sanitizers
# runs: beside

t_sanitized_product
t_cases "$SRC/tests/cluster/run" host_crash
