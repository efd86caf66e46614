/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_lineage.c - summaries as bytes, and the orders that tests/sim/admin_sim does not reach. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "boot_choice.h"

#define CONDITION_AT (LINEAGE_NUMBERS * sizeof(uint64_t))

static const struct disk_summary sample = {
	.lineage = { .family = 0x0102030405060708,
		     .count = 17,
		     .id = { 3, [LINEAGE_IDS - 1] = 5 },
		     .origin = 7,
		     .named_ms = 9,
		     .claims = 2,
		     .flags = LINEAGE_PAIRED },
	.condition = DISKS_CHANGED,
	.torn = true,
	.unrecovered = true,
	.content = 0x80000001,
	.affected = 0x80000002,
	.files = 0x80000003,
	.digest = UINT64_MAX,
	.bytes = 11,
	.changed_ms = 13,
	.written_ms = 15,
};

static void assert_sample(const struct disk_summary *s)
{
	assert_memory_equal(&s->lineage, &sample.lineage, sizeof(s->lineage));
	assert_true(s->condition == sample.condition && s->torn && s->unrecovered);
	assert_true(s->content == sample.content && s->affected == sample.affected);
	assert_true(s->files == sample.files && s->digest == sample.digest);
	assert_true(s->bytes == 11 && s->changed_ms == 13 && s->written_ms == 15);
}

static void a_summary_comes_back_and_no_part_of_it(void **state)
{
	uint8_t data[DISK_SUMMARY_BYTES + 1] = { 0 };
	struct disk_summary s;

	(void)state;
	disk_summary_put(data, &sample);
	assert_memory_equal(data, "\x08\x07\x06\x05\x04\x03\x02\x01\x11", 9);
	assert_memory_equal(data + CONDITION_AT, "\x03\x03\0\0\0\0\0\0\x01\0\0\x80\x02\0\0\x80",
			    16);
	assert_int_equal(disk_summary_get(data, DISK_SUMMARY_BYTES, &s), 0);
	assert_sample(&s);
	for (size_t n = 0; n <= sizeof(data); n++)
		if (n != DISK_SUMMARY_BYTES)
			assert_int_equal(disk_summary_get(data, n, &s), -EBADMSG);
}

static void a_flipped_bit_is_refused_or_kept(void **state)
{
	uint8_t data[DISK_SUMMARY_BYTES], again[DISK_SUMMARY_BYTES];
	unsigned int refused = 0;
	struct disk_summary s;

	(void)state;
	for (size_t bit = 0; bit < 8 * sizeof(data); bit++) {
		disk_summary_put(data, &sample);
		data[bit / 8] ^= (uint8_t)(1u << bit % 8);
		if (disk_summary_get(data, sizeof(data), &s) != 0) {
			refused++;
			continue;
		}
		disk_summary_put(again, &s);
		assert_memory_equal(data, again, sizeof(data));
	}
	assert_int_equal(refused, 60 + 60 + 32); /* flags, condition, files */
}

static void hexadecimal_digits_come_back_and_no_part_of_them(void **state)
{
	char hex[DISK_SUMMARY_HEX_BYTES];
	struct disk_summary s;

	(void)state;
	disk_summary_to_hex(hex, &sample);
	assert_int_equal(disk_summary_from_hex(hex, &s), 0);
	assert_sample(&s);
	for (size_t n = strlen(hex); n-- > 0;) {
		hex[n] = 'g';
		assert_int_equal(disk_summary_from_hex(hex, &s), -EBADMSG);
		hex[n] = '\0';
		assert_int_equal(disk_summary_from_hex(hex, &s), -EBADMSG);
	}
}

static void the_progress_follows_the_summary(void **state)
{
	struct disk_summary with = sample, s;
	uint8_t data[DISK_SUMMARY_BYTES_MAX];
	char hex[DISK_SUMMARY_HEX_BYTES];

	(void)state;
	with.has_progress = true;
	with.progress = (struct disk_progress){ 1, { 2, 3 }, 4, 5, 6 };
	assert_int_equal(disk_summary_put_all(data, &with), sizeof(data));
	assert_memory_equal(data + DISK_SUMMARY_BYTES + 24, "\4\0\0\0\0\0\0\0\5", 9);
	disk_summary_to_hex(hex, &with);
	assert_int_equal(hex[2 * DISK_SUMMARY_BYTES], ',');
	assert_int_equal(disk_summary_from_hex(hex, &s), 0);
	assert_sample(&s);
	assert_true(s.has_progress);
	assert_memory_equal(&s.progress, &with.progress, sizeof(s.progress));
	hex[sizeof(hex) - 2] = '\0';
	assert_int_equal(disk_summary_from_hex(hex, &s), -EBADMSG);
}

