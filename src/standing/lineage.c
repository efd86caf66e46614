/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "lineage.h"

#include <endian.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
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

/* An id that no other node has is replaced, so that the ids reach back over many restarts.  It must
 * not stay: these disks may come from a snapshot, after which it was passed on. */
void lineage_advance(struct lineage *l, uint64_t random)
{
	if ((l->flags & LINEAGE_UNSHARED) != 0) {
		l->id[0] = random | 1;
		return;
	}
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

bool disks_lost_writes(const struct disk_summary *s)
{
	return s->progress.lost != 0 && s->progress.lost == s->lineage.count &&
	       s->progress.line.family == s->lineage.family;
}

/* Torn disks have given up what their progress stands for. */
bool disks_went_back(const struct disk_summary *s, const struct disk_summary *other)
{
	if (!lineage_includes(&s->lineage, &other->lineage) || other->torn)
		return false;
	if (disks_lost_writes(s))
		return true;
	return s->has_progress && other->has_progress &&
	       other->progress.line.family == other->lineage.family &&
	       progress_is_behind(&s->progress, &other->progress);
}

/* Only a guest's last epoch gives both nodes an id that their last copy did not have. */
bool disks_may_lack_writes(const struct disk_summary *s, const struct disk_summary *other)
{
	return other->lineage.family != 0 &&
	       (!lineage_includes(&s->lineage, &other->lineage) || disks_went_back(s, other));
}

bool disks_are_ancestor(const struct disk_summary *s, const struct disk_summary *other)
{
	return lineage_includes(&other->lineage, &s->lineage) &&
	       !lineage_includes(&s->lineage, &other->lineage);
}

bool disks_ended_in_pair(const struct disk_summary *s)
{
	return s->has_progress && s->progress.line.family == s->lineage.family &&
	       s->progress.line.count + 1 == s->lineage.count &&
	       (s->lineage.flags & LINEAGE_UNSHARED) == 0;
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

/* Up to version 0.5.0 a first boot has recorded claims without an administrator's order. */
static enum overwrite overwrite_new(const struct lineage *source, const struct disk_summary *target)
{
	if (source->named_ms != 0 && (target->content & ~source->claims) == 0)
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
		if (disks_went_back(source, target))
			return OVERWRITE_NO;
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

const char *lineage_note(const struct lineage *l, char text[LINEAGE_NOTE_BYTES])
{
	snprintf(text, LINEAGE_NOTE_BYTES, "%016" PRIx64 " %" PRIu64 "\n", l->id[0], l->named_ms);
	return text;
}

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

size_t disk_summary_put_all(uint8_t out[DISK_SUMMARY_BYTES_MAX], const struct disk_summary *s)
{
	disk_summary_put(out, s);
	if (!s->has_progress)
		return DISK_SUMMARY_BYTES;
	progress_put(out + DISK_SUMMARY_BYTES, &s->progress);
	return DISK_SUMMARY_BYTES_MAX;
}

int disk_summary_get(const uint8_t *data, size_t bytes, struct disk_summary *out)
{
	uint64_t v[DISK_SUMMARY_BYTES / 8], condition;
	const uint64_t *rest = v + LINEAGE_NUMBERS;

	if (bytes != DISK_SUMMARY_BYTES && bytes != DISK_SUMMARY_BYTES_MAX)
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
		.has_progress = bytes == DISK_SUMMARY_BYTES_MAX,
	};
	if (out->has_progress)
		out->progress = progress_get(data + DISK_SUMMARY_BYTES);
	memcpy(&out->lineage, v, sizeof(out->lineage));
	return (out->lineage.flags & ~(uint64_t)ALL_FLAGS) != 0 ? -EBADMSG : 0;
}

static const char digits[] = "0123456789abcdef";

void disk_summary_to_hex(char out[DISK_SUMMARY_HEX_BYTES], const struct disk_summary *s)
{
	uint8_t data[DISK_SUMMARY_BYTES_MAX];
	size_t bytes = disk_summary_put_all(data, s);

	for (size_t i = 0; i < bytes; i++) {
		if (i == DISK_SUMMARY_BYTES)
			*out++ = ',';
		*out++ = digits[data[i] >> 4];
		*out++ = digits[data[i] & 15];
	}
	*out = '\0';
}

static bool from_hex(const char *hex, uint8_t *data, size_t bytes)
{
	if (strspn(hex, digits) != 2 * bytes)
		return false;
	for (size_t i = 0; i < bytes; i++)
		data[i] = (uint8_t)((strchr(digits, hex[2 * i]) - digits) << 4 |
				    (strchr(digits, hex[2 * i + 1]) - digits));
	return true;
}

int disk_summary_from_hex(const char *hex, struct disk_summary *out)
{
	uint8_t data[DISK_SUMMARY_BYTES_MAX];

	if (!from_hex(hex, data, DISK_SUMMARY_BYTES))
		return -EBADMSG;
	hex += 2 * DISK_SUMMARY_BYTES;
	if (*hex != ',')
		return disk_summary_get(data, DISK_SUMMARY_BYTES, out);
	if (!from_hex(hex + 1, data + DISK_SUMMARY_BYTES, PROGRESS_BYTES))
		return -EBADMSG;
	return disk_summary_get(data, sizeof(data), out);
}
