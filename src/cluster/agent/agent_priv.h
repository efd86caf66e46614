/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * agent_priv.h - what the parts of the agent share.
 *
 *	agent/		the call, its parameters, its files, the hook and the unit
 *	facts/		what remusd, this node and the cluster say; decide_*.c judge by it
 *	actions/	Pacemaker's actions and the hook's, and what they have in common
 *
 * Times are seconds since boot: a clock that is set moves no deadline.  No text is NULL unless that
 * is said.  A function that returns false "with why" has left the cause in a->why.
 */
#ifndef REMUS_AGENT_PRIV_H
#define REMUS_AGENT_PRIV_H

#include <syslog.h>

#include "agent.h"
#include "decide_action.h"
#include "decide_leave.h"
#include "facts/definition_text.h"
#include "facts/xml_query.h"
#include "unfit_line.h"

#define PRINTF(at) __attribute__((format(printf, at, (at) + 1)))
#define WORDS(...) ((const char *const[]){ __VA_ARGS__, NULL })

#define POLL_MS 200
/* A remusd that does not even tell its status for so long hangs; one that ends its guest answers. */
#define HANGS_S 3
#define STATUS_S 5
/* How long the cluster may take to promote a guest that runs without a promotion. */
#define KEPT_S 60
/* How long an action waits until the cluster has heard of something. */
#define HEARD_S 10
/* How long a failure may take from the agent's exit to Pacemaker's list. */
#define LISTED_S 20

#define SCORE_NEVER "-INFINITY" /* the others are in decide_score.c */
#define ONE_COPY "a VM may run on only one node"

enum parameter {
	P_CONFIG,
	P_PEERS,
	P_PORT,
	P_AUTHKEY,
	P_GATE,
	P_WITNESSES,
	P_WITNESS_KEY,
	P_ALONE,
	P_INTERVAL,
	P_COMPRESSION,
	P_COLD_BOOT,
	P_RECONNECT_WAIT,
	PARAMETERS
};

/* ocf_remus_vm(7), FILES.  None of them holds any of the guest. */
enum agent_file {
	F_EFFECTIVE,  /* the definition that remusd reads */
	F_NEXT,	      /* that of the next remusd */
	F_FORMER,     /* and of the one before */
	F_UNFIT,      /* node lines under which no remusd went on */
	F_REPLACED,   /* when the peer was */
	F_IN_FORCE,   /* the parameters */
	F_TO_RELOAD,  /* they have changed while remusd could not be asked */
	F_NOTES,      /* struct notes */
	F_PEER_GONE,  /* the cluster has stopped or fenced it */
	F_KEPT,	      /* since when the guest runs without a promotion; "resumed" */
	F_MOVING,     /* when a handover began */
	F_LEAVING,    /* when which nodes' instances began to stop */
	F_PASSING,    /* failures that end with protection */
	F_FORGIVING,  /* those of them that this call cleans up */
	F_HOOK,	      /* hook.c */
	F_QUEUE,      /* LOCK_QUEUE */
	F_WATCHER,    /* the process that waits for the end of remusd */
	F_CUT,	      /* and that watches the latest cut */
	F_TAKEOVERS,  /* a lock; when which lost nodes were served */
	F_HELD,	      /* since when which action is refused */
	F_TRIED,      /* the circumstances under which Pacemaker last decided */
	F_TOLD,	      /* when the progress was last reported */
	F_LINKED,     /* when a peer was last connected */
	F_PREFERRED,  /* this drain has had its preference */
	F_USELESS,    /* since when which backup cannot do its job */
	F_AVOIDED,    /* when such a node was last banned */
	F_FOLLOWS,    /* with which peer the clone's option requires was last set */
	F_PRESERVED,  /* the role of what a stop has left, and why */
	F_DEAF,	      /* shutdown_timeout has passed in the demotion */
	F_UNIT,	      /* the unit's EnvironmentFile= */
	F_RESTARTING, /* systemctl has had remusd preserve the guest */
	F_START_LOG,  /* of earlier versions */
	F_UNFENCED,   /* in run_dir: why fencing does not suffice */
	F_AGAIN,      /* in run_dir: remusd has exited for `keep` with nothing to leave */
	AGENT_FILES
};

enum remusd_role { ROLE_NOT_KNOWN = 0, ROLE_IS_BACKUP, ROLE_IS_PRIMARY };

