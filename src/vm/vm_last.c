/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vm_last.h"

#include <qb/qblog.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>

#include "env_calls.h"
#include "primary_last.h"
#include "util.h"
#include "vm_internal.h"

#define TICK_MS 100u
/* Without progress.  A lost link is noticed sooner; this is for a store that stalls. */
#define STALL_MS 15000u
#define EXCLUDE_MS 5000u /* three short connections */

static void advance(void *data);

bool vm_last_busy(const struct vm *vm)
{
	return vm->last.done != NULL;
}

bool vm_last_holds(const struct vm *vm)
{
	const struct vm_last *l = &vm->last;

	return vm_last_busy(vm) && !l->marked && !l->facts.written &&
	       (l->step == LAST_EXCLUDE || l->writes == LAST_WRITES_HELD);
}

/* The tick makes up for a failure. */
static void changed(void *ctx)
{
	struct vm *vm = ctx;

	(void)loop_soon(&vm->last.soon);
}

static bool holds_ticket(const struct vm *vm)
{
	return strcmp(arbiter_ticket(&vm->env)->holder, env_self(&vm->env)->name) == 0;
}

static bool is_alone(const struct vm *vm)
{
	return arbiter_ticket(&vm->env)->state == TICKET_ALONE && holds_ticket(vm);
}

/* ---- what is reported ---- */

static const char *describe(const struct vm *vm, char *buf, size_t bytes)
{
	const char *name = vm->env.cfg->name, *peer = env_peer(&vm->env)->name;
	const struct vm_last *l = &vm->last;

	buf[0] = '\0';
	if (l->writes == LAST_WRITES_HERE && !l->facts.shared)
		snprintf(buf, bytes,
			 "%s has not confirmed the guest's last writes (%s), so its disks count as "
			 "older: start the guest on %s",
			 peer, l->obstacle, env_self(&vm->env)->name);
	else if (l->writes == LAST_WRITES_BACKUP)
		snprintf(buf, bytes,
			 "the guest's last writes are on the disks of %s, but not on those here: "
			 "start the guest there",
			 peer);
	else if (l->writes == LAST_WRITES_HELD && l->step == LAST_EXCLUDE)
		snprintf(
			buf, bytes,
			"the guest is off, but its last writes cannot go to the shared disks while "
			"%s may resume it (%s): restore the link, or run 'remusctl alone %s "
			"--peer-is-dead' if %s is certainly off",
			peer, l->obstacle, name, peer);
	else if (l->writes == LAST_WRITES_HELD)
		snprintf(buf, bytes,
			 "the guest is off, but its last writes are not on the disks yet: see "
			 "'remusctl status %s', and leave remusd running until the disks work",
			 name);
	else if (l->writes == LAST_WRITES_LOST)
		snprintf(buf, bytes,
			 "the guest is off, but its last writes may be lost: %s; check its file "
			 "systems at the next boot",
			 l->facts.store_gone ? "the disk store has exited" :
					       "this node may no longer write them");
	return buf;
}

static enum last_writes writes_now(const struct vm *vm)
{
	const struct vm_last *l = &vm->last;
	bool same_run = l->generation == arbiter_ticket(&vm->env)->generation && holds_ticket(vm);

	return vm_last_busy(vm) || same_run ? l->writes : LAST_WRITES_NONE;
}

bool vm_last_peer_is_older(const struct vm *vm)
{
	return writes_now(vm) == LAST_WRITES_HERE && !vm->last.facts.shared;
}

const char *vm_last_message(const struct vm *vm, char *buf, size_t bytes)
{
	return writes_now(vm) == LAST_WRITES_NONE ? "" : describe(vm, buf, bytes);
}

