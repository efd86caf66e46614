/* SPDX-License-Identifier: GPL-2.0-or-later */
/* remusctl_report.c - `remusctl report`: remus-metrics(8). */
#include <errno.h>
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "config_value.h"
#include "inspect/standing.h"
#include "metrics/report.h"
#include "node/node_group.h"
#include "node/remote/remote.h"
#include "remusctl.h"
#include "util.h"

#define ASK_MS 10000
/* Of a ring that is read while it is filled. */
#define REPLIES_MAX 64

struct options {
	struct ctl ctl;
	const char *output;
	bool help, json;
};

static void usage(void)
{
	puts("usage: remusctl report NAME [--output FILE] [--json]\n\n"
	     "Write a VM's last 24 hours as one HTML page: protection, pauses, lag, traffic\n"
	     "and events.  It needs no network.\n\n"
	     "  -o, --output FILE     write to FILE instead of standard output\n"
	     "  -j, --json            write JSON instead of HTML\n"
	     "      --config-dir DIR  configuration directory (" REMUS_CONFDIR ")\n\n"
	     "Example: remusctl report web --output web.html\n"
	     "See remus-metrics(8).");
}

static int parse(struct options *o, char *err, size_t err_bytes)
{
	static const struct option longs[] = {
		{ "output", required_argument, NULL, 'o' },
		{ "json", no_argument, NULL, 'j' },
		{ "config-dir", required_argument, NULL, 'C' },
		{ "help", no_argument, NULL, 'h' },
		{ NULL, 0, NULL, 0 },
	};
	char **argv = cli.more - 1; /* the command itself */
	int argc = cli.n_more + 1, opt;

	opterr = 0;
	optind = 0; /* options before the command have moved it */
	while ((opt = getopt_long(argc, argv, "o:jh", longs, NULL)) != -1) {
		switch (opt) {
		case 'o': o->output = optarg; break;
		case 'j': o->json = true; break;
		case 'C': o->ctl.config_dir = optarg; break;
		case 'h': o->help = true; return 0;
		default:
			return set_err(err, err_bytes, -EINVAL,
				       "unknown option or missing value: '%s' (remusctl report "
				       "--help)",
				       argv[optind - 1]);
		}
	}
	if (optind == argc)
		return set_err(err, err_bytes, -EINVAL,
			       "report needs the name of a VM (remusctl list)");
	if (optind + 1 < argc)
		return set_err(err, err_bytes, -EINVAL,
			       "report takes one VM: unexpected argument '%s' (remusctl report "
			       "--help)", argv[optind + 1]);
	o->ctl.vm = argv[optind];
	if (!vm_name_ok(o->ctl.vm))
		return set_err(err, err_bytes, -EINVAL, "'%s' is not the name of a VM "
			       "(remusctl list)", o->ctl.vm);
	if (o->output == NULL && !o->json && isatty(STDOUT_FILENO))
		return set_err(err, err_bytes, -EINVAL,
			       "will not write HTML to a terminal: add --output "
			       "%s.html", o->ctl.vm);
	return 0;
}

/* ---- remusd's answers ---- */

static enum ctl_exit ask(const struct ctl *ctl, json_t *request, json_t **reply, char *err,
			 size_t err_bytes)
{
	enum ctl_exit x = ctl_ask(ctl, ctl->vm, request, ctl->timeout_ms, reply, err, err_bytes);

	json_decref(request);
	if (x != CTL_DONE || json_is_true(json_object_get(*reply, "ok")))
		return x;
	set_err(err, err_bytes, -EIO, "%s", show_str(*reply, "error"));
	json_decref(*reply);
	*reply = NULL;
	return CTL_REFUSED;
}

static enum ctl_exit ask_history(const struct ctl *ctl, const char *what, struct report *r,
				 char *err, size_t err_bytes)
{
	json_t *reply = NULL;
	json_int_t after = 0;
	enum ctl_exit x;
	bool more = true;

	for (int i = 0; more && i < REPLIES_MAX; i++) {
		x = ask(ctl, json_pack("{s:s, s:s, s:I}", "cmd", "history", "what", what, "after",
				       after), &reply, err, err_bytes);
		if (x != CTL_DONE)
			return x;
		more = json_is_true(json_object_get(reply, "more"));
		after = json_integer_value(json_object_get(reply, "next"));
		if (report_take(r, reply) < 0) {
			json_decref(reply);
			set_err(err, err_bytes, -EBADMSG, "remusd sent an invalid history");
			return CTL_REFUSED;
		}
		json_decref(reply);
	}
	return CTL_DONE;
}

/* ---- as JSON ---- */

static json_t *printable(const char *text)
{
	char clean[PATH_MAX];

	return json_string(text_clean(text != NULL ? text : "", clean, sizeof(clean)));
}

static json_t *disk_json(const struct vm_disk *d, unsigned int node)
{
	const char *kind = d->readonly ? "read-only" : d->shared ? "shared" : "replicated";

	return json_pack("{s:o, s:s, s:s, s:s}", "path", printable(vm_disk_path(d, node)), "bus",
			 vm_disk_bus_to_str(d->bus), "format",
			 d->format == VM_DISK_QCOW2 ? "qcow2" : "raw", "kind", kind);
}

