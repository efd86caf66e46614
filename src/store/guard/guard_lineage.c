/* SPDX-License-Identifier: GPL-2.0-or-later */
/* guard_lineage.c - changes of the lineage, and of the disks that it is of. */
#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "guard_priv.h"
#include "util.h"

/* ---- disks that seem blank; `reading` is held ---- */

/* A write of the store's ends `unread` before it begins, so data that are found are not its own. */
static int read_on(struct guarded_disk *d, uint64_t budget)
{
	struct guard *g = d->guard;
	uint64_t digest = 0;
	int rc = disk_digest_step(&g->config.disk[d->number], d->places.disk_bytes, budget, g->buf,
				  &d->read_bytes, &digest);

	if (rc != 0)
		return rc;
	pthread_mutex_lock(&g->lock);
	if (d->unread && digest != 0)
		rc = guard_found_content(d);
	else if (d->read_bytes >= d->places.disk_bytes)
		guard_end_reading(d);
	pthread_mutex_unlock(&g->lock);
	return rc == 0 && d->unread ? 1 : rc;
}

/* ---- the digest of new disks ---- */

/* Which disk has the content counts. */
static uint64_t after_disk(uint64_t digest)
{
	return digest * 31 + 1;
}

static bool wants_digest(struct guard *g)
{
	bool wanted;

	pthread_mutex_lock(&g->lock);
	wanted = guard_condition(g) == DISKS_NEW && !g->digested;
	pthread_mutex_unlock(&g->lock);
	return wanted;
}

/* The store writes to new disks only after it has ended their being new. */
int guard_digest(struct guard *g, uint64_t budget)
{
	int rc = 0;

	pthread_mutex_lock(&g->reading);
	for (unsigned int i = 0; rc == 0 && i < HELD_DISKS_MAX; i++)
		if (g->disk[i].unread)
			rc = read_on(&g->disk[i], budget);
	while (rc == 0 && wants_digest(g)) {
		unsigned int i = g->digest_disk;
		uint64_t bytes = g->disk[i].content ? g->disk[i].places.disk_bytes : 0;

		rc = disk_digest_step(&g->config.disk[i], bytes, budget, g->buf, &g->digest_at,
				      &g->digest);
		if (rc == 0 && g->digest_at < bytes)
			rc = 1;
		if (rc != 0)
			break;
		g->digest = after_disk(g->digest);
		g->digest_at = 0;
		pthread_mutex_lock(&g->lock);
		g->digested = ++g->digest_disk >= g->config.disks;
		guard_publish(g);
		pthread_mutex_unlock(&g->lock);
	}
	pthread_mutex_unlock(&g->reading);
	return rc;
}

/* `reading` is held.  *out stays 0 if a disk has too many data. */
static int digest_at_once(struct guard *g, uint32_t disks, uint64_t *out)
{
	constexpr uint64_t budget = UINT64_C(256) << 20;
	uint64_t digest = 0;

	for (unsigned int i = 0; i < g->config.disks; i++) {
		uint64_t at = 0, bytes = (disks >> i & 1) != 0 ? g->disk[i].places.disk_bytes : 0;
		int rc = disk_digest_step(&g->config.disk[i], bytes, budget, g->buf, &at, &digest);

		if (rc != 0 || at < bytes)
			return rc;
		digest = after_disk(digest);
	}
	*out = digest | 1;
	return 0;
}

int guard_narrow_origin(struct guard *g, uint32_t disks)
{
	struct disk_summary now;
	uint64_t origin = 0;
	int rc = 0;

	guard_summary(g, &now);
	pthread_mutex_lock(&g->reading);
	if (now.condition == DISKS_NEW && disks != 0 && disks != now.content &&
	    (disks & ~now.content) == 0)
		rc = digest_at_once(g, disks, &origin);
	pthread_mutex_lock(&g->lock);
	g->narrow_origin = origin;
	pthread_mutex_unlock(&g->lock);
	pthread_mutex_unlock(&g->reading);
	return rc;
}

/* ---- the lineage alone; `lock` is held ---- */

static uint64_t draw(const struct guard *g)
{
	return g->config.ops->random(g->config.ctx);
}

static uint64_t origin_of(const struct guard *g)
{
	if (guard_condition(g) != DISKS_NEW)
		return 0;
	if (g->narrow_origin != 0)
		return g->narrow_origin;
	return g->digested ? g->digest | 1 : 0;
}

static struct lineage advanced(const struct guard *g, bool claim)
{
	struct lineage l = g->record.lineage;
	uint32_t content = 0;

	if (g->record.is_new == 0) {
		lineage_advance(&l, draw(g));
		return l;
	}
	for (unsigned int i = 0; i < g->config.disks; i++)
		content |= (uint32_t)g->disk[i].content << i;
	lineage_found(&l, origin_of(g), claim ? content : 0, draw(g));
	return l;
}

static int set_lineage(struct guard *g, const struct lineage *l)
{
	const struct lineage was = g->record.lineage;
	const uint64_t was_new = g->record.is_new;
	int rc;

	g->record.lineage = *l;
	g->record.is_new = 0;
	rc = guard_save(g);
	if (rc != 0) {
		g->record.lineage = was;
		g->record.is_new = was_new;
	}
	for (unsigned int i = 0; rc == 0 && i < g->config.disks; i++)
		guard_end_reading(&g->disk[i]);
	guard_publish(g);
	return rc;
}

int guard_advance(struct guard *g)
{
	struct lineage l;
	int rc;

	pthread_mutex_lock(&g->lock);
	l = advanced(g, false);
	g->record.changed_ms = max_u64(g->record.changed_ms, guard_now_ms(g));
	rc = set_lineage(g, &l);
	pthread_mutex_unlock(&g->lock);
	return rc;
}

