/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "store_guard.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/inotify.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#include <xxhash.h>

#include "disk_fs.h"
#include "guard_record.h"
#include "read_file.h"
#include "store_priv.h"
#include "util.h"
#include "verify.h"

#define CHECK_MS 1000
#define REFRESH_MS 30000u
#define UNWATCHED_MS 10000u /* the samples of a disk are about 17 MiB */
#define DIGEST_STEP_BYTES (UINT64_C(16) << 20)
#define DIGEST_AT_OPEN_BYTES (UINT64_C(128) << 20)

/* Version 0.1.0 removes a file of this name when it starts.  Without it the record is outdated. */
#define MARKER "rest"

static void say_error(const struct store *s, const char *what, int rc)
{
	char text[256];

	snprintf(text, sizeof(text), "%s: %s", what, strerror(-rc));
	s->config.say(text);
}

/* ---- struct guard_ops ---- */

static uint64_t to_ns(struct timespec t)
{
	return (uint64_t)t.tv_sec * 1000000000u + (uint64_t)t.tv_nsec;
}

static int facts(void *ctx, unsigned int disk, struct disk_facts *out)
{
	const struct store *s = ctx;
	struct disk_file now = { .fd = s->disk[disk].fd };
	struct stat st;
	int rc;

	*out = (struct disk_facts){ .id = s->identity[disk].id,
				    .file = !s->disk[disk].device,
				    .prompt = s->watch.prompt[disk] };
	if (!out->file) {
		rc = disk_file_measure(&now);
		out->bytes = now.bytes;
		return rc;
	}
	if (fstat(now.fd, &st) != 0)
		return -errno;
	if (st.st_size == 0 && s->disk[disk].bytes == 0) { /* a gap */
		*out = (struct disk_facts){ 0 };
		return 0;
	}
	out->bytes = (uint64_t)st.st_size;
	out->mtime_ns = to_ns(st.st_mtim);
	out->ctime_ns = to_ns(st.st_ctim);
	return 0;
}

/* fdatasync(2) leaves the mtime out. */
static int sync_times(void *ctx, unsigned int disk)
{
	struct store *s = ctx;

	return writeback_sync_times(&s->disk[disk].writeback, s->disk[disk].fd);
}

static uint64_t now_ns(void *ctx)
{
	(void)ctx;
	return now_wall_ns();
}

static uint64_t draw(void *ctx)
{
	uint64_t n;

	return getrandom(&n, sizeof(n), 0) == sizeof(n) ? n : now_ns(ctx);
}

static uint64_t hole(void *ctx, uint64_t at, uint64_t bytes)
{
	return disk_file_hole(ctx, at, bytes);
}

/* ---- before a disk is opened ---- */

/* A file is not created below a mount point whose file system is missing. */
static bool was_elsewhere(const struct store *s, unsigned int disk)
{
	struct guard_record *r = malloc(sizeof(*r));
	struct disk_file f = { .fd = -1 };
	const struct store_file file = { &disk_file_ops, &f };
	char path[PATH_MAX];
	bool elsewhere;

	snprintf(path, sizeof(path), "%s/guard", s->config.state);
	f.fd = open(path, O_RDONLY | O_CLOEXEC);
	elsewhere = f.fd >= 0 &&
		    (r == NULL || guard_record_load(&file, r) != 0 ||
		     (disk < r->disks && r->disk[disk].bytes != 0 && r->is_new == 0 &&
		      ((r->disk[disk].flags & RECORDED_FILE) == 0 ||
		       r->disk[disk].directory != disk_fs_directory(s->config.disk[disk].path))));
	disk_file_close(&f);
	free(r);
	return elsewhere;
}

static int create(const struct store *s, unsigned int disk, char *err, size_t err_bytes)
{
	const char *path = s->config.disk[disk].path;
	char text[PATH_MAX + 80];
	int rc;

	if (strncmp(path, "/dev/", 5) == 0)
		return 0; /* a volume: the open says that it is missing */
	if (was_elsewhere(s, disk))
		return set_err(err, err_bytes, -ENOENT,
			       "%s is missing, and its directory is not the "
			       "one that held it: mount its file system; on a new drive, create it "
			       "with 'truncate -s 64K %s'",
			       path, path);
	rc = disk_fs_create(path);
	if (rc != 0)
		return set_err(err, err_bytes, rc, "cannot create %s: %s", path, strerror(-rc));
	snprintf(text, sizeof(text),
		 "%s was missing: created it blank, for a full resync from the primary", path);
	s->config.say(text);
	return 0;
}

