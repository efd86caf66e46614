/* SPDX-License-Identifier: GPL-2.0-or-later */
/* protection.c - see change.h. */
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "change.h"
#include "command/command.h"
#include "node/remusd_ask.h"
#include "command/remusd_replies.h"
#include "util.h"

/* 0: done; -EAGAIN: not yet, with a line; else it has failed. */
static int judge_off(const json_t *status, char *err, size_t err_bytes)
{
	const char *vm = remusd_status_of(status).vm;
	char summary[256];

	show_summary(status, summary, sizeof(summary));
	if (!status_view(status).protection_off)
		return set_err(err, err_bytes, -ECANCELED,
			       "protection is not switched off: %s: see the log of remusd",
			       summary);
	if (status_view(status).runs_alone)
		return 0;
	return set_err(err, err_bytes, -EAGAIN,
		       "protection is not yet switched off, and remusd keeps trying: %s: see "
		       "'remusctl status %s'",
		       summary, vm);
}

enum ctl_exit protection_switch_off(const struct ctl *ctl, json_t **status, char *err,
				    size_t err_bytes)
{
	uint64_t deadline = now_mono_ns() + (uint64_t)ctl->timeout_ms * NS_PER_MS;
	json_t *s = NULL;
	enum ctl_exit x =
		ctl_request(ctl, json_pack("{s:s}", "cmd", "protect-off"), &s, err, err_bytes);
	int rc = -EAGAIN;

	while (x == CTL_DONE && rc == -EAGAIN) {
		usleep(20 * 1000);
		json_decref(s);
		s = NULL;
		x = ctl_request(ctl, json_pack("{s:s}", "cmd", "status"), &s, err, err_bytes);
		if (x == CTL_DONE)
			rc = judge_off(s, err, err_bytes);
		if (x == CTL_DONE && rc < 0 && (rc != -EAGAIN || now_mono_ns() >= deadline))
			x = rc == -EAGAIN ? CTL_OUTCOME_UNKNOWN : CTL_REFUSED;
	}
	*status = s;
	return x;
}

/* ---- waiting for it ---- */

/* What moves while the first copy is under way. */
struct seen {
	uint64_t pages, epochs, sent, disks;
	bool link_up;
};

static bool moved(struct seen *last, const json_t *status)
{
	struct seen now = {
		.pages = remusd_status_of(status).sync_done_pages,
		.epochs = remusd_status_of(status).epochs,
		.sent = remusd_status_of(status).sync_bytes_sent,
		.disks = remusd_status_of(status).disks_differ_bytes,
		.link_up = status_view(status).link_up,
	};
	/* The disks go first.  Their figure rises with the guest's writes, also without a backup. */
	bool same = now.pages == last->pages && now.epochs == last->epochs &&
		    now.sent == last->sent && now.link_up == last->link_up &&
		    now.disks >= last->disks;

	*last = now;
	return !same;
}

static int not_yet(const json_t *status, uint64_t deadline, char *err, size_t err_bytes)
{
	char summary[256];

	if (status_view(status).runs_guest && now_mono_ns() < deadline)
		return 0;
	show_summary(status, summary, sizeof(summary));
	return set_err(err, err_bytes, -ETIMEDOUT,
		       "not protected: %s: see "
		       "'remusctl status %s'",
		       summary, remusd_status_of(status).vm);
}

/* A large guest takes its time: it is given up when nothing has moved for
 * --timeout.  remusd goes on trying. */
enum ctl_exit protection_await(const struct ctl *ctl, json_t **status, char *err, size_t err_bytes)
{
	uint64_t wait_ns = (uint64_t)ctl->timeout_ms * 1000000u;
	uint64_t deadline = now_mono_ns() + wait_ns;
	struct seen last = { 0 };
	json_t *s = NULL;
	enum ctl_exit x;

	for (;; usleep(200 * 1000)) {
		json_decref(s);
		x = ctl_request(ctl, json_pack("{s:s}", "cmd", "status"), &s, err, err_bytes);
		if (x != CTL_DONE || status_view(s).is_protected)
			break;
		ctl_tell_sync(s);
		/* Checkpoints go on with an unfit backup, and bring no protection. */
		if (moved(&last, s) && !status_view(s).unfit)
			deadline = now_mono_ns() + wait_ns;
		if (not_yet(s, deadline, err, err_bytes) < 0) {
			x = CTL_REFUSED;
			break;
		}
	}
	ctl_end_progress();
	*status = s;
	return x;
}