/* remusd's latest answer; remusctl(8) explains the members.  What an older one lacks is empty. */
struct remusd_status {
	enum remusd_role role;
	bool failed, syncing, standby, runs_alone; /* by `state` */
	bool link_up, protection_off, handed_over, wants_move, peer_resumes;
	bool ticket_leads;
	const char *unreachable, *resumed_by, *ticket_allows, *ticket_holder;
	struct ticket ticket;
	const char *state, *peer, *reason, *witnesses, *unfit, *demote_obstacle, *last_writes;
	const char *disks, *disks_boot, *disks_boot_why, *disks_conflict;
	const char *verify_state, *verify_result, *recovery;
	int64_t verify_completed_at, disks_differ_bytes, sync_done_pages, sync_total_pages;
	int64_t output_held_ms, epoch_committed, lag_ms, pause_us_p99, recoveries;
	double ratio;
};

/* What the cluster was told, and when. */
struct notes {
	const char *state, *score, *ticket, *witnesses, *unfit, *disks, *verified, *options;
	const char *unreachable;
	int64_t numbers, assured, looked_at_options;
	int64_t bare_since; /* without protection; 0: it has it */
};

struct agent {
	const struct agent_ops *ops;
	void *ctx;
	const struct agent_call *call;
	struct text_pool *pool;

	const char *action, *resource, *self, *name;
	bool probe;
	uint64_t started_ms;
	int64_t started_s, timeout_s;
	struct transition plan;

	const char *given[PARAMETERS], *value[PARAMETERS]; /* the latter are in force */
	unsigned int changed;				   /* a bit for each that differs */

	const char *definition; /* NULL until it is needed */
	xmlDoc *cib;		/* see ra_cib() */
	bool cib_asked;

	enum agent_reply asked; /* for the status */
	struct remusd_status s;
	const char *seen; /* by ra_look() */
	struct notes told;

	bool promoting;
	const char *why;
	const char *found; /* by ra_nothing_here() */
};

/* The guest is here, and has not failed. */
static inline bool runs_guest(const struct agent *a)
{
	return a->s.role == ROLE_IS_PRIMARY && !a->s.failed;
}

static inline bool ra_has_disks(const struct agent *a)
{
	return a->s.disks[0] != '\0' && !same(a->s.disks, "none");
}

/* Why the guest has no protection. */
static inline const char *ra_reason(const struct agent *a)
{
	return a->s.reason[0] != '\0' ? a->s.reason : a->s.state;
}

static inline bool steps_down(const struct agent *a, const char *node)
{
	return decide_steps_down(&a->plan, node);
}

/* A program's message, without the "PROGRAM: " before it. */
static inline const char *ra_without_name(const char *line, const char *program)
{
	size_t bytes = strlen(program);

	return decide_begins(line, program) && decide_begins(line + bytes, ": ") ?
		       line + bytes + 2 :
		       line;
}

/* ---- agent/agent.c ---- */

const char *ra_env(const struct agent *a, const char *name);
const char *ra_meta(struct agent *a, const char *name); /* OCF_RESKEY_CRM_meta_NAME */
const char *ra_text(struct agent *a, const char *format, ...) PRINTF(2);
/* With the VM's name before it. */
void ra_log(struct agent *a, int level, const char *format, ...) PRINTF(3);
/* Sets the exit reason, and returns `code`. */
int ra_fail(struct agent *a, int code, const char *format, ...) PRINTF(3);
/* The same, with the advice to clean the failure up. */
int ra_fail_until_cleanup(struct agent *a, int code, const char *why);
/* Sets a->why, and returns false. */
bool ra_because(struct agent *a, const char *format, ...) PRINTF(2);
int64_t ra_now(const struct agent *a);
void ra_sleep(struct agent *a, unsigned int ms);
/* Sleeps, unless `end` has come; then it is false. */
bool ra_wait(struct agent *a, int64_t end, unsigned int ms);
/* The date in UTC, to the minute. */
const char *ra_date(struct agent *a, int64_t date_s);
/* The exit code, and the output without the newline at its end. */
int ra_run(struct agent *a, struct agent_program program, const char **output);
/* For a program that changes something.  False with why. */
bool ra_do(struct agent *a, const char *const *argv);
/* The output of one that has succeeded; else NULL. */
const char *ra_query(struct agent *a, const char *const *argv);
bool ra_lock(struct agent *a, enum agent_lock which, unsigned int wait_s);

