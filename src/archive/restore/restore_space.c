/* SPDX-License-Identifier: GPL-2.0-or-later */
/* restore_space.c - will the images fit where the disks are?  See restore.h. */
#include <libgen.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/vfs.h>

#include "restore.h"
#include "util.h"

#define PIECE_BYTES IMAGE_ALIGN /* a restore writes none that is all zeroes */

struct place {
	bool is_known; /* its free space tells what fits: it does not compress, or share blocks by itself */
	dev_t device;
	uint64_t free_bytes, own_bytes;
};

static struct place place_of(const char *path)
{
	struct place p = { 0 };
	char dir[PATH_MAX];
	struct statfs fs;
	struct stat st;
	const bool exists = stat(path, &st) == 0;

	snprintf(dir, sizeof(dir), "%s", path);
	if (exists)
		p.own_bytes = (uint64_t)st.st_blocks * 512;
	else
		path = dirname(dir);
	if (exists ? !S_ISREG(st.st_mode) : stat(path, &st) < 0)
		return p;
	if (statfs(path, &fs) < 0 || fs.f_blocks == 0)
		return p;
	p.is_known = fs.f_type == EXT4_SUPER_MAGIC || fs.f_type == XFS_SUPER_MAGIC ||
		     fs.f_type == TMPFS_MAGIC;
	p.device = st.st_dev;
	p.free_bytes = (uint64_t)fs.f_bfree * (uint64_t)fs.f_bsize; /* root may use the reserve */
	return p;
}

static int count_data(
	void *ctx, __attribute__((unused)) uint64_t at, const uint8_t *data, size_t bytes,
	__attribute__((unused)) char *err, /* NOLINT(readability-non-const-parameter) */
	__attribute__((unused)) size_t err_bytes)
{
	for (size_t i = 0; i < bytes; i += PIECE_BYTES)
		*(uint64_t *)ctx += is_all_zero(data + i, PIECE_BYTES) ? 0 : PIECE_BYTES;
	return 0;
}

/* Adds to *bytes.  Unless it is `exact`, it reads nothing, and may add too much. */
static int add_need(struct restore *r, const struct image *i, bool exact, uint64_t *bytes)
{
	struct image_reader from = { .name = i->path };
	int rc = image_open_file(&from, i->fd, ERR(r));

	if (rc == 0 && exact)
		rc = image_walk(&from, "measuring", count_data, bytes, ERR(r));
	for (uint64_t begin, end = 0; rc == 0 && !exact && end < from.bytes;)
		if ((rc = image_find_data(&from, end, &begin, &end, ERR(r))) == 0)
			*bytes += end - begin;
	image_close(&from);
	return rc;
}

/* Of all disks in that file system. */
static int sum_up(struct restore *r, const struct images *v, dev_t device, bool exact,
		  uint64_t *need, uint64_t *own)
{
	int rc = 0;

	*need = *own = 0;
	for (const struct image *i = v->of; rc == 0 && i < v->of + v->n; i++) {
		const struct place p = place_of(i->disk->path[r->cfg->self]);

		if (!p.is_known || p.device != device)
			continue;
		*own += p.own_bytes;
		rc = add_need(r, i, exact, need);
	}
	return rc;
}

int restore_check_space(struct restore *r, const struct images *v, bool *is_tight)
{
	for (const struct image *i = v->of; i < v->of + v->n; i++) {
		const char *path = i->disk->path[r->cfg->self];
		const struct place p = place_of(path);
		char needed[32], there[32];
		uint64_t need = 0, own = 0;
		int rc = p.is_known ? sum_up(r, v, p.device, false, &need, &own) : 0;

		if (rc == 0 && need > p.free_bytes + own)
			rc = sum_up(r, v, p.device, true, &need, &own);
		if (rc < 0)
			return rc;
		if (need > p.free_bytes + own)
			return set_err(
				ERR(r), -ENOSPC,
				"the data need %s in the file system of %s, and have %s there: make "
				"space first",
				show_bytes((double)need, needed, sizeof(needed)), path,
				show_bytes((double)(p.free_bytes + own), there, sizeof(there)));
		*is_tight |= need > p.free_bytes;
	}
	return 0;
}
