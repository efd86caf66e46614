/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * lookout_count.c - what this node remembers of an outage, and tells the other nodes; see lookout_priv.h.
 *
 * It is in run_dir, like the messages, for the outage may be one of state_dir.
 */
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "alert_mark.h"
#include "lookout_priv.h"
#include "recipients.h"
#include "util.h"

/* An outage that nobody has looked at for so long may have ended meanwhile. */
constexpr uint64_t FORGET_MS = 120'000;

static const char *path_of(const struct vm_config *cfg, const char *ending, char path[PATH_MAX])
{
	snprintf(path, PATH_MAX, "%s/%s.alerts.outage%s", cfg->run_dir, cfg->name, ending);
	return path;
}

struct outage_count outage_count_read(const struct vm_config *cfg)
{
	char path[PATH_MAX];
	json_t *j = json_load_file(path_of(cfg, "", path), 0, nullptr);
	const uint64_t looked_ms = (uint64_t)show_num(j, "looked_ms"), now_ms = now_boot_ms();
	struct outage_count c = {
		.is_marked = access(alert_mark_path(path, cfg->state_dir, cfg->name, MARK_DOWN),
				    F_OK) == 0,
		.has_seen_it_run = json_is_true(json_object_get(j, "has_seen_it_run")),
	};

	c.told = j != nullptr ? json_is_true(json_object_get(j, "told")) : c.is_marked;
	if (looked_ms <= now_ms && now_ms - looked_ms < FORGET_MS)
		c.since_ms = (uint64_t)show_num(j, "since_ms");
	json_decref(j);
	return c;
}

static int store(const struct vm_config *cfg, const struct outage_count *c, char *err,
		 size_t err_bytes)
{
	json_t *j = json_pack("{s:I, s:I, s:b, s:b}", "since_ms", (json_int_t)c->since_ms,
			      "looked_ms", (json_int_t)now_boot_ms(), "told", c->told,
			      "has_seen_it_run", c->has_seen_it_run);
	char draft[PATH_MAX], path[PATH_MAX];
	int rc = 0;

	errno = ENOMEM; /* jansson sets none */
	if (j == nullptr || json_dump_file(j, path_of(cfg, ".new", draft), 0) < 0 ||
	    rename(draft, path_of(cfg, "", path)) < 0)
		rc = set_err(err, err_bytes, -errno, "cannot write in %s: %s", cfg->run_dir,
			     strerror(errno));
	json_decref(j);
	return rc;
}

int outage_count_write(const struct vm_config *cfg, const struct outage_count *was,
		       const struct outage_count *is, char *err, size_t err_bytes)
{
	char path[PATH_MAX];
	int rc = 0;

	if (is->since_ms != 0 || was->since_ms != 0 || is->told != was->told ||
	    is->has_seen_it_run != was->has_seen_it_run)
		rc = store(cfg, is, err, err_bytes);
	if (rc < 0 || is->is_marked == was->is_marked)
		return rc;
	return alert_mark_set(alert_mark_path(path, cfg->state_dir, cfg->name, MARK_DOWN),
			      is->is_marked ? "" : nullptr, err, err_bytes);
}

static bool has_cluster(const char *config_dir)
{
	struct recipients r;
	struct cluster c;
	char ignored[8]; /* doctor reports it */
	bool has;

	(void)recipients_read(&r, config_dir, ignored, sizeof(ignored));
	lookout_open_cluster(&c);
	has = r.n > 0 && cluster_is(&c, CLUSTER_STATUS_READ);
	cluster_close(&c);
	return has;
}

static int serve_outage(struct node_call *c, const struct outage_request *q, struct outage_reply *r)
{
	const struct outage_count count = outage_count_read(c->conf.cfg);

	r->counts = count.since_ms != 0;
	r->told = count.told;
	r->has_cluster = q->asks_cluster && has_cluster(c->files->dir);
	return 0;
}
NODE_DEFINE(outage, "outage", nullptr, NODE_CONFIG);
