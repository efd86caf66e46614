/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * twin_file.h - a JSON file that is stored with a single sync.
 *
 * As in durable_file.h, new content goes to PATH.new, is synced, and the two files exchange their
 * names.  But the directory is not synced, so a power cut may leave either file under either name.
 * Two members in front of the caller's tell them apart:
 *
 *	{"sum":"<XXH3 of the rest of this file>","follows":"<XXH3 of the previous file>",...
 *
 * A reader that knows neither member, as version 0.3.0, finds the newest content in PATH, except
 * after such a power cut.
 *
 * Threads may call these functions at the same time, each for another path.  All return 0 or -errno.
 */
#ifndef REMUS_TWIN_FILE_H
#define REMUS_TWIN_FILE_H

#include <jansson.h>
#include <stdbool.h>

/* As json_file_store(), for an object with members.  After an error either content may survive. */
int twin_file_store(const char *path, json_t *o, char *err, size_t err_bytes);
/* Call it before PATH is read: it moves the newest content there.  *torn: only PATH.new is intact,
 * and may be one store behind.  -EBADMSG: the sum is wrong, and there is no such twin.  Any other
 * fault of PATH is left to its reader. */
int twin_file_recover(const char *path, bool *torn, char *err, size_t err_bytes);

/* json_file_store(), durable_file_keep_room() and durable_file_sync_dir(), for use beside threads. */
int twin_file_store_plain(const char *path, json_t *o, char *err, size_t err_bytes);
int twin_file_keep_room(const char *path);
int twin_file_sync_dir(const char *path);

#endif
