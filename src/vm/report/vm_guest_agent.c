/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_guest_agent.c - see vm_guest_agent.h. */
#include "vm_guest_agent.h"

#include <errno.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <stdlib.h>

#include "env_calls.h"
#include "qga.h"
#include "qga_wire.h"
#include "util.h"
#include "vm_internal.h"

#define POLL_MS 10000
#define RETRY_MS 1000 /* also bounds what a hostile guest can cost */
#define REPLY_MS 5000
#define FREEZE_MS 60000 /* the guest runs its hooks, and writes out its cache */
#define THAW_MS 15000
#define HOLD_MS_MAX 600000

enum job { JOB_NONE = 0, JOB_THAW, JOB_CHECK, JOB_SHUTDOWN, JOB_FREEZE, JOB_ADDRESSES };

struct guest_agent {
	struct vm *vm;
	struct qga *qga;
	enum job job;		 /* under way */
	struct loop_timer timer; /* without a job: the end of a hold or a rest */
	enum { AGENT_UNKNOWN = 0, AGENT_RESPONDS, AGENT_SILENT } state;

	bool checked; /* the agent was asked whether the guest is frozen */
	bool may_be_frozen;
	bool addresses_due;
	bool shutdown_due;
	json_int_t hold; /* of the snapshot that holds the freeze; 0: none */
	uint32_t hold_ms;
	struct ipc_request *freezer, *thawer; /* who waits for a reply */

	bool thaw_logged;
	struct qga_addresses addresses;
};

static const char *name_of(const struct guest_agent *a)
{
	return a->vm->env.cfg->name;
}

/* ---- what comes next ---- */

static enum job next_job(const struct guest_agent *a)
{
	if (a->hold != 0)
		return JOB_NONE;
	if (a->may_be_frozen)
		return JOB_THAW;
	if (!a->checked)
		return JOB_CHECK;
	if (a->shutdown_due)
		return JOB_SHUTDOWN;
	if (a->freezer != NULL)
		return JOB_FREEZE;
	return a->addresses_due ? JOB_ADDRESSES : JOB_NONE;
}

static struct qga_request request_of(const struct guest_agent *a)
{
	static const struct qga_request requests[] = {
		[JOB_THAW] = { "guest-fsfreeze-thaw", REPLY_MS, THAW_MS },
		[JOB_CHECK] = { "guest-fsfreeze-status", REPLY_MS, REPLY_MS },
		[JOB_SHUTDOWN] = { "guest-shutdown", REPLY_MS, UINT32_MAX }, /* success is silent */
		[JOB_FREEZE] = { "guest-fsfreeze-freeze", REPLY_MS, FREEZE_MS },
		[JOB_ADDRESSES] = { "guest-network-get-interfaces", REPLY_MS, REPLY_MS },
	};
	uint32_t half_ms = a->vm->env.cfg->shutdown_timeout_ms / 2;
	struct qga_request r = requests[a->job];

	if (a->shutdown_due) { /* leave time for the button */
		r.sync_ms = (uint32_t)min_u64(r.sync_ms, half_ms);
		r.reply_ms = (uint32_t)min_u64(r.reply_ms, half_ms);
	}
	return r;
}

static void on_done(void *ctx, int rc, const json_t *value, const char *why);
static void on_timer(void *data);

static void interrupt(struct guest_agent *a)
{
	qga_cancel(a->qga);
	a->job = JOB_NONE;
	loop_timer_cancel(&a->timer);
}

static void rest(struct guest_agent *a, uint32_t ms)
{
	if (loop_timer_set(&a->timer, a->vm->env.loop, QB_LOOP_MED, ms * NS_PER_MS, a, on_timer) <
	    0)
		qb_log(LOG_ERR, "%s: cannot create a timer: the guest agent is no longer polled%s",
		       name_of(a), a->may_be_frozen ? ", and the guest may stay frozen" : "");
}

static void advance(struct guest_agent *a)
{
	char why[QGA_ERROR_BYTES];
	struct qga_request r;
	int rc;

	interrupt(a);
	a->job = next_job(a);
	if (a->job == JOB_NONE) {
		rest(a, a->hold != 0 ? a->hold_ms : POLL_MS);
		return;
	}
	if (a->job == JOB_FREEZE)
		a->may_be_frozen = true;
	r = request_of(a);
	rc = qga_ask(a->qga, &r);
	if (rc == 0)
		return;
	snprintf(why, sizeof(why), "cannot open the guest agent's channel: %s", strerror(-rc));
	on_done(a, -EHOSTDOWN, NULL, why);
}

