/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_internal.h - struct vm, and what its parts call of each other. */
#ifndef REMUS_VM_INTERNAL_H
#define REMUS_VM_INTERNAL_H

#include <stdbool.h>

#include "env.h"
#include "ipc.h"
#include "on_change.h"
#include "paths.h"
#include "peer_ask.h"
#include "primary.h"
#include "resting_timer.h"
#include "standby.h"
#include "status.h"
#include "takeover.h"
#include "vm.h"
#include "vm_drift.h"
#include "vm_guest_agent.h"
#include "vm_images.h"
#include "vm_last.h"
#include "vm_models.h"
#include "vm_network.h"
#include "vm_proof.h"
#include "vm_recoveries.h"
#include "vm_reload.h"
#include "vm_source.h"
#include "vm_stored.h"

enum vm_phase {
	VM_PREPARING = 0, /* the driver gets ready to be a standby */
	VM_BACKUP,
	VM_CLEARING,	  /* the standby is being ended, to boot in its place */
	VM_BOOTING,
	VM_ACTIVATING,
	VM_PRIMARY,
	VM_KEEPING,	  /* the guest is being put to rest for the next remusd */
	VM_ENDING,	  /* the guest is being ended, to be a backup again */
	VM_STOPPING,
	VM_FAILED,
};
const char *vm_phase_to_str(enum vm_phase p);

#define VM_BUSY "another command is under way: try again when it is done"
#define VM_RETRY_MS 100 /* of a step that has failed for lack of resources */

enum vm_op_kind { OP_NONE = 0, OP_START, OP_EPOCH, OP_ACTIVATE, OP_ALONE, OP_DEMOTE, OP_STOP,
		  OP_MOVE };

/* The one command that is answered later.  It may be answered early, with an error; the steps that
 * it has begun then still end, and check `kind`. */
struct vm_operation {
	enum vm_op_kind kind;
	struct ipc_request *req; /* NULL: nobody waits */
	uint64_t began_ns;
	bool may_yield;		   /* OP_DEMOTE is of the command shutdown */
	bool handed_over;	   /* OP_DEMOTE: the guest waits for the other node's activation */
	const char *risk; /* of overruling the witnesses, for the reply; or NULL */
	bool forced;		   /* keep --force */
	struct disk_job *images;   /* OP_START: they are being checked */
	struct peer_ask *peer_ask; /* OP_START: the peer is being asked */
	struct arbiter_request asks; /* then the arbiter */
	arbiter_done granted;
	struct loop_timer busy_timer; /* the arbiter was busy */
	void (*unmapped)(struct vm *vm); /* vm_unmap.c; NULL: nobody waits */
};

/* Of KEEPING: whose are the driver's answers? */
enum vm_keep_step {
	KEEP_WAITS = 0, /* the primary's, of a pause that had begun */
	KEEP_SUSPENDS,
	KEEP_RESUMES,	/* it could not be kept: the guest is to go on */
};

