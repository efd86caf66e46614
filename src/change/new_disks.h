/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * new_disks.h - the writable disks that a configuration gains, and which of them `apply` creates.
 *
 * A line asks for a file by size=, or by bus=flash or bus=tpm with a path that exists on no node.  The
 * files are blank on all nodes, so the next boot needs no source.  size= is an order to the command, and
 * is cut from the text: it would be untrue after a resize.
 *
 * Each int is 0, or -errno with a line.
 */
#ifndef REMUS_NEW_DISKS_H
#define REMUS_NEW_DISKS_H

#include "node/config_plan.h"

/* For each disk of `conf` that has a bit in `disks` and exists here; else null.  A caller that may not set
 * those paths learns nothing. */
MESSAGE(found_image, (COUNT, bytes, OPTIONAL, INT64_MAX), (MAYBE, blank, OPTIONAL));
MESSAGE(images_request, (PACKED, conf, NEEDED), (COUNT, disks, NEEDED, UINT32_MAX));
MESSAGE(images_reply, (LIST, images, NEEDED, found_image));
NODE_DECLARE(images, images_request, images_reply);

/* Of one disk.  Each name is that of the first such node, or NULL. */
struct new_disk_state {
	const char *exists_on, *data_on;
	uint64_t bytes;	  /* on exists_on */
	bool is_doubtful; /* a node cannot tell whether it is blank */
};

struct new_disks {
	uint64_t size[VM_DISKS_MAX]; /* of each disk line; 0: it has none */
	struct new_disk_state found[VM_DISKS_MAX];
	json_t *create; /* for struct node_change; the caller frees it */
	config_line_fn *note;
	void *ctx;
};

/* Cuts size= out of `text`.  `path` is for messages. */
int new_disks_take_sizes(struct new_disks *n, char *text, const char *path, char *err,
			 size_t err_bytes);
/* Sets n->create.  `base` may be NULL. */
int new_disks_plan(struct new_disks *n, struct node_group *g, const struct config_doc *wanted,
		   const struct node_member *base, char *err, size_t err_bytes);
/* After that plan, when the disks have their final numbers: a note on each added disk that may have data. */
void new_disks_note_data(struct new_disks *n, const struct node_group *g,
			 const struct vm_config *wanted, const struct vm_config *now);
/* Refuses if the next boot adds a disk with data, and so would wait for `remusctl source`. */
int new_disks_check_boot(struct node_group *g, char *err, size_t err_bytes);

#endif
