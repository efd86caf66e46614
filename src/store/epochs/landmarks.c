/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "landmarks.h"

#include <xxhash.h>

#include "util.h"

static bool overlaps(const struct landmark *m, const struct run *r)
{
	return m->disk == r->disk && m->offset < r->offset + r->bytes &&
	       r->offset < m->offset + m->bytes;
}

bool landmarks_exist(const struct landmarks *l)
{
	for (const struct landmark *m = l->at; m < l->at + LANDMARKS; m++)
		if (m->bytes != 0)
			return true;
	return false;
}

bool landmarks_overlap(const struct landmarks *l, const struct run *r)
{
	for (const struct landmark *m = l->at; m < l->at + LANDMARKS; m++)
		if (overlaps(m, r))
			return true;
	return false;
}

void landmarks_add(struct landmarks *l, const struct landmarks *from)
{
	for (const struct landmark *m = from->at; m < from->at + LANDMARKS; m++)
		if (m->bytes != 0)
			l->at[l->next++ % LANDMARKS] = *m;
}

void landmarks_drop(struct landmarks *l, const struct run *r)
{
	for (struct landmark *m = l->at; m < l->at + LANDMARKS; m++)
		if (overlaps(m, r))
			*m = (struct landmark){ 0 };
}

void landmarks_touch(struct landmarks *l, const struct run *r, uint64_t most)
{
	landmarks_drop(l, r);
	if (r->kind == EXTENT_ZERO || r->kind == EXTENT_TRIM)
		return; /* most of them replace zeroes */
	l->at[l->next++ % LANDMARKS] = (struct landmark){ .disk = r->disk,
							  .offset = r->offset,
							  .bytes = min_u64(r->bytes, most) };
}

int landmark_read(const struct landmark *m, const struct store_file *disk, uint64_t *digest)
{
	uint8_t buf[16 << 10];
	uint64_t sum = 0;

	for (uint64_t done = 0; done < m->bytes; done += sizeof(buf)) {
		size_t n = (size_t)min_u64(m->bytes - done, sizeof(buf));
		int rc = store_file_read(disk, m->offset + done, buf, n);

		if (rc != 0)
			return rc;
		sum = XXH3_64bits_withSeed(buf, n, sum);
	}
	*digest = sum | 1;
	return 0;
}
