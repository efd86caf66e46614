/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * cluster_world.h - a cluster in virtual time around the real resource agent (agent.h) and
 * Pacemaker's real scheduler.  Everything else is a model.
 *
 *   agent_sim.c    options, counts, random numbers
 *   tasks.c        virtual time; each process is a coroutine
 *   admin.c        the administrator, the faults, and the course of a schedule
 *   oracle.c       what must hold; it sees guests and replicas, and nothing of the agent
 *   controller.c   Pacemaker's controller and fencer: membership and transitions
 *   executor.c     Pacemaker's executor: actions, monitors, time-outs and their history
 *   cib.c          the configuration, the node attributes, and the CIB as text
 *   scheduler.c    Pacemaker's scheduler, from its library
 *   plans.c        its transition graphs, behind a cache
 *   tools.c        the programs that the agent runs
 *   host.c         struct agent_ops: files, locks and processes
 *   hook.c         the hook's shell script
 *   remusd.c       remusd without disks or witnesses; its ticket moves by the real ticket_move()
 *
 * There is one CIB.  A node that is cut off from the others runs no transition of its own.
 *
 * A seed means one schedule for one version of the scheduler.  At most one argument of a call may
 * draw a random number.
 */
#ifndef CLUSTER_WORLD_H
#define CLUSTER_WORLD_H

#include <libxml/tree.h>
#include <ucontext.h>

#include "agent/agent.h"
#include "util.h"

#define NODES_MAX 4
#define VMS_MAX 2
#define FILES_MAX 96
#define ATTRIBUTES_MAX 64
#define TASKS_MAX 128
#define WORDS_MAX 64
#define PATH_BYTES 96
#define SECOND UINT64_C(1000)
#define FOREVER (UINT64_MAX / 2)
#define TICK_MS 200
#define DATE_S 1800000000 /* when a schedule begins */

#define PRINTF(at) __attribute__((format(printf, at, (at) + 1)))
#define EACH_NODE(n) for (struct node * (n) = world.node; (n) < world.node + world.nodes; (n)++)
#define EACH_VM(v) for (struct vm * (v) = world.vm; (v) < world.vm + world.vms; (v)++)
#define EACH_INSTANCE(i, v) \
	for (struct instance * (i) = (v)->on; (i) < (v)->on + world.nodes; (i)++)

enum rule { NO_RULE, NO_BLOCK, NO_REFUSAL, NO_PROOF, NO_HANDOVER, ALWAYS_PENDING, RULES };

/* Each list ends with a NULL. */
struct words {
	char *word[WORDS_MAX + 1];
	size_t count;
};

struct text {
	char *s;
	size_t length, room;
};

struct file {
	char path[PATH_BYTES];
	char *text;
	uint64_t changed_ms;
};

struct attribute {
	char name[64], value[256];
	bool is_private;
};

struct node {
	char name[2];
	bool up, isolated, cut; /* cut: only its replication link */
	bool member, clean;	/* as the cluster sees it; clean: it was fenced, or has left */
	bool standby, leaving;
	uint64_t booted_ms, missed_ms;
	unsigned int failing_tools; /* so many of the next calls fail */
	struct file file[FILES_MAX];
	size_t files;
	struct attribute attribute[ATTRIBUTES_MAX]; /* sorted */
	size_t attributes;
};

/* A guest's memory.  Each time that clients see something new, the VM's `seen` grows. */
struct copy {
	enum { NO_COPY, GUEST, REPLICA } kind;
	uint64_t seen;
};

struct daemon {
	pid_t pid; /* 0: there is none */
	struct instance *peer;
	struct copy copy;
	bool preparing, failed, took_over, moved, handed_over, protects, synced, end_wanted;
	uint64_t link; /* the connection's number; 0: down */
	uint64_t due_ms, silent_ms, hung_until_ms, off_ms, released_ms;
	uint64_t look; /* what on_change has last seen */
	pid_t on_change;
};

enum slot { LAST, LAST_FAILURE, MONITOR_PROMOTED, MONITOR_UNPROMOTED, SLOTS };
enum { OP_PENDING = -1, OP_DONE = 0, OP_TIMEOUT = 2 };

