# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# make check, without sanitizers, and without the slowest
# when: everyday
# runs: beside

# shellcheck disable=SC2034 # for t_make_check; the scripts wait most of the time
T_TESTS_AT_ONCE=$((4 * $(nproc)))
export REMUS_SIM_SHORT=1
t_foreign_checkers
t_gcc_build
tests=$(t_make_words "$GCC_BUILD" TESTS | grep -vxFf "$SRC/tests/lib/slow_tests")
programs=$(t_make_words "$GCC_BUILD" check_PROGRAMS)
if [ -n "$CHECK_AS_CLONED" ]; then
	# CI has run these on the very same sources, and they do not depend on the machine.
	same_anywhere='^tests/(sim|source|manual|fuzz)/'
	tests=$(grep -vE "$same_anywhere" <<<"$tests")
	programs=$(grep -vE "$same_anywhere" <<<"$programs" | grep -vxFf "$SRC/tests/lib/slow_tests")
fi
tests=$(t_longest_first <<<"$tests" | xargs) programs=$(xargs <<<"$programs")
t_run "the tests build" flock "$GCC_BUILD.tests.lock" \
	make -s -C "$GCC_BUILD" -j"$(nproc)" check TESTS= check_PROGRAMS="$programs"
t_make_check "$GCC_BUILD" check TESTS="$tests" check_PROGRAMS="$programs"
