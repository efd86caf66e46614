/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "store_new.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "disk_probe.h"
#include "disk_zero.h"
#include "store_peer.h"
#include "store_priv.h"
#include "util.h"

#define DIGEST_STEP_BYTES (UINT64_C(16) << 20)

struct store_new {
	struct new_disk disk;
	struct disk_file file;
	uint64_t writer; /* the link that may write to it; 0: none */
	uint8_t buf[PEER_MSG_DATA_MAX];
};

/* One copy, or one request of it. */
struct job {
	struct store *store;
	struct store_new *new;
	uint64_t link;
	char *err;
	size_t err_bytes;
};

static struct new_subject subject(const struct store_new *n)
{
	return (struct new_subject){ n->file.fd, n->disk.number, n->disk.identity.id };
}

static enum new_state noted(const struct store_new *n)
{
	const struct new_subject of = subject(n);

	return new_note_read(n->disk.fd[NEW_FD_NOTE], &of);
}

static int note(const struct store_new *n, enum new_state state)
{
	const struct new_subject of = subject(n);

	return new_note_write(n->disk.fd[NEW_FD_NOTE], &of, state);
}

/* Passes `rc` on, with a line if it is an error. */
static int did(const struct job *j, int rc, const char *what)
{
	return rc == 0 ? 0 :
			 set_err(j->err, j->err_bytes, rc, "cannot %s %s: %s", what,
				 j->new->disk.path, strerror(-rc));
}

/* ---- the offer ---- */

static void close_all(const struct new_disk *d)
{
	for (unsigned int i = 0; i < NEW_FDS; i++)
		if (d->fd[i] >= 0)
			close(d->fd[i]);
}

int store_new_close(struct store *s, bool forget)
{
	int rc = s->changing.new != NULL && forget ? note(s->changing.new, NEW_UNKNOWN) : 0;

	if (s->changing.new != NULL)
		close_all(&s->changing.new->disk);
	free(s->changing.new);
	s->changing.new = NULL;
	return rc;
}

static int take(struct store *s, const struct new_disk *d)
{
	unsigned int last = s->config.shared ? NEW_FD_NOTE : NEW_FD_INOTIFY;

	if (d->number >= HELD_DISKS_MAX || store_has_disk(s, d->number) || d->fd[last] < 0)
		return -EINVAL;
	s->changing.new = calloc(1, sizeof(*s->changing.new));
	if (s->changing.new == NULL)
		return -ENOMEM;
	s->changing.new->disk = *d;
	s->changing.new->file.fd = d->fd[NEW_FD_DISK];
	s->changing.new->file.stable_discard = d->stable_discard;
	return 0;
}

int store_new_offer(struct store *s, const struct new_disk *d, char *err, size_t err_bytes)
{
	int rc;

	pthread_mutex_lock(&s->changing.lock);
	s->new_cancelled = false;
	rc = store_new_close(s, true);
	if (rc == 0 && d != NULL)
		rc = take(s, d);
	if (rc != 0 && d != NULL)
		close_all(d);
	pthread_mutex_unlock(&s->changing.lock);
	return rc == 0 ? 0 : set_err(err, err_bytes, rc, "the new disk: %s", strerror(-rc));
}

void store_new_cancel(struct store *s)
{
	s->new_cancelled = true;
}

const struct new_disk *store_new_equal(const struct store *s, unsigned int number)
{
	return s->changing.new != NULL && s->changing.new->disk.number == number &&
			       (s->config.shared || noted(s->changing.new) == NEW_EQUAL) ?
		       &s->changing.new->disk :
		       NULL;
}

/* ---- reading ---- */

static uint64_t hole(void *ctx, uint64_t at, uint64_t bytes)
{
	return disk_file_hole(ctx, at, bytes);
}

static struct sampled_disk sampled(struct store_new *n)
{
	_Static_assert(SAMPLE_BYTES <= sizeof(n->buf), "a sample");
	return (struct sampled_disk){
		{ &disk_file_ops, &n->file }, hole, &n->file, SAMPLE_BYTES, SAMPLES_SPREAD
	};
}

