/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "xen_orphan.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "codec_xrle.h"
#include "ram_file.h"
#include "util.h"
#include "xen_helper.h"

#define CHUNK_BYTES ((size_t)64 * REMUS_PAGE_SIZE) /* an image is a multiple of it */

_Static_assert(sizeof(struct xen_note) <= NOTE_XEN_BYTES, "the note is too small");

static int pause_domain(const struct xen_ops *ops, uint32_t domid, char *err, size_t err_bytes)
{
	void *xen;
	int rc = ops->open(&xen, err, err_bytes);

	if (rc < 0)
		return rc;
	if (xen_life_is_over(ops->life(xen, domid)))
		rc = set_err(err, err_bytes, -ESRCH, "the guest has ended");
	else if (ops->pause(xen, domid) < 0 || ops->mark(xen, domid) < 0)
		rc = set_err(err, err_bytes, -EIO, "cannot pause domain %u", domid);
	ops->close(xen);
	return rc;
}

int xen_orphan_pause(const struct xen_ops *ops, const struct vm_config *c, uint32_t domid,
		     char *err, size_t err_bytes)
{
	char path[PATH_MAX];
	int log, rc;

	snprintf(path, sizeof(path), "%s/%s.xen.log", c->run_dir, c->name);
	log = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
	rc = log < 0 ? -errno : xen_helper_lock(log);
	if (rc < 0)
		set_err(err, err_bytes, rc, "%s: %s", path, strerror(-rc));
	else
		rc = pause_domain(ops, domid, err, err_bytes);
	if (log >= 0)
		close(log);
	return rc;
}

/* Empty pages take no memory in either file. */
static int copy_chunk(int from, int to, uint64_t at)
{
	static _Alignas(REMUS_PAGE_SIZE) uint8_t chunk[CHUNK_BYTES];

	if (pread(from, chunk, CHUNK_BYTES, (off_t)at) != CHUNK_BYTES)
		return -EIO;
	for (size_t i = 0; i < CHUNK_BYTES; i += REMUS_PAGE_SIZE) {
		ssize_t n;

		if (page_is_zero(chunk + i))
			continue;
		n = pwrite(to, chunk + i, REMUS_PAGE_SIZE, (off_t)(at + i));
		if (n != (ssize_t)REMUS_PAGE_SIZE)
			return n < 0 ? -errno : -ENOSPC;
	}
	return 0;
}

/* The image is in the same memory as a tmpfs, and dom0 need not have enough for both. */
static bool has_ample_room(const char *dir, uint64_t bytes)
{
	struct statvfs fs;

	return statvfs(dir, &fs) == 0 && (uint64_t)fs.f_bavail * fs.f_frsize >= 2 * bytes;
}

int xen_kept_file(const struct vm_config *c, int image, uint64_t bytes, char *path)
{
	const char *dir = image < 0 || has_ample_room(c->ram_dir, bytes) ? c->ram_dir :
									   c->state_dir;
	int rc, fd = ram_file_open(dir, c->name);

	if (fd < 0)
		return fd;
	rc = ftruncate(fd, (off_t)bytes) < 0 ? -errno : 0;
	for (uint64_t at = 0; rc == 0 && image >= 0 && at < bytes; at += CHUNK_BYTES)
		rc = copy_chunk(image, fd, at);
	if (rc == 0)
		rc = ram_file_name(fd, dir, c->name, path);
	close(fd);
	return rc;
}

const char *xen_saved_path(const struct vm_config *c, char path[PATH_MAX])
{
	snprintf(path, PATH_MAX, "%s/%s.xl-save", c->state_dir, c->name);
	return path;
}
