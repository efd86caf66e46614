/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_doctor_judge.c - the findings for hosts that test_doctor.sh cannot make, and the limits. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <errno.h>
#include <string.h>

#include "inspect/doctor/doctor_judge.h"

#define GIB (UINT64_C(1) << 30)

static void is(struct doctor_finding f, enum doctor_level level, const char *text)
{
	if (f.level != level || strstr(f.text, text) == NULL)
		fail_msg("'%s %s' is not '%s ... %s'", doctor_level_to_str(f.level), f.text,
			 doctor_level_to_str(level), text);
	assert_int_equal(f.advice[0] == '\0', level == DOCTOR_OK);
}

static void kvm_that_a_user_may_not_open_is_unknown(void **state)
{
	struct doctor_kvm k = { .error = ENOENT };

	(void)state;
	is(doctor_judge_kvm(&k), DOCTOR_WARN, "neither vmx nor svm");
	k.cpu_can = true;
	is(doctor_judge_kvm(&k), DOCTOR_WARN, "no /dev/kvm");
	k.error = EACCES;
	is(doctor_judge_kvm(&k), DOCTOR_UNKNOWN, "cannot open");
	k.root = true;
	is(doctor_judge_kvm(&k), DOCTOR_WARN, "cannot create a VM");
	k.works = true;
	is(doctor_judge_kvm(&k), DOCTOR_OK, "");
}

static void the_remaining_tracker_is_named(void **state)
{
	struct doctor_kernel k = { .release = "6.1.0" };

	(void)state;
	is(doctor_judge_tracker(&k), DOCTOR_WARN, "lacks PAGEMAP_SCAN: the tracker compare");
	k.soft_dirty = k.pagemap_scan = true;
	is(doctor_judge_tracker(&k), DOCTOR_WARN, "not allow userfaultfd: the tracker soft-dirty");
	k.userfaultfd = true;
	is(doctor_judge_tracker(&k), DOCTOR_NOTE, "no dirty log: the tracker pagemap");
	assert_true(doctor_lacks_tracker(&k, "ring"));
	k.qemu_log = true;
	k.pagemap_scan = false;
	is(doctor_judge_tracker(&k), DOCTOR_OK, "ring and log");
	assert_false(doctor_lacks_tracker(&k, "ring"));
	strcpy(k.kvm_failure, "KVM has missed a test write");
	is(doctor_judge_tracker(&k), DOCTOR_WARN, "is used: KVM has missed a test write");
	k.missing_library = "/lib/track.so";
	is(doctor_judge_tracker(&k), DOCTOR_WARN, "/lib/track.so is missing");
}

static void qemu_is_7_2_or_later_with_a_sandbox(void **state)
{
	struct doctor_qemu q = { .binary = "q", .version = "QEMU emulator version 7.2.0" };

	(void)state;
	is(doctor_judge_qemu(&q), DOCTOR_WARN, "without a sandbox");
	q.sandbox = true;
	is(doctor_judge_qemu(&q), DOCTOR_OK, "7.2");
	q.version = "QEMU emulator version 7.1.9";
	is(doctor_judge_qemu(&q), DOCTOR_WARN, "not tested");
	q.version = "QEMU emulator version 6.2.0";
	is(doctor_judge_qemu(&q), DOCTOR_WARN, "not tested");
	q.version = "hello";
	is(doctor_judge_qemu(&q), DOCTOR_UNKNOWN, "no version");
}

static void ram_dir_is_a_tmpfs_for_all_its_vms(void **state)
{
	struct doctor_ram r = { .dir = "/r", .need_bytes = GIB };

	(void)state;
	is(doctor_judge_room(&r), DOCTOR_WARN, "not on a tmpfs");
	r.fs = DOCTOR_FS_HUGETLBFS;
	is(doctor_judge_huge_pages(&r), DOCTOR_WARN, "hugetlbfs");
	r.fs = DOCTOR_FS_TMPFS;
	is(doctor_judge_huge_pages(&r), DOCTOR_NOTE, "no huge pages");
	r.huge = true;
	is(doctor_judge_huge_pages(&r), DOCTOR_OK, "");
	is(doctor_judge_room(&r), DOCTOR_OK, "no size limit");
	r.size_bytes = GIB;
	is(doctor_judge_room(&r), DOCTOR_OK, "1024 MiB");
	r.size_bytes--;
	is(doctor_judge_room(&r), DOCTOR_WARN, "together");
	r.error = EACCES;
	is(doctor_judge_room(&r), DOCTOR_UNKNOWN, "/r");
	r.error = ENOENT;
	is(doctor_judge_room(&r), DOCTOR_FAIL, "/r");
}

