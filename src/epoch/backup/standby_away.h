/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * standby_away.h - does this backup know that it has been away? (S3)
 *
 * A primary that loses its backup may be told, truthfully, to run alone.  The backup's ticket does
 * not show that until the two connect again.  The backup cannot tell a dead primary from a broken
 * network, but it can tell when the gap was its own:
 *
 *	its remusd has restarted, with a preserved checkpoint
 *	its remusd or host was frozen or suspended for longer than link_timeout
 *	its own interface was down, or had no carrier
 *	it has ended or refused the connection of a live primary
 *
 * The next accepted connection brings the primary's ticket, and ends the doubt.
 */
#ifndef REMUS_STANDBY_AWAY_H
#define REMUS_STANDBY_AWAY_H

#include <stdbool.h>
#include <stdint.h>

struct standby;

enum away { AWAY_RESTARTED = 0, AWAY_NO, AWAY_FROZEN, AWAY_UNPLUGGED, AWAY_HUNG_UP };

/* All zero: no primary has connected to this remusd. */
struct standby_away {
	enum away cause;
	uint64_t epoch;		   /* committed when the cause was noticed */
	uint64_t boot_ms, real_ms; /* of the last check */
	bool had_carrier;	   /* when the connection was accepted */
	bool overslept;		   /* this connection has, and that is noted */
};

/* The cause, to follow "this node has been away: "; "" if there is none, or no checkpoint. */
const char *standby_away(struct standby *s);

/* ---- for the parts of standby.c ---- */

/* At least once a second, and before s->conn goes. */
void standby_away_check(struct standby *s);
void standby_away_note(struct standby *s, enum away cause);
/* s->conn is new. */
void standby_away_reset(struct standby *s);

#endif
