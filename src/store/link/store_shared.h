/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * store_shared.h - the proof that both nodes see the same shared disks, at the start of each
 * link and before its PLAN.  For each disk, until one of them succeeds:
 *
 *	the primary				the backup
 *	SHARED_ASK identity ──────────────────▶ SHARED_SEEN its world-wide name
 *	writes a probe; SHARED_ASK sector ────▶ SHARED_SEEN its digest of that sector
 *	touches a file; SHARED_ASK ctime ─────▶ SHARED_SEEN the file's time of change
 *	SHARED_PROVEN, after the last disk ───▶
 *
 * The primary never says which answer it expects.  The guest's requests wait only while a
 * probe is written or removed, never for the backup.
 */
#ifndef REMUS_STORE_SHARED_H
#define REMUS_STORE_SHARED_H

#include "store_link.h"

/* The primary.  0 also where the disks are not shared, or the backup cannot answer; else the
 * link has failed. */
int store_shared_prove(struct link *l);
/* The backup: a DISK_STATE from the primary.  -EBADMSG: it is none of the above. */
int store_shared_answer(struct link *l, const struct store_frame *f);

/* Removes probes that a failed node has left; logs an error.  This node runs the guest, and
 * holds `disks`, and `epochs` for writing. */
void store_shared_tidy(struct store *s);

/* For the status: "no", "proven" by the newest link, or "unproven". */
const char *store_shared_to_str(const struct store *s);

#endif