/* An lrm_rsc_op. */
struct record {
	char operation[16]; /* "": there is none */
	unsigned int interval_ms;
	int rc, expected, status;
	uint64_t call, at_ms;
};

struct instance {
	struct vm *vm;
	struct node *node;
	struct ticket ticket;
	struct daemon d;
	struct copy kept; /* counts while NAME.kept exists */
	bool kept_protects;
	struct record history[SLOTS];
	pid_t monitor[SLOTS]; /* the task that repeats it */
	const char *running;  /* the executor's action; NULL: none */
	uint64_t idle_ms;     /* for which that has waited for nothing */
	bool has_old_order;   /* the oracle's */
};

struct vm {
	char name[4];
	struct instance on[NODES_MAX];
	char cluster_ticket[64];
	bool disabled, expires; /* target-role and failure-timeout */
	uint64_t shutdown_ms;	/* that the guest needs; FOREVER: it ignores the button */
	/* The oracle's. */
	uint64_t seen, struck_ms;
	bool lives, may_end;
};

enum { LOCK_HOOK = LOCK_TAKEOVERS_SHARED + 1, LOCKS };

struct task {
	pid_t pid; /* 0: the slot is free */
	pid_t parent;
	void (*run)(struct task *t);
	struct node *node;
	struct instance *instance;
	struct words argv, env;
	bool killed;
	uint64_t wake_ms;
	uint64_t late_ms; /* a killed task runs to its end by a clock of its own, without effect */
	bool (*ready)(const void *arg);
	const void *arg;
	int *result;
	size_t synapse;
	uint64_t transition;
	struct {
		char path[PATH_BYTES];
		bool shared;
	} lock[LOCKS];
	struct text returned;
	void *stack;
	ucontext_t context;
};

struct counts {
	uint64_t schedules, events, faults, transitions, plans, calls;
	uint64_t boots, handovers, takeovers, refusals, preserved, shutdowns, fenced, timeouts;
	uint64_t unlucky; /* a fault took one copy while Pacemaker was removing the other */
};

struct world {
	uint64_t now_ms, random, serial;
	bool over, calm, quorum_lost;
	struct node node[NODES_MAX];
	struct vm vm[VMS_MAX];
	size_t nodes, vms;
	unsigned int batch_limit, node_limit, sync_ms;
	uint64_t planned_ms; /* of the transition under way */
	char violation[512];
};

/* ---- agent_sim.c ---- */

extern struct world world;
extern struct counts *counts;
extern enum rule broken;

uint64_t draw(uint64_t low, uint64_t high);
void tell(const char *fmt, ...) PRINTF(1);
void violate(const char *fmt, ...) PRINTF(1);
/* The simulation itself cannot go on. */
void die(const char *fmt, ...) PRINTF(1) __attribute__((noreturn));
void *must(void *p);
bool is(const char *a, const char *b); /* `a` may be NULL */
bool begins(const char *s, const char *prefix);
void add(struct text *t, const char *fmt, ...) PRINTF(2);
void clear(struct text *t);
void words_add(struct words *w, const char *fmt, ...) PRINTF(2);
void words_copy(struct words *to, const struct words *from);
void words_free(struct words *w);
const char *words_value(const struct words *w, const char *name); /* of NAME=VALUE, or NULL */
struct node *node_named(const char *name);
struct instance *instance_of(const char *name, const struct node *n); /* "vm0", "vm0-clone" */

/* ---- tasks.c ---- */

/* It begins once the caller waits.  `n` and `i` may be NULL. */
struct task *task_new(void (*run)(struct task *t), struct node *n, struct instance *i);
struct task *task_find(pid_t pid);	/* NULL: it has ended, or was killed */
struct task *task_next(struct task *t); /* of those that live; begins and ends with NULL */
void task_kill(pid_t pid);		/* with its children */
/* These two return false if the task was killed, and await() also after the timeout. */
bool pause_ms(struct task *t, uint64_t ms);
bool await(struct task *t, bool (*ready)(const void *arg), const void *arg, uint64_t timeout_ms);
bool has_ended(const void *pid);
void tasks_run(void); /* until world.over; then all are killed */

/* ---- admin.c ---- */

void admin_begin(uint64_t seed);

/* ---- oracle.c ---- */

