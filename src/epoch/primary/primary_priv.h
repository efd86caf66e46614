/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * primary_priv.h - what the parts of primary.c share; nobody else includes it.
 *
 *   primary.c           the engine is fed, the pause, the actions
 *   primary_tick.c      when the next pause begins
 *   primary_send.c      an epoch is sent, and acknowledged
 *   primary_precopy.c   pages are sent before the pause, and the guest is slowed
 *   primary_link.c      the connection
 *   primary_disks.c     the guest's disks
 *   primary_audit.c     the memory audit
 *   primary_resync.c    what a returning backup has already
 *   primary_memory.c    its allocations, which may fail
 *   primary_queue.c     when an initial sync has its turn
 *   primary_health.c    a backup that is too slow
 *   primary_ticket.c    the ticket
 *   primary_handover.c  the guest is handed over
 *   primary_last.c      the guest has ended, and its last writes are sent
 *   primary_status.c    what is told of it
 */
#ifndef REMUS_PRIMARY_PRIV_H
#define REMUS_PRIMARY_PRIV_H

#include "audit.h"
#include "cadence.h"
#include "capture.h"
#include "copy_queue.h"
#include "disk_packing.h"
#include "epoch.h"
#include "inflight.h"
#include "page_view.h"
#include "patience.h"
#include "peer_version.h"
#include "precopy.h"
#include "primary.h"
#include "primary_last.h"
#include "resting_timer.h"
#include "sender.h"
#include "slowdown.h"
#include "uplink.h"
#include "when.h"

#define EVENTS_MAX 32

struct primary_disks {
	struct disk_link *link; /* as long as the uplink's connection; NULL: none */
	bool planned;		/* the store has judged what the backup has, */
	bool direct;		/* and copies over it, */
	bool copying;		/* just now */
	uint64_t base;		/* epoch of memory that the backup has */
	bool reopen;		/* the gate was closed for a pause, or stayed so */
	uint64_t held_ns;	/* since then, by a pause that was put off; 0: not so */
	bool sealing;		/* the guest waits for the store */
	uint64_t sealed;	/* the last epoch of this connection that the store has got */
	uint64_t closed_waited; /* requests that had waited when the last epoch was closed */
	bool valve_open;
	unsigned int blame[4]; /* primary_disks_sample(), as the next four */
	uint64_t reads_waited, writes_waited, waited_ns;
	struct disk_packing packing;
	struct loop_timer valve; /* opens it */
	struct epoch_event captured; /* and for that the engine */
	uint64_t safe;		/* the newest epoch that outlives this host's loss
				   of power */
	uint64_t ack;		/* the newest acknowledged on this connection */
	uint64_t told;		/* the newest that was both */
	char why[STORE_FRAME_TEXT_MAX + 16]; /* it ended the last connection */
};

struct primary_last {
	enum last_delivery delivery;
	struct wire_last message;
	bool announced; /* that is queued */
	uint64_t bytes;
	void (*ended)(void *ctx);
	void *ctx;
};

struct primary_audit {
	struct audit state;
	struct page_view view; /* open while the audit runs */
	struct loop_timer timer;
	bool unreadable;      /* the last slice was */
	uint64_t due_ns;      /* of the next slice */
	uint64_t began_ns;    /* on this connection */
	uint64_t passed_ns;   /* when the last pass ended, or the first one began */
	uint64_t mismatches;
	uint64_t alarm_ns;    /* of the last one, */
	bool repeats;	      /* which came before a whole pass had followed the one before it */
	bool resending;	      /* no ACK since then */
	uint64_t doubt_until; /* not "protected" before so many slices are settled */
	char alarm[512];
};

struct primary_resync {
	bool wanted;	       /* before the next live pass */
	struct page_view view; /* open while it is under way */
	uint64_t seed, began_ns;
	gfn_t asked, answered; /* the pages below these */
};

struct primary_turn {
	struct copy_queue queue;
	struct loop_timer timer;
	bool is_broken;	   /* the queue has failed */
	uint64_t progress; /* at the last poll */
	char why[256];	   /* it waits; "": it does not */
};

struct primary_health {
	char stuck[128];      /* why no checkpoint can be made, until one is */
	bool save_has_failed; /* in the last pause */
	struct patience patience;
	struct loop_timer timer;
	bool may_leave;
	uint64_t connected_ns; /* when it last was */
	uint64_t free_ns; /* when output last waited for no backup; 0: nobody has looked */
	char why[200];	  /* what ails the backup; "": nothing */
	/* Of this connection: */
	bool admitted;
	void (*then)(struct primary *p); /* waits for a probe; NULL: nothing does */
	uint64_t due_ns, probed_ns;	 /* the latter is 0 unless one is under way */
};

