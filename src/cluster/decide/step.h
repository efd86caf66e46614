/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * step.h - the agent's decisions.  Pure: they link no I/O, and compare no strings.
 *
 *	next_step(facts, record, progress) -> step -> agent/agent.c carries it out -> progress.last
 *
 * Reading a fact is a step, and so is waiting.
 */
#ifndef REMUS_STEP_H
#define REMUS_STEP_H

#include "discard.h"
#include "facts.h"

/* Requests to remusd that destroy no copy. */
enum request {
	DO_PROTECT,
	DO_PROTECT_ON,
	DO_ACTIVATE,
	DO_ALONE,
	DO_ACTIVATE_FENCED, /* these two tell the witnesses that the peer's node is off */
	DO_ALONE_FENCED,
	DO_DEMOTE, /* a handover, or the end of a guest that has failed */
	DO_MOVE,   /* a handover after which the peer resumes the guest */
	DO_SHUTDOWN,
	DO_KEEP,
	DO_KEEP_BY_FORCE,
};

enum destruction {
	DESTROY_BY_STOP,      /* remusd exits */
	DESTROY_BY_POWER_OFF, /* the same, after a last epoch */
	DESTROY_BY_BUTTON,    /* the guest, by force after shutdown_timeout */
	DESTROY_BY_BOOT,
	DESTROY_BY_SIGTERM,
	DESTROY_REMUSD, /* these two by SIGKILL */
	DESTROY_PROCESSES,
	DESTROY_PRESERVED,
};

/* The comments name the arguments. */
enum step_kind {
	STEP_PHASE,  /* these two never leave next_step() */
	STEP_RESULT, /* reply; text */
	/* These six leave progress.last as it is. */
	STEP_RETURN,  /* code or hook_code */
	STEP_READ,    /* source; timeout_s, of a status */
	STEP_WAIT,    /* pause_ms; then all facts are read anew */
	STEP_LOG,     /* level; text */
	STEP_EXPLAIN, /* text: the exit reason */
	STEP_UNLOCK,  /* lock */

	STEP_STORE_RECORD, /* it is stored before each step; this one fails if that has */
	STEP_LOCK,	   /* lock; timeout_s */
	STEP_REMOVE,	   /* file */

	/* agent/remusd_channel.c, agent/destruction.c */
	STEP_REQUEST, /* request; timeout_s */
	STEP_DESTROY, /* destruction; timeout_s, or the generation of a boot; permit */

	/* agent/parameters.c */
	STEP_USE_GIVEN, /* these two: parameters */
	STEP_USE_FORMER,
	STEP_FOLLOW_PARAMETERS, /* those that are in force on the peer */
	STEP_STORE_PARAMETERS,
	STEP_TELL_PARAMETERS, /* parameters */

	/* agent/configuration.c */
	STEP_SET_PARAMETER, /* parameter; in remusd and its configuration */
	STEP_CHECK_INSTALLATION,
	STEP_WRITE_CONFIG, /* nodes: the peer */
	STEP_CHECK_HOST,
	STEP_WRITE_NEXT,    /* version: whose connection it gets; nodes: the peer */
	STEP_SAVE_FORMER,   /* if FILE_NEXT is valid */
	STEP_SWITCH_CONFIG, /* file: FILE_NEXT or FILE_FORMER becomes FILE_EFFECTIVE */
	STEP_SET_PEER,	    /* nodes */
	STEP_NOTE_UNFENCED, /* text */
	STEP_NOTE_OBSTACLE, /* text */

	/* agent/hook.c */
	STEP_WRITE_HOOK,
	STEP_RENEW_HOOK, /* if an older agent has written it */
	STEP_RUN_HOOK,	 /* text: its action; pause_s: the first of `cut` */
	STEP_WATCH,
	STEP_END_WATCHER,
	STEP_RESUME, /* text: the resources; nodes: the lost ones; all_vms */