static void an_old_ancestor_is_included_unless_it_went_its_own_way(void **state)
{
	struct lineage a, old, astray;

	(void)state;
	lineage_found(&a, 0, 0, 2);
	a.flags = 0;
	old = astray = a;
	lineage_advance(&astray, 1000);
	for (uint64_t i = 0; i < UINT64_C(3) * LINEAGE_IDS; i++) {
		lineage_advance(&a, 4 + 2 * i);
		a.flags = 0;
		assert_true(lineage_includes(&a, &old));
		assert_false(lineage_includes(&old, &a));
		assert_false(lineage_includes(&a, &astray));
	}
}

static struct disk_summary known(uint64_t family, uint64_t flags)
{
	return (struct disk_summary){
		.lineage = { .family = family, .count = 1, .id = { family }, .flags = flags },
		.content = 1
	};
}

static bool overwrites(struct disk_summary source, struct disk_summary target)
{
	return disks_may_overwrite(&source, &target) == OVERWRITE_YES;
}

static void across_an_upgrade_the_ticket_decides(void **state)
{
	const struct disk_summary unordered = known(0, LINEAGE_UNORDERED);
	const struct boot_facts both = { unordered, unordered, .peer = PEER_DISKS_HEARD };
	struct disk_summary newer = known(3, LINEAGE_UPGRADED), other = unordered;

	(void)state;
	assert_int_equal(boot_choose(&both), BOOT_YES);
	assert_true(overwrites(unordered, newer));
	assert_true(overwrites(newer, unordered));
	assert_true(overwrites(newer, known(5, LINEAGE_UPGRADED)));
	assert_false(overwrites(known(3, 0), unordered));
	assert_false(overwrites(newer, known(5, 0)));
	lineage_advance(&newer.lineage, 7);
	assert_false(overwrites(known(3, LINEAGE_UPGRADED), newer));
	for (other.condition = DISKS_CHANGED; other.condition <= DISKS_REPLACED; other.condition++)
		assert_false(overwrites(unordered, other));
	other.condition = DISKS_NEW;
	assert_false(overwrites(unordered, other));
}

static void a_boot_waits_for_the_digests_of_new_disks(void **state)
{
	const struct disk_summary unread = { .condition = DISKS_NEW, .content = 1 };
	struct boot_facts f = { unread, unread, .peer = PEER_DISKS_HEARD };

	(void)state;
	assert_int_equal(boot_choose(&f), BOOT_WAIT);
	f.here.digest = 3;
	assert_int_equal(boot_choose(&f), BOOT_WAIT);
	f.there.digest = 3;
	assert_int_equal(boot_choose(&f), BOOT_YES);
	f.there.digest = 5;
	assert_int_equal(boot_choose(&f), BOOT_CONFLICT);
}

static void disks_that_lack_the_last_writes_boot_only_by_an_order(void **state)
{
	struct boot_facts f = { known(3, 0), known(3, 0), .attended = true, .older = true };

	(void)state;
	assert_int_equal(boot_choose(&f), BOOT_THERE);
	f.peer = PEER_DISKS_HEARD;
	assert_int_equal(boot_choose(&f), BOOT_THERE);
	f.there.torn = true; /* the peer's summary is from its last sync */
	assert_int_equal(boot_choose(&f), BOOT_THERE);
	f.there.torn = false; /* or from before its takeover */
	lineage_advance(&f.here.lineage, 9);
	assert_int_equal(boot_choose(&f), BOOT_THERE);
	f.there = (struct disk_summary){ .condition = DISKS_NEW };
	assert_int_equal(boot_choose(&f), BOOT_CONFLICT);
	f.accepts_loss = true;
	assert_int_equal(boot_choose(&f), BOOT_ONLY_HERE);
	f.superseded = true; /* a third node has better ones */
	assert_int_equal(boot_choose(&f), BOOT_THERE);
}

static void a_first_boot_claims_no_other_content(void **state)
{
	const struct disk_summary image = { .condition = DISKS_NEW, .content = 1, .digest = 3 };
	struct boot_facts f = { image, image, .peer = PEER_DISKS_HEARD, .source = SOURCE_HERE };

	(void)state;
	f.there.digest = 5;
	f.there.changed_ms = 100;
	assert_int_equal(boot_choose(&f), BOOT_YES);
	f.here.digest = 0; /* they may be equal */
	assert_int_equal(boot_choose(&f), BOOT_WAIT);
	f.there.bytes = 512;
	assert_int_equal(boot_choose(&f), BOOT_YES);
	f.source = SOURCE_PEER;
	assert_int_equal(boot_choose(&f), BOOT_THERE);

	f.here = known(3, LINEAGE_UNSHARED);
	f.here.lineage.claims = 1; /* as version 0.5.0 has recorded it */
	assert_false(overwrites(f.here, f.there));
	assert_int_equal(boot_choose(&f), BOOT_YES);
	f.peer_part = PEER_WAS_PARTNER;
	assert_int_equal(boot_choose(&f), BOOT_CONFLICT);
	f.here.lineage.named_ms = 50;
	assert_true(overwrites(f.here, f.there));
}

