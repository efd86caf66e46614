/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * store_link_take.c - the backup's part in a link:
 *
 *	its epoch, ids and marks ─▶ a copy, by way of the undo log ─▶ the first epoch ─┐
 *	                       └──────────────────────────────────────────────────────┴▶
 *	each epoch: held here, sealed by its DISK_END, then like the guest's own (store.h)
 *
 * Of what was held without a DISK_END nothing stays.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "disk_zero.h"
#include "link_source.h"
#include "pairing.h"
#include "records.h"
#include "store_blocks.h"
#include "store_faults.h"
#include "store_formers.h"
#include "store_link.h"
#include "store_priv.h"
#include "store_shared.h"
#include "store_undo.h"
#include "store_words.h"

#define ENDS_MAX 64u
#define DONE_MAX 1024u

struct range {
	unsigned int disk;
	uint64_t offset, bytes;
};

struct taking {
	struct link *link;
	struct store *store;
	struct records_in in;
	bool whole; /* epochs can follow */
	bool first; /* of shared disks: the first epoch of this link is awaited */
	bool copy;  /* BASE has come */
	uint64_t base; /* with this id */
	/* Epochs that are not in the journal yet, oldest first. */
	uint64_t ends[ENDS_MAX];
	size_t nends;
	struct link_told told;
	/* Copied, and perhaps not durable: */
	struct range done[DONE_MAX];
	size_t ndone;
	uint64_t done_bytes;
	struct former_coming former;
	struct link_source source;
	struct block_reader *blocks;
	struct hash_follower hashed;
};

/* ---- the beginning ---- */
/* Of shared disks nothing is written here.  Until the first epoch has come, the guest may
 * have to go on from the one whose memory is here, if what the disks lack of it is. */
static int keep_what_is_held(struct store *s, uint64_t memory)
{
	int rc;

	s->epochs.exact = s->epochs.exact && s->epochs.mode == STORE_BACKUP && memory != 0 &&
			  memory >= s->epochs.at.committed && memory <= s->epochs.at.epoch;
	if (s->epochs.exact && memory > s->epochs.at.settled)
		held_commit(s->epochs.held, memory);
	rc = held_discard(s->epochs.held);
	if (rc < 0)
		return rc;
	if (!s->epochs.exact)
		held_forget(s->epochs.held);
	else
		s->epochs.at.epoch = s->epochs.at.committed = s->epochs.at.journalled = memory;
	held_restart(s->epochs.held, s->epochs.at.epoch);
	return 0;
}

/* The epoch that the guest could go on from here, if it is one of ours. */
static int become_backup(struct taking *t, uint64_t memory)
{
	struct store *s = t->store;
	char why[STORE_FAULT_TEXT_BYTES];
	uint64_t epoch = s->epochs.at.committed;
	int rc = 0;

	if (s->epochs.mode == STORE_HELD && held_uncommitted(s->epochs.held))
		return link_fail(t->link, 0,
				 "the guest's writes are held here, and were not acknowledged: "
				 "request discard or through first");
	if (s->config.shared) {
		rc = keep_what_is_held(s, memory);
		if (rc == 0)
			s->epochs.mode = STORE_BACKUP;
		s->epochs.first = s->epochs.heard = 0;
		held_valve(s->epochs.held, true);
		return rc;
	}
	if (memory > epoch && memory <= s->epochs.at.epoch)
		epoch = memory;
	rc = s->accepting.foreign ? 0 : store_go_back(s, epoch);
	if (rc != 0)
		return link_fail(t->link, rc,
				 "the disks cannot be brought to epoch %" PRIu64 ": %s",
				 epoch, store_fault_text(s, rc, why));
	s->epochs.mode = STORE_BACKUP;
	s->epochs.first = s->epochs.heard = 0;
	held_valve(s->epochs.held, true); /* its bounds are kept by make_room() */
	t->told.epoch = s->epochs.at.settled;
	pairing_resume(s->disks.backing, &s->disks.pair);
	return 0;
}

