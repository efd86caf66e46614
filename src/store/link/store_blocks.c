/* SPDX-License-Identifier: GPL-2.0-or-later */
/* store_blocks.c - see store_blocks.h. */
#include "store_blocks.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "block_table.h"
#include "store_priv.h"
#include "util.h"
#include "verify.h"

/* Smaller reads are mostly random.  They would cost the backup's disk a seek for a few pages. */
#define NOTED_READ_MIN (UINT64_C(32) << 10)
/* Blocks that are no further apart are fetched by one request. */
#define GAP_MAX (UINT64_C(128) << 10)

/* ---- the primary ---- */

/* The open epoch's writes are not the backup's yet, so a read that meets one is not noted.  That is
 * checked before and after it. */
uint64_t store_blocks_epoch(struct store *s, unsigned int disk, uint64_t offset, uint64_t bytes)
{
	uint64_t epoch = 0;

	if (bytes < NOTED_READ_MIN || s->page == NULL || s->page->blocks.secret == 0)
		return 0;
	pthread_rwlock_rdlock(&s->epochs.lock);
	if (s->epochs.mode == STORE_HELD &&
	    !held_open_overlaps(s->epochs.held, disk, offset, bytes))
		epoch = s->epochs.at.epoch;
	pthread_rwlock_unlock(&s->epochs.lock);
	return epoch;
}

void store_blocks_note(struct store *s, uint64_t epoch, unsigned int disk, uint64_t offset,
		       const uint8_t *data, uint64_t bytes)
{
	struct block_table *t = &s->page->blocks;
	const uint64_t secret = t->secret;

	if (store_blocks_epoch(s, disk, offset, bytes) != epoch)
		return;
	for (uint64_t at = 0; at + BLOCK_PAGE_BYTES <= bytes; at += BLOCK_PAGE_BYTES)
		if (!is_all_zero(data + at, BLOCK_PAGE_BYTES))
			block_table_note(t, block_key(data + at, secret, epoch),
					 block_place(disk, offset + at));
	t->noted += bytes / BLOCK_PAGE_BYTES;
}

void store_blocks_forget(struct store *s)
{
	if (s->page != NULL && s->page->blocks.noted != 0)
		block_table_clear(&s->page->blocks);
}

/* ---- the backup ---- */

struct wanted {
	uint64_t place;
	size_t ref;
};

struct block_reader {
	uint64_t epoch;
	size_t n;
	struct block_ref refs[BLOCK_REFS_MAX];
	struct wanted wanted[BLOCK_REFS_MAX];	/* in the disks' order, as `blocks` */
	const uint8_t *content[BLOCK_REFS_MAX]; /* of each of `refs` */
	uint8_t blocks[BLOCK_REFS_MAX][BLOCK_PAGE_BYTES];
	uint8_t frame[STORE_FRAME_MAX];
};

static int by_place(const void *a, const void *b)
{
	const struct wanted *x = a, *y = b;

	return (x->place > y->place) - (x->place < y->place);
}

static int take_refs(struct store *s, struct block_reader *r, const struct store_frame *f)
{
	const int n = block_refs_get(f->payload, f->payload_bytes, &r->epoch, r->refs);
	bool is_newest;

	pthread_rwlock_rdlock(&s->epochs.lock);
	is_newest = n > 0 && r->epoch == s->epochs.at.epoch;
	pthread_rwlock_unlock(&s->epochs.lock);
	if (!is_newest)
		return -EBADMSG;
	r->n = (size_t)n;
	for (size_t i = 0; i < r->n; i++) {
		const uint64_t place = r->refs[i].place;

		if (!store_has_disk(s, block_place_disk(place)) ||
		    block_place_offset(place) + BLOCK_PAGE_BYTES >
			    store_disk_bytes(s, block_place_disk(place)))
			return -EBADMSG;
		r->wanted[i] = (struct wanted){ .place = place, .ref = i };
	}
	qsort(r->wanted, r->n, sizeof(r->wanted[0]), by_place);
	return 0;
}

/* The first block after `first` that is not within `gap` bytes of the one before it. */
static size_t end_of_run(const struct block_reader *r, size_t first, uint64_t gap)
{
	size_t end = first + 1;

	while (end < r->n &&
	       r->wanted[end].place - r->wanted[end - 1].place - BLOCK_PAGE_BYTES <= gap)
		end++;
	return end;
}

