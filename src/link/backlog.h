/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * backlog.h - how many bytes may wait for a link, when something urgent will follow them.
 *
 * Bytes wait until TCP sends them.  Those in flight do not count, so the length of the link does
 * not matter.  The limit is what the link sends in BACKLOG_NS.  A writer is held while more than
 * half of the limit waits, and the link is measured meanwhile:
 *
 *   bytes still wait   the link was busy all the time: the limit moves towards its rate
 *   none wait          the link may have stood idle: the limit doubles
 *
 * Pure: no clock, no socket.
 */
#ifndef REMUS_BACKLOG_H
#define REMUS_BACKLOG_H

#include <stdbool.h>
#include <stdint.h>

#define BACKLOG_NS UINT64_C(5000000)
#define BACKLOG_MIN_BYTES (UINT64_C(16) << 10)
#define BACKLOG_MAX_BYTES (UINT64_C(16) << 20)

struct backlog_sample {
	uint64_t now_ns;
	uint64_t given;	  /* bytes, ever */
	uint64_t waiting; /* of those */
};

struct backlog {
	uint64_t limit;
	struct backlog_sample last;
	bool held; /* since `last` */
};

void backlog_init(struct backlog *b);
/* The bytes that may be added even if the link has sent nothing since the last sample.  0: take a
 * new one. */
uint64_t backlog_allows(const struct backlog *b, uint64_t given);
/* The bytes that may be added now.  0: take the next sample after backlog_wait_ns(). */
uint64_t backlog_measure(struct backlog *b, const struct backlog_sample *s);
uint64_t backlog_wait_ns(const struct backlog *b);

#endif
