/* SPDX-License-Identifier: GPL-2.0-or-later */
/* remusctl_change.c - the commands of change.h, but for apply and edit. */
#include <errno.h>
#include <string.h>

#include "change/change.h"
#include "node/remote/remote.h"
#include "node/spare.h"
#include "remusctl.h"
#include "util.h"

/* ---- devices ---- */

static enum ctl_exit change_device(const struct ctl *ctl, const struct device_args *args, char *err,
				   size_t err_bytes)
{
	char done[DEVICE_DONE_BYTES];
	const enum ctl_exit x = device_change(ctl, args, done, err, err_bytes);

	if (x == CTL_DONE && cli.json)
		ctl_print_new(json_pack("{s:b}", "ok", 1));
	else if (x == CTL_DONE)
		printf("%s: %s: done: %s\n", ctl->vm, ctl->cmd, done);
	return x;
}

static enum ctl_exit usage(const struct ctl *ctl, char *err, size_t err_bytes)
{
	return set_err(err, err_bytes, CTL_USAGE, "usage: remusctl %s %s", ctl->cmd,
		       ctl_find_command(ctl->cmd)->words);
}

static enum ctl_exit plug(const struct ctl *ctl, enum device_action action, char *err,
			  size_t err_bytes)
{
	const char *first = cli.n_more > 0 ? cli.more[0] : "";
	struct device_args args = { .action = action,
				    .nic = strncasecmp(first, "nic=", 4) == 0,
				    .option = cli.more + 1,
				    .options = cli.n_more - 1 };

	if (!args.nic && strncasecmp(first, "disk=", 5) != 0)
		return usage(ctl, err, err_bytes);
	args.what = strchr(first, '=') + 1;
	if (args.what[0] == '\0' || (action == DEVICE_DETACH && args.options > 0))
		return usage(ctl, err, err_bytes);
	return change_device(ctl, &args, err, err_bytes);
}

enum ctl_exit ctl_attach(const struct ctl *ctl, char *err, size_t err_bytes)
{
	return plug(ctl, DEVICE_ATTACH, err, err_bytes);
}

enum ctl_exit ctl_detach(const struct ctl *ctl, char *err, size_t err_bytes)
{
	return plug(ctl, DEVICE_DETACH, err, err_bytes);
}

enum ctl_exit ctl_insert(const struct ctl *ctl, char *err, size_t err_bytes)
{
	if (cli.n_more != 1)
		return usage(ctl, err, err_bytes);
	return change_device(ctl,
			     &(struct device_args){ .action = DEVICE_INSERT, .what = cli.more[0] },
			     err, err_bytes);
}

enum ctl_exit ctl_eject(const struct ctl *ctl, char *err, size_t err_bytes)
{
	const struct device_args args = { .action = DEVICE_EJECT,
					  .what = cli.n_more > 0 ? cli.more[0] : nullptr };

	return cli.n_more > 1 ? usage(ctl, err, err_bytes) :
				change_device(ctl, &args, err, err_bytes);
}

/* ---- rekey, restart, remove ---- */

enum ctl_exit ctl_rekey(const struct ctl *ctl, char *err, size_t err_bytes)
{
	struct rekey_result r;
	const enum ctl_exit x = vm_rekey(ctl, &r, err, err_bytes);

	if (x == CTL_DONE && cli.json)
		ctl_print_new(json_pack("{s:b, s:s}", "ok", 1, "key_file", r.key_file));
	if (x != CTL_DONE || cli.json)
		return x;
	printf("%s: rekey: done: %s has a new key on %u nodes\n", ctl->vm, r.key_file, r.nodes);
	if (r.was_shared)
		printf("%s: its previous key file is shared, and stays as it is for the others\n",
		       ctl->vm);
	if (ctl->without != NULL)
		printf("%s: copy that file to %s before that node runs the VM again\n", ctl->vm,
		       ctl->without);
	return x;
}

enum ctl_exit ctl_restart(const struct ctl *ctl, char *err, size_t err_bytes)
{
	struct restart_result r;
	const enum ctl_exit x = vm_restart(ctl, &r, err, err_bytes);

