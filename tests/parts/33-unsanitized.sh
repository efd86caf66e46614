# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# the slow scripts of make check, and those that measure memory, in the build without sanitizers
# when: all

# The sanitizers double these scripts' time, as they start programs so often.
# shellcheck disable=SC2034 # for t_make_check; the scripts wait most of the time
T_TESTS_AT_ONCE=$((3 * $(nproc)))
export REMUS_SIM_SHORT=1
t_foreign_checkers
t_gcc_tests
left_out=$(t_make_words "$GCC_BUILD" BROKEN_SH)
tests=$({
	t_slow_scripts
	printf '%s\n' tests/pair/test_{backup_reader,guest_size,no_memory}.sh tests/qemu/test_page_parts.sh
} | grep -vxF "$left_out" | sort -u | xargs)
t_make_check "$GCC_BUILD" check TESTS="$tests"