static void swap_and_too_little_memory_are_warnings(void **state)
{
	struct doctor_memory m = { .root = true, .host_bytes = 2 * GIB, .need_bytes = GIB };

	(void)state;
	is(doctor_judge_memory(&m), DOCTOR_OK, "2048 MiB");
	is(doctor_judge_swap(&m), DOCTOR_OK, "no swap");
	is(doctor_judge_locking(&m), DOCTOR_OK, "");
	m.need_bytes = m.swap_bytes = 2 * GIB;
	is(doctor_judge_memory(&m), DOCTOR_WARN, "together");
	is(doctor_judge_swap(&m), DOCTOR_WARN, "2048 MiB");
}

static void a_far_or_slow_peer_is_reported(void **state)
{
	struct doctor_peer p = {
		.name = "b", .address = "x", .interface = "eth0", .link_timeout_ms = 150
	};

	(void)state;
	p.rtt_us = 5000;
	is(doctor_judge_peer(&p), DOCTOR_OK, "5.00 ms");
	p.rtt_us++;
	is(doctor_judge_peer(&p), DOCTOR_WARN, "delays");
	p.rtt_us = 150000;
	is(doctor_judge_peer(&p), DOCTOR_FAIL, "link_timeout");
	is(doctor_judge_link(&p), DOCTOR_UNKNOWN, "no speed");
	p.speed_mbit = 100;
	is(doctor_judge_link(&p), DOCTOR_WARN, "100 Mbit/s");
	p.speed_mbit = 1000;
	is(doctor_judge_link(&p), DOCTOR_OK, "1000 Mbit/s");
}

static void the_token_is_between_1_and_10_s(void **state)
{
	(void)state;
	is(doctor_judge_token(&(struct doctor_corosync){ .token_ms = 999 }), DOCTOR_WARN, "");
	is(doctor_judge_token(&(struct doctor_corosync){ .token_ms = 1000 }), DOCTOR_OK, "");
	is(doctor_judge_token(&(struct doctor_corosync){ .token_ms = 10000 }), DOCTOR_OK, "");
	is(doctor_judge_token(&(struct doctor_corosync){ .token_ms = 10001 }), DOCTOR_WARN, "");
}

static void a_watchdog_fences_without_a_device(void **state)
{
	struct doctor_fencing f = { .enabled = true, .watchdog = true };

	(void)state;
	is(doctor_judge_fencing(&f), DOCTOR_WARN, "without quorum");
	f.enabled = false;
	is(doctor_judge_fencing(&f), DOCTOR_FAIL, "off");
}

static void a_cold_boot_needs_witnesses_or_all_nodes(void **state)
{
	struct doctor_cold_boot b = { .vm = "web", .replicated_disks = true, .cluster_nodes = 2 };

	(void)state;
	is(doctor_judge_cold_boot(&b), DOCTOR_OK, "");
	b.cluster_nodes = 3;
	is(doctor_judge_cold_boot(&b), DOCTOR_NOTE, "boots only when");
	b.shared_disks = true;
	is(doctor_judge_cold_boot(&b), DOCTOR_WARN, "older disks");
	b.witnesses = true;
	is(doctor_judge_cold_boot(&b), DOCTOR_OK, "");
	b.witnesses = false;
	b.wait_for_all = true;
	is(doctor_judge_cold_boot(&b), DOCTOR_OK, "");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(kvm_that_a_user_may_not_open_is_unknown),
		cmocka_unit_test(the_remaining_tracker_is_named),
		cmocka_unit_test(qemu_is_7_2_or_later_with_a_sandbox),
		cmocka_unit_test(ram_dir_is_a_tmpfs_for_all_its_vms),
		cmocka_unit_test(swap_and_too_little_memory_are_warnings),
		cmocka_unit_test(a_far_or_slow_peer_is_reported),
		cmocka_unit_test(the_token_is_between_1_and_10_s),
		cmocka_unit_test(a_watchdog_fences_without_a_device),
		cmocka_unit_test(a_cold_boot_needs_witnesses_or_all_nodes),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
