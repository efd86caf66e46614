/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * standby_blocks.c - pages that this node reads from its own disks (block_refs.h).
 *
 * The store reads and checks them, and they are then taken in like any others.  The digest counts
 * pages in the order in which they were sent, so what follows a BLOCKS waits for the store.
 */
#include <assert.h>
#include <errno.h>

#include "block_refs.h"
#include "handshake.h"
#include "page_record.h"
#include "standby_priv.h"

static_assert(BLOCK_PAGE_BYTES == REMUS_PAGE_SIZE, "a block fills a page");

void standby_got_blocks(struct standby *s, const uint8_t *payload, size_t len)
{
	if (s->engine.state != COMMIT_STAGING || s->disks == NULL ||
	    (s->capabilities & HANDSHAKE_CAP_BLOCKS) == 0)
		standby_feed(s, CEV_DATA, false);
	else if (disk_link_put(s->disks, WIRE_BLOCKS, payload, len) == -EAGAIN)
		conn_wait(s->conn);
	else
		s->blocks_asked++;
}

bool standby_blocks_wait(struct standby *s, unsigned int type)
{
	if (s->blocks_asked == 0 ||
	    (type != WIRE_BEGIN && type != WIRE_PAGES && type != WIRE_DEVICE && type != WIRE_END))
		return false;
	conn_wait(s->conn);
	return true;
}

static int take_in(struct standby *s, const uint8_t *filled, size_t pages)
{
	uint8_t records[PAGE_WRITER_CAP_MIN + BLOCK_FILLED_MAX * PAGE_RECORD_MAX];
	struct page_writer w;

	page_writer_init(&w, records, sizeof(records));
	for (size_t i = 0; i < pages; i++) {
		uint64_t gfn;
		const uint8_t *page = block_filled_get(filled, i, &gfn);
		const int rc = page_writer_add(&w, gfn, NULL, page, PAGE_ALLOW_RAW, NULL);

		if (rc < 0)
			return rc;
	}
	return receiver_pages(s->receiver, records, page_writer_bytes(&w));
}

void standby_blocks_filled(struct standby *s)
{
	__attribute__((uninitialized)) uint8_t frame[STORE_FRAME_MAX];
	uint64_t epoch;
	const size_t bytes = disk_link_next(s->disks, frame, &epoch);

	if (bytes == 0 || s->engine.state != COMMIT_STAGING) /* LAST has dropped the epoch */
		return;
	if (take_in(s, frame + STORE_FRAME_HEADER_BYTES, bytes / BLOCK_FILLED_BYTES) < 0)
		standby_feed(s, CEV_DATA, false);
	else
		standby_tell_progress(s);
}

void standby_blocks_answered(struct standby *s)
{
	if (s->blocks_asked > 0 && --s->blocks_asked == 0)
		conn_go_on(s->conn);
}
