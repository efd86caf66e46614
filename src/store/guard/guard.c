/* SPDX-License-Identifier: GPL-2.0-or-later */
/* guard.c - the store's writes, and the checks between them. */
#include <errno.h>
#include <string.h>

#include "guard_priv.h"
#include "util.h"

uint64_t guard_now_ms(const struct guard *g)
{
	return g->config.ops->now_ns(g->config.ctx) / NS_PER_MS;
}

int guard_save(struct guard *g)
{
	int rc;

	g->record.saved_ms = guard_now_ms(g);
	rc = guard_record_save(&g->config.record, &g->record);
	g->unsaved = rc != 0;
	return rc;
}

int guard_stamp(struct guarded_disk *d, uint64_t writing)
{
	const struct guard_config *c = &d->guard->config;
	const struct guard_stamp stamp = { c->boot_id, writing, d->facts.mtime_ns };

	return store_file_write(&c->stamps, d->number * sizeof(stamp), &stamp, sizeof(stamp));
}

/* ---- what others see ---- */

enum disks_condition guard_condition(const struct guard *g)
{
	enum disks_condition worst = g->record.is_new != 0 ? DISKS_NEW : DISKS_KNOWN;

	for (unsigned int i = 0; i < g->config.disks; i++)
		if (g->disk[i].condition > worst)
			worst = g->disk[i].condition;
	return worst;
}

void guard_publish(struct guard *g)
{
	struct disk_summary s = { .lineage = g->record.lineage,
				  .condition = guard_condition(g),
				  .changed_ms = g->record.changed_ms };

	/* A naming that these disks descend from is spent, whatever the clocks say. */
	s.changed_ms = max_u64(s.changed_ms, s.lineage.named_ms);
	if (s.condition == DISKS_KNOWN)
		s.written_ms = g->record.written_ms;
	else
		s.changed_ms = max_u64(s.changed_ms, g->record.noticed_ms);
	if (s.condition == DISKS_NEW && g->digested)
		s.digest = g->digest | 1;
	for (unsigned int i = 0; i < g->config.disks; i++) {
		const struct guarded_disk *d = &g->disk[i];

		s.content |= (uint32_t)d->content << i;
		s.affected |= (uint32_t)(d->condition != DISKS_KNOWN) << i;
		s.files |= (uint32_t)d->facts.file << i;
		s.bytes += d->places.disk_bytes;
		if (s.condition != DISKS_KNOWN && d->content)
			s.written_ms = max_u64(s.written_ms, d->facts.mtime_ns / NS_PER_MS);
	}
	pthread_mutex_lock(&g->view);
	g->summary = s;
	pthread_mutex_unlock(&g->view);
}

void guard_summary(struct guard *g, struct disk_summary *out)
{
	pthread_mutex_lock(&g->view);
	*out = g->summary;
	pthread_mutex_unlock(&g->view);
}

bool guard_outdated(struct guard *g)
{
	return g->outdated;
}

bool guard_is_reading(struct guard *g)
{
	for (unsigned int i = 0; i < HELD_DISKS_MAX; i++)
		if (g->disk[i].unread)
			return true;
	return false;
}

uint64_t guard_unguarded(struct guard *g)
{
	return g->unguarded;
}

void guard_samples(struct guard *g, unsigned int disk, struct sample_places *places,
		   uint64_t digests[SAMPLES_MAX])
{
	pthread_mutex_lock(&g->lock);
	*places = g->disk[disk].places;
	memcpy(digests, g->record.disk[disk].digest, sizeof(g->record.disk[disk].digest));
	pthread_mutex_unlock(&g->lock);
}

/* ---- other programs' writes; `lock` is held ---- */

static int found_changed(struct guarded_disk *d)
{
	struct guard *g = d->guard;

	if (guard_is_gap(d))
		return 0;
	g->outdated = true;
	if (d->condition == DISKS_CHANGED || d->condition == DISKS_REPLACED)
		return 0;
	d->condition = DISKS_CHANGED;
	d->content = true;
	if (!d->dropping)
		g->record.disk[d->number].flags |= RECORDED_CHANGED;
	g->record.noticed = 0;
	g->record.noticed_ms = guard_now_ms(g);
	guard_publish(g);
	return guard_save(g);
}

