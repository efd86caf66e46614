/* SPDX-License-Identifier: GPL-2.0-or-later */
/* epoch_note.c - see epoch_note.h. */
#include "epoch_note.h"

#include <string.h>

#include "keeper.h"
#include "wire.h"

_Static_assert(sizeof(struct epoch_note) + WIRE_DEVICE_STATE_MAX <= NOTE_EPOCH_BYTES,
	       "the note is too small");

void epoch_note_image(enum epoch_image image)
{
	struct epoch_note *note = keeper_note(NOTE_EPOCH);

	if (note != NULL)
		note->image = image;
}

void epoch_note_checkpoint(const struct kept *k, const void *state, size_t bytes)
{
	struct epoch_note *note = keeper_note(NOTE_EPOCH);

	epoch_note_image(IMAGE_NOTHING);
	if (note == NULL || bytes == 0 || bytes > WIRE_DEVICE_STATE_MAX)
		return;
	note->stream = k->stream;
	note->epoch = k->epoch;
	note->chain = k->chain;
	note->disks_epoch = k->disks_epoch;
	note->committed_ns = k->committed_ns;
	note->state_bytes = bytes;
	memcpy(note->state, state, bytes);
	note->image = IMAGE_CHECKPOINT;
}

void epoch_note_guest(uint64_t epoch, bool protect)
{
	struct epoch_note *note = keeper_note(NOTE_EPOCH);

	if (note == NULL)
		return;
	note->guest_epoch = epoch;
	note->protect = protect;
}
