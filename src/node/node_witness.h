/* SPDX-License-Identifier: GPL-2.0-or-later */
/* node_witness.h - this node's own witness, for VMs with `witness = nodes`. */
#ifndef REMUS_NODE_WITNESS_H
#define REMUS_NODE_WITNESS_H

#include <stddef.h>

/* Starts it, unless it runs.  0, or -errno with a line. */
int node_witness_start(char *err, size_t err_bytes);
/* The same if a VM in this directory needs it; an error is logged. */
void node_witness_start_for(const char *config_dir);

#endif
