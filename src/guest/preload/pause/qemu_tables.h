/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qemu_tables.h - QEMU's list of the sections of a device state, and their tables of fields.
 *
 * Both are only read.  Their layout is recognised by what is known of the first vCPU's section, and
 * device_state.c compares the outcome with QEMU's own save.
 */
#ifndef REMUS_QEMU_TABLES_H
#define REMUS_QEMU_TABLES_H

#include <stdint.h>

#include "rpc_preload.h"

union word {
	uintptr_t number;
	const void *pointer;
};

IMPORTED const union word vmstate_cpu_common[];

/* The start of a SaveStateEntry: migration/savevm.c of QEMU 7.2, 10.0 and 11.1. */
struct qemu_entry {
	const struct qemu_entry *next;
	const void *previous;
	char name[256];
	uint32_t instance, alias, version, loaded_version, id, loaded_id;
	const void *ops, *table;
	void *device;
};

/* Where QEMU has its pointer to the first entry; NULL: not found.  After sink_open(). */
const struct qemu_entry *const *qemu_entries_find(void);

#endif