void vm_last_add_status(const struct vm *vm, json_t *status)
{
	static const char *const names[] = {
		[LAST_WRITES_NONE] = "",	 [LAST_WRITES_SENDING] = "sending",
		[LAST_WRITES_HELD] = "held",	 [LAST_WRITES_BOTH] = "both",
		[LAST_WRITES_HERE] = "here",	 [LAST_WRITES_LOST] = "lost",
		[LAST_WRITES_BACKUP] = "backup",
	};

	if (vm->env.disks == NULL || status == NULL)
		return;
	json_object_set_new(status, "last_writes", json_string(names[writes_now(vm)]));
	if (vm_last_busy(vm)) /* LAST_EXCLUDE borrows that mechanism */
		json_object_set_new(status, "protection_off", json_false());
}

/* The command that has ended the guest fails if no disk has the writes. */
static void report(struct vm *vm, enum last_writes writes)
{
	char text[sizeof(vm->reason)];

	vm->last.writes = writes;
	if (*describe(vm, text, sizeof(text)) == '\0')
		return;
	qb_log(LOG_ERR, "%s: %s", vm->env.cfg->name, text);
	if (writes != LAST_WRITES_HELD && writes != LAST_WRITES_LOST)
		return;
	snprintf(vm->reason, sizeof(vm->reason), "%s", text);
	if (vm_op_is(vm, OP_DEMOTE))
		vm_op_error(vm, text);
}

/* ---- LAST_DELIVER; the store's answers come with &vm->last ---- */

static struct vm *vm_of(void *last)
{
	return (struct vm *)(void *)((char *)last - offsetof(struct vm, last));
}

static void log_store(const struct vm *vm, const char *what, const char *why)
{
	qb_log(LOG_ERR, "%s: cannot %s the guest's last writes: %s", vm->env.cfg->name, what, why);
}

static void on_marked(void *ctx, int rc, uint64_t number, const char *why)
{
	struct vm *vm = vm_of(ctx);

	(void)number;
	if (rc < 0)
		log_store(vm, "record", why);
	else
		qb_log(LOG_INFO, "%s: the guest's last writes are durable here", vm->env.cfg->name);
	vm->last.marked = rc == 0;
	vm->last.facts.journalling = false;
	changed(vm);
}

static void on_journalled(void *ctx, int rc, uint64_t epoch, const char *why)
{
	struct vm *vm = vm_of(ctx);

	if (rc < 0)
		on_marked(ctx, rc, epoch, why);
	else
		disks_request(vm->env.disks, "mark-last", vm->last.id, on_marked, ctx);
}

static void on_sealed(void *ctx, int rc, uint64_t epoch, const char *why)
{
	struct vm *vm = vm_of(ctx);

	if (rc < 0) {
		log_store(vm, "seal", why);
		vm->last.obstacle = "they could not be sealed here";
		vm->last.facts.journalling = false;
		primary_guest_gone(vm->primary);
		changed(vm);
	} else if (vm->last.facts.journalling) {
		disks_await(vm->env.disks, epoch, on_journalled, ctx);
	}
}

static uint64_t draw_id(void)
{
	uint64_t id;

	return (getrandom(&id, sizeof(id), 0) == sizeof(id) ? id : now_boot_ns()) | 1U;
}

static void deliver(struct vm *vm)
{
	struct vm_last *l = &vm->last;

	l->epoch = primary_epoch(vm->primary);
	l->id = draw_id();
	/* Writes of a killed guest may still wait for room. */
	disks_valve(vm->env.disks, true);
	l->obstacle = primary_last_begin(vm->primary, l->id, changed, vm);
	if (l->obstacle != NULL)
		return;
	l->obstacle = "the connection was lost";
	l->facts.journalling = !l->facts.shared;
	disks_request(vm->env.disks, "seal-last", l->epoch, on_sealed, l);
}

/* ---- LAST_WRITE ---- */

static void on_refreshed(void *ctx, int rc, uint64_t number, const char *why)
{
	struct vm *vm = vm_of(ctx);

	(void)rc; /* the request only marks the place of the status */
	(void)number;
	(void)why;
	vm->last.facts.written = true;
	changed(vm);
}

