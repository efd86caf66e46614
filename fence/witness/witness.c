/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "witness.h"

#include <errno.h>
#include <qb/qbdefs.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "util.h"
#include "witness_message.h"
#include "witness_client.h"
#include "witness_priv.h"

/* Between two ticks; more means that we were frozen or blocked, and reports
 * that came meanwhile have not been read. */
#define BLINK_MS 500
/* As much as that, and they soon will be. */
#define DOZE_MS 130

/* Each: the answer, or NULL with *status and a line in call->why. */
typedef json_t *(*handler)(struct witness_call *call, unsigned int *status);

const struct ticket *watched_ticket(const struct watched *v)
{
	return v->acceptor.stored.accepted.n == 0 ? NULL
						  : &v->acceptor.stored.value;
}

json_t *witness_refuse(struct witness_call *call, unsigned int *status,
		      unsigned int with, const char *why)
{
	*status = with;
	if (why != NULL)
		snprintf(call->why, sizeof(call->why), "%s", why);
	return NULL;
}

const struct witness_node *witness_node(const struct witness *w, unsigned int i)
{
	if (w->c->nodes > 0)
		return i < w->c->nodes ? &w->c->node[i] : NULL;
	return i < w->callers ? &w->caller[i].node : NULL;
}

const struct witness_node *witness_find_node(const struct witness *w, const char *name)
{
	const struct witness_node *n;

	for (unsigned int i = 0; (n = witness_node(w, i)) != NULL; i++)
		if (strcmp(n->name, name) == 0)
			break;
	return n;
}

static bool may_call(const struct witness *w, const char *name)
{
	return w->c->nodes == 0 || witness_find_node(w, name) != NULL;
}

/* -1: there are too many. */
static int caller_index(struct witness *w, const char *name)
{
	for (unsigned int i = 0; i < w->callers; i++)
		if (strcmp(w->caller[i].node.name, name) == 0)
			return (int)i;
	if (w->callers == WITNESS_NODES_MAX)
		return -1;
	strcpy(w->caller[w->callers].node.name, name);
	return (int)w->callers++;
}

/* ---- /v1/ticket ---- */

static bool is_its_node(const struct watched *v, const char *name)
{
	return evidence_node(&v->evidence, name) >= 0;
}

/* Names that are not of this machine must not come into its register. */
static const char *names_are_wrong(const struct watched *v,
				   const struct ticket_message *m)
{
	bool may_ask = m->question != TICKET_RENEW &&
		       (m->purpose == TICKET_FOR_READ ||
			m->purpose == TICKET_FOR_FENCE);

	if (!may_ask && !is_its_node(v, m->from))
		return "from: not a node of this vm";
	if (m->target[0] != '\0' && !is_its_node(v, m->target))
		return "target: not a node of this vm";
	if ((m->value.holder[0] != '\0' &&
	     !is_its_node(v, m->value.holder)) ||
	    (m->value.backup[0] != '\0' && !is_its_node(v, m->value.backup)))
		return "value: names a host that is not a node of this vm";
	return NULL;
}

static void log_ticket(struct witness_call *call, struct watched *v,
		       const struct ticket_message *m,
		       const struct ticket_answer *a)
{
	char str[TICKET_STR_MAX];

	if (a->reply == TICKET_ACCEPTED) {
		qb_log(LOG_NOTICE, "%s: %s: %s of generation %llu accepted",
		       m->vm, m->from,
		       ticket_to_str(&m->value, str, sizeof(str)),
		       (unsigned long long)m->value.generation);
	} else if (a->reply == TICKET_REFUSED_SEEN &&
		   call->now_ms - v->logged_ms >= 1000) {
		v->logged_ms = call->now_ms;
		qb_log(LOG_NOTICE, "%s: %s: no promise for %s: %s", m->vm,
		       m->from, ticket_purpose_to_str(m->purpose), a->why);
	}
}