struct primary_precopy {
	struct precopy state;
	struct page_bitmap dirty;    /* collected, and not in `todo` yet */
	struct page_bitmap reported; /* within a look */
	struct loop_timer timer;
	uint64_t look_ns; /* the timer's time */
	struct precopy_reads reads;
	uint64_t read_bytes; /* at the last plan */
	enum precopy_pass next_pass;
	bool passing;		     /* the sender works on `todo` */
	uint64_t taken, measured_ns; /* by the sender, when that was last measured */
	uint64_t copied;	     /* by the last pause */
	uint64_t capture_end;	     /* `taken` when that is sent */
	uint32_t stopped_ppm;	     /* what the driver has agreed to */
	bool refused;		     /* it did not, the last time */
	struct slowdown slowdown;
};

#define STALLED_LOOKS 5

struct primary {
	struct env *env;
	const struct primary_events *events;
	void *ctx;

	struct epoch engine;
	struct epoch_event queue[EVENTS_MAX];
	unsigned int queued;
	bool stepping;

	struct uplink uplink;
	char buffers_why[224]; /* why primary_memory.c has none; or "" */
	struct sender *sender;
	struct capture capture;
	struct inflight inflight;
	struct page_bitmap todo; /* dirty, and in no epoch yet */
	uint64_t stream;
	uint64_t sent_chain; /* of the newest END on this link */
	bool tracking;

	struct loop_timer tick;
	struct loop_timer look; /* at a driver that is behind */
	struct when when;	 /* the next pause */
	struct cadence cadence;
	struct cadence_plan paused_plan; /* as it was when the last pause began */
	struct primary_precopy precopy;
	struct loop_timer idle_look; /* at a guest whose output waits */
	uint64_t look_ns; /* until the next one */
	unsigned int idle_looks; /* in a row */
	bool had_output; /* an epoch since the last release */
	bool slept; /* at that release, and no pause has come since */
	uint64_t acked_capture_ns;
	uint64_t output_ns; /* when the last epoch with output began */

	checkpoint_done checkpoint_done;
	void *checkpoint_ctx;
	uint64_t checkpoint_epoch;

	struct hist pause_us, dirty_pages, track_us, ack_us;
	uint64_t epochs, held_pauses, put_off_pauses, resyncs, resyncs_full;
	struct primary_disks disks;
	struct primary_last last;
	struct primary_audit audit;
	struct primary_resync resync;
	struct primary_turn turn;
	struct primary_health health;
	uint64_t told_addresses; /* their `changes`, as the backup has them */
	struct wire_hello backup; /* of the newest connection */
	struct fitness_link fitness;
	struct peer_version peer_version;
	bool synced_before, link_full, handing_over;
	bool pause_is_open; /* one was asked for, and none has ended since */
	unsigned int stalled_looks; /* seconds since then, not counting a frozen host's */
	bool off; /* primary_off.c */
	unsigned int off_connections;
	uint64_t sync_total;
	uint64_t lost_ns; /* when the link was lost last */
};

static inline const char *primary_vm_name(const struct primary *p)
{
	return p->env->cfg->name;
}

/* ---- primary.c ---- */

/* Events queue up while one is being handled. */
void primary_feed_event(struct primary *p, const struct epoch_event *ev);
void primary_feed_epoch(struct primary *p, enum epoch_event_type type,
			uint64_t epoch);
void primary_feed(struct primary *p, enum epoch_event_type type);
/* What the guest has written since the last collection is added to `dirty`. */
void primary_collect_into(struct primary *p, struct page_bitmap *dirty);
/* All that is dirty is in `todo`.  Not while the sender works on that. */
/* The next checkpoint is neither of a sync nor of a switchover. */
bool primary_may_be_short(const struct primary *p);
void primary_collect(struct primary *p);
/* Who waits for a checkpoint hears how it ended. */
void primary_checkpoint_ended(struct primary *p, int rc);

/* ---- primary_tick.c ---- */

