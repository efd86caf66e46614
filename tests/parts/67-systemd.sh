# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# the agent and the VM's unit under a real systemd
# when: all
# runs: beside

packages_need systemd
t_gcc_build || exit 1
t_run "with systemd" env "top_builddir=$GCC_BUILD" bash "$SRC/tests/agents/with_systemd.sh"
