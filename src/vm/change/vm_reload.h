/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_reload.h - `remusctl reload`: remusd reads the configuration again.
 *
 * Keys that need a boot (vm_config_diff.h) keep the values of the running guest, whatever the file
 * says.  With "restart" in the request, a remusd without a guest discards its checkpoint and
 * executes itself again, so that the whole file applies.
 */
#ifndef REMUS_VM_RELOAD_H
#define REMUS_VM_RELOAD_H

#include <jansson.h>
#include <limits.h>
#include <stdbool.h>
#include <stddef.h>

#include "config_lines.h"

struct ipc_request;
struct vm;

/* The reply has "changes": [{key, before, after, effect}]. */
void vm_reload(struct vm *vm, struct ipc_request *req, const json_t *args);
/* The request "rekey": its "key_file" must be the one in use.  The files are read again unless
 * "check" is true. */
void vm_rekey(struct vm *vm, struct ipc_request *req, const json_t *args);
void vm_reload_free(struct vm *vm);

/* ---- vm_origin.c ---- */

struct vm_origin {
	char path[PATH_MAX]; /* the administrator's file */
	char copy[PATH_MAX]; /* the agent's copy, with which remusd runs under Pacemaker; or "" */
};

void vm_origin_find(const struct vm *vm, struct vm_origin *out);
/* `wanted` gets the lines of `path`, with the resource's parameters in place.  `in_force`, which
 * may be NULL, gets those of `wanted` for the keys that it `takes`, and those of `running` for the
 * others.  Both are to be freed in any case.  0, or -errno with a line. */
int vm_origin_read(const struct vm_origin *o, const char *path, const struct config_lines *running,
		   struct config_lines *wanted, bool (*takes)(const char *key),
		   struct config_lines *in_force, char *err, size_t err_bytes);
bool vm_origin_is_live(const char *key); /* it needs no boot */
/* A parameter of the resource stands in the place of this key. */
bool vm_origin_overrides(const struct vm *vm, const char *key);
/* Under Pacemaker, these become the agent's copy for the next remusd.  0, or -errno with a line. */
int vm_origin_store(const struct vm *vm, const struct config_lines *lines, char *err,
		    size_t err_bytes);

#endif
