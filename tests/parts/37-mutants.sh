# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# mutants of the pure engines, which their unit tests must notice
# when: all
# runs: idle

t_gcc_build
t_cases "$SRC/tests/mutate/run" "$GCC_BUILD"
