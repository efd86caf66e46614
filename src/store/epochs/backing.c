/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backing.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>

#include "util.h"

/* Each epoch has landmarks read back; what goes through has them seldom, and larger ones. */
#define EPOCH_LANDMARK_BYTES UINT64_C(4096)

struct backing {
	struct backing_config config;
	struct changes *changes[HELD_DISKS_MAX];
	struct formers *formers;
	struct hashes *hashes;
	struct journal *journal;
	bool flushed; /* in the epoch that is being added */
	bool equal;   /* both nodes' disks, but for epochs that are on their way */
	bool skipped; /* backing_skipped() */
	bool follows; /* backing_follow() */
	uint64_t followed_since;
	struct journal_label label;
	/* Of writes that went through: since the last backing_renew_landmarks(), and before it. */
	struct landmarks recent, quiet;
	bool has_stored_landmarks; /* the file has just those of `label` */
	pthread_mutex_t view; /* for changes of label.progress; nothing blocks under it */
};

static int open_hashes(struct backing *b)
{
	struct hashes_config c = { .file = b->config.hashes,
				   .region_bytes = b->config.region_bytes };

	memcpy(c.writeback, b->config.writeback, sizeof(c.writeback));
	for (unsigned int i = 0; i < b->config.disks; i++)
		c.disk_bytes[i] = b->config.disk[i].bytes;
	return c.file.ops == NULL ? 0 : hashes_open(&b->hashes, &c, b->changes);
}

int backing_open(struct backing **out, const struct backing_config *c)
{
	struct backing *b = calloc(1, sizeof(*b));
	int rc = 0;

	if (b == NULL)
		return -ENOMEM;
	b->config = *c;
	pthread_mutex_init(&b->view, NULL);
	for (unsigned int i = 0; rc == 0 && i < c->disks; i++)
		rc = changes_open(&b->changes[i], &c->disk[i].map, c->disk[i].bytes,
				  c->region_bytes);
	if (rc == 0)
		rc = formers_open(&b->formers, &c->formers, b->changes);
	if (rc == 0)
		rc = open_hashes(b);
	if (rc == 0)
		rc = journal_open(&b->journal, &c->journal, c->journal_bytes, c->seed);
	if (rc == 0 && backing_knows_progress(b))
		b->label = *journal_label(b->journal);
	if (rc != 0)
		backing_close(b);
	else
		*out = b;
	return rc;
}

void backing_close(struct backing *b)
{
	if (b == NULL)
		return;
	for (unsigned int i = 0; i < HELD_DISKS_MAX; i++)
		changes_close(b->changes[i]);
	formers_close(b->formers);
	hashes_close(b->hashes);
	journal_close(b->journal);
	pthread_mutex_destroy(&b->view);
	free(b);
}

/* ---- progress ---- */
struct disk_progress backing_progress(struct backing *b)
{
	struct disk_progress p;

	pthread_mutex_lock(&b->view);
	p = b->label.progress;
	pthread_mutex_unlock(&b->view);
	return p;
}

bool backing_knows_progress(const struct backing *b)
{
	return journal_label(b->journal) != NULL;
}

void backing_set_progress(struct backing *b, const struct disk_progress *p)
{
	pthread_mutex_lock(&b->view);
	b->label.progress = *p;
	pthread_mutex_unlock(&b->view);
	journal_set_label(b->journal, &b->label);
}

void backing_follow(struct backing *b)
{
	if (!b->follows)
		b->followed_since = b->label.progress.has;
	b->follows = true;
}

/* Until its first epoch is settled, a primary tells of the one before, which is of no pair. */
void backing_heard(struct backing *b, uint64_t epoch)
{
	struct disk_progress p = b->label.progress;

	if (!b->follows || epoch < b->followed_since || epoch <= p.heard)
		return;
	p.heard = epoch;
	backing_set_progress(b, &p);
}

bool backing_progress_is_stored(const struct backing *b)
{
	return journal_label_is_stored(b->journal);
}

int backing_store_progress(struct backing *b)
{
	return journal_store_label(b->journal);
}

uint64_t backing_released(const struct backing *b)
{
	return journal_released(b->journal);
}

/* ---- landmarks ---- */
/* A place that cannot be read is no landmark; the guest's reads and verification report such a disk. */
void backing_read_landmarks(const struct backing *b, struct landmarks *l)
{
	for (struct landmark *m = l->at; m < l->at + LANDMARKS; m++)
		if (m->bytes != 0 && m->digest == 0 &&
		    landmark_read(m, &b->config.disk[m->disk].file, &m->digest) != 0)
			*m = (struct landmark){ 0 };
}

