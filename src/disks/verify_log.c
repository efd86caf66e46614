/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "verify_log.h"

#include <inttypes.h>
#include <qb/qblog.h>

static unsigned int percent(const struct verify_status *s)
{
	return s->total_bytes == 0 ?
		       0 :
		       (unsigned int)(100.0 * (double)s->done_bytes / (double)s->total_bytes);
}

static void log_completed(const char *vm, const struct verify_status *s)
{
	if (s->unrepaired_bytes > 0)
		qb_log(LOG_ERR,
		       "%s: verification completed: %" PRIu64 " bytes of the disks differ, "
		       "and are not repaired: %s",
		       vm, s->unrepaired_bytes,
		       verify_awaits_order(s) ?
			       "run 'remusctl source' on the node with the right data" :
			       "see the store's log on the primary");
	else if (s->differed_bytes > 0)
		qb_log(LOG_WARNING,
		       "%s: verification completed: %" PRIu64 " bytes of the disks "
		       "differed, and were repaired: check both nodes' drives",
		       vm, s->differed_bytes);
	else if (s->unreadable_bytes == 0)
		qb_log(LOG_NOTICE, "%s: verification completed: the disks are equal", vm);
	if (s->unreadable_bytes > 0)
		qb_log(LOG_ERR,
		       "%s: verification could not read %" PRIu64 " bytes of the "
		       "primary's disks: move the VM, and replace that drive",
		       vm, s->unreadable_bytes);
}

void verify_log(const char *vm, const struct verify_status *before, const struct verify_status *now)
{
	if (now->phase == VERIFY_PHASE_RUNNING && before->phase != now->phase)
		qb_log(LOG_INFO, "%s: verifying the disks, at %u %%", vm, percent(now));
	else if (now->phase == VERIFY_PHASE_WAITING && before->phase != now->phase)
		qb_log(LOG_INFO, "%s: verification of the disks waits at %u %%: %s", vm,
		       percent(now), verify_obstacle_to_text(now->obstacle));
	if (before->phase != VERIFY_PHASE_NONE && now->phase == VERIFY_PHASE_IDLE &&
	    (before->phase != now->phase || now->completed_at > before->completed_at ||
	     now->repaired_bytes > before->repaired_bytes) &&
	    now->completed_at != 0)
		log_completed(vm, now);
}
