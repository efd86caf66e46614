/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster_view.h"

#include <errno.h>
#include <limits.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "util.h"

#ifdef HAVE_LIBXML2
#include <libxml/parser.h>
#include <libxml/tree.h>

#define PREFIX "remus-"

static bool is(const xmlNode *n, const char *name)
{
	return n->type == XML_ELEMENT_NODE && strcmp((const char *)n->name, name) == 0;
}

/* "remus-NAME-TOPIC": the machine, made if it is new; else NULL.  A name may have '-' too. */
static json_t *machine_of(json_t *vms, const char *attribute, const char *topic)
{
	size_t len = strlen(attribute), head = strlen(PREFIX), tail = strlen(topic);
	char name[256];
	json_t *vm;

	if (len <= head + tail || len - head - tail >= sizeof(name) ||
	    strncmp(attribute, PREFIX, head) != 0 || strcmp(attribute + len - tail, topic) != 0)
		return NULL;
	snprintf(name, sizeof(name), "%.*s", (int)(len - head - tail), attribute + head);
	vm = json_object_get(vms, name);
	if (vm != NULL)
		return vm;
	vm = json_pack("{s:s, s:s, s:s, s:s, s:s, s:i}", "vm", name, "primary", "", "backup", "",
		       "state", "", "copy", "", "unprotected_s", 0);
	return json_object_set_new(vms, name, vm) == 0 ? vm : NULL;
}

/* Attributes that are shown as they are. */
static const struct {
	const char *topic, *member;
} texts[] = { { "-waits", "waits" }, { "-forced-off", "forced_off" } };

/* A date; up to 0.3.0, seconds since 1970.  0: it is neither. */
static long long time_of(const char *value)
{
	struct tm tm = { 0 };
	char *end = strptime(value, "%Y-%m-%dT%H:%M:%SZ", &tm);
	long long at = end != NULL ? timegm(&tm) : strtoll(value, &end, 10);

	return *end == '\0' ? at : 0;
}

static void note(json_t *vms, const char *node, const char *attribute, const char *value,
		 int64_t now)
{
	json_t *vm = machine_of(vms, attribute, "-state");
	const char *word = strchr(value, ' ');
	long long since = time_of(value);

	if (vm != NULL && word != NULL) {
		bool guest = strncmp(value, "primary ", 8) == 0;

		json_object_set_new(vm, guest ? "primary" : "backup", json_string(node));
		json_object_set_new(vm, guest ? "state" : "copy", json_string(word + 1));
		return;
	}
	for (size_t i = 0; vm == NULL && *value != '\0' && i < ARRAY_LEN(texts); i++) {
		json_t *of = machine_of(vms, attribute, texts[i].topic);

		if (of != NULL)
			json_object_set_new(of, texts[i].member, json_string(value));
	}
	vm = machine_of(vms, attribute, "-unprotected_since");
	if (vm == NULL)
		vm = machine_of(vms, attribute, "-unprotected");
	/* Clocks differ, and may be set. */
	if (vm != NULL && since > 0)
		json_object_set_new(vm, "unprotected_s",
				    json_integer(now > since ? now - since : 0));
}

static void read_node(json_t *vms, const xmlNode *node, int64_t now)
{
	xmlChar *host = xmlGetProp(node, (const xmlChar *)"name");

	for (const xmlNode *a = node->children; host != NULL && a != NULL; a = a->next) {
		xmlChar *name = is(a, "attribute") ? xmlGetProp(a, (const xmlChar *)"name") : NULL;
		xmlChar *value = name != NULL ? xmlGetProp(a, (const xmlChar *)"value") : NULL;

		if (value != NULL)
			note(vms, (const char *)host, (const char *)name, (const char *)value, now);
		xmlFree(name);
		xmlFree(value);
	}
	xmlFree(host);
}

static int by_name(const void *a, const void *b)
{
	return strcmp(*(const char *const *)a, *(const char *const *)b);
}

/* As an array. */
static json_t *in_order(json_t *vms)
{
	size_t n = json_object_size(vms), i = 0;
	const char **names = calloc(n + 1, sizeof(*names)), *name;
	json_t *all = json_array(), *vm;

	if (names == NULL || all == NULL) {
		free(names);
		json_decref(all);
		return NULL;
	}
	json_object_foreach(vms, name, vm)
		names[i++] = name;
	qsort(names, n, sizeof(*names), by_name);
	for (i = 0; i < n; i++)
		json_array_append(all, json_object_get(vms, names[i]));
	free(names);
	return all;
}

json_t *cluster_view(const char *xml, size_t bytes, int64_t now, char *err, size_t err_bytes)
{
	json_t *vms = json_object(), *all = NULL;
	xmlDoc *doc = NULL;
	const xmlNode *top;

	if (bytes <= INT_MAX)
		doc = xmlReadMemory(xml, (int)bytes, NULL, NULL,
				    XML_PARSE_NONET | XML_PARSE_NOERROR | XML_PARSE_NOWARNING);
	top = doc == NULL ? NULL : xmlDocGetRootElement(doc);
	if (top == NULL) {
		set_err(err, err_bytes, -EBADMSG, "the output of crm_mon is not valid XML");
	} else {
		for (const xmlNode *n = top->children; n != NULL; n = n->next)
			for (const xmlNode *node = is(n, "node_attributes") ? n->children : NULL;
			     node != NULL; node = node->next)
				if (is(node, "node"))
					read_node(vms, node, now);
		all = in_order(vms);
		if (all == NULL)
			set_err(err, err_bytes, -ENOMEM, "out of memory");
	}
	xmlFreeDoc(doc);
	json_decref(vms);
	return all;
}

#else

json_t *cluster_view(const char *xml, size_t bytes, int64_t now, char *err, size_t err_bytes)
{
	(void)xml;
	(void)bytes;
	(void)now;
	set_err(err, err_bytes, -ENOSYS, "this remusctl was built without libxml2: build it with "
		"./configure --with-import");
	return NULL;
}

#endif