/* ---- agent/state_files.c ---- */

const char *ra_path(struct agent *a, enum agent_file file);
const char *ra_in_run_dir(struct agent *a, const char *suffix);
bool ra_path_exists(struct agent *a, const char *path);
bool ra_exists(struct agent *a, enum agent_file file);
/* Without the newline at its end; "" if it cannot be read. */
const char *ra_read_path(struct agent *a, const char *path);
const char *ra_read(struct agent *a, enum agent_file file);
/* These add a newline.  False with why. */
bool ra_write_path(struct agent *a, const char *path, const char *text);
bool ra_write(struct agent *a, enum agent_file file, const char *text);
bool ra_append(struct agent *a, enum agent_file file, const char *line);
bool ra_rename(struct agent *a, enum agent_file from, enum agent_file to);
/* These three log a failure: each marker can be done without. */
bool ra_mark(struct agent *a, enum agent_file file, const char *text);
bool ra_stamp(struct agent *a, enum agent_file file, const char *rest); /* the time, and `rest` */
void ra_remove(struct agent *a, enum agent_file file);
/* The time at the beginning of the file; *rest is what stands behind it.  False: it has none. */
bool ra_stamp_of(struct agent *a, enum agent_file file, int64_t *when, const char **rest);
/* That rest, if the time is not longer ago; else NULL. */
const char *ra_stamped_within(struct agent *a, enum agent_file file, int64_t seconds);
void ra_notes_read(struct agent *a);
void ra_notes_write(struct agent *a);
void ra_notes_forget(struct agent *a);

/* ---- agent/parameters.c ---- */

extern const char *const ra_parameter_name[PARAMETERS];
void ra_put_in_force(struct agent *a);
void ra_keep_in_force(struct agent *a);
void ra_tell_in_force(struct agent *a, unsigned int parameters);
bool ra_may_be(struct agent *a, enum parameter p); /* false with why */
/* These two give OCF_SUCCESS, or fail. */
int ra_check_name(struct agent *a);
int ra_check_parameters(struct agent *a);

/* ---- agent/effective.c ---- */

/* The administrator's, in plain lines; as it is, where remusctl cannot read it. */
const char *ra_definition(struct agent *a);
/* The value in the definition that is in force; "" if it has none. */
const char *ra_conf(struct agent *a, const char *key);
/* Writes the definition that remusd is to read.  False with why. */
bool ra_make_effective(struct agent *a, const char *path);
/* What remusctl reads in that file; NULL with why. */
const char *ra_checked(struct agent *a, const char *path);
bool ra_belongs_here(struct agent *a);
/* Starts this node's own witness, if a VM may need it. */
void ra_start_witness(struct agent *a);
void ra_start_node_service(struct agent *a);
/* Witnesses decide which copy may be seen. */
bool ra_judged(struct agent *a);
/* remusd's definition has more than two nodes. */
bool ra_is_of_many(struct agent *a);
const char *ra_other_nodes(struct agent *a);

/* ---- agent/hook.c ---- */

bool ra_make_hook(struct agent *a); /* false with why */
/* The same, if an older agent has written it. */
bool ra_renew_hook(struct agent *a);
/* In the background, with at most three words. */
void ra_run_hook(struct agent *a, const char *const *words);
void ra_watch_remusd(struct agent *a);
void ra_end_watcher(struct agent *a);

/* ---- agent/unit.c ---- */

bool ra_has_systemd(struct agent *a);
void ra_close_unit(struct agent *a);
/* One attempt, with F_EFFECTIVE.  False with why. */
bool ra_run_remusd(struct agent *a);
/* These two wait for its first answer.  False: they have failed the action. */
bool ra_await_remusd(struct agent *a, int64_t end);
bool ra_start_remusd(struct agent *a);

/* ---- facts/remusd_facts.c ---- */

void ra_no_status(struct agent *a);
/* False: a->asked says why not, and a->s is as it was. */
bool ra_status_within(struct agent *a, int64_t timeout_s);
bool ra_status(struct agent *a);
bool ra_answers(struct agent *a); /* within HANGS_S */
/* Asks again as long as something is here.  A shortage passes, and on a busy node an answer is
 * late; remusd may hold the last copy. */
