/* SPDX-License-Identifier: GPL-2.0-or-later */
/* free_port.h - a port for a new machine: each needs one of its own on both nodes. */
#ifndef REMUS_FREE_PORT_H
#define REMUS_FREE_PORT_H

/* The first one from `first` on that is not the witness's, and that no definition in `dir` names in a
 * line `node`, but for that of `name` itself. */
unsigned int free_port(const char *dir, const char *name, unsigned int first);

#endif
