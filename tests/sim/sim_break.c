/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * sim_break.c - the daemon with one rule broken, to show that the simulation
 * would notice.  Each of these functions stands between two modules of the
 * daemon (--wrap); without --break it does nothing.
 */
#include <errno.h>
#include <string.h>

#include "commit.h"
#include "disks.h"
#include "epoch.h"
#include "inflight.h"
#include "intake.h"
#include "permit_make.h"
#include "receiver.h"
#include "sender.h"
#include "sim.h"
#include "ticket_register.h"
#include "when.h"

enum rule {
	KEEP_ALL = 0,
	RELEASE_UNACKED, /* S1 */
	COMMIT_TORN,	 /* S2 */
	LINK_ACTIVATES,	 /* S3 */
	ACK_AFTER,	 /* S4 */
	STALE_OLD_PAGE,	 /* S5 */
	NO_DIGEST,	 /* S5, and nobody looks */
	OUTPUT_AHEAD,	 /* S1, of OUTPUT */
	DISK_LEFT,	 /* S2: the guest starts from what is on the disks */
	WRITES_UNCOUNTED, /* S2: an epoch with writes passes the stores by */
	DISK_AHEAD,	 /* S9: an epoch goes to the disks unacknowledged */
	FLUSH_UNAWAITED, /* S9: and output leaves before a flush is kept here */
	AHEAD_UNCOPIED,	 /* S2: the guest runs again before its epoch is out of its reach */
	ALWAYS_IDLE,	 /* interval = auto: a guest that works is given no time */
	NOBODY_WAITS,	 /* ... or output is no reason for a checkpoint */
	LOSSY_TRACKER,	 /* S11: now and then a collection reports nothing */
	LEASE_UNAWAITED, /* witnesses take the lease that they have granted for expired */
	TAKEOVER_ONCE,	 /* a backup that got no decision from them does not ask again */
};

static const char *const names[] = {
	[RELEASE_UNACKED] = "release-unacked",
	[COMMIT_TORN] = "commit-torn",
	[LINK_ACTIVATES] = "link-activates",
	[ACK_AFTER] = "ack-after-activation",
	[STALE_OLD_PAGE] = "stale-old-page",
	[NO_DIGEST] = "no-digest",
	[OUTPUT_AHEAD] = "output-ahead",
	[DISK_LEFT] = "disk-left",
	[WRITES_UNCOUNTED] = "writes-uncounted",
	[DISK_AHEAD] = "disk-ahead",
	[FLUSH_UNAWAITED] = "flush-unawaited",
	[AHEAD_UNCOPIED] = "ahead-uncopied",
	[ALWAYS_IDLE] = "always-idle",
	[NOBODY_WAITS] = "nobody-waits",
	[LOSSY_TRACKER] = "lossy-tracker",
	[LEASE_UNAWAITED] = "lease-unawaited",
	[TAKEOVER_ONCE] = "takeover-once",
};

static enum rule broken;

int break_rule(const char *name)
{
	for (size_t i = 1; i < sizeof(names) / sizeof(names[0]); i++)
		if (strcmp(names[i], name) == 0) {
			broken = (enum rule)i;
			return 0;
		}
	return -EINVAL;
}

const char *break_names(void)
{
	return "release-unacked commit-torn link-activates "
	       "ack-after-activation stale-old-page no-digest output-ahead "
	       "writes-uncounted "
	       "disk-left disk-ahead flush-unawaited ahead-uncopied always-idle nobody-waits "
	       "lossy-tracker lease-unawaited takeover-once";
}

/* The epoch up to which the backup gets what the guest has sent. */
uint64_t break_output(uint64_t epoch)
{
	return broken == OUTPUT_AHEAD ? UINT64_MAX : epoch;
}

void __real_epoch_step(struct epoch *e, const struct epoch_event *ev,
		       struct epoch_actions *out);
void __wrap_epoch_step(struct epoch *e, const struct epoch_event *ev,
		       struct epoch_actions *out);
