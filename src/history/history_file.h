/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * history_file.h - a history in STATE_DIR/NAME.history, where it survives a crash and a reboot.
 *
 * Each row has a slot of its own, with its serial number and a checksum, and only slots that have
 * changed are written.  A torn or truncated file loses the damaged rows and no others.  A thread
 * does the writing, so that a slow disk does not delay checkpoints.
 */
#ifndef REMUS_HISTORY_FILE_H
#define REMUS_HISTORY_FILE_H

#include "history_rows.h"

struct history_file;

/* Fills `d`.  The number of damaged rows, or -errno: then `d` is empty. */
int history_file_read(struct days *d, const char *state_dir, const char *vm);
/* Reads RUN_DIR/NAME.history, which remusd 0.1.0 writes when it exits, at `*exited`.
 * 0 or -errno; -EBADMSG: it is damaged. */
int history_file_read_run_dir(struct days *d, int64_t *exited, const char *run_dir, const char *vm);

int history_file_new(struct history_file **out, const char *state_dir, const char *vm);
/* Has a copy of `d` written, without waiting; `sync`: so that it survives a power failure.
 * Returns the result of the last write that has ended, 0 or -errno. */
int history_file_save(struct history_file *f, const struct days *d, bool sync);
/* Waits for the last write, and returns its result.  -ETIMEDOUT after `wait_ms`: the thread and its
 * memory are left to the exit of the process.  NULL is allowed. */
int history_file_free(struct history_file *f, unsigned int wait_ms);

#endif
