/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * room.c - guests come before backups when ram_dir is short.
 *
 * Pacemaker plans nothing while a start runs, so a start that lacks the memory fails.  The hook "held"
 * then bans other VMs' instances from this node, and has the start tried again once they have left.
 * Their own agents see to it that no last copy ends (leave.c).  The bans end with the wait.
 */
#include "phases.h"

#define SEEK_EVERY_S 6	 /* also the time that another node gets to boot the guest */
#define EVICTIONS_MAX 32 /* in one round */

bool ra_has_room(struct turn *t)
{
	return ra_read(t, SOURCE_ROOM)->free_bytes >= ra_config(t, CONFIG_FILE)->ram_bytes;
}

/* Also for a probe, because the node may have died during a wait. */
void ra_end_evictions(struct turn *t)
{
	if (t->r.lacks_room_s == 0 && ra_config(t, CONFIG_FILE)->ram_bytes != 0 &&
	    ra_is(t, VM_HAS_EVICTED))
		STEP(t, STEP_END_EVICTIONS);
}

static void end_wait(struct turn *t)
{
	if (t->r.lacks_room_s == 0)
		return;
	t->r.lacks_room_s = t->r.sought_room_s = 0;
	TELL(t, TOPIC_WAITS, NULL);
	THEN(t, ra_end_evictions);
}

/* ---- the start ---- */

/* Where all VMs fit, starts need not wait for each other. */
static bool is_tight(struct turn *t)
{
	return ra_read(t, SOURCE_ROOM)->free_bytes <
	       ra_config(t, CONFIG_FILE)->ram_bytes + ra_read(t, SOURCE_DEMAND)->demand_bytes;
}

/* remusd would wait for memory here, while a failure sends the instance to a spare node, or makes room. */
static void count_room(struct turn *t)
{
	const struct config_facts *c = ra_config(t, CONFIG_FILE);

	if (!ra_has_room(t) && (c->has_spare_nodes || ra_read(t, SOURCE_TENANTS)->tenants != 0)) {
		t->r.lacks_room_s = t->r.sought_room_s = t->now_s;
		FAIL(t, OCF_ERR_GENERIC,
		     "%s has %" PRIu64
		     " MiB free, less than the guest's memory of %s: enlarge it (mount -o remount,size=...)%s",
		     c->ram_dir, t->facts->free_bytes >> 20, c->memory, t->call->cleanup_advice);
	}
	if (ra_has_room(t) && is_tight(t))
		t->m.free_bytes = t->facts->free_bytes;
	else
		STEP(t, STEP_UNLOCK, .lock = LOCK_ROOM);
	THEN(t, end_wait);
}

/* A preserved copy has its memory, and so has a guest that comes from libvirt. */
void ra_claim_room(struct turn *t)
{
	if (ra_config(t, CONFIG_FILE)->ram_bytes == 0 || ra_exists(t, FILE_KEPT) ||
	    ra_exists(t, FILE_INCOMING))
		return;
	STEP(t, STEP_LOCK, .lock = LOCK_ROOM, .timeout_s = t->m.timeout_s / 4);
	THEN(t, count_room);
}

/* remusd answers before it has reserved the memory, which takes up to a second for each gigabyte. */
void ra_end_claim(struct turn *t)
{
	if (t->m.free_bytes == 0)
		return;
	if (ra_read(t, SOURCE_ROOM)->free_bytes <=
		    t->m.free_bytes - ra_config(t, CONFIG_FILE)->ram_bytes ||
	    !ra_wait(t, at_most(HANGS_S + ra_ram_gib(t), t->m.timeout_s / 4), POLL_MS / 4))
		STEP(t, STEP_UNLOCK, .lock = LOCK_ROOM);
}

/* ---- who gives way ---- */

/* A backup gives way to a guest, and to a backup of a higher priority.  A protected guest can move to
 * its backup's node.  An empty instance without a score cannot boot its own guest. */
static bool may_give_way(const struct turn *t, const struct tenant *tenant, bool for_guest)
{
	if (tenant->is_leaving || tenant->is_unmanaged)
		return false;
	if (is_backup(tenant->state) && tenant->has_guest_elsewhere)
		return for_guest || tenant->priority < t->facts->priority;
	return for_guest && (tenant->state == GUEST_PROTECTED ||
			     (tenant->state == BACKUP_EMPTY && !tenant->has_score));
}

/* Of equal priority, an incomplete backup is the smallest loss, and a move the greatest. */
static bool goes_before(const struct tenant *a, const struct tenant *b)
{
	static const int loss[INSTANCE_STATES] = { [BACKUP_STANDBY] = 1, [GUEST_PROTECTED] = 2 };

	if (a->priority != b->priority)
		return a->priority < b->priority;
	if (loss[a->state] != loss[b->state])
		return loss[a->state] < loss[b->state];
	return a < b;
}

/* The one that gives way after `previous`, which may be NULL.  NULL: there is none. */
static const struct tenant *next_to_go(const struct turn *t, const struct tenant *previous,
				       bool for_guest)
{
	const struct tenant *next = NULL;

	for (const struct tenant *o = t->facts->tenant; o < t->facts->tenant + t->facts->tenants;
	     o++)
		if (may_give_way(t, o, for_guest) &&
		    (previous == NULL || goes_before(previous, o)) &&
		    (next == NULL || goes_before(o, next)))
			next = o;
	return next;
}

