/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "disk_match.h"

#include <string.h>

#include "util.h"

#define BLOCK_BYTES 4096

static bool is_candidate(const struct match_facts *f)
{
	if (f->serial != LIKE_UNKNOWN)
		return f->serial == LIKE_SAME;
	return f->id == LIKE_SAME || f->same_place;
}

static bool is_confirmed(const struct match_facts *f)
{
	if (f->blank || f->same_content)
		return true;
	/* The guest may have overwritten everything; but so may the administrator, for a new purpose. */
	if (f->content_of_other || f->one_serial)
		return false;
	if (f->id != LIKE_UNKNOWN)
		return f->id == LIKE_SAME;
	if (f->age != LIKE_UNKNOWN)
		return f->same_place && f->age == LIKE_SAME;
	return f->same_place && f->serial == LIKE_SAME;
}

enum match disk_match(const struct match_facts *f)
{
	if (f->role != LIKE_UNKNOWN)
		return f->role == LIKE_SAME ? MATCH_PROVEN : MATCH_NONE;
	if (!is_candidate(f))
		return MATCH_NONE;
	return is_confirmed(f) ? MATCH_PROVEN : MATCH_UNPROVEN;
}

/* ---- content ---- */

/* The places at which blkid(8) finds PTUUID or UUID.  It is not run, since a guest writes these bytes.
 * The first row that fits applies: GPT and NTFS have the signature of an MBR too. */
static const struct label {
	const char *magic;
	size_t magic_at, id_at, id_bytes;
} labels[] = {
	{ "EFI PART", 512, 512 + 56, 16 },	    /* GPT */
	{ "EFI PART", 4096, 4096 + 56, 16 },	    /* with sectors of 4 KiB */
	{ "LUKS\xba\xbe", 0, 168, 40 },		    /* versions 1 and 2 */
	{ "LABELONE", 512, 512 + 32, 32 },	    /* LVM */
	{ "XFSB", 0, 32, 16 },			    /* XFS */
	{ "_BHRfS_M", 65536 + 64, 65536 + 32, 16 }, /* Btrfs */
	{ "NTFS    ", 3, 72, 8 },		    /* NTFS */
	{ "SWAPSPACE2", 4086, 1024 + 12, 16 },	    /* Linux swap */
	{ "\x53\xef", 1024 + 56, 1024 + 104, 16 },  /* ext2 to ext4 */
	{ "\x55\xaa", 510, 440, 4 },		    /* MBR */
};

static const struct label *label_of(const uint8_t *head)
{
	for (const struct label *l = labels; l < labels + ARRAY_LEN(labels); l++)
		if (memcmp(head + l->magic_at, l->magic, strlen(l->magic)) == 0 &&
		    !is_all_zero(head + l->id_at, l->id_bytes))
			return l;
	return NULL;
}

bool disk_heads_agree(const uint8_t *a, const uint8_t *b)
{
	const struct label *l = label_of(a);
	size_t used = 0, equal = 0;

	if (l != label_of(b))
		return false;
	if (l != NULL)
		return memcmp(a + l->id_at, b + l->id_at, l->id_bytes) == 0;
	for (size_t at = 0; at < DISK_HEAD_BYTES; at += BLOCK_BYTES) {
		if (is_all_zero(a + at, BLOCK_BYTES) && is_all_zero(b + at, BLOCK_BYTES))
			continue;
		used++;
		equal += memcmp(a + at, b + at, BLOCK_BYTES) == 0;
	}
	return equal * 2 > used;
}

/* ---- size ---- */

static uint64_t little(const uint8_t *at, size_t bytes)
{
	uint64_t n = 0;

	while (bytes-- > 0)
		n = n << 8 | at[bytes];
	return n;
}

/* An entry that is not plainly one, as in the boot code of a file system, spoils the table.  With sectors of
 * 4 KiB the result is too small, which is harmless. */
static uint64_t mbr_needs(const uint8_t *head)
{
	uint64_t sectors = 0;

	for (const uint8_t *e = head + 446; e < head + 510; e += 16) {
		if ((e[0] & 0x7f) != 0)
			return 0;
		if (e[4] != 0 && e[4] != 0xee)
			sectors = max_u64(sectors, little(e + 8, 4) + little(e + 12, 4));
	}
	return sectors * 512;
}

/* GPT's second header is the last sector (UEFI, 5.3); ext4's superblock is in the kernel's documentation. */
uint64_t disk_head_needs(const uint8_t *head)
{
	const struct label *l = label_of(head);

	if (l == NULL || strcmp(l->magic, "\x55\xaa") == 0)
		return memcmp(head + 510, "\x55\xaa", 2) == 0 ? mbr_needs(head) : 0;
	if (strcmp(l->magic, "EFI PART") == 0)
		return (little(head + l->magic_at + 32, 6) + 1) * l->magic_at;
	if (strcmp(l->magic, "\x53\xef") == 0)
		return head[1024 + 24] <= 6 ? little(head + 1024 + 4, 4) << (10 + head[1024 + 24]) :
					      0;
	return 0;
}