void oracle_boots(struct instance *i);
void oracle_sees(struct instance *i); /* the guest's output, without a backup */
enum cause { BY_CLUSTER, BY_FAULT };
void oracle_copy_ended(struct instance *i, enum cause cause);
void oracle_pressed(struct instance *i); /* its power button */
void oracle_powered_off(struct instance *i);
void oracle_planned(void);
void oracle_tick(void);

/* ---- controller.c ---- */

void controller_begin(void);
void controller_tick(void);
void controller_abort(void);
void controller_confirm(const struct task *t, bool ok);
bool controller_is_idle(void);
bool has_quorum(void);
bool is_heard(const struct node *n);
void node_boot(struct node *n);
void node_power_off(struct node *n, enum cause cause);

/* ---- executor.c ---- */

void executor_run(struct task *t); /* argv: the action */
void executor_fail(struct instance *i);
/* `operation` NULL: all failures. */
void executor_cleanup(struct instance *i, const char *operation, unsigned int interval_ms);
void executor_refresh(struct instance *i);
void executor_forget_failures(struct instance *i, const char *operation, unsigned int interval_ms);
bool is_failure(const struct record *r);
enum role { STOPPED, UNPROMOTED, PROMOTED } recorded_role(const struct instance *i);

/* ---- cib.c ---- */

void cib_begin(void);
void cib_end(void);
xmlNode *cib_find(const char *fmt, ...) PRINTF(1); /* by XPath, in the configuration */
/* The set of name-value pairs with this ID; `value` NULL removes the pair. */
void cib_set(const char *set, const char *name, const char *value);
const char *cib_get(const char *set, const char *name);
void cib_merge(xmlNode *parent, const char *xml);
void cib_replace(xmlNode *x, const char *xml);
void cib_remove(xmlNode *x);
const char *attribute_get(const struct node *n, const char *name);
void attribute_set(struct node *n, const char *name, const char *value, bool is_private);
/* `for_plan`: without all that cannot affect the scheduler's plan. */
void cib_text(struct text *out, bool for_plan);

/* ---- scheduler.c ---- */

/* Once in each job.  The caller frees the library's path, which has its version. */
char *scheduler_load(void);
xmlDoc *scheduler_run(const struct text *cib); /* the transition graph */

/* ---- plans.c ---- */

#define SYNAPSES_MAX 256

/* Pacemaker's scheduler puts one action into each. */
struct synapse {
	const char *kind, *operation, *key, *node, *resource; /* "-": it has none */
	char *inputs;					      /* IDs, each after a space */
	char *attributes;				      /* NAME=VALUE, each after a tab */
	unsigned long id, priority;
	enum { WAITS, RUNS, CONFIRMED, FAILED } state;
};

struct plan {
	struct synapse synapse[SYNAPSES_MAX];
	size_t synapses;
	char *text;
};

struct plan *plan_new(void); /* for the CIB as it is */
void plan_free(struct plan *p);
const struct synapse *plan_next_input(const struct plan *p, char **rest); /* NULL at the end */
void plan_text(const struct plan *p, struct text *out);

/* ---- tools.c ---- */

/* The exit code; the output is in the task's `returned`. */
int tool_run(struct task *t, const char *const *argv, unsigned int timeout_s);

/* ---- host.c ---- */

const char *file_read(struct node *n, const char *path); /* NULL: it is missing */
void file_write(struct node *n, const char *path, const char *text);
void file_remove(struct node *n, const char *path);
const char *state_path(const struct instance *i, const char *ending); /* until the next call */
bool task_lock(struct task *t, int which, const char *path, unsigned int wait_s);
int call_agent(struct task *t, const char *action, const char *argument);

/* ---- hook.c ---- */

void hook_run(struct task *t);

/* ---- remusd.c ---- */

int remusd_start(struct instance *i, const char *config, struct text *out);
void remusd_end(struct instance *i, enum cause cause);
void remusd_tick(void);
bool is_hung(const struct instance *i);
bool is_protected(const struct instance *i);
bool is_kept(const struct instance *i);
enum agent_reply remusd_ask(struct task *t, struct instance *i, const json_t *request,
			    uint64_t timeout_ms, json_t **reply);

#endif
