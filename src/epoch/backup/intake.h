/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * intake.h - what a peer sends of an epoch is read here: payloads unpacked, pages staged,
 * the digest checked (S5, S8).
 *
 * Any bytes may come.  Only a direct epoch writes to the image.
 */
#ifndef REMUS_INTAKE_H
#define REMUS_INTAKE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "stage.h"
#include "wire.h"

#define INTAKE_EXPECT_MAX 16u

struct intake;

struct intake_payload {
	const uint8_t *data;
	size_t bytes;
};

/* `image`, of npages writable pages, and the rest outlive it.  A direct epoch sets the bits
 * of the pages that it writes to in `touched`.  0 or -ENOMEM. */
int intake_new(struct intake **out, uint8_t *image, uint64_t npages, struct stage *stage,
	       struct page_bitmap *touched);
void intake_free(struct intake *in); /* NULL is allowed */
/* Before the first epoch: these threads, which outlive it, help with the pages of epochs that have
 * WIRE_BEGIN_HASHED.  0 or -ENOMEM. */
int intake_use_threads(struct intake *in, struct thread_pool *pool);

/* An epoch begins: staged, or direct into the image.  What was open is dropped. */
void intake_begin(struct intake *in, const struct wire_begin *b);
/* The next calls are intake_pages() of these 1 to INTAKE_EXPECT_MAX payloads, which stay in place
 * until the last of them returns or one fails.  Threads can then share them; the records and the
 * error of one payload may show only in the call for a later one. */
void intake_expect(struct intake *in, const struct intake_payload *p, unsigned int n);
/* receiver.h */
int intake_pages(struct intake *in, const uint8_t *payload, size_t len);
int intake_device(struct intake *in, const uint8_t *payload, size_t len);
bool intake_matches(struct intake *in, const struct wire_end *end, char *why,
		    size_t why_bytes);

/* Behind that: the device state of the open epoch. */
const void *intake_device_state(const struct intake *in, size_t *bytes);
uint64_t intake_records(const struct intake *in);

/* What was staged is in the image now, and the next epoch follows this one. */
void intake_committed(struct intake *in);
void intake_drop(struct intake *in);
/* No epoch is open: the next one follows one that had this device state.  0 or -ENOMEM. */
int intake_restore(struct intake *in, const void *device, size_t bytes);

#endif
