# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# the tutorials and remus-tasks(7), each command as it stands there, on a real cluster
# when: long
# runs: beside

t_cases "$SRC/tests/cluster/run" --asked tasks '*tutorial'
