# SPDX-License-Identifier: GPL-2.0-or-later
# tests/fuzz/Makefile.inc - libFuzzer targets (./configure CC=clang-22
# --enable-fuzzers), which tests/parts/60-fuzz.sh runs.  In any other build they
# replay their corpus.

FUZZERS_ALL = \
	tests/fuzz/fuzz_disk_checks \
	tests/fuzz/fuzz_disk_files \
	tests/fuzz/fuzz_disk_messages \
	tests/fuzz/fuzz_evidence \
	tests/fuzz/fuzz_intake \
	tests/fuzz/fuzz_node_message \
	tests/fuzz/fuzz_page_pack \
	tests/fuzz/fuzz_page_record \
	tests/fuzz/fuzz_qemu_stream \
	tests/fuzz/fuzz_qmp \
	tests/fuzz/fuzz_segments \
	tests/fuzz/fuzz_stream \
	tests/fuzz/fuzz_wire \
	tests/fuzz/fuzz_xen_state
if HAVE_LIBMICROHTTPD
FUZZERS_ALL += tests/fuzz/fuzz_witness
endif
if HAVE_RECOVERY
FUZZERS_ALL += \
	tests/fuzz/fuzz_frames \
	tests/fuzz/fuzz_gdb \
	tests/fuzz/fuzz_insn \
	tests/fuzz/fuzz_kernel \
	tests/fuzz/fuzz_program
endif
if FUZZERS
noinst_PROGRAMS += $(FUZZERS_ALL)
FUZZER_LINK = $(AM_LDFLAGS) -fsanitize=fuzzer,address,undefined
FUZZER_MAIN =
else
check_PROGRAMS += $(FUZZERS_ALL)
FUZZER_LINK = $(AM_LDFLAGS)
FUZZER_MAIN = tests/fuzz/libreplay.a
endif
check_LIBRARIES = tests/fuzz/libreplay.a
tests_fuzz_libreplay_a_SOURCES = tests/fuzz/replay.c
TESTS += tests/fuzz/test_corpus.sh

tests_fuzz_fuzz_page_pack_SOURCES = tests/fuzz/fuzz_page_pack.c \
	tests/fuzz/fuzz_check.h
tests_fuzz_fuzz_page_pack_LDFLAGS = $(FUZZER_LINK)
tests_fuzz_fuzz_page_pack_LDADD = $(FUZZER_MAIN) $(REMUS_LIBS)

tests_fuzz_fuzz_page_record_SOURCES = tests/fuzz/fuzz_page_record.c \
	tests/fuzz/fuzz_check.h
tests_fuzz_fuzz_page_record_LDFLAGS = $(FUZZER_LINK)
tests_fuzz_fuzz_page_record_LDADD = $(FUZZER_MAIN) $(REMUS_LIBS)

tests_fuzz_fuzz_stream_SOURCES = tests/fuzz/fuzz_stream.c \
	tests/fuzz/fuzz_check.h
tests_fuzz_fuzz_stream_LDFLAGS = $(FUZZER_LINK)
tests_fuzz_fuzz_stream_LDADD = $(FUZZER_MAIN) $(REMUS_LIBS)

tests_fuzz_fuzz_wire_SOURCES = tests/fuzz/fuzz_wire.c
tests_fuzz_fuzz_wire_LDFLAGS = $(FUZZER_LINK)
tests_fuzz_fuzz_wire_LDADD = $(FUZZER_MAIN) $(REMUS_LIBS)

tests_fuzz_fuzz_xen_state_SOURCES = tests/fuzz/fuzz_xen_state.c \
	tests/fuzz/fuzz_check.h
tests_fuzz_fuzz_xen_state_LDFLAGS = $(FUZZER_LINK)
tests_fuzz_fuzz_xen_state_LDADD = $(FUZZER_MAIN) $(REMUS_LIBS)

tests_fuzz_fuzz_witness_SOURCES = tests/fuzz/fuzz_witness.c
tests_fuzz_fuzz_witness_LDFLAGS = $(FUZZER_LINK)
tests_fuzz_fuzz_witness_LDADD = $(FUZZER_MAIN) $(WITNESS_LIBS)

# These write their own seeds (fuzz_input.h).

tests_fuzz_fuzz_disk_checks_SOURCES = tests/fuzz/fuzz_disk_checks.c
tests_fuzz_fuzz_disk_checks_LDFLAGS = $(FUZZER_LINK)
tests_fuzz_fuzz_disk_checks_LDADD = $(FUZZER_MAIN) $(REMUS_LIBS)

