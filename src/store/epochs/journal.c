/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "journal.h"

#include <assert.h>
#include <endian.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "slot_label.h"
#include "xxh3_add.h"

#define MAGIC UINT64_C(0x316c6e6a736d6572) /* "remsjnl1" */
#define RING_START (2 * (uint64_t)JOURNAL_BLOCK)
#define FLUSHED UINT64_C(1)
#define UNBUFFERED_BYTES ((size_t)256 << 10) /* a write of its own is cheaper than a copy */

struct slot {
	uint64_t magic, count, ring_bytes, position, chain, epoch, sum;
};

struct frame {
	uint64_t epoch, flags, body_bytes, body_sum, chain;
};

struct record {
	uint32_t kind, disk;
	uint64_t offset, bytes;
};

/* A place between two frames; positions only grow, and wrap in the file. */
struct mark {
	uint64_t position, chain, epoch;
	uint64_t body_end; /* of the frame before it */
};

struct journal {
	struct store_file file;
	uint64_t ring_bytes, slot_count;
	struct mark tail;    /* as the slot on the disk says */
	struct mark walked;  /* handed out until here */
	struct mark durable;
	struct mark head;
	int failed; /* until journal_mend() */
	struct journal_label label;
	bool labelled, label_unstored;
	/* Positions, which may be a lap before 0: */
	int64_t erased, stale, aged; /* until here */
	int64_t older;		     /* the other slot's, which counts if the newer one is damaged */
	/* The epoch being written: */
	struct frame frame;
	uint64_t at; /* the end of its body so far */
	XXH3_state_t *sum;
	uint8_t *buf; /* CHUNK_BYTES */
	size_t buffered;
};

/* Frames share no block: a write that loses power harms none that is durable. */
static uint64_t next_block(uint64_t position)
{
	return (position + JOURNAL_BLOCK - 1) / JOURNAL_BLOCK * JOURNAL_BLOCK;
}

/* One piece of the ring, in one or two pieces of the file. */
static int ring_io(struct journal *j, uint64_t position, void *buf, size_t bytes,
		   bool write)
{
	uint8_t *p = buf;

	while (bytes > 0) {
		uint64_t at = position % j->ring_bytes;
		size_t n = j->ring_bytes - at < bytes ? j->ring_bytes - at : bytes;
		int rc = write ? store_file_write(&j->file, RING_START + at, p, n) :
				 store_file_read(&j->file, RING_START + at, p, n);

		if (rc != 0)
			return rc;
		position += n;
		p += n;
		bytes -= n;
	}
	return 0;
}

/* ---- the slots ---- */
static int write_slot(struct journal *j, const struct mark *tail)
{
	const struct slot_place place = { &j->file, j->slot_count + 1, sizeof(struct slot) };
	struct slot s = {
		.magic = htole64(MAGIC),
		.count = htole64(j->slot_count + 1),
		.ring_bytes = htole64(j->ring_bytes),
		.position = htole64(tail->position),
		.chain = htole64(tail->chain),
		.epoch = htole64(tail->epoch),
	};
	int rc;

	s.sum = htole64(XXH3_64bits(&s, offsetof(struct slot, sum)));
	rc = slot_label_write(&place, &s, &j->label, sizeof(j->label));
	if (rc != 0)
		return rc;
	rc = store_file_sync(&j->file);
	/* The error may be that of a frame, and journal_sync() would not get it again. */
	if (rc != 0 && j->durable.position != j->head.position &&
	    tail->position != j->head.position)
		j->failed = rc;
	if (rc == 0) {
		j->slot_count++;
		j->older = (int64_t)j->tail.position;
		j->tail = *tail;
		j->label_unstored = false;
	}
	return rc;
}

static bool is_zero(const struct slot *s)
{
	static const struct slot zero;

	return memcmp(s, &zero, sizeof(zero)) == 0;
}

/* Both slots are written before the first epoch.  So while slot 0, the second one, is
 * empty there is none, even where a loss of power has spoilt slot 1. */
