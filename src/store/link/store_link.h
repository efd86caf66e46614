/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * store_link.h - the store's part in a connection between the nodes, as store_frames.h
 * has it: copies, and epochs as they are sealed.
 *
 * A link ends with its connection, with the next one, and with `through`, `takeover` and
 * `discard`, after which nothing of it touches the store.
 */
#ifndef REMUS_STORE_LINK_H
#define REMUS_STORE_LINK_H

#include "store.h"
#include "store_frames.h"

/* Serves one connection (SOCK_SEQPACKET) until it ends, and closes it.  A former one is
 * ended first. */
void store_link_run(struct store *s, int fd);

/* ---- for the files of the store ---- */
struct link;

struct link {
	struct store *store;
	int fd;
	bool places; /* STORE_PEER_PLACES */
	uint64_t sync_failures; /* store_sync_failures() when it began */
	bool takes;  /* this node is the backup */
	uint64_t number; /* no other link has it; 0 until the first message */
	uint8_t *in; /* STORE_FRAME_MAX + 1 */
	/* A frame that came while another one waited for room.  0 to go on. */
	int (*hear)(void *ctx, const struct store_frame *f);
	void *ctx;
	char why[STORE_FRAME_TEXT_MAX + 1]; /* FAILED */
};

void link_shut(struct link *l); /* from any thread, while it is the store's */
/* Waits for a frame: 1; for news of the store: 0.  Neither for longer than `ms` (-1: for
 * ever): 0.  -ECONNRESET: the link has ended; -EBADMSG: no frame. */
int link_wait(struct link *l, int ms, struct store_frame *f);
/* 0, -ECONNRESET, or what hear() returned. */
int link_put(struct link *l, const uint8_t *frame, size_t bytes);
int link_put_number(struct link *l, unsigned int type, uint64_t n);
/* Says why there will be no more; returns rc, or -EPROTO if that is 0. */
int link_fail(struct link *l, int rc, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));
/* What a link has told the other store of the epoch on our disks. */
struct link_told {
	uint64_t epoch, at_ms;
	bool waits; /* a newer one is to be told */
};

/* Sends SETTLED if this epoch is news, and the last one was told long enough ago. */
int link_tell_settled(struct link *l, struct link_told *told, uint64_t epoch);
/* For link_wait(). */
int link_told_wait_ms(const struct link *l, const struct link_told *told);
/* The first message decides: store_link_send.c or store_link_take.c.  They return when
 * the link has ended. */
int link_send(struct link *l, uint64_t memory);
int link_take(struct link *l, uint64_t memory);

#endif
