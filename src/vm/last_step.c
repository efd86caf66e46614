/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "last_step.h"

static enum last_step after_delivery(const struct last_facts *f)
{
	if ((f->delivering || f->journalling) && !f->late)
		return LAST_DELIVER;
	return f->shared && !f->acked && !f->alone ? LAST_EXCLUDE : LAST_WRITE;
}

/* Stalled disks are waited for, unless the backup's own disks have the writes (S10). */
static enum last_step after_writing(const struct last_facts *f)
{
	if (!f->written)
		return f->late && (f->exiting || (f->acked && !f->shared)) ? LAST_DONE : LAST_WRITE;
	return f->shared || f->acked || f->alone || !f->reachable ? LAST_DONE : LAST_EXCLUDE;
}

static enum last_step after_exclusion(const struct last_facts *f)
{
	if (!f->shared)
		return f->told || f->late ? LAST_DONE : LAST_EXCLUDE;
	if (f->alone)
		return LAST_WRITE;
	return f->late && f->exiting ? LAST_DONE : LAST_EXCLUDE;
}

enum last_step last_step_next(enum last_step now, const struct last_facts *f)
{
	if (f->superseded || f->store_gone)
		return LAST_DONE;
	switch (now) {
	case LAST_DELIVER:
		return after_delivery(f);
	case LAST_WRITE:
		return after_writing(f);
	case LAST_EXCLUDE:
		return after_exclusion(f);
	case LAST_DONE:
		break;
	}
	return LAST_DONE;
}
