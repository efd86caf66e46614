/* SPDX-License-Identifier: GPL-2.0-or-later */
/* env_calls.c - see env_calls.h. */
#include "env_calls.h"

#include <errno.h>
#include <qb/qblog.h>
#include <stdbool.h>
#include <stdlib.h>

#define BIT(state) (1u << (state))
/* The guest's memory is there, and may be looked at. */
#define LIVES (BIT(ENV_RUNNING) | BIT(ENV_STOPPED) | BIT(ENV_SUSPENDED) | \
	       BIT(ENV_CHANGING))

static void broken(const struct env *env, const char *call, const char *is)
{
	static bool said;

	if (getenv("REMUS_STRICT") != NULL) {
		fprintf(stderr, "%s: %s was called, and it is %s\n",
			env->cfg->name, call, is);
		abort();
	}
	if (!said)
		qb_log(LOG_ERR,
		       "%s: internal error: %s was called, and it is %s; please report it",
		       env->cfg->name, call, is);
	said = true;
}

static void guest_has_to_be(const struct env *env, unsigned int states,
			    const char *call)
{
	static const char *const names[] = {
		[ENV_EMPTY] = "empty",	     [ENV_CHANGING] = "changing",
		[ENV_STANDBY] = "a standby", [ENV_RUNNING] = "running",
		[ENV_STOPPED] = "stopped",   [ENV_SUSPENDED] = "suspended",
	};

	if ((states & BIT(env->guest)) == 0)
		broken(env, call, names[env->guest]);
}

void driver_is(struct env *env, enum env_guest now)
{
	env->guest = now;
	env->lives = now >= ENV_RUNNING;
}

/* What ends in an event: until then nothing else may be asked that does. */
static int changes(struct env *env, int rc)
{
	if (rc == 0)
		env->guest = ENV_CHANGING;
	return rc;
}

/* ---- the driver ---- */

int driver_boot(struct env *env, const int *net_fd, char *err, size_t err_bytes)
{
	guest_has_to_be(env, BIT(ENV_EMPTY), "boot");
	return changes(env, env->dops->boot(env->driver, net_fd, err,
					    err_bytes));
}

int driver_standby(struct env *env, const int *net_fd, char *err,
		   size_t err_bytes)
{
	guest_has_to_be(env, BIT(ENV_EMPTY), "standby");
	return changes(env, env->dops->standby(env->driver, net_fd, err,
					       err_bytes));
}

int driver_activate(struct env *env, const void *state, size_t bytes, char *err,
		   size_t err_bytes)
{
	guest_has_to_be(env, BIT(ENV_STANDBY), "activate");
	return changes(env, env->dops->activate(env->driver, state, bytes, err,
						err_bytes));
}

bool driver_hears_of_changes(const struct env *env)
{
	return env->dops->hears_changes;
}

void driver_changes(void *ctx, gfn_t page)
{
	struct env *env = ctx;

	guest_has_to_be(env, BIT(ENV_STANDBY), "changes");
	env->dops->changes(env->driver, page);
}

void driver_committed(struct env *env, struct page_bitmap *changed,
		     const void *state, size_t bytes)
{
	guest_has_to_be(env, BIT(ENV_STANDBY), "committed");
	env->dops->committed(env->driver, changed, state, bytes);
}

void driver_committed_ago(struct env *env, uint64_t ns)
{
	guest_has_to_be(env, BIT(ENV_STANDBY), "committed_ago");
	env->dops->committed_ago(env->driver, ns);
}

int driver_suspend(struct env *env)
{
	guest_has_to_be(env, BIT(ENV_RUNNING), "suspend");
	env->gops->pausing(env->gate, true);
	return changes(env, env->dops->suspend(env->driver));
}

int driver_suspend_briefly(struct env *env)
{
	guest_has_to_be(env, BIT(ENV_RUNNING), "suspend");
	env->gops->pausing(env->gate, true);
	return changes(env, env->dops->suspend_briefly(env->driver));
}

void driver_resume_ahead(struct env *env)
{
	env->dops->resume_ahead(env->driver);
}

int driver_resume(struct env *env)
{
	guest_has_to_be(env, BIT(ENV_SUSPENDED), "resume");
	env->gops->pausing(env->gate, false);
	return changes(env, env->dops->resume(env->driver));
}

int driver_track_start(struct env *env, char *err, size_t err_bytes)
{
	guest_has_to_be(env, LIVES, "track_start");
	return env->dops->track_start(env->driver, err, err_bytes);
}

int driver_collect(struct env *env, struct page_bitmap *dirty)
{
	guest_has_to_be(env, LIVES, "collect");
	return env->dops->collect(env->driver, dirty);
}

int driver_next_tracker(struct env *env, char *err, size_t err_bytes)
{
	guest_has_to_be(env, LIVES, "next_tracker");
	return env->dops->next_tracker(env->driver, err, err_bytes);
}

int driver_settled(struct env *env, char *err, size_t err_bytes)
{
	guest_has_to_be(env, LIVES, "settled");
	return env->dops->settled(env->driver, err, err_bytes);
}

