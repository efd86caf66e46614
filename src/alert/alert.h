/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * alert.h - when the administrator is told of a VM.  Pure.
 *
 * Each remusd decides for itself, so no alert waits for Pacemaker, quorum or fencing.  Only the primary
 * reports a loss of protection, and only the backup a silent primary.  The node that has reported either
 * reports its end.
 *
 * remusd cannot tell a drain from a dead host, nor a pulled cable from a dead primary.  In a cluster it
 * therefore has an inquiry made, early and again just before the alert is due.  An excuse postpones both,
 * so the end of planned work gets a full grace time.
 *
 * A VM that runs nowhere may have no remusd.  remus-node reports that, by alert_outage().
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
	ALERT_BOOTED, /* guest_fate.h */
	ALERT_DOWN,   /* these two: alert_outage() */
	ALERT_UP,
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
	enum alert_sight fault; /* its grace time runs from since_ms on */
	uint64_t began_ms;	/* the same, but no excuse moves it */
	uint64_t since_ms;
	bool may_have_excuse;	/* the caller sets it before each look */
	bool has_failed;	/* a failover or a cold boot, and no protection since */
	unsigned int inquiries; /* that have found no excuse, since since_ms */
	uint64_t quiet_until_ms[ALERTS];
};

/* Once a second. */
enum alert alert_look(struct alert_state *s, enum alert_sight sight, uint64_t now_ms);
/* ALERT_LOST or ALERT_SILENT: an inquiry into that is due.  Otherwise ALERT_NONE. */
enum alert alert_inquiry_due(const struct alert_state *s, uint64_t now_ms);
/* Its result; `began_ms` is the state's when it was due.  One that has failed has found no excuse. */
void alert_inquired(struct alert_state *s, uint64_t began_ms, bool is_excused, uint64_t now_ms);
/* A failover, a cold boot, a failure, a panic, a watchdog or a repair.  False: it is not to be told. */
bool alert_happens(struct alert_state *s, enum alert what, uint64_t now_ms);
/* The primary has ended the connection on purpose. */
void alert_primary_left(struct alert_state *s);

/* ---- a VM that does not serve ---- */

constexpr uint64_t OUTAGE_GRACE_MS = 60'000;
constexpr uint64_t OUTAGE_START_MS = 300'000; /* Pacemaker may have many guests to start */

enum outage {
	OUTAGE_NONE,	/* the guest serves */
	OUTAGE_PLANNED, /* it is meant to be off, or another node can judge that better */
	OUTAGE_STARTS,	/* nothing is known to be wrong */
	OUTAGE_FAULT,
};

struct outage_facts {
	enum outage outage;
	uint64_t lasted_ms; /* as OUTAGE_STARTS or OUTAGE_FAULT */
	bool told_here, told_elsewhere;
	bool other_is_first; /* a node that is listed before this one counts the time too */
};

/* ALERT_DOWN, ALERT_UP or ALERT_NONE. */
[[nodiscard]] enum alert alert_outage(const struct outage_facts *f);

#endif
