/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * driver_xen_priv.h - what the parts of driver_xen.c share; nobody else includes
 * it.
 *
 *   driver_xen.c        the stream, checkpoints, the ops
 *   driver_xen_start.c  boot, standby, reboot; the helper
 *   driver_xen_next.c   which child comes next, and when
 *   driver_xen_end.c    whatever destroys a domain or the image
 *   driver_xen_feed.c   the standby domain, and activate
 *   driver_xen_keep.c   what outlives remusd
 */
#ifndef REMUS_DRIVER_XEN_PRIV_H
#define REMUS_DRIVER_XEN_PRIV_H

#include "driver_xen.h"
#include "stream_parse.h"
#include "vm_config.h"
#include "xen_child.h"
#include "xen_copy.h"
#include "xen_image.h"
#include "xen_old.h"
#include "xen_state.h"

/* How a checkpoint's configuration begins.  Version 0.3.0 has only the first member. */
#define XEN_CONFIG_HEAD "{\"remus_domid\": %u, \"remus_qemu\": [%u, %u], "
#define XEN_EMULATOR_DIED "its device model, which has died: let the backup take over, or reboot the guest"

enum xen_state_of_driver {
	XEN_EMPTY = 0,
	XEN_PREPARING,	/* standby(): what was left behind is being destroyed */
	XEN_STANDBY,
	XEN_BOOTING,
	XEN_ACTIVATING,
	XEN_GUEST_RUNS,
	XEN_SUSPENDING,
	XEN_SUSPENDED,
	XEN_RESUMING_GUEST,
};

/* The stream of the helper that is there. */
enum xen_stream {
	XEN_STREAM_NONE = 0,
	XEN_STREAM_LIVE,	/* no checkpoint yet */
	XEN_STREAM_STEADY,	/* between checkpoints, or in one */
	XEN_STREAM_ENDING,	/* FINISH was said */
};

enum xen_reset {
	XEN_RESET_NONE = 0,
	XEN_RESET_DUE,	 /* each new helper is told, until the domain has ended */
	XEN_RESET_BOOTS, /* until the next domain runs */
};

struct driver {
	const struct xen_ops *xen;
	const struct vm_config *cfg;
	qb_loop_t *loop;
	const struct driver_events *ev;
	void *ctx;
	uint8_t fingerprint[16];
	uint64_t npages;
	char log[512];

	enum xen_state_of_driver state;
	uint64_t since_ns; /* when the present wait began */
	enum xen_claim claim;
	uint32_t domid;	   /* with the claims FOREIGN and GUEST */
	enum xen_life end; /* of the guest's domain, once it is over */
	bool no_reboot;	   /* on_reboot = "destroy" */
	bool has_emulated_nic;
	bool several_interfaces; /* by xl.cfg when remusd started; it is in the fingerprint */
	bool rebooting;	   /* from the guest's reboot until its next domain runs */
	bool powerdown_due; /* powerdown() was called: each new helper is told */
	enum xen_reset reset;
	bool resume_told;   /* SUSPENDED: the helper has RESUME */
	bool overdue;	    /* suspend() has failed, but the helper still waits for the guest */
	bool no_emulator;   /* the guest's device model has died */
	bool arrives;	    /* BOOTING: from a file of `remusctl adopt` (arrival.h) */
	bool again;	 /* a new stream is to begin when this one has ended */
	bool settled;
	bool tracking;
	bool broken;	 /* the stream cannot be read: drop what comes */
	bool checkpoint; /* one was in what was read */
	char why[512];

	struct xen_child *helper, *writer, *destroyer;
	bool ready;	      /* the helper has said RUNNING */
	bool dropped;	      /* it is killed, and not reaped yet */
	struct xen_say built; /* its BUILT, until the writer has ended */
	char error[400];      /* why the last child failed */
	char refuses[240];    /* its WAITS */

	/* driver_xen_next.c */
	int clock;
	bool resting; /* xen_next() comes by the clock */
	unsigned int tries;
	char trouble[480]; /* why the last try failed */
	char waits[560];

	/* driver_xen_end.c */
	bool unswept; /* a destroyer has to run before anything else */
	bool leaving; /* xen_discard() has accepted `permit` */
	struct discard_permit permit;
	bool by_kill;
	bool powered_off; /* the guest wanted its end */

	/* driver_xen_keep.c */
	char *kept; /* the file that keep() made, or use() was told of */
	struct xen_copy *copy; /* of the image, to that file or from it; NULL: none is under way */
	bool stays; /* keep(): and with it the domain, when there is one */
	bool domain_kept; /* use(): there is one */
	bool takes_up; /* ACTIVATING: that one, not the image */
	bool domain_doomed; /* nobody wants it any more: kill() ends it */

	/* the standby domain (driver_xen_feed.c) */
	int feed;		 /* where its stream goes; -1: there is none */
	bool whole;		 /* the helper restores a plain stream */
	struct page_bitmap unfed; /* changed since the last checkpoint of it */
	struct xen_bytes fed;	 /* the device state of that one */
	uint64_t feed_ns;	 /* no other one before that */
	struct xen_bytes wanted; /* ACTIVATING: the epoch to run from */
	bool closed;		 /* all of it is in the helper's stream */
	unsigned int refused;	 /* standby domains that Xen would not make, one
				    after the other */
	char unfit[512];
	bool tried;		       /* Xen has taken a whole checkpoint of this guest */
	unsigned int feeds;	       /* of the present standby domain */
	struct xen_emulator_id model;  /* that its trial has started */
	uint64_t model_stamp;	       /* of that file then */