static void on_timer(void *data)
{
	struct guest_agent *a = data;

	if (a->hold != 0)
		qb_log(LOG_WARNING,
		       "%s: the snapshot did not begin within %u ms: thawing the guest", name_of(a),
		       a->hold_ms);
	a->hold = 0;
	a->checked = false;
	a->addresses_due = true;
	advance(a);
}

/* ---- replies ---- */

static void refuse(struct ipc_request **req, const char *what, const char *why)
{
	if (*req != NULL)
		ipc_reply_error(*req, "%s: %s", what, why);
	*req = NULL;
}

static void refuse_all(struct guest_agent *a, const char *why)
{
	refuse(&a->freezer, "cannot freeze the guest's file systems", why);
	refuse(&a->thawer, "the thaw is not confirmed, and remusd keeps trying", why);
}

static void press_button(struct guest_agent *a, const char *why)
{
	int rc = driver_powerdown(&a->vm->env);

	a->shutdown_due = false;
	if (rc == 0)
		qb_log(LOG_NOTICE, "%s: pressed the power button: %s", name_of(a), why);
	else
		qb_log(LOG_ERR, "%s: cannot press the power button: %s", name_of(a), strerror(-rc));
}

static void got_check(struct guest_agent *a, const json_t *status)
{
	a->checked = true;
	a->may_be_frozen = json_is_string(status) &&
			   strcmp(json_string_value(status), "frozen") == 0;
	if (a->may_be_frozen && !a->thaw_logged)
		qb_log(LOG_WARNING, "%s: the guest is frozen, and no snapshot runs: thawing it",
		       name_of(a));
	a->thaw_logged = a->may_be_frozen;
}

static void got_freeze(struct guest_agent *a, json_int_t file_systems)
{
	if (file_systems <= 0) { /* its hook has run, so it is thawed all the same */
		refuse_all(a, "the guest agent has found none");
		return;
	}
	a->hold = (json_int_t)(now_mono_ns() / 1000) + 1;
	ipc_reply_ok(a->freezer, json_pack("{s:I}", "hold", a->hold));
	a->freezer = NULL;
}

static void got_thaw(struct guest_agent *a, json_int_t file_systems)
{
	a->may_be_frozen = false;
	if (file_systems <= 0)
		refuse(&a->thawer, "the freeze did not last",
		       "the guest has rebooted or was thawed");
	else if (a->thawer != NULL)
		ipc_reply_ok(a->thawer, NULL);
	a->thawer = NULL;
}

static void got_failure(struct guest_agent *a, enum job job, int rc, const char *why)
{
	bool refused = rc == -EREMOTEIO;

	/* The agent undoes a freeze that fails (qmp_guest_fsfreeze_freeze_list() in
	 * qga/commands-posix.c).  After any error the next check shows what is left. */
	if (refused || (job == JOB_FREEZE && rc == -EHOSTDOWN))
		a->may_be_frozen = false;
	if (a->shutdown_due)
		press_button(a, job == JOB_SHUTDOWN && rc == -ETIMEDOUT ?
					"the guest agent was asked, and the guest still runs" :
					why);
	refuse_all(a, why);
	rest(a, RETRY_MS);
}

static void set_state(struct guest_agent *a, bool responds, const char *why)
{
	if (responds != (a->state == AGENT_RESPONDS))
		qb_log(LOG_INFO, "%s: %s", name_of(a), responds ? "the guest agent responds" : why);
	a->state = responds ? AGENT_RESPONDS : AGENT_SILENT;
	if (!responds)
		a->addresses.n = 0;
}

static void on_done(void *ctx, int rc, const json_t *value, const char *why)
{
	struct guest_agent *a = ctx;
	enum job job = a->job;

	a->job = JOB_NONE;
	/* An agent may have these commands disabled, or too many interfaces to list. */
	if ((job == JOB_CHECK && rc == -EREMOTEIO) ||
	    (job == JOB_ADDRESSES && (rc == -EREMOTEIO || rc == -EMSGSIZE)))
		rc = 0;
	set_state(a, rc == 0 || rc == -EREMOTEIO, why);
	if (rc < 0) {
		got_failure(a, job, rc, why);
		return;
	}
	switch (job) {
	case JOB_THAW:
		got_thaw(a, json_integer_value(value));
		break;
	case JOB_CHECK:
		got_check(a, value);
		break;
	case JOB_SHUTDOWN:
		press_button(a, "the guest agent's reply is unexpected");
		break;
	case JOB_FREEZE:
		got_freeze(a, json_integer_value(value));
		break;
	case JOB_ADDRESSES:
		qga_wire_addresses(value, &a->addresses);
		a->addresses_due = false;
		break;
	case JOB_NONE:
		break;
	}
	advance(a);
}

/* ---- life ---- */

