/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * remusctl_commands.c - every command and every option of remusctl, once: what the
 * command line is read by, what help prints and what bash completes.
 */
#include <errno.h>
#include <string.h>

#include "near_name.h"
#include "remusctl.h"
#include "util.h"

static const struct ctl_command commands[] = {
	{ "adopt", ctl_adopt, TAKES_VM | TAKES_MORE | MAY_CHANGE, "NAME [FILE]",
	  "protect a domain of libvirt or xl, or a file, in the cluster", "remusctl adopt web" },
	{ "list", ctl_list, 0, "", "list the VMs that are configured on this node",
	  "remusctl list --cluster" },
	{ "status", ctl_status, TAKES_VM | FROM_SPARE | SHOWS_NODE,
	  "NAME", "show the VM's state",
	  "remusctl status web" },
	{ "top", ctl_top, MAY_TAKE_VM | FROM_SPARE | SHOWS_NODE,
	  "[NAME]", "watch one VM or all; q quits",
	  "remusctl top" },
	{ "console", ctl_console, TAKES_VM, "NAME",
	  "connect to the serial console; Ctrl-] disconnects",
	  "remusctl console web" },
	{ "move", ctl_move, TAKES_VM | MAY_CHANGE, "NAME", "switch the guest over to another node",
	  "remusctl move web --to gamma" },
	{ "snapshot", ctl_snapshot, TAKES_VM | TAKES_MORE | FROM_SPARE,
	  "NAME FILE",
	  "save a disk, or the whole VM", "remusctl snapshot web /backup/web.img" },
	{ "schedule", ctl_schedule, MAY_TAKE_VM | TAKES_MORE | MAY_CHANGE, "NAME [DIR [KEY=VALUE...]|off]",
	  "archive a VM every night, or show how that goes",
	  "remusctl schedule web /backup/web at=02:00 keep=14" },
	{ "report", ctl_report, TAKES_OPTIONS, "NAME", "write a VM's last 24 hours as an HTML page",
	  "remusctl report web > web.html" },
	{ "edit", ctl_edit, TAKES_VM | MAY_CHANGE, "NAME", "edit the configuration, then apply it",
	  "remusctl edit web" },
	{ "apply", ctl_apply, TAKES_VM | TAKES_MORE | MAY_CHANGE, "NAME [FILE]",
	  "install a configuration on all nodes, or on none", "remusctl apply web new.conf" },
	{ "restart", ctl_restart, TAKES_VM | CHANGES, "NAME",
	  "shut the guest down, and boot it with the pending changes", "remusctl restart web" },
	{ "attach", ctl_attach, TAKES_VM | TAKES_MORE | MAY_CHANGE, "NAME disk=PATH|nic=TAP [OPTION...]",
	  "add a disk or a NIC to the running guest", "remusctl attach web nic=web1 bridge=br1" },
	{ "detach", ctl_detach, TAKES_VM | TAKES_MORE | MAY_CHANGE, "NAME disk=PATH|nic=MAC",
	  "remove a disk or a NIC from the running guest", "remusctl detach web nic=web1" },
	{ "insert", ctl_insert, TAKES_VM | TAKES_MORE | MAY_CHANGE, "NAME ISO", "put a CD into the guest's drive",
	  "remusctl insert web /srv/debian.iso" },
	{ "eject", ctl_eject, TAKES_VM | TAKES_MORE | MAY_CHANGE, "NAME [ISO]", "take the CD out",
	  "remusctl eject web" },
	{ "resize", ctl_resize, TAKES_VM | TAKES_MORE | FROM_SPARE | FROM_BACKUP | MAY_CHANGE,
	  "NAME [+]SIZE",
	  "enlarge a disk while the guest runs", "remusctl resize web +10G" },
	{ "protect", ctl_protect, TAKES_VM | FROM_SPARE | FROM_BACKUP | MAY_CHANGE,
	  "NAME", "start replicating to the other node",
	  "remusctl protect web --wait" },
	{ "witness", ctl_witness, TAKES_VM | TAKES_MORE | MAY_CHANGE, "NAME [on|off|add|replace|remove ...]",
	  "show or change the witnesses of a running VM", "remusctl witness web on" },
	{ "rekey", ctl_rekey, TAKES_VM | CHANGES, "NAME", "change the replication key on all nodes",
	  "remusctl rekey web" },
	{ "set", ctl_set, TAKES_VM | TAKES_MORE | CHANGES, "NAME KEY=VALUE...",
	  "change interval, compression, peer or recover",
	  "remusctl set web interval=50ms compression=tight" },
	{ "reload", ctl_reload, TAKES_VM | MAY_CHANGE, "NAME",
	  "make this node's remusd reread the configuration",
	  "remusctl reload web" },
	{ "doctor", ctl_doctor, 0, "", "check whether this host can run and protect VMs",
	  "remusctl doctor" },
	{ "alert", ctl_alert, TAKES_MORE | MAY_CHANGE, "[RECIPIENT...|test|off]",
	  "show, set or test who is told of failures", "remusctl alert admin@example.com" },
	{ "site", ctl_site, TAKES_MORE | MAY_CHANGE, "[setup|replace|restore ...]",
	  "set the servers up, replace one, or rebuild their VMs",
	  "remusctl site setup alpha beta witness=w1" },
	{ "reconcile", ctl_reconcile, MAY_CHANGE, "", "bring all VMs in line with the cluster's nodes",
	  "remusctl reconcile" },
	{ "check", ctl_check, TAKES_VM, "NAME|FILE",
	  "check a configuration, and whether this node can run it", "remusctl check web" },
	{ "verify", ctl_verify, TAKES_VM | FROM_SPARE | MAY_CHANGE,
	  "NAME", "compare the disks of both nodes, and repair",
	  "remusctl verify web" },
	{ "recoveries", ctl_recoveries, TAKES_VM | FROM_SPARE,
	  "NAME",
	  "list the crashes that the guest's programs survived", "remusctl recoveries web" },
	{ "restore", ctl_restore, TAKES_VM | TAKES_MORE | CHANGES, "NAME FILE",
	  "replace the guest's disks with an image or archive", "remusctl restore web /backup/web.img" },
	{ "source", ctl_source, TAKES_VM | CHANGES, "NAME",
	  "let this node's disks overwrite the others'", "remusctl source web" },
	{ "reset", ctl_action, TAKES_VM | CHANGES, "NAME", "press the guest's reset button",
	  "remusctl reset web" },
	{ "wake", ctl_action, TAKES_VM | CHANGES, "NAME", "wake a guest that is suspended to RAM",
	  "remusctl wake web" },
	{ "qualify", ctl_qualify, TAKES_OPTIONS, "PEER",
	  "prove with a test guest that two hosts can protect a VM", "remusctl qualify 10.0.0.2" },
	{ "estimate", ctl_estimate, TAKES_VM, "NAME",
	  "estimate the cost of protecting a running VM",
	  "remusctl estimate web --link 1000" },
	{ "import", ctl_import, TAKES_OPTIONS, "FILE|--domain DOMAIN",
	  "make a configuration from a libvirt or Proxmox VM",
	  "remusctl import --domain web > /etc/remus/web.conf" },
	{ "export", ctl_export, TAKES_VM, "NAME", "give a VM back to libvirt, or print it as XML",
	  "remusctl export web --to libvirt" },
	{ "remove", ctl_remove, TAKES_VM | CHANGES, "NAME", "remove a stopped VM everywhere, but not its disks",
	  "remusctl remove web" },
	{ "start", ctl_start, TAKES_VM | CHANGES, "NAME", "boot the guest on this node",
	  "remusctl start web" },
	{ "shutdown", ctl_shutdown, TAKES_VM | CHANGES, "NAME", "ask the guest to shut down, and wait",
	  "remusctl shutdown web" },
	{ "stop", ctl_action, TAKES_VM | CHANGES, "NAME",
	  "kill the guest or discard the replica, and exit remusd",
	  "remusctl stop web" },
	{ "activate", ctl_action, TAKES_VM | CHANGES, "NAME",
	  "backup: take over from the last checkpoint", "remusctl activate web --peer-is-dead" },
	{ "alone", ctl_action, TAKES_VM | CHANGES, "NAME",
	  "primary: release output without a backup", "remusctl alone web --peer-is-dead" },
	{ "demote", ctl_action, TAKES_VM | CHANGES, "NAME",
	  "primary: send a last checkpoint, and become the backup", "remusctl demote web" },
	{ "keep", ctl_action, TAKES_VM | CHANGES, "NAME",
	  "exit remusd and preserve the guest, for a restart or upgrade",
	  "remusctl keep web" },
	{ "checkpoint", ctl_action, TAKES_VM | FROM_SPARE | CHANGES,
	  "NAME",
	  "take a checkpoint, and wait for its acknowledgement",
	  "remusctl checkpoint web" },
	{ "metrics", ctl_metrics, TAKES_OPTIONS, "", "print this node's metrics for Prometheus",
	  "remusctl metrics" },
	{ "serve", ctl_serve, 0, "",
	  "serve the other nodes' requests; remus-node.service runs this",
	  "remusctl serve" },
	{ "version", ctl_version, 0, "", "print the version", "remusctl version" },
	{ "help", ctl_help, TAKES_MORE, "[COMMAND]", "print this, or a command's options",
	  "remusctl help protect" },
};

