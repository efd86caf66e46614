/* SPDX-License-Identifier: GPL-2.0-or-later */
/* guard_watch.c - see guard_watch.h. */
#include "guard_watch.h"

#include <stdlib.h>

#include "resting_timer.h"
#include "util.h"
#include "witness_client.h"
#include "witness_list.h"

struct source {
	struct guard_panel *panel;
	const struct vm_config *cfg; /* of its first VM */
	struct witness_list list;
	struct witness_client *client;
	json_t *answer[WITNESSES_MAX];
	bool asked[WITNESSES_MAX];
};

struct guard_watch {
	struct corosync_nodes corosync;
	struct guard_question *q;
	uint32_t request_timeout_ms;
	qb_loop_t *loop;
	struct loop_timer timer;
	unsigned int vms;
	struct vm_config *cfg[SIGHT_VMS_MAX];
	struct guard_panel panel[SIGHT_VMS_MAX];
	struct source source[SIGHT_VMS_MAX];
};

struct guard_watch *guard_watch_new(struct guard_question *q, uint32_t request_timeout_ms)
{
	struct guard_watch *w = calloc(1, sizeof(*w));

	if (w == NULL || (w->loop = qb_loop_create()) == NULL) {
		free(w);
		return NULL;
	}
	w->q = q;
	w->request_timeout_ms = request_timeout_ms;
	q->panel = w->panel;
	q->panels = 0;
	return w;
}

void guard_watch_free(struct guard_watch *w)
{
	for (struct source *s = w->source; s < w->source + w->q->panels; s++) {
		witness_client_free(s->client);
		for (unsigned int i = 0; i < s->list.n; i++)
			json_decref(s->answer[i]);
	}
	for (unsigned int i = 0; i < w->vms; i++)
		vm_config_free(w->cfg[i]);
	loop_timer_cancel(&w->timer);
	qb_loop_destroy(w->loop);
	free(w);
}

static bool same_file(const char *a, const char *b)
{
	return a == NULL || b == NULL ? a == b : strcmp(a, b) == 0;
}

static bool serves(const struct source *s, const struct vm_config *cfg,
		   const struct witness_list *list)
{
	return s->list.n == list->n && witness_list_has_all(&s->list, list) &&
	       same_file(s->cfg->witness_key, cfg->witness_key) &&
	       same_file(s->cfg->witness_ca, cfg->witness_ca);
}

/* Its list is filled in. */
static int open_source(struct guard_watch *w, struct source *s, const struct vm_config *cfg,
		       char *err, size_t err_bytes)
{
	struct witness_client_config c = { .self = w->q->self,
					   .witnesses = s->list.n,
					   .key_file = cfg->witness_key,
					   .ca_file = cfg->witness_ca,
					   .timeout_ms = w->request_timeout_ms };
	int rc;

	memcpy(c.witness, s->list.witness, sizeof(c.witness));
	rc = witness_client_new(&s->client, &c, w->loop, err, err_bytes);
	if (rc < 0)
		return rc;
	s->cfg = cfg;
	s->panel = &w->panel[w->q->panels++];
	s->panel->witnesses = s->list.n;
	for (unsigned int i = 0; i < s->list.n; i++)
		s->panel->name[i] = s->list.witness[i].name;
	return 0;
}

static bool may_run_on(const struct vm_config *cfg, const char *node)
{
	for (unsigned int i = 0; i < cfg->nodes; i++)
		if (strcmp(cfg->listed[i].name, node) == 0)
			return true;
	return false;
}

int guard_watch_add(struct guard_watch *w, const char *path, char *err, size_t err_bytes)
{
	struct source *s = w->source, *unused = w->source + w->q->panels;
	struct vm_config *cfg;
	int rc;

	if (w->vms == SIGHT_VMS_MAX)
		return set_err(err, err_bytes, -E2BIG, "there are more than %d VMs", SIGHT_VMS_MAX);
	rc = vm_config_load_text(&cfg, path, err, err_bytes);
	if (rc < 0)
		return rc;
	w->cfg[w->vms++] = cfg;
	if (w->vms == 1)
		corosync_nodes_read(&w->corosync);
	witness_list_make(&unused->list, cfg, &w->corosync, w->q->self);
	if (unused->list.n == 0 || !may_run_on(cfg, w->q->target))
		return rc;
	while (s < unused && !serves(s, cfg, &unused->list))
		s++;
	if (s == unused)
		rc = open_source(w, s, cfg, err, err_bytes);
	if (rc == 0)
		s->panel->vm[s->panel->vms++] = cfg->name;
	return rc;
}

static void on_answer(void *ctx, unsigned int witness, int rc, const json_t *body, const char *why)
{
	struct source *s = ctx;

	(void)why; /* `remusctl witness` shows it */
	s->asked[witness] = false;
	json_decref(s->answer[witness]);
	s->answer[witness] = rc == 0 ? json_deep_copy(body) : NULL;
	s->panel->answer[witness] = s->answer[witness];
}

static void on_time(void *loop)
{
	qb_loop_stop(loop);
}

int guard_watch_look(struct guard_watch *w, uint32_t ms)
{
	json_t *body = json_object();
	int rc;

	if (body == NULL)
		return -ENOMEM;
	for (struct source *s = w->source; s < w->source + w->q->panels; s++)
		for (unsigned int i = 0; i < s->list.n; i++) {
			if (s->asked[i])
				continue;
			s->asked[i] = true;
			rc = witness_client_post(s->client, i, "/v1/evidence", body, on_answer, s);
			if (rc < 0)
				on_answer(s, i, rc, NULL, "");
		}
	json_decref(body);
	rc = loop_timer_set(&w->timer, w->loop, QB_LOOP_LOW, ms * NS_PER_MS, w->loop, on_time);
	if (rc == 0)
		qb_loop_run(w->loop);
	return rc;
}
