/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "boot_verdict.h"

#include <stdlib.h>

#include "phases.h"

static void give_up(void *ctx)
{
	(void)ctx;
	abort();
}

static struct verdict ask(enum boot_question q, const struct facts *f)
{
	struct turn t = ra_turn(f, &(struct record){ 0 }, &(struct memo){ 0 });

	switch (q) {
	case COULD_BOOT:
		return ra_could_boot(&t);
	case MAY_BOOT:
		return ra_may_boot(&t);
	case MAY_ACTIVATE:
		return ra_may_activate(&t, false);
	default:
		return ra_may_offer(&t, &f->status.ticket);
	}
}

bool boot_verdict(enum boot_question q, const struct boot_situation *s, uint64_t *generation)
{
	static const struct node_names names = { 6, { "a", "b", "c", "d", "e", "f" } };
	struct text_pool pool = { .give_up = give_up };
	struct facts f = { .call = { .vm = "vm", .resource = "vm", .self = s->self },
			   .names = &names,
			   .pool = &pool,
			   .status = { .peer = s->peer, .ticket = s->own, .disks_boot_why = "" },
			   .config[CONFIG_RUNNING] = { .nodes = s->nodes,
						       .has_spare_nodes =
							       __builtin_popcountll(s->nodes) > 2 },
			   .instances = s->instances,
			   .nodes[NODES_MEMBER] = s->nodes | s->peer,
			   .is[CLUSTER_CIB_READ] = true,
			   .cluster_ticket = &s->cluster };
	struct verdict v;

	memset(f.known, true, sizeof(f.known));
	memcpy(f.node_ticket, s->probed, sizeof(f.node_ticket));
	f.status.disks_are_new = s->disks_are_new;
	if (s->boots_always)
		f.call.parameters.cold_boot = COLD_BOOT_ALWAYS;
	if (s->disks != BOOT_YES)
		f.status.disks_boot = s->disks == BOOT_ONLY_HERE ? BOOTS_ONLY_HERE :
				      s->disks == BOOT_IF_ALONE	 ? BOOTS_IF_ALONE :
								   BOOTS_NOT;
	v = ask(q, &f);
	pool_free(&pool);
	if (generation != NULL)
		*generation = v.generation;
	return v.answer == VERDICT_YES;
}
