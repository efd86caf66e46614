/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_verify.c - a VM is not "protected" while its disks are known to differ, or a place on them
 * cannot be read (S11).  The kind of the verdict tells what else follows:
 *
 *	UNFIT_DISKS_DIFFER	no switchover, and the backup is not replaced: it may be the right one
 *	UNFIT_FOR_TAKEOVER	no switchover, for the backup's drive is bad
 *	UNFIT_FOR_FAILOVER	the primary's drive is bad, and a switchover is the way out
 *
 * vm_takeover_obstacle() decides about a takeover.
 */
#include <inttypes.h>
#include <stdio.h>

#include "vm_internal.h"

constexpr size_t WHERE_BYTES = 96;

static const char *where(const struct vm_config *c, const struct verify_places *p,
			 char text[WHERE_BYTES])
{
	const uint64_t place = p->range[0].from;
	const char *path = "a disk";

	for (unsigned int i = 0; i < c->disks; i++)
		if (!c->disk[i].readonly && c->disk[i].number == (int)block_place_disk(place))
			path = c->disk[i].path[c->self];
	if (p->range[0].to == PLACES_END)
		return "an unknown place";
	snprintf(text, WHERE_BYTES, "byte %" PRIu64 " of %.48s", block_place_offset(place), path);
	return text;
}

#define SAY(kind, ...) (snprintf(why, WIRE_TEXT_MAX + 1, __VA_ARGS__), (kind))

static enum unfit_kind verdict(const struct vm *vm, const struct verify_status *v,
			       char why[WIRE_TEXT_MAX + 1])
{
	const struct vm_config *c = vm->env.cfg;
	const bool is_unread = places_count(&v->unread) > 0;
	char at[WHERE_BYTES];

	if (verify_awaits_order(v))
		return SAY(
			UNFIT_DISKS_DIFFER,
			"the disks differ at %s, and either node's may be the wrong ones: run "
			"'remusctl source %.30s' on the right node (shut the guest down first if that is the backup)",
			where(c, &v->disputed, at), c->name);
	if (v->unrepaired_bytes > 0 && v->phase != VERIFY_PHASE_IDLE)
		return SAY(UNFIT_DISKS_DIFFER,
			   "verification found the disks to differ, and has not repaired them yet");
	if (v->unrepaired_bytes > 0)
		return SAY(UNFIT_FOR_TAKEOVER,
			   "the disks differ, and the repair has failed: check the backup's drive, "
			   "then run 'remusctl verify %.32s'",
			   c->name);
	if (is_unread && vm_is_primary(vm))
		return SAY(UNFIT_FOR_FAILOVER,
			   "cannot read at %s: if that lasts, move the VM to its backup, and "
			   "check this drive",
			   where(c, &v->unread, at));
	if (is_unread)
		return SAY(UNFIT_FOR_TAKEOVER,
			   "cannot read at %s: verification will repair that; check this drive",
			   where(c, &v->unread, at));
	return UNFIT_NOT;
}

struct verify_status vm_check_verify(struct vm *vm)
{
	struct disks_status disks = {};
	char why[WIRE_TEXT_MAX + 1] = "";
	enum unfit_kind kind;

	if (vm->env.disks != nullptr)
		disks_status(vm->env.disks, &disks);
	kind = verdict(vm, &disks.verify, why);
	fitness_set_as(&vm->env, FITNESS_VERIFY, kind, why);
	return disks.verify;
}
