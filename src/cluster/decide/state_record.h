/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * state_record.h - all that the agent remembers of an instance between calls.
 *
 * Pacemaker knows an instance as stopped, unpromoted or promoted.  The record says where the truth
 * differs from that, in three states that change independently:
 *
 *   promotion			demote leaves the guest running  ┌─────────────┐
 *			      ┌─────────────────────────────────▶│ NOT_DEMOTED │─┐ promote,
 *	  ┌─────────────┐     │	a fenced peer, or a move	 ├─────────────┤ │ stop, or
 *	┌▶│ AS_BELIEVED │─────┼─────────────────────────────────▶│ RESUMED     │─┤ 60 s with no
 *	│ └─────────────┘     │	the witnesses consent		 ├─────────────┤ │ promotion
 *	│		      └─────────────────────────────────▶│ TOOK_OVER   │─┤ planned
 *	│							 └─────────────┘ │
 *	└────────────────────────────────────────────────────────────────────────┘
 *
 *   refusal	NO_REFUSAL ── the action would end the last copy ─▶ DEMOTE_REFUSED, STOP_REFUSED
 *			   ◀─ Pacemaker manages the instance again ─
 *
 *   preserved	NOT_PRESERVED ── stop leaves the copy in memory ─▶ GUEST_PRESERVED, REPLICA_PRESERVED
 *			      ◀─ start, or the VM has run elsewhere ─
 *
 * Times are seconds since boot, so that a clock that is set moves no deadline; 0 is never.
 */
#ifndef REMUS_STATE_RECORD_H
#define REMUS_STATE_RECORD_H

#include "cluster_types.h"

enum promotion { AS_BELIEVED, NOT_DEMOTED, RESUMED, TOOK_OVER };
enum refusal { NO_REFUSAL, DEMOTE_REFUSED, STOP_REFUSED };
enum preserved { NOT_PRESERVED, GUEST_PRESERVED, REPLICA_PRESERVED };

/* The attribute remus-NAME-state. */
enum instance_state {
	INSTANCE_UNKNOWN,
	GUEST_PROTECTED,
	GUEST_WAITING, /* for a backup that it has lost */
	GUEST_SYNCING,
	GUEST_PROTECTION_OFF,
	GUEST_ALONE,
	GUEST_ACTIVE,
	BACKUP_STANDBY,
	BACKUP_STALE,
	BACKUP_SYNCING,
	BACKUP_EMPTY,
	INSTANCE_FAILED,
	/* The cluster is never told these. */
	INSTANCE_GONE,
	INSTANCE_DEMOTED,
	INSTANCE_SILENT,
	INSTANCE_STATES
};

extern const char *const ra_state_name[INSTANCE_STATES];

static inline bool is_guest(enum instance_state state)
{
	return state >= GUEST_PROTECTED && state <= GUEST_ACTIVE;
}

static inline bool is_backup(enum instance_state state)
{
	return state >= BACKUP_STANDBY && state <= BACKUP_EMPTY;
}

/* Nodes of neighbouring versions compete with these numbers. */
enum score {
	SCORE_ONLY_COPY = 3000,
	SCORE_PRIMARY = 2000,
	SCORE_STANDBY = 1000,
	SCORE_OFFER = 900, /* brings an instance to a node that may boot the VM */
	SCORE_BETTER_THERE = 500,
	SCORE_LAST_RESORT = 400,
	SCORE_BOOT_HOLDER = 10,
	SCORE_BOOT_FIRST = 6,
	SCORE_BOOT = 5,
	SCORE_NONE = 0,
	SCORE_NEVER = -1000000,
};

/* The node attributes remus-NAME-TOPIC; agent/pacemaker.c has their names. */
enum topic {
	/* These are told only when they change. */
	TOPIC_WITNESSES,
	TOPIC_UNFIT_KIND,
	TOPIC_UNFIT,
	TOPIC_UNREACHABLE,
	TOPIC_DISKS,
	TOPIC_VERIFIED,
	TOPIC_OPTIONS,
	TOPIC_MET,
	NOTED_TOPICS,
	TOPIC_STATE = NOTED_TOPICS,
	TOPIC_PARAMETERS,
	TOPIC_WAITS,
	TOPIC_FORCED_OFF,
	TOPIC_RETRY,
	TOPIC_OWN_TICKET,
	TOPIC_FOLLOWS,
	TOPIC_START_CHECK,
	/* The rest is about a running guest. */
	TOPIC_UNPROTECTED_SINCE,
	TOPIC_PEER,
	TOPIC_STATS,
	TOPIC_RECOVERIES,
	/* The parameter `attributes` can keep these out of the CIB. */
	TOPIC_UNPROTECTED,
	TOPIC_EPOCH,
	TOPIC_LAG,
	TOPIC_RATIO,
	TOPIC_PAUSE,
	TOPIC_DISKS_DIFFER,
	TOPICS
};

/* What the cluster was told.  Once this is zeroed, all is told again. */
struct told {
	enum instance_state state;
	int score;
	struct claim ticket;
	const char *text[NOTED_TOPICS];
	int64_t unprotected_s, unprotected_date; /* since when */
	int64_t statistics_s, score_checked_s, options_checked_s, leftovers_checked_s;
	bool has_statistics;
	int64_t tried_peer; /* a checksum of the last change of peer that has failed */
};

struct hold {
	enum refusal refusal;
	int64_t refused_s, progress_told_s, linked_s;
	int64_t circumstances; /* a checksum of those under which Pacemaker last decided */
	bool has_preferred;    /* another node for the backup */
	node_set wanted;       /* Pacemaker would promote it, if it had an instance */
};

/* It ends with the instance. */
struct instance_notes {
	bool peer_is_gone; /* the cluster has stopped or fenced it */
	bool ignores_button, reload_waits;
	int64_t handover_s, peer_replaced_s;
	node_set stopping, useless_peer, following_peer;
	int64_t stopping_s, useless_s, following_s;
	int64_t unlinked_s;	/* since when */
	int64_t offer_s;	/* since when a node that may boot the VM asks for an instance */
	int64_t spares_asked_s; /* to check whether an instance would start */
	int64_t judged_s;	/* whether the cluster would fail the guest over */
	bool is_constrained;	/* and its scheduler would not */
};

struct record {
	enum promotion promotion;
	int64_t promotion_s;
	struct hold hold;
	enum preserved preserved;
	const char *preserved_why;

	struct told told;
	struct instance_notes notes;
	int64_t watcher; /* the process that waits for the end of remusd */
	int64_t banned_s;
	int64_t lacks_room_s, sought_room_s; /* when a start was refused for it; room.c */
	bool writes_statistics;		     /* into the CIB, because attrd does not */
	/* Listed failures that end with protection: this node's degraded monitor, of that interval, and
	 * the restarts of unreachable backups. */
	node_set passing;
	int64_t passing_ms;
};

#endif
