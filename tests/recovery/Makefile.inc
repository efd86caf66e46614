# SPDX-License-Identifier: GPL-2.0-or-later
# tests/recovery/Makefile.inc - one cmocka program per module of src/recovery.

EXTRA_DIST += tests/recovery/run tests/recovery/users.py tests/recovery/turn.py \
	tests/recovery/stood.py tests/recovery/turns.py tests/recovery/late.py \
	tests/recovery/deaf_stub.py tests/recovery/debugger.c tests/recovery/outcomes \
	tests/recovery/server.h \
	tests/recovery/server_poll.c tests/recovery/server_threads.c tests/recovery/flat_kernel.h \
	tests/recovery/small_elf.h tests/recovery/small_kernel.h tests/recovery/small_program.h

if HAVE_CMOCKA
check_PROGRAMS += tests/recovery/test_recoveries
TESTS += tests/recovery/test_recoveries
endif
tests_recovery_test_recoveries_SOURCES = tests/recovery/test_recoveries.c
tests_recovery_test_recoveries_LDADD = $(REMUS_LIBS) $(CMOCKA_LIBS)

if HAVE_RECOVERY
RECOVERY_TESTS = \
	tests/recovery/test_connections \
	tests/recovery/test_doze \
	tests/recovery/test_fault \
	tests/recovery/test_frames \
	tests/recovery/test_gdb \
	tests/recovery/test_history \
	tests/recovery/test_insn \
	tests/recovery/test_kernel \
	tests/recovery/test_ladder \
	tests/recovery/test_past \
	tests/recovery/test_program \
	tests/recovery/test_vcpu_cache

if HAVE_CMOCKA
check_PROGRAMS += $(RECOVERY_TESTS)
TESTS += $(RECOVERY_TESTS)
endif

tests_recovery_test_connections_SOURCES = tests/recovery/test_connections.c
tests_recovery_test_connections_LDADD = $(RECOVERY_ALL) $(CMOCKA_LIBS)
tests_recovery_test_doze_SOURCES = tests/recovery/test_doze.c
tests_recovery_test_doze_LDADD = $(RECOVERY_ALL) $(CMOCKA_LIBS)
tests_recovery_test_fault_SOURCES = tests/recovery/test_fault.c
tests_recovery_test_fault_LDADD = $(RECOVERY_ALL) $(CMOCKA_LIBS)
tests_recovery_test_frames_SOURCES = tests/recovery/test_frames.c
tests_recovery_test_frames_LDADD = $(RECOVERY_ALL) $(CMOCKA_LIBS)
tests_recovery_test_gdb_SOURCES = tests/recovery/test_gdb.c
tests_recovery_test_gdb_LDADD = $(RECOVERY_ALL) $(CMOCKA_LIBS)
tests_recovery_test_history_SOURCES = tests/recovery/test_history.c
tests_recovery_test_history_LDADD = $(RECOVERY_ALL) $(CMOCKA_LIBS)
tests_recovery_test_insn_SOURCES = tests/recovery/test_insn.c
tests_recovery_test_insn_LDADD = $(RECOVERY_ALL) $(CMOCKA_LIBS)
tests_recovery_test_kernel_SOURCES = tests/recovery/test_kernel.c
tests_recovery_test_kernel_LDADD = $(RECOVERY_ALL) $(CMOCKA_LIBS)
tests_recovery_test_ladder_SOURCES = tests/recovery/test_ladder.c
tests_recovery_test_ladder_LDADD = $(RECOVERY_ALL) $(CMOCKA_LIBS)
tests_recovery_test_past_SOURCES = tests/recovery/test_past.c
tests_recovery_test_past_LDADD = $(RECOVERY_ALL) $(CMOCKA_LIBS)
tests_recovery_test_program_SOURCES = tests/recovery/test_program.c
tests_recovery_test_program_LDADD = $(RECOVERY_ALL) $(CMOCKA_LIBS)
tests_recovery_test_vcpu_cache_SOURCES = tests/recovery/test_vcpu_cache.c \
	src/guest/preload/pause/kvm_state.c src/guest/preload/pause/sink.c \
	src/guest/preload/pause/vcpu_reads.c
tests_recovery_test_vcpu_cache_LDFLAGS = $(AM_LDFLAGS) -pthread -Wl,--wrap=syscall
tests_recovery_test_vcpu_cache_LDADD = $(CMOCKA_LIBS)
endif
