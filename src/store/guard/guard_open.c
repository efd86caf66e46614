/* SPDX-License-Identifier: GPL-2.0-or-later */
/* guard_open.c - the condition in which a store finds its disks. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#include "guard_priv.h"
#include "util.h"

/* A store that writes saves its record with each guard_refresh(). */
#define UNSAVED_MAX_MS 90000u
#define NOTICED_GROWN 2u /* no sum of notice(), which is odd */

static int read_samples(struct guarded_disk *d, const struct sample_places *places, uint64_t *out)
{
	struct guard *g = d->guard;
	int rc = 0;

	for (unsigned int i = 0; rc == 0 && i < places->n; i++)
		rc = sample_digest(&g->config.disk[d->number], places, i, g->buf, &out[i]);
	return rc;
}

static void describe(const struct guarded_disk *d, const struct disk_facts *facts, bool content,
		     struct recorded_disk *r)
{
	r->flags = RECORDED_AT_REST | (facts->file ? RECORDED_FILE : 0) |
		   (content ? RECORDED_CONTENT : 0);
	r->id = facts->id;
	r->directory = d->guard->config.directory[d->number];
	r->bytes = d->places.disk_bytes;
	r->mtime_ns = facts->mtime_ns;
	r->ctime_ns = facts->ctime_ns;
}

/* A file's times are recorded only when they are durable. */
static int durable_facts(const struct guarded_disk *d, struct disk_facts *out)
{
	const struct guard_config *c = &d->guard->config;
	int rc = c->ops->sync_times(c->ctx, d->number);

	return rc == 0 ? c->ops->facts(c->ctx, d->number, out) : rc;
}

/* The times first: a write after them shows at the next check. */
static int survey(struct guarded_disk *d, struct recorded_disk *r, const struct recorded_disk *was)
{
	struct guard *g = d->guard;
	bool blank = true;
	int rc = durable_facts(d, &d->facts);

	memset(r, 0, sizeof(*r));
	if (guard_is_gap(d))
		return rc;
	if (rc == 0)
		rc = read_samples(d, &d->places, r->digest);
	/* A blank disk takes long to read, and this one's samples say that it still is. */
	if (rc == 0 && (was == NULL || (was->flags & RECORDED_CONTENT) != 0 || d->facts.file ||
			was->id != d->facts.id || was->bytes != d->places.disk_bytes ||
			memcmp(was->digest, r->digest, sizeof(r->digest)) != 0))
		rc = disk_is_blank(&g->config.disk[d->number], &d->places, r->digest, g->buf,
				   &blank);
	describe(d, &d->facts, !blank, r);
	return rc;
}

int guard_survey(struct guarded_disk *d, struct recorded_disk *r)
{
	return survey(d, r, NULL);
}

/* Against the recorded digests, at their places.  The disk is no smaller than it was. */
static int samples_differ(struct guarded_disk *d, const struct recorded_disk *was,
			  const struct recorded_disk *now, bool *differ)
{
	struct sample_places places = d->places;
	uint64_t again[SAMPLES_MAX];
	const uint64_t *found = now->digest;
	bool wiped = (was->flags & RECORDED_SOLID) != 0;
	int rc = 0;

	if (was->bytes != now->bytes) {
		samples_place(&d->guard->config.disk[d->number], was->bytes, &places);
		rc = read_samples(d, &places, again);
		found = again;
	}
	*differ = false;
	for (unsigned int i = 0; rc == 0 && i < places.n; i++) {
		*differ |= was->digest[i] != SAMPLE_UNKNOWN && was->digest[i] != found[i];
		wiped &= found[i] == SAMPLE_ZEROES;
	}
	*differ |= wiped;
	return rc;
}

/* A copy that kept the mtime to the nanosecond: mv to another file system, cp -a.  The disks of
 * one guest are often written within one tick of the clock. */
static bool is_exact_copy(const struct guard *g, const struct recorded_disk *was,
			  const struct recorded_disk *now)
{
	const uint64_t both = RECORDED_FILE | RECORDED_AT_REST;

	for (unsigned int i = 0; i < g->record.disks; i++)
		if (g->record.disk[i].id == now->id)
			return false;
	return (was->flags & now->flags & both) == both && was->bytes == now->bytes &&
	       was->mtime_ns == now->mtime_ns;
}

static enum disks_condition classify(struct guard *g, const struct recorded_disk *was,
				     const struct recorded_disk *now, bool altered)
{
	bool other = was->id != now->id && (altered || !is_exact_copy(g, was, now));
	bool had_content = (was->flags & RECORDED_CONTENT) != 0;

	altered |= (was->flags & RECORDED_CHANGED) != 0;
	if ((now->flags & RECORDED_CONTENT) != 0) {
		/* Without an identity, other content may well be another drive. */
		if (other || (altered && now->id == 0))
			return DISKS_REPLACED;
		return altered ? DISKS_CHANGED : DISKS_KNOWN;
	}
	/* If not at rest, the guest may have trimmed it, or a crash undone its first write. */
	if (had_content && (other || altered || (was->flags & RECORDED_AT_REST) != 0))
		return DISKS_LOST;
	g->maps_void |= other || altered;
	return DISKS_KNOWN;
}

