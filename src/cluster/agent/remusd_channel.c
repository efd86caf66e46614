/* SPDX-License-Identifier: GPL-2.0-or-later */
/* remusd_channel.c - remusd's status, and the requests that destroy nothing. */
#include "agent_priv.h"
#include "util.h"

#define REQUEST_MAX_S 3600

/* ---- the status ---- */

/* "verify_state" is also the member "state" of "verify", as with `remusctl status --shell`. */
static const json_t *member(struct text_pool *p, const json_t *status, const char *key)
{
	const json_t *value = json_object_get(status, key);

	for (const char *at = key; value == NULL && (at = strchr(at, '_')) != NULL; at++)
		value = json_object_get(
			json_object_get(status, pool_part(p, key, (size_t)(at - key))), at + 1);
	return value;
}

static const char *one_line(struct text_pool *p, const json_t *string)
{
	return json_string_length(string) > 0 ?
		       pool_trim(p, pool_blank(p, json_string_value(string), "\n\r\t\033")) :
		       "";
}

#define STRING(key) one_line(p, member(p, status, #key))
#define CHOICE(key, ...) WHICH(STRING(key), __VA_ARGS__)
#define IS(key, word) same(STRING(key), word)
#define OPTIONAL(key) .key = (STRING(key)[0] != '\0' ? STRING(key) : NULL)
#define NUMBER(key) .key = json_integer_value(member(p, status, #key))
#define FLAG(key) .key = json_is_true(member(p, status, #key))

enum { IS_FAILED = 1, IS_SYNCING, IS_STANDBY, IS_PROTECTED, IS_ALONE, IS_ACTIVE };

/* Under its ticket a replica is current however old it is: the primary releases nothing newer. */
static enum instance_state state_of(const struct remusd_status *s, int state, node_set self)
{
	static const enum instance_state of_guest[] = { [IS_PROTECTED] = GUEST_PROTECTED,
							[IS_ALONE] = GUEST_ALONE,
							[IS_ACTIVE] = GUEST_ACTIVE };

	if (state == IS_FAILED)
		return INSTANCE_FAILED;
	if (s->is_primary && s->syncing && !s->link_up)
		return GUEST_WAITING;
	if (s->is_primary && s->protection_off)
		return GUEST_PROTECTION_OFF;
	if (s->is_primary)
		return state >= IS_PROTECTED ? of_guest[state] : GUEST_SYNCING;
	if (state == IS_STANDBY)
		return s->ticket.holder == s->peer && s->ticket.backup == self ? BACKUP_STANDBY :
										 BACKUP_STALE;
	return s->link_up ? BACKUP_SYNCING : BACKUP_EMPTY;
}

static void read_unfit(struct cluster *c, const json_t *status, struct remusd_status *s)
{
	struct text_pool *p = &c->cib.pool;
	node_set self = cluster_named(c, c->self);

	s->unfit_kind = unfit_kind_from_str(STRING(unfit_kind));
	s->unfit_node = cluster_named(c, STRING(unfit_node));
	s->own_unfit_kind = unfit_kind_to_str(s->unfit_node == self ? s->unfit_kind : UNFIT_NOT);
}

struct remusd_status agent_parse_status(struct cluster *c, const json_t *status)
{
	struct text_pool *p = &c->cib.pool;
	int state = CHOICE(
		state, [IS_FAILED] = "failed", [IS_SYNCING] = "syncing", [IS_STANDBY] = "standby",
		[IS_PROTECTED] = "protected", [IS_ALONE] = "alone", [IS_ACTIVE] = "active");
	int64_t verified_at = json_integer_value(member(p, status, "verify_completed_at"));
	struct remusd_status s = {
		.is_primary = IS(role, "primary"),
		.is_backup = IS(role, "backup"),
		.syncing = state == IS_SYNCING,
		.runs_alone = state == IS_ALONE || state == IS_ACTIVE,
		FLAG(link_up),
		FLAG(protection_off),
		FLAG(handed_over),
		FLAG(guest_starts),
		FLAG(wants_move),
		FLAG(peer_resumes),
		FLAG(ticket_leads),
		.sorts_before_peer = strcmp(c->self, STRING(peer)) <= 0,
		.has_disks = STRING(disks)[0] != '\0' && !IS(disks, "none"),
		.disks_are_new = IS(disks_condition, "new"),
		.disks_fail = IS(disks, "failing"),
		.recovers = STRING(recovery)[0] != '\0' && !IS(recovery, "off"),
		.verified_equal = IS(verify_result, "equal"),
		.peer = cluster_named(c, STRING(peer)),
		.ticket_holder = cluster_named(c, STRING(ticket_holder)),
		.witnesses = CHOICE(
			witnesses, [WITNESSES_REACHED] = "reached", [WITNESSES_LOST] = "lost"),
		.ticket_allows =
			CHOICE(ticket_allows, [ALLOWS_NOT] = "no", [ALLOWS_IF_FENCED] = "if-fenced",
			       [ALLOWS_UNKNOWN] = "unknown"),
		.storage_proof = CHOICE(storage_proof, [STORAGE_PENDING] = "pending",
					[STORAGE_LACKING] = "lacking"),
		.disks_boot =
			CHOICE(disks_boot, [BOOTS_NOT] = "no", [BOOTS_LATER] = "wait",
			       [BOOTS_IF_ALONE] = "if-alone", [BOOTS_ONLY_HERE] = "only-here"),
		.last_writes =
			CHOICE(last_writes, [WRITES_ONLY_HERE] = "here", [WRITES_HELD] = "held"),
		.resumed_by = CHOICE(resumed_by, [RESUMED_BY_MOVE] = "move",
				     [RESUMED_BY_WITNESSES] = "witnesses"),
		.unfit = STRING(unfit),
		.unreachable = STRING(unreachable),
		.disks_boot_why = STRING(disks_boot_why),
		OPTIONAL(reason),
		OPTIONAL(demote_obstacle),
		OPTIONAL(disks_conflict),
		NUMBER(disks_differ_bytes),
		NUMBER(sync_done_pages),
		NUMBER(sync_total_pages),
		NUMBER(output_held_ms),
		NUMBER(epoch_committed),
		NUMBER(lag_ms),
		NUMBER(pause_us_p99),
		NUMBER(recoveries),
		.ratio = json_number_value(member(p, status, "ratio")),
	};

