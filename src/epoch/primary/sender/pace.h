/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * pace.h - how far the primary may be ahead of what the backup has taken in.
 *
 * Pages that pack well take the backup longer than the link: a megabyte of frames
 * may be gigabytes of memory to write.  What is sent behind it waits meanwhile: heartbeats and
 * acknowledgements too.  So the primary counts page records, not bytes, and waits
 * for PROGRESS or ACK as soon as too many are under way.
 *
 * Pure: no clock, no socket.
 */
#ifndef REMUS_PACE_H
#define REMUS_PACE_H

#include <stdbool.h>
#include <stdint.h>

#include "handshake.h"
#include "inflight.h"

/* Where the backup tells often so many more may be under way: the link does not
 * stand still until the next word comes. */
#define PACE_AHEAD_RECORDS 2048u

struct pace {
	uint64_t max;	/* records under way, before more are sent */
	uint64_t sent, taken;
	uint64_t begun;	/* sent before the oldest epoch without ACK */
	struct {
		uint64_t epoch, end; /* and `sent` at its END */
	} ended[INFLIGHT_MAX];
	unsigned int n;
};

/* A new connection; the backup tells as often as that. */
void pace_start(struct pace *p);
/* After pace_start(): the link has this round trip.  A record more may be under way for each
 * microsecond, which is about as many as a backup can take in; at most PACE_LONG_RECORDS. */
#define PACE_LONG_RECORDS 32768u
void pace_widen(struct pace *p, uint32_t rtt_us);
/* May more records be sent?  If not, one of pace_told() and pace_acked() will make
 * it so. */
bool pace_may_send(const struct pace *p);
/* The records under way that neither the distance nor rare PROGRESS explains. */
uint64_t pace_backlog(const struct pace *p);
void pace_sent(struct pace *p, uint64_t records);
void pace_ended(struct pace *p, uint64_t epoch);
/* PROGRESS: records of the oldest epoch without ACK.  What cannot be is ignored. */
void pace_told(struct pace *p, uint64_t records);
void pace_acked(struct pace *p, uint64_t epoch);

#endif
