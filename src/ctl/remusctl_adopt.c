/* SPDX-License-Identifier: GPL-2.0-or-later */
/* remusctl_adopt.c - the commands adopt and export. */
#include <stdlib.h>
#include <string.h>

#include "import/import_commands.h"
#include "remusctl.h"
#include "util.h"

enum ctl_exit ctl_adopt(const struct ctl *ctl, char *err, size_t err_bytes)
{
	const struct adopt_args args = { .file = cli.n_more > 0 ? cli.more[0] : nullptr,
					 .lose = cli.lose,
					 .reboot = cli.reboot,
					 .verbose = cli.verbose };
	json_t *result = nullptr;
	enum ctl_exit x;

	if (cli.n_more > 1)
		return set_err(err, err_bytes, CTL_USAGE,
			       "adopt takes one file: unexpected argument '%s'", cli.more[1]);
	x = vm_adopt(ctl, &args, &result, err, err_bytes);
	if (!ctl->dry_run)
		return ctl_report_protected(ctl, x, result);
	if (x == CTL_DONE && cli.json)
		ctl_print_json(result);
	else if (x == CTL_DONE)
		printf("\n%s\n%s: dry run: nothing was changed\n",
		       show_str(result, "configuration"), ctl->vm);
	json_decref(result);
	return x;
}

static enum ctl_exit hand_back(const struct ctl *ctl, char *err, size_t err_bytes)
{
	struct hand_back_result r = {};
	const enum ctl_exit x = vm_hand_back(ctl, cli.reboot, &r, err, err_bytes);

	ctl_report_removal(ctl, &r.removal);
	if (x == CTL_DONE)
		printf("%s: export: done: libvirt %s the domain on this node\n", ctl->vm,
		       r.runs ? "runs" : "has");
	return x;
}

enum ctl_exit ctl_export(const struct ctl *ctl, char *err, size_t err_bytes)
{
	char *xml = nullptr;
	enum ctl_exit x;

	if (cli.json)
		return set_err(err, err_bytes, CTL_USAGE,
			       "export prints XML, and does not take --json");
	if (cli.to != nullptr ? strcmp(cli.to, "libvirt") != 0 : cli.reboot)
		return set_err(err, err_bytes, CTL_USAGE,
			       "write: remusctl export %s --to libvirt [--reboot]", ctl->vm);
	if (cli.to != nullptr && !ctl->dry_run)
		return hand_back(ctl, err, err_bytes);
	x = vm_export(ctl, cli.to != nullptr, &xml, err, err_bytes);
	if (x == CTL_DONE && ctl->dry_run)
		puts("<!-- A dry run. Do not start this domain: its disks were not checked. -->");
	if (x == CTL_DONE)
		fputs(xml, stdout);
	free(xml);
	return x;
}
