/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * nwfilter.h - one of libvirt's network filters on a TAP, by a filter binding (libvirt 4.5).
 *
 *   TAP --binding--> filter "remus-TAP" --reference, with the learnt IP--> the NIC's filter
 *
 * A binding cannot be changed, and a TAP has no rules between two of them.  But libvirt replaces the
 * rules without a gap when a filter is redefined.  So each change, and each repair, redefines the outer
 * filter.  libvirt never learns an address itself (guest_ips.h), and so the rules need no daemon.
 *
 * A binding belongs to the interface's name, and outlasts both the interface and libvirtd.  All of it
 * blocks.
 */
#ifndef REMUS_NWFILTER_H
#define REMUS_NWFILTER_H

#include "nwfilter_xml.h"

/* All zero at first. */
struct nwfilter {
	struct nic_ips wanted; /* the caller keeps them current */

	bool defined, bound; /* libvirt has the outer filter; and a binding from this process */
	struct nwfilter_needs needs;
	struct nic_ips applied;
	uint64_t expected, seen; /* digests of the rules: after applying them; at the last check */
	uint32_t generation;	 /* of nf_tables, when `seen` was read */
	bool is_read;		 /* `expected` is valid */
	bool is_doubtful;	 /* and has resulted only once */
	bool is_inherited;	 /* the rules are those of the previous remusd */
	bool is_stale;		 /* the last attempt to apply the filter has failed */
	unsigned int rest;	 /* checks until libvirt is asked again */
	char fault[256];	 /* of the last request to libvirt; "": none */
};

enum nwfilter_verdict {
	NWFILTER_GOOD = 0,
	NWFILTER_REPAIRED,
	NWFILTER_LOOSE, /* a guest is reached, but its filter is not assured */
	NWFILTER_DEAF,	/* the rules do not admit the guest's address */
};

/* These two return 0, or -errno with a line. */
/* Can this node's libvirt apply nic->filter?  It changes nothing. */
int nwfilter_check(const struct vm_nic *nic, struct nwfilter_needs *needs, char *err,
		   size_t err_bytes);
/* nic->tap exists.  Applies the filter, unless its rules are in force.  Another's binding is replaced. */
int nwfilter_bind(struct nwfilter *f, const struct vm_nic *nic, const uint8_t *prober, char *err,
		  size_t err_bytes);

/* Once a second after that: has the rules follow f->wanted, and restores them if they have changed.
 * `why` gets a line unless the verdict is NWFILTER_GOOD. */
enum nwfilter_verdict nwfilter_maintain(struct nwfilter *f, const struct vm_nic *nic,
					const uint8_t *prober, char *why, size_t why_bytes);

/* 0; or -ENOTSUP with a line if the host keeps bridged packets from the filter's iptables rules. */
int nwfilter_check_bridge(const struct vm_nic *nic, const struct nwfilter_needs *needs, char *err,
			  size_t err_bytes);

int nwfilter_unbind(struct nwfilter *f, const char *tap); /* 0 or -errno */

#endif
