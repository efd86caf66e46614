/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "undo.h"

#include <endian.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "util.h"
#include "xxh3_add.h"

constexpr uint64_t MAGIC = 0x316f646e75736d72; /* "rmsundo1" */
constexpr size_t ENTRIES_MAX = 156;
constexpr size_t PIECE_BYTES = (size_t)1 << 20;
constexpr size_t QUEUE_BYTES = (size_t)16 << 20;
constexpr size_t QUEUE_RUNS = 4096;

struct entry {
	uint32_t disk, is_zero;
	uint64_t offset, bytes;
};

struct head {
	uint64_t chain, magic, id[2], entries, data_bytes, data_sum;
	uint8_t older[DISK_SUMMARY_BYTES_MAX];
	struct entry entry[ENTRIES_MAX];
	uint8_t unused[16];
};
static_assert(sizeof(struct head) == UNDO_BLOCK);

/* Between two batches. */
struct position {
	uint64_t at, chain;
};

struct queue {
	size_t runs;
	uint64_t bytes; /* of zeroes too, which bounds the time of a flush */
	struct run run[QUEUE_RUNS];
	struct iovec iov[QUEUE_RUNS];
	uint8_t data[QUEUE_BYTES];
};

struct undo {
	struct undo_config config;
	bool exists;
	struct disk_summary older;
	struct undo_copy copy;
	struct position end; /* of what is durable */
	XXH3_state_t *sum;
	uint8_t *piece; /* PIECE_BYTES */

	/* From undo_begin() on: */
	struct todo *saved[HELD_DISKS_MAX];
	struct queue *queue;
	/* The batch at `end`.  Its last `buffered` bytes are in `piece` only. */
	struct entry entry[ENTRIES_MAX];
	size_t entries, buffered;
	uint64_t data_bytes;
};

static uint64_t chain_of(const struct head *h, uint64_t previous)
{
	return XXH3_64bits_withSeed(&h->magic, sizeof(*h) - sizeof(h->chain), previous);
}

static struct position after(struct position p, const struct head *h)
{
	const uint64_t blocks = 1 + (le64toh(h->data_bytes) + UNDO_BLOCK - 1) / UNDO_BLOCK;

	return (struct position){ p.at + blocks * UNDO_BLOCK, le64toh(h->chain) };
}

/* ---- reading ---- */

/* 1: a batch begins here; 0: the log has ended. */
static int read_head(const struct undo *u, struct position p, struct head *h)
{
	const uint64_t bytes = u->config.file_bytes;
	int rc;

	if (p.at + UNDO_BLOCK > bytes)
		return 0;
	rc = store_file_read(&u->config.file, p.at, h, sizeof(*h));
	if (rc != 0)
		return rc;
	return le64toh(h->magic) == MAGIC && le64toh(h->chain) == chain_of(h, p.chain) &&
	       le64toh(h->entries) <= ENTRIES_MAX &&
	       le64toh(h->data_bytes) <= bytes - p.at - UNDO_BLOCK;
}

/* *at: of the entry's data, and afterwards of the next one's. */
static int hand_out_data(struct undo *u, struct run r, uint64_t *at, run_fn *write, void *ctx)
{
	struct iovec iov = { .iov_base = u->piece };
	int rc = 0;

	r.iov = &iov;
	r.iovs = 1;
	for (uint64_t left = r.bytes; rc == 0 && left > 0; left -= r.bytes) {
		r.bytes = iov.iov_len = min_u64(left, PIECE_BYTES);
		rc = store_file_read(&u->config.file, *at, u->piece, r.bytes);
		if (rc != 0)
			break;
		xxh3_add(u->sum, u->piece, r.bytes);
		rc = write(ctx, &r);
		r.offset += r.bytes;
		*at += r.bytes;
	}
	return rc;
}

static int hand_out(struct undo *u, uint64_t at, const struct head *h, bool data, run_fn *write,
		    void *ctx)
{
	int rc = 0;

	XXH3_64bits_reset(u->sum);
	at += UNDO_BLOCK;
	for (const struct entry *e = h->entry; rc == 0 && e < h->entry + le64toh(h->entries); e++) {
		const struct run r = { .disk = le32toh(e->disk),
				       .kind = e->is_zero != 0 ? EXTENT_TRIM : EXTENT_DATA,
				       .offset = le64toh(e->offset),
				       .bytes = le64toh(e->bytes) };

		if (data && r.kind == EXTENT_DATA)
			rc = hand_out_data(u, r, &at, write, ctx);
		else
			rc = write(ctx, &r);
	}
	if (rc == 0 && data && XXH3_64bits_digest(u->sum) != le64toh(h->data_sum))
		return -EBADMSG;
	return rc;
}

