# SPDX-License-Identifier: GPL-2.0-or-later
# tests/import/Makefile.inc - machines of libvirt and Proxmox.

IMPORT_TESTS = tests/import/test_import tests/import/test_import_meaning \
	tests/import/test_import_nothing_lost tests/import/test_export tests/import/test_adopt_checks \
	tests/import/test_former tests/import/test_adopt_rivals
IMPORT_SH = tests/import/test_import_command.sh tests/import/test_import_tpm.sh \
	tests/import/test_export_disks.sh tests/import/test_there_and_back.sh \
	tests/import/test_import_host.sh
if HAVE_CMOCKA
check_PROGRAMS += $(IMPORT_TESTS)
TESTS += $(IMPORT_TESTS)
endif
TESTS += $(IMPORT_SH)
EXTRA_DIST += $(IMPORT_SH) tests/import/data tests/import/run_directory \
	tests/import/round_trip.py tests/import/with_libvirt

tests_import_test_adopt_checks_SOURCES = tests/import/test_adopt_checks.c
tests_import_test_adopt_checks_LDADD = $(IMPORT_LIBS) $(CMOCKA_LIBS)
tests_import_test_adopt_checks_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=child_run,--wrap=links_read \
	-Wl,--wrap=virsh_qmp,--wrap=virsh_prints,--wrap=qemu_program_probe,--wrap=node_group_call,--wrap=node_self \
	-Wl,--wrap=adopt_say,--wrap=adopt_check_writers,--wrap=adopt_note_obstacle
tests_import_test_adopt_rivals_SOURCES = tests/import/test_adopt_rivals.c
tests_import_test_adopt_rivals_LDADD = $(IMPORT_LIBS) $(CMOCKA_LIBS)
tests_import_test_adopt_rivals_LDFLAGS = $(AM_LDFLAGS) \
	-Wl,--wrap=node_self,--wrap=node_same_file,--wrap=adopt_note_obstacle
tests_import_test_former_SOURCES = tests/import/test_former.c
tests_import_test_former_LDADD = $(IMPORT_LIBS) $(CMOCKA_LIBS)
tests_import_test_export_SOURCES = tests/import/test_export.c
tests_import_test_export_LDADD = $(IMPORT_LIBS) $(CMOCKA_LIBS)
tests_import_test_import_SOURCES = tests/import/test_import.c
tests_import_test_import_LDADD = $(IMPORT_LIBS) $(CMOCKA_LIBS)
tests_import_test_import_meaning_SOURCES = tests/import/test_import_meaning.c \
	tests/import/imported.h
tests_import_test_import_meaning_LDADD = $(IMPORT_LIBS) $(CMOCKA_LIBS)
tests_import_test_import_nothing_lost_SOURCES = tests/import/test_import_nothing_lost.c \
	tests/import/imported.h
tests_import_test_import_nothing_lost_CPPFLAGS = $(AM_CPPFLAGS) $(LIBXML2_CFLAGS)
tests_import_test_import_nothing_lost_LDADD = $(IMPORT_LIBS) $(CMOCKA_LIBS)
