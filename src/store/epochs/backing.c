/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backing.h"

#include <errno.h>
#include <stdlib.h>

struct backing {
	struct backing_config config;
	struct changes *changes[HELD_DISKS_MAX];
	struct formers *formers;
	struct journal *journal;
	bool flushed; /* in the epoch that is being added */
	bool equal;   /* both nodes' disks, but for epochs that are on their way */
	bool skipped; /* backing_skipped() */
};

int backing_open(struct backing **out, const struct backing_config *c)
{
	struct backing *b = calloc(1, sizeof(*b));
	int rc = 0;

	if (b == NULL)
		return -ENOMEM;
	b->config = *c;
	for (unsigned int i = 0; rc == 0 && i < c->disks; i++)
		rc = changes_open(&b->changes[i], &c->disk[i].map, c->disk[i].bytes,
				  c->region_bytes);
	if (rc == 0)
		rc = formers_open(&b->formers, &c->formers, b->changes);
	if (rc == 0)
		rc = journal_open(&b->journal, &c->journal, c->journal_bytes, c->seed);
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
	journal_close(b->journal);
	free(b);
}

int backing_grow(struct backing *b, unsigned int disk, uint64_t bytes)
{
	int rc = changes_grow(b->changes[disk], bytes);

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
	formers_mark(b->formers, r->disk, r->offset, r->bytes);
	return changes_mark(b->changes[r->disk], r->offset, r->bytes);
}

static int mark(void *ctx, const struct run *r)
{
	struct backing *b = ctx;
	int rc = check_range(b, r);

	if (rc == 0)
		mark_run(b, r);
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

	if ((unsigned int)r->kind == RUN_BARRIER)
		return backing_flush(b);
	if (is_gone(b, r))
		return 0;
	f = &b->config.disk[r->disk].file;
	if (r->kind == EXTENT_DATA)
		return store_file_writev(f, r->offset, r->iov, r->iovs);
	return store_file_zero(f, r->offset, r->bytes, r->kind == EXTENT_ZERO);
}

int backing_flush(const struct backing *b)
{
	int rc = 0;

	for (unsigned int i = 0; rc == 0 && i < b->config.disks; i++)
		rc = store_file_sync(&b->config.disk[i].file);
	return rc;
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
	/* Released only now: a disk that failed gets all of it again. */
	return rc == 0 ? journal_release(b->journal) : rc;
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

	return rc == 0 ? journal_release(b->journal) : rc;
}

int backing_forget(struct backing *b, uint64_t epoch)
{
	return journal_epoch(b->journal) == epoch ? 0 :
						    journal_forget(b->journal, epoch);
}

int backing_through_mark(struct backing *b, const struct run *r)
{
	int rc = check_range(b, r);

	if (rc == 0 && !journal_empty(b->journal))
		rc = -EBUSY;
	b->equal = false;
	if (rc == 0 && !b->config.shared && mark_run(b, r))
		rc = changes_store(b->changes[r->disk]);
	return rc;
}

int backing_through_write(const struct backing *b, const struct run *r)
{
	/* run_fn has no const for its context, and this one keeps it all the same. */
	return write_run((void *)(uintptr_t)b, r);
}

int backing_through(struct backing *b, const struct run *r)
{
	int rc = backing_through_mark(b, r);

	return rc == 0 ? backing_through_write(b, r) : rc;
}

void backing_confirmed(struct backing *b, uint64_t epoch)
{
	for (unsigned int i = 0; b->equal && i < b->config.disks; i++) {
		changes_confirmed(b->changes[i], epoch);
		changes_cut(b->changes[i], journal_epoch(b->journal));
	}
}

int backing_tidy(struct backing *b)
{
	int rc = formers_store(b->formers);

	for (unsigned int i = 0; rc == 0 && i < b->config.disks; i++)
		rc = changes_tidy(b->changes[i]);
	return rc;
}

int backing_restart(struct backing *b, uint64_t epoch)
{
	int rc = backing_flush(b);

	return rc == 0 ? journal_restart(b->journal, epoch) : rc;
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
	b->equal = false;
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