/* Outside of a burst.  *resized: its size has grown, which sets the mtime too. */
static int compare_times(struct guarded_disk *d, bool *resized)
{
	struct guard *g = d->guard;
	struct recorded_disk *r = &g->record.disk[d->number];
	struct disk_facts now;
	int rc = g->config.ops->facts(g->config.ctx, d->number, &now);
	bool comparable = d->facts.prompt || (r->flags & RECORDED_AT_REST) != 0;

	*resized = rc == 0 && now.bytes > d->facts.bytes;
	if (rc != 0)
		return rc;
	if (now.bytes < d->places.disk_bytes ||
	    (!*resized && comparable && now.mtime_ns != d->facts.mtime_ns)) {
		d->facts.mtime_ns = now.mtime_ns;
		return found_changed(d);
	}
	if (*resized) {
		d->facts = now;
		g->unguarded++;
	}
	return 0;
}

/* ---- the store's writes ---- */

static int begin_burst(struct guarded_disk *d)
{
	struct guard *g = d->guard;
	uint64_t now_ns = g->config.ops->now_ns(g->config.ctx);
	bool resized;
	int rc = d->facts.prompt ? compare_times(d, &resized) : 0;

	if (rc == 0 && d->facts.prompt)
		rc = guard_stamp(d, now_ns);
	if (rc != 0)
		return rc;
	d->in_burst = true;
	if (!g->replaying) {
		g->record.written_ms = now_ns / NS_PER_MS;
		g->record.changed_ms = max_u64(g->record.changed_ms, g->record.written_ms);
		pthread_mutex_lock(&g->view);
		g->summary.written_ms = g->record.written_ms;
		g->summary.changed_ms = max_u64(g->summary.changed_ms, g->record.changed_ms);
		pthread_mutex_unlock(&g->view);
	}
	return 0;
}

/* After an error the burst stays open, which proves less and misleads nobody. */
static int end_burst(struct guarded_disk *d)
{
	const struct guard_config *c = &d->guard->config;
	struct disk_facts now;
	int rc = 0;

	if (!d->in_burst)
		return 0;
	/* Overlapping writes may go on for longer than a stamp is believed. */
	if (d->in_flight > 0)
		return d->facts.prompt ? guard_stamp(d, c->ops->now_ns(c->ctx)) : 0;
	if (d->facts.prompt)
		rc = c->ops->facts(c->ctx, d->number, &now);
	if (rc == 0 && d->facts.prompt) {
		d->facts.mtime_ns = now.mtime_ns;
		rc = guard_stamp(d, 0);
	}
	d->in_burst = rc != 0;
	return rc;
}

static void set_flag(struct guarded_disk *d, uint64_t flag, bool on)
{
	uint64_t *flags = &d->guard->record.disk[d->number].flags;

	d->guard->unsaved |= ((*flags & flag) != 0) != on;
	*flags = on ? *flags | flag : *flags & ~flag;
}

void guard_end_reading(struct guarded_disk *d)
{
	d->unread = false;
	if (!d->dropping)
		set_flag(d, RECORDED_UNREAD, false);
}

/* The next store finds by its own reading what a new or a lost disk has. */
int guard_found_content(struct guarded_disk *d)
{
	struct guard *g = d->guard;
	int rc = 0;

	d->content = true;
	if (d->dropping) {
		d->condition = DISKS_REPLACED;
	} else if (g->record.is_new == 0) {
		set_flag(d, RECORDED_CONTENT, true);
		rc = found_changed(d);
	}
	guard_publish(g);
	d->unread = false;
	return rc;
}

static void flag_solid(struct guarded_disk *d)
{
	set_flag(d, RECORDED_SOLID, memchr(d->solid, true, d->places.n) != NULL);
}

void guard_note_solid(struct guarded_disk *d)
{
	const uint64_t *digest = d->guard->record.disk[d->number].digest;

	for (unsigned int i = 0; i < d->places.n; i++)
		if (digest[i] != SAMPLE_UNKNOWN)
			d->solid[i] = digest[i] != SAMPLE_ZEROES;
	flag_solid(d);
}

int guard_begin_change(struct guarded_disk *d)
{
	int rc = d->in_burst ? 0 : begin_burst(d);

	set_flag(d, RECORDED_AT_REST, false);
	d->written = true;
	return rc == 0 && d->guard->unsaved ? guard_save(d->guard) : rc;
}

struct guarded_write {
	struct guarded_disk *disk;
	uint64_t at;
	const struct iovec *iov; /* NULL: zeroes */
	int iovs;
	unsigned int first, end; /* samples */
};

