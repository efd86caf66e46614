/* SPDX-License-Identifier: GPL-2.0-or-later */
/* remusctl.h - what the parts of remusctl(8) share. */
#ifndef REMUS_REMUSCTL_H
#define REMUS_REMUSCTL_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "archive/restore/restore.h"
#include "command/command.h"
#include "node/remusd_ask.h"

/* What was typed, beside that which is in struct ctl.  Only main() writes it. */
struct command_line {
	bool json;
	bool shell;		/* status: as lines for a shell */
	bool peer_is_dead;
	bool end;		/* demote: end the guest, no handover */
	bool force;		/* keep: also with shared disks, and if run_dir is full */
	bool wait;		/* protect, move: until it is protected */
	bool off, on;		/* protect: switch protection off, or on again */
	bool cluster;		/* list: of all nodes */
	bool overview, follow;	/* list: overview.h, and again after each change */
	bool print;		/* check: the definition as it was understood */
	bool cpu_models;	/* check: list the CPU models instead */
	const char *among;	/* only those in this file; NULL: all */
	bool stale;		/* snapshot: also of disks that are not current */
	bool quiesce;		/* snapshot: freeze the guest's file systems */
	bool full;		/* snapshot: an archive */
	const char *since;	/* snapshot: one that continues this archive; NULL: none */
	bool due;		/* schedule: take what is due */
	unsigned int stall_s;	/* snapshot: copy_job.h; 0: not given */
	bool unattended;	/* start: no administrator chooses this node */
	bool accept_data_loss;
	uint64_t generation_above; /* start: at least one more than this */
	const char *disk;	/* snapshot: which one; NULL: the only one */
	const char *map[CTL_MAPS_MAX]; /* restore: "diskN=PATH" */
	unsigned int maps;
	uint32_t interval_ms, duration_ms, link_mbit, pid; /* estimate; 0: not given */
	bool reboot;		/* adopt, export: shut the guest down, and boot it */
	const char *lose;	/* adopt: kinds of security settings that may be lost; NULL */
	bool verbose;		/* adopt: all notes */
	bool background;	/* serve */
	bool reset_witness;	/* site */
	bool witness_key;	/* reconcile: only fetch that */
	const char *to;		/* move: a node; export: "libvirt"; NULL: not given */
	unsigned int count;	/* top: screens before it ends; 0: no end */
	unsigned int takes;	/* of the command */
	bool is_dry_run;
	char **more; /* words after the VM's name */
	int n_more;
};

extern struct command_line cli;

/* ---- remusctl_commands.c ---- */

enum {
	TAKES_VM = 1,
	MAY_TAKE_VM = 2,
	TAKES_MORE = 4,	   /* further words */
	TAKES_OPTIONS = 8, /* of its own: cli.more is all that stands behind it */
	FROM_SPARE = 16,   /* on a spare node it is for the node that runs the guest */
	FROM_BACKUP = 32,  /* so it is on the backup */
	SHOWS_NODE = 64,   /* but its output for scripts is this node's, without --cluster */
	CHANGES = 128,	   /* whenever it succeeds */
	MAY_CHANGE = 256,  /* as ctl_has_changed() says */
};

struct ctl_command {
	const char *name;
	enum ctl_exit (*run)(const struct ctl *ctl, char *err, size_t err_bytes);
	unsigned int takes;
	const char *words;   /* behind its name, for people */
	const char *help;    /* one line */
	const char *example; /* may be typed as it is */
};

struct ctl_option {
	const char *name;
	char letter;	   /* a small one may be typed: -j */
	const char *value; /* "": it takes none */
	const char *only;  /* the commands that it is for; NULL: all */
	bool strict;	   /* the others refuse it, instead of taking no notice */
	const char *help;
	bool *flag;	   /* it is set; or */
	const char **text; /* it gets the value; or else parse_option() has a case */
};

const struct ctl_command *ctl_commands(size_t *n);
/* The heading in the help before this command; NULL: none. */
const char *ctl_heading(const struct ctl_command *c);
/* What the first `bytes` of `text` meant when they were unambiguous; NULL: nothing. */
const struct ctl_option *ctl_abbreviated(const char *text, size_t bytes);
const struct ctl_option *ctl_options(size_t *n);
/* NULL: there is none of this name. */
const struct ctl_command *ctl_find_command(const char *name);
/* -EINVAL, with a line that may know which one was meant. */
int ctl_unknown_command(const char *name, char *err, size_t err_bytes);
bool ctl_option_is_for(const struct ctl_option *o, const char *command);

/* ---- remusctl_models.c ---- */

struct vm_config;

enum ctl_exit ctl_cpu_models(const struct ctl *ctl, const struct vm_config *cfg, char *err,
			     size_t err_bytes);