/* `now` gets what is there. */
static int examine(struct guarded_disk *d, struct recorded_disk *was, struct recorded_disk *now)
{
	struct guard *g = d->guard;
	const struct guard_config *c = &g->config;
	enum guard_evidence times = EVIDENCE_NONE;
	struct guard_stamp stamp;
	/* The clock may have been set back while the host was down. */
	uint64_t down_ns = max_u64(c->boot_ns, (g->record.saved_ms + UNSAVED_MAX_MS) * NS_PER_MS);
	bool altered = d->places.disk_bytes < was->bytes;
	int rc = store_file_read(&c->stamps, d->number * sizeof(stamp), &stamp, sizeof(stamp));

	if (rc != 0)
		return rc;
	if (was->id == d->facts.id)
		times = guard_times_evidence(was, &stamp, &d->facts, c->boot_id, down_ns,
					     c->ops->now_ns(c->ctx));
	if (times == EVIDENCE_UNTOUCHED && !altered && (was->flags & RECORDED_CHANGED) == 0) {
		*now = *was;
		g->unguarded |= (was->flags & RECORDED_UNGUARDED) != 0;
		return 0;
	}
	rc = survey(d, now, was);
	if (rc == 0 && !altered)
		rc = samples_differ(d, was, now, &altered);
	d->condition = classify(g, was, now, altered || times == EVIDENCE_WRITTEN);
	/* A stamp's evidence would be gone after the next reboot. */
	if (times == EVIDENCE_WRITTEN && (was->flags & RECORDED_AT_REST) == 0)
		was->flags |= RECORDED_CHANGED;
	if (was->id != now->id || altered || times == EVIDENCE_WRITTEN ||
	    (was->flags & RECORDED_UNREAD) != 0)
		now->flags |= RECORDED_UNREAD;
	now->flags |= RECORDED_UNGUARDED;
	g->unguarded = 1;
	return rc;
}

/* A disk that the configuration has gained. */
static int examine_added(struct guarded_disk *d, struct recorded_disk *now)
{
	int rc = guard_survey(d, now);

	if ((d->guard->config.equal >> d->number & 1) != 0) {
		/* A device does not show whether it was written to since. */
		now->flags |= d->facts.file ? 0 : RECORDED_UNGUARDED;
		d->guard->unguarded |= !d->facts.file;
		d->guard->regrouped = true;
		return rc;
	}
	d->condition = (now->flags & RECORDED_CONTENT) != 0 ? DISKS_REPLACED : DISKS_KNOWN;
	now->flags |= RECORDED_UNREAD;
	d->guard->maps_void = true;
	return rc;
}

/* A file that was changed in place says when.  A device may have been written to, and another
 * disk may have come, at any time until now. */
static uint64_t time_of_change(const struct guard *g)
{
	uint64_t now_ms = guard_now_ms(g), ms = 0;

	for (unsigned int i = 0; i < g->config.disks; i++) {
		const struct guarded_disk *d = &g->disk[i];

		if (d->condition == DISKS_CHANGED && d->facts.prompt)
			ms = max_u64(ms, min_u64(now_ms, d->facts.ctime_ns / NS_PER_MS));
		else if (d->condition != DISKS_KNOWN || g->record.is_new != 0)
			ms = now_ms;
	}
	return ms;
}

/* The same finding at the next start is no newer change, and an administrator's word still holds. */
static void notice(struct guard *g, const struct recorded_disk *now)
{
	uint64_t sum = 1;

	for (unsigned int i = 0; i < g->config.disks; i++)
		if (g->record.is_new != 0 || g->disk[i].condition != DISKS_KNOWN)
			sum = XXH3_64bits_withSeed(now[i].digest, sizeof(now[i].digest),
						   sum + now[i].id + now[i].mtime_ns) |
			      1;
	if (sum == g->record.noticed)
		return;
	if (g->record.noticed != NOTICED_GROWN)
		g->record.noticed_ms = time_of_change(g);
	g->record.noticed = sum;
}

int guard_grown(struct guard *g)
{
	int rc = 0;

	pthread_mutex_lock(&g->lock);
	if (guard_condition(g) != DISKS_KNOWN) {
		g->record.noticed = NOTICED_GROWN;
		rc = guard_save(g);
	}
	pthread_mutex_unlock(&g->lock);
	return rc;
}

static uint64_t newest_mtime_ms(const struct guard *g)
{
	uint64_t ns = 0;

	for (unsigned int i = 0; i < g->config.disks; i++)
		ns = max_u64(ns, g->disk[i].facts.mtime_ns);
	return ns / NS_PER_MS;
}

