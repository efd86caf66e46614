/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_source_peer.c - two nodes tell each other of their disks, on a connection of its own:
 *
 *	HELLO ──▶    ◀── HELLO, DISK_STATE    DISK_STATE ──▶
 */
#include <qb/qblog.h>
#include <stdio.h>
#include <string.h>

#include "conn.h"
#include "peer_ask.h"
#include "util.h"
#include "vm_internal.h"

#define ASK_TIMEOUT_MS 3000u
#define BELIEVED_MS 10000u
/* A store that has not started by then is not waited for. */
#define STARTING_MS 20000u
/* A peer that cannot open its disks is restarted again and again, and is not waited for each time. */
#define STARTS_AGAIN_MS 60000u

enum peer_disks vm_source_peer(const struct vm *vm)
{
	const struct peer_report *r = &vm->source.peer;
	uint64_t now = now_boot_ms();

	if (strcmp(r->node, env_peer(&vm->env)->name) != 0)
		return PEER_DISKS_SILENT;
	if (now - r->heard_ms > BELIEVED_MS ||
	    (r->state == PEER_DISKS_STARTING && now - r->starting_ms > STARTING_MS))
		return PEER_DISKS_SILENT;
	return r->state;
}

void vm_source_peer_left(struct vm *vm)
{
	if (vm->source.peer.runs && vm_source_peer(vm) == PEER_DISKS_HEARD)
		vm->source.peer.state = PEER_DISKS_SILENT;
}

static void note(struct vm *vm, enum peer_disks state)
{
	struct peer_report *r = &vm->source.peer;

	r->heard_ms = now_boot_ms();
	if (state == PEER_DISKS_HEARD || strcmp(r->node, env_peer(&vm->env)->name) != 0)
		r->still_starting_ms = 0;
	if (state == PEER_DISKS_STARTING) {
		if (r->still_starting_ms == 0 ||
		    r->heard_ms - r->still_starting_ms > STARTS_AGAIN_MS)
			r->starting_ms = r->heard_ms;
		r->still_starting_ms = r->heard_ms;
	}
	r->state = state;
	snprintf(r->node, sizeof(r->node), "%s", env_peer(&vm->env)->name);
}

/* One byte says that the store is not ready. */
static void send_summary(struct vm *vm, struct conn *c)
{
	uint8_t frame[WIRE_HEADER_BYTES + DISK_SUMMARY_BYTES_MAX] = { 0 };
	const struct disk_summary *ours = disks_summary(vm->env.disks);
	/* Under a guest no other store will come to classify the disks. */
	bool final = vm_source_runs(vm) ||
		     (!disks_outdated(vm->env.disks) && !vm->source.summary_is_old);
	size_t bytes = 1;

	if (ours != NULL && final)
		bytes = disk_summary_put_all(frame + WIRE_HEADER_BYTES, ours);
	/* The queue holds a HELLO at most; the end of the connection is reported separately. */
	(void)conn_send(c, frame, wire_put_header(frame, WIRE_DISK_STATE, bytes) + bytes);
}

static void note_target(struct peer_report *r, const struct disk_summary *target)
{
	if (r->target_ms != 0 && memcmp(&target->lineage, &r->target, sizeof(r->target)) == 0 &&
	    memcmp(&target->progress, &r->target_progress, sizeof(r->target_progress)) == 0)
		return;
	r->target = target->lineage;
	r->target_progress = target->progress;
	r->target_ms = r->heard_ms;
}

static void take_summary(struct vm *vm, const uint8_t *payload, size_t len)
{
	const struct disk_summary *ours = disks_summary(vm->env.disks);
	struct disk_summary theirs;

	if (disk_summary_get(payload, len, &theirs) != 0) {
		note(vm, PEER_DISKS_STARTING);
		return;
	}
	vm->source.peer.summary = theirs;
	if (ours != NULL)
		vm->source.peer.ours = ours->lineage;
	note(vm, PEER_DISKS_HEARD);
	if (vm_source_runs(vm))
		note_target(&vm->source.peer, &theirs);
	else if (ours != NULL)
		note_target(&vm->source.peer, ours);
}

