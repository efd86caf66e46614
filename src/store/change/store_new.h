/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * store_new.h - a disk that is to be attached, until both nodes have the same content.
 *
 *	offer ─▶ copy ─▶ (the configuration lists it) ─▶ store_join()
 *
 * It is none of the store's disks: no guest, epoch, takeover or resync touches it, so a failure at
 * any point leaves the VM and the source as they were.  The primary sends it by requests
 * (store_peer.h).  Then both nodes read all of it, and note that their digests are equal
 * (new_note.h).  Only a disk with that note joins, also when the next store finds it among its
 * disks.
 *
 * The backup's disk is overwritten only if it is blank, has part of an earlier copy, or an
 * administrator has named the primary as the source (S10).  A shared disk is not copied: the backup
 * has to read a probe (disk_probe.h).
 *
 * Results are 0, or -errno with a line.
 */
#ifndef REMUS_STORE_NEW_H
#define REMUS_STORE_NEW_H

#include "disk_identity.h"
#include "new_note.h"
#include "peer_msg.h"
#include "store.h"

/* The descriptors that come with an offer, since the confined store opens nothing. */
enum new_fd {
	NEW_FD_DISK,
	NEW_FD_NOTE,
	NEW_FD_MAP,	/* not of a shared disk, nor are the following */
	NEW_FD_INOTIFY, /* watches the disk for IN_CLOSE_WRITE */
	NEW_FD_DIRECT,	/* read-only with O_DIRECT; missing where that is refused */
	NEW_FDS,
};

/* The error of a copy begins with this if nothing was written. */
#define NEW_REFUSED "refused: "

#define NEW_PATH_BYTES 256 /* for messages */

struct new_disk {
	unsigned int number;
	struct disk_identity identity;
	uint64_t directory; /* disk_fs_directory() */
	bool stable_discard;
	char path[NEW_PATH_BYTES];
	int fd[NEW_FDS]; /* -1: none */
};

/* Takes the descriptors, also after an error.  NULL: the disk is withdrawn, and its note with it. */
int store_new_offer(struct store *s, const struct new_disk *d, char *err, size_t err_bytes);
/* On the primary.  `named`: its disk is the source, whatever the backup's has. */
int store_new_copy(struct store *s, bool named, char *err, size_t err_bytes);
/* Ends a copy, or the backup's part in one, until the next offer.  Does not block. */
void store_new_cancel(struct store *s);

/* ---- for the files of the store; `changing` is held ---- */

/* Any request but PEER_GROW, which came on this link. */
int store_new_serve(struct store *s, uint64_t link, const struct peer_msg *m, char *err,
		    size_t err_bytes);
/* The disk of this number, if it is equal on both nodes, or shared; else NULL. */
const struct new_disk *store_new_equal(const struct store *s, unsigned int number);
/* Closes its descriptors.  `forget`: the note says nothing any more. */
int store_new_close(struct store *s, bool forget);

#endif
