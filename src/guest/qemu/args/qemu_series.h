/* SPDX-License-Identifier: GPL-2.0-or-later */
/* qemu_series.h - which series of QEMU, such as 10.0, may have short pauses. */
#ifndef REMUS_QEMU_SERIES_H
#define REMUS_QEMU_SERIES_H

#include <stdbool.h>

struct qemu_series {
	char name[16];
};

/* From the first line of --version.  "0.0": it has no version. */
struct qemu_series qemu_series_of(const char *banner);
/* It has passed tests/qemu/conformance.sh, or was admitted in `state_dir`.  May block. */
bool qemu_series_is_proven(struct qemu_series s, const char *state_dir);
/* Creates STATE_DIR/qemu-SERIES.qualified, and the directory.  0 or -errno. */
int qemu_series_admit(struct qemu_series s, const char *state_dir);

#endif
