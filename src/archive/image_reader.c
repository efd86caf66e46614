/* SPDX-License-Identifier: GPL-2.0-or-later */
/* image_reader.c - see image_reader.h.  After libnbd(3). */
#include "image_reader.h"

#include <libnbd.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "util.h"

#define READS_AHEAD 4
#define STATUS_BYTES (UINT64_C(1) << 30)

int image_nbd_error(const struct image_reader *r, char *err, size_t err_bytes)
{
	const int error = nbd_get_errno();

	if (error == ENOSPC || error == EIO)
		return set_err(err, err_bytes, -error, "%s: %s", r->name, strerror(error));
	return set_err(err, err_bytes, -EIO, "%s: %s", r->name, nbd_get_error());
}

static int file_error(const struct image_reader *r, char *err, size_t err_bytes)
{
	return set_err(err, err_bytes, -errno, "%s: %s", r->name, strerror(errno));
}

/* ---- opening ---- */

static int prepare(struct image_reader *r, bool with_nbd, char *err, size_t err_bytes)
{
	r->fd = -1;
	r->ops = NULL;
	r->data.from = r->data.to = 0;
	r->buffers = malloc(READS_AHEAD * IMAGE_CHUNK_BYTES);
	r->nbd = with_nbd ? nbd_create() : NULL;
	job_waits_for(r->place);
	if (r->buffers == NULL)
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	if (!with_nbd)
		return 0;
	if (r->nbd == NULL || nbd_add_meta_context(r->nbd, LIBNBD_CONTEXT_BASE_ALLOCATION) < 0)
		return image_nbd_error(r, err, err_bytes);
#ifdef LIBNBD_HAVE_NBD_SET_PREAD_INITIALIZE
	(void)nbd_set_pread_initialize(r->nbd, false); /* it cannot fail */
#endif
	return 0;
}

static int measure(struct image_reader *r, char *err, size_t err_bytes)
{
	const int64_t bytes = nbd_get_size(r->nbd);

	r->bytes = (uint64_t)bytes;
	return bytes < 0 ? image_nbd_error(r, err, err_bytes) : 0;
}

int image_open_file(struct image_reader *r, int fd, char *err, size_t err_bytes)
{
	const int rc = prepare(r, false, err, err_bytes);
	const off_t bytes = lseek(fd, 0, SEEK_END);

	r->fd = fd;
	r->bytes = (uint64_t)bytes;
	return rc == 0 && bytes < 0 ? file_error(r, err, err_bytes) : rc;
}

int image_open_export(struct image_reader *r, int socket, const char *name, char *err,
		      size_t err_bytes)
{
	int rc = prepare(r, true, err, err_bytes);

	if (rc == 0 && nbd_set_export_name(r->nbd, name) < 0)
		rc = image_nbd_error(r, err, err_bytes);
	if (rc < 0) {
		close(socket);
		return rc;
	}
	return nbd_connect_socket(r->nbd, socket) < 0 ? image_nbd_error(r, err, err_bytes) :
							measure(r, err, err_bytes);
}

int image_open_ops(struct image_reader *r, const struct image_ops *ops, uint64_t bytes, char *err,
		   size_t err_bytes)
{
	const int rc = prepare(r, false, err, err_bytes);

	r->ops = ops;
	r->bytes = bytes;
	return rc;
}

/* qemu-nbd exits with its only client.  qcow2 would sync for each new table; without that, a flush still
 * brings all to the file (bdrv_co_flush() in block/io.c), and the caller syncs once. */
int image_open_qemu(struct image_reader *r, json_t *options, bool writes, char *err,
		    size_t err_bytes)
{
	char program[] = "qemu-nbd", reading[] = "--read-only", writing[] = "--cache=unsafe";
	char *text = json_dumps(options, JSON_COMPACT), *image = NULL;
	int rc = prepare(r, true, err, err_bytes);

	if (rc == 0 && (text == NULL || asprintf(&image, "json:%s", text) < 0))
		rc = set_err(err, err_bytes, -ENOMEM, "out of memory");
	if (rc == 0 &&
	    nbd_connect_systemd_socket_activation(
		    r->nbd, (char *[]){ program, writes ? writing : reading, image, NULL }) < 0)
		rc = set_err(err, err_bytes, -EIO,
			     "%s: qemu-nbd cannot open it, or is missing (package qemu-utils)",
			     r->name);
	free(image);
	free(text);
	json_decref(options);
	return rc < 0 ? rc : measure(r, err, err_bytes);
}

