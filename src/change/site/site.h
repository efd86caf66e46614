/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * site.h - the site: its cluster, its third machine, and the settings that all VMs have.
 *
 * A setting reaches a VM as lines of its own file, by the same steps as `remusctl witness` and `schedule`.
 * So remusd, the agent and the guard know nothing of the site, and a running guest needs no boot.
 */
#ifndef REMUS_SITE_H
#define REMUS_SITE_H

#include <sys/types.h>

#include "command/command.h"
#include "site_settings.h"

/* ---- site_follow.c ---- */

/* Gives ctl->vm, if it has a resource, what it lacks of the site's settings. */
[[nodiscard]] enum ctl_exit site_give(const struct ctl *ctl, char *err, size_t err_bytes);
/* The same with these, also for a VM that has the `former` ones.  That may be NULL. */
[[nodiscard]] enum ctl_exit site_give_these(const struct ctl *ctl, struct cib *c,
					    const struct site_settings *site,
					    const struct site_settings *former, char *err,
					    size_t err_bytes);
/* As site_settle_race(), with the cluster as it is now. */
[[nodiscard]] int site_review_race(const struct ctl *ctl, const char *leaving, char *err,
				   size_t err_bytes);
/* Each is false also if the cluster does not answer. */
bool site_has_majority(void);
bool site_has_schedule(void);
/* The VM gets no archives, whatever the site's schedule. */
[[nodiscard]] enum ctl_exit site_leave_schedule(const struct ctl *ctl, char *err, size_t err_bytes);

/* ---- site_race.c ---- */

/* Two nodes get a fencing delay while a VM other than `leaving` has no witnesses, and lose it afterwards.
 * `leaving` may be NULL.  0, or -errno with a line. */
[[nodiscard]] int site_settle_race(const struct ctl *ctl, struct cib *c,
				   const struct site_settings *site, const char *leaving, char *err,
				   size_t err_bytes);

/* ---- site_keeper.c: remus-node(8) gives the settings to the VMs that run on its node ---- */

/* Begin with zeroes. */
struct site_keeper {
	uint64_t stamp;	   /* of the files, when the last round began */
	uint64_t again_ms; /* 0: that round has succeeded */
	unsigned int failures;
};

/* Cheap.  True: site_keep() is to run, and site_keeper_ended() afterwards. */
bool site_keeper_is_due(struct site_keeper *k, const char *config_dir);
/* It blocks.  False: it has logged a failure. */
bool site_keep(const struct ctl *ctl);
void site_keeper_ended(struct site_keeper *k, bool has_succeeded);

/* ---- site_setup.c ---- */

constexpr unsigned int SITE_HOSTS_MAX = VM_NODES_MAX;

/* What it leaves out stays as it is. */
struct site_args {
	const char *node[SITE_HOSTS_MAX];   /* NAME, or NAME=ADDRESS for ssh */
	const char *witness[WITNESSES_MAX]; /* the same */
	unsigned int nodes, witnesses;
	const char *gone;	 /* a node that is lost for good; or NULL */
	bool resets_witness;	 /* it forgets another cluster */
	const char *archive_dir; /* "": no schedule; or NULL */
	const char *plan[8];	 /* each as archive_plan_set() takes it */
	unsigned int plans;
};

/* Each step compares first, so a run completes an interrupted one.  Each change is told as NEWS_CHANGE. */
[[nodiscard]] enum ctl_exit site_set_up(const struct ctl *ctl, const struct site_args *args,
					char *err, size_t err_bytes);

#endif
