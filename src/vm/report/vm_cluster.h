/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_cluster.h - what the resource agent has found out about the cluster. */
#ifndef REMUS_VM_CLUSTER_H
#define REMUS_VM_CLUSTER_H

struct vm;

/* Once a second.  A primary's check `fencing` fails while the cluster would not fail its guest over. */
void vm_cluster_check(struct vm *vm);

#endif
