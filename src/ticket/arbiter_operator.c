/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * arbiter_operator.c - the operator decides; this node's file is the register.
 *
 * It keeps what ticket_move() keeps and stores before it answers.  What it
 * cannot know, whether the other node is really dead, the operator vouches for
 * with --peer-is-dead.
 */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "arbiter.h"
#include "loop.h"
#include "permit_make.h"
#include "ticket_file.h"
#include "util.h"

struct arbiter {
	struct loop_soon soon;
	const char *self, *peer;
	struct ticket_file *file;
	struct ticket ticket;
	struct arbiter_request request;
	arbiter_done done; /* NULL: no request under way */
	void *ctx;
};

static void decide(void *data);

static int operator_create(struct arbiter **out, const struct vm_config *cfg,
			   int self, qb_loop_t *loop, const struct arbiter_files *files, char *err,
			   size_t err_bytes)
{
	struct arbiter *a = calloc(1, sizeof(*a));
	int rc;

	if (a == NULL)
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	loop_soon_init(&a->soon, loop, decide, a);
	a->self = cfg->node[self].name;
	a->peer = cfg->node[!self].name;
	rc = ticket_file_open(&a->file, &a->ticket, files != NULL ? files->ticket : NULL, cfg, err,
			      err_bytes);
	if (rc < 0) {
		free(a);
		return rc;
	}
	*out = a;
	return 0;
}

/* A refusal has changed nothing: who was alone still is. */
static bool keeps_permit(const struct arbiter *a)
{
	return a->request.move == ARBITER_PROTECTED &&
	       a->ticket.state == TICKET_ALONE &&
	       strcmp(a->ticket.holder, a->self) == 0;
}

static void answer(void *data, int rc, const char *why)
{
	struct arbiter *a = data;
	arbiter_done done = a->done;
	struct permit permit = permit_from_ticket(PERMIT_FOREVER);
	bool permits = rc == 0 ? arbiter_grants_permit(a->request.move) : keeps_permit(a);

	a->done = NULL;
	done(a->ctx, rc, permits ? &permit : NULL, why);
}

static void decide(void *data)
{
	struct arbiter *a = data;
	struct ticket next;
	char why[512] = "";
	int rc = ticket_move(&a->ticket, &a->request, a->self, a->peer, &next, why, sizeof(why));

	if (rc == 0)
		ticket_file_store(a->file, &next, answer, a);
	else
		answer(a, rc, why);
}

static int operator_request(struct arbiter *a, const struct arbiter_request *r,
			    arbiter_done done, void *ctx)
{
	int rc;

	if (a->done != NULL)
		return -EBUSY;
	rc = loop_soon(&a->soon);
	if (rc < 0)
		return rc;
	a->request = *r;
	a->done = done;
	a->ctx = ctx;
	return 0;
}

static const struct ticket *operator_ticket(const struct arbiter *a)
{
	return &a->ticket;
}

static const char *operator_unfit(struct arbiter *a)
{
	return ticket_file_unfit(a->file);
}

static bool operator_is_checked_since(struct arbiter *a, uint64_t ns)
{
	return ticket_file_is_checked_since(a->file, ns);
}

/* Its permits do not run out: nothing to tell. */
static void operator_watch(struct arbiter *a,
			   const struct arbiter_events *events, void *ctx)
{
	(void)a;
	(void)events;
	(void)ctx;
}

static uint64_t operator_silent_ms(const struct arbiter *a)
{
	(void)a;
	return 0;
}

static enum arbiter_reach operator_reach(const struct arbiter *a, char *names, size_t bytes)
{
	(void)a;
	(void)bytes;
	names[0] = '\0';
	return REACH_ENOUGH;
}

static enum arbiter_outlook operator_outlook(const struct arbiter *a,
					     const struct arbiter_request *r, struct ticket *latest)
{
	struct ticket next;

	*latest = a->ticket;
	return ticket_move(latest, r, a->self, a->peer, &next, NULL, 0) == 0 ? OUTLOOK_GRANTED :
									       OUTLOOK_REFUSED;
}

static json_t *operator_census(const struct arbiter *a)
{
	(void)a;
	return json_pack("{s:b, s:b, s:[]}", "settled", true, "lost", false, "witnesses");
}

static void operator_retire(struct arbiter *a, const json_t *names)
{
	(void)a;
	(void)names;
}

static bool operator_is_busy(const struct arbiter *a)
{
	return a->done != NULL;
}

/* Nobody judges by what this node does. */
static void operator_ceased(struct arbiter *a)
{
	(void)a;
}

static void operator_destroy(struct arbiter *a)
{
	if (a == NULL)
		return;
	loop_soon_cancel(&a->soon);
	ticket_file_close(a->file);
	free(a);
}

const struct arbiter_ops arbiter_operator_ops = {
	.name = "operator",
	.create = operator_create,
	.request = operator_request,
	.ticket = operator_ticket,
	.unfit = operator_unfit,
	.is_checked_since = operator_is_checked_since,
	.reach = operator_reach,
	.outlook = operator_outlook,
	.census = operator_census,
	.retire = operator_retire,
	.is_busy = operator_is_busy,
	.watch = operator_watch,
	.silent_ms = operator_silent_ms,
	.ceased = operator_ceased,
	.destroy = operator_destroy,
};