int store_guard_prepare(const struct store *s, unsigned int disk, char *err, size_t err_bytes)
{
	const char *path = s->config.disk[disk].path;
	struct stat st;
	int rc;

	if (s->config.shared)
		return 0;
	if (lstat(path, &st) != 0)
		return errno == ENOENT && s->config.create ? create(s, disk, err, err_bytes) : 0;
	if (S_ISLNK(st.st_mode) && strncmp(path, "/dev/", 5) != 0 && stat(path, &st) != 0 &&
	    errno == ENOENT)
		return set_err(
			err, err_bytes, -ENOENT,
			"%s is a link to a file that does not exist: mount its file system; on "
			"a new drive, create it with 'truncate -s 64K %s'",
			path, path);
	rc = s->config.paused_writer ? 0 : disk_fs_writers(path);
	if (rc == -EBUSY)
		return set_err(err, err_bytes, rc, "%s: " DISK_FS_IN_USE, path);
	if (rc != 0)
		say_error(s, "cannot tell whether another program has a disk open for writing", rc);
	return 0;
}

/* ---- opening ---- */

void store_guard_init(struct store_watch *w)
{
	w->record.fd = w->stamps.fd = w->inotify = w->stop = -1;
	for (unsigned int i = 0; i < HELD_DISKS_MAX; i++)
		w->watch[i] = w->joined[i] = -1;
}

static uint64_t boot_id(void)
{
	char id[64];
	ssize_t n = read_file_start(id, sizeof(id), "/proc/sys/kernel/random/boot_id");

	return n > 0 ? XXH3_64bits(id, (size_t)n) | 1 : 0;
}

static bool has_marker(int dir)
{
	struct stat st;

	return fstatat(dir, MARKER, &st, 0) == 0 && st.st_size == 1;
}

static int put_marker(int dir)
{
	struct disk_file marker = { .fd = -1 };
	int rc;

	if (has_marker(dir))
		return 0;
	if (unlinkat(dir, MARKER, 0) != 0 && errno != ENOENT)
		return -errno;
	rc = disk_file_make(&marker, dir, MARKER, 1);
	disk_file_close(&marker);
	return rc;
}

static enum guard_legacy legacy_of(const struct pair *p, int dir, uint64_t files)
{
	if (has_marker(dir))
		return GUARD_NO_LEGACY;
	if (p->id == 0 && p->offered == 0)
		return GUARD_LEGACY_UNPAIRED;
	return p->disks == 0 || p->disks == files ? GUARD_LEGACY_SAME : GUARD_LEGACY_OTHER;
}

/* IN_CLOSE_WRITE: somebody else's descriptor, since ours stays open.  It is all that a block
 * device shows of another writer. */
static int watch_disks(struct store *s)
{
	struct store_watch *w = &s->watch;
	char path[40];

	w->inotify = inotify_init1(IN_CLOEXEC | IN_NONBLOCK);
	for (unsigned int i = 0; w->inotify >= 0 && i < s->config.disks; i++) {
		if (!store_has_disk(s, i))
			continue;
		snprintf(path, sizeof(path), "/proc/self/fd/%d", s->disk[i].fd);
		w->watch[i] = inotify_add_watch(w->inotify, path, IN_CLOSE_WRITE);
		if (w->watch[i] < 0)
			return -errno;
	}
	return w->inotify < 0 ? -errno : 0;
}

static int know_inode(struct store *s, unsigned int i)
{
	struct stat st;

	if (fstat(s->disk[i].fd, &st) != 0)
		return -errno;
	s->watch.inode[i] = path_watch_key(&st);
	s->watch.prompt[i] = !s->disk[i].device && disk_fs_is_local(s->disk[i].fd);
	return 0;
}

