/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * decisions.c - a real struct vm with a real arbiter, for the files of src/vm that decide when to
 * ask for the ticket, and what follows from the answer.  The functions that they call are answered
 * from the model in remusd.c.  A struct primary or struct standby is the struct instance.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "driver.h"
#include "env_calls.h"
#include "ticket_register.h"
#include "util.h"
#include "vm_internal.h"
#include "vm_move.h"
#include "vm_outlook.h"
#include "vm_watch.h"

#include "cluster_world.h"

#define MODEL(side) ((struct instance *)(side))
#define MODEL_OF(vm) MODEL((vm)->env.loop)

struct decisions {
	struct vm vm;
	struct vm_config cfg;
	struct loop_timer proof_write;
};

struct vm *vm_of(const struct instance *i)
{
	return &i->d.decisions->vm;
}

/* As `remusctl adopt` writes it. */
static void configure(struct vm_config *c, struct instance *i)
{
	snprintf(c->name, sizeof(c->name), "%s", i->vm->name);
	snprintf(c->node[0].name, sizeof(c->node[0].name), "%s", i->node->name);
	EACH_NODE(n)
		memcpy(c->listed[c->nodes++].name, n->name, sizeof(n->name));
	c->state_dir = i->node->name;
	c->run_dir = i->vm->name;
	c->node_witnesses = c->takeover_clients = world.witnesses;
	c->witnesses = (unsigned int)(world.hosts - world.nodes);
	c->source = world.node->name;
	c->alone_run = true;
	c->lease_ms = 3000;
	c->witness_timeout_ms = WITNESS_TIMEOUT_MS;
}

static const char *qemu_waits_for(struct driver *d)
{
	return MODEL(d)->d.qemu_hung_ms != 0 ? "QEMU, which does not respond" : "";
}

void decisions_begin(struct instance *i)
{
	static const struct driver_ops driver = { .waits_for = qemu_waits_for };
	struct decisions *d = i->d.decisions = must(calloc(1, sizeof(*d)));
	struct env *env = &d->vm.env;
	char err[256];

	configure(&d->cfg, i);
	env->cfg = &d->cfg;
	env->loop = (qb_loop_t *)i;
	env->disks = (struct disks *)i;
	env->dops = &driver;
	env->driver = (struct driver *)i;
	env->aops = world.witnesses ? &arbiter_witness_ops : &arbiter_operator_ops;
	if (env->aops->create(&env->arbiter, env->cfg, 0, env->loop, NULL, err, sizeof(err)) < 0)
		die("%s", err);
	decisions_follow(i);
	vm_arbiter_watch(&d->vm);
}

void decisions_end(struct instance *i)
{
	struct vm *vm = vm_of(i);

	vm_takeover_forget(vm);
	loop_timer_cancel(&vm->ask_timer);
	loop_timer_cancel(&i->d.decisions->proof_write);
	vm->env.aops->destroy(vm->env.arbiter);
	free(i->d.decisions);
	i->d.decisions = NULL;
}

static enum vm_phase phase_of(const struct instance *i)
{
	if (i->d.activating)
		return VM_ACTIVATING;
	if (runs(i))
		return VM_PRIMARY;
	if (i->d.failed)
		return VM_FAILED;
	return i->d.preparing ? VM_PREPARING : VM_BACKUP;
}

void decisions_follow(struct instance *i)
{
	struct vm *vm = vm_of(i);

	if (vm->phase != phase_of(i)) {
		vm_takeover_forget(vm);
		/* A preserved guest asks for its permit. */
		vm->ticket_moved = runs(i) && i->d.alone &&
				   permit_kind(&i->d.permit) == PERMIT_NONE;
	}
	vm->phase = phase_of(i);
	vm->primary = runs(i) ? (struct primary *)i : NULL;
	vm->standby = runs(i) ? NULL : (struct standby *)i;
	vm->env.lives = runs(i);
	vm->end_wanted = i->d.end_wanted;
	vm->took_over = i->d.took_over;
	vm->env.fitness.line[FITNESS_ACTIVATION][0] = !runs(i) && remusd_cannot_activate(i) ? '!' :
											      '\0';
	memcpy(vm->env.cfg->node[1].name, i->d.peer->node->name, sizeof(i->node->name));
	vm_unprotected(vm);
}

void decisions_parted(struct instance *i, bool left)
{
	vm_parted(vm_of(i), left ? STANDBY_LEFT : STANDBY_LOST);
}

void decisions_closed(struct instance *i)
{
	decisions_follow(i);
	vm_parted(vm_of(i), STANDBY_CLOSED);
}

