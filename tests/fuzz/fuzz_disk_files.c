/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * fuzz_disk_files.c - any bytes in the files of a store: journal, dirty bitmap and pair file; and
 * as the header of a disk image.
 *
 * The first byte picks the file, and says whether its checksums are corrected, so that the code
 * after them is reached.  No access leaves a file.  Whatever was found in one, what is written
 * next is read back.
 */
#include <errno.h>
#include <xxhash.h>

#include "changes.h"
#include "disk_image.h"
#include "fuzz_input.h"
#include "journal.h"
#include "pair.h"

enum which { JOURNAL, MAP, PAIR, IMAGE, FILES };
#define CORRECT_SUMS 0x80

static uint8_t content[JOURNAL_BYTES_MIN];
static size_t file_bytes;

static int file_read(void *ctx, uint64_t at, void *buf, size_t bytes)
{
	(void)ctx;
	CHECK(at <= file_bytes && bytes <= file_bytes - at);
	memcpy(buf, content + at, bytes);
	return 0;
}

static int file_write(void *ctx, uint64_t at, const struct iovec *iov, int iovs)
{
	(void)ctx;
	for (int i = 0; i < iovs; at += iov[i++].iov_len) {
		CHECK(at <= file_bytes && iov[i].iov_len <= file_bytes - at);
		memcpy(content + at, iov[i].iov_base, iov[i].iov_len);
	}
	return 0;
}

static struct store_file empty_file(size_t bytes)
{
	static struct store_file_ops ops;

	ops = store_file_nothing;
	ops.read = file_read;
	ops.write = file_write;
	file_bytes = bytes;
	memset(content, 0, bytes);
	return (struct store_file){ &ops, NULL };
}

static uint64_t get(size_t at)
{
	return input_number(&(struct input){ content + at, 8 }, 8);
}

static void put(size_t at, uint64_t v)
{
	for (size_t i = 0; i < 8; i++)
		content[at + i] = (uint8_t)(v >> 8 * i);
}

/* The checksum follows what it covers. */
static void correct_sum(size_t at, size_t bytes)
{
	put(at + bytes, XXH3_64bits(content + at, bytes));
}

/* Of the journal and the pair file.  No store counts up to 2^63. */
static void correct_slot(size_t at)
{
	content[at + 15] &= 0x7f;
	correct_sum(at, 48);
}

/* ---- the journal; offsets as in journal.h ---- */

#define RING ((size_t)2 * JOURNAL_BLOCK)
#define FRAMES ((size_t)3)
#define FRAME_HEAD 40

static const struct image_part journal_parts[] = {
	{ 0, 56 },
	{ JOURNAL_BLOCK, 56 },
	{ RING, 160 },
	{ RING + JOURNAL_BLOCK, 160 },
	{ RING + (size_t)2 * JOURNAL_BLOCK, 160 },
	{ 0, 0 },
};

static void correct_journal(void)
{
	uint64_t chain = get((get(8) > get(JOURNAL_BLOCK + 8) ? 0 : JOURNAL_BLOCK) + 32);

	correct_slot(0);
	correct_slot(JOURNAL_BLOCK);
	for (size_t at = RING; at < RING + FRAMES * JOURNAL_BLOCK; at += JOURNAL_BLOCK) {
		uint8_t chained[40];

		if (get(at + 16) <= sizeof(content) - at - FRAME_HEAD)
			put(at + 24, XXH3_64bits(content + at + FRAME_HEAD, get(at + 16)));
		put(at + 32, chain);
		memcpy(chained, content + at + 32, 8);
		memcpy(chained + 8, content + at, 32);
		chain = XXH3_64bits(chained, sizeof(chained));
		put(at + 32, chain);
	}
}

static int take_run(void *ctx, const struct run *r)
{
	uint64_t *sum = ctx;

	CHECK(r->kind == EXTENT_DATA || r->kind == EXTENT_ZERO || r->kind == EXTENT_TRIM);
	*sum += 1 + r->offset;
	if (r->kind == EXTENT_DATA) {
		CHECK(r->iovs == 1 && r->iov[0].iov_len == r->bytes);
		*sum += XXH3_64bits(r->iov[0].iov_base, r->bytes);
	}
	return 0;
}

static const struct iovec some_data = { (void *)(uintptr_t)"some data", 9 };
static const struct run some_run = { 0, EXTENT_DATA, 4096, 9, &some_data, 1 };

static void add_epoch(struct journal *j, uint64_t epoch, const struct run *r)
{
	CHECK(journal_begin(j, epoch, true) == 0 && journal_add(j, r) == 0);
	CHECK(journal_end(j) == 0 && journal_sync(j) == 0);
}

static void check_journal(struct input *in, bool correct)
{
	const struct store_file f = empty_file(JOURNAL_BYTES_MIN);
	uint64_t found = 0, written = 0;
	struct journal *j;
	int rc;

	input_image(in, content, journal_parts);
	if (correct)
		correct_journal();
	rc = journal_open(&j, &f, file_bytes, 1);
	if (rc == -EUCLEAN)
		return;
	CHECK(rc == 0 && journal_room(j) <= file_bytes && journal_sync(j) == 0);
	rc = journal_walk(j, UINT64_MAX, take_run, &found);
	CHECK(rc == 0 || rc == -EBADMSG);
	accepted = rc == 0 && found != 0;
	CHECK(journal_forget(j, 76) == 0 && journal_empty(j));
	add_epoch(j, 77, &some_run);
	journal_close(j);

	found = 0;
	CHECK(take_run(&written, &some_run) == 0);
	CHECK(journal_open(&j, &f, file_bytes, 2) == 0 && journal_sync(j) == 0);
	CHECK(journal_walk(j, 77, take_run, &found) == 0 && found == written);
	journal_close(j);
}

