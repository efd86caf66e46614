/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * store_link_send.c - the primary's part in a link:
 *
 *	what the backup has ─▶ plan ─┬─▶ copies while the guest runs ─▶ the first epoch ─┐
 *	                             └─▶ all since its epoch, with the next one ─────────┴▶
 *	each epoch as it is sealed, or before (store_stream.c)
 */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "pairing.h"
#include "store_faults.h"
#include "store_formers.h"
#include "store_priv.h"
#include "store_send.h"
#include "store_shared.h"
#include "util.h"
#include "verify.h"

/* ---- what the backup says ---- */
static int hear_word(struct sending *x, const struct store_frame *f)
{
	struct store *s = x->store;
	struct word w;

	if (word_get(f->payload, f->payload_bytes, &w) != 0)
		return -EBADMSG;
	if (w.what == WORD_BASED) {
		x->based_heard = w.number;
		return s->guard != NULL && w.number == x->id ? guard_shared(s->guard) : 0;
	}
	if (w.what == WORD_RECEIPT)
		return stream_hear_receipt(x, w.number);
	if (w.what != WORD_SETTLED)
		return -EBADMSG;
	pthread_rwlock_wrlock(&s->epochs.lock);
	/* Only of epochs that were sent: of anything else it knows nothing. */
	if (s->epochs.link == x->link && w.number <= x->sent)
		s->epochs.heard = w.number;
	pthread_rwlock_unlock(&s->epochs.lock);
	store_wake(s);
	return 0;
}

static int hear(void *ctx, const struct store_frame *f)
{
	struct sending *x = ctx;

	if (f->type == STORE_FRAME_STATE)
		return hear_word(x, f);
	if (f->type != STORE_FRAME_COPY)
		return -EBADMSG;
	x->copy = true;
	return 0;
}

static int check_disks(struct sending *x, const struct word *have)
{
	struct store *s = x->store;
	int rc;

	if ((have->detail != 0) != s->config.shared)
		return link_fail(x->link, 0,
				 "the disks are configured as shared %s, but not %s: use the "
				 "same configuration on both nodes",
				 s->config.shared ? "here" : "on the other node",
				 s->config.shared ? "on the other node" : "here");
	if (have->disk != s->config.disks)
		return link_fail(x->link, 0, "the guest has %u disks here, %u on the "
				 "other node: repeat the attach or detach that was interrupted",
				 s->config.disks, have->disk);
	for (unsigned int i = 0; i < have->disk; i++)
		if (store_has_disk(s, i) != (have->disk_bytes[i] != 0))
			return link_fail(x->link, 0, "only one node has disk number %u: repeat the "
					 "attach or detach that was interrupted", i);
	rc = source_judge(x->link, &x->source, have);
	if (rc != 0)
		return rc;
	x->have = *have;
	for (unsigned int i = 0; i < have->disk; i++) {
		/* A larger one will do, so that a disk can be enlarged there first. */
		if (have->disk_bytes[i] >= s->disk[i].bytes)
			continue;
		if (!source_grows(&x->source, i))
			return link_fail(x->link, 0, "disk %s has %" PRIu64 " bytes "
					 "here, and %" PRIu64 " on the other node: "
					 "enlarge it there", s->config.disk[i].name,
					 s->disk[i].bytes, have->disk_bytes[i]);
		x->have.number = 0; /* only a copy tells the sizes */
	}
	return 0;
}

static int take_marks(struct sending *x, struct todo **todo, const struct word *w)
{
	const struct store *s = x->store;
	uint64_t ours;

	if (x->have.disk == 0 || w->disk >= s->config.disks)
		return -EBADMSG;
	ours = s->disk[w->disk].bytes;
	for (size_t i = 0; i < w->nrows; i++) {
		uint64_t offset, bytes;

		if (word_get_row(w, i, x->have.disk_bytes[w->disk], &offset, &bytes) != 0)
			return -EBADMSG;
		if (offset >= ours)
			continue;
		todo_mark(todo[w->disk], offset, bytes < ours - offset ? bytes : ours - offset);
	}
	return 0;
}