static int find_batches(const struct undo *u, struct position **batch, size_t *n)
{
	struct head h;

	for (struct position p = {}; p.at < u->end.at; p = after(p, &h)) {
		const int rc = read_head(u, p, &h);

		if (rc != 1)
			return rc == 0 ? -EBADMSG : rc;
		if (*n % 1024 == 0) {
			struct position *more = reallocarray(*batch, *n + 1024, sizeof(**batch));

			if (more == nullptr)
				return -ENOMEM;
			*batch = more;
		}
		(*batch)[(*n)++] = p;
	}
	return 0;
}

/* From the last batch to the first, which has the oldest data of a block that was saved twice. */
static int walk(struct undo *u, bool data, run_fn *write, void *ctx)
{
	struct position *batch = nullptr;
	struct head h;
	size_t n = 0;
	int rc = find_batches(u, &batch, &n);

	while (rc == 0 && n-- > 0) {
		rc = read_head(u, batch[n], &h);
		if (rc == 1)
			rc = hand_out(u, batch[n].at, &h, data, write, ctx);
		else if (rc == 0)
			rc = -EBADMSG;
	}
	free(batch);
	return rc;
}

static int ignore(void *, const struct run *)
{
	return 0;
}

static void take_head(struct undo *u, const struct head *h)
{
	u->exists = disk_summary_get(h->older, sizeof(h->older), &u->older) == 0;
	u->copy.previous_id = le64toh(h->id[0]);
	u->copy.id = le64toh(h->id[1]);
	u->end = after(u->end, h);
}

static int scan(struct undo *u)
{
	struct head h, next;
	int rc = read_head(u, u->end, &h);

	if (rc != 1)
		return rc;
	while ((rc = read_head(u, after(u->end, &h), &next)) == 1) {
		take_head(u, &h);
		h = next;
	}
	if (rc == 0)
		rc = hand_out(u, u->end.at, &h, true, ignore, nullptr);
	if (rc == 0)
		take_head(u, &h);
	return rc == -EBADMSG ? 0 : rc; /* torn, so none of its units was overwritten */
}

/* ---- life ---- */

static void end_copy(struct undo *u)
{
	for (unsigned int i = 0; i < HELD_DISKS_MAX; i++) {
		todo_free(u->saved[i]);
		u->saved[i] = nullptr;
	}
	free(u->queue);
	u->queue = nullptr;
	u->entries = u->buffered = u->data_bytes = 0;
}

int undo_open(struct undo **out, const struct undo_config *c)
{
	struct undo *u = calloc(1, sizeof(*u));
	int rc = -ENOMEM;

	if (u == nullptr)
		return rc;
	u->config = *c;
	u->sum = XXH3_createState();
	u->piece = malloc(PIECE_BYTES);
	if (u->sum != nullptr && u->piece != nullptr)
		rc = store_file_sync(&c->file);
	if (rc == 0)
		rc = scan(u);
	if (rc == 0)
		*out = u;
	else
		undo_close(u);
	return rc;
}

void undo_close(struct undo *u)
{
	if (u == nullptr)
		return;
	end_copy(u);
	XXH3_freeState(u->sum);
	free(u->piece);
	free(u);
}

const struct disk_summary *undo_older(const struct undo *u)
{
	return u->exists ? &u->older : nullptr;
}

bool undo_is_of(const struct undo *u, uint64_t pair_id)
{
	return pair_id == u->copy.id || pair_id == u->copy.previous_id;
}

uint64_t undo_bytes(const struct undo *u)
{
	return u->exists ? u->end.at + UNDO_BLOCK + u->data_bytes : 0;
}

static int forget_log(struct undo *u)
{
	static const struct head none;
	int rc = 0;

	if (u->exists && u->config.file_bytes > 0) {
		rc = store_file_write(&u->config.file, 0, &none, sizeof(none));
		if (rc == 0)
			rc = store_file_sync(&u->config.file);
	}
	if (rc == 0)
		u->exists = false;
	return rc;
}

int undo_end(struct undo *u)
{
	end_copy(u);
	return forget_log(u);
}

void undo_note_cut(struct undo *u)
{
	u->config.file_bytes = UNDO_BLOCK;
}

/* ---- writing ---- */