/* After an error disks_through() logs it, and tries again. */
static void on_through(void *ctx, int rc, uint64_t number, const char *why)
{
	struct vm *vm = vm_of(ctx);
	struct vm_last *l = &vm->last;

	(void)number;
	(void)why;
	if (rc < 0)
		return;
	if (l->facts.acked && !l->marked && !l->facts.shared)
		disks_request(vm->env.disks, "mark-last", l->id, on_marked, l);
	disks_refresh(vm->env.disks, on_refreshed, l);
}

/* Writes that are not committed give the disks an id of their own (store_through()).  They need
 * none if the backup has the same, or else lacks the id that they have got already. */
static void write_here(struct vm *vm)
{
	struct vm_last *l = &vm->last;
	bool sent = primary_last_delivery(vm->primary) == LAST_UNCONFIRMED;

	disks_forget(vm->env.disks, l);
	if (l->facts.acked || (sent && l->marked))
		disks_commit(vm->env.disks, l->epoch);
	if (disks_through(vm->env.disks, on_through, l))
		on_through(l, 0, 0, "");
}

/* ---- LAST_EXCLUDE ---- */

static void on_alone(void *ctx, int rc, const struct permit *permit, const char *why)
{
	struct vm *vm = ctx;

	(void)permit;
	vm->last.asking = false;
	if (!vm_last_busy(vm))
		return;
	if (rc == 0) {
		primary_off_continue(vm->primary);
		changed(vm);
	} else if (strncmp(vm->refusal, why, sizeof(vm->refusal) - 1) != 0) {
		qb_log(LOG_WARNING, "%s: the ticket cannot record the guest's end: %s",
		       vm->env.cfg->name, why);
		snprintf(vm->refusal, sizeof(vm->refusal), "%s", why);
	}
}

/* If the arbiter is busy, the next tick or connection asks again. */
static void ask_alone(struct vm *vm, bool backup_is_empty)
{
	struct arbiter_request r = { .move = ARBITER_ALONE, .peer_is_dead = backup_is_empty };

	if (vm->last.step == LAST_EXCLUDE && !vm->last.asking && !is_alone(vm))
		vm->last.asking = arbiter_ask(&vm->env, &r, on_alone, vm) == 0;
}

void vm_last_backup_empty(struct vm *vm)
{
	ask_alone(vm, true);
}

void vm_last_superseded(struct vm *vm)
{
	vm->last.facts.superseded = true;
	changed(vm);
}

/* ---- the steps ---- */

void vm_last_free(struct vm *vm)
{
	if (!vm_last_busy(vm))
		return;
	loop_timer_cancel(&vm->last.timer);
	loop_soon_cancel(&vm->last.soon);
	disks_forget(vm->env.disks, &vm->last);
	vm->last.done = NULL;
}

static enum last_writes outcome(const struct vm_last *l)
{
	const struct last_facts *f = &l->facts;

	if (f->written && !l->had_backup)
		return LAST_WRITES_NONE;
	if (f->written || l->marked)
		return f->acked ? LAST_WRITES_BOTH : LAST_WRITES_HERE;
	if (f->acked && !f->shared)
		return LAST_WRITES_BACKUP;
	if (f->superseded)
		return LAST_WRITES_NONE; /* the guest has resumed from before them */
	return f->store_gone || f->shared ? LAST_WRITES_LOST : LAST_WRITES_HELD;
}

static void finish(struct vm *vm)
{
	void (*done)(struct vm *vm) = vm->last.done;

	vm->last.generation = arbiter_ticket(&vm->env)->generation;
	report(vm, outcome(&vm->last));
	primary_guest_gone(vm->primary);
	vm_last_free(vm);
	disks_valve(vm->env.disks, false);
	vm->settled = NULL;
	done(vm);
	/* The peer learns at once that no guest runs, and how the disks compare. */
	if (!vm_is_stopping(vm) && disks_summary(vm->env.disks) != NULL)
		vm_source_ask(vm);
}