/* Whether it puts anything but zeroes into that sample. */
static bool fills(const struct guarded_write *w, unsigned int sample)
{
	const struct guarded_disk *d = w->disk;
	uint64_t from = d->places.at[sample], at = w->at;
	uint64_t to = from + d->guard->config.disk[d->number].sample_bytes;

	if (w->iov == NULL)
		return false;
	for (int i = 0; i < w->iovs && at < to; at += w->iov[i++].iov_len) {
		uint64_t low = max_u64(at, from), high = min_u64(at + w->iov[i].iov_len, to);
		const uint8_t *data = w->iov[i].iov_base;

		if (low < high && !is_all_zero(data + (low - at), high - low))
			return true;
	}
	return false;
}

/* What the write will make untrue leaves the record first. */
static int withdraw(const struct guarded_write *w)
{
	struct guarded_disk *d = w->disk;
	struct guard *g = d->guard;
	struct recorded_disk *r = &g->record.disk[d->number];
	bool data = w->iov != NULL;

	set_flag(d, RECORDED_AT_REST, false);
	guard_end_reading(d);
	for (unsigned int i = w->first; i < w->end; i++) {
		if (!fills(w, i)) {
			d->solid[i] = false;
			d->filled[i] = 0;
		}
		/* Zeroes over zeroes: a trim of a whole disk costs no save. */
		if (r->digest[i] == SAMPLE_UNKNOWN || (!data && r->digest[i] == SAMPLE_ZEROES))
			continue;
		r->digest[i] = SAMPLE_UNKNOWN;
		g->unsaved = true;
	}
	if (data && !d->content) {
		d->content = true;
		guard_publish(g);
	}
	if (data)
		set_flag(d, RECORDED_CONTENT, true);
	if (w->first < w->end)
		flag_solid(d);
	return g->unsaved ? guard_save(g) : 0;
}

/* 1: the write is to be dropped. */
static int begin_write(struct guarded_write *w, uint64_t bytes)
{
	struct guarded_disk *d = w->disk;
	struct guard *g = d->guard;
	int rc = 0;

	samples_touched(&g->config.disk[d->number], &d->places, w->at, bytes, &w->first, &w->end);
	pthread_mutex_lock(&g->lock);
	if (d->dropping)
		rc = 1;
	else if (!d->in_burst)
		rc = begin_burst(d);
	if (rc == 0)
		rc = withdraw(w);
	if (rc == 0) {
		d->in_flight++;
		for (unsigned int i = w->first; i < w->end; i++)
			d->writers[i]++;
	}
	pthread_mutex_unlock(&g->lock);
	return rc;
}

static void end_write(const struct guarded_write *w, int rc)
{
	struct guarded_disk *d = w->disk;

	pthread_mutex_lock(&d->guard->lock);
	d->in_flight--;
	d->written = true;
	for (unsigned int i = w->first; i < w->end; i++) {
		d->writers[i]--;
		d->touched[i] = true;
		if (rc == 0 && !d->solid[i] && d->filled[i] == 0 && fills(w, i))
			d->filled[i] = d->syncs + 1;
	}
	pthread_mutex_unlock(&d->guard->lock);
}

static const struct store_file *inner(const struct guarded_disk *d)
{
	return &d->guard->config.disk[d->number].file;
}

static int guarded_read(void *ctx, uint64_t at, void *buf, size_t bytes)
{
	return store_file_read(inner(ctx), at, buf, bytes);
}

static int guarded_write(void *ctx, uint64_t at, const struct iovec *iov, int iovs)
{
	struct guarded_write w = { .disk = ctx, .at = at, .iov = iov, .iovs = iovs };
	uint64_t bytes = 0;
	int rc;

	for (int i = 0; i < iovs; i++)
		bytes += iov[i].iov_len;
	rc = begin_write(&w, bytes);
	if (rc != 0)
		return rc < 0 ? rc : 0;
	rc = store_file_writev(inner(ctx), at, iov, iovs);
	end_write(&w, rc);
	return rc;
}

static int guarded_zero(void *ctx, uint64_t at, uint64_t bytes, bool keep_room)
{
	struct guarded_write w = { .disk = ctx, .at = at };
	int rc = begin_write(&w, bytes);

	if (rc != 0)
		return rc < 0 ? rc : 0;
	rc = store_file_zero(inner(ctx), at, bytes, keep_room);
	end_write(&w, rc);
	return rc;
}

