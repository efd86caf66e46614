/* SPDX-License-Identifier: GPL-2.0-or-later */
/* state_files.c - the agent's files.  Older and newer agents read them too, under a running guest. */
#include <inttypes.h>
#include <stdlib.h>

#include "agent_priv.h"

/* Longer ago than any time that matters. */
#define NEVER (-999999)

static const char *const suffix[AGENT_FILES] = {
	[F_EFFECTIVE] = "conf",
	[F_FORMER] = "former",
	[F_UNFIT] = "unfit-nodes",
	[F_REPLACED] = "replaced",
	[F_IN_FORCE] = "parameters",
	[F_TO_RELOAD] = "reload",
	[F_NOTES] = "agent",
	[F_PEER_GONE] = "peer-gone",
	[F_KEPT] = "not-demoted",
	[F_MOVING] = "moving",
	[F_LEAVING] = "leaving",
	[F_PASSING] = "passing",
	[F_HOOK] = "hook",
	[F_QUEUE] = "queue",
	[F_WATCHER] = "watcher",
	[F_CUT] = "cut",
	[F_HELD] = "held",
	[F_TRIED] = "held.circumstances",
	[F_TOLD] = "held.told",
	[F_LINKED] = "held.linked",
	[F_PREFERRED] = "held.preferred",
	[F_USELESS] = "useless-peer",
	[F_AVOIDED] = "avoided",
	[F_FOLLOWS] = "follows-ticket",
	[F_PRESERVED] = "preserved",
	[F_DEAF] = "deaf",
	[F_UNIT] = "unit",
	[F_RESTARTING] = "restarting",
	[F_START_LOG] = "start-log",
	[F_UNFENCED] = "unfenced",
	[F_AGAIN] = "again",
};

static const char *in_state_dir(struct agent *a, const char *name, enum agent_file file)
{
	return ra_text(a, AGENT_STATE_DIR "/%s.%s", name, suffix[file]);
}

const char *ra_in_run_dir(struct agent *a, const char *end)
{
	const char *dir = ra_conf(a, "run_dir");

	return ra_text(a, "%s/%s.%s", dir[0] != '\0' ? dir : "/run/remus", a->name, end);
}

const char *ra_path(struct agent *a, enum agent_file file)
{
	switch (file) {
	case F_NEXT:
		return ra_text(a, AGENT_STATE_DIR "/%s.next/%s.conf", a->name, a->name);
	case F_FORGIVING:
		return ra_text(a, "%s.%" PRIu64, in_state_dir(a, a->name, F_PASSING),
			       a->started_ms);
	case F_TAKEOVERS:
		return AGENT_STATE_DIR "/takeovers";
	case F_IN_FORCE:
	case F_TO_RELOAD:
		return in_state_dir(a, a->resource, file);
	case F_UNFENCED:
	case F_AGAIN:
		return ra_in_run_dir(a, suffix[file]);
	default:
		return in_state_dir(a, a->name, file);
	}
}

bool ra_path_exists(struct agent *a, const char *path)
{
	return a->ops->age_s(a->ctx, path) >= 0;
}

bool ra_exists(struct agent *a, enum agent_file file)
{
	return ra_path_exists(a, ra_path(a, file));
}

const char *ra_read_path(struct agent *a, const char *path)
{
	const char *text = a->ops->read(a->ctx, path);

	return text != NULL ? pool_trim(a->pool, text) : "";
}

const char *ra_read(struct agent *a, enum agent_file file)
{
	return ra_read_path(a, ra_path(a, file));
}

static bool put(struct agent *a, const char *path, const char *text, enum agent_write how)
{
	int rc = a->ops->write(a->ctx, path, text[0] != '\0' ? ra_text(a, "%s\n", text) : "", how);

	return rc == 0 || ra_because(a, "cannot write %s: %s", path, strerror(-rc));
}

bool ra_write_path(struct agent *a, const char *path, const char *text)
{
	return put(a, path, text, WRITE_AT_ONCE);
}

bool ra_write(struct agent *a, enum agent_file file, const char *text)
{
	return ra_write_path(a, ra_path(a, file), text);
}

bool ra_append(struct agent *a, enum agent_file file, const char *line)
{
	return put(a, ra_path(a, file), line, WRITE_APPEND);
}

