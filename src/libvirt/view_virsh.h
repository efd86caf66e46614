/* SPDX-License-Identifier: GPL-2.0-or-later */
/* view_virsh.h - all that the view asks of libvirt.  Each call blocks, with a timeout. */
#ifndef REMUS_VIEW_VIRSH_H
#define REMUS_VIEW_VIRSH_H

#include "view_guest.h"

/* Starts the transient domain; its server must be listening.  0, or -errno with a line. */
int view_virsh_create(const struct view_guest *g, char *err, size_t err_bytes);

/* Defines the shut-off domain, which the stand-in refuses to start.  0, or -errno with a line. */
int view_virsh_define(const struct view_guest *g, char *err, size_t err_bytes);

/* Undefines that domain, or a running one that a client has made persistent.  0, or -errno with a
 * line: -EEXIST if a domain has the view's UUID but not its mark, and is left alone. */
int view_virsh_undefine(const char *name, char *err, size_t err_bytes);
/* The same for the views of all VMs. */
int view_virsh_undefine_all(char *err, size_t err_bytes);

#endif
