/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * arbiter_witness_report.c - every witness is told, several times a second, what
 * this node does; its answers tell what it has accepted, and that it is there.  While
 * there is nothing new, one remusd of a node tells it for all (report_board.h).
 */
#include <limits.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <string.h>

#include "arbiter_witness_priv.h"
#include "resting_timer.h"
#include "util.h"
#include "witness_message.h"

/* Of a backup that is fed nothing depends on these: a third as often is enough. */
#define FED_REPORT_MS 600
#define REPORT_MS 200
/* Without receipts, more reports of WITNESS_VMS_MAX machines would be more than a witness remembers of a
 * node (witness_nonce.h). */
#define HASTY_REPORT_MS 150
#define FORGIVEN_MS 50 /* EVIDENCE_LATE_MS */

static bool all_give_receipts(const struct arbiter *a)
{
	for (unsigned int i = 0; i < a->list.n; i++)
		if (a->reports[i].answered && !a->reports[i].welcome)
			return false;
	return true;
}

/* A takeover by the clients waits until the primary's next report is overdue.  That is to be no later
 * than the backup's link_timeout. */
static unsigned int interval_ms(const struct arbiter *a,
				const struct arbiter_report *r)
{
	const bool is_protected = a->ticket.state == TICKET_PROTECTED;
	const uint32_t in_time_ms = a->cfg->link_timeout_ms - FORGIVEN_MS; /* 50 at least */

	if (is_protected && r->parted_at_ms == 0 && strcmp(a->ticket.backup, a->self) == 0)
		return FED_REPORT_MS;
	if (!a->cfg->takeover_clients)
		return REPORT_MS;
	return is_protected && all_give_receipts(a) ? (unsigned int)min_u64(in_time_ms, HASTY_REPORT_MS) : HASTY_REPORT_MS;
}

/* A majority of them accepted one and the same, newer than ours.  That it
 * is decided too, only a round can tell. */
static const struct ticket *has_moved(const struct arbiter *a)
{
	for (unsigned int i = 0; i < a->list.n; i++) {
		unsigned int same = 0;

		if (!ticket_is_later(&a->seen[i], &a->ticket))
			continue;
		for (unsigned int j = 0; j < a->list.n; j++)
			same |= (unsigned int)ticket_equal(&a->seen[i], &a->seen[j]) << j;
		if (arbiter_census_decides(a, same))
			return &a->seen[i];
	}
	return NULL;
}

static void pass_on(struct arbiter *a, const json_t *body, const char *key, bool holds)
{
	uint64_t receipts[WITNESS_RECEIPTS_MAX], now = now_boot_ms();
	char err[128];
	int n = member_receipts(body, key, receipts, err, sizeof(err));

	for (int i = 0; i < n; i++)
		report_board_answered(a->board, receipts[i], holds, now);
}

static void take_receipts(struct arbiter *a, unsigned int witness, const json_t *body)
{
	uint64_t receipt;
	char err[128];

	if (member_uint(body, "receipt", 1, INT64_MAX, &receipt, err, sizeof(err)) < 0)
		return; /* a witness of a former version */
	a->reports[witness].welcome = true;
	if (a->reports[witness].sole)
		report_board_pin(a->board, witness, receipt, now_boot_ms());
	pass_on(a, body, "good", true);
	pass_on(a, body, "void", false);
}

static void on_reported(void *ctx, unsigned int witness, int rc,
			const json_t *body, const char *why)
{
	const struct ticket *now;
	struct arbiter *a = ctx;
	char *err = a->reports[witness].why;

	a->reports[witness].under_way--;
	a->reports[witness].welcome = false;
	snprintf(err, TICKET_WHY_MAX, "%s", why);
	if (rc == 0 && json_is_false(json_object_get(body, "stores")))
		rc = set_err(err, TICKET_WHY_MAX, -EIO, "it cannot store its state: check its disk");
	a->reports[witness].answered =
		rc == 0 && member_ticket(body, "ticket", &a->seen[witness], err, TICKET_WHY_MAX) == 0 &&
		member_stamp(body, "stamp", &a->reports[witness].stamp, err, TICKET_WHY_MAX) == 0 &&
		member_roster(body, "roster", &a->reports[witness].roster, err, TICKET_WHY_MAX) == 0;
	if (!a->reports[witness].answered) {
		replace_unprintable(err, strlen(err));
		memset(&a->seen[witness], 0, sizeof(a->seen[witness]));
		ticket_proposer_heard(a->proposer, witness, NULL, now_boot_ms());
		return;
	}
	ticket_drop_leftover(&a->seen[witness], &a->ticket);
	a->unanswered[witness] = 0;
	a->reports[witness].ever = true;
	a->reports[witness].leaving = json_is_true(json_object_get(body, "leaving"));
	ticket_proposer_heard(a->proposer, witness, &a->reports[witness].stamp, now_boot_ms());
	take_receipts(a, witness, body);
	now = has_moved(a);
	if (now != NULL && a->done != NULL) /* it may be of our own making */
		arbiter_moved_meanwhile(a, now);
	else if (now != NULL && a->events != NULL)
		a->events->moved(a->events_ctx, now);
}

/* From them a witness learns of a new VM. */
static json_t *node_names(const struct vm_config *cfg)
{
	json_t *names = json_array();

	for (unsigned int i = 0; i < cfg->nodes; i++)
		json_array_append_new(names, json_string(cfg->listed[i].name)); /* or next time */
	return names;
}