bool ra_rename(struct agent *a, enum agent_file from, enum agent_file to)
{
	const char *path = ra_path(a, from), *new_path = ra_path(a, to);
	int rc = a->ops->rename(a->ctx, path, new_path);

	return rc == 0 || ra_because(a, "cannot rename %s: %s", path, strerror(-rc));
}

/* The caller's a->why stays. */
static bool put_or_log(struct agent *a, enum agent_file file, const char *text,
		       enum agent_write how)
{
	const char *why = a->why;
	bool done = put(a, ra_path(a, file), text, how);

	if (!done)
		ra_log(a, LOG_WARNING, "%s", a->why);
	a->why = why;
	return done;
}

bool ra_mark(struct agent *a, enum agent_file file, const char *text)
{
	return put_or_log(a, file, text, WRITE_IN_PLACE);
}

bool ra_stamp(struct agent *a, enum agent_file file, const char *rest)
{
	return ra_mark(a, file,
		       ra_text(a, "%" PRId64 "%s%s", ra_now(a), rest[0] != '\0' ? " " : "", rest));
}

void ra_remove(struct agent *a, enum agent_file file)
{
	const char *path = ra_path(a, file);
	int rc = a->ops->remove(a->ctx, path);

	if (rc < 0)
		ra_log(a, LOG_WARNING, "cannot remove %s: %s", path, strerror(-rc));
}

/* Version 0.1.0 wrote the time of day.  False: the text begins with no number. */
static bool read_time(struct agent *a, const char *text, int64_t *when, const char **rest)
{
	char *end;
	long long number = strtoll(text, &end, 10);

	if (end == text || end - text > 12)
		return false;
	*when = end - text >= 10 ? number - a->ops->date_s(a->ctx) + ra_now(a) : number;
	*rest = end + strspn(end, BLANKS);
	return true;
}

bool ra_stamp_of(struct agent *a, enum agent_file file, int64_t *when, const char **rest)
{
	return read_time(a, ra_read(a, file), when, rest);
}

const char *ra_stamped_within(struct agent *a, enum agent_file file, int64_t seconds)
{
	const char *rest;
	int64_t when;

	return ra_stamp_of(a, file, &when, &rest) && ra_now(a) - when < seconds ? rest : NULL;
}

/* ---- the notes ---- */

static int64_t noted_time(struct agent *a, const char *notes, const char *key, int64_t otherwise)
{
	const char *rest;
	int64_t when;

	return read_time(a, definition_value(a->pool, notes, key), &when, &rest) ? when : otherwise;
}

void ra_notes_read(struct agent *a)
{
	const char *notes = ra_read(a, F_NOTES);
	const char *options = definition_find(a->pool, notes, "options");

	a->told = (struct notes){
		.state = definition_value(a->pool, notes, "state"),
		.score = definition_value(a->pool, notes, "score"),
		.ticket = definition_value(a->pool, notes, "ticket"),
		.witnesses = definition_value(a->pool, notes, "witnesses"),
		.unfit = definition_value(a->pool, notes, "unfit"),
		.unreachable = definition_value(a->pool, notes, "unreachable"),
		.disks = definition_value(a->pool, notes, "disks"),
		.verified = definition_value(a->pool, notes, "verified"),
		.options = options != NULL ? options : "?",
		.numbers = noted_time(a, notes, "numbers", NEVER),
		.assured = noted_time(a, notes, "assured", NEVER),
		.looked_at_options = noted_time(a, notes, "looked_at_options", NEVER),
		.bare_since = noted_time(a, notes, "bare_since", 0),
	};
}

/* Without them the same is told again. */
void ra_notes_write(struct agent *a)
{
	const struct notes *n = &a->told;

	put_or_log(a, F_NOTES,
		   ra_text(a,
			   "state=%s\nscore=%s\nticket=%s\nnumbers=%" PRId64 "\nbare_since=%" PRId64
			   "\nwitnesses=%s\nassured=%" PRId64 "\nunfit=%s\ndisks=%s\nverified=%s\n"
			   "unreachable=%s\nlooked_at_options=%" PRId64 "\noptions=%s",
			   n->state, n->score, n->ticket, n->numbers, n->bare_since, n->witnesses,
			   n->assured, n->unfit, n->disks, n->verified, n->unreachable,
			   n->looked_at_options, n->options),
		   WRITE_AT_ONCE);
}

void ra_notes_forget(struct agent *a)
{
	ra_remove(a, F_NOTES);
	ra_remove(a, F_UNFIT);
}
