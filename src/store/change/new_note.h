/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * new_note.h - what a store knows of a disk that is being attached (store_new.h): the file NEW_NOTE
 * in its state directory.  Little-endian, in one sector:
 *
 *	magic 8 | state 8 | number 8 | identity 8 | bytes 8 | mtime 8 | XXH3-64 of all before 8
 *
 * A note that is missing, damaged or of another disk says nothing.
 */
#ifndef REMUS_NEW_NOTE_H
#define REMUS_NEW_NOTE_H

#include "disk_file.h"

#define NEW_NOTE "new"
#define NEW_NOTE_BYTES UINT64_C(512)

enum new_state {
	NEW_UNKNOWN = 0,
	NEW_PARTIAL, /* it has part of a copy, and nothing else of value */
	NEW_EQUAL,   /* to the other node's, and unchanged since as far as its size and mtime say */
};

/* The open disk, which is to have this number; `id`: disk_identity.h. */
struct new_subject {
	int fd;
	unsigned int number;
	uint64_t id;
};

/* `note`: the open file, or -1. */
enum new_state new_note_read(int note, const struct new_subject *s);
/* Durably.  0 or -errno. */
int new_note_write(int note, const struct new_subject *s, enum new_state state);

#endif