static int wanted(const struct job *j)
{
	if (j->store->new_cancelled)
		return -ECANCELED;
	return store_peer_alive(j->store, j->link) ? 0 : -ECONNRESET;
}

/* Of the first `bytes`, as the medium has them; a shorter disk counts as filled up with zeroes. */
static int digest(const struct job *j, uint64_t bytes, uint64_t *out)
{
	struct store_new *n = j->new;
	const struct sampled_disk d = sampled(n);
	uint64_t at = 0;
	int rc = writeback_sync_times(&n->file.writeback, n->file.fd);

	*out = 0;
	bytes = min_u64(bytes, n->file.bytes);
	posix_fadvise(n->file.fd, 0, 0, POSIX_FADV_DONTNEED);
	while (rc == 0 && at < bytes && (rc = wanted(j)) == 0)
		rc = disk_digest_step(&d, bytes, DIGEST_STEP_BYTES, n->buf, &at, out);
	*out >>= 1; /* as much as a request can carry */
	return did(j, rc, "compare");
}

static int is_blank(const struct job *j, bool *blank)
{
	struct store_new *n = j->new;
	const struct sampled_disk d = sampled(n);
	uint64_t digests[SAMPLES_MAX], of_all = 0;
	struct sample_places places;
	int rc = 0;

	samples_place(&d, n->file.bytes, &places);
	for (unsigned int i = 0; rc == 0 && i < places.n; i++)
		rc = sample_digest(&d, &places, i, n->buf, &digests[i]);
	if (rc == 0)
		rc = disk_is_blank(&d, &places, digests, n->buf, blank);
	if (rc != 0 || !*blank || !disk_blank_is_unproven(&places, digests))
		return did(j, rc, "read");
	rc = digest(j, n->file.bytes, &of_all);
	*blank = rc == 0 && of_all == 0;
	return rc;
}

/* ---- the backup ---- */

static int fits(const struct job *j, uint64_t bytes)
{
	const struct store_new *n = j->new;

	if (!n->file.device || n->file.bytes >= bytes)
		return 0;
	return set_err(j->err, j->err_bytes, -ENOSPC,
		       "%s is a device of %" PRIu64 " bytes: extend it to %" PRIu64, n->disk.path,
		       n->file.bytes, bytes);
}

static int extend(const struct job *j, uint64_t bytes)
{
	struct disk_file *f = &j->new->file;

	if (f->bytes < bytes && ftruncate(f->fd, (off_t)bytes) != 0)
		return did(j, -errno, "enlarge");
	return did(j, disk_file_measure(f), "measure");
}

static int serve_begin(const struct job *j, uint64_t bytes, bool named)
{
	struct store_new *n = j->new;
	bool expendable = named || noted(n) == NEW_PARTIAL;
	int rc = fits(j, bytes);

	if (rc == 0 && !expendable)
		rc = is_blank(j, &expendable);
	if (rc == 0 && !expendable)
		return set_err(
			j->err, j->err_bytes, -EEXIST,
			"%s has other content, so nothing is copied: to discard it, name the "
			"primary with source=NODE",
			n->disk.path);
	if (rc == 0)
		rc = did(j, note(n, NEW_PARTIAL), "record the state of");
	if (rc == 0)
		rc = extend(j, bytes);
	n->writer = rc == 0 ? j->link : 0;
	return rc;
}

static int serve_write(const struct job *j, const struct peer_msg *m)
{
	struct store_new *n = j->new;
	const struct store_file f = { &disk_file_ops, &n->file };
	uint64_t bytes = m->op == PEER_NEW_DATA ? m->data_bytes : m->number;
	int rc = n->writer != j->link || m->at + bytes > n->file.bytes ? -EBADMSG : 0;

	if (rc == 0 && m->op == PEER_NEW_DATA)
		return did(j, store_file_write(&f, m->at, m->data, bytes), "write");
	for (uint64_t at = m->at, end = at + bytes, step; rc == 0 && at < end; at += step) {
		step = disk_file_hole(&n->file, at, end - at);
		if (step == 0 && (rc = wanted(j)) == 0) {
			step = disk_zero_slice(at, end - at);
			rc = store_file_zero(&f, at, step, false);
		}
	}
	return did(j, rc, "write");
}

