/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_start.c - what comes before a cold boot: the disks are looked at, the peer is
 * asked, then the arbiter.
 *
 * Two nodes that are told to start one machine at the same time each find the
 * other at it, and neither does.
 */
#include <errno.h>
#include <qb/qblog.h>
#include <stdio.h>

#include "disk_image.h"
#include "disk_job.h"
#include "util.h"
#include "vm_internal.h"
#include "env_calls.h"

static void on_peer(void *ctx, enum peer_says says)
{
	struct vm *vm = ctx;
	const char *name = vm->env.cfg->name, *peer = env_peer(&vm->env)->name;
	char why[512];

	vm->op.peer_ask = NULL;
	if (!vm_op_is(vm, OP_START))
		return;
	switch (says) {
	case PEER_RUNS_IT:
		snprintf(why, sizeof(why), "%s runs on %s already: to move it "
			 "here, 'remusctl demote %s' there, then 'remusctl "
			 "activate %s' here", name, peer, name, name);
		vm_op_error(vm, why);
		break;
	case PEER_STARTS_IT:
		snprintf(why, sizeof(why), "%s is being started on %s at this "
			 "moment: start it on one node", name, peer);
		vm_op_error(vm, why);
		break;
	case PEER_HAS_NONE:
	case PEER_SILENT:
		vm_op_ask(vm, vm->op.granted);
		break;
	}
}

static int check_images(const struct vm_config *c, __attribute__((unused)) void *data, char *err,
			size_t err_bytes)
{
	return disk_images_bootable(c, err, err_bytes);
}

static void on_images(void *ctx, __attribute__((unused)) void *data, int rc, const char *err)
{
	struct vm *vm = ctx;

	if (!vm_op_is(vm, OP_START) || vm->op.peer_ask != NULL)
		return;
	if (rc < 0)
		vm_op_error(vm, err);
	else if (vm->op.asks.peer_is_dead || peer_ask(&vm->op.peer_ask, &vm->env, on_peer, vm) < 0)
		vm_op_ask(vm, vm->op.granted);
}

/* The images are checked before the ticket moves. */
static void ask_peer(struct vm *vm)
{
	static const struct disk_job_kind kind = { check_images, on_images, NULL, 0 };

	disk_job_cancel(&vm->op.images);
	disk_job_run(&vm->op.images, &kind, vm->env.cfg, vm, vm);
}

/* Where the data is counts, not who had the ticket last: a peer with a newer one would end the
 * guest that boots here. */
static bool disks_allow(struct vm *vm, char *why, size_t why_bytes)
{
	const struct peer_report *peer = &vm->source.peer;
	uint64_t *above = &vm->op.asks.told.generation;
	enum boot_choice choice;

	if (vm_disks_bootable(vm, why, why_bytes) < 0)
		return false;
	if (disks_summary(vm->env.disks) == NULL)
		return true;
	if (vm_source_peer(vm) == PEER_DISKS_HEARD && peer->runs && !vm->op.asks.peer_is_dead)
		return true; /* ask_peer() says so */
	choice = vm_source_choose(vm, vm->source.attended, why, why_bytes);
	if (vm_source_peer(vm) == PEER_DISKS_HEARD && !peer->runs && *above < peer->generation &&
	    vm->op.asks.peer_is_dead)
		*above = peer->generation;
	vm->op.asks.outdoes_peer = vm_source_peer(vm) == PEER_DISKS_HEARD && !peer->runs &&
				   (choice == BOOT_ONLY_HERE ||
				    (vm->source.attended && peer->summary.condition == DISKS_KNOWN));
	return choice <= BOOT_IF_ALONE;
}

/* Before the ticket says that the newest disks are here. */
static void on_refreshed(struct vm *vm, const char *error)
{
	char why[VM_SOURCE_TEXT_BYTES];

	if (!vm_op_is(vm, OP_START) || vm->op.peer_ask != NULL)
		return;
	if (error != NULL)
		vm_op_error(vm, error);
	else if (!disks_allow(vm, why, sizeof(why)))
		vm_op_error(vm, why);
	else
		ask_peer(vm);
}

void vm_start(struct vm *vm, const struct arbiter_request *r,
	      arbiter_done done)
{
	disk_job_cancel(&vm->op.images); /* of a start that has failed meanwhile */
	vm->op.asks = *r;
	vm->op.granted = done;
	if (vm->env.disks != NULL)
		vm_source_refresh(vm, on_refreshed);
	else
		ask_peer(vm);
}
