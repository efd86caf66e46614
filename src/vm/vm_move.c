/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_move.c - see vm_move.h. */
#include "vm_move.h"

#include <errno.h>
#include <qb/qblog.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "conn.h"
#include "env_calls.h"
#include "frame_queue.h"
#include "peer_ask.h"
#include "util.h"
#include "vm_input.h"
#include "vm_internal.h"

#define LINGER_MS 200 /* for frames that are on their way, and switches that learn slowly */

enum move_step {
	MOVE_BEGINS = 0,
	MOVE_LEAVES,	 /* from: it is handed over; to: we wait for that */
	MOVE_ENDS,	 /* from: it ends here */
	MOVE_ENDED,	 /* from: nobody has been told */
	MOVE_STARTS,	 /* to: it is started here; from: we wait for that */
	MOVE_LINGERS,	 /* it is done, but for WIRE_INPUT */
};

struct move {
	struct vm *vm;
	bool from;	   /* the guest runs here, or ran */
	enum move_step step;
	struct conn *conn; /* NULL: it is gone */
	bool greets;	   /* we made it, and wait for the peer's HELLO */
	struct ipc_request *req; /* NULL: the other node was asked */
	uint64_t generation, epoch; /* that it ended at */
	uint64_t began_ns;
	struct frame_queue *input; /* to */
	struct loop_timer linger;
};

static const char *peer_of(const struct vm *vm) { return env_peer(&vm->env)->name; }
static const char *name_of(const struct vm *vm) { return vm->env.cfg->name; }

/* ---- the end ---- */

static void end_command(struct move *m)
{
	if (vm_op_is(m->vm, OP_MOVE))
		vm_op_ok(m->vm, NULL);
	m->vm->op.unmapped = NULL;
}

static void on_lingered(void *data)
{
	vm_move_free(data);
}

static void finish(struct move *m)
{
	struct vm *vm = m->vm;

	if (m->req != NULL)
		ipc_reply_ok(m->req, json_pack("{s:s, s:b, s:I}", "runs_on",
			m->from ? peer_of(vm) : env_self(&vm->env)->name, "here", !m->from,
			"took_us", (json_int_t)((now_mono_ns() - m->began_ns) / 1000)));
	end_command(m);
	m->step = MOVE_LINGERS;
	if (loop_timer_set(&m->linger, vm->env.loop, QB_LOOP_MED,
					   LINGER_MS * NS_PER_MS, vm, on_lingered) < 0)
		vm_move_free(vm);
}

