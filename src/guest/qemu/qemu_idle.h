/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qemu_idle.h - has the guest nothing to do?  By the threads of its processors, and not by
 * processor time: of another process that grows only with the kernel's ticks.
 */
#ifndef REMUS_QEMU_IDLE_H
#define REMUS_QEMU_IDLE_H

#include <stdbool.h>
#include <sys/types.h>

#define QEMU_PROCESSORS_MAX 255

/* Zeroes at first.  They are looked for once, for an answer waits during each look. */
struct qemu_processors {
	unsigned int n;
	int stat[QEMU_PROCESSORS_MAX]; /* open files */
};

/* Do all of them sleep just now?  False when none is found. */
bool qemu_processors_sleep(struct qemu_processors *p, pid_t qemu);
void qemu_processors_forget(struct qemu_processors *p);

#endif
