/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * move.c - the command move: the guest goes on at the other node.
 *
 * remusd does it, with the other node's; here is what is said, and the wait for
 * protection, which this node sees from whichever end it is at now.
 */
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "change.h"
#include "command/command.h"
#include "node/remusd_ask.h"
#include "command/remusd_replies.h"
#include "util.h"

#define LOOK_AGAIN_NS 200000000

/* The guest runs at the other node, and this one is to have an epoch of it. */
static enum ctl_exit wait_standby(const struct ctl *ctl, json_t **status, char *err, size_t err_bytes)
{
	const uint64_t wait_ns = (uint64_t)ctl->timeout_ms * NS_PER_MS;
	const uint64_t sync_end = now_mono_ns() + (uint64_t)ctl_long_timeout_ms(ctl) * NS_PER_MS;
	uint64_t end = now_mono_ns() + wait_ns;
	uint64_t epoch = 0;
	json_t *s = NULL;
	enum ctl_exit x;
	bool done;

	do {
		json_decref(s);
		x = ctl_request(ctl, json_pack("{s:s}", "cmd", "status"), &s, err, err_bytes);
		done = status_view(s).link_up && status_view(s).state == SEEN_STANDBY &&
		       !json_is_true(json_object_get(s, "untried"));
		/* An unfit backup gets epochs too, and they bring it no nearer. */
		if (remusd_status_of(s).epoch_committed != epoch && !status_view(s).unfit)
			end = now_mono_ns() + wait_ns;
		epoch = remusd_status_of(s).epoch_committed;
		/* A backup does not know how far its sync is. */
		if (status_view(s).link_up && !status_view(s).unfit && !status_view(s).runs_guest)
			end = max_u64(end, min_u64(now_mono_ns() + wait_ns, sync_end));
	} while (x == CTL_DONE && !done && now_mono_ns() < end && usleep(LOOK_AGAIN_NS / 1000) == 0);
	if (x == CTL_DONE && !done) {
		set_err(err, err_bytes, -ETIMEDOUT, "it runs on %s, but is not protected yet: see "
			"'remusctl status %s' there", remusd_status_of(s).peer, ctl->vm);
		x = CTL_REFUSED;
	}
	*status = s;
	return x;
}

enum ctl_exit vm_switch_over(const struct ctl *ctl, bool waits, json_t **result, char *err,
			     size_t err_bytes)
{
	enum ctl_exit x = ctl_request(ctl, json_pack("{s:s}", "cmd", "move"), result, err,
				      err_bytes);
	const struct remusd_reply moved = remusd_reply_of(*result);
	char took[32];

	if (x == CTL_DONE)
		ctl_tell(NEWS_STEP, "%s: move: runs on %s, after %s", ctl->vm, moved.runs_on,
			 show_us((long long)moved.took_us, took, sizeof(took)));
	if (x != CTL_DONE || !waits)
		return x;
	json_decref(*result);
	return moved.here || ctl->remote != NULL ? protection_await(ctl, result, err, err_bytes) :
						   wait_standby(ctl, result, err, err_bytes);
}