/* Until READY. */
static int hear_state(struct sending *x, struct todo **todo)
{
	struct store_frame f;
	struct word w;
	int rc;

	for (;;) {
		rc = link_wait(x->link, -1, &f);
		if (rc == 0)
			continue;
		if (rc < 0)
			return rc;
		if (f.type != STORE_FRAME_STATE ||
		    word_get(f.payload, f.payload_bytes, &w) != 0)
			return -EBADMSG;
		if (w.what == WORD_READY) {
			x->keeps_formers = w.number == 1;
			return x->have.disk == 0 ? -EBADMSG : 0;
		}
		if (w.what == WORD_HAVE && x->have.disk == 0)
			rc = check_disks(x, &w);
		else if ((w.what == WORD_SUMMARY || w.what == WORD_SAMPLES) && x->have.disk == 0)
			rc = source_heard(x->link, &x->source, &w);
		else
			rc = w.what == WORD_MARKS ? take_marks(x, todo, &w) : -EBADMSG;
		if (rc != 0)
			return rc;
	}
}

/* ---- the plan ---- */
/* Another node than the last time may be one that had the disks before. */
static int meet(struct sending *x)
{
	struct store *s = x->store;
	int rc = 0;

	pthread_mutex_lock(&s->disks.lock);
	pthread_rwlock_wrlock(&s->epochs.lock);
	if (s->epochs.link == x->link && s->epochs.mode != STORE_BACKUP && !s->config.shared &&
	    !pair_matches(&s->disks.pair, x->have.id, x->have.offered)) {
		s->epochs.first = s->epochs.heard = 0;
		rc = pairing_meet(s->disks.backing, &s->disks.pair, x->have.id, x->have.offered);
	}
	pthread_rwlock_unlock(&s->epochs.lock);
	pthread_mutex_unlock(&s->disks.lock);
	return rc == 0 ? 0 : link_fail(x->link, rc, "%s: %s", s->config.state, strerror(-rc));
}

static int decide(struct sending *x, struct todo **todo)
{
	struct store *s = x->store;
	struct plan_facts f = { .memory = x->memory,
				.its_epoch = x->have.number,
				.its_id = x->have.id,
				.its_offered = x->have.offered,
				.its_progress = source_progress(&x->source, &x->have) };
	int rc = 0;

	pthread_mutex_lock(&s->disks.lock);
	pthread_rwlock_wrlock(&s->epochs.lock);
	f.through = s->epochs.mode == STORE_THROUGH;
	f.first = s->epochs.first;
	f.committed = s->epochs.at.committed;
	f.newest = s->epochs.at.epoch;
	f.id = s->disks.pair.id;
	f.offered = s->disks.pair.offered;
	f.progress = pairing_progress(s->disks.backing, &s->disks.pair);
	x->plan = plan_link(&f);
	if (s->config.shared) /* what went through is there, what is held comes first */
		x->plan.direct = f.through;
	x->begins = s->config.shared || x->plan.direct;
	if (s->epochs.link != x->link) {
		rc = -ECONNRESET;
	} else if (s->epochs.mode == STORE_BACKUP) {
		rc = -EROFS;
	} else if (s->config.shared) {
		for (unsigned int i = 0; i < HELD_DISKS_MAX; i++)
			s->epochs.todo[i] = todo[i];
		s->epochs.first = s->epochs.heard = 0;
		s->epochs.copying = true;
	} else if (x->plan.direct) {
		for (unsigned int i = 0; i < HELD_DISKS_MAX; i++)
			s->epochs.todo[i] = todo[i];
		copy_begin(x);
		if (!x->plan.all)
			source_compare(s, &x->source, todo);
	} else {
		x->sent = x->memory;
		x->merge = s->epochs.at.epoch;
		s->epochs.link_state = STORE_LINK_STEADY;
	}
	pthread_rwlock_unlock(&s->epochs.lock);
	pthread_mutex_unlock(&s->disks.lock);
	if (rc == 0 && x->plan.rolled_back)
		s->config.say("a node's disks lack writes that they once had, as after a rollback to "
			      "a snapshot: a full resync follows");
	if (rc == -EROFS)
		return link_fail(x->link, 0, "cannot send the disks: no guest runs here");
	if (rc == 0 && x->plan.direct)
		rc = copy_check_disputes(x);
	return rc == 0 ? link_put_number(x->link, STORE_FRAME_PLAN, x->plan.direct) :
			 rc;
}

