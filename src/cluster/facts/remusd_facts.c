/* SPDX-License-Identifier: GPL-2.0-or-later */
/* remusd_facts.c - what remusd says, and the requests to it that destroy nothing. */
#include <inttypes.h>

#include "agent/agent_priv.h"
#include "decide_ticket.h"
#include "util.h"

#define REQUEST_S 30
#define REQUEST_MAX_S 3600

static const char *one_line(struct agent *a, const json_t *string)
{
	const char *text = json_string_value(string);

	return text != NULL ? pool_trim(a->pool, pool_blank(a->pool, text, "\n\r\t\033")) : "";
}

enum agent_reply ra_send(struct agent *a, json_t *request, int64_t timeout_s, json_t **reply)
{
	unsigned int seconds = timeout_s < 1 ? 1 : (unsigned int)min_u64(timeout_s, REQUEST_MAX_S);
	enum agent_reply result;
	char err[512] = "";

	*reply = NULL;
	result = a->ops->ask(a->ctx, a->name, pool_need(a->pool, request), seconds, reply, err,
			     sizeof(err));
	json_decref(request);
	if (result != REPLY_DONE) {
		ra_because(a, "%s: %s", a->name, err);
	} else if (!json_is_true(json_object_get(*reply, "ok"))) {
		ra_because(a, "%s: %s", a->name, one_line(a, json_object_get(*reply, "error")));
		result = REPLY_REFUSED;
	}
	return result;
}

static enum agent_reply command(struct agent *a, json_t *request, int64_t timeout_s)
{
	json_t *reply;
	enum agent_reply result = ra_send(a, request, timeout_s, &reply);

	json_decref(reply);
	ra_cib_outdated(a);
	return result;
}

enum agent_reply ra_request_within(struct agent *a, enum request request, int64_t timeout_s)
{
	static const struct {
		const char *cmd, *flag;
	} requests[] = {
		[DO_PROTECT] = { "protect", NULL },
		[DO_PROTECT_ON] = { "protect", "on" },
		[DO_ACTIVATE] = { "activate", "peer_is_dead" },
		[DO_ALONE] = { "alone", "peer_is_dead" },
		[DO_ACTIVATE_FENCED] = { "activate", "fenced" },
		[DO_ALONE_FENCED] = { "alone", "fenced" },
		[DO_DEMOTE] = { "demote", NULL },
		[DO_MOVE] = { "move", "by_agent" },
		[DO_SHUTDOWN] = { "shutdown", NULL },
		[DO_KEEP] = { "keep", NULL },
		[DO_KEEP_BY_FORCE] = { "keep", "force" },
	};
	const char *cmd = requests[request].cmd, *flag = requests[request].flag;

	return command(a,
		       flag != NULL ? json_pack("{s:s, s:b}", "cmd", cmd, flag, 1) :
				      json_pack("{s:s}", "cmd", cmd),
		       timeout_s > 0 ? timeout_s : REQUEST_S);
}

bool ra_request(struct agent *a, enum request request)
{
	return ra_request_within(a, request, 0) == REPLY_DONE;
}

enum agent_reply ra_set(struct agent *a, const char *key, const char *value)
{
	json_t *request = json_pack("{s:s, s:s}", "cmd", "set", key, value);

	if (request != NULL)
		return command(a, request, REQUEST_S);
	ra_because(a, "the value of %s is not UTF-8", key);
	return REPLY_INVALID;
}

/* ---- the status ---- */

/* "verify_state" is also the member "state" of "verify", as with `remusctl status --shell`. */
static const json_t *member(struct agent *a, const json_t *status, const char *key)
{
	const json_t *value = json_object_get(status, key);

	for (const char *at = key; value == NULL && (at = strchr(at, '_')) != NULL; at++)
		value = json_object_get(
			json_object_get(status, pool_part(a->pool, key, (size_t)(at - key))),
			at + 1);
	return value;
}

static void take_status(struct agent *a, const json_t *status)
{
#define TEXT(name) .name = one_line(a, member(a, status, #name))
#define NUMBER(name) .name = json_integer_value(member(a, status, #name))
#define FLAG(name) .name = json_is_true(member(a, status, #name))
	struct remusd_status s = {
		TEXT(state),
		TEXT(peer),
		TEXT(reason),
		TEXT(witnesses),
		TEXT(unfit),
		TEXT(unreachable),
		TEXT(resumed_by),
		TEXT(ticket_allows),
		TEXT(ticket_holder),
		FLAG(ticket_leads),
		TEXT(demote_obstacle),
		TEXT(last_writes),
		TEXT(disks),
		TEXT(disks_boot),
		TEXT(disks_boot_why),
		TEXT(disks_conflict),
		TEXT(verify_state),
		TEXT(verify_result),
		TEXT(recovery),
		NUMBER(verify_completed_at),
		NUMBER(disks_differ_bytes),
		NUMBER(sync_done_pages),
		NUMBER(sync_total_pages),
		NUMBER(output_held_ms),
		NUMBER(epoch_committed),
		NUMBER(lag_ms),
		NUMBER(pause_us_p99),
		NUMBER(recoveries),
		FLAG(link_up),
		FLAG(wants_move),
		FLAG(peer_resumes),
		FLAG(protection_off),
		FLAG(handed_over),
		.ratio = json_number_value(member(a, status, "ratio")),
	};
	const char *role = one_line(a, member(a, status, "role"));

	if (role[0] != '\0')
		s.role = same(role, "primary") ? ROLE_IS_PRIMARY : ROLE_IS_BACKUP;
	s.failed = same(s.state, "failed");
	s.syncing = same(s.state, "syncing");
	s.standby = same(s.state, "standby") &&
		    !json_is_true(json_object_get(status, "checkpoint_stale"));
	s.runs_alone = decide_one_of(s.state, "alone active");
	decide_read_ticket(ra_text(a, "%" JSON_INTEGER_FORMAT " %s",
				   json_integer_value(member(a, status, "generation")),
				   one_line(a, member(a, status, "ticket"))),
			   &s.ticket);
	a->s = s;
}

