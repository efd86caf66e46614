# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# the scripts of make check that get the sanitizers only with --long
# when: all

t_gcc_tests
t_make_check "$GCC_BUILD" check TESTS="$(t_make_words "$GCC_BUILD" TESTS | grep -E "$PLAIN_SCRIPTS" | xargs)"