static void a_peer_that_remembers_its_lost_disks_tells_whether_these_are_older(void **state)
{
	struct boot_facts f = { known(3, 0), known(3, 0), .peer = PEER_DISKS_HEARD,
				.peer_part = PEER_WAS_PARTNER };

	(void)state;
	f.there.condition = DISKS_LOST;
	f.there.content = 0;
	f.there.changed_ms = 100;
	assert_int_equal(boot_choose(&f), BOOT_ONLY_HERE);
	lineage_advance(&f.there.lineage, 7);
	f.attended = true;
	for (f.there.condition = DISKS_LOST; f.there.condition <= DISKS_REPLACED;
	     f.there.condition++, f.there.content = 1)
		assert_int_equal(boot_choose(&f), BOOT_CONFLICT);
	f.there.condition = DISKS_LOST;
	f.here.lineage.named_ms = 101;
	assert_int_equal(boot_choose(&f), BOOT_ONLY_HERE);
}

static void a_reinstalled_peer_overrules_no_ticket(void **state)
{
	struct boot_facts f = { known(3, 0),
				{ .condition = DISKS_NEW, .changed_ms = 100 },
				.peer = PEER_DISKS_HEARD };

	(void)state;
	assert_int_equal(boot_choose(&f), BOOT_YES);
	f.peer_part = PEER_WAS_PARTNER;
	f.here.has_progress = true;
	f.here.progress.line = (struct disk_line){ 3, 1 };
	assert_int_equal(boot_choose(&f), BOOT_CONFLICT);
	f.here.lineage.count++; /* by the last epoch */
	assert_int_equal(boot_choose(&f), BOOT_YES);
	f.peer_part = PEER_RAN_LAST;
	assert_int_equal(boot_choose(&f), BOOT_CONFLICT);
	f.here.lineage.named_ms = 101; /* before that pairing, and the new host's clock is behind */
	assert_int_equal(boot_choose(&f), BOOT_CONFLICT);
	lineage_advance(&f.here.lineage, 7);
	assert_int_equal(boot_choose(&f), BOOT_ONLY_HERE);
}

static void disks_that_went_back_neither_boot_nor_overwrite(void **state)
{
	struct boot_facts f = { known(3, 0), known(3, 0), .peer = PEER_DISKS_HEARD };
	struct disk_summary back;

	(void)state;
	f.here.has_progress = f.there.has_progress = true;
	f.here.progress = (struct disk_progress){ 7, { f.here.lineage.family, 1 }, 8, 8, 0 };
	f.there.progress = f.here.progress;
	f.there.progress.has = 9; /* as after a crash */
	assert_int_equal(boot_choose(&f), BOOT_YES);
	f.there.progress.heard = 9;
	assert_int_equal(boot_choose(&f), BOOT_THERE);
	back = f.here;
	f.here = f.there;
	f.there = back;
	assert_int_equal(boot_choose(&f), BOOT_YES); /* the ticket still has its say */
	lineage_advance(&back.lineage, 11);	     /* it has booted all the same */
	assert_false(overwrites(back, f.here));
	back.lineage.named_ms = f.here.changed_ms + 1;
	assert_true(overwrites(back, f.here));
}

/* A snapshot of disks that ran alone has an id that the other node got later. */
static void an_unshared_id_does_not_outlast_a_departure(void **state)
{
	struct lineage snapshot, later;

	(void)state;
	lineage_found(&snapshot, 0, 0, 2);
	later = snapshot;
	later.flags = 0;
	lineage_advance(&later, 4);
	lineage_advance(&snapshot, 6);
	assert_int_equal(snapshot.count, 1);
	assert_false(lineage_includes(&later, &snapshot));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_summary_comes_back_and_no_part_of_it),
		cmocka_unit_test(a_flipped_bit_is_refused_or_kept),
		cmocka_unit_test(hexadecimal_digits_come_back_and_no_part_of_them),
		cmocka_unit_test(the_progress_follows_the_summary),
		cmocka_unit_test(disks_that_went_back_neither_boot_nor_overwrite),
		cmocka_unit_test(an_unshared_id_does_not_outlast_a_departure),
		cmocka_unit_test(an_old_ancestor_is_included_unless_it_went_its_own_way),
		cmocka_unit_test(across_an_upgrade_the_ticket_decides),
		cmocka_unit_test(a_boot_waits_for_the_digests_of_new_disks),
		cmocka_unit_test(disks_that_lack_the_last_writes_boot_only_by_an_order),
		cmocka_unit_test(a_first_boot_claims_no_other_content),
		cmocka_unit_test(
			a_peer_that_remembers_its_lost_disks_tells_whether_these_are_older),
		cmocka_unit_test(a_reinstalled_peer_overrules_no_ticket),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
