# SPDX-License-Identifier: GPL-2.0-or-later
# tests/libvirt/Makefile.inc - remus-libvirt.  The part "view" of tests/check has the real libvirt.

if HAVE_CMOCKA
check_PROGRAMS += tests/libvirt/test_view
TESTS += tests/libvirt/test_view
endif
tests_libvirt_test_view_SOURCES = tests/libvirt/test_view.c
tests_libvirt_test_view_LDADD = src/libvirt/libview.a $(REMUS_LIBS) $(CMOCKA_LIBS)

EXTRA_DIST += tests/libvirt/guest.S tests/libvirt/clients.py tests/libvirt/lab.sh tests/libvirt/run