static int format(struct journal *j, uint64_t seed)
{
	const struct mark start = { .chain = seed };
	int rc;

	j->slot_count = 0;
	rc = write_slot(j, &start);
	return rc == 0 ? write_slot(j, &start) : rc;
}

static uint64_t ring_of(uint64_t file_bytes)
{
	return (file_bytes - RING_START) / JOURNAL_BLOCK * JOURNAL_BLOCK;
}

/* The ring is shorter than the file where journal_grow() was not reached. */
static int read_slots(struct journal *j, uint64_t seed)
{
	const uint64_t longest = j->ring_bytes;
	bool found = false;

	for (unsigned int i = 0; i < 2; i++) {
		struct slot s;
		int rc = store_file_read(&j->file, (uint64_t)i * JOURNAL_BLOCK, &s,
					 sizeof(s));

		if (rc != 0)
			return rc;
		if (i == 0 && is_zero(&s))
			return format(j, seed);
		if (s.magic != htole64(MAGIC) ||
		    s.sum != htole64(XXH3_64bits(&s, offsetof(struct slot, sum))) ||
		    le64toh(s.ring_bytes) > longest ||
		    le64toh(s.ring_bytes) < ring_of(JOURNAL_BYTES_MIN) ||
		    le64toh(s.ring_bytes) % JOURNAL_BLOCK != 0 ||
		    (found && le64toh(s.count) < j->slot_count))
			continue;
		found = true;
		j->ring_bytes = le64toh(s.ring_bytes);
		j->slot_count = le64toh(s.count);
		j->tail = (struct mark){ le64toh(s.position), le64toh(s.chain),
					 le64toh(s.epoch), 0 };
	}
	return found ? 0 : -EUCLEAN;
}

/* ---- the label ---- */
static int read_label(struct journal *j)
{
	const struct slot_place place = { &j->file, j->slot_count, sizeof(struct slot) };
	int rc = slot_label_read(&place, &j->label, sizeof(j->label));

	j->labelled = rc == 1;
	return rc < 0 ? rc : 0;
}

const struct journal_label *journal_label(const struct journal *j)
{
	return j->labelled ? &j->label : NULL;
}

void journal_set_label(struct journal *j, const struct journal_label *l)
{
	j->label_unstored |= memcmp(&j->label, l, sizeof(*l)) != 0;
	j->label = *l;
	j->labelled = true;
}

bool journal_label_is_stored(const struct journal *j)
{
	return !j->label_unstored;
}

int journal_store_label(struct journal *j)
{
	if (!j->label_unstored)
		return 0;
	return j->failed != 0 ? j->failed : write_slot(j, &j->tail);
}

/* ---- reading frames ---- */
static uint64_t chain_of(uint64_t before, const struct frame *f)
{
	uint64_t v[5] = { htole64(before), f->epoch, f->flags, f->body_bytes,
			  f->body_sum };

	return XXH3_64bits(v, sizeof(v));
}

/* Does a frame begin at m?  1, and *next is behind it; 0 or -errno. */
static int read_head(struct journal *j, const struct mark *m, uint64_t room,
		     struct frame *f, struct mark *next)
{
	uint64_t end = m->position + sizeof(*f);
	int rc;

	*next = *m;
	if (room < sizeof(*f))
		return 0;
	rc = ring_io(j, m->position, f, sizeof(*f), false);
	if (rc != 0)
		return rc;
	if (le64toh(f->chain) != chain_of(m->chain, f) ||
	    le64toh(f->body_bytes) > room - sizeof(*f))
		return 0;
	end += le64toh(f->body_bytes);
	*next = (struct mark){ next_block(end), le64toh(f->chain), le64toh(f->epoch),
			       end };
	return 1;
}

/* The same, and is all of it there? */
static int check_frame(struct journal *j, const struct mark *m, uint64_t room,
		       struct mark *next)
{
	uint64_t at = m->position + sizeof(struct frame), left;
	struct frame f;
	int rc = read_head(j, m, room, &f, next);

