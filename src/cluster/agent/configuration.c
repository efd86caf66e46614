/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * configuration.c - the VM's configuration: the administrator's file, and the copy for remusd.
 *
 * The copy ends with the lines that the agent and the resource's parameters put in place of the file's.
 * The first of these is on_change, by which remusd finds them (src/vm/change/vm_origin.c).  Other lines
 * keep their numbers, so that a message names the right one.
 */
#include "agent_priv.h"
#include "config_value.h"

/* ---- lines ---- */

static void add(struct agent *a, struct config_lines *to, const char *key, const char *value)
{
	if (value[0] != '\0' && config_lines_add(to, key, value, 0) < 0)
		a->ops->give_up(a->ctx);
}

/* Those with one of the `keys`, or the others. */
static void copy(struct agent *a, struct config_lines *to, const struct config_lines *from,
		 const char *keys, bool with)
{
	for (size_t i = 0; i < from->count; i++)
		if (is_one_of(from->entry[i].key, keys) == with &&
		    config_lines_add(to, from->entry[i].key, from->entry[i].value,
				     with ? 0 : from->entry[i].line) < 0)
			a->ops->give_up(a->ctx);
}

/* A file with an error yields the lines before it. */
static struct outcome read_lines(struct agent *a, enum agent_file file, struct config_lines *lines)
{
	char err[512];

	*lines = (struct config_lines){ 0 };
	return a->ops->read_config(a->ctx, lines, agent_path(a, file), err, sizeof(err)) == 0 ?
		       DONE :
		       REFUSED(a, "%s", err);
}

/* Frees them. */
static struct outcome write_lines(struct agent *a, enum agent_file file, struct config_lines *lines)
{
	struct text text = { .pool = a->pool };

	for (size_t i = 0, number = 1; i < lines->count; i++, number++) {
		for (; number < lines->entry[i].line; number++)
			text_add(&text, "\n", "#");
		text_add(&text, "\n", "%s = %s", lines->entry[i].key, lines->entry[i].value);
	}
	config_lines_free(lines);
	return agent_write(a, file, text_end(&text));
}

/* NULL: the lines do not have the key. */
static const char *value_of(struct agent *a, const struct vm_config *c, const char *key)
{
	char value[CONFIG_LINE_MAX + 16];

	return vm_config_show(c, key, value, sizeof(value)) ? pool_copy(a->pool, value) : NULL;
}

/* ---- the parameters ---- */

/* "NAME=VALUE" as "NAME VALUE". */
static const char *two_words(struct agent *a, const char *item)
{
	const char *equals = strchr(item, '=');

	return FORMAT(a, "%.*s %s", (int)strcspn(item, "="), item,
		      equals != NULL ? equals + 1 : item);
}

/* The last group of an IPv6 address without brackets is no port. */
static const char *with_port(struct agent *a, const char *node, const char *port)
{
	const char *colon = strrchr(node, ':');
	bool has_port = colon != NULL && colon > node &&
			(colon[-1] == ']' || strchr(node, ':') == colon);

	return port[0] == '\0' ?
		       node :
		       FORMAT(a, "%.*s:%s", has_port ? (int)(colon - node) : (int)strlen(node),
			      node, port);
}

static void add_nodes(struct agent *a, struct config_lines *to, const struct config_lines *file,
		      enum config_version version)
{
	const struct parameters *all = &a->facts.call.parameters;
	const char *peers = version == CONFIG_GIVEN ? all->of[P_PEERS].given : a->value[P_PEERS];
	const char *port = version == CONFIG_GIVEN ? all->of[P_PORT].given : a->value[P_PORT];
	struct vm_config *c = peers[0] == '\0' && port[0] != '\0' ?
				      pool_need(a->pool, vm_config_skim(file)) :
				      NULL;

	EACH_ITEM(peer, a->pool, peers, BLANKS)
		add(a, to, "node", with_port(a, two_words(a, peer), port));
	for (unsigned int i = 0; c != NULL && i < c->nodes; i++)
		add(a, to, "node",
		    with_port(a, FORMAT(a, "%s %s", c->listed[i].name, c->listed[i].address),
			      port));
	vm_config_free(c);
}

/* The administrator's file with the parameters. */
static struct outcome read_wanted(struct agent *a, enum config_version version,
				  struct config_lines *lines)
{
	struct config_lines file, own = { 0 };
	struct outcome o = read_lines(a, FILE_CONFIG, &file);
	struct text keys = { .pool = a->pool };

