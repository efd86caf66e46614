/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_key.h - the replication key changes while remusd runs.  Open connections stay. */
#ifndef REMUS_VM_KEY_H
#define REMUS_VM_KEY_H

#include <stddef.h>
#include <stdint.h>

struct key_pair;
struct vm;

/* Puts the keys in force.  0; or -errno with a line, and then nothing has changed. */
int vm_key_take(struct vm *vm, const struct key_pair *keys, char *err, size_t err_bytes);

/* Once remusd can be asked.  A rekey since it read its configuration has found nobody to tell. */
void vm_key_begin(struct vm *vm);

/* Once a second.  Is the key in force that of the file, and on a primary, that of its backup?  0, or
 * -errno with a line.  The peer's word may be a second old. */
int vm_key_check(struct vm *vm, char *err, size_t err_bytes);
/* How long that check has been waiting for the file. */
uint64_t vm_key_age_ms(const struct vm *vm);
void vm_key_free(struct vm *vm);

#endif