/* As vm_check_fitness() and disks_watch(). */
void decisions_check(struct instance *i)
{
	struct discard_permit permit;

	decisions_follow(i);
	vm_check_hang(vm_of(i));
	vm_proof_watch(vm_of(i));
	if (!runs(i) || i->d.alone || !store_hangs(i))
		return;
	permit = vm_store_permit(vm_of(i));
	if (discard_allowed(&permit, COPY_GUEST))
		remusd_give_up(i, "gives the guest up, with its store");
}

enum boot_choice decisions_boot(const struct instance *i, bool attended)
{
	struct boot_facts f;

	return vm_source_facts(vm_of(i), attended, &f) ? boot_choose(&f) : BOOT_WAIT;
}

void decisions_accept_disks(struct instance *i)
{
	if (images_summary(i) == nullptr)
		die("a guest boots without a store");
	images_accept(i);
}

void decisions_restored(struct instance *i)
{
	decisions_follow(i);
	vm_takeover_after_crash(vm_of(i));
}

void decisions_ceased(struct instance *i)
{
	vm_of(i)->env.aops->ceased(vm_of(i)->env.arbiter);
}

int decisions_ask(struct instance *i, const struct arbiter_request *r, arbiter_done done)
{
	return arbiter_ask(&vm_of(i)->env, r, done, i);
}

struct arbiter_request decisions_request(struct instance *i, enum arbiter_move move,
					 const json_t *args)
{
	struct arbiter_request r = vm_ticket_request(vm_of(i), move, args);
	const struct peer_report *peer = &vm_of(i)->source.peer;

	/* As disks_allow() in vm_start.c. */
	if (move != ARBITER_COLD_BOOT || peer->state != PEER_DISKS_HEARD || peer->runs)
		return r;
	if (r.peer_is_dead)
		r.told.generation = max_u64(r.told.generation, peer->generation);
	r.outdoes_peer = (i->d.attended && peer->summary.condition == DISKS_KNOWN) ||
			 decisions_boot(i, false) == BOOT_ONLY_HERE;
	return r;
}

enum arbiter_reach decisions_reach(const struct instance *i)
{
	char names[64];

	return vm_of(i)->env.aops->reach(vm_of(i)->env.arbiter, names, sizeof(names));
}

uint64_t decisions_silent_ms(const struct instance *i)
{
	return vm_of(i)->env.aops->silent_ms(vm_of(i)->env.arbiter);
}

static const char *witnesses_of(const struct instance *i)
{
	if (!world.witnesses)
		return "none";
	return decisions_silent_ms(i) >= (runs(i) ? 5 : 2) * SECOND ? "lost" : "reached";
}

uint64_t decisions_look(const struct instance *i)
{
	const char *boot = i->d.link == 0 ? vm_source_boot(vm_of(i)) : "";

	return (uint64_t)(vm_proof_verdict(vm_of(i)) == VERDICT_LACKING) << 24 |
	       (uint64_t)boot[0] << 16 | (uint64_t)witnesses_of(i)[0] << 8 |
	       (uint64_t)vm_ticket_allows(vm_of(i))[0];
}

static enum vm_state state_of(const struct instance *i)
{
	enum vm_state state = 0;

	while (!is(vm_state_to_str(state), remusd_state(i)))
		state++;
	return state;
}

void decisions_add_status(const struct instance *i, json_t *status)
{
	struct vm_status st = { .state = state_of(i), .link_up = i->d.link != 0, .reason = "" };

	/* As judge() in link_source.c. */
	if (runs(i) && i->d.disks_refused && world.now_ms <= i->d.retry_ms + TICK_MS)
		st.reason = "nothing is copied: 'remusctl source VM' here discards the backup's";
	vm_source_tell(vm_of(i), &st);
	json_object_set_new(status, "reason", json_string(st.reason));
	vm_source_add_status(vm_of(i), &st, status);
	json_object_set_new(status, "witnesses", json_string(witnesses_of(i)));
	vm_outlook_add_status(vm_of(i), status);
}

/* ---- primary.h and standby.h ---- */

static bool has_permit(const struct instance *i)
{
	return i->d.alone && permit_live(&i->d.permit, now_boot_ns());
}

void primary_view(const struct primary *p, struct vm_status *out)
{
	if (strstr(remusd_unfit(MODEL(p)), LACKS_SEATS) != NULL)
		out->unfit_kind = UNFIT_FOR_SEATS;
	out->state = state_of(MODEL(p));
	out->link_up = MODEL(p)->d.link != 0;
}

bool primary_is_alone(const struct primary *p)
{
	return MODEL(p)->d.alone;
}

bool primary_wants_alone(const struct primary *p)
{
	return MODEL(p)->d.link == 0 && !has_permit(MODEL(p));
}

