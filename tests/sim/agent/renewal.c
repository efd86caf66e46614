/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * renewal.c - a VM is removed while a node is off, and a new one gets its name.
 *
 * `remusctl remove` is a model of remusctl_remove.c; tests/admin runs the real one.  It leaves the
 * images, the witnesses' register, and all that the absent node has.
 */
#include <inttypes.h>

#include "cluster_world.h"

void renewal_remove_state(struct instance *i, uint64_t next_vm_id)
{
	remusd_end(i, BY_CLUSTER);
	i->ticket = (struct ticket){ .vm_id = next_vm_id };
	images_lose_state(i, IMAGES_KEPT);
	for (size_t k = i->node->files; k-- > 0;)
		if (begins(i->node->file[k].path, state_path(i, "")))
			file_remove(i->node, i->node->file[k].path);
}

static bool is_stopped(const void *vm)
{
	EACH_INSTANCE(i, (struct sim_vm *)vm)
		if (i->d.pid != 0 || is_kept(i))
			return false;
	here = largest_partition();
	return here != nullptr && controller_is_idle();
}

static void replace(struct sim_vm *v)
{
	const uint64_t id = broken == NO_VM_ID ? 0 : 1;
	char *mark = here->configuration.ticket[v - world.vm];

	tell("admin: removes %s, and creates another VM of that name", v->name);
	counts->renewals++;
	mark[0] = '\0';
	if (id != 0)
		snprintf(mark, sizeof(here->configuration.ticket[0]), "%" PRIu64 " none",
			 id * GENERATIONS_PER_VM);
	for (size_t k = 0; k < REGIONS; k++)
		v->region[k] = ++v->seen;
	EACH_INSTANCE(i, v) {
		i->has_foreign_data = i->node != world.node;
		if (!i->node->up)
			continue;
		renewal_remove_state(i, id);
		executor_refresh(i);
		if (i->node == world.node || pick(2) == 0) {
			images_destroy(i);
			images_create(i, i->node == world.node ? v->region : nullptr);
		}
	}
	world.meddled = true;
}

void fault_renewal(struct task *t)
{
	struct sim_vm *v = &world.vm[pick(world.vms)];
	struct node *away = &world.node[1 + pick(world.nodes - 1)];

	/* The new VM's source is the first node.  Its failure gives another one the old guest. */
	if (pick(2) == 0) {
		fault_power_off(world.node);
		pause_ms(t, 30 * SECOND);
		faults_repair(nullptr);
		await(t, all_protected, nullptr, PATIENCE_MS);
	}
	if (world.absent == nullptr && pick(4) != 0)
		fault_power_off(away);
	pause_ms(t, draw(20 * SECOND, 40 * SECOND));
	here = largest_partition();
	if (here == nullptr || !world.node->up)
		return;
	admin_disables(v, true);
	if (await(t, is_stopped, v, PATIENCE_MS))
		replace(v);
	if (here != nullptr && !t->killed)
		admin_disables(v, false);
	pause_ms(t, draw(0, pick(2) == 0 ? SECOND : 40 * SECOND));
}
