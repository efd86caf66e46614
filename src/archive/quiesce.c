/* SPDX-License-Identifier: GPL-2.0-or-later */
/* quiesce.c - see quiesce.h. */
#include "quiesce.h"

#include <errno.h>
#include <poll.h>

#include "node/remusd_ask.h"
#include "store_view.h"
#include "util.h"

#define HOLD_MS 10000	/* unless --timeout is given */
#define AGENT_MS 180000 /* more than remusd waits for the guest agent */

static enum ctl_exit ask(const struct ctl *ctl, int timeout_ms, json_t *request, json_int_t *hold,
			 char *err, size_t err_bytes)
{
	struct ctl timed = *ctl;
	json_t *reply = NULL;
	enum ctl_exit x;

	timed.cmd = "--quiesce";
	timed.timeout_ms = timeout_ms;
	x = ctl_request(&timed, request, &reply, err, err_bytes);
	if (hold != NULL)
		*hold = show_num(reply, "hold");
	json_decref(reply);
	return x;
}

static int left_ms(uint64_t deadline_ms)
{
	uint64_t now = now_boot_ms();

	return now < deadline_ms ? (int)(deadline_ms - now) : 0;
}

static bool look(int store, uint64_t deadline_ms, struct store_view *v)
{
	const uint64_t deadline_ns = now_mono_ns() + (uint64_t)left_ms(deadline_ms) * NS_PER_MS;

	return store_view_ask(store, deadline_ns, v) && (v->held || v->through);
}

/* The store holds a protected guest's writes until the backup has acknowledged their checkpoint,
 * and a snapshot has only what is on the disks.  The first epoch that is sealed from now on has
 * the last writes before the freeze.  Its number cannot be predicted: a resync renumbers. */
static bool await_disks(const struct ctl *ctl, int store, uint64_t deadline_ms)
{
	struct store_view first, now;
	uint64_t wanted = 0;
	char ignored[256];

	if (!look(store, deadline_ms, &first))
		return false;
	if (first.through)
		return true;
	/* This only shortens the wait for the next regular checkpoint. */
	ask(ctl, left_ms(deadline_ms) + 1, json_pack("{s:s}", "cmd", "checkpoint"), NULL, ignored,
	    sizeof(ignored));
	while (left_ms(deadline_ms) > 0 && look(store, deadline_ms, &now)) {
		if (wanted == 0 && now.sealed != first.sealed)
			wanted = now.sealed;
		if (now.through || (wanted != 0 && now.settled >= wanted))
			return true;
		(void)poll(NULL, 0, STORE_VIEW_POLL_MS);
	}
	return false;
}

enum ctl_exit quiesce_begin(const struct ctl *ctl, struct quiesce *q, int store, char *err,
			    size_t err_bytes)
{
	int hold_ms = ctl->timeout_given ? ctl->timeout_ms : HOLD_MS;
	json_t *request = json_pack("{s:s, s:i}", "cmd", "freeze", "hold_ms", hold_ms);
	enum ctl_exit x = ask(ctl, AGENT_MS, request, &q->hold, err, err_bytes);

	if (x != CTL_DONE || await_disks(ctl, store, now_boot_ms() + (uint64_t)hold_ms))
		return x;
	set_err(err, err_bytes, -ETIMEDOUT,
		"the frozen guest's writes did not reach the disks "
		"here within %g s: see 'remusctl status %s', or raise --timeout",
		hold_ms / 1000.0, ctl->vm);
	return CTL_REFUSED;
}

enum ctl_exit quiesce_end(const struct ctl *ctl, struct quiesce *q, enum ctl_exit x, char *err,
			  size_t err_bytes)
{
	enum ctl_exit thawed;
	char why[512] = "";

	if (q->hold == 0)
		return x;
	thawed = ask(ctl, AGENT_MS, json_pack("{s:s, s:I}", "cmd", "thaw", "hold", q->hold), NULL,
		     why, sizeof(why));
	q->hold = 0;
	if (x != CTL_DONE)
		return x;
	if (thawed != CTL_DONE)
		set_err(err, err_bytes, -EIO, "no snapshot was taken: %s", why);
	return thawed;
}