/* There is nothing to compare with. */
static int begin_record(struct guard *g, struct recorded_disk *now)
{
	struct guard_record *r = &g->record;
	enum guard_legacy legacy = g->config.legacy;
	bool content = false;
	int rc = 0;

	for (unsigned int i = 0; rc == 0 && i < g->config.disks; i++) {
		rc = guard_survey(&g->disk[i], &now[i]);
		content |= (now[i].flags & RECORDED_CONTENT) != 0;
		r->disk[i] = now[i];
		r->disk[i].flags |= legacy == GUARD_LEGACY_SAME ? RECORDED_UNGUARDED : 0;
	}
	r->disks = g->config.disks;
	r->is_new = !content || legacy == GUARD_NO_LEGACY || legacy == GUARD_LEGACY_UNPAIRED;
	r->lineage = (struct lineage){ .flags = r->is_new != 0 ? 0 : LINEAGE_UNORDERED };
	r->written_ms = newest_mtime_ms(g);
	r->changed_ms = r->is_new != 0 ? 0 : guard_now_ms(g);
	g->maps_void = r->is_new != 0;
	g->unguarded = r->is_new == 0;
	for (unsigned int i = 0; i < g->config.disks; i++)
		if (legacy == GUARD_LEGACY_OTHER && content && !guard_is_gap(&g->disk[i])) {
			r->disk[i].id = ~now[i].id;
			r->disk[i].mtime_ns = 0;
			g->disk[i].condition = DISKS_REPLACED;
		}
	return rc;
}

static int compare_with_record(struct guard *g, struct recorded_disk *now)
{
	struct guard_record *r = &g->record;
	int rc = 0;

	for (unsigned int i = 0; rc == 0 && i < HELD_DISKS_MAX; i++)
		if (guard_is_gap(&g->disk[i]))
			g->regrouped |= r->disk[i].bytes != 0;
		else if (r->disk[i].bytes != 0)
			rc = examine(&g->disk[i], &r->disk[i], &now[i]);
		else
			rc = examine_added(&g->disk[i], &now[i]);
	for (unsigned int i = 0; rc == 0 && i < g->config.disks; i++)
		if (g->disk[i].condition == DISKS_KNOWN)
			r->disk[i] = now[i];
		else if (r->disk[i].bytes == 0) /* an entry that no disk matches */
			r->disk[i] =
				(struct recorded_disk){ .id = ~now[i].id, .bytes = now[i].bytes };
	r->disks = g->config.disks;
	return rc;
}

/* examine() and examine_added() have flagged each disk that may have come from elsewhere. */
static void plan_reading(struct guarded_disk *d, const struct recorded_disk *now)
{
	d->unread = !d->content && disk_blank_is_unproven(&d->places, now->digest) &&
		    (d->guard->record.is_new != 0 || d->dropping ||
		     (now->flags & RECORDED_UNREAD) != 0);
	if (!d->unread)
		guard_end_reading(d);
}

static int find_condition(struct guard *g)
{
	const struct guard_config *c = &g->config;
	struct recorded_disk *now = calloc(c->disks, sizeof(*now));
	int rc = now == NULL ? -ENOMEM : guard_record_load(&c->record, &g->record);

	for (unsigned int i = 0; rc == 0 && i < c->disks; i++) {
		rc = c->ops->facts(c->ctx, i, &g->disk[i].facts);
		if (rc == 0)
			samples_place(&c->disk[i], g->disk[i].facts.bytes, &g->disk[i].places);
	}
	if (rc == 0)
		rc = g->record.disks == 0 || g->record.is_new != 0 || c->legacy != GUARD_NO_LEGACY ?
			     begin_record(g, now) :
			     compare_with_record(g, now);
	for (unsigned int i = 0; rc == 0 && i < c->disks; i++) {
		g->disk[i].content = (now[i].flags & RECORDED_CONTENT) != 0;
		g->disk[i].dropping = g->disk[i].condition != DISKS_KNOWN;
		plan_reading(&g->disk[i], &now[i]);
		if (!g->disk[i].dropping)
			guard_note_solid(&g->disk[i]);
	}
	if (rc == 0 && guard_condition(g) != DISKS_KNOWN)
		notice(g, now);
	free(now);
	return rc == 0 ? guard_save(g) : rc;
}

int guard_open(struct guard **out, const struct guard_config *c)
{
	struct guard *g = calloc(1, sizeof(*g));
	int rc;

	if (g == NULL)
		return -ENOMEM;
	g->config = *c;
	pthread_mutex_init(&g->reading, NULL);
	pthread_mutex_init(&g->lock, NULL);
	pthread_mutex_init(&g->view, NULL);
	for (unsigned int i = 0; i < HELD_DISKS_MAX; i++) {
		g->disk[i].guard = g;
		g->disk[i].number = i;
	}
	g->buf = malloc(c->disk[0].sample_bytes);
	rc = g->buf == NULL ? -ENOMEM : find_condition(g);
	if (rc != 0) {
		guard_close(g);
		return rc;
	}
	guard_publish(g);
	*out = g;
	return 0;
}

void guard_close(struct guard *g)
{
	if (g == NULL)
		return;
	pthread_mutex_destroy(&g->view);
	pthread_mutex_destroy(&g->lock);
	pthread_mutex_destroy(&g->reading);
	free(g->buf);
	free(g);
}

bool guard_maps_void(const struct guard *g)
{
	return g->maps_void;
}

bool guard_regrouped(const struct guard *g)
{
	return g->regrouped;
}