/* A lease needs no disk, so it does not wait for a write. */
static json_t *renew(struct witness_call *call, struct watched *v, const struct ticket_message *m)
{
	uint32_t max_ms = call->w->c->lease_max_ms;
	struct ticket_answer a;
	bool store;

	if (v->write.of == WRITE_REGISTER)
		ticket_acceptor_on(&v->write.next, m, NULL, call->now_ms, max_ms, &a, &store);
	ticket_acceptor_on(&v->acceptor, m, NULL, call->now_ms, max_ms, &a, &store);
	return ticket_answer_to_json(&a);
}

static bool began_write(const struct witness_call *call, const struct watched *v)
{
	return strcmp(v->write.nonce, call->auth->nonce) == 0;
}

/* 0, or the status of a request that the disk holds up. */
static unsigned int held_up(const struct watched *v, bool own_write)
{
	if (v->write.of != WRITE_NOTHING)
		return own_write ? WITNESS_WRITING : WITNESS_QUEUED;
	return v->unnoted || (own_write && v->write.rc < 0) ? 503 : 0;
}

static json_t *decide(struct witness_call *call, struct watched *v, const struct ticket_message *m,
		      unsigned int *status)
{
	char seen_why[EVIDENCE_WHY_MAX];
	struct ticket_evidence seen = { .why = seen_why };
	struct ticket_acceptor next = v->acceptor;
	bool wrote = call->resumed && began_write(call, v), store;
	struct ticket_answer a;

	if (held_up(v, wrote) != 0)
		return witness_refuse(call, status, held_up(v, wrote), v->write.why);
	seen.seen = evidence_against(&v->evidence, m, watched_ticket(v), call->now_ms, seen_why);
	if (seen.seen)
		seen.lasts_ms = evidence_lasts_ms(&v->evidence, m, watched_ticket(v), call->now_ms);
	ticket_acceptor_on(&next, m, &seen, call->now_ms, call->w->c->lease_max_ms, &a, &store);
	if (next.stored.id != v->acceptor.stored.id)
		qb_log(LOG_WARNING, "%s: the register is older than %s has seen it: no vote until the "
		       "ticket is learnt again", m->vm, m->from);
	if (store || v->unsure) {
		witness_save(call, v, &next);
		if (held_up(v, true) != 0)
			return witness_refuse(call, status, held_up(v, true), v->write.why);
	} else {
		v->acceptor = next;
	}
	if (wrote || store || a.reply == TICKET_REFUSED_SEEN)
		log_ticket(call, v, m, &a);
	return ticket_answer_to_json(&a);
}

static json_t *on_ticket(struct witness_call *call, unsigned int *status)
{
	struct ticket_message m;
	struct watched *v;
	const char *wrong;

	if (ticket_message_from_json(&m, call->body, call->why,
				     sizeof(call->why)) < 0)
		return witness_refuse(call, status, 400, NULL);
	if (strcmp(m.from, call->auth->node) != 0)
		return witness_refuse(call, status, 400, "from: does not match the signer");
	v = witness_find_vm(call->w, m.vm);
	if (v == NULL)
		return witness_refuse(call, status, 400, "vm: not known here");
	wrong = names_are_wrong(v, &m);
	if (wrong != NULL)
		return witness_refuse(call, status, 400, wrong);
	if (m.question == TICKET_RENEW && witness_may_renew(v))
		return renew(call, v, &m);
	return decide(call, v, &m, status);
}

/* ---- /v1/evidence ---- */

static json_t *on_evidence(struct witness_call *call, unsigned int *status)
{
	char only[VM_NAME_MAX + 1];

	if (member_name(call->body, "vm", true, only, call->why,
			sizeof(call->why)) < 0)
		return witness_refuse(call, status, 400, NULL);
	if (only[0] != '\0' && witness_find_vm(call->w, only) == NULL)
		return witness_refuse(call, status, 400, "vm: not known here");
	return witness_view(call->w, only, call->now_ms);
}