bool ra_until_answers(struct agent *a, int64_t seconds);
bool ra_until_role(struct agent *a, enum remusd_role role, int64_t seconds);
/* One round of a wait: sleeps, and asks again.  False at `end`, and without an answer. */
bool ra_poll(struct agent *a, int64_t end);
/* Sets a->seen by a->s, and returns it. */
const char *ra_look(struct agent *a);
/* The ticket says that this node protects the peer: its epoch is current, however old. */
bool ra_is_current(const struct agent *a);
bool ra_is_alone(const struct agent *a); /* by the ticket */
const char *ra_ticket_name(struct agent *a, const struct ticket *t);
const char *ra_ticket_text(struct agent *a, const struct ticket *t); /* "GENERATION TICKET" */
/* What this node would know by its remusd.  False: that cannot be told. */
bool ra_stored_ticket(struct agent *a, struct ticket *t);
/* The other node of a stored ticket `protected`, or NULL.  A preserved copy is valid only with it. */
const char *ra_peer_by_ticket(struct agent *a);

/* The requests that destroy no copy; actions/discard_step.c has the others. */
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
/* Anything but REPLY_DONE comes with why.  A timeout of 0 is the usual one. */
enum agent_reply ra_request_within(struct agent *a, enum request request, int64_t timeout_s);
bool ra_request(struct agent *a, enum request request);
enum agent_reply ra_set(struct agent *a, const char *key, const char *value);
/* Takes `request`.  *reply is NULL or a new reference. */
enum agent_reply ra_send(struct agent *a, json_t *request, int64_t timeout_s, json_t **reply);

/* ---- facts/node_facts.c ---- */

#define PROCESSES_MAX 64
int ra_processes(struct agent *a, struct agent_process found[PROCESSES_MAX]);
bool ra_has_remusd(struct agent *a);
/* It is proven.  Otherwise a->found says what is here. */
bool ra_nothing_here(struct agent *a);
bool ra_until_nothing(struct agent *a, int64_t seconds);
/* In place of an answer: OCF_NOT_RUNNING if that is proven; else it fails. */
int ra_no_answer(struct agent *a);
/* After a failed status: remusd runs, but this node lacks what asking takes. */
bool ra_cannot_ask(struct agent *a);
/* By the notes.  What the other node has whole is not worth a wait for a remusd that hangs. */
bool ra_may_be_last_copy(struct agent *a);
/* `remusctl keep` has left a guest, or an epoch, for the next remusd. */
bool ra_is_left_here(struct agent *a);
/* After a status: the guest is between two remusd. */
bool ra_is_guest_preserved(struct agent *a);
/* The guest runs without a promotion, and monitor does not contradict Pacemaker. */
bool ra_is_kept(struct agent *a);
/* It has resumed ahead of that.  It gets no backup until then, which Pacemaker might promote without
 * demoting this node. */
bool ra_awaits_promotion(struct agent *a);

/* ---- facts/cluster_facts.c ---- */

#define PRIMITIVE "/cib/configuration/resources//primitive[@id=$resource]"
#define CLONE \
	"/cib/configuration/resources/*[self::clone or self::master][.//primitive[@id=$resource]]"
#define HISTORY "/lrm/lrm_resources/lrm_resource[@id=$resource]/lrm_rsc_op"

/* One query serves until the agent waits or changes something.  NULL: it has failed. */
xmlDoc *ra_cib(struct agent *a);
void ra_cib_outdated(struct agent *a);
/* `node` and `word` may be NULL (xml_query.h).  Without a CIB: NULL, unknown and "". */
xmlNode *ra_cib_first(struct agent *a, const char *path, const char *node, const char *word);
enum maybe ra_cib_has(struct agent *a, const char *path, const char *node, const char *word);
const char *ra_cib_texts(struct agent *a, const char *path, const char *node, const char *word);
/* The same of `crm_mon`. */
enum maybe ra_is_shown(struct agent *a, const char *path, const char *node, const char *word);
/* NULL: crm_mon has failed. */
const char *ra_shown_texts(struct agent *a, const char *path, const char *node, const char *word);

