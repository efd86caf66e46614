/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * cluster_world.h - a whole cluster in virtual time.  Real are the resource agent, Pacemaker's
 * scheduler, the arbiters, the witnesses, the fencing guard's verdict, remusd's decisions about the
 * ticket and the disks, and the store's journal and dirty bitmaps.  Everything else is a model.
 *
 *   agent_sim.c    options, random numbers
 *   counts.c       the counts that a run prints
 *   tasks.c        virtual time; each process is a coroutine
 *   coroutine.c    their stacks
 *   heap.c         a faster malloc()
 *   memo.c         parsed configurations, kept for the next call of the agent
 *   events.c       remusd's event loop, clock and ticket file
 *   course.c       the cluster of a schedule, and its course
 *   admin.c        the administrator
 *   faults.c       the faults, and their repair
 *   attrition.c    faults that leave only the hosts that know least
 *   rules.c        the rules that are broken on purpose
 *   fence_race.c   a split of two nodes without witnesses
 *   stories.c      troubles with a fixed course, each for one promise of the agent
 *   host_faults.c  those of drives, QEMU and whole hosts, and one-way links
 *   snapshots.c    a host is rolled back, or installed anew
 *   renewal.c      a VM is removed, and its name is used again
 *   oracle.c       what must hold; it sees guests, replicas and disks, and nothing of the agent
 *   membership.c   power, corosync's partitions and quorum, the CIB on disk, sbd
 *   controller.c   Pacemaker's controller: transitions
 *   fencer.c       Pacemaker's fencer: delays, the guard, the power device
 *   executor.c     Pacemaker's executor: actions, monitors, time-outs and their history
 *   cib.c          the configuration, the node attributes, and the CIB as text
 *   scheduler.c    Pacemaker's scheduler, from its library
 *   plans.c        its transition graphs, behind a cache
 *   tools.c        the programs that the agent runs
 *   host.c         struct agent_ops: files, locks and processes
 *   hook.c         the hook's shell script
 *   remusd.c       remusd's guest, replica and link
 *   drives.c       a host's drives, which may be slow, full, failing or hung
 *   images.c       a VM's disk on a node, and its store
 *   resync.c       a copy of that disk to the backup
 *   commands.c     its commands and its status
 *   decisions.c    what the real files of src/vm see of that model
 *   disk_calls.c   what they see of the disks
 *   witnesses.c    the witnesses' hosts, and the network to them
 *   neighbours.h   clusters that have other work too
 *
 * Each partition has a CIB and a controller.  `here` is the partition of the task that runs.
 *
 * A seed means one schedule for one version of the scheduler.  At most one argument of a call may
 * draw a random number.
 */
#ifndef CLUSTER_WORLD_H
#define CLUSTER_WORLD_H

#include <libxml/tree.h>

#include "agent.h"
#include "arbiter.h"
#include "basics.h"
#include "boot_choice.h"
#include "guard_veto.h"
#include "lineage.h"
#include "ticket_acceptor.h"
#include "util.h"

#include "counts.h"
#include "rules.h"

#define NODES_MAX 5
#define VMS_MAX 3
#define PLAINS_MAX 6 /* resources that are no VMs */
#define FILES_MAX 128
#define ATTRIBUTES_MAX 128
#define TASKS_MAX 256
#define WORDS_MAX 64
#define PATH_BYTES 96
#define REGIONS 16 /* of a disk */
#define SECOND UINT64_C(1000)
#define FOREVER (UINT64_MAX / 2)
#define TICK_MS 200
#define WITNESS_TIMEOUT_MS 500
#define DATE_S 1800000000 /* when a schedule begins */

/* For so long the status may not show a fault: S11 in remus-safety(7). */
#define AGE_STANDBY_MS SECOND
#define AGE_NETWORK_MS SECOND
#define AGE_WITNESSES_MS (5 * SECOND)
#define AGE_PAUSE_MS (5 * SECOND)
#define AGE_TICKET_FILE_MS (11 * SECOND)
#define AGE_DISKS_MS (120 * SECOND)

#define EACH_NODE(n) for (struct node * (n) = world.node; (n) < world.node + world.nodes; (n)++)
#define EACH_VM(v) for (struct sim_vm * (v) = world.vm; (v) < world.vm + world.vms; (v)++)
#define EACH_INSTANCE(i, v) \
	for (struct instance * (i) = (v)->on; (i) < (v)->on + world.nodes; (i)++)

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

