/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * remusctl_move.c - the command move: the guest goes on at the other node.
 *
 * remusd does it, with the other node's; here is what is said, and the wait for
 * protection, which this node sees from whichever end it is at now.
 */
#include <errno.h>
#include <string.h>
#include <time.h>

#include "remusctl.h"
#include "util.h"

#define LOOK_AGAIN_NS 200000000

/* The guest runs at the other node, and this one is to have an epoch of it. */
static enum ctl_exit wait_standby(const struct ctl *ctl, char *err, size_t err_bytes)
{
	static const struct timespec pause = { .tv_nsec = LOOK_AGAIN_NS };
	const uint64_t wait_ns = (uint64_t)ctl->timeout_ms * NS_PER_MS;
	const uint64_t sync_end = now_mono_ns() + (uint64_t)ctl_long_timeout_ms(ctl) * NS_PER_MS;
	uint64_t end = now_mono_ns() + wait_ns;
	long long epoch = 0;
	json_t *s = NULL;
	enum ctl_exit x;
	bool done;

	do {
		json_decref(s);
		x = ctl_request(ctl, json_pack("{s:s}", "cmd", "status"), &s, err, err_bytes);
		done = status_view(s).link_up && status_view(s).state == SEEN_STANDBY &&
		       !json_is_true(json_object_get(s, "untried"));
		/* An unfit backup gets epochs too, and they bring it no nearer. */
		if (show_num(s, "epoch_committed") != epoch && !status_view(s).unfit)
			end = now_mono_ns() + wait_ns;
		epoch = show_num(s, "epoch_committed");
		/* A backup does not know how far its sync is. */
		if (status_view(s).link_up && !status_view(s).unfit && !status_view(s).runs_guest)
			end = max_u64(end, min_u64(now_mono_ns() + wait_ns, sync_end));
	} while (x == CTL_DONE && !done && now_mono_ns() < end && nanosleep(&pause, NULL) == 0);
	if (x == CTL_DONE && !done) {
		set_err(err, err_bytes, -ETIMEDOUT, "it runs on %s, but is not protected yet: see "
			"'remusctl status %s' there", show_str(s, "peer"), ctl->vm);
		x = CTL_REFUSED;
	} else if (x == CTL_DONE && ctl->json) {
		ctl_print_json(s);
	} else if (x == CTL_DONE) {
		printf("%s: move: done: protected by %s\n", ctl->vm, show_str(s, "node"));
	}
	json_decref(s);
	return x;
}

static enum ctl_exit switch_over(const struct ctl *ctl, char *err, size_t err_bytes)
{
	json_t *reply = NULL;
	enum ctl_exit x = ctl_request(ctl, json_pack("{s:s}", "cmd", "move"), &reply, err,
				      err_bytes);
	bool here = json_is_true(json_object_get(reply, "here"));
	char took[32];

	if (x == CTL_REFUSED && ctl_is_older(reply))
		set_err(err, err_bytes, -EIO,
			"its remusd is too old to support move: run 'remusctl demote %s' on the "
			"primary, then 'remusctl activate %s' on the other node", ctl->vm,
			ctl->vm);
	if (x == CTL_DONE && !ctl->json)
		printf("%s: move: runs on %s, after %s\n", ctl->vm, show_str(reply, "runs_on"),
		       show_us(show_num(reply, "took_us"), took, sizeof(took)));
	else if (x == CTL_DONE && !ctl->wait)
		ctl_print_json(reply);
	fflush(stdout);
	json_decref(reply);
	if (x != CTL_DONE || !ctl->wait)
		return x;
	return here || ctl->remote != NULL ? ctl_wait_protected(ctl, err, err_bytes) :
					     wait_standby(ctl, err, err_bytes);
}

enum ctl_exit ctl_move(const struct ctl *ctl, char *err, size_t err_bytes)
{
	return (ctl->to != NULL ? ctl_move_to : switch_over)(ctl, err, err_bytes);
}