/* Of disks that another program has changed, neither epoch nor maps say anything. */
static void tell_what_we_have(const struct store *s, bool tainted, struct word *w)
{
	*w = (struct word){
		.what = WORD_HAVE,
		.disk = s->config.disks,
		.detail = s->config.shared,
		.number = s->disks.pair.whole && s->epochs.exact && !tainted ?
				  s->epochs.at.settled :
				  0,
		.id = tainted ? 0 : s->disks.pair.id,
		.offered = tainted ? 0 : s->disks.pair.offered,
	};
	for (unsigned int i = 0; i < s->config.disks; i++)
		w->disk_bytes[i] = s->sizes.capacity[i];
}

/* `disks` is only held while rows are collected. */
static int tell_marks(struct taking *t, unsigned int disk, uint8_t *frame)
{
	struct store *s = t->store;
	struct word w = { .what = WORD_MARKS, .disk = disk,
			  .detail = (unsigned int)__builtin_ctzll(s->region_bytes) };
	uint64_t offset, bytes, at = 0;
	int rc = 0;

	do {
		w.nrows = 0;
		pthread_mutex_lock(&s->disks.lock);
		while (w.nrows < WORD_ROWS_MAX &&
		       changes_next(backing_changes(s->disks.backing, disk), at, &offset, &bytes)) {
			word_put_row(frame, w.nrows++, offset, bytes, w.detail);
			at = offset + bytes;
		}
		pthread_mutex_unlock(&s->disks.lock);
		if (w.nrows > 0)
			rc = link_put(t->link, frame,
				      word_put(frame, STORE_FRAME_STATE, &w));
	} while (rc == 0 && w.nrows == WORD_ROWS_MAX);
	return rc;
}

/* Where somebody has enlarged a disk, or made it smaller, since it was opened: no guest uses
 * it here, and remusd starts another store, which takes it as it is. */
static void look_at_sizes(const struct store *s)
{
	for (unsigned int i = 0; i < s->config.disks; i++) {
		struct disk_file now = s->disk[i];

		if (disk_file_measure(&now) != 0 || now.bytes == s->sizes.capacity[i])
			continue;
		s->config.say("a disk's size has changed: the store restarts");
		_exit(EXIT_FAILURE); /* nbdkit would wait for the emulator that is connected */
	}
}

static int begin(struct taking *t, uint64_t memory)
{
	struct store *s = t->store;
	uint8_t *frame = malloc(STORE_FRAME_MAX);
	struct word w;
	int rc = frame == NULL ? -ENOMEM : 0;

	pthread_mutex_lock(&s->disks.lock);
	pthread_rwlock_wrlock(&s->epochs.lock);
	if (rc == 0)
		rc = s->epochs.link == t->link ? become_backup(t, memory) : -ECONNRESET;
	if (rc == 0)
		store_faults_backup(s);
	tell_what_we_have(s, store_is_tainted(s), &w);
	t->first = s->config.shared;
	t->whole = s->config.shared || w.number != 0;
	pthread_rwlock_unlock(&s->epochs.lock);
	pthread_mutex_unlock(&s->disks.lock);
	if (rc == 0)
		rc = source_tell(t->link, frame);
	if (rc == 0)
		rc = link_put(t->link, frame, word_put(frame, STORE_FRAME_STATE, &w));
	for (unsigned int i = 0; rc == 0 && i < s->config.disks; i++)
		rc = tell_marks(t, i, frame);
	w = (struct word){ .what = WORD_READY, .number = s->config.formers > 0 };
	if (rc == 0)
		rc = link_put(t->link, frame, word_put(frame, STORE_FRAME_STATE, &w));
	free(frame);
	return rc;
}

/* ---- a copy ---- */
static int put_word(struct taking *t, enum word_what what, uint64_t number)
{
	uint8_t frame[STORE_FRAME_HEADER_BYTES + WORD_HEAD_BYTES];
	const struct word w = { .what = what, .number = number };

	return link_put(t->link, frame, word_put(frame, STORE_FRAME_STATE, &w));
}

