# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# the threads of remusd and of the disk store under ThreadSanitizer
# when: all
# runs: beside

units=(lib/test_thread_pool link/test_tls_lanes store/test_store)
[ -z "${CHECK_LONG:-}" ] ||
	units+=(epoch/test_{stage,sender_threads,receiver_threads} store/test_store_verify)
export top_builddir=$PART_DIR/build top_srcdir=$SRC TSAN_OPTIONS=halt_on_error=1

t_gcc_build
t_run "builds with -fsanitize=thread" "$SRC/tests/threads/build" "$GCC_BUILD" "$top_builddir" \
	"${units[@]/#/tests/unit/}"

# ThreadSanitizer needs fixed address ranges, which mmap()'s randomisation can occupy.
t_beside "two nodes" setarch -R "$SRC/tests/threads/races.sh"
t_beside "a missing lock is found" env REMUS_TEST_RACE=1 setarch -R "$SRC/tests/threads/races.sh"
for unit in "${units[@]}"; do
	t_beside "${unit#*/}" setarch -R "$top_builddir/tests/unit/$unit"
done
t_join
