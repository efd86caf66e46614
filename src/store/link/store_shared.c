/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "store_shared.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "disk_probe.h"
#include "store_priv.h"
#include "store_words.h"

/* The guest may overwrite a probe before the backup has read it. */
#define PROBES_MAX 8u
/* A file system's clock may tick as seldom as every two seconds. */
#define TOUCHES_MAX 100u
#define TOUCH_PAUSE_MS 30

/* Of one way to prove it; an error is -errno. */
enum verdict { SAME = 0, DIFFERENT, UNKNOWN };

static int put(struct link *l, const struct word *w)
{
	uint8_t frame[STORE_FRAME_HEADER_BYTES + WORD_HEAD_BYTES];

	return link_put(l, frame, word_put(frame, STORE_FRAME_STATE, w));
}

static int fail_disk(struct link *l, unsigned int disk, int rc)
{
	const struct store_disk *d = &l->store->config.disk[disk];

	if (rc == -ECONNRESET || rc == -EBADMSG)
		return rc;
	return link_fail(l, rc, "cannot check that disk %s (%s) is shared: %s", d->name, d->path,
			 strerror(-rc));
}

static uint64_t global_id(const struct store *s, unsigned int disk)
{
	return s->identity[disk].global ? s->identity[disk].id : 0;
}

/* ---- the backup ---- */
static int look(struct store *s, const struct word *ask, uint64_t *seen)
{
	struct disk_file *f = &s->disk[ask->disk];

	switch ((enum shared_proof)ask->detail) {
	case SHARED_BY_IDENTITY:
		*seen = global_id(s, ask->disk);
		return 0;
	case SHARED_BY_SECTOR:
		return disk_probe_digest(f, ask->number, seen);
	case SHARED_BY_CTIME:
		return disk_probe_ctime(f, seen);
	}
	return -EBADMSG;
}

int store_shared_answer(struct link *l, const struct store_frame *f)
{
	struct store *s = l->store;
	struct word w;
	uint64_t seen;
	int rc;

	if (!s->config.shared || word_get(f->payload, f->payload_bytes, &w) != 0)
		return -EBADMSG;
	if (w.what == WORD_SHARED_PROVEN) {
		s->links.shared_proven = true;
		return 0;
	}
	if (w.what != WORD_SHARED_ASK || w.disk >= s->config.disks)
		return -EBADMSG;
	rc = look(s, &w, &seen);
	if (rc != 0)
		return fail_disk(l, w.disk, rc);
	w.what = WORD_SHARED_SEEN;
	w.number = seen;
	return put(l, &w);
}

/* ---- the primary ---- */
static int ask(struct link *l, unsigned int disk, enum shared_proof how, uint64_t number,
	       uint64_t *seen)
{
	struct word w = { .what = WORD_SHARED_ASK, .disk = disk, .detail = how, .number = number };
	struct store_frame f;
	int rc = put(l, &w);

	while (rc == 0) {
		rc = link_wait(l, -1, &f);
		if (rc != 1)
			continue;
		if (f.type != STORE_FRAME_STATE || word_get(f.payload, f.payload_bytes, &w) != 0)
			return -EBADMSG;
		if (w.what == WORD_SHARED_SEEN && w.disk == disk && w.detail == how) {
			*seen = w.number;
			return 0;
		}
		rc = w.what == WORD_SETTLED ? 0 : -EBADMSG; /* of an earlier link */
	}
	return rc;
}

/* Keeps all other writers out.  False: the link has ended, and the guest may have left. */
static bool enter(struct link *l)
{
	struct store *s = l->store;

	pthread_mutex_lock(&s->disks.lock);
	pthread_rwlock_wrlock(&s->epochs.lock);
	return s->epochs.link == l && s->epochs.mode != STORE_BACKUP;
}

static void leave(struct link *l)
{
	pthread_rwlock_unlock(&l->store->epochs.lock);
	pthread_mutex_unlock(&l->store->disks.lock);
}

static int alone_with(struct link *l, unsigned int disk, int (*fn)(struct disk_file *f))
{
	int rc = enter(l) ? fn(&l->store->disk[disk]) : -ECONNRESET;

	leave(l);
	return rc;
}

static int by_identity(struct link *l, unsigned int disk)
{
	uint64_t ours = global_id(l->store, disk), seen = 0;
	int rc = ours == 0 ? 0 : ask(l, disk, SHARED_BY_IDENTITY, 0, &seen);

	if (rc != 0)
		return rc;
	/* Other names prove nothing: one node may use multipath, the other a single path. */
	return ours != 0 && seen == ours ? SAME : UNKNOWN;
}

