/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * disk_link.h - remusd between the two nodes' stores: frames of its own store's link
 * socket (store_frames.h), which it hands on unseen, and what the store tells itself.
 *
 * One for each connection between the nodes.  Nothing blocks, and no event comes from
 * inside a call.  Any event may end the link by disk_link_close().
 */
#ifndef REMUS_DISK_LINK_H
#define REMUS_DISK_LINK_H

#include <qb/qbloop.h>
#include <stddef.h>
#include <stdint.h>

#include "store_frames.h"

struct disk_link;

struct disk_link_events {
	/* Frames for the other node's store wait: disk_link_next().  Once, until that has
	 * said that there is none. */
	void (*frames)(void *ctx);
	/* After disk_link_put() said -EAGAIN. */
	void (*room)(void *ctx);
	/* What the store itself says: PLAN, COPIED, TAKEN with their number, FAILED with
	 * its text. */
	void (*said)(void *ctx, unsigned int type, uint64_t number, const char *text);
	/* The store has closed the link, or talks nonsense. */
	void (*down)(void *ctx);
};

/* `role`: STORE_FRAME_SEND or STORE_FRAME_TAKE, with its number.  0 or -errno. */
int disk_link_open(struct disk_link **out, qb_loop_t *loop, const char *path,
		   unsigned int role, uint64_t number,
		   const struct disk_link_events *events, void *ctx);
void disk_link_close(struct disk_link *l); /* NULL is allowed */

/* The type of the frame that disk_link_next() would give; 0: there is none now, and
 * frames() will come. */
unsigned int disk_link_peek(struct disk_link *l);
/* A whole frame with its header, into at least STORE_FRAME_MAX bytes, after
 * disk_link_peek() has named it.  Its bytes, and of an END its epoch. */
size_t disk_link_next(struct disk_link *l, uint8_t *buf, uint64_t *epoch);

/* A frame of the other node's store.  0; -EAGAIN: room() will come; other errors end in
 * down(). */
int disk_link_put(struct disk_link *l, unsigned int type, const uint8_t *payload,
		  size_t bytes);
/* STORE_FRAME_COPY */
void disk_link_copy(struct disk_link *l);

#endif