	cluster_parse_ticket(c,
			     pool_format(p, "%lld %s",
					 json_integer_value(member(p, status, "generation")),
					 STRING(ticket)),
			     &s.ticket);
	if (state == IS_STANDBY && json_is_true(member(p, status, "checkpoint_stale")))
		state = 0;
	s.state = state_of(&s, state, cluster_named(c, c->self));
	if (verified_at > 0 && IS(verify_state, "idle"))
		s.verified = pool_format(p, "%.16sZ %s", pool_date(p, verified_at),
					 STRING(verify_result));
	read_unfit(c, status, &s);
	return s;
}

/* ---- requests ---- */

static struct outcome ask(struct agent *a, json_t *request, int64_t timeout_s, json_t **reply)
{
	unsigned int seconds = timeout_s < 1 ? 1 : (unsigned int)min_u64(timeout_s, REQUEST_MAX_S);
	char err[512] = "";
	enum agent_reply got = a->ops->ask(a->ctx, a->cluster.vm, pool_need(a->pool, request),
					   seconds, reply, err, sizeof(err));

	json_decref(request);
	if (got != REPLY_DONE)
		return (struct outcome){ .reply = got,
					 .why = FORMAT(a, "%s: %s", a->cluster.vm, err) };
	if (!json_is_true(json_object_get(*reply, "ok")))
		return REFUSED(a, "%s: %s", a->cluster.vm,
			       one_line(a->pool, json_object_get(*reply, "error")));
	return DONE;
}

void agent_read_status(struct agent *a, int64_t timeout_s)
{
	json_t *reply = NULL;

	a->facts.asked = ask(a, json_pack("{s:s}", "cmd", "status"), timeout_s, &reply).reply;
	if (a->facts.asked == REPLY_DONE)
		a->facts.status = agent_parse_status(&a->cluster, reply);
	else
		agent_forget(a); /* that may have taken long */
	agent_forget_some(a, SOURCE_FILES, SOURCE_NODES);
	json_decref(reply);
}

struct outcome agent_send(struct agent *a, json_t *request, int64_t timeout_s)
{
	json_t *reply = NULL;
	struct outcome o = ask(a, request, timeout_s, &reply);

	o.forced = json_is_true(json_object_get(reply, "forced"));
	o.older = json_is_true(json_object_get(reply, "older"));
	json_decref(reply);
	agent_forget(a);
	return o;
}

struct outcome agent_request(struct agent *a, const struct step *s)
{
	static const char *const requests[][2] = {
		[DO_PROTECT] = { "protect" },
		[DO_PROTECT_ON] = { "protect", "on" },
		[DO_ACTIVATE] = { "activate", "peer_is_dead" },
		[DO_ALONE] = { "alone", "peer_is_dead" },
		[DO_ACTIVATE_FENCED] = { "activate", "fenced" },
		[DO_ALONE_FENCED] = { "alone", "fenced" },
		[DO_DEMOTE] = { "demote" },
		[DO_MOVE] = { "move", "by_agent" },
		[DO_SHUTDOWN] = { "shutdown" },
		[DO_KEEP] = { "keep" },
		[DO_KEEP_BY_FORCE] = { "keep", "force" },
	};
	const char *cmd = requests[s->request][0], *flag = requests[s->request][1];

	return agent_send(a, json_pack(flag != NULL ? "{s:s, s:b}" : "{s:s}", "cmd", cmd, flag, 1),
			  s->timeout_s > 0 ? s->timeout_s : REQUEST_S);
}

struct outcome agent_set(struct agent *a, const char *key, const char *value)
{
	json_t *request = json_pack("{s:s, s:s}", "cmd", "set", key, value);

	return request != NULL ? agent_send(a, request, REQUEST_S) :
				 REFUSED(a, "the value of %s is not UTF-8", key);
}