/* `note`: new_note.h. */
static int describe_disk(struct store *s, unsigned int i, int note, struct guard_config *c)
{
	const struct new_subject disk = { s->disk[i].fd, i, s->identity[i].id };
	struct sample_places places;

	c->disk[i] = (struct sampled_disk){ .file = { &snapshot_ops, &s->snapshot[i] },
					    .hole = hole,
					    .ctx = &s->disk[i],
					    .sample_bytes = SAMPLE_BYTES,
					    .spread = SAMPLES_SPREAD };
	if (!store_has_disk(s, i))
		return 0;
	c->directory[i] = disk_fs_directory(s->config.disk[i].path);
	c->equal |= (uint32_t)(new_note_read(note, &disk) == NEW_EQUAL) << i;
	/* A device's samples are read at every start: all at once, in the drive's own order. */
	samples_place(&c->disk[i], s->disk[i].bytes, &places);
	for (unsigned int k = 0; s->disk[i].device && k < places.n; k++)
		posix_fadvise(s->disk[i].fd, (off_t)places.at[k], SAMPLE_BYTES,
			      POSIX_FADV_WILLNEED);
	return know_inode(s, i);
}

/* A note is spent once its disk is in the record. */
static int open_guard(struct store *s, int dir, struct guard_config *c)
{
	int note = openat(dir, NEW_NOTE, O_RDONLY | O_CLOEXEC), rc = 0;

	for (unsigned int i = 0; rc == 0 && i < HELD_DISKS_MAX; i++)
		rc = describe_disk(s, i, note, c);
	if (note >= 0)
		close(note);
	if (rc == 0)
		rc = guard_open(&s->guard, c);
	if (rc == 0 && c->equal != 0 && (unlinkat(dir, NEW_NOTE, 0) != 0 || fsync(dir) != 0))
		rc = -errno;
	return rc;
}

int store_guard_open(struct store *s, int dir, uint64_t files)
{
	static const struct guard_ops ops = { facts, sync_times, now_ns, draw };
	struct store_watch *w = &s->watch;
	struct guard_config c = {
		.ops = &ops,
		.ctx = s,
		.disks = s->config.disks,
		.record = { &disk_file_ops, &w->record },
		.stamps = { &disk_file_ops, &w->stamps },
		.boot_id = boot_id(),
		.boot_ns = now_ns(NULL) - now_boot_ns(),
		.legacy = legacy_of(&s->disks.pair, dir, files),
	};
	int rc;

	if (s->config.shared)
		return 0;
	rc = watch_disks(s);
	w->unwatched = rc != 0;
	if (rc != 0)
		say_error(s,
			  "cannot watch the disks for other writers (see fs.inotify in sysctl); "
			  "their samples are compared every 10 s instead",
			  rc);
	rc = disk_file_make(&w->record, dir, "guard", GUARD_RECORD_BYTES);
	if (rc == 0)
		rc = disk_file_make(&w->stamps, dir, "stamps", GUARD_STAMPS_BYTES);
	if (rc == 0)
		rc = open_guard(s, dir, &c);
	if (rc == 0)
		rc = put_marker(dir);
	if (rc == 0)
		rc = guard_digest(s->guard, DIGEST_AT_OPEN_BYTES);
	if (rc >= 0)
		s->unguarded += guard_unguarded(s->guard);
	return rc < 0 ? rc : 0;
}

/* ---- disks that join and leave ---- */

int store_guard_join(struct store *s, const struct new_disk *d, unsigned int disks)
{
	int rc = s->guard == NULL ? 0 : know_inode(s, d->number);

	if (s->guard == NULL || rc != 0)
		return rc;
	disk_file_replace(&s->watch.joined[d->number], d->fd[NEW_FD_INOTIFY]);
	return guard_join(s->guard, d->number, d->directory, disks);
}

int store_guard_drop(struct store *s, unsigned int disk, unsigned int disks)
{
	s->watch.inode[disk] = 0;
	s->watch.watch[disk] = -1;
	return s->guard == NULL ? 0 : guard_drop(s->guard, disk, disks);
}

/* ---- the thread ---- */

