/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "report_board.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>
#include <xxhash.h>

#include "util.h"

/* Several versions of remusd run on a node: another layout needs another name. */
#define FILE_NAME "reports.board1"
#define PLACES WITNESS_RECEIPTS_MAX

struct pin {
	_Atomic uint64_t route; /* a digest of who reports to whom */
	_Atomic uint64_t receipt, sent_ms, heard_ms;
};

/* It belongs to who has the lock on the file's byte of the same number. */
struct place {
	_Atomic uint64_t until_ms;
	struct pin pin[WITNESSES_MAX];
};
#define FILE_BYTES (PLACES * sizeof(struct place))

struct report_board {
	int fd;
	struct place *all, *own;
};

static int map_file(struct report_board *b, const char *dir)
{
	char path[PATH_MAX];
	void *p;
	int rc;

	snprintf(path, sizeof(path), "%s/" FILE_NAME, dir);
	b->fd = open(path, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
	if (b->fd < 0)
		return -errno;
	/* Or a full file system would be a SIGBUS later. */
	rc = posix_fallocate(b->fd, 0, FILE_BYTES);
	if (rc != 0)
		return -rc;
	p = mmap(NULL, FILE_BYTES, PROT_READ | PROT_WRITE, MAP_SHARED, b->fd, 0);
	if (p == MAP_FAILED)
		return -errno;
	b->all = p;
	/* Not for the processes without rights. */
	return madvise(p, FILE_BYTES, MADV_DONTFORK) == 0 ? 0 : -errno;
}

static int take_place(struct report_board *b)
{
	for (unsigned int i = 0; i < PLACES; i++) {
		struct flock byte = { .l_type = F_WRLCK, .l_start = i, .l_len = 1 };

		if (fcntl(b->fd, F_OFD_SETLK, &byte) == 0) {
			b->own = &b->all[i];
			return 0;
		}
	}
	return -ENOSPC;
}

int report_board_open(struct report_board **out, const char *run_dir,
		      const struct witness_address witness[WITNESSES_MAX], const char *self)
{
	struct report_board *b = calloc(1, sizeof(*b));
	int rc = b == NULL ? -ENOMEM : map_file(b, run_dir);

	if (rc == 0)
		rc = take_place(b);
	if (rc != 0) {
		report_board_close(b);
		return rc;
	}
	for (unsigned int w = 0; w < WITNESSES_MAX; w++) {
		const char *url = witness[w].url;

		report_board_pin(b, w, 0, 0);
		b->own->pin[w].route =
			XXH3_64bits_withSeed(url, strlen(url), XXH3_64bits(self, strlen(self)));
	}
	*out = b;
	return 0;
}

void report_board_close(struct report_board *b)
{
	if (b == NULL)
		return;
	if (b->own != NULL)
		b->own->until_ms = 0;
	if (b->all != NULL)
		munmap(b->all, FILE_BYTES);
	if (b->fd >= 0)
		close(b->fd);
	free(b);
}

void report_board_pin(struct report_board *b, unsigned int witness, uint64_t receipt,
		      uint64_t now_ms)
{
	if (b == NULL)
		return;
	b->own->pin[witness].sent_ms = 0;
	b->own->pin[witness].heard_ms = now_ms;
	b->own->pin[witness].receipt = receipt;
}

void report_board_vouch(struct report_board *b, uint64_t until_ms)
{
	if (b != NULL)
		b->own->until_ms = until_ms;
}

uint64_t report_board_covered_until(const struct report_board *b, unsigned int witness,
				    unsigned int interval_ms)
{
	const struct pin *p = b == NULL ? NULL : &b->own->pin[witness];

	if (p == NULL || p->receipt == 0 || p->sent_ms == 0)
		return 0;
	/* The last one may be on its way still. */
	return min_u64(p->sent_ms, p->heard_ms + interval_ms) + interval_ms + BOARD_SLACK_MS;
}

unsigned int report_board_collect(struct report_board *b, unsigned int witness, uint64_t now_ms,
				  uint64_t receipts[WITNESS_RECEIPTS_MAX])
{
	unsigned int n = 0;

	for (unsigned int i = 0; b != NULL && i < PLACES; i++) {
		struct place *other = &b->all[i];

		if (other == b->own || other->until_ms < now_ms)
			continue;
		for (struct pin *p = other->pin; p < other->pin + WITNESSES_MAX; p++) {
			uint64_t receipt = p->receipt;

			if (receipt == 0 || p->route != b->own->pin[witness].route)
				continue;
			receipts[n++] = receipt;
			p->sent_ms = now_ms;
			break;
		}
	}
	return n;
}

void report_board_answered(struct report_board *b, uint64_t receipt, bool holds, uint64_t now_ms)
{
	for (unsigned int i = 0; b != NULL && i < PLACES; i++)
		for (struct pin *p = b->all[i].pin; p < b->all[i].pin + WITNESSES_MAX; p++) {
			if (p->receipt != receipt)
				continue;
			if (holds)
				p->heard_ms = now_ms;
			else
				atomic_compare_exchange_strong(&p->receipt, &receipt, 0);
			return;
		}
}