int guard_advance_to(struct guard *g, uint64_t id)
{
	struct lineage l;
	int rc;

	pthread_mutex_lock(&g->lock);
	l = g->record.lineage;
	if (l.id[0] != (id | 1)) {
		l.flags &= ~(uint64_t)LINEAGE_UNSHARED;
		lineage_advance(&l, id);
	}
	l.flags &= ~(uint64_t)LINEAGE_UNSHARED;
	g->record.changed_ms = max_u64(g->record.changed_ms, guard_now_ms(g));
	rc = set_lineage(g, &l);
	pthread_mutex_unlock(&g->lock);
	return rc;
}

int guard_share(struct guard *g)
{
	struct lineage l;
	int rc = 0;

	pthread_mutex_lock(&g->lock);
	l = g->record.lineage.family == 0 ? advanced(g, false) : g->record.lineage;
	if ((l.flags & LINEAGE_UNORDERED) != 0)
		l.flags |= LINEAGE_UPGRADED;
	l.flags &= ~(uint64_t)(LINEAGE_UNSHARED | LINEAGE_UNORDERED);
	if (memcmp(&l, &g->record.lineage, sizeof(l)) != 0)
		rc = set_lineage(g, &l);
	pthread_mutex_unlock(&g->lock);
	return rc;
}

static struct lineage as_paired(struct lineage l)
{
	l.claims = 0;
	l.flags = (l.flags | LINEAGE_PAIRED) & ~(uint64_t)LINEAGE_UNSHARED;
	return l;
}

int guard_shared(struct guard *g)
{
	struct lineage l;
	int rc = 0;

	pthread_mutex_lock(&g->lock);
	l = g->record.lineage;
	l.claims = 0;
	l.flags |= LINEAGE_PAIRED;
	if (memcmp(&l, &g->record.lineage, sizeof(l)) != 0)
		rc = set_lineage(g, &l);
	pthread_mutex_unlock(&g->lock);
	return rc;
}

/* ---- with the disks as they are; `reading` and `lock` are held ---- */

/* A running guest may be writing to it, so its samples are taken by guard_refresh(). */
static int resume(struct guarded_disk *d, struct recorded_disk *r)
{
	const struct guard_config *c = &d->guard->config;
	int rc = c->ops->facts(c->ctx, d->number, &d->facts);

	if (rc == 0 && d->facts.bytes < d->places.disk_bytes)
		rc = -ERANGE;
	if (rc == 0 && !d->in_burst)
		rc = guard_stamp(d, 0);
	memset(r->digest, 0, sizeof(r->digest));
	memset(d->solid, 0, sizeof(d->solid));
	memset(d->filled, 0, sizeof(d->filled));
	r->flags = (r->flags & RECORDED_FILE) | RECORDED_CONTENT;
	return rc;
}

static int take_disks(struct guard *g, const struct lineage *l)
{
	size_t bytes = g->config.disks * sizeof(g->record.disk[0]);
	struct recorded_disk *was;
	int rc = 0;

	assert(bytes > 0);
	was = malloc(bytes);
	if (was == NULL)
		return -ENOMEM;
	memcpy(was, g->record.disk, bytes);
	for (unsigned int i = 0; rc == 0 && i < g->config.disks; i++)
		if (g->disk[i].dropping)
			rc = guard_survey(&g->disk[i], &g->record.disk[i]);
		else if (g->disk[i].condition != DISKS_KNOWN)
			rc = resume(&g->disk[i], &g->record.disk[i]);
	for (unsigned int i = 0; rc == 0 && i < g->config.disks; i++)
		guard_note_solid(&g->disk[i]);
	if (rc == 0)
		rc = set_lineage(g, l);
	if (rc != 0)
		memcpy(g->record.disk, was, bytes);
	for (unsigned int i = 0; rc == 0 && i < g->config.disks; i++) {
		g->disk[i].condition = DISKS_KNOWN;
		g->disk[i].dropping = false;
	}
	if (rc == 0)
		g->outdated = false;
	guard_publish(g);
	free(was);
	return rc;
}

int guard_adopt(struct guard *g, const struct lineage *l)
{
	const struct lineage adopted = as_paired(*l);
	int rc;

	pthread_mutex_lock(&g->reading);
	pthread_mutex_lock(&g->lock);
	g->record.changed_ms = max_u64(g->record.changed_ms, guard_now_ms(g));
	rc = take_disks(g, &adopted);
	pthread_mutex_unlock(&g->lock);
	pthread_mutex_unlock(&g->reading);
	return rc;
}

int guard_revert(struct guard *g, const struct disk_summary *older)
{
	int rc;

	pthread_mutex_lock(&g->lock);
	g->record.changed_ms = older->changed_ms;
	g->record.written_ms = older->written_ms;
	rc = set_lineage(g, &older->lineage);
	pthread_mutex_unlock(&g->lock);
	return rc;
}

int guard_accept(struct guard *g, bool claim, uint64_t named_ms)
{
	struct lineage l;
	int rc = 0;

	pthread_mutex_lock(&g->reading);
	pthread_mutex_lock(&g->lock);
	if (named_ms != 0 || guard_condition(g) != DISKS_KNOWN) {
		l = advanced(g, claim);
		if (named_ms != 0)
			l.named_ms = max_u64(l.named_ms + 1, named_ms);
		g->record.changed_ms = max_u64(guard_now_ms(g), named_ms);
		g->record.written_ms = g->summary.written_ms;
		rc = take_disks(g, &l);
	}
	pthread_mutex_unlock(&g->lock);
	pthread_mutex_unlock(&g->reading);
	return rc;
}