	add(a, &own, "on_change",
	    FORMAT(a, "/bin/sh %s changed %s %s", agent_path(a, FILE_HOOK), a->cluster.resource,
		   a->value[P_CONFIG]));
	add(a, &own, "interval", a->value[P_INTERVAL]);
	add(a, &own, "compression", a->value[P_COMPRESSION]);
	add(a, &own, "key_file", a->value[P_AUTHKEY]);
	add(a, &own, "gate", a->value[P_GATE]);
	add(a, &own, "alone", a->facts.call.parameters.runs_alone ? "" : "freeze");
	add(a, &own, "arbiter", a->value[P_WITNESSES][0] != '\0' ? "witness" : "");
	EACH_ITEM(witness, a->pool, a->value[P_WITNESSES], BLANKS)
		add(a, &own, "witness", two_words(a, witness));
	add(a, &own, "witness_key", a->value[P_WITNESS_KEY]);
	add_nodes(a, &own, &file, version);
	for (size_t i = 0; i < own.count; i++)
		text_add(&keys, " ", "%s", own.entry[i].key);
	*lines = (struct config_lines){ 0 };
	copy(a, lines, &file, text_end(&keys), false);
	copy(a, lines, &own, "", false);
	config_lines_free(&file);
	config_lines_free(&own);
	return o;
}

/* ---- facts ---- */

static struct config_facts facts_of(struct agent *a, const struct vm_config *c)
{
	struct config_facts f = {
		.pair = cluster_named(&a->cluster,
				      FORMAT(a, "%s %s", c->node[0].name, c->node[1].name)),
		.source = c->source != NULL ? cluster_named(&a->cluster, c->source) : 0,
		.has_spare_nodes = c->nodes > 2,
		.uses_witnesses = same(c->arbiter, "witness") || a->value[P_WITNESSES][0] != '\0',
		.uses_node_witness = c->node_witnesses,
		.names_client_takeover = c->takeover_clients && value_of(a, c, "takeover") != NULL,
		.has_node_paths = vm_config_has_node_paths(c),
		.keeps_former_copies = c->former_copies > 0,
		.limits_shutdown = value_of(a, c, "shutdown_timeout") != NULL,
		.skips_shutdown = c->shutdown_timeout_ms == 0,
		.ram_bytes = same(c->driver, "qemu") ? c->memory_bytes : 0,
		.run_dir = pool_copy(a->pool, c->run_dir),
		.state_dir = pool_copy(a->pool, c->state_dir),
		.ram_dir = pool_copy(a->pool, c->ram_dir),
		.memory = value_of(a, c, "memory"),
	};

	for (unsigned int i = 0; i < c->nodes; i++) {
		f.nodes |= f.in_order[i] = cluster_named(&a->cluster, c->listed[i].name);
		f.address_sum[i] =
			text_checksum(FORMAT(a, "%s %s", c->listed[i].name, c->listed[i].address));
		f.nodes_sum ^= f.address_sum[i];
	}
	f.connection_sum = f.nodes_sum ^ text_checksum(c->key_file != NULL ? c->key_file : "") ^
			   c->alone_run;
	for (unsigned int i = 0; i < c->disks; i++)
		f.shares_disks |= c->disk[i].shared && !c->disk[i].readonly;
	f.freezes_alone = f.uses_witnesses && !c->alone_run;
	return f;
}

/* A wrong file must not keep a running VM from being served; a start reports the error. */
const struct config_facts *agent_config(struct agent *a, enum config_version version)
{
	struct config_lines lines = { 0 };
	struct vm_config *c;
	bool is_whole;

	if (a->facts.known[SOURCE_CONFIGS + version])
		return &a->facts.config[version];
	if (version == CONFIG_RUNNING && (agent_has(a, FILE_PARAMETERS) || agent_has(a, FILE_HOOK)))
		read_lines(a, FILE_EFFECTIVE, &lines);
	is_whole = lines.count > 0 || read_wanted(a, version, &lines).reply == REPLY_DONE;
	c = pool_need(a->pool, vm_config_skim(&lines));
	a->facts.config[version] = facts_of(a, c);
	a->facts.config[version].may_name_more_nodes = !is_whole || c->nodes < 2;
	a->facts.known[SOURCE_CONFIGS + version] = true;
	vm_config_free(c);
	config_lines_free(&lines);
	return &a->facts.config[version];
}

