/* SPDX-License-Identifier: GPL-2.0-or-later */
/* question.c - builds the situation that the words describe, and lets the agent's decisions judge it. */
#include "question.h"

#include "agent_priv.h"
#include "cluster_tool.h"
#include "phases.h"
#include "ticket_json.h"
#include "util.h"

#define QUESTIONS "activate behind boot discard leave offer protect score ticket"
enum question { ACTIVATE = 1, BEHIND, BOOT, DISCARD, LEAVE, OFFER, PROTECT, SCORE, TICKET };

#define NODE_KEYS                                                                                                    \
	"vm resource self others cold_boot expected seen told_score peer_probe ticket peer witnesses "               \
	"unfit unfit_kind unfit_node disks disks_boot disks_boot_why link_up wants_move ticket_allows ticket_leads " \
	"to_be_promoted cluster tickets states reach instances gone source"
#define COPY_KEYS                                                                                     \
	"self peer stop guest replica protected alone unfit link_up witnesses tried active promoted " \
	"starts stops promotes demotes order leaving quorum peer_replica peer_guest peer_gone "       \
	"unscored silent preserved behind ticket_leads handed_over"
#define COPY_TEXTS "self peer active promoted starts stops promotes demotes order leaving"
#define OTHER_FLAGS "link_up wants_move ticket_leads to_be_promoted off held unmanaged"

struct asking {
	struct cluster cluster;
	struct text_pool *pool;
	json_t *given;
	struct facts f;
	struct claim own, known_to_cluster;
	const char *key_of[SOURCES];
};

/* ---- the words ---- */

/* NULL, or what is wrong. */
static const char *take_word(struct asking *q, enum question question, const char *word)
{
	static const char *const keys[] = { "",
					    NODE_KEYS,
					    "self ticket cluster",
					    NODE_KEYS,
					    COPY_KEYS,
					    COPY_KEYS,
					    NODE_KEYS,
					    "self off held leaving unmanaged",
					    NODE_KEYS,
					    "file" };
	const char *key = pool_part(q->pool, word, strcspn(word, "=")), *value = strchr(word, '='),
		   *wanted = NULL;
	bool is_flag = question == DISCARD || question == LEAVE ? !is_one_of(key, COPY_TEXTS) :
								  is_one_of(key, OTHER_FLAGS);

	if (value == NULL || !is_one_of(key, keys[question]))
		return pool_format(q->pool, "'%.80s' is not KEY=VALUE with one of the keys %s",
				   word, keys[question]);
	if (json_object_get(q->given, key) != NULL)
		return pool_format(q->pool, "%s is given twice", key);
	value++;
	json_object_set_new(q->given, key,
			    pool_need(q->pool, is_flag ? json_boolean(*value == 't') :
							 json_string_nocheck(value)));
	if (is_flag && !is_one_of(value, "true false"))
		wanted = "true or false";
	else if (is_one_of(key, question == BEHIND ? "ticket cluster" : "ticket") &&
		 !cluster_parse_ticket(&q->cluster, value, &(struct claim){ 0 }))
		wanted = "a generation and a ticket, as '3 alone(alpha)'";
	else if (is_one_of(key, "self peer peer_probe witnesses disks_boot ticket_allows") &&
		 strpbrk(value, BLANKS) != NULL)
		wanted = "one word";
	return wanted == NULL || *value == '\0' ?
		       NULL :
		       pool_format(q->pool, "%s is %s, not '%s'", key, wanted, value);
}

static const char *text(const struct asking *q, const char *key)
{
	const char *value = json_string_value(json_object_get(q->given, key));

	return value != NULL ? value : "";
}

static bool flag(const struct asking *q, const char *key)
{
	return json_is_true(json_object_get(q->given, key));
}

/* A flag is about the peer. */
static node_set nodes(struct asking *q, const char *key)
{
	return flag(q, key) ? q->f.status.peer : cluster_named(&q->cluster, text(q, key));
}

/* The source is known only if the key is given. */
static const char *costly(struct asking *q, enum source source, const char *key)
{
	q->f.known[source] = json_object_get(q->given, key) != NULL;
	return q->key_of[source] = key;
}

static void costly_nodes(struct asking *q, enum node_fact fact, const char *key)
{
	q->f.nodes[fact] = nodes(q, costly(q, SOURCE_NODES + fact, key));
}

/* Of lines "NODE VALUE".  A value that is a ticket is noted as that node's. */
static node_set reporting(struct asking *q, const char *key, const char *begin)
{
	node_set found = 0;

	EACH_ITEM(line, q->pool, text(q, key), "\n") {
		const char *value = line, *name = pool_next(q->pool, &value, BLANKS);
		node_set node = name != NULL ? cluster_named(&q->cluster, name) : 0;

		value += strspn(value, BLANKS);
		if (node != 0)
			cluster_parse_ticket(&q->cluster, value,
					     &q->f.node_ticket[__builtin_ctzll(node)]);
		found |= strncmp(value, begin, strlen(begin)) == 0 ? node : 0;
	}
	return found;
}

