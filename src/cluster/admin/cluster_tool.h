/* SPDX-License-Identifier: GPL-2.0-or-later */
/* cluster_tool.h - Pacemaker's tools, for remusctl.  All of it blocks, and an int is 0, or -errno with
 * a line.  The program aborts if memory is short. */
#ifndef REMUS_CLUSTER_TOOL_H
#define REMUS_CLUSTER_TOOL_H

#include "child_run.h"
#include "cluster.h"

/* A resource that is never started: `remusctl adopt` has it probed, and deletes it. */
#define CLUSTER_PROBE_ID "remus-node-start"
#define CLUSTER_PROBE_CONFIG REMUS_CONFDIR "/" CLUSTER_PROBE_ID ".conf"

#define CIB_FILE "/var/lib/pacemaker/cib/cib.xml"
#define CIB_QUERY_MS 10000
#define CLUSTER_XML_MAX ((size_t)64 << 20)

/* -ENOENT: the tool is not installed. */
int cluster_do(const char *const *argv, char *err, size_t err_bytes);
/* The same on `file`, a copy of the CIB; NULL: on the cluster.  A timeout of 0 is the usual one. */
int cluster_do_in(const char *file, const char *const *argv, unsigned int timeout_ms, char *err,
		  size_t err_bytes);
/* What a tool prints, until the next call; NULL if it fails. */
const char *cib_ask(struct cib *c, const char *const *argv, unsigned int timeout_ms);
/* A meta attribute of exactly this resource; NULL deletes it. */
int cluster_set_meta(const char *resource, const char *name, const char *value, char *err,
		     size_t err_bytes);

/* After either, cluster_close(). */
void cluster_open(struct cluster *c);
/* c->resource is "" if the VM has none.  It fails if a cluster that does not answer knows the VM. */
int cluster_open_vm(struct cluster *c, const char *vm, char *err, size_t err_bytes);
/* Until Pacemaker has done all that it plans for this VM, whatever it does with others. */
int cluster_await_vm(const char *vm, int timeout_ms, char *err, size_t err_bytes);
int cluster_check_answers(struct cluster *c, char *err, size_t err_bytes);
/* Refuses unless Pacemaker would start a resource on this node now. */
int cluster_check_node(struct cluster *c, const char *node, char *err, size_t err_bytes);
/* What `pcs resource create ... attributes=brief promotable` does.  `file`: a copy of the CIB, or NULL. */
int cluster_create_vm(struct cluster *c, const char *id, const char *config, const char *file,
		      char *err, size_t err_bytes);
/* The clone that it creates, in c's pool; NULL with a line. */
const char *cluster_vm_xml(struct cluster *c, const char *id, const char *config, char *err,
			   size_t err_bytes);
/* Sets NODES_KNOWN. */
int cluster_note_known(struct cluster *c, node_set nodes, char *err, size_t err_bytes);
/* Deletes the VM's resource with its constraints, attributes and ticket. */
int cluster_remove(struct cluster *c, char *err, size_t err_bytes);
[[nodiscard]] int cluster_record_ticket(const char *vm, const struct ticket *t, char *why,
					size_t why_bytes);
/* -ENOENT: this node lacks the programs for that. */
int cluster_check_remove(char *err, size_t err_bytes);

/* -ENOENT: Pacemaker has never run here.  cib_free() in any case. */
int cib_read(struct cib *c, unsigned int timeout_ms, char *err, size_t err_bytes);
/* The same for a file, and for the one that a stopped Pacemaker has left. */
int cib_read_file(struct cib *c, const char *path, char *err, size_t err_bytes);
int cib_read_saved(struct cib *c, char *err, size_t err_bytes);
/* Applies the edits of c->doc in one change, and retains what others have changed meanwhile. */
int cib_push(struct cib *c, char *err, size_t err_bytes);
/* Applies them to a file instead, to learn whether the cluster's schema allows them. */
int cib_rehearse(struct cib *c, char *err, size_t err_bytes);

#endif