static const struct ctl_option options[] = {
	{ "json", 'j', "", NULL, false, "print JSON", .flag = &cli.json },
	{ "shell", 'S', "", "status", true, "print lines for a shell to eval", .flag = &cli.shell },
	{ "timeout", 't', "S", NULL, false, "wait at most S seconds, or a time such as 500ms", .flag = NULL },
	{ "peer-is-dead", 'D', "", "start activate alone", true,
	  "confirm that the other node will not run the VM", .flag = &cli.peer_is_dead },
	{ "cluster", 'A', "", "list status top recoveries", true,
	  "of the whole cluster, not of this node", .flag = &cli.cluster },
	{ "overview", 'Y', "", "list", true, "whether the VMs would survive the loss of a host", .flag = &cli.overview },
	{ "follow", 'J', "", "list", true, "print that overview again after each change", .flag = NULL },
	{ "to", '7', "WHERE", "move export", true, "a node (move), or libvirt (export)", .text = &cli.to },
	{ "reboot", 'R', "", "adopt export", true, "shut a running guest down, and boot it again", .flag = &cli.reboot },
	{ "lose", 'l', "KINDS", "adopt", true, "accept the loss of these security settings", .text = &cli.lose },
	{ "keep-guards", 'g', "", "adopt", true, "refuse such a loss, as is the default", .flag = NULL },
	{ "verbose", 'v', "", "adopt", true, "also the notes on what the guest does not notice", .flag = &cli.verbose },
	{ "background", 'B', "", "serve", true, "start the service unless it runs, and return", .flag = &cli.background },
	{ "witness-key", 'k', "", "reconcile", true, "only fetch the witnesses' key, if it is missing", .flag = &cli.witness_key },
	{ "end", 'E', "", "demote stop", true, "stop the guest, without a takeover", .flag = &cli.end },
	{ "force", 'F', "", "keep demote", true,
	  "despite a full run_dir (keep) or an unfit backup", .flag = &cli.force },
	{ "wait", 'W', "", "protect move", true, "wait until the VM is protected", .flag = &cli.wait },
	{ "off", '0', "", "protect", true, "stop replicating, until --on", .flag = &cli.off },
	{ "on", '1', "", "protect", true, "replicate again after --off", .flag = &cli.on },
	{ "generation-above", 'G', "N", "start", true,
	  "the ticket's generation becomes larger than N", .flag = NULL },
	{ "print", 'P', "", "check", true, "print the configuration as it was parsed", .flag = &cli.print },
	{ "cpu-models", 'M', "", "check", true, "list the CPU models of all nodes, best first", .flag = &cli.cpu_models },
	{ "among", 'N', "FILE", "check", true, "without remusd: only those of this list", .flag = NULL },
	{ "disk", 'K', "PATH", "snapshot restore resize", true, "which of several disks", .text = &cli.disk },
	{ "map", '6', "diskN=PATH", "restore", true, "onto that disk, into a new file, or none", .flag = NULL },
	{ "full", 'f', "", "snapshot", true, "an archive of the whole VM, in a new directory", .flag = &cli.full },
	{ "since", 's', "DIR", "snapshot", true, "an archive of what has changed since that one", .text = &cli.since },
	{ "stale", 'O', "", "snapshot", true, "also if the disks here are not current", .flag = &cli.stale },
	{ "stall-timeout", 'a', "S", "snapshot schedule", true, "give up on a target that hangs (600)", .flag = NULL },
	{ "due", 'd', "", "schedule", true, "take the archives that are due, as the timer does", .flag = &cli.due },
	{ "quiesce", 'Z', "", "snapshot", true, "freeze the guest's file systems by its agent", .flag = &cli.quiesce },
	{ "unattended", 'U', "", "start", true, "refuse to boot from disks that may be stale", .flag = &cli.unattended },
	{ "accept-data-loss", 'X', "", "start activate alone", true,
	  "overrule the witnesses; newer writes are lost", .flag = NULL },
	{ "interval", 'I', "TIME", "estimate", true, "between checkpoints (the VM's, or 25ms)", .flag = NULL },
	{ "link", 'L', "MBIT", "estimate", true, "the link's speed in Mbit/s (10000)", .flag = NULL },
	{ "duration", 'T', "S", "estimate", true, "measure for S seconds (10)", .flag = NULL },
	{ "pid", 'Q', "PID", "estimate", true, "which of several QEMUs with this name", .flag = NULL },
	{ "count", 'n', "N", "top", false, "exit after N updates", .flag = NULL },
	{ "without", '8', "NODES",
	  "adopt apply edit rekey witness remove export attach detach insert eject reconcile alert restore schedule source",
	  true,
	  "leave out these nodes, which are down", .flag = NULL },
	{ "dry-run", '9', "", "adopt apply export reconcile restore site", true,
	  "show the result, and change nothing", .flag = NULL },
	{ "reset-witness", 'w', "", "site", true, "it forgets another cluster, which is gone", .flag = &cli.reset_witness },
	{ "config-dir", 'C', "DIR", NULL, false,
	  "the configuration directory (" REMUS_CONFDIR ")", .flag = NULL },
	{ "help", 'h', "", NULL, false, "print a command's usage", .flag = NULL },
	{ "version", 'V', "", "", false, "print the version", .flag = NULL },
};

