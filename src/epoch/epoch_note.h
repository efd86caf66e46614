/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * epoch_note.h - what the keeper (keeper.h) needs beside the memory, to write NAME.kept after a crash.
 * Without a keeper the functions do nothing.
 */
#ifndef REMUS_EPOCH_NOTE_H
#define REMUS_EPOCH_NOTE_H

#include <stdatomic.h>

#include "kept.h"

/* What a memory is in which no guest runs. */
enum epoch_image {
	IMAGE_NOTHING = 0, /* also while an epoch is being copied into it */
	IMAGE_CHECKPOINT,
	IMAGE_RESUMED, /* that of NAME.resumed */
};

/* The members are those of struct kept. */
struct epoch_note {
	_Atomic(enum epoch_image) image;
	_Atomic uint64_t guest_epoch;
	atomic_bool protect;
	uint64_t stream, epoch, chain, disks_epoch, committed_ns;
	size_t state_bytes;
	uint8_t state[];
};

void epoch_note_image(enum epoch_image image);
/* The memory is now whole, and this is the rest of its checkpoint. */
void epoch_note_checkpoint(const struct kept *k, const void *state, size_t bytes);
/* Of the guest that runs here, or is about to. */
void epoch_note_guest(uint64_t epoch, bool protect);

#endif