static int note_synced(struct guarded_disk *d, uint64_t sync)
{
	for (unsigned int i = 0; i < d->places.n; i++)
		if (d->filled[i] != 0 && d->filled[i] <= sync) {
			d->solid[i] = true;
			d->filled[i] = 0;
		}
	if (d->dropping)
		return 0;
	flag_solid(d);
	return d->guard->unsaved ? guard_save(d->guard) : 0;
}

/* A burst that cannot be ended is no failure of the disk's sync; guard_check() reports it.  A
 * record that cannot be saved fails the next write. */
static int guarded_sync(void *ctx)
{
	struct guarded_disk *d = ctx;
	uint64_t sync;
	int rc;

	pthread_mutex_lock(&d->guard->lock);
	(void)end_burst(d);
	sync = ++d->syncs;
	pthread_mutex_unlock(&d->guard->lock);
	rc = store_file_sync(inner(d));
	pthread_mutex_lock(&d->guard->lock);
	if (rc == 0)
		(void)note_synced(d, sync);
	pthread_mutex_unlock(&d->guard->lock);
	return rc;
}

struct store_file guard_file(struct guard *g, unsigned int disk)
{
	static const struct store_file_ops ops = { .read = guarded_read,
						   .write = guarded_write,
						   .zero = guarded_zero,
						   .sync = guarded_sync };

	return (struct store_file){ &ops, &g->disk[disk] };
}

void guard_replaying(struct guard *g, bool on)
{
	pthread_mutex_lock(&g->lock);
	g->replaying = on;
	pthread_mutex_unlock(&g->lock);
}

/* ---- checks ---- */

/* `reading` is held: no digest becomes known meanwhile, and one that is still known after the
 * read had no write of ours. */
static int compare_samples(struct guarded_disk *d)
{
	struct guard *g = d->guard;
	bool zeroes = true;
	uint64_t syncs;
	int rc = 0;

	pthread_mutex_lock(&g->lock);
	syncs = d->syncs;
	pthread_mutex_unlock(&g->lock);
	for (unsigned int i = 0; rc == 0 && i < d->places.n; i++) {
		uint64_t found, known;

		rc = sample_digest(&g->config.disk[d->number], &d->places, i, g->buf, &found);
		pthread_mutex_lock(&g->lock);
		/* The record of a lost disk is of the one before it. */
		known = d->dropping && !d->content ? SAMPLE_ZEROES :
						     g->record.disk[d->number].digest[i];
		if (rc == 0 && known != SAMPLE_UNKNOWN && known != found)
			rc = found_changed(d);
		pthread_mutex_unlock(&g->lock);
		zeroes &= found == SAMPLE_ZEROES;
	}
	/* Wiped, though the samples with data were being written.  After a sync meanwhile, the data
	 * may be in a sample that was read before. */
	pthread_mutex_lock(&g->lock);
	if (rc == 0 && zeroes && syncs == d->syncs && memchr(d->solid, true, d->places.n) != NULL)
		rc = found_changed(d);
	pthread_mutex_unlock(&g->lock);
	return rc;
}

static int check_disk(struct guarded_disk *d, bool samples)
{
	struct guard *g = d->guard;
	bool resized = false;
	int rc;

	pthread_mutex_lock(&g->lock);
	rc = end_burst(d);
	if (rc == 0 && !d->in_burst && !guard_is_gap(d))
		rc = compare_times(d, &resized);
	samples = (samples || resized) && d->condition < DISKS_CHANGED;
	pthread_mutex_unlock(&g->lock);
	if (rc != 0 || !samples)
		return rc;
	pthread_mutex_lock(&g->reading);
	rc = compare_samples(d);
	pthread_mutex_unlock(&g->reading);
	return rc;
}

static int check_disks(struct guard *g, bool samples)
{
	int rc = 0;

	for (unsigned int i = 0; rc == 0 && i < g->config.disks; i++)
		rc = check_disk(&g->disk[i], samples);
	return rc;
}

int guard_check(struct guard *g)
{
	return check_disks(g, false);
}

int guard_check_samples(struct guard *g)
{
	return check_disks(g, true);
}

int guard_inspect(struct guard *g, unsigned int disk)
{
	pthread_mutex_lock(&g->lock);
	g->unguarded++;
	if (guard_condition(g) != DISKS_KNOWN)
		g->outdated = true;
	pthread_mutex_unlock(&g->lock);
	return check_disk(&g->disk[disk], true);
}

