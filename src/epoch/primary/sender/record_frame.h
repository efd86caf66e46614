/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * record_frame.h - frames of page records, one behind the other: written straight into a
 * connection's queue where that has room for the worst case, else into memory of their own,
 * in which they wait.
 *
 *	record_frames_begin(f, &how, out)
 *	page_writer_add(record_frames_writer(f), ...) for each record
 *	record_frames_end(f)
 *	record_frames_push(f, conn, &bytes) until it says 0
 *
 * Between begin and end it may be in the hands of any one thread.
 */
#ifndef REMUS_RECORD_FRAME_H
#define REMUS_RECORD_FRAME_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "conn.h"
#include "page_pack.h"
#include "page_record.h"

/* Small enough that the first bytes are under way early, large enough that the
 * payload's own header does not count. */
#define RECORD_FRAME_BYTES ((size_t)128 << 10)
/* Frames leave so much of the connection's queue free for the small frames that
 * follow them: BEGIN and END, and what others send (TICKET, heartbeats). */
#define RECORD_FRAME_SPARE ((size_t)4 * WIRE_SMALL_MAX)
/* A frame of one record at most. */
#define RECORD_FRAME_MIN (WIRE_HEADER_BYTES + PAGE_WRITER_CAP_MIN)

enum record_form {
	RECORDS_PLAIN,	 /* version 1 */
	RECORDS_COLUMNS, /* version 3, as it is */
	RECORDS_PACKED,	 /* version 3 by zstd; without memory for that, as it is */
};

struct record_how {
	unsigned int type; /* of the frames */
	enum record_form form;
	size_t frame_max; /* bytes of each, at least RECORD_FRAME_MIN */
};

struct record_frames {
	struct record_how how;
	struct page_writer w;
	uint8_t *out;
	size_t bytes, pushed; /* of the whole frames there */
	size_t plain_bytes;   /* that they would have taken without packing */
	uint8_t *own, *columns;
	struct page_packer *packer; /* from the first packed frame on */
};

/* For so many records between begin and end.  0 or -ENOMEM; record_frames_free() in both cases. */
int record_frames_init(struct record_frames *f, unsigned int records);
void record_frames_free(struct record_frames *f);

/* What so many records take at most. */
static inline size_t record_frames_bound(unsigned int records)
{
	return (size_t)records * RECORD_FRAME_MIN;
}

/* Whatever was not pushed is given up.  `out`: what conn_reserve() gave, with room for the bound
 * and RECORD_FRAME_SPARE; then push must be the next call on that connection.  Or NULL. */
void record_frames_begin(struct record_frames *f, const struct record_how *how, uint8_t *out);
/* It has room for one more record, which must be added. */
struct page_writer *record_frames_writer(struct record_frames *f);
void record_frames_end(struct record_frames *f);

/* Queues the frames, and adds up their bytes.  0: none is left; -EAGAIN: the connection has no
 * room, and its room() comes. */
int record_frames_push(struct record_frames *f, struct conn *c, size_t *bytes);
/* What was not pushed is given up. */
void record_frames_drop(struct record_frames *f);

#endif
