/* SPDX-License-Identifier: GPL-2.0-or-later */
/* view_xml.h - the domain that shows a guest.  Pure. */
#ifndef REMUS_VIEW_XML_H
#define REMUS_VIEW_XML_H

#include <stdio.h>

#include "view_guest.h"

#define VIEW_NAMESPACE "urn:remus-ha:view"
#define VIEW_UUID_BYTES 37

/* It follows from the name, and is not the guest's.  So libvirt itself refuses to mix up the view
 * with another domain of that name, such as the one that the VM was imported from. */
void view_xml_uuid(const char *name, char out[VIEW_UUID_BYTES]);

/* `capabilities` is the output of `virsh capabilities`.  Write errors are left in `f`. */
void view_xml_write(FILE *f, const struct view_guest *g, const char *capabilities);

#endif
