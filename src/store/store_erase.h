/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * store_erase.h - guest data that the store no longer needs are overwritten: released epochs in the
 * journal, the spill file, and the undo log of a resync that has ended.
 *
 * A thread does it slowly, and gives an epoch up to a minute: a busy guest overwrites the journal
 * by itself meanwhile.  It also finds what a killed store has left.
 */
#ifndef REMUS_STORE_ERASE_H
#define REMUS_STORE_ERASE_H

#include "store.h"

[[nodiscard]] int store_erase_start(struct store *s); /* 0 or -errno */
/* Before the store ends: all of it, at full speed, for as long as a stop can wait.  A rest is logged. */
void store_erase_now(struct store *s);

#endif
