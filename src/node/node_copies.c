/* SPDX-License-Identifier: GPL-2.0-or-later */
/* node_copies.c - see node_copies.h. */
#include "node_copies.h"

#include "status_view.h"
#include "util.h"

/* Neither remove nor export is an order to end a copy, so only a void one may go. */
struct discard_permit decide_removal(enum copy_kind kind, const json_t *status, bool preserved)
{
	struct copy_facts facts = { 0 };

	if (kind == COPY_GUEST) {
		facts.empty = status_view(status).role != SEEN_PRIMARY;
		facts.ended = status_view(status).state == SEEN_FAILED;
	} else if (kind == COPY_CHECKPOINT) {
		facts.empty = status_view(status).state != SEEN_STANDBY;
	} else {
		facts.empty = !preserved;
	}
	return discard_decide(kind, &facts);
}

const char *node_remove_obstacle(const json_t *status, bool preserved)
{
	static const struct {
		enum copy_kind kind;
		const char *obstacle;
	} copies[] = {
		{ COPY_GUEST, "the guest runs" },
		{ COPY_CHECKPOINT, "a replica of the guest could take over" },
		{ COPY_PRESERVED, "a preserved guest waits for its remusd" },
	};

	for (size_t i = 0; i < ARRAY_LEN(copies); i++) {
		struct discard_permit permit = decide_removal(copies[i].kind, status, preserved);

		if (!discard_allowed(&permit, copies[i].kind))
			return copies[i].obstacle;
	}
	return NULL;
}
