/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * store_stream.c - the guest's writes on their way to the backup, and the receipts for them
 * (write_window.h).
 *
 * The backup holds whatever comes until a DISK_END makes it an epoch, and forgets it if none comes.  So
 * writes may leave before their epoch is sealed, once all earlier ones have gone.
 */
#include <errno.h>

#include "store_priv.h"
#include "store_send.h"
#include "util.h"
#include "verify.h"

static int ask_receipt(struct sending *x)
{
	const struct word w = { .what = WORD_RECEIPT, .number = x->position };
	uint8_t frame[STORE_FRAME_HEADER_BYTES + WORD_HEAD_BYTES];
	struct store_frame f;
	int rc;

	if (!x->streams || x->position < x->asked + WRITE_WINDOW_STEP)
		return 0;
	x->asked = x->position;
	rc = link_put(x->link, frame, word_put(frame, STORE_FRAME_STATE, &w));
	/* A link that never has to wait for room would hear of none until it is idle. */
	while (rc == 0 && (rc = link_wait(x->link, 0, &f)) == 1 &&
	       (rc = x->link->hear(x->link->ctx, &f)) == 0)
		continue;
	return rc;
}

int stream_hear_receipt(struct sending *x, uint64_t position)
{
	struct store *s = x->store;

	if (position > x->asked || position <= x->confirmed)
		return -EBADMSG;
	x->confirmed = position;
	pthread_rwlock_rdlock(&s->epochs.lock);
	if (s->epochs.link == x->link)
		store_limits_confirm(&s->limits, position);
	pthread_rwlock_unlock(&s->epochs.lock);
	return 0;
}

int stream_frame_sent(struct sending *x)
{
	x->position = min_u64(x->position + STORE_FRAME_MAX, x->until);
	return ask_receipt(x);
}

static int add_written(void *ctx, const struct run *r)
{
	struct sending *x = ctx;

	verify_sending(x->store, r);
	return records_put(&x->out, r);
}

/* What was written twice is sent once, so the frames may not add up to the end. */
static int reach_end(struct sending *x)
{
	x->position = x->until;
	return ask_receipt(x);
}

int stream_layer(struct sending *x, const struct layer *l)
{
	const struct held *h = x->store->epochs.held;
	int rc;

	x->until = max_u64(x->until, held_layer_end(l));
	rc = x->has_cut ? held_walk_uncut(h, l, add_written, x) :
			  held_walk_kept(h, l, add_written, x);
	x->has_cut = false;
	return rc == 0 ? reach_end(x) : rc;
}

/* Before the link's first DISK_END, remusd would leave the frames waiting for a sync of the memory. */
void stream_begin(struct sending *x)
{
	struct store *s = x->store;

	if (x->streams || s->config.shared)
		return;
	x->streams = true;
	pthread_rwlock_rdlock(&s->epochs.lock);
	x->position = x->until = x->asked = x->confirmed = held_position(s->epochs.held);
	if (s->epochs.link == x->link)
		store_limits_confirm(&s->limits, x->position);
	pthread_rwlock_unlock(&s->epochs.lock);
}

/* `epochs` is held. */
static bool has_enough(const struct sending *x)
{
	const struct store *s = x->store;

	return s->epochs.link == x->link && s->epochs.at.epoch == x->sent &&
	       held_position(s->epochs.held) >= x->until + WRITE_WINDOW_STEP;
}

static int cut(struct sending *x, struct cut **out)
{
	struct store *s = x->store;
	int rc = 0;

	pthread_rwlock_wrlock(&s->epochs.lock);
	if (has_enough(x)) {
		rc = held_cut(s->epochs.held, !x->has_cut, out);
		x->until = held_position(s->epochs.held);
	} else {
		s->epochs.offer_at = x->until + WRITE_WINDOW_STEP;
	}
	pthread_rwlock_unlock(&s->epochs.lock);
	return rc;
}

int stream_open_epoch(struct sending *x)
{
	struct store *s = x->store;
	struct cut *c = NULL;
	int rc = x->streams ? cut(x, &c) : 0;

	if (c == NULL)
		return rc;
	rc = send_repairs(x, x->sent + 1);
	x->has_cut = true;
	if (rc == 0)
		rc = held_walk_cut(s->epochs.held, c, add_written, x);
	pthread_rwlock_wrlock(&s->epochs.lock);
	held_free_cut(s->epochs.held, c);
	pthread_rwlock_unlock(&s->epochs.lock);
	if (rc == 0)
		rc = reach_end(x);
	return rc == 0 ? 1 : rc;
}