/* ---- remusctl_help.c ---- */

enum ctl_exit ctl_help(const struct ctl *ctl, char *err, size_t err_bytes);
enum ctl_exit ctl_version(const struct ctl *ctl, char *err, size_t err_bytes);

/* ---- remusctl_where.c ---- */

/* Runs the command, with ctl->remote if it is for another node's remusd. */
enum ctl_exit ctl_run(struct ctl *ctl, const struct ctl_command *cmd, char *err, size_t err_bytes);

/* ---- remusctl_print.c ---- */

/* From now on the rooms' news are printed. */
void ctl_print_news(void);
/* An object gets the member "changed", if the command is one that can change something. */
void ctl_print_json(const json_t *j);
void ctl_print_new(json_t *j); /* and frees it */
void ctl_print_names(const json_t *names); /* " a, b" */
/* `vm` may be NULL. */
void ctl_print_error(const char *vm, const char *why);
/* An error as --json prints it; NULL without memory. */
json_t *ctl_error_json(enum ctl_exit x, const char *why);

/* ---- remusctl_do.c ---- */

enum ctl_exit ctl_status(const struct ctl *ctl, char *err, size_t err_bytes);
/* With --json as it is, and else as in "web: checkpoint: done, epoch 12". */
void ctl_print_reply(const struct ctl *ctl, const json_t *reply);
/* ctl->cmd is what remusd is to do. */
enum ctl_exit ctl_action(const struct ctl *ctl, char *err, size_t err_bytes);
enum ctl_exit ctl_start(const struct ctl *ctl, char *err, size_t err_bytes);
enum ctl_exit ctl_set(const struct ctl *ctl, char *err, size_t err_bytes);
enum ctl_exit ctl_shutdown(const struct ctl *ctl, char *err, size_t err_bytes);

/* ---- remusctl_change.c ---- */

enum ctl_exit ctl_attach(const struct ctl *ctl, char *err, size_t err_bytes);
enum ctl_exit ctl_detach(const struct ctl *ctl, char *err, size_t err_bytes);
enum ctl_exit ctl_insert(const struct ctl *ctl, char *err, size_t err_bytes);
enum ctl_exit ctl_eject(const struct ctl *ctl, char *err, size_t err_bytes);
enum ctl_exit ctl_rekey(const struct ctl *ctl, char *err, size_t err_bytes);
enum ctl_exit ctl_restart(const struct ctl *ctl, char *err, size_t err_bytes);
enum ctl_exit ctl_remove(const struct ctl *ctl, char *err, size_t err_bytes);
enum ctl_exit ctl_witness(const struct ctl *ctl, char *err, size_t err_bytes);
enum ctl_exit ctl_protect(const struct ctl *ctl, char *err, size_t err_bytes);
enum ctl_exit ctl_move(const struct ctl *ctl, char *err, size_t err_bytes);
/* These two free what they print; the first returns `x`. */
enum ctl_exit ctl_report_protected(const struct ctl *ctl, enum ctl_exit x, json_t *status);
struct removal_result;
void ctl_report_removal(const struct ctl *ctl, struct removal_result *r);

/* ---- remusctl_archive.c ---- */

enum ctl_exit ctl_snapshot(const struct ctl *ctl, char *err, size_t err_bytes);
enum ctl_exit ctl_schedule(const struct ctl *ctl, char *err, size_t err_bytes);
enum ctl_exit ctl_restore(const struct ctl *ctl, char *err, size_t err_bytes);
enum ctl_exit ctl_source(const struct ctl *ctl, char *err, size_t err_bytes);

/* ---- remusctl_apply.c, remusctl_alert.c, and a file for each of the others ---- */

enum ctl_exit ctl_apply(const struct ctl *ctl, char *err, size_t err_bytes);
enum ctl_exit ctl_edit(const struct ctl *ctl, char *err, size_t err_bytes);
enum ctl_exit ctl_alert(const struct ctl *ctl, char *err, size_t err_bytes);
enum ctl_exit ctl_site(const struct ctl *ctl, char *err, size_t err_bytes);
enum ctl_exit ctl_reconcile(const struct ctl *ctl, char *err, size_t err_bytes);
enum ctl_exit ctl_console(const struct ctl *ctl, char *err, size_t err_bytes);
enum ctl_exit ctl_resize(const struct ctl *ctl, char *err, size_t err_bytes);
enum ctl_exit ctl_serve(const struct ctl *ctl, char *err, size_t err_bytes);

/* ---- remusctl_verify.c ---- */

enum ctl_exit ctl_verify(const struct ctl *ctl, char *err, size_t err_bytes);
/* `before`, then when the disks were verified and with what result, in text that needs no
 * escaping in HTML.  False, and nothing is written: there is nothing to verify. */
