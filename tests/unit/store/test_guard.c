/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * test_guard.c - what tests/sim/admin_sim does not reach: what version 0.1.0 has left, qcow2,
 * overlapping writes, and the limits of what times prove.
 */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "guard_record.h"

#define S UINT64_C(1000000000)
#define CLUSTER ((size_t)65536)

static uint8_t disk[2 << 20], record[GUARD_RECORD_BYTES], stamps[GUARD_STAMPS_BYTES];
static uint8_t buf[SAMPLE_BYTES];
static uint64_t clock_ns, mtime_ns;
static struct guard *guard;
static void (*while_writing)(void);

static int ram_read(void *ctx, uint64_t at, void *to, size_t bytes)
{
	memcpy(to, (uint8_t *)ctx + at, bytes);
	return 0;
}

static int ram_write(void *ctx, uint64_t at, const struct iovec *iov, int iovs)
{
	if (ctx == disk && while_writing != NULL)
		while_writing();
	for (int i = 0; i < iovs; at += iov[i++].iov_len)
		memcpy((uint8_t *)ctx + at, iov[i].iov_base, iov[i].iov_len);
	if (ctx == disk)
		mtime_ns = clock_ns;
	return 0;
}

static int ram_zero(void *ctx, uint64_t at, uint64_t bytes, bool keep_room)
{
	(void)keep_room;
	memset((uint8_t *)ctx + at, 0, bytes);
	return 0;
}

static int ram_sync(void *ctx)
{
	(void)ctx;
	return 0;
}

static const struct store_file_ops ram = {
	.read = ram_read, .write = ram_write, .zero = ram_zero, .sync = ram_sync
};

static uint64_t no_hole(void *ctx, uint64_t at, uint64_t bytes)
{
	(void)ctx;
	(void)at;
	(void)bytes;
	return 0;
}

static const struct sampled_disk sampled = { { &ram, disk }, no_hole, NULL, SAMPLE_BYTES, 2 };

static int facts(void *ctx, unsigned int number, struct disk_facts *out)
{
	(void)ctx;
	(void)number;
	*out = (struct disk_facts){ 7, sizeof(disk), true, mtime_ns, mtime_ns, true };
	return 0;
}

static int sync_times(void *ctx, unsigned int number)
{
	(void)number;
	return ram_sync(ctx);
}

static uint64_t tick(void *ctx)
{
	(void)ctx;
	return clock_ns += 2;
}

static struct disk_summary summary(void)
{
	struct disk_summary s;

	guard_summary(guard, &s);
	return s;
}

static struct disk_summary reopen(enum guard_legacy legacy)
{
	static const struct guard_ops ops = { facts, sync_times, tick, tick };
	const struct guard_config c = { .ops = &ops,
					.disks = 1,
					.disk = { sampled },
					.record = { &ram, record },
					.stamps = { &ram, stamps },
					.boot_id = 1,
					.legacy = legacy };

	guard_close(guard);
	assert_int_equal(guard_open(&guard, &c), 0);
	return summary();
}

static struct disk_summary first_open(uint8_t content, enum guard_legacy legacy)
{
	memset(disk, content, sizeof(disk));
	memset(record, 0, sizeof(record));
	mtime_ns = clock_ns = 1000 * S;
	return reopen(legacy);
}

static int teardown(void **state)
{
	(void)state;
	guard_close(guard);
	return 0;
}

/* ---- version 0.1.0 ---- */

static void disks_that_it_had_paired_are_known_and_verified(void **state)
{
	(void)state;
	assert_int_equal(first_open(1, GUARD_LEGACY_SAME).condition, DISKS_KNOWN);
	assert_int_equal(guard_unguarded(guard), 1);
	assert_false(guard_maps_void(guard));
	assert_int_equal(reopen(GUARD_NO_LEGACY).lineage.flags, LINEAGE_UNORDERED);
	assert_int_equal(guard_unguarded(guard), 1); /* the first store may have died too early */
	assert_int_equal(guard_refresh(guard, true), 0);
	reopen(GUARD_NO_LEGACY);
	assert_int_equal(guard_unguarded(guard), 0);
}

