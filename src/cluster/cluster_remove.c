/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster_remove.h"

#include <errno.h>
#include <fnmatch.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cluster_tool.h"
#include "read_file.h"
#include "util.h"

#ifdef HAVE_LIBXML2
#include <libxml/parser.h>
#include <libxml/xpath.h>
#endif

static bool is_missing(int status)
{
	return status == -ENOENT ||
	       (status > 0 && WIFEXITED(status) && WEXITSTATUS(status) == CHILD_NOT_FOUND);
}

/* ---- finding ---- */

#ifdef HAVE_LIBXML2

/* "remus-web-state" is web's, and "remus-web-2-state" is not. */
static bool is_attribute_of(const char *name, const char *vm)
{
	static const char *const with_hyphen[] = { "own-ticket", "forced-off", "in-force" };
	size_t n = strlen(vm);

	if (strncmp(name, "remus-", 6) != 0 || strncmp(name + 6, vm, n) != 0 || name[6 + n] != '-')
		return false;
	name += 7 + n;
	for (size_t i = 0; i < ARRAY_LEN(with_hyphen); i++)
		if (strcmp(name, with_hyphen[i]) == 0)
			return true;
	if (strncmp(name, "alert-", 6) == 0)
		return name[6 + strspn(name + 6, "0123456789")] == '\0';
	return strchr(name, '-') == NULL;
}

/* A string of JSON; "" if nothing matches. */
static json_t *text_at(xmlXPathContext *x, xmlNode *from, const char *path)
{
	xmlXPathObject *o = xmlXPathNodeEval(from, (const xmlChar *)path, x);
	xmlChar *text = o == NULL ? NULL : xmlXPathCastToString(o);
	json_t *j = json_string(text == NULL ? "" : (const char *)text);

	xmlFree(text);
	xmlXPathFreeObject(o);
	return j;
}

static bool text_is(xmlXPathContext *x, xmlNode *from, const char *path, const char *wanted)
{
	json_t *j = text_at(x, from, path);
	bool same = j != NULL && strcasecmp(json_string_value(j), wanted) == 0;

	json_decref(j);
	return same;
}

typedef void note_fn(json_t *traces, xmlXPathContext *x, xmlNode *n, const char *vm);

/* A clone that is stopped stops its primitive. */
static void note_resource(json_t *traces, xmlXPathContext *x, xmlNode *n, const char *vm)
{
	json_t *config = text_at(x, n, "instance_attributes/nvpair[@name='config']/@value");
	const char *file = config == NULL ? NULL : strrchr(json_string_value(config), '/');

	if (file != NULL && fnmatch("/?*.conf", file, 0) == 0) {
		bool stopped = text_is(
			x, n,
			"(ancestor-or-self::*/meta_attributes/nvpair"
			"[@name='target-role'][translate(@value,'S','s')='stopped'])/@value",
			"stopped");
		json_t *found = json_pack("{s:o, s:o, s:b}", "resource", text_at(x, n, "@id"),
					  "clone",
					  text_at(x, n, "(ancestor::clone | ancestor::master)/@id"),
					  "enabled", !stopped);
		char name[256];

		snprintf(name, sizeof(name), "%.*s", (int)(strlen(file) - strlen("/.conf")),
			 file + 1);
		if (strcmp(name, vm) == 0)
			json_object_update(traces, found);
		json_object_set_new(json_object_get(traces, "all"), name, found);
	}
	json_decref(config);
}

static void note_attribute(json_t *traces, xmlXPathContext *x, xmlNode *n, const char *vm)
{
	json_t *name = text_at(x, n, "@name");
	char score[256];

	snprintf(score, sizeof(score), "master-%s",
		 json_string_value(json_object_get(traces, "resource")));
	if (name == NULL || (!is_attribute_of(json_string_value(name), vm) &&
			     strcmp(json_string_value(name), score) != 0))
		json_decref(name);
	else if (text_is(x, n, "count(ancestor::node_state)", "0"))
		json_array_append_new(json_object_get(traces, "properties"), name);
	else
		json_array_append_new(
			json_object_get(traces, "attributes"),
			json_pack("[o, o]", text_at(x, n, "ancestor::node_state/@uname"), name));
}

/* It is private, so the CIB does not show it. */
static void note_own_ticket(json_t *traces, xmlXPathContext *x, xmlNode *n, const char *vm)
{
	if (json_object_get(traces, "clone") != NULL)
		json_array_append_new(json_object_get(traces, "attributes"),
				      json_pack("[o, s++, s]", text_at(x, n, "@uname"), "remus-",
						vm, "-own-ticket", "--private"));
}

static void note_all(json_t *traces, xmlXPathContext *x, const char *path, note_fn *note,
		     const char *vm)
{
	xmlXPathObject *o = xmlXPathEvalExpression((const xmlChar *)path, x);

	for (int i = 0; o != NULL && o->nodesetval != NULL && i < o->nodesetval->nodeNr; i++)
		note(traces, x, o->nodesetval->nodeTab[i], vm);
	xmlXPathFreeObject(o);
}

