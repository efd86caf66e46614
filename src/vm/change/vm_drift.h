/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_drift.h - for the status: how this node's configuration file differs from the running
 * configuration, from the peer's file, and from NAME.conf.next.
 */
#ifndef REMUS_VM_DRIFT_H
#define REMUS_VM_DRIFT_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

struct vm;

/* All zero: nothing has been read. */
struct vm_drift {
	struct drift_reader *reader;
	char *values[2]; /* vm_config_values(); NULL: missing or invalid */
	char error[512];
};

/* Once a second.  A file is read beside the loop, and only when it has changed. */
void vm_drift_check(struct vm *vm);
/* Adds config_error, config_differs, config_unapplied and config_next_boot. */
void vm_drift_add_status(struct vm *vm, json_t *status);
void vm_drift_free(struct vm *vm);

/* {key, before, after, effect}; NULL: out of memory.  Without `whole`, long values are cut. */
json_t *vm_change_json(const char *key, const char *before, const char *after, bool whole);

#endif