struct vm {
	struct env env;
	enum vm_phase phase; /* read by role/, and elsewhere through the predicates below */
	struct vm_operation op;
	struct ipc_server *ipc;
	struct ipc_request *reset; /* waits for the driver; NULL: none does */
	struct on_change *on_change; /* NULL: nobody wants to know */
	struct standby *standby;
	struct primary *primary; /* only in VM_PRIMARY and while it ends */
	struct permit permit;	 /* for BOOTING and ACTIVATING */
	bool took_over;		 /* PRIMARY by activation: state `active` */
	const char *resumed_by;	 /* then "move" or "witnesses"; NULL: by a command here */
	bool memory_left;	 /* by the last guest, for the next standby */
	uint64_t unprotected_ns; /* PRIMARY: since when without a backup; 0: it has one */
	char reason[512];
	char not_ready[544];	 /* for the refusal of a primary: includes `reason` */
	char waits_for[400];	 /* in this phase, to follow "waits for"; "" */
	unsigned int hung_looks; /* so often in a row the driver has waited */
	uint64_t hung_reads;	 /* disks_reads() at the last of those looks */
	bool ordered;		 /* STOPPING: by an administrator */
	struct loop_timer retry;
	unsigned int retries;
	bool restarts;		 /* STOPPING: the next remusd follows */
	bool end_wanted;	 /* PRIMARY, ENDING: the guest is to end here */
	struct loop_timer end_timer; /* it was asked, and has so long */
	bool end_forced; /* that time has run out */
	bool keeps_failed;	 /* STOPPING: `keep` has found the guest failed */
	struct loop_timer ask_timer; /* to ask the arbiter again */
	bool asks_alone; /* the arbiter has that request, which may be abandoned */
	uint64_t wants_alone_ms; /* since when; 0: it does not */
	bool yields;		 /* to the backup, which clients may reach */
	bool ticket_moved;	 /* not by us: to be asked about */
	bool leaves_backup;	 /* vm_protect.c waits for the arbiter */
	enum takeover takeover;	 /* BACKUP */
	bool takeover_was_undecided; /* since it has parted from its primary */
	struct loop_timer takeover_timer;
	struct vm_proof proof;
	char killed_for[256];	 /* why we end the driver; "": no reason of ours */
	char refusal[256];	 /* the last of them, as it was logged */
	void (*settled)(struct vm *vm); /* vm_disks_settle(), vm_disks_leave() */
	int gone_expected;		/* of the guest that is gone; see is_gone() */
	char gone_why[512];
	struct loop_timer disks_timer; /* to start the store again */
	struct kept *kept;	 /* from the last remusd, until it is in use */
	unsigned int crashes;	 /* of the remusds before this one, in a row (crash.h) */
	bool keep_protects;	 /* KEEPING: it had, or looked for, a backup */
	enum vm_keep_step keep_step;
	struct keeping *keeping; /* vm_keep.c; NULL: nothing is being stored */
	struct vm_network network;
	struct paths paths;
	struct vm_watch *watch;	 /* vm_watch.h; NULL: no alerts and no history yet */
	struct loop_timer watch_timer;
	struct recoveries recoveries;
	struct vm_source source;
	struct vm_last last;
	struct vm_stored stored;
	struct vm_models models;
	struct vm_drift drift;
	struct vm_images *images;	/* NULL: there has been none */
	struct vm_shared *shared;	/* vm_shared.c; NULL: never needed */
	struct vm_key_reader *key_reader; /* vm_key.c; NULL: not started yet */
	unsigned int doubts[FITNESS_CHECKS]; /* vm_fitness.c */
	bool devices_changed;		/* of the guest that runs here, by this remusd */
	struct witness_change *witness_change; /* vm_witnesses.c; NULL: none is under way */
	struct reload *reloads;		/* vm_reload.c; the first is under way */
	struct resize *resize;		/* vm_resize.c; NULL: none is under way */
	struct guest_agent *guest_agent; /* NULL: none, or no guest runs here */
	struct move *move;		/* vm_move.c; NULL: none is under way */
};

/* ---- predicates ---- */

static inline bool vm_is_primary(const struct vm *vm) { return vm->phase == VM_PRIMARY; }
static inline bool vm_is_backup(const struct vm *vm) { return vm->phase == VM_BACKUP; }
static inline bool vm_is_preparing(const struct vm *vm) { return vm->phase == VM_PREPARING; }
static inline bool vm_is_activating(const struct vm *vm) { return vm->phase == VM_ACTIVATING; }
static inline bool vm_is_keeping(const struct vm *vm) { return vm->phase == VM_KEEPING; }
static inline bool vm_is_ending(const struct vm *vm) { return vm->phase == VM_ENDING; }
static inline bool vm_is_stopping(const struct vm *vm) { return vm->phase == VM_STOPPING; }
static inline bool vm_has_failed(const struct vm *vm) { return vm->phase == VM_FAILED; }

/* No guest runs here, or is being started or ended. */
static inline bool vm_is_idle(const struct vm *vm)
{
	return vm_is_preparing(vm) || vm_is_backup(vm) || vm_has_failed(vm);
}

/* It has the permit to run the guest, and is not yet primary. */
static inline bool vm_is_starting(const struct vm *vm)
{
	return vm->phase == VM_CLEARING || vm->phase == VM_BOOTING || vm_is_activating(vm);
}

