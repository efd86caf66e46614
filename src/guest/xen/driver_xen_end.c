/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * driver_xen_end.c - the end of a domain and of the image (S10).
 *
 *   xen_discard(permit)   kill the helper -> a destroyer, until one succeeds -> free the image
 *
 * A destroyer also runs without that, before a standby and after a helper that has failed.  It
 * then has a permit only for a domain that has never run, has ended, or has lost its remusd.
 */
#include <errno.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <stdlib.h>

#include "driver_xen_priv.h"
#include "util.h"

/* `remusctl keep`: the suspended domain outlives this driver. */
static bool domain_stays(const struct driver *d)
{
	return d->stays && d->state == XEN_SUSPENDED;
}

/* ---- the destroyer ---- */

static struct discard_permit permit_for_domain(const struct driver *d)
{
	struct copy_facts facts = {
		.empty = d->claim == XEN_CLAIM_MADE,
		.torn = d->claim == XEN_CLAIM_MARKED,
		.ended = xen_life_is_over(d->end),
	};

	return d->leaving ? d->permit : discard_decide(COPY_GUEST, &facts);
}

static void on_destroyer_ended(void *ctx, int code)
{
	struct driver *d = ctx;

	xen_child_free(d->destroyer);
	d->destroyer = NULL;
	if (code != 0) {
		d->unswept = true;
		xen_try_again(d, "cannot remove its domain");
		return;
	}
	d->claim = XEN_CLAIM_MARKED;
	d->end = XEN_LIFE_UNKNOWN;
	xen_next(d);
}

static void on_destroyer_said(void *ctx, const struct xen_say *m, const char *config,
			      size_t config_bytes)
{
	struct driver *d = ctx;

	(void)config;
	(void)config_bytes;
	if (m->word == XEN_FAILED)
		snprintf(d->error, sizeof(d->error), "%s", m->why);
}

static int fork_destroyer(struct driver *d)
{
	static const struct xen_child_events events = {
		.said = on_destroyer_said,
		.ended = on_destroyer_ended,
	};
	struct xen_task t = xen_task_for(d, XEN_DESTROY);

	t.permit = permit_for_domain(d);
	return xen_fork(d, &d->destroyer, &t, -1, -1, &events);
}

void xen_sweep(struct driver *d)
{
	d->unswept = fork_destroyer(d) < 0;
	if (d->unswept)
		xen_try_again(d, "cannot remove its domain");
}

/* ---- the end ---- */

bool xen_discard(struct driver *d, const struct discard_permit *permit)
{
	enum copy_kind kind = d->state >= XEN_GUEST_RUNS ? COPY_GUEST : COPY_CHECKPOINT;

	if (d->leaving)
		return true;
	/* Without a guest, remusd may still have its last one in mind. */
	if (!discard_allowed(permit, kind) &&
	    !(d->state == XEN_EMPTY && discard_allowed(permit, COPY_GUEST))) {
		qb_log(LOG_CRIT,
		       "%s: internal error: no permit to end its domain; please report it",
		       d->cfg->name);
		return false;
	}
	d->permit = *permit;
	d->leaving = true;
	xen_note(d);
	d->since_ns = now_mono_ns();
	d->unswept |= d->domain_doomed || (d->state >= XEN_BOOTING && !domain_stays(d));
	/* A helper that leaves by itself turns Xen's dirty log off. */
	if (domain_stays(d) && d->ready)
		xen_tell(d, XEN_LEAVE);
	else
		xen_drop_helper(d);
	xen_next_soon(d);
	return true;
}

void xen_discard_void(struct driver *d, const struct copy_facts *facts, const char *why)
{
	struct discard_permit permit =
		discard_decide(d->state >= XEN_GUEST_RUNS ? COPY_GUEST : COPY_CHECKPOINT, facts);

	snprintf(d->why, sizeof(d->why), "%s", why);
	xen_discard(d, &permit);
}

void xen_kill(struct driver *d, const struct discard_permit *permit)
{
	if (xen_discard(d, permit))
		d->by_kill = true;
}

/* Only after xen_discard(), when no child is left. */
static void reset(struct driver *d)
{
	xen_close_pipe(d);
	xen_feed_forget(d);
	xen_copy_leave(&d->copy);
	stream_parser_free(d->parser);
	d->parser = NULL;
	xen_old_free(d->old);
	xen_image_free(d->image);
	d->old = NULL;
	d->image = NULL;
	free(d->config);
	d->config = NULL;
	d->stream = XEN_STREAM_NONE;
	d->claim = XEN_CLAIM_MARKED;
	d->end = XEN_LIFE_UNKNOWN;
	d->permit = (struct discard_permit){ 0 };
	d->by_kill = d->leaving = d->powered_off = d->rebooting = d->powerdown_due = false;
	d->reset = XEN_RESET_NONE;
	d->domain_doomed = d->overdue = d->no_emulator = d->arrives = false;
	d->again = d->settled = d->tracking = d->broken = false;
	d->why[0] = '\0';
	xen_succeeded(d);
	d->state = XEN_EMPTY;
}

void xen_over(struct driver *d)
{
	enum xen_state_of_driver was = d->state;
	bool by_kill = d->by_kill;
	int expected = d->powered_off ? 0 : -1;
	char why[sizeof(d->why)];

	if (!discard_allowed(&d->permit, COPY_GUEST) &&
	    !discard_allowed(&d->permit, COPY_CHECKPOINT))
		return;
	snprintf(why, sizeof(why), "%s", by_kill ? "stopped on request" : d->why);
	reset(d);
	if (was >= XEN_BOOTING)
		qb_log(by_kill ? LOG_INFO : LOG_ERR, "%s: %s", d->cfg->name, why);
	if (by_kill)
		d->ev->gone(d->ctx, 1, why);
	else if (was == XEN_PREPARING)
		d->ev->standby(d->ctx, -EIO, why);
	else if (was == XEN_BOOTING || was == XEN_ACTIVATING)
		d->ev->running(d->ctx, -EIO, why);
	else
		d->ev->gone(d->ctx, expected, why);
}

/* Ends in bounded time, since the destroyer's own tries are. */
void xen_destroy(struct driver *d)
{
	if (d == NULL)
		return;
	/* A domain cannot go on without its remusd, unless it is kept. */
	xen_discard_void(d, &(struct copy_facts){ .torn = true }, "remusd exits");
	d->unswept |= d->destroyer != NULL || (d->helper != NULL && !domain_stays(d));
	xen_child_free(d->writer);
	xen_child_free(d->helper);
	xen_child_free(d->destroyer);
	d->writer = d->helper = d->destroyer = NULL;
	if (d->unswept && (fork_destroyer(d) < 0 || xen_child_wait(d->destroyer) != 0))
		qb_log(LOG_CRIT, "%s: cannot destroy its domain; its output stays held",
		       d->cfg->name);
	xen_child_free(d->destroyer);
	reset(d);
	xen_clock_close(d);
	page_bitmap_free(&d->unfed);
	free(d->packed.data);
	free(d->buffer);
	free(d->kept);
	free(d);
}
