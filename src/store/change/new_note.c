/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "new_note.h"

#include <endian.h>
#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <xxhash.h>

#define MAGIC UINT64_C(0x313077656e736d72) /* "rmsnew01" */

struct note {
	uint64_t magic, state, number, id, bytes, mtime_ns, sum;
};

static int describe(const struct new_subject *s, enum new_state state, struct note *out)
{
	struct disk_file f = { .fd = s->fd };
	struct stat st;
	int rc = state == NEW_EQUAL ? disk_file_measure(&f) : 0;

	*out = (struct note){ htole64(MAGIC),
			      htole64(state),
			      htole64(s->number),
			      htole64(s->id),
			      htole64(f.bytes),
			      0,
			      0 };
	if (rc == 0 && state == NEW_EQUAL && !f.device) {
		if (fstat(s->fd, &st) != 0)
			return -errno;
		out->mtime_ns = htole64((uint64_t)st.st_mtim.tv_sec * 1000000000u +
					(uint64_t)st.st_mtim.tv_nsec);
	}
	out->sum = htole64(XXH3_64bits(out, offsetof(struct note, sum)));
	return rc;
}

enum new_state new_note_read(int note, const struct new_subject *s)
{
	struct note found, want;

	if (note < 0 || pread(note, &found, sizeof(found), 0) != sizeof(found))
		return NEW_UNKNOWN;
	if (describe(s, NEW_EQUAL, &want) == 0 && memcmp(&found, &want, sizeof(want)) == 0)
		return NEW_EQUAL;
	/* A device without an identity may be another one by now. */
	if (s->id != 0 && describe(s, NEW_PARTIAL, &want) == 0 &&
	    memcmp(&found, &want, sizeof(want)) == 0)
		return NEW_PARTIAL;
	return NEW_UNKNOWN;
}

int new_note_write(int note, const struct new_subject *s, enum new_state state)
{
	struct note n;
	int rc = describe(s, state, &n);

	if (rc != 0)
		return rc;
	errno = EIO; /* of a short write */
	return pwrite(note, &n, sizeof(n), 0) == sizeof(n) && fdatasync(note) == 0 ? 0 : -errno;
}
