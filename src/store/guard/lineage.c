/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "lineage.h"

#include <endian.h>
#include <errno.h>
#include <string.h>

#define ALL_FLAGS (LINEAGE_UNSHARED | LINEAGE_UNORDERED | LINEAGE_UPGRADED | LINEAGE_PAIRED)
#define TORN 0x100u
#define UNRECOVERED 0x200u

_Static_assert(sizeof(struct lineage) == LINEAGE_NUMBERS * sizeof(uint64_t), "a row of numbers");

const char *disks_condition_to_str(enum disks_condition c)
{
	static const char *const names[] = {
		[DISKS_KNOWN] = "known",     [DISKS_NEW] = "new",	    [DISKS_LOST] = "lost",
		[DISKS_CHANGED] = "changed", [DISKS_REPLACED] = "replaced",
	};

	return names[c];
}

uint32_t disks_unknown(const struct disk_summary *s)
{
	return s->condition == DISKS_NEW ? UINT32_MAX : s->affected;
}

uint32_t disks_blanked(const struct disk_summary *s)
{
	return s->condition >= DISKS_LOST ? s->affected & ~s->content : 0;
}

bool disks_are_blank(const struct disk_summary *s)
{
	return s->content == 0 || disks_blanked(s) != 0;
}

void lineage_found(struct lineage *l, uint64_t origin, uint32_t claims, uint64_t random)
{
	*l = (struct lineage){ .family = random | 1,
			       .count = 1,
			       .id = { random | 1 },
			       .origin = origin,
			       .claims = claims,
			       .flags = LINEAGE_UNSHARED };
}

/* An id that no other node has can stand for any number of departures, so that the ids reach
 * back over many restarts. */
void lineage_advance(struct lineage *l, uint64_t random)
{
	if ((l->flags & LINEAGE_UNSHARED) != 0)
		return;
	if (l->family == 0)
		l->family = random | 1;
	memmove(l->id + 1, l->id, sizeof(l->id) - sizeof(l->id[0]));
	l->id[0] = random | 1;
	l->count++;
	l->flags |= LINEAGE_UNSHARED;
}

bool lineage_includes(const struct lineage *a, const struct lineage *b)
{
	if (a->family == 0 || a->family != b->family || a->count < b->count)
		return false;
	if (a->count - b->count < LINEAGE_IDS)
		return a->id[a->count - b->count] == b->id[0];
	/* Its id has dropped out.  It is older unless it has writes that it never passed on. */
	return (b->flags & LINEAGE_UNSHARED) == 0;
}

/* Across an upgrade there are no common ids, and the ticket has chosen the primary. */
static bool ticket_decides(const struct lineage *source, const struct lineage *target)
{
	if ((source->flags & LINEAGE_UNORDERED) != 0)
		return true;
	if ((source->flags & LINEAGE_UPGRADED) == 0)
		return false;
	return (target->flags & LINEAGE_UNORDERED) != 0 ||
	       ((target->flags & LINEAGE_UPGRADED) != 0 && source->family != target->family);
}

static enum overwrite overwrite_new(const struct lineage *source, const struct disk_summary *target)
{
	if ((target->content & ~source->claims) == 0)
		return OVERWRITE_YES;
	if (source->origin == 0)
		return OVERWRITE_NO;
	if (target->digest == 0)
		return OVERWRITE_UNDECIDED;
	return target->digest == source->origin ? OVERWRITE_YES : OVERWRITE_NO;
}

enum overwrite disks_may_overwrite(const struct disk_summary *source,
				   const struct disk_summary *target)
{
	if (source->condition != DISKS_KNOWN || source->torn)
		return OVERWRITE_NO;
	if (target->content == 0)
		return OVERWRITE_YES;
	if (source->content != 0 && source->lineage.named_ms > target->changed_ms)
		return OVERWRITE_YES;
	switch (target->condition) {
	case DISKS_NEW:
		return overwrite_new(&source->lineage, target);
	case DISKS_KNOWN:
	case DISKS_LOST:
		return lineage_includes(&source->lineage, &target->lineage) ||
				       ticket_decides(&source->lineage, &target->lineage) ?
			       OVERWRITE_YES :
			       OVERWRITE_NO;
	case DISKS_CHANGED:
	case DISKS_REPLACED:
		break;
	}
	return OVERWRITE_NO;
}

/* ---- as bytes ---- */

void disk_summary_put(uint8_t out[DISK_SUMMARY_BYTES], const struct disk_summary *s)
{
	uint64_t v[DISK_SUMMARY_BYTES / 8] = {
		[LINEAGE_NUMBERS] = (uint64_t)s->condition | (s->torn ? TORN : 0) |
				    (s->unrecovered ? UNRECOVERED : 0),
		s->content | (uint64_t)s->affected << 32,
		s->files,
		s->digest,
		s->bytes,
		s->changed_ms,
		s->written_ms,
	};

	memcpy(v, &s->lineage, sizeof(s->lineage));
	for (size_t i = 0; i < DISK_SUMMARY_BYTES / 8; i++)
		v[i] = htole64(v[i]);
	memcpy(out, v, sizeof(v));
}

int disk_summary_get(const uint8_t *data, size_t bytes, struct disk_summary *out)
{
	uint64_t v[DISK_SUMMARY_BYTES / 8], condition;
	const uint64_t *rest = v + LINEAGE_NUMBERS;

	if (bytes != sizeof(v))
		return -EBADMSG;
	memcpy(v, data, sizeof(v));
	for (size_t i = 0; i < DISK_SUMMARY_BYTES / 8; i++)
		v[i] = le64toh(v[i]);
	condition = rest[0] & ~(uint64_t)(TORN | UNRECOVERED);
	if (condition > DISKS_REPLACED || rest[2] > UINT32_MAX)
		return -EBADMSG;
	*out = (struct disk_summary){
		.condition = (enum disks_condition)condition,
		.torn = (rest[0] & TORN) != 0,
		.unrecovered = (rest[0] & UNRECOVERED) != 0,
		.content = (uint32_t)rest[1],
		.affected = (uint32_t)(rest[1] >> 32),
		.files = (uint32_t)rest[2],
		.digest = rest[3],
		.bytes = rest[4],
		.changed_ms = rest[5],
		.written_ms = rest[6],
	};
	memcpy(&out->lineage, v, sizeof(out->lineage));
	return (out->lineage.flags & ~(uint64_t)ALL_FLAGS) != 0 ? -EBADMSG : 0;
}

static const char digits[] = "0123456789abcdef";

void disk_summary_to_hex(char out[DISK_SUMMARY_HEX_BYTES], const struct disk_summary *s)
{
	uint8_t data[DISK_SUMMARY_BYTES];

	disk_summary_put(data, s);
	for (size_t i = 0; i < sizeof(data); i++) {
		*out++ = digits[data[i] >> 4];
		*out++ = digits[data[i] & 15];
	}
	*out = '\0';
}

int disk_summary_from_hex(const char *hex, struct disk_summary *out)
{
	uint8_t data[DISK_SUMMARY_BYTES];

	if (strspn(hex, digits) != 2 * sizeof(data))
		return -EBADMSG;
	for (size_t i = 0; i < sizeof(data); i++)
		data[i] = (uint8_t)((strchr(digits, hex[2 * i]) - digits) << 4 |
				    (strchr(digits, hex[2 * i + 1]) - digits));
	return disk_summary_get(data, sizeof(data), out);
}
