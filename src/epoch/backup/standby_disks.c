/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * standby_disks.c - the guest's disks at the backup: the store takes an epoch's part of
 * them before the epoch is committed, and has made them that epoch before the guest is
 * started from it.
 */
#include <errno.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <string.h>

#include "env_calls.h"
#include "handshake.h"
#include "resting_timer.h"
#include "standby_priv.h"
#include "util.h"

#define LOAD_AGAIN_NS UINT64_C(500000000)

void standby_disks_fail(struct standby *s, const char *why)
{
	char text[WIRE_TEXT_MAX + 1];

	snprintf(text, sizeof(text), "disks: %.*s", WIRE_TEXT_MAX - 8, why);
	if (s->conn == NULL)
		return;
	standby_refuse_conn(s, s->conn, WIRE_REFUSE_BUSY, text);
	standby_close_conn(s);
	standby_feed(s, CEV_LINK_DOWN, true);
	s->events->parted(s->ctx, STANDBY_CLOSED);
}

/* What this node has of the disks, to the primary's store. */
static void on_frames(void *ctx)
{
	struct standby *s = ctx;
	uint8_t *frame;
	uint64_t epoch;
	size_t room;
	unsigned int type;

	while (s->conn != NULL && (type = disk_link_peek(s->disks)) != 0) {
		if (type == STORE_FRAME_FILLED) {
			standby_blocks_filled(s);
			continue;
		}
		frame = conn_reserve(s->conn, STORE_FRAME_MAX, &room);
		if (frame == NULL)
			return; /* room() comes */
		conn_commit(s->conn, disk_link_next(s->disks, frame, &epoch));
		if (type == STORE_FRAME_BLOCKS_READ)
			standby_blocks_answered(s);
	}
}

static void on_room(void *ctx)
{
	struct standby *s = ctx;

	if (s->conn != NULL)
		conn_go_on(s->conn);
}

static void on_said(void *ctx, unsigned int type, uint64_t number, const char *text)
{
	struct standby *s = ctx;

	switch (type) {
	case STORE_FRAME_TAKEN:
		if (s->disks_taken == 0) /* a sync has changed their lineage, which LAST may need */
			disks_refresh(s->env->disks, NULL, NULL);
		s->disks_taken = number;
		on_room(s);
		standby_last_taken(s);
		break;
	case STORE_FRAME_NEWS: disks_refresh(s->env->disks, NULL, NULL); break;
	case STORE_FRAME_FAILED:
		/* A bad block that the store has found must be known before the next link. */
		disks_refresh(s->env->disks, NULL, NULL);
		standby_disks_fail(s, text);
		break;
	default: standby_disks_fail(s, "the disk store sent an unexpected message");
	}
}

static void on_down(void *ctx)
{
	standby_disks_fail(ctx, "the store has closed the link");
}

static const struct disk_link_events link_events = {
	.frames = on_frames,
	.room = on_room,
	.said = on_said,
	.down = on_down,
};

static void connect_store(struct standby *s)
{
	int rc;

	rc = disks_link(s->env->disks, &s->disks, STORE_FRAME_TAKE,
			handshake_store_peer(s->capabilities),
			s->engine.committed, &link_events, s);
	if (rc < 0)
		standby_disks_fail(s, strerror(-rc));
}

static void on_discarded(void *ctx, int rc, uint64_t epoch, const char *why)
{
	struct standby *s = ctx;

	(void)epoch;
	if (s->conn == NULL || s->disks != NULL)
		return;
	if (rc < 0)
		standby_disks_fail(s, why);
	else
		connect_store(s);
}

/* The primary is agreed on: what a guest wrote that ran here last is nobody's past. */
void standby_disks_connect(struct standby *s)
{
	standby_disks_disconnect(s);
	if (s->env->disks != NULL && (s->capabilities & HANDSHAKE_CAP_DISKS) != 0 &&
	    !disks_discard(s->env->disks, on_discarded, s))
		connect_store(s);
}

void standby_disks_disconnect(struct standby *s)
{
	disk_link_close(s->disks);
	s->disks = NULL;
	s->disks_taken = s->blocks_asked = 0;
}