static void attach(struct vm *vm)
{
	struct guest_agent *a = calloc(1, sizeof(*a));
	char path[VM_SOCKET_PATH_BYTES];

	if (a != NULL && vm_config_guest_agent_socket(vm->env.cfg, path))
		a->qga = qga_new(vm->env.loop, path, on_done, a);
	if (a == NULL || a->qga == NULL) {
		qb_log(LOG_ERR, "%s: out of memory: the guest agent is not used",
		       vm->env.cfg->name);
		free(a);
		return;
	}
	a->vm = vm;
	a->addresses_due = true;
	vm->guest_agent = a;
	advance(a);
}

void vm_guest_agent_free(struct vm *vm)
{
	struct guest_agent *a = vm->guest_agent;

	if (a == NULL)
		return;
	vm->guest_agent = NULL;
	interrupt(a);
	refuse_all(a, "the guest no longer runs here");
	qga_free(a->qga);
	free(a);
}

void vm_guest_agent_phase(struct vm *vm)
{
	if (!vm_has_guest(vm))
		vm_guest_agent_free(vm);
	else if (vm->guest_agent == NULL && vm->env.cfg->guest_agent)
		attach(vm);
}

/* ---- commands ---- */

int vm_guest_agent_powerdown(struct vm *vm)
{
	struct guest_agent *a = vm->guest_agent;
	bool by_agent;

	if (a == NULL)
		return driver_powerdown(&vm->env);
	refuse_all(a, "the guest is being shut down");
	a->hold = 0; /* a frozen guest cannot shut down */
	by_agent = a->shutdown_due = a->state != AGENT_SILENT;
	advance(a);
	return by_agent ? 0 : driver_powerdown(&vm->env);
}

void vm_guest_agent_cancel_powerdown(struct vm *vm)
{
	struct guest_agent *a = vm->guest_agent;

	if (a == NULL || !a->shutdown_due)
		return;
	a->shutdown_due = false;
	advance(a);
}

void vm_guest_agent_freeze(struct vm *vm, struct ipc_request *req, const json_t *args)
{
	json_int_t hold_ms = json_integer_value(json_object_get(args, "hold_ms"));
	struct guest_agent *a = vm->guest_agent;

	if (!vm->env.cfg->guest_agent) {
		ipc_reply_error(req,
				"--quiesce needs the guest agent: write 'guest_agent = on' in the "
				"configuration, install qemu-ga in the guest, and boot it again");
	} else if (a == NULL) {
		ipc_reply_error(req,
				"--quiesce works only on the node that runs the guest: see "
				"'remusctl status %s' on %s",
				vm->env.cfg->name, env_peer(&vm->env)->name);
	} else if (hold_ms <= 0 || hold_ms > HOLD_MS_MAX) {
		ipc_reply_error(req, "a guest may be frozen for at most %d s: lower --timeout",
				HOLD_MS_MAX / 1000);
	} else if (vm->end_wanted) {
		ipc_reply_error(req, "the guest is being shut down: take the snapshot afterwards");
	} else if (a->hold != 0 || a->freezer != NULL || a->thawer != NULL) {
		ipc_reply_error(req, "another snapshot has frozen the guest: try again");
	} else {
		a->freezer = req;
		a->hold_ms = (uint32_t)hold_ms;
		advance(a);
	}
}

void vm_guest_agent_thaw(struct vm *vm, struct ipc_request *req, const json_t *args)
{
	struct guest_agent *a = vm->guest_agent;

	if (a == NULL || a->hold == 0 ||
	    a->hold != json_integer_value(json_object_get(args, "hold"))) {
		ipc_reply_error(req, "the freeze ended before the snapshot began: the guest has "
				     "moved or is being shut down, or --timeout is too short");
		return;
	}
	a->hold = 0;
	a->thawer = req;
	advance(a);
}

static const char *state_to_str(const struct guest_agent *a)
{
	if (a == NULL)
		return "unknown";
	if (a->hold != 0 || a->job == JOB_FREEZE)
		return "frozen";
	if (a->may_be_frozen)
		return "thawing";
	if (a->state == AGENT_UNKNOWN)
		return "unknown";
	return a->state == AGENT_RESPONDS ? "responding" : "silent";
}

void vm_guest_agent_add_status(const struct vm *vm, json_t *status)
{
	const struct guest_agent *a = vm->guest_agent;
	json_t *addresses = json_array();

	for (unsigned int i = 0; a != NULL && i < a->addresses.n; i++)
		json_array_append_new(addresses, json_string(a->addresses.of[i]));
	json_object_set_new(status, "guest_agent",
			    json_string(vm->env.cfg->guest_agent ? state_to_str(a) : "off"));
	json_object_set_new(status, "guest_addresses", addresses);
}
