/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * alert.h - when the administrator is told of a VM.  Pure.
 *
 * Each remusd decides for itself, so no alert waits for Pacemaker, quorum or fencing.  Only the primary
 * reports a loss of protection, and only the backup a silent primary.  The node that has reported either
 * reports its end.
 */
#ifndef REMUS_ALERT_H
#define REMUS_ALERT_H

#include <stdbool.h>
#include <stdint.h>

#define ALERT_GRACE_MS 20000   /* for a fault that ends by itself */
#define ALERT_REPEAT_MS 600000 /* a guest may be reset every few seconds */

enum alert {
	ALERT_NONE = 0,
	ALERT_FAILOVER,
	ALERT_LOST,
	ALERT_REGAINED,
	ALERT_SILENT,
	ALERT_CONTACT,
	ALERT_FAILED,
	ALERT_PANIC,
	ALERT_WATCHDOG,
	ALERT_REPAIRED,
	ALERT_RISK,
	ALERT_TEST,
	ALERT_UNARCHIVED, /* these two: schedule.h */
	ALERT_ARCHIVED,
	ALERTS
};

const char *alert_to_str(enum alert a); /* the member "event" of a message */

/* What this node sees of the VM. */
enum alert_sight {
	SIGHT_NOTHING = 0, /* no guest is expected, or it has failed */
	SIGHT_PROTECTED,
	SIGHT_SYNCS, /* primary: to a backup that is fit */
	SIGHT_UNPROTECTED,
	SIGHT_OFF,	 /* primary: by the administrator's wish */
	SIGHT_STANDBY,	 /* backup: connected, and could take over */
	SIGHT_CONNECTED, /* backup: could not */
	SIGHT_CUT_OFF,	 /* backup: not connected, with a checkpoint */
	SIGHT_CUT_OFF_EMPTY,
};

/* All zero at first, but for told_lost, which outlasts remusd. */
struct alert_state {
	bool told_lost, told_silent;
	bool was_protected; /* since the guest came here as planned; else it has its first sync */
	bool had_primary, had_checkpoint;
	enum alert_sight fault; /* which has lasted from since_ms on */
	uint64_t since_ms;
	uint64_t quiet_until_ms[ALERTS];
};

/* Once a second. */
enum alert alert_look(struct alert_state *s, enum alert_sight sight, uint64_t now_ms);
/* A failover, a failure, a panic, a watchdog or a repair.  False: it is not to be told. */
bool alert_happens(struct alert_state *s, enum alert what, uint64_t now_ms);
/* The primary has ended the connection on purpose. */
void alert_primary_left(struct alert_state *s);

#endif