	if (x == CTL_DONE && cli.json)
		ctl_print_new(json_pack("{s:b, s:s, s:s, s:b, s:b}", "ok", 1, "vm", ctl->vm, "node",
					r.node, "changed", r.had_changes, "forced", r.was_forced));
	else if (x == CTL_DONE)
		printf("%s: restart: done: runs on %s%s\n", ctl->vm, r.node,
		       r.had_changes ? ", with the changes that were pending" : "");
	return x;
}

static void print_newest(const struct ctl *ctl, const struct removal_result *r)
{
	const char *ran_last = show_str(r->summary, "ran_last"),
		   *newest = show_str(r->summary, "newest");
	const bool has_disks = ran_last[0] != '\0' &&
			       json_array_size(json_object_get(r->summary, "left")) > 0;

	if (has_disks && newest[0] != '\0')
		printf("The guest ran last on %s.  The newest disks are on %s.\n", ran_last,
		       newest);
	else if (has_disks)
		printf("The guest ran last on %s, but any node may have the best disks: keep them all.\n",
		       ran_last);
	else if (r->rival[0] != '\0')
		printf("The guest may have run on %s since, so the disks there may be the newest.\n",
		       r->rival);
	if (r->some_were_absent)
		printf("When %s is back, run 'remusctl remove %s' there, with all other nodes in --without.\n",
		       ctl->without, ctl->vm);
}

static void print_removal(const struct ctl *ctl, const struct removal_result *r)
{
	const bool is_leftover = json_is_true(json_object_get(r->summary, "leftover"));
	json_t *file;
	size_t i;

	printf("%s: remove: done %s", ctl->vm, is_leftover ? "for what" : "on");
	ctl_print_names(r->nodes);
	if (is_leftover)
		printf(" had of an earlier VM; today's %s is unchanged\n", ctl->vm);
	else
		puts(*show_str(r->summary, "resource") != '\0' ? ", and in the cluster" : "");
	json_array_foreach(json_object_get(r->summary, "left"), i, file)
		printf("Left on %s: %s (%s)\n", show_str(file, "node"), show_str(file, "path"),
		       show_str(file, "what"));
	if (!is_leftover)
		print_newest(ctl, r);
}

void ctl_report_removal(const struct ctl *ctl, struct removal_result *r)
{
	if (r->summary != nullptr && cli.json)
		ctl_print_json(r->summary);
	else if (r->summary != nullptr)
		print_removal(ctl, r);
	json_decref(r->summary);
	json_decref(r->nodes);
}

enum ctl_exit ctl_remove(const struct ctl *ctl, char *err, size_t err_bytes)
{
	struct removal_result r = {};
	const enum ctl_exit x = vm_remove(ctl, &r, err, err_bytes);

	ctl_report_removal(ctl, &r);
	return x;
}

/* ---- witness ---- */

static const char *standing(const json_t *census, const json_t *w)
{
	if (!census_witness_of(w).responds)
		return "does not respond: ";
	if (!remusd_census_of(census).primary)
		return "responds";
	return census_witness_of(w).votes ? "votes" : "has no vote yet";
}

static void print_census(const char *vm, const json_t *census)
{
	const char *arbiter = remusd_census_of(census).arbiter;
	json_t *w;
	size_t i;

	json_array_foreach(remusd_census_of(census).witnesses, i, w)
		printf("%-12s %-28s %s%s\n", census_witness_of(w).name, census_witness_of(w).url,
		       standing(census, w), census_witness_of(w).why);
	if (strcmp(arbiter, "operator") == 0)
		printf("%s has no witnesses: 'remusctl witness %s on' uses the nodes\n", vm, vm);
	if (strcmp(arbiter, "both") == 0)
		printf("a change is incomplete: run 'remusctl witness %s on' or 'off'\n", vm);
	if (remusd_census_of(census).lost)
		puts("too few witnesses have retained the ticket: see remus-troubleshooting(7)");
}

