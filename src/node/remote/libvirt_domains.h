/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * libvirt_domains.h - the domains of this node's libvirt that could run a VM a second time.
 *
 * They are read from libvirt's files, for a domain also starts with the host if libvirtd is stopped now.
 */
#ifndef REMUS_LIBVIRT_DOMAINS_H
#define REMUS_LIBVIRT_DOMAINS_H

#include "node/node_session.h"
#include "remote.h"

/* Appends the defined and the running ones, as xen_twin.h describes a domain, but not those of
 * remus-libvirt(7).  0, or -errno with a line. */
int libvirt_domains_read(json_t *all, char *err, size_t err_bytes);
NODE_DECLARE(libvirt, nothing, domains_reply); /* that list */

/* Has `domain`, of c->listed[node], the VM's UUID, a MAC address or a writable disk?  Then `line` says
 * so, with the remedy.  `is_here`: that node is this one. */
bool libvirt_twin(const struct vm_config *c, unsigned int node, const json_t *domain, bool is_here,
		  char *line, size_t bytes);

#endif
