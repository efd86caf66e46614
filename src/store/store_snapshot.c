/* SPDX-License-Identifier: GPL-2.0-or-later */
/* store_snapshot.c - images of disks, of one epoch, while epochs go on. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "copy_manners.h"
#include "file_erase.h"
#include "store_lend.h"
#include "store_priv.h"
#include "util.h"
#include "verify.h"

struct image {
	struct disk_file out; /* the first, for disk_file_ops */
	unsigned int disk;
	uint64_t spare_bytes; /* of a loan: stay free in the file system of `out` */
};

struct images {
	struct image of[HELD_DISKS_MAX];
	unsigned int n;
	const struct store_file_ops *ops;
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

/* Damage must not enter an archive while a hash shows it.  Disks that another program has changed have lost
 * all their hashes, and are saved as they are. */
static int read_checked(void *ctx, uint64_t at, void *buf, size_t bytes)
{
	struct checked_disk *c = ctx;
	struct store *s = c->store;
	struct hash_watch watch;
	const struct hash_row row = { &watch, c->disk, at, bytes, true };
	uint64_t good = bytes;
	int rc;

	hashes_watch(store_hashes(s), &watch, c->disk, at, bytes);
	rc = store_file_read(&s->snapshot[c->disk].disk, at, buf, bytes);
	if (rc == 0 && !s->accepting.foreign && !s->accepting.suspect)
		good = hashes_check_data(store_hashes(s), &row, buf);
	hashes_unwatch(store_hashes(s), &watch);
	if (good == bytes)
		return rc;
	c->damaged_at = at + good;
	/* As good as unreadable: the next pass begins now, and with this place. */
	verify_note_unread(s, place_range(c->disk, at + good, min_u64(HASH_UNIT_MAX, bytes - good)));
	return -EBADMSG;
}

/* 0, or -EBADMSG with a line. */
static int report_damage(const struct store *s, unsigned int disk, char *err, size_t err_bytes)
{
	const uint64_t at = s->checked[disk].damaged_at;

	if (at == UINT64_MAX)
		return 0;
	return set_err(err, err_bytes, -EBADMSG,
		       "this node's drive has damaged %s at byte %" PRIu64 ": try again when "
		       "the other node has repaired that; see 'remusctl status'",
		       s->config.disk[disk].name, at);
}

static void end_all(struct store *s, const struct images *v, unsigned int n)
{
	for (unsigned int i = 0; i < n; i++)
		snapshot_end(&s->snapshot[v->of[i].disk]);
}

static int begin_all(struct store *s, struct images *v)
{
	static const struct store_file_ops checking = { .read = read_checked };

	for (unsigned int i = 0; i < v->n; i++) {
		const struct store_file to = { v->ops, &v->of[i].out };
		const unsigned int disk = v->of[i].disk;
		int rc;

		if (!s->snapshot[disk].taken) {
			s->checked[disk] = (struct checked_disk){ s, disk, UINT64_MAX };
			s->snapshot[disk].checked = (struct store_file){ &checking, &s->checked[disk] };
		}
		rc = snapshot_begin(&s->snapshot[disk], &to);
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

static int add_all(struct store *s, struct images *v, const struct store_image *image,
		   unsigned int images, char *err, size_t err_bytes)
{
	struct store_status st;
	int rc = 0;

	store_status(s, &st);
	if (s->config.shared && st.mode == STORE_BACKUP)
		return set_err(err, err_bytes, -EROFS,
			       "the guest does not run here, and the other node may write to "
			       "these disks: take the snapshot there");
	if (st.link == STORE_LINK_NONE && (rc = store_bring_back(s)) != 0)
		return set_err(err, err_bytes, rc, "cannot bring back the older disks: %s",
			       strerror(-rc));
	for (unsigned int i = 0; rc == 0 && i < images; i++)
		rc = add(s, v, &image[i], err, err_bytes);
	/* Clients have seen what is committed, and the disks may be behind the journal. */
	if (rc == 0 && st.settled < st.committed) {
		rc = store_await_settled(s, st.committed - 1);
		if (rc == -ENOENT)
			return 0; /* the guest has ended, or runs alone: nothing waits any more */
		if (rc != 0)
			set_err(err, err_bytes, rc, "the disks lack the guest's last writes: %s",
				strerror(-rc));
	}
	return rc;
}

/* ---- store_lend.h ---- */

struct store_loan {
	struct store *store;
	struct images v;
	struct store_file_ops ops;
};

static int free_bytes(int fd, uint64_t *out)
{
	struct statvfs fs;

	if (fstatvfs(fd, &fs) < 0)
		return -errno;
	*out = (uint64_t)fs.f_bavail * fs.f_frsize;
	return 0;
}

/* The journal and perhaps the disks need that file system too.  A full one is given its space back at once. */
static int save_if_spare(void *ctx, uint64_t at, const struct iovec *iov, int iovs)
{
	struct image *i = ctx;
	uint64_t left = 0;
	int rc = free_bytes(i->out.fd, &left);

	if (rc == 0 && left < i->spare_bytes)
		return -ENOSPC;
	if (rc == 0)
		rc = disk_file_ops.write(ctx, at, iov, iovs);
	return rc == -ENOSPC && ftruncate(i->out.fd, 0) < 0 ? -errno : rc;
}

/* The zeroes are on the drive before their blocks are freed. */
static int erase(const struct image *i, uint64_t at, uint64_t bytes)
{
	const unsigned int wait = SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER;
	const int64_t written = file_erase(i->out.fd, at, bytes);

	if (written <= 0)
		return (int)written;
	return sync_file_range(i->out.fd, (off_t)at, (off_t)bytes, wait) == 0 ? 0 : -errno;
}

/* Where no hole can be punched, the space comes back at the end. */
static int give_back(void *ctx, uint64_t at, uint64_t bytes, __attribute__((unused)) bool keep_room)
{
	const struct image *i = ctx;
	const int rc = erase(i, at, bytes);

	if (rc < 0)
		return rc;
	return fallocate(i->out.fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, (off_t)at,
			 (off_t)bytes) == 0 ||
			       errno == EOPNOTSUPP ?
		       0 :
		       -errno;
}

int store_lend(struct store *s, const struct store_image *image, unsigned int images,
	       struct store_loan **out, char *err, size_t err_bytes)
{
	struct store_loan *l = calloc(1, sizeof(*l));
	int rc;

	if (l == NULL)
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	l->store = s;
	l->ops = disk_file_ops;
	l->ops.write = save_if_spare;
	l->ops.zero = give_back;
	l->v.ops = &l->ops;
	rc = add_all(s, &l->v, image, images, err, err_bytes);
	for (struct image *i = l->v.of; rc == 0 && i < l->v.of + l->v.n; i++) {
		rc = free_bytes(i->out.fd, &i->spare_bytes);
		i->spare_bytes = max_u64(i->spare_bytes / 2, COPY_SPARE_BYTES);
		if (rc != 0)
			set_err(err, err_bytes, rc, "%s: %s", s->config.state, strerror(-rc));
	}
	if (rc == 0)
		rc = begin(s, &l->v, err, err_bytes);
	if (rc != 0)
		free(l);
	*out = rc == 0 ? l : NULL;
	return rc;
}

/* An error of the kernel's writeback is told by this wait, which starts no write: sync_file_range(2). */
int store_loan_pass(struct store_loan *l, const char *disk, uint64_t at, bool *written, char *err,
		    size_t err_bytes)
{
	struct store *s = l->store;
	int rc = 0;

	for (struct image *i = l->v.of; rc == 0 && i < l->v.of + l->v.n; i++) {
		if (report_damage(s, i->disk, err, err_bytes) < 0)
			return -EBADMSG;
		rc = snapshot_pass(&s->snapshot[i->disk],
				   strcmp(s->config.disk[i->disk].name, disk) == 0 ? at : 0);
		if (rc == 0 && sync_file_range(i->out.fd, 0, 0, SYNC_FILE_RANGE_WAIT_BEFORE) < 0)
			rc = -errno;
	}
	*written = was_written(s);
	if (rc == -ENOSPC)
		return set_err(err, err_bytes, rc,
			       "the guest has overwritten more data than fit beside %s until they are "
			       "copied: use a faster target or a quieter time, or make space there",
			       s->config.state);
	return rc == 0 ? 0 :
			 set_err(err, err_bytes, rc,
				 "cannot keep the data that the guest overwrites, beside %s: %s",
				 s->config.state, strerror(-rc));
}

void store_loan_end(struct store_loan *l)
{
	struct store *s = l->store;

	end_all(s, &l->v, l->v.n);
	for (const struct image *i = l->v.of; i < l->v.of + l->v.n; i++)
		if (erase(i, 0, s->disk[i->disk].bytes) < 0)
			s->config.say("cannot erase the blocks that were kept for a snapshot: check the drive of state_dir");
	free(l);
}

int store_lent_read(struct store *s, unsigned int disk, uint64_t at, void *buf, size_t bytes)
{
	const int rc = snapshot_read_then(&s->snapshot[disk], at, buf, bytes);

	return rc == -EBADMSG ? -EIO : rc; /* which NBD has; store_loan_pass() tells more */
}

uint64_t store_lent_extent(struct store *s, unsigned int disk, uint64_t at, uint64_t bytes,
			   bool *is_hole)
{
	uint64_t hole = snapshot_hole_then(&s->snapshot[disk], at, bytes);

	*is_hole = hole > 0;
	return *is_hole ? hole : min_u64(bytes, SNAPSHOT_REGION_BYTES - at % SNAPSHOT_REGION_BYTES);
}