const char *ra_attribute_name(struct agent *a, const char *topic); /* remus-NAME-TOPIC */
/* Lines "NODE VALUE" of all nodes that have the attribute. */
const char *ra_attribute_everywhere(struct agent *a, const char *name);
const char *ra_reports(struct agent *a, const char *topic);
const char *ra_nodes_with_state(struct agent *a);
bool ra_has_primary(struct agent *a); /* some node reports a guest */
bool ra_says(struct agent *a, const char *node, const char *topic, const char *begin);
/* The newest ticket that any primary had.  False: it cannot be told. */
bool ra_cluster_ticket(struct agent *a, struct ticket *t);
enum maybe ra_can_fence(struct agent *a);
#define POWER_DEVICE_S 10 /* to act, once the fencing guard has let it */
bool ra_has_quorum(struct agent *a);
/* True with why: what this node has just written to the CIB may be lost. */
bool ra_is_outvoted(struct agent *a);
bool ra_is_member(struct agent *a, const char *node);
/* The cluster has made sure that nothing of the VM is left there.  To be asked only where Pacemaker
 * takes that instance for stopped. */
bool ra_is_gone_for_sure(struct agent *a, const char *node);
bool ra_is_offline_and_clean(struct agent *a, const char *node);
bool ra_is_fenced(struct agent *a, const char *node);

/* An order to fence the node has no result yet.  Another partition's order shows from the second call on. */
bool ra_has_pending_fencing(struct agent *a, const char *node);
/* By the latest entry in Pacemaker's history. */
bool ra_has_stopped(struct agent *a, const char *node);
enum maybe ra_is_stopping(struct agent *a, const char *node);
/* Its latest action is a probe that has found it promoted, or that has no result yet; or it has none. */
enum maybe ra_may_be_found_promoted(struct agent *a, const char *node);
/* The history has a failure of the action; `node` "": anywhere. */
enum maybe ra_is_listed(struct agent *a, const char *action, const char *node);
/* This node has a fail count for the action, but no failure of it in the history. */
bool ra_is_counted_unlisted(struct agent *a, const char *action);
bool ra_believed_promoted(struct agent *a, const char *node);
/* The nodes whose Pacemaker is shutting down. */
const char *ra_leaving(struct agent *a);
bool ra_is_unmanaged(struct agent *a);
/* `order` of struct leave_facts. */
const char *ra_order(struct agent *a);
bool ra_is_ordered_to_stop(struct agent *a);

/* ---- facts/questions.c: gathers what the pure decisions ask for ---- */

struct node_facts ra_node_facts(struct agent *a);
struct answer ra_decide_here(struct agent *a, const struct question *q, struct node_facts *f);
/* The score of a node in this state and with this ticket, whatever else is the case. */
const char *ra_score_of(struct agent *a, const char *seen, struct ticket ticket);
struct leave_facts ra_no_copy(struct agent *a);
struct leave_facts ra_copy_by_status(struct agent *a);
struct leave_facts ra_copy_by_ticket(struct agent *a);
struct answer ra_decide_copy(struct agent *a, const struct question *q, struct leave_facts *f);
enum handover { HANDOVER_NOT_TRIED, HANDOVER_DONE, HANDOVER_FAILED, HANDOVER_UNFIT };
/* After a status. */
struct answer ra_decide_leave(struct agent *a, enum handover tried);
bool ra_peer_is_unfit(struct agent *a);
bool ra_peer_could_resume(struct agent *a);
/* This node's stored ticket is older than the cluster's. */
bool ra_is_behind_cluster(struct agent *a);
/* The guest here may record its ticket, and so go on alone.  False with why: by the cluster's ticket
 * its backup has taken over, or that cannot be ruled out. */
bool ra_still_leads(struct agent *a);
/* Who has an instance, or gets one, by what Pacemaker tells with the action. */
const char *ra_told_instances(struct agent *a);

/* ---- actions/publish.c ---- */

/* Tells the cluster what the status has shown, as far as it is news. */
void ra_publish(struct agent *a);
/* By an attribute that comes and goes. */
void ra_request_transition(struct agent *a);
/* remusd is gone, and not by a stop. */
void ra_publish_gone(struct agent *a, bool as_failure);
/* For a remusd that does not answer. */
void ra_publish_silent(struct agent *a);
/* These three log a failure. */
bool ra_tell(struct agent *a, const char *topic, const char *value, int delay_s);
bool ra_untell(struct agent *a, const char *topics);
/* What somebody should see to: in the log, and in crm_mon until it is empty. */
bool ra_advise(struct agent *a, const char *topic, const char *text);
void ra_tell_privately(struct agent *a, const char *topic, const char *value); /* NULL deletes */
void ra_untell_guest(struct agent *a);
/* In the cluster's configuration.  False with why. */
bool ra_remember_ticket(struct agent *a, const char *ticket);
bool ra_remember_alone(struct agent *a, uint64_t generation);
void ra_tell_own_ticket(struct agent *a, const struct ticket *t);

