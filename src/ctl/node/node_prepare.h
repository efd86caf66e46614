/* SPDX-License-Identifier: GPL-2.0-or-later */
/* node_prepare.h - a node judges a configuration.  Both replies have the lines "problems". */
#ifndef REMUS_NODE_PREPARE_H
#define REMUS_NODE_PREPARE_H

#include "node_session.h"

/* Records the change; without an id it only checks.  "images" has the bytes of each disk here, or -1
 * for one that is missing. */
int node_op_prepare(struct node_call *c);
/* Of the configuration that is installed. */
int node_op_check(struct node_call *c);

#endif
