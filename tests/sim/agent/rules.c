/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * rules.c - the list of rules that are broken on purpose, to show that the simulation can fail.
 *
 * The product has no switch for that.  The linker's --wrap puts the functions below, and those of
 * rules_agent.c, between two of its files.  test_agent.sh has each rule found, so it notices a seam
 * that has vanished.
 */
#include "rules.h"

#include <stdlib.h>
#include <string.h>

#include "arbiter_witness_priv.h"
#include "basics.h"
#include "boot_choice.h"
#include "fence_guard.h"
#include "last_holder.h"
#include "primary.h"
#include "progress.h"
#include "storage_proof.h"
#include "text_pool.h"
#include "ticket_founding.h"
#include "ticket_proposer.h"
#include "vm_network.h"
#include "vm_outlook.h"
#include "witness.h"

enum rule broken;

enum cluster_kind { ANY_CLUSTER, WITHOUT_WITNESSES, WITH_WITNESSES };

static const struct {
	const char *name;
	enum cluster_kind cluster;
	const char *troubles; /* of course.c, in which it is sought */
	/* Only if no schedule shows it: why not, and the test that fails instead and names it. */
	const char *masked_by, *found_by;
} rules[RULES] = {
	/* The agent refuses without on-fail=block. */
	[NO_BLOCK] = { "no-block", WITHOUT_WITNESSES, .troubles = "changes" },
	/* In the model: a primary goes on alone when its link is lost. */
	[NO_PROOF] = { "no-proof", WITHOUT_WITNESSES, .troubles = "changes burst" },
	/* No refusal is ever cleaned up. */
	[NO_HANDOVER] = { "no-handover", WITHOUT_WITNESSES, .troubles = "changes" },
	/* In the model: a stop that has not begun shows as pending. */
	[ALWAYS_PENDING] = { "always-pending", WITHOUT_WITNESSES, .troubles = "changes" },
	/* The agent takes a guest without a backup for one with a replica elsewhere. */
	[ENDS_LONE_GUEST] = { "ends-lone-guest", ANY_CLUSTER, .troubles = "changes" },
	/* The agent does not learn what the witnesses know. */
	[TWO_AUTHORITIES] = { "two-authorities", WITH_WITNESSES, .troubles = "attrition" },
	/* The register lets older disks boot. */
	[ANY_DISKS] = { "any-disks", WITH_WITNESSES, .troubles = "blackout attrition" },
	/* Half of a roster decides a boot. */
	[HALF_BOOTS] = { "half-boots", WITH_WITNESSES, .troubles = "attrition",
			 .masked_by =
				 "the agent boots only when the other nodes are fenced, or on the lone holder",
			 .found_by = "tests/sim/test_ticket_broken_rules.sh" },
	/* A majority of the new roster alone decides a change. */
	[NO_OLD_MAJORITY] = { "no-old-majority", WITH_WITNESSES, .troubles = "attrition" },
	/* A backup takes over although its primary has gone on alone. */
	[TAKES_FROM_LONE] = { "takes-from-lone", WITH_WITNESSES, .troubles = "attrition" },
	/* The clone does not get requires=nothing. */
	[NEEDS_QUORUM] = { "needs-quorum", WITH_WITNESSES, .troubles = "gentle" },
	/* Fencing does not spare the ticket's holder. */
	[NO_GUARD] = { "no-guard", WITH_WITNESSES, .troubles = "gentle" },
	/* A backup ignores its failed check. */
	[UNFIT_TAKEOVER] = { "unfit-takeover", WITH_WITNESSES, .troubles = "gentle" },
	/* A primary ignores its lost clients. */
	[STRANDED_ALONE] = { "stranded-alone", WITH_WITNESSES, .troubles = "gentle" },
	/* A witness that cannot store still counts. */
	[SICK_WITNESS] = { "sick-witness", WITH_WITNESSES, .troubles = "gentle" },
	/* A missing witness keeps its seat. */
	[FIXED_ROSTER] = { "fixed-roster", WITH_WITNESSES, .troubles = "gentle" },
	[ALONE_UNPROVEN] = { "alone-unproven", WITH_WITNESSES, .troubles = "ailing" },
	/* A primary that cannot write does not yield to its backup. */
	[NEVER_YIELDS] = { "never-yields", ANY_CLUSTER, .troubles = "ailing" },
	/* The agent moves a guest off failing disks only if it is "protected". */
	[MOVE_NEEDS_PROTECTED] = { "move-needs-protected", WITH_WITNESSES, .troubles = "ailing" },
	/* remusd gives up a hung guest only if it is "protected". */
	[RESCUE_NEEDS_PROTECTED] = { "rescue-needs-protected", WITH_WITNESSES,
				     .troubles = "ailing" },
	/* A lost register is founded again without a proof. */
	[FOUNDS_UNPROVEN] = { "founds-unproven", WITH_WITNESSES, .troubles = "forgetting" },
	/* The only voter counts although its host was rolled back. */
	[TRUSTS_OLD_VOTER] = { "trusts-old-voter", WITH_WITNESSES, .troubles = "forgetting",
			       .masked_by =
				       "the witness that could tell is the backup's, whose disks tell too",
			       .found_by = "tests/unit/ticket/test_ticket_roster.c" },
	/* The guard's veto is not used to start a backup. */
	[VETO_UNUSED] = { "veto-unused", WITH_WITNESSES, .troubles = "two-ports" },
	/* Witnesses that only the new backup reaches get no seats. */
	[NO_RECALL] = { "no-recall", WITH_WITNESSES, .troubles = "two-ports" },
	/* A bitmap is trusted without a proof of the peer's epoch. */
	[TRUSTS_ANY_MAP] = { "trust-any-map", ANY_CLUSTER, .troubles = "forgetting" },
	/* Disks that were rolled back count as new as their peer's. */
	[NO_PROGRESS] = { "no-progress", ANY_CLUSTER, .troubles = "forgetting" },
	/* is_to_repair() lets disks that are in doubt overwrite their replica. */
	[REPAIRS_IN_DOUBT] = { "repairs-in-doubt", ANY_CLUSTER, .troubles = "",
			       .masked_by = "no verification runs, so the rule has no seam",
			       .found_by = "tests/store/test_rollback.sh" },
	/* A ticket counts as recorded, although the peer may lack it and win the fence race. */
	[IGNORES_RIVAL] = { "ignores-rival", WITHOUT_WITNESSES, .troubles = "fence-race" },
	/* A node that returns boots before it has met its peer. */
	[BOOTS_UNMET] = { "boots-unmet", WITHOUT_WITNESSES, .troubles = "fence-race lost-ticket" },
	/* Any disks boot if the peer's are blank, whatever the ticket says. */
	[OUTDOES_BLANK] = { "outdoes-blank", ANY_CLUSTER, .troubles = "forgetting" },
	/* The first sync of a VM overwrites any disks that no guest has run on. */
	[CLAIMS_UNASKED] = { "claims-unasked", ANY_CLUSTER, .troubles = "renewal" },
	/* In the model: `remove` leaves no mark, so the next VM of that name has the same ID. */
	[NO_VM_ID] = { "no-vm-id", ANY_CLUSTER, .troubles = "renewal" },
	/* The last copy outlives its site's geo ticket. */
	[IGNORES_GEO_TICKET] = { "ignores-geo-ticket", ANY_CLUSTER, .troubles = "geo-ticket" },
	/* No instance leaves for the node that can boot the VM. */
	[NEVER_MAKES_WAY] = { "never-makes-way", ANY_CLUSTER, .troubles = "night" },
	/* In maintenance, only Pacemaker can release a guest's output. */
	[AWAITS_PACEMAKER] = { "awaits-pacemaker", WITHOUT_WITNESSES, .troubles = "maintenance" },
	/* Each spare counts as one that would start. */
	[TRUSTS_ANY_SPARE] = { "trusts-any-spare", ANY_CLUSTER, .troubles = "no-better-spare" },
	/* remusd does not learn that the cluster would not fail over. */
	[HIDES_OBSTACLE] = { "hides-obstacle", WITHOUT_WITNESSES, .troubles = "promise" },
};

