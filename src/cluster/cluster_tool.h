/* SPDX-License-Identifier: GPL-2.0-or-later */
/* cluster_tool.h - Pacemaker's tools, for remusctl.  All of it blocks. */
#ifndef REMUS_CLUSTER_TOOL_H
#define REMUS_CLUSTER_TOOL_H

#include "child_run.h"

#define CIB_FILE "/var/lib/pacemaker/cib/cib.xml"
#define CLUSTER_XML_MAX ((size_t)64 << 20)

/* As child_run(), with all its output in `text`. */
int cluster_run(const char *const *argv, char *text, size_t text_bytes);
/* The others return 0, or -errno with a line. */
int cluster_result(const char *const *argv, int status, char *text, char *err, size_t err_bytes);
int cluster_do(const char *const *argv, char *err, size_t err_bytes);
/* A meta attribute of exactly this resource; NULL deletes it. */
int cluster_set_meta(const char *resource, const char *name, const char *value, char *err,
		     size_t err_bytes);

/* What crm_mon prints as XML, from malloc(); NULL with a line. */
char *cluster_status(char *err, size_t err_bytes);
/* Is this XPath true of it?  Names of nodes and resources have no quotes.  False for NULL. */
bool cluster_shows(const char *status, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
/* Refuses unless Pacemaker would start a resource on this node now. */
int cluster_check_node(const char *status, const char *node, char *err, size_t err_bytes);

#endif
