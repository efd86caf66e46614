/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qemu_args.h - which words of the definition (qemu_arg) may stand on QEMU's
 * command line.  Pure.
 */
#ifndef REMUS_QEMU_ARGS_H
#define REMUS_QEMU_ARGS_H

#include <stdbool.h>
#include <stddef.h>

/* May these further words stand on QEMU's command line?  Refused is what would
 * break the promise that the standby can go on: disks (they are not
 * replicated), network cards and other outputs beside the gate, memory beside
 * the tracked RAM, devices of this host, and what remusd sets itself.  An
 * option that is not known to be harmless is refused.  `args` may be NULL.
 * 0, or -EINVAL with a line in `err` naming the word. */
int qemu_args_check(char *const *args, char *err, size_t err_bytes);

/* Is the word after `name` its value?  False for what is refused. */
bool qemu_arg_has_value(const char *name);

/* Has this value of -cpu the syntax of the key cpu? */
bool qemu_arg_is_cpu(const char *value);

#endif
