/* SPDX-License-Identifier: GPL-2.0-or-later */
/* record_frame.c - see record_frame.h. */
#include "record_frame.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "util.h"
#include "wire.h"

int record_frames_init(struct record_frames *f, unsigned int records)
{
	memset(f, 0, sizeof(*f));
	f->own = malloc(record_frames_bound(records));
	f->columns = malloc(PAGE_PACK_RECORDS_BYTES);
	return f->own != NULL && f->columns != NULL ? 0 : -ENOMEM;
}

void record_frames_free(struct record_frames *f)
{
	page_packer_free(f->packer);
	free(f->columns);
	free(f->own);
}

static void begin_frame(struct record_frames *f)
{
	size_t cap = f->how.frame_max - WIRE_HEADER_BYTES;

	if (f->how.form == RECORDS_PACKED) {
		page_pack_begin(&f->w, f->columns, PAGE_PACK_RECORDS_BYTES, cap);
		return;
	}
	cap = min_u64(cap, RECORD_FRAME_BYTES);
	if (f->how.form == RECORDS_COLUMNS)
		page_writer_init_columns(&f->w, f->columns, PAGE_PACK_RECORDS_BYTES, cap);
	else
		page_writer_init(&f->w, f->out + f->bytes + WIRE_HEADER_BYTES, cap);
}

void record_frames_begin(struct record_frames *f, const struct record_how *how, uint8_t *out)
{
	f->how = *how;
	f->out = out != NULL ? out : f->own;
	f->bytes = f->pushed = f->plain_bytes = 0;
	if (how->form == RECORDS_PACKED && f->packer == NULL && page_packer_new(&f->packer) < 0)
		f->how.form = RECORDS_COLUMNS;
	begin_frame(f);
}

void record_frames_end(struct record_frames *f)
{
	uint8_t *frame = f->out + f->bytes;
	size_t bytes = page_writer_bytes(&f->w);

	if (bytes == 0)
		return;
	f->plain_bytes += WIRE_HEADER_BYTES + bytes;
	if (f->how.form != RECORDS_PLAIN)
		bytes = page_pack(f->how.form == RECORDS_PACKED ? f->packer : NULL,
				  frame + WIRE_HEADER_BYTES, &f->w);
	wire_put_header(frame, f->how.type, bytes);
	f->bytes += WIRE_HEADER_BYTES + bytes;
}

struct page_writer *record_frames_writer(struct record_frames *f)
{
	if (!page_writer_has_room(&f->w)) {
		record_frames_end(f);
		begin_frame(f);
	}
	return &f->w;
}

static int push_one(struct record_frames *f, struct conn *c)
{
	struct wire_header h;
	int rc = wire_get_header(f->own + f->pushed, &h);
	size_t room, bytes = WIRE_HEADER_BYTES + h.payload_bytes;
	uint8_t *frame;

	assert(rc == 0);
	frame = conn_reserve(c, bytes + RECORD_FRAME_SPARE, &room);
	if (frame == NULL)
		return -EAGAIN;
	memcpy(frame, f->own + f->pushed, bytes);
	conn_commit(c, bytes);
	f->pushed += bytes;
	return rc;
}

int record_frames_push(struct record_frames *f, struct conn *c, size_t *bytes)
{
	size_t before = f->pushed;
	int rc = 0;

	if (f->out != f->own && f->pushed < f->bytes) {
		conn_commit(c, f->bytes);
		f->pushed = f->bytes;
	}
	while (rc == 0 && f->pushed < f->bytes)
		rc = push_one(f, c);
	*bytes += f->pushed - before;
	return rc;
}

void record_frames_drop(struct record_frames *f)
{
	f->pushed = f->bytes;
}
