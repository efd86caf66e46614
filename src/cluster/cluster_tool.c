/* SPDX-License-Identifier: GPL-2.0-or-later */
/* cluster_tool.c - the XML is that of xml/api/crm_mon-*.rng in Pacemaker 2.1 and 3.0. */
#include "cluster_tool.h"

#include <libxml/parser.h>
#include <libxml/xpath.h>
#include <stdarg.h>
#include <stdlib.h>

#include "util.h"

#define TOOL_MS 120000

int cluster_run(const char *const *argv, char *text, size_t text_bytes)
{
	return child_run(&(struct child_run){ .argv = argv,
					      .in = CHILD_NULL,
					      .out = CHILD_CAPTURE,
					      .err = CHILD_CAPTURE,
					      .text = text,
					      .text_bytes = text_bytes,
					      .timeout_ms = TOOL_MS });
}

int cluster_result(const char *const *argv, int status, char *text, char *err, size_t err_bytes)
{
	if (status == 0)
		return 0;
	text[strcspn(text, "\n")] = '\0';
	return set_err(err, err_bytes, -EIO, "%s has failed (%s): correct that, and try again",
		       argv[0], status < 0 ? strerror(-status) : text);
}

int cluster_do(const char *const *argv, char *err, size_t err_bytes)
{
	char text[512] = "";

	return cluster_result(argv, cluster_run(argv, text, sizeof(text)), text, err, err_bytes);
}

int cluster_set_meta(const char *resource, const char *name, const char *value, char *err,
		     size_t err_bytes)
{
	if (value == NULL)
		return cluster_do(ARGS("crm_resource", "--resource", resource, "--force", "--meta",
				       "--delete-parameter", name),
				  err, err_bytes);
	return cluster_do(ARGS("crm_resource", "--resource", resource, "--force", "--meta",
			       "--set-parameter", name, "--parameter-value", value),
			  err, err_bytes);
}

char *cluster_status(char *err, size_t err_bytes)
{
	char *text = malloc(CLUSTER_XML_MAX);
	int rc = text == NULL ? -ENOMEM :
				cluster_run(ARGS("crm_mon", "--one-shot", "--output-as=xml"), text,
					    CLUSTER_XML_MAX);
	const char *why = rc < 0 ? strerror(-rc) : text;

	if (rc == 0)
		return text;
	set_err(err, err_bytes, -ENOTCONN,
		"the cluster does not answer: does pacemaker run on this node? (crm_mon: %.*s)",
		(int)strcspn(why, "\n"), why);
	free(text);
	return NULL;
}

bool cluster_shows(const char *status, const char *format, ...)
{
	xmlDoc *doc = status == NULL ? NULL :
				       xmlReadMemory(status, (int)strlen(status), NULL, NULL,
						     XML_PARSE_NONET | XML_PARSE_NOERROR |
							     XML_PARSE_NOWARNING);
	xmlXPathContext *x = doc == NULL ? NULL : xmlXPathNewContext(doc);
	xmlXPathObject *found;
	char path[1024];
	va_list ap;
	bool shows;

	va_start(ap, format);
	vsnprintf(path, sizeof(path), format, ap);
	va_end(ap);
	found = x == NULL ? NULL : xmlXPathEvalExpression((const xmlChar *)path, x);
	shows = found != NULL && xmlXPathCastToBoolean(found);
	xmlXPathFreeObject(found);
	xmlXPathFreeContext(x);
	xmlFreeDoc(doc);
	return shows;
}

int cluster_check_node(const char *status, const char *node, char *err, size_t err_bytes)
{
	if (!cluster_shows(status, "//current_dc[@with_quorum='true']"))
		return set_err(err, err_bytes, -EAGAIN,
			       "the cluster has no quorum: see 'pcs status'");
	if (cluster_shows(
		    status,
		    "//cluster_options[@maintenance-mode='true' or @stop-all-resources='true']"))
		return set_err(
			err, err_bytes, -EAGAIN,
			"the cluster has maintenance-mode or stop-all-resources: see 'pcs property'");
	if (cluster_shows(status, "/*/nodes/node[@unclean='true']"))
		return set_err(err, err_bytes, -EAGAIN,
			       "the cluster waits for fencing: see 'pcs status'");
	if (!cluster_shows(
		    status,
		    "/*/nodes/node[@name='%s'][@online='true'][@standby='false'][@maintenance='false'][@pending='false'][@shutdown='false']",
		    node))
		return set_err(
			err, err_bytes, -EHOSTDOWN,
			"%s is offline, in standby or in maintenance: see 'pcs status nodes'",
			node);
	return 0;
}