static void costly_reports(struct asking *q, enum node_fact fact, const char *key,
			   const char *begin)
{
	q->f.nodes[fact] = reporting(q, costly(q, SOURCE_NODES + fact, key), begin);
}

/* ---- the situations ---- */

static void describe_node(struct asking *q, struct turn *t)
{
	struct config_facts *config = &q->f.config[CONFIG_RUNNING];
	struct facts *f = &q->f;

	f->call.action = ACTION_NOTIFY;
	f->call.parameters.cold_boot = WHICH(
		text(q, "cold_boot"), [COLD_BOOT_NEVER] = "never", [COLD_BOOT_ALWAYS] = "always");
	f->status.state = agent_parse_state(text(q, "seen"));
	cluster_parse_ticket(&q->cluster, text(q, "ticket"), &f->status.ticket);
	t->r.told.score = agent_parse_score(text(q, "told_score"));
	t->m.plan = (struct transition){ .active = nodes(q, "expected"),
					 .promotes = flag(q, "to_be_promoted") ? t->self : 0 };
	config->nodes = nodes(q, "others");
	config->has_spare_nodes = __builtin_popcountll(config->nodes) > 1;
	f->is[CLUSTER_CIB_READ] = !same(text(q, "peer_probe"), "unknown");
	f->nodes[NODES_MAYBE_PROMOTED] = text(q, "peer_probe")[0] != '\0' ? t->peer : 0;
	if (!cluster_parse_ticket(&q->cluster, text(q, costly(q, SOURCE_CLUSTER_TICKET, "cluster")),
				  &q->known_to_cluster))
		f->cluster_ticket = NULL;
	reporting(q, costly(q, SOURCE_NODE_TICKETS, "tickets"), "");
	costly_reports(q, NODES_REPORTING, "states", "");
	costly_reports(q, NODES_WITH_GUEST, "states", "primary");
	costly_reports(q, NODES_WITH_REPLICA, "states", "backup standby");
	costly_reports(q, NODES_REACHING_WITNESSES, "reach", "reached");
	costly_nodes(q, NODES_MEMBER, "gone"); /* a member's stop is proven */
	f->instances = nodes(q, costly(q, SOURCE_INSTANCES, "instances"));
	f->config[CONFIG_FILE].source = nodes(q, costly(q, SOURCE_CONFIGS + CONFIG_FILE, "source"));
}

static struct copy describe_copy(struct asking *q, struct turn *t)
{
	struct facts *f = &q->f;

	f->call.action = flag(q, "stop") ? ACTION_STOP : ACTION_DEMOTE;
	t->m.plan = (struct transition){ nodes(q, "active"),   nodes(q, "promoted"),
					 nodes(q, "starts"),   nodes(q, "stops"),
					 nodes(q, "promotes"), nodes(q, "demotes") };
	f->config[CONFIG_RUNNING].uses_witnesses = flag(q, "witnesses");
	f->order = WHICH(text(q, costly(q, SOURCE_ORDER, "order")), [ORDER_STOP] = "stop",
			 [ORDER_PAUSE] = "pause", [ORDER_DEPENDENCY] = "dependency");
	f->is[CLUSTER_HAS_QUORUM] = flag(q, costly(q, SOURCE_FLAGS + CLUSTER_HAS_QUORUM, "quorum"));
	costly_nodes(q, NODES_WITH_REPLICA, "peer_replica");
	costly_nodes(q, NODES_WITH_GUEST, "peer_guest");
	costly_nodes(q, NODES_STOPPED, "peer_gone");
	q->own.generation = 1;
	q->known_to_cluster.generation = flag(q, costly(q, SOURCE_CLUSTER_TICKET, "behind")) ? 2 :
											       1;
	return (struct copy){ t->peer,
			      flag(q, "guest"),
			      flag(q, "replica"),
			      flag(q, "protected"),
			      flag(q, "link_up"),
			      flag(q, "alone"),
			      flag(q, "unfit"),
			      flag(q, "unscored"),
			      flag(q, "tried"),
			      flag(q, "silent"),
			      flag(q, "preserved") };
}

/* ---- the answers ---- */

static void say(struct answer *a, const char *code, const char *value, const char *why)
{
	a->code = code;
	snprintf(a->value, sizeof(a->value), "%s", value);
	snprintf(a->why, sizeof(a->why), "%s", why != NULL ? why : "");
}

static void say_verdict(struct answer *a, struct verdict v, const char *value)
{
	static const char *const codes[] = { [VERDICT_YES] = "yes",
					     [VERDICT_WAIT] = "wait",
					     [VERDICT_NO] = "refuse" };

	say(a, codes[v.answer], v.answer == VERDICT_YES ? value : "", v.why);
}

