/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * agent.h - ocf:remus:vm; ocf_remus_vm(7) is the contract.
 *
 *	agents/vm -> remus-agent ACTION -> agent_run() -> struct agent_ops -> the node
 *
 * agent_run() is one loop: next_step() decides (decide/step.h), and the loop reads a fact or causes
 * an effect.  It makes no system call, so a simulator can play the node and the cluster.
 *
 * What the agent must keep:
 *  - "Stopped" is said only when it is proven: nobody answers, nobody holds the lock, and the VM
 *    has no process.  A missing program, a missing file or a silent remusd prove nothing (S6).
 *  - "The peer is dead" rests on the cluster.  Pacemaker promotes after it has stopped, demoted or
 *    fenced the other copy.  It tells of that by a notification, or shows the node as fenced.
 *  - A promotion score is a wish; promote looks again, and refuses.
 *  - Only decide/destroy.c destroys a copy (S10).
 */
#ifndef REMUS_AGENT_H
#define REMUS_AGENT_H

#include <jansson.h>
#include <sys/types.h>

#include "agent_codes.h"
#include "config_lines.h"
#include "ticket.h"

#define AGENT_STATE_DIR "/run/remus" /* the agent's own; remusd's run_dir may be another */
#define AGENT_TIMED_OUT 124

enum agent_write {
	WRITE_AT_ONCE,	/* through PATH.new */
	WRITE_IN_PLACE, /* for a file that is a lock too, and to need no second block */
};

struct agent_process {
	pid_t pid;
	bool is_keeper; /* keeper.h */
	bool is_remusd;
	bool runs; /* neither stopped nor a zombie */
};

struct agent_program {
	const char *const *argv;
	unsigned int timeout_s; /* 0: none */
	bool errors;		/* the output has stderr too */
	bool daemon;		/* it leaves a child behind, which keeps the output open */
	bool all_nodes;		/* without the variables that name a node to Pacemaker's tools */
};

enum agent_spawn {
	SPAWN_DETACHED,	    /* in a session of its own; nobody waits for it */
	SPAWN_BESIDE,	    /* until join() */
	SPAWN_BESIDE_CLEAN, /* the same with an empty environment */
};

/*
 * Every member is mandatory.  Those that may take long say so; the others return at once.  A text
 * that one of them returns stays its own, and is valid until the next call of any member.
 */
struct agent_ops {
	/* ---- time ---- */
	uint64_t (*uptime_ms)(void *ctx);
	int64_t (*date_s)(void *ctx);
	void (*sleep)(void *ctx, unsigned int ms); /* long */

	/* ---- words ---- */
	void (*log)(void *ctx, int syslog_level, const char *line);
	void (*exit_reason)(void *ctx, const char *line);
	/* Memory is short.  Does not return. */
	void (*give_up)(void *ctx);

	/* ---- files ---- */
	const char *(*read)(void *ctx, const char *path); /* NULL: it cannot be read */
	/* As config_lines_read(). */
	int (*read_config)(void *ctx, struct config_lines *lines, const char *path, char *err,
			   size_t err_bytes);
	/* Creates the directories too.  0 or -errno, as the next two. */
	int (*write)(void *ctx, const char *path, const char *text, enum agent_write how);
	int (*rename)(void *ctx, const char *from, const char *to);
	int (*remove)(void *ctx, const char *path);	    /* a missing file is no error */
	int64_t (*age_s)(void *ctx, const char *path);	    /* since its last change; -1: missing */
	const char *(*find)(void *ctx, const char *glob);   /* a path in each line */
	uint64_t (*free_bytes)(void *ctx, const char *dir); /* UINT64_MAX: no limit is known */
	/* A new directory that ends with the call; NULL: there is none. */
	const char *(*scratch)(void *ctx);
	bool (*ticket)(void *ctx, const char *path, struct ticket *t); /* as ticket_load() */

	/* ---- flock(2); a lock ends with the call at the latest ---- */
	/* True if it is held afterwards, also from before.  Long. */
	bool (*lock)(void *ctx, enum agent_lock which, const char *path, unsigned int wait_s);
	void (*unlock)(void *ctx, enum agent_lock which);
	/* The file exists and is locked exclusively, or that cannot be told. */
	bool (*is_locked)(void *ctx, const char *path);

	/* ---- processes ---- */
	/* The VM's remusd and QEMU, and with `store` its nbdkit.  Returns how many it has stored,
	 * or -errno. */
	int (*processes)(void *ctx, const char *vm, bool store, struct agent_process *found,
			 size_t max);
	int (*kill)(void *ctx, pid_t pid, int signal); /* 0, also if it is gone; or -errno */
	bool (*is_installed)(void *ctx, const char *program);
	/* The exit code, as a shell has it: 126 and 127 if it cannot be run, 124 after the timeout.
	 * Long. */
	int (*run)(void *ctx, const struct agent_program *program, const char **output);
	/* Its streams are /dev/null, and it holds none of the locks.  Its id, or -errno. */
	pid_t (*spawn)(void *ctx, const char *const *argv, enum agent_spawn how);
	void (*join)(void *ctx); /* long */
	/* Is this process the script `hook`, or on its way to become that? */
	bool (*is_hook)(void *ctx, pid_t pid, const char *hook);
	void (*end_hook)(void *ctx, pid_t pid); /* with its children */

	/* ---- remusd's channel (ipc.h) ---- */
	/* REPLY_DONE with the reply, whether that is ok or not, as a new reference.  Otherwise a
	 * line in `err`.  Long. */
	enum agent_reply (*ask)(void *ctx, const char *vm, const json_t *request,
				unsigned int timeout_s, json_t **reply, char *err,
				size_t err_bytes);
};

struct agent_call {
	const char *action;   /* Pacemaker's, or the hook's */
	const char *argument; /* of the hook's action `resume`; else "" */
	char *const *env;     /* NAME=VALUE up to a NULL */
	const char *script;   /* the absolute path of agents/vm, which the hook calls */
	const char *host;     /* uname -n */
};

/* An enum ocf_exit; for `cut` and `held` an enum hook_exit. */
int agent_run(const struct agent_ops *ops, void *ctx, const struct agent_call *call);

#endif
