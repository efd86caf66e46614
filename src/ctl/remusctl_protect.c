/* SPDX-License-Identifier: GPL-2.0-or-later */
/* remusctl_protect.c - `remusctl protect`; with --off it waits until output leaves. */
#include <errno.h>
#include <string.h>
#include <time.h>

#include "remusctl.h"
#include "remusd_replies.h"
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

static enum ctl_exit switch_off(const struct ctl *ctl, char *err, size_t err_bytes)
{
	static const struct timespec pause = { .tv_nsec = 20000000 };
	uint64_t deadline = now_mono_ns() + (uint64_t)ctl->timeout_ms * NS_PER_MS;
	json_t *s = NULL;
	enum ctl_exit x =
		ctl_request(ctl, json_pack("{s:s}", "cmd", "protect-off"), &s, err, err_bytes);
	int rc = -EAGAIN;

	while (x == CTL_DONE && rc == -EAGAIN) {
		nanosleep(&pause, NULL);
		json_decref(s);
		s = NULL;
		x = ctl_request(ctl, json_pack("{s:s}", "cmd", "status"), &s, err, err_bytes);
		if (x == CTL_DONE)
			rc = judge_off(s, err, err_bytes);
		if (x == CTL_DONE && rc < 0 && (rc != -EAGAIN || now_mono_ns() >= deadline))
			x = rc == -EAGAIN ? CTL_OUTCOME_UNKNOWN : CTL_REFUSED;
	}
	if (x == CTL_DONE && ctl->json)
		ctl_print_json(s);
	else if (x == CTL_DONE && !ctl->quiet)
		printf("%s: protect: done: off; %s cannot take over until 'remusctl protect %s --on'\n",
		       ctl->vm, remusd_status_of(s).peer, ctl->vm);
	json_decref(s);
	return x;
}

enum ctl_exit ctl_protect(const struct ctl *ctl, char *err, size_t err_bytes)
{
	struct ctl off = *ctl;

	if (ctl->off && ctl->on)
		return set_err(err, err_bytes, CTL_USAGE, "use --off or --on, not both");
	if (!ctl->off)
		return ctl_action(ctl, err, err_bytes);
	off.cmd = "protect --off"; /* for the message about an older remusd */
	return switch_off(&off, err, err_bytes);
}
