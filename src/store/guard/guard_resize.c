/* SPDX-License-Identifier: GPL-2.0-or-later */
/* guard_resize.c - a disk grows, joins or leaves while the others are guarded. */
#include <string.h>

#include "guard_priv.h"

/* Under the lock, or a check could see the new size with the old mtime, and later the new mtime
 * alone. */
int guard_extend(struct guard *g, unsigned int disk, int (*extend)(void *ctx), void *ctx)
{
	struct guarded_disk *d = &g->disk[disk];
	struct disk_facts now;
	int rc;

	pthread_mutex_lock(&g->lock);
	rc = guard_begin_change(d);
	if (rc == 0)
		rc = extend(ctx);
	if (rc == 0)
		rc = g->config.ops->facts(g->config.ctx, disk, &now);
	if (rc == 0)
		d->facts.bytes = now.bytes;
	pthread_mutex_unlock(&g->lock);
	return rc;
}

/* The samples have other places now; guard_refresh() reads them. */
int guard_resize(struct guard *g, unsigned int disk, uint64_t bytes)
{
	struct guarded_disk *d = &g->disk[disk];
	struct recorded_disk *r = &g->record.disk[disk];
	int rc;

	pthread_mutex_lock(&g->reading);
	pthread_mutex_lock(&g->lock);
	samples_place(&g->config.disk[disk], bytes, &d->places);
	memset(d->solid, 0, sizeof(d->solid));
	memset(d->filled, 0, sizeof(d->filled));
	memset(r->digest, 0, sizeof(r->digest));
	r->flags &= ~(uint64_t)(RECORDED_AT_REST | RECORDED_SOLID);
	r->bytes = bytes;
	guard_publish(g);
	rc = guard_save(g);
	pthread_mutex_unlock(&g->lock);
	pthread_mutex_unlock(&g->reading);
	return rc;
}

/* `facts` of no bytes: a gap.  A disk is recorded as one that is being written, with content. */
static int replace(struct guard *g, unsigned int disk, const struct disk_facts *facts,
		   uint64_t directory, unsigned int disks)
{
	struct guarded_disk *d = &g->disk[disk];
	uint64_t flags = RECORDED_CONTENT | (facts->file ? RECORDED_FILE : 0);
	int rc, saved;

	pthread_mutex_lock(&g->reading);
	pthread_mutex_lock(&g->lock);
	samples_place(&g->config.disk[disk], facts->bytes, &d->places);
	memset(d->solid, 0, sizeof(d->solid));
	memset(d->filled, 0, sizeof(d->filled));
	d->facts = *facts;
	d->content = !guard_is_gap(d);
	d->in_burst = false;
	g->config.directory[disk] = directory;
	g->record.disk[disk] = (struct recorded_disk){ .flags = d->content ? flags : 0,
						       .id = facts->id,
						       .directory = directory,
						       .bytes = facts->bytes,
						       .mtime_ns = facts->mtime_ns,
						       .ctime_ns = facts->ctime_ns };
	g->record.disks = g->config.disks = disks;
	guard_publish(g);
	rc = guard_stamp(d, 0);
	saved = guard_save(g);
	pthread_mutex_unlock(&g->lock);
	pthread_mutex_unlock(&g->reading);
	return rc != 0 ? rc : saved;
}

int guard_join(struct guard *g, unsigned int disk, uint64_t directory, unsigned int disks)
{
	struct disk_facts facts;
	int rc = g->config.ops->facts(g->config.ctx, disk, &facts);

	return rc == 0 ? replace(g, disk, &facts, directory, disks) : rc;
}

int guard_drop(struct guard *g, unsigned int disk, unsigned int disks)
{
	return replace(g, disk, &(struct disk_facts){ 0 }, 0, disks);
}
