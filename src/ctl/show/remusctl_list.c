/* SPDX-License-Identifier: GPL-2.0-or-later */
/* remusctl_list.c - the command list: every machine that is defined here. */
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "config_names.h"
#include "config_value.h"
#include "inspect/standing.h"
#include "remusctl.h"
#include "util.h"
#include "vm_config.h"

#define LIST_TIMEOUT_MS 2000 /* per VM: one that hangs must not hide the rest */

/* One VM as JSON: what its remusd says, or why it says nothing. */
static json_t *one_vm(const struct ctl *ctl, struct standings *cluster, const char *vm,
		      const char *path)
{
	json_t *j, *reply = NULL, *req = json_pack("{s:s}", "cmd", "status");
	int ms = ctl->timeout_ms < LIST_TIMEOUT_MS ? ctl->timeout_ms
						   : LIST_TIMEOUT_MS;
	struct vm_config *cfg = NULL;
	char err[512] = "", wrong[1024] = "", clean[2048];
	enum ctl_exit x = ctl_ask(ctl, vm, req, ms, &reply, err, sizeof(err));

	json_decref(req);
	vm_config_load(&cfg, path, wrong, sizeof(wrong));
	vm_config_free(cfg);
	j = json_pack("{s:s, s:s, s:s, s:b, s:s}", "vm", vm, "file", path,
		      "wrong", text_clean(wrong, clean, sizeof(clean)), "answers", x == CTL_DONE, "error",
		      x == CTL_DONE ? show_str(reply, "error") : err);
	if (j != NULL && x == CTL_DONE) {
		json_object_set(j, "role", json_object_get(reply, "role"));
		json_object_set(j, "state", json_object_get(reply, "state"));
		json_object_set_new(j, "status", json_incref(reply));
	}
	if (j != NULL && x == CTL_NO_ANSWER &&
	    (reply = standing_of(cluster, ctl->config_dir, vm)) != NULL) {
		confirm_protected(&cluster->confirmation, ctl, reply);
		json_object_set(j, "standing", reply);
		json_object_set(j, "error", json_object_get(reply, "text"));
	}
	json_decref(reply);
	return j;
}

static void list_one(const struct ctl *ctl, struct standings *cluster, json_t *all,
		     const char *vm, bool told)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/%s.conf", ctl->config_dir, vm);
	if (standing_is_witness_file(ctl->config_dir, vm))
		return;
	if (vm_name_ok(vm))
		json_array_append_new(all, one_vm(ctl, cluster, vm, path));
	else if (!told)
		ctl_warn("note: %s is skipped: a VM name may contain only ASCII letters, "
			 "digits and '-_.'",
			 path);
}

json_t *list_machines(const struct ctl *ctl, char *err, size_t err_bytes)
{
	json_t *all = json_array();
	static bool told; /* top comes here every second */
	struct standings cluster = { 0 };
	CONFIG_NAMES(names, ctl->config_dir);

	if (names.n < 0) {
		json_decref(all);
		set_err(err, err_bytes, names.n, "%s: %s: VM configuration files belong there, see remus.conf(5)", ctl->config_dir, strerror(-names.n));
		return NULL;
	}
	for (int i = 0; i < names.n; i++)
		list_one(ctl, &cluster, all, names.of[i]->d_name, told);
	standings_free(&cluster);
	told = true;
	return all;
}

enum ctl_exit ctl_list(const struct ctl *ctl, char *err, size_t err_bytes)
{
	json_t *all, *top;

	if (cli.overview)
		return ctl_list_overview(ctl, err, err_bytes);
	if (cli.cluster)
		return ctl_list_cluster(ctl, err, err_bytes);
	all = list_machines(ctl, err, err_bytes);
	if (all == NULL)
		return CTL_USAGE;
	if (!cli.json)
		table_print(stdout, all, NULL, 0);
	top = json_pack("{s:b, s:o}", "ok", 1, "vms", all);
	if (cli.json && top != NULL) {
		json_dumpf(top, stdout, JSON_INDENT(2));
		putchar('\n');
	}
	json_decref(top);
	return CTL_DONE;
}
