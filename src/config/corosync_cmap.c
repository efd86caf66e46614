/* SPDX-License-Identifier: GPL-2.0-or-later */
/* corosync_cmap.c - the keys are those of cmap_keys(7) in corosync 3.1.  libcmap waits for ever for a
 * corosync that hangs, so a child asks. */
#include <arpa/inet.h>
#include <corosync/cmap.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "child_run.h"
#include "config_value.h"
#include "corosync_nodes.h"
#include "signals.h"
#include "util.h"

#define PATIENCE_S 2

struct query {
	cmap_handle_t map;
	bool failed; /* for another cause than a missing key */
	char key[CMAP_KEYNAME_MAXLEN];
};

#define KEY(q, ...) (snprintf((q)->key, sizeof((q)->key), __VA_ARGS__), (q)->key)

/* A value that is missing or too long is left out. */
static bool get(struct query *q, const char *key, void *to, size_t bytes)
{
	cs_error_t e = cmap_get(q->map, key, to, &bytes, NULL);

	q->failed |= e != CS_OK && e != CS_ERR_NOT_EXIST && e != CS_ERR_INVALID_PARAM;
	return e == CS_OK;
}

/* Without `name`, Pacemaker takes ring0_addr unless that is an address (pcmk__corosync_name() in
 * lib/cluster/corosync.c, 2.1.5 to 3.0).  Without `nodeid`, corosync takes the IPv4 address. */
static bool read_node(struct query *q, unsigned int i, struct corosync_node *n)
{
	char status[16] = "", clears[8] = "";
	struct in_addr address = { 0 };
	bool exists = false;

	for (int link = 0; link < COROSYNC_LINKS; link++)
		exists |= get(q, KEY(q, "nodelist.node.%u.ring%d_addr", i, link), n->link[link],
			      sizeof(n->link[link]));
	if (inet_pton(AF_INET, n->link[0], &address) != 1 && vm_name_ok(n->link[0]))
		memcpy(n->name, n->link[0], sizeof(n->name));
	get(q, KEY(q, "nodelist.node.%u.name", i), n->name, sizeof(n->name));
	if (!get(q, KEY(q, "nodelist.node.%u.nodeid", i), &n->id, sizeof(n->id))) {
		get(q, "totem.clear_node_high_bit", clears, sizeof(clears));
		n->id = ntohl(address.s_addr) & (clears[0] == 'y' ? INT32_MAX : UINT32_MAX);
	}
	get(q, KEY(q, "runtime.members.%u.status", n->id), status, sizeof(status));
	n->is_member = strcmp(status, "joined") == 0;
	return exists;
}

static bool is_reloading(struct query *q)
{
	uint8_t reloading = 0;

	return get(q, "config.reload_in_progress", &reloading, sizeof(reloading)) && reloading != 0;
}

static int ask(void *ctx)
{
	struct corosync_nodes *out = ctx;
	uint32_t self = UINT32_MAX;
	struct query q = { 0 };
	uint8_t waits = 0;

	close_range(STDERR_FILENO + 1, ~0u, 0);
	signals_unblock_all();
	alarm(PATIENCE_S);
	if (cmap_initialize(&q.map) != CS_OK)
		return 1;
	while (out->n < COROSYNC_NODES_MAX && read_node(&q, out->n, &out->node[out->n]))
		out->n++;
	if (get(&q, "nodelist.local_node_pos", &self, sizeof(self)) && self < out->n)
		out->node[self].is_self = true;
	get(&q, "runtime.config.totem.token", &out->token_ms, sizeof(out->token_ms));
	get(&q, "runtime.config.totem.consensus", &out->consensus_ms, sizeof(out->consensus_ms));
	get(&q, "totem.keyfile", out->keyfile, sizeof(out->keyfile));
	get(&q, "totem.key", out->key, sizeof(out->key));
	out->wait_for_all = get(&q, "quorum.wait_for_all", &waits, sizeof(waits)) && waits != 0;
	out->answers = !is_reloading(&q) && !q.failed;
	return cmap_finalize(q.map) != CS_OK;
}

void corosync_ask(struct corosync_nodes *out)
{
	struct corosync_nodes *shared =
		mmap(NULL, sizeof(*out), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);

	memset(out, 0, sizeof(*out));
	if (shared == MAP_FAILED)
		return;
	(void)child_run(&(struct child_run){ .prepare = ask, .ctx = shared }); /* `answers` tells */
	if (shared->answers)
		*out = *shared;
	munmap(shared, sizeof(*out));
}
