/* SPDX-License-Identifier: GPL-2.0-or-later */
/* admin_snapshots.c - a host returns to a snapshot of its media and its state directory. */
#include <stdlib.h>
#include <string.h>

#include "admin_world.h"

static struct snapshot_of_node {
	bool taken;
	struct node node;
	uint8_t *file[STATE_FILES];
} snapshots[NODES];

void snapshots_reset(void)
{
	for (unsigned int i = 0; i < NODES; i++)
		snapshots[i].taken = false;
}

bool snapshot_exists(const struct node *n)
{
	return snapshots[n - world.node].taken;
}

void snapshot_take(const struct node *n)
{
	struct snapshot_of_node *s = &snapshots[n - world.node];

	tell("a snapshot of %c", name(n));
	memcpy(&s->node, n, sizeof(*n));
	for (unsigned int i = 0; i < STATE_FILES; i++) {
		if (s->file[i] == NULL && (s->file[i] = malloc(n->file[i].bytes)) == NULL)
			abort();
		memcpy(s->file[i], n->file[i].now, n->file[i].bytes);
	}
	s->taken = true;
}

void snapshot_restore(struct node *n)
{
	const struct snapshot_of_node *s = &snapshots[n - world.node];

	tell("%c returns to its snapshot", name(n));
	world.n->rollbacks++;
	state_remove(n);
	for (unsigned int i = 0; i < STATE_FILES; i++) {
		memcpy(n->file[i].now, s->file[i], n->file[i].bytes);
		memcpy(n->file[i].durable, s->file[i], n->file[i].bytes);
	}
	memcpy(n->media, s->node.media, sizeof(n->media));
	memcpy(n->path, s->node.path, sizeof(n->path));
	memcpy(n->spare, s->node.spare, sizeof(n->spare));
	memcpy(n->slot, s->node.slot, sizeof(n->slot));
	for (struct medium *m = n->media; m < n->media + MEDIA; m++) {
		m->durable = m->now;
		m->durable_times = m->times;
	}
	memcpy(n->older, s->node.older, sizeof(n->older));
	n->owed = s->node.owed;
	n->naming = s->node.naming;
	n->claimed = s->node.claimed;
}
