/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vm_recoveries.h"

#include <stdio.h>
#include <string.h>

#define MINUTE_NS ((uint64_t)60 * 1000000000)

static const char *text(const json_t *o, const char *key)
{
	const char *s = json_string_value(json_object_get(o, key));

	return s == NULL ? "" : s;
}

static int number(const json_t *o, const char *key)
{
	return (int)json_integer_value(json_object_get(o, key));
}

static void keep(struct recoveries *r, const json_t *record)
{
	if (r->records == NULL)
		r->records = json_array();
	if (json_array_size(r->records) >= RECOVERIES_KEPT)
		json_array_remove(r->records, 0);
	json_array_append_new(r->records, json_deep_copy(record));
}

static bool may_log(struct recoveries *r, uint64_t now_ns)
{
	if (r->minute_ns == 0 || now_ns - r->minute_ns > MINUTE_NS) {
		r->minute_ns = now_ns;
		r->logged = 0;
	}
	return r->logged++ < RECOVERIES_LOGGED;
}

bool recoveries_add(struct recoveries *r, const json_t *record, uint64_t now_ns, char *line,
		    size_t bytes)
{
	const char *event = text(record, "event"), *detail = text(record, "detail");

	if (strcmp(event, "fault") != 0) {
		snprintf(r->state, sizeof(r->state), "%s: %s", event, text(record, "text"));
		snprintf(line, bytes, "recovery %s", r->state);
		return true;
	}
	keep(r, record);
	r->count += strcmp(text(record, "action"), "let through") != 0;
	if (!may_log(r, now_ns))
		return false;
	snprintf(line, bytes, "recovery: %s[%d]: %s at %s: %s%s%s%s", text(record, "program"),
		 number(record, "pid"), text(record, "signal"), text(record, "at"),
		 text(record, "action"), detail[0] == '\0' ? "" : ": ", detail,
		 r->logged < RECOVERIES_LOGGED ? "" : "; further ones in this minute appear only "
						      "in 'remusctl recoveries'");
	return true;
}

void recoveries_clear(struct recoveries *r)
{
	json_decref(r->records);
	memset(r, 0, sizeof(*r));
}

json_t *recoveries_to_json(const struct recoveries *r, size_t bytes)
{
	size_t n = json_array_size(r->records), first = n;
	json_t *some = json_array();

	while (first > 0) {
		size_t size = json_dumpb(json_array_get(r->records, first - 1), NULL, 0,
					 JSON_COMPACT | JSON_ENSURE_ASCII) + 8;

		if (size > bytes)
			break;
		bytes -= size;
		first--;
	}
	for (; first < n; first++)
		json_array_append(some, json_array_get(r->records, first));
	return json_pack("{s:s, s:I, s:o}", "recovery", r->state[0] == '\0' ? "off" : r->state,
			 "recoveries", (json_int_t)r->count, "records", some);
}