tests_fuzz_fuzz_disk_files_SOURCES = tests/fuzz/fuzz_disk_files.c
tests_fuzz_fuzz_disk_files_LDFLAGS = $(FUZZER_LINK)
tests_fuzz_fuzz_disk_files_LDADD = $(FUZZER_MAIN) $(REMUS_LIBS)

tests_fuzz_fuzz_disk_messages_SOURCES = tests/fuzz/fuzz_disk_messages.c
tests_fuzz_fuzz_disk_messages_LDFLAGS = $(FUZZER_LINK)
tests_fuzz_fuzz_disk_messages_LDADD = $(FUZZER_MAIN) $(REMUS_LIBS)

tests_fuzz_fuzz_node_message_SOURCES = tests/fuzz/fuzz_node_message.c src/service/operations.c
tests_fuzz_fuzz_node_message_LDFLAGS = $(FUZZER_LINK)
tests_fuzz_fuzz_node_message_LDADD = $(FUZZER_MAIN) $(INSPECT_LIBS)

tests_fuzz_fuzz_evidence_SOURCES = tests/fuzz/fuzz_evidence.c
tests_fuzz_fuzz_evidence_LDFLAGS = $(FUZZER_LINK)
tests_fuzz_fuzz_evidence_LDADD = $(FUZZER_MAIN) $(FENCE_LIBS)

tests_fuzz_fuzz_intake_SOURCES = tests/fuzz/fuzz_intake.c
tests_fuzz_fuzz_intake_LDFLAGS = $(FUZZER_LINK)
tests_fuzz_fuzz_intake_LDADD = $(FUZZER_MAIN) $(REMUS_LIBS)

tests_fuzz_fuzz_qemu_stream_SOURCES = tests/fuzz/fuzz_qemu_stream.c
tests_fuzz_fuzz_qemu_stream_LDFLAGS = $(FUZZER_LINK)
tests_fuzz_fuzz_qemu_stream_LDADD = $(FUZZER_MAIN) $(REMUS_LIBS)

tests_fuzz_fuzz_qmp_SOURCES = tests/fuzz/fuzz_qmp.c
tests_fuzz_fuzz_qmp_LDFLAGS = $(FUZZER_LINK)
tests_fuzz_fuzz_qmp_LDADD = $(FUZZER_MAIN) $(REMUS_LIBS)

tests_fuzz_fuzz_segments_SOURCES = tests/fuzz/fuzz_segments.c
tests_fuzz_fuzz_segments_LDFLAGS = $(FUZZER_LINK)
tests_fuzz_fuzz_segments_LDADD = $(FUZZER_MAIN) $(REMUS_LIBS)

tests_fuzz_fuzz_frames_SOURCES = tests/fuzz/fuzz_frames.c
tests_fuzz_fuzz_frames_LDFLAGS = $(FUZZER_LINK)
tests_fuzz_fuzz_frames_LDADD = $(FUZZER_MAIN) $(RECOVERY_ALL)

tests_fuzz_fuzz_gdb_SOURCES = tests/fuzz/fuzz_gdb.c
tests_fuzz_fuzz_gdb_LDFLAGS = $(FUZZER_LINK)
tests_fuzz_fuzz_gdb_LDADD = $(FUZZER_MAIN) $(RECOVERY_ALL)

tests_fuzz_fuzz_insn_SOURCES = tests/fuzz/fuzz_insn.c
tests_fuzz_fuzz_insn_LDFLAGS = $(FUZZER_LINK)
tests_fuzz_fuzz_insn_LDADD = $(FUZZER_MAIN) $(RECOVERY_ALL)

tests_fuzz_fuzz_kernel_SOURCES = tests/fuzz/fuzz_kernel.c
tests_fuzz_fuzz_kernel_LDFLAGS = $(FUZZER_LINK)
tests_fuzz_fuzz_kernel_LDADD = $(FUZZER_MAIN) $(RECOVERY_ALL)

tests_fuzz_fuzz_program_SOURCES = tests/fuzz/fuzz_program.c
tests_fuzz_fuzz_program_LDFLAGS = $(FUZZER_LINK)
tests_fuzz_fuzz_program_LDADD = $(FUZZER_MAIN) $(RECOVERY_ALL)

EXTRA_DIST += \
	tests/fuzz/corpus \
	tests/fuzz/fuzz_input.h \
	tests/fuzz/test_corpus.sh
