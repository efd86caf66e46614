/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * site_keeper.c - see site.h.  It serves VMs that `pcs resource create` has made, or that are older than a
 * setting.  The agent records a ticket in the CIB whenever a guest starts, moves or gets a backup, so
 * Pacemaker's file changes whenever there may be work.
 */
#include <sys/stat.h>

#include "config_value.h"
#include "node/node_files.h"
#include "node/remusd_ask.h"
#include "site.h"
#include "util.h"

constexpr uint64_t AGAIN_MS = 2000; /* doubled after each failure */
constexpr unsigned int DOUBLINGS_MAX = 8;

static uint64_t stamp_of(const char *path)
{
	struct stat st;

	return stat(path, &st) < 0 ? 0 :
				     (uint64_t)st.st_mtim.tv_sec * 1000 * NS_PER_MS +
					     (uint64_t)st.st_mtim.tv_nsec;
}

/* A failed change touches the directory itself, and then only the CIB is news. */
bool site_keeper_is_due(struct site_keeper *k, const char *config_dir)
{
	const uint64_t cib = stamp_of(CIB_FILE),
		       stamp = cib + (k->failures == 0 ? stamp_of(config_dir) : 0);
	const bool is_due = cib != 0 && (stamp != k->stamp ||
					 (k->again_ms != 0 && now_boot_ms() >= k->again_ms));

	k->stamp = stamp;
	return is_due;
}

void site_keeper_ended(struct site_keeper *k, bool has_succeeded)
{
	k->failures = has_succeeded ? 0 : k->failures + 1;
	k->again_ms = has_succeeded ?
			      0 :
			      now_boot_ms() + (AGAIN_MS << min_u64(k->failures, DOUBLINGS_MAX));
}

static bool runs_here(const struct ctl *ctl)
{
	json_t *status = nullptr;
	char ignored[8];
	const bool runs = node_has_remusd(ctl->vm) &&
			  ctl_request(ctl, json_pack("{s:s}", "cmd", "status"), &status, ignored,
				      sizeof(ignored)) == CTL_DONE &&
			  status_view(status).role == SEEN_PRIMARY;

	json_decref(status);
	return runs;
}

static bool keep_all(const struct ctl *server, struct cib *c, const struct site_settings *site)
{
	struct ctl ctl = *server;
	bool is_kept = true, runs_any = false;
	char err[1024];

	ctl.cmd = "site";
	EACH_ITEM(id, &c->pool, cib_vm_resources(c), BLANKS) {
		ctl.vm = vm_of_config(&c->pool, cib_parameter(c, id, "config"));
		if (!vm_name_ok(ctl.vm) || cib_is_unmanaged(c, id, "") || cib_is_disabled(c, id) ||
		    !runs_here(&ctl))
			continue;
		runs_any = true;
		if (site_give_these(&ctl, c, site, nullptr, err, sizeof(err)) == CTL_DONE)
			continue;
		ctl_warn("%s: it lacks a setting of the site: %s", ctl.vm, err);
		is_kept = false;
	}
	if (!runs_any || site_settle_race(&ctl, c, site, nullptr, err, sizeof(err)) == 0)
		return is_kept;
	ctl_warn("cannot adjust the fencing delay: %s", err);
	return false;
}

bool site_keep(const struct ctl *ctl)
{
	struct site_settings site;
	bool is_kept = true;
	char err[1024];
	struct cib c;

	/* Pacemaker writes its file again when it starts, and with the next ticket. */
	if (cib_read(&c, CIB_QUERY_MS, err, sizeof(err)) == 0 &&
	    xml_is_true(cib_texts(&c, "/cib/@have-quorum", nullptr))) {
		is_kept = site_settings_read(&c, &site, err, sizeof(err)) == 0;
		if (is_kept)
			is_kept = keep_all(ctl, &c, &site);
		else
			ctl_warn("%s", err);
	}
	cib_free(&c);
	return is_kept;
}
