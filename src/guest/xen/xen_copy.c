/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "xen_copy.h"

#include <fcntl.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "codec_xrle.h"
#include "ram_file.h"
#include "util.h"

#define CHUNK_BYTES ((size_t)64 * REMUS_PAGE_SIZE) /* an image is a multiple of it */

struct xen_copy {
	_Alignas(REMUS_PAGE_SIZE) uint8_t chunk[CHUNK_BYTES];
	struct job job;
	int image; /* -1: there is none */
	uint64_t bytes;
	char dir[PATH_MAX], name[VM_NAME_MAX + 1]; /* for a new file */
	char path[PATH_MAX];
	bool owns_file; /* it is removed with the copy */
	int rc;
	atomic_bool left;
	_Atomic uint64_t moved_ms; /* when a chunk was last copied */
	job_fn *done;
	void *ctx;
};

/* ---- the work, which blocks ---- */

/* Zero pages stay holes, and so take no memory in either file. */
static int write_chunk(const uint8_t *chunk, int to, uint64_t at)
{
	for (size_t first = 0, end; first < CHUNK_BYTES; first = end + REMUS_PAGE_SIZE) {
		ssize_t n;

		for (end = first; end < CHUNK_BYTES && !page_is_zero(chunk + end);)
			end += REMUS_PAGE_SIZE;
		n = end > first ? pwrite(to, chunk + first, end - first, (off_t)(at + first)) : 0;
		if (n != (ssize_t)(end - first))
			return n < 0 ? -errno : -ENOSPC;
	}
	return 0;
}

static int copy(struct xen_copy *c, int from, int to)
{
	int rc = 0;

	for (uint64_t at = 0; rc == 0 && at < c->bytes; at += CHUNK_BYTES) {
		ssize_t n = pread(from, c->chunk, CHUNK_BYTES, (off_t)at);

		if (n != CHUNK_BYTES)
			return n < 0 ? -errno : -ENODATA;
		rc = c->left ? -ECANCELED : write_chunk(c->chunk, to, at);
		c->moved_ms = now_boot_ms();
	}
	return rc;
}

static void write_file(void *ctx)
{
	struct xen_copy *c = ctx;
	int fd = ram_file_open(c->dir, c->name);

	c->rc = fd < 0 ? fd : ftruncate(fd, (off_t)c->bytes) < 0 ? -errno : 0;
	if (c->rc == 0 && c->image >= 0)
		c->rc = copy(c, c->image, fd);
	/* NFS reports a failed write when a descriptor is closed (close(2)). */
	if (c->rc == 0 && close(fcntl(fd, F_DUPFD_CLOEXEC, 0)) < 0)
		c->rc = -errno;
	if (c->rc == 0)
		c->rc = ram_file_name(fd, c->dir, c->name, c->path);
	c->owns_file = c->rc == 0;
	if (fd >= 0)
		close(fd);
}

static void read_file(void *ctx)
{
	struct xen_copy *c = ctx;
	int fd = open(c->path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);

	c->rc = fd < 0 ? -errno : copy(c, fd, c->image);
	if (fd >= 0)
		close(fd);
}

/* ---- a copy ---- */

static void release(void *ctx)
{
	struct xen_copy *c = ctx;

	if (c->owns_file)
		(void)unlink(c->path); /* else kept_clean() does it */
	if (c->image >= 0)
		close(c->image);
	free(c);
}

static int create(struct xen_copy **out, int image, uint64_t bytes)
{
	struct xen_copy *c = aligned_alloc(REMUS_PAGE_SIZE, sizeof(*c));

	if (c == NULL)
		return -ENOMEM;
	memset(c, 0, sizeof(*c));
	c->bytes = bytes;
	c->moved_ms = now_boot_ms();
	c->image = image < 0 ? -1 : fcntl(image, F_DUPFD_CLOEXEC, 0);
	if (image >= 0 && c->image < 0) {
		free(c);
		return -EMFILE;
	}
	*out = c;
	return 0;
}

/* The image is in the same memory as a tmpfs, and dom0 need not have enough for both. */
static bool has_ample_room(const char *dir, uint64_t bytes)
{
	struct statvfs fs;

	return statvfs(dir, &fs) == 0 && (uint64_t)fs.f_bavail * fs.f_frsize >= 2 * bytes;
}

static void choose_place(struct xen_copy *c, const struct vm_config *cfg)
{
	const bool in_memory = c->image < 0 || has_ample_room(cfg->ram_dir, c->bytes);

	snprintf(c->dir, sizeof(c->dir), "%s", in_memory ? cfg->ram_dir : cfg->state_dir);
	snprintf(c->name, sizeof(c->name), "%s", cfg->name);
}

int xen_kept_file(const struct vm_config *cfg, int image, uint64_t bytes, char path[PATH_MAX])
{
	struct xen_copy *c;
	int rc = create(&c, image, bytes);

	if (rc < 0)
		return rc;
	choose_place(c, cfg);
	write_file(c);
	rc = xen_copy_result(c, path);
	release(c);
	return rc;
}

int xen_copy_out(struct xen_copy **out, const struct vm_config *cfg, int image, uint64_t bytes)
{
	int rc = create(out, image, bytes);

	if (rc < 0)
		return rc;
	choose_place(*out, cfg);
	job_run(&(*out)->job, write_file, NULL, *out);
	return 0;
}

static void on_read(void *ctx)
{
	const struct xen_copy *c = ctx;

	c->done(c->ctx);
}

int xen_copy_in(struct xen_copy **out, const char *path, int image, uint64_t bytes, job_fn *done,
		void *ctx)
{
	int rc = create(out, image, bytes);

	if (rc < 0)
		return rc;
	snprintf((*out)->path, PATH_MAX, "%s", path);
	(*out)->done = done;
	(*out)->ctx = ctx;
	job_run(&(*out)->job, read_file, on_read, *out);
	return 0;
}

int xen_copy_result(struct xen_copy *c, char *path)
{
	if (c->job.runs)
		return -EINPROGRESS;
	if (c->owns_file)
		memcpy(path, c->path, PATH_MAX);
	c->owns_file = false;
	return c->rc;
}

uint64_t xen_copy_stalled_ms(const struct xen_copy *c)
{
	const uint64_t moved_ms = c->moved_ms;

	return c->job.runs ? now_boot_ms() - moved_ms : 0;
}

void xen_copy_leave(struct xen_copy **c)
{
	if (*c == NULL)
		return;
	(*c)->left = true;
	job_leave(&(*c)->job, 0, release, *c);
	*c = NULL;
}

/* ---- removing ---- */

struct removal {
	struct job job;
	char *path;
};

static void remove_file(void *ctx)
{
	(void)unlink(((struct removal *)ctx)->path); /* see the header */
}

static void free_removal(void *ctx)
{
	free(((struct removal *)ctx)->path);
	free(ctx);
}

void xen_copy_remove(char *path)
{
	struct removal *r = calloc(1, sizeof(*r));

	if (r == NULL) {
		free(path);
		return;
	}
	r->path = path;
	job_run(&r->job, remove_file, NULL, r);
	job_leave(&r->job, JOB_EXIT_MS, free_removal, r);
}
