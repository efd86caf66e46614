/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_verify_parts.c - the pure parts of verification: state, batches, messages, status. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "store_ram.h"
#include "verify_batch.h"
#include "verify_status.h"

#define UNIT UINT64_C(65536)
#define TOTAL (10 * UNIT)
#define NOW UINT64_C(1800000000)
#define WEEK UINT64_C(604800)

static struct verify_state running(uint64_t pass)
{
	struct verify_state v = { .created_at = NOW, .completed_at = NOW };

	verify_begin(&v, pass, TOTAL);
	verify_retire(&v, 4 * UNIT, &(struct verify_result){ 0 }, NOW);
	return v;
}

static void the_schedule(void **state)
{
	struct verify_state v = { .created_at = NOW };

	(void)state;
	assert_false(verify_must_begin(&v, TOTAL, WEEK, NOW + WEEK - 1, true));
	assert_true(verify_must_begin(&v, TOTAL, WEEK, NOW + WEEK, true));
	assert_false(verify_must_begin(&v, TOTAL, 0, NOW + WEEK, true));
	assert_true(verify_must_begin(&v, TOTAL, WEEK, NOW - WEEK, true)); /* a clock set back */
	v = running(1);
	assert_false(verify_must_begin(&v, TOTAL, WEEK, NOW + WEEK, true));
	assert_true(verify_must_begin(&v, TOTAL + UNIT, WEEK, NOW, true)); /* a disk has grown */
}

static void a_request_joins_only_a_requested_pass(void **state)
{
	struct verify_state v = running(1);

	(void)state;
	verify_want(&v, VERIFY_WANT_REQUESTED);
	assert_true(verify_must_begin(&v, TOTAL, 0, NOW, true));
	verify_begin(&v, 2, TOTAL);
	verify_want(&v, VERIFY_WANT_REQUESTED);
	assert_false(verify_must_begin(&v, TOTAL, 0, NOW, true));
	verify_want(&v, VERIFY_WANT_OWED);
	assert_true(verify_must_begin(&v, TOTAL, 0, NOW, true));
}

static void another_backup_begins_the_pass_again(void **state)
{
	struct verify_state v = running(1), same = v, other = { .created_at = NOW };

	(void)state;
	verify_found(&v, UNIT, 5 * UNIT);
	verify_meet(&v, &same, false);
	assert_false(verify_must_begin(&v, TOTAL, 0, NOW, true));
	verify_meet(&v, &other, false);
	assert_true(verify_must_begin(&v, TOTAL, 0, NOW, true));
	assert_int_equal(v.completed_at, 0);
	assert_int_equal(verify_unrepaired(&v), UNIT);
	verify_meet(&v, &other, true);
	assert_int_equal(verify_unrepaired(&v), 0);
}

static void a_torn_save_leaves_the_previous_state_and_owes_a_pass(void **state)
{
	struct verify_state first = running(1), second = running(2), got;
	struct ram_file ram;
	const struct store_file f = { &ram_file_ops, &ram };
	uint64_t count;

	(void)state;
	ram_file_init(&ram, VERIFY_FILE_BYTES);
	assert_int_equal(verify_state_load(&f, NOW, &got, &count), 0);
	assert_int_equal(got.flags, 0);
	verify_name(&second);
	places_add(&second.disputed, place_range(1, UNIT, 512));
	places_add(&second.unread, place_range(0, 0, UNIT));
	assert_int_equal(verify_state_save(&f, &first, &count), 0);
	assert_int_equal(verify_state_save(&f, &second, &count), 0);
	assert_int_equal(verify_state_load(&f, NOW, &got, &count), 0);
	assert_memory_equal(&got, &second, sizeof(got));
	ram.bytes[40] ^= 1;
	assert_int_equal(verify_state_load(&f, NOW, &got, &count), 0);
	first.flags |= VERIFY_WANT_OWED;
	assert_memory_equal(&got, &first, sizeof(got));
	ram.fail_syncs = -EIO;
	assert_int_equal(verify_state_save(&f, &second, &count), -EIO);
	ram_file_fini(&ram);
}

/* Against a bitmap.  The set is exact while it has room, and never loses a place. */
static void a_full_set_of_places_only_grows(void **)
{
	unsigned int seed = 1;

	for (int round = 0; round < 200; round++) {
		struct verify_places p = {};
		bool model[200] = {}, was_full = false;

		for (int step = 0; step < 40; step++) {
			const uint64_t from = (uint64_t)rand_r(&seed) % 190;
			const struct place_range r = { from,
						       from + 1 + (uint64_t)rand_r(&seed) % 9 };
			const bool adds = rand_r(&seed) % 3 != 0;

			was_full |= places_count(&p) == PLACES_MAX;
			(adds ? places_add : places_remove)(&p, r);
			memset(model + r.from, adds, r.to - r.from);
			assert_true(places_are_valid(&p));
			for (uint64_t at = 0; at < sizeof(model); at++)
				if (model[at] || !was_full)
					assert_int_equal(places_overlap(&p, place_range(0, at, 1)),
							 model[at]);
		}
	}
}

