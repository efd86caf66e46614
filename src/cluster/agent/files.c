/* SPDX-License-Identifier: GPL-2.0-or-later */
/* files.c - the files that the agent shares with remusd, its unit and the hook. */
#include <assert.h>

#include "agent_priv.h"

static const char *const ending[AGENT_FILES] = {
	[FILE_EFFECTIVE] = "conf",    [FILE_FORMER] = "former",
	[FILE_HOOK] = "hook",	      [FILE_CUT] = "cut",
	[FILE_UNIT] = "unit",	      [FILE_RESTARTING] = "restarting",
	[FILE_UNFENCED] = "unfenced", [FILE_AGAIN] = "again",
	[FILE_KEPT] = "kept",	      [FILE_RESUMED] = "resumed",
	[FILE_INCOMING] = "incoming", [FILE_RETAINED] = "retained",
	[FILE_LOCK] = "lock",	      [FILE_QUEUE] = "queue",
	[FILE_RECORD] = "agent",
};

const char *agent_path(struct agent *a, enum agent_file file)
{
	const char *vm = a->cluster.vm, *dir = file == FILE_EFFECTIVE && a->scratch != NULL ?
						       a->scratch :
						       AGENT_STATE_DIR;

	switch (file) {
	case FILE_NEXT:
		return FORMAT(a, "%s/%s.next/%s.conf", dir, vm, vm);
	case FILE_PARAMETERS:
		return FORMAT(a, "%s/%s.parameters", dir, a->cluster.resource);
	case FILE_PEER_PASSED:
		return FORMAT(a, "%s/%s.passed", dir, NODE(a, a->facts.status.peer));
	case FILE_TAKEOVERS:
		return AGENT_STATE_DIR "/takeovers";
	case FILE_RECORDS:
		return AGENT_STATE_DIR "/records";
	case FILE_CONFIG:
		return a->value[P_CONFIG];
	case FILE_SYSTEMD:
		return "/run/systemd/system"; /* sd_booted(3) */
	default:
		if (file >= FILE_UNFENCED && file <= FILE_LOCK)
			dir = agent_config(a, CONFIG_RUNNING)->run_dir;
		return FORMAT(a, "%s/%s.%s", dir, vm, ending[file]);
	}
}

bool agent_has(struct agent *a, enum agent_file file)
{
	return a->ops->age_s(a->ctx, agent_path(a, file)) >= 0;
}

const char *agent_text(struct agent *a, enum agent_file file)
{
	const char *text = a->ops->read(a->ctx, agent_path(a, file));

	return text != NULL ? pool_trim(a->pool, text) : "";
}

static void note_change(struct agent *a, enum agent_file file)
{
	bool is_config = file <= FILE_HOOK;

	assert(file < FILE_KEPT);
	agent_forget_some(a, is_config ? SOURCE_CONFIGS : SOURCE_FILES, SOURCE_NODES);
}

struct outcome agent_write(struct agent *a, enum agent_file file, const char *text)
{
	const char *path = agent_path(a, file);
	int rc;

	note_change(a, file);
	rc = a->ops->write(a->ctx, path, FORMAT(a, "%s\n", text), WRITE_AT_ONCE);
	return rc == 0 ? DONE :
			 (struct outcome){ .reply = REPLY_CANNOT_ASK,
					   .why = FORMAT(a, "cannot write %s: %s", path,
							 strerror(-rc)) };
}

void agent_remove(struct agent *a, enum agent_file file)
{
	const char *path = agent_path(a, file);
	int rc;

	note_change(a, file);
	rc = a->ops->remove(a->ctx, path);
	if (rc < 0)
		agent_log(a, LOG_WARNING, FORMAT(a, "cannot remove %s: %s", path, strerror(-rc)));
}