/* `disks` and `epochs` are held for what is done to the disks, unless the link is over. */
static bool enter(struct taking *t)
{
	struct store *s = t->store;

	pthread_mutex_lock(&s->disks.lock);
	pthread_rwlock_rdlock(&s->epochs.lock);
	if (s->epochs.link == t->link)
		return true;
	pthread_rwlock_unlock(&s->epochs.lock);
	pthread_mutex_unlock(&s->disks.lock);
	return false;
}

static void leave(struct taking *t)
{
	pthread_rwlock_unlock(&t->store->epochs.lock);
	pthread_mutex_unlock(&t->store->disks.lock);
}

/* Within enter(). */
static int overwrite(void *ctx, const struct run *r)
{
	struct taking *t = ctx;
	const int rc = backing_through(t->store->disks.backing, r);

	if (rc != 0)
		return link_fail(t->link, rc, "disk %s cannot be written: %s",
				 t->store->config.disk[r->disk].name, strerror(-rc));
	hashes_follow(store_hashes(t->store), &t->hashed, r);
	return 0;
}

static int copy_write(struct taking *t, const struct run *r)
{
	int rc;

	if (!enter(t))
		return -ECONNRESET;
	rc = undo_write(t->store->disks.undo, r, overwrite, t);
	leave(t);
	return rc;
}

static int write_queued(struct taking *t)
{
	int rc;

	if (!enter(t))
		return -ECONNRESET;
	rc = undo_flush(t->store->disks.undo, overwrite, t);
	leave(t);
	return rc;
}

static int make_durable(struct taking *t)
{
	const int rc = write_queued(t);

	return rc == 0 ? link_flush(t->link) : rc;
}

static int take_marks(struct taking *t, const struct word *w)
{
	struct store *s = t->store;
	int rc;

	if (w->disk >= s->config.disks)
		return -EBADMSG;
	if (!enter(t))
		return -ECONNRESET;
	rc = word_mark(w, s->disk[w->disk].bytes, backing_changes(s->disks.backing, w->disk));
	leave(t);
	return rc;
}

static int take_former(struct taking *t, const struct word *w)
{
	int rc;

	if (!t->whole)
		return -EBADMSG;
	if (!enter(t))
		return -ECONNRESET;
	rc = store_formers_take(t->store, &t->former, w);
	leave(t);
	return rc;
}

static int take_base(struct taking *t, uint64_t id)
{
	struct store *s = t->store;
	int rc = -ECONNRESET;

	if (id == 0 || t->nends > 0)
		return -EBADMSG;
	if (t->copy && id == t->base) { /* repeated: all before it is written */
		rc = write_queued(t);
		return rc == 0 ? put_word(t, WORD_BASED, id) : rc;
	}
	t->base = id;
	pthread_mutex_lock(&s->accepting.lock);
	if (enter(t)) {
		rc = source_adopt(t->link, &t->source, id);
		s->epochs.whole = s->disks.pair.whole;
		leave(t);
	}
	pthread_mutex_unlock(&s->accepting.lock);
	if (rc != 0)
		return rc;
	t->copy = true;
	t->whole = false;
	return put_word(t, WORD_BASED, id);
}

static int take_word(struct taking *t, const struct store_frame *f)
{
	struct word w;
	int rc = t->store->config.shared ? -EBADMSG : /* there is nothing to copy */
		 word_get(f->payload, f->payload_bytes, &w);

	if (rc == 0 && w.what == WORD_MARKS)
		return take_marks(t, &w);
	if (rc == 0 && (w.what == WORD_FORMER_MARKS || w.what == WORD_FORMER))
		return take_former(t, &w);
	if (rc == 0 && (w.what == WORD_SUMMARY || w.what == WORD_SIZES))
		return source_offered(t->link, &t->source, &w);
	return rc == 0 && w.what == WORD_BASE ? take_base(t, w.number) : -EBADMSG;
}

