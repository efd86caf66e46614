/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "status_view.h"

#include <string.h>

/* The place of the member's value among the words, from 1; 0: none of them.  A word that ends in
 * a parenthesis is only the beginning of a value. */
static unsigned int place(const json_t *object, const char *key, const char *const *words)
{
	const char *value = json_string_value(json_object_get(object, key));

	for (unsigned int i = 0; value != NULL && words[i] != NULL; i++) {
		size_t n = strlen(words[i]);

		if (strncmp(value, words[i], n) == 0 && (value[n] == '\0' || value[n - 1] == '('))
			return i + 1;
	}
	return 0;
}

#define PLACE(object, key, ...) place(object, key, (const char *const[]){ __VA_ARGS__, NULL })

/* Of a ticket "alone(NODE)". */
static bool holds_ticket(const json_t *s)
{
	const char *holder = json_string_value(json_object_get(s, "ticket")) + strlen("alone(");
	const char *node = json_string_value(json_object_get(s, "node"));

	return node != NULL && strncmp(holder, node, strlen(node)) == 0 &&
	       holder[strlen(node)] == ')';
}

struct status_view status_view(const json_t *s)
{
	struct status_view v = {
		.role = PLACE(s, "role", "backup", "primary"),
		.state = PLACE(s, "state", "syncing", "protected", "alone", "standby", "active",
			       "failed"),
		.ticket = PLACE(s, "ticket", "none", "protected(", "alone("),
		.witnesses = PLACE(s, "witnesses", "none", "reached", "lost"),
		.disks = PLACE(s, "disks", "none", "good", "failing", "torn"),
		.shared = PLACE(s, "disks_shared", "no", "proven", "unproven"),
		.generation = json_integer_value(json_object_get(s, "generation")),
		.untried = json_is_true(json_object_get(s, "untried")),
		.link_up = json_is_true(json_object_get(s, "link_up")),
		.unfit = json_string_length(json_object_get(s, "unfit")) > 0,
		.protection_off = json_is_true(json_object_get(s, "protection_off")),
		.guest_sleeps = json_is_true(json_object_get(s, "guest_sleeps")),
		.last_writes_held = PLACE(s, "last_writes", "held") != 0,
	};

	v.runs_guest = v.role == SEEN_PRIMARY && v.state != SEEN_FAILED;
	v.is_protected = v.state == SEEN_PROTECTED && v.link_up;
	v.runs_alone = v.state == SEEN_ALONE || v.state == SEEN_ACTIVE;
	v.output_waits = v.role == SEEN_PRIMARY && v.state == SEEN_SYNCING && !v.link_up &&
			 PLACE(json_object_get(s, "gate"), "state", "holding") != 0;
	v.is_stale = v.state == SEEN_STANDBY && !v.link_up &&
		     (json_is_true(json_object_get(s, "checkpoint_stale")) ||
		      (v.ticket == SEEN_TICKET_ALONE && !holds_ticket(s)));
	return v;
}
