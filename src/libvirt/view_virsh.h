/* SPDX-License-Identifier: GPL-2.0-or-later */
/* view_virsh.h - all that the view asks of libvirt.  Each call blocks, with a timeout. */
#ifndef REMUS_VIEW_VIRSH_H
#define REMUS_VIEW_VIRSH_H

#include "view_guest.h"

/* Starts the transient domain; its server must be listening.  0, or -errno with a line. */
int view_virsh_create(const struct view_guest *g, char *err, size_t err_bytes);

/* Editing the domain in a client makes it persistent; this undefines it again.  0, or -errno with
 * a line: -EEXIST if a domain has the view's UUID but not its mark, and is left alone. */
int view_virsh_undefine(const char *name, char *err, size_t err_bytes);

#endif