static void other_disks_are_new_or_replaced(void **state)
{
	(void)state;
	assert_int_equal(first_open(1, GUARD_LEGACY_UNPAIRED).condition, DISKS_NEW);
	assert_int_equal(first_open(0, GUARD_LEGACY_OTHER).condition, DISKS_NEW);
	assert_int_equal(first_open(0, GUARD_LEGACY_SAME).condition, DISKS_NEW);
	assert_true(guard_maps_void(guard));
	assert_int_equal(first_open(1, GUARD_LEGACY_OTHER).condition, DISKS_REPLACED);
	assert_int_equal(reopen(GUARD_NO_LEGACY).condition, DISKS_REPLACED);
}

static void disks_without_an_order_get_one_from_their_first_backup(void **state)
{
	(void)state;
	first_open(1, GUARD_LEGACY_SAME);
	assert_int_equal(guard_share(guard), 0);
	assert_int_equal(summary().lineage.flags, LINEAGE_UPGRADED);
	assert_int_not_equal(summary().lineage.family, 0);
}

static void its_writes_after_a_downgrade_are_no_change(void **state)
{
	(void)state;
	first_open(1, GUARD_NO_LEGACY);
	assert_int_equal(guard_accept(guard, false, 0), 0);
	disk[0] = 2;
	mtime_ns += S;
	assert_int_equal(reopen(GUARD_NO_LEGACY).condition, DISKS_CHANGED);
	assert_int_equal(reopen(GUARD_LEGACY_SAME).condition, DISKS_KNOWN);
	assert_int_equal(summary().lineage.flags, LINEAGE_UNORDERED);
}

/* ---- times ---- */

static void an_hour_of_checks(void)
{
	for (unsigned int i = 0; i < 3600; i++) {
		clock_ns += S;
		assert_int_equal(guard_check(guard), 0);
	}
}

static void a_store_that_is_killed_after_an_hour_of_writing_raises_no_alarm(void **state)
{
	struct store_file f;

	(void)state;
	first_open(1, GUARD_LEGACY_SAME);
	f = guard_file(guard, 0);
	while_writing = an_hour_of_checks;
	assert_int_equal(store_file_write(&f, 0, "data", 4), 0);
	while_writing = NULL;
	assert_int_equal(reopen(GUARD_NO_LEGACY).condition, DISKS_KNOWN);
}

/* In seconds: the record and the stamp have 100, the host booted at 200, and it is 5000. */
static void times_prove_this_much(void **state)
{
	static const struct {
		bool at_rest, prompt, grown, rebooted;
		uint64_t writing, mtime, ctime;
		enum guard_evidence want;
	} rows[] = {
		{ true, true, false, false, 0, 100, 100, EVIDENCE_UNTOUCHED },
		{ true, true, false, false, 0, 100, 300, EVIDENCE_NONE },
		{ true, false, false, true, 0, 50, 300, EVIDENCE_WRITTEN },
		{ true, true, true, false, 0, 300, 300, EVIDENCE_NONE },
		{ false, false, false, false, 0, 300, 300, EVIDENCE_NONE },
		{ false, true, false, true, 0, 200, 200, EVIDENCE_NONE },
		{ false, true, false, true, 0, 201, 201, EVIDENCE_WRITTEN },
		{ false, true, false, true, 0, 5001, 5001, EVIDENCE_NONE },
		{ false, true, false, false, 300, 900, 900, EVIDENCE_NONE },
		{ false, true, false, false, 300, 901, 901, EVIDENCE_WRITTEN },
		{ false, true, false, false, 0, 100, 300, EVIDENCE_NONE },
		{ false, true, false, false, 0, 90, 90, EVIDENCE_NONE },
		{ false, true, false, false, 0, 90, 300, EVIDENCE_WRITTEN },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		const struct recorded_disk r = { .flags = rows[i].at_rest ? RECORDED_AT_REST : 0,
						 .mtime_ns = 100 * S,
						 .ctime_ns = 100 * S };
		const struct guard_stamp stamp = { rows[i].rebooted, rows[i].writing * S, 100 * S };
		struct disk_facts now = {
			7, rows[i].grown, true, rows[i].mtime * S, rows[i].ctime * S, rows[i].prompt
		};

		if (guard_times_evidence(&r, &stamp, &now, 0, 200 * S, 5000 * S) != rows[i].want)
			fail_msg("row %zu", i);
		now.file = false;
		assert_int_equal(guard_times_evidence(&r, &stamp, &now, 0, 200 * S, 5000 * S),
				 EVIDENCE_NONE);
	}
}

