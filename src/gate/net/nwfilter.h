/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * nwfilter.h - one of libvirt's network filters on a TAP, by a filter binding (libvirt 4.5).
 *
 * libvirt makes the rules, and makes them again when the filter or the firewall changes.  A binding
 * belongs to the interface's name, and outlasts both the interface and libvirtd.  All of it blocks.
 */
#ifndef REMUS_NWFILTER_H
#define REMUS_NWFILTER_H

#include "vm_config.h"

/* These two return 0, or -errno with a line. */
/* Does this node's libvirt have nic->filter? */
int nwfilter_check(const struct vm_nic *nic, char *err, size_t err_bytes);
/* nic->tap exists.  An earlier binding of it is replaced. */
int nwfilter_bind(const struct vm_nic *nic, char *err, size_t err_bytes);

int nwfilter_unbind(const char *tap); /* 0 or -errno */
/* Cheap: it looks for the file that libvirt has for each binding. */
bool nwfilter_is_recorded(const char *tap);

#endif
