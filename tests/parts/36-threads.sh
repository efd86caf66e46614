# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# the threads of remusd and of the disk store under ThreadSanitizer
# when: all
# runs: beside

units=(thread_pool tls_lanes store)
[ -z "${CHECK_LONG:-}" ] || units+=(stage sender_threads receiver_threads store_verify)
export top_builddir=$PART_DIR/build top_srcdir=$SRC TSAN_OPTIONS=halt_on_error=1

t_gcc_build
t_run "builds with -fsanitize=thread" "$SRC/tests/threads/build" "$GCC_BUILD" "$top_builddir" \
	"${units[@]/#/tests/unit/test_}"

# ThreadSanitizer of gcc 12 needs fixed address ranges, which mmap()'s randomisation can occupy.
t_beside "two nodes" setarch -R "$SRC/tests/threads/races.sh"
t_beside "a missing lock is found" env REMUS_TEST_RACE=1 setarch -R "$SRC/tests/threads/races.sh"
for unit in "${units[@]}"; do
	t_beside "test_$unit" setarch -R "$top_builddir/tests/unit/test_$unit"
done
t_join
