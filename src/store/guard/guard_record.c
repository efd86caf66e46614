/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "guard_record.h"

#include <endian.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#define MAGIC UINT64_C(0x3164726175676d72) /* "rmguard1" */
#define SLOT_BYTES (GUARD_RECORD_BYTES / 2)
#define HEAD_NUMBERS 2u
#define HEAD_BYTES (HEAD_NUMBERS * sizeof(uint64_t))

/* A burst ends with the next guard_check(); a store that has stalled for this long before its
 * write is not believed to have made it. */
#define BURST_MAX_NS (UINT64_C(600) * 1000000000)

_Static_assert(HEAD_BYTES + sizeof(struct guard_record) <= SLOT_BYTES, "a slot");
_Static_assert(HELD_DISKS_MAX * sizeof(struct guard_stamp) <= GUARD_STAMPS_BYTES, "stamps");

static size_t body_bytes(uint64_t disks)
{
	return offsetof(struct guard_record, disk) + disks * sizeof(struct recorded_disk);
}

/* To little-endian, and from it. */
static void swap(uint64_t *v, size_t bytes)
{
	for (size_t i = 0; i < bytes / 8; i++)
		v[i] = htole64(v[i]);
}

static void take_if_newer(uint64_t *slot, struct guard_record *out)
{
	uint64_t *body = slot + HEAD_NUMBERS;
	uint64_t count = le64toh(body[0]), disks = le64toh(body[1]);

	if (le64toh(slot[0]) != MAGIC || disks > HELD_DISKS_MAX || count < out->count ||
	    le64toh(slot[1]) != XXH3_64bits(body, body_bytes(disks)))
		return;
	swap(body, body_bytes(disks));
	memset(out, 0, sizeof(*out));
	memcpy(out, body, body_bytes(disks));
}

int guard_record_load(const struct store_file *f, struct guard_record *out)
{
	uint64_t *slot = malloc(SLOT_BYTES);
	int rc = slot == NULL ? -ENOMEM : store_file_sync(f);

	memset(out, 0, sizeof(*out));
	for (unsigned int i = 0; rc == 0 && i < 2; i++) {
		rc = store_file_read(f, i * SLOT_BYTES, slot, SLOT_BYTES);
		if (rc == 0)
			take_if_newer(slot, out);
	}
	free(slot);
	return rc;
}

int guard_record_save(const struct store_file *f, struct guard_record *r)
{
	size_t bytes = body_bytes(r->disks);
	uint64_t *slot = malloc(HEAD_BYTES + bytes), *body;
	int rc;

	if (slot == NULL)
		return -ENOMEM;
	body = slot + HEAD_NUMBERS;
	memcpy(body, r, bytes);
	body[0] = r->count + 1;
	swap(body, bytes);
	slot[0] = htole64(MAGIC);
	slot[1] = htole64(XXH3_64bits(body, bytes));
	rc = store_file_write(f, (r->count + 1) % 2 * SLOT_BYTES, slot, HEAD_BYTES + bytes);
	if (rc == 0)
		rc = store_file_sync(f);
	if (rc == 0)
		r->count++;
	free(slot);
	return rc;
}

enum guard_evidence guard_times_evidence(const struct recorded_disk *r,
					 const struct guard_stamp *stamp,
					 const struct disk_facts *now, uint64_t boot_id,
					 uint64_t boot_ns, uint64_t now_ns)
{
	/* Enlarging a file sets its mtime. */
	if (!now->file || now->bytes > r->bytes)
		return EVIDENCE_NONE;
	if ((r->flags & RECORDED_AT_REST) != 0) {
		if (now->mtime_ns != r->mtime_ns)
			return EVIDENCE_WRITTEN;
		/* chown(2) sets the ctime; so does a program that writes and resets the mtime. */
		return now->ctime_ns == r->ctime_ns ? EVIDENCE_UNTOUCHED : EVIDENCE_NONE;
	}
	/* Our own mtimes may lie in the future, if the clock was set back. */
	if (!now->prompt || now->mtime_ns == r->mtime_ns)
		return EVIDENCE_NONE;
	/* The host went down, and the newest mtime may be lost.  No store has run since. */
	if (stamp->boot_id != boot_id)
		return now->mtime_ns > boot_ns && now->mtime_ns <= now_ns ? EVIDENCE_WRITTEN :
									    EVIDENCE_NONE;
	if (now->mtime_ns == stamp->mtime_ns)
		return EVIDENCE_NONE;
	if (stamp->writing != 0)
		return now->mtime_ns > stamp->writing + BURST_MAX_NS ? EVIDENCE_WRITTEN :
								       EVIDENCE_NONE;
	/* A file system that was cut off and mounted again has lost its newest times, the ctime
	 * too.  A copy that keeps its source's mtime has a new ctime. */
	return now->ctime_ns > stamp->mtime_ns ? EVIDENCE_WRITTEN : EVIDENCE_NONE;
}
