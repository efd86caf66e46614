/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * node_files.h - a VM's files in this node's configuration directory, and this node's part in a
 * change of them.
 *
 * A change is recorded in .NAME.change, which holds the new files:
 *
 *	(none) ─prepare─▶ "prepared" ─commit─▶ "committed" ─install─▶ "installed" ─forget─▶ (none)
 *	                      '─forget─▶ (none)
 *
 * Each step is one durable write.  After a crash, the next holder of the lock repeats the install.
 */
#ifndef REMUS_NODE_FILES_H
#define REMUS_NODE_FILES_H

#include <limits.h>

#include "config_doc.h"
#include "node_link.h"

struct node_files {
	const char *dir, *vm;
	char conf[PATH_MAX], next[PATH_MAX], change[PATH_MAX], lock[PATH_MAX];
	char key[PATH_MAX]; /* NAME.key */
	int lock_fd;	    /* -1: not locked */
};

/* `dir` and `vm` must outlive `f`. */
void node_files_init(struct node_files *f, const char *dir, const char *vm);

/* Those that return an int: 0, or -errno with a line. */

/* -EBUSY: another command had the lock for all of `wait_ms`. */
int node_files_lock(struct node_files *f, int wait_ms, char *err, size_t err_bytes);
void node_files_unlock(struct node_files *f);

/* NAME.conf and NAME.conf.next.  One that is missing or invalid is no failure. */
int node_files_read(const struct node_files *f, struct config_doc *conf, struct config_doc *next,
		    char *err, size_t err_bytes);
/* {"id", "state", "conf", "next", "key"}, the last three by base64_of(), and the "blanks" of
 * node_blanks.h; NULL: none. */
json_t *node_files_change(const struct node_files *f);

/* The first key is that of NAME.conf, the second that of a recorded change, or else
 * KEY_FILE.other.  A VM without a configuration has NAME.key and `key`. */
int node_files_key(const struct node_files *f, bool second, struct node_key *key, char *err,
		   size_t err_bytes);

/* These need the lock. */
int node_files_prepare(const struct node_files *f, json_t *change, char *err, size_t err_bytes);
int node_files_commit(const struct node_files *f, const char *id, char *err, size_t err_bytes);
int node_files_forget(const struct node_files *f, char *err, size_t err_bytes);

/* Calls `fn` with each configuration of another VM here, NAME.conf.next too, until it returns
 * true.  It gets NULL for a file that is invalid. */
typedef bool node_other_fn(void *ctx, const struct vm_config *other);
bool node_files_others(const struct node_files *f, node_other_fn *fn, void *ctx);
/* Does another VM here use this key file, or may an invalid configuration do so? */
bool node_files_key_is_shared(const struct node_files *f, const char *path);

/* Does remus-node(8) run for this directory? */
bool ctl_is_served(const char *config_dir);
/* Does a remusd of the VM exist here, even one that does not answer? */
bool node_has_remusd(const char *vm);
/* Does a guest or a replica wait for the next remusd?  `c` may be NULL. */
bool node_has_preserved(const struct vm_config *c);

/* By name, or by device and inode. */
bool node_same_file(const char *a, const char *b);
/* Is `n` this host, by `uname -n` or by its address?  Pacemaker's name for it may be another. */
bool node_may_be_self(const struct vm_node *n);
/* This host's index in listed[], the name before the address; -1: none. */
int node_self(const struct vm_config *c);

#endif
