/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * restore.h - what the parts of `remusctl restore` share.
 *
 *	what is the input? ─▶ will this node boot? ─▶ which data onto which disk? ─▶ write ─▶ record
 *	restore_input.c	      restore_node.c	      restore_plan.c	     restore_write.c, restore_record.c
 *
 * Nothing changes before the write.  An int is 0, or -errno with a line.
 */
#ifndef REMUS_RESTORE_H
#define REMUS_RESTORE_H

#include "archive/archive.h"
#include "archive/disk_choice.h"
#include "archive/disk_match.h"
#include "archive/disk_verify.h"
#include "archive/last_inquiry.h"

/* What order_check() has planned for order_record(). */
struct disks_order {
	bool takes_ticket; /* in a generation after `above` */
	uint64_t above;
	bool by_minority; /* the witnesses that are left may decide it */
	bool in_cluster;
};

#define CTL_MAPS_MAX 16

struct restore_args {
	const char
		*input;	  /* an image, an archive or a directory; "-": a stream on standard input */
	const char *disk; /* for one image; NULL: the only one */
	const char *map[CTL_MAPS_MAX]; /* "diskN=PATH" */
	unsigned int maps;
};

struct restore {
	const struct ctl *ctl;
	struct restore_args args;
	struct vm_config *cfg; /* NULL: this node lacks the VM, or the data go into new files */
	bool beside;	       /* --map names new files, and the VM stays as it is */
	bool has_remusd;
	bool is_checked;		 /* the images are an archive's, and have its checksums */
	bool for_node;			 /* another node has sent the input, and shows the result */
	char elsewhere[VM_NAME_MAX + 1]; /* restore_check_node() refuses in favour of this node */
	struct remote *remote;		 /* `elsewhere`, which does the rest; NULL: this one does */
	json_t *plan;			 /* {"from", "to"} for each disk; either may be null */
	json_t *notes;			 /* lines for the administrator */
	struct disks_order order;
	char *err;
	size_t err_bytes;
};

#define ERR(r) (r)->err, (r)->err_bytes

/* A disk in an archive or in a snapshot's directory. */
struct saved_disk {
	char name[DISK_NAME_BYTES];
	char image[PATH_MAX]; /* the whole disk in one file */
	int number;
	bool qcow2;
	const struct vm_disk *line; /* in saved_disks.cfg; NULL without that */
	uint64_t id;		    /* disk_id() on saved_disks.node; 0: not recorded */
	bool mapped;		    /* by the administrator, to: */
	const char *target;	    /* NULL: it is left out */
};

struct saved_disks {
	struct saved_disk of[VM_DISKS_MAX];
	unsigned int n;
	const struct vm_config *cfg; /* of that time; NULL: these are only images */
	const char *node;	     /* whose disks they were; "": not recorded */
	uint64_t taken_ms;	     /* Unix time; 0: not known */
	bool partial;		     /* the VM's other disks are meant to stay */
};

/* ---- restore_input.c ---- */

enum input_kind { INPUT_IMAGE, INPUT_DIRECTORY, INPUT_ARCHIVE, INPUT_TAR, INPUT_STREAM };

struct restore_input {
	enum input_kind kind;
	char dir[PATH_MAX];	    /* of an archive */
	char only[DISK_NAME_BYTES]; /* its one disk that was named; "": all */
};

/* Of args.input, by its content. */
int restore_input_find(struct restore *r, struct restore_input *in);
/* Refuses a file that is recognisably no disk image. */
int restore_input_check_image(struct restore *r, const char *path);
/* The images of a snapshot's directory. */
int restore_input_list(struct restore *r, const char *dir, struct saved_disks *s);

/* ---- restore_node.c ---- */

struct node_look;

/* Refuses unless the guest is down, and its next boot can be from this node's disks.  Sets r->order. */
int restore_check_node(struct restore *r, struct node_look *look);
/* The same for the command source.  `peer` is that of the remusd here, or "". */
int source_check_node(struct restore *r, struct node_look *look, const char *peer);

