/* SPDX-License-Identifier: GPL-2.0-or-later */
/* remusctl_recoveries.c - the command recoveries: what a developer wants to know of a fault. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "command/remusd_replies.h"
#include "remusctl.h"

static void show_trace(const json_t *trace)
{
	const json_t *frame;
	size_t i;

	json_array_foreach((json_t *)(uintptr_t)trace, i, frame)
		printf("%s%s", i == 0 ? "    called from " : " < ", json_string_value(frame));
	if (i > 0)
		putchar('\n');
}

static void show_record(const json_t *r)
{
	const struct recovery_record rec = recovery_record_of(r);

	time_t at = (time_t)json_number_value(json_object_get(r, "time"));
	const char *address = rec.address, *detail = rec.detail;
	char when[32] = "?";
	struct tm tm;

	if (localtime_r(&at, &tm) != NULL)
		strftime(when, sizeof(when), "%F %T", &tm);
	printf("%s  %s[%" PRIu64 "] thread %" PRIu64 ": %s at %s", when, rec.program,
	       rec.pid, rec.thread, rec.signal, rec.at);
	if (address[0] != '\0')
		printf(", address %s", address);
	printf("\n    %s\n    %s%s%s", rec.instruction, rec.action,
	       detail[0] == '\0' ? "" : ": ", detail);
	if (json_object_get(r, "from_ms_ago") != NULL)
		printf(", as it was %" PRIu64 " ms before", rec.from_ms_ago);
	printf(" (the guest was paused for %.1f ms)\n", (double)rec.stood_us / 1000);
	show_trace(json_object_get(r, "trace"));
}

enum ctl_exit ctl_recoveries(const struct ctl *ctl, char *err, size_t err_bytes)
{
	json_t *reply = NULL, *r;
	enum ctl_exit rc = ctl_request(ctl, json_pack("{s:s}", "cmd", "recoveries"), &reply, err,
				       err_bytes);
	size_t i;

	if (rc == CTL_DONE && cli.json) {
		ctl_print_json(reply);
	} else if (rc == CTL_DONE) {
		json_clean(reply);
		json_array_foreach(json_object_get(reply, "records"), i, r)
			show_record(r);
		printf("%s: recovery %s; %" PRIu64 " survived\n", ctl->vm, remusd_reply_of(reply).recovery,
		       remusd_reply_of(reply).recoveries);
	}
	json_decref(reply);
	return rc;
}
