/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * pacemaker_tools.h - every command line that we give to Pacemaker's tools, of 2.1.5 to 3.0, and to pcs and
 * crm.  The agent runs them through its ops, which are simulated; the other programs by cluster_tool.h.
 *
 * Each is an ARGS().  The first NULL ends a line, so optional words come last.
 */
#ifndef REMUS_PACEMAKER_TOOLS_H
#define REMUS_PACEMAKER_TOOLS_H

#include "child_run.h"

#define PCMK_OPTION(name, value) (value) != nullptr ? (name) : nullptr, (value)

/* ---- the CIB ---- */

#define PCMK_VERSION ARGS("cibadmin", "--version")
#define PCMK_CIB ARGS("cibadmin", "--query")
#define PCMK_CIB_ROOT ARGS("cibadmin", "--query", "--no-children")
#define PCMK_CREATE(scope, xml) ARGS("cibadmin", "--create", "--scope", scope, "--xml-text", xml)
#define PCMK_MODIFY(scope, xml) ARGS("cibadmin", "--modify", "--scope", scope, "--xml-text", xml)
#define PCMK_MODIFY_OR_CREATE(scope, xml) \
	ARGS("cibadmin", "--modify", "--allow-create", "--scope", scope, "--xml-text", xml)
#define PCMK_REPLACE(xpath, xml) ARGS("cibadmin", "--replace", "--xpath", xpath, "--xml-text", xml)
#define PCMK_DELETE(xpath) ARGS("cibadmin", "--delete", "--xpath", (xpath))
#define PCMK_DELETE_ALL(xpath) ARGS("cibadmin", "--delete-all", "--force", "--xpath", (xpath))
#define PCMK_DIFF(from, to) ARGS("crm_diff", "--no-version", "--original", from, "--new", to)
#define PCMK_PATCH(file) ARGS("cibadmin", "--patch", "--xml-file", file)

/* ---- properties, in our own set ---- */

#define PCMK_PROPERTIES "crm_attribute", "--type", "crm_config", "--set-name", "remus"
#define PCMK_SET_PROPERTY(name, value) ARGS(PCMK_PROPERTIES, "--name", name, "--update", value)
#define PCMK_SET_OPTION(name, value) \
	ARGS("crm_attribute", "--name", name, "--update", value) /* Pacemaker's */
#define PCMK_DELETE_PROPERTY(name) ARGS(PCMK_PROPERTIES, "--delete", "--name", name)

/* ---- node attributes.  A NULL value deletes; a private one stays out of the CIB. ---- */

#define PCMK_ATTRIBUTE(name, ...) ARGS("attrd_updater", "-n", name, __VA_ARGS__)
#define PCMK_QUERY_ATTRIBUTE(name) ARGS("attrd_updater", "-Q", "-A", "-n", name)
#define PCMK_SET_ATTRIBUTE(name, value, delay_s) \
	PCMK_ATTRIBUTE(name, (value) == nullptr ? "-D" : "-B", value, "-d", delay_s)
#define PCMK_SET_ATTRIBUTE_ON(node, name, value) PCMK_ATTRIBUTE(name, "-U", value, "-N", node)
#define PCMK_SET_PRIVATE(name, value) \
	PCMK_ATTRIBUTE(name, "--private", (value) == nullptr ? "-D" : "-U", value)
#define PCMK_SET_PRIVATE_ON(node, name, value) \
	PCMK_ATTRIBUTE(name, "--private", "-U", value, "-N", node)
#define PCMK_SET_HIDDEN(name, value, delay_s) \
	PCMK_ATTRIBUTE(name, "--private", (value) == nullptr ? "-D" : "-B", value, "-d", delay_s)
#define PCMK_SET_DELAY(name, delay_s) PCMK_ATTRIBUTE(name, "-Y", "-d", delay_s)
/* The delay counts only if the attribute is new. */
#define PCMK_UPDATE_ATTRIBUTE(name, value, delay_s) \
	ARGS("attrd_updater", "--name", name, "--update", value, "--delay", delay_s)
#define PCMK_DELETE_ATTRIBUTE(name) ARGS("attrd_updater", "--delete", "--name", name)
#define PCMK_DELETE_ATTRIBUTE_ON(node, name, ...) \
	ARGS("attrd_updater", "--delete", "--node", node, "--name", name __VA_OPT__(, ) __VA_ARGS__)
