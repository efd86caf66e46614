/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * durable_file.h - small files that outlive a crash, and can be written anew on
 * a full disk.
 *
 * Beside PATH lies PATH.new, with a block of its own that is never given back.
 * New content is written there, in place, and then the two files change names:
 * neither takes room, nor quota, nor a descriptor more than there are.  So a
 * file that could be stored once can be stored again when others have filled
 * the disk.  (Copy-on-write file systems need a new block for each write all
 * the same; btrfs does not, where it keeps data apart from metadata.)
 */
#ifndef REMUS_DURABLE_FILE_H
#define REMUS_DURABLE_FILE_H

#include <stddef.h>

/* What is kept free of others: longer content may need room that is not there. */
#define DURABLE_FILE_BYTES 4096

/* Write `bytes` to `path` so that after a crash the file holds either the old
 * or the new content, whole.  Mode 0600.  0 or -errno; after an error the old
 * content is still there, or, when only the directory could not be synced, the
 * new. */
int durable_file_write(const char *path, const void *data, size_t bytes);

/* fsync the directory that holds `path`, so that a rename in it lasts.  0 or -errno. */
int durable_file_sync_dir(const char *path);

/* Make the room that the next durable_file_write() of `path` needs, before it is
 * needed.  0; or -errno: that one may fail now.  `path` itself need not be there,
 * and keeps its content. */
int durable_file_keep_room(const char *path);

/* Cheap, to be asked often: would durable_file_write() work now?  Room that is
 * missing is made if there is any by now.  0 or -errno. */
int durable_file_check(const char *path);

#endif
