/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * driver_xen_keep.c - what outlives remusd, and is there for the next one:
 *
 *   a guest at rest     its domain, suspended, and a file without content that says so
 *   a standby's epoch   the image, in such a file
 */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "codec_xrle.h"
#include "driver_xen_priv.h"
#include "ram_file.h"
#include "util.h"

/* What is not empty; the rest of the file takes no memory. */
static int write_image(const struct xen_image *i, int fd)
{
	for (uint64_t n = 0; n < i->npages; n++) {
		const uint8_t *page = i->pages + n * REMUS_PAGE_SIZE;
		ssize_t got;

		if (page_is_zero(page))
			continue;
		got = pwrite(fd, page, REMUS_PAGE_SIZE, (off_t)(n * REMUS_PAGE_SIZE));
		if (got != (ssize_t)REMUS_PAGE_SIZE)
			return got < 0 ? -errno : -ENOSPC;
	}
	return 0;
}

static int read_image(struct xen_image *i, int fd)
{
	off_t end = (off_t)(i->npages * REMUS_PAGE_SIZE), at = 0;

	while ((at = lseek(fd, at, SEEK_DATA)) >= 0 && at < end) {
		off_t hole = lseek(fd, at, SEEK_HOLE);

		if (hole < 0)
			return -errno;
		while (at < hole && at < end) {
			ssize_t n = pread(fd, i->pages + at,
					  (size_t)((hole < end ? hole : end) - at), at);

			if (n <= 0)
				return n < 0 ? -errno : -EIO;
			at += n;
		}
	}
	return at < 0 && errno != ENXIO ? -errno : 0;
}

static int make_file(struct driver *d, char *path)
{
	int fd = ram_file_open(d->cfg->ram_dir, d->cfg->name);
	int rc = fd < 0 ? fd : 0;

	if (rc == 0 && ftruncate(fd, (off_t)(d->npages * REMUS_PAGE_SIZE)) < 0)
		rc = -errno;
	if (rc == 0 && d->state == XEN_STANDBY)
		rc = write_image(d->image, fd);
	if (rc == 0)
		rc = ram_file_name(fd, d->cfg->ram_dir, d->cfg->name, path);
	if (fd >= 0)
		close(fd);
	return rc;
}

int xen_keep(struct driver *d, char *path, char *err, size_t err_bytes)
{
	int rc;

	if (path == NULL) {
		d->stays = false;
		return xen_use(d, NULL);
	}
	if ((d->state != XEN_SUSPENDED && d->state != XEN_STANDBY) || d->leaving)
		return set_err(err, err_bytes, -EINVAL,
			       "there is no paused guest or replica to preserve");
	rc = make_file(d, path);
	if (rc == 0 && (d->kept = strdup(path)) == NULL) {
		unlink(path);
		rc = -ENOMEM;
	}
	if (rc < 0)
		return set_err(err, err_bytes, rc, "cannot preserve the guest in %s: %s",
			       d->cfg->ram_dir, strerror(-rc));
	d->stays = true;
	return 0;
}

void xen_forget_kept(struct driver *d)
{
	if (d->kept != NULL)
		unlink(d->kept);
	free(d->kept);
	d->kept = NULL;
	d->domain_kept = false;
}

/* A kept domain that is not known as one would count as a leftover, so an error changes nothing. */
int xen_use(struct driver *d, const char *path)
{
	struct stat st;
	char *copy;

	if (path == NULL) {
		d->domain_doomed |= d->domain_kept && d->state < XEN_ACTIVATING;
		xen_forget_kept(d);
		return 0;
	}
	if (stat(path, &st) < 0)
		return -errno;
	copy = strdup(path);
	if (copy == NULL)
		return -ENOMEM;
	free(d->kept);
	d->kept = copy;
	d->domain_kept = st.st_blocks == 0; /* no epoch's memory is empty */
	return 0;
}

int xen_take_kept(struct driver *d)
{
	int fd, rc;

	if (d->kept == NULL || d->domain_kept)
		return 0;
	fd = open(d->kept, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
	if (fd < 0)
		return -errno;
	rc = read_image(d->image, fd);
	close(fd);
	return rc;
}
