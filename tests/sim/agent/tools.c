/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * tools.c - the programs that the agent runs, with the options that it uses.  Any other use ends
 * the simulation.  Each takes some time before its effect, and some after it.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "neighbours.h"

/* crm_exit_t */
#define EX_DISCONNECT 102
#define EX_NOSUCH 105
#define EX_QUORUM 106

/* crm_resource waits so long for a node that does not answer. */
#define MESSAGE_TIMEOUT_MS (60 * SECOND)

struct call {
	struct task *task;
	const char *const *argv;
	struct text *out;
	uint64_t timeout_ms;
};

static bool has(const struct call *c, const char *option)
{
	for (const char *const *word = c->argv; *word != NULL; word++)
		if (is(*word, option))
			return true;
	return false;
}

/* Of "OPTION VALUE" or "OPTION=VALUE"; else NULL. */
static const char *value(const struct call *c, const char *option)
{
	for (const char *const *word = c->argv; *word != NULL; word++) {
		if (is(*word, option))
			return word[1];
		if (begins(*word, option) && (*word)[strlen(option)] == '=')
			return *word + strlen(option) + 1;
	}
	return NULL;
}

static __attribute__((noreturn)) void unknown(const struct call *c)
{
	for (const char *const *word = c->argv; *word != NULL; word++)
		add(c->out, " %s", *word);
	die("this command is not played:%s", c->out->s);
}

static int attrd_updater(const struct call *c)
{
	const char *name = value(c, "-n"), *news = value(c, "--update");
	struct node *n = has(c, "-N") ? node_named(value(c, "-N")) : c->task->node;

	if (has(c, "-R") || has(c, "-Y")) /* the CIB has lost nothing, and no update is delayed */
		return 0;
	if (has(c, "-Q")) {
		EACH_NODE(each)
			if (is_member(each) && attribute_get(each, name) != NULL)
				add(c->out, "name=\"%s\" host=\"%s\" value=\"%s\"\n", name,
				    each->name, attribute_get(each, name));
		return c->out->length > 0 ? 0 : EX_NOSUCH;
	}
	if (news == NULL)
		news = value(c, has(c, "-B") ? "-B" : "-U");
	if (news == NULL && !has(c, "-D"))
		unknown(c);
	if (is_member(n))
		attribute_set(n, name, news, has(c, "--private"));
	return 0;
}

static int crm_attribute(const struct call *c)
{
	const char *news = value(c, "--update");
	struct sim_vm *v = c->task->instance->vm;
	char name[16], *ticket = here->configuration.ticket[v - world.vm];

	if (has(c, "-p")) {
		snprintf(name, sizeof(name), "master-%s", v->name);
		attribute_set(c->task->node, name, news, false);
	} else if (!is(value(c, "--set-name"), "remus") || news == NULL) {
		unknown(c);
	} else if (!is(news, ticket)) {
		tell("%s: the cluster's ticket of %s is %s", c->task->node->name, v->name, news);
		snprintf(ticket, sizeof(here->configuration.ticket[0]), "%s", news);
		here->configuration.epoch++;
		controller_abort();
	}
	return 0;
}

/* Of a node that is no member. */
static int delete_history(const struct instance *i)
{
	memset(here->history[i->vm - world.vm][i->node - world.node], 0,
	       sizeof(here->history[0][0]));
	controller_abort();
	return 0;
}

static int cibadmin(const struct call *c)
{
	const char *xpath = value(c, "--xpath"), *xml = value(c, "--xml-text");
	xmlNode *x;

	if (has(c, "--query") && xpath == NULL) {
		cib_text(c->out, false);
		return 0;
	}
	if (has(c, "--delete-all")) /* of resources that globally-unique=true has made */
		return 0;
	if (has(c, "status")) { /* the statistics */
		controller_abort();
		return 0;
	}
	tell("%s: cibadmin %s %s", c->task->node->name, c->argv[1], xml != NULL ? xml : xpath);
	if (has(c, "--create")) {
		cib_merge(cib_find("//%s", value(c, "--scope")), xml);
		return 0;
	}
	if (has(c, "--modify")) {
		cib_merge(cib_find("//clone[primitive/@id='%s']", c->task->instance->vm->name),
			  xml);
		return 0;
	}
	if (xpath == NULL || (!has(c, "--delete") && !has(c, "--replace")))
		unknown(c);
	x = cib_find("%s", xpath);
	if (x == NULL)
		return xml == NULL ? 0 : EX_NOSUCH;
	if (xml == NULL)
		cib_remove(x);
	else
		cib_replace(x, xml);
	return 0;
}

static int crm_node(const struct call *c)
{
	if (has(c, "--quorum")) {
		add(c->out, "%d\n", has_quorum());
		return has_quorum() ? 0 : EX_QUORUM;
	}
	if (!has(c, "--partition"))
		unknown(c);
	EACH_NODE(n)
		if (is_member(n))
			add(c->out, "%s ", n->name);
	return 0;
}