	if (rc != 1)
		return rc;
	left = le64toh(f.body_bytes);
	XXH3_64bits_reset(j->sum);
	while (left > 0) {
		size_t n = left < CHUNK_BYTES ? left : CHUNK_BYTES;

		rc = ring_io(j, at, j->buf, n, false);
		if (rc != 0)
			return rc;
		xxh3_add(j->sum, j->buf, n);
		at += n;
		left -= n;
	}
	return XXH3_64bits_digest(j->sum) == le64toh(f.body_sum);
}

static int scan(struct journal *j)
{
	struct mark next = j->tail;
	int rc;

	j->walked = j->tail;
	do {
		j->head = next;
		rc = check_frame(j, &j->head,
				 j->ring_bytes - (next.position - j->tail.position),
				 &next);
	} while (rc == 1);
	j->durable = j->head;
	return rc;
}

static int64_t lap_before_head(const struct journal *j)
{
	return (int64_t)(j->head.position - j->ring_bytes);
}

int journal_open(struct journal **out, const struct store_file *f, uint64_t bytes,
		 uint64_t seed)
{
	struct journal *j = calloc(1, sizeof(*j));
	int rc = -ENOMEM;

	assert(bytes >= JOURNAL_BYTES_MIN);
	if (j == NULL)
		return rc;
	j->file = *f;
	j->ring_bytes = ring_of(bytes);
	j->sum = XXH3_createState();
	j->buf = malloc(CHUNK_BYTES);
	if (j->sum != NULL && j->buf != NULL)
		rc = store_file_sync(f);
	if (rc == 0)
		rc = read_slots(j, seed);
	if (rc == 0)
		rc = read_label(j);
	if (rc == 0)
		rc = scan(j);
	if (rc != 0) {
		journal_close(j);
		return rc;
	}
	j->erased = j->stale = j->older = lap_before_head(j);
	j->aged = (int64_t)j->tail.position;
	*out = j;
	return 0;
}

void journal_close(struct journal *j)
{
	if (j == NULL)
		return;
	XXH3_freeState(j->sum);
	free(j->buf);
	free(j);
}

/* Both, since either may be torn later.  After an error nobody knows which ring a restart would find. */
static int write_both_slots(struct journal *j)
{
	for (int i = 0; i < 2 && j->failed == 0; i++)
		j->failed = write_slot(j, &j->head);
	return j->failed;
}

int journal_grow(struct journal *j, uint64_t bytes)
{
	if (j->failed != 0)
		return j->failed;
	if (!journal_empty(j))
		return -EBUSY;
	j->ring_bytes = ring_of(bytes);
	j->erased = lap_before_head(j);
	return write_both_slots(j);
}

/* ---- erasing ---- */

/* An epoch that did not end has left data behind the head, which is a lap before it too. */
static void note_abandoned(struct journal *j)
{
	if (j->at > j->head.position)
		j->erased = lap_before_head(j);
	j->at = j->head.position;
}

int journal_age(struct journal *j)
{
	j->stale = j->aged;
	j->aged = (int64_t)j->tail.position;
	if (j->older >= j->stale)
		return 0;
	return j->failed != 0 ? j->failed : write_slot(j, &j->tail);
}

struct journal_range journal_stale(struct journal *j, uint64_t most)
{
	const int64_t end = MIN(j->stale, j->older);
	uint64_t at;

	note_abandoned(j);
	j->erased = MAX(j->erased, lap_before_head(j));
	if (j->failed != 0 || j->erased >= end)
		return (struct journal_range){};
	at = ((uint64_t)j->erased + j->ring_bytes) % j->ring_bytes;
	most = MIN(most, j->ring_bytes - at);
	return (struct journal_range){ RING_START + at, MIN(most, (uint64_t)(end - j->erased)) };
}

void journal_note_erased(struct journal *j, uint64_t bytes)
{
	j->erased += (int64_t)bytes;
}

int journal_sync_erased(struct journal *j, struct journal_range *unused)
{
	const int rc = j->failed != 0 ? j->failed : write_slot(j, &j->tail);

	*unused = (struct journal_range){ RING_START, journal_empty(j) ? j->ring_bytes : 0 };
	return rc;
}

