/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * witness_transfer.h - one POST to a witness, by libcurl: the request as bytes, the
 * answer as bytes and a few numbers.  It knows no key and believes nothing: what
 * the answer is worth, witness_client.c finds out.
 *
 * Both are structs without pointers, so that the transfer can happen in another
 * process (witness_apart.h).
 */
#ifndef REMUS_WITNESS_TRANSFER_H
#define REMUS_WITNESS_TRANSFER_H

#include <stddef.h>
#include <stdint.h>

#include "witness_auth.h"

struct transfer_request {
	uint32_t number; /* the caller's: the answer has it too */
	char url[512];
	char auth[WITNESS_AUTH_MAX]; /* value of WITNESS_AUTH_HEADER */
	uint32_t body_bytes;
	char body[WITNESS_BODY_MAX + 1]; /* terminated */
};

struct transfer_answer {
	uint32_t number;
	int32_t rc;	/* 0: there is an answer; -errno: `why` */
	int32_t status; /* HTTP's */
	int64_t time_s; /* the witness's wall clock; 0: it has not told */
	/* Of a status other than 200: what the witness says, or somebody in its
	 * place.  Perhaps no text at all. */
	char why[256];
	char auth[WITNESS_AUTH_MAX]; /* "": none */
	uint32_t body_bytes;
	char body[WITNESS_ANSWER_MAX + 1]; /* terminated */
};

/* What of a struct is worth passing on. */
#define TRANSFER_BYTES(p) (offsetof(__typeof__(*(p)), body) + (p)->body_bytes)

#ifdef HAVE_LIBCURL
#include <curl/curl.h>

struct transfer;

/* Ready for curl's multi interface; the request is copied.  `ca_file`: NULL for
 * the system's; timeout_ms: all in all.  0, or as curl_names_resolve(). */
int transfer_new(struct transfer **out, const struct transfer_request *q, const char *ca_file,
		 uint32_t timeout_ms);
CURL *transfer_easy(struct transfer *t);
struct transfer *transfer_of(CURL *easy);
/* curl is done with it.  Valid until transfer_free(). */
const struct transfer_answer *transfer_end(struct transfer *t, CURLcode r);
/* It is in no multi handle any more.  NULL is allowed. */
void transfer_free(struct transfer *t);
#endif

#endif
