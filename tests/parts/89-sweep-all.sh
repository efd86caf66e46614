# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# every point of the sweep
# when: long

packages_need lab
t_gcc_build || exit 1
points=$(progress_cases points)
t_run "all points" "$SRC/tests/sweep/run" --build "$GCC_BUILD" --all ${points:+--done "$points"} || :
t_last_line
