# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# the unit tests under valgrind
# when: all

# shellcheck disable=SC2034 # for t_make_check; under valgrind they compute
T_TESTS_AT_ONCE=$(($(nproc) + 1))
t_gcc_build
t_make_check "$GCC_BUILD" check-valgrind