static int note_equal(const struct job *j)
{
	struct store_new *n = j->new;
	int rc = writeback_sync_times(&n->file.writeback, n->file.fd);

	return did(j, rc == 0 ? note(n, NEW_EQUAL) : rc, "record the state of");
}

static int serve_end(const struct job *j, uint64_t bytes, uint64_t theirs)
{
	uint64_t ours = 0;
	int rc = fits(j, bytes);

	j->new->writer = 0;
	if (rc == 0)
		rc = digest(j, bytes, &ours);
	if (rc == 0 && ours != theirs)
		return set_err(j->err, j->err_bytes, -EIO,
			       "%s differs from the primary's after the copy: ensure that "
			       "nothing writes to either, and check the drives",
			       j->new->disk.path);
	if (rc == 0)
		rc = extend(j, bytes);
	if (rc == 0)
		rc = did(j,
			 store_sizes_note(j->store, j->new->disk.number, j->new->file.bytes, bytes),
			 "record the size of");
	return rc == 0 ? note_equal(j) : rc;
}

static int serve_probe(const struct job *j, uint64_t at, uint64_t written)
{
	uint64_t seen = 0;
	int rc = did(j, disk_probe_digest(&j->new->file, at, &seen), "read");

	if (rc == 0 && seen >> 1 != written)
		return set_err(j->err, j->err_bytes, -EXDEV,
			       "%s is not shared: it does not show what the primary writes",
			       j->new->disk.path);
	return rc;
}

int store_new_serve(struct store *s, uint64_t link, const struct peer_msg *m, char *err,
		    size_t err_bytes)
{
	const struct job j = { s, s->changing.new, link, err, err_bytes };
	int rc;

	if (s->changing.new == NULL || s->changing.new->disk.number != m->disk ||
	    s->config.shared != (m->op == PEER_NEW_PROBE))
		return set_err(err, err_bytes, -ENOENT, "it has no such new disk: try again");
	rc = did(&j, disk_file_measure(&s->changing.new->file), "measure");
	if (rc != 0)
		return rc;
	if (m->op == PEER_NEW_BEGIN || m->op == PEER_NEW_END)
		if (m->number == 0 || m->number % DISK_SECTOR != 0)
			return did(&j, -EBADMSG, "enlarge");
	if (m->op == PEER_NEW_BEGIN)
		return serve_begin(&j, m->number, m->at != 0);
	if (m->op == PEER_NEW_END)
		return serve_end(&j, m->number, m->at);
	return m->op == PEER_NEW_PROBE ? serve_probe(&j, m->at, m->number) : serve_write(&j, m);
}

/* ---- the primary ---- */

static int ask(const struct job *j, struct peer_msg m)
{
	m.disk = j->new->disk.number;
	return j->store->new_cancelled ?
		       did(j, -ECANCELED, "copy") :
		       store_peer_ask(j->store, j->link, &m, j->err, j->err_bytes);
}

/* The zeroes from *from up to `to`. */
static int send_zeroes(const struct job *j, uint64_t *from, uint64_t to)
{
	const struct peer_msg m = { .op = PEER_NEW_ZEROES, .at = *from, .number = to - *from };

	*from = to;
	return m.number == 0 ? 0 : ask(j, m);
}

static int send_all(const struct job *j)
{
	struct store_new *n = j->new;
	const struct store_file f = { &disk_file_ops, &n->file };
	uint64_t end = n->file.bytes, sent = 0, bytes;
	int rc = 0;

	for (uint64_t at = 0; rc == 0 && at < end; at += bytes) {
		bytes = disk_file_hole(&n->file, at, end - at);
		if (bytes > 0)
			continue;
		bytes = min_u64(sizeof(n->buf), end - at);
		rc = wanted(j);
		rc = did(j, rc == 0 ? store_file_read(&f, at, n->buf, bytes) : rc, "copy");
		if (rc != 0 || is_all_zero(n->buf, bytes))
			continue;
		rc = send_zeroes(j, &sent, at);
		if (rc == 0)
			rc = ask(j, (struct peer_msg){ .op = PEER_NEW_DATA,
						       .at = at,
						       .data = n->buf,
						       .data_bytes = bytes });
		sent = at + bytes;
	}
	return rc == 0 ? send_zeroes(j, &sent, end) : rc;
}

