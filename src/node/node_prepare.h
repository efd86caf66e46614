/* SPDX-License-Identifier: GPL-2.0-or-later */
/* node_prepare.h - a node judges a configuration. */
#ifndef REMUS_NODE_PREPARE_H
#define REMUS_NODE_PREPARE_H

#include "node_session.h"

/* A file to create for the disk with this index. */
MESSAGE(blank_wish, (COUNT, disk, NEEDED, VM_DISKS_MAX - 1), (INT, bytes, NEEDED, 1, INT64_MAX));

/* Records the change; with the `id` "" it only checks.  `old_conf` and `old_next` are what the caller has
 * read.  The other members are those of struct node_change and struct node_member. */
MESSAGE(prepare_request, (TEXT, id, NEEDED), (PACKED, old_conf, NULLABLE),
	(PACKED, old_next, NULLABLE), (PACKED, conf, NEEDED), (PACKED, next, NULLABLE),
	(PACKED, own, OPTIONAL), (BYTES, key, OPTIONAL), (BOOL, lacks_files, OPTIONAL),
	(BOOL, adopts, OPTIONAL), (BOOL, attaches, OPTIONAL), (LIST, create, OPTIONAL, blank_wish));
/* After a check, `images` has the bytes of each disk here, or -1 for one that is missing. */
MESSAGE(prepare_reply, (LINES, problems, NEEDED), (INTS, images, OPTIONAL));
NODE_DECLARE(prepare, prepare_request, prepare_reply);

/* Of the configuration that is installed; with `next_boot`, of the one that a boot would take. */
MESSAGE(check_request, (BOOL, next_boot, OPTIONAL));
MESSAGE(check_reply, (LINES, problems, NEEDED));
NODE_DECLARE(check, check_request, check_reply);

#endif