int guard_distrust(struct guard *g)
{
	int rc = 0;

	pthread_mutex_lock(&g->lock);
	for (unsigned int i = 0; rc == 0 && i < g->config.disks; i++)
		rc = found_changed(&g->disk[i]);
	pthread_mutex_unlock(&g->lock);
	return rc;
}

/* ---- recording what is quiet ---- */

struct refresh {
	bool wanted[SAMPLES_MAX];
	uint64_t digest[SAMPLES_MAX];
	bool rests; /* the whole disk is quiet */
	struct disk_facts facts;
	bool blank;
};

/* False: there is nothing to record. */
static bool choose(struct guarded_disk *d, bool all, struct refresh *f)
{
	const struct recorded_disk *r = &d->guard->record.disk[d->number];
	bool any = false;

	if (d->condition != DISKS_KNOWN || guard_is_gap(d))
		return false;
	for (unsigned int i = 0; i < d->places.n; i++) {
		f->digest[i] = r->digest[i];
		f->wanted[i] = r->digest[i] == SAMPLE_UNKNOWN && d->writers[i] == 0 &&
			       (all || !d->touched[i]);
		d->touched[i] = false;
		any |= f->wanted[i];
	}
	f->rests = (r->flags & RECORDED_AT_REST) == 0 && d->in_flight == 0 && (all || !d->written);
	d->written = false;
	return any || f->rests;
}

/* A digest is of what a loss of power leaves. */
static int read_quiet(struct guarded_disk *d, struct refresh *f)
{
	struct guard *g = d->guard;
	const struct sampled_disk *disk = &g->config.disk[d->number];
	int rc = g->config.ops->sync_times(g->config.ctx, d->number);

	if (rc == 0)
		rc = g->config.ops->facts(g->config.ctx, d->number, &f->facts);
	for (unsigned int i = 0; rc == 0 && i < d->places.n; i++)
		if (f->wanted[i])
			rc = sample_digest(disk, &d->places, i, g->buf, &f->digest[i]);
	if (rc == 0 && f->rests)
		rc = disk_is_blank(disk, &d->places, f->digest, g->buf, &f->blank);
	return rc;
}

static int record_quiet(struct guarded_disk *d, const struct refresh *f)
{
	struct recorded_disk *r = &d->guard->record.disk[d->number];
	bool quiet = f->rests && !d->written && d->in_flight == 0 && !d->in_burst;

	if (d->condition != DISKS_KNOWN)
		return 0;
	if (quiet && d->facts.prompt && f->facts.mtime_ns != d->facts.mtime_ns)
		return 0; /* another program has written: the next check finds that */
	for (unsigned int i = 0; i < d->places.n; i++)
		if (f->wanted[i] && !d->touched[i] && d->writers[i] == 0)
			r->digest[i] = f->digest[i];
	guard_note_solid(d);
	if (quiet) {
		d->facts = f->facts;
		r->mtime_ns = f->facts.mtime_ns;
		r->ctime_ns = f->facts.ctime_ns;
		r->flags &= ~(uint64_t)RECORDED_CONTENT;
		r->flags |= RECORDED_AT_REST | (f->blank ? 0 : RECORDED_CONTENT);
	}
	return guard_save(d->guard);
}

static int refresh_disk(struct guarded_disk *d, bool all)
{
	struct guard *g = d->guard;
	struct refresh f = { .rests = false };
	bool any;
	int rc = 0;

	pthread_mutex_lock(&g->lock);
	g->unsaved |= d->written; /* the time of the last write */
	set_flag(d, RECORDED_UNGUARDED, false);
	any = choose(d, all, &f);
	if (!any && g->unsaved)
		rc = guard_save(g);
	pthread_mutex_unlock(&g->lock);
	if (!any)
		return rc;
	rc = read_quiet(d, &f);
	pthread_mutex_lock(&g->lock);
	if (rc == 0)
		rc = record_quiet(d, &f);
	pthread_mutex_unlock(&g->lock);
	return rc;
}

int guard_refresh(struct guard *g, bool all)
{
	int rc = guard_check(g);

	pthread_mutex_lock(&g->reading);
	for (unsigned int i = 0; rc == 0 && i < g->config.disks; i++)
		rc = refresh_disk(&g->disk[i], all);
	pthread_mutex_unlock(&g->reading);
	return rc;
}
