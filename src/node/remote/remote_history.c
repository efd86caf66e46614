/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <time.h>

#include "node/node_files.h"
#include "remote.h"
#include "util.h"
#include "vm_history.h"

#define REPLIES_MAX 64 /* of a ring that is read while it is filled */

/* `stored`: NULL for remusd's. */
static int collect(struct node_call *c, const struct history *stored, const char *what,
		   json_t *replies)
{
	json_int_t after = 0;
	bool more = true;
	int rc = 0;

	for (int i = 0; rc == 0 && more && i < REPLIES_MAX; i++) {
		json_t *r = NULL;

		if (stored != NULL)
			r = history_json(stored, what, (uint64_t)after);
		else
			rc = node_result(c,
					 ctl_request(&c->ctl,
						     json_pack("{s:s, s:s, s:I}", "cmd", "history",
							       "what", what, "after", after),
						     &r, c->err, sizeof(c->err)));
		more = json_is_true(json_object_get(r, "more"));
		after = show_num(r, "next");
		if (json_array_append_new(replies, r) < 0 && rc == 0)
			rc = NODE_FAIL(c, -ENOMEM, "out of memory");
	}
	return rc;
}

static int load(struct node_call *c, struct history **h)
{
	const struct vm_config *cfg = c->conf.cfg;
	int rc = -ENOMEM;

	*h = history_new();
	if (*h != NULL)
		rc = history_load(*h, cfg->state_dir, cfg->run_dir, cfg->name, (int64_t)time(NULL),
				  (int64_t)(now_boot_ms() / 1000));
	return rc >= 0 || rc == -ENOENT ?
		       0 :
		       NODE_FAIL(c, rc, "cannot read the history: %s", strerror(-rc));
}

static int serve_history(struct node_call *c, const struct nothing *, struct history_reply *r)
{
	struct history *stored = NULL;
	int rc = node_has_remusd(c->ctl.vm) ? 0 : load(c, &stored);

	r->replies = message_own(r, json_array());
	if (rc == 0)
		rc = collect(c, stored, "minutes", r->replies);
	if (rc == 0)
		rc = collect(c, stored, "events", r->replies);
	history_free(stored);
	return rc;
}
NODE_DEFINE(history, "history", nullptr, NODE_CONFIG);
