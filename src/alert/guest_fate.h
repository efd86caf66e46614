/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * guest_fate.h - was the last guest shut down, or was it lost?  Only a boot after a loss is news.
 *
 * A host that loses its power records nothing.  So while a guest runs, both of its nodes have a note on
 * their disks with the cause that a boot would have, and a shutdown removes the note.
 */
#ifndef REMUS_GUEST_FATE_H
#define REMUS_GUEST_FATE_H

#include <stddef.h>

/* ---- pure ---- */

enum guest_fate {
	FATE_ENDED = 0, /* it was shut down, has never run, or is other nodes' business */
	FATE_HERE,
	FATE_AT_PEER,
	FATE_HANDED_OVER, /* and the two nodes have not met since */
	FATE_LOST,
	FATE_OUTDATED, /* it has gone on at the peer, which has the note */
};

enum fate_event {
	FATE_SEES_GUEST,   /* it runs here */
	FATE_SEES_PRIMARY, /* this node is a backup, and connected */
	FATE_SEES_NOBODY,  /* it is a backup, and not connected */
	FATE_SEES_TICKET,  /* the same, and the witnesses have let the peer go on alone */
	FATE_SEES_FAILURE,
	FATE_SEES_HANDOVER, /* the primary has left, and its guest is to resume here */
	FATE_SEES_SHUTDOWN, /* on either node */
	FATE_SEES_EXIT,	    /* of remusd, in good order, without a preserved guest */
};

[[nodiscard]] enum guest_fate guest_fate_after(enum guest_fate now, enum fate_event e);

/* ---- the note, STATE_DIR/VM.alerted.guest; these block ---- */

constexpr size_t FATE_CAUSE_BYTES = 320;

/* False: there is none, and `cause` is "". */
bool guest_note_read(const char *state_dir, const char *vm, char cause[FATE_CAUSE_BYTES]);
/* "" removes it.  0, or -errno with a line. */
[[nodiscard]] int guest_note_write(const char *state_dir, const char *vm, const char *cause,
				   char *err, size_t err_bytes);

#endif