/* The disks then work on all of them at once.  A refusal of this advice only costs time. */
static void read_ahead(const struct store *s, const struct block_reader *r)
{
	for (size_t i = 0, end; i < r->n; i = end) {
		const uint64_t place = r->wanted[i].place;

		end = end_of_run(r, i, GAP_MAX);
		(void)posix_fadvise(s->disk[block_place_disk(place)].fd,
				    (off_t)block_place_offset(place),
				    (off_t)(r->wanted[end - 1].place + BLOCK_PAGE_BYTES - place),
				    POSIX_FADV_WILLNEED);
	}
}

/* The store has recorded the place, so the VM is not protected until that is resolved. */
static int fail_at(struct link *l, int rc, uint64_t place, const char *why)
{
	return link_fail(l, rc, "disk %s at byte %" PRIu64 ": %s; the disks will be verified",
			 l->store->config.disk[block_place_disk(place)].name,
			 block_place_offset(place), why);
}

static int read_blocks(struct link *l, struct block_reader *r)
{
	read_ahead(l->store, r);
	for (size_t i = 0, end; i < r->n; i = end) {
		const uint64_t place = r->wanted[i].place;
		int rc;

		end = end_of_run(r, i, 0);
		rc = store_read_at(l->store, r->epoch, block_place_disk(place),
				   block_place_offset(place), r->blocks[i],
				   (end - i) * BLOCK_PAGE_BYTES);
		if (rc != 0)
			return fail_at(l, rc, place, strerror(-rc));
	}
	return 0;
}

/* A takeover ends the link, and the guest may then write here while the blocks are read. */
static bool is_current(struct link *l)
{
	bool current;

	pthread_rwlock_rdlock(&l->store->epochs.lock);
	current = l->store->epochs.link == l;
	pthread_rwlock_unlock(&l->store->epochs.lock);
	return current;
}

/* Either node's disk may be damaged.  A verification reads the drive, so a block that is wrong only
 * in the page cache has to leave the cache. */
static int note_difference(struct link *l, uint64_t place)
{
	const unsigned int disk = block_place_disk(place);
	const uint64_t at = block_place_offset(place);

	(void)posix_fadvise(l->store->disk[disk].fd, (off_t)at, BLOCK_PAGE_BYTES,
			    POSIX_FADV_DONTNEED);
	return fail_at(l, verify_note_difference(l->store, place_range(disk, at, BLOCK_PAGE_BYTES)),
		       place, "it differs from what the guest has read");
}

static int check_blocks(struct link *l, struct block_reader *r)
{
	if (!is_current(l))
		return -ECONNRESET;
	for (size_t i = 0; i < r->n; i++) {
		const struct wanted *w = &r->wanted[i];

		if (XXH3_64bits(r->blocks[i], BLOCK_PAGE_BYTES) != r->refs[w->ref].hash)
			return note_difference(l, w->place);
		r->content[w->ref] = r->blocks[i];
	}
	return 0;
}

static int put_frame(struct link *l, struct block_reader *r, unsigned int type, size_t bytes)
{
	store_frame_put_header(r->frame, type, bytes);
	return link_put(l, r->frame, STORE_FRAME_HEADER_BYTES + bytes);
}

static int hand_over(struct link *l, struct block_reader *r, uint64_t read_ns)
{
	uint8_t *payload = r->frame + STORE_FRAME_HEADER_BYTES;

	for (size_t first = 0; first < r->n; first += BLOCK_FILLED_MAX) {
		const size_t n = min_u64(r->n - first, BLOCK_FILLED_MAX);
		int rc;

		for (size_t i = 0; i < n; i++)
			block_filled_put(payload, i, r->refs[first + i].gfn, r->content[first + i]);
		rc = put_frame(l, r, STORE_FRAME_FILLED, n * BLOCK_FILLED_BYTES);
		if (rc != 0)
			return rc;
	}
	blocks_read_put(payload, &(struct blocks_read){ .blocks = r->n, .ns = read_ns });
	return put_frame(l, r, STORE_FRAME_BLOCKS_READ, BLOCKS_READ_BYTES);
}

int store_blocks_answer(struct link *l, struct block_reader **reader, const struct store_frame *f)
{
	uint64_t ns;
	int rc;

	if (*reader == NULL)
		*reader = malloc(sizeof(**reader));
	if (*reader == NULL)
		return -ENOMEM;
	rc = take_refs(l->store, *reader, f);
	if (rc != 0)
		return rc;
	ns = now_mono_ns();
	rc = read_blocks(l, *reader);
	ns = now_mono_ns() - ns;
	if (rc == 0)
		rc = check_blocks(l, *reader);
	return rc == 0 ? hand_over(l, *reader, ns) : rc;
}
