/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_key.h - the replication key changes while remusd runs.  Open connections stay. */
#ifndef REMUS_VM_KEY_H
#define REMUS_VM_KEY_H

#include <jansson.h>
#include <stddef.h>

struct ipc_request;
struct vm;

/* Puts the keys of `key_file` and of KEY_FILE.other in force.  0; or -errno with a line, and then
 * nothing has changed. */
int vm_key_read(struct vm *vm, const char *key_file, char *err, size_t err_bytes);

/* Once remusd can be asked.  A rekey since it read its configuration has found nobody to tell. */
void vm_key_begin(struct vm *vm);

/* The request "rekey": its "key_file" must be the one in use.  The files are read again unless
 * "check" is true. */
void vm_rekey(struct vm *vm, struct ipc_request *req, const json_t *args);

/* Once a second.  Is the key in force that of the file, and on a primary, that of its backup?  0, or
 * -errno with a line.  The peer's word may be a second old. */
int vm_key_check(struct vm *vm, char *err, size_t err_bytes);
void vm_key_free(struct vm *vm);

#endif
