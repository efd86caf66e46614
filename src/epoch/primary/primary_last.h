/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * primary_last.h - the guest has ended for good: its last writes go to the backup.
 *
 *	LAST ─▶ the store's frames, up to the DISK_END of that epoch ─▶	◀─ LAST_ACK
 *
 * The guest's memory is gone, so the engine (epoch.h) has no part in this.  For the engine the link
 * is down, while the connection and the store's link stay.
 */
#ifndef REMUS_PRIMARY_LAST_H
#define REMUS_PRIMARY_LAST_H

#include <stdint.h>

struct primary;

enum last_delivery {
	LAST_UNSENT = 0,  /* the backup cannot have the epoch */
	LAST_SENDING,	  /* it has only a part so far */
	LAST_SENT,	  /* LAST_ACK is awaited */
	LAST_UNCONFIRMED, /* the connection ended instead */
	LAST_ACKED,
};

/* In place of primary_guest_gone(), which may follow at any time and ends the connection.  The
 * caller has the store seal primary_epoch().  `ended` is called when the delivery has its result,
 * possibly from inside another call, and must not call back.  Returns NULL, or why this backup
 * cannot take the epoch; then primary_guest_gone() was called. */
const char *primary_last_begin(struct primary *p, uint64_t id, void (*ended)(void *ctx), void *ctx);

enum last_delivery primary_last_delivery(const struct primary *p);
/* Grows while the delivery makes progress. */
uint64_t primary_last_bytes(const struct primary *p);

#endif
