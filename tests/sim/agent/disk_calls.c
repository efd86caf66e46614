/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * disk_calls.c - what the real files of src/vm see of the disk store and of the peer's disks.  A
 * struct disks is the struct instance.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "vm_internal.h"

#include "cluster_world.h"

#define MODEL(disks) ((struct instance *)(disks))
#define STARTING_MS (20 * SECOND) /* then a peer whose store does not start counts as silent */

/* ---- vm_source.h ---- */

void disks_ask_peer(struct instance *i)
{
	struct vm_source *s = &vm_of(i)->source;
	const struct instance *peer = i->d.peer;

	s->asked = images_summary(i) != NULL;
	s->peer.state = PEER_DISKS_SILENT;
	if (!s->asked || !connects(REPLICATION, i->node, peer->node) || peer->d.pid == 0 ||
	    peer->d.peer != i || is_hung(peer))
		return;
	if (images_summary(peer) == NULL) {
		if (world.now_ms < peer->d.due_ms + STARTING_MS)
			s->peer.state = PEER_DISKS_STARTING;
		return;
	}
	s->peer.state = PEER_DISKS_HEARD;
	s->peer.summary = *images_summary(peer);
	s->peer.ours = images_summary(i)->lineage;
	s->peer.target_progress = images_summary(i)->progress;
	s->peer.runs = runs(peer) || peer->d.activating;
	s->peer.generation = peer->ticket.generation;
	s->peer.heard_ms = now_boot_ms();
}

enum peer_disks vm_source_peer(const struct vm *vm)
{
	return vm->source.peer.state;
}

/* ---- disks.h ---- */

const struct disk_summary *disks_summary(const struct disks *d)
{
	return images_summary(MODEL(d));
}

bool disks_hold(const struct disks *d)
{
	return runs(MODEL(d)) && !MODEL(d)->d.alone;
}

const char *disks_waits_for(const struct disks *d)
{
	return store_waits(MODEL(d)) ? "a disk, which does not respond" : "";
}

void disks_status(const struct disks *d, struct disks_status *out)
{
	const struct disk_summary *s = disks_summary(d);

	*out = (struct disks_status){ .whole = s != NULL && !s->torn,
				      .failing = store_fails(MODEL(d)),
				      .why = "a disk here cannot be written" };
}

/* ---- what the model lacks ---- */

#pragma GCC diagnostic ignored "-Wunused-parameter"
/* NOLINTBEGIN(misc-unused-parameters) */

uint64_t disks_reads(const struct disks *d)
{
	return 0;
}

bool disks_outdated(const struct disks *d)
{
	return false;
}

int disks_moved(const struct disks *d)
{
	return -1;
}

/* A guest's shutdown leaves no unsent writes here. */
bool vm_older_is(const struct vm *vm)
{
	return false;
}

/* No schedule has a restore. */
const char *vm_older_than_third(__attribute__((unused)) const struct vm *vm)
{
	return NULL;
}

void vm_older_note(void *vm)
{
}

void vm_source_peer_left(struct vm *vm)
{
}

/* NOLINTEND(misc-unused-parameters) */