void __real_commit_step(struct commit *c, const struct commit_event *ev,
			struct commit_actions *out);
void __wrap_commit_step(struct commit *c, const struct commit_event *ev,
			struct commit_actions *out);
void __real_receiver_drop(struct receiver *r);
void __wrap_receiver_drop(struct receiver *r);
bool __real_intake_matches(struct intake *in, const struct wire_end *end, char *why,
			   size_t why_bytes);
bool __wrap_intake_matches(struct intake *in, const struct wire_end *end, char *why,
			   size_t why_bytes);
bool __real_receiver_apply(struct receiver *r, uint64_t pages);
bool __wrap_receiver_apply(struct receiver *r, uint64_t pages);
void __real_sender_distrust(struct sender *s, gfn_t gfn);
void __wrap_sender_distrust(struct sender *s, gfn_t gfn);

void __wrap_epoch_step(struct epoch *e, const struct epoch_event *ev,
		       struct epoch_actions *out)
{
	__real_epoch_step(e, ev, out);
	if (broken == AHEAD_UNCOPIED && ev->type == EV_SUSPENDED)
		out->a[out->n++] = (struct epoch_action){ .type = ACT_RESUME_AHEAD };
	if (broken != RELEASE_UNACKED || ev->type != EV_SENT ||
	    out->n == EPOCH_ACTIONS_MAX)
		return;
	memset(&out->a[out->n], 0, sizeof(out->a[0]));
	out->a[out->n].type = ACT_RELEASE;
	out->a[out->n++].permit = permit_from_ack(e->sent, UINT64_MAX);
}

static void activate_later(void *data, uint64_t arg)
{
	struct node *n = data;
	struct permit p = permit_from_ticket(PERMIT_FOREVER);

	(void)arg;
	if (n->vm->phase == VM_BACKUP && standby_epoch(n->vm->standby) > 0)
		vm_begin_activate(n->vm, &p, NULL);
}

static struct node *node_of_commit(const struct commit *c)
{
	/* The engine is inside struct standby, which only its file knows: the
	 * node is the one whose standby holds this epoch. */
	for (int i = 0; i < 2; i++)
		if (nodes[i].vm != NULL && nodes[i].vm->phase == VM_BACKUP &&
		    standby_epoch(nodes[i].vm->standby) == c->committed)
			return &nodes[i];
	return NULL;
}

void __wrap_commit_step(struct commit *c, const struct commit_event *ev,
			struct commit_actions *out)
{
	struct commit now = *c;
	struct node *n;

	__real_commit_step(c, ev, out);
	if (broken == LINK_ACTIVATES && ev->type == CEV_LINK_DOWN &&
	    c->committed != 0 && (n = node_of_commit(c)) != NULL)
		world_at(0, n, activate_later, n, 0);
	if (broken == ACK_AFTER && ev->type == CEV_ACTIVATE &&
	    c->state == COMMIT_LOADING) {
		/* Loads, and goes on as if nothing had happened. */
		*c = now;
		out->a[0] = out->a[out->n - 1];
		out->n = 1;
	}
}

void __wrap_receiver_drop(struct receiver *r)
{
	if (broken == COMMIT_TORN)
		receiver_commit(r);
	else
		__real_receiver_drop(r);
}

bool __wrap_intake_matches(struct intake *in, const struct wire_end *end, char *why,
			   size_t why_bytes)
{
	bool good = __real_intake_matches(in, end, why, why_bytes);

	return good || broken == NO_DIGEST;
}

/* Guests are small here: an epoch comes into the image in as many turns as that of
 * a large one. */
bool __wrap_receiver_apply(struct receiver *r, uint64_t pages)
{
	(void)pages;
	return __real_receiver_apply(r, rnd_in(1, 30));
}

void __wrap_sender_distrust(struct sender *s, gfn_t gfn)
{
	if (broken != STALE_OLD_PAGE && broken != NO_DIGEST)
		__real_sender_distrust(s, gfn);
}

/* ---- the memory audit ---- */

