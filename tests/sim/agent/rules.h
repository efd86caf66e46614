/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * rules.h - the rules that --break can break on purpose; rules.c has the list.
 *
 * A broken rule leaves the schedule of a seed as it is, until the rule first matters.
 */
#ifndef RULES_H
#define RULES_H

#include <stdbool.h>
#include <stdio.h>

enum rule {
	NO_RULE,
	NO_BLOCK,
	NO_PROOF,
	NO_HANDOVER,
	ALWAYS_PENDING,
	ENDS_LONE_GUEST,
	TWO_AUTHORITIES,
	ANY_DISKS,
	HALF_BOOTS,
	NO_OLD_MAJORITY,
	TAKES_FROM_LONE,
	NEEDS_QUORUM,
	NO_GUARD,
	UNFIT_TAKEOVER,
	STRANDED_ALONE,
	SICK_WITNESS,
	FIXED_ROSTER,
	ALONE_UNPROVEN,
	NEVER_YIELDS,
	MOVE_NEEDS_PROTECTED,
	RESCUE_NEEDS_PROTECTED,
	FOUNDS_UNPROVEN,
	TRUSTS_OLD_VOTER,
	VETO_UNUSED,
	NO_RECALL,
	TRUSTS_ANY_MAP,
	NO_PROGRESS,
	REPAIRS_IN_DOUBT,
	IGNORES_RIVAL,
	BOOTS_UNMET,
	OUTDOES_BLANK,
	CLAIMS_UNASKED,
	NO_VM_ID,
	IGNORES_GEO_TICKET,
	NEVER_MAKES_WAY,
	AWAITS_PACEMAKER,
	TRUSTS_ANY_SPARE,
	HIDES_OBSTACLE,
	RULES,
};

extern enum rule broken;

const char *const *rule_names(void); /* by enum rule */
void rules_print_masked(FILE *f);
/* False: the broken rule hardly matters in such a schedule, or shows sooner in a smaller one. */
bool rule_is_sought_in(const char *trouble, bool witnesses, size_t vms);

#endif
