/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "disk_samples.h"

#include <assert.h>
#include <endian.h>
#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#include "util.h"

/* Regions, by their number; at SAMPLE_BYTES the 16th begins at 1 MiB. */
static const uint64_t first_regions[] = { 0, 1, 2, 3, 4, 5, 16, 17, 18 };

/* QEMU's docs/interop/qcow2.txt, "Header"; its limit is QCOW_MAX_L1_SIZE. */
#define QCOW2_BACKING_OFFSET_AT 8
#define QCOW2_L1_SIZE_AT 36
#define QCOW2_L1_OFFSET_AT 40
#define QCOW2_SNAPSHOTS_AT 60
#define QCOW2_L1_BYTES_MAX (UINT64_C(32) << 20)

static int by_value(const void *a, const void *b)
{
	uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

	return x < y ? -1 : x > y;
}

void samples_place(const struct sampled_disk *d, uint64_t disk_bytes, struct sample_places *out)
{
	uint64_t regions = (disk_bytes + d->sample_bytes - 1) / d->sample_bytes, all[SAMPLES_MAX];
	unsigned int n = 0;

	for (size_t i = 0; i < ARRAY_LEN(first_regions); i++)
		all[n++] = first_regions[i];
	all[n++] = regions - 1;
	all[n++] = regions - 2;
	for (unsigned int i = 0; i < d->spread; i++)
		all[n++] = regions * i / d->spread;
	qsort(all, n, sizeof(all[0]), by_value);
	out->disk_bytes = disk_bytes;
	out->n = 0;
	for (unsigned int i = 0; i < n && all[i] < regions; i++)
		if (i == 0 || all[i] != all[i - 1])
			out->at[out->n++] = all[i] * d->sample_bytes;
}

void samples_touched(const struct sampled_disk *d, const struct sample_places *p, uint64_t at,
		     uint64_t bytes, unsigned int *first, unsigned int *end)
{
	unsigned int low = 0, high = p->n;

	while (low < high) {
		unsigned int middle = (low + high) / 2;

		if (p->at[middle] + d->sample_bytes <= at)
			low = middle + 1;
		else
			high = middle;
	}
	*first = low;
	while (low < p->n && p->at[low] < at + bytes)
		low++;
	*end = low;
}

int sample_digest(const struct sampled_disk *d, const struct sample_places *p, unsigned int i,
		  uint8_t *buf, uint64_t *out)
{
	size_t n = min_u64(d->sample_bytes, p->disk_bytes - p->at[i]);
	int rc;

	*out = SAMPLE_ZEROES;
	if (d->hole(d->ctx, p->at[i], n) == n)
		return 0;
	rc = store_file_read(&d->file, p->at[i], buf, n);
	if (rc == 0 && !is_all_zero(buf, n))
		*out = XXH3_64bits(buf, n) | 2;
	return rc;
}

int disk_digest_step(const struct sampled_disk *d, uint64_t disk_bytes, uint64_t budget,
		     uint8_t *buf, uint64_t *at, uint64_t *digest)
{
	assert(d->sample_bytes > 0);
	for (uint64_t done = 0; *at < disk_bytes && done < budget;) {
		uint64_t hole = d->hole(d->ctx, *at, disk_bytes - *at);
		size_t n = min_u64(d->sample_bytes, disk_bytes - *at);
		int rc;

		if (hole >= n) {
			*at += max_u64(n, hole / d->sample_bytes * d->sample_bytes);
			continue;
		}
		rc = store_file_read(&d->file, *at, buf, n);
		if (rc != 0)
			return rc;
		memset(buf + n, 0, d->sample_bytes - n);
		if (!is_all_zero(buf, n))
			*digest = XXH3_64bits_withSeed(buf, d->sample_bytes, *digest + *at) | 1;
		*at += n;
		done += n;
	}
	return 0;
}

/* Its L1 table points to nothing, and it is no overlay of another image.  `buf` has the header. */
static int qcow2_is_empty(const struct sampled_disk *d, uint64_t disk_bytes, uint8_t *buf,
			  bool *empty)
{
	uint32_t entries, snapshots;
	uint64_t backing, at, bytes, digest = 0;
	int rc;

	memcpy(&backing, buf + QCOW2_BACKING_OFFSET_AT, sizeof(backing));
	memcpy(&entries, buf + QCOW2_L1_SIZE_AT, sizeof(entries));
	memcpy(&at, buf + QCOW2_L1_OFFSET_AT, sizeof(at));
	memcpy(&snapshots, buf + QCOW2_SNAPSHOTS_AT, sizeof(snapshots));
	at = be64toh(at);
	bytes = (uint64_t)be32toh(entries) * 8;
	if (backing != 0 || snapshots != 0 || bytes == 0 || bytes > QCOW2_L1_BYTES_MAX ||
	    at > disk_bytes || bytes > disk_bytes - at)
		return 0;
	rc = disk_digest_step(d, at + bytes, bytes, buf, &at, &digest);
	*empty = rc == 0 && digest == 0;
	return rc;
}

int disk_is_blank(const struct sampled_disk *d, const struct sample_places *p,
		  const uint64_t *digests, uint8_t *buf, bool *blank)
{
	uint64_t at = 0, digest = 0;
	int rc = 0;

	*blank = false;
	if (digests[0] != SAMPLE_ZEROES) {
		rc = store_file_read(&d->file, 0, buf, 512);
		return rc == 0 && memcmp(buf, "QFI\xfb", 4) == 0 ?
			       qcow2_is_empty(d, p->disk_bytes, buf, blank) :
			       rc;
	}
	for (unsigned int i = 0; i < p->n; i++)
		if (digests[i] != SAMPLE_ZEROES)
			return 0;
	for (uint64_t done = 0;
	     rc == 0 && digest == 0 && at < p->disk_bytes && done < BLANK_READ_BYTES;
	     done += d->sample_bytes)
		rc = disk_digest_step(d, p->disk_bytes, 1, buf, &at, &digest);
	*blank = rc == 0 && digest == 0;
	return rc;
}

bool disk_blank_is_unproven(const struct sample_places *p, const uint64_t *digests)
{
	return digests[0] == SAMPLE_ZEROES && p->disk_bytes > BLANK_READ_BYTES;
}