struct disks_rest {
	uint64_t generation;		 /* of the newest ticket */
	char elsewhere[VM_NAME_MAX + 1]; /* the node with the guest's disks; "": not known */
};

/* 0: no other node runs the guest, or has newer disks.  Otherwise `why` is a clause that names one.
 * With `look` NULL, here and above, the nodes are asked anew. */
int disks_rest_here(const struct ctl *ctl, struct vm_config *cfg, struct node_look *look,
		    struct disks_rest *found, char *why, size_t why_bytes);
/* Refuses if the cluster has the VM that this node lacks. */
int restore_check_new(struct restore *r);

/* ---- restore_peer.c ---- */

/* For a restore of only some disks of a pair.  Refuses if the peer is known to have newer ones. */
int restore_check_peer(struct restore *r, struct node_look *look);
/* No path, on any node, leads to another volume than the guest had. */
[[nodiscard]] int restore_check_replaced(struct restore *r, struct node_look *look);

/* The `answer` has the summary as in the store's status.  With `older_than`, a node, the disks here do not boot
 * any more.  A remusd that has the disks is an error; with `with_remusd` (since 0.6.0) it is told instead,
 * and there is no answer. */
MESSAGE(at_rest_request, (TEXT, older_than, OPTIONAL), (BOOL, with_remusd, OPTIONAL));
NODE_DECLARE(disks_at_rest, at_rest_request, store_answer);

/* ---- restore_record.c ---- */

enum cluster_presence { CLUSTER_LACKS_VM, CLUSTER_IS_STOPPED, CLUSTER_ANSWERS };

/* False for another --config-dir than the installed one, unless a remus-node was started for it. */
[[nodiscard]] bool order_reaches_nodes(const struct ctl *ctl);
/* Refuses if order_record() could not succeed, and sets r->order.  `g` may be NULL. */
[[nodiscard]] int order_check(struct restore *r, struct node_group *g, const struct last_inquiry *q,
			      enum cluster_presence cluster);
/* This node's disks have become the source.  After a success, no other disks boot unasked. */
[[nodiscard]] int order_record(struct restore *r);

/* ---- restore_space.c ---- */

/* Refuses if the open images cannot fit.  *is_tight: they do only when the disks' present data have gone. */
int restore_check_space(struct restore *r, const struct images *v, bool *is_tight);

/* ---- restore_plan.c ---- */

/* The writable disk with this path on any node, or NULL.  `c` may be NULL. */
const struct vm_disk *restore_disk_at(const struct vm_config *c, const char *path);
/* Checks the form of each --map, and sets r->beside.  `cfg` may be NULL. */
int restore_read_maps(struct restore *r, const struct vm_config *cfg);
/* Sets `mapped` and `target`. */
int restore_apply_maps(struct restore *r, struct saved_disks *s);
/* The image for each disk of r->cfg that is to be overwritten. */
int restore_plan(struct restore *r, const struct saved_disks *s, struct images *v);
void restore_add_note(json_t *notes, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Adds a line to r->plan. */
int restore_note(struct restore *r, const char *from, const char *to);

/* ---- restore.c ---- */

/* The whole command, but for its last lines.  restore_free() follows. */
enum ctl_exit restore_run(struct restore *r);
void restore_free(struct restore *r);

/* ---- restore_write.c ---- */

/* Overwrites the disks, unless it is a dry run. */
enum ctl_exit restore_images(struct restore *r, struct images *v);
void restore_tell_plan(enum news kind, const struct restore *r);

/* ---- archive_restore.c ---- */

enum ctl_exit archive_restore(struct restore *r, const struct restore_input *in);

/* `remusctl source`.  *reply: a new reference to that of remusd, if it was up to remusd alone; else nullptr. */
[[nodiscard]] enum ctl_exit disks_name_source(const struct ctl *ctl, json_t **reply, char *err,
					      size_t err_bytes);

#endif