static void answer_of_node(struct asking *q, enum question question, struct turn *t,
			   struct answer *a)
{
	describe_node(q, t);
	if (question == BEHIND)
		say(a, ra_is_behind(t, &t->s->ticket, &q->known_to_cluster) ? "yes" : "no", "", "");
	else if (question == ACTIVATE)
		say_verdict(a, ra_may_activate(t, true), "");
	else if (question == OFFER)
		say_verdict(a, ra_may_offer(t, &t->s->ticket),
			    agent_score_text(q->pool, SCORE_OFFER));
	else if (question == BOOT)
		say_verdict(a, ra_may_boot(t), TEXT(t, "%" PRIu64, ra_may_boot(t).generation));
	else
		say(a, "score", agent_score_text(q->pool, ra_score(t)),
		    t->s->state == BACKUP_EMPTY ? ra_could_boot(t).why : "");
}

static void answer_of_copy(struct asking *q, enum question question, struct turn *t,
			   struct answer *a)
{
	const char *codes[] = { [LEAVE_END] = "end",
				[LEAVE_HAND_OVER] = "hand-over",
				[LEAVE_SHUT_DOWN] = "shut-down",
				[LEAVE_AWAIT_PEER] = "await-peer",
				[LEAVE_STAY] = flag(q, "stop") ? "preserve" : "stay",
				[LEAVE_TAKE_OVER] = "take-over",
				[LEAVE_REFUSE] = "refuse" },
		   *why;
	struct copy copy = describe_copy(q, t);

	costly_nodes(q, NODES_LEAVING, "leaving");
	q->f.is[VM_IS_UNMANAGED] = flag(q, costly(q, SOURCE_FLAGS + VM_IS_UNMANAGED, "unmanaged"));
	q->f.status.protection_off = flag(q, "off");
	t->r.hold.refusal = flag(q, "held") ? STOP_REFUSED : NO_REFUSAL;
	if (question == LEAVE) {
		enum leave leave = ra_leave(t, copy, &why);

		say(a, codes[leave], "", why);
	} else if (question == DISCARD) {
		struct step step = ra_permit(t, copy);
		bool yes = step.kind == STEP_DESTROY;

		say(a, yes ? "yes" : "no", yes ? discard_reason(&step.permit) : "", step.text);
	} else if (ra_must_switch_on(t)) {
		say(a, "switch-on", "",
		    TEXT(t, "%s shuts down, and the guest needs a backup to leave",
			 q->cluster.self));
	} else {
		say(a, flag(q, "off") ? "rest" : "seek", "", "");
	}
}

static void decide(struct asking *q, enum question question, struct answer *a)
{
	struct turn t;

	q->cluster.self = text(q, "self");
	q->f = (struct facts){ .names = &q->cluster.names,
			       .pool = q->pool,
			       .stored_ticket = &q->own,
			       .cluster_ticket = &q->known_to_cluster };
	q->f.call = (struct call){ .by_pacemaker = true,
				   .vm = text(q, "vm"),
				   .resource = text(q, "resource"),
				   .self = nodes(q, "self") };
	q->f.status = agent_parse_status(&q->cluster, q->given);
	memset(q->f.known, true, sizeof(q->f.known));
	t = ra_turn(&q->f, &(struct record){ 0 }, &(struct memo){ 0 });
	if (question == LEAVE || question == DISCARD || question == PROTECT)
		answer_of_copy(q, question, &t, a);
	else
		answer_of_node(q, question, &t, a);
	if (t.missing.kind == STEP_READ)
		say(a, "need", q->key_of[t.missing.source],
		    TEXT(&t, "the answer depends on %s", q->key_of[t.missing.source]));
}

static const char *read_ticket(struct asking *q, struct answer *a)
{
	char name[TICKET_STR_MAX];
	struct ticket t;

	if (ticket_load(&t, text(q, "file"), name, sizeof(name)) < 0)
		return pool_format(q->pool, "file is a readable ticket file, not '%s'",
				   text(q, "file"));
	say(a, "ticket",
	    pool_format(q->pool, "%" PRIu64 " %s", t.generation,
			ticket_to_str(&t, name, sizeof(name))),
	    "");
	return NULL;
}

int question_ask(const char *name, char *const *words, int n, struct answer *answer, char *err,
		 size_t err_bytes)
{
	enum question question = word_number(name, QUESTIONS);
	struct asking q = { .pool = &q.cluster.cib.pool };
	const char *wrong = NULL;

	if (question == 0)
		return set_err(err, err_bytes, -EINVAL,
			       "decide takes one of the questions: " QUESTIONS);
	cluster_open(&q.cluster);
	q.given = pool_need(q.pool, json_object());
	for (int i = 0; i < n && wrong == NULL; i++)
		wrong = take_word(&q, question, words[i]);
	if (wrong == NULL && question == TICKET)
		wrong = read_ticket(&q, answer);
	else if (wrong == NULL)
		decide(&q, question, answer);
	if (wrong != NULL)
		set_err(err, err_bytes, 0, "decide %s: %s", name, wrong);
	json_decref(q.given);
	cluster_close(&q.cluster);
	return wrong != NULL ? -EINVAL : 0;
}
