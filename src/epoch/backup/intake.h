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

struct intake;

/* `image`, of npages writable pages, and the rest outlive it.  A direct epoch sets the bits
 * of the pages that it writes to in `touched`.  0 or -ENOMEM. */
int intake_new(struct intake **out, uint8_t *image, uint64_t npages, struct stage *stage,
	       struct page_bitmap *touched);
void intake_free(struct intake *in); /* NULL is allowed */

/* An epoch begins: staged, or direct into the image.  What was open is dropped. */
void intake_begin(struct intake *in, const struct wire_begin *b);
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
