/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qemu_load.h - a pipe through which a QEMU that waits gets its device state.
 *
 * `migrate-incoming fd:` takes a pipe or a socket in every version; a plain file
 * is refused from QEMU 11 on (migration/fd.c).  A state is larger than what a
 * pipe holds, so it is written from the loop, as QEMU reads it.
 */
#ifndef REMUS_QEMU_LOAD_H
#define REMUS_QEMU_LOAD_H

#include <qb/qbloop.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct qemu_load {
	qb_loop_t *loop;
	int qemu_end, our_end; /* -1: none */
	uint8_t *data;
	size_t bytes, at;
	bool watching;
};

/* None is open; before anything else. */
void qemu_load_init(struct qemu_load *l, qb_loop_t *loop);
/* 0 or -errno; then nothing is open. */
int qemu_load_open(struct qemu_load *l);
/* QEMU has its end. */
void qemu_load_given(struct qemu_load *l);
/* Takes over `data`, whatever happens, and writes it, then the end of file.  A
 * QEMU that stops reading says why by itself (SIGPIPE has to be ignored).  0 or
 * -errno. */
int qemu_load_write(struct qemu_load *l, uint8_t *data, size_t bytes);
/* Allowed when none is open. */
void qemu_load_close(struct qemu_load *l);

#endif
