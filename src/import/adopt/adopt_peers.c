/* SPDX-License-Identifier: GPL-2.0-or-later */
/* adopt_peers.c - could each other node be the backup?  The handshake would tell only after the switch. */
#include <sys/stat.h>

#include "adopt.h"
#include "disk_image.h"
#include "node/remote/remote.h"
#include "qemu_cpu.h"

/* False: it has not told, and that is reported. */
static bool ask(struct adopt *a, struct node_group *g, struct node_member *m, struct host_reply *r)
{
	const struct host_request q = { .conf = a->conf.text, .nests = a->way == ADOPT_LIVE };

	if (node_group_call(g, m, op_host(&q, r), ERR(a)) == CTL_DONE)
		return true;
	(void)adopt_note_obstacle(a, -EIO);
	return false;
}

static bool read_features(const char *node, const struct host_cpu *cpu, struct qemu_cpu *out)
{
	if (qemu_cpu_parse(cpu->features, out) == 0)
		return true;
	ctl_warn("warning: the CPU features on %s are not compared: %s", node, cpu->why);
	return false;
}

/* As qemu_digest() does: a named model needs only the same vendor. */
static bool models_differ(const struct vm_config *c, const char *here, const char *there)
{
	return strncmp(here, there,
		       qemu_cpu_follows_host(c->cpu) ? SIZE_MAX : QEMU_CPU_VENDOR_BYTES) != 0;
}

static int compare_cpus(struct adopt *a, const char *node, const struct host_cpu *here,
			const struct host_cpu *there)
{
	const bool kvm = here->kvm;
	struct qemu_cpu guest, offered;
	char names[400] = "", model[200] = "";

	if (kvm != there->kvm)
		return ADOPT_FAIL(
			a, -EXDEV,
			"%s has KVM, and %s does not: see 'remusctl doctor' there, or add --without %s",
			kvm ? a->self : node, kvm ? node : a->self, node);
	if (kvm && models_differ(a->conf.cfg, here->model, there->model))
		snprintf(model, sizeof(model), " is another model (%s; here %s)", there->model,
			 here->model);
	if (read_features(a->self, here, &guest) && read_features(node, there, &offered))
		(void)qemu_cpu_lacks(&guest, &offered, names, sizeof(names));
	if (model[0] == '\0' && names[0] == '\0')
		return 0;
	return ADOPT_FAIL(
		a, -EXDEV,
		"the CPU of %s%s%s%s%s: boot the guest with a CPU model that all nodes have, or add --without %s",
		node, model, model[0] != '\0' && names[0] != '\0' ? ", and" : "",
		names[0] != '\0' ? " lacks features that the guest sees: " : "", names, node);
}

/* A file system may compress, and the sync leaves out zeroes: a lack of space there is not certain. */
static int compare_room(struct adopt *a, const char *node, const struct vm_disk *d,
			struct host_room room)
{
	const char *path = vm_disk_path(d, (unsigned int)node_self(a->conf.cfg));
	const long long has = room.bytes;
	struct disk_image i;
	struct stat st;
	uint64_t needs;

	if (!room.head.is_set || has < 0 || disk_image_look(path, &i) < 0 || stat(path, &st) < 0)
		return 0;
	needs = d->format == VM_DISK_QCOW2 && !i.device && i.room > i.bytes ? i.room : i.bytes;
	if (!room.device) {
		if (has / 512 < st.st_blocks)
			ctl_warn(
				"warning: %s has %lld MiB free for its copy of %s, which takes %lld here",
				node, has >> 20, path, (long long)st.st_blocks >> 11);
		return 0;
	}
	if ((uint64_t)has >= needs)
		return 0;
	return ADOPT_FAIL(a, -ENOSPC,
			  "the volume for %s on %s has %lld bytes, and needs %llu: enlarge it",
			  path, node, has, (unsigned long long)needs);
}

/* Other frames may pass there after a failover. */
static int compare_filter(struct adopt *a, const char *node, const char *filter, const json_t *ours,
			  const json_t *theirs)
{
	if (!json_is_string(ours) || !json_is_string(theirs) || json_equal(ours, theirs))
		return 0;
	ctl_warn(
		"warning: %s defines filter %.*s differently, or one that it refers to, so other frames may pass there: compare 'virsh nwfilter-dumpxml'",
		node, (int)strcspn(filter, ","), filter);
	return guard_kinds_check(a->machine.lost_guards | GUARD_FILTER, a->lose, ERR(a));
}

static void compare(struct adopt *a, const char *node, const struct host_reply *here,
		    const struct host_reply *there)
{
	const struct vm_config *c = a->conf.cfg;

	if (here->cpu.head.is_set)
		(void)adopt_note_obstacle(a, compare_cpus(a, node, &here->cpu, &there->cpu));
	for (unsigned int i = 0; i < c->nics; i++)
		(void)adopt_note_obstacle(a, compare_filter(a, node, c->nic[i].filter,
							    json_array_get(here->filters, i),
							    json_array_get(there->filters, i)));
	/* Under Xen, that is the memory of dom0. */
	if (c->xl == NULL && !there->has_memory)
		ctl_warn("warning: %s has too little free memory for a replica now", node);
	for (unsigned int i = 0; i < c->disks; i++)
		(void)adopt_note_obstacle(
			a, compare_room(a, node, &c->disk[i],
					host_room_of(json_array_get(there->room, i))));
}

void adopt_check_peers(struct adopt *a, struct node_group *g)
{
	MESSAGE_AUTO struct host_reply here = {}, there = {};

	if (!ask(a, g, g->self, &here))
		return;
	for (struct node_member *m = g->member; m < g->member + g->members; m++)
		if (m != g->self && ask(a, g, m, &there))
			compare(a, m->node.name, &here, &there);
}