enum slot { LAST, LAST_FAILURE, MONITOR_PROMOTED, MONITOR_UNPROMOTED, SLOTS };
enum { OP_PENDING = -1, OP_DONE = 0, OP_TIMEOUT = 2 };

/* An lrm_rsc_op. */
struct record {
	char operation[16]; /* "": there is none */
	unsigned int interval_ms;
	int rc, expected, status;
	uint64_t call, at_ms;
};

enum plain_state { PLAIN_UNPROBED, PLAIN_STOPPED, PLAIN_STARTED, PLAIN_PROMOTED };

/* The CIB's section of that name. */
struct configuration {
	xmlDoc *xml;
	char ticket[VMS_MAX][64];
	uint64_t epoch;
	uint64_t version; /* another one after each change of `xml`, in all partitions */
};

/* A set of nodes has a bit for each. */
struct partition {
	unsigned int members;
	unsigned int clean; /* they were fenced, or have left */
	struct configuration configuration;
	struct record history[VMS_MAX][NODES_MAX][SLOTS]; /* of those that are no members */
	enum plain_state plain[NODES_MAX][PLAINS_MAX];	  /* likewise */

	pid_t controller;
	struct plan *plan; /* NULL: no transition is under way */
	uint64_t transition;
	bool aborted, progressed;
	bool given_up; /* on fencing: no transition follows the aborted one */
	unsigned int failed_fencings[NODES_MAX]; /* by target */
};

enum network { RING, REPLICATION, CLIENTS, NETWORKS };
enum drive { IMAGES, STATE_DIR, DRIVES };
/* From the best to the worst. */
enum drive_state { DRIVE_WELL, DRIVE_SLOW, DRIVE_FULL, DRIVE_FAILS, DRIVE_HANGS, DRIVE_STATES };

/* A node, or the third machine, which has nothing but a witness. */
struct node {
	char name[2];
	bool up;
	unsigned int side[NETWORKS];  /* hosts on one side reach each other; the clients are on 0 */
	unsigned int drops[NETWORKS]; /* the nodes whose packets do not arrive here */
	enum drive_state drive[DRIVES];
	uint64_t slow_ms;	      /* that a slow drive needs for a synced write */
	uint64_t unplugged_ms;	      /* when it last lost its replication link */
	uint64_t frozen_ms, thaws_ms; /* the former is 0 unless it is frozen */
	struct partition own, *part;  /* the latter is its DC's own; NULL: Pacemaker does not run */
	struct configuration on_disk; /* which has it late */
	bool has_seen_all, had_quorum;
	bool is_new; /* it has been reinstalled */
	bool standby, leaving;
	bool no_bmc, unfit, full; /* it cannot be fenced, run a replica, or start an instance */
	bool tools_failed;	  /* at some time */
	size_t ram_slots;	  /* ram_dir has room for so many instances; 0: for all */
	enum plain_state plain[PLAINS_MAX];
	uint64_t booted_ms, saves_ms, resets_ms;
	struct guard_veto veto[NODES_MAX];
	uint64_t faults_at_verdict; /* when a guard last let its fencing pass */
	bool won_ticket;	    /* since then, against a peer with a copy */
	unsigned int heard_fencers; /* the nodes whose orders to fence it knows of */
	uint32_t joins[NODES_MAX];  /* how often its corosync has seen each node join */
	unsigned int failing_tools; /* so many of the next calls fail */
	struct file file[FILES_MAX];
	size_t files;
	struct attribute attribute[ATTRIBUTES_MAX]; /* sorted */
	size_t attributes;
};

/* A guest's memory.  Each time that clients see something new, the VM's `seen` grows. */
struct copy {
	enum { NO_COPY, GUEST, REPLICA } kind;
	uint64_t seen, epoch;
};

struct daemon {
	pid_t pid; /* 0: there is none */
	struct instance *peer;
	struct copy copy;
	bool preparing, failed, took_over, handed_over, protects, synced, end_wanted;
	uint64_t link; /* the connection's number; 0: down */
	uint64_t due_ms, silent_ms, hung_until_ms, off_ms, released_ms;
	bool disks_refused;    /* at the last attempt, the store would not overwrite the backup's */
	uint64_t retry_ms;     /* no connection is tried before */
	uint64_t qemu_hung_ms; /* since when; 0: it does not hang */
	uint64_t synced_ms;    /* when the write that is under way ends */
	uint64_t disk_ms, state_dir_ms, backup_ms; /* for which each has been waited for */
	uint64_t look;				   /* what on_change has last seen */
	pid_t on_change;

