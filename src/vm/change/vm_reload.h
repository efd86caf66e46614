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
#include <stdbool.h>
#include <stddef.h>

struct config_lines;
struct ipc_request;
struct vm;

/* The reply has "changes": [{key, before, after, effect}]. */
void vm_reload(struct vm *vm, struct ipc_request *req, const json_t *args);

/* ---- vm_origin.c ---- */

/* The administrator's file.  Under Pacemaker remusd runs with the agent's copy of it. */
const char *vm_origin_path(const struct vm *vm, char *buf, size_t bytes);
/* `wanted` gets the lines of `path`, with the resource's parameters in place.  `in_force`, which
 * may be NULL, gets those of `wanted` for the keys that it `takes`, and the running guest's for the
 * others.  Both are to be freed in any case.  0, or -errno with a line. */
int vm_origin_read(const struct vm *vm, const char *path, struct config_lines *wanted,
		   bool (*takes)(const char *key), struct config_lines *in_force, char *err,
		   size_t err_bytes);
bool vm_origin_is_live(const char *key); /* it needs no boot */
/* A parameter of the resource stands in the place of this key. */
bool vm_origin_overrides(const struct vm *vm, const char *key);
/* Under Pacemaker, these become the agent's copy for the next remusd.  0, or -errno with a line. */
int vm_origin_store(const struct vm *vm, const struct config_lines *lines, char *err,
		    size_t err_bytes);

#endif