int driver_keep(struct env *env, char *path, char *err, size_t err_bytes)
{
	guest_has_to_be(env, BIT(ENV_SUSPENDED) | BIT(ENV_STANDBY), "keep");
	return path == NULL ? -EINVAL : env->dops->keep(env->driver, path, err, err_bytes);
}

int driver_use(struct env *env, const char *path)
{
	guest_has_to_be(env, BIT(ENV_EMPTY), "use");
	return path == NULL ? -EINVAL : env->dops->use(env->driver, path);
}

void driver_unkeep(struct env *env, const struct discard_permit *permit)
{
	if (discard_allowed(permit, COPY_PRESERVED))
		env->dops->keep(env->driver, NULL, NULL, 0);
}

void driver_disuse(struct env *env, const struct discard_permit *permit)
{
	if (discard_allowed(permit, COPY_PRESERVED))
		env->dops->use(env->driver, NULL);
}

bool driver_leave_memory(struct env *env)
{
	return env->dops->leave_memory(env->driver);
}

bool driver_unmap_ahead(struct env *env, bool ours)
{
	return env->dops->unmap_ahead(env->driver, ours);
}

void driver_announce(struct env *env)
{
	guest_has_to_be(env, BIT(ENV_RUNNING), "announce");
	env->dops->announce(env->driver);
}

uint64_t driver_stood_us(const struct env *env)
{
	return env->dops->stood_us(env->driver);
}

int driver_slow(struct env *env, uint32_t run_ppm)
{
	return env->dops->slow(env->driver, run_ppm);
}

bool driver_idle(const struct env *env)
{
	return env->dops->idle(env->driver);
}

int driver_powerdown(struct env *env)
{
	guest_has_to_be(env, LIVES, "powerdown");
	return env->dops->powerdown(env->driver);
}

int driver_reset(struct env *env)
{
	guest_has_to_be(env, LIVES, "reset");
	return env->dops->reset(env->driver);
}

void driver_recover(struct env *env)
{
	env->dops->recover(env->driver);
}

bool driver_kill(struct env *env, const struct discard_permit *permit)
{
	if (!discard_allowed(permit, env_copy(env))) {
		broken(env, "kill", "without a permit");
		return false;
	}
	env->dops->kill(env->driver, permit);
	return true;
}

bool driver_cancel_activate(struct env *env)
{
	guest_has_to_be(env, BIT(ENV_CHANGING), "cancel_activate");
	if (!env->dops->cancel_activate(env->driver))
		return false;
	env->guest = ENV_STANDBY;
	return true;
}

uint8_t *driver_ram(const struct env *env)
{
	return env->dops->ram(env->driver);
}

uint64_t driver_npages(const struct env *env)
{
	return env->dops->npages(env->driver);
}

uint64_t driver_machine(const struct env *env)
{
	return env->dops->machine(env->driver);
}

const char *driver_unfit(const struct env *env)
{
	return env->dops->unfit(env->driver);
}

/* ---- the gate ---- */

int gate_guest_fd(struct env *env, unsigned int card)
{
	return env->gops->guest_fd(env->gate, card);
}

int gate_attach(struct env *env, const struct guest_vifs *vifs, char *err, size_t err_bytes)
{
	return env->gops->attach(env->gate, vifs, err, err_bytes);
}

void gate_hold(struct env *env, uint64_t epoch)
{
	if (epoch == 0)
		broken(env, "hold", "without an epoch");
	env->gops->hold(env->gate, epoch);
}

/* S1 hangs on it: what the guest still sent would count as of this epoch. */
int gate_barrier(struct env *env, uint64_t epoch)
{
	guest_has_to_be(env, BIT(ENV_STOPPED) | BIT(ENV_SUSPENDED), "barrier");
	return env->gops->barrier(env->gate, epoch);
}

void gate_segments(const struct env *env, uint64_t epoch, struct segments *out)
{
	env->gops->segments(env->gate, epoch, out);
}

void gate_put(struct env *env, const void *frame, size_t len)
{
	env->gops->put(env->gate, frame, len);
}

int gate_release(struct env *env, const struct permit *p)
{
	if (permit_kind(p) != PERMIT_ACK)
		broken(env, "release", "without an acknowledgement");
	return env->gops->release(env->gate, p);
}

int gate_open(struct env *env, const struct permit *p)
{
	if (permit_kind(p) != PERMIT_TICKET)
		broken(env, "open", "without a ticket");
	return env->gops->open(env->gate, p);
}

void gate_shut(struct env *env)
{
	env->gops->shut(env->gate);
}

/* ---- the arbiter ---- */

int arbiter_ask(struct env *env, const struct arbiter_request *r,
		arbiter_done done, void *ctx)
{
	if (r->move == ARBITER_NOTE && r->told.holder[0] == '\0')
		broken(env, "request", "a ticket without a holder");
	if (r->move == ARBITER_ACTIVATE) /* every takeover begins here */
		reserve_release(&env->reserve);
	return env->aops->request(env->arbiter, r, done, ctx);
}

const struct ticket *arbiter_ticket(const struct env *env)
{
	return env->aops->ticket(env->arbiter);
}

void arbiter_ceased(struct env *env)
{
	env->aops->ceased(env->arbiter);
}
