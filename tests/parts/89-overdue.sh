# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# a trial that never ends takes "protected" away, after three minutes
# when: all
# runs: beside

packages_need lab
t_gcc_build || exit 1
t_run "an overdue trial" env "top_builddir=$GCC_BUILD" bash "$SRC/tests/qemu/trial_overdue.sh"
