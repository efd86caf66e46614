/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gate_core.c - see gate_core.h; the state diagram is gate.h's.
 *
 * The tag of a frame is the open epoch when it was taken in.  The guest sent it
 * before that, so the state of the tagged epoch, captured later, contains it
 * as sent; taking in late only ever holds longer.
 */
#include "gate_core.h"

#include <errno.h>
#include <inttypes.h>
#include <netinet/ether.h>
#include <qb/qblog.h>
#include <stdlib.h>
#include <string.h>

#include "offload.h"
#include "util.h"

/* An address that the definition's reader let pass, which is always one. */
static void learn_cards(struct gate_core *c, const struct vm_nic *nic, unsigned int nics)
{
	for (c->cards = 0; c->cards < nics; c->cards++)
		ether_aton_r(nic[c->cards].mac, (struct ether_addr *)(void *)c->mac[c->cards]);
}

void gate_core_set_cards(struct gate_core *c, const struct vm_nic *nic, unsigned int nics,
			 const unsigned int to[GATE_NO_CARD + 1])
{
	learn_cards(c, nic, nics);
	frame_queue_renumber(c->queue, to);
}

int gate_core_init(struct gate_core *c, const struct gate_config *cfg,
		   const struct gate_core_ops *ops, void *ctx, char *err,
		   size_t err_bytes)
{
	memset(c, 0, sizeof(*c));
	c->ops = ops;
	c->ctx = ctx;
	c->waits = cfg->waits;
	c->waits_ctx = cfg->waits_ctx;
	learn_cards(c, cfg->nic, cfg->nics);
	if (cfg->queue_bytes < FRAME_SLOT_BYTES)
		return set_err(err, err_bytes, -EINVAL,
			       "gate of %s: a queue of %zu bytes cannot hold "
			       "one frame, at least %zu expected", cfg->vm,
			       cfg->queue_bytes, (size_t)FRAME_SLOT_BYTES);
	c->vm = strdup(cfg->vm);
	c->queue = frame_queue_new(cfg->queue_bytes);
	if (c->vm == NULL || c->queue == NULL) {
		gate_core_fini(c);
		return set_err(err, err_bytes, -ENOMEM,
			       "gate of %s: cannot allocate a queue of %zu bytes",
			       cfg->vm, cfg->queue_bytes);
	}
	return 0;
}

void gate_core_fini(struct gate_core *c)
{
	frame_queue_free(c->queue);
	free(c->vm);
	c->queue = NULL;
	c->vm = NULL;
}

static bool ticket_live(const struct gate_core *c)
{
	return permit_live(&c->ticket, c->ops->now_boot_ns(c->ctx));
}

static void leave_open(struct gate_core *c)
{
	memset(&c->ticket, 0, sizeof(c->ticket));
	c->behind &= c->state == GATE_HOLDING;
	c->state = GATE_HOLDING;
}

static void lapse(struct gate_core *c)
{
	qb_log(LOG_WARNING,
	       "%s: gate: the ticket's lease has expired; output of epoch %" PRIu64 " is held",
	       c->vm, c->open_epoch);
	leave_open(c);
}

static bool ack_covers(const struct gate_core *c, const struct frame *f)
{
	if (f->epoch > c->acked)
		return false;
	if (permit_in_time(&c->ack, c->ops->now_boot_ns(c->ctx)))
		return true;
	qb_log(LOG_WARNING,
	       "%s: gate: the acknowledgement of epoch %" PRIu64 " has expired; "
	       "output is held", c->vm, permit_epoch(&c->ack));
	return false;
}

static bool stays_open(struct gate_core *c)
{
	if (c->state == GATE_OPEN && !ticket_live(c))
		lapse(c);
	return c->state == GATE_OPEN;
}

/* The only way out: under the ticket while OPEN, else under c->ack.  Returns how many have left. */
static int let_out(struct gate_core *c, size_t slice)
{
	const bool open = c->state == GATE_OPEN;
	const struct frame *f;
	size_t work = 0;
	int n = 0;

	c->behind = false;
	while ((f = frame_queue_peek(c->queue)) != NULL &&
	       (open ? stays_open(c) : ack_covers(c, f))) {
		c->behind = slice != 0 && work >= slice;
		if (c->behind)
			break;
		if (f->card != GATE_NO_CARD && c->ops->emit(c->ctx, f) == 0)
			n++;
		else
			c->n.dropped++;
		work += gate_work(f->len);
		frame_queue_pop(c->queue);
	}
	c->n.released += (uint64_t)n;
	return n;
}

void gate_core_pass(struct gate_core *c)
{
	if (stays_open(c))
		let_out(c, c->ops->slice);
}

void gate_core_go_on(struct gate_core *c)
{
	if (c->behind)
		let_out(c, c->ops->slice);
}

/* Epochs may be numbered anew from here on, so no frame is left with its old tag. */
static void begin_holding(struct gate_core *c, uint64_t epoch)
{
	if (stays_open(c))
		let_out(c, 0);
	c->open_epoch = epoch;
	leave_open(c);
}

