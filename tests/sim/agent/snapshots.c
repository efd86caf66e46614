/* SPDX-License-Identifier: GPL-2.0-or-later */
/* snapshots.c - a host returns to an earlier state of all its drives, or is installed anew. */
#include <stdlib.h>
#include <string.h>

#include "cluster_world.h"

static struct snapshot {
	bool taken;
	struct ticket_acceptor witness[VMS_MAX];
	struct ticket ticket[VMS_MAX];
	struct disk_files *disk[VMS_MAX];
	struct configuration cib;
} snapshots[NODES_MAX];

static struct configuration first_cib;

static bool is_node(const struct node *n)
{
	return n < world.node + world.nodes;
}

static void discard(struct snapshot *s)
{
	for (size_t k = 0; k < VMS_MAX; k++)
		free(s->disk[k]);
	xmlFreeDoc(s->cib.xml);
	memset(s, 0, sizeof(*s));
}

void snapshots_begin(void)
{
	cib_copy(&first_cib, &world.node->on_disk);
}

void snapshots_end(void)
{
	for (size_t k = 0; k < NODES_MAX; k++)
		discard(&snapshots[k]);
	xmlFreeDoc(first_cib.xml);
	memset(&first_cib, 0, sizeof(first_cib));
}

void snapshot_take(const struct node *n)
{
	struct snapshot *s = &snapshots[n - world.node];

	tell("admin: takes a snapshot of %s", n->name);
	discard(s);
	s->taken = true;
	memcpy(s->witness, witness_files(n), sizeof(s->witness));
	if (!is_node(n))
		return;
	cib_copy(&s->cib, &n->on_disk);
	EACH_VM(v) {
		s->ticket[v - world.vm] = instance_of(v->name, n)->ticket;
		s->disk[v - world.vm] = images_save(instance_of(v->name, n));
	}
}

bool snapshot_exists(const struct node *n)
{
	return snapshots[n - world.node].taken;
}

void snapshot_restore(struct node *n)
{
	const struct snapshot *s = &snapshots[n - world.node];

	memcpy(witness_files(n), s->witness, sizeof(s->witness));
	if (!is_node(n))
		return;
	cib_copy(&n->on_disk, &s->cib);
	EACH_VM(v) {
		instance_of(v->name, n)->ticket = s->ticket[v - world.vm];
		images_restore(instance_of(v->name, n), s->disk[v - world.vm]);
		instance_of(v->name, n)->has_foreign_data = false;
	}
}

/* The configuration files are put back.  Any other node's CIB replaces the one that it gets. */
void host_reinstall(struct node *n, enum new_images images)
{
	memset(witness_files(n), 0, VMS_MAX * sizeof(struct ticket_acceptor));
	if (!is_node(n))
		return;
	cib_copy(&n->on_disk, &first_cib);
	EACH_VM(v) {
		instance_of(v->name, n)->ticket = (struct ticket){ 0 };
		images_lose_state(instance_of(v->name, n), images);
		instance_of(v->name, n)->has_foreign_data = images == IMAGES_FOREIGN;
	}
}