/* ---- effects ---- */

struct outcome agent_check_installation(struct agent *a)
{
	EACH_ITEM(program, a->pool, "remusd remusctl flock", " ")
		if (!a->ops->is_installed(a->ctx, program))
			return REFUSED(a, "%s is not installed on %s: install remus-ha there",
				       program, a->cluster.self);
	if (!agent_has(a, FILE_CONFIG))
		return REFUSED(a, "%s is missing on %s: copy it from the other node",
			       a->value[P_CONFIG], a->cluster.self);
	/* Its parameters may never be used, so only a start overwrites the files of a VM. */
	if (a->facts.call.action != ACTION_START && (a->scratch = a->ops->scratch(a->ctx)) == NULL)
		return (struct outcome){ .reply = REPLY_CANNOT_ASK,
					 .why = "cannot make a temporary directory: see TMPDIR" };
	return DONE;
}

/* By the installed remusctl, which may be of another version.  --print starts no QEMU on trial. */
static struct outcome check_file(struct agent *a, enum agent_file file)
{
	return agent_do(a, ARGS("remusctl", "check", "--print", agent_path(a, file)));
}

/* Exit code 3 is a problem that may pass, for which a start tries again.  2 is a node outside the pair. */
struct outcome agent_check_host(struct agent *a)
{
	const struct agent_program check = {
		.argv = ARGS("remusd", "--check", "-c", agent_path(a, FILE_EFFECTIVE), "--node",
			     a->cluster.self, a->cluster.vm),
		.timeout_s =
			a->facts.call.is_probe ? (unsigned int)(a->facts.call.timeout_s + 1) / 2 : 0
	};
	const char *name = FORMAT(a, "remusd: %s", a->cluster.vm), *problems;
	int code = agent_exec(a, check, &problems);

	if (code == AGENT_TIMED_OUT)
		return REFUSED(a, "remusd --check does not end: a file system may hang");
	if (code != 1 && (code != 3 || a->facts.call.action == ACTION_START))
		return DONE;
	EACH_ITEM(line, a->pool, problems, "\n")
		if (agent_unnamed(line, name) != line)
			return REFUSED(a, "%s", agent_unnamed(line, name));
	return REFUSED(a, "%s", problems);
}

static struct outcome write_wanted(struct agent *a, enum agent_file file,
				   enum config_version version, node_set peer)
{
	const struct config_facts *c = agent_config(a, version);
	struct config_lines lines;
	struct outcome o = read_wanted(a, version, &lines);

	if (peer != 0 && c->has_spare_nodes && c->pair == 0)
		add(a, &lines, "pair", FORMAT(a, "%s %s", a->cluster.self, NODE(a, peer)));
	if (o.reply == REPLY_DONE)
		return write_lines(a, file, &lines);
	config_lines_free(&lines);
	return o;
}

/* The running configuration, with the `keys` of `news`, which is freed.  Its lines from `own` on are the
 * agent's. */
static struct outcome write_changed(struct agent *a, enum agent_file file,
				    struct config_lines *news, const char *keys, size_t own)
{
	struct config_lines running, lines = { 0 };
	struct outcome o = read_lines(a, FILE_EFFECTIVE, &running);

	if (o.reply == REPLY_DONE) {
		copy(a, &lines, &(struct config_lines){ .entry = news->entry, .count = own }, keys,
		     true);
		copy(a, &lines, &running, keys, false);
		if (own < news->count)
			copy(a, &lines,
			     &(struct config_lines){ .entry = news->entry + own,
						     .count = news->count - own },
			     keys, true);
		o = write_lines(a, file, &lines);
	}
	config_lines_free(&running);
	config_lines_free(news);
	return o;
}

struct outcome agent_write_next(struct agent *a, enum config_version version, node_set peer)
{
	const struct config_facts running = *agent_config(a, CONFIG_RUNNING),
				  next = *agent_config(a, version);
	struct outcome o = write_wanted(a, FILE_NEXT, version, peer);
	struct config_lines wanted;
	const char *keys;

