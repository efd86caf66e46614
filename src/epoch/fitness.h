/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * fitness.h - reasons why a takeover would fail or lose something although epochs are
 * acknowledged (S11).
 *
 *   a check on either node --fitness_set()--> env --FITNESS frame--> the other node
 *                                              '---- fitness_view() ----'
 *
 * A reason changes only what is reported: the primary is `syncing` instead of `protected`, and
 * the status of both nodes has the reason.  Replication, the ticket and the gate are not
 * touched, and the backup keeps its epoch and can be activated (S10).
 */
#ifndef REMUS_FITNESS_H
#define REMUS_FITNESS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "status.h"
#include "wire.h"

struct conn;
struct env;

/* The rows of the table in remus-safety(7).  Of several reasons the first in this order is
 * reported. */
enum fitness_check {
	FITNESS_ACTIVATION = 0, /* driver_ops.unfit, arbiter_ops.unfit */
	FITNESS_HARDWARE,	/* driver_ops.unreplicated */
	FITNESS_TRACKER,	/* it cannot start */
	FITNESS_MEMORY,
	FITNESS_DISKS,
	FITNESS_VERIFY,
	FITNESS_IMAGES,	  /* CDs and read-only disks; the primary compares them */
	FITNESS_SETTINGS, /* the primary compares them too */
	FITNESS_NETWORK,  /* a primary's is reported, but is no obstacle to a takeover */
	FITNESS_FENCING,  /* of shared disks, by the resource agent */
	FITNESS_RESERVE,
	FITNESS_QEMU, /* driver_ops.rehearse, as is the next */
	FITNESS_TRIAL,
	FITNESS_SHARED,
	FITNESS_KEY,
	FITNESS_AUDIT,
	FITNESS_WITNESSES, /* last, for it may leave a switchover possible */
	FITNESS_CHECKS
};

/* "NODE: REASON", or "". */
#define FITNESS_LINE_BYTES (WIRE_NAME_MAX + 2 + WIRE_TEXT_MAX + 1)

/* Of this node; in struct env.  All zero: fit. */
struct fitness {
	char line[FITNESS_CHECKS][FITNESS_LINE_BYTES];
	enum unfit_kind kind[FITNESS_CHECKS];
	uint64_t checked_ms[FITNESS_CHECKS]; /* by now_boot_ms(); 0: never */
};

/* Of one connection.  All zero: there is none. */
struct fitness_link {
	bool overridden; /* the switchover under way is forced */
	bool untried;	 /* the backup's first trial has not passed yet */
	char sent[WIRE_TEXT_MAX + 1];
	char received[FITNESS_LINE_BYTES];
	enum unfit_kind received_kind;
};

/* The verdict of a check on this node: one line with the cause and the next step, cut at
 * WIRE_TEXT_MAX bytes; "": it passes.  It stands, also over a change of role, until the same
 * check sets another.  Changes are logged.  The other node learns of it with the next
 * acknowledgement, or within a second. */
void fitness_set(struct env *env, enum fitness_check check, const char *why);
/* The same, where a failure is not simply UNFIT_FOR_TAKEOVER. */
void fitness_set_as(struct env *env, enum fitness_check check, enum unfit_kind kind,
		    const char *why);
/* The same once a second, for a check that runs beside the loop: its last verdict is `age_ms` old.
 * Past the row's greatest age it is overdue, and fails. */
void fitness_set_aged(struct env *env, enum fitness_check check, const char *why, uint64_t age_ms);
/* Once a second, for a check that calls fitness_set() when it gets an answer. */
void fitness_expire(struct env *env, enum fitness_check check);
/* The rows of this role, by name, for the status.  A new reference, or NULL. */
json_t *fitness_to_json(const struct env *env, enum vm_role role);

/* ---- for the two roles ---- */

/* A connection begins, or has ended. */
void fitness_link_reset(struct fitness_link *l);
/* Sends FITNESS if the peer's knowledge is out of date.  `c` may be NULL.  With a full send queue
 * the next call tries again. */
void fitness_send(const struct env *env, enum vm_role role, struct fitness_link *l, struct conn *c);
/* A FITNESS frame.  0; -EBADMSG: it is malformed, or was not agreed on. */
int fitness_receive(const struct env *env, struct fitness_link *l, const uint8_t *payload,
		    size_t len);
/* The line that withholds "protected", this node's or the peer's; "": there is none. */
const char *fitness_unfit(const struct env *env, enum vm_role role, const struct fitness_link *l);
/* On the backup: a check of its own speaks against a switchover. */
bool fitness_refuses_guest(const struct env *env, const struct fitness_link *l);
/* On the primary: the line that speaks against a switchover; "": there is none.  A guest may leave
 * this node's bad disks or network, and a switchover needs no fencing. */
const char *fitness_obstacle(const struct env *env, const struct fitness_link *l);
/* Completes a status whose state and reason are filled in.  This is the only place that
 * withholds "protected". */
void fitness_view(const struct env *env, enum vm_role role, const struct fitness_link *l,
		  struct vm_status *st);

#endif