static void an_order_lasts_for_one_pass_from_the_start(void **)
{
	struct verify_state v = running(1);

	verify_name(&v);
	verify_retire(&v, TOTAL, &(struct verify_result){}, NOW);
	assert_true(v.named);
	assert_true(verify_must_begin(&v, TOTAL, 0, NOW, false));
	verify_begin(&v, 2, TOTAL);
	verify_retire(&v, TOTAL, &(struct verify_result){}, NOW);
	assert_false(v.named);
	verify_name(&v);
	verify_adopt(&v, &(struct verify_state){ .named = 1 }, true);
	assert_false(v.named);
}

static struct verify_batch batch;
static struct verify_ask ask, got_ask;
static struct verify_digests ours, theirs;

static int note_run(void *ctx, const struct run *r)
{
	struct run **next = ctx;

	*(*next)++ = *r;
	return 0;
}

static void a_busy_unit_is_narrowed_to_sectors(void **state)
{
	static const size_t units[] = { 10, 16, 7 };

	(void)state;
	batch_begin(&batch, 1, UNIT, TOTAL, false);
	for (size_t round = 0; round < 3; round++) {
		assert_true(batch_ask(&batch, &ask));
		assert_int_equal(ask.units, units[round]);
		batch_written(&batch, 1, UNIT + 512, 512);
		batch_written(&batch, 0, UNIT, TOTAL);
		theirs.digest[0] = 1;
		batch_judge(&batch, &ask, ours.digest, theirs.digest);
	}
	assert_false(batch_ask(&batch, &ask));
	assert_int_equal(batch_bad_bytes(&batch), 512);
}

static void a_repair_leaves_out_what_was_written_since(void **state)
{
	static uint8_t data[UNIT] = { [100] = 1 };
	struct run runs[8], *next = runs;

	(void)state;
	batch_begin(&batch, 0, UNIT, UNIT, true);
	assert_true(batch_ask(&batch, &ask));
	theirs.digest[0] = 1;
	batch_judge(&batch, &ask, ours.digest, theirs.digest);
	batch_written(&batch, 0, UNIT + 1024, 512);
	assert_int_equal(batch_repair(&batch, 0, data, UNIT, note_run, &next), 0);
	assert_int_equal(next - runs, 3);
	assert_true(runs[0].kind == EXTENT_DATA && runs[0].offset == UNIT && runs[0].bytes == 1024);
	assert_true(runs[1].kind == EXTENT_DATA && runs[1].offset == UNIT + 1536);
	assert_true(runs[2].kind == EXTENT_TRIM && runs[2].bytes == UNIT - 4096);
}

static void without_an_order_only_what_the_backup_cannot_read_is_repaired(void **)
{
	uint64_t at = 0;

	batch_begin(&batch, 0, 0, TOTAL, false);
	assert_true(batch_ask(&batch, &ask));
	theirs = (struct verify_digests){ .digest = { [2] = 1, [3] = VERIFY_UNREADABLE, [4] = 1 } };
	batch_judge(&batch, &ask, ours.digest, theirs.digest);
	assert_int_equal(batch_bad_bytes(&batch), 3 * UNIT);
	assert_int_equal(places_bytes(&batch.disputed), 2 * UNIT);
	assert_int_equal(batch_next_repair(&batch, &at), UNIT);
	assert_int_equal(at, 3 * UNIT);
	at += UNIT;
	assert_int_equal(batch_next_repair(&batch, &at), 0);
}