static int crm_mon(const struct call *c)
{
	add(c->out, "<pacemaker-result><nodes>");
	EACH_NODE(n)
		add(c->out, "<node name=\"%s\" online=\"%s\" unclean=\"%s\" standby=\"%s\"/>",
		    n->name, is_member(n) ? "true" : "false",
		    ((here->members | here->clean) & node_bit(n)) != 0 ? "false" : "true",
		    n->standby ? "true" : "false");
	add(c->out, "</nodes><resources>");
	EACH_VM(v)
		EACH_INSTANCE(i, v)
			if (recorded_role(i) != STOPPED)
				add(c->out, "<resource id=\"%s\"%s active=\"true\"/>", v->name,
				    vm_is_disabled(v) ? " target_role=\"Stopped\"" : "");
	plain_add_status(c->out);
	add(c->out, "</resources><failures>");
	EACH_VM(v)
		EACH_INSTANCE(i, v) {
			const struct record *r = &history_of(i)[LAST_FAILURE];

			if (is_failure(r))
				add(c->out, "<failure op_key=\"%s_%s_%u\" node=\"%s\"/>", v->name,
				    r->operation, r->interval_ms, i->node->name);
		}
	add(c->out, "</failures></pacemaker-result>\n");
	return 0;
}

static int fence(const struct call *c)
{
	struct task *fencer = task_new(fencer_run, c->task->node, NULL);
	const pid_t pid = fencer->pid;

	counts->fenced_by_agent++;
	words_add(&fencer->argv, "%s", value(c, "--reboot"));
	if (!await(c->task, has_ended, &pid, FOREVER))
		return EX_DISCONNECT;
	return (here->clean & node_bit(node_named(value(c, "--reboot")))) == 0;
}

static int corosync_quorumtool(const struct call *c)
{
	add(c->out, "\nExpected votes: %zu\nTotal votes: %d\nQuorum: %zu\n\nNodeid Votes Name\n",
	    world.nodes, __builtin_popcount(here->members),
	    world.nodes == 2 ? 1 : world.nodes / 2 + 1);
	EACH_NODE(n)
		if (is_member(n))
			add(c->out, "%td 1 %s%s\n", n - world.node + 1, n->name,
			    n == c->task->node ? " (local)" : "");
	return 0;
}

static int stonith_admin(const struct call *c)
{
	if (has(c, "--reboot"))
		return fence(c);
	add(c->out, "<pacemaker-result><fence_history>");
	for (struct task *t = task_next(NULL); t != NULL; t = task_next(t))
		if (t->run == fencer_run && !t->killed && has(c, "--verbose") &&
		    !has(c, "--broadcast") &&
		    (c->task->node->heard_fencers & node_bit(t->node)) != 0)
			add(c->out, "<fence_event target=\"%s\" status=\"pending\"/>",
			    t->argv.word[0]);
	add(c->out, "</fence_history></pacemaker-result>\n");
	EACH_NODE(n)
		if (has(c, "--broadcast") && (here->members & node_bit(n)) != 0)
			n->heard_fencers |= c->task->node->heard_fencers;
	return 0;
}

static int crm_simulate(const struct call *c)
{
	const struct node *lost = has(c, "--node-fail") ? node_named(value(c, "--node-fail")) :
							  NULL;
	const unsigned int members = here->members;
	struct plan *p;

	if (lost != NULL) {
		EACH_VM(v)
			memcpy(here->history[v - world.vm][lost - world.node],
			       instance_of(v->name, lost)->history, sizeof(here->history[0][0]));
		memcpy(here->plain[lost - world.node], lost->plain, sizeof(lost->plain));
		here->members &= ~node_bit(lost);
	}
	p = plan_new();
	here->members = members;
	plan_text(p, c->out);
	plan_free(p);
	return crm_mon(c);
}

static int clone_option(const struct call *c, const struct sim_vm *v)
{
	const char *found;
	char set[16];

	snprintf(set, sizeof(set), "%s-meta", v->name);
	if (has(c, "--delete-parameter")) {
		cib_set(set, value(c, "--delete-parameter"), NULL);
		return 0;
	}
	if (has(c, "--set-parameter")) {
		cib_set(set, value(c, "--set-parameter"), value(c, "--parameter-value"));
		return 0;
	}
	found = cib_get(set, value(c, "--get-parameter"));
	add(c->out, "%s\n", found == NULL ? "" : found);
	return 0;
}

static int locate(const struct call *c, struct sim_vm *v)
{
	add(c->out, "<pacemaker-result><nodes resource=\"%s\">", v->name);
	EACH_INSTANCE(i, v)
		if (recorded_role(i) != STOPPED)
			add(c->out, "<node%s>%s</node>",
			    recorded_role(i) == PROMOTED ? " state=\"promoted\"" : "",
			    i->node->name);
	add(c->out, "</nodes></pacemaker-result>\n");
	return 0;
}

