/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * fuzz_intake.c - any bytes as the payloads of an epoch at the backup: page records, ranges of zero
 * pages and the device state, in any order.
 *
 * A staged epoch leaves the image alone (S2); a direct one names each page that it changes.  One with
 * WIRE_BEGIN_HASHED takes the way of intake_threads.h, though its few pages wake no thread.
 */
#include <errno.h>

#include "fuzz_input.h"
#include "intake.h"
#include "page_range.h"
#include "page_record.h"
#include "thread_pool.h"

#define PAGES 8
enum payload { OF_PAGES, OF_DEVICE };

static uint8_t image[PAGES][REMUS_PAGE_SIZE] __attribute__((aligned(REMUS_PAGE_SIZE)));
static uint8_t old[REMUS_PAGE_SIZE];

static void check_range(const uint8_t *payload, size_t len)
{
	uint8_t again[PAGE_RANGE_BYTES_MAX];
	struct page_range r, back;

	if (page_range_get(payload, len, PAGES, &r) != 0)
		return;
	CHECK(r.pages > 0 && r.first < PAGES && r.pages <= PAGES - r.first);
	CHECK(page_range_get(again, page_range_put(again, &r), PAGES, &back) == 0);
	CHECK(back.first == r.first && back.pages == r.pages);
}

static int take_all(struct intake *intake, struct input *in)
{
	int rc = 0;

	while (rc == 0 && in->left > 0) {
		const bool device = input_number(in, 1) % 2 == OF_DEVICE;
		size_t len;
		uint8_t *payload = input_chunk(in, &len);

		check_range(payload, len);
		rc = device ? intake_device(intake, payload, len) :
			      intake_pages(intake, payload, len);
		free(payload);
	}
	CHECK(rc == 0 || rc == -EBADMSG);
	return rc;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct page_bitmap touched;
	static struct intake *intake;
	static struct stage *stage;
	static struct thread_pool *pool;
	struct input in = { data, size };
	const uint64_t how = input_number(&in, 1);
	const bool direct = how % 2 == 1;
	const struct wire_begin begin = {
		.epoch = 1,
		.flags = (direct ? WIRE_BEGIN_DIRECT : 0) | (how / 2 == 1 ? WIRE_BEGIN_HASHED : 0),
	};
	struct wire_end end = { .epoch = 1, .device_bytes = input_number(&in, 2) };
	char why[256] = "";

	if (intake == NULL)
		CHECK(page_bitmap_init(&touched, PAGES) == 0 &&
		      stage_new(&stage, image[0], PAGES) == 0 &&
		      intake_new(&intake, image[0], PAGES, stage, &touched) == 0 &&
		      thread_pool_new(&pool, 2) == 0 && intake_use_threads(intake, pool) == 0);
	memset(old, 1, sizeof(old));
	memset(image, 1, sizeof(image));
	page_bitmap_clear_all(&touched);
	intake_begin(intake, &begin);
	accepted = take_all(intake, &in) == 0;
	end.page_records = intake_records(intake);
	CHECK(!accepted || (!intake_matches(intake, &end, why, sizeof(why)) && why[0] != '\0'));
	/* After an error a direct epoch's image is worth nothing. */
	for (gfn_t g = 0; g < PAGES && (accepted || !direct); g++)
		CHECK(memcmp(image[g], old, sizeof(old)) == 0 ||
		      (direct && page_bitmap_test(&touched, g)));
	intake_drop(intake);
	return 0;
}

static void seed_records(enum payload what)
{
	static const uint8_t zero[REMUS_PAGE_SIZE];
	uint8_t buf[2 * REMUS_PAGE_SIZE], page[REMUS_PAGE_SIZE] = { [100] = 7 };
	struct page_writer w;

	page_writer_init(&w, buf, sizeof(buf));
	CHECK(page_writer_add(&w, 0, zero, page, PAGE_ALLOW_ALL, NULL) == 0);
	CHECK(page_writer_add(&w, 1, page, zero, PAGE_ALLOW_ALL, NULL) == 0);
	CHECK(page_writer_add(&w, 2, page, page, PAGE_ALLOW_ALL, NULL) == 0);
	seed_number(what, 1);
	seed_chunk(buf, page_writer_bytes(&w));
}

static void make_seeds(void)
{
	uint8_t range[PAGE_RANGE_BYTES_MAX];

	for (unsigned int how = 0; how < 4; how++) {
		seed_number(how, 1);
		seed_number(3 * REMUS_PAGE_SIZE - 9, 2);
		seed_records(OF_PAGES);
		if (how % 2 == 1) {
			seed_number(OF_PAGES, 1);
			seed_chunk(range, page_range_put(range, &(struct page_range){ 3, 5 }));
		}
		seed_records(OF_DEVICE);
		seed_end();
	}
}
