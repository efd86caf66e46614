/* SPDX-License-Identifier: GPL-2.0-or-later */
/* env.h - what the primary's and the backup's side of one VM share. */
#ifndef REMUS_ENV_H
#define REMUS_ENV_H

#include <qb/qbloop.h>

#include "arbiter.h"
#include "conn.h"
#include "disks.h"
#include "driver.h"
#include "fitness.h"
#include "gate.h"
#include "peer_config.h"
#include "reserve.h"
#include "vm_config.h"
#include "wire.h"

struct primary;

/* What the driver is, as its events told (driver.h): env_calls.h goes by it. */
enum env_guest {
	ENV_EMPTY = 0,
	ENV_CHANGING, /* a call that ends in an event is under way */
	ENV_STANDBY,
	ENV_RUNNING,
	ENV_STOPPED,  /* its device state is awaited */
	ENV_SUSPENDED,
};

/* Everything outlives the sides; nothing is NULL but `apart`, `asker`, `paths` and
 * `disks`.  The ops are called by env_calls.h. */
struct env {
	qb_loop_t *loop;
	struct apart *apart; /* reads what peers send; NULL: remusd does */
	struct vm_config *cfg;
	uint8_t other_key[VM_KEY_BYTES_MAX]; /* key_file.h */
	size_t other_key_bytes;
	int self; /* index of this node in cfg->node */
	const struct driver_ops *dops;
	struct driver *driver;
	enum env_guest guest;
	bool lives; /* from running() to gone() */
	const struct gate_ops *gops;
	struct gate *gate;
	struct addresses addresses; /* of the guest, wherever it runs */
	struct clients clients;
	struct paths *paths;
	struct fitness fitness;
	struct reserve reserve; /* of a backup, for its takeover */
	struct peer_config config;
	struct disks *disks; /* NULL: the guest writes to none */
	const struct arbiter_ops *aops;
	struct arbiter *arbiter;
	/* Whom the arbiter's answer to a primary is for: it may come when that
	 * primary is no more. */
	struct primary *asker;
};

static inline const struct vm_node *env_self(const struct env *env)
{
	return &env->cfg->node[env->self];
}

static inline const struct vm_node *env_peer(const struct env *env)
{
	return &env->cfg->node[!env->self];
}

/* What the driver holds, if it holds anything. */
static inline enum copy_kind env_copy(const struct env *env)
{
	return env->lives ? COPY_GUEST : COPY_CHECKPOINT;
}

/* The members of a HELLO that both roles fill in alike. */
void env_hello(const struct env *env, enum wire_role role,
	       struct wire_hello *out);

/* A connection of this VM's, between its nodes. */
struct conn_params env_conn(const struct env *env, const struct conn_ops *ops, void *ctx);

/* link_timeout is short where output waits for a dead backup, or a takeover for a dead primary.
 * During the copy to a new backup neither does, and each break begins that copy anew: on a busy
 * host it would never end.  So the connection is `patient` until then.  `c` may be NULL. */
#define ENV_PATIENT_MS 1500
void env_conn_patient(const struct env *env, struct conn *c, bool patient);

#endif
