# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# the cluster on this machine's own system: adopt, and the upgrade from releases that were built for it
# when: all
# runs: beside
# pieces: 4

t_cases "$SRC/tests/cluster/run" scores_lost 'upgrade*' adopt
