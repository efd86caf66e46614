/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * libvirt.h - a domain of libvirt's, as `virsh dumpxml` prints it.  Pure.
 *
 * What an element means is in libvirt's "Domain XML format"; what QEMU gets for it, in the
 * pairs of XML and command line below tests/qemuxmlconfdata of libvirt's source.
 */
#ifndef REMUS_IMPORT_LIBVIRT_H
#define REMUS_IMPORT_LIBVIRT_H

#include <stdbool.h>
#include <stddef.h>

#include "machine.h"

/* `text`: `bytes` bytes of UTF-8, whatever the XML declares; a NUL behind them.  What
 * stands before and behind the XML, as a copy out of a terminal has it, is passed over.  Nothing
 * is loaded that it names.  0: `m` has the machine, or why it is refused.  -EINVAL, with "LINE:
 * ..." or "..." in `err`: it is no such XML. */
int import_libvirt(struct import_machine *m, const char *text, size_t bytes, char *err,
		   size_t err_bytes);

#endif
