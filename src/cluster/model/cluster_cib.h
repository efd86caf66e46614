/* SPDX-License-Identifier: GPL-2.0-or-later */
/* cluster_cib.h - a copy of the cluster's configuration, to read and to change. */
#ifndef REMUS_CLUSTER_CIB_H
#define REMUS_CLUSTER_CIB_H

#include "xml_query.h"

#define CIB_CONF "/cib/configuration"
#define CIB_NODES CIB_CONF "/nodes/node[not(@type='remote')]"

struct cib {
	struct text_pool pool; /* of all texts that are returned */
	xmlDoc *doc;	       /* NULL is as an empty one */
	xmlDoc *original;      /* as it was read */
	char *output;	       /* of the latest tool */
};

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
const char *cib_clone_of(struct cib *c, const char *resource); /* or "" */
bool cib_is_disabled(struct cib *c, const char *resource);
bool cib_in_maintenance(struct cib *c, const char *node);
/* Does Pacemaker leave the resource alone on this node? */
bool cib_is_unmanaged(struct cib *c, const char *resource, const char *node);

/* Of "5", "5s", "500ms", "2 min" or "PT5S". */
uint64_t cib_duration_ms(const char *value);
/* NAME of the parameter config=/PATH/NAME.conf; "" for another form. */
const char *vm_of_config(struct text_pool *p, const char *path);

#endif
