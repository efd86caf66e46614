/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * source.h - the text that import was given: how it was saved, and what it is.
 */
#ifndef REMUS_IMPORT_SOURCE_H
#define REMUS_IMPORT_SOURCE_H

#include <stdbool.h>
#include <stddef.h>

#include "machine.h"

#define IMPORT_BYTES_MAX (10 * 1024 * 1024)

/* All of `path`, or of standard input for "-": *text is to be given to free(), with a NUL behind
 * its *bytes.  0, or -errno with a line in `err`; what is larger than IMPORT_BYTES_MAX is refused
 * when so much has been read. */
int import_read(const char *path, char **text, size_t *bytes, char *err, size_t err_bytes);

/* Whatever `*text` is: libvirt's XML, or Proxmox' configuration.  It is decoded in place, and may
 * become another block.  0: `m` has the machine, or why it is refused.  -EINVAL with a line in
 * `err`, which names what the text is as far as it is known.  Pure. */
int import_text(struct import_machine *m, char **text, size_t *bytes, char *err,
		size_t err_bytes);

/* All steps from a text, which it frees, to a machine that fits this host's QEMU.  The reasons of a
 * refusal go to standard error, after `from`.  0, or -errno with a line, which may be empty then. */
int import_here(struct import_machine *m, const char *from, char *text, size_t bytes, char *err,
		size_t err_bytes);
/* To standard error. */
void import_tell(const struct import_lines *l, const char *what);
/* Prints the guards that would be lost.  0 if their kinds are all `ordered`, or -EPERM with a line. */
int import_check_guards(const struct import_machine *m, unsigned int ordered, char *err,
			size_t err_bytes);

#endif