static void gather(struct vm *vm)
{
	struct vm_last *l = &vm->last;
	struct last_facts *f = &l->facts;
	enum last_delivery delivery = primary_last_delivery(vm->primary);
	uint64_t bytes = primary_last_bytes(vm->primary), now_ms = now_boot_ms();

	if (bytes != l->bytes)
		l->progress_ms = now_ms;
	l->bytes = bytes;
	f->late = now_ms - l->progress_ms >= (l->step == LAST_EXCLUDE ? EXCLUDE_MS : STALL_MS);
	f->delivering = delivery == LAST_SENDING || delivery == LAST_SENT;
	f->acked = delivery == LAST_ACKED;
	f->alone = is_alone(vm);
	f->told = f->alone && !primary_wants_backup(vm->primary);
	f->superseded |= !holds_ticket(vm);
	f->exiting = vm_is_stopping(vm);
}

static void enter(struct vm *vm, enum last_step step)
{
	struct vm_last *l = &vm->last;

	if (l->facts.delivering)
		l->obstacle = "it has made no progress for too long";
	l->step = step;
	l->progress_ms = now_boot_ms();
	if (step == LAST_DONE) {
		finish(vm);
	} else if (step == LAST_EXCLUDE) {
		primary_switch_off(vm->primary);
	} else {
		/* An acknowledged connection stays until the end: a backup that is being stopped
		 * waits for that. */
		if (!l->facts.acked && !l->facts.alone)
			primary_guest_gone(vm->primary);
		write_here(vm);
	}
}

static void advance(void *data)
{
	struct vm *vm = data;
	struct vm_last *l = &vm->last;
	enum last_step next;

	gather(vm);
	next = last_step_next(l->step, &l->facts);
	if (next != l->step)
		enter(vm, next);
	else if (l->facts.late && l->writes != LAST_WRITES_HELD)
		report(vm, LAST_WRITES_HELD);
}

static void on_tick(void *data);

static void arm(struct vm *vm)
{
	if (loop_timer_set(&vm->last.timer, vm->env.loop, QB_LOOP_MED, TICK_MS * NS_PER_MS, vm,
			   on_tick) < 0)
		qb_log(LOG_ERR,
		       "%s: cannot create a timer: the guest's last writes have no timeout",
		       vm->env.cfg->name);
}

static void on_tick(void *data)
{
	struct vm *vm = data;

	arm(vm);
	if (vm->env.aops->judges)
		ask_alone(vm, false);
	advance(vm);
}

static void on_store_gone(struct vm *vm)
{
	vm->settled = on_store_gone; /* the guest stays gone */
	vm->last.facts.store_gone = true;
	changed(vm);
}

bool vm_last_begin(struct vm *vm, bool powered_off, void (*done)(struct vm *vm))
{
	struct vm_last *l = &vm->last;
	bool runs = vm_has_guest(vm);
	bool for_good = l->ordered || (powered_off && runs);

	l->ordered = false;
	if (!for_good || vm->primary == NULL || !disks_hold(vm->env.disks) ||
	    !disks_ready(vm->env.disks) || !holds_ticket(vm))
		return false;
	*l = (struct vm_last){
		.unasked = runs && !vm->end_wanted,
		.done = done,
		.facts = { .shared = vm->env.cfg->shared,
			   .reachable = primary_link_up(vm->primary) || vm->env.aops->judges },
		.writes = LAST_WRITES_SENDING,
		.asking = l->asking,
		.had_backup = !is_alone(vm),
		.progress_ms = now_boot_ms(),
	};
	loop_soon_init(&l->soon, vm->env.loop, advance, vm);
	vm->settled = on_store_gone;
	gate_shut(&vm->env);
	if (runs)
		vm_set_phase(vm, VM_ENDING);
	deliver(vm);
	arm(vm);
	changed(vm);
	return true;
}
