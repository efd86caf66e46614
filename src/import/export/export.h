/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * export.h - a VM's configuration as a libvirt domain with the same hardware.
 *
 * The devices are read from the command line that remusd gives QEMU, so each gets the PCI address
 * that it has there.  An option without an element in libvirt 9.0 goes into <qemu:commandline>.
 * The elements are those of libvirt's formatdomain.rst.
 */
#ifndef REMUS_EXPORT_H
#define REMUS_EXPORT_H

#include "vm_config.h"

#define EXPORT_UUID_BYTES 37

struct exported {
	char *xml;
	char *notes; /* a line for each thing that is changed or not carried over */
	char uuid[EXPORT_UUID_BYTES];
};

/* For listed[node], which is this host: its firmware, bridges and libvirt's CPU names are looked
 * up.  0, or -errno with a line.  Free both texts in either case. */
int export_domain(struct exported *out, const struct vm_config *c, unsigned int node, char *err,
		  size_t err_bytes);

#endif