/* ---- writing an epoch ---- */
int journal_begin(struct journal *j, uint64_t epoch, bool flushed)
{
	if (j->failed != 0)
		return j->failed;
	if (epoch <= j->head.epoch)
		return -EINVAL;
	note_abandoned(j);
	j->frame = (struct frame){
		.epoch = htole64(epoch),
		.flags = htole64(flushed ? FLUSHED : 0),
	};
	j->at = j->head.position + sizeof(struct frame);
	j->buffered = 0;
	XXH3_64bits_reset(j->sum);
	return 0;
}

static int write_body(struct journal *j, const void *data, size_t bytes)
{
	int rc;

	xxh3_add(j->sum, data, bytes);
	rc = ring_io(j, j->at, (void *)(uintptr_t)data, bytes, true);
	j->at += bytes;
	return rc;
}

static int write_out(struct journal *j)
{
	int rc = write_body(j, j->buf, j->buffered);

	j->buffered = 0;
	return rc;
}

static int append(struct journal *j, const void *data, size_t bytes)
{
	const uint8_t *p = data;
	int rc = 0;

	if (bytes >= UNBUFFERED_BYTES) {
		rc = write_out(j);
		return rc == 0 ? write_body(j, data, bytes) : rc;
	}
	while (rc == 0 && bytes > 0) {
		size_t n = CHUNK_BYTES - j->buffered;

		if (n > bytes)
			n = bytes;
		memcpy(j->buf + j->buffered, p, n);
		j->buffered += n;
		p += n;
		bytes -= n;
		if (j->buffered == CHUNK_BYTES)
			rc = write_out(j);
	}
	return rc;
}

int journal_add(struct journal *j, const struct run *r)
{
	struct record head = {
		.kind = htole32(r->kind),
		.disk = htole32(r->disk),
		.offset = htole64(r->offset),
		.bytes = htole64(r->bytes),
	};
	uint64_t used = j->at + j->buffered - j->tail.position;
	uint64_t data = r->kind == EXTENT_DATA ? r->bytes : 0;
	int rc;

	assert(r->kind != EXTENT_SPILLED);
	if (used + sizeof(head) > j->ring_bytes ||
	    data > j->ring_bytes - used - sizeof(head))
		return JOURNAL_FULL;
	rc = append(j, &head, sizeof(head));
	for (int i = 0; rc == 0 && data > 0 && i < r->iovs; i++)
		rc = append(j, r->iov[i].iov_base, r->iov[i].iov_len);
	return rc;
}

int journal_end(struct journal *j)
{
	uint64_t start = j->head.position;
	int rc = 0;

	if (j->at + j->buffered - j->tail.position > j->ring_bytes)
		return JOURNAL_FULL; /* not even for the frame of an empty epoch */
	if (j->buffered > 0)
		rc = write_out(j);
	if (rc != 0)
		return rc;
	j->frame.body_bytes = htole64(j->at - start - sizeof(struct frame));
	j->frame.body_sum = htole64(XXH3_64bits_digest(j->sum));
	j->frame.chain = htole64(chain_of(j->head.chain, &j->frame));
	rc = ring_io(j, start, &j->frame, sizeof(j->frame), true);
	if (rc == 0)
		j->head = (struct mark){ next_block(j->at), le64toh(j->frame.chain),
					 le64toh(j->frame.epoch), j->at };
	return rc;
}

int journal_sync(struct journal *j)
{
	if (j->failed == 0 && j->durable.position != j->head.position)
		j->failed = store_file_sync(&j->file);
	if (j->failed == 0)
		j->durable = j->head;
	return j->failed;
}

int journal_mend(struct journal *j, journal_write_fn *write, void *ctx)
{
	const struct mark end = j->head;
	int rc;

	if (j->failed == 0)
		return 0;
	j->failed = 0;
	if (journal_empty(j))
		return write_both_slots(j);
	j->head = j->durable;
	rc = write(ctx, j->durable.epoch, end.epoch);
	if (rc == 0)
		rc = j->head.epoch == end.epoch ? journal_sync(j) : -ENODATA;
	/* Its frames may be in the file, so the journal must never count as shorter than it was. */
	if (rc != 0)
		j->head = end;
	j->failed = rc;
	return rc;
}

