/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * xen_twin.h - is a domain that exists the guest that is about to be started?  Pure.
 *
 * A domain is described in JSON, since it may be another node's:
 *
 *	{"name": TEXT, "uuid": TEXT, "macs": [TEXT...], "disks": [PATH...], "marked": BOOLEAN}
 *
 * The disks are the writable ones, and a marked domain is a remusd's.  The guest may have a list of
 * names.  Any member may be missing, or of another type.
 */
#ifndef REMUS_XEN_TWIN_H
#define REMUS_XEN_TWIN_H

#include <jansson.h>
#include <stdbool.h>

/* Ordered by what it means for the guest's data. */
enum xen_likeness {
	XEN_UNLIKE = 0,
	XEN_SAME_NAME,
	XEN_SAME_MAC,
	XEN_SAME_DISK,
	XEN_SAME_UUID,
};

/* NULL: the domain is on another host, where a path names another file. */
typedef bool xen_same_file_fn(const char *a, const char *b);

/* The greatest that applies.  *what is then the name, address, path or UUID, and belongs to `domain`. */
enum xen_likeness xen_likeness(const json_t *guest, const json_t *domain,
			       xen_same_file_fn *same_file, const char **what);
const char *xen_likeness_to_str(enum xen_likeness l); /* such as "MAC address" */

#endif
