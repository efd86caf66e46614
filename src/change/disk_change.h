/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * disk_change.h - the configuration of a running VM gains or loses a writable disk, on all nodes.
 *
 *	add:	new_disk = LINE ─▶ the primary copies it ─▶ disk = LINE ─▶ it joins every store
 *	remove:	later disks get their numbers written, and the line goes ─▶ every store drops it
 *
 * No guest has a new_disk, also after a failover or a boot.  So an attempt that is interrupted costs
 * nothing, and the next one begins again.  Results are those of config_change.h.
 */
#ifndef REMUS_DISK_CHANGE_H
#define REMUS_DISK_CHANGE_H

#include "node/config_change.h"

/* For one more writable disk; -1: there is none. */
int disk_change_free_number(const struct vm_config *c);

/* `value`: of the disk's line, with its number.  `source`: the node whose content may overwrite
 * the backup's, or NULL.  Waits for the copy, however long it takes. */
enum ctl_exit disk_change_add(struct config_change *c, const struct ctl *ctl, const char *value,
			      const char *source, char *err, size_t err_bytes);
/* Only the edits.  After their commit, disk_change_await() has the stores drop disk[index]. */
enum ctl_exit disk_change_remove(struct config_change *c, const struct ctl *ctl, unsigned int index,
				 char *err, size_t err_bytes);
/* Gives up the new_disk. */
enum ctl_exit disk_change_withdraw(struct config_change *c, const struct ctl *ctl, char *err,
				   size_t err_bytes);
/* Until every store has the configuration's disks.  The guest must not get one before. */
enum ctl_exit disk_change_await(struct config_change *c, const struct ctl *ctl, char *err,
				size_t err_bytes);

#endif
