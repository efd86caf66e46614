/* SPDX-License-Identifier: GPL-2.0-or-later */
/* corosync_nodes.c - see corosync_nodes.h. */
#include "corosync_nodes.h"

#include <fcntl.h>
#include <jansson.h>
#include <netdb.h>
#include <qb/qblog.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "child_run.h"
#include "config_value.h"
#include "pacemaker_tools.h"
#include "util.h"

#define NAMES_MS 2000

/* ---- the stored answer ---- */

static json_t *to_json(const struct corosync_nodes *all)
{
	json_t *nodes = json_array();
	int failed = 0;

	for (const struct corosync_node *n = all->node; n < all->node + all->n; n++) {
		json_t *links = json_array();

		for (int i = 0; i < COROSYNC_LINKS; i++)
			failed |= json_array_append_new(links, json_string(n->link[i]));
		failed |= json_array_append_new(
			nodes, json_pack("{s:I, s:s, s:b, s:o}", "id", (json_int_t)n->id, "name",
					 n->name, "self", n->is_self, "links", links));
	}
	return json_pack("{s:o, s:s}", "nodes", nodes, "keyfile", failed ? NULL : all->keyfile);
}

static void take(char *to, size_t bytes, const json_t *string)
{
	snprintf(to, bytes, "%s", json_is_string(string) ? json_string_value(string) : "");
}

static void from_json(struct corosync_nodes *out, const json_t *stored)
{
	const json_t *nodes = json_object_get(stored, "nodes");

	take(out->keyfile, sizeof(out->keyfile), json_object_get(stored, "keyfile"));
	for (; out->n < min_u64(json_array_size(nodes), COROSYNC_NODES_MAX); out->n++) {
		const json_t *j = json_array_get(nodes, out->n);
		struct corosync_node *n = &out->node[out->n];

		n->id = (uint32_t)json_integer_value(json_object_get(j, "id"));
		n->is_self = json_is_true(json_object_get(j, "self"));
		take(n->name, sizeof(n->name), json_object_get(j, "name"));
		for (size_t i = 0; i < COROSYNC_LINKS; i++)
			take(n->link[i], sizeof(n->link[i]),
			     json_array_get(json_object_get(j, "links"), i));
	}
}

/* Several programs may do this at once. */
static void store(const json_t *j)
{
	char draft[] = COROSYNC_STORED ".XXXXXX";
	int fd;

	(void)mkdir("/var/lib/remus", 0700); /* it mostly exists */
	fd = mkostemp(draft, O_CLOEXEC);
	if (fd < 0 || json_dumpfd(j, fd, JSON_COMPACT) < 0 || fsync(fd) < 0 ||
	    rename(draft, COROSYNC_STORED) < 0) {
		qb_log(LOG_WARNING, "cannot write " COROSYNC_STORED ": %s", strerror(errno));
		(void)unlink(draft);
	}
	if (fd >= 0)
		close(fd);
}

/* ---- nodes that corosync knows only by their addresses ---- */

/* Lines "ID NAME STATE"; a node that has never joined has no valid name there (tools/crm_node.c). */
static void name_by_pacemaker(struct corosync_node *n, const char *list)
{
	for (const char *line = list; *line != '\0'; line += strspn(line, "\n")) {
		char *rest, name[VM_NAME_MAX + 2];
		unsigned long id = strtoul(line, &rest, 10);

		snprintf(name, sizeof(name), "%.*s",
			 *rest == ' ' ? (int)strcspn(rest + 1, " \n") : 0,
			 *rest == ' ' ? rest + 1 : "");
		if (id == n->id && vm_name_ok(name))
			memcpy(n->name, name, sizeof(n->name));
		line = strchrnul(line, '\n');
	}
}

static void name_nodes(struct corosync_nodes *all, const json_t *stored)
{
	char list[8192];
	const struct child_run crm_node = { .argv = PCMK_NODES,
					    .in = CHILD_NULL,
					    .out = CHILD_CAPTURE,
					    .err = CHILD_NULL,
					    .text = list,
					    .text_bytes = sizeof(list),
					    .timeout_ms = NAMES_MS };
	bool asked = false;
	json_t *was;
	size_t i;

	for (struct corosync_node *n = all->node; n < all->node + all->n; n++) {
		if (n->name[0] != '\0')
			continue;
		json_array_foreach(json_object_get(stored, "nodes"), i, was)
			if (json_integer_value(json_object_get(was, "id")) == n->id)
				take(n->name, sizeof(n->name), json_object_get(was, "name"));
		if (!asked && child_run(&crm_node) != 0)
			list[0] = '\0';
		asked = true;
		name_by_pacemaker(n, list);
	}
}

/* ---- all of it ---- */

/* Debian's package of corosync runs a cluster of one node, which is not worth a file.  A host that has
 * left its cluster has no corosync.conf. */
void corosync_nodes_read(struct corosync_nodes *out)
{
	json_t *stored = json_load_file(COROSYNC_STORED, 0, NULL), *now = NULL;

	corosync_ask(out);
	if (out->answers) {
		name_nodes(out, stored);
		now = to_json(out);
	} else if (access(COROSYNC_CONF, F_OK) == 0) {
		from_json(out, stored);
	}
	if (now != NULL && (out->n > 1 || stored != NULL) && !json_equal(now, stored))
		store(now);
	json_decref(now);
	json_decref(stored);
}

const struct corosync_node *corosync_nodes_find(const struct corosync_nodes *all, const char *name)
{
	for (unsigned int i = 0; i < all->n; i++)
		if (strcmp(all->node[i].name, name) == 0)
			return &all->node[i];
	return NULL;
}

int corosync_node_resolve(const struct corosync_node *n, int link, int port, struct vm_node *out,
			  char *err, size_t err_bytes)
{
	char host[INET6_ADDRSTRLEN + 20], address[sizeof(host) + 16];
	struct addrinfo *found;
	int r;

	if (n->link[link][0] == '\0')
		return set_err(err, err_bytes, -ENXIO, COROSYNC_CONF ": %s has no ring%d_addr",
			       n->name, link);
	if (!vm_name_ok(n->name))
		return set_err(
			err, err_bytes, -ENXIO,
			"Pacemaker has no usable name for the node at %s: start the cluster there",
			n->link[link]);
	r = getaddrinfo(n->link[link], NULL, &(struct addrinfo){ .ai_socktype = SOCK_STREAM },
			&found);
	if (r == 0) {
		r = getnameinfo(found->ai_addr, found->ai_addrlen, host, sizeof(host), NULL, 0,
				NI_NUMERICHOST);
		freeaddrinfo(found);
	}
	if (r != 0)
		return set_err(err, err_bytes, -ENXIO,
			       COROSYNC_CONF ": cannot resolve '%s' of %s: %s", n->link[link],
			       n->name, gai_strerror(r));
	snprintf(address, sizeof(address), strchr(host, ':') != NULL ? "[%s]:%d" : "%s:%d", host,
		 port);
	if (strncmp(host, "127.", 4) == 0 || parse_address(address, out) < 0)
		return set_err(err, err_bytes, -ENXIO,
			       COROSYNC_CONF
			       ": the other nodes cannot reach %s at %s: correct /etc/hosts",
			       n->name, host);
	memcpy(out->name, n->name, sizeof(out->name));
	return 0;
}