const char *const *rule_names(void)
{
	static const char *names[RULES];

	for (enum rule r = NO_RULE + 1; r < RULES; r++) {
		if (rules[r].name == NULL)
			die("rule %d of rules.h is not in the list of rules.c", r);
		names[r] = rules[r].name;
	}
	return names;
}

void rules_print_masked(FILE *f)
{
	for (enum rule r = NO_RULE + 1; r < RULES; r++)
		if (rules[r].masked_by != NULL)
			fprintf(f, "Masked: %s, found by %s; here %s.\n", rules[r].name,
				rules[r].found_by, rules[r].masked_by);
}

bool rule_is_sought_in(const char *trouble, bool witnesses, size_t vms)
{
	const char *wanted = getenv("REMUS_SIM_TROUBLE");

	if (broken == NO_RULE)
		return wanted == NULL || is(wanted, trouble);
	return vms == 1 &&
	       rules[broken].cluster != (witnesses ? WITHOUT_WITNESSES : WITH_WITNESSES) &&
	       word_number(trouble, rules[broken].troubles) > 0;
}

/* ---- the register ---- */

WRAP(bool, ticket_has_newest, const struct ticket *now, const struct ticket *known,
     const char *node)
{
	return broken == ANY_DISKS || __real_ticket_has_newest(now, known, node);
}

