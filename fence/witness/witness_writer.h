/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * witness_writer.h - writes to the state directory, beside the loop.
 *
 * Each write has a thread of its own, so the VMs of a failed host wait for the disk together.  The
 * caller starts at most one write for each VM, and one check, at a time.
 */
#ifndef REMUS_WITNESS_WRITER_H
#define REMUS_WITNESS_WRITER_H

#include <qb/qbloop.h>

#include "witness_store.h"

struct writer; /* opaque */

struct writer_result {
	char vm[VM_NAME_MAX + 1]; /* "": a check */
	int rc;
	char why[256];
	uint64_t took_ms;
};

typedef void writer_done_fn(void *ctx, const struct writer_result *r);

/* `s` stays open until writer_free().  0, or -errno with a line. */
int writer_new(struct writer **out, const struct store *s, qb_loop_t *loop, void *ctx, char *err,
	       size_t err_bytes);
/* Waits for the writes that are under way, and does not report them. */
void writer_free(struct writer *w);

/* As those of witness_store.h; the arguments are copied, and `nodes` is not NULL.
 * -EINPROGRESS: `done` comes once, from the loop.  -ENOMEM with a line. */
int writer_save(struct writer *w, const char *vm, const struct ticket_acceptor *a,
		writer_done_fn *done, char *err, size_t err_bytes);
int writer_note(struct writer *w, const char *vm, const json_t *nodes, writer_done_fn *done,
		char *err, size_t err_bytes);
int writer_check(struct writer *w, writer_done_fn *done, char *err, size_t err_bytes);

bool writer_is_busy_with(const struct writer *w, const char *vm);

#endif
