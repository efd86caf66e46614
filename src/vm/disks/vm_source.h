/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_source.h - which node's disks are the source: what remusd knows of its own and of the
 * peer's (lineage.h), and what it does when another program changes them.
 *
 *	vm_source.c	  the checks, each second and before a command; `source` and `release`
 *	vm_source_peer.c  the exchange of summaries: remus-protocol(7), "COMPARE"
 *	vm_source_text.c  the result, for status and for refusals
 *
 * A store whose disks were changed or replaced under it is restarted, unless a guest or the last
 * copy of one depends on it; the next store classifies them.  None of this applies to shared disks.
 */
#ifndef REMUS_VM_SOURCE_H
#define REMUS_VM_SOURCE_H

#include <jansson.h>

#include "boot_choice.h"
#include "disks.h"
#include "vm_config.h"
#include "vm_older.h"

struct conn;
struct ipc_request;
struct vm;
struct vm_status;

/* In HELLO's capabilities, of these connections alone. */
#define VM_SOURCE_CAPABILITY 0x4000u

#define VM_SOURCE_TEXT_BYTES 900

struct peer_report {
	enum peer_disks state;
	struct disk_summary summary;
	struct lineage ours;   /* at that time: a copy that has begun since outdates the summary */
	struct lineage target; /* of the disks that a copy would overwrite, */
	struct disk_progress target_progress;
	uint64_t target_ms; /* and since when they are that */
	bool runs;	    /* the guest */
	bool is_protected;  /* its ticket, when we last asked */
	uint64_t generation;
	char node[VM_NAME_MAX + 1];
	uint64_t heard_ms, starting_ms; /* now_boot_ms(): when, and since when it is STARTING */
	uint64_t still_starting_ms;	/* when it last said so; 0: it has been ready since */
};

/* NULL: the disks are current.  Else a line. */
typedef void vm_source_done(struct vm *vm, const char *error);

struct vm_source {
	struct peer_report peer;
	struct vm_older older;
	struct conn *asking, *asker; /* our connection to the peer, and the peer's to us */
	bool asked;		     /* an exchange has ended since this store started */
	uint64_t asked_ms;
	struct disk_summary told; /* in the last one */

	uint64_t standby_bytes; /* the disks' size when the waiting QEMU was started */
	bool renew;		/* the store is stopped before the next standby is prepared */
	bool patient;		/* and may fail to start as long as somebody works on the disks */
	bool summary_is_old;	/* it may lack the last writes of a guest that has just ended */

	vm_source_done *refreshed; /* vm_source_refresh() is under way */
	bool waits_for_store, waits_for_peer;
	struct disk_job *path_check;
	bool path_moved; /* by that check */
	uint64_t refresh_ms;
	struct ipc_request *naming, *releasing;
	bool attended;			/* of the start that is under way */
	bool accepted;			/* by the store, for this boot */
	char why[VM_SOURCE_TEXT_BYTES]; /* the status's reason points here */
};

/* ---- vm_source.c ---- */

/* Brings this node's view of the disks up to date, then the peer's.  One at a time. */
void vm_source_refresh(struct vm *vm, vm_source_done *done);
/* The store has answered its periodic status: a disks_events.looked. */
void vm_source_looked(void *vm);
/* The store has started, or cannot.  True: the failure is somebody's work on the disks, and the
 * start is tried again. */
bool vm_source_store_came(struct vm *vm, int rc, const char *why);
void vm_source_store_gone(struct vm *vm);
/* No guest and no standby is here, and one is about to be prepared. */
void vm_source_prepare(struct vm *vm);
/* `remusctl restore` has the disks: no store may start. */
bool vm_source_restoring(const struct vm *vm);
/* BOOTING.  True: the store has accepted the disks; false: `done` tells when. */
bool vm_source_accept(struct vm *vm, disks_done done);
void vm_source_peer_came(struct vm *vm); /* an exchange that we began has ended */

void vm_source_name(struct vm *vm, struct ipc_request *req, const json_t *args);
void vm_source_release(struct vm *vm, struct ipc_request *req, const json_t *args);
/* No guest runs here: its epoch is discarded, and another store is started. */
bool vm_source_renew(struct vm *vm, const char *why, struct copy_facts known);
void vm_source_free(struct vm *vm);

/* ---- vm_source_peer.c ---- */

/* Begins an exchange, in the place of one under way. */
void vm_source_ask(struct vm *vm);
/* A standby_events.aside. */
bool vm_source_heard(struct vm *vm, struct conn *c, unsigned int type, const uint8_t *payload,
		     size_t len);
/* What is still believed of the peer. */
enum peer_disks vm_source_peer(const struct vm *vm);
/* The peer has ended its guest: what it reported while that ran is outdated. */
void vm_source_peer_left(struct vm *vm);

/* ---- vm_source_text.c ---- */

bool vm_source_runs(const struct vm *vm); /* the guest, here */
/* False: the store is not ready, or the disks are shared. */
bool vm_source_facts(const struct vm *vm, bool attended, struct boot_facts *out);
/* Whether the source's summary is newer than the last change of the disks that it would overwrite.
 * A summary is up to a second old (disks_status()), and an older one lacks the id or the progress
 * that the last copy or epoch has given to both: then the target's disks look newer. */
bool vm_source_is_comparable(const struct vm *vm);
/* Whether the guest may boot here; else `why` says so, with the next step. */
enum boot_choice vm_source_choose(const struct vm *vm, bool attended, char *why, size_t why_bytes);
/* What another program has done to the disks under the running store; "": nothing. */
const char *vm_source_trouble(const struct vm *vm, char *buf, size_t bytes);
/* The choice as status has it; "" where the guest runs. */
const char *vm_source_boot(const struct vm *vm);
void vm_source_tell(struct vm *vm, struct vm_status *st);
void vm_source_add_status(struct vm *vm, const struct vm_status *st, json_t *status);

#endif
