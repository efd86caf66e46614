/* SPDX-License-Identifier: GPL-2.0-or-later */
/* store_snapshot.c - images of disks, of one epoch, while epochs go on. */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "store_priv.h"
#include "util.h"

/* Beside a guest that writes, the copy rests so many times as long as it works. */
#define RESTS_TIMES 9
#define REST_MAX_NS (500 * NS_PER_MS)
#define BUSY_NS (200 * NS_PER_MS) /* after its last write */

struct image {
	unsigned int disk;
	struct disk_file out;
};

struct images {
	struct image of[HELD_DISKS_MAX];
	unsigned int n;
};

static int add(const struct store *s, struct images *v, const struct store_image *i,
	       char *err, size_t err_bytes)
{
	struct image *to = &v->of[v->n++];

	for (to->disk = 0; to->disk < s->config.disks; to->disk++)
		if (store_has_disk(s, to->disk) &&
		    strcmp(s->config.disk[to->disk].name, i->disk) == 0)
			break;
	if (to->disk == s->config.disks)
		return set_err(err, err_bytes, -ENOENT, "there is no disk '%s' here",
			       i->disk);
	to->out.fd = i->fd;
	if (ftruncate(i->fd, (off_t)s->disk[to->disk].bytes) == 0)
		return 0;
	return set_err(err, err_bytes, -errno, "%s", strerror(errno));
}

/* ---- what is in them ---- */

static void end_all(struct store *s, const struct images *v, unsigned int n)
{
	for (unsigned int i = 0; i < n; i++)
		snapshot_end(&s->snapshot[v->of[i].disk]);
}

static int begin_all(struct store *s, struct images *v)
{
	for (unsigned int i = 0; i < v->n; i++) {
		const struct store_file to = { &disk_file_ops, &v->of[i].out };
		int rc = snapshot_begin(&s->snapshot[v->of[i].disk], &to);

		if (rc != 0) {
			end_all(s, v, i);
			return rc;
		}
	}
	return 0;
}

/* At a moment in which the disks are a whole epoch, or all that the guest wrote through. */
static int begin(struct store *s, struct images *v, char *err, size_t err_bytes)
{
	int rc = 0;

	pthread_mutex_lock(&s->disks.lock);
	pthread_rwlock_wrlock(&s->epochs.lock);
	if (!s->disks.pair.whole)
		rc = set_err(err, err_bytes, -EUCLEAN,
			     "the disks here are in the middle of a resync: take the snapshot on "
			     "the other node, or let the resync finish");
	else if (s->disks.half)
		rc = set_err(err, err_bytes, -EIO,
			     "the disks cannot be written, and hold only part of an epoch: see "
			     "the log");
	else
		rc = begin_all(s, v);
	pthread_rwlock_unlock(&s->epochs.lock);
	pthread_mutex_unlock(&s->disks.lock);
	if (rc == -EBUSY)
		set_err(err, err_bytes, rc, "another snapshot of this disk is under way");
	else if (rc == -ENOMEM)
		set_err(err, err_bytes, rc, "out of memory");
	return rc;
}

static bool was_written(struct store *s)
{
	bool written = false;

	for (unsigned int d = 0; d < s->config.disks; d++)
		written |= atomic_exchange(&s->snapshot[d].written, false);
	return written;
}

/* The work includes the way to the disk, where the guest's syncs would wait behind it. */
static int rest(const struct image *i, uint64_t began_ns)
{
	struct timespec pause = { 0 };

	if (sync_file_range(i->out.fd, 0, 0, SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER) < 0)
		return -errno;
	pause.tv_nsec = (long)min_u64(RESTS_TIMES * (now_mono_ns() - began_ns), REST_MAX_NS);
	nanosleep(&pause, NULL);
	return 1;
}

static int copy(struct store *s, struct image *i, bool (*wanted)(void *ctx), void *ctx,
		char *err, size_t err_bytes)
{
	uint64_t busy_until_ns = 0;
	int rc;

	do {
		const uint64_t now = now_mono_ns();

		if (was_written(s))
			busy_until_ns = now + BUSY_NS;
		rc = snapshot_step(&s->snapshot[i->disk]);
		if (rc == 1 && now < busy_until_ns)
			rc = rest(i, now);
	} while (rc == 1 && wanted(ctx));
	if (rc == 1)
		return set_err(err, err_bytes, -ECANCELED, "the requester has disconnected");
	if (rc == 0 && fsync(i->out.fd) != 0)
		rc = -errno;
	return rc == 0 ? 0 : set_err(err, err_bytes, rc, "%s", strerror(-rc));
}

int store_snapshot(struct store *s, const struct store_image *image, unsigned int images,
		   bool (*wanted)(void *ctx), void *ctx, char *err, size_t err_bytes)
{
	struct images v = { .n = 0 };
	struct store_status st;
	int rc = 0;

	store_status(s, &st);
	if (s->config.shared && st.mode == STORE_BACKUP)
		return set_err(err, err_bytes, -EROFS,
			       "the guest does not run here, and the other node may write to "
			       "these disks: take the snapshot there");
	for (unsigned int i = 0; rc == 0 && i < images; i++)
		rc = add(s, &v, &image[i], err, err_bytes);
	if (rc == 0)
		rc = begin(s, &v, err, err_bytes);
	if (rc != 0)
		return rc;
	for (unsigned int i = 0; rc == 0 && i < v.n; i++)
		rc = copy(s, &v.of[i], wanted, ctx, err, err_bytes);
	end_all(s, &v, v.n);
	return rc;
}