static inline bool vm_has_guest(const struct vm *vm)
{
	return vm_is_primary(vm) || vm_is_keeping(vm);
}

/* Only a permit to discard leads to these phases. */
static inline bool vm_is_discarded(const struct vm *vm)
{
	return vm_has_failed(vm) || vm_is_ending(vm) || vm_is_stopping(vm);
}

static inline bool vm_is_busy(const struct vm *vm) { return vm->op.kind != OP_NONE; }
static inline bool vm_op_is(const struct vm *vm, enum vm_op_kind k) { return vm->op.kind == k; }

/* ---- role/vm_operation.c ---- */

/* False: another one is under way, and `req` has been refused. */
bool vm_op_begin(struct vm *vm, struct ipc_request *req, enum vm_op_kind kind);
/* These end it, and answer who waits, if somebody does. */
void vm_op_ok(struct vm *vm, json_t *more);
void vm_op_error(struct vm *vm, const char *why);
/* Asks the arbiter for op.asks, as soon as that is free. */
void vm_op_ask(struct vm *vm, arbiter_done done);
void vm_op_free(struct vm *vm);

/* ---- role/vm_phase.c ---- */

const char *vm_phase_name(const struct vm *vm);
void vm_set_phase(struct vm *vm, enum vm_phase phase);
/* One timer for whatever the phase waits for; fn() gets the vm. */
void vm_retry_in(struct vm *vm, uint64_t ms, void (*fn)(void *data));
/* For the status, until the phase changes; logged once. */
void vm_wait_for(struct vm *vm, const char *what);

/* ---- role/vm_backup.c; vm_on_...() are members of the parts' events ---- */

extern const struct standby_events vm_standby_events;
void vm_prepare(struct vm *vm);
void vm_prepare_again(struct vm *vm, const char *why);
void vm_prepare_is_delayed(struct vm *vm);
void vm_on_standby(void *ctx, int rc, const char *why);
/* A new socket for each card; *out is NULL when the gate needs none.  0, or -errno with a line. */
int vm_net_fds(struct vm *vm, int fd[VM_NICS_MAX], const int **out, char *err, size_t err_bytes);

/* ---- role/vm_primary.c ---- */

/* The arbiter granted a cold boot. */
void vm_begin_boot(struct vm *vm, const struct permit *permit);
/* The arbiter granted activation. */
void vm_begin_activate(struct vm *vm, const struct permit *permit, const char *resumed_by);
void vm_boot(struct vm *vm);
/* The disks are there (rc 0), or cannot be. */
void vm_disks_come(struct vm *vm, int rc, const char *why);
void vm_on_loading(void *ctx, int rc, const char *why);
void vm_on_running(void *ctx, int rc, const char *why);
void vm_on_superseded(void *ctx, uint64_t generation, const char *why);

/* ---- role/vm_end.c ---- */

bool vm_may_end(const struct vm *vm, struct copy_facts known, struct discard_permit *permit);
void vm_kill_guest(struct vm *vm, enum vm_phase next, const struct discard_permit *permit);
void vm_close_standby(struct vm *vm);
void vm_answer_end(struct vm *vm);
void vm_on_gone(void *ctx, int expected, const char *why);
/* Nothing may be seen of this guest any more; it is ended if it still runs.  Without a permit the
 * phase stays, and the status has the reason. */
void vm_fail(struct vm *vm, const char *why);
/* These take what the caller knows, as vm_permit() does.  False, and nothing happens: no permit. */
/* Shut the gate, end the guest, and be a backup again. */
bool vm_step_down(struct vm *vm, const char *why, struct copy_facts known);
/* No guest runs here: discard the standby and its epoch, and prepare another. */
bool vm_prepare_anew(struct vm *vm, const char *why, struct copy_facts known);
/* End what is here, and then stop the loop. */
bool vm_exit(struct vm *vm, struct copy_facts known);
/* End the guest, so that the backup takes over: FAILED. */
bool vm_give_up(struct vm *vm, const char *why, struct copy_facts known);
/* End the guest in its own way, or by force when that takes too long; nobody is
 * to take over.  Be a backup again. */
