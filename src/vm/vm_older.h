/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_older.h - a backup remembers that its disks lack writes of the guest's.
 *
 * While the peer answers, the nodes compare their disks (vm_source.h).  The file NAME.older carries
 * the result over the time when the peer is down.  It names the lineage that is older, so it lapses
 * when the disks get another: by the last epoch, a sync, a takeover or `remusctl source`.
 *
 * A restore on another node leaves that file too.  With more than two nodes, a second line names that node.
 */
#ifndef REMUS_VM_OLDER_H
#define REMUS_VM_OLDER_H

#include <jansson.h>

#include "lineage.h"
#include "vm_config.h"

struct ipc_request;
struct vm;

struct vm_older {
	struct older_file *file;
	bool loaded;  /* the file has been read */
	bool noted;   /* `lineage` is older */
	bool stored;  /* the file says, or is about to say, what `noted` says */
	bool failing; /* it cannot be changed, and that is logged */
	struct lineage lineage;
	char than[VM_NAME_MAX + 1]; /* that second line, or "" */
	uint64_t epoch;		    /* committed at that time */
};

/* Before the loop runs.  0, or -errno with a line. */
int vm_older_begin(struct vm *vm, char *err, size_t err_bytes);
void vm_older_free(struct vm *vm);

/* The primary has writes that may not reach this node. */
void vm_older_note(void *vm);
/* The request "older": the disks of the node "than" have become the source.  With "" nothing is noted.
 * The caller repeats the request until the reply has "done". */
void vm_older_command(struct vm *vm, struct ipc_request *req, const json_t *args);
/* The peer's summary has come. */
void vm_older_compare(struct vm *vm);
/* The store has reported its status.  True: the checkpoint here was outdated, and the standby is
 * being prepared again. */
bool vm_older_looked(struct vm *vm);
bool vm_older_is(const struct vm *vm);
/* The restored node, unless that is the peer; or NULL. */
const char *vm_older_than_third(const struct vm *vm);

#endif