bool show_verified(FILE *f, const char *before, const json_t *status);

/* ---- remusctl_recoveries.c ---- */

enum ctl_exit ctl_recoveries(const struct ctl *ctl, char *err, size_t err_bytes);

/* ---- remusctl_reload.c ---- */

enum ctl_exit ctl_reload(const struct ctl *ctl, char *err, size_t err_bytes);
/* {key, before, after, effect} as a line. */
void show_change(FILE *f, const json_t *change);
/* The rows of a status about the configuration files. */
void show_config_rows(FILE *f, const json_t *status);

/* ---- remusctl_status.c ---- */

void show_status(FILE *f, const json_t *status);
/* Further rows, for which it waits up to a second for Pacemaker. */
void show_cluster_rows(FILE *f, const json_t *status);

/* ---- remusctl_screen.c: what may be done to `f`, and how ---- */

enum paint { PAINT_NONE = 0, PAINT_GOOD, PAINT_BUSY, PAINT_BAD, PAINT_HEAD };

/* A terminal on which something can be written over. */
bool screen_is(FILE *f);
/* A terminal's columns; 0: none, and lines are as long as they are. */
int screen_columns(FILE *f);
/* `text`, and blanks up to so many columns. */
void screen_put(FILE *f, const char *text, int columns, enum paint paint);
/* A line behind `indent` blanks, broken between words where the screen ends. */
void screen_put_long(FILE *f, const char *text, int indent);
/* Lines of "  TITLE      TEXT", broken to fit the screen or 80 columns. */
void screen_put_rows(FILE *f, char *rows);
/* "[####......]", of so many cells. */
char *screen_bar(char *buf, size_t bytes, int percent, int cells);

/* ---- remusctl_table.c ---- */

/* Machines as list's JSON has them, one a row, and below it what is wrong and what to do.
 * `before`: the same of so many seconds ago, for columns of what moves; NULL: without. */
void table_print(FILE *f, const json_t *vms, const json_t *before, double seconds);

/* ---- remusctl_progress.c ---- */

/* A line on standard error, for a terminal, which replaces the last one until progress_end(). */
void progress_line(const char *line);
void progress_of_sync(const json_t *status);
void progress_of_copy(const char *verb, const char *name, uint64_t at, uint64_t bytes);
void progress_end(void);

/* ---- remusctl_shell.c ---- */

/* remus_KEY='VALUE' lines, safe to eval; members of an inner object as
 * remus_OUTER_KEY. */
void show_shell(FILE *f, json_t *status);

/* ---- remusctl_top.c ---- */

enum ctl_exit ctl_top(const struct ctl *ctl, char *err, size_t err_bytes);

/* ---- remusctl_cluster.c, remusctl_overview.c, remusctl_adopt.c ---- */

enum ctl_exit ctl_list_cluster(const struct ctl *ctl, char *err, size_t err_bytes);
enum ctl_exit ctl_list_overview(const struct ctl *ctl, char *err, size_t err_bytes);
enum ctl_exit ctl_export(const struct ctl *ctl, char *err, size_t err_bytes);
enum ctl_exit ctl_adopt(const struct ctl *ctl, char *err, size_t err_bytes);

/* With options of their own: all words behind the command are cli.more. */
enum ctl_exit ctl_import(const struct ctl *ctl, char *err, size_t err_bytes);
enum ctl_exit ctl_qualify(const struct ctl *ctl, char *err, size_t err_bytes);
enum ctl_exit ctl_metrics(const struct ctl *ctl, char *err, size_t err_bytes);
enum ctl_exit ctl_report(const struct ctl *ctl, char *err, size_t err_bytes);

/* ---- remusctl_list.c ---- */

enum ctl_exit ctl_list(const struct ctl *ctl, char *err, size_t err_bytes);
/* An array with an object for each; NULL: there is no such folder. */
json_t *list_machines(const struct ctl *ctl, char *err, size_t err_bytes);

/* ---- remusctl_doctor.c ---- */

enum ctl_exit ctl_doctor(const struct ctl *ctl, char *err, size_t err_bytes);

/* ---- remusctl_estimate.c ---- */

enum ctl_exit ctl_estimate(const struct ctl *ctl, char *err, size_t err_bytes);

/* ---- remusctl_check.c ---- */

/* Has written everything itself when it fails without a line in `err`. */
enum ctl_exit ctl_check(const struct ctl *ctl, char *err, size_t err_bytes);

/* Seconds, or with a unit: "5", "2s", "500ms".  0 or -EINVAL. */
int ctl_parse_timeout(const char *text, uint32_t most_ms, int *out);

#endif
