/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_network.h - the guest's place in its clients' network. */
#ifndef REMUS_VM_NETWORK_H
#define REMUS_VM_NETWORK_H

#include <stdint.h>

#include "stranded.h"

struct addresses;
struct vm;
struct vm_config;

struct vm_network {
	uint64_t recoveries;	    /* gate.h; the guest was announced after these */
	unsigned int announcements; /* still to come, one a second */
	struct stranded stranded;
	bool cut, wants_move;
};

/* The guest has begun to run here, and has run elsewhere before. */
void vm_network_announce(struct vm *vm);
/* Once a second: sets FITNESS_NETWORK.  A stranded guest is moved, unless that is Pacemaker's job. */
void vm_network_check(struct vm *vm);
/* When the peer has described its networks anew, or is gone. */
void vm_network_compare(struct vm *vm);
/* Clients cannot reach a guest on this node, by the latest that the gate knows. */
bool vm_network_is_cut(const struct vm *vm);
void vm_network_recheck(const struct vm *vm); /* that takes a moment */
/* The guest's addresses outlast a restart or crash of remusd that preserves it. */
void vm_network_preserve(const struct vm_config *cfg, const struct addresses *addresses);
/* Before the gate is made, so that its filters admit the guest from the first frame on. */
void vm_network_recall(struct vm *vm);
/* Once it is known whether a guest was preserved. */
void vm_network_restore(struct vm *vm);

#endif