static int inspect_closed(struct store *s)
{
	struct inotify_event event[64];
	struct inotify_event other[64];
	ssize_t n = read(s->watch.inotify, event, sizeof(event));
	int rc = 0;

	/* The events do not come again, so one disk's error must not hide the next disk's. */
	for (unsigned int i = 0; i < HELD_DISKS_MAX; i++) {
		bool closed = s->watch.joined[i] >= 0 &&
			      read(s->watch.joined[i], other, sizeof(other)) > 0;

		for (ssize_t k = 0; k < n / (ssize_t)sizeof(event[0]); k++)
			closed |= event[k].wd == s->watch.watch[i];
		if (closed && store_has_disk(s, i)) {
			int r;

			s->touched = true;
			r = guard_inspect(s->guard, i);
			rc = rc == 0 ? r : rc;
		}
	}
	return rc;
}

struct watching {
	uint64_t refreshed_ms, sampled_ms, unguarded;
	int failed;
	bool digesting;
};

static int watch_once(struct store *s, struct watching *w, bool closed)
{
	struct disk_summary now;
	int rc = closed ? inspect_closed(s) : 0;

	if (rc == 0)
		rc = guard_check(s->guard);
	if (rc == 0 && s->watch.unwatched && now_boot_ms() - w->sampled_ms >= UNWATCHED_MS) {
		w->sampled_ms = now_boot_ms();
		rc = guard_check_samples(s->guard);
	}
	if (rc == 0 && now_boot_ms() - w->refreshed_ms >= REFRESH_MS) {
		w->refreshed_ms = now_boot_ms();
		rc = guard_refresh(s->guard, false);
		if (rc == 0)
			rc = store_renew_landmarks(s);
	}
	if (rc == 0)
		rc = guard_digest(s->guard, DIGEST_STEP_BYTES);
	w->digesting = rc == 1;

	pthread_mutex_lock(&s->accepting.lock);
	guard_summary(s->guard, &now);
	if (rc >= 0 && s->accepting.suspect && now.condition == DISKS_KNOWN)
		rc = guard_distrust(s->guard);
	if (now.condition >= DISKS_CHANGED)
		s->accepting.suspect = true;
	pthread_mutex_unlock(&s->accepting.lock);

	if (guard_unguarded(s->guard) != w->unguarded) {
		w->unguarded = guard_unguarded(s->guard);
		s->unguarded++;
		rc = rc < 0 ? rc : verify_note_unguarded(s);
		store_wake(s);
	}
	/* Verification has shown that it wrote nothing. */
	if (rc >= 0 && s->touched && verify_is_current(s))
		s->touched = false;
	return rc < 0 ? rc : 0;
}

static void watcher(void *ctx)
{
	struct store *s = ctx;
	struct watching w = { .refreshed_ms = now_boot_ms(),
			      .sampled_ms = now_boot_ms(),
			      .digesting = true,
			      .unguarded = guard_unguarded(s->guard) };
	struct pollfd p[2 + HELD_DISKS_MAX] = { { .fd = s->watch.stop, .events = POLLIN },
						{ .fd = s->watch.inotify, .events = POLLIN } };

	for (;;) {
		int ready, rc;

		for (unsigned int i = 0; i < HELD_DISKS_MAX; i++)
			p[2 + i] = (struct pollfd){ .fd = s->watch.joined[i], .events = POLLIN };
		ready = poll(p, ARRAY_LEN(p), w.digesting ? 0 : CHECK_MS);
		if (ready > 0 && p[0].revents != 0)
			return;
		rc = watch_once(s, &w, ready > 0);
		if (rc != 0 && rc != w.failed)
			say_error(s, "cannot check the disks for changes by other programs", rc);
		w.failed = rc;
	}
}

int store_guard_start(struct store *s)
{
	struct store_watch *w = &s->watch;

	if (s->guard == NULL)
		return 0;
	w->stop = eventfd(0, EFD_CLOEXEC);
	return w->stop < 0 ? -errno : worker_start(&w->worker, watcher, s);
}

void store_guard_close(struct store *s)
{
	struct store_watch *w = &s->watch;

	if (w->stop >= 0 && eventfd_write(w->stop, 1) == 0)
		worker_stop(&w->worker, WORKER_FOREVER);
	guard_close(s->guard);
	disk_file_close(&w->record);
	disk_file_close(&w->stamps);
	for (unsigned int i = 0; i < HELD_DISKS_MAX; i++)
		disk_file_replace(&w->joined[i], -1);
	if (w->inotify >= 0)
		close(w->inotify);
	if (w->stop >= 0)
		close(w->stop);
}