bool primary_serves(const struct primary *p)
{
	return MODEL(p)->d.alone ? has_permit(MODEL(p)) : MODEL(p)->d.link != 0;
}

bool primary_could_switch_over(const struct primary *p)
{
	return remusd_may_hand_over(MODEL(p));
}

bool primary_handing_over(const struct primary *p)
{
	(void)p;
	return false; /* it takes no time */
}

uint64_t primary_confirmed_ms(const struct primary *p)
{
	return MODEL(p)->d.alone ? 0 : MODEL(p)->d.confirmed_ms;
}

void primary_alone(struct primary *p, const struct permit *permit)
{
	remusd_alone(MODEL(p), permit);
}

void primary_renewed(struct primary *p, const struct permit *permit)
{
	MODEL(p)->d.permit = *permit;
}

bool standby_handed_over(const struct standby *s)
{
	return MODEL(s)->d.handed_over;
}

void standby_status(const struct standby *s, struct vm_status *out)
{
	out->link_up = MODEL(s)->d.link != 0;
	out->state = state_of(MODEL(s));
}

uint64_t standby_parted_ms(const struct standby *s)
{
	return MODEL(s)->d.link == 0 ? MODEL(s)->d.parted_ms : 0;
}

int standby_may_activate(const struct standby *s, bool peer_is_dead, char *err, size_t err_bytes)
{
	(void)peer_is_dead;
	return MODEL(s)->d.copy.kind == REPLICA ? 0 : set_err(err, err_bytes, -ENODATA, "no epoch");
}

/* ---- vm_proof_write.c ---- */

static void on_proof_write(void *data);

static void end_proof_write_in(struct instance *i, uint64_t ms)
{
	if (loop_timer_set(&i->d.decisions->proof_write, vm_of(i)->env.loop, QB_LOOP_HIGH,
			   ms * NS_PER_MS, i, on_proof_write) < 0)
		die("cannot set a timer");
}

static void on_proof_write(void *data)
{
	struct instance *i = data;

	if (drives_hang(i->node))
		end_proof_write_in(i, TICK_MS);
	else if (drives_work(i->node))
		vm_proof_written(vm_of(i), PROOF_GOOD, "");
	else if (state_dir_works(i->node) && drive_of(i->node, IMAGES) == DRIVE_FULL)
		vm_proof_written(vm_of(i), PROOF_AILING, "a drive is full");
	else
		vm_proof_written(vm_of(i), PROOF_FAILED, "a drive fails");
}

void vm_proof_write(struct vm *vm)
{
	end_proof_write_in(MODEL_OF(vm), 1 + drives_sync_ms(MODEL_OF(vm)->node));
}

/* ---- vm_internal.h and env_calls.h ---- */

bool vm_step_down(struct vm *vm, const char *why, struct copy_facts known)
{
	(void)known;
	remusd_step_down(MODEL_OF(vm), why);
	return true;
}

bool vm_give_up(struct vm *vm, const char *why, struct copy_facts known)
{
	struct discard_permit permit = vm_permit(vm, COPY_GUEST, known);

	if (!discard_allowed(&permit, COPY_GUEST))
		return false;
	remusd_give_up(MODEL_OF(vm), why);
	return true;
}

void vm_begin_activate(struct vm *vm, const struct permit *permit, const char *resumed_by)
{
	remusd_activate(MODEL_OF(vm), permit, resumed_by);
}

bool vm_network_is_cut(const struct vm *vm)
{
	return MODEL_OF(vm)->d.cut_ms > 0;
}

int arbiter_ask(struct env *env, const struct arbiter_request *r, arbiter_done done, void *ctx)
{
	return env->aops->request(env->arbiter, r, done, ctx);
}

const struct ticket *arbiter_ticket(const struct env *env)
{
	return env->aops->ticket(env->arbiter);
}

/* ---- what the model lacks ---- */

#pragma GCC diagnostic ignored "-Wunused-parameter"
/* NOLINTBEGIN(misc-unused-parameters,readability-non-const-parameter) */

void primary_watch_backup(struct primary *p, bool may_go_alone)
{
}

const char *vm_cluster_resource(const struct vm *vm, char *buf, size_t bytes)
{
	return vm->env.cfg->name;
}

void vm_activate_decided(struct vm *vm, int rc, const struct permit *permit, const char *why)
{
}

void vm_move_failed(struct vm *vm, const char *why)
{
}

void vm_watch_peer_left(struct vm *vm)
{
}

void vm_network_recheck(const struct vm *vm)
{
}

void standby_facts(const struct standby *s, struct copy_facts *facts)
{
}

/* NOLINTEND(misc-unused-parameters,readability-non-const-parameter) */
