# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# the unit tests under valgrind
# when: all

# shellcheck disable=SC2034 # for t_make_check; under valgrind they compute
T_TESTS_AT_ONCE=$(($(nproc) + 1))
t_gcc_tests
# These take most of valgrind's time.  Without --long they run only under the sanitizers.
slow=(tests/unit/{link/test_conn,store/test_store_verify,stream/test_stream,config/test_config_disks}
	tests/unit/{epoch/test_{sender,receiver,epoch},pages/test_{page_pack,codec_xrle}}
	tests/unit/{epoch/test_{sender_threads,precopy,commit},store/test_store_held}
	tests/unit/{link/test_conn_stall,ticket/test_arbiter_witness}
	tests/import/test_import_nothing_lost)
[ -z "${CHECK_LONG:-}" ] || slow=()
skipped=$(t_make_words "$GCC_BUILD" VALGRIND_SKIP | xargs)
t_make_check "$GCC_BUILD" check-valgrind VALGRIND_SKIP="$skipped ${slow[*]}"