	struct decisions *decisions;
	struct permit permit;
	bool alone, moving; /* the epoch engine's ticket: output needs the permit; it is changing */
	bool activating, attended;
	const char *resumed_by;
	uint64_t parted_ms, confirmed_ms, cut_ms;
	char unfit[96];

	bool asks; /* a command waits for the arbiter */
	enum arbiter_move asked;
	char refusal[256];
};

struct instance {
	struct sim_vm *vm;
	struct node *node;
	struct ticket ticket;
	struct images *images;
	struct daemon d;
	struct copy kept; /* counts while NAME.kept exists */
	bool kept_protects;
	struct record history[SLOTS];
	pid_t monitor[SLOTS];  /* the task that repeats it */
	const char *running;   /* the executor's action; NULL: none */
	uint64_t idle_ms;      /* for which that has waited for nothing */
	bool slow_monitor;     /* the next one times out */
	bool loss_shows;       /* the oracle's: before its boot, see could_know_of_loss() */
	uint64_t struck_ms;    /* when a fault last took its copy */
	bool has_foreign_data; /* the oracle's: its image is not this VM's, and nobody gave it up */
	bool is_ordered;       /* the oracle's: the plan that it follows shuts the VM down */
	unsigned int failed_promotions; /* in a row */
};

struct sim_vm {
	char name[4];
	struct instance on[NODES_MAX];
	bool boots_always;	/* cold_boot=always */
	bool tried_other_disks; /* in vain, as the agent has advised */
	bool disabled, expires; /* target-role and failure-timeout */
	uint64_t shutdown_ms;	/* that the guest needs; FOREVER: it ignores the button */
	/* The oracle's. */
	uint64_t seen, struck_ms, served_ms;
	uint64_t region[REGIONS]; /* the last acknowledged write to each */
	uint64_t backable_ms;	  /* for which its lone guest could have had a backup */
	uint64_t promised_ms;	  /* the primary died then, while its status said "protected" */
	bool unnoticed;		  /* that status could not show an earlier fault yet */
	bool destroyed;		  /* a fault has taken the only disks with all writes */
	bool lives, may_lose_writes, was_shut_down;
};

enum { LOCK_HOOK = AGENT_LOCKS, LOCKS };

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
	struct coroutine *coroutine;
};

struct world {
	uint64_t now_ms, seed, random, serial;
	bool over, calm, quorum_lost;
	bool gentle;  /* no fault so far is a reason for a guest to stop serving */
	bool stirred; /* an event may have woken a task */
	bool witnesses, sbd;
	const char *geo_ticket;	   /* the attributes of its state; NULL: it has none */
	bool storage_on_link;	   /* the images are reached over the replication network */
	bool constrained;	   /* the administrator has changed the configuration */
	bool meddled;		   /* a host has lost its past, or a loss was accepted */
	bool rolled_back;	   /* a host, with its witness */
	const struct node *absent; /* it has left for good */
	uint64_t grace_ms;	   /* that a guest may be silent longer, even under gentle faults */
	uint64_t noticed_ms;	   /* by then the status has to show all faults so far */
	uint64_t reforms_ms, fencing_delay_ms;
	struct node node[NODES_MAX];
	size_t hosts; /* the nodes, and the third machine */
	struct sim_vm vm[VMS_MAX];
	size_t nodes, vms;
	unsigned int batch_limit, node_limit, sync_ms;
	void (*trouble)(struct task *t);
	char violation[512];
};

/* ---- agent_sim.c ---- */

extern struct world world;
extern struct counts *counts;

extern bool verbose, has_neighbours;

uint64_t draw(uint64_t low, uint64_t high);
void tell(const char *fmt, ...) PRINTF(1);
void violate(const char *fmt, ...) PRINTF(1);
bool begins(const char *s, const char *prefix);
void add(struct text *t, const char *fmt, ...) PRINTF(2);
void clear(struct text *t);
void words_add(struct words *w, const char *fmt, ...) PRINTF(2);
void words_copy(struct words *to, const struct words *from);
void words_free(struct words *w);
const char *words_value(const struct words *w, const char *name); /* of NAME=VALUE, or NULL */
struct node *node_named(const char *name);
struct instance *instance_of(const char *name, const struct node *n); /* "vm0", "vm0-clone" */

/* ---- coroutine.c ---- */

