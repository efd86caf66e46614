/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "runs.h"

#include <errno.h>
#include <stdlib.h>

struct merge {
	const struct chunks *room;
	run_fn *fn;
	void *ctx;
	struct run run; /* bytes 0: none yet */
	struct iovec iov[RUN_IOVS_MAX];
	uint8_t *read; /* CHUNK_BYTES, when something was spilled */
};

static int hand_out(struct merge *m)
{
	int rc = m->run.bytes == 0 ? 0 : m->fn(m->ctx, &m->run);

	m->run.bytes = 0;
	return rc;
}

static bool goes_on(const struct merge *m, const struct extent *e)
{
	const struct run *r = &m->run;

	return r->bytes != 0 && r->offset + r->bytes == e->offset &&
	       r->kind == e->kind &&
	       (e->kind != EXTENT_DATA || r->iovs < RUN_IOVS_MAX);
}

static void append(struct merge *m, void *data, uint64_t bytes)
{
	struct iovec *last = m->run.iovs > 0 ? &m->iov[m->run.iovs - 1] : NULL;

	if (last != NULL && (uint8_t *)last->iov_base + last->iov_len == data)
		last->iov_len += bytes;
	else
		m->iov[m->run.iovs++] = (struct iovec){ .iov_base = data, .iov_len = bytes };
}

/* A run of its own: only one chunk's worth is read at a time. */
static int spilled(struct merge *m, const struct extent *e)
{
	int rc;

	if (m->read == NULL && (m->read = malloc(CHUNK_BYTES)) == NULL)
		return -ENOMEM;
	rc = chunks_read_spilled(m->room, e->at, m->read, e->bytes);
	if (rc != 0)
		return rc;
	m->run.kind = EXTENT_DATA;
	append(m, m->read, e->bytes);
	return hand_out(m);
}

static int add(void *ctx, const struct extent *e)
{
	struct merge *m = ctx;
	int rc;

	if (!goes_on(m, e)) {
		rc = hand_out(m);
		if (rc != 0)
			return rc;
		m->run.kind = e->kind;
		m->run.offset = e->offset;
		m->run.iovs = 0;
	}
	m->run.bytes += e->bytes;
	if (e->kind == EXTENT_SPILLED)
		return spilled(m, e);
	if (e->kind == EXTENT_DATA)
		append(m, e->data, e->bytes);
	return 0;
}

int runs_walk(const struct extents *x, const struct chunks *room,
	      unsigned int disk, run_fn *fn, void *ctx)
{
	struct merge m = { .room = room, .fn = fn, .ctx = ctx };
	int rc;

	m.run.disk = disk;
	m.run.iov = m.iov;
	rc = extents_walk(x, add, &m);
	if (rc == 0)
		rc = hand_out(&m);
	free(m.read);
	return rc;
}

struct ranges {
	unsigned int disk;
	run_fn *fn;
	void *ctx;
};

static int tell_range(void *ctx, const struct extent *e)
{
	const struct ranges *r = ctx;

	return r->fn(r->ctx, &(struct run){
		.disk = r->disk,
		.kind = e->kind == EXTENT_SPILLED ? EXTENT_DATA : e->kind,
		.offset = e->offset,
		.bytes = e->bytes,
	});
}

int runs_walk_ranges(const struct extents *x, unsigned int disk, run_fn *fn, void *ctx)
{
	struct ranges r = { disk, fn, ctx };

	return extents_walk(x, tell_range, &r);
}