static int compare(const struct job *j)
{
	struct store_new *n = j->new;
	struct peer_msg m = { .op = PEER_NEW_END, .number = n->file.bytes };
	struct stat before, after;
	int rc = fstat(n->file.fd, &before) == 0 ? digest(j, m.number, &m.at) :
						   did(j, -errno, "measure");

	if (rc == 0)
		rc = ask(j, m);
	if (rc == 0 && !n->file.device &&
	    (fstat(n->file.fd, &after) != 0 ||
	     memcmp(&before.st_mtim, &after.st_mtim, sizeof(after.st_mtim)) != 0))
		rc = set_err(j->err, j->err_bytes, -ESTALE, "another program writes to %s",
			     n->disk.path);
	if (rc == 0)
		rc = did(j, store_sizes_note(j->store, n->disk.number, m.number, m.number),
			 "record the size of");
	return rc == 0 ? note_equal(j) : rc;
}

static int refused(const struct job *j, int rc)
{
	char why[512];

	snprintf(why, sizeof(why), "%s", j->err);
	return set_err(j->err, j->err_bytes, rc, NEW_REFUSED "%s", why);
}

static int copy(const struct job *j, bool named)
{
	struct store_new *n = j->new;
	char ignored[8];
	const struct job quiet = { j->store, n, j->link, ignored, sizeof(ignored) };
	int rc;

	if (!named && noted(n) == NEW_PARTIAL)
		return set_err(j->err, j->err_bytes, -EUCLEAN,
			       "%s has only part of another node's disk: move the guest to that "
			       "node, and try again",
			       n->disk.path);
	rc = did(j, note(n, NEW_UNKNOWN), "record the state of");
	if (rc == 0)
		rc = ask(j, (struct peer_msg){
				    .op = PEER_NEW_BEGIN, .at = named, .number = n->file.bytes });
	if (rc == -EREMOTEIO) /* the backup's content may be the same */
		return compare(&quiet) == 0 ? 0 : refused(j, rc);
	if (rc == 0)
		rc = send_all(j);
	return rc == 0 ? compare(j) : rc;
}

static int prove_shared(const struct job *j)
{
	struct disk_file *f = &j->new->file;
	struct peer_msg m = { .op = PEER_NEW_PROBE };
	int removed, rc = disk_probe_place(f, &m.at, &m.number);

	if (rc == -ENODATA)
		set_err(j->err, j->err_bytes, rc,
			"cannot prove that %s is shared: give it a partition table",
			j->new->disk.path);
	else
		rc = did(j, rc, "write");
	m.number >>= 1;
	if (rc == 0)
		rc = ask(j, m);
	removed = did(j, disk_probe_remove(f), "write");
	return rc != 0 ? refused(j, rc) : removed;
}

int store_new_copy(struct store *s, bool named, char *err, size_t err_bytes)
{
	struct job j = { .store = s, .err = err, .err_bytes = err_bytes };
	int rc;

	pthread_mutex_lock(&s->changing.lock);
	j.new = s->changing.new;
	if (j.new == NULL) {
		pthread_mutex_unlock(&s->changing.lock);
		return set_err(err, err_bytes, -ENOENT, "there is no new disk");
	}
	rc = store_peer_link(s, &j.link, err, err_bytes);
	if (rc == -EOPNOTSUPP)
		rc = refused(&j, rc);
	if (rc == 0)
		rc = did(&j, disk_file_measure(&j.new->file), "measure");
	if (rc == 0)
		rc = s->config.shared ? prove_shared(&j) : copy(&j, named);
	pthread_mutex_unlock(&s->changing.lock);
	return rc;
}
