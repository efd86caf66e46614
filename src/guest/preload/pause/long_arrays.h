/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * long_arrays.h - copies of QEMU's tables that give the same bytes sooner.
 *
 * QEMU saves an array number by number: 16,384 for the ICH9's configuration, and 1,344 for the command
 * slots of an AHCI controller.  In a copy, such an array is one field.
 */
#ifndef REMUS_LONG_ARRAYS_H
#define REMUS_LONG_ARRAYS_H

/* The table itself if it has no such array, or if there is no room for a copy. */
const void *long_arrays_join(const void *table);
/* Ends all copies. */
void long_arrays_forget(void);

#endif