/* ---- actions/score.c ---- */

/* Without a note, for a node without an instance.  NULL takes the score away. */
bool ra_change_score(struct agent *a, const char *score);
/* In the background, until ops->join(). */
void ra_begin_score(struct agent *a, const char *score);
void ra_set_score(struct agent *a, const char *score);
void ra_rate(struct agent *a);
void ra_remind(struct agent *a);
void ra_remind_if_lost(struct agent *a);
void ra_await_score(struct agent *a);
void ra_reconsider_promotion(struct agent *a);
void ra_assure_score(struct agent *a);
/* Of a node without an instance.  True: it has asked for one. */
bool ra_offer(struct agent *a);
void ra_score_spare_nodes(struct agent *a, const char *option);

/* ---- actions/clone_options.c ---- */

void ra_attend_options(struct agent *a);
void ra_limit_instances(struct agent *a);
const char *ra_clone_id(struct agent *a);
bool ra_may_be_second(struct agent *a);
void ra_forbid_second(struct agent *a);
bool ra_is_of_new_name(struct agent *a);
void ra_forget_new_names(struct agent *a);
/* A demotion or stop comes of a wrong option: why; else NULL. */
const char *ra_misled(struct agent *a);

/* ---- actions/on_fail.c ---- */

bool ra_block_on_failure(struct agent *a); /* false with why */
void ra_unblock(struct agent *a);

/* ---- actions/shared_disks.c ---- */

/* NULL: each of the VM's nodes can be fenced, and then writes to no disk. */
const char *ra_fencing_objection(struct agent *a);
void ra_attend_fencing(struct agent *a);
bool ra_awaits_fencing(struct agent *a);
/* Before a takeover or boot: why the peer may still write to the disks; else NULL. */
const char *ra_may_be_unfenced(struct agent *a);

/* ---- actions/alone.c ---- */

/* The guest is to stay without a backup. */
bool ra_stays_unprotected(struct agent *a);
void ra_seek_protection(struct agent *a);
/* What a running guest may be waiting for. */
void ra_attend_primary(struct agent *a);
void ra_look_for_peer(struct agent *a);
void ra_peer_is_gone(struct agent *a);

/* ---- actions/peer.c ---- */

/* One of `nodes`. */
const char *ra_choose_peer(struct agent *a, const char *nodes);
/* True: that was tried, and what was asked before is out of date. */
bool ra_replace_peer(struct agent *a);
/* By the status, another node has the ticket; it has left this partition, and is not fenced. */
bool ra_is_holder_cut_off(struct agent *a);
/* With the new values of the parameters.  False with why. */
bool ra_renew_connection(struct agent *a);
/* True: `remusctl keep` has ended remusd, and another one runs. */
bool ra_resume_kept(struct agent *a);
bool ra_finish_restart(struct agent *a); /* true: it has started a remusd */

/* ---- actions/preserve.c ---- */

/* These two are false with why. */
bool ra_leave_here(struct agent *a, enum remusd_role *was);
bool ra_preserve(struct agent *a, const char *cause);
bool ra_tell_preserved(struct agent *a);   /* false: nothing is preserved */
bool ra_attend_preserved(struct agent *a); /* true: it is still there */
void ra_judge_preserved(struct agent *a);
void ra_forget_preserved(struct agent *a);
/* After a status.  False: remusd has still not restored what was preserved. */
bool ra_await_restored(struct agent *a);

/* ---- actions/discard_step.c ---- */

enum discard_step {
	STEP_STOP,	/* remusd, with what it has */
	STEP_OFF,	/* the same, with a last epoch */
	STEP_END,	/* the guest, after a press of its button */
	STEP_BOOT,	/* over what is here */
	STEP_TERMINATE, /* by a signal */
	STEP_KILL,
	STEP_PRESERVED,
};

struct discarded {
	enum agent_reply reply; /* anything but REPLY_DONE comes with why */
	bool forced;		/* the guest did not power down by itself */
	bool older;		/* the peer's disks lack its last writes */
};

/* `number` is the timeout in seconds; for a boot, the generation to exceed. */
struct discarded ra_discard(struct agent *a, enum discard_step step, int64_t number);