/* ---- blank disks ---- */

static bool is_blank(void)
{
	uint64_t digests[SAMPLES_MAX];
	struct sample_places p;
	bool blank;

	samples_place(&sampled, sizeof(disk), &p);
	for (unsigned int i = 0; i < p.n; i++)
		assert_int_equal(sample_digest(&sampled, &p, i, buf, &digests[i]), 0);
	assert_int_equal(disk_is_blank(&sampled, &p, digests, buf, &blank), 0);
	return blank;
}

static void one_byte_anywhere_is_content(void **state)
{
	(void)state;
	memset(disk, 0, sizeof(disk));
	assert_true(is_blank());
	for (size_t at = 0; at < sizeof(disk); at += SAMPLE_BYTES + 1) {
		disk[at] = 1;
		assert_false(is_blank());
		disk[at] = 0;
	}
}

/* As 'qemu-img create -f qcow2 FILE 1G' writes it, without the names of features. */
static void put_empty_qcow2(void)
{
	static const uint8_t header[] = {
		'Q',	  'F',	    'I',      0xfb,	[7] = 3,  [23] = 16,	[28] = 0x40,
		[39] = 2, [45] = 3, [53] = 1, [59] = 1, [99] = 4, [103] = 0x70,
	};

	memset(disk, 0, sizeof(disk));
	memcpy(disk, header, sizeof(header));
	disk[CLUSTER + 5] = 2;
	memcpy(disk + 2 * CLUSTER, (uint8_t[]){ 0, 1, 0, 1, 0, 1, 0, 1 }, 8);
}

static void a_qcow2_image_is_blank_without_clusters_and_snapshots(void **state)
{
	static const size_t spoilt[] = {
		3 * CLUSTER + 5,  /* an L2 table for the first half */
		3 * CLUSTER + 13, /* for the second */
		15,		  /* a backing file */
		63,		  /* snapshots */
		36,		  /* an L1 table of 512 MiB */
		40,		  /* behind the end */
		0,
	};

	(void)state;
	put_empty_qcow2();
	disk[4 * CLUSTER] = 1; /* a volume's former content */
	assert_true(is_blank());
	for (size_t i = 0; i < sizeof(spoilt) / sizeof(spoilt[0]); i++) {
		put_empty_qcow2();
		disk[spoilt[i]] = 4;
		assert_false(is_blank());
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(disks_that_it_had_paired_are_known_and_verified),
		cmocka_unit_test(other_disks_are_new_or_replaced),
		cmocka_unit_test(disks_without_an_order_get_one_from_their_first_backup),
		cmocka_unit_test(its_writes_after_a_downgrade_are_no_change),
		cmocka_unit_test(a_store_that_is_killed_after_an_hour_of_writing_raises_no_alarm),
		cmocka_unit_test(times_prove_this_much),
		cmocka_unit_test(one_byte_anywhere_is_content),
		cmocka_unit_test(a_qcow2_image_is_blank_without_clusters_and_snapshots),
	};

	return cmocka_run_group_tests(tests, NULL, teardown);
}
