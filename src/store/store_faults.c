/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "store_faults.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "store_priv.h"
#include "util.h"

/* A bad sector or a lost write is shown for this long, although other requests succeed. */
#define SHOWN_MS 60000u

static bool is_recent(uint64_t at_ms)
{
	return at_ms != 0 && now_boot_ms() - at_ms < SHOWN_MS;
}

/* ---- which file ---- */
struct culprit {
	int rc;
	uint64_t at_ns;
	const char *what, *name, *path;
};

static void consider(struct culprit *c, const struct disk_file *f, const char *what,
		     const char *name, const char *path)
{
	uint64_t at_ns = f->error_ns;

	if (f->error == c->rc && at_ns > c->at_ns)
		*c = (struct culprit){ c->rc, at_ns, what, name, path };
}

static struct culprit find_culprit(const struct store *s, int rc)
{
	const char *state = s->config.state;
	struct culprit c = { .rc = rc };

	for (unsigned int i = 0; i < s->config.disks; i++) {
		const struct store_disk *d = &s->config.disk[i];

		consider(&c, &s->disk[i], "disk ", d->name, d->path);
		consider(&c, &s->map[i], "the dirty bitmap of ", d->name, state);
	}
	consider(&c, &s->journal, "the ", "journal", state);
	consider(&c, &s->spill, "the ", "spill file", state);
	consider(&c, &s->pair_file, "the file ", "pair", state);
	consider(&c, &s->formers_file, "the file ", "formers", state);
	consider(&c, &s->undo_file, "the file ", "undo", state);
	consider(&c, &s->hashes_file, "the file ", "hashes", state);
	consider(&c, &s->sizes.file, "the file ", "sizes", state);
	return c;
}

static bool has_lost_writes(const struct store *s, int rc)
{
	for (unsigned int i = 0; i < s->config.disks; i++) {
		const struct writeback *w = &s->disk[i].writeback;

		if (w->error == rc && (w->unreported || is_recent(w->lost_ms)))
			return true;
	}
	return false;
}

const char *store_fault_text(const struct store *s, int rc, char text[STORE_FAULT_TEXT_BYTES])
{
	struct culprit c = find_culprit(s, rc);
	const char *next = "";

	if (has_lost_writes(s, rc))
		next = ": writes were lost; repair the storage, then check the guest's data";
	else if (rc == -ENOSPC || rc == -EDQUOT)
		next = ": free some space, and writing resumes";
	if (rc == JOURNAL_FULL)
		snprintf(text, STORE_FAULT_TEXT_BYTES, "the journal is full until a commit");
	else if (c.what == NULL)
		snprintf(text, STORE_FAULT_TEXT_BYTES, "%s%s", strerror(-rc), next);
	else
		snprintf(text, STORE_FAULT_TEXT_BYTES, "%s (%s%s, %s)%s", strerror(-rc), c.what,
			 c.name, c.path, next);
	return text;
}

/* ---- writers that can write again ---- */
uint64_t store_sync_failures(const struct store *s)
{
	uint64_t sum = 0;

	for (unsigned int i = 0; i < s->config.disks; i++)
		sum += writeback_failures(&s->disk[i].writeback);
	return sum;
}

int store_sync_error(const struct store *s, uint64_t failures)
{
	uint64_t newest_ns = 0;
	int rc = -EIO;

	if (store_sync_failures(s) == failures)
		return 0;
	for (unsigned int i = 0; i < s->config.disks; i++) {
		const struct disk_file *f = &s->disk[i];

		if (f->writeback.error != 0 && f->error_ns > newest_ns) {
			newest_ns = f->error_ns;
			rc = f->writeback.error;
		}
	}
	return rc;
}

int store_sync(struct store *s)
{
	int rc;

	pthread_mutex_lock(&s->disks.lock);
	rc = backing_flush(s->disks.backing);
	pthread_mutex_unlock(&s->disks.lock);
	return rc;
}

int link_flush(struct link *l)
{
	const struct store *s = l->store;
	char text[STORE_FAULT_TEXT_BYTES];
	int rc = backing_flush(s->disks.backing);

	if (rc == 0)
		rc = store_sync_error(s, l->sync_failures);
	for (unsigned int i = 0; rc == 0 && i < s->config.disks; i++)
		if (s->disk[i].writeback.unreported)
			rc = s->disk[i].writeback.error;
	return rc == 0 ? 0 :
			 link_fail(l, rc, "a write-back has failed: %s",
				   store_fault_text(s, rc, text));
}

/* ---- the guest ---- */
int store_fault_for_flush(struct store *s, unsigned int disk, enum store_mode mode, bool paused)
{
	struct writeback *w = &s->disk[disk].writeback;

	if (paused ? w->unreported : atomic_exchange(&w->unreported, false))
		return w->error;
	/* A second flush has nothing to write, and its success would prove nothing. */
	return mode == STORE_THROUGH && w->broken ? w->error : 0;
}

uint64_t store_unreported(const struct store *s)
{
	uint64_t disks = 0;

	for (unsigned int i = 0; i < s->config.disks; i++)
		disks |= (uint64_t)s->disk[i].writeback.unreported << i;
	return disks;
}

void store_inherit_unreported(struct store *s, uint64_t disks)
{
	for (unsigned int i = 0; i < s->config.disks; i++)
		if ((disks >> i & 1) != 0)
			writeback_lose(&s->disk[i].writeback, -EIO);
}

void store_faults_through(struct store *s)
{
	for (unsigned int i = 0; i < s->config.disks; i++)
		s->refused[i] = 0;
}

void store_faults_backup(struct store *s)
{
	for (unsigned int i = 0; i < s->config.disks; i++) {
		writeback_forget_guest(&s->disk[i].writeback);
		if (s->config.shared) /* no write of this node could clear it */
			s->disk[i].writeback.broken = false;
	}
}

/* ---- status ---- */
int store_fault(const struct store *s, enum store_mode mode)
{
	for (unsigned int i = 0; i < s->config.disks; i++) {
		const struct writeback *w = &s->disk[i].writeback;
		int refused = s->refused[i];

		if (w->broken || w->unreported || is_recent(w->lost_ms))
			return w->error;
		if (mode == STORE_THROUGH && refused != 0)
			return refused;
	}
	return is_recent(s->unread_ms) ? s->unread : 0;
}
