/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_config_nodes.c - `node` and `pair` of remus.conf(5): the hosts that may have the
 * machine, and the two of them that have it now.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/utsname.h>

#include "config_quote.h"
#include "config_value.h"
#include "host_net.h"
#include "util.h"
#include "vm_config_parse.h"

/* "2001:db8::1:7070": an address, or one with a port?  Ports that remusd is
 * likely to have are meant as one; unless this host has the address, which
 * check_ports() looks at. */
static bool may_end_in_port(const char *text)
{
	const char *colon = strrchr(text, ':');
	char host[INET6_ADDRSTRLEN];
	struct in6_addr addr;
	uint64_t port;

	if (text[0] == '[' || colon == NULL || strchr(text, ':') == colon ||
	    (size_t)(colon - text) >= sizeof(host) ||
	    parse_uint(colon + 1, 7000, 7999, &port) < 0)
		return false;
	snprintf(host, sizeof(host), "%.*s", (int)(colon - text), text);
	return inet_pton(AF_INET6, host, &addr) == 1;
}

static int set_node(struct parse *p, const struct key *k, char *value)
{
	unsigned int i = p->c->nodes;
	struct vm_node *n = &p->c->listed[i];
	char *name = config_word(&value), *address = config_word(&value);

	if (address == NULL || !vm_name_ok(name) || config_word(&value) != NULL)
		return config_bad(p, p->line,
				  "%s must be NAME ADDRESS:PORT, not '%s%s%s'",
				  k->name, name, address == NULL ? "" : " ",
				  address == NULL ? "" : address);
	if (parse_address(address, n) < 0)
		return config_bad(p, p->line,
				  "node %s: '%s' is not ADDRESS:PORT "
				  "(numeric, IPv6 in brackets)",
				  name, address);
	strcpy(n->name, name);
	p->node_line[i] = p->line;
	p->node_unclear[i] = may_end_in_port(address);
	p->c->nodes++;
	return 0;
}

static bool show_node(const struct vm_config *c, const struct key *k,
		      unsigned int i, char *buf, size_t bytes)
{
	(void)k;
	if (i < c->nodes)
		snprintf(buf, bytes, "%s %s", c->listed[i].name,
			 c->listed[i].address);
	return i < c->nodes;
}

const struct kind kind_node = { set_node, show_node, false };

static int set_pair(struct parse *p, const struct key *k, char *value)
{
	char *a = config_word(&value), *b = config_word(&value);

	if (b == NULL || !vm_name_ok(a) || !vm_name_ok(b) || config_word(&value) != NULL ||
	    strcmp(a, b) == 0)
		return config_bad(p, p->line, "%s must name two nodes, as in %s = alpha beta",
				  k->name, k->name);
	strcpy(p->pair[0], a);
	strcpy(p->pair[1], b);
	return 0;
}

static bool show_pair(const struct vm_config *c, const struct key *k,
		      unsigned int i, char *buf, size_t bytes)
{
	(void)k;
	snprintf(buf, bytes, "%s %s", c->node[0].name, c->node[1].name);
	return i == 0 && c->paired && c->nodes > 2;
}

const struct kind kind_pair = { set_pair, show_pair, false };

static int set_source(struct parse *p, const struct key *k, char *value)
{
	char *name = config_word(&value);

	if (name == NULL || !vm_name_ok(name) || config_word(&value) != NULL)
		return config_bad(p, p->line, "%s must be the name of one node, as in %s = alpha",
				  k->name,
				  k->name);
	return config_keep(&p->c->source, name);
}

static bool show_source(const struct vm_config *c, const struct key *k, unsigned int i, char *buf,
			size_t bytes)
{
	(void)k;
	snprintf(buf, bytes, "%s", c->source != NULL ? c->source : "");
	return i == 0 && c->source != NULL;
}

const struct kind kind_source = { set_source, show_source, false };

bool vm_config_creates_disks(const struct vm_config *c)
{
	return c->source != NULL && !c->shared && strcmp(c->source, c->node[c->self].name) != 0;
}

const char *config_nodes_text(const struct vm_config *c, const char *quote, char *buf,
			      size_t bytes)
{
	size_t at = 0;

	buf[0] = '\0';
	for (unsigned int i = 0; i < c->nodes && at < bytes; i++)
		at += (size_t)snprintf(buf + at, bytes - at, "%s%s%s%s",
				       i == 0		 ? ""
				       : i == c->nodes - 1 ? " and "
							 : ", ",
				       quote, c->listed[i].name, quote);
	return buf;
}

/* ---- which two ---- */

/* In the order of the file, so that both nodes have the same. */
static void choose(struct vm_config *c, unsigned int a, unsigned int b)
{
	c->node[0] = c->listed[a < b ? a : b];
	c->node[1] = c->listed[a < b ? b : a];
}

int config_find_node(const struct vm_config *c, const char *name)
{
	for (unsigned int i = 0; i < c->nodes; i++)
		if (strcmp(c->listed[i].name, name) == 0)
			return (int)i;
	return -1;
}