/* What was copied is durable, and need not be copied again after a cut. */
static int forget_done(struct taking *t)
{
	struct store *s = t->store;
	int rc = make_durable(t);

	if (rc != 0)
		return rc;
	if (!enter(t))
		return -ECONNRESET;
	for (size_t i = 0; i < t->ndone; i++)
		pairing_copied(s->disks.backing, t->done[i].disk, t->done[i].offset,
			       t->done[i].bytes);
	rc = backing_tidy(s->disks.backing);
	leave(t);
	t->ndone = 0;
	t->done_bytes = 0;
	return rc;
}

static int add_done(struct taking *t, const struct run *r)
{
	struct range *last = t->ndone > 0 ? &t->done[t->ndone - 1] : NULL;

	if (last != NULL && last->disk == r->disk &&
	    last->offset + last->bytes == r->offset)
		last->bytes += r->bytes;
	else
		t->done[t->ndone++] = (struct range){ r->disk, r->offset, r->bytes };
	t->done_bytes += r->bytes;
	return t->ndone == DONE_MAX ||
			       t->done_bytes >= t->store->config.memory_bytes ?
		       forget_done(t) :
		       0;
}

/* Copied zeroes take no room, also where the primary sends them as kind 2. */
static int copy_run(struct taking *t, const struct run *r)
{
	struct run slice = { .disk = r->disk, .kind = EXTENT_TRIM };
	int rc = 0;

	if ((unsigned int)r->kind == RECORD_DONE)
		return add_done(t, r);
	if (r->kind != EXTENT_TRIM && r->kind != EXTENT_ZERO)
		return copy_write(t, r);
	for (uint64_t left = r->bytes; rc == 0 && left > 0; left -= slice.bytes) {
		slice.offset = r->offset + r->bytes - left;
		slice.bytes = disk_zero_slice(slice.offset, left);
		rc = copy_write(t, &slice);
	}
	return rc;
}

/* ---- epochs ---- */
static int hold_run(struct taking *t, const struct run *r)
{
	struct store *s = t->store;
	int rc = -ECONNRESET;

	if ((unsigned int)r->kind == RECORD_DONE)
		return -EBADMSG;
	pthread_rwlock_wrlock(&s->epochs.lock);
	if (s->epochs.link == t->link && (unsigned int)r->kind == RUN_BARRIER)
		rc = held_flush(s->epochs.held);
	else if (s->epochs.link == t->link && r->kind == EXTENT_DATA)
		rc = held_write(s->epochs.held, r->disk, r->offset, r->iov->iov_base, r->bytes);
	else if (s->epochs.link == t->link)
		rc = held_zero(s->epochs.held, r->disk, r->offset, r->bytes,
			       r->kind == EXTENT_TRIM);
	pthread_rwlock_unlock(&s->epochs.lock);
	return rc;
}

static int take_run(void *ctx, const struct run *r)
{
	struct taking *t = ctx;
	const struct store *s = t->store;

	/* A barrier names disk 0, which may have been detached. */
	if (t->whole && (unsigned int)r->kind == RUN_BARRIER)
		return hold_run(t, r);
	if (r->disk >= s->config.disks || r->offset + r->bytes > s->disk[r->disk].bytes)
		return -EBADMSG;
	return t->whole ? hold_run(t, r) : copy_run(t, r);
}

/* What is held stays within the bounds of a guest's own writes, as long as there is
 * something that can leave for the disks. */
static int make_room(struct taking *t)
{
	struct store *s = t->store;
	uint64_t bound = s->config.memory_bytes + s->config.spill_bytes;

	for (;;) {
		struct chunks_use use;
		uint64_t committed, settled;

		pthread_rwlock_rdlock(&s->epochs.lock);
		held_use(s->epochs.held, &use);
		committed = s->epochs.at.committed;
		settled = s->epochs.at.settled;
		pthread_rwlock_unlock(&s->epochs.lock);
		if (use.memory_bytes + use.spill_bytes <= bound)
			return 0;
		if (committed <= settled || s->config.shared)
			return use.memory_bytes + use.spill_bytes <= 2 * bound ?
				       0 :
				       link_fail(t->link, 0, "epochs need more than the "
						 "store's memory= and spill= here");
		if (store_await_settled(s, settled) != 0)
			return -ECONNRESET;
	}
}