	enum xen_stream stream;
	uint64_t checkpoint_ns; /* of the last one */
	int pipe;		/* of the helper's streams; -1 */
	uint8_t *buffer;	/* what is read of it */
	struct stream_parser *parser;
	struct xen_image *image;
	struct xen_old *old; /* of the writer's; NULL: none was needed yet */
	char *config;		/* of the domain, JSON */
	struct xen_bytes packed;
};

/* ---- driver_xen.c ---- */

/* Begin to read the helper's pipe, which is taken over. */
int xen_read_pipe(struct driver *d, int fd);
void xen_close_pipe(struct driver *d);
/* A word about the stream. */
void xen_settled(struct driver *d);
void xen_overdue(struct driver *d);
void xen_resumed(struct driver *d);
void xen_saved(struct driver *d, int rc, const char *why);
/* The helper has ended, and the guest has not: answer the call that is outstanding. */
void xen_stream_lost(struct driver *d);

/* ---- driver_xen_start.c ---- */

int xen_boot(struct driver *d, const int *net_fd, char *err, size_t err_bytes);
int xen_standby(struct driver *d, const int *net_fd, char *err, size_t err_bytes);
/* XEN_PREPARING: nothing of an earlier remusd is left. */
void xen_prepared(struct driver *d);
/* 0, or -errno with a line in d->error. */
int xen_start_helper(struct driver *d, const struct xen_task *task, int from);
/* For the guest's domain, a kept one, or the next one after a reboot. */
void xen_replace_helper(struct driver *d);
/* Kills it and its writer, and leaves the domain as it is. */
void xen_drop_helper(struct driver *d);
/* A helper that cannot be told is dropped. */
void xen_tell(struct driver *d, enum xen_word word);
/* If the helper has said BUILT and the writer has ended: the gate, and GO. */
void xen_run_built(struct driver *d);

/* ---- driver_xen_next.c ---- */

struct xen_task xen_task_for(const struct driver *d, enum xen_job job);
/* 0, or -errno with a line in d->error. */
int xen_fork(struct driver *d, struct xen_child **out, const struct xen_task *task, int to,
	     int from, const struct xen_child_events *events);
/* Takes the step that is due, if any.  May end in an event: not from inside an op. */
void xen_next(struct driver *d);
/* The same from the loop. */
void xen_next_soon(struct driver *d);
/* The same after a pause that grows until xen_succeeded(); logs `what` and d->error. */
void xen_try_again(struct driver *d, const char *what);
void xen_succeeded(struct driver *d);
int xen_clock_open(struct driver *d); /* 0 or -errno */
void xen_clock_close(struct driver *d);
const char *xen_waits_for(struct driver *d);

/* ---- driver_xen_end.c ---- */

/* The only way to the end of a guest's domain or of the image.  The permit is for COPY_GUEST once
 * a guest runs, and for COPY_CHECKPOINT before.  False: it is not, and nothing happens. */
bool xen_discard(struct driver *d, const struct discard_permit *permit);
/* The same for what the driver itself knows to be no copy. */
void xen_discard_void(struct driver *d, const struct copy_facts *facts, const char *why);
/* Starts a destroyer; no other child is there. */
void xen_sweep(struct driver *d);
/* What was discarded is gone: become EMPTY, and say so. */
void xen_over(struct driver *d);
void xen_kill(struct driver *d, const struct discard_permit *permit);
void xen_destroy(struct driver *d);

/* ---- driver_xen_keep.c ---- */

/* After a change of the claim, of the image or of `leaving`: the keeper learns it. */
void xen_note(const struct driver *d);
int xen_keep(struct driver *d, char *path, char *err, size_t err_bytes);
int xen_use(struct driver *d, const char *path);
/* What was kept is no more, or is the driver's own now. */
void xen_forget_kept(struct driver *d);
/* The image is blank, and becomes what was kept, if anything was.  0 or -errno; after -EINPROGRESS
 * xen_next() comes, and calls it again. */
int xen_take_kept(struct driver *d);

/* ---- driver_xen_feed.c ---- */

void xen_changes(struct driver *d, gfn_t page);
void xen_committed(struct driver *d, struct page_bitmap *changed,
		   const void *state, size_t bytes);
int xen_activate(struct driver *d, const void *state, size_t bytes, char *err,
		 size_t err_bytes);
bool xen_cancel_activate(struct driver *d);
const char *xen_unfit(struct driver *d);
bool xen_is_tried(struct driver *d, const void *state, size_t bytes);
void xen_emulator_tried(struct driver *d, const struct xen_emulator_id *model);
void xen_forgive(struct driver *d); /* what was refused: it has worked since */
/* A restore's helper has ended before its domain ran: the image stays, and the domain is made
 * anew. */
void xen_feed_lost(struct driver *d);
void xen_feed_hang_up(struct driver *d);
/* Of xen_next(): no writer and no destroyer is at work. */
void xen_feed_next(struct driver *d);
void xen_feed_forget(struct driver *d);

#endif