static int read_cib(json_t *traces, const char *xml, const char *vm)
{
	xmlDoc *doc = xmlReadMemory(xml, (int)strlen(xml), NULL, NULL,
				    XML_PARSE_NONET | XML_PARSE_NOERROR | XML_PARSE_NOWARNING);
	xmlXPathContext *x = doc == NULL ? NULL : xmlXPathNewContext(doc);

	if (x != NULL) {
		note_all(traces, x, "/cib/configuration//primitive[@provider='remus'][@type='vm']",
			 note_resource, vm);
		note_all(traces, x,
			 "/cib/configuration/crm_config//nvpair | "
			 "/cib/status/node_state/transient_attributes//nvpair",
			 note_attribute, vm);
		note_all(traces, x, "/cib/status/node_state", note_own_ticket, vm);
		xmlXPathFreeContext(x);
	}
	xmlFreeDoc(doc);
	return x != NULL ? 0 : -EBADMSG;
}

#else

static int read_cib(json_t *traces, const char *xml, const char *vm)
{
	(void)traces;
	(void)xml;
	(void)vm;
	return -ENOSYS;
}

#endif

/* The copy of a cluster that is stopped here. */
static bool saved_cib_mentions(const char *vm, char *buf)
{
	char file[128], attribute[128];

	if (read_file_start(buf, CLUSTER_XML_MAX, "%s", CIB_FILE) < 0)
		return false;
	snprintf(file, sizeof(file), "/%s.conf\"", vm);
	snprintf(attribute, sizeof(attribute), "\"remus-%s-ticket\"", vm);
	return strstr(buf, file) != NULL || strstr(buf, attribute) != NULL;
}

json_t *cluster_traces(const char *vm, char *err, size_t err_bytes)
{
	static const char *const argv[] = { "cibadmin", "--query", NULL };
	json_t *traces = json_pack("{s:s, s:b, s:[], s:[], s:{}}", "resource", "", "enabled", 0,
				   "properties", "attributes", "all");
	char *xml = malloc(CLUSTER_XML_MAX);
	int rc = 0;

	if (traces == NULL || xml == NULL)
		rc = set_err(err, err_bytes, -ENOMEM, "out of memory");
	else if (access(CIB_FILE, F_OK) < 0 && errno == ENOENT)
		rc = 0; /* Pacemaker has never run here */
	else if (cluster_run(argv, xml, CLUSTER_XML_MAX) != 0)
		rc = !saved_cib_mentions(vm, xml) ?
			     0 :
			     set_err(err, err_bytes, -ENOTCONN,
				     "it is Pacemaker's, and the cluster does not answer: "
				     "start the cluster on this node");
	else if ((rc = read_cib(traces, xml, vm)) < 0)
		set_err(err, err_bytes, rc, "cannot read the cluster's configuration: %s",
			rc == -ENOSYS ? "this remusctl was built without libxml2" : strerror(-rc));
	free(xml);
	if (rc == 0)
		return traces;
	json_decref(traces);
	return NULL;
}

/* ---- removing ---- */

/* Both shells also delete the clone, and the references in constraints, sets and tags, without
 * which the CIB would not validate. */
static int delete_resource(const char *id, char *err, size_t err_bytes)
{
	const char *const pcs[] = { "pcs", "resource", "delete", id, NULL };
	const char *const crm[] = { "crm", "configure", "delete", id, NULL };
	char text[512] = "";
	int status = cluster_run(pcs, text, sizeof(text));

	if (!is_missing(status))
		return cluster_result(pcs, status, text, err, err_bytes);
	status = cluster_run(crm, text, sizeof(text));
	if (!is_missing(status))
		return cluster_result(crm, status, text, err, err_bytes);
	return set_err(err, err_bytes, -ENOENT,
		       "neither pcs nor crm is installed: delete the resource %s, and try again",
		       id);
}

int cluster_remove(const json_t *traces, char *err, size_t err_bytes)
{
	const char *id = json_string_value(json_object_get(traces, "resource"));
	int rc = id == NULL || *id == '\0' ? 0 : delete_resource(id, err, err_bytes);
	json_t *j;
	size_t i;

	json_array_foreach(json_object_get(traces, "attributes"), i, j)
		if (rc == 0)
			rc = cluster_do(
				(const char *[]){ "attrd_updater", "--delete", "--node",
						  json_string_value(json_array_get(j, 0)), "--name",
						  json_string_value(json_array_get(j, 1)),
						  json_string_value(json_array_get(j, 2)), NULL },
				err, err_bytes);
	json_array_foreach(json_object_get(traces, "properties"), i, j)
		if (rc == 0)
			rc = cluster_do((const char *[]){ "crm_attribute", "--type", "crm_config",
							  "--set-name", "remus", "--delete",
							  "--name", json_string_value(j), NULL },
					err, err_bytes);
	return rc;
}
