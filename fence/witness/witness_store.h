/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * witness_store.h - the witness's state directory: identity and one register a
 * virtual machine; remus-witness(8), "The state directory".
 *
 * An acceptor that forgot is no acceptor.  So a register that is missing or a copy gets a new
 * ID, which has no vote (ticket_roster.h).  What is damaged or another witness's is an error.
 *
 * Threads may use an open store at the same time, each for another VM.
 */
#ifndef REMUS_WITNESS_STORE_H
#define REMUS_WITNESS_STORE_H

#include "ticket_acceptor.h"
#include "witness_config.h"
#include <jansson.h>

struct store {
	const char *dir; /* of the configuration, which outlives this */
	char id[33];
	char born[32]; /* the identity file's time of birth, which no copy has; "": unknown */
	int lock_fd;
};


/* Take the lock and read the identity, or make one.  -EADDRINUSE: another one runs. */
int store_open(struct store *s, const struct witness_config *c, char *err,
	       size_t err_bytes);
void store_close(struct store *s);

/* Sets a->stored and a->entropy.  A missing register is made. */
int store_load(const struct store *s, const char *vm,
	       struct ticket_acceptor *a, char *err, size_t err_bytes);
/* Durable when it returns 0; after an error, store_load() may find the old or the new. */
int store_save(const struct store *s, const char *vm,
	       const struct ticket_acceptor *a, char *err, size_t err_bytes);

/* Stores a file without meaning, in the way of store_save(). */
int store_check(const struct store *s, char *err, size_t err_bytes);

/* The nodes of a VM that the configuration lacks.  NULL removes them, and the register. */
int store_note(const struct store *s, const char *vm, const json_t *nodes, char *err,
	       size_t err_bytes);
/* Calls `fn` for each of those VMs; `nodes` is NULL if its file is damaged. */
typedef void store_noted_fn(void *ctx, const char *vm, const json_t *nodes);
int store_each_noted(const struct store *s, store_noted_fn *fn, void *ctx, char *err,
		     size_t err_bytes);

#endif
