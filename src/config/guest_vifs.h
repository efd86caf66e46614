/* SPDX-License-Identifier: GPL-2.0-or-later */
/* guest_vifs.h - the host's interfaces that a hypervisor creates together with a guest. */
#ifndef REMUS_GUEST_VIFS_H
#define REMUS_GUEST_VIFS_H

#include <net/if.h>

#include "vm_config.h"

struct guest_vifs {
	unsigned int n;
	struct guest_vif {
		char name[IFNAMSIZ];
		char emulated[IFNAMSIZ]; /* the TAP of the same NIC in the device model, or "" */
	} vif[VM_NICS_MAX];
};

#endif