static int try_probe(struct link *l, unsigned int disk, uint64_t *at)
{
	struct disk_file *f = &l->store->disk[disk];
	uint64_t written = 0, seen = 0, now = 0;
	int rc = enter(l) ? disk_probe_place(f, at, &written) : -ECONNRESET, removed;

	leave(l);
	if (rc == 0)
		rc = ask(l, disk, SHARED_BY_SECTOR, *at, &seen);
	if (rc == 0)
		rc = disk_probe_digest(f, *at, &now);
	removed = alone_with(l, disk, disk_probe_remove);
	if (rc != 0 || removed != 0)
		return rc != 0 ? rc : removed;
	if (seen == written)
		return SAME;
	return now == written ? DIFFERENT : UNKNOWN;
}

static int by_sector(struct link *l, unsigned int disk)
{
	uint64_t at = 0;
	int rc = UNKNOWN;

	for (unsigned int i = 0; rc == UNKNOWN && i < PROBES_MAX; i++) {
		rc = try_probe(l, disk, &at);
		at += DIRECT_BLOCK - at % DIRECT_BLOCK; /* away from the guest's writes */
	}
	return rc == -ENODATA ? UNKNOWN : rc;
}

static int by_ctime(struct link *l, unsigned int disk)
{
	const struct disk_file *f = &l->store->disk[disk];
	uint64_t before = 0, touched, seen = 0, after = 0;
	int rc = disk_probe_ctime(f, &before);

	touched = before;
	for (unsigned int i = 0; rc == 0 && touched == before && i < TOUCHES_MAX; i++) {
		if (i > 0)
			usleep(TOUCH_PAUSE_MS * 1000);
		rc = alone_with(l, disk, disk_probe_touch);
		if (rc == 0)
			rc = disk_probe_ctime(f, &touched);
	}
	if (rc != 0 || touched == before)
		return rc != 0 ? rc : UNKNOWN;
	rc = ask(l, disk, SHARED_BY_CTIME, 0, &seen);
	if (rc == 0)
		rc = disk_probe_ctime(f, &after); /* the guest writes too */
	if (rc != 0)
		return rc;
	return seen >= touched && seen <= after ? SAME : DIFFERENT;
}

static int prove_disk(struct link *l, unsigned int disk)
{
	const struct store_disk *d = &l->store->config.disk[disk];
	int rc = by_identity(l, disk);

	if (rc == UNKNOWN)
		rc = by_sector(l, disk);
	if (rc == UNKNOWN && !l->store->disk[disk].device)
		rc = by_ctime(l, disk);
	if (rc == DIFFERENT)
		return link_fail(l, 0,
				 "disk %s (%s) is not shared: the other node does not see "
				 "what this one writes; check its path and mounts there, or "
				 "remove the option shared",
				 d->name, d->path);
	if (rc == UNKNOWN)
		return link_fail(l, 0,
				 "cannot prove that disk %s (%s) is shared: it has no "
				 "common WWID and no unused sector in its first MiB; give it a "
				 "partition table",
				 d->name, d->path);
	return rc == SAME ? 0 : fail_disk(l, disk, rc);
}

int store_shared_prove(struct link *l)
{
	struct store *s = l->store;
	bool runs_here;
	int rc = 0;

	if (!s->config.shared)
		return 0;
	runs_here = enter(l);
	if (runs_here)
		store_shared_tidy(s);
	leave(l);
	if (!runs_here) /* the plan says why no guest is sent */
		return 0;
	for (unsigned int i = 0; rc == 0 && i < s->config.disks; i++)
		rc = store_has_disk(s, i) ? prove_disk(l, i) : 0;
	s->links.shared_proven = rc == 0;
	return rc == 0 ? put(l, &(struct word){ .what = WORD_SHARED_PROVEN }) : rc;
}

void store_shared_tidy(struct store *s)
{
	char text[300];

	for (unsigned int i = 0; s->config.shared && i < s->config.disks; i++) {
		int rc = store_has_disk(s, i) ? disk_probe_remove(&s->disk[i]) : 0;

		if (rc == 0)
			continue;
		snprintf(text, sizeof(text), "cannot check %s for a leftover probe: %s",
			 s->config.disk[i].path, strerror(-rc));
		s->config.say(text);
	}
}

const char *store_shared_to_str(const struct store *s)
{
	if (!s->config.shared)
		return "no";
	return s->links.shared_proven ? "proven" : "unproven";
}