/* ---- to the disks ---- */
/* What of a body is in j->buf: records are small, and reads are not. */
struct window {
	uint64_t at;
	size_t bytes;
};

/* 0, and *p is at these bytes, which are at most CHUNK_BYTES. */
static int look(struct journal *j, struct window *w, uint64_t at, size_t bytes,
		uint64_t end, uint8_t **p)
{
	int rc = 0;

	if (bytes > end - at)
		return -EBADMSG;
	if (at < w->at || at + bytes > w->at + w->bytes) {
		w->at = at;
		w->bytes = end - at < CHUNK_BYTES ? end - at : CHUNK_BYTES;
		rc = ring_io(j, at, j->buf, w->bytes, false);
	}
	*p = j->buf + (at - w->at);
	return rc;
}

static int hand_out(struct journal *j, uint64_t at, uint64_t end, run_fn *fn,
		    void *ctx)
{
	struct window w = { 0 };
	struct iovec iov;
	struct run r = { .iov = &iov, .iovs = 1 };
	int rc = 0;

	while (rc == 0 && at < end) {
		struct record head;
		uint64_t left;
		uint8_t *p;

		rc = look(j, &w, at, sizeof(head), end, &p);
		if (rc != 0)
			return rc;
		memcpy(&head, p, sizeof(head));
		at += sizeof(head);
		r.kind = (enum extent_kind)le32toh(head.kind);
		r.disk = le32toh(head.disk);
		r.offset = le64toh(head.offset);
		left = r.bytes = le64toh(head.bytes);
		if (r.kind != EXTENT_DATA && r.kind != EXTENT_ZERO && r.kind != EXTENT_TRIM)
			return -EBADMSG; /* it would be taken for a trim */
		if (r.kind != EXTENT_DATA)
			rc = fn(ctx, &r);
		while (rc == 0 && r.kind == EXTENT_DATA && left > 0) {
			r.bytes = iov.iov_len = left < CHUNK_BYTES ? left :
								     CHUNK_BYTES;
			rc = look(j, &w, at, r.bytes, end, &p);
			iov.iov_base = p;
			if (rc == 0)
				rc = fn(ctx, &r);
			at += r.bytes;
			r.offset += r.bytes;
			left -= r.bytes;
		}
	}
	return rc;
}

int journal_walk(struct journal *j, uint64_t until, run_fn *fn, void *ctx)
{
	struct mark m = j->tail, next;

	while (m.position != j->durable.position) {
		uint64_t room = j->durable.position - m.position;
		struct frame f;
		int rc = fn != NULL ? check_frame(j, &m, room, &next) :
				      read_head(j, &m, room, &f, &next);

		if (rc != 1)
			return rc < 0 ? rc : -EBADMSG;
		if (next.epoch > until)
			break;
		if (fn != NULL && (rc = hand_out(j, m.position + sizeof(f), next.body_end,
						 fn, ctx)) != 0)
			return rc;
		m = next;
	}
	j->walked = m;
	return 0;
}

int journal_release(struct journal *j)
{
	return j->walked.position == j->tail.position ? 0 :
							write_slot(j, &j->walked);
}

int journal_restart(struct journal *j, uint64_t epoch)
{
	return journal_empty(j) ? journal_forget(j, epoch) : -EBUSY;
}

int journal_forget(struct journal *j, uint64_t epoch)
{
	struct mark m = j->head;
	int rc;

	m.epoch = epoch;
	rc = write_slot(j, &m);
	if (rc == 0)
		j->head = j->durable = j->walked = m;
	return rc;
}

uint64_t journal_released(const struct journal *j)
{
	return j->tail.epoch;
}

uint64_t journal_epoch(const struct journal *j)
{
	return j->head.epoch;
}

uint64_t journal_durable(const struct journal *j)
{
	return j->durable.epoch;
}

bool journal_empty(const struct journal *j)
{
	return j->tail.position == j->head.position;
}

uint64_t journal_room(const struct journal *j)
{
	return j->ring_bytes - (j->head.position - j->tail.position);
}
