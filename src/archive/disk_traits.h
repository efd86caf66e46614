/* SPDX-License-Identifier: GPL-2.0-or-later */
/* disk_traits.h - reads what disk_match.h decides by.  A trait that cannot be read proves nothing, so
 * each function has a result for that, and no error. */
#ifndef REMUS_DISK_TRAITS_H
#define REMUS_DISK_TRAITS_H

#include "disk_match.h"
#include "node/node_group.h"
#include "node/node_session.h"

/* As in disk_identity.h; 0: not known. */
uint64_t disk_id(const char *path);
/* When the file was created, as a Unix time; 0: not known, as of a volume. */
uint64_t disk_birth_ms(const char *path);
/* DISK_HEAD_BYTES as the guest sees them; zeroes where they cannot be read.  `scratch` is a directory
 * for temporary files. */
void disk_read_head(const char *path, bool qcow2, const char *scratch, uint8_t *head);
/* The disk is missing, or all zeroes to the guest.  This may read all of it. */
bool disk_has_no_data(const char *path, bool qcow2, const char *scratch);

/* A remusd serves its disks by their numbers, and keeps its configuration when the file is edited.
 * Refuses if it has another disk under a number of `cfg`, or with `of_all` a further one.
 * Without a remusd, it refuses if another node's file numbers a disk differently, or if only this
 * node's has one.  0, or -errno with a line. */
int disks_check_applied(const struct ctl *ctl, const struct vm_config *cfg, bool of_all,
			struct node_look *look, char *err, size_t err_bytes);
/* The same by the store's record here, which needs no other node. */
int disks_check_numbers(const struct vm_config *cfg, char *err, size_t err_bytes);

/* A bit for each disk that this node's store has last had. */
MESSAGE(disk_numbers_reply, (COUNT, numbers, NEEDED, UINT32_MAX));
NODE_DECLARE(disk_numbers, nothing, disk_numbers_reply);

#endif
