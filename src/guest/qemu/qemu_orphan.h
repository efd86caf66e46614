/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qemu_orphan.h - the keeper (keeper.h) pauses and saves the guest of a remusd that has crashed.
 *
 * The driver keeps its note up to date (driver_qemu_note.c), and shares its channels to QEMU.
 */
#ifndef REMUS_QEMU_ORPHAN_H
#define REMUS_QEMU_ORPHAN_H

#include <stdatomic.h>
#include <sys/types.h>

#include "keeper.h"
#include "qemu_files.h"
#include "qemu_trailer.h"

struct qemu_note {
	_Atomic(enum kept_memory) memory;
	uint64_t machine; /* machine_id.h */

	/* with MEMORY_RUNS */
	pid_t pid;
	bool arrives;		     /* the guest may still be libvirt's (arrival.h) */
	bool has_library;	     /* which serves pauses */
	unsigned int synic_cpus;     /* 0: the guest has no SynIC */
	struct qemu_devices devices; /* also those that are being plugged or unplugged */
	struct qemu_extras extras;
	struct qemu_cpu cpu;
	struct qemu_tail tail;
	size_t firmware_bytes;
	uint8_t firmware[];
};

/* Blocks for as long as QEMU does.  Afterwards the guest is paused for good, and files->state has its
 * device state.  The bytes of that; -ESRCH: the guest has ended; after another -errno, call it again. */
int64_t qemu_orphan_save(struct qemu_note *note, const int fd[KEEPER_FDS],
			 struct qemu_files *files);

#endif
