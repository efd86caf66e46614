/* SPDX-License-Identifier: GPL-2.0-or-later */
/* alert_raise.c - see alert_raise.h. */
#include "alert_raise.h"

#include "alert_queue.h"
#include "alert_send.h"
#include "child_run.h"
#include "recipients.h"
#include "util.h"

constexpr unsigned int START_MS = 10'000;

static int start_sender(const char *config_dir, const char *queue, char *err, size_t err_bytes)
{
	char program[PATH_MAX];
	const struct child_run run = { .argv = ARGS(alert_remusctl(program), "--config-dir",
						    config_dir, "alert", "send", queue),
				       .in = CHILD_NULL,
				       .out = CHILD_NULL,
				       .timeout_ms = START_MS };

	return child_check(run, program, err, err_bytes);
}

/* 1: messages wait; 0; or -errno with a line. */
static int queue_for(struct alert_place at, const char *to, const json_t *messages, char *err,
		     size_t err_bytes)
{
	char queue[PATH_MAX];
	int rc = 0, started;

	for (size_t i = 0; i < json_array_size(messages); i++) {
		const int added =
			alert_queue_add(at.run_dir, at.vm, to, json_array_get(messages, i), queue);

		if (added < 0)
			rc = set_err(err, err_bytes, added, "cannot queue an alert in %s: %s",
				     queue, strerror(-added));
	}
	if (alert_queue_add(at.run_dir, at.vm, to, nullptr, queue) == 0)
		return rc;
	started = start_sender(at.config_dir, queue, err, err_bytes);
	if (started < 0)
		return started;
	return rc < 0 ? rc : 1;
}

int alert_raise(struct alert_place at, const json_t *messages, struct alert_raised *out, char *err,
		size_t err_bytes)
{
	struct recipients r;
	int rc = recipients_read(&r, at.config_dir, err, err_bytes);
	struct alert_raised raised = { .recipients = r.n };

	if (rc == -ENOENT)
		rc = 0;
	for (unsigned int i = 0; i < r.n; i++) {
		const int waits = queue_for(at, r.to[i], messages, err, err_bytes);

		raised.idle += waits == 0;
		if (waits < 0)
			rc = waits;
	}
	if (out != nullptr)
		*out = raised;
	return rc;
}