/* ---- requests ---- */

static const struct {
	const char *path;
	handler on;
} paths[] = {
	{ "/v1/ticket", on_ticket },
	{ "/v1/alive", witness_on_alive },
	{ "/v1/vote", witness_on_vote },
	{ "/v1/evidence", on_evidence },
	{ "/v1/forget", witness_on_forget },
};

static handler find_path(const char *path)
{
	for (size_t i = 0; i < ARRAY_LEN(paths); i++) {
		if (strcmp(paths[i].path, path) == 0)
			return paths[i].on;
	}
	return NULL;
}

static unsigned int deny(unsigned int status, const char *text,
			 const char **why)
{
	*why = text;
	return status;
}

/* When this process started, by the wall clock as it is set by now: it may have
 * been set back or forward since, and then nothing would be young enough, or
 * something from before would. */
static uint64_t started_wall_ms(const struct witness *w,
				struct witness_now now)
{
	uint64_t up_ms = now.boot_ms - w->started_boot_ms;

	return now.wall_ms > up_ms ? now.wall_ms - up_ms : 0;
}

unsigned int witness_head(const struct witness *w, const char *method,
			  const char *path, int64_t body_bytes,
			  const char *header, struct witness_now now,
			  struct witness_auth *a, const char **why)
{
	uint64_t off;

	if (find_path(path) == NULL)
		return deny(404, "no such path", why);
	if (strcmp(method, "POST") != 0)
		return deny(405, "only POST", why);
	if (body_bytes < 0)
		return deny(411, "no Content-Length", why);
	if (body_bytes > WITNESS_BODY_MAX)
		return deny(413, "body is too long", why);
	if (header == NULL || witness_auth_from_header(a, header) < 0)
		return deny(401, "no signature", why);
	if (!may_call(w, a->node))
		return deny(401, "unknown node", why);
	if (strcmp(a->witness, w->c->name) != 0)
		return deny(403, "meant for another witness", why);
	off = a->time_ms > now.wall_ms ? a->time_ms - now.wall_ms
				       : now.wall_ms - a->time_ms;
	if (off > w->c->time_window_ms)
		return deny(403, "the clocks differ by more than time_window",
			    why);
	if (a->time_ms < started_wall_ms(w, now))
		return deny(403, "signed before this witness started", why);
	return 0;
}

void witness_refusal(struct witness_reply *reply, unsigned int status,
		     const char *why)
{
	json_t *o = json_pack("{s:s}", "error", why);

	memset(reply, 0, sizeof(*reply));
	reply->status = status;
	reply->body = o == NULL ? NULL : json_dumps(o, JSON_COMPACT);
	json_decref(o);
}

/* 0, or the status: the nonce of this node was seen, or too many were. */
static unsigned int take_nonce(struct witness_call *call)
{
	struct witness *w = call->w;
	struct nonces **n = &w->caller[call->node].nonces;
	int rc;

	if (*n == NULL)
		*n = nonces_new();
	if (*n == NULL)
		return 503;
	rc = nonces_add(*n, call->auth->nonce, call->now_ms,
			call->now_ms + 2 * w->c->time_window_ms);
	if (rc == -EEXIST)
		snprintf(call->why, sizeof(call->why), "repeated");
	else if (rc < 0)
		snprintf(call->why, sizeof(call->why), "too many requests");
	return rc == 0 ? 0 : rc == -EEXIST ? 403 : 429;
}

static json_t *answer(struct witness_call *call, handler on, const char *body,
		      size_t bytes, unsigned int *status)
{
	json_t *o, *result;

	*status = call->resumed ? 0 : take_nonce(call);
	if (*status != 0)
		return NULL;
	o = witness_json_parse(body, bytes, call->why, sizeof(call->why));
	if (o == NULL)
		return witness_refuse(call, status, 400, NULL);
	call->body = o;
	*status = 200;
	result = on(call, status);
	json_decref(o);
	if (result == NULL && *status == 200)
		return witness_refuse(call, status, 503, "out of memory");
	return result;
}

