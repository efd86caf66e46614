/* SPDX-License-Identifier: GPL-2.0-or-later */
/* schedule_run.c - one look of the timer at one VM; see schedule.h. */
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "alert_raise.h"
#include "alert_send.h"
#include "archive/archive.h"
#include "archive/snapshot_source.h"
#include "schedule.h"
#include "status_replica.h"
#include "util.h"

/* In memory that the job shares. */
struct look {
	struct due_args args;
	struct vm_config *cfg;
	struct archive_plan plan;
	time_t now;
	struct schedule_slot slot;
	struct schedule_state state;
	bool has_listed;       /* the directory, and found all of the newest archive */
	char unreadable[1024]; /* why the archive before the new one is; or "" */
};

/* ---- in the job ---- */

static void note_newest(struct look *l, const struct schedule_dir *d)
{
	const struct schedule_archive *a = schedule_dir_newest(d, l->slot.day);

	snprintf(l->state.newest, sizeof(l->state.newest), "%s",
		 a != NULL ? a->name + strlen(l->cfg->name) + 1 : "");
	l->state.newest_time = a != NULL ? a->time : 0;
	l->state.began = d->began;
}

static bool is_my_turn(const struct ctl *ctl, struct look *l)
{
	json_t *status = NULL;
	char ignored[8]; /* the VM may be off, or this node a spare */
	bool is;

	if (!schedule_is_my_turn(&l->plan, &l->state, false, l->now))
		return false;
	job_waits_for(JOB_OTHER);
	if (ctl_request(ctl, json_pack("{s:s}", "cmd", "status"), &status, ignored,
			sizeof(ignored)) != CTL_DONE) {
		json_decref(status);
		status = NULL;
	}
	is = source_is_current(ctl, l->cfg, status) &&
	     schedule_is_my_turn(&l->plan, &l->state,
				 !l->cfg->shared && status_view(status).role == SEEN_PRIMARY &&
					 status_is_replicated(status),
				 l->now) &&
	     !(l->plan.quiesce && status_view(status).state == SEEN_STANDBY);
	json_decref(status);
	job_waits_for(JOB_TARGET);
	return is;
}

static bool can_continue(struct look *l, const char *previous)
{
	json_t *index = NULL;
	char why[sizeof(l->unreadable)];
	const int rc = archive_open(&index, previous, l->cfg->name, NULL, why, sizeof(why));
	const bool can = rc == 0 && show_num(index, "links") < l->plan.chain;

	if (rc < 0)
		memcpy(l->unreadable, why, sizeof(why));
	json_decref(index);
	return can;
}

/* Reads tonight's part of the archives up to `newest`. */
static bool has_sound_data(struct look *l, const struct schedule_dir *d,
			   const struct schedule_archive *newest)
{
	char path[PATH_MAX], why[sizeof(l->unreadable)];
	size_t newer = 0;

	for (size_t i = (size_t)(newest - d->archive) + 1; i-- > 0;) {
		if (!d->archive[i].is_own || !schedule_checks_tonight(&l->plan, newer++))
			continue;
		archive_path(path, l->cfg->archive_dir, d->archive[i].name);
		if (archive_check_stored(path, l->cfg->name, why, sizeof(why)) < 0) {
			memcpy(l->unreadable, why, sizeof(why));
			return false;
		}
	}
	return true;
}

/* An archive without a readable index is not listed, so the one before it passes for the newest. */
static bool has_lost_newest(const struct look *l, const struct schedule_dir *d,
			    const struct schedule_archive *newest)
{
	return d->damaged[0] != '\0' &&
	       (newest == nullptr || strcmp(d->damaged, newest->name) > 0) &&
	       strcmp(d->damaged + strlen(l->cfg->name) + 1, l->slot.day) < 0;
}

static enum ctl_exit take(const struct ctl *ctl, struct look *l, const struct schedule_dir *d,
			  char *err, size_t err_bytes)
{
	const struct schedule_archive *before = schedule_dir_newest(d, l->slot.day);
	char to[PATH_MAX], previous[PATH_MAX];
	struct snapshot_args snapshot = { .target = to,
					  .schedule = d->id,
					  .stall_s = l->args.stall_s,
					  .on_done = l->args.on_done };
	json_t *status = NULL;

	snprintf(to, sizeof(to), "%s/%s-%s", l->cfg->archive_dir, l->cfg->name, l->slot.day);
	if (has_lost_newest(l, d, before))
		snprintf(l->unreadable, sizeof(l->unreadable), "%s", d->damage);
	else if (before != NULL && has_sound_data(l, d, before) &&
		 can_continue(l, archive_path(previous, l->cfg->archive_dir, before->name)))
		snapshot.since = previous;
	if (l->plan.quiesce) /* a guest that is off has nothing to freeze */
		snapshot.quiesce = ctl_request(ctl, json_pack("{s:s}", "cmd", "status"), &status,
					       err, err_bytes) == CTL_DONE &&
				   status_view(status).runs_guest;
	json_decref(status);
	return archive_write(ctl, &snapshot, l->cfg, err, err_bytes);
}

/* An older one is checked when the next is taken. */
static int check_todays(struct look *l, const struct schedule_dir *d, char *err, size_t err_bytes)
{
	const struct schedule_archive *a = schedule_dir_newest(d, l->slot.day);
	char path[PATH_MAX];

	if (a == NULL || strcmp(l->state.newest, l->slot.day) != 0)
		return 0;
	return archive_check_present(archive_path(path, l->cfg->archive_dir, a->name), l->cfg->name,
				     err, err_bytes);
}

/* Another node may have finished between the list and the lock.  Nothing is removed before there is a
 * newer archive that can be read, nor in a night in which the one before it cannot. */
