# SPDX-License-Identifier: GPL-2.0-or-later
# The KVM lab, and the remusd that audits its tracker.
EXTRA_DIST += tests/kvm

check_PROGRAMS += tests/qemu/remusd-audited
tests_qemu_remusd_audited_SOURCES = $(src_remusd_SOURCES) tests/qemu/pause_audit.c
tests_qemu_remusd_audited_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=ram_file_open,--wrap=driver_collect
tests_qemu_remusd_audited_LDADD = $(src_remusd_LDADD)
