# SPDX-License-Identifier: GPL-2.0-or-later
# tests/threads/Makefile.inc - a remusd whose fake guest writes enough to need threads.

check_PROGRAMS += tests/threads/remusd-heavy
tests_threads_remusd_heavy_SOURCES = $(src_remusd_SOURCES) tests/threads/heavy_guest.c \
	tests/threads/race_hooks.c
tests_threads_remusd_heavy_LDFLAGS = $(AM_LDFLAGS) \
	-Wl,--wrap=driver_find,--wrap=spill_file_error \
	-Wl,--wrap=posix_spawn_file_actions_addopen \
	-Wl,--wrap=stage_write_many,--wrap=pthread_mutex_lock,--wrap=pthread_mutex_unlock
tests_threads_remusd_heavy_LDADD = $(src_remusd_LDADD)

TESTS += tests/threads/test_catch_up.sh
EXTRA_DIST += tests/threads/build tests/threads/heavy_nodes.sh tests/threads/races.sh \
	tests/threads/test_catch_up.sh tests/mutate