static void label_landmarks(struct backing *b)
{
	b->label.landmarks.next |= LANDMARKS_KEPT;
	journal_set_label(b->journal, &b->label);
	b->has_stored_landmarks = journal_label_is_stored(b->journal);
}

/* After a sync. */
static void take_landmarks(struct backing *b)
{
	landmarks_add(&b->label.landmarks, &b->quiet);
	landmarks_add(&b->label.landmarks, &b->recent);
	b->quiet = b->recent = (struct landmarks){ 0 };
	backing_read_landmarks(b, &b->label.landmarks);
	label_landmarks(b);
}

void backing_drop_landmarks(struct backing *b)
{
	b->label.landmarks = b->quiet = b->recent = (struct landmarks){ 0 };
	label_landmarks(b);
}

bool backing_has_kept_landmarks(const struct backing *b)
{
	return (b->label.landmarks.next & LANDMARKS_KEPT) != 0;
}

struct landmarks backing_quiet_landmarks(const struct backing *b)
{
	return b->quiet;
}

void backing_renew_landmarks(struct backing *b, struct landmarks *read)
{
	for (unsigned int i = 0; i < LANDMARKS; i++)
		if (b->quiet.at[i].bytes == 0)
			read->at[i] = (struct landmark){ 0 };
	b->quiet = b->recent;
	b->recent = (struct landmarks){ 0 };
	if (!landmarks_exist(read))
		return;
	landmarks_add(&b->label.landmarks, read);
	label_landmarks(b);
}

static bool is_on_disks(const struct backing *b, const struct landmark *m)
{
	return m->disk < b->config.disks && m->bytes <= LANDMARK_BYTES_MAX &&
	       m->offset <= b->config.disk[m->disk].bytes &&
	       m->bytes <= b->config.disk[m->disk].bytes - m->offset;
}

static int drop_overwritten(void *ctx, const struct run *r)
{
	landmarks_drop(ctx, r);
	return 0;
}

int backing_check_landmarks(struct backing *b)
{
	struct landmarks missing = { 0 };
	int rc = 0;

	for (unsigned int i = 0; i < LANDMARKS; i++) {
		struct landmark *m = &b->label.landmarks.at[i];
		uint64_t digest;

		if (m->digest == 0 || !is_on_disks(b, m) ||
		    landmark_read(m, &b->config.disk[m->disk].file, &digest) != 0)
			*m = (struct landmark){ 0 };
		else if (digest != m->digest)
			missing.at[i] = *m;
	}
	/* The disks may have a part of the epochs that were not released. */
	if (landmarks_exist(&missing))
		rc = journal_walk(b->journal, BACKING_ALL, drop_overwritten, &missing);
	return rc != 0 ? rc : landmarks_exist(&missing);
}

/* ---- the disks ---- */
int backing_grow(struct backing *b, unsigned int disk, uint64_t bytes)
{
	int rc = hashes_resize(b->hashes, disk, bytes);

	if (rc == 0)
		rc = changes_grow(b->changes[disk], bytes);
	if (rc != 0)
		return rc;
	b->config.disk[disk].bytes = bytes;
	return changes_store(b->changes[disk]);
}

int backing_mend_journal(struct backing *b, journal_write_fn *write, void *ctx)
{
	return journal_mend(b->journal, write, ctx);
}

int backing_grow_journal(struct backing *b, uint64_t bytes)
{
	return journal_grow(b->journal, bytes);
}

int backing_set_disk(struct backing *b, unsigned int disk, const struct backing_disk *d)
{
	struct changes *map;
	unsigned int n = disk >= b->config.disks ? disk + 1 : b->config.disks;
	int rc = changes_open(&map, &d->map, d->bytes, b->config.region_bytes);

	if (rc != 0)
		return rc;
	rc = hashes_resize(b->hashes, disk, d->bytes);
	if (rc != 0) {
		changes_close(map);
		return rc;
	}
	backing_drop_landmarks(b);
	changes_close(b->changes[disk]);
	b->changes[disk] = map;
	b->config.disk[disk] = *d;
	while (n > 1 && b->config.disk[n - 1].bytes == 0)
		n--;
	b->config.disks = n;
	return 0;
}

bool backing_skipped(const struct backing *b)
{
	return b->skipped;
}

static bool is_gone(const struct backing *b, const struct run *r)
{
	return r->disk >= b->config.disks || b->config.disk[r->disk].bytes == 0;
}