WRAP(unsigned int, roster_dispensable, const struct attendance *a)
{
	return broken == FIXED_ROSTER ? 0 : __real_roster_dispensable(a);
}

WRAP(int, ticket_proposer_start, struct ticket_proposer *p, const struct ticket_request *r,
     uint64_t now_ms)
{
	struct ticket_request request = *r;
	bool boots = r->purpose == TICKET_FOR_BOOT || r->purpose == TICKET_FOR_FENCE;

	if (broken == HALF_BOOTS && boots && r->minority == MINORITY_NEVER)
		request.minority = MINORITY_HALF;
	return __real_ticket_proposer_start(p, &request, now_ms);
}

/* Otherwise the agent would not ask for that boot. */
static bool half_suffices;

WRAP(enum arbiter_outlook, arbiter_census_outlook, const struct arbiter *a,
     const struct arbiter_request *r, struct ticket *latest)
{
	enum arbiter_outlook outlook;

	half_suffices = broken == HALF_BOOTS && r->move == ARBITER_COLD_BOOT;
	outlook = __real_arbiter_census_outlook(a, r, latest);
	half_suffices = false;
	return outlook;
}

WRAP(bool, roster_quorum, const struct roster *r, const struct voters *v, unsigned int sure,
     unsigned int maybe)
{
	if (half_suffices && roster_half(r, v, sure | maybe))
		return true;
	if (broken == NO_OLD_MAJORITY && r->next.n > 0)
		return __real_roster_quorum(&(struct roster){ .now = r->next }, v, sure, maybe);
	return __real_roster_quorum(r, v, sure, maybe);
}

WRAP(int, ticket_change, const struct ticket *now, const struct ticket_message *m, const char *peer,
     uint64_t generation, struct ticket *next, char *err, size_t err_bytes)
{
	struct ticket assumed = *now;

	if (broken == TAKES_FROM_LONE && m->purpose == TICKET_FOR_TAKEOVER &&
	    now->state == TICKET_ALONE) {
		assumed.state = TICKET_PROTECTED;
		memcpy(assumed.backup, m->from, sizeof(assumed.backup));
	}
	return __real_ticket_change(&assumed, m, peer, generation, next, err, err_bytes);
}

WRAP(bool, roster_may_found, const struct founding_facts *f)
{
	return broken == FOUNDS_UNPROVEN || __real_roster_may_found(f);
}