static void send_hello(const struct vm *vm, struct conn *c, bool asks)
{
	bool runs = vm_source_runs(vm) || vm_is_starting(vm);

	peer_send_hello(&vm->env, c, asks || runs ? WIRE_ROLE_PRIMARY : WIRE_ROLE_BACKUP,
			VM_SOURCE_CAPABILITY, asks);
}

static bool is_hello(const struct vm *vm, unsigned int type, const uint8_t *payload, size_t len,
		     struct wire_hello *h)
{
	return type == WIRE_HELLO && wire_get_hello(payload, len, h) == 0 &&
	       (h->capabilities & VM_SOURCE_CAPABILITY) != 0 &&
	       strcmp(h->vm, vm->env.cfg->name) == 0;
}

/* ---- we ask ---- */

static void finish(struct vm *vm)
{
	vm->source.asking = NULL;
	vm->source.asked = true;
	vm_source_peer_came(vm);
}

static void on_up(void *ctx, struct conn *c)
{
	send_hello(ctx, c, true);
}

static void on_frame(void *ctx, struct conn *c, unsigned int type, const uint8_t *payload,
		     size_t len)
{
	struct vm *vm = ctx;
	struct wire_hello h;

	if (is_hello(vm, type, payload, len, &h)) {
		vm->source.peer.runs = h.role == WIRE_ROLE_PRIMARY;
		vm->source.peer.is_protected = h.ticket_state == WIRE_TICKET_PROTECTED;
		vm->source.peer.generation = h.generation;
		return;
	}
	if (type == WIRE_DISK_STATE) {
		take_summary(vm, payload, len);
		vm_older_compare(vm);
		send_summary(vm, c);
	} else {
		note(vm, PEER_DISKS_SILENT);
	}
	conn_close(c);
	finish(vm);
}

static void on_room(void *ctx, struct conn *c)
{
	(void)ctx;
	(void)c;
}

static void on_down(void *ctx, struct conn *c, int rc, const char *why)
{
	struct vm *vm = ctx;

	(void)c;
	(void)rc;
	/* Otherwise silence is an answer, and the primary's connection logs its causes. */
	if (vm->source.waits_for_peer)
		qb_log(LOG_NOTICE, "%s: cannot ask the peer about its disks: %s", vm->env.cfg->name,
		       why);
	note(vm, PEER_DISKS_SILENT);
	finish(vm);
}

void vm_source_ask(struct vm *vm)
{
	static const struct conn_ops ops = { on_up, on_frame, on_room, on_down };
	const struct disk_summary *ours = disks_summary(vm->env.disks);
	const struct vm_node *peer = env_peer(&vm->env);
	struct conn_params p = env_conn(&vm->env, &ops, vm);
	char err[256];

	conn_close(vm->source.asking);
	if (ours != NULL)
		vm->source.told = *ours;
	vm->source.asked_ms = now_boot_ms();
	p.timeout_ms = ASK_TIMEOUT_MS;
	if (conn_connect(&vm->source.asking, &p, (const struct sockaddr *)&peer->addr,
			 peer->addr_bytes, err, sizeof(err)) < 0)
		on_down(vm, NULL, 0, err);
}

/* ---- we are asked ---- */

/* Any node of the VM gets an answer; only the peer's summary counts. */
bool vm_source_heard(struct vm *vm, struct conn *c, unsigned int type, const uint8_t *payload,
		     size_t len)
{
	struct wire_hello h;

	if (c == vm->source.asker) {
		vm->source.asker = NULL;
		if (type == WIRE_DISK_STATE) {
			vm->source.peer.runs = false;
			take_summary(vm, payload, len);
		}
		if (type != 0)
			conn_close(c);
		return true;
	}
	if (vm->env.disks == NULL || !is_hello(vm, type, payload, len, &h))
		return false;
	send_hello(vm, c, false);
	send_summary(vm, c);
	if (strcmp(h.node, env_peer(&vm->env)->name) != 0) {
		conn_close(c);
		return true;
	}
	conn_close(vm->source.asker);
	vm->source.asker = c;
	return true;
}
