/* SPDX-License-Identifier: GPL-2.0-or-later */
/* report_data.c - remusd's answers as rows; see report.h. */
#include <errno.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "report.h"
#include "util.h"

enum type { NUMBER, WHOLE, TEXT, YES };

struct column {
	const char *name;
	enum type type;
	size_t at;
};

#define OF(type, member) offsetof(struct type, member)

static const struct column minute_columns[] = {
	{ "at", WHOLE, OF(report_minute, at) },
	{ "role", TEXT, OF(report_minute, role) },
	{ "state", TEXT, OF(report_minute, state) },
	{ "link_up", YES, OF(report_minute, link_up) },
	{ "epochs", NUMBER, OF(report_minute, epochs) },
	{ "pause_p50_us", NUMBER, OF(report_minute, pause_p50_us) },
	{ "pause_p99_us", NUMBER, OF(report_minute, pause_p99_us) },
	{ "ack_p99_us", NUMBER, OF(report_minute, ack_p99_us) },
	{ "lag_ms", NUMBER, OF(report_minute, lag_ms) },
	{ "seconds", NUMBER, OF(report_minute, seconds) },
	{ "safe_s", NUMBER, OF(report_minute, safe_s) },
	{ "held_s", NUMBER, OF(report_minute, held_s) },
	{ "bytes_raw", NUMBER, OF(report_minute, bytes_raw) },
	{ "bytes_sent", NUMBER, OF(report_minute, bytes_sent) },
	{ "sync_bytes_sent", NUMBER, OF(report_minute, sync_bytes_sent) },
	{ "dropped", NUMBER, OF(report_minute, dropped) },
	{ "resyncs", NUMBER, OF(report_minute, resyncs) },
	{ "kind", TEXT, OF(report_minute, kind) },
};

static const struct column event_columns[] = {
	{ "at", WHOLE, OF(report_event, at) },
	{ "role", TEXT, OF(report_event, role) },
	{ "state", TEXT, OF(report_event, state) },
	{ "reason", TEXT, OF(report_event, reason) },
	{ "link_up", YES, OF(report_event, link_up) },
	{ "generation", WHOLE, OF(report_event, generation) },
	{ "kind", TEXT, OF(report_event, kind) },
	{ "what", TEXT, OF(report_event, what) },
};

static void set(char *member, enum type type, const json_t *value)
{
	const char *text = json_string_value(value);

	switch (type) {
	case NUMBER: *(double *)(void *)member = json_number_value(value); break;
	case WHOLE: *(int64_t *)(void *)member = json_integer_value(value); break;
	case TEXT: *(const char **)(void *)member = text == NULL ? "" : text; break;
	case YES: *(bool *)(void *)member = json_is_true(value); break;
	}
}

static void take_row(char *row, const struct column *columns, size_t n, const json_t *names,
		     const json_t *values)
{
	const char *name;

	for (size_t i = 0; i < n; i++) {
		set(row + columns[i].at, columns[i].type, NULL);
		for (size_t j = 0; j < json_array_size(names); j++) {
			name = json_string_value(json_array_get(names, j));
			if (name != NULL && strcmp(name, columns[i].name) == 0)
				set(row + columns[i].at, columns[i].type,
				    json_array_get(values, j));
		}
	}
}

/* Room for `more` rows, which may be none. */
static void *grow(void *rows, size_t n, size_t more, size_t bytes)
{
	return realloc(rows, (n + more + 1) * bytes);
}

static bool is_of_last_day(const struct report *r, int64_t at)
{
	return at > r->now - REPORT_SPAN_S && at <= r->now + 60;
}

int report_take(struct report *r, json_t *reply)
{
	const json_t *names = json_object_get(reply, "columns");
	const json_t *minutes = json_object_get(reply, "minutes");
	const json_t *events = json_object_get(reply, "events");
	const json_t *rows = minutes != NULL ? minutes : events;
	size_t n = json_array_size(rows);
	struct report_minute *m;
	struct report_event *e;

	if (!json_is_array(rows) || !json_is_array(names))
		return -EBADMSG;
	if (r->kept == NULL)
		r->kept = json_array();
	m = grow(r->minute, r->minutes, minutes != NULL ? n : 0, sizeof(*m));
	r->minute = m == NULL ? r->minute : m;
	e = grow(r->event, r->events, minutes == NULL ? n : 0, sizeof(*e));
	r->event = e == NULL ? r->event : e;
	if (m == NULL || e == NULL || json_array_append(r->kept, reply) < 0)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++) {
		const json_t *row = json_array_get(rows, i);

		if (minutes != NULL) {
			take_row((char *)&m[r->minutes], minute_columns, ARRAY_LEN(minute_columns),
				 names, row);
			r->minutes += is_of_last_day(r, m[r->minutes].at);
		} else {
			take_row((char *)&e[r->events], event_columns, ARRAY_LEN(event_columns),
				 names, row);
			r->events += is_of_last_day(r, e[r->events].at);
		}
	}
	return 0;
}

void report_free(struct report *r)
{
	free(r->minute);
	free(r->event);
	json_decref(r->kept);
	memset(r, 0, sizeof(*r));
}
