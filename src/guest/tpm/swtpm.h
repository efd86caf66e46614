/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * swtpm.h - one swtpm process.  It never outlives its parent, and its only storage is a file in
 * memory that ends with it.
 *
 * All calls return 0 or -errno.  After an error only swtpm_fail() may follow.
 */
#ifndef REMUS_SWTPM_H
#define REMUS_SWTPM_H

#include <sys/types.h>

#include "swtpm_storage.h"
#include "swtpm_wire.h"

struct swtpm {
	pid_t pid; /* 0: none runs, and the rest means nothing */
	int control, data;
	struct swtpm_storage storage;
	bool powered;
};

/* All of a TPM.  A blob without bytes is missing. */
struct tpm_state {
	struct tpm_blob permanent, transient; /* as in QEMU's device state */
	struct tpm_blob stored;		      /* the permanent part as in tpm_image.h */
};

/* Replaces the process.  `stored` is what it finds in its storage; NULL: nothing. */
int swtpm_start(struct swtpm *s, const struct tpm_blob *stored, struct time_budget *b);
int swtpm_ping(struct swtpm *s, struct time_budget *b);
/* Once for each process.  Without the transient part it is a TPM after a reset; without any state
 * and storage, a new one. */
int swtpm_power_on(struct swtpm *s, const struct tpm_state *state, struct time_budget *b);
int swtpm_execute(struct swtpm *s, uint8_t locality, const struct tpm_message *command,
		  struct tpm_message *response, struct time_budget *b);
int swtpm_save(struct swtpm *s, struct tpm_state *out, struct time_budget *b);

/* Kills the process, if one runs. */
void swtpm_stop(struct swtpm *s);
/* The same after error `rc`, with a line on its cause. */
void swtpm_fail(struct swtpm *s, int rc, char *err, size_t err_bytes);

#endif