WRAP(bool, roster_voter_is_rolled_back, struct register_copy newest, struct register_copy voter)
{
	return broken != TRUSTS_OLD_VOTER && __real_roster_voter_is_rolled_back(newest, voter);
}

WRAP(unsigned int, roster_recalled, const struct attendance *a)
{
	return broken == NO_RECALL ? 0 : __real_roster_recalled(a);
}

/* ---- the witness and the guard ---- */

WRAP(void, witness_disk_checked, struct witness *w, bool stores)
{
	__real_witness_disk_checked(w, stores || broken == SICK_WITNESS);
}

WRAP(struct guard_verdict, fence_guard_judge, const struct guard_question *q)
{
	return broken == NO_GUARD ? (struct guard_verdict){ 0 } : __real_fence_guard_judge(q);
}

WRAP(unsigned int, fence_guard_lone_guests, const struct guard_question *q, const char **vms)
{
	return broken == VETO_UNUSED ? 0 : __real_fence_guard_lone_guests(q, vms);
}

/* ---- the store ---- */

WRAP(bool, progress_proves, const struct disk_progress *theirs, const struct disk_progress *ours)
{
	return broken == TRUSTS_ANY_MAP || __real_progress_proves(theirs, ours);
}

WRAP(bool, progress_is_behind, const struct disk_progress *a, const struct disk_progress *b)
{
	return broken != NO_PROGRESS && __real_progress_is_behind(a, b);
}

WRAP(enum overwrite, disks_may_overwrite, const struct disk_summary *source,
     const struct disk_summary *target)
{
	if (broken == CLAIMS_UNASKED && source->condition == DISKS_KNOWN && source->content != 0 &&
	    (source->lineage.flags & LINEAGE_PAIRED) == 0 && target->condition == DISKS_NEW)
		return OVERWRITE_YES;
	return __real_disks_may_overwrite(source, target);
}

/* ---- remusd ---- */

WRAP(enum boot_choice, boot_choose, const struct boot_facts *f)
{
	if (broken == OUTDOES_BLANK && f->peer == PEER_DISKS_HEARD && f->there.content == 0 &&
	    f->here.condition == DISKS_KNOWN && f->here.content != 0 && !f->here.torn)
		return BOOT_ONLY_HERE;
	return __real_boot_choose(f);
}

WRAP(const char *, vm_takeover_obstacle, const struct vm *vm)
{
	return broken == UNFIT_TAKEOVER ? NULL : __real_vm_takeover_obstacle(vm);
}

WRAP(bool, vm_network_is_cut, const struct vm *vm)
{
	return broken != STRANDED_ALONE && __real_vm_network_is_cut(vm);
}

WRAP(void, vm_outlook_add_status, const struct vm *vm, json_t *status)
{
	__real_vm_outlook_add_status(vm, status);
	if (broken == TWO_AUTHORITIES)
		json_object_del(status, "ticket_allows");
	if (broken == MOVE_NEEDS_PROTECTED &&
	    !is(json_string_value(json_object_get(status, "state")), "protected"))
		json_object_del(status, "peer_resumes");
}

WRAP(bool, primary_could_switch_over, const struct primary *p)
{
	struct vm_status status = { .state = STATE_PROTECTED };

	if (broken == RESCUE_NEEDS_PROTECTED)
		primary_view(p, &status);
	return status.state == STATE_PROTECTED && __real_primary_could_switch_over(p);
}

WRAP(enum proof_verdict, storage_proof_verdict, const struct storage_proof *p, uint64_t now_ms)
{
	enum proof_verdict verdict = __real_storage_proof_verdict(p, now_ms);

	if (broken == ALONE_UNPROVEN && verdict != VERDICT_UNNEEDED)
		return VERDICT_PROVEN;
	return broken == NEVER_YIELDS && verdict == VERDICT_LACKING ? VERDICT_PENDING : verdict;
}
