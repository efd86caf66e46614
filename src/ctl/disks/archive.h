/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * archive.h - a snapshot of a whole VM, in a directory: remus-disks(7).
 *
 *	VM.conf and the files beside it, VM.diskN, and archive.json with the checksum of each
 *
 * In an incremental archive a disk is a qcow2 overlay, whose backing file is that disk in the previous
 * archive.  qemu-img makes it by comparing the two, so nothing tracks writes, and the chain knows nothing
 * of nodes, failovers or reboots.
 *
 * Since version 0.5.0 the index may have "node", and "disk_id" for each disk there: disk_traits.h.
 *
 * An int is 0, or -errno with a line.
 */
#ifndef REMUS_ARCHIVE_H
#define REMUS_ARCHIVE_H

#include <limits.h>
#include <time.h>

#include "guardian.h"
#include "remusctl.h"
#include "vm_config.h"

#define ARCHIVE_INDEX "archive.json"
#define ARCHIVE_FORMAT 1
#define ARCHIVE_CHAIN_MAX 100
/* What follows the VM's name in the names of its other files. */
#define ARCHIVE_DOMAIN ".libvirt.xml"
#define ARCHIVE_PASSWORD ".vnc" /* the entry's "path" says where it belongs */
#define ARCHIVE_XL ".cfg"	/* likewise */

/* ---- archive_index.c ---- */

bool archive_is(const char *dir);
/* Reads the index of this VM's archive, and checks every file of it and of those before it; of the
 * disks just `only`, unless that is "".  *index is a new reference, and has the further member "links",
 * their number. */
int archive_open(json_t **index, const char *dir, const char *vm, const char *only, char *err,
		 size_t err_bytes);
/* The archive's VM.conf. */
int archive_config(struct vm_config **out, const char *dir, const char *vm, char *err,
		   size_t err_bytes);
/* The entry of index's "files"; NULL: there is none. */
const json_t *archive_file(const json_t *index, const char *name);
/* Syncs the file, and appends its entry.  It takes `more`, further members, which may be NULL. */
int archive_add(json_t *index, const char *dir, const char *name, json_t *more, char *err,
		size_t err_bytes);

/* ---- archive_work.c ---- */

/* A directory of unfinished files.  It is removed however this process ends. */
struct workplace {
	char path[PATH_MAX - 128];
	struct guardian guardian;
};

/* `prefix` NULL: in $TMPDIR, or else /var/tmp. */
int workplace_open(struct workplace *w, const char *prefix, char *err, size_t err_bytes);
void workplace_close(struct workplace *w);
/* Runs a program with the lowest priority; `in` and `out` as in child_run.h. */
int archive_run(const char *const *argv, int in, int out, char *err, size_t err_bytes);
/* The same for a comparison, which `what` names in errors.  0: equal; 1: different; or -errno. */
int archive_compare(const char *const *argv, const char *what, char *err, size_t err_bytes);
/* DIR/NAME in `out`, which it returns; "" if that is too long. */
const char *archive_path(char out[PATH_MAX], const char *dir, const char *name);

/* ---- archive_write.c: for ctl->more[0], where "-" is a tar stream ---- */

enum ctl_exit archive_write(const struct ctl *ctl, struct vm_config *cfg, char *err,
			    size_t err_bytes);

/* ---- remusctl_snapshot.c ---- */

/* All writable disks, into a directory.  *moment is a new object with "time" and "current". */
enum ctl_exit snapshot_disks(const struct ctl *ctl, struct vm_config *cfg, char *dir,
			     json_t **moment, char *err, size_t err_bytes);
void snapshot_tell_time(const char *vm, time_t when, bool current); /* on standard error */

#endif