static int take_data(struct taking *t, const struct store_frame *f)
{
	int rc;

	if (f->payload[0] > RECORDS_PACKED)
		return take_word(t, f);
	if (!t->whole && !t->copy)
		return link_fail(t->link, 0, "writes arrived before the initial sync");
	rc = t->whole ? make_room(t) : 0;
	return rc == 0 ? records_get(&t->in, f->payload, f->payload_bytes, take_run, t) :
			 rc;
}

/* Shared disks: with this epoch comes all that they lacked when it was sealed.  What was held
 * here before is of no use to it, and goes as any other (store_follow()); or now, where
 * numbers have begun anew. */
static void begin_count(struct store *s, uint64_t epoch)
{
	if (epoch <= s->epochs.at.epoch || !s->epochs.exact) {
		held_forget(s->epochs.held);
		held_restart(s->epochs.held, epoch - 1);
		store_is_at(s, epoch - 1);
	}
	s->epochs.exact = true;
}

/* All was copied: the disks are this epoch. */
static int end_copy(struct taking *t, const struct end_word *e)
{
	struct store *s = t->store;
	int rc = make_durable(t);

	pthread_mutex_lock(&s->disks.lock);
	pthread_rwlock_wrlock(&s->epochs.lock);
	if (s->epochs.link != t->link)
		rc = -ECONNRESET;
	if (rc == 0)
		rc = pairing_taken(s->disks.backing, &s->disks.pair, e->epoch);
	if (rc == 0) {
		held_restart(s->epochs.held, e->epoch);
		store_is_at(s, e->epoch);
		s->disks.copied = e->epoch;
		s->epochs.anew = false;
		s->epochs.whole = s->epochs.exact = true;
		s->epochs.link_state = STORE_LINK_STEADY;
	}
	pthread_rwlock_unlock(&s->epochs.lock);
	if (rc == 0)
		rc = store_undo_end(s);
	pthread_mutex_unlock(&s->disks.lock);
	t->whole = true;
	t->copy = false;
	t->ndone = 0;
	return rc == 0 ? link_put_number(t->link, STORE_FRAME_TAKEN, e->epoch) : rc;
}

static int seal(struct taking *t, const struct end_word *e)
{
	struct store *s = t->store;
	struct held_epoch sealed;
	int rc = -ECONNRESET;

	if (t->nends == ENDS_MAX && (rc = store_await(s, t->ends[0])) != 0)
		return rc;
	pthread_rwlock_wrlock(&s->epochs.lock);
	if (s->epochs.link == t->link) {
		rc = (e->flags & END_FLUSHED) != 0 ? held_flush(s->epochs.held) : 0;
		if (rc == 0 && t->first)
			begin_count(s, e->epoch);
		if (rc == 0)
			rc = held_seal(s->epochs.held, e->epoch, &sealed);
	}
	if (rc == 0) {
		t->first = false;
		s->epochs.at.epoch = e->epoch;
		s->epochs.link_state = STORE_LINK_STEADY;
		if (e->settled <= e->epoch)
			s->epochs.heard = e->settled;
	}
	pthread_rwlock_unlock(&s->epochs.lock);
	if (rc != 0)
		return rc == -EINVAL ? -EBADMSG : rc;
	t->ends[t->nends++] = e->epoch;
	store_wake(s);
	return 0;
}

static int take_end(struct taking *t, const struct store_frame *f)
{
	struct records_end sum = records_end(&t->in.sum);
	struct end_word e;

	if (end_get(f->payload, f->payload_bytes, &e) != 0 || e.epoch == 0 ||
	    ((e.flags & END_FIRST) != 0) != (t->copy || t->first) ||
	    (!t->copy && !t->whole))
		return -EBADMSG;
	if (e.records != sum.records || e.digest != sum.digest)
		return link_fail(t->link, 0,
				 "epoch %" PRIu64 " of the disks was damaged in transit", e.epoch);
	return t->copy ? end_copy(t, &e) : seal(t, &e);
}

