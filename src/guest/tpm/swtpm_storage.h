/* SPDX-License-Identifier: GPL-2.0-or-later */
/* swtpm_storage.h - the file in memory where swtpm keeps its state.  No other process finds it by
 * a name, and it ends with the last one that has it open. */
#ifndef REMUS_SWTPM_STORAGE_H
#define REMUS_SWTPM_STORAGE_H

#include <stdbool.h>

#define SWTPM_STORAGE_OPTION_BYTES 64

struct swtpm_storage {
	int file;
	bool named;
};

/* Once, while the process is root.  A failure shows when it matters. */
void swtpm_storage_prepare(void);
/* An empty one that this host's swtpm can open, which it runs to find out.  0, or -errno.  The
 * caller closes `file`. */
int swtpm_storage_make(struct swtpm_storage *s);
/* In a child that will be swtpm: keeps it open over exec, and gives the value of --tpmstate. */
void swtpm_storage_hand_on(const struct swtpm_storage *s, char option[SWTPM_STORAGE_OPTION_BYTES]);

#endif