void vm_end_guest(struct vm *vm);

/* ---- vm_discard.c: the permits of S10 ---- */

/* The caller has no proof of its own. */
#define NOTHING_KNOWN ((struct copy_facts){ .ordered = 0 })
#define ORDERED_END \
	((struct copy_facts){ .ordered = COPY_GUEST | COPY_CHECKPOINT | COPY_PRESERVED })
#define SUPERSEDED ((struct copy_facts){ .superseded = true })
/* `remusctl keep` has stored it for the next remusd. */
#define PRESERVED ((struct copy_facts){ .other_as_new = true, .other_may_run = true })

/* For this node's guest or checkpoint: what the caller knows, and what this node's state proves. */
struct discard_permit vm_permit(const struct vm *vm, enum copy_kind kind, struct copy_facts known);
/* Of disks_events. */
struct discard_permit vm_store_permit(void *ctx);
/* To follow "waits for"; "": nothing. */
const char *vm_waits_for(const struct vm *vm);
/* Once a second: a guest that hangs is given up if its backup will take over. */
void vm_check_hang(struct vm *vm);

/* ---- vm_disks.c ---- */

extern const struct disks_events vm_disks_events;
/* True: the disks are there, or there are none.  False: vm_disks_come() has been
 * called, or will be. */
bool vm_disks_there(struct vm *vm);
/* The store could not be started, for a guest or an epoch that is here: try again. */
void vm_disks_later(struct vm *vm);
/* May a guest boot from the disks here?  0, or -errno with a line. */
int vm_disks_bootable(const struct vm *vm, char *err, size_t err_bytes);
void vm_disks_tell(const struct vm *vm, struct vm_status *st);
/* vm_verify.c: sets FITNESS_VERIFY by the store's newest report, and returns that. */
struct verify_status vm_check_verify(struct vm *vm);
/* The guest here is gone.  True: its disks are shared, and `done` comes when nothing is written
 * to them any more. */
bool vm_disks_leave(struct vm *vm, void (*done)(struct vm *vm));
/* remusd is to end: the disks get what the guest that ran here wrote, or are the
 * epoch that is here.  True: then `done`; false: nothing is to be waited for. */
bool vm_disks_settle(struct vm *vm, bool ran_here, void (*done)(struct vm *vm));

/* ---- vm_shared.c ---- */

/* Once a second: sets FITNESS_SHARED. */
void vm_shared_check(struct vm *vm);
void vm_shared_free(struct vm *vm);

/* ---- vm_start.c ---- */

/* A cold boot is asked for, and somebody waits for it (OP_START): ask the peer,
 * unless it is dead, whether the guest runs there, which ends it with an error;
 * else ask the arbiter for `r`, whose answer goes to `done` with vm as context. */
void vm_start(struct vm *vm, const struct arbiter_request *r,
	      arbiter_done done);

/* ---- vm_arbiter.c ---- */

void vm_arbiter_watch(struct vm *vm);
/* The backup is lost: ask whether to go on without it. */
void vm_unprotected(struct vm *vm);
/* What that request has waited for may have come. */
void vm_ask_now(struct vm *vm);
/* Once a second, while there is a primary: would anybody let it go on without a slow backup? */
void vm_watch_backup(struct vm *vm);

/* ---- vm_takeover.c ---- */

/* Of standby_events. */
void vm_parted(void *ctx, enum standby_parting how);
/* A majority of the witnesses has accepted alone(self), or that of the peer. */
void vm_takeover_moved(struct vm *vm, bool ours);
/* It is no backup any more. */
void vm_takeover_forget(struct vm *vm);
/* BACKUP, with a checkpoint from before the crash: its primary may have died meanwhile. */
void vm_takeover_after_crash(struct vm *vm);

/* ---- vm_keep.c ---- */