void primary_output_released(struct primary *p);
void primary_arm_tick(struct primary *p);
/* With interval = auto: writes or reads have had to wait since the last epoch closed. */
bool primary_disks_are_behind(const struct primary *p);
void primary_look_at_disks(struct primary *p); /* a burst ends the long epoch of a quiet guest */
void primary_disarm_tick(struct primary *p);
void primary_pause_began(struct primary *p);
void primary_epoch_closed(struct primary *p, uint64_t pages);
void primary_pause_ended(struct primary *p);
struct interval_status primary_interval(const struct primary *p);

/* ---- primary_precopy.c ---- */

/* Something has changed: -> EV_PLANNED, if the guest runs and has a backup. */
void primary_precopy_plan(struct primary *p);
/* ACT_PASS, and its end. */
void primary_precopy_send(struct primary *p, uint64_t epoch);
void primary_precopy_passed(struct primary *p);
/* A pass of a sync has begun, or ended. */
void primary_precopy_sync(struct primary *p, bool passing);
/* Before a suspend. */
void primary_precopy_halt(struct primary *p);
/* The guest is suspended: collect.  False: there are too many pages for a pause. */
bool primary_precopy_takes(struct primary *p);
void primary_precopy_captured(struct primary *p, uint64_t epoch_pages);
void primary_precopy_resumed(struct primary *p, uint64_t pause_ns);
/* There is no link: the guest runs at full speed. */
void primary_precopy_forget(struct primary *p);
struct throttle_status primary_precopy_status(const struct primary *p);

/* ---- primary_send.c ---- */

extern const struct sender_events primary_sender_events;
void primary_begin_epoch(struct primary *p, uint64_t epoch, bool direct);
/* Opened if need be.  NULL: the link was given up. */
struct inflight_slot *primary_slot(struct primary *p, uint64_t epoch);
/* The same; BEGIN is queued if it was not. */
struct inflight_slot *primary_open_epoch(struct primary *p, uint64_t epoch);
void primary_live_pass(struct primary *p);
/* Behind its part on the disks: the memory's. */
void primary_pages_pass(struct primary *p);
void primary_send_epoch(struct primary *p, uint64_t epoch);
void primary_got_ack(struct primary *p, const uint8_t *payload, size_t len);
/* Output of epochs up to this one may leave. */
void primary_ack_counts(struct primary *p, uint64_t epoch);
/* The link is gone: the live pass does not go on. */

/* ---- primary_disks.c; most of it does nothing where there are no disks ---- */

/* Both HELLOs agree on `base`.  False: there are no disks; else
 * primary_begin_link() is called when the store has a plan. */
bool primary_disks_connect(struct primary *p, uint64_t base);
void primary_disks_disconnect(struct primary *p);
/* DISK_STATE of the backup's store */
void primary_disks_got_blocks_read(struct primary *p, const uint8_t *payload);
void primary_disks_got(struct primary *p, const uint8_t *payload, size_t len);
/* True: disks are copied first, and primary_pages_pass() follows. */
bool primary_disks_pass(struct primary *p);
/* The guest is suspended, and does not resume before the store has sealed. */
/* Before a suspend; and when the guest runs again, or the suspend has failed. */
void primary_disks_pause(struct primary *p);
void primary_disks_suspending(struct primary *p); /* the driver has agreed */
void primary_disks_resumed(struct primary *p);
void primary_disks_seal(struct primary *p, uint64_t epoch);
/* -> EV_CAPTURED, when that is so */
void primary_captured(struct primary *p, bool overflow);
/* The pages are captured: EV_COPIED likewise, unless they overflow. */
void primary_copied(struct primary *p);
/* This node is alone.  True: what the guest has written is on the disks; false: it will
 * be, and ACT_OPEN comes again then. */
bool primary_disks_through(struct primary *p);
/* END of the epoch is sent */
void primary_disks_sent(struct primary *p, uint64_t epoch);
/* Notes what epochs wait for at this moment. */
void primary_disks_sample(struct primary *p, const struct conn_flow *flow);
/* For the status: what the guest's writes are slowed for, or NULL. */
const char *primary_disks_limit(const struct primary *p);
/* The backup has it -> primary_ack_counts() */
void primary_acked(struct primary *p, uint64_t epoch);
/* Again, for the guest is being handed over: it may be its disks that were waited for. */
void primary_count_acks(struct primary *p);

/* ---- primary_last.c ---- */

