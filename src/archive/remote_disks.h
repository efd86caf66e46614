/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * remote_disks.h - a snapshot or a restore that is typed on one node, for the disks of another.
 *
 * A result other than CTL_DONE, or below 0, comes with a line.
 */
#ifndef REMUS_REMOTE_DISKS_H
#define REMUS_REMOTE_DISKS_H

#include "image_reader.h"
#include "node/remote/remote.h"

/* ---- remote_source.c: the calls of snapshot_source.h, through s->remote, for s->reading ---- */

struct source;

enum ctl_exit remote_source_begin(struct source *s, char *err, size_t err_bytes);
int remote_source_open(struct source *s, bool as_qcow2, struct image_reader *r, char *err,
		       size_t err_bytes);
int remote_source_done(struct source *s, char *err, size_t err_bytes);
int remote_source_end(struct source *s, char *err, size_t err_bytes);

/* With `all`, the VM must have no further disk.  An `image` is an index in `disks`. */
MESSAGE(source_disk, (COUNT, number, NEEDED, VM_DISKS_MAX - 1), (PACKED, path, NEEDED));
MESSAGE(source_begin_request, (LIST, disks, NEEDED, source_disk), (BOOL, all, NEEDED),
	(BOOL, quiesce, NEEDED), (COUNT, timeout_ms, NEEDED, INT_MAX),
	(BOOL, timeout_given, NEEDED), (COUNT, stall_s, NEEDED, INT_MAX));
MESSAGE(source_begin_reply, (INTS, ids, NEEDED), (COUNT, time, NEEDED, INT64_MAX),
	(LINE, node, NEEDED));
NODE_DECLARE(source_begin, source_begin_request, source_begin_reply);

MESSAGE(source_open_request, (COUNT, image, NEEDED, VM_DISKS_MAX - 1), (BOOL, qcow2, NEEDED),
	(BOOL, last, NEEDED));
MESSAGE(source_open_reply, (COUNT, bytes, NEEDED, INT64_MAX));
NODE_DECLARE(source_open, source_open_request, source_open_reply);

MESSAGE(source_data_request, (COUNT, at, NEEDED, INT64_MAX));
MESSAGE(source_data_reply, (COUNT, begin, NEEDED, INT64_MAX), (COUNT, end, NEEDED, INT64_MAX));
NODE_DECLARE(source_data, source_data_request, source_data_reply);

MESSAGE(source_read_request, (COUNT, at, NEEDED, INT64_MAX),
	(COUNT, bytes, NEEDED, IMAGE_CHUNK_BYTES));
MESSAGE(source_read_reply, (BYTES, data, NEEDED));
NODE_DECLARE(source_read, source_read_request, source_read_reply);

MESSAGE(source_done_request, (COUNT, image, NEEDED, VM_DISKS_MAX - 1));
NODE_DECLARE(source_done, source_done_request, nothing);
NODE_DECLARE(source_end, nothing, nothing);

/* ---- remote_restore.c ---- */

struct restore;

/* `files` has the path here for each name, as base64_of_text() makes it.  r->remote gets them, and
 * restores the one named `input`, or with "" their directory. */
enum ctl_exit remote_restore(struct restore *r, json_t *files, const char *input);

MESSAGE(restore_file_request, (TEXT, name, NEEDED));
NODE_DECLARE(restore_file, restore_file_request, nothing);

MESSAGE(restore_put_request, (COUNT, at, NEEDED, INT64_MAX), (BYTES, data, NEEDED));
NODE_DECLARE(restore_put, restore_put_request, nothing);

MESSAGE(restore_close_request, (COUNT, bytes, NEEDED, INT64_MAX),
	(INT, mtime_s, NEEDED, INT64_MIN, INT64_MAX), (COUNT, mtime_ns, NEEDED, 999999999));
NODE_DECLARE(restore_close, restore_close_request, nothing);

/* `shown` is the input's name as it was typed.  Each of `maps` is base64. */
MESSAGE(restore_line, (LINE, from, NULLABLE), (LINE, to, NULLABLE));
MESSAGE(restore_run_request, (TEXT, input, NEEDED), (PACKED, shown, NEEDED), (TEXTS, maps, NEEDED),
	(PACKED, disk, NULLABLE), (TEXT, without, OPTIONAL), (BOOL, dry_run, NEEDED),
	(COUNT, timeout_ms, NEEDED, INT_MAX));
MESSAGE(restore_run_reply, (LIST, disks, NEEDED, restore_line), (LINES, notes, NEEDED));
NODE_DECLARE(restore_run, restore_run_request, restore_run_reply);

#endif
