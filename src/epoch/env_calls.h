/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * env_calls.h - how a VM's driver, gate and arbiter are called: one thin function
 * for each member of their ops tables, which says what it does and returns.
 *
 * Here, once, is checked when a member may be called (the diagrams in driver.h and
 * gate.h).  A call that comes at another time is a mistake of ours: it is logged,
 * and goes through all the same, since no mistake of ours may cost a guest (S10).
 * With REMUS_STRICT in the environment, as in the tests, it ends the process.
 */
#ifndef REMUS_ENV_CALLS_H
#define REMUS_ENV_CALLS_H

#include "env.h"

/* An event of the driver's tells what it is now, before anybody acts on it. */
void driver_is(struct env *env, enum env_guest now);

/* ---- the driver ---- */

int driver_boot(struct env *env, const int *net_fd, char *err, size_t err_bytes);
int driver_standby(struct env *env, const int *net_fd, char *err,
		   size_t err_bytes);
int driver_activate(struct env *env, const void *state, size_t bytes, char *err,
		   size_t err_bytes);
/* False: the driver need not be told what changes. */
bool driver_hears_of_changes(const struct env *env);
void driver_changes(void *env, gfn_t page); /* a stage_changes_fn */
void driver_committed(struct env *env, struct page_bitmap *changed,
		     const void *state, size_t bytes);
void driver_committed_ago(struct env *env, uint64_t ns);
int driver_suspend(struct env *env);
int driver_suspend_briefly(struct env *env);
void driver_resume_ahead(struct env *env);
int driver_resume(struct env *env);
int driver_track_start(struct env *env, char *err, size_t err_bytes);
int driver_collect(struct env *env, struct page_bitmap *dirty);
int driver_next_tracker(struct env *env, char *err, size_t err_bytes);
int driver_settled(struct env *env, char *err, size_t err_bytes);
int driver_keep(struct env *env, char *path, char *err, size_t err_bytes);
int driver_use(struct env *env, const char *path);
/* keep(NULL) and use(NULL): the memory's file goes with the memory.  Nothing happens without a
 * permit for COPY_PRESERVED. */
void driver_unkeep(struct env *env, const struct discard_permit *permit);
void driver_disuse(struct env *env, const struct discard_permit *permit);
bool driver_leave_memory(struct env *env); /* false: the driver cannot */
bool driver_unmap_ahead(struct env *env, bool ours); /* false: no event comes */
void driver_announce(struct env *env);
int driver_powerdown(struct env *env);
uint64_t driver_stood_us(const struct env *env); /* UINT64_MAX: not known */
int driver_slow(struct env *env, uint32_t run_ppm); /* -EOPNOTSUPP: it cannot */
bool driver_idle(const struct env *env);
int driver_reset(struct env *env);
void driver_recover(struct env *env);
/* False, and nothing happens, without a permit for env_copy(). */
bool driver_kill(struct env *env, const struct discard_permit *permit);
bool driver_cancel_activate(struct env *env);
uint8_t *driver_ram(const struct env *env);
uint64_t driver_npages(const struct env *env);
uint64_t driver_machine(const struct env *env);
const char *driver_unfit(const struct env *env);

/* ---- the gate ---- */

int gate_guest_fd(struct env *env, unsigned int card);
int gate_attach(struct env *env, const struct guest_vifs *vifs, char *err, size_t err_bytes);
void gate_hold(struct env *env, uint64_t epoch);
int gate_barrier(struct env *env, uint64_t epoch);
void gate_segments(const struct env *env, uint64_t epoch, struct segments *out);
void gate_put(struct env *env, const void *frame, size_t len);
int gate_release(struct env *env, const struct permit *p);
int gate_open(struct env *env, const struct permit *p);
void gate_shut(struct env *env);

/* ---- the arbiter ---- */

int arbiter_ask(struct env *env, const struct arbiter_request *r,
		arbiter_done done, void *ctx);
const struct ticket *arbiter_ticket(const struct env *env);
void arbiter_ceased(struct env *env);

#endif
