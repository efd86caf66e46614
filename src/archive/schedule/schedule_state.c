/* SPDX-License-Identifier: GPL-2.0-or-later */
/* schedule_state.c - what this node knows of the archives, for those who must not touch a directory that
 * may hang: the status and the metrics.  It is in run_dir.  A copy in state_dir serves from a boot until
 * the next look. */
#include <stdlib.h>
#include <sys/stat.h>

#include "durable_file.h"
#include "read_file.h"
#include "schedule.h"
#include "util.h"

static const char *path_in(const char *dir, const struct vm_config *cfg, char path[PATH_MAX])
{
	snprintf(path, PATH_MAX, "%s/%s.archives", dir, cfg->name);
	return path;
}

/* Without a file in run_dir, the timer has not run since the configuration was written, or the host
 * booted.  Other nodes may have taken archives meanwhile, so none is overdue yet. */
void schedule_state_read(const struct vm_config *cfg, struct schedule_state *s)
{
	const time_t booted = time(NULL) - (time_t)(now_boot_ms() / 1000);
	char path[PATH_MAX];
	json_t *j = json_load_file(path_in(cfg->run_dir, cfg, path), 0, NULL);
	const bool has_looked = j != NULL;
	struct stat st;

	if (!has_looked)
		j = json_load_file(path_in(cfg->state_dir, cfg, path), 0, NULL);
	*s = (struct schedule_state){ .began = booted };
	if (stat(cfg->path, &st) == 0 && st.st_mtime > booted)
		s->began = st.st_mtime;
	if (j != NULL && strcmp(show_str(j, "dir"), cfg->archive_dir) == 0) {
		if (has_looked)
			s->began = (time_t)show_num(j, "began");
		s->newest_time = (time_t)show_num(j, "newest_time");
		s->failed = (time_t)show_num(j, "failed");
		s->is_unreachable = json_is_true(json_object_get(j, "is_unreachable"));
		snprintf(s->newest, sizeof(s->newest), "%s", show_str(j, "newest"));
		snprintf(s->why, sizeof(s->why), "%s", show_str(j, "why"));
		snprintf(s->told_day, sizeof(s->told_day), "%s", show_str(j, "told_day"));
	}
	json_decref(j);
}

static json_t *printable(const char *text)
{
	char line[1536];

	return json_string(text_clean(text, line, sizeof(line)));
}

/* Most looks find nothing new, and then write nothing. */
static int store_in(const char *dir, mode_t dir_mode, const struct vm_config *cfg, const char *text,
		    char *err, size_t err_bytes)
{
	char path[PATH_MAX], old[DURABLE_FILE_BYTES];
	int rc;

	if (read_file_start(old, sizeof(old), "%s", path_in(dir, cfg, path)) > 0 &&
	    strcmp(old, text) == 0)
		return 0;
	(void)mkdir(dir, dir_mode); /* it mostly exists */
	rc = durable_file_write(path, text, strlen(text));
	return rc < 0 ? set_err(err, err_bytes, rc, "%s: %s", path, strerror(-rc)) : 0;
}

int schedule_state_write(const struct vm_config *cfg, const struct schedule_state *s, char *err,
			 size_t err_bytes)
{
	json_t *j = json_pack("{s:s, s:I, s:s, s:I, s:I, s:o, s:s, s:b}", "dir", cfg->archive_dir,
			      "began", (json_int_t)s->began, "newest", s->newest, "newest_time",
			      (json_int_t)s->newest_time, "failed", (json_int_t)s->failed, "why",
			      printable(s->why), "told_day", s->told_day, "is_unreachable",
			      s->is_unreachable);
	char *text = json_dumps(j, 0);
	int rc;

	json_decref(j);
	if (text == NULL)
		return set_err(err, err_bytes, -EILSEQ, "%s is not UTF-8", cfg->archive_dir);
	rc = store_in(cfg->run_dir, 0755, cfg, text, err, err_bytes);
	if (rc == 0)
		rc = store_in(cfg->state_dir, 0700, cfg, text, err, err_bytes);
	free(text);
	return rc;
}

const char *schedule_text(const struct vm_config *cfg, const struct schedule_state *s, char *text,
			  size_t bytes)
{
	const struct archive_plan plan = schedule_plan_of(cfg);
	char newest[64] = "there is none yet", raw[PATH_MAX + sizeof(s->why)] = "";

	if (s->newest[0] != '\0')
		snprintf(newest, sizeof(newest), "the newest is of %s", s->newest);
	switch (schedule_health_of(&plan, s, time(NULL))) {
	case SCHEDULE_FINE:
		snprintf(raw, sizeof(raw), "daily at %02u:%02u in %s; %s", plan.minute / 60,
			 plan.minute % 60, cfg->archive_dir,
			 s->newest[0] != '\0' ? newest : "none is known here yet");
		break;
	case SCHEDULE_FAILED:
		snprintf(raw, sizeof(raw), "failed: %s; %s", s->why, newest);
		break;
	case SCHEDULE_OVERDUE:
		snprintf(raw, sizeof(raw),
			 "overdue in %s, %s: see 'systemctl status remus-archive.timer "
			 "remus-archive.service' on each node",
			 cfg->archive_dir, newest);
		break;
	}
	return text_clean(raw, text, bytes);
}

json_t *schedule_json(const char *config_dir, const char *vm)
{
	static const char *const words[] = { [SCHEDULE_FINE] = "ok",
					     [SCHEDULE_FAILED] = "failed",
					     [SCHEDULE_OVERDUE] = "overdue" };
	char path[PATH_MAX], text[1536], plan_text[ARCHIVE_PLAN_BYTES];
	struct vm_config *cfg = NULL;
	struct archive_plan plan;
	struct schedule_state s;
	json_t *j = NULL;

	snprintf(path, sizeof(path), "%s/%s.conf", config_dir, vm);
	if (vm_config_load_text(&cfg, path, text, sizeof(text)) == 0 && cfg->archive_dir != NULL) {
		enum schedule_health health;

		plan = schedule_plan_of(cfg);
		schedule_state_read(cfg, &s);
		health = schedule_health_of(&plan, &s, time(NULL));
		j = json_pack("{s:o, s:s, s:s, s:b, s:s, s:I, s:s}", "dir",
			      printable(cfg->archive_dir), "plan",
			      archive_plan_text(&plan, plan_text), "state", words[health],
			      "failing", health != SCHEDULE_FINE, "newest", s.newest, "time",
			      (json_int_t)s.newest_time, "text",
			      schedule_text(cfg, &s, text, sizeof(text)));
	}
	vm_config_free(cfg);
	return j;
}