static void serve(struct witness_call *call, const char *path, const char *body, size_t bytes,
		  struct witness_reply *reply)
{
	const struct witness_auth *a = call->auth;
	struct witness *w = call->w;
	handler on = find_path(path);
	unsigned int status;
	json_t *o;
	int node;

	/* The first after a time in which we could not run may come before the
	 * next tick. */
	witness_tick(w, call->now_ms);
	if (on == NULL || !may_call(w, a->node) ||
	    witness_auth_check(a, &w->c->key, "POST", path, body, bytes) < 0) {
		witness_refusal(reply, 401, "wrong signature");
		return;
	}
	node = caller_index(w, a->node);
	if (node < 0) {
		witness_refusal(reply, 503, "too many nodes have called: restart this witness");
		return;
	}
	call->node = (unsigned int)node;
	o = answer(call, on, body, bytes, &status);
	if (status == WITNESS_WRITING || status == WITNESS_QUEUED)
		*reply = (struct witness_reply){ .status = status };
	else if (o == NULL)
		witness_refusal(reply, status, call->why);
	else
		*reply = (struct witness_reply){
			.status = 200, .body = json_dumps(o, JSON_COMPACT)
		};
	json_decref(o);
	if (reply->body != NULL &&
	    witness_auth_answer(a, &w->c->key, reply->status, reply->body,
				strlen(reply->body), reply->auth) < 0)
		reply->auth[0] = '\0';
}

void witness_request(struct witness *w, const char *path, const struct witness_auth *a,
		     const char *body, size_t bytes, struct witness_now now,
		     struct witness_reply *reply)
{
	struct witness_call call = { .w = w, .auth = a, .now_ms = now.boot_ms };

	serve(&call, path, body, bytes, reply);
}

void witness_resume(struct witness *w, const char *path, const struct witness_auth *a,
		    const char *body, size_t bytes, struct witness_now now,
		    struct witness_reply *reply)
{
	struct witness_call call = { .w = w, .auth = a, .now_ms = now.boot_ms, .resumed = true };

	serve(&call, path, body, bytes, reply);
}

/* ---- the witness ---- */

void witness_tick(struct witness *w, uint64_t boot_ms)
{
	uint64_t away_ms = boot_ms - w->ticked_ms;

	if (away_ms > BLINK_MS)
		qb_log(LOG_NOTICE, "stalled for %llu ms, without observing the service",
		       (unsigned long long)away_ms);
	for (unsigned int i = 0; i < WITNESS_VMS_MAX && away_ms > DOZE_MS; i++) {
		evidence_dozed(&w->vm[i].evidence, boot_ms);
		if (away_ms > BLINK_MS)
			evidence_blinked(&w->vm[i].evidence, boot_ms);
	}
	w->ticked_ms = boot_ms;
}

int witness_new(struct witness **out, const struct witness_config *c,
		const struct witness_disk *disk, struct witness_now now,
		char *err, size_t err_bytes)
{
	struct witness *w = calloc(1, sizeof(*w));
	int rc;

	*out = NULL;
	if (w == NULL)
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	w->disk = *disk;
	w->started_boot_ms = w->ticked_ms = now.boot_ms;
	vote_lease_init(&w->vote, c->vote_lease_max_ms, now.boot_ms);
	rc = witness_reconfigure(w, c, now.boot_ms, err, err_bytes);
	if (rc < 0)
		witness_free(w);
	else
		*out = w;
	return rc;
}

void witness_free(struct witness *w)
{
	if (w == NULL)
		return;
	for (unsigned int i = 0; i < WITNESS_NODES_MAX; i++)
		nonces_free(w->caller[i].nonces);
	free(w);
}