/* The texts are constants. */
static bool is_same(const struct said_report *a, const struct said_report *b)
{
	return a->r.role == b->r.role && a->r.state == b->r.state && a->r.serving == b->r.serving &&
	       a->r.asking == b->r.asking && a->generation == b->generation && a->ceased == b->ceased;
}

/* Into a->said.  True: it is not what was said last. */
static bool write_report(struct arbiter *a, bool ceased)
{
	struct arbiter_report r = { .role = "backup", .state = "" };
	json_t *body;
	bool news;
	struct said_report now;

	if (a->events != NULL)
		a->events->report(a->events_ctx, &r);
	now = (struct said_report){ r, a->ticket.generation, ceased };
	if (a->said != NULL && a->report_ms == interval_ms(a, &r) && is_same(&now, &a->said_from))
		return false;
	a->said_from = now;
	body = json_pack("{s:s, s:s, s:s, s:s, s:I, s:b, s:b, s:b, s:i, s:o, s:i}", "vm",
			 a->cfg->name, "node", a->self, "role", r.role,
			 "state", r.state, "generation",
			 (json_int_t)a->ticket.generation, "serving",
			 r.serving && !ceased, "asking", r.asking && !ceased,
			 "ceased", ceased, "next_ms", interval_ms(a, &r), "nodes",
			 node_names(a->cfg), "timeout_ms", a->cfg->witness_timeout_ms);
	a->report_ms = interval_ms(a, &r);
	news = !json_equal(body, a->said);
	json_decref(a->said);
	a->said = body;
	return news;
}

/* One who is not heard there takes nobody's receipts along. */
static void send_report(struct arbiter *a, unsigned int witness)
{
	uint64_t receipts[WITNESS_RECEIPTS_MAX];
	bool sole = a->reports[witness].under_way == 0;
	json_t *body = json_copy(a->said);
	unsigned int n = 0;

	report_board_pin(a->board, witness, 0, 0);
	a->reports[witness].sole = false;
	if (a->reports[witness].welcome)
		n = report_board_collect(a->board, witness, now_boot_ms(), receipts);
	if (json_object_set_new(body, "again", receipts_to_json(receipts, n)) == 0 &&
	    witness_client_post(a->client, witness, "/v1/alive", body, on_reported, a) == 0) {
		a->reports[witness].under_way++;
		a->reports[witness].sole = sole;
	}
	json_decref(body);
}

/* By reports, and not by the clock: a node that was frozen has heard nobody. */
uint64_t arbiter_report_silent_ms(const struct arbiter *a)
{
	unsigned int fewest = UINT_MAX;

	for (unsigned int i = 0; i < a->list.n; i++) {
		unsigned int heard = 0;

		for (unsigned int j = 0; j < a->list.n; j++)
			heard |= (unsigned int)(a->unanswered[j] <= a->unanswered[i]) << j;
		if (a->unanswered[i] < fewest && arbiter_census_decides(a, heard))
			fewest = a->unanswered[i];
	}
	return fewest;
}

/* Returns the time until the next look.  A ticket that has moved is told of with each
 * answer, until this node has followed. */
static unsigned int report(struct arbiter *a)
{
	bool news = write_report(a, false) || has_moved(a) != NULL;
	uint64_t now = now_boot_ms(), next = now + a->report_ms + BOARD_SLACK_MS;
	bool sent[WITNESSES_MAX];

	for (unsigned int i = 0; i < a->list.n; i++) {
		uint64_t until = report_board_covered_until(a->board, i, a->report_ms);

		sent[i] = news || until <= now;
		if (sent[i])
			send_report(a, i);
		next = min_u64(next, sent[i] ? now + a->report_ms : until);
	}
	for (unsigned int i = 0; i < a->list.n; i++)
		if (sent[i] && a->unanswered[i] < UINT_MAX / 2)
			a->unanswered[i] += (unsigned int)(next - now);
	report_board_vouch(a->board, next + BOARD_SLACK_MS);
	return (unsigned int)(next - now);
}

static void on_report_time(void *data);

static void report_now(struct arbiter *a)
{
	uint64_t ns = report(a) * NS_PER_MS;

	loop_timer_set(&a->report_timer, a->loop, QB_LOOP_HIGH, ns, a, on_report_time);
}

static void on_report_time(void *data)
{
	report_now(data);
	arbiter_upkeep(data);
}

void arbiter_report_begin(struct arbiter *a)
{
	int rc = report_board_open(&a->board, a->cfg->run_dir, a->list.witness, a->self);

	if (rc < 0)
		qb_log(LOG_WARNING,
		       "%s: reports to the witnesses are not shared with other VMs: %s: %s",
		       a->cfg->name, a->cfg->run_dir, strerror(-rc));
	/* Not yet: without the events it would report a backup, also for a guest that serves. */
	if (loop_timer_set(&a->report_timer, a->loop, QB_LOOP_HIGH, 0, a, on_report_time) < 0)
		report_now(a);
}

void arbiter_report_end(struct arbiter *a)
{
	loop_timer_cancel(&a->report_timer);
	report_board_close(a->board);
	json_decref(a->said);
}

void arbiter_report_hurry(struct arbiter *a)
{
	/* A primary that has stalled is overdue, and its backup may be asking too. */
	if (a->report_ms == FED_REPORT_MS || a->request.move == ARBITER_ALONE)
		report_now(a);
}

void arbiter_report_ceased(struct arbiter *a)
{
	write_report(a, true);
	for (unsigned int i = 0; i < a->list.n; i++)
		send_report(a, i);
}
