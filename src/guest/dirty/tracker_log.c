/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * tracker_log.c - the trackers ring and log: libremus-track.so reads the hypervisor's log inside
 * QEMU, and sets bits in memory that it shares with remusd (log_wire.h).  Here the two are alike.
 */
#include "tracker_log.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "util.h"

/* Beyond this, the caller takes every page as dirty. */
#define COMPLETE_US 1000000
/* A caller that comes this seldom wants to know how much is left, and waits as long for it. */
#define SELDOM_US 20000

struct tracker {
	struct rpc *rpc;
	const uint8_t *ram;
	struct log_share *share;
	struct log_bits bits;
	uint64_t asked_ns;
};

/* ---- before QEMU starts ---- */

size_t tracker_log_bulk_bytes(uint64_t npages)
{
	return LOG_BITS_OFFSET + log_bits_bytes(npages);
}

void tracker_log_ask(struct rpc *c, const char *want, const uint64_t pages[LOG_PARTS])
{
	struct log_share *s;

	if (c == NULL)
		return;
	s = rpc_bulk(c);
	memcpy(s->pages, pages, sizeof(s->pages));
	if (want == NULL || strcmp(want, "auto") == 0 || strcmp(want, tracker_ring_ops.name) == 0)
		s->wanted = LOG_RINGS;
	else if (strcmp(want, tracker_log_ops.name) == 0)
		s->wanted = LOG_BITMAPS;
}

/* ---- attaching ---- */

enum log_kind tracker_log_kind(const struct rpc *c)
{
	uint64_t kind = LOG_NONE;

	if (rpc_serves(c, RPC_LOG_ALL))
		kind = atomic_load(&((struct log_share *)rpc_bulk(c))->kind);
	return kind == LOG_BITMAPS || kind == LOG_RINGS ? (enum log_kind)kind : LOG_NONE;
}

/* QEMU may have written anything there. */
static int refuse(const struct rpc *c, char *err, size_t err_bytes)
{
	char why[sizeof(((struct log_share *)NULL)->why)] = "";

	if (c != NULL)
		memcpy(why, ((struct log_share *)rpc_bulk(c))->why, sizeof(why) - 1);
	for (char *at = why; *at != '\0'; at++)
		if (*at < ' ' || *at > '~')
			*at = '?';
	return set_err(err, err_bytes, -EOPNOTSUPP, "%s",
		       why[0] != '\0' ? why :
					"libremus-track.so is not loaded, or this QEMU exports no "
					"functions");
}

static int attach(struct tracker **out, const struct tracker_target *target, enum log_kind kind,
		  char *err, size_t err_bytes)
{
	enum log_kind proven = tracker_log_kind(target->rpc);
	struct tracker *t;

	if (proven == LOG_NONE)
		return refuse(target->rpc, err, err_bytes);
	if (proven != kind)
		return set_err(err, err_bytes, -EOPNOTSUPP, "%s",
			       kind == LOG_BITMAPS ? "KVM uses its dirty rings" :
			       target->kvm	   ? "this KVM has no dirty rings" :
						     "it needs KVM");
	t = calloc(1, sizeof(*t));
	if (t == NULL)
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	t->rpc = target->rpc;
	t->ram = target->ram;
	t->share = rpc_bulk(t->rpc);
	t->bits = log_bits_at((uint8_t *)t->share + LOG_BITS_OFFSET, target->npages);
	*out = t;
	return 0;
}

static int log_attach(struct tracker **out, const struct tracker_target *target, char *err,
		      size_t err_bytes)
{
	return attach(out, target, LOG_BITMAPS, err, err_bytes);
}

static int ring_attach(struct tracker **out, const struct tracker_target *target, char *err,
		       size_t err_bytes)
{
	return attach(out, target, LOG_RINGS, err, err_bytes);
}

static void log_detach(struct tracker *t)
{
	(void)rpc_post(t->rpc, RPC_LOG_END, 0); /* else QEMU is gone, or logs in vain */
	free(t);
}

/* ---- collections ---- */

static void set_word(void *ctx, size_t word, uint64_t bits)
{
	if (ctx != NULL)
		page_bitmap_set_bits(ctx, (gfn_t)word * 64, bits);
}

/* `dirty` may be NULL. */
static void take(struct tracker *t, struct page_bitmap *dirty)
{
	if (atomic_exchange(&t->share->everything, 0) != 0 && dirty != NULL)
		page_bitmap_set_all(dirty);
	log_bits_take(&t->bits, set_word, dirty);
}

/* A call that has timed out before says nothing of later writes. */
static int ask_for_all(struct tracker *t, uint64_t us)
{
	int rc = rpc_outstanding(t->rpc, RPC_LOG_ALL) ? rpc_await(t->rpc, RPC_LOG_ALL, us, NULL) :
							0;

	if (rc == 0)
		rc = rpc_post(t->rpc, RPC_LOG_ALL, 0);
	return rc == 0 ? rpc_await(t->rpc, RPC_LOG_ALL, us, NULL) : rc;
}

/* If QEMU begins its log late, that reports every page. */
static int log_start(struct tracker *t)
{
	int rc = ask_for_all(t, COMPLETE_US);

	take(t, NULL);
	return rc == -ETIMEDOUT ? 0 : rc;
}

static int log_collect(struct tracker *t, struct page_bitmap *dirty)
{
	int rc = atomic_exchange(&t->share->complete, 0) != 0 ? 0 : ask_for_all(t, COMPLETE_US);

	t->asked_ns = now_mono_ns();
	take(t, dirty);
	return rc;
}

/* True: no such call is outstanding.  The library's errors last: collect() will get them too. */
static bool is_answered(struct tracker *t, enum rpc_call call)
{
	return !rpc_outstanding(t->rpc, call) || rpc_await(t->rpc, call, 0, NULL) != -ETIMEDOUT;
}

/* A QEMU that hangs is waited for once. */
static int log_collect_live(struct tracker *t, struct page_bitmap *dirty)
{
	uint64_t now = now_mono_ns();

	if (is_answered(t, RPC_LOG_SOME) && is_answered(t, RPC_LOG_ALL)) {
		if (now - t->asked_ns > SELDOM_US * UINT64_C(1000))
			(void)ask_for_all(t, SELDOM_US);
		else
			(void)rpc_post(t->rpc, RPC_LOG_SOME, 0);
	}
	t->asked_ns = now;
	take(t, dirty);
	return 0;
}

static const uint8_t *log_view(const struct tracker *t)
{
	return t->ram;
}

const struct tracker_ops tracker_ring_ops = {
	.name = "ring",
	.attach = ring_attach,
	.start = log_start,
	.collect = log_collect,
	.collect_live = log_collect_live,
	.view = log_view,
	.detach = log_detach,
};

const struct tracker_ops tracker_log_ops = {
	.name = "log",
	.attach = log_attach,
	.start = log_start,
	.collect = log_collect,
	.collect_live = log_collect_live,
	.view = log_view,
	.detach = log_detach,
};