/* A command waits for it: end this remusd, so that the next goes on. */
void vm_keep(struct vm *vm);
/* The phase has changed, or the store is gone. */
void vm_keep_interrupted(struct vm *vm);
/* The same; and a guest that has lost no writes with the store resumes. */
void vm_keep_store_gone(struct vm *vm, bool lost);
/* No guest is here: end this remusd, answer `req`, and execute the next one. */
void vm_restart(struct vm *vm, struct ipc_request *req);
/* The driver's answers in KEEPING. */
void vm_keep_suspended(struct vm *vm, int rc, const char *why);
void vm_keep_device_state(struct vm *vm, int rc, const void *data, size_t bytes,
			  const char *why);
void vm_keep_resumed(struct vm *vm, int rc, const char *why);

/* ---- vm_kept.c ---- */

/* Before the first standby: look for what the last remusd kept.  0, or -errno
 * with a line: it is there, but cannot be read now. */
int vm_kept_find(struct vm *vm, char *err, size_t err_bytes);
/* PREPARING, the standby is ready on the memory that was kept.  0: it is a backup
 * with that epoch; 1: the guest goes on here; -errno. */
int vm_kept_ready(struct vm *vm);
/* The driver has started that guest, or did not.  True: it is to have a backup
 * again. */
bool vm_kept_started(struct vm *vm, bool runs);
/* True: the guest was waiting to be resumed, and is now preserved again. */
bool vm_kept_put_back(struct vm *vm);
/* Discards it, if `known` permits that. */
void vm_kept_forget(struct vm *vm, struct copy_facts known);
void vm_kept_free(struct vm *vm);

/* ---- vm_unmap.c ---- */

/* `then` is called once: at once, when the driver is done, or as soon as the phase is no longer
 * PRIMARY. */
void vm_unmap_before_keep(struct vm *vm, void (*then)(struct vm *vm));
void vm_unmap_before_handover(struct vm *vm, void (*then)(struct vm *vm));
/* Of driver_events, and for each change of the phase. */
void vm_unmap_ends(void *ctx);

/* ---- vm_status.c ---- */

/* Answers `status`. */
void vm_status_reply(struct vm *vm, struct ipc_request *req);
/* What an observer sees, as a line: role, state, connection, ticket. */
void vm_look(void *ctx, char *line, size_t bytes);

/* ---- vm_fitness.c ---- */

/* Once a second: collects this node's reasons against a takeover, and sends them. */
void vm_check_fitness(struct vm *vm);
void vm_compare_with_peer(void *vm); /* peer_config.changed */
/* One of its checks, for a guest or standby that has just started. */
void vm_check_hardware(struct vm *vm);
void vm_check_witnesses(struct vm *vm);

/* ---- vm_set.c ---- */

/* Answers at once.  What is refused changes nothing. */
void vm_set(struct vm *vm, struct ipc_request *req, const json_t *args);
/* Takes `words`. */
void vm_set_recover(struct vm *vm, char **words);

/* ---- vm_console.c ---- */

/* Answers where the guest's serial console is. */
void vm_console(struct vm *vm, struct ipc_request *req);

/* ---- vm_shutdown.c ---- */

/* PRIMARY, and a command waits for it (OP_DEMOTE): ask the guest to power itself down.
 * It is never ended by force. */
void vm_shut_down(struct vm *vm);
/* Another command comes, which may be a cluster's stop: it need not wait for the guest. */
void vm_shutdown_yield(struct vm *vm);

/* ---- vm_cluster.c ---- */

/* Pacemaker's name of the machine's resource; "": it does not manage it. */
const char *vm_cluster_resource(const struct vm *vm, char *buf, size_t bytes);
const char *vm_config_resource(const struct vm_config *cfg, char *buf, size_t bytes);

/* ---- vm_commands.c ---- */

/* Of driver_events; it answers the command reset, if one waits. */
void vm_on_reset(void *ctx, int rc, const char *why);
/* BACKUP: OP_EPOCH goes on. */
void vm_epoch_is_here(struct vm *vm);
/* What vm_takeover.c asked is decided, as by an arbiter's `done`: a command that has
 * waited for it goes on. */
void vm_activate_decided(struct vm *vm, int rc, const struct permit *permit,
			 const char *why);

void vm_command(void *ctx, struct ipc_request *req, const char *cmd,
		const json_t *args);

#endif