/* ---- what became of them ---- */
static int tell_news(struct taking *t)
{
	struct store *s = t->store;
	uint64_t journalled, settled;
	char why[STORE_FAULT_TEXT_BYTES];
	size_t n = 0;
	int rc = 0, failed;

	pthread_rwlock_rdlock(&s->epochs.lock);
	journalled = s->epochs.at.journalled;
	settled = s->epochs.at.settled;
	pthread_rwlock_unlock(&s->epochs.lock);
	pthread_mutex_lock(&s->wake.lock);
	failed = s->wake.failed;
	pthread_mutex_unlock(&s->wake.lock);
	while (rc == 0 && n < t->nends && t->ends[n] <= journalled)
		rc = link_put_number(t->link, STORE_FRAME_TAKEN, t->ends[n++]);
	t->nends -= n;
	memmove(t->ends, t->ends + n, t->nends * sizeof(t->ends[0]));
	if (rc == 0 && failed != 0 && failed != JOURNAL_FULL)
		rc = link_fail(t->link, failed, "epochs cannot be written to the journal "
			       "or the disks: %s", store_fault_text(s, failed, why));
	return rc != 0 || !t->whole ? rc : link_tell_settled(t->link, &t->told, settled);
}

static int take_state(struct taking *t, const struct store_frame *f)
{
	struct store *s = t->store;
	struct word w;

	if (!t->whole || word_get(f->payload, f->payload_bytes, &w) != 0)
		return -EBADMSG;
	if (w.what == WORD_RECEIPT)
		return put_word(t, WORD_RECEIPT, w.number);
	if (w.what != WORD_SETTLED)
		return -EBADMSG;
	pthread_rwlock_wrlock(&s->epochs.lock);
	if (s->epochs.link == t->link && w.number <= s->epochs.at.epoch)
		s->epochs.heard = w.number;
	pthread_rwlock_unlock(&s->epochs.lock);
	store_wake(s);
	return 0;
}

static int take_frame(struct taking *t, const struct store_frame *f)
{
	if (f->type == STORE_FRAME_DATA)
		return take_data(t, f);
	if (f->type == STORE_FRAME_STATE)
		return t->store->config.shared ? store_shared_answer(t->link, f) :
						 take_state(t, f);
	if (f->type == STORE_FRAME_BLOCKS && t->whole && !t->store->config.shared)
		return store_blocks_answer(t->link, &t->blocks, f);
	return f->type == STORE_FRAME_END ? take_end(t, f) : -EBADMSG;
}

/* What came after the last DISK_END is nothing. */
static void drop_rest(struct taking *t)
{
	struct store *s = t->store;

	pthread_rwlock_wrlock(&s->epochs.lock);
	if (s->epochs.link == t->link && s->epochs.mode == STORE_BACKUP)
		held_discard_open(s->epochs.held);
	pthread_rwlock_unlock(&s->epochs.lock);
}

int link_take(struct link *l, uint64_t memory)
{
	struct taking *t = calloc(1, sizeof(*t));
	struct store_frame f;
	int rc;

	if (t == NULL)
		return -ENOMEM;
	t->link = l;
	t->store = l->store;
	look_at_sizes(l->store);
	rc = records_in_init(&t->in);
	if (rc == 0)
		rc = begin(t, memory);
	while (rc == 0) {
		rc = link_wait(l, link_told_wait_ms(l, &t->told), &f);
		if (rc == 1)
			rc = take_frame(t, &f);
		if (rc == 0)
			rc = tell_news(t);
	}
	drop_rest(t);
	records_in_fini(&t->in);
	free(t->blocks);
	free(t->hashed.region);
	free(t);
	return rc;
}