/* By this node's file; {"error": LINE} if that is invalid. */
static json_t *hardware_json(const struct ctl *ctl)
{
	char path[PATH_MAX], why[1024];
	struct vm_config *cfg = NULL;
	json_t *disks, *all;
	int self;

	snprintf(path, sizeof(path), "%s/%s.conf", ctl->config_dir, ctl->vm);
	if (vm_config_load_text(&cfg, path, why, sizeof(why)) < 0)
		return json_pack("{s:o}", "error", printable(why));
	self = node_self(cfg);
	disks = json_array();
	for (const struct vm_disk *d = cfg->disk; disks != NULL && d < cfg->disk + cfg->disks; d++)
		if (json_array_append_new(disks, disk_json(d, self < 0 ? 0 : (unsigned int)self)) < 0) {
			json_decref(disks);
			disks = NULL;
		}
	all = json_pack("{s:I, s:i, s:b, s:o, s:o}", "memory_bytes", (json_int_t)cfg->memory_bytes,
			"cpus", (int)cfg->cpus, "serial", cfg->serial, "display",
			printable(cfg->display), "disks", disks);
	vm_config_free(cfg);
	return all;
}

static bool write_json(FILE *f, const struct ctl *ctl, const struct report *r)
{
	json_t *all = report_json(r);
	bool good = json_object_set_new(all, "hardware", hardware_json(ctl)) == 0;

	json_clean(all);
	good = good && json_dumpf(all, f, JSON_COMPACT) == 0 && putc('\n', f) != EOF;
	json_decref(all);
	return good;
}

/* ---- the page ---- */

static enum ctl_exit write_page(const struct options *o, const struct report *r, char *err,
				size_t err_bytes)
{
	FILE *f = o->output == NULL ? stdout : fopen(o->output, "we");
	bool good = true;

	if (f != NULL) {
		if (o->json)
			good = write_json(f, &o->ctl, r);
		else
			report_write(f, r);
		good = good && fflush(f) == 0 && !ferror(f);
		if ((f == stdout || fclose(f) == 0) && good)
			return CTL_DONE;
	}
	set_err(err, err_bytes, -errno, "%s: %s", o->output == NULL ? "standard output" : o->output,
		strerror(errno));
	return CTL_REFUSED;
}

/* ---- of all nodes ---- */

static bool take_member(struct node_group *g, struct node_member *m, struct report *r)
{
	char why[512] = "a node sent an invalid history";
	MESSAGE_AUTO struct history_reply reply = {};
	bool good = node_group_call(g, m, op_history(NULL, &reply), why, sizeof(why)) == CTL_DONE;
	json_t *part;
	size_t i;

	r->nodes = m->node.name;
	json_array_foreach(reply.replies, i, part)
		good = good && report_take(r, part) == 0;
	if (!good)
		ctl_warn("the report lacks %s: %s", m->node.name, why);
	return good;
}

static enum ctl_exit report_group(const struct options *o, struct node_group *g, struct report *r,
				  char *err, size_t err_bytes)
{
	json_t *stopped = json_pack("{s:s}", "vm", o->ctl.vm);
	char names[NODE_GROUP_MAX * (VM_NAME_MAX + 2) + 64] = "";
	struct report node[NODE_GROUP_MAX];
	unsigned int lacking = g->absent;
	size_t at = 0, n;
	enum ctl_exit x;

	for (n = 0; n < g->members; n++) {
		node[n] = (struct report){ .now = r->now };
		node_group_status(g, &g->member[n]);
		if (take_member(g, &g->member[n], &node[n]))
			at += (size_t)snprintf(names + at, sizeof(names) - at, "%s%s",
					       at > 0 ? ", " : "", node[n].nodes);
		else
			lacking++;
	}
	if (lacking > 0)
		snprintf(names + at, sizeof(names) - at, " (%u more did not answer)", lacking);
	r->nodes = names;
	r->status = node_group_primary(g) != NULL ? node_group_primary(g)->status : stopped;
	if (report_merge(r, node, n) < 0)
		x = set_err(err, err_bytes, CTL_CANNOT_ASK, "out of memory");
	else
		x = write_page(o, r, err, err_bytes);
	report_free(r);
	while (n > 0)
		report_free(&node[--n]);
	json_decref(stopped);
	return x;
}

/* NULL: no other node answers, and the report is this one's. */
static struct node_group *open_group(const struct ctl *ctl)
{
	struct node_group *g = NULL;
	char ignored[8];

	if ((ctl_is_served(ctl->config_dir) || standing_is_spare(ctl->config_dir, ctl->vm)) &&
	    node_group_open(&g, ctl, GROUP_LOOK, NULL, ignored, sizeof(ignored)) == CTL_DONE &&
	    g->members > 1)
		return g;
	node_group_close(g);
	return NULL;
}

enum ctl_exit ctl_report(const struct ctl *ctl, char *err, size_t err_bytes)
{
	struct options o = { .ctl = *ctl };
	struct report r = { .now = (int64_t)time(NULL) };
	json_t *status = NULL;
	struct node_group *g;
	enum ctl_exit x;

	o.ctl.timeout_ms = ASK_MS;
	if (parse(&o, err, err_bytes) < 0)
		return CTL_USAGE;
	if (o.help) {
		usage();
		return CTL_DONE;
	}
	g = open_group(&o.ctl);
	if (g != NULL) {
		x = report_group(&o, g, &r, err, err_bytes);
		node_group_close(g);
		return x;
	}
	x = ask(&o.ctl, json_pack("{s:s}", "cmd", "status"), &status, err, err_bytes);
	if (x == CTL_DONE)
		x = ask_history(&o.ctl, "minutes", &r, err, err_bytes);
	if (x == CTL_DONE)
		x = ask_history(&o.ctl, "events", &r, err, err_bytes);
	r.status = status;
	if (x == CTL_DONE)
		x = write_page(&o, &r, err, err_bytes);
	report_free(&r);
	json_decref(status);
	return x;
}
