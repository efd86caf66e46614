/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * schedule.h - an archive of a VM every night, by whichever node can take it: remus-disks(7).
 *
 * All nodes have one directory, with VM-YYYY-MM-DD for each day, and the marker .VM.schedule.  A timer has
 * each node look every ten minutes.  One that has current disks, and gets the lock on the marker, takes the
 * archive that is due.  So no node is in charge, and none is missed.
 *
 * The marker also tells a share from its empty mount point.  Its text is in the index of each archive that
 * the schedule has made, and no other is ever removed.
 *
 * An int is 0, or -errno with a line.
 */
#ifndef REMUS_SCHEDULE_H
#define REMUS_SCHEDULE_H

#include <limits.h>
#include <time.h>

#include "archive/snapshot_take.h"
#include "command/command.h"
#include "node/node_session.h"
#include "vm_config.h"

#define SCHEDULE_ID_BYTES 17
#define SCHEDULE_DAY_BYTES 11 /* YYYY-MM-DD */
#define SCHEDULE_LOOK_S 600   /* as in remus-archive.timer */

/* ---- schedule_rules.c: pure, but for the local time zone ---- */

struct schedule_slot {
	time_t due;
	char day[SCHEDULE_DAY_BYTES];
};

/* What this node has last seen and done. */
struct schedule_state {
	time_t began;			   /* the schedule, at most that long ago */
	char newest[SCHEDULE_DAY_BYTES];   /* "": there is no archive */
	time_t newest_time;		   /* of its data */
	time_t failed;			   /* the last attempt here; 0: it has not */
	char why[1024];			   /* then */
	bool is_unreachable;		   /* the directory was, then */
	char told_day[SCHEDULE_DAY_BYTES]; /* of the last alert; "": all is well again */
};

enum schedule_health { SCHEDULE_FINE, SCHEDULE_FAILED, SCHEDULE_OVERDUE };

struct archive_plan schedule_plan_of(const struct vm_config *cfg);
/* The last one that is not in the future. */
struct schedule_slot schedule_slot_at(const struct archive_plan *p, time_t now);
enum schedule_health schedule_health_of(const struct archive_plan *p,
					const struct schedule_state *s, time_t now);
/* Of a node with current disks.  `has_backup`: it runs the guest, protected. */
bool schedule_is_my_turn(const struct archive_plan *p, const struct schedule_state *s,
			 bool has_backup, time_t now);

/* Whether tonight reads the data of the archive that has `newer` ones after it. */
[[nodiscard]] bool schedule_checks_tonight(const struct archive_plan *p, size_t newer);

struct schedule_archive {
	char name[NAME_MAX + 1], id[32];
	char needs[32]; /* the id of the one before it; "": it is a full one */
	bool is_own, stays;
	time_t time;
};

/* Sets `stays`.  They are in the order of their names. */
void schedule_choose_kept(struct schedule_archive *a, size_t n, unsigned int keep);

/* ---- schedule_state.c ---- */

void schedule_state_read(const struct vm_config *cfg, struct schedule_state *s);
int schedule_state_write(const struct vm_config *cfg, const struct schedule_state *s, char *err,
			 size_t err_bytes);
/* One line for people. */
const char *schedule_text(const struct vm_config *cfg, const struct schedule_state *s, char *text,
			  size_t bytes);
/* A new object with the members in remusctl(8); NULL: the VM has no schedule. */
json_t *schedule_json(const char *config_dir, const char *vm);

/* ---- schedule_dir.c: all of it may hang, with the directory ---- */

struct schedule_dir {
	const struct vm_config *cfg;
	int marker;
	char id[SCHEDULE_ID_BYTES];
	time_t began;
	struct schedule_archive *archive; /* of the VM, whoever has made them */
	size_t n;
	/* The last directory with the name of a day whose index is missing or unreadable, and why; or "". */
	char damaged[NAME_MAX + 1], damage[1024];
};

/* For a directory to respond; less than a node has for its answer. */
constexpr unsigned int SCHEDULE_SHARE_S = 20;

/* Reads the marker, and makes it and its directory first if `creates`.  schedule_dir_close() follows in any case. */
int schedule_dir_open(struct schedule_dir *d, const struct vm_config *cfg, const char *dir,
		      bool creates, char *err, size_t err_bytes);
void schedule_dir_close(struct schedule_dir *d);
/* -EEXIST: the directory is in use by a VM of this name on other nodes.  `writes`: it is ours from now on. */
[[nodiscard]] int schedule_dir_claim(const struct vm_config *cfg, const char *dir, bool writes,
				     char *err, size_t err_bytes);
/* The archives that are there belong to no schedule from now on, and stay. */
[[nodiscard]] int schedule_dir_renew(struct schedule_dir *d, const char *dir, char *err,
				     size_t err_bytes);
/* The same in a job of its own, for the configured directory. */
[[nodiscard]] enum ctl_exit schedule_dir_retire(const struct ctl *ctl, const struct vm_config *cfg,
						char *err, size_t err_bytes);
/* -EAGAIN: another node or process has it.  It lasts until the close. */
int schedule_dir_lock(struct schedule_dir *d, char *err, size_t err_bytes);
int schedule_dir_list(struct schedule_dir *d, char *err, size_t err_bytes);
/* The newest own one up to that day, or NULL. */
const struct schedule_archive *schedule_dir_newest(const struct schedule_dir *d, const char *day);
/* These two need the lock.  What a host that has died has left half written; */
int schedule_dir_sweep(struct schedule_dir *d, char *err, size_t err_bytes);
/* and what is neither among the newest, nor needed. */
int schedule_dir_prune(struct schedule_dir *d, const char *day, unsigned int keep, char *err,
		       size_t err_bytes);

/* ---- schedule_run.c ---- */

/* As in struct snapshot_args. */
struct due_args {
	unsigned int stall_s;
	snapshot_done_fn *on_done;
};

/* One look, of the timer. */
enum ctl_exit schedule_run(const struct ctl *ctl, struct due_args args, char *err,
			   size_t err_bytes);

/* ---- schedule.c ---- */

/* `dir` must have the marker `id`. */
MESSAGE(schedule_request, (TEXT, dir, NEEDED), (TEXT, id, NEEDED));
MESSAGE(schedule_reply, (BOOL, has_timer, NEEDED));
NODE_DECLARE(schedule, schedule_request, schedule_reply);

/* That for each VM here. */
enum ctl_exit schedule_run_all(const struct ctl *ctl, struct due_args args, char *err,
			       size_t err_bytes);

/* What it leaves out stays as it is. */
struct schedule_args {
	bool off;
	const char *dir;      /* an absolute path, or NULL */
	char *const *setting; /* each as archive_plan_set() takes it */
	int settings;
};

/* On all nodes. */
enum ctl_exit schedule_change(const struct ctl *ctl, const struct schedule_args *args, char *err,
			      size_t err_bytes);

#endif