void ra_no_status(struct agent *a)
{
	take_status(a, NULL);
}

bool ra_status_within(struct agent *a, int64_t timeout_s)
{
	const char *why = a->why;
	json_t *reply;

	a->asked = ra_send(a, json_pack("{s:s}", "cmd", "status"), timeout_s, &reply);
	if (a->asked == REPLY_DONE)
		take_status(a, reply);
	else
		ra_cib_outdated(a);
	json_decref(reply);
	a->why = why;
	return a->asked == REPLY_DONE;
}

bool ra_status(struct agent *a)
{
	return ra_status_within(a, STATUS_S);
}

bool ra_answers(struct agent *a)
{
	return ra_status_within(a, HANGS_S);
}

bool ra_until_answers(struct agent *a, int64_t seconds)
{
	int64_t end = ra_now(a) + seconds;

	for (int64_t left; (left = end - ra_now(a)) > 0 && !ra_nothing_here(a);
	     ra_sleep(a, POLL_MS))
		if (ra_status_within(a, left < STATUS_S ? left : STATUS_S))
			return true;
	return false;
}

bool ra_until_role(struct agent *a, enum remusd_role role, int64_t seconds)
{
	int64_t end = ra_now(a) + seconds;

	while (!ra_status(a) || a->s.role != role)
		if (!ra_wait(a, end, POLL_MS))
			return false;
	return true;
}

bool ra_poll(struct agent *a, int64_t end)
{
	return ra_wait(a, end, POLL_MS) && ra_status(a);
}

/* A backup that has nothing is told from one that gets it now, and one that is left behind from one
 * that may take over. */
static const char *seen(struct agent *a)
{
	const struct remusd_status *s = &a->s;

	if (s->failed)
		return SEEN_FAILED;
	if (s->role == ROLE_IS_PRIMARY && s->syncing && !s->link_up)
		return SEEN_WAITING;
	if (s->role == ROLE_IS_PRIMARY)
		return s->protection_off ? SEEN_OFF : ra_text(a, "primary %s", s->state);
	if (s->standby)
		return ra_is_current(a) ? SEEN_STANDBY : SEEN_STALE;
	return s->link_up ? SEEN_RECEIVING : SEEN_EMPTY;
}

const char *ra_look(struct agent *a)
{
	a->seen = seen(a);
	return a->seen;
}

/* ---- tickets ---- */

/* The primary releases nothing that this node does not hold, and cannot begin to without a ticket of
 * its own. */
bool ra_is_current(const struct agent *a)
{
	const struct ticket *t = &a->s.ticket;

	return t->state == TICKET_PROTECTED && same(t->holder, a->s.peer) &&
	       same(t->backup, a->self);
}

bool ra_is_alone(const struct agent *a)
{
	return a->s.ticket.state == TICKET_ALONE && same(a->s.ticket.holder, a->self);
}

const char *ra_ticket_name(struct agent *a, const struct ticket *t)
{
	char name[TICKET_STR_MAX];

	return pool_copy(a->pool, ticket_to_str(t, name, sizeof(name)));
}

const char *ra_ticket_text(struct agent *a, const struct ticket *t)
{
	return ra_text(a, "%" PRIu64 " %s", t->generation, ra_ticket_name(a, t));
}

bool ra_stored_ticket(struct agent *a, struct ticket *t)
{
	const char *dir = ra_conf(a, "state_dir");
	const char *path =
		ra_text(a, "%s/%s.ticket", dir[0] != '\0' ? dir : "/var/lib/remus", a->name);
	struct ticket stored;

	if (!a->ops->ticket(a->ctx, path, &stored)) {
		ra_log(a, LOG_WARNING, "cannot read the ticket %s", path);
		return false;
	}
	*t = stored;
	return true;
}

const char *ra_peer_by_ticket(struct agent *a)
{
	struct ticket t;

	if (!ra_stored_ticket(a, &t) || t.state != TICKET_PROTECTED)
		return NULL;
	if (same(t.holder, a->self))
		return pool_copy(a->pool, t.backup);
	return same(t.backup, a->self) ? pool_copy(a->pool, t.holder) : NULL;
}