/* ---- epochs ---- */
/* The next one that is to be sent as one; 0: none. */
static uint64_t next_epoch(struct sending *x)
{
	struct store *s = x->store;
	struct held_epoch e = { 0 };

	pthread_rwlock_rdlock(&s->epochs.lock);
	if (s->epochs.link != x->link || s->epochs.copying)
		e.epoch = 0;
	else if (x->begins && !x->first_sent)
		e.epoch = s->epochs.first;
	else if (!held_next(s->epochs.held, x->sent > x->merge ? x->sent : x->merge, &e))
		e.epoch = 0;
	pthread_rwlock_unlock(&s->epochs.lock);
	return e.epoch;
}

static int add(void *ctx, const struct run *r)
{
	return records_put(ctx, r);
}

int send_repairs(struct sending *x, uint64_t epoch)
{
	const bool copied_all = x->plan.all && !x->has_spared;

	return x->has_cut ? 0 : verify_epoch_begins(x->link, epoch, copied_all, add, &x->out);
}

/* The oldest epoch that was not sent.  It stays until it was given back. */
static const struct layer *keep(struct sending *x, struct held_epoch *e)
{
	struct store *s = x->store;
	const struct layer *l = NULL;

	pthread_rwlock_wrlock(&s->epochs.lock);
	if (s->epochs.link == x->link && s->epochs.at.settled <= x->sent)
		l = held_keep(s->epochs.held, x->sent, e);
	pthread_rwlock_unlock(&s->epochs.lock);
	return l;
}

static int send_layer(struct sending *x, struct end_word *end)
{
	struct store *s = x->store;
	struct held_epoch e;
	const struct layer *l = keep(x, &e);
	int rc;

	if (l == NULL) /* it was committed, though nobody can have it */
		return -ECONNRESET;
	rc = stream_layer(x, l);
	pthread_rwlock_wrlock(&s->epochs.lock);
	held_give_back(s->epochs.held, l);
	pthread_rwlock_unlock(&s->epochs.lock);
	x->sent = e.epoch;
	if (e.flushed)
		end->flags |= END_FLUSHED;
	return rc;
}

/* Void if the disks were written to since the epoch was sealed. */
static int put_end(struct sending *x, struct end_word *end)
{
	struct store *s = x->store;
	uint8_t frame[END_FRAME_BYTES];
	struct records_end sum;
	int rc = records_flush(&x->out);
	bool valid;

	if (rc != 0)
		return rc;
	sum = records_end(&x->out.sum);
	end->records = sum.records;
	end->digest = sum.digest;
	pthread_rwlock_rdlock(&s->epochs.lock);
	valid = s->epochs.link == x->link;
	end->settled = s->epochs.at.settled;
	pthread_rwlock_unlock(&s->epochs.lock);
	x->told = (struct link_told){ .epoch = end->settled, .at_ms = now_boot_ms() };
	end_put(frame, end);
	return valid ? link_put(x->link, frame, sizeof(frame)) : -ECONNRESET;
}

/* Shared disks have what went through before they were held, and get what was committed.
 * More is not until the backup has acknowledged this epoch: it would write older bytes
 * over what had reached them meanwhile. */
static int begin_from_disks(struct sending *x)
{
	struct store *s = x->store;
	uint64_t committed;
	int rc = link_flush(x->link);

	pthread_rwlock_rdlock(&s->epochs.lock);
	committed = s->epochs.at.committed;
	pthread_rwlock_unlock(&s->epochs.lock);
	if (rc == 0)
		rc = store_await(s, committed);
	x->sent = committed;
	return rc == -ENOENT ? -ECONNRESET : rc;
}

