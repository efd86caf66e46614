/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "verify_json.h"

#include "util.h"

static json_int_t number(uint64_t n)
{
	return (json_int_t)min_u64(n, INT64_MAX);
}

static json_t *places(const struct verify_status *s, const struct verify_places *p)
{
	json_t *all = json_array();

	for (size_t i = 0; i < places_count(p); i++) {
		const struct place_range r = p->range[i];

		json_array_append_new(
			all, json_pack("{s:i, s:I, s:I}", "disk", (int)block_place_disk(r.from),
				       "offset", number(block_place_offset(r.from)), "bytes",
				       number(min_u64(r.to - r.from, s->total_bytes))));
	}
	return all;
}

static json_t *risks(const struct verify_status *s)
{
	json_t *all = json_array();

	for (enum disk_risk r = 0; r < DISK_RISKS; r++)
		if ((s->risks >> r & 1) != 0)
			json_array_append_new(all, json_string(disk_risk_to_text(r)));
	return all;
}

json_t *verify_to_json(const struct verify_status *s)
{
	return json_pack(
		"{s:s, s:s, s:s, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:b, s:o, s:o, s:o}",
		"state", verify_phase_to_str(s->phase), "result", verify_result_to_str(s),
		"obstacle", verify_obstacle_to_text(s->obstacle), "completed_at",
		number(s->completed_at), "due_at", number(s->due_at), "done_bytes",
		number(s->done_bytes), "total_bytes", number(s->total_bytes), "differed_bytes",
		number(s->differed_bytes), "unrepaired_bytes", number(s->unrepaired_bytes),
		"unreadable_bytes", number(s->unreadable_bytes), "repaired_bytes",
		number(s->repaired_bytes), "awaits_order", verify_awaits_order(s), "disputed",
		places(s, &s->disputed), "unread", places(s, &s->unread), "risks", risks(s));
}
