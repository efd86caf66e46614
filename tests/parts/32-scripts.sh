# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# the scripts of make check, without sanitizers, and without the slowest
# when: everyday
# runs: beside

# --all runs these too.  Each takes long, and tests something that few changes touch.
SLOW='_broken_rules|^tests/bench/|/test_(guest_clock|guest_clock_tcg|guest_cpu|guest_log|prometheus'
SLOW+='|version_build|catch_up|fence_clientprobe|restart_unit|same_schedule|disk_changed|store_thin'
SLOW+='|interval|ioeventfd|resync_traffic|unmap_ahead|trial|shared_path|qualify|sick_backup|write_limit)\.sh$'

# shellcheck disable=SC2034 # for t_make_check; they wait most of the time
T_TESTS_AT_ONCE=$((3 * $(nproc)))
export REMUS_SIM_SHORT=1
t_foreign_checkers
t_gcc_build
tests=$(t_make_words "$GCC_BUILD" TESTS | grep '\.sh$' | grep -vE "$SLOW" | t_longest_first | xargs)
# test_xen_verifier.sh runs that one.
programs="$(t_helpers "$GCC_BUILD" | xargs) tests/unit/guest/test_xen_state"
t_make_check "$GCC_BUILD" check TESTS="$tests" check_PROGRAMS="$programs"
