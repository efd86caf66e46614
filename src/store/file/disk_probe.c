/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "disk_probe.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <xxhash.h>

#include "disk_direct.h"

#define MAGIC "remus-ha probe 1"
/* A checksum covers the unused entries of a GPT; the sectors after them belong to nothing. */
#define GPT_MAGIC "EFI PART"
#define GPT_END (UINT64_C(6) * DIRECT_BLOCK) /* with sectors of 512 or 4096 bytes */

struct probe {
	char magic[16];
	uint64_t at;
	uint8_t random[16];
	uint8_t fill, zeroes[463];
	uint64_t sum;
};
_Static_assert(sizeof(struct probe) == DISK_SECTOR, "one sector");

static uint64_t sum_of(const struct probe *p)
{
	return htole64(XXH3_64bits(p, offsetof(struct probe, sum)));
}

bool disk_probe_hide(uint64_t at, uint8_t *buf, size_t bytes)
{
	bool found = false;
	struct probe p;

	for (size_t i = 0; i < bytes && at + i < DISK_PROBE_AREA; i += DISK_SECTOR) {
		if (memcmp(buf + i, MAGIC, sizeof(p.magic)) != 0)
			continue;
		memcpy(&p, buf + i, sizeof(p));
		if (le64toh(p.at) != at + i || p.sum != sum_of(&p))
			continue;
		memset(buf + i, p.fill, DISK_SECTOR);
		found = true;
	}
	return found;
}

static size_t area_bytes(const struct disk_file *f)
{
	return f->bytes < DISK_PROBE_AREA ? (size_t)f->bytes : (size_t)DISK_PROBE_AREA;
}

/* With its probes.  The caller frees *area, after an error too. */
static int read_area(struct disk_file *f, uint8_t **area)
{
	*area = aligned_alloc(DIRECT_BLOCK, DISK_PROBE_AREA);
	return *area == NULL ? -ENOMEM : disk_file_ops.read(f, 0, *area, area_bytes(f));
}

static int write_block(struct disk_file *f, uint64_t at, const uint8_t *block)
{
	const struct store_file file = { &disk_file_ops, f };

	return store_file_write(&file, at, block, DIRECT_BLOCK);
}

/* 0: none.  The boot sector is left alone. */
static size_t find_sector(const uint8_t *area, size_t bytes, uint64_t from)
{
	size_t at = DISK_SECTOR;

	if (bytes > GPT_END && (memcmp(area + DISK_SECTOR, GPT_MAGIC, strlen(GPT_MAGIC)) == 0 ||
				memcmp(area + DIRECT_BLOCK, GPT_MAGIC, strlen(GPT_MAGIC)) == 0))
		at = GPT_END;
	for (; at < bytes; at += DISK_SECTOR)
		if (at >= from && memcmp(area + at, area + at + 1, DISK_SECTOR - 1) == 0)
			return at;
	return 0;
}

static int place(struct disk_file *f, uint8_t *area, uint64_t *at, uint64_t *digest)
{
	size_t sector = find_sector(area, area_bytes(f), *at),
	       block = sector / DIRECT_BLOCK * DIRECT_BLOCK;
	struct probe p = { .at = htole64(sector), .fill = area[sector] };

	if (sector == 0)
		return -ENODATA;
	if (getrandom(p.random, sizeof(p.random), 0) < 0)
		return -errno;
	memcpy(p.magic, MAGIC, sizeof(p.magic));
	p.sum = sum_of(&p);
	memcpy(area + sector, &p, sizeof(p));
	*at = sector;
	*digest = XXH3_64bits(&p, sizeof(p));
	return write_block(f, block, area + block);
}

int disk_probe_place(struct disk_file *f, uint64_t *at, uint64_t *digest)
{
	uint8_t *area;
	int rc = read_area(f, &area);

	if (rc == 0)
		rc = place(f, area, at, digest);
	free(area);
	return rc;
}

int disk_probe_digest(struct disk_file *f, uint64_t at, uint64_t *digest)
{
	_Alignas(DIRECT_BLOCK) uint8_t block[DIRECT_BLOCK];
	int rc;

	if (at >= area_bytes(f) || at % DISK_SECTOR != 0)
		return -ERANGE;
	rc = disk_file_ops.read(f, at - at % DIRECT_BLOCK, block, sizeof(block));
	if (rc == 0)
		*digest = XXH3_64bits(block + at % DIRECT_BLOCK, DISK_SECTOR);
	return rc;
}

int disk_probe_remove(struct disk_file *f)
{
	bool wrote = false;
	uint8_t *area;
	int rc = read_area(f, &area);

	for (size_t at = 0; rc == 0 && at < area_bytes(f); at += DIRECT_BLOCK)
		if (disk_probe_hide(at, area + at, DIRECT_BLOCK)) {
			rc = write_block(f, at, area + at);
			wrote = true;
		}
	free(area);
	return rc == 0 && wrote ? disk_file_ops.sync(f) : rc;
}

int disk_probe_touch(struct disk_file *f)
{
	_Alignas(DIRECT_BLOCK) uint8_t block[DIRECT_BLOCK];
	int rc = disk_file_ops.read(f, 0, block, sizeof(block));

	return rc == 0 ? write_block(f, 0, block) : rc;
}

int disk_probe_ctime(const struct disk_file *f, uint64_t *ns)
{
	struct statx st;

	if (statx(f->fd, "", AT_EMPTY_PATH | AT_STATX_FORCE_SYNC, STATX_CTIME, &st) != 0)
		return -errno;
	*ns = (uint64_t)st.stx_ctime.tv_sec * 1000000000 + st.stx_ctime.tv_nsec;
	return 0;
}
