/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * xen_helper.h - the process that does what blocks, and its words with remusd.
 *
 *   remusd                                helper
 *   xen_helper_run(job)
 *     BOOT     find NAME and pause it, create it, or restore what xl has saved
 *                                  <----- CLAIMS: what NAME is to us, before it is touched
 *     RESTORE  make NAME--standby of the stream, and rename it
 *                                  <----- TRIED emulator: a device model has started, before that
 *                                  <----- BUILT domid, vifs; config
 *   GO                             -----> only now is a foreign domain marked
 *     TEND     go on where a helper died that had been told GO
 *                                  <----- RUNNING
 *   SAVE                           -----> xc_domain_save() into the pipe
 *                                  <----- SETTLED: all was copied once
 *   SUSPEND                        ----->
 *                                  <----- OVERDUE, again and again: the guest still runs
 *                                  <----- (CHECKPOINT, in the pipe)
 *   RESUME                         ----->
 *                                  <----- RESUMED
 *   LEAVE                          -----> in the place of RESUME: the domain stays as it
 *                                         is, for the next BOOT
 *                                  <----- LEFT.  The helper exits.
 *   FINISH                         -----> end this stream
 *                                  <----- SAVED rc, why: the stream has ended
 *   POWERDOWN, RESET, ANNOUNCE     -----> as soon as the guest runs
 *                                  <----- NO_RESET why: Xen has refused that
 *                                  <----- WARNS why: another step has failed, and the guest runs on
 *                                  <----- WAITS why: Xen refuses a step, which is tried again
 *                                  <----- NO_EMULATOR: the device model has died
 *                                  <----- GONE life: the guest has ended.  The helper exits.
 *     DESTROY  remove NAME--standby, and NAME as far as claim and permit allow; exit
 *                                  <----- FAILED why, from any job; exit
 *
 * Each is one datagram of a SOCK_SEQPACKET pair.  A helper that fails leaves its domain as it is,
 * and remusd decides.  When remusd is gone, the helper pauses the guest and removes NAME--standby.
 */
#ifndef REMUS_XEN_HELPER_H
#define REMUS_XEN_HELPER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "discard.h"
#include "xen_ops.h"

enum xen_job { XEN_BOOT = 1, XEN_RESTORE, XEN_TEND, XEN_DESTROY };

/* What the domain NAME is to remusd. */
enum xen_claim {
	XEN_CLAIM_MARKED = 0, /* ours only if it has the mark: a leftover, or restored and never run */
	XEN_CLAIM_MADE,	      /* we are creating it; it has never run */
	XEN_CLAIM_FOREIGN,    /* it ran without any remusd, and is given back if we fail */
	XEN_CLAIM_KEPT,	      /* `remusctl keep` has left it */
	XEN_CLAIM_GUEST,      /* its vif is gated, and it may have run */
};

enum xen_word {
	/* to the helper */
	XEN_GO = 1,
	XEN_SAVE,
	XEN_SUSPEND,
	XEN_RESUME,
	XEN_LEAVE,
	XEN_FINISH,
	XEN_POWERDOWN,
	XEN_RESET,
	XEN_ANNOUNCE,
	/* from it */
	XEN_CLAIMS,
	XEN_BUILT,
	XEN_RUNNING,
	XEN_SETTLED,
	XEN_RESUMED,
	XEN_LEFT,
	XEN_SAVED,
	XEN_WAITS,
	XEN_GONE,
	XEN_FAILED,
	XEN_TRIED,
	XEN_OVERDUE,
	XEN_NO_EMULATOR,
	XEN_NO_RESET,
	XEN_WARNS,
};
const char *xen_word_to_str(unsigned int w);

struct xen_say {
	uint32_t word; /* enum xen_word */
	int32_t rc;
	uint32_t domid;
	enum xen_claim claim; /* CLAIMS */
	enum xen_life life;   /* GONE */
	bool never_ran;	      /* GONE: we made the domain, and never unpaused it */
	bool no_reboot, several_interfaces; /* BUILT */
	struct guest_vifs vifs; /* BUILT */
	struct xen_emulator_id emulator; /* BUILT, TRIED */
	uint32_t patience_ms;		 /* SUSPEND: until OVERDUE */
	char why[240];
	/* BUILT: the configuration follows */
};
#define XEN_SAY_MAX (sizeof(struct xen_say) + (128 << 10))

struct xen_task {
	const struct xen_ops *xen;
	enum xen_job job;
	const char *name;
	const char *cfg; /* BOOT: xl.cfg; NULL: only if it runs already */
	const char *saved; /* BOOT: a file of xl save, in the place of cfg */
	struct xen_emulator_id emulator; /* RESTORE: the primary's, if it is known */
	struct xen_disks disks; /* that are in the store */
	const char *config;	/* RESTORE: the domain's configuration; BOOT: in the place of cfg */
	bool checkpoints;	/* RESTORE: the stream has those, and no END */
	uint64_t memory_bytes;
	enum xen_claim claim;
	uint32_t domid;		      /* with the claims FOREIGN and GUEST */
	bool unpause;		      /* TEND: the predecessor may not have got that far */
	bool held;		      /* TEND: it is suspended, and stays so until RESUME */
	struct discard_permit permit; /* DESTROY: for NAME */
	int words;	/* our end of the pair */
	int out;	/* where SAVE writes its stream */
	int in;		/* RESTORE: the stream */
};

#define XEN_STANDBY_SUFFIX "--standby"

/* Waits until no other process works on the domain.  `log` stays open.  0 or -errno. */
int xen_helper_lock(int log);
/* In the child.  Returns its exit code. */
int xen_helper_run(const struct xen_task *t);

#endif
