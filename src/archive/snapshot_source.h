/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * snapshot_source.h - a VM's disks as of one moment, to be read: wherever they come from.
 *
 * An int is 0, or -errno with a line.
 */
#ifndef REMUS_SNAPSHOT_SOURCE_H
#define REMUS_SNAPSHOT_SOURCE_H

#include <time.h>

#include "image_reader.h"
#include "disk_choice.h"
#include "snapshot_take.h"

#define DISKS_DISPUTED                                                                              \
	"the nodes' disks differ, and this node's may be the wrong ones: settle that as 'remusctl " \
	"status' says, or add --stale"

enum source_kind {
	SOURCE_NONE,	/* nothing has begun */
	SOURCE_LENT,	/* by the store here: store_lend.h */
	SOURCE_AT_REST, /* the disks themselves, of a VM that is off */
	SOURCE_REMOTE,	/* lent or at rest on another node: remote_source.c */
};

struct source {
	const struct ctl *ctl;
	const struct snapshot_args *args;
	struct vm_config *cfg;
	struct images *v; /* each has an empty file */

	enum source_kind kind;
	time_t time;		    /* 0: not known */
	bool current;		    /* they have all of the guest's writes */
	char node[VM_NAME_MAX + 1]; /* whose disks they are; "": not known */
	uint64_t id[VM_DISKS_MAX];  /* disk_id() there, as in `v`; 0: not known */
	struct remote *remote;
	int store, hold;
	int fd[VM_DISKS_MAX];	      /* at rest; as in `v` */
	uint64_t bytes[VM_DISKS_MAX]; /* at rest: the guest's part of each; 0: all */
	uint64_t stamp;		      /* at rest: changes with any write */
	const struct image *reading;
	bool in_order;
	uint64_t worked_ns, busy_until_ns;
};

/* The caller sets the first four members.  source_end() follows, also after a failure. */
enum ctl_exit source_begin(struct source *s, char *err, size_t err_bytes);
/* The same with this node's disks alone. */
enum ctl_exit source_begin_here(struct source *s, char *err, size_t err_bytes);
/* `x` is the result so far.  CTL_DONE: all that was read is of that moment. */
enum ctl_exit source_end(struct source *s, enum ctl_exit x, char *err, size_t err_bytes);

/* On the node that they come from. */
const char *source_path(const struct source *s, const struct image *i);
/* The disk's bytes.  `last`: what has been walked through is not read again. */
int source_open(struct source *s, const struct image *i, bool last, struct image_reader *r,
		char *err, size_t err_bytes);
/* What the guest sees of a qcow2 disk, whose header the caller has checked. */
int source_open_qcow2(struct source *s, const struct image *i, struct image_reader *r, char *err,
		      size_t err_bytes);
int source_done_with(struct source *s, const struct image *i, char *err, size_t err_bytes);

/* Would source_begin() find current disks here?  `status` is that of remusd, or NULL. */
bool source_is_current(const struct ctl *ctl, struct vm_config *cfg, const json_t *status);

/* ---- snapshot_rest.c ---- */

struct node_look;

/* After a refusal, s->node may name the node to ask instead. */
int source_take_at_rest(struct source *s, struct node_look *look, char *err, size_t err_bytes);
int source_check_still_at_rest(struct source *s, char *err, size_t err_bytes);

#endif
