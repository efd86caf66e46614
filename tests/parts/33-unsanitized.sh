# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# the tests that measure memory, in the build without sanitizers
# when: all
# runs: beside

t_gcc_build
t_make_check "$GCC_BUILD" check check_PROGRAMS= check_LIBRARIES= \
	TESTS="$(echo tests/pair/test_{backup_reader,guest_size,no_memory}.sh tests/qemu/test_page_parts.sh)"
