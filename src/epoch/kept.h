/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * kept.h - a guest at rest, or a backup's epoch, between two lives of remusd.
 *
 * `remusctl keep` leaves the guest's memory as a file where it lay, and in run_dir what else
 * belongs to that very instant.  The next remusd of the VM resumes from both.
 *
 *   NAME.kept.part  written, but the disks may not match it yet
 *   NAME.kept       complete, and the memory is as it was: may be resumed from
 *   NAME.resumed    a guest was being started from it, and may have written to the memory: nobody
 *                   can resume from it, unless that start is known to have failed
 *   NAME.retained   what shared disks lack of that instant (store_retain.h)
 *   NAME.again      empty: there was nothing to preserve, but the exit was no failure
 *
 * Where run_dir is full, the first four are symbolic links to remus-NAME.kept.* in ram_dir or
 * state_dir.  They are valid only until the host reboots.
 *
 * NAME.kept is a line of JSON, then the device state, then frames, each after its length in two
 * bytes, big-endian.  Its format is 2 if it needs NAME.retained, and otherwise 1.
 */
#ifndef REMUS_KEPT_H
#define REMUS_KEPT_H

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "discard.h"
#include "segments.h"
#include "vm_config.h"

#define KEPT_STAGED ".kept.part"
#define KEPT_WHOLE ".kept"
#define KEPT_TAKEN ".resumed"
#define KEPT_RETAINED ".retained"

/* Of device state.  A virtio display has up to 256 MiB (max_hostmem in QEMU's hw/display/virtio-gpu.c). */
#define KEPT_STATE_MAX ((size_t)320 << 20)

struct kept {
	bool ran;	/* it was the running guest's, not a backup's */
	bool protect;	/* that guest was replicated, or about to be */
	bool retained;	/* NAME.retained belongs to it */
	unsigned int crashes; /* of remusd, in a row; 0: it has exited in good order */
	uint64_t stream, epoch, chain; /* as in commit.h; of a guest that ran
					  there is an epoch only */
	uint64_t disks_epoch; /* of a backup: disks_epoch(); 0: the same */
	uint64_t lost_disks;  /* of a guest that ran: the store's answer to `lost` */
	char ram[PATH_MAX];  /* file with the memory */
	uint64_t ram_bytes;
	uint64_t machine;    /* machine_id.h; 0: not known */
	uint64_t committed_ns; /* now_mono_ns() of a backup's commit; 0: not known */
	void *state;	     /* device state, by malloc() */
	size_t state_bytes;
	struct segments *output; /* sent by the guest, perhaps seen by nobody */
};

/* Empty, to be filled in.  0 or -ENOMEM. */
int kept_init(struct kept *k);
void kept_free(struct kept *k);
/* A copy of `state`.  0, -ENOMEM or -EMSGSIZE. */
int kept_set_state(struct kept *k, const void *state, size_t bytes);
/* From the store's answer. */
void kept_set_lost(struct kept *k, const char *answer);

/* Writes NAME.kept.part, and drains k->output.  `anywhere`: kept_put().  0, or -errno with a line. */
int kept_stage(struct kept *k, const struct vm_config *c, bool anywhere, char *err,
	       size_t err_bytes);
/*
 * 1: loaded; 0: there is none; -errno with a line.  It stays where it is.  *facts tells whether it
 * is proven to be torn, or not there; after any other error a later call may succeed.
 */
int kept_load(struct kept *k, const struct vm_config *c, struct copy_facts *facts, char *err,
	      size_t err_bytes);

/* ---- kept_files.c; an int is 0 or -errno ---- */

const char *kept_path(char path[PATH_MAX], const struct vm_config *c, const char *ending);
/* What the names alone prove: nothing, if NAME.kept exists or may exist. */
struct copy_facts kept_facts(const struct vm_config *c);
bool kept_waits(const struct vm_config *c); /* they prove nothing */
/* Replaces KEPT_STAGED or KEPT_RETAINED.  `anywhere`: in another directory, if run_dir fails. */
int kept_put(const struct vm_config *c, const char *ending, const void *data, size_t bytes,
	     bool anywhere);
/* The same for what the store has written to `fd`, as KEPT_RETAINED of `k`. */
int kept_retain(struct kept *k, const struct vm_config *c, int fd, bool anywhere);
/* The staged state is complete: the next remusd resumes from it. */
int kept_publish(const struct vm_config *c);
/* A guest is about to be started from it, and the next remusd must not do so again. */
int kept_take(const struct vm_config *c);
/* That guest never ran. */
int kept_put_back(const struct vm_config *c);
/* Whether a remusd that holds nothing has exited for a next one.  If that cannot be noted, the
 * cluster takes the exit for a failure, and starts one too. */
void kept_nothing(const struct vm_config *c, bool ended);
/* Removes all but the memory, which is the driver's.  After an error NAME.kept is still whole. */
int kept_forget(const struct vm_config *c, const struct discard_permit *permit);
/* Removes every remus-NAME.kept.*, the memory included.  No driver may be using it. */
void kept_clean(const struct vm_config *c, const struct discard_permit *permit);

#endif
