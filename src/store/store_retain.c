/* SPDX-License-Identifier: GPL-2.0-or-later */
/* store_retain.c - see store_retain.h. */
#include "store_retain.h"

#include <endian.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "read_file.h"
#include "records.h"
#include "store_priv.h"
#include "util.h"

#define MAGIC UINT64_C(0x3174657273756d72) /* "rmusret1" */

struct head {
	uint64_t magic, epoch, settled;
};

/* ---- to the file ---- */

static int put_payload(int fd, const void *payload, size_t bytes)
{
	const uint32_t length = htole32((uint32_t)bytes);
	int rc = write_fully(fd, &length, sizeof(length));

	return rc == 0 ? write_fully(fd, payload, bytes) : rc;
}

static int put_frame(void *ctx, const uint8_t *frame, size_t bytes)
{
	return put_payload(*(const int *)ctx, frame + STORE_FRAME_HEADER_BYTES,
			   bytes - STORE_FRAME_HEADER_BYTES);
}

static int put_run(void *ctx, const struct run *r)
{
	return records_put(ctx, r);
}

static int put_end(int fd, struct records_out *out)
{
	uint64_t digest;
	int rc = records_flush(out);

	digest = htole64(records_end(&out->sum).digest);
	if (rc == 0)
		rc = put_payload(fd, "", 0);
	return rc == 0 ? write_fully(fd, &digest, sizeof(digest)) : rc;
}

/* `epochs` is held. */
static int put_all(struct store *s, uint64_t epoch, int fd)
{
	const struct head head = { htole64(MAGIC), htole64(epoch), htole64(s->epochs.at.settled) };
	struct records_out out;
	int rc = records_out_init(&out, put_frame, &fd);

	if (rc == 0)
		rc = write_fully(fd, &head, sizeof(head));
	if (rc == 0 && epoch == 0)
		rc = held_walk_all(s->epochs.held, put_run, &out);
	else if (rc == 0 && epoch > s->epochs.at.settled)
		rc = held_walk_many(s->epochs.held, s->epochs.at.settled, epoch, true, put_run,
				    &out);
	if (rc == 0)
		rc = put_end(fd, &out);
	records_out_fini(&out);
	return rc == 0 ? 1 : rc;
}

int store_retain(struct store *s, uint64_t epoch, int fd)
{
	int rc = 0;

	pthread_rwlock_rdlock(&s->epochs.lock);
	if (!s->config.shared || (s->epochs.mode == STORE_BACKUP) != (epoch != 0))
		rc = -EINVAL;
	else if (epoch == 0 || (s->epochs.exact && epoch >= s->epochs.at.committed &&
				epoch <= s->epochs.at.epoch))
		rc = put_all(s, epoch, fd);
	pthread_rwlock_unlock(&s->epochs.lock);
	return rc;
}

/* ---- from the file ---- */

static int get(int fd, void *to, size_t bytes)
{
	ssize_t n = read_fully(fd, to, bytes);

	return n < 0 ? (int)n : (size_t)n < bytes ? -EBADMSG : 0;
}

static int hold_run(void *ctx, const struct run *r)
{
	struct store *s = ctx;

	if ((unsigned int)r->kind == RUN_BARRIER)
		return held_flush(s->epochs.held);
	if ((unsigned int)r->kind == RECORD_DONE)
		return -EBADMSG;
	if (r->disk >= s->config.disks || r->offset + r->bytes > s->disk[r->disk].bytes)
		return -ERANGE;
	if (r->kind == EXTENT_DATA)
		return held_write(s->epochs.held, r->disk, r->offset, r->iov->iov_base, r->bytes);
	return held_zero(s->epochs.held, r->disk, r->offset, r->bytes, r->kind == EXTENT_TRIM);
}

/* 1: a payload is held; 0: that was the end. */
static int get_payload(struct store *s, int fd, struct records_in *in, uint8_t *buf)
{
	uint32_t length;
	int rc = get(fd, &length, sizeof(length));

	if (rc != 0 || length == 0)
		return rc;
	length = le32toh(length);
	rc = length > STORE_FRAME_MAX ? -EBADMSG : get(fd, buf, length);
	if (rc == 0)
		rc = records_get(in, buf, length, hold_run, s);
	return rc == 0 ? 1 : rc;
}

static int get_writes(struct store *s, int fd)
{
	uint8_t *buf = malloc(STORE_FRAME_MAX);
	struct records_in in;
	uint64_t digest = 0;
	int rc = records_in_init(&in);

	if (rc == 0)
		rc = buf == NULL ? -ENOMEM : 1;
	held_valve(s->epochs.held, true); /* the last store had room for them */
	while (rc == 1)
		rc = get_payload(s, fd, &in, buf);
	held_valve(s->epochs.held, false);
	if (rc == 0)
		rc = get(fd, &digest, sizeof(digest));
	if (rc == 0 && le64toh(digest) != records_end(&in.sum).digest)
		rc = -EBADMSG;
	records_in_fini(&in);
	free(buf);
	return rc;
}

/* The retained epochs become one, which is committed. */
static int become_epoch(struct store *s, uint64_t epoch, uint64_t settled)
{
	struct held_epoch sealed;
	int rc = held_restart(s->epochs.held, settled);

	if (rc == 0 && epoch > settled)
		rc = held_seal(s->epochs.held, epoch, &sealed);
	if (rc == 0 && epoch > settled)
		rc = held_commit(s->epochs.held, epoch);
	store_is_at(s, epoch);
	s->epochs.at.settled = settled;
	s->epochs.exact = true;
	return rc;
}

int store_retained_load(struct store *s)
{
	const uint64_t epoch = s->config.epoch;
	int fd = open(s->config.retained, O_RDONLY | O_CLOEXEC);
	struct head head;
	int rc;

	if (fd < 0)
		return -errno;
	rc = get(fd, &head, sizeof(head));
	if (rc == 0 && (le64toh(head.magic) != MAGIC || le64toh(head.epoch) != epoch))
		rc = -EBADMSG;
	if (rc == 0)
		rc = s->config.shared ? get_writes(s, fd) : -EINVAL;
	close(fd);
	return rc == 0 && epoch != 0 ? become_epoch(s, epoch, le64toh(head.settled)) : rc;
}