/* A banned guest that has lost its backup since then refuses to leave.  Its instance is blocked while the
 * ban lasts, and so are the resources that depend on it. */
static bool has_banned_last_copy(const struct facts *f)
{
	for (const struct tenant *o = f->tenant; o < f->tenant + f->tenants; o++)
		if (o->is_leaving && is_guest(o->state) && o->state != GUEST_PROTECTED)
			return true;
	return false;
}

/* False: all of them together would not make enough, so none is asked. */
static bool make_room(struct turn *t, bool for_guest)
{
	const struct facts *f = ra_read(t, SOURCE_TENANTS);
	uint64_t bytes = ra_read(t, SOURCE_ROOM)->free_bytes;
	const struct tenant *o = NULL;
	unsigned int count = 0;

	if (has_banned_last_copy(f)) {
		STEP(t, STEP_END_EVICTIONS);
		return false;
	}
	for (unsigned int i = 0; i < f->tenants; i++)
		bytes += f->tenant[i].is_leaving ? f->tenant[i].ram_bytes : 0;
	for (; bytes < ra_config(t, CONFIG_FILE)->ram_bytes; count++) {
		o = next_to_go(t, o, for_guest);
		if (o == NULL)
			return false;
		bytes += o->ram_bytes;
	}
	o = NULL;
	for (unsigned int i = 0; i < count && i < EVICTIONS_MAX; i++) {
		o = next_to_go(t, o, for_guest);
		LOG(t, LOG_WARNING, "%s leaves %s, whose memory is short", o->resource,
		    NAME(t, t->self));
		STEP(t, STEP_CONSTRAIN, .resource = o->resource,
		     .name = TEXT(t, EVICTION_INFIX "%s-%s", t->call->resource, NAME(t, t->self)),
		     .nodes = t->self, .text = "-INFINITY");
	}
	return true;
}

/* ---- the wait ---- */

/* For the stop that follows the failed start. */
void ra_begin_awaiting_room(struct turn *t)
{
	if (t->r.lacks_room_s == 0)
		return;
	STEP(t, STEP_RENEW_HOOK, .complaint = "nothing makes room for the VM");
	STEP(t, STEP_RUN_HOOK, .text = "held");
}

static bool may_boot_here(struct turn *t)
{
	const struct claim *own = ra_read(t, SOURCE_STORED_TICKET)->stored_ticket;

	return own != NULL && ra_may_offer(t, own).answer == VERDICT_YES;
}

/* A guest that has refused to stop needs the memory for itself: its backup is its only way off that node. */
static bool is_to_leave(struct turn *t, node_set guest)
{
	return (ra_nodes(t, NODES_DEMOTE_FAILED) | ra_nodes(t, NODES_STOP_FAILED)) & guest;
}

/* Once the guest runs, its agent has this node tried again every minute. */
static void seek_room(struct turn *t)
{
	node_set guest = ra_nodes(t, NODES_WITH_GUEST),
		 others = ra_nodes(t, NODES_REPORTING) & ~guest;

	t->r.sought_room_s = t->now_s;
	if (!ra_is(t, CLUSTER_CIB_READ) || !ra_is(t, CLUSTER_HAS_QUORUM) ||
	    ra_is(t, VM_IS_UNMANAGED))
		return;
	if (ra_order(t) == ORDER_STOP || (guest != 0 && others != 0)) {
		THEN(t, end_wait);
	} else if (!(ra_nodes(t, NODES_START_FAILED) &
		     t->self)) { /* the next start has time to come */
		if (!is_within(t, t->r.lacks_room_s, LISTED_S))
			THEN(t, end_wait);
	} else if (ra_has_room(t)) {
		t->r.lacks_room_s = t->now_s;
		STEP(t, STEP_UNLOCK, .lock = LOCK_QUEUE); /* the probe needs it */
		STEP(t, STEP_CLEAN_UP, .nodes = t->self, .name = "start");
	} else if (ra_nodes(t, NODES_BUSY) != 0 || (others & ra_nodes(t, NODES_WITH_SCORE)) ||
		   (ra_nodes(t, NODES_UNAVAILABLE) & t->self)) {
		return; /* another node may yet take the instance, or boot the guest */
	} else if (guest != 0) {
		if (!make_room(t, is_to_leave(t, guest)))
			THEN(t, end_wait);
	} else if (may_boot_here(t)) {
		bool comes = make_room(t, true);

		TELL(t, TOPIC_WAITS,
		     TEXT(t, "the guest waits for %s of memory in %s on %s%s",
			  ra_config(t, CONFIG_FILE)->memory, ra_config(t, CONFIG_FILE)->ram_dir,
			  NAME(t, t->self),
			  comes ? ", which other VMs are leaving" :
				  ": enlarge it, or stop another VM"));
	}
}

/* One round of the hook. */
void ra_await_room(struct turn *t)
{
	if (!ra_is_absent(t))
		THEN(t, end_wait);
	else if (ra_has_room(t) || !is_within(t, t->r.sought_room_s, SEEK_EVERY_S))
		THEN(t, seek_room);
}
