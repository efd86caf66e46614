/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * overview_fencing.h - could Pacemaker fence a host whose cord was pulled?  Pure.
 *
 * A BMC loses its power with its host, and Pacemaker then waits for an administrator.  The CIB does
 * not say where a device gets its power, so only agents count that are known not to use the host's.
 */
#ifndef REMUS_OVERVIEW_FENCING_H
#define REMUS_OVERVIEW_FENCING_H

#include "cluster.h"

/* `with_probe`: fence_clientprobe may do it alone, which helps only a VM with witnesses. */
[[nodiscard]] bool overview_fences_unpowered(struct cib *c, const char *node, bool with_probe);

#endif