static int put(struct undo *u, uint64_t at, const void *data, size_t bytes)
{
	const int rc = u->config.ops->reserve(u->config.ctx, at + bytes);

	if (rc != 0)
		return rc;
	u->config.file_bytes = max_u64(u->config.file_bytes, at + bytes);
	return store_file_write(&u->config.file, at, data, bytes);
}

static int write_piece(struct undo *u)
{
	const size_t bytes = u->buffered;

	u->buffered = 0;
	xxh3_add(u->sum, u->piece, bytes);
	return bytes == 0 ? 0 : put(u, undo_bytes(u) - bytes, u->piece, bytes);
}

static int commit(struct undo *u)
{
	struct head h = { .magic = htole64(MAGIC),
			  .id = { htole64(u->copy.previous_id), htole64(u->copy.id) },
			  .entries = htole64(u->entries),
			  .data_bytes = htole64(u->data_bytes) };
	int rc = write_piece(u);

	if (rc != 0)
		return rc;
	h.data_sum = htole64(XXH3_64bits_digest(u->sum));
	disk_summary_put_all(h.older, &u->older);
	for (size_t i = 0; i < u->entries; i++)
		h.entry[i] =
			(struct entry){ htole32(u->entry[i].disk), htole32(u->entry[i].is_zero),
					htole64(u->entry[i].offset), htole64(u->entry[i].bytes) };
	h.chain = htole64(chain_of(&h, u->end.chain));
	rc = put(u, u->end.at, &h, sizeof(h));
	if (rc == 0)
		rc = store_file_sync(&u->config.file);
	if (rc != 0)
		return rc;
	u->end = after(u->end, &h);
	u->entries = u->data_bytes = 0;
	XXH3_64bits_reset(u->sum);
	return 0;
}

/* The queue stays, for undo_flush(). */
static int give_up(struct undo *u, int cause)
{
	const int rc = forget_log(u);

	if (rc == 0)
		u->config.ops->given_up(u->config.ctx, cause);
	return rc;
}

/* Only whole units count. */
static void note_saved(const struct undo *u, unsigned int disk, uint64_t offset, uint64_t bytes)
{
	const uint64_t unit = u->config.unit_bytes, from = (offset + unit - 1) / unit * unit;
	uint64_t to = offset + bytes;

	if (disk >= HELD_DISKS_MAX || to > u->copy.disk_bytes[disk])
		return;
	if (to < u->copy.disk_bytes[disk])
		to -= to % unit;
	if (from < to)
		todo_mark(u->saved[disk], from, to - from);
}

static int mark_saved(void *ctx, const struct run *r)
{
	note_saved(ctx, r->disk, r->offset, r->bytes);
	return 0;
}

static int prepare(struct undo *u)
{
	int rc;

	u->queue = malloc(sizeof(*u->queue));
	if (u->queue == nullptr)
		return -ENOMEM;
	u->queue->runs = u->queue->bytes = 0;
	for (unsigned int i = 0; i < HELD_DISKS_MAX; i++) {
		u->saved[i] = todo_new(u->copy.disk_bytes[i], u->config.unit_bytes);
		if (u->saved[i] == nullptr)
			return -ENOMEM;
	}
	rc = walk(u, false, mark_saved, u);
	XXH3_64bits_reset(u->sum);
	return rc == 0 ? commit(u) : rc;
}

int undo_begin(struct undo *u, const struct undo_copy *copy, const struct disk_summary *older)
{
	int rc;

	end_copy(u);
	u->copy = *copy;
	if (older != nullptr) {
		u->older = *older;
		u->end = (struct position){};
		u->exists = true;
	}
	rc = u->exists ? prepare(u) : 0;
	return rc == 0 ? 0 : give_up(u, rc);
}

/* The entry's data, if any, follow what is buffered. */
static void add_entry(struct undo *u, struct entry e)
{
	struct entry *last = u->entries > 0 ? &u->entry[u->entries - 1] : nullptr;

	if (last != nullptr && last->disk == e.disk && last->is_zero == e.is_zero &&
	    last->offset + last->bytes == e.offset)
		last->bytes += e.bytes;
	else
		u->entry[u->entries++] = e;
	if (e.is_zero == 0) {
		u->buffered += e.bytes;
		u->data_bytes += e.bytes;
	}
	note_saved(u, e.disk, e.offset, e.bytes);
}

