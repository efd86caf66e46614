# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# make check under AddressSanitizer and UndefinedBehaviorSanitizer, built with -Werror
# when: all

t_foreign_checkers
t_sanitized_build
# A sanitized remusctl takes four times as long to start.  The agent's tests still poll with it.
t_gcc_build
export REMUS_POLL_BUILD=$GCC_BUILD
# The part simulations runs the simulations at full length, and BROKEN_SH.  The part unsanitized has
# the slow scripts.
export REMUS_SIM_SHORT=1
left_out=$(t_make_words "$SANITIZED_BUILD" BROKEN_SH && t_slow_scripts)
tests=$(t_make_words "$SANITIZED_BUILD" TESTS | grep -vxF "$left_out" | xargs)
t_make_check "$SANITIZED_BUILD" check TESTS="$tests"
