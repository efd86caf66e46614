/* SPDX-License-Identifier: GPL-2.0-or-later */
/* facts.h - all that the agent's decisions may know.  A text is only for messages and attributes. */
#ifndef REMUS_FACTS_H
#define REMUS_FACTS_H

#include "agent_codes.h"
#include "state_record.h"
#include "unfit_kind.h"

/* ---- the call ---- */

enum action {
	ACTION_NONE,
	ACTION_START,
	ACTION_STOP,
	ACTION_PROMOTE,
	ACTION_DEMOTE,
	ACTION_MONITOR,
	ACTION_NOTIFY,
	ACTION_RELOAD,
	ACTION_VALIDATE,
	/* The hook's; see agent/hook.c. */
	ACTION_DIED,
	ACTION_CUT,
	ACTION_HELD,
	ACTION_CHANGED,
	ACTION_TAKEN,
	ACTION_RESUME,
	ACTION_FORGIVE,
	ACTION_LOOK,
};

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
	P_ATTRIBUTES,
	PARAMETERS
};

enum cold_boot { COLD_BOOT_WHEN_NO_STATE, COLD_BOOT_NEVER, COLD_BOOT_ALWAYS };

struct parameters {
	struct {
		const char *name, *given, *former;
		const char *error; /* in the given value; or NULL */
	} of[PARAMETERS];
	unsigned int pending; /* a bit for each whose former value is still in force */

	/* Of the values in force. */
	const char *config_error, *any_error; /* or NULL */
	enum cold_boot cold_boot;
	bool runs_alone, shows_statistics;
	int64_t reconnect_wait_s;
};

/* The nodes of Pacemaker's transition, as its notifications name them. */
struct transition {
	node_set active, promoted, starts, stops, promotes, demotes;
};

struct call {
	enum action action, notified;
	bool is_probe, is_post;
	bool by_pacemaker; /* else an administrator has typed it */
	/* What the action's own options say of the clone. */
	bool is_promotable, allows_two_guests, has_two_instances, is_unique;
	const char *action_name, *vm, *resource;
	const char *cleanup_advice; /* for a failed start; "" while `adopt` has made no resource */
	node_set self, lost;	    /* the latter for ACTION_RESUME */
	struct transition plan;
	int64_t started_s, timeout_s, interval_ms;
	struct parameters parameters;
};

/* ---- remusd ---- */

enum reach { REACH_NOT_TOLD, WITNESSES_REACHED, WITNESSES_LOST };
enum allowance { ALLOWS, ALLOWS_NOT, ALLOWS_IF_FENCED, ALLOWS_UNKNOWN };
enum disks_boot { BOOTS, BOOTS_NOT, BOOTS_LATER, BOOTS_IF_ALONE, BOOTS_ONLY_HERE };
enum writes_place { WRITES_SETTLED, WRITES_ONLY_HERE, WRITES_HELD };
enum storage_wait { STORAGE_NOT_AWAITED, STORAGE_PENDING, STORAGE_LACKING };
enum resumer { NOT_RESUMED, RESUMED_BY_MOVE, RESUMED_BY_WITNESSES };

/* The latest answer; remus-status(7) explains the members.  What an older remusd lacks is zero. */
struct remusd_status {
	enum instance_state state;
	bool is_primary, is_backup, syncing, runs_alone;
	bool link_up, protection_off, handed_over, wants_move, peer_resumes, ticket_leads;
	bool guest_starts;
	bool sorts_before_peer, has_disks, disks_are_new, disks_fail, recovers, verified_equal;
	node_set peer, ticket_holder, unfit_node;
	struct claim ticket;
	enum unfit_kind unfit_kind;
	enum reach witnesses;
	enum allowance ticket_allows;
	enum disks_boot disks_boot;
	enum writes_place last_writes;
	enum resumer resumed_by;
	enum storage_wait storage_proof;
	const char *own_unfit_kind, *unfit, *unreachable, *disks_boot_why;
	const char *reason, *demote_obstacle, *disks_conflict, *verified; /* or NULL */
	int64_t disks_differ_bytes, sync_done_pages, sync_total_pages, output_held_ms;
	int64_t epoch_committed, lag_ms, pause_us_p99, recoveries;
	double ratio;
};

/* ---- this node ---- */

/* FILES in ocf_remus_vm(7). */
enum agent_file {
	FILE_EFFECTIVE, /* the configuration that remusd reads */
	FILE_NEXT,	/* that of the next remusd */
	FILE_FORMER,	/* and of the one before */
	FILE_PARAMETERS,
	FILE_HOOK,
	FILE_CUT,
	FILE_UNIT,
	FILE_RESTARTING, /* a crash or systemctl has made remusd preserve its copy */
	FILE_UNFENCED,	 /* why fencing does not suffice for shared disks */
	FILE_OBSTACLE,	 /* why the cluster would not fail the guest over */
	FILE_AGAIN,	 /* remusd has exited for `keep` with nothing to preserve */
	/* STEP_REMOVE takes none of the rest. */
	FILE_KEPT,     /* a copy waits for the next remusd */
	FILE_RESUMED,  /* and that has taken it */
	FILE_INCOMING, /* a guest from libvirt */
	FILE_RETAINED,
	FILE_LOCK,
	FILE_QUEUE,
	FILE_RECORD,
	FILE_TAKEOVERS,
	FILE_RECORDS,
	FILE_ROOM,
	FILE_CONFIG,
	FILE_SYSTEMD,
	FILE_PEER_PASSED, /* the fencing guard has let the peer be switched off */
	AGENT_FILES
};

