/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * witness_disk.c - a VM's write to the disk, from its start to its result.
 *
 * v->acceptor is always what the disk has confirmed, so no reply shows anything else.  The request
 * that began a write is run again after it.  The acceptor takes that as a duplicate, and gives the
 * same reply without another write.
 */
#include <errno.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <string.h>

#include "util.h"
#include "witness_priv.h"

static bool changes_ticket(const struct watched *v)
{
	return !ticket_equal(&v->write.next.stored.value, &v->acceptor.stored.value) ||
	       v->write.next.stored.id != v->acceptor.stored.id;
}

static void saved(struct witness *w, struct watched *v, int rc, const char *why)
{
	if (rc < 0 && !w->disk_failed)
		qb_log(LOG_ERR, "%s; requests are refused until the state can be stored", why);
	else if (rc == 0 && w->disk_failed)
		qb_log(LOG_NOTICE, "%s: the state can be stored again", v->name);
	w->disk_failed = rc < 0;
	w->cannot_store |= rc < 0;
	v->unsure = rc < 0 && (v->unsure || changes_ticket(v));
	if (rc == 0)
		v->acceptor = v->write.next;
}

static void noted(struct watched *v, int rc, const char *why)
{
	if (rc == 0)
		qb_log(LOG_NOTICE, "%s: learnt its nodes", v->name);
	else if (!v->unnoted)
		qb_log(LOG_ERR, "%s; no vote for %s until its nodes can be stored", why, v->name);
	v->unnoted = rc < 0;
}

static void write_ended(struct witness *w, struct watched *v, int rc, const char *why)
{
	if (v->write.of == WRITE_REGISTER)
		saved(w, v, rc, why);
	else
		noted(v, rc, why);
	v->write.of = WRITE_NOTHING;
	v->write.rc = rc;
	snprintf(v->write.why, sizeof(v->write.why), "%s", why);
}

void witness_stored(struct witness *w, const char *vm, int rc, const char *why)
{
	struct watched *v = witness_find_vm(w, vm);

	if (v != NULL) /* else a reload has removed it */
		write_ended(w, v, rc, why);
}

void witness_save(struct witness_call *call, struct watched *v, const struct ticket_acceptor *next)
{
	struct witness *w = call->w;
	int rc;

	v->write.of = WRITE_REGISTER;
	v->write.next = *next;
	snprintf(v->write.nonce, sizeof(v->write.nonce), "%s", call->auth->nonce);
	rc = w->disk.save(w->disk.ctx, v->name, next, call->why, sizeof(call->why));
	if (rc != -EINPROGRESS)
		write_ended(w, v, rc, call->why);
}

void witness_note(struct witness *w, struct watched *v)
{
	json_t *nodes = witness_view_nodes(&v->evidence);
	char why[sizeof(v->write.why)] = "out of memory";
	int rc;

	v->write.of = WRITE_NODES;
	v->write.nonce[0] = '\0';
	rc = nodes == NULL ? -ENOMEM : w->disk.note(w->disk.ctx, v->name, nodes, why, sizeof(why));
	json_decref(nodes);
	if (rc != -EINPROGRESS)
		write_ended(w, v, rc, why);
}

bool witness_may_renew(const struct watched *v)
{
	return !v->unsure && (v->write.of != WRITE_REGISTER || !changes_ticket(v));
}

bool witness_stores(const struct witness *w, const struct watched *v)
{
	return !w->cannot_store && !v->unnoted;
}