static enum ctl_exit show_witnesses(const struct ctl *ctl, char *err, size_t err_bytes)
{
	struct ctl asking = *ctl;
	json_t *census = NULL;
	enum ctl_exit x = CTL_DONE;

	if (standing_is_spare(ctl->config_dir, ctl->vm) && !node_has_remusd(ctl->vm))
		x = remote_open(&asking.remote, ctl, err, err_bytes);
	if (x == CTL_DONE)
		x = ctl_request(&asking, json_pack("{s:s, s:b}", "cmd", "witnesses", "take", false),
				&census, err, err_bytes);
	remote_close(asking.remote);
	if (x == CTL_DONE && cli.json)
		ctl_print_json(census);
	else if (x == CTL_DONE)
		print_census(ctl->vm, census);
	json_decref(census);
	return x;
}

enum ctl_exit ctl_witness(const struct ctl *ctl, char *err, size_t err_bytes)
{
	enum ctl_exit x;
	bool has;

	if (cli.n_more == 0)
		return show_witnesses(ctl, err, err_bytes);
	x = witnesses_change(ctl, (const char *const *)cli.more, cli.n_more, &has, err, err_bytes);
	if (x == CTL_DONE && cli.json)
		ctl_print_new(
			json_pack("{s:b, s:s}", "ok", 1, "arbiter", has ? "witness" : "operator"));
	else if (x == CTL_DONE)
		printf("%s: witness: done: %s\n", ctl->vm,
		       has ? "witnesses decide a failover" : "Pacemaker or you decide a failover");
	return x;
}

/* ---- protect, move ---- */

enum ctl_exit ctl_report_protected(const struct ctl *ctl, enum ctl_exit x, json_t *status)
{
	const struct remusd_status s = remusd_status_of(status);

	if (x == CTL_DONE && cli.json)
		ctl_print_json(status);
	else if (x == CTL_DONE)
		printf("%s: %s: done: protected by %s\n", ctl->vm, ctl->cmd,
		       status_view(status).role == SEEN_BACKUP ? s.node : s.peer);
	json_decref(status);
	return x;
}

/* The command itself reports a remusd that does not answer. */
static void note_protection_change(const struct ctl *ctl)
{
	json_t *status = nullptr;
	char ignored[8];
	const bool answers = ctl_request(ctl, json_pack("{s:s}", "cmd", "status"), &status, ignored,
					 sizeof(ignored)) == CTL_DONE;
	const struct status_view v = status_view(status);

	if (!answers || (cli.off ? !v.protection_off : v.protection_off || !v.link_up))
		ctl_note_change();
	json_decref(status);
}

enum ctl_exit ctl_protect(const struct ctl *ctl, char *err, size_t err_bytes)
{
	json_t *status = nullptr;
	enum ctl_exit x;

	if (cli.off && cli.on)
		return set_err(err, err_bytes, CTL_USAGE, "use --off or --on, not both");
	if (cli.json)
		note_protection_change(ctl);
	if (!cli.off)
		return ctl_action(ctl, err, err_bytes);
	x = protection_switch_off(ctl, &status, err, err_bytes);
	if (x == CTL_DONE && cli.json)
		ctl_print_json(status);
	else if (x == CTL_DONE)
		printf("%s: protect: done: off; %s cannot take over until 'remusctl protect %s --on'\n",
		       ctl->vm, remusd_status_of(status).peer, ctl->vm);
	json_decref(status);
	return x;
}

enum ctl_exit ctl_move(const struct ctl *ctl, char *err, size_t err_bytes)
{
	json_t *result = nullptr;
	const enum ctl_exit x = cli.to != nullptr ?
					vm_move_to(ctl, cli.to, &result, err, err_bytes) :
					vm_switch_over(ctl, cli.wait, &result, err, err_bytes);

	if (cli.to == nullptr)
		ctl_note_change();
	if (cli.to != nullptr || cli.wait)
		return ctl_report_protected(ctl, x, result);
	if (x == CTL_DONE && cli.json)
		ctl_print_json(result);
	json_decref(result);
	return x;
}