uint64_t __wrap_audit_step_ns(uint64_t npages);
bool __real_primary_audit_acked(struct primary *p, const struct inflight_slot *s);
bool __wrap_primary_audit_acked(struct primary *p, const struct inflight_slot *s);
int __real_driver_collect(struct env *env, struct page_bitmap *dirty);
int __wrap_driver_collect(struct env *env, struct page_bitmap *dirty);

/* Schedules are short. */
uint64_t __wrap_audit_step_ns(uint64_t npages)
{
	(void)npages;
	return rnd_in(MS, 300 * MS);
}

/* No audit while another rule is broken: it would find or repair the damage first. */
bool __wrap_primary_audit_acked(struct primary *p, const struct inflight_slot *s)
{
	return (broken != KEEP_ALL && broken != LOSSY_TRACKER) || __real_primary_audit_acked(p, s);
}

int __wrap_driver_collect(struct env *env, struct page_bitmap *dirty)
{
	struct page_bitmap lost;
	int rc;

	if (broken != LOSSY_TRACKER || !one_in(4) || page_bitmap_init(&lost, dirty->npages) < 0)
		return __real_driver_collect(env, dirty);
	rc = __real_driver_collect(env, &lost);
	page_bitmap_free(&lost);
	return rc;
}

uint64_t __real_when_next(const struct when *w);
uint64_t __wrap_when_next(const struct when *w);

uint64_t __wrap_when_next(const struct when *w)
{
	struct when told = *w;

	told.idle |= broken == ALWAYS_IDLE;
	told.waits &= broken != NOBODY_WAITS;
	return __real_when_next(&told);
}

/* ---- witnesses ---- */

typeof(ticket_lease_over_ms) __real_ticket_lease_over_ms, __wrap_ticket_lease_over_ms;
typeof(takeover_next) __real_takeover_next, __wrap_takeover_next;

uint64_t __wrap_ticket_lease_over_ms(uint64_t now_ms, uint32_t lease_ms)
{
	return broken == LEASE_UNAWAITED ? now_ms : __real_ticket_lease_over_ms(now_ms, lease_ms);
}

enum takeover __wrap_takeover_next(enum takeover now, enum takeover_event e)
{
	if (broken == TAKEOVER_ONCE && e == TAKEOVER_UNDECIDED)
		e = TAKEOVER_REFUSED;
	return __real_takeover_next(now, e);
}

/* ---- disks ---- */

void __real_disks_seal(struct disks *d, uint64_t epoch, disks_done done, void *ctx);
void __wrap_disks_seal(struct disks *d, uint64_t epoch, disks_done done, void *ctx);
void __real_disks_await(struct disks *d, uint64_t epoch, disks_done done, void *ctx);
void __wrap_disks_await(struct disks *d, uint64_t epoch, disks_done done, void *ctx);
void __real_disks_takeover(struct disks *d, uint64_t epoch, disks_done done, void *ctx);
void __wrap_disks_takeover(struct disks *d, uint64_t epoch, disks_done done, void *ctx);

bool __real_disks_are_idle(const struct disks *d);
bool __wrap_disks_are_idle(const struct disks *d);

bool __wrap_disks_are_idle(const struct disks *d)
{
	return broken == WRITES_UNCOUNTED || __real_disks_are_idle(d);
}

void __wrap_disks_seal(struct disks *d, uint64_t epoch, disks_done done, void *ctx)
{
	__real_disks_seal(d, epoch, done, ctx);
	if (broken == DISK_AHEAD)
		disks_commit(d, epoch);
}

void __wrap_disks_await(struct disks *d, uint64_t epoch, disks_done done, void *ctx)
{
	if (broken == FLUSH_UNAWAITED)
		done(ctx, 0, epoch, "");
	else
		__real_disks_await(d, epoch, done, ctx);
}

void __wrap_disks_takeover(struct disks *d, uint64_t epoch, disks_done done, void *ctx)
{
	if (broken == DISK_LEFT)
		done(ctx, 0, epoch, "");
	else
		__real_disks_takeover(d, epoch, done, ctx);
}
