/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "page_view.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "codec_xrle.h"
#include "digest.h"
#include "read_file.h"

/* Enough to see that a page in use is among them. */
#define FEW 4u
/* Read and digested together: their copy stays in the processor's cache. */
#define DIGESTED 16u

struct mapped {
	dev_t dev;
	ino_t ino;
	uint64_t offset;
};

/* proc_pid_maps(5): what is mapped there, and shared? */
static bool find_mapping(uintptr_t at, struct mapped *out, int *error)
{
	struct file_lines l = file_lines_open("/proc/self/maps");
	bool found = false, seen = false;
	int rc;

	while (file_lines_next(&l)) {
		uint64_t start, end, offset, ino;
		unsigned int major, minor;
		char perms[5];

		if (sscanf(l.line, "%" SCNx64 "-%" SCNx64 " %4s %" SCNx64
				 " %x:%x %" SCNu64, &start, &end, perms,
			   &offset, &major, &minor, &ino) != 7 ||
		    at < start || at >= end)
			continue;
		seen = true;
		found = perms[3] == 's' && ino != 0;
		out->dev = makedev(major, minor);
		out->ino = (ino_t)ino;
		out->offset = offset + (at - start);
		break;
	}
	rc = file_lines_close(&l);
	if (!seen) /* the address is mapped, so the list could not be read */
		*error = rc < 0 ? rc : -EIO;
	return found;
}

/* fstat() of another thread's file would wait while its server hangs.  With AT_STATX_DONT_SYNC
 * the kernel answers from its cache: statx(2), and nfs_getattr() in Linux's fs/nfs/inode.c. */
static bool is_mapped_file(int fd, const struct mapped *m)
{
	struct statx st;

	return statx(fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_TYPE | STATX_INO, &st) == 0 &&
	       S_ISREG(st.stx_mode) && makedev(st.stx_dev_major, st.stx_dev_minor) == m->dev &&
	       st.stx_ino == m->ino;
}

/* A descriptor of our own for that file; -1: we have none to copy.  (On btrfs maps
 * shows another device than statx(): then there is none, either.) */
static int find_fd(const struct mapped *m, int *error)
{
	DIR_AUTO DIR *d = opendir("/proc/self/fd");
	const struct dirent *e;
	int fd = -1;

	/* At the list's end errno is unchanged: readdir(3). */
	while (d != NULL && fd < 0 && (errno = 0, e = readdir(d)) != NULL) {
		int have = atoi(e->d_name);

		if (e->d_name[0] == '.')
			continue;
		if (is_mapped_file(have, m))
			fd = fcntl(have, F_DUPFD_CLOEXEC, 3);
		if (errno != 0 && errno != EBADF) /* another thread may have closed it */
			*error = -errno;
	}
	if (fd >= 0)
		*error = 0; /* it was that of another file */
	else if (*error == 0)
		*error = -errno;
	return fd;
}

void page_view_open(struct page_view *v, const uint8_t *ram)
{
	struct mapped m = { 0 };

	v->ram = ram;
	v->fd = -1;
	v->buf = malloc(PAGE_VIEW_CHUNK * REMUS_PAGE_SIZE);
	v->error = v->buf == NULL ? -ENOMEM : 0;
	if (v->buf == NULL || !find_mapping((uintptr_t)ram, &m, &v->error))
		return;
	v->fd = find_fd(&m, &v->error);
	v->offset = m.offset;
}

void page_view_close(struct page_view *v)
{
	if (v->ram == NULL)
		return;
	if (v->fd >= 0)
		close(v->fd);
	free(v->buf);
	v->ram = NULL;
	v->buf = NULL;
}

const uint8_t *page_view_read(const struct page_view *v, gfn_t first, unsigned int pages)
{
	size_t bytes = pages * REMUS_PAGE_SIZE;
	uint64_t at = first * REMUS_PAGE_SIZE;

	if (v->fd < 0)
		return v->ram + at;
	return pread(v->fd, v->buf, bytes, (off_t)(v->offset + at)) ==
			       (ssize_t)bytes ? v->buf : NULL;
}

static bool are_empty(const struct page_view *v, gfn_t first,
		      unsigned int pages)
{
	const uint8_t *content = page_view_read(v, first, pages);

	if (content == NULL)
		return false;
	for (unsigned int i = 0; i < pages; i++)
		if (!page_is_zero(content + i * REMUS_PAGE_SIZE))
			return false;
	return true;
}

bool page_view_empty(const struct page_view *v, gfn_t first,
		     unsigned int pages)
{
	unsigned int few = pages < FEW ? pages : FEW;

	if (v->buf == NULL || !are_empty(v, first, few))
		return false;
	return pages == few || are_empty(v, first + few, pages - few);
}

int page_view_digests(const struct page_view *v, gfn_t first, unsigned int pages, uint32_t *out)
{
	for (unsigned int at = 0; at < pages; at += DIGESTED) {
		unsigned int n = pages - at < DIGESTED ? pages - at : DIGESTED;
		const uint8_t *content;

		errno = EIO; /* of a short read */
		content = page_view_read(v, first + at, n);
		if (content == NULL)
			return -errno;
		for (unsigned int i = 0; i < n; i++)
			out[at + i] = digest_of_page(content + i * REMUS_PAGE_SIZE);
	}
	return 0;
}
