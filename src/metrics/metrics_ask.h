/* SPDX-License-Identifier: GPL-2.0-or-later */
/* metrics_ask.h - the status of every machine that is defined on this node. */
#ifndef REMUS_METRICS_ASK_H
#define REMUS_METRICS_ASK_H

#include <stddef.h>

#include "command/command.h"
#include "metrics_text.h"

/* Asks all of them beside each other, each for at most ctl->timeout_ms, so that one that hangs
 * neither hides nor delays the others.  They come in the order of their names.  Nothing is
 * known of a machine that this user may not ask, or this node cannot: a line on stderr says
 * why, and it is not among them.  How many there are of those, or -errno with a line when
 * there is no folder of definitions. */
int metrics_ask(const struct ctl *ctl, struct metrics_vm **vms, size_t *n, char *err,
		size_t err_bytes);
void metrics_free(struct metrics_vm *vms, size_t n);

#endif