/* It is never freed.  Once `run` has returned, the next resumption calls it anew. */
struct coroutine *coroutine_new(void (*run)(void));
void coroutine_resume(struct coroutine *c); /* until it yields or returns; not from a coroutine */
void coroutine_yield(void);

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

/* ---- events.c ---- */

/* It waits while the remusd of `i` hangs; `i` may be NULL. */
void event_in(uint64_t ms, struct instance *i, void (*run)(void *data), void *data);
bool events_run(uint64_t until_ms); /* true: it has stopped early, for world.stirred */
void events_end(void);

/* ---- course.c ---- */

bool course_begin(void); /* false: this seed is skipped, and nothing has begun */
void course_end(void);	 /* frees what the schedule has left */
void name_hosts_and_vms(void);
bool serves(const void *vm);
struct instance *guest_of(struct sim_vm *v); /* NULL: none that is current runs */
struct instance *any_instance(void);	     /* mostly a guest's or its backup's */
bool could_back_up(const struct node *n, const struct node *primary);
bool all_protected(const void *unused);

/* Longer than the agent waits before it has Pacemaker decide again. */
#define PATIENCE_MS (400 * SECOND)

static inline size_t pick(size_t below)
{
	return draw(0, below - 1);
}

#define PICK(...) \
	((const char *[]){ __VA_ARGS__ })[pick(ARRAY_LEN(((const char *[]){ __VA_ARGS__ })))]

/* ---- admin.c ---- */

void admin_changes(void);
void admin_shuts_down(struct node *n);
void admin_bans(const struct instance *i);
void admin_disables(struct sim_vm *v, bool on);
void admin_undoes(void);
void admin_cleans_up(void);
enum obeyed { NO_COMMAND, NAMED_SOURCE, MOVED_TICKET, INTERRUPTED };
enum obeyed admin_obeys_status(struct task *t, struct sim_vm *v);
void admin_attends(struct task *t); /* to each status, once all hosts are back */
void admin_seeks_disks(struct task *t, struct sim_vm *v); /* if no instance has any */
void admin_orders(struct task *t);

/* ---- faults.c ---- */

void fault_any(void);
void fault_attrition(struct task *t); /* attrition.c */
void fault_gentle(struct task *t);
void fault_two_ports(struct task *t);
void fault_blackout(struct task *t);
void faults_repair(const struct node *except);
/* `age_ms`: for so long the status need not show it. */
void fault_strike(const struct node *n, const char *what, uint64_t age_ms);
void fault_power_off(struct node *n);
struct node *fault_lose_hosts(struct task *t); /* returns the last */
void fault_cut_storage(void);

/* ---- fence_race.c ---- */

void fault_fence_race(struct task *t);

/* ---- stories.c ---- */

void story_geo_ticket(struct task *t);
void story_night(struct task *t);
void story_lost_ticket(struct task *t);
void story_maintenance(struct task *t);
void story_no_better_spare(struct task *t);
void story_promise(struct task *t);
/* The node loses its power.  Each guest there that was called protected has to serve again. */
void lose_host_on_its_word(struct task *t, struct node *n);

/* ---- renewal.c ---- */

void fault_renewal(struct task *t);
void renewal_remove_state(struct instance *i, uint64_t next_vm_id); /* as `remusctl remove` */

/* ---- host_faults.c ---- */

void snapshots_begin_taking(void); /* of each host, now and then */
void fault_of_host(void);
void fault_gentle_of_host(void);
void fault_ailment(void); /* of a drive or a QEMU */
void fault_forget(
	struct node *n); /* it is rolled back if it has a snapshot, or else installed anew */
void host_repair(struct node *n);
void hosts_tick(void);

/* ---- snapshots.c ---- */

void snapshots_begin(void);
void snapshots_end(void);
void snapshot_take(const struct node *n);
bool snapshot_exists(const struct node *n);
/* The host is off for these two. */
void snapshot_restore(struct node *n);
enum new_images { IMAGES_BLANK, IMAGES_KEPT, IMAGES_FOREIGN };
void host_reinstall(struct node *n, enum new_images images);

/* ---- oracle.c ---- */

enum cause {
	BY_CLUSTER,
	BY_FAULT,
	BY_FENCING,
	BY_LATE_FENCING,
	BY_OVERTAKEN_FENCING,
	BY_WATCHDOG,
	BY_SHUTDOWN
};