/* Not only a mistake: a disk that was made smaller, or another one. */
static int check_range(const struct backing *b, const struct run *r)
{
	uint64_t bytes;

	if (r->disk >= b->config.disks)
		return -ERANGE;
	bytes = b->config.disk[r->disk].bytes;
	return r->bytes == 0 || r->offset > bytes || r->bytes > bytes - r->offset ?
		       -ERANGE :
		       0;
}

int backing_begin(struct backing *b, uint64_t epoch, bool flushed)
{
	b->flushed = flushed;
	return journal_begin(b->journal, epoch, flushed);
}

int backing_add(struct backing *b, const struct run *r)
{
	int rc = check_range(b, r);

	return rc != 0 ? rc : journal_add(b->journal, r);
}

int backing_end(struct backing *b)
{
	int rc = journal_end(b->journal);

	return rc == 0 && b->flushed && !b->config.lazy ? journal_sync(b->journal) : rc;
}

/* As changes_mark(). */
static bool mark_run(struct backing *b, const struct run *r)
{
	landmarks_drop(&b->quiet, r);
	landmarks_drop(&b->recent, r);
	formers_mark(b->formers, r->disk, r->offset, r->bytes);
	hashes_mark(b->hashes, r->disk, r->offset, r->bytes);
	return changes_mark(b->changes[r->disk], r->offset, r->bytes);
}

static int mark(void *ctx, const struct run *r)
{
	struct backing *b = ctx;
	int rc = check_range(b, r);

	if (rc == 0) {
		mark_run(b, r);
		landmarks_touch(&b->label.landmarks, r, EPOCH_LANDMARK_BYTES);
		b->has_stored_landmarks = false;
	}
	b->skipped |= is_gone(b, r);
	return is_gone(b, r) ? 0 : rc;
}

static int store_marks(struct backing *b)
{
	int rc = 0;

	for (unsigned int i = 0; rc == 0 && i < b->config.disks; i++)
		rc = changes_store(b->changes[i]);
	return rc;
}

static int write_run(void *ctx, const struct run *r)
{
	const struct backing *b = ctx;
	const struct store_file *f;
	int rc;

	if ((unsigned int)r->kind == RUN_BARRIER)
		return backing_flush(b);
	if (is_gone(b, r))
		return 0;
	f = &b->config.disk[r->disk].file;
	if (r->kind == EXTENT_DATA)
		rc = store_file_writev(f, r->offset, r->iov, r->iovs);
	else
		rc = store_file_zero(f, r->offset, r->bytes, r->kind == EXTENT_ZERO);
	hashes_mark(b->hashes, r->disk, r->offset, r->bytes);
	return rc;
}

int backing_flush(const struct backing *b)
{
	int rc = 0;

	for (unsigned int i = 0; rc == 0 && i < b->config.disks; i++)
		rc = store_file_sync(&b->config.disk[i].file);
	return rc;
}

int backing_read(const struct backing *b, unsigned int disk, uint64_t at, void *buf, size_t bytes)
{
	return store_file_read(&b->config.disk[disk].file, at, buf, bytes);
}

static int walk_journal(void *from, uint64_t until, bool data, run_fn *fn, void *ctx)
{
	(void)data;
	return journal_walk(from, until, fn, ctx);
}

/* The other node may lack these epochs: said before they touch a disk. */
static int mark_epochs(struct backing *b, uint64_t until, backing_walk_fn *walk,
		       void *from)
{
	int rc = journal_sync(b->journal);

	if (rc == 0)
		rc = walk(from, until, false, mark, b);
	return rc == 0 ? store_marks(b) : rc;
}

static int write_epochs(struct backing *b, uint64_t until, backing_walk_fn *walk,
			int (*synced)(void *from), void *from)
{
	int rc = walk(from, until, true, write_run, b);

	if (rc == 0)
		rc = backing_flush(b);
	return rc == 0 && synced != NULL ? synced(from) : rc;
}

/* The label for the release of these epochs. */
static void label_settled(struct backing *b, uint64_t until)
{
	struct disk_progress p = b->label.progress;

	take_landmarks(b);
	if (b->follows)
		p.has = max_u64(p.has, until);
	backing_set_progress(b, &p);
}

int backing_settle_checked(struct backing *b, uint64_t until, backing_walk_fn *walk,
			   int (*synced)(void *from), void *from)
{
	uint64_t last = journal_epoch(b->journal);
	int rc;

	if (b->config.shared)
		return write_epochs(b, until, walk, synced, from);
	if (journal_empty(b->journal))
		return 0;
	if (until > last)
		until = last;
	rc = mark_epochs(b, until, walk, from);
	if (rc == 0)
		rc = write_epochs(b, until, walk, synced, from);
	if (rc == 0)
		rc = journal_walk(b->journal, until, NULL, NULL);
	if (rc != 0)
		return rc;
	label_settled(b, until);
	/* Released only now: a disk that failed gets all of it again. */
	return journal_release(b->journal);
}