void image_close(struct image_reader *r)
{
	if (r->nbd != NULL)
		(void)nbd_shutdown(r->nbd, 0); /* a writer has flushed */
	nbd_close(r->nbd);
	free(r->buffers);
	r->nbd = NULL;
	r->buffers = NULL;
}

json_t *image_options(const char *format, json_t *file, json_t *backing)
{
	if (strcmp(format, "qcow2") == 0 && backing == NULL)
		backing = json_null();
	return json_pack("{s:s, s:o, s:o*}", "driver", format, "file", file, "backing", backing);
}

/* /proc may belong to another namespace of process IDs. */
json_t *image_file_options(int fd)
{
	char self[32] = "";
	struct stat st;

	if (readlink("/proc/self", self, sizeof(self) - 1) < 0 || fstat(fd, &st) < 0)
		return NULL;
	return json_pack("{s:s, s:o, s:s}", "driver", S_ISBLK(st.st_mode) ? "host_device" : "file",
			 "filename", json_sprintf("/proc/%s/fd/%d", self, fd), "locking", "off");
}

/* ---- where the data are ---- */

static uint64_t align_up(const struct image_reader *r, uint64_t at)
{
	return min_u64((at + IMAGE_ALIGN - 1) / IMAGE_ALIGN * IMAGE_ALIGN, r->bytes);
}

/* False: the list is full. */
static bool note_data(struct image_reader *r, uint64_t begin, uint64_t end)
{
	unsigned int n = r->data.n;

	begin = begin / IMAGE_ALIGN * IMAGE_ALIGN;
	if (n > 0 && r->data.end[n - 1] >= begin)
		n--;
	else if (n == IMAGE_EXTENTS)
		return false;
	else
		r->data.begin[n] = begin;
	r->data.end[n] = align_up(r, end);
	r->data.n = n + 1;
	return true;
}

/* The signature is libnbd's. */
static int note_extents(void *ctx, __attribute__((unused)) const char *context, uint64_t at,
			uint32_t *entries, /* NOLINT(readability-non-const-parameter) */
			size_t n, __attribute__((unused)) int *error)
{
	struct image_reader *r = ctx;

	for (size_t i = 0; i + 1 < n && at < r->bytes; at += entries[i], i += 2)
		if ((entries[i + 1] & LIBNBD_STATE_ZERO) == 0 && !note_data(r, at, at + entries[i]))
			break;
	r->data.to = min_u64(at, r->bytes);
	return 0;
}

/* Devices, and file systems without SEEK_DATA, are all data: lseek(2). */
static void list_file_data(struct image_reader *r, uint64_t at)
{
	const off_t begin = lseek(r->fd, (off_t)at, SEEK_DATA);
	const bool has_none = begin < 0 && errno == ENXIO;
	const off_t end = begin < 0 ? -1 : lseek(r->fd, begin, SEEK_HOLE);

	r->data.to = end < 0 ? r->bytes : min_u64((uint64_t)end, r->bytes);
	if (!has_none && (begin < 0 || (uint64_t)begin < r->bytes))
		note_data(r, begin < 0 ? at : (uint64_t)begin, r->data.to);
}

static int list_data(struct image_reader *r, uint64_t at, char *err, size_t err_bytes)
{
	r->data.from = r->data.to = at;
	r->data.n = r->data.next = 0;
	job_waits_for(r->place);
	if (r->nbd == NULL)
		list_file_data(r, at);
	else if (nbd_block_status(r->nbd, min_u64(STATUS_BYTES, r->bytes - at), at,
				  (nbd_extent_callback){ .callback = note_extents, .user_data = r },
				  0) < 0)
		return image_nbd_error(r, err, err_bytes);
	return r->data.to > at ? 0 : set_err(err, err_bytes, -EIO, "%s has shrunk", r->name);
}

int image_find_data(struct image_reader *r, uint64_t at, uint64_t *begin, uint64_t *end, char *err,
		    size_t err_bytes)
{
	if (r->ops != NULL) {
		job_waits_for(r->place);
		return r->ops->find_data(r->ctx, at, begin, end, err, err_bytes);
	}
	for (uint64_t look = at; look < r->bytes; look = r->data.to) {
		const int rc = look < r->data.from || look >= r->data.to ?
				       list_data(r, look, err, err_bytes) :
				       0;

		if (rc < 0)
			return rc;
		r->data.from = look;
		while (r->data.next < r->data.n && r->data.end[r->data.next] <= at)
			r->data.next++;
		if (r->data.next < r->data.n) {
			*begin = max_u64(r->data.begin[r->data.next], at);
			*end = r->data.end[r->data.next];
			return 0;
		}
	}
	*begin = *end = r->bytes;
	return 0;
}

