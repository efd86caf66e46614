/* SPDX-License-Identifier: GPL-2.0-or-later */
/* remusctl_doctor.c - the findings of doctor_gather.h, as they come. */
#include <errno.h>

#include "inspect/doctor/doctor_gather.h"
#include "remusctl.h"
#include "util.h"

#define LEVEL_COLUMNS 9
#define TOPIC_COLUMNS 12

struct report {
	json_t *findings;
	unsigned int count[DOCTOR_LEVELS];
	bool incomplete;
};

static void print_finding(enum doctor_level level, const char *topic, const char *text,
			  const char *advice)
{
	static const enum paint paints[DOCTOR_LEVELS] = {
		[DOCTOR_OK] = PAINT_GOOD,
		[DOCTOR_UNKNOWN] = PAINT_BUSY,
		[DOCTOR_WARN] = PAINT_BUSY,
		[DOCTOR_FAIL] = PAINT_BAD,
	};

	screen_put(stdout, doctor_level_to_str(level), LEVEL_COLUMNS, paints[level]);
	printf("%-*s%s\n", TOPIC_COLUMNS, topic, text);
	if (*advice != '\0')
		printf("%*s-> %s\n", LEVEL_COLUMNS + TOPIC_COLUMNS, "", advice);
	(void)fflush(stdout); /* main() reports an error */
}

static void add(void *ctx, struct doctor_finding f)
{
	struct report *r = ctx;
	char text[2 * sizeof(f.text)];

	r->count[f.level]++;
	text_clean(f.text, text, sizeof(text));
	if (!cli.json)
		print_finding(f.level, f.topic, text, f.advice);
	else if (json_array_append_new(r->findings,
				       json_pack("{s:s, s:s, s:s, s:s}", "level",
						 doctor_level_to_str(f.level), "topic", f.topic,
						 "text", text, "advice", f.advice)) < 0)
		r->incomplete = true;
}

static enum ctl_exit conclude(const struct report *r)
{
	enum ctl_exit x = r->incomplete ? CTL_OUTCOME_UNKNOWN : CTL_DONE;
	json_t *j;

	if (r->count[DOCTOR_FAIL] > 0)
		x = CTL_REFUSED;
	if (!cli.json) {
		printf("\n%u fail, %u warn, %u unknown\n", r->count[DOCTOR_FAIL],
		       r->count[DOCTOR_WARN], r->count[DOCTOR_UNKNOWN]);
		return x;
	}
	j = json_pack("{s:b, s:i, s:O}", "ok", x == CTL_DONE, "exit", (int)x, "findings",
		      r->findings);
	if (j == NULL)
		return CTL_CANNOT_ASK;
	ctl_print_json(j);
	json_decref(j);
	return x;
}

enum ctl_exit ctl_doctor(const struct ctl *ctl, char *err, size_t err_bytes)
{
	struct report r = { .findings = json_array() };
	enum ctl_exit x;

	if (!doctor_run(ctl, add, &r))
		r.incomplete = true;
	x = conclude(&r);
	json_decref(r.findings);
	if (x == CTL_CANNOT_ASK)
		set_err(err, err_bytes, -ENOMEM, "out of memory");
	return x;
}