int backing_settle_from(struct backing *b, uint64_t until, backing_walk_fn *walk,
			void *from)
{
	return backing_settle_checked(b, until, walk, NULL, from);
}

int backing_settle(struct backing *b, uint64_t until)
{
	return backing_settle_from(b, until, walk_journal, b->journal);
}

int backing_abandon(struct backing *b)
{
	int rc = journal_empty(b->journal) ?
			 0 :
			 mark_epochs(b, BACKING_ALL, walk_journal, b->journal);

	backing_drop_landmarks(b);
	return rc == 0 ? journal_release(b->journal) : rc;
}

int backing_forget(struct backing *b, uint64_t epoch)
{
	return journal_epoch(b->journal) == epoch ? 0 :
						    journal_forget(b->journal, epoch);
}

bool backing_through_is_cleared(const struct backing *b, const struct run *r)
{
	return b->config.shared ||
	       (b->has_stored_landmarks && !landmarks_overlap(&b->label.landmarks, r));
}

int backing_through_clear(struct backing *b, const struct run *r)
{
	int rc;

	if (backing_through_is_cleared(b, r))
		return 0;
	landmarks_drop(&b->label.landmarks, r);
	label_landmarks(b);
	rc = journal_store_label(b->journal);
	b->has_stored_landmarks = rc == 0;
	return rc;
}

int backing_through_mark(struct backing *b, const struct run *r)
{
	int rc = check_range(b, r);

	if (rc == 0 && !journal_empty(b->journal))
		rc = -EBUSY;
	backing_apart(b);
	if (rc != 0 || b->config.shared)
		return rc;
	if (mark_run(b, r))
		rc = changes_store(b->changes[r->disk]);
	landmarks_touch(&b->recent, r, LANDMARK_BYTES_MAX);
	return rc;
}

int backing_through_write(const struct backing *b, const struct run *r)
{
	/* run_fn has no const for its context, and this one keeps it all the same. */
	return write_run((void *)(uintptr_t)b, r);
}

int backing_through(struct backing *b, const struct run *r)
{
	int rc = backing_through_clear(b, r);

	if (rc == 0)
		rc = backing_through_mark(b, r);
	return rc == 0 ? backing_through_write(b, r) : rc;
}

void backing_confirmed(struct backing *b, uint64_t epoch)
{
	backing_heard(b, epoch);
	for (unsigned int i = 0; b->equal && i < b->config.disks; i++) {
		changes_confirmed(b->changes[i], epoch);
		changes_cut(b->changes[i], journal_epoch(b->journal));
	}
}

int backing_tidy(struct backing *b)
{
	int rc = backing_store_progress(b);

	if (rc == 0)
		rc = formers_store(b->formers);
	if (rc == 0)
		rc = hashes_store(b->hashes);
	for (unsigned int i = 0; rc == 0 && i < b->config.disks; i++)
		rc = changes_tidy(b->changes[i]);
	return rc;
}

int backing_restart(struct backing *b, uint64_t epoch)
{
	int rc = backing_flush(b);

	if (rc != 0)
		return rc;
	take_landmarks(b);
	return journal_restart(b->journal, epoch);
}

int backing_paired(struct backing *b, uint64_t epoch)
{
	int rc = journal_sync(b->journal);

	if (rc != 0)
		return rc;
	for (unsigned int i = 0; i < b->config.disks; i++)
		if (epoch == 0)
			changes_clear(b->changes[i]);
		else
			changes_recut(b->changes[i], epoch);
	b->equal = true;
	return 0;
}

void backing_apart(struct backing *b)
{
	b->equal = b->follows = false;
}

bool backing_settled(const struct backing *b)
{
	return journal_empty(b->journal);
}

uint64_t backing_epoch(const struct backing *b)
{
	return journal_epoch(b->journal);
}

uint64_t backing_durable(const struct backing *b)
{
	return journal_durable(b->journal);
}

unsigned int backing_disks(const struct backing *b)
{
	return b->config.disks;
}

uint64_t backing_bytes(const struct backing *b, unsigned int disk)
{
	return b->config.disk[disk].bytes;
}

struct changes *backing_changes(struct backing *b, unsigned int disk)
{
	return b->changes[disk];
}

struct formers *backing_formers(struct backing *b)
{
	return b->formers;
}

struct hashes *backing_hashes(const struct backing *b)
{
	return b->hashes;
}

struct journal *backing_journal(struct backing *b)
{
	return b->journal;
}
