/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * command.h - what the rooms of remusctl(8) and remus-node(8) share: whom a command is for, how it has
 * ended, and what it has to say meanwhile.
 *
 * A room neither prints nor exits.  Its functions return their results, and a result other than CTL_DONE
 * comes with a line in `err`.
 */
#ifndef REMUS_COMMAND_H
#define REMUS_COMMAND_H

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "status_view.h"

/* remusctl's exit codes are an interface: agents decide by them. */
enum ctl_exit {
	CTL_DONE = 0,
	CTL_REFUSED = 1,	 /* remusd said no, or failed */
	CTL_USAGE = 2,		 /* wrong command line or configuration */
	CTL_NO_ANSWER = 3,	 /* no remusd answers: the VM's state is unknown */
	CTL_OUTCOME_UNKNOWN = 4, /* asked, but not answered (in time) */
	CTL_CANNOT_ASK = 5,	 /* this node lacks what asking takes: memory, shared
			     * memory, descriptors; remusd may be well */
	CTL_REPAIRED = 6,	 /* verify: the disks differed, and are equal now */
};

constexpr int CTL_TIMEOUT_MS_DEFAULT = 30000;

/* A command's own arguments are in its room's header. */
struct ctl {
	const char *cmd; /* its name, for messages */
	const char *vm;	 /* NULL: none was named */
	const char *config_dir;
	int timeout_ms;
	bool timeout_given;
	bool dry_run;		/* only show and check */
	const char *without;	/* nodes that are down, separated by commas; NULL: none */
	bool only_wanted_nodes; /* see node_group_open() */
	struct remote *remote;	/* requests go to the node that runs the guest; NULL: to this one */
};

/* ---- command.c ---- */

/* Between two polls: sleeps, unless now_boot_ms() has reached `end_ms`; false then. */
bool ctl_pause(uint64_t end_ms, unsigned int ms);
/* --timeout, or else an hour: for a boot or a shutdown, which remusd or Pacemaker limits by itself. */
int ctl_long_timeout_ms(const struct ctl *ctl);

enum news {
	NEWS_WARNING,
	NEWS_STEP,   /* what happens now; a script that reads the result does not need it */
	NEWS_CHANGE, /* what was done, or would be, beside the result */
	NEWS_ASIDE,  /* a step that is no part of the output */
};

/* A program has one, as it has one log.  Each function may be called in a child process too. */
struct listener {
	void (*hear)(enum news kind, const char *line); /* it is clean, and has no line end */
	/* These may be nullptr.  Each call replaces the last, until progress_ends(). */
	void (*copies)(const char *verb, const char *name, uint64_t at, uint64_t bytes);
	void (*syncs)(const json_t *status);
	void (*progress_ends)(void);
	bool has_screen; /* a tool may draw its own progress on standard output */
};

/* Until this call, warnings go to libqb's log, and so does the rest as notices. */
void ctl_listen(const struct listener *l);
const struct listener *ctl_listener(void);

void ctl_tell(enum news kind, const char *format, ...) __attribute__((format(printf, 2, 3)));
#define ctl_warn(...) ctl_tell(NEWS_WARNING, __VA_ARGS__)
/* This process has changed something.  Each NEWS_CHANGE counts too. */
void ctl_note_change(void);
bool ctl_has_changed(void);
void ctl_tell_copy(const char *verb, const char *name, uint64_t at, uint64_t bytes);
void ctl_tell_sync(const json_t *status);
void ctl_end_progress(void);

/* ---- status_words.c: JSON of a status as text for people ---- */

/* The state, in few words: "primary, syncing 40 %". */
void show_summary(const json_t *status, char *buf, size_t bytes);
/* How much of a copy to the backup is done: 0 to 100; -1: none is under way. */
int show_percent(const json_t *status);
/* What to do in this state, when there is something: "if beta is dead: ..."; "". */
const char *show_advice(const json_t *status, char *buf, size_t bytes);
/* "12.3 ms"; "4.5 MB" */
const char *show_us(uint64_t us, char *buf, size_t bytes);
const char *show_bytes(double n, char *buf, size_t bytes);
/* Members of an object, and of an object in it; 0 or "" when not there. */
long long show_num(const json_t *j, const char *key);
const char *show_str(const json_t *j, const char *key);

/* ---- text.c ---- */

/* `text` in `buf`, cut to fit, fit for a terminal and for JSON: control characters
 * and what is no UTF-8 stand there as \xNN. */
char *text_clean(const char *text, char *buf, size_t bytes);
/* The same for every string in `j`. */
void json_clean(json_t *j);
/* Columns that it takes on a screen: a Chinese letter has two, an accent none. */
int text_columns(const char *text);

#endif