bool standby_needs_store(const struct standby *s)
{
	return s->conn != NULL ? (s->capabilities & HANDSHAKE_CAP_DISKS) != 0 :
				 s->engine.committed != 0;
}

void standby_disks_room(struct standby *s)
{
	if (s->disks != NULL)
		on_frames(s);
}

bool standby_disks_got(struct standby *s, unsigned int type, const uint8_t *payload,
		       size_t len)
{
	if (s->disks == NULL)
		return false;
	if (disk_link_put(s->disks, type, payload, len) == -EAGAIN)
		conn_wait(s->conn);
	return true;
}

bool standby_disks_wait(struct standby *s, uint64_t epoch)
{
	if (s->disks == NULL || s->disks_idle || s->disks_taken >= epoch)
		return false;
	conn_wait(s->conn);
	return true;
}

void standby_disks_commit(struct standby *s)
{
	if (s->disks_idle) {
		disks_pass_by(s->env->disks, s->disks_taken, s->engine.committed);
		return;
	}
	s->disks_copied = s->disks_lost = false;
	disks_pass_by(s->env->disks, 0, 0);
	if ((s->capabilities & HANDSHAKE_CAP_DISKS) != 0)
		disks_commit(s->env->disks, s->engine.committed);
}

/* ---- taking over ---- */

static void load_again(void *data)
{
	struct standby *s = data;

	if (s->env->guest == ENV_STANDBY) /* else the memory is gone */
		standby_disks_load(s);
}

static void start_guest(struct standby *s);

/* The store takes over only once.  If it has died meanwhile, standby_disks_back() comes. */
static void start_guest_again(void *data)
{
	struct standby *s = data;

	if (s->env->guest == ENV_STANDBY && (s->env->disks == NULL || disks_ready(s->env->disks)))
		start_guest(s);
}

/* S10: a disk that is full, or any other error, does not cost the epoch. */
static void load_later(struct standby *s, void (*again)(void *data), const char *what,
		       const char *why)
{
	char text[512];

	snprintf(text, sizeof(text), "%s: %s", what, why);
	loop_timer_set(&s->load, s->env->loop, QB_LOOP_HIGH, LOAD_AGAIN_NS, s, again);
	s->events->loading(s->ctx, -EAGAIN, text);
}

static void start_guest(struct standby *s)
{
	size_t bytes;
	const void *state = receiver_device_state(s->receiver, &bytes);
	char err[400] = "";

	if (driver_activate(s->env, state, bytes, err, sizeof(err)) < 0)
		load_later(s, start_guest_again, "the hypervisor", err);
	else
		s->events->loading(s->ctx, 0, "");
}

static void on_taken_over(void *ctx, int rc, uint64_t epoch, const char *why)
{
	struct standby *s = ctx;

	if (s->engine.state != COMMIT_LOADING || s->engine.committed != epoch ||
	    s->env->guest != ENV_STANDBY)
		return; /* closed meanwhile, or the memory is gone */
	if (rc == 0)
		start_guest(s);
	else
		load_later(s, load_again, "the disks", why);
}

void standby_disks_load(struct standby *s)
{
	if (s->env->disks == NULL)
		start_guest(s);
	else if (s->disks_lost) /* no wait brings the writes back */
		s->events->loading(s->ctx, -ENODATA, STANDBY_DISKS_LOST);
	else if (disks_ready(s->env->disks)) /* else standby_disks_back() comes */
		disks_takeover(s->env->disks, s->engine.committed, on_taken_over, s);
}

void standby_disks_gone(struct standby *s)
{
	const struct vm_config *c = s->env->cfg;

	if (c->shared && c->stored > 0 && s->env->guest == ENV_STANDBY &&
	    s->engine.committed != 0 && !s->disks_copied)
		s->disks_lost = true;
	standby_disks_fail(s, "the store is gone");
}

void standby_disks_back(struct standby *s)
{
	if (s->engine.state != COMMIT_LOADING)
		return;
	loop_timer_cancel(&s->load);
	standby_disks_load(s);
}
