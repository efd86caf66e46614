/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * decide_action.h - what start, monitor, promote and notify do, as pure functions of their facts.
 * decide_leave.h is the same for demote and stop.  The files in actions/ carry the result out.
 */
#ifndef REMUS_DECIDE_ACTION_H
#define REMUS_DECIDE_ACTION_H

#include "decide_boot.h"

/* A VM that is getting its protection is not yet a failure. */
#define GRACE_S 20

/* The attribute remus-NAME-state.  "primary " is followed by any other state of remusd, too. */
#define SEEN_PROTECTED "primary protected"
#define SEEN_WAITING "primary waiting"
#define SEEN_SENDING "primary syncing"
#define SEEN_OFF "primary protection-off"
#define SEEN_STANDBY "backup standby"
#define SEEN_STALE "backup stale"
#define SEEN_RECEIVING "backup syncing"
#define SEEN_EMPTY "backup empty"
#define SEEN_FAILED "failed"
/* Only in the notes, or during a refusal. */
#define SEEN_GONE "gone"
#define SEEN_DEMOTED "demoted"
#define SEEN_SILENT "silent"

static inline bool is_primary(const char *seen)
{
	return decide_begins(seen, "primary");
}

static inline bool is_backup(const char *seen)
{
	return decide_begins(seen, "backup");
}

/* The nodes of Pacemaker's transition, as its notifications name them. */
struct transition {
	const char *active, *promoted, *starts, *stops, *promotes, *demotes;
};

/* It demotes or stops the node's instance. */
bool decide_steps_down(const struct transition *plan, const char *node);

/* ---- start, of a valid definition ---- */

struct start_facts {
	bool preserved; /* a guest or checkpoint waits for this start */
	bool spare_nodes;
	const char *unfenced; /* why fencing does not suffice for its shared disks; or NULL */
	const char *driver, *memory; /* the keys */
	uint64_t free_bytes;	     /* in ram_dir */
};

enum start_verdict { START_RUNS, START_UNFENCED, START_NO_ROOM };

enum start_verdict decide_start(const struct start_facts *f);

/* ---- monitor, of a remusd that answers ---- */

struct monitor_facts {
	const char *seen;
	bool probe;
	bool failed, primary;  /* remusd's state and role */
	bool kept;	       /* the guest runs, and Pacemaker is yet to promote it */
	int64_t unprotected_s; /* 0 also if that is not known */
};

enum monitor_verdict {
	MONITOR_FAILED,
	MONITOR_FAILED_PROMOTED,
	MONITOR_AWAITS_PROMOTION,
	MONITOR_UNPROMOTED,
	MONITOR_PROMOTED,
	MONITOR_DEGRADED,
};

enum monitor_verdict decide_monitor(const struct monitor_facts *f);

/* ---- monitor, of the VM's other nodes ---- */

struct spare_facts {
	bool guest, link_up, alone; /* the last: by the ticket */
	bool peer_unfit;
	bool awaits_administrator;
	int64_t useless_s,
		banned_s; /* since SPARE_NOTE of this peer, and the last ban; -1: never */
};

enum spare_step {
	SPARE_FORGET = 1 << 0,	/* the peer does its job */
	SPARE_NOTE = 1 << 1,	/* it has stopped doing so */
	SPARE_RETRY = 1 << 2,	/* the nodes that have refused an instance */
	SPARE_REPLACE = 1 << 3, /* ban the peer, if another node is free */
	SPARE_UNBAN = 1 << 4,	/* otherwise */
};

unsigned int decide_spare(const struct spare_facts *f);

/* ---- promote ---- */

/* decide_boot.h has the last word on the two ways to run the guest. */
enum promotion { PROMOTION_DONE, PROMOTION_RESUMES, PROMOTION_BOOTS, PROMOTION_REFUSED };

/* `reason` is remusd's.  A refusal has its cause in a->why. */
enum promotion decide_promotion(const struct node_facts *f, const char *reason, struct answer *a);

/* ---- notify ---- */

struct notify_facts {
	const char *what; /* such as "pre-start" */
	const char *self, *told_state;
	struct transition plan;
	bool peer_was_stopped; /* a note says so, or that its stop has begun */

	/* From remusd's status; `peer` is NULL until NOTIFY_ASK_REMUSD. */
	const char *peer;
	bool backup, spare_nodes;
};

/* Bits, in the order in which they are carried out. */
enum notify_step {
	NOTIFY_ASK_REMUSD = 1 << 0, /* comes alone: decide again with the status */
	NOTIFY_AWAIT_SCORE = 1 << 1,
	NOTIFY_NOTE_STOPS = 1 << 2,
	NOTIFY_CHECK_SILENCE = 1 << 3,
	NOTIFY_MAKE_WAY = 1 << 4, /* for the node that is promoted */
	NOTIFY_AWAIT_PROBE = 1 << 5,
	NOTIFY_PEER_STOPPED = 1 << 6,
	NOTIFY_PEER_STARTS = 1 << 7,
	NOTIFY_END_MOVE = 1 << 8,
	NOTIFY_FIND_PEER = 1 << 9,
	NOTIFY_PROTECT = 1 << 10,
	NOTIFY_AWAIT_SYNC = 1 << 11,
	NOTIFY_PUBLISH = 1 << 12,
};

unsigned int decide_notify(const struct notify_facts *f);

#endif