static int send_epoch(struct sending *x, uint64_t epoch)
{
	struct end_word end = { .epoch = epoch };
	int rc = send_repairs(x, epoch);

	if (rc != 0)
		return rc;
	if (x->store->config.shared && !x->first_sent) {
		end.flags = END_FIRST | END_FLUSHED;
		rc = begin_from_disks(x);
		x->first_sent = true;
	} else if (x->plan.direct && !x->first_sent) {
		end.flags = END_FIRST | END_FLUSHED;
		rc = copy_rest(x, epoch);
		x->sent = epoch;
		x->first_sent = true;
		if (rc == 0 && x->has_spared) /* perhaps only now */
			rc = send_repairs(x, epoch);
	}
	while (rc == 0 && x->sent < epoch)
		rc = send_layer(x, &end);
	if (rc == 0)
		rc = put_end(x, &end);
	if (rc == 0 && (end.flags & END_FIRST) != 0) {
		pthread_rwlock_wrlock(&x->store->epochs.lock);
		if (x->store->epochs.link == x->link)
			x->store->epochs.link_state = STORE_LINK_STEADY;
		pthread_rwlock_unlock(&x->store->epochs.lock);
		rc = store_formers_send(x);
	}
	if (rc == 0)
		stream_begin(x);
	return rc;
}

static int copy(struct sending *x)
{
	uint64_t left = 0;
	int rc = 0;

	x->copy = false;
	if (x->plan.direct && !x->store->config.shared && !x->first_sent)
		rc = copy_while_running(x, &left);
	return rc == 0 ? link_put_number(x->link, STORE_FRAME_COPIED, left) : rc;
}

/* Each DISK_END tells of the epochs before it, and none follows the guest's last write. */
static int tell_settled(struct sending *x)
{
	struct store *s = x->store;
	uint64_t settled = x->told.epoch;

	if (s->config.shared || x->told.at_ms == 0)
		return 0;
	pthread_rwlock_rdlock(&s->epochs.lock);
	if (s->epochs.link == x->link)
		settled = s->epochs.at.settled;
	pthread_rwlock_unlock(&s->epochs.lock);
	return link_tell_settled(x->link, &x->told, settled);
}

static int wait_for_work(struct sending *x)
{
	struct store_frame f;
	int rc = link_wait(x->link, link_told_wait_ms(x->link, &x->told), &f);

	if (rc == 1)
		rc = hear(x, &f);
	return rc == 0 ? tell_settled(x) : rc;
}

static int go_on(struct sending *x)
{
	uint64_t epoch;
	int rc = 0;

	while (rc == 0) {
		if (x->based_heard != 0 && x->based_heard == x->id && !x->based)
			rc = copy_based(x);
		else if ((epoch = next_epoch(x)) != 0)
			rc = send_epoch(x, epoch);
		else if (x->copy)
			rc = copy(x);
		else if ((rc = stream_open_epoch(x)) == 0)
			rc = wait_for_work(x);
		else if (rc == 1)
			rc = 0;
	}
	return rc;
}

static int put_frame(void *ctx, const uint8_t *frame, size_t bytes)
{
	struct sending *x = ctx;
	const struct store_page *page = x->store->page;
	const int rc = link_put(x->link, frame, bytes);

	x->out.unpacked = page != NULL && page->plain != 0;
	return rc == 0 ? stream_frame_sent(x) : rc;
}

int link_send(struct link *l, uint64_t memory)
{
	struct store *s = l->store;
	struct sending x = { .link = l, .store = s, .memory = memory };
	struct todo *todo[HELD_DISKS_MAX] = { 0 };
	int rc = records_out_init(&x.out, put_frame, &x);

	x.frame = malloc(STORE_FRAME_MAX);
	x.piece = malloc(copy_piece_bytes(s));
	if (rc == 0)
		rc = x.frame == NULL || x.piece == NULL ? -ENOMEM : copy_make_todo(s, todo);
	if (rc == 0)
		rc = hear_state(&x, todo);
	if (rc == 0)
		rc = store_shared_prove(l);
	if (rc == 0)
		rc = meet(&x);
	if (rc == 0)
		rc = decide(&x, todo);
	l->hear = hear;
	l->ctx = &x;
	if (rc == 0)
		rc = go_on(&x);
	l->hear = NULL;
	pthread_rwlock_wrlock(&s->epochs.lock);
	if (s->epochs.link == l)
		s->epochs.copying = false;
	memset(s->epochs.todo, 0, sizeof(s->epochs.todo));
	pthread_rwlock_unlock(&s->epochs.lock);
	for (unsigned int i = 0; i < HELD_DISKS_MAX; i++)
		todo_free(todo[i]);
	records_out_fini(&x.out);
	source_free(&x.source);
	free(x.frame);
	free(x.piece);
	return rc;
}