	if (o.reply == REPLY_DONE && next.connection_sum != running.connection_sum)
		o = check_file(a, FILE_NEXT);
	if (o.reply != REPLY_DONE)
		return o;
	read_lines(a, FILE_NEXT, &wanted); /* STEP_SAVE_FORMER checks the result */
	keys = FORMAT(a, "node pair source %s %s", version == CONFIG_FILE ? "key_file alone" : "",
		      running.has_node_paths && running.nodes != next.nodes ? "disk" : "");
	return write_changed(a, FILE_NEXT, &wanted, keys,
			     config_lines_find(&wanted, 0, "on_change"));
}

struct outcome agent_switch_config(struct agent *a, enum agent_file file)
{
	int rc = a->ops->rename(a->ctx, agent_path(a, file), agent_path(a, FILE_EFFECTIVE));

	agent_forget_some(a, SOURCE_CONFIGS, SOURCE_NODES);
	if (rc < 0)
		agent_log(a, LOG_ERR,
			  FORMAT(a, "cannot rename %s: %s", agent_path(a, file), strerror(-rc)));
	return DONE;
}

static struct outcome write_key(struct agent *a, enum agent_file file, const char *key,
				const char *value, bool is_own)
{
	struct config_lines line = { 0 };

	add(a, &line, key, value);
	return write_changed(a, file, &line, key, is_own ? 0 : line.count);
}

static struct outcome write_pair(struct agent *a, enum agent_file file, node_set peer)
{
	return write_key(a, file, "pair", FORMAT(a, "%s %s", a->cluster.self, NODE(a, peer)),
			 agent_config(a, CONFIG_GIVEN)->pair == 0);
}

/* Until the outcome is certain the next remusd finds both files, and takes the one that fits the ticket. */
struct outcome agent_set_peer(struct agent *a, node_set peer)
{
	struct outcome o = write_pair(a, FILE_FORMER, a->facts.status.peer);

	if (o.reply != REPLY_DONE)
		return REFUSED(a, "%s", o.why);
	o = write_pair(a, FILE_EFFECTIVE, peer);
	if (o.reply == REPLY_DONE)
		o = agent_set(a, "peer", NODE(a, peer));
	if (o.reply == REPLY_DONE)
		agent_remove(a, FILE_FORMER);
	if (o.reply == REPLY_DONE || o.reply == REPLY_LATE)
		return o;
	agent_switch_config(a, FILE_FORMER);
	return REFUSED(a, "%s", o.why);
}

/* The key has the parameter's name.  Without the parameter, the file's value returns. */
struct outcome agent_set_parameter(struct agent *a, enum parameter p)
{
	const char *key = a->facts.call.parameters.of[p].name, *value = a->value[p];
	struct config_lines file;
	struct vm_config *c;
	struct outcome o;

	read_lines(a, FILE_CONFIG, &file);
	c = pool_need(a->pool, vm_config_skim(&file));
	if (value[0] == '\0' && (value = value_of(a, c, key)) == NULL)
		value = p == P_INTERVAL ? "auto" : "on";
	vm_config_free(c);
	config_lines_free(&file);
	o = agent_set(a, key, value);
	if (o.reply == REPLY_DONE &&
	    write_key(a, FILE_EFFECTIVE, key, value, a->value[p][0] != '\0').reply != REPLY_DONE)
		agent_log(a, LOG_WARNING,
			  FORMAT(a, "cannot store %s for the next remusd: see df " AGENT_STATE_DIR,
				 key));
	return o;
}

struct outcome agent_note_unfenced(struct agent *a, const char *why)
{
	struct outcome o;

	if (same(why, agent_text(a, FILE_UNFENCED)))
		return DONE;
	o = agent_write(a, FILE_UNFENCED, why);
	agent_log(a, LOG_WARNING,
		  FORMAT(a, "its disks are shared, and %s%s%s", why,
			 o.reply != REPLY_DONE ? "; " : "", o.why));
	return o;
}

struct outcome agent_write_config(struct agent *a, node_set peer)
{
	struct outcome o = write_wanted(a, FILE_EFFECTIVE, CONFIG_FILE, peer);

	return o.reply == REPLY_DONE ? check_file(a, FILE_EFFECTIVE) : o;
}

struct outcome agent_save_former(struct agent *a)
{
	struct outcome o = check_file(a, FILE_NEXT);

	if (o.reply != REPLY_DONE)
		return o;
	return agent_write(a, FILE_FORMER, agent_text(a, FILE_EFFECTIVE));
}