static int take_if_due(const struct ctl *ctl, struct look *l, struct schedule_dir *d, char *err,
		       size_t err_bytes)
{
	int rc = schedule_dir_lock(d, err, err_bytes);

	if (rc == 0)
		rc = schedule_dir_list(d, err, err_bytes);
	if (rc < 0)
		return rc == -EAGAIN ? 0 : rc;
	note_newest(l, d);
	if (strcmp(l->state.newest, l->slot.day) == 0)
		return 0;
	if (schedule_dir_sweep(d, err, err_bytes) < 0 ||
	    take(ctl, l, d, err, err_bytes) != CTL_DONE)
		return -EIO;
	l->state.failed = 0;
	rc = schedule_dir_list(d, err, err_bytes);
	if (rc < 0)
		return rc;
	note_newest(l, d);
	rc = check_todays(l, d, err, err_bytes);
	if (rc < 0)
		return rc;
	if (l->unreadable[0] != '\0')
		return set_err(
			err, err_bytes, -EIO,
			"today's archive begins a new chain, because an earlier one cannot be "
			"read: check the storage: %s",
			l->unreadable);
	return schedule_dir_prune(d, l->slot.day, l->plan.keep, err, err_bytes);
}

/* A failure ends with a newer archive, whoever takes it, or when the missing files are back. */
static enum ctl_exit look(const struct ctl *ctl, void *ctx, char *err, size_t err_bytes)
{
	struct look *l = ctx;
	const time_t newest_time = l->state.newest_time;
	struct schedule_dir d;
	int rc = schedule_dir_open(&d, l->cfg, l->cfg->archive_dir, false, err, err_bytes);

	if (rc == 0)
		rc = schedule_dir_claim(l->cfg, l->cfg->archive_dir, true, err, err_bytes);
	if (rc == 0)
		rc = schedule_dir_list(&d, err, err_bytes);
	if (rc == 0) {
		note_newest(l, &d);
		if (l->state.is_unreachable || l->state.newest_time != newest_time)
			l->state.failed = 0;
		rc = check_todays(l, &d, err, err_bytes);
		l->has_listed = rc == 0;
	}
	if (rc == 0 && is_my_turn(ctl, l))
		rc = take_if_due(ctl, l, &d, err, err_bytes);
	schedule_dir_close(&d);
	return rc < 0 ? CTL_REFUSED : CTL_DONE;
}

/* ---- alerts ---- */

static void send_alert(const struct ctl *ctl, const struct vm_config *cfg, enum alert what,
		       const char *state)
{
	const struct alert_place at = { ctl->config_dir, cfg->run_dir, cfg->name };
	char node[HOST_NAME_MAX + 1] = "", text[1800], why[PATH_MAX + 256];
	json_t *messages;

	(void)gethostname(node, sizeof(node) - 1); /* a long name is cut */
	snprintf(text, sizeof(text), "the archives of %s, seen from %s: %s", cfg->name, node,
		 state);
	(void)mkdir(cfg->run_dir, 0755); /* it exists unless no remusd has run since the boot */
	messages = json_pack("[o]", alert_message(what, cfg->name, node, text));
	if (messages == nullptr)
		ctl_warn("cannot make an alert: out of memory");
	else if (alert_raise(at, messages, nullptr, why, sizeof(why)) < 0)
		ctl_warn("%s", why);
	json_decref(messages);
}

/* Once a day while it lasts. */
static void tell(const struct ctl *ctl, struct look *l)
{
	const bool is_fine = schedule_health_of(&l->plan, &l->state, time(NULL)) == SCHEDULE_FINE;
	const char *day = is_fine ? "" : l->slot.day;
	char text[1536];

	if (strcmp(l->state.told_day, day) == 0)
		return;
	snprintf(l->state.told_day, sizeof(l->state.told_day), "%s", day);
	send_alert(ctl, l->cfg, is_fine ? ALERT_ARCHIVED : ALERT_UNARCHIVED,
		   schedule_text(l->cfg, &l->state, text, sizeof(text)));
}

static enum ctl_exit look_and_tell(const struct ctl *ctl, struct look *l, char *err,
				   size_t err_bytes)
{
	enum ctl_exit x;

	l->plan = schedule_plan_of(l->cfg);
	l->now = time(NULL);
	l->slot = schedule_slot_at(&l->plan, l->now);
	schedule_state_read(l->cfg, &l->state);
	x = copy_job_run(ctl, l->args.stall_s, l->cfg->archive_dir, look, l, err, err_bytes);
	if (x != CTL_DONE) {
		l->state.failed = time(NULL);
		snprintf(l->state.why, sizeof(l->state.why), "%s", err);
	}
	l->state.is_unreachable = !l->has_listed;
	tell(ctl, l);
	return schedule_state_write(l->cfg, &l->state, err, err_bytes) < 0 ? CTL_REFUSED : x;
}

enum ctl_exit schedule_run(const struct ctl *ctl, struct due_args args, char *err, size_t err_bytes)
{
	struct vm_config *cfg = NULL;
	enum ctl_exit x = CTL_DONE;
	char path[PATH_MAX];
	struct look *l;

	snprintf(path, sizeof(path), "%s/%s.conf", ctl->config_dir, ctl->vm);
	if (vm_config_load_text(&cfg, path, err, err_bytes) < 0)
		return CTL_USAGE;
	l = mmap(NULL, sizeof(*l), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (l == MAP_FAILED) {
		x = set_err(err, err_bytes, CTL_REFUSED, "out of memory");
	} else {
		l->args = args;
		l->cfg = cfg;
		if (cfg->archive_dir != NULL)
			x = look_and_tell(ctl, l, err, err_bytes);
		munmap(l, sizeof(*l));
	}
	vm_config_free(cfg);
	return x;
}