static int crm_resource(const struct call *c)
{
	struct node *n = has(c, "--node") ? node_named(value(c, "--node")) : c->task->node;
	struct instance *i = instance_of(value(c, "--resource"), n);
	const char *interval = value(c, "--interval");

	if (has(c, "--meta"))
		return clone_option(c, i->vm);
	if (has(c, "--locate"))
		return locate(c, i->vm);
	tell("%s: crm_resource %s for %s on %s", c->task->node->name, c->argv[1], i->vm->name,
	     n->name);
	if (!is_member(n))
		return has(c, "--refresh") ? delete_history(i) : EX_DISCONNECT;
	if (has(c, "--refresh"))
		executor_refresh(i);
	else if (has(c, "--fail"))
		executor_fail(i);
	else if (has(c, "--cleanup"))
		executor_cleanup(i, value(c, "--operation"),
				 interval == NULL ? 0 : (unsigned int)strtoul(interval, NULL, 10));
	else
		unknown(c);
	return 0;
}

static int remusd(const struct call *c)
{
	const char *config = file_read(c->task->node, value(c, "-c"));

	if (config == NULL)
		return 1;
	if (has(c, "--check"))
		return 0;
	if (!await(c->task, state_dir_responds, c->task->node, c->timeout_ms) ||
	    !state_dir_works(c->task->node)) {
		add(c->out, "remusd: the ticket cannot be read\n");
		return 1;
	}
	return remusd_start(c->task->instance,
			    must((char *)file_read(c->task->node, value(c, "-c"))), c->out);
}

/* The witness starts with its host. */
static int remus_witness(const struct call *c)
{
	(void)c;
	return 0;
}

static int print_config(const struct call *c)
{
	const char *line = file_read(c->task->node, value(c, "--print"));

	if (line == NULL)
		return 1;
	while (*line != '\0') {
		int length = (int)strcspn(line, "\n");

		if (*line != '#')
			add(c->out, "%.*s\n", length, line);
		line += length + (line[length] == '\n');
	}
	return 0;
}

static int remusctl(const struct call *c)
{
	json_t *request, *reply = NULL;
	enum agent_reply result;

	if (has(c, "--print"))
		return print_config(c);
	if (!has(c, "start") || !has(c, "--peer-is-dead"))
		unknown(c);
	request = must(json_pack("{s:s, s:b, s:b, s:I}", "cmd", "start", "peer_is_dead", true,
				 "unattended", has(c, "--unattended"), "generation_above",
				 (json_int_t)strtoll(value(c, "--generation-above"), NULL, 10)));
	result = remusd_ask(c->task, c->task->instance, request, 30 * SECOND, &reply);
	if (result == REPLY_DONE && !json_is_true(json_object_get(reply, "ok"))) {
		add(c->out, "%s", json_string_value(json_object_get(reply, "error")));
		result = REPLY_REFUSED;
	}
	json_decref(request);
	json_decref(reply);
	return (int)result;
}

/* A query is answered by the node's own daemons.  A change waits while corosync does. */
static bool reaches_pacemaker(const struct call *c)
{
	struct node *n = c->task->node;
	bool queries = has(c, "--query") || has(c, "-Q") || has(c, "--get-parameter") ||
		       has(c, "--output-as=xml") || has(c, "crm_node") ||
		       has(c, "corosync-quorumtool");

	if (n->failing_tools == 0)
		return queries || await(c->task, is_heard, n, c->timeout_ms);
	n->failing_tools--;
	tell("%s: %s fails", n->name, c->argv[0]);
	return false;
}

int tool_run(struct task *t, const char *const *argv, unsigned int timeout_s)
{
	static const struct {
		const char *name;
		int (*run)(const struct call *c);
	} tools[] = {
		{ "attrd_updater", attrd_updater },
		{ "cibadmin", cibadmin },
		{ "crm_attribute", crm_attribute },
		{ "crm_mon", crm_mon },
		{ "crm_node", crm_node },
		{ "crm_resource", crm_resource },
		{ "crm_simulate", crm_simulate },
		{ "remus-witness", remus_witness },
		{ "remusctl", remusctl },
		{ "remusd", remusd },
		{ "corosync-quorumtool", corosync_quorumtool },
	};
	const struct call c = { t, argv, &t->returned,
				timeout_s != 0 ? timeout_s * SECOND : MESSAGE_TIMEOUT_MS };
	size_t k = 0;
	int code;

	clear(c.out);
	if (is(argv[0], "stonith_admin")) /* its queries take no time */
		return t->killed ? EX_DISCONNECT : stonith_admin(&c);
	while (!is(argv[0], tools[k].name))
		if (++k == ARRAY_LEN(tools))
			unknown(&c);
	if (!pause_ms(t, draw(2, draw(0, 30) == 0 ? 300 : 25)) ||
	    (!begins(argv[0], "remus") && !reaches_pacemaker(&c)))
		return EX_DISCONNECT;
	code = tools[k].run(&c);
	pause_ms(t, draw(1, 10));
	return code;
}
