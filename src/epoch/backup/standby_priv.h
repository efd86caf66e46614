/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * standby_priv.h - what the parts of standby.c share; nobody else includes it.
 *
 *   standby.c       the engine is fed, and does what it says
 *   standby_audit.c the memory audit
 *   standby_away.c  whether the primary may have continued alone
 *   standby_disks.c the guest's disks
 *   standby_blocks.c pages that are read from them
 *   standby_last.c  the writes of a guest that has ended
 *   standby_link.c  who connects, and the handshake
 *   standby_resync.c what is here already
 */
#ifndef REMUS_STANDBY_PRIV_H
#define REMUS_STANDBY_PRIV_H

#include "commit.h"
#include "conn.h"
#include "page_view.h"
#include "peer_version.h"
#include "receiver.h"
#include "resting_timer.h"
#include "standby.h"
#include "standby_away.h"

/* Page records between two turns of the loop, but for those of a single frame; and
 * pages that END brings into the image. */
#define STANDBY_WORK_RECORDS 256u
#define STANDBY_APPLY_PAGES 1024u
/* So many of them before the ACK: fewer are not worth another turn. */
#define STANDBY_APPLY_AT_ONCE 64u

struct standby_last {
	struct standby *standby; /* NULL: no LAST has come on this connection */
	struct wire_last message;
};

struct standby_proof {
	struct loop_timer trial, load;
	uint64_t epoch, asked_ns; /* of the handover */
	bool has_loaded; /* an emulator may have written to the memory, so no delta fits (S5) */
};

struct standby_health {
	struct wire_health message;
	uint64_t looked_ns, waited_ns, swapped; /* the counters, a second ago */
};

struct standby {
	struct env *env;
	const struct standby_events *events;
	void *ctx;
	struct conn_listener *listener;
	struct conn *conn; /* the primary's, HELLO agreed; else NULL */
	uint64_t parted_ms;
	struct standby_away away;
	bool left;	/* and has */
	uint32_t capabilities; /* of the newest HELLO that was acceptable */
	struct fitness_link fitness;
	struct standby_health health;
	struct standby_proof proof;
	struct peer_version peer_version;
	struct conn *noting; /* HELLO held back until the ticket is stored */
	bool note_under_way;
	struct ticket noted; /* the last that the arbiter was asked to store */
	struct commit engine;
	/* The committed epoch's pages are still coming into the image: that is
	 * completed before anything else happens. */
	bool ends;
	bool end_again; /* the same frame comes once more */
	struct receiver *receiver; /* NULL unless the driver is STANDBY */
	bool has_memory;	   /* the driver's is not blank */
	struct page_view resync_view; /* of it, from a connection's first RESYNC on */
	bool resync_unreadable;	   /* and that is logged */
	struct disk_link *disks; /* as long as conn; NULL: there are none */
	uint64_t disks_taken;	 /* the newest epoch of which the store has all */
	bool disks_idle;	 /* in the open epoch */
	uint64_t blocks_asked;	 /* BLOCKS that the store has not answered */
	/* Of shared disks, only the store's memory has the committed epoch's writes. */
	bool disks_copied; /* but these may be in a file too, for the next store */
	bool disks_lost;   /* they are gone, so the guest cannot resume from this epoch */
	struct standby_last last;
	struct loop_timer load; /* LOADING: the disks are asked again */
	struct wire_ticket told;
	uint64_t told_progress;
	uint64_t work; /* page records since the loop was let turn */
	uint64_t committed_ns;
	uint64_t resyncs;
};

static inline const char *standby_vm_name(const struct standby *s)
{
	return s->env->cfg->name;
}

/* ---- standby.c ---- */

void standby_feed(struct standby *s, enum commit_event_type type, bool good);
/* To the primary, if there is one.  Without room for the frame the connection ends. */
void standby_send_frame(struct standby *s, const uint8_t *frame, size_t bytes);
void standby_drop_link(struct standby *s, const char *why);
void standby_tell_progress(struct standby *s);
/* The waiting emulator has begun to load the checkpoint. */
void standby_note_load(struct standby *s);
void standby_take_handover(struct standby *s, uint64_t epoch);
/* No epoch is open.  The connection stays. */
void standby_discard_checkpoint(struct standby *s, const struct discard_permit *permit);
/* A frame of the connection whose HELLO was agreed to. */
void standby_got_frame(struct standby *s, unsigned int type,
		       const uint8_t *payload, size_t len);


/* ---- standby_audit.c ---- */

void standby_got_audit(struct standby *s, const uint8_t *payload, size_t len);
/* It lies inside the guest's memory. */
bool standby_has_slice(const struct standby *s, const struct wire_audit_slice *slice);

/* ---- standby_proof.c ---- */

/* Before each TICKET_ACK. */
void standby_proof_trial(struct standby *s);
/* -> standby_take_handover(), unless the connection ends first. */
void standby_proof_handover(struct standby *s, uint64_t epoch);
void standby_proof_parted(struct standby *s);

/* ---- standby_resync.c ---- */

void standby_got_resync(struct standby *s, const uint8_t *payload, size_t len);

/* ---- standby_disks.c ---- */

/* The connection s->conn is agreed on. */
void standby_disks_connect(struct standby *s);
void standby_disks_disconnect(struct standby *s);
/* Refuses the primary, for a fault of the disks. */
void standby_disks_fail(struct standby *s, const char *why);
/* s->conn has room again. */
void standby_disks_commit(struct standby *s);
void standby_disks_room(struct standby *s);
/* A DISK_... frame; it may come again.  False: there are no disks. */
bool standby_disks_got(struct standby *s, unsigned int type, const uint8_t *payload,
		       size_t len);
/* True: the store has not taken all of the epoch, and this frame comes again. */
bool standby_disks_wait(struct standby *s, uint64_t epoch);
/* -> standby_start_guest() */
void standby_disks_load(struct standby *s);

/* ---- standby_blocks.c ---- */

void standby_got_blocks(struct standby *s, const uint8_t *payload, size_t len);
/* True: this frame comes again when the store has answered. */
bool standby_blocks_wait(struct standby *s, unsigned int type);
/* The store's next frame is a FILLED.  May end the connection. */
void standby_blocks_filled(struct standby *s);
/* A BLOCKS_READ has gone to the primary. */
void standby_blocks_answered(struct standby *s);

/* ---- standby_last.c ---- */

/* True: the frame is LAST, or one that follows it and has been dealt with. */
bool standby_last_frame(struct standby *s, unsigned int type, const uint8_t *payload, size_t len);
#define STANDBY_DISKS_LOST \
	"the disk store has died with this checkpoint's writes to the shared disks"
/* s->disks_taken has grown. */
void standby_last_taken(struct standby *s);
/* s->conn is no more. */
void standby_last_forget(struct standby *s);

/* ---- standby_link.c ---- */

extern const struct conn_ops standby_conn_ops;
void standby_close_conn(struct standby *s);
/* s->conn is no more. */
void standby_part(struct standby *s);
/* REFUSE, and a line in the log. */
void standby_refuse_conn(struct standby *s, struct conn *c, unsigned int code,
			 const char *text);
/* The arbiter did not store what the primary of `c` told: refused, closed. */
void standby_refuse_told(struct standby *s, struct conn *c, int rc,
			 const char *why);

/* ---- standby_health.c ---- */

void standby_got_probe(struct standby *s);

#endif
