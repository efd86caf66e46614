/* SPDX-License-Identifier: GPL-2.0-or-later */
/* remusctl_decide.c - answers one of the resource agent's questions (decide.h).  It needs no
 * remusd, no shared memory and no definition. */
#include <stdlib.h>
#include <string.h>

#include "decide.h"
#include "decide_discard.h"
#include "decide_leave.h"
#include "decide_protect.h"
#include "decide_score.h"
#include "decide_ticket.h"
#include "remusctl.h"
#include "util.h"

static const struct question *const questions[] = {
	&question_activate, &question_behind,  &question_boot,	&question_discard, &question_leave,
	&question_offer,    &question_protect, &question_score, &question_ticket,
};

static const struct question *find_question(const char *name, char *err, size_t err_bytes)
{
	size_t at;

	for (size_t i = 0; i < ARRAY_LEN(questions); i++)
		if (strcmp(questions[i]->name, name) == 0)
			return questions[i];
	at = (size_t)snprintf(err, err_bytes, "decide takes one of the questions:");
	for (size_t i = 0; i < ARRAY_LEN(questions) && at < err_bytes; i++)
		at += (size_t)snprintf(err + at, err_bytes - at, " %s", questions[i]->name);
	return NULL;
}

static enum ctl_exit print_answer(const struct ctl *ctl, const struct answer *a, char *err,
				  size_t err_bytes)
{
	char value[sizeof(a->value)], why[sizeof(a->why)];
	json_t *j = json_pack("{s:s, s:s, s:s}", "answer", a->code, "answer_value",
			      text_clean(a->value, value, sizeof(value)), "answer_why",
			      text_clean(a->why, why, sizeof(why)));

	if (j == NULL)
		return set_err(err, err_bytes, CTL_CANNOT_ASK, "out of memory");
	if (ctl->json)
		ctl_print_json(j);
	else
		show_shell(stdout, j);
	json_decref(j);
	return CTL_DONE;
}

enum ctl_exit ctl_decide(const struct ctl *ctl, char *err, size_t err_bytes)
{
	const struct question *q =
		find_question(ctl->n_more > 0 ? ctl->more[0] : "", err, err_bytes);
	struct answer a = { 0 };
	void *facts;
	int rc;

	if (q == NULL)
		return CTL_USAGE;
	facts = malloc(q->facts_bytes);
	if (facts == NULL)
		return set_err(err, err_bytes, CTL_CANNOT_ASK, "out of memory");
	rc = decide_read_facts(q, ctl->more + 1, ctl->n_more - 1, facts, err, err_bytes);
	if (rc == 0)
		q->decide(facts, &a);
	free(facts);
	return rc < 0 ? CTL_USAGE : print_answer(ctl, &a, err, err_bytes);
}