/* Those that each release has added, the oldest first. */
static const char *const released_options[] = {
	"json timeout count peer-is-dead end generation-above shell config-dir help version",
	"cluster wait print disk",
	("off on cpu-models among stale quiesce unattended interval link duration pid without "
	 "dry-run"),
	"force to reboot background",
	"keep-guards verbose witness-key full since accept-data-loss",
	"overview follow map stall-timeout due",
	NULL, /* all */
};

const char *ctl_heading(const struct ctl_command *c)
{
	static const char *const headings[][2] = {
		{ "adopt", "Every day" },
		{ "edit", "Change a VM" },
		{ "doctor", "Check and repair" },
		{ "import", "Convert and remove" },
		{ "start", "Without Pacemaker" },
		{ "keep", "For upgrades and other programs" },
	};

	for (size_t i = 0; i < ARRAY_LEN(headings); i++)
		if (strcmp(headings[i][0], c->name) == 0)
			return headings[i][1];
	return NULL;
}

const struct ctl_command *ctl_commands(size_t *n)
{
	*n = ARRAY_LEN(commands);
	return commands;
}

const struct ctl_option *ctl_options(size_t *n)
{
	*n = ARRAY_LEN(options);
	return options;
}

const struct ctl_command *ctl_find_command(const char *name)
{
	for (size_t i = 0; i < ARRAY_LEN(commands); i++)
		if (strcmp(commands[i].name, name) == 0)
			return &commands[i];
	return NULL;
}