static bool may_take(struct gate_core *c, size_t len, bool whole)
{
	if (c->state != GATE_CLOSED && len >= FRAME_BYTES_MIN + (whole ? PACKET_TAIL_BYTES : 0) &&
	    (whole || len <= FRAME_BYTES_MAX)) {
		c->waiting = c->state == GATE_HOLDING;
		return true;
	}
	c->n.dropped++;
	return false;
}

void gate_core_take(struct gate_core *c, unsigned int card, unsigned int slot,
		    size_t len, bool whole)
{
	if (may_take(c, len, whole) &&
	    !frame_queue_put(c->queue, slot, len, whole, card, c->open_epoch))
		c->n.dropped++;
}

void gate_core_tell(struct gate_core *c)
{
	if (!c->waiting || c->told || c->state != GATE_HOLDING || c->waits == NULL)
		return;
	c->told = true;
	c->waits(c->waits_ctx);
}

void gate_core_take_copy(struct gate_core *c, unsigned int card,
			 const void *frame, size_t len)
{
	if (may_take(c, len, false) &&
	    !frame_queue_push(c->queue, frame, len, card, c->open_epoch))
		c->n.dropped++;
}

void gate_core_put(struct gate_core *c, const void *frame, size_t len)
{
	const uint8_t *source = (const uint8_t *)frame + 6;
	unsigned int card = 0;

	while (c->cards > 1 && len >= FRAME_BYTES_MIN && card < c->cards &&
	       memcmp(source, c->mac[card], sizeof(c->mac[card])) != 0)
		card++;
	if (card == c->cards && card > 0)
		c->n.dropped++;
	else
		gate_core_take_copy(c, card, frame, len);
}

void gate_core_hold(struct gate_core *c, uint64_t epoch)
{
	if (c->state == GATE_HOLDING && epoch < c->open_epoch) {
		/* To tag what comes with an older number could let it out with
		 * an acknowledgement that is under way. */
		qb_log(LOG_ERR,
		       "%s: gate: asked to hold epoch %" PRIu64 " while %" PRIu64 " is open; "
		       "continuing with the open epoch",
		       c->vm, epoch, c->open_epoch);
		return;
	}
	begin_holding(c, epoch);
}

int gate_core_barrier(struct gate_core *c, uint64_t epoch)
{
	if (c->state == GATE_CLOSED || epoch < c->open_epoch) {
		qb_log(LOG_ERR, "%s: gate: barrier of epoch %" PRIu64
		       " while %s with epoch %" PRIu64 " open", c->vm, epoch,
		       gate_state_to_str(c->state), c->open_epoch);
		return -EINVAL;
	}
	begin_holding(c, epoch + 1);
	c->waiting = c->told = false;
	return 0;
}

struct up_to {
	uint64_t epoch;
	struct segments *out;
};

static void put_segment(void *out, const void *frame, size_t len)
{
	segments_put(out, frame, len, 0);
}

static void keep_segment(void *ctx, const struct frame *f)
{
	const struct up_to *u = ctx;
	const struct virtio_net_hdr header = frame_header(f);

	if (f->epoch <= u->epoch && f->card != GATE_NO_CARD)
		offload_cut(&header, f->data, frame_bytes(f), OFFLOAD_LAST, put_segment, u->out);
}

void gate_core_segments(const struct gate_core *c, uint64_t epoch,
			struct segments *out)
{
	struct up_to u = { epoch, out };

	frame_queue_walk(c->queue, keep_segment, &u);
}

int gate_core_release(struct gate_core *c, const struct permit *p)
{
	uint64_t limit = permit_epoch(p);

	if (permit_kind(p) != PERMIT_ACK)
		return -EPERM;
	if (c->state == GATE_HOLDING && limit >= c->open_epoch) {
		qb_log(LOG_ERR, "%s: gate: epoch %" PRIu64 " acknowledged, but "
		       "%" PRIu64 " is still open and stays held", c->vm, limit,
		       c->open_epoch);
		limit = c->open_epoch - 1;
	}
	c->ack = *p;
	c->acked = limit;
	return let_out(c, c->ops->slice);
}

int gate_core_open(struct gate_core *c, const struct permit *p)
{
	if (!permit_live(p, c->ops->now_boot_ns(c->ctx)))
		return -EPERM;
	if (c->state == GATE_CLOSED)
		return -EINVAL;
	c->ticket = *p;
	c->state = GATE_OPEN;
	gate_core_pass(c);
	return 0;
}

void gate_core_shut(struct gate_core *c)
{
	leave_open(c);
	c->state = GATE_CLOSED;
	c->behind = false;
	c->n.dropped += frame_queue_clear(c->queue);
}

enum gate_state gate_core_state(const struct gate_core *c)
{
	if (c->state == GATE_OPEN && !ticket_live(c))
		return GATE_HOLDING;
	return c->state;
}

void gate_core_stats(const struct gate_core *c, struct gate_stats *out)
{
	*out = c->n;
	out->held = frame_queue_frames(c->queue);
	out->held_bytes = frame_queue_bytes(c->queue);
}
