/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "reserve.h"

#include <errno.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

#include "util.h"

#define CHUNK_BYTES (UINT64_C(16) << 20)
#define CHUNKS_A_RELEASE 4

/* At the start of its own mapping. */
struct reserve_chunk {
	struct reserve_chunk *next;
	size_t bytes;
};

/* Memory that is swapped out gives nothing back, so it is locked where the limit allows that. */
static int add_chunk(struct reserve *r, size_t bytes)
{
	struct reserve_chunk *c = mmap(NULL, bytes, PROT_READ | PROT_WRITE,
				       MAP_PRIVATE | MAP_ANONYMOUS | MAP_POPULATE, -1, 0);

	if (c == MAP_FAILED)
		return -errno;
	(void)madvise(c, bytes, MADV_DONTFORK);
	(void)mlock(c, bytes);
	*c = (struct reserve_chunk){ r->chunks, bytes };
	r->chunks = c;
	r->bytes += bytes;
	return 0;
}

/* A number at or above a limit that has been lowered is of no use once it is free. */
static int fill_fds(struct reserve *r)
{
	struct rlimit limit;

	if (getrlimit(RLIMIT_NOFILE, &limit) < 0)
		return -errno;
	for (unsigned int i = r->fds; i-- > 0;) {
		if ((rlim_t)r->fd[i] < limit.rlim_cur)
			continue;
		close(r->fd[i]);
		r->fd[i] = r->fd[--r->fds];
	}
	for (; r->fds < RESERVE_FDS; r->fds++) {
		r->fd[r->fds] = eventfd(0, EFD_CLOEXEC);
		if (r->fd[r->fds] < 0)
			return -errno;
	}
	return 0;
}

/* A reserve that cannot be full must not take the last descriptors from the work of the day. */
int reserve_fill(struct reserve *r, uint64_t bytes, char *err, size_t err_bytes)
{
	int rc = fill_fds(r);

	if (rc < 0) {
		reserve_release_fds(r);
		return set_err(err, err_bytes, rc, "cannot set aside %u descriptors: %s",
			       RESERVE_FDS, strerror(-rc));
	}
	if (r->bytes < bytes)
		rc = add_chunk(r, min_u64(max_u64(bytes - r->bytes, 4096), CHUNK_BYTES));
	if (rc < 0)
		return set_err(err, err_bytes, rc, "cannot set aside %llu MiB of memory: %s",
			       (unsigned long long)(bytes >> 20), strerror(-rc));
	return 0;
}

void reserve_release_fds(struct reserve *r)
{
	while (r->fds > 0)
		close(r->fd[--r->fds]);
}

void reserve_release(struct reserve *r)
{
	reserve_release_fds(r);
	for (int i = 0; i < CHUNKS_A_RELEASE && r->chunks != NULL; i++) {
		struct reserve_chunk *c = r->chunks;

		r->chunks = c->next;
		r->bytes -= c->bytes;
		munmap(c, c->bytes);
	}
}

void reserve_free(struct reserve *r)
{
	do
		reserve_release(r);
	while (r->chunks != NULL);
}
