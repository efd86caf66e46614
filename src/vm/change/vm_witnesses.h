/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_witnesses.h - remusd's part of `remusctl witness`. */
#ifndef REMUS_VM_WITNESSES_H
#define REMUS_VM_WITNESSES_H

#include <jansson.h>

struct ipc_request;
struct vm;

/* "take": the file's arbiter and witnesses come into force, unless the reply says "busy".  A step
 * between `operator` and `witness` that leaves out `both` is refused.  "retire": see arbiter.h.
 * The reply is the census, with "arbiter", "primary", "apart" and "overridden". */
void vm_witnesses(struct vm *vm, struct ipc_request *req, const json_t *args);
void vm_witnesses_free(struct vm *vm);

#endif
