/* SPDX-License-Identifier: GPL-2.0-or-later */
/* witness_list.c - see witness_list.h. */
#include "witness_list.h"

#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>

#include "cluster_key.h"
#include "config_value.h"
#include "key_file.h"
#include "util.h"

#define KEY_LABEL "remus-ha witness key 1"

int witness_list_find(const struct witness_list *l, const char *name)
{
	for (unsigned int i = 0; i < l->n; i++)
		if (strcmp(l->witness[i].name, name) == 0)
			return (int)i;
	return -1;
}

#define ADDRESS_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.:[]/"

static int read_address(struct witness_address *w, const char *word, char *err, size_t err_bytes)
{
	size_t n = strcspn(word, "=");
	const char *to = word[n] == '=' ? word + n + 1 : word, *colon = strrchr(to, ':');

	memset(w, 0, sizeof(*w));
	memcpy(w->name, word, n <= VM_NAME_MAX ? n : 0);
	if (!vm_name_ok(w->name) || *to == '\0' || strlen(to) > 200 ||
	    to[strspn(to, ADDRESS_LETTERS)] != '\0')
		return set_err(err, err_bytes, -EINVAL,
			       "'%.80s' is not a witness: write NAME=ADDRESS, or nodes", word);
	if (strstr(to, "://") != NULL)
		snprintf(w->url, sizeof(w->url), "%s", to);
	else if (*to != '[' && colon != strchr(to, ':'))
		snprintf(w->url, sizeof(w->url), "http://[%s]:%d", to, WITNESS_PORT_DEFAULT);
	else if (colon == NULL || strchr(colon, ']') != NULL)
		snprintf(w->url, sizeof(w->url), "http://%s:%d", to, WITNESS_PORT_DEFAULT);
	else
		snprintf(w->url, sizeof(w->url), "http://%s", to);
	return 0;
}

int witness_list_add(struct witness_list *l, const char *word, char *err, size_t err_bytes)
{
	struct witness_address w;
	int at;

	if (read_address(&w, word, err, err_bytes) < 0)
		return -EINVAL;
	at = witness_list_find(l, w.name);
	if (at < 0 && l->n == WITNESSES_MAX)
		return set_err(err, err_bytes, -EINVAL,
			       "a VM has at most %d witnesses: remove one first", WITNESSES_MAX);
	l->witness[at >= 0 ? (unsigned int)at : l->n++] = w;
	return 0;
}

bool witness_list_has(const struct witness_list *l, const struct witness_address *w)
{
	const int at = witness_list_find(l, w->name);

	return at >= 0 && strcmp(l->witness[at].url, w->url) == 0;
}

bool witness_list_has_all(const struct witness_list *l, const struct witness_list *part)
{
	for (unsigned int i = 0; i < part->n; i++)
		if (!witness_list_has(l, &part->witness[i]))
			return false;
	return true;
}

static void add_route(struct witness_address *w, const char *host)
{
	bool v6 = strchr(host, ':') != NULL;

	if (host[0] != '\0')
		snprintf(w->url[0] == '\0' ? w->url : w->spare_url[w->spare_urls++], sizeof(w->url),
			 "http://%s%.200s%s:%d", v6 ? "[" : "", host, v6 ? "]" : "",
			 NODE_WITNESS_PORT);
}

/* Two of corosync's links, and the replication link last: witnesses are needed just when it has failed. */
static void add_node(struct witness_list *l, const char *name, const struct corosync_node *member,
		     const struct vm_node *node, const char *self)
{
	struct witness_address *w = &l->witness[l->n];
	char link[NI_MAXHOST] = "";

	if (l->n == WITNESSES_MAX || !vm_name_ok(name) || witness_list_find(l, name) >= 0)
		return;
	snprintf(w->name, sizeof(w->name), "%s", name);
	if (self != NULL && strcmp(name, self) == 0) {
		add_route(w, "127.0.0.1");
	} else {
		if (node != NULL &&
		    getnameinfo((const struct sockaddr *)&node->addr, node->addr_bytes, link,
				sizeof(link), NULL, 0, NI_NUMERICHOST) != 0)
			link[0] = '\0';
		for (unsigned int i = 0; member != NULL && i < COROSYNC_LINKS && w->spare_urls == 0;
		     i++)
			if (strcmp(member->link[i], link) != 0)
				add_route(w, member->link[i]);
		add_route(w, link);
	}
	l->n += w->url[0] != '\0';
}

void witness_list_make(struct witness_list *out, const struct vm_config *cfg,
		       const struct corosync_nodes *cluster, const char *self)
{
	bool is_ours = false;

	memset(out, 0, sizeof(*out));
	for (; out->n < cfg->witnesses; out->n++)
		out->witness[out->n] = cfg->witness[out->n];
	for (unsigned int i = 0; cfg->node_witnesses && i < cfg->nodes; i++) {
		const struct vm_node *node = &cfg->listed[i];
		const struct corosync_node *member = corosync_nodes_find(cluster, node->name);

		is_ours |= member != NULL;
		add_node(out, node->name, member, node, self);
	}
	for (unsigned int i = 0; is_ours && i < cluster->n; i++)
		add_node(out, cluster->node[i].name, &cluster->node[i], NULL, self);
}

void witness_list_read(struct witness_list *out, const struct vm_config *cfg, const char *self)
{
	struct corosync_nodes cluster = { 0 };

	if (cfg->node_witnesses)
		corosync_nodes_read(&cluster);
	witness_list_make(out, cfg, &cluster, self);
}

int witness_key_read(const char *path, uint8_t key[VM_KEY_BYTES_MAX], size_t *key_bytes, char *err,
		     size_t err_bytes)
{
	int rc = key_file_read(path != NULL ? path : WITNESS_KEY_FILE, key, key_bytes, err,
			       err_bytes);

	if (path != NULL)
		return rc;
	if (rc == -ENOENT)
		rc = key_derive_from_cluster(KEY_LABEL, key, key_bytes, err, err_bytes);
	if (rc == -ENOENT)
		rc = key_derive(REMUS_CONFDIR "/key", KEY_LABEL, key, key_bytes, err, err_bytes);
	if (rc == -ENOENT)
		set_err(err, err_bytes, rc,
			"the witnesses have no key, and there is no " COROSYNC_KEY
			": put the same 32 "
			"random bytes into " WITNESS_KEY_FILE
			" on all nodes, or set 'witness_key'");
	return rc;
}
