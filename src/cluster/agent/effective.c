/* SPDX-License-Identifier: GPL-2.0-or-later */
/* effective.c - the definition that remusd reads: the administrator's, with the parameters. */
#include "agent_priv.h"
#include "cluster_key.h"

const char *ra_definition(struct agent *a)
{
	if (a->definition == NULL)
		a->definition =
			ra_query(a, WORDS("remusctl", "check", "--print", a->value[P_CONFIG]));
	/* remusctl is missing, or the parameters are to complete it. */
	if (a->definition == NULL)
		a->definition = ra_read_path(a, a->value[P_CONFIG]);
	return a->definition;
}

const char *ra_conf(struct agent *a, const char *key)
{
	bool in_force = ra_exists(a, F_IN_FORCE) && ra_exists(a, F_EFFECTIVE);

	return definition_value(a->pool, in_force ? ra_read(a, F_EFFECTIVE) : ra_definition(a),
				key);
}

static void add_line(struct text *lines, const char *key, const char *value)
{
	if (value[0] != '\0')
		text_add(lines, "\n", "%s = %s", key, value);
}

/* "NAME=VALUE" as "NAME VALUE". */
static const char *two_words(struct agent *a, const char *item)
{
	const char *equals = strchr(item, '=');

	return equals != NULL ? ra_text(a, "%.*s %s", (int)(equals - item), item, equals + 1) :
				ra_text(a, "%s %s", item, item);
}

static void add_node(struct agent *a, struct text *lines, const char *node)
{
	const char *port = a->value[P_PORT];

	add_line(lines, "node", port[0] != '\0' ? definition_with_port(a->pool, node, port) : node);
}

static const char *override_lines(struct agent *a)
{
	const char *const *value = a->value;
	struct text lines = { .pool = a->pool };

	/* The first line: remusd finds the others by it, and the file (src/vm/change/vm_origin.c). */
	text_add(&lines, "", "on_change = /bin/sh %s changed %s %s", ra_path(a, F_HOOK),
		 a->resource, value[P_CONFIG]);
	add_line(&lines, "interval", value[P_INTERVAL]);
	add_line(&lines, "compression", value[P_COMPRESSION]);
	add_line(&lines, "key_file", value[P_AUTHKEY]);
	add_line(&lines, "gate", value[P_GATE]);
	add_line(&lines, "alone", same(value[P_ALONE], "run") ? "" : "freeze");
	add_line(&lines, "arbiter", value[P_WITNESSES][0] != '\0' ? "witness" : "");
	EACH_ITEM(witness, a->pool, value[P_WITNESSES], BLANKS)
		add_line(&lines, "witness", two_words(a, witness));
	add_line(&lines, "witness_key", value[P_WITNESS_KEY]);
	EACH_ITEM(peer, a->pool, value[P_PEERS], BLANKS)
		add_node(a, &lines, two_words(a, peer));
	if (value[P_PEERS][0] == '\0' && value[P_PORT][0] != '\0')
		EACH_ENTRY(node, a->pool, ra_definition(a), "node")
			add_node(a, &lines, node);
	return text_end(&lines);
}

/* remusd knows one other node, which the key `pair` names if there is a choice. */
static const char *with_pair(struct agent *a, const char *text)
{
	const char *others, *peer;

	if (!definition_has_many(a->pool, text) || definition_find(a->pool, text, "pair") != NULL)
		return text;
	others = definition_nodes(a->pool, text, a->self);
	peer = ra_is_left_here(a) ? ra_peer_by_ticket(a) : NULL;
	if (peer == NULL || !decide_one_of(peer, others))
		peer = ra_choose_peer(a, others);
	return ra_text(a, "%s\npair = %s %s", text, a->self, peer);
}

bool ra_make_effective(struct agent *a, const char *path)
{
	const char *lines = override_lines(a);

	return ra_write_path(a, path,
			     with_pair(a, definition_override(a->pool, ra_definition(a), lines)));
}

/* --print starts no QEMU on trial, which must not keep a running guest from its remusd. */
const char *ra_checked(struct agent *a, const char *path)
{
	const struct agent_program check = { .argv = WORDS("remusctl", "check", "--print", path),
					     .errors = true };
	const char *output;

	if (ra_run(a, check, &output) == 0)
		return output;
	a->why = ra_without_name(output, "remusctl");
	return NULL;
}

bool ra_belongs_here(struct agent *a)
{
	if (a->value[P_PEERS][0] == '\0')
		return decide_one_of(a->self, definition_nodes(a->pool, ra_definition(a), ""));
	EACH_ITEM(peer, a->pool, a->value[P_PEERS], BLANKS)
		if (decide_begins(peer, ra_text(a, "%s=", a->self)))
			return ra_path_exists(a, a->value[P_CONFIG]);
	return false;
}

bool ra_judged(struct agent *a)
{
	const char *arbiter;

	if (a->value[P_WITNESSES][0] != '\0')
		return true;
	arbiter = ra_conf(a, "arbiter");
	return arbiter[0] != '\0' ? same(arbiter, "witness") : ra_conf(a, "witness")[0] != '\0';
}

/* A node without the configuration cannot tell, and may be the third one of a VM's two. */
static bool may_need_witness(struct agent *a)
{
	if (!ra_path_exists(a, a->value[P_CONFIG]))
		return ra_path_exists(a, COROSYNC_KEY);
	EACH_ENTRY(witness, a->pool, ra_definition(a), "witness")
		if (same(witness, "nodes"))
			return true;
	return false;
}

/* The status of the VMs names a witness that does not respond. */
void ra_start_witness(struct agent *a)
{
	const struct agent_program witness = { .argv = WORDS("remus-witness", "--node"),
					       .errors = true,
					       .daemon = true };
	const char *output;

	if (may_need_witness(a) && a->ops->is_installed(a->ctx, witness.argv[0]) &&
	    ra_run(a, witness, &output) != 0)
		ra_log(a, LOG_WARNING, "cannot start this node's witness: %s", output);
}

/* Pacemaker probes every node, also after a reboot, so nobody has to enable remus-node(8). */
void ra_start_node_service(struct agent *a)
{
	const struct agent_program serve = { .argv = WORDS("remusctl", "serve", "--background"),
					     .errors = true,
					     .daemon = true };
	const char *output;

	if (ra_path_exists(a, COROSYNC_KEY) && ra_run(a, serve, &output) != 0)
		ra_log(a, LOG_INFO, "cannot start remus-node: %s", output);
}

bool ra_is_of_many(struct agent *a)
{
	return definition_has_many(a->pool, ra_read(a, F_EFFECTIVE));
}

const char *ra_other_nodes(struct agent *a)
{
	return definition_nodes(a->pool, ra_read(a, F_EFFECTIVE), a->self);
}