#define PCMK_WRITE_ATTRIBUTES ARGS("attrd_updater", "-R")
/* `change`: "-D", or "--update=SCORE".  Of "-v -INFINITY" crm_attribute would make the node FINITY. */
#define PCMK_OWN_SCORE(change) ARGS("crm_attribute", "-p", change)
#define PCMK_SCORE_ON(node, name, change) PCMK_ATTRIBUTE(name, "-N", node, change)

/* ---- resources ---- */

#define PCMK_AGENT_METADATA ARGS("crm_resource", "--show-metadata", "ocf:remus:vm")
#define PCMK_LOCATE(id) ARGS("crm_resource", "--locate", "--resource", id, "--output-as=xml")
#define PCMK_GET_META(id, name) \
	ARGS("crm_resource", "--resource", id, "--meta", "--get-parameter", name)
/* A NULL value deletes.  Without --force, crm_resource would prefer a clone's primitive. */
#define PCMK_SET_META(id, name, value)                                            \
	ARGS("crm_resource", "--resource", id, "--force", "--meta",               \
	     (value) != nullptr ? "--set-parameter" : "--delete-parameter", name, \
	     PCMK_OPTION("--parameter-value", value))
#define PCMK_SET_PARAMETER(id, name, value) \
	ARGS("crm_resource", "--resource", id, "--set-parameter", name, "--parameter-value", value)
#define PCMK_REFRESH(id, node) ARGS("crm_resource", "--refresh", "--resource", id, "--node", node)
#define PCMK_REFRESH_EVERYWHERE(id) ARGS("crm_resource", "--refresh", "--resource", id)
/* Not the group or clone that it is in. */
#define PCMK_REFRESH_ONLY(id) ARGS("crm_resource", "--refresh", "--force", "--resource", id)
#define PCMK_CLEAN_UP(id, node, operation, interval)                                       \
	ARGS("crm_resource", "--cleanup", "--resource", id, "--node", node, "--operation", \
	     operation, "--interval", interval)
#define PCMK_FAIL(id, node) ARGS("crm_resource", "--fail", "--resource", id, "--node", node)

/* ---- the cluster's state ---- */

#define PCMK_STATUS ARGS("crm_mon", "--one-shot", "--output-as=xml")
#define PCMK_STATUS_TEXT ARGS("crm_mon", "--one-shot")
#define PCMK_NODE_NAME ARGS("crm_node", "--name")
#define PCMK_NODES ARGS("crm_node", "--list")
#define PCMK_PARTITION ARGS("crm_node", "--partition")
#define PCMK_QUORUM ARGS("crm_node", "--quorum")
#define PCMK_FENCINGS ARGS("stonith_admin", "--history", "*", "--verbose", "--output-as=xml")
#define PCMK_GATHER_FENCINGS ARGS("stonith_admin", "--history", "*", "--broadcast")
#define PCMK_PLAN                                                                        \
	ARGS("crm_simulate", "--live-check", "--run", "--output-as=xml", "--save-graph", \
	     "/dev/stdout")
#define PCMK_PLAN_WITHOUT(node)                                                               \
	ARGS("crm_simulate", "--live-check", "--node-fail", node, "--run", "--output-as=xml", \
	     "--save-graph", "/dev/stdout")
#define COROSYNC_VOTES ARGS("corosync-quorumtool", "-s")

/* ---- fencing; it returns once that is over ---- */

#define PCMK_FENCE(node, reboots) ARGS("stonith_admin", (reboots) ? "--reboot" : "--fence", node)

/* ---- the shells ---- */

#define PCS_VERSION ARGS("pcs", "--version")
/* `file`: a copy of the CIB, or NULL. */
#define PCS_CREATE_VM(id, config, file)                                                   \
	ARGS("pcs", "resource", "create", id, "ocf:remus:vm", config, "attributes=brief", \
	     "promotable", PCMK_OPTION("-f", file))
#define PCS_DELETE(id) ARGS("pcs", "resource", "delete", id)
#define CRMSH_VERSION ARGS("crm", "--version")
#define CRMSH_DELETE(id) ARGS("crm", "configure", "delete", id)

#endif
