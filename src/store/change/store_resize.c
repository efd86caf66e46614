/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "store_resize.h"

#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "disk_zero.h"
#include "store_peer.h"
#include "store_still.h"
#include "util.h"
#include "verify.h"

struct growth {
	struct store *store;
	unsigned int disk;
	uint64_t from, to; /* what the guest can reach, now and afterwards */
	uint64_t link;	   /* on which the other node takes part; 0: it does not */
	char *err;
	size_t err_bytes;
};

static int fail(const struct growth *g, int rc, const char *what)
{
	return set_err(g->err, g->err_bytes, rc, "cannot %s %s: %s", what,
		       g->store->config.disk[g->disk].path, strerror(-rc));
}

/* The size of the file or device, which the store may not serve yet. */
static int measure(const struct growth *g, uint64_t *bytes)
{
	struct disk_file now = { .fd = g->store->disk[g->disk].fd };
	int rc = disk_file_measure(&now);

	*bytes = now.bytes;
	return rc == 0 ? 0 : fail(g, rc, "measure");
}

static int check(const struct growth *g, uint64_t *bytes)
{
	const struct store *s = g->store;
	unsigned int unit = s->config.shared ? DIRECT_BLOCK : DISK_SECTOR;
	int rc;

	if (!store_has_disk(s, g->disk))
		return set_err(g->err, g->err_bytes, -ENOENT, "there is no disk %u", g->disk);
	rc = measure(g, bytes);
	if (rc != 0)
		return rc;
	if (max_u64(g->to, *bytes) % unit != 0 || *bytes < s->disk[g->disk].bytes)
		return set_err(g->err, g->err_bytes, -EINVAL,
			       "%s can only grow, to a multiple of %u bytes",
			       s->config.disk[g->disk].path, unit);
	if (max_u64(g->to, *bytes) / s->region_bytes > STORE_REGIONS_MAX)
		return set_err(g->err, g->err_bytes, -EFBIG,
			       "a disk of this VM grows to at most %" PRIu64
			       " TiB while it runs: shut it down for more",
			       s->region_bytes * STORE_REGIONS_MAX >> 40);
	if (s->disk[g->disk].device && *bytes < g->to)
		return set_err(g->err, g->err_bytes, -ENOSPC,
			       "%s is a device of %" PRIu64 " bytes: extend it to %" PRIu64
			       " on all nodes first (lvextend -L %" PRIu64 "b)",
			       s->config.disk[g->disk].path, *bytes, g->to, g->to);
	return 0;
}

static int truncate_file(void *ctx)
{
	const struct growth *g = ctx;

	return ftruncate(g->store->disk[g->disk].fd, (off_t)g->to) == 0 ? 0 : -errno;
}

static int extend_file(struct growth *g)
{
	struct store *s = g->store;
	int rc = s->guard == NULL ? truncate_file(g) :
				    guard_extend(s->guard, g->disk, truncate_file, g);

	return rc == 0 ? 0 : fail(g, rc, "enlarge");
}

/* Beyond what the store serves, nothing else touches a device. */
static int zero_unserved(const struct growth *g)
{
	struct disk_file *f = &g->store->disk[g->disk];
	int rc = 0;

	for (uint64_t at = max_u64(g->from, f->bytes), n; rc == 0 && at < g->to; at += n) {
		n = disk_zero_slice(at, g->to - at);
		rc = disk_zero(f, at, n, false);
	}
	return rc == 0 ? 0 : fail(g, rc, "zero the new part of");
}

/* After a takeover the guest may use that part of the backup's disk: the link must still be there. */
static int zero_slice(const struct growth *g, uint64_t at, uint64_t bytes)
{
	struct store *s = g->store;
	const struct store_file f = guard_file(s->guard, g->disk);
	int rc = -ECONNRESET;

	pthread_rwlock_rdlock(&s->epochs.lock);
	if (g->link == 0 || (s->epochs.link != NULL && s->epochs.link->number == g->link))
		rc = store_file_zero(&f, at, bytes, false);
	pthread_rwlock_unlock(&s->epochs.lock);
	return rc;
}

static int zero_served(const struct growth *g, uint64_t end)
{
	const struct store_file f = guard_file(g->store->guard, g->disk);
	uint64_t at = g->from;
	int rc = 0;

	while (rc == 0 && at < end) {
		uint64_t n = disk_file_hole(&g->store->disk[g->disk], at, end - at);

		if (n == 0) {
			n = disk_zero_slice(at, end - at);
			rc = zero_slice(g, at, n);
		}
		at += n;
	}
	if (rc == 0)
		rc = store_file_sync(&f);
	return rc == 0 ? 0 : fail(g, rc, "zero the new part of");
}

