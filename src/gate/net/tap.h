/* SPDX-License-Identifier: GPL-2.0-or-later */
/* tap.h - a TAP interface that lives exactly as long as its descriptor. */
#ifndef REMUS_TAP_H
#define REMUS_TAP_H

#include <linux/virtio_net.h>
#include <net/if.h>
#include <stddef.h>
#include <sys/types.h>

#include "nwfilter.h"
#include "vm_config.h"

struct tap {
	char name[IFNAMSIZ];
	int fd; /* -1: none */
	bool offload; /* it passes whole packets, with their headers */
	uint8_t prober[MAC_BYTES]; /* the source of remusd's own probes, drawn by tap_open() */
	struct nwfilter filter;
	char ovs[IFNAMSIZ]; /* bridge of Open vSwitch that has it; "": none */
};

/* Make the TAP nic->tap (it must not exist yet), join it to nic->bridge unless that is "",
 * as a port of nic->vlan unless that is 0, give it its isolation and filter, and set it up.
 * The filter begins with those of `ips` that are the NIC's; NULL: none are known.
 * An unplugged one joins nothing.  The bridge is one of the kernel
 * or of Open vSwitch.  It keeps its MTU and its address, which would follow from its ports'.
 * The interface is not persistent: when the descriptor goes, for whatever reason, the kernel
 * removes it (S7).
 *
 * 0, and t->fd is non-blocking and close-on-exec; or -errno with a line in `err` that names
 * the interface, and nothing stays behind. */
int tap_open(struct tap *t, const struct vm_nic *nic, const struct guest_ips *ips, char *err,
	     size_t err_bytes);
/* One that is not open is allowed. */
void tap_close(struct tap *t);

/* One Ethernet frame; or with t->offload, a whole packet.  0 or -errno. */
int tap_send(const struct tap *t, struct virtio_net_hdr header, const void *packet, size_t bytes);
/* As read(): the same the other way. */
ssize_t tap_receive(const struct tap *t, struct virtio_net_hdr *header, void *packet, size_t bytes);

/* Repairs.  Each may block (links.h, ovs.h), may be called by another thread than the one that uses
 * t->fd, and returns -errno with a line in `err` on failure.  `err` is left alone when it
 * returns 0. */

/* Makes the interface again if it was deleted, down and in no bridge; t->fd stays the same.
 * 0: it is there; 1, with a line: it was made again; -EAGAIN: it is not known. */
int tap_recreate(struct tap *t, char *err, size_t err_bytes);
/* Takes it out of the Linux bridge that it is in, and configures it as tap_open() does. */
int tap_rejoin(struct tap *t, const struct vm_nic *nic, char *err, size_t err_bytes);
/* Puts any interface into a Linux bridge, and sets it up. */
int tap_rejoin_other(const char *name, const char *bridge, char *err, size_t err_bytes);
int tap_set_up(const char *name, char *err, size_t err_bytes);

/* Is this a name that an interface can have, taken literally? */
int tap_name_check(const char *name, const char *what, char *err,
		   size_t err_bytes);

#endif
