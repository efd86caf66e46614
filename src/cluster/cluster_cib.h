/* SPDX-License-Identifier: GPL-2.0-or-later */
/* cluster_cib.h - a copy of the cluster's configuration, to read and to change.  It blocks. */
#ifndef REMUS_CLUSTER_CIB_H
#define REMUS_CLUSTER_CIB_H

#include "facts/xml_query.h"

#define CIB_QUERY_MS 10000
#define CIB_CONF "/cib/configuration"

/* The program aborts if memory is short. */
struct cib {
	struct text_pool pool; /* of all texts that are returned */
	xmlDoc *doc;
	xmlDoc *original; /* as it was read */
};

/* 0, or -errno with a line; -ENOENT: Pacemaker has never run here.  cib_free() in any case. */
int cib_read(struct cib *c, unsigned int timeout_ms, char *err, size_t err_bytes);
/* The same for the file that a stopped Pacemaker has left. */
int cib_read_saved(struct cib *c, char *err, size_t err_bytes);
/* Applies the edits of c->doc in one change, and retains what others have changed meanwhile. */
int cib_push(struct cib *c, char *err, size_t err_bytes);
void cib_free(struct cib *c);

/* xml_texts() and xml_first(); `word` may be NULL. */
const char *cib_texts(struct cib *c, const char *path, const char *word);
xmlNode *cib_first(struct cib *c, const char *path, const char *word);
/* Deletes all that is found from the copy. */
void cib_drop(struct cib *c, const char *path, const char *word);

/* Each of these is "" if it is not set.  Rules are not evaluated. */
const char *cib_property(struct cib *c, const char *name);
const char *cib_fencing_property(struct cib *c, const char *name); /* without "stonith-" */
const char *cib_parameter(struct cib *c, const char *resource, const char *name);
const char *cib_meta(struct cib *c, const char *resource, const char *name); /* also inherited */

/* With blanks between them: the cluster's nodes, and the resources of all VMs. */
const char *cib_nodes(struct cib *c);
const char *cib_vm_resources(struct cib *c);
/* NULL: the VM has none. */
const char *cib_resource_of(struct cib *c, const char *vm);
/* Does Pacemaker leave the resource alone on this node? */
bool cib_is_unmanaged(struct cib *c, const char *resource, const char *node);

#endif
