/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qemu_genid.h - the VM generation ID, by which a guest learns that it was copied or set back.  Pure.
 *
 * Each QEMU writes the ID of its own command line into a guest that it loads (vmgenid_post_load() in
 * hw/acpi/vmgenid.c, 7.2 and 10.0).  So the ID is chosen at the boot, and goes with the guest.
 */
#ifndef REMUS_QEMU_GENID_H
#define REMUS_QEMU_GENID_H

#include <stdbool.h>
#include <stdint.h>

#include "qemu_words.h"

#define QEMU_GENID_BYTES 16

struct qemu_genid {
	uint8_t byte[QEMU_GENID_BYTES];
};

bool qemu_genid_is_set(const struct qemu_genid *id);

/* For a boot.  Not set if `args` have no such device, or an ID that QEMU is to refuse.  Without an
 * ID in `args` it is `random`.  Else it is theirs, changed by `restored`, a number that is new after
 * each restore of the disks; 0: there was none. */
struct qemu_genid qemu_genid_choose(char *const *args, uint64_t restored,
				    const struct qemu_genid *random);

/* The value of an option of `args`, as a word.  `id` may be NULL. */
void qemu_genid_word(struct qemu_words *w, const char *option, const char *value,
		     const struct qemu_genid *id);

#endif