	/* agent/services.c */
	STEP_OPEN_UNIT,
	STEP_START_UNIT,
	STEP_CLOSE_UNIT,
	STEP_RUN_REMUSD, /* outside its unit */
	STEP_START_WITNESS,
	STEP_START_NODE_SERVICE,

	/* agent/pacemaker.c; each logs its failure */
	STEP_TELL, /* topic; text, which NULL or "" deletes; warning: if it is news;
		    * nodes: another one than this */
	STEP_HIDE_STATISTICS,
	STEP_REFRESH_ATTRIBUTES,
	STEP_SCORE,	    /* score; nodes: another one than this */
	STEP_BEGIN_SCORE,   /* score; in the background */
	STEP_RECORD_TICKET, /* text */
	STEP_SET_OPTION,    /* name; text, which NULL deletes */
	STEP_UNINTERLEAVE,  /* the VMs of CLUSTER_MISORDERS_VMS */
	STEP_CONSTRAIN,	    /* name: the end of its id; nodes; text: the score, which NULL deletes;
			 * resource: of another VM than this */
	STEP_END_EVICTIONS, /* VM_HAS_EVICTED */
	STEP_BLOCK,	    /* these two: name: the operation */
	STEP_UNBLOCK,
	STEP_CLEAN_UP,	     /* nodes; name: the operation, or NULL for the last failure */
	STEP_REPORT_FAILURE, /* nodes */
	STEP_REFRESH_NODE,   /* nodes: a lost one, or one without an instance */
	STEP_FENCE,	     /* nodes */

	/* agent/pacemaker.c; only these write into the status section: CLUSTER_TAKES_STATUS_EDITS */
	STEP_WRITE_STATISTICS, /* what was told from TOPIC_UNPROTECTED on, if the record says so */
	STEP_DELETE_UNIQUE_HISTORY,
};

struct turn;
typedef void phase(struct turn *t);

/* What a step or a phase does not take is zero. */
struct step {
	enum step_kind kind;

	enum agent_reply reply;
	enum ocf_exit code;
	enum hook_exit hook_code;
	enum source source;
	enum agent_lock lock;
	enum agent_file file;
	enum request request;
	enum destruction destruction;
	enum parameter parameter;
	enum config_version version;
	enum topic topic;
	unsigned int parameters; /* a bit for each */
	int level, score;
	int64_t timeout_s, pause_s, pause_ms;
	uint64_t generation;
	node_set nodes;
	bool all_vms;
	const char *name, *text, *warning, *resource;
	const char *complaint; /* logged with the cause, if the step fails */
	struct discard_permit permit;
	enum copy_kind copy; /* that the permit is for */
	bool if_backup;	     /* and it holds only while the guest stays on the peer */

	/* Only phases take these. */
	enum instance_state state;
	enum clone_option option;
	enum refusal refusal;
	struct claim ticket;
	int64_t deadline_s, refused_s, attempt, quiet_rounds;
	bool as_primary, is_boot, is_failure, is_preserved;
	bool had_link, was_silent, needs_watcher, restores_ticket;

	/* Private; see agenda.h. */
	phase *phase, *otherwise;
	bool needs_success;
	int64_t began_s, round;
};

struct outcome {
	enum agent_reply reply;
	const char *why; /* unless that is REPLY_DONE */
	bool forced;	 /* the guest did not power down by itself */
	bool older;	 /* the peer's disks lack its last writes */
};

/* What the phases of one call pass on to each other. */
struct memo {
	struct transition plan;
	int64_t timeout_s;
	bool is_promoting, stop_was_accepted;
	int64_t heard_s;
	uint64_t free_bytes;		      /* before a start that has claimed room */
	const char *refusal_of_next, *advice; /* or NULL */
};

#define REQUEST_S 30 /* the timeout of a STEP_REQUEST without its own */
#define AGENDA_MAX 256

/* It begins zeroed. */
struct progress {
	struct outcome last;
	struct memo memo;
	unsigned int items;
	struct step agenda[AGENDA_MAX]; /* the next one is last */
};

struct step next_step(const struct facts *facts, struct record *record, struct progress *progress);

#endif