bool primary_last_active(const struct primary *p);
/* The store has frames, or the connection has room. */
void primary_last_send(struct primary *p);
/* Any frame of the backup's, from primary_last_begin() on. */
void primary_last_got(struct primary *p, unsigned int type, const uint8_t *payload, size_t len);
void primary_last_link_down(struct primary *p);

/* ---- primary_off.c ---- */

/* In place of a session, while protection is off. */
void primary_off_connected(struct primary *p, const struct wire_hello *peer);

/* ---- primary_audit.c ---- */

/* The backup has committed this epoch.  False: its memory differs; the link is dropped, and
 * the ACK counts for nothing. */
bool primary_audit_acked(struct primary *p, const struct inflight_slot *s);
void primary_got_audit_ack(struct primary *p, const uint8_t *payload, size_t len);
/* The link is gone. */
void primary_audit_stop(struct primary *p);
void primary_audit_free(struct primary *p);
/* After the rest of primary_view() and of primary_status(). */
void primary_audit_view(const struct primary *p, struct vm_status *out);
void primary_audit_status(const struct primary *p, struct vm_status *out);

/* ---- primary_resync.c ---- */

/* A link begins; `all_unknown`: every page is in `todo`. */
void primary_resync_plan(struct primary *p, bool all_unknown);
/* True: memory is compared first, and primary_pages_pass() is called again. */
bool primary_resync_begins(struct primary *p);
/* The connection has room. */
void primary_resync_ask(struct primary *p);
void primary_got_resync_ack(struct primary *p, const uint8_t *payload, size_t len);
void primary_resync_stop(struct primary *p);

/* ---- primary_memory.c ---- */

struct primary *primary_alloc(struct env *env);
void primary_dealloc(struct primary *p);
/* Allocates the buffers of replication unless they exist.  False: p->buffers_why has the cause. */
bool primary_ensure_buffers(struct primary *p);

/* ---- primary_queue.c ---- */

/* The guest has just been left alone: for some seconds, larger syncs leave it a turn. */
void primary_queue_expect(struct primary *p);
/* Before a live pass.  False: it has to wait, and primary_live_pass() is called again. */
bool primary_queue_admits(struct primary *p);
void primary_queue_leave(struct primary *p);

/* ---- primary_health.c ---- */

/* Before a live pass.  False: it has to wait, and primary_live_pass() is called again. */
bool primary_health_admits(struct primary *p);
/* After one.  True: `then` is called when the backup has all of it durably, which the first
 * checkpoint would otherwise hold output for. */
bool primary_health_drains(struct primary *p, void (*then)(struct primary *p));
void primary_got_health(struct primary *p, const uint8_t *payload, size_t len);
/* The guest does not suspend, or its device state cannot be saved. */
void primary_health_stuck(struct primary *p, const char *why);
/* The link has broken; and it is gone, however that came. */
void primary_health_lost(struct primary *p);
void primary_health_forget(struct primary *p);
/* Why a guest in trouble here must not count on the backup's storage; "": it may. */
const char *primary_health_obstacle(const struct primary *p);
/* How long the oldest output has waited beyond its interval, over reconnections too. */
uint64_t primary_health_waited_ms(const struct primary *p);

/* ---- primary_link.c ---- */

extern const struct uplink_events primary_uplink_events;
/* The connection is agreed on, and the disks' part of it: `direct`, if what the
 * backup has of them is void. */
void primary_begin_link(struct primary *p, bool direct);
/* It is gone, or dropped: the engine hears so. */
void primary_link_down(struct primary *p);
/* The link is gone: everything in flight counts as dirty again. */
void primary_link_forget(struct primary *p);
void primary_give_up_link(struct primary *p, const struct wire_refuse *refuse,
			  const char *text);
/* The peer broke the protocol: it is told. */
void primary_drop_link(struct primary *p, const char *text);
/* Small frames always fit, or the connection is as good as gone. */
void primary_send_frame(struct primary *p, const uint8_t *frame, size_t bytes);

/* ---- primary_ticket.c ---- */

uint64_t primary_generation(const struct primary *p);
void primary_move_ticket(struct primary *p);
void primary_tell_ticket(struct primary *p);
void primary_got_trial(struct primary *p, const uint8_t *payload, size_t len);
void primary_got_ticket_ack(struct primary *p, const uint8_t *payload,
			    size_t len);

/* ---- primary_handover.c ---- */

void primary_tell_handover(struct primary *p, uint64_t epoch);
void primary_got_handover_ack(struct primary *p, const uint8_t *payload,
			      size_t len);

#endif
