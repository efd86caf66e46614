/* SPDX-License-Identifier: GPL-2.0-or-later */
/* verify_log.h - remusd's log of what its store reports of verification. */
#ifndef REMUS_VERIFY_LOG_H
#define REMUS_VERIFY_LOG_H

#include "verify_status.h"

/* Logs what has changed between two reports; `before` is all zeroes for a store's first. */
void verify_log(const char *vm, const struct verify_status *before,
		const struct verify_status *now);

#endif