/* ---- actions/shutdown.c ---- */

bool ra_shut_down(struct agent *a, int64_t end);     /* true: the guest is off */
bool ra_press_and_end(struct agent *a, int64_t end); /* false with why */
void ra_shut_down_for_good(struct agent *a);
void ra_record_last_writes(struct agent *a);
/* When a stop must begin to end what is left. */
int64_t ra_stop_deadline(const struct agent *a);

/* ---- actions/hold.c ---- */

/* True: the caller must fail with ra_refusal().  False with why: Pacemaker would not respect it. */
bool ra_hold(struct agent *a);
int ra_refusal(struct agent *a);
bool ra_was_held(struct agent *a); /* since the last ra_end_hold() */
/* For each action that shows the instance to be managed again. */
void ra_end_hold(struct agent *a);
/* Only what the cluster has of it. */
void ra_lift_hold(struct agent *a);
void ra_drop_preference(struct agent *a);
void ra_tell_wait(struct agent *a);

/* ---- actions/follow.c ---- */

/* Of each instance that runs. */
void ra_follow_ticket(struct agent *a);
bool ra_has_set_requires(struct agent *a);
bool ra_end_following(struct agent *a); /* true: the option is gone */

/* ---- actions/spare.c ---- */

/* Of a recurring monitor. */
void ra_attend_spares(struct agent *a);
void ra_drop_bans(struct agent *a);
bool ra_has_spare(struct agent *a); /* a node on which Pacemaker could start an instance */

/* ---- actions/failures.c ---- */

/* Removes what a new DC has listed again. */
void ra_forgive_again(struct agent *a);
/* Of this node's recurring monitors.  False: one may still be listed. */
bool ra_forgive_monitors(struct agent *a);

void ra_tell_failure(struct agent *a, const char *node);
/* Notes a failure that ends when the VM is protected. */
void ra_passes(struct agent *a, const char *node, const char *operation, const char *ms);
void ra_forgive_later(struct agent *a);
/* Pacemaker manages this node's blocked instance again, in that role. */
bool ra_withdraw_refusal(struct agent *a, const char *action, bool promoted);
/* The node's controller may still remember a withdrawn refusal; `node` "": any node's. */
bool ra_is_withdrawing(struct agent *a, const char *node);
/* Only for an instance that is stopped.  `ms` is the operation's interval, "0" if it does not recur. */
bool ra_cleanup(struct agent *a, const char *node, const char *operation, const char *ms);

/* ---- parts of actions that others use ---- */

void ra_apply_changes(struct agent *a);
bool ra_activate(struct agent *a); /* false: it has failed the action */
void ra_announce_promotion(struct agent *a);
enum handover ra_hand_over(struct agent *a); /* a failure comes with why */
void ra_hand_over_kept(struct agent *a);
bool ra_is_unaskable(struct agent *a);
/* As if the host had died.  False with why. */
bool ra_kill_guest(struct agent *a);
/* REPLY_DONE: nothing is left.  REPLY_NO_PERMIT with why.  Else it has failed the action. */
enum agent_reply ra_end_machine(struct agent *a, int64_t heard);
void ra_forget_instance(struct agent *a, bool preserved);
const char *ra_notification(struct agent *a); /* such as "pre-start" */
void ra_take_over_first(struct agent *a);
void ra_attend_resumed(struct agent *a);
/* After a status: a guest that has come here without an action now waits for its promotion. */
void ra_notice_resumed(struct agent *a);
/* Pacemaker plans to promote the peer, and no other resource comes first. */
bool ra_peer_is_due(struct agent *a);
void ra_await_other_takeovers(struct agent *a);

/* ---- the actions ---- */

int ra_on_start(struct agent *a);
int ra_on_validate(struct agent *a);
int ra_on_stop(struct agent *a);
int ra_on_monitor(struct agent *a);
int ra_on_promote(struct agent *a);
int ra_on_demote(struct agent *a);
int ra_on_notify(struct agent *a);
int ra_on_reload(struct agent *a);
/* The hook's. */
int ra_on_changed(struct agent *a);
int ra_on_died(struct agent *a);
int ra_on_taken(struct agent *a);
int ra_on_cut(struct agent *a);
int ra_on_forgive(struct agent *a);
int ra_on_resume(struct agent *a);
int ra_on_held(struct agent *a);

#endif
