/* SPDX-License-Identifier: GPL-2.0-or-later */
/* counts.c - see counts.h. */
#include "counts.h"

#include <inttypes.h>
#include <stdio.h>

void counts_print(const void *sums)
{
	const struct counts *n = sums;

	printf("schedules=%" PRIu64, n->schedules);
#define SHOW(count) printf(" " #count "=%" PRIu64, n->count)
	SHOW(events);
	SHOW(faults);
	SHOW(transitions);
	SHOW(plans);
	SHOW(calls);
	SHOW(boots);
	SHOW(handovers);
	SHOW(takeovers);
	SHOW(refusals);
	SHOW(preserved);
	SHOW(shutdowns);
	SHOW(fenced);
	SHOW(timeouts);
	SHOW(partitions);
	SHOW(vetoes);
	SHOW(commands);
	SHOW(promises);
	SHOW(resyncs);
	SHOW(partial_resyncs);
	SHOW(rescues);
	SHOW(reinstalls);
	SHOW(rollbacks);
	SHOW(searches);
	SHOW(renewals);
	SHOW(undone);
	SHOW(revocations);
	SHOW(nights);
	SHOW(maintenances);
	SHOW(fenced_by_agent);
	SHOW(spares_refused);
	SHOW(withheld);
	SHOW(outages);
	SHOW(comparisons);
	printf(" excuses:");
	SHOW(unlucky);
	SHOW(voided);
	SHOW(unguarded);
	SHOW(veto_over);
	SHOW(overtaken);
	SHOW(watchdog);
	SHOW(host_shutdown);
	SHOW(ordered_loss);
	SHOW(no_disks);
	SHOW(no_quorum);
	SHOW(one_action);
	SHOW(unnoticed);
	SHOW(destroyed);
	SHOW(last_seat);
	SHOW(unseen_rollback);
	SHOW(named);
	SHOW(not_allowed);
	SHOW(last_copy);
	SHOW(failed_tools);
	SHOW(on_fail_fence);
}