void oracle_boots(struct instance *i);
void oracle_sees(struct instance *i, struct instance *backup); /* a write is acknowledged */
void oracle_copy_ended(struct instance *i, enum cause cause);
void oracle_pressed(struct instance *i); /* its power button */
void oracle_powered_off(struct instance *i);
/* Before each.  `dying` NULL: it is of another kind. */
void oracle_fault(const struct node *dying, uint64_t age_ms);
void oracle_host_forgot(void);
bool has_all_writes(const struct instance *i);
bool any_node_has(struct sim_vm *v, bool all_writes,
		  const struct node *except); /* disks that are neither blank nor torn */
void oracle_gives_up(struct instance *i);     /* before its hung guest ends */
void oracle_promoted(struct instance *i, bool ok);
void oracle_planned(void);
void oracle_tick(void);

/* ---- membership.c ---- */

extern struct partition *here;

static inline unsigned int node_bit(const struct node *n)
{
	return 1u << (n - world.node);
}

bool sends(enum network net, const struct node *from, const struct node *to);
bool connects(enum network net, const struct node *a, const struct node *b);
struct partition *largest_partition(void); /* NULL: Pacemaker runs nowhere */
bool is_member(const struct node *n);
bool has_quorum(void);
bool is_heard(const void *node); /* its partition has all its members, so messages pass */
void node_boot(struct node *n);
void node_power_off(struct node *n, enum cause cause);
void node_is_clean(struct node *n);
void node_leaves(struct node *n); /* Pacemaker ends, then the witness, then the host */
void membership_tick(void);

/* ---- controller.c ---- */

void controller_begin(struct node *dc, uint64_t delay_ms);
void controller_end(struct partition *p);
void controller_lost(const struct node *n);
void controller_abort(void);
void controller_confirm(const struct task *t, bool ok);
bool controller_is_idle(void);

/* ---- fencer.c ---- */

#define FENCING_ATTEMPTS 10 /* stonith-max-attempts */

void fencer_run(struct task *t); /* argv: the target */

/* ---- executor.c ---- */

void executor_run(struct task *t); /* argv: the action */
void executor_fail(struct instance *i);
/* `operation` NULL: all failures. */
void executor_cleanup(struct instance *i, const char *operation, unsigned int interval_ms);
void executor_refresh(struct instance *i);
void executor_forget_failures(struct instance *i, const char *operation, unsigned int interval_ms);
bool is_failure(const struct record *r);
const struct record *history_of(const struct instance *i); /* as this partition knows it */
enum role { STOPPED, UNPROMOTED, PROMOTED } recorded_role(const struct instance *i);

/* ---- cib.c ---- */

#define DIGEST_ONCE "f2317cad3d54cec5d7d7aa7d0bf35cf8" /* Pacemaker's, of no parameters */
#define DC_UUID "00000000-0000-0000-0000-000000000000"

void cib_begin(void);
void cib_end(void);
void cib_copy(struct configuration *to, const struct configuration *from);
bool vm_is_disabled(const struct sim_vm *v);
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
/* The start tags of these elements. */
void cib_open(struct text *out);
void cib_open_node_state(struct text *out, const struct node *n);

/* ---- scheduler.c ---- */

const char *scheduler_library(void); /* its path, which has its version */
const char *scheduler_feature_set(void);
xmlDoc *scheduler_run(const struct text *cib); /* the transition graph */

/* ---- plans.c ---- */

#define SYNAPSES_MAX 512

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
struct plan *plan_for(const struct text *cib);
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
void remusd_crash(struct instance *i);
void remusd_tick(void);
bool is_hung(const struct instance *i);
bool is_protected(const struct instance *i);
bool is_kept(const struct instance *i);
size_t ram_slots_used(const struct node *n);
bool runs(const struct instance *i);
bool link_works(const struct instance *i);
const char *remusd_state(const struct instance *i);
#define LACKS_SEATS "failover: witnesses have no seat"
const char *remusd_unfit(const struct instance *i);
bool remusd_cannot_activate(const struct instance *i); /* the check `standby` */
bool remusd_may_hand_over(const struct instance *i);
void remusd_boot(struct instance *i, const struct permit *permit);
void remusd_activate(struct instance *i, const struct permit *permit, const char *resumed_by);
void remusd_alone(struct instance *i, const struct permit *permit);
void remusd_step_down(struct instance *i, const char *why);
void remusd_leave(struct instance *i); /* it tells the backup that the guest has ended */
void remusd_power_off(struct instance *i);
void remusd_give_up(struct instance *i, const char *why); /* the guest, which has failed then */

/* ---- drives.c ---- */