enum config_version {
	CONFIG_RUNNING, /* remusd's; without an instance the next */
	CONFIG_FILE,	/* the administrator's file, with the parameters in force */
	CONFIG_GIVEN,	/* the same, with the latest values of `peers` and `port` */
	CONFIG_VERSIONS
};

struct config_facts {
	node_set nodes, in_order[VM_NODES_MAX], pair, source;
	bool may_name_more_nodes; /* the file has an error, which a start reports */
	bool has_spare_nodes, uses_witnesses, uses_node_witness, names_client_takeover;
	bool shares_disks, keeps_former_copies, limits_shutdown, skips_shutdown;
	uint64_t ram_bytes;  /* in ram_dir */
	bool has_node_paths; /* of a disk */
	bool freezes_alone;  /* `alone = freeze`, with witnesses */
	uint64_t nodes_sum, connection_sum, address_sum[VM_NODES_MAX];
	const char *run_dir, *state_dir, *ram_dir, *memory;
};

/* If the processes cannot be listed, remusd counts as running. */
struct presence {
	bool is_empty; /* nobody holds the lock, and the VM has no process */
	bool has_remusd, remusd_runs;
	const char *found;
};

enum unit_state { UNIT_BUSY, UNIT_FAILED, UNIT_INACTIVE, UNIT_SILENT };

#define TENANTS_MAX 256 /* further ones are not asked to make room */

/* An instance of another VM that has memory in this VM's ram_dir. */
struct tenant {
	const char *resource;
	uint64_t ram_bytes;
	int64_t priority;
	enum instance_state state;
	bool has_guest_elsewhere, is_unmanaged;
	bool has_score;	 /* above 0 */
	bool is_leaving; /* an agent has banned it from this node */
};

/* ---- the clone ---- */

enum clone_option {
	OPTION_CLONE_MAX,
	OPTION_NODE_MAX,
	OPTION_PROMOTED_MAX,
	OPTION_MASTER_MAX,
	OPTION_NOTIFY,
	OPTION_INTERLEAVE,
	OPTION_UNIQUE,
	/* The primitive may set the rest. */
	OPTION_PROMOTABLE,
	OPTION_MIGRATE,
	OPTION_REQUIRES,
	OPTION_THRESHOLD,
	OPTION_FAILURE_TIMEOUT,
	OPTION_TARGET_ROLE,
	CLONE_OPTIONS
};

struct option_value {
	const char *name, *text; /* the latter is NULL if it is not set */
	bool differs;		 /* it is set, and not to what a VM needs */
	int64_t number;
};

/* ---- all of it ---- */

#define TAKEOVERS_S 10 /* one schedule serves the notifications of so many seconds */
#define REFUSED_S 60   /* until a node whose start has failed is tried again */

/* What is read in one step. */
enum source {
	SOURCE_STATUS,
	SOURCE_CONFIGS,
	/* These may change at any moment, and cost no query. */
	SOURCE_FILES = SOURCE_CONFIGS + CONFIG_VERSIONS,
	SOURCE_PRESENCE = SOURCE_FILES + AGENT_FILES,
	SOURCE_STORED_TICKET,
	SOURCE_TAKEOVERS,
	SOURCE_ROOM,
	SOURCE_DEMAND,
	SOURCE_DATE,
	SOURCE_INSTANCES,
	/* These stand until the agent waits or changes something. */
	SOURCE_NODES,
	SOURCE_FLAGS = SOURCE_NODES + NODE_FACTS,
	SOURCE_ORDER = SOURCE_FLAGS + CLUSTER_FACTS,
	SOURCE_CLUSTER_TICKET,
	SOURCE_NODE_TICKETS,
	SOURCE_SCORE,
	SOURCE_OPTIONS,
	SOURCE_CONSTRAINTS,
	SOURCE_FENCING,
	SOURCE_SCHEDULE,
	SOURCE_PEER_SCHEDULE,
	SOURCE_FAILURES,
	SOURCE_OLD_REFUSALS,
	SOURCE_CIRCUMSTANCES,
	SOURCE_TENANTS,
	SOURCE_UNIT,
	SOURCES
};

struct facts {
	struct call call;
	const struct node_names *names;
	struct text_pool *pool;
	int64_t now_s;
	bool known[SOURCES];

	/* In the order of the sources. */
	enum agent_reply asked; /* without an answer, the status stays as it was */
	struct remusd_status status;
	struct config_facts config[CONFIG_VERSIONS];
	int64_t age_s[AGENT_FILES]; /* -1: it is missing */
	struct presence presence;
	const struct claim *stored_ticket; /* NULL: it cannot be read */
	node_set taken_over_from;	   /* by another VM's notification, just now */
	uint64_t free_bytes;		   /* in ram_dir */
	uint64_t demand_bytes; /* of the other VMs that are configured with that ram_dir */
	int64_t date_s;
	const char *date;
	node_set instances; /* after the transition, as far as this action is told */
	node_set nodes[NODE_FACTS];
	bool is[CLUSTER_FACTS];
	enum vm_order order;
	const struct claim *cluster_ticket;  /* NULL: it cannot be read */
	struct claim node_ticket[NODES_MAX]; /* as each had it when it last had no instance */
	int score;			     /* in the CIB */
	struct option_value option[CLONE_OPTIONS];
	const char *clone;
	const char *constraint_objections;		 /* or NULL */
	const char *fencing_objection, *noted_objection; /* or NULL */
	struct schedule schedule, peer_schedule;
	node_set passing_listed, passing_recovered; /* of `passing` in struct record */
	node_set refused_long_ago;
	int64_t circumstances, stop_timeout_s;
	struct tenant tenant[TENANTS_MAX];
	unsigned int tenants;
	int64_t priority; /* of this VM */
	enum unit_state unit;
	const char *unit_failure;
};

#endif
