/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qemu_trial.h - would a takeover work?  Found out while the primary lives.
 *
 * A second QEMU, made as the standby's is, loads a committed device state in the
 * same way, and is ended before it runs anything.  It sees the standby's memory
 * through a private mapping, so that nothing it does is seen by anybody; its
 * network leads nowhere.
 *
 *   start --> ready: hand it a state --> a verdict
 */
#ifndef REMUS_QEMU_TRIAL_H
#define REMUS_QEMU_TRIAL_H

#include <qb/qbloop.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "qemu_blocks.h"
#include "qemu_cmdline.h"
#include "qemu_files.h"

enum trial_verdict {
	TRIAL_GOOD,
	TRIAL_BAD,     /* QEMU refused the state, or aborted on it: `why` is its reason */
	TRIAL_NO_START, /* QEMU has exited by itself before it was ready */
	TRIAL_QUEUE_MOVED, /* a virtio device refused its state, which the memory is ahead of */
	TRIAL_UNKNOWN, /* it tells nothing of a takeover: it was killed, or too slow */
};

struct qemu_trial;

struct qemu_trial_start {
	qb_loop_t *loop;
	struct qemu_start start; /* as the standby's */
	const struct qemu_files *files;
	const char *preload; /* qemu_process.h */
	const struct qemu_blocks *blocks;
	/* Once, from the loop.  Call qemu_trial_free() some time; it is allowed
	 * here. */
	void (*done)(void *ctx, enum trial_verdict v, const char *why);
	void *ctx;
};

/* 0, or -errno with a line in `err`; then no event. */
int qemu_trial_start(struct qemu_trial **out, const struct qemu_trial_start *s,
		     char *err, size_t err_bytes);
/* It waits for a state. */
bool qemu_trial_ready(const struct qemu_trial *t);
/* `data`, as qemu_stream_make() made it, is taken over. */
void qemu_trial_load(struct qemu_trial *t, uint8_t *data, size_t bytes);
/* Ends it; no event.  NULL is allowed. */
void qemu_trial_free(struct qemu_trial *t);

#endif