/* `old` has the unit.  The block begins so far into it. */
static bool changes_block(const struct run *r, const struct entry *unit, const uint8_t *old,
			  uint64_t block)
{
	const uint64_t from = max_u64(r->offset, unit->offset + block);
	const uint64_t to = min_u64(r->offset + r->bytes,
				    unit->offset + min_u64(block + UNDO_BLOCK, unit->bytes));

	if (from >= to)
		return false;
	old += from - unit->offset;
	if (r->kind != EXTENT_DATA)
		return !is_all_zero(old, to - from);
	return memcmp((const uint8_t *)r->iov->iov_base + (from - r->offset), old, to - from) != 0;
}

/* Leaves out the blocks at either end that stay as they are, in the entry and in `old`.  A resync copies
 * whole regions, of which the guest has mostly written a small part.  Zeroes cost nothing. */
static void narrow(const struct run *r, struct entry *e, uint8_t *old)
{
	uint64_t from = 0, to = (e->bytes + UNDO_BLOCK - 1) / UNDO_BLOCK * UNDO_BLOCK;

	while (from < to && !changes_block(r, e, old, from))
		from += UNDO_BLOCK;
	while (from < to && !changes_block(r, e, old, to - UNDO_BLOCK))
		to -= UNDO_BLOCK;
	if (from == to) {
		e->bytes = 0;
	} else if (e->is_zero == 0) {
		e->offset += from;
		e->bytes = min_u64(to, e->bytes) - from;
		memmove(old, old + from, e->bytes);
	}
}

static int keep_unit(struct undo *u, const struct run *r, uint64_t at)
{
	const struct undo_config *c = &u->config;
	struct entry e = { .disk = r->disk,
			   .offset = at,
			   .bytes = min_u64(c->unit_bytes, u->copy.disk_bytes[r->disk] - at) };
	int rc = 0;

	if (u->entries == ENTRIES_MAX)
		rc = commit(u);
	else if (u->buffered + e.bytes > PIECE_BYTES)
		rc = write_piece(u);
	if (rc == 0)
		rc = c->ops->read(c->ctx, r->disk, at, u->piece + u->buffered, e.bytes);
	if (rc != 0)
		return rc;
	e.is_zero = is_all_zero(u->piece + u->buffered, e.bytes);
	narrow(r, &e, u->piece + u->buffered);
	if (e.bytes > 0)
		add_entry(u, e);
	return 0;
}

static int keep(struct undo *u, const struct run *r)
{
	const struct undo_config *c = &u->config;
	const uint64_t end = r->offset + r->bytes;
	uint64_t at = r->offset / c->unit_bytes * c->unit_bytes;
	int rc = 0;

	while (rc == 0 && at < end) {
		uint64_t hole = 0;

		if (r->kind != EXTENT_DATA) /* zeroes over zeroes need no read */
			hole = c->ops->hole(c->ctx, r->disk, at, end - at) / c->unit_bytes;
		if (hole == 0 && !todo_has(u->saved[r->disk], at))
			rc = keep_unit(u, r, at);
		at += max_u64(hole, 1) * c->unit_bytes;
	}
	return rc;
}

static void enqueue(struct queue *q, const struct run *r)
{
	q->run[q->runs] = *r;
	if (r->kind == EXTENT_DATA) {
		q->iov[q->runs].iov_base = memcpy(q->data + q->bytes, r->iov->iov_base, r->bytes);
		q->iov[q->runs].iov_len = r->bytes;
		q->run[q->runs].iov = &q->iov[q->runs];
	}
	q->runs++;
	q->bytes += r->bytes;
}

int undo_flush(struct undo *u, run_fn *write, void *ctx)
{
	struct queue *q = u->queue;
	int rc = u->exists && u->entries > 0 ? commit(u) : 0;

	if (rc != 0)
		rc = give_up(u, rc);
	if (q == nullptr)
		return rc;
	for (size_t i = 0; rc == 0 && i < q->runs; i++)
		rc = write(ctx, &q->run[i]);
	q->runs = q->bytes = 0;
	return rc;
}

int undo_write(struct undo *u, const struct run *r, run_fn *write, void *ctx)
{
	struct queue *q = u->queue;
	int rc = u->exists && r->bytes > 0 ? keep(u, r) : 0;

	if (rc != 0)
		rc = give_up(u, rc);
	if (rc == 0 && u->exists && u->entries > 0 && q->runs < QUEUE_RUNS &&
	    q->bytes + r->bytes <= QUEUE_BYTES) {
		enqueue(q, r);
		return 0;
	}
	if (rc == 0)
		rc = undo_flush(u, write, ctx);
	return rc == 0 ? write(ctx, r) : rc;
}

int undo_write_back(struct undo *u, bool data, run_fn *write, void *ctx)
{
	end_copy(u);
	return walk(u, data, write, ctx);
}
