/* SPDX-License-Identifier: GPL-2.0-or-later */
/* remusctl_decide.c - answers one of the resource agent's questions (question.h).  It needs no
 * remusd, no shared memory and no definition. */
#include "question.h"
#include "remusctl.h"
#include "util.h"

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
	struct answer a;
	int rc = question_ask(ctl->n_more > 0 ? ctl->more[0] : "", ctl->more + 1, ctl->n_more - 1,
			      &a, err, err_bytes);

	return rc < 0 ? CTL_USAGE : print_answer(ctl, &a, err, err_bytes);
}