/* Each step may be repeated after an error; the guest can reach no more before the last. */
int store_resize_take(struct store *s, unsigned int disk, uint64_t capacity, uint64_t bytes)
{
	struct formers_config formers = store_formers_config(s);
	int rc = 0;

	formers.disk_bytes[disk] = bytes;
	if (!s->config.shared)
		rc = disk_file_grow(&s->map[disk], changes_file_bytes(bytes, s->region_bytes));
	if (rc == 0)
		rc = store_formers_reset(s, &formers);
	if (rc == 0)
		rc = backing_grow(s->disks.backing, disk, bytes);
	if (rc == 0 && s->guard != NULL)
		rc = guard_resize(s->guard, disk, capacity);
	if (rc == 0)
		rc = store_sizes_note(s, disk, capacity, bytes);
	if (rc != 0)
		return rc;
	s->sizes.capacity[disk] = capacity;
	s->snapshot[disk].bytes = bytes;
	verify_resize(s, disk, bytes);
	return 0;
}

/* A backup that has not taken part may have an epoch, and could not take the next ones. */
static int serve_size(const struct growth *g, uint64_t capacity, uint64_t bytes)
{
	struct store *s = g->store;
	int rc = store_still_begin(s, g->err, g->err_bytes);

	if (rc != 0)
		return rc;
	if (g->link != 0 ? s->epochs.link == NULL || s->epochs.link->number != g->link :
			   s->epochs.link != NULL || s->epochs.mode != STORE_THROUGH)
		rc = set_err(g->err, g->err_bytes, -EAGAIN,
			     "a backup connected or disconnected meanwhile: try again");
	else if ((rc = store_resize_take(s, g->disk, capacity, bytes)) != 0)
		rc = fail(g, rc, "record the size of");
	store_still_end(s);
	return rc;
}

static bool is_served_whole(const struct store *s, unsigned int disk)
{
	return s->config.shared || !s->disk[disk].device;
}

/* `bytes`: as measure() found it.  A backup that serves too much already gets the size at its next start. */
static int grow(struct growth *g, uint64_t bytes)
{
	struct store *s = g->store;
	struct disk_file *f = &s->disk[g->disk];
	const uint64_t served = f->bytes;
	const uint64_t wanted = is_served_whole(s, g->disk) ? max_u64(bytes, g->to) : g->to;
	int rc = bytes < g->to ? extend_file(g) : 0;

	bytes = max_u64(bytes, g->to);
	if (rc == 0 && s->guard != NULL && f->device)
		rc = zero_unserved(g);
	/* A disk that is smaller than its record says counts as changed by another program. */
	if (rc == 0 && (rc = writeback_sync_times(&f->writeback, f->fd)) != 0)
		rc = fail(g, rc, "sync");
	if (rc == 0 && wanted > served)
		rc = serve_size(g, bytes, wanted);
	else if (rc == 0 && (rc = store_sizes_note(s, g->disk, bytes, wanted)) != 0)
		rc = fail(g, rc, "record the size of");
	if (rc == 0 && s->guard != NULL)
		rc = zero_served(g, f->device ? min_u64(served, g->to) : g->to);
	return rc;
}

int store_resize_serve(struct store *s, uint64_t link, const struct peer_msg *m, char *err,
		       size_t err_bytes)
{
	struct growth g = { s, m->disk, m->at, m->number, link, err, err_bytes };
	uint64_t bytes = 0;
	int rc = check(&g, &bytes);

	return rc == 0 ? grow(&g, bytes) : rc;
}

static int ask_backup(struct growth *g)
{
	struct peer_msg m = { .op = PEER_GROW, .disk = g->disk, .at = g->from, .number = g->to };
	struct store_status st;
	int rc = store_peer_link(g->store, &g->link, g->err, g->err_bytes);

	store_status(g->store, &st);
	if (rc == -ENOTCONN && st.mode == STORE_THROUGH)
		return 0;
	return rc == 0 ? store_peer_ask(g->store, g->link, &m, g->err, g->err_bytes) : rc;
}

int store_resize(struct store *s, unsigned int disk, uint64_t bytes, char *err, size_t err_bytes)
{
	struct growth g = {
		.store = s, .disk = disk, .to = bytes, .err = err, .err_bytes = err_bytes
	};
	uint64_t found = 0, least = 0;
	int rc;

	pthread_mutex_lock(&s->changing.lock);
	rc = check(&g, &found);
	if (rc == 0)
		least = is_served_whole(s, disk) ? found : s->disk[disk].bytes;
	if (rc == 0 && least > bytes)
		rc = set_err(err, err_bytes, -EINVAL,
			     "%s has %" PRIu64 " bytes already, and cannot shrink: name at least "
			     "that size",
			     s->config.disk[disk].path, least);
	if (rc == 0)
		g.from = s->disk[disk].bytes;
	if (rc == 0 && g.from < g.to)
		rc = ask_backup(&g);
	if (rc == 0 && g.from < g.to)
		rc = grow(&g, found);
	pthread_mutex_unlock(&s->changing.lock);
	return rc;
}
