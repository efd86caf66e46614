/* SPDX-License-Identifier: GPL-2.0-or-later */
/* medium.h - what a disk must hold, by blocks.  All sectors of a block are equal. */
#ifndef REMUS_MEDIUM_H
#define REMUS_MEDIUM_H

#include "bare.h"

#define BLOCK_BYTES 4096
#define BLOCK_SECTORS 8
#define BLOCKS 16 /* so few that each is read soon; the rest of the disk is for long commands */
#define QUEUED 4  /* commands at once */
#define RANGES 16 /* of a TRIM or an UNMAP */
#define CD_SECTOR_BYTES 2048

enum { STAMP_UNKNOWN, STAMP_ZEROES };

struct medium {
	uint32_t stamp[BLOCKS];
};

struct block {
	uint32_t word[BLOCK_BYTES / 4];
};

/* The same for the same disk, from round to round. */
struct medium *medium_of(uint32_t device, uint32_t unit);
/* Gives `b` the new content of block `n`, which the caller writes. */
void medium_renew(struct medium *m, uint32_t n, struct block *b);
/* Both spoil `b`, so that a read that does nothing fails next time. */
void medium_check(const struct medium *m, uint32_t n, struct block *b);
void medium_check_image(uint32_t n, struct block *b);

#endif