enum drive_state drive_of(const struct node *n, enum drive drive);
bool state_dir_responds(const void *node);
bool state_dir_works(const struct node *n);
bool drives_work(const struct node *n); /* both, if slowly */
bool drives_hang(const struct node *n); /* either */
uint64_t drives_sync_ms(const struct node *n);
void drives_tick(struct instance *i);
/* What remusd knows of them. */
bool store_waits(const struct instance *i);
bool store_hangs(const struct instance *i);
bool store_fails(const struct instance *i);

/* ---- images.c ---- */

void images_create(struct instance *i, const uint64_t region[REGIONS]); /* NULL: blank */
void images_destroy(struct instance *i);
bool images_open(struct instance *i); /* the store starts; false: not on these drives */
void images_close(struct instance *i);
const struct disk_summary *images_summary(const struct instance *i); /* NULL: no store runs */
void images_accept(struct instance *i);				     /* for a boot */
void images_name_source(struct instance *i);
bool images_journal_works(const struct instance *i);
/* As an epoch on both nodes; with `backup` NULL, straight to the disk. */
void images_write(struct instance *i, struct instance *backup, unsigned int region, uint64_t value);
void images_tend(struct instance *i); /* each second */
void images_read(const struct instance *i,
		 uint64_t region[REGIONS]);	  /* as a boot would find them */
bool images_are_usable(const struct instance *i); /* neither blank nor torn for good */
/* No store runs for these three. */
void images_lose_state(struct instance *i, enum new_images image);
struct disk_files *images_save(const struct instance *i); /* the caller frees it */
void images_restore(struct instance *i, const struct disk_files *saved);

/* ---- resync.c ---- */

enum resync { RESYNC_REFUSED, RESYNC_CONFLICT, RESYNC_NEEDLESS, RESYNC_BEGUN };

/* `through`: the guest runs alone.  `resumes`: the backup has its latest checkpoint. */
enum resync resync_begin(struct instance *primary, bool through, bool resumes);
bool resync_step(struct instance *primary);   /* false: no region is left */
void resync_finish(struct instance *primary); /* if one is under way */

/* ---- disk_calls.c ---- */

void disks_ask_peer(struct instance *i);

/* ---- commands.c ---- */

void remusd_report_change(struct instance *i);
enum agent_reply remusd_ask(struct task *t, struct instance *i, const json_t *request,
			    uint64_t timeout_ms, json_t **reply);

/* ---- decisions.c ---- */

struct vm *vm_of(const struct instance *i);
void decisions_begin(struct instance *i);
void decisions_end(struct instance *i);
void decisions_follow(struct instance *i); /* the model has changed */
void decisions_parted(struct instance *i, bool left);
void decisions_closed(struct instance *i);   /* by a primary that says why */
void decisions_restored(struct instance *i); /* a checkpoint, after a crash */
void decisions_ceased(struct instance *i);
void decisions_check(struct instance *i); /* each second */
enum boot_choice decisions_boot(const struct instance *i, bool attended);
void decisions_accept_disks(struct instance *i);
int decisions_ask(struct instance *i, const struct arbiter_request *r, arbiter_done done);
struct arbiter_request decisions_request(struct instance *i, enum arbiter_move move,
					 const json_t *args);
enum arbiter_reach decisions_reach(const struct instance *i);
uint64_t decisions_silent_ms(const struct instance *i); /* the witnesses */
uint64_t decisions_look(const struct instance *i);	/* it changes with the next one's members */
void decisions_add_status(const struct instance *i, json_t *status);

/* ---- witnesses.c ---- */

enum witness_disk_state { DISK_WELL, DISK_SLOW, DISK_BROKEN };

void witnesses_begin(void);
void witnesses_tick(void);
void witnesses_lose(unsigned int percent); /* of the requests to them from other hosts */
const struct ticket *witness_ticket_for(const struct instance *i,
					const struct node *host); /* NULL: silent */
bool witnesses_grant_alone(const struct instance *i); /* by the latest that any has stored */
void witness_start(const struct node *host);	      /* unless it runs */
void witness_kill(const struct node *host);
void witness_stop(struct task *t, const struct node *host);
void witness_set_disk(const struct node *host, enum witness_disk_state state);
bool witness_keeps_up(const struct node *host); /* its drive stores a vote in time */
void witness_has_stalled(const struct node *host, uint64_t ms);
struct ticket_acceptor *witness_files(const struct node *host); /* VMS_MAX of them */
json_t *witness_evidence_for(const struct node *asker, const struct node *host); /* or NULL */

#endif
