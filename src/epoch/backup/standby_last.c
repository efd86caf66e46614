/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * standby_last.c - the guest has ended for good, and its last writes come without memory.
 *
 *	LAST ─▶ the store takes them ─▶ the checkpoint is discarded ─▶ they are on the disks
 *	     ─▶ the disks get the id ─▶ LAST_ACK
 *
 * Until the store has all of them, the checkpoint stays and can be resumed: to the backup, an end
 * of the connection is the primary's failure.  From then on the disks are ahead of it (S9).
 */
#include <qb/qblog.h>

#include "discard.h"
#include "standby_priv.h"

/* Answers to the store's requests come with this, so that they can be cancelled alone. */
static struct standby *standby_of(void *ctx)
{
	return ((struct standby_last *)ctx)->standby;
}

void standby_last_forget(struct standby *s)
{
	if (s->last.standby != NULL)
		disks_forget(s->env->disks, &s->last);
	s->last = (struct standby_last){ 0 };
}

static void on_refreshed(void *ctx, int rc, uint64_t number, const char *why)
{
	struct standby *s = standby_of(ctx);
	uint8_t frame[WIRE_SMALL_MAX];

	(void)rc; /* the request only marks the place of the status */
	(void)number;
	(void)why;
	qb_log(LOG_NOTICE, "%s: the guest has ended on %s, and its last writes are here",
	       standby_vm_name(s), env_peer(s->env)->name);
	standby_send_frame(s, frame, wire_put_last(frame, WIRE_LAST_ACK, &s->last.message));
}

static void on_stored(void *ctx, int rc, uint64_t number, const char *why)
{
	struct standby *s = standby_of(ctx);

	(void)number;
	if (rc < 0)
		standby_disks_fail(s, why);
	else
		disks_refresh(s->env->disks, on_refreshed, ctx);
}

static void on_written(void *ctx, int rc, uint64_t number, const char *why)
{
	struct standby *s = standby_of(ctx);

	(void)number;
	if (rc < 0)
		standby_disks_fail(s, why);
	else
		disks_request(s->env->disks, "mark-last", s->last.message.id, on_stored, ctx);
}

void standby_last_taken(struct standby *s)
{
	const struct copy_facts facts = { .ended = true };
	struct discard_permit permit;
	struct disks *d = s->env->disks;

	if (s->last.standby == NULL || s->disks_taken != s->last.message.epoch)
		return;
	permit = discard_decide(COPY_CHECKPOINT, &facts);
	standby_discard_checkpoint(s, &permit);
	standby_disks_disconnect(s); /* the store would end the link */
	if (s->env->cfg->shared) {   /* the primary writes them */
		disks_request(d, "discard", 0, on_stored, &s->last);
		return;
	}
	disks_pass_by(d, 0, 0);
	disks_commit(d, s->last.message.epoch);
	if (disks_through(d, on_written, &s->last))
		on_written(&s->last, 0, 0, "");
}

static void got_last(struct standby *s, const uint8_t *payload, size_t len)
{
	struct wire_last m;

	if (wire_get_last(payload, len, &m) < 0 || s->last.standby != NULL || s->disks == NULL ||
	    m.epoch <= s->disks_taken) {
		standby_feed(s, CEV_DATA, false);
		return;
	}
	standby_feed(s, CEV_LINK_UP, true); /* drops the open epoch's memory */
	if (s->conn == NULL)
		return;
	s->left = true;
	s->last = (struct standby_last){ .standby = s, .message = m };
	s->events->last_writes(s->ctx);
}

bool standby_last_frame(struct standby *s, unsigned int type, const uint8_t *payload, size_t len)
{
	if (type == WIRE_LAST) {
		got_last(s, payload, len);
		return true;
	}
	if (s->last.standby == NULL || type == WIRE_REFUSE || type == WIRE_FITNESS ||
	    type == WIRE_CONFIG)
		return false;
	if ((type != WIRE_DISK_STATE && type != WIRE_DISK_DATA && type != WIRE_DISK_END) ||
	    !standby_disks_got(s, type, payload, len))
		standby_feed(s, CEV_DATA, false);
	return true;
}
