/* SPDX-License-Identifier: GPL-2.0-or-later */
/* store_snapshots.c - a host returns to a snapshot, or becomes a clone of another. */
#include <stdlib.h>
#include <string.h>

#include "store_nodes.h"

#define FILES (2 * DISKS + 4)

static struct {
	bool taken;
	uint8_t *bytes[FILES];
} snapshots[NODES];

static struct sim_file *file_of(size_t node, unsigned int i)
{
	struct node *n = &nodes[node];
	struct sim_file *const state[] = { &n->journal, &n->note, &n->formers, &n->hashes };

	if (i < DISKS)
		return &n->disks[i];
	return i < 2 * DISKS ? &n->maps[i - DISKS] : state[i - 2 * DISKS];
}

void snapshots_reset(void)
{
	for (unsigned int n = 0; n < NODES; n++)
		snapshots[n].taken = nodes[n].rolled_back = false;
}

void snapshot_take(const struct node *n)
{
	const size_t node = (size_t)(n - nodes);

	tell("a snapshot of %s", name(n));
	for (unsigned int i = 0; i < FILES; i++) {
		const struct sim_file *f = file_of(node, i);
		uint8_t **to = &snapshots[node].bytes[i];

		if (*to == NULL && (*to = malloc(f->sectors * SECTOR)) == NULL)
			abort();
		memcpy(*to, f->bytes, f->sectors * SECTOR);
	}
	snapshots[node].taken = true;
}

void snapshot_restore(struct node *n)
{
	const size_t node = (size_t)(n - nodes), from = chance(80) ? node : draw(now.nodes);

	if (!snapshots[from].taken)
		return;
	tell("%s returns to the snapshot of %s", name(n), name(&nodes[from]));
	for (unsigned int i = 0; i < FILES; i++) {
		struct sim_file *f = file_of(node, i);

		sim_file_clear(f);
		memcpy(f->bytes, snapshots[from].bytes[i], f->sectors * SECTOR);
	}
	n->rolled_back = true;
	world.n->rollbacks++;
}