static void fail(struct move *m, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

/* The other node's user hears of it too, while there is a connection. */
static void fail(struct move *m, const char *fmt, ...)
{
	struct wire_refuse r = { .code = WIRE_REFUSE_BUSY, .generation = m->generation };
	uint8_t frame[WIRE_SMALL_MAX];
	char why[512];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(why, sizeof(why), fmt, ap);
	va_end(ap);
	qb_log(LOG_WARNING, "%s: not moved: %s", name_of(m->vm), why);
	snprintf(r.text, sizeof(r.text), "%.*s", WIRE_TEXT_MAX, why);
	if (m->conn != NULL)
		conn_send(m->conn, frame, wire_put_refuse(frame, &r));
	if (m->req != NULL)
		ipc_reply_error(m->req, "%s", why);
	end_command(m);
	vm_move_free(m->vm);
}

/* ---- from: the guest leaves this node ---- */

static void tell(const struct move *m, unsigned int type)
{
	struct wire_handover h = { .generation = m->generation, .epoch = m->epoch };
	uint8_t frame[WIRE_SMALL_MAX];

	conn_send(m->conn, frame, wire_put_handover(frame, type, &h));
}

static void hand_over(struct vm *vm)
{
	struct move *m = vm->move;
	char err[1024];

	m->step = MOVE_LEAVES;
	if (!vm_is_primary(vm))
		fail(m, "%s does not run on %s any more", name_of(vm), env_self(&vm->env)->name);
	else if (primary_handover(vm->primary, false, err, sizeof(err)) < 0)
		fail(m, "%s", err);
}

static void leave(struct move *m)
{
	vm_unmap_before_handover(m->vm, hand_over);
}

/* Its last epoch is at the other node, and it is being ended. */
static void left(struct move *m)
{
	struct vm_status st = { 0 };

	primary_status(m->vm->primary, &st);
	m->epoch = st.epoch_committed;
	m->generation = arbiter_ticket(&m->vm->env)->generation;
	m->step = MOVE_ENDS;
}

static int call_peer(struct move *m, char *err, size_t err_bytes);

static void not_told(struct move *m, const char *why)
{
	fail(m,
	     "the guest has stopped here with nothing lost, but %s cannot be notified (%s): run "
	     "'remusctl activate %s' there", peer_of(m->vm), why, name_of(m->vm));
}

static void tell_ended(struct move *m)
{
	m->step = MOVE_STARTS;
	tell(m, WIRE_HANDOVER);
}

/* Nothing of it is left here.  A connection that was lost meanwhile is made anew, once. */
static void ended(struct move *m)
{
	char err[256];

	m->step = MOVE_ENDED;
	if (m->conn != NULL)
		tell_ended(m);
	else if (call_peer(m, err, sizeof(err)) < 0)
		not_told(m, err);
}

/* ---- to: it comes here ---- */

static void on_granted(void *ctx, int rc, const struct permit *permit, const char *why)
{
	struct vm *vm = ctx;
	struct move *m = vm->move;

	if (m == NULL || m->from || m->step != MOVE_STARTS)
		return;
	if (rc < 0)
		fail(m, "%s", why);
	else if (!vm_is_backup(vm))
		fail(m, "the role of %s changed meanwhile", env_self(&vm->env)->name);
	else
		vm_begin_activate(vm, permit, "move");
}

/* It had a backup, and is to have one again; under Pacemaker with its promotion. */
static void runs(struct move *m)
{
	char resource[128];

	if (*vm_cluster_resource(m->vm, resource, sizeof(resource)) == '\0')
		primary_protect(m->vm->primary);
	if (m->conn != NULL)
		tell(m, WIRE_HANDOVER_ACK);
	finish(m);
}

static void start(struct move *m, const struct wire_handover *h)
{
	struct arbiter_request r = { .move = ARBITER_ACTIVATE };
	struct vm *vm = m->vm;
	char err[256] = "";

	m->generation = h->generation;
	m->epoch = h->epoch;
	m->step = MOVE_STARTS;
	/* With takeover = clients, the end of the link may have begun it. */
	if (vm_is_activating(vm) || vm->takeover == TAKEOVER_ASKS)
		return;
	if (vm_is_primary(vm))
		runs(m);
	else if (!vm_is_backup(vm) || standby_epoch(vm->standby) != h->epoch ||
	    arbiter_ticket(&vm->env)->generation != h->generation)
		fail(m, "%s does not have epoch %llu, at which the guest stopped",
		     env_self(&vm->env)->name, (unsigned long long)h->epoch);
	else if (standby_may_activate(vm->standby, vm->env.aops->judges, err, sizeof(err)) < 0)
		fail(m, "%s", err);
	else if (arbiter_ask(&vm->env, &r, on_granted, vm) < 0)
		fail(m, "the arbiter is busy: run 'remusctl activate %s' on %s", name_of(vm),
		     env_self(&vm->env)->name);
}

/* ---- both: what comes over the connection ---- */

static void say_hello(const struct vm *vm, struct conn *c, enum wire_role role, bool asks)
{
	peer_send_hello(&vm->env, c, role, VM_MOVE_CAPABILITY, asks);
}

static bool is_hello(const struct vm *vm, unsigned int type, const uint8_t *payload, size_t len,
		     struct wire_hello *h)
{
	return type == WIRE_HELLO && wire_get_hello(payload, len, h) == 0 &&
	       (h->capabilities & VM_MOVE_CAPABILITY) != 0 && strcmp(h->vm, name_of(vm)) == 0 &&
	       strcmp(h->node, peer_of(vm)) == 0;
}

/* The first copy may have begun anew since the command was given. */
static void ready(struct move *m)
{
	m->step = MOVE_LEAVES;
	m->epoch = standby_epoch(m->vm->standby);
	m->generation = arbiter_ticket(&m->vm->env)->generation;
	if (m->epoch > 0)
		tell(m, WIRE_HANDOVER_ACK);
	else
		fail(m, "%s has no complete replica of the guest yet", env_self(&m->vm->env)->name);
}

static void got_hello(struct move *m, unsigned int type, const uint8_t *payload, size_t len)
{
	struct wire_refuse r = { 0 };
	struct wire_hello h;

	m->greets = false;
	if (type == WIRE_REFUSE && wire_get_refuse(payload, len, &r) == 0 &&
	    r.code == WIRE_REFUSE_BUSY)
		fail(m, "%s: %s", peer_of(m->vm), r.text);
	else if (!is_hello(m->vm, type, payload, len, &h))
		fail(m, "the remusd on %s does not take part in a move: see its log", peer_of(m->vm));
	else if (h.role != (m->from ? WIRE_ROLE_BACKUP : WIRE_ROLE_PRIMARY))
		fail(m, "%s is not the %s of %s", peer_of(m->vm), m->from ? "backup" : "primary",
		     name_of(m->vm));
	else if (m->step == MOVE_ENDED)
		tell_ended(m);
	else if (m->from)
		leave(m);
	else
		ready(m);
}

static void got_frame(struct move *m, unsigned int type, const uint8_t *payload, size_t len)
{
	struct wire_handover h = { 0 };
	struct wire_refuse r;

	if (m->greets)
		got_hello(m, type, payload, len);
	else if (type == WIRE_INPUT && !m->from)
		vm_input_take(m->vm, &m->input, payload, len);
	else if (m->step == MOVE_LINGERS)
		vm_move_free(m->vm);
	else if (type == WIRE_REFUSE && wire_get_refuse(payload, len, &r) == 0)
		fail(m, "%s: %s", peer_of(m->vm), r.text);
	else if (type == WIRE_HANDOVER && !m->from && m->step <= MOVE_LEAVES &&
		 wire_get_handover(payload, len, &h) == 0)
		start(m, &h);
	else if (type == WIRE_HANDOVER_ACK && m->from && m->step == MOVE_BEGINS)
		leave(m);
	else if (type == WIRE_HANDOVER_ACK && m->from && m->step == MOVE_STARTS)
		finish(m);
	else
		fail(m, "%s sent a message that is out of order", peer_of(m->vm));
}

/* Where is the guest now? */
static void lost(struct move *m, const char *why)
{
	const char *name = name_of(m->vm), *peer = peer_of(m->vm);

	m->conn = NULL;
	m->greets = false;
	if (m->step == MOVE_BEGINS)
		fail(m, "%s cannot be asked: %s", peer, why);
	else if (m->step == MOVE_ENDED)
		not_told(m, why);
	else if (m->step == MOVE_STARTS && m->from)
		fail(m,
		     "the guest has stopped here, and %s was asked to resume it, but is "
		     "unreachable (%s): see 'remusctl status %s' there; if it does not run, use "
		     "'remusctl activate %s' there", peer, why, name, name);
	else if (m->step == MOVE_LEAVES && !m->from)
		fail(m,
		     "%s is unreachable (%s): see 'remusctl status %s' there; only if the guest has "
		     "stopped there, use 'remusctl activate %s' here", peer, why, name, name);
	/* else: it still stays or ends here, and ended() tells; or it starts here */
}

/* ---- a connection that we made ---- */

static void on_up(void *ctx, struct conn *c)
{
	say_hello(ctx, c, WIRE_ROLE_PRIMARY, true);
}

static void on_frame(void *ctx, struct conn *c, unsigned int type, const uint8_t *payload,
		     size_t len)
{
	struct vm *vm = ctx;

	if (vm->move != NULL && vm->move->conn == c)
		got_frame(vm->move, type, payload, len);
}

static void on_room(void *ctx, struct conn *c)
{
	(void)ctx;
	(void)c;
}

static void on_down(void *ctx, struct conn *c, int rc, const char *why)
{
	struct vm *vm = ctx;

	(void)rc;
	if (vm->move != NULL && vm->move->conn == c)
		lost(vm->move, why);
}

static int call_peer(struct move *m, char *err, size_t err_bytes)
{
	static const struct conn_ops ops = { on_up, on_frame, on_room, on_down };
	const struct vm_node *peer = env_peer(&m->vm->env);
	struct conn_params p = env_conn(&m->vm->env, &ops, m->vm);
	int rc = conn_connect(&m->conn, &p, (const struct sockaddr *)&peer->addr, peer->addr_bytes,
			      err, err_bytes);

	m->greets = rc == 0;
	if (rc < 0)
		m->conn = NULL;
	return rc;
}

static struct move *begin(struct vm *vm)
{
	struct move *m = calloc(1, sizeof(*m));

	if (m == NULL)
		return NULL;
	vm_move_free(vm); /* the previous one may linger */
	m->vm = vm;
	m->from = vm_is_primary(vm);
	m->began_ns = now_mono_ns();
	vm->move = m;
	vm->op.kind = OP_MOVE; /* no other command meanwhile; `m` has the request */
	return m;
}

void vm_move(struct vm *vm, struct ipc_request *req)
{
	struct move *m = begin(vm);
	char err[256];

	if (m == NULL) {
		if (req != NULL)
			ipc_reply_error(req, "out of memory");
		return;
	}
	m->req = req;
	if (call_peer(m, err, sizeof(err)) < 0)
		fail(m, "%s cannot be asked: %s", peer_of(vm), err);
}

/* ---- one that the peer made ---- */

static void refuse_busy(const struct vm *vm, struct conn *c)
{
	struct wire_refuse r = { .code = WIRE_REFUSE_BUSY };
	uint8_t frame[WIRE_SMALL_MAX];

	snprintf(r.text, sizeof(r.text), "%s there, or another command is under way: try again",
		 vm_phase_name(vm));
	conn_send(c, frame, wire_put_refuse(frame, &r));
	conn_close(c);
}

bool vm_move_heard(void *ctx, struct conn *c, unsigned int type, const uint8_t *payload,
		   size_t len)
{
	struct vm *vm = ctx;
	struct wire_hello h;

	if (vm->move != NULL && vm->move->conn == c) {
		if (type == 0)
			lost(vm->move, "the connection was closed");
		else
			got_frame(vm->move, type, payload, len);
		return true;
	}
	if (!is_hello(vm, type, payload, len, &h))
		return false;
	if (vm_is_busy(vm) || (!vm_is_primary(vm) && !vm_is_backup(vm)) || begin(vm) == NULL) {
		refuse_busy(vm, c);
		return true;
	}
	vm->move->conn = c;
	say_hello(vm, c, vm->move->from ? WIRE_ROLE_PRIMARY : WIRE_ROLE_BACKUP, false);
	return true;
}

/* ---- what becomes of the guest here ---- */

bool vm_move_diverts(void *ctx)
{
	const struct vm *vm = ctx;
	const struct move *m = vm->move;

	return m != NULL && m->from && m->conn != NULL && !m->greets &&
	       (!vm_is_primary(vm) || primary_guest_is_leaving(vm->primary));
}

void vm_move_divert(void *ctx, const uint8_t *nic, const void *frame, size_t len)
{
	const struct vm *vm = ctx;

	vm_input_send(vm->move->conn, nic, frame, len);
}

void vm_move_phase(struct vm *vm)
{
	struct move *m = vm->move;

	if (m == NULL || m->step == MOVE_LINGERS)
		return;
	if (!m->from && vm_is_primary(vm))
		vm_input_deliver(vm, m->input);
	if (m->from && m->step == MOVE_LEAVES && vm_is_ending(vm))
		left(m);
	else if (m->from && m->step == MOVE_ENDS && vm_is_preparing(vm))
		ended(m);
	else if (!m->from && m->step == MOVE_STARTS && vm_is_primary(vm))
		runs(m);
	else if (vm_is_stopping(vm))
		fail(m, "the remusd on %s was asked to exit", env_self(&vm->env)->name);
	else if (vm_has_failed(vm) && m->step != MOVE_ENDED &&
		 !(m->from && m->step == MOVE_STARTS))
		fail(m, "failed on %s: %s", env_self(&vm->env)->name, vm->reason);
}

void vm_move_failed(struct vm *vm, const char *why)
{
	if (vm->move != NULL && vm->move->step == (vm->move->from ? MOVE_LEAVES : MOVE_STARTS))
		fail(vm->move, "%s", why);
}

void vm_move_free(struct vm *vm)
{
	if (vm->move == NULL)
		return;
	conn_close(vm->move->conn);
	loop_timer_cancel(&vm->move->linger);
	frame_queue_free(vm->move->input);
	free(vm->move);
	vm->move = NULL;
}