int ctl_unknown_command(const char *name, char *err, size_t err_bytes)
{
	for (size_t i = 0; i < ARRAY_LEN(commands); i++)
		if (near_name(name, commands[i].name))
			return set_err(err, err_bytes, -EINVAL,
				       "unknown command '%s': did you mean %s?",
				       name, commands[i].name);
	return set_err(err, err_bytes, -EINVAL, "unknown command '%s' (remusctl help)", name);
}

/* NULL is a list of all words. */
static bool is_listed(const char *list, const char *word)
{
	size_t len = strlen(word);

	if (list == NULL || len == 0)
		return list == NULL;
	for (const char *at = list; (at = strstr(at, word)) != NULL; at += len)
		if ((at == list || at[-1] == ' ') && (at[len] == ' ' || at[len] == '\0'))
			return true;
	return false;
}

bool ctl_option_is_for(const struct ctl_option *o, const char *command)
{
	return is_listed(o->only, command);
}

const struct ctl_option *ctl_abbreviated(const char *text, size_t bytes)
{
	const struct ctl_option *found = NULL;

	for (size_t i = 0; found == NULL && i < ARRAY_LEN(released_options); i++)
		for (const struct ctl_option *o = options; o < options + ARRAY_LEN(options); o++) {
			if (strncmp(o->name, text, bytes) != 0 ||
			    !is_listed(released_options[i], o->name))
				continue;
			if (found != NULL)
				return NULL;
			found = o;
		}
	return found;
}
