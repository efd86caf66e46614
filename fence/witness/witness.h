/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * witness.h - what a witness answers: from a request's bytes to an answer's.
 * No socket, no file, no clock of its own; the disk is a table of functions, so that
 * tests and the fuzzer can be one.
 *
 * The order of checks is that of their cost: what the head of a request shows
 * (witness_head), then, with the body, the signature, the nonce, the JSON.
 */
#ifndef REMUS_WITNESS_H
#define REMUS_WITNESS_H

#include <jansson.h>

#include "ticket_acceptor.h"
#include "util.h"
#include "vote_lease.h"
#include "witness_auth.h"
#include "witness_config.h"
#include "witness_evidence.h"

struct witness; /* opaque */

/* As store_load(), store_save() and store_note(); 0 or -errno with a line.  save(), and note()
 * with nodes, may also return -EINPROGRESS, and report the result by witness_stored(). */
struct witness_disk {
	int (*load)(void *ctx, const char *vm, struct ticket_acceptor *a,
		    char *err, size_t err_bytes);
	int (*save)(void *ctx, const char *vm, const struct ticket_acceptor *a,
		    char *err, size_t err_bytes);
	int (*note)(void *ctx, const char *vm, const json_t *nodes, char *err, size_t err_bytes);
	void *ctx;
};

/* CLOCK_BOOTTIME and CLOCK_REALTIME. */
struct witness_now {
	uint64_t boot_ms, wall_ms;
};

static inline struct witness_now witness_now(void)
{
	return (struct witness_now){ now_boot_ms(), now_wall_ns() / NS_PER_MS };
}

/* `c` is kept by the caller.  0 or -errno with a line. */
int witness_new(struct witness **out, const struct witness_config *c,
		const struct witness_disk *disk, struct witness_now now,
		char *err, size_t err_bytes);
void witness_free(struct witness *w);
/* Another configuration, also kept by the caller.  Leases, votes and evidence stay.  It is in force
 * even after an error, which names a VM that could not be added. */
int witness_reconfigure(struct witness *w, const struct witness_config *c, uint64_t now_ms,
			char *err, size_t err_bytes);
/* A VM without a `vm` line, as note() has stored it.  0, or -errno with a line. */
int witness_recall(struct witness *w, const char *vm, const json_t *nodes, uint64_t now_ms,
		   char *err, size_t err_bytes);

/* In place of a status, without a body: the request waits for the disk. */
#define WITNESS_WRITING 1 /* for a write that it has begun */
#define WITNESS_QUEUED 2  /* for another write of its VM */

struct witness_reply {
	unsigned int status;
	char *body;		     /* JSON; free() it; NULL: out of memory */
	char auth[WITNESS_AUTH_MAX]; /* Remus-Auth; "": none */
};

/* What the head shows.  `body_bytes` < 0: the length was not announced;
 * `header`: the value of Remus-Auth, or NULL.  0: go on, with *a; else the
 * status to refuse with, and reason. */
unsigned int witness_head(const struct witness *w, const char *method,
			  const char *path, int64_t body_bytes,
			  const char *header, struct witness_now now,
			  struct witness_auth *a, const char **why);

/* The whole request, whose head was let pass. */
void witness_request(struct witness *w, const char *path,
		     const struct witness_auth *a, const char *body,
		     size_t bytes, struct witness_now now,
		     struct witness_reply *reply);
/* The write of this VM has ended; `why` explains an error.  Then resume the requests that wait,
 * beginning with those of WITNESS_WRITING. */
void witness_stored(struct witness *w, const char *vm, int rc, const char *why);
/* As witness_request(), only for a request that waits.  It may have to wait again. */
void witness_resume(struct witness *w, const char *path, const struct witness_auth *a,
		    const char *body, size_t bytes, struct witness_now now,
		    struct witness_reply *reply);
/* {"error":"..."}, unsigned. */
void witness_refusal(struct witness_reply *reply, unsigned int status,
		     const char *why);

/* Call every 100 ms: notices times in which this process could not run. */
void witness_tick(struct witness *w, uint64_t boot_ms);

/* The time that a failover allows for one store.  0: no VM reports, so nothing needs a check. */
uint32_t witness_store_limit_ms(const struct witness *w, uint64_t boot_ms);
/* The verdict of a check of the disk.  After false, and after a failed save(), replies to reports
 * carry "stores": false until this is called with true. */
void witness_disk_checked(struct witness *w, bool stores);

/* From now on, replies to reports carry "leaving": true. */
void witness_leave(struct witness *w);
/* This witness has a seat in the roster of a VM whose primary or standby has just reported. */
bool witness_is_needed(const struct witness *w, uint64_t boot_ms);

/* Of the configuration's vm[i]: for the probes.  NULL: it could not be added. */
struct evidence *witness_evidence(struct witness *w, unsigned int i);

#endif