/* ---- reading ---- */

int image_read(struct image_reader *r, uint64_t at, void *buf, size_t bytes, char *err,
	       size_t err_bytes)
{
	job_waits_for(r->place);
	if (r->ops != NULL)
		return r->ops->read(r->ctx, at, buf, bytes, err, err_bytes);
	if (r->nbd != NULL)
		return nbd_pread(r->nbd, buf, bytes, at, 0) < 0 ?
			       image_nbd_error(r, err, err_bytes) :
			       0;
	for (size_t done = 0; done < bytes;) {
		const ssize_t n =
			pread(r->fd, (uint8_t *)buf + done, bytes - done, (off_t)(at + done));

		if (n < 0)
			return file_error(r, err, err_bytes);
		if (n == 0)
			return set_err(err, err_bytes, -EIO, "%s has shrunk", r->name);
		done += (size_t)n;
	}
	return 0;
}

static int await_read(struct image_reader *r, int64_t cookie, char *err, size_t err_bytes)
{
	int done = cookie < 0 ? -1 : 0;

	job_waits_for(r->place);
	while (done == 0 && (done = nbd_aio_command_completed(r->nbd, (uint64_t)cookie)) == 0)
		done = nbd_poll(r->nbd, -1) < 0 ? -1 : 0;
	return done < 0 ? image_nbd_error(r, err, err_bytes) : 0;
}

static uint8_t *buffer_of(const struct image_reader *r, uint64_t chunk)
{
	return r->buffers + chunk % READS_AHEAD * IMAGE_CHUNK_BYTES;
}

/* The server reads the next chunks while this one is looked at. */
int image_walk_range(struct image_reader *r, uint64_t begin, uint64_t end, image_visit *visit,
		     void *ctx, char *err, size_t err_bytes)
{
	const uint64_t chunks = (end - begin + IMAGE_CHUNK_BYTES - 1) / IMAGE_CHUNK_BYTES;
	int64_t cookie[READS_AHEAD] = { 0 };
	int rc = 0;

	for (uint64_t chunk = 0, asked = 0; rc == 0 && chunk < chunks; chunk++) {
		const uint64_t at = begin + chunk * IMAGE_CHUNK_BYTES;
		const size_t bytes = (size_t)min_u64(IMAGE_CHUNK_BYTES, end - at);
		uint8_t *data = buffer_of(r, chunk);

		for (; r->nbd != NULL && asked < min_u64(chunk + READS_AHEAD, chunks); asked++) {
			const uint64_t from = begin + asked * IMAGE_CHUNK_BYTES;

			cookie[asked % READS_AHEAD] =
				nbd_aio_pread(r->nbd, buffer_of(r, asked),
					      (size_t)min_u64(IMAGE_CHUNK_BYTES, end - from), from,
					      NBD_NULL_COMPLETION, 0);
		}
		rc = r->nbd != NULL ? await_read(r, cookie[chunk % READS_AHEAD], err, err_bytes) :
				      image_read(r, at, data, bytes, err, err_bytes);
		if (rc < 0)
			break;
		memset(data + bytes, 0, (IMAGE_ALIGN - bytes % IMAGE_ALIGN) % IMAGE_ALIGN);
		job_waits_for(JOB_TARGET);
		rc = visit(ctx, at, data, bytes, err, err_bytes);
		if (rc == 0 && r->passed != NULL)
			rc = r->passed(r->ctx, at + bytes, err, err_bytes);
		job_step_at(at + bytes);
	}
	return rc;
}

int image_walk(struct image_reader *r, const char *verb, image_visit *visit, void *ctx, char *err,
	       size_t err_bytes)
{
	int rc = 0;

	job_step(verb, r->name, r->bytes);
	for (uint64_t begin, end = 0; rc == 0 && end < r->bytes;) {
		rc = image_find_data(r, end, &begin, &end, err, err_bytes);
		if (rc == 0)
			rc = image_walk_range(r, begin, end, visit, ctx, err, err_bytes);
	}
	job_step_end();
	job_waits_for(JOB_TARGET);
	return rc;
}
