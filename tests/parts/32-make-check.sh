# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# make check, without sanitizers, and without the slowest
# when: everyday
# runs: beside

# shellcheck disable=SC2034 # for t_make_check; the scripts wait most of the time
T_TESTS_AT_ONCE=$((3 * $(nproc)))
export REMUS_SIM_SHORT=1
t_foreign_checkers
t_gcc_tests
tests=$(t_make_words "$GCC_BUILD" TESTS | grep -vxFf "$SRC/tests/lib/slow_tests" | t_longest_first | xargs)
t_make_check "$GCC_BUILD" check TESTS="$tests"
