/* SPDX-License-Identifier: GPL-2.0-or-later */
/* files.c - the files that the agent shares with remusd, its unit and the hook. */
#include <assert.h>

#include "agent_priv.h"
#include "cluster_obstacle.h"

static const char *own_file(struct agent *a, const char *ending)
{
	return FORMAT(a, AGENT_STATE_DIR "/%s.%s", a->cluster.vm, ending);
}

static const char *remusd_file(struct agent *a, const char *ending)
{
	return FORMAT(a, "%s/%s.%s", agent_config(a, CONFIG_RUNNING)->run_dir, a->cluster.vm,
		      ending);
}

const char *agent_path(struct agent *a, enum agent_file file)
{
	const char *vm = a->cluster.vm;

	switch (file) {
	case FILE_EFFECTIVE:
		return FORMAT(a, "%s/%s.conf", a->scratch != NULL ? a->scratch : AGENT_STATE_DIR,
			      vm);
	case FILE_NEXT:
		return FORMAT(a, AGENT_STATE_DIR "/%s.next/%s.conf", vm, vm);
	case FILE_PARAMETERS:
		return FORMAT(a, AGENT_STATE_DIR "/%s.parameters", a->cluster.resource);
	case FILE_PEER_PASSED:
		return FORMAT(a, AGENT_STATE_DIR "/%s.passed", NODE(a, a->facts.status.peer));
	case FILE_FORMER:
		return own_file(a, "former");
	case FILE_HOOK:
		return own_file(a, "hook");
	case FILE_CUT:
		return own_file(a, "cut");
	case FILE_UNIT:
		return own_file(a, "unit");
	case FILE_RESTARTING:
		return own_file(a, "restarting");
	case FILE_QUEUE:
		return own_file(a, "queue");
	case FILE_RECORD:
		return own_file(a, "agent");
	case FILE_UNFENCED:
		return remusd_file(a, "unfenced");
	case FILE_OBSTACLE:
		return remusd_file(a, OBSTACLE_ENDING);
	case FILE_AGAIN:
		return remusd_file(a, "again");
	case FILE_KEPT:
		return remusd_file(a, "kept");
	case FILE_RESUMED:
		return remusd_file(a, "resumed");
	case FILE_INCOMING:
		return remusd_file(a, "incoming");
	case FILE_RETAINED:
		return remusd_file(a, "retained");
	case FILE_LOCK:
		return remusd_file(a, "lock");
	case FILE_TAKEOVERS:
		return AGENT_STATE_DIR "/takeovers";
	case FILE_RECORDS:
		return AGENT_STATE_DIR "/records";
	case FILE_ROOM:
		return AGENT_STATE_DIR "/room";
	case FILE_CONFIG:
		return a->value[P_CONFIG];
	case FILE_SYSTEMD:
		return "/run/systemd/system"; /* sd_booted(3) */
	case AGENT_FILES:
		break;
	}
	return "";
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
	/* What goes out of date with each file that the agent may change. */
	static const enum source outdates[AGENT_FILES] = {
		[FILE_EFFECTIVE] = SOURCE_CONFIGS, [FILE_NEXT] = SOURCE_CONFIGS,
		[FILE_FORMER] = SOURCE_CONFIGS,	   [FILE_PARAMETERS] = SOURCE_CONFIGS,
		[FILE_HOOK] = SOURCE_CONFIGS,	   [FILE_CUT] = SOURCE_FILES,
		[FILE_UNIT] = SOURCE_FILES,	   [FILE_RESTARTING] = SOURCE_FILES,
		[FILE_UNFENCED] = SOURCE_FILES,	   [FILE_AGAIN] = SOURCE_FILES,
		[FILE_OBSTACLE] = SOURCE_FILES,
	};

	assert(file < AGENT_FILES && outdates[file] != 0);
	agent_forget_some(a, outdates[file], SOURCE_NODES);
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
