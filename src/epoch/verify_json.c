/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "verify_json.h"

#include "util.h"

static json_int_t number(uint64_t n)
{
	return (json_int_t)min_u64(n, INT64_MAX);
}

json_t *verify_to_json(const struct verify_status *s)
{
	return json_pack("{s:s, s:s, s:s, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I}", "state",
			 verify_phase_to_str(s->phase), "result", verify_result_to_str(s),
			 "obstacle", verify_obstacle_to_text(s->obstacle), "completed_at",
			 number(s->completed_at), "due_at", number(s->due_at), "done_bytes",
			 number(s->done_bytes), "total_bytes", number(s->total_bytes),
			 "differed_bytes", number(s->differed_bytes), "unrepaired_bytes",
			 number(s->unrepaired_bytes), "unreadable_bytes",
			 number(s->unreadable_bytes), "repaired_bytes", number(s->repaired_bytes));
}