/* What decodes encodes to the same meaning, and stays within its range. */
static int decode(const uint8_t *frame, size_t bytes)
{
	struct store_frame f = { .type = STORE_FRAME_STATE,
				 .payload_bytes = bytes - STORE_FRAME_HEADER_BYTES };
	uint8_t *exact = malloc(f.payload_bytes); /* for the sanitizer */
	struct verify_state v;
	uint64_t token;
	enum verify_places_kind kind;
	int rc = -EBADMSG;

	f.payload = memcpy(exact, frame + STORE_FRAME_HEADER_BYTES, f.payload_bytes);
	if (verify_msg_type(&f) == VERIFY_MSG_DIGESTS)
		rc = verify_get_digests(&f, &theirs);
	if (verify_msg_type(&f) == VERIFY_MSG_STATE && (rc = verify_get_state(&f, &v, &token)) == 0)
		assert_true(v.cursor <= v.total);
	if (verify_msg_type(&f) == VERIFY_MSG_ASK && (rc = verify_get_ask(&f, &got_ask)) == 0) {
		assert_in_range(got_ask.units, 1, VERIFY_UNITS_MAX);
		assert_true((uint64_t)got_ask.unit[got_ask.units - 1] << got_ask.unit_log2 <
			    got_ask.bytes);
	}
	if (verify_msg_type(&f) == VERIFY_MSG_PLACES &&
	    (rc = verify_get_places(&f, &v.disputed, &kind)) == 0)
		assert_true(places_bytes(&v.disputed) <= PLACES_END);
	free(exact);
	return rc;
}

static void cut_and_flip(uint8_t *frame, size_t bytes)
{
	/* A damaged frame may be valid or not: decode() checks what it accepts. */
	for (size_t i = STORE_FRAME_HEADER_BYTES; i < bytes; i++) {
		(void)decode(frame, i + 1);
		for (unsigned int bit = 0; bit < 8; bit++) {
			frame[i] ^= (uint8_t)(1u << bit);
			(void)decode(frame, bytes);
			frame[i] ^= (uint8_t)(1u << bit);
		}
	}
	assert_int_equal(decode(frame, bytes), 0);
}

static void messages_of_any_bytes(void **state)
{
	static uint8_t frame[STORE_FRAME_MAX];
	const struct verify_state v = running(1);

	(void)state;
	ask = (struct verify_ask){ .id = 7,
				   .epoch = 9,
				   .disk = 2,
				   .unit_log2 = 12,
				   .offset = UNIT,
				   .bytes = TOTAL + 512,
				   .units = 4,
				   .unit = { 0, 1, 5, 160 } };
	cut_and_flip(frame, verify_put_ask(frame, &ask));
	assert_true(got_ask.id == 7 && got_ask.epoch == 9 && got_ask.units == 4);
	assert_memory_equal(got_ask.unit, ask.unit, 4 * sizeof(ask.unit[0]));
	ours = (struct verify_digests){ .id = 7, .digest = { 5, 0, VERIFY_UNREADABLE } };
	cut_and_flip(frame, verify_put_digests(frame, &ours, 100));
	assert_memory_equal(&theirs, &ours, sizeof(ours));
	cut_and_flip(frame, verify_put_state(frame, &v, 3));
	cut_and_flip(frame, verify_put_places(frame, &(struct verify_places){ { { 512, UNIT } } },
					      PLACES_UNREAD));
}

static void the_status_word(void **state)
{
	static struct verify_status s = { VERIFY_PHASE_WAITING,
					  VERIFY_RESYNC,
					  UINT64_MAX,
					  2,
					  3,
					  4,
					  5,
					  6,
					  7,
					  8,
					  9,
					  10,
					  5,
					  true,
					  {},
					  {} };
	char text[VERIFY_STATUS_TEXT_MAX];
	struct verify_status got;

	(void)state;
	for (unsigned int i = 0; i < PLACES_MAX; i++) {
		places_add(&s.disputed, place_range(HELD_DISKS_MAX - 1 - i, UNIT, 512));
		places_add(&s.unread, place_range(HELD_DISKS_MAX - 1 - i, 0, UNIT));
	}
	verify_status_put(text, &s);
	verify_status_get(text, &got);
	assert_memory_equal(&got, &s, sizeof(s));
	for (size_t n = strcspn(text, " ") - 2; n > 0; n--) {
		text[n] = '\0';
		verify_status_get(text, &got);
		assert_int_equal(got.phase, VERIFY_PHASE_NONE);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_schedule),
		cmocka_unit_test(a_request_joins_only_a_requested_pass),
		cmocka_unit_test(another_backup_begins_the_pass_again),
		cmocka_unit_test(a_torn_save_leaves_the_previous_state_and_owes_a_pass),
		cmocka_unit_test(a_full_set_of_places_only_grows),
		cmocka_unit_test(an_order_lasts_for_one_pass_from_the_start),
		cmocka_unit_test(a_busy_unit_is_narrowed_to_sectors),
		cmocka_unit_test(a_repair_leaves_out_what_was_written_since),
		cmocka_unit_test(without_an_order_only_what_the_backup_cannot_read_is_repaired),
		cmocka_unit_test(messages_of_any_bytes),
		cmocka_unit_test(the_status_word),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
