/* SPDX-License-Identifier: GPL-2.0-or-later */
/* cluster_remove.h - finds and removes what Pacemaker knows of a VM. */
#ifndef REMUS_CLUSTER_REMOVE_H
#define REMUS_CLUSTER_REMOVE_H

#include <jansson.h>
#include <stddef.h>

/* {"resource": ID or "", "clone": ID, "enabled": bool, "properties": [NAME],
 * "attributes": [[NODE, NAME]], "all": the first three members for each VM, by its name}.
 * Without a cluster all are empty.  NULL with a line: the cluster may know the VM, and cannot be
 * asked. */
json_t *cluster_traces(const char *vm, char *err, size_t err_bytes);

/* Deletes them, and the constraints of the resource.  0, or -errno with a line. */
int cluster_remove(const json_t *traces, char *err, size_t err_bytes);

#endif
