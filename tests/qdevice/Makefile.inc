# SPDX-License-Identifier: GPL-2.0-or-later
# tests/qdevice/Makefile.inc - remus-qdevice without a corosync.

QDEVICE_TESTS = \
	tests/qdevice/test_qdevice_config \
	tests/qdevice/test_qdevice_core \
	tests/qdevice/test_qdevice_world
if HAVE_CMOCKA
check_PROGRAMS += $(QDEVICE_TESTS)
TESTS += $(QDEVICE_TESTS)
endif
# Thousands of seconds of a cluster: the other two say what valgrind can.
VALGRIND_SKIP += tests/qdevice/test_qdevice_world

tests_qdevice_test_qdevice_config_SOURCES = tests/qdevice/test_qdevice_config.c
tests_qdevice_test_qdevice_config_LDADD = $(QDEVICE_LIBS) $(CMOCKA_LIBS)

tests_qdevice_test_qdevice_core_SOURCES = tests/qdevice/test_qdevice_core.c
tests_qdevice_test_qdevice_core_LDADD = $(QDEVICE_LIBS) $(CMOCKA_LIBS)

tests_qdevice_test_qdevice_world_SOURCES = tests/qdevice/test_qdevice_world.c
tests_qdevice_test_qdevice_world_LDADD = $(QDEVICE_LIBS) $(CMOCKA_LIBS)

QDEVICE_SH = tests/qdevice/test_qdevice_docs.sh
TESTS += $(QDEVICE_SH)
EXTRA_DIST += $(QDEVICE_SH)