static int choose_pair(struct parse *p)
{
	struct vm_config *c = p->c;
	unsigned int at[2] = { 0, 1 };
	char names[CONFIG_NODES_TEXT_MAX];

	c->paired = c->nodes == 2 || config_given(p, "pair");
	for (unsigned int i = 0; i < 2 && config_given(p, "pair"); i++) {
		int n = config_find_node(c, p->pair[i]);

		if (n < 0)
			return config_bad(p, config_line_of(p, "pair"),
					  "pair: '%s' is not one of the nodes, which are %s",
					  p->pair[i],
					  config_nodes_text(c, "", names, sizeof(names)));
		at[i] = (unsigned int)n;
	}
	choose(c, at[0], at[1]);
	return 0;
}

int vm_config_self(struct vm_config *c, const char *name, char *err,
		   size_t err_bytes)
{
	char names[CONFIG_NODES_TEXT_MAX];
	struct utsname u;
	int at;

	if (name == NULL) {
		uname(&u);
		name = u.nodename;
	}
	at = config_find_node(c, name);
	if (at >= 0 && !c->paired) {
		choose(c, (unsigned int)at, at == 0 ? 1 : 0);
		config_point_disks(c);
	}
	for (int i = 0; i < 2; i++) {
		if (strcmp(c->node[i].name, name) == 0)
			return c->self = i;
	}
	if (at >= 0)
		return set_err(err, err_bytes, -ENOENT,
			       "%s: %s is replicated between %s and %s now, not on %s",
			       c->path, c->name, c->node[0].name, c->node[1].name,
			       name);
	return set_err(err, err_bytes, -ENOENT,
		       "%s: this node is called '%s', but the nodes of %s are "
		       "%s: write them as 'uname -n' does",
		       c->path, name, c->name,
		       config_nodes_text(c, "'", names, sizeof(names)));
}

int vm_config_set_peer(struct vm_config *c, const char *name, char *err, size_t err_bytes)
{
	char names[CONFIG_NODES_TEXT_MAX];
	int at = config_find_node(c, name);

	if (at < 0 || strcmp(name, c->node[c->self].name) == 0)
		return set_err(err, err_bytes, -ENOENT,
			       "'%s' is not another node of %s: remusd was started with %s",
			       name, c->name,
			       config_nodes_text(c, "", names, sizeof(names)));
	c->node[!c->self] = c->listed[at];
	config_point_disks(c);
	return 0;
}

bool vm_config_has_node_paths(const struct vm_config *c)
{
	for (unsigned int i = 0; i < c->disks; i++)
		if (c->disk[i].path_on[1] != NULL)
			return true;
	return false;
}

void vm_config_same_pair(struct vm_config *c, const struct vm_config *running)
{
	memcpy(c->node, running->node, sizeof(c->node));
	c->self = running->self;
	config_point_disks(c);
}

/* ---- what no single line can show ---- */

/* "2001:db8::1:7070" is an address too; it is meant as one where a host has it. */
static int check_ports(struct parse *p)
{
	const struct vm_node *n = p->c->listed;

	for (unsigned int i = 0; i < p->c->nodes; i++)
		if (p->node_unclear[i] && host_has_address(&n[i].addr))
			return 0;
	for (unsigned int i = 0; i < p->c->nodes; i++) {
		const char *colon = strrchr(n[i].address, ']');

		if (!p->node_unclear[i])
			continue;
		/* [2001:db8::1:7070]:7070 */
		while (*colon != ':')
			colon--;
		return config_bad(p, p->node_line[i],
				  "node %s: the last number may be a port or part of the "
				  "address: write %.*s]%.*s, or %s", n[i].name,
				  (int)(colon - n[i].address), n[i].address,
				  (int)strcspn(colon, "]"), colon,
				  n[i].address);
	}
	return 0;
}

static int check_two(struct parse *p, unsigned int i, unsigned int j)
{
	const struct vm_node *a = &p->c->listed[i], *b = &p->c->listed[j];
	const char *which = p->c->nodes == 2 ? "both" : "two";

	if (strcmp(a->name, b->name) == 0)
		return config_bad(p, p->node_line[j],
				  "%s nodes are called '%s'", which, a->name);
	if (strcmp(a->address, b->address) == 0)
		return config_bad(p, p->node_line[j], "%s nodes have the address %s", which,
				  a->address);
	return 0;
}

static int check_source(struct parse *p)
{
	const struct vm_config *c = p->c;
	char names[CONFIG_NODES_TEXT_MAX];

	if (c->source == NULL || config_find_node(c, c->source) >= 0)
		return 0;
	return config_bad(p, config_line_of(p, "source"),
			  "source: '%s' is not one of the nodes, which are %s; remove the line "
			  "once the guest has run", c->source,
			  config_nodes_text(c, "", names, sizeof(names)));
}

int config_check_nodes(struct parse *p)
{
	const struct vm_config *c = p->c;

	if (c->nodes == 0)
		return config_bad(p, p->line,
				  "key 'node' is missing; it must be "
				  "given for both nodes");
	if (c->nodes == 1)
		return config_bad(p, p->line,
				  "a second 'node' is missing; it must "
				  "be given for both nodes");
	for (unsigned int j = 1; j < c->nodes; j++)
		for (unsigned int i = 0; i < j; i++)
			if (check_two(p, i, j) < 0)
				return -EINVAL;
	if (check_ports(p) < 0 || check_source(p) < 0)
		return -EINVAL;
	return choose_pair(p);
}
