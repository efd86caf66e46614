/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * patience.h - how long output waits for a backup that is connected but sick, when that backup
 * may hold output again, and what ails it.  Pure.
 *
 *	waits --bound exceeded--> the link is dropped --`alone` granted--> backs off --> probes
 *	  ^                              | nobody grants it                                |
 *	  '------------------------------+<----------- a probe is answered in time --------'
 *
 * Ticks are counted, not time: a stall of this host says nothing of the backup.
 */
#ifndef REMUS_PATIENCE_H
#define REMUS_PATIENCE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "conn.h"

#define PATIENCE_TICK_MS 100

/* All zero at first, and for another backup. */
struct patience {
	uint32_t owed_ms;  /* for so long the connected backup has been what output waits for */
	uint32_t calm_ms;  /* since the last trouble, with output held for it */
	uint32_t truce_ms; /* dropping the link has not helped: not again for so long */
	uint32_t backoff_ms;
	unsigned int losses; /* of the link, in quick succession */

	/* For the cause. */
	struct wire_health health;
	struct conn_flow flow;
	unsigned int stuck_ticks, heard_ticks; /* TCP gets nothing through; but receives */
	unsigned int quiet_ticks;	       /* it gets all through, and nothing comes */
	bool loses_large_packets;
};

struct patience_facts {
	bool holds;	/* output waits for acknowledgements */
	bool connected; /* then: */
	bool owes;	/* the next step is the backup's, or the link's */
	struct conn_flow flow;
	uint64_t waited_ms; /* the oldest output has, beyond its interval */
	uint32_t bound_ms;  /* 0: none, or nobody could let the VM run alone */
};

/* True: drop the link. */
bool patience_tick(struct patience *p, const struct patience_facts *f);
/* The same at once, for a guest of which no checkpoint can be made. */
bool patience_exhausted(struct patience *p);
/* The link has broken while output waited for it.  True: it flaps. */
bool patience_lost(struct patience *p);
/* A probe was answered after so long.  False: that is too slow, and backoff_ms is set. */
bool patience_probed(struct patience *p, uint64_t took_ms, uint32_t bound_ms);
/* One line, with the next step.  It stays the same for as long as the cause does. */
void patience_cause(const struct patience *p, const char *backup, char *line, size_t bytes);

#endif