/* ---- the dirty bitmap: two sectors, the second one partly used ---- */

#define REGION CHANGES_REGION_MIN
#define DISK_BYTES (4000 * REGION + 512)

static const struct image_part map_parts[] = { { 0, (size_t)2 * CHANGES_SECTOR }, { 0, 0 } };

static uint64_t marked_regions(const struct changes *c)
{
	uint64_t from = 0, offset, bytes, n = 0;

	for (; changes_next(c, from, &offset, &bytes); from = offset + bytes) {
		CHECK(offset >= from && bytes > 0 && bytes <= DISK_BYTES - offset);
		n += (bytes + REGION - 1) / REGION;
	}
	CHECK(n == changes_regions(c));
	return n;
}

static void check_map(struct input *in, bool correct)
{
	const struct store_file f = empty_file(changes_file_bytes(DISK_BYTES, REGION));
	const size_t summed = CHANGES_SECTOR - 8;
	uint64_t offset, bytes, n;
	struct changes *c;

	input_image(in, content, map_parts);
	for (size_t at = 0; correct && at < file_bytes; at += CHANGES_SECTOR)
		correct_sum(at, summed);
	CHECK(changes_open(&c, &f, DISK_BYTES, REGION) == 0);
	accepted = marked_regions(c) == 1;
	if (get(summed) != XXH3_64bits(content, summed)) /* damage never hides a change */
		CHECK(changes_next(c, 0, &offset, &bytes) && offset == 0 && bytes >= 3904 * REGION);
	changes_mark(c, DISK_BYTES - 1, 1);
	n = marked_regions(c);
	CHECK(changes_store(c) == 0);
	changes_close(c);
	CHECK(changes_open(&c, &f, DISK_BYTES, REGION) == 0 && marked_regions(c) == n);
	changes_close(c);
}

/* ---- the pair file; the notes of previous replicas (formers.h) are the same ---- */

static const struct image_part pair_parts[] = { { 0, 56 }, { 4096, 56 }, { 0, 0 } };

static void check_pair(struct input *in, bool correct)
{
	const struct store_file f = empty_file(PAIR_BYTES);
	struct pair p;

	input_image(in, content, pair_parts);
	for (size_t at = 0; correct && at < PAIR_BYTES; at += 4096)
		correct_slot(at);
	CHECK(pair_open(&p, &f) == 0);
	accepted = p.id != 0;
	CHECK(pair_note(&p, 11, 12, false) == 0 && pair_open(&p, &f) == 0);
	CHECK(p.id == 11 && p.offered == 12 && !p.whole);
}

static void check_image(const struct input *in)
{
	struct disk_image image = { .qcow2 = false };

	accepted = disk_image_parse(in->at, in->left, &image);
	CHECK(accepted == image.qcow2 && image.room >= image.guest_bytes);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct input in = { data, size };
	const uint64_t how = input_number(&in, 1);
	const bool correct = (how & CORRECT_SUMS) != 0;

	switch (how % FILES) {
	case JOURNAL:
		check_journal(&in, correct);
		break;
	case MAP:
		check_map(&in, correct);
		break;
	case PAIR:
		check_pair(&in, correct);
		break;
	default:
		check_image(&in);
	}
	return 0;
}

static void seed_file(enum which which, const struct image_part *parts)
{
	static uint8_t copy[sizeof(content)];

	memcpy(copy, content, sizeof(copy));
	for (unsigned int correct = 0; correct <= CORRECT_SUMS; correct += CORRECT_SUMS) {
		seed_number(which | correct, 1);
		seed_image(copy, parts);
		seed_end();
	}
}

static void make_seeds(void)
{
	uint8_t qcow2[112] = { 'Q', 'F', 'I', 0xfb, [7] = 3, [23] = 16, [28] = 0x40, [103] = 104 };
	struct store_file f = empty_file(JOURNAL_BYTES_MIN);
	struct journal *j;
	struct changes *c;
	struct pair p;

	CHECK(journal_open(&j, &f, file_bytes, 5) == 0);
	add_epoch(j, 1, &some_run);
	add_epoch(j, 2, &(struct run){ 1, EXTENT_TRIM, 0, 65536, NULL, 0 });
	add_epoch(j, 4, &some_run);
	journal_close(j);
	seed_file(JOURNAL, journal_parts);

	f = empty_file(changes_file_bytes(DISK_BYTES, REGION));
	CHECK(changes_open(&c, &f, DISK_BYTES, REGION) == 0);
	changes_clear(c);
	changes_mark(c, 70 * REGION, 1);
	CHECK(changes_tidy(c) == 0);
	changes_close(c);
	seed_file(MAP, map_parts);

	f = empty_file(PAIR_BYTES);
	CHECK(pair_open(&p, &f) == 0 && pair_note(&p, 0, 7, true) == 0 &&
	      pair_note(&p, 7, 0, true) == 0);
	seed_file(PAIR, pair_parts);

	seed_number(IMAGE, 1);
	seed_bytes(qcow2, sizeof(qcow2));
	seed_end();
}
