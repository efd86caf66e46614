/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * cluster_quorum.c - reads `corosync-quorumtool -s` (tools/corosync-quorumtool.c of 3.1).
 *
 *	Expected votes:   3
 *	Total votes:      2
 *	Quorum:           2
 *	Flags:            Quorate AutoTieBreaker
 *	    Nodeid      Votes Name
 *	         1          1 alpha (local)
 *
 * The totals include a quorum device, and two_node makes the quorum 1 (votequorum(5)).  The members are
 * sorted by their IDs.
 */
#include <stdlib.h>

#include "cluster.h"
#include "pacemaker_tools.h"

#define TOOL_S 5

/* -1: there is no such line. */
static long number_after(const char *output, const char *title)
{
	const char *line = strstr(output, title);

	return line != nullptr ? strtol(line + strlen(title), nullptr, 10) : -1;
}

bool cluster_quorum_needs_self(struct cluster *c)
{
	const char *answer = c->query(c, COROSYNC_VOTES, false, TOOL_S);
	const char *output = pool_copy(&c->cib.pool, answer != nullptr ? answer : "");
	const char *table = strstr(output, "Nodeid");
	long left = number_after(output, "\nTotal votes:");
	bool is_first = true;

	if (table == nullptr || left < 0)
		return false;
	EACH_ITEM(line, &c->cib.pool, strchrnul(table, '\n'), "\n") {
		const char *votes = line;

		if (strstr(line, "(local)") != nullptr) {
			(void)pool_next(&c->cib.pool, &votes, BLANKS);
			left -= strtol(votes, nullptr, 10);
			break;
		}
		is_first = false;
	}
	/* By default a tie goes to the half with the lowest ID. */
	if (strstr(output, "AutoTieBreaker") != nullptr && !is_first &&
	    2 * left == number_after(output, "\nExpected votes:"))
		return false;
	return left < number_after(output, "\nQuorum:");
}
