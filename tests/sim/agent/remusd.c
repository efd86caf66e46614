/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * remusd.c - a model of remusd with replicated disks.  It follows
 * src/epoch/handshake.c and the two sides' status.  A
 * replica is complete or not, and has what clients have seen or not.
 *
 *	connected -> the backup has a replica, the primary moves its ticket -> the backup notes it
 *
 * failover_sim checks the real engines; they know two nodes, and no `keep`.
 */
#include <stdio.h>
#include <string.h>

#include "cluster_world.h"
#include "unfit_kind.h"

/* With witnesses, a host that does not acknowledge is lost within a tick. */
#define LINK_TIMEOUT_MS 1600
#define RETRY_MS (2 * SECOND)
#define TICKET_FILE_HANGS_MS (10 * SECOND)

bool is_hung(const struct instance *i)
{
	return i->d.hung_until_ms > world.now_ms;
}

bool is_kept(const struct instance *i)
{
	return i->kept.kind != NO_COPY && file_read(i->node, state_path(i, "kept")) != NULL;
}

size_t ram_slots_used(const struct node *n)
{
	size_t used = 0;

	EACH_VM(v) {
		const struct instance *i = &v->on[n - world.node];

		used += (i->d.pid != 0 && !i->d.preparing) || is_kept(i);
	}
	return used;
}

bool runs(const struct instance *i)
{
	return i->d.copy.kind == GUEST;
}

static bool is_alone(const struct instance *i)
{
	return i->ticket.state == TICKET_ALONE && is(i->ticket.holder, i->node->name);
}

bool is_protected(const struct instance *i)
{
	return runs(i) && i->d.link != 0 && i->d.synced;
}

static void on_noted(void *instance, int rc, const struct permit *permit, const char *why)
{
	const struct instance *i = instance;

	(void)permit;
	if (rc < 0 && state_dir_works(i->node))
		die("a backup cannot note a ticket: %s", why);
}

static bool note_ticket(struct instance *i, struct ticket told)
{
	const struct arbiter_request r = { .move = ARBITER_NOTE, .told = told };
	struct ticket next;

	return ticket_move(&i->ticket, &r, i->node->name, i->d.peer->node->name, &next, NULL, 0) ==
		       0 &&
	       decisions_ask(i, &r, on_noted) == 0;
}

static void say(const struct instance *i, const char *what)
{
	char ticket[TICKET_STR_MAX];

	tell("%s: remusd of %s: %s [%s of %llu]", i->node->name, i->vm->name, what,
	     ticket_to_str(&i->ticket, ticket, sizeof(ticket)),
	     (unsigned long long)i->ticket.generation);
}

/* ---- the link ---- */

static bool reaches(const struct instance *i)
{
	return connects(REPLICATION, i->node, i->d.peer->node);
}

static void lose_link(struct instance *i, bool left)
{
	i->d.link = 0;
	i->d.parted_ms = now_boot_ms();
	decisions_follow(i);
	decisions_parted(i, left);
}

/* The peer's kernel notices at once, if the network lets it. */
static void hang_up(struct instance *i, bool left)
{
	if (link_works(i))
		lose_link(i->d.peer, left);
	i->d.link = 0;
}

void remusd_leave(struct instance *i)
{
	if (runs(i) && link_works(i))
		i->d.peer->d.copy.kind = NO_COPY;
	hang_up(i, true);
}

static void lose_copy(struct instance *i, enum cause cause)
{
	hang_up(i, i->d.link != 0 && i->d.peer->d.handed_over);
	i->d.copy.kind = NO_COPY;
	i->d.protects = i->d.end_wanted = i->d.handed_over = i->d.activating = i->d.moving = false;
	i->d.off_ms = i->d.qemu_hung_ms = 0;
	oracle_copy_ended(i, cause);
}

void remusd_step_down(struct instance *i, const char *why)
{
	say(i, why);
	lose_copy(i, BY_CLUSTER);
	i->d.failed = false;
	decisions_follow(i);
	decisions_ceased(i);
}

void remusd_give_up(struct instance *i, const char *why)
{
	counts->rescues++;
	oracle_gives_up(i);
	remusd_step_down(i, why);
	i->d.failed = true;
	decisions_follow(i);
}

static uint64_t output_timeout_ms(void)
{
	return world.witnesses ? 2 * SECOND : 5 * SECOND;
}

/* As primary_health.c: a slow backup is not admitted again. */
static bool is_too_slow(const struct instance *backup)
{
	return drives_sync_ms(backup->node) > output_timeout_ms();
}

static void accept_link(struct instance *p, struct instance *b)
{
	bool resumes = !is_alone(p) && b->d.copy.kind == REPLICA &&
		       b->d.copy.seen == p->d.copy.seen;
	enum resync resync = RESYNC_REFUSED;

	if (is_alone(p) && !note_ticket(b, p->ticket))
		return;
	if (!is_alone(p) || !is_too_slow(b))
		resync = resync_begin(p, is_alone(p), resumes);
	p->d.disks_refused = resync == RESYNC_CONFLICT;
	if (resync == RESYNC_REFUSED || resync == RESYNC_CONFLICT) {
		p->d.retry_ms = world.now_ms + RETRY_MS;
		return;
	}
	resumes = resync == RESYNC_NEEDLESS;
	p->d.link = b->d.link = ++world.serial;
	p->d.silent_ms = b->d.silent_ms = p->d.backup_ms = 0;
	p->d.synced = b->d.handed_over = false;
	p->d.due_ms = world.now_ms + draw(100, resumes ? SECOND : world.sync_ms);
	say(p, "connected");
	if (!resumes && b->d.copy.kind == REPLICA) {
		b->d.copy.kind = NO_COPY;
		oracle_copy_ended(b, BY_CLUSTER);
	}
}

static void connect_to_peer(struct instance *p)
{
	struct instance *b = p->d.peer;
	int newer = ticket_cmp(&b->ticket, &p->ticket);

	if (!reaches(p) || b->d.pid == 0 || is_hung(b) || b->d.peer != p || p->d.moving ||
	    world.now_ms < p->d.retry_ms)
		return;
	if (ticket_vm_id(&b->ticket) != ticket_vm_id(&p->ticket) && b->ticket.generation != 0)
		return; /* as judge_roles() in handshake.c */
	if (newer > 0 && (runs(b) || b->ticket.state != TICKET_NONE || !is_alone(p)))
		remusd_step_down(p, "superseded");
	else if (newer < 0 && runs(b))
		remusd_step_down(b, "superseded");
	else if (newer <= 0 && !runs(b) && !b->d.preparing && !b->d.failed && !b->d.activating)
		accept_link(p, b);
}

static void on_protected(void *instance, int rc, const struct permit *permit, const char *why)
{
	struct instance *p = instance;

	if (!p->d.moving)
		return;
	p->d.moving = false;
	if (rc == 0)
		return;
	say(p, why);
	remusd_alone(p, permit != NULL ? permit : &(struct permit){ 0 });
}

static void advance_sync(struct instance *p)
{
	const struct arbiter_request r = { .move = ARBITER_PROTECTED };
	struct instance *b = p->d.peer;

	if (!drives_work(p->node) || !drives_work(b->node) || p->d.qemu_hung_ms != 0)
		return;
	if (world.now_ms < p->d.due_ms) {
		resync_step(p);
		return;
	}
	if (p->d.alone) {
		if (decisions_ask(p, &r, on_protected) < 0)
			return;
		p->d.moving = true;
		p->d.alone = false;
	}
	resync_finish(p);
	b->d.copy = p->d.copy;
	b->d.copy.kind = REPLICA;
	if (p->d.moving)
		return;
	if (!ticket_equal(&b->ticket, &p->ticket)) {
		(void)note_ticket(b, p->ticket); /* or in the next tick */
	} else {
		p->d.synced = true;
		say(p, "protected");
	}
}

bool link_works(const struct instance *i)
{
	return i->d.link != 0 && i->d.peer->d.link == i->d.link && reaches(i) &&
	       !is_hung(i->d.peer);
}

/* The backup does not ask for the ticket then (standby_disks_fail()). */
static void refuse_primary(struct instance *b)
{
	say(b, "its disks fail");
	hang_up(b, false);
	b->d.parted_ms = now_boot_ms();
}

/* As primary_health.c.  While its own disks are in trouble, the primary keeps its backup. */
static void watch_backup(struct instance *p)
{
	struct instance *b = p->d.peer;
	bool keeps_up = p->d.synced ? images_journal_works(b) : drives_work(b->node);

	p->d.backup_ms = keeps_up && !is_too_slow(b) ? 0 : p->d.backup_ms + TICK_MS;
	if (p->d.backup_ms <= output_timeout_ms() || store_fails(p) || store_waits(p) ||
	    (world.witnesses && decisions_silent_ms(p) >= 2 * SECOND))
		return;
	say(p, "gives its slow backup up");
	b->d.link = 0;
	b->d.parted_ms = now_boot_ms();
	decisions_closed(b);
	lose_link(p, false);
	p->d.retry_ms = world.now_ms + (world.witnesses ? RETRY_MS : 20 * SECOND);
}

static void tend_link(struct instance *i)
{
	struct daemon *d = &i->d;
	bool hears = sends(REPLICATION, d->peer->node, i->node);

	if (d->link == 0) {
		if (runs(i) && d->protects)
			connect_to_peer(i);
	} else if (link_works(i)) {
		d->silent_ms = 0;
		if (runs(i) && !d->synced)
			advance_sync(i);
		if (runs(i))
			watch_backup(i);
		else if (store_fails(i))
			refuse_primary(i);
	} else if ((d->silent_ms += TICK_MS) >= LINK_TIMEOUT_MS ||
		   (hears ? d->peer->d.link != d->link : world.witnesses)) {
		say(i, "the link is lost");
		lose_link(i, false);
	}
}

/* ---- life ---- */

int remusd_start(struct instance *i, const char *config, struct text *out)
{
	const char *pair = strstr(config, "\npair = ");
	char peer[2] = { (char)(i->node->name[0] == 'a' ? 'b' : 'a') };
	bool holds = i->ticket.state != TICKET_NONE && is(i->ticket.holder, i->node->name);

	if (pair != NULL)
		peer[0] = pair[strlen("\npair = a ")];
	if (i->d.pid != 0 || (is_kept(i) && i->kept.kind == GUEST && holds &&
			      i->ticket.state == TICKET_PROTECTED && !is(i->ticket.backup, peer))) {
		add(out, "remusd: it runs already, or its preserved guest has another backup\n");
		return 1;
	}
	i->d = (struct daemon){ .peer = instance_of(i->vm->name, node_named(peer)),
				.preparing = true,
				.due_ms = world.now_ms + draw(1, SECOND) };
	i->d.pid = (pid_t)(1000 + ++world.serial);
	file_remove(i->node, state_path(i, "again"));
	say(i, peer);
	decisions_begin(i);
	return 0;
}

void remusd_end(struct instance *i, enum cause cause)
{
	if (i->d.pid != 0)
		say(i, "ends");
	lose_copy(i, cause);
	if (i->d.pid != 0)
		decisions_end(i);
	images_close(i);
	i->d.failed = i->d.asks = false;
	i->d.pid = 0;
	i->d.hung_until_ms = 0;
}

/* The keeper takes no time. */
void remusd_crash(struct instance *i)
{
	if (i->d.pid == 0)
		return;
	if (i->d.copy.kind != NO_COPY) {
		i->kept = i->d.copy;
		i->kept_protects = i->d.protects;
		file_write(i->node, state_path(i, "kept"), "crashes");
	}
	if (is_kept(i))
		file_write(i->node, state_path(i, "restarting"), "");
	remusd_end(i, BY_CLUSTER);
}

static void finish_preparing(struct instance *i)
{
	bool crashed = is(file_read(i->node, state_path(i, "kept")), "crashes");

	if (i->node->ram_slots != 0 && !is_kept(i) && ram_slots_used(i->node) >= i->node->ram_slots)
		return;
	if (!images_open(i))
		return;
	i->d.preparing = false;
	if (!is_kept(i))
		return;
	i->d.copy = i->kept;
	i->d.protects = i->kept_protects;
	i->d.alone = is_alone(i);
	if (crashed && i->d.alone && !runs(i)) {
		i->d.copy.kind = GUEST;
		i->d.protects = true;
	}
	i->kept.kind = NO_COPY;
	file_remove(i->node, state_path(i, "kept"));
	say(i, "has restored what was preserved");
	if (!crashed || runs(i))
		return;
	i->d.parted_ms = now_boot_ms();
	decisions_restored(i);
}

static void run_guest(struct instance *i, const char *how)
{
	hang_up(i, false);
	i->d.copy.kind = GUEST;
	i->d.alone = true;
	i->d.preparing = i->d.failed = i->d.handed_over = i->d.activating = false;
	say(i, how);
	decisions_follow(i);
}

void remusd_boot(struct instance *i, const struct permit *permit)
{
	oracle_boots(i);
	decisions_accept_disks(i);
	i->d.copy.epoch = 1;
	counts->boots++;
	file_remove(i->node, state_path(i, "kept"));
	i->d.took_over = false;
	i->d.resumed_by = NULL;
	i->d.permit = *permit;
	run_guest(i, "boots");
}

/* The peer has a copy and has given up nothing, so no agent had a say. */
static void note_win(const struct instance *i)
{
	const struct instance *peer = i->d.peer;

	if (!i->d.handed_over && peer != NULL && (runs(peer) || peer->d.copy.kind == REPLICA))
		i->node->won_ticket = true;
}

static bool can_resume(const struct instance *i)
{
	return !i->node->unfit && drives_work(i->node);
}

/* On an unfit node the guest waits for the repair. */
void remusd_activate(struct instance *i, const struct permit *permit, const char *resumed_by)
{
	*(i->d.handed_over ? &counts->handovers : &counts->takeovers) += 1;
	note_win(i);
	hang_up(i, false);
	i->d.took_over = i->d.activating = true;
	i->d.protects = world.witnesses;
	i->d.resumed_by = resumed_by;
	i->d.permit = *permit;
	decisions_follow(i);
	if (can_resume(i))
		run_guest(i, "takes over");
}

void remusd_alone(struct instance *i, const struct permit *permit)
{
	if (!i->d.alone) {
		note_win(i);
		hang_up(i, false);
	}
	i->d.alone = true;
	i->d.permit = *permit;
	say(i, "goes on alone");
}

/* Without a request that waits for it, that is the guest's own doing. */
void remusd_power_off(struct instance *i)
{
	bool wanted = i->d.end_wanted;

	counts->shutdowns++;
	oracle_powered_off(i);
	remusd_leave(i);
	remusd_step_down(i, "the guest is off");
	i->d.failed = !wanted;
}

/* ---- how it is ---- */

const char *remusd_unfit(const struct instance *i)
{
	if (runs(i) && i->d.link != 0 && i->d.peer->d.unfit[0] != '\0')
		return i->d.peer->d.unfit;
	return i->d.unfit;
}

bool remusd_may_hand_over(const struct instance *i)
{
	return is_protected(i) &&
	       (remusd_unfit(i)[0] == '\0' || strstr(remusd_unfit(i), ": failover: ") != NULL);
}

const char *remusd_state(const struct instance *i)
{
	if (i->d.failed)
		return "failed";
	if (!runs(i))
		return i->d.copy.kind == REPLICA ? "standby" : "syncing";
	if (is_protected(i) && remusd_unfit(i)[0] == '\0')
		return "protected";
	if (!i->d.alone || i->d.link != 0)
		return "syncing";
	return i->d.took_over ? "active" : "alone";
}

bool remusd_cannot_activate(const struct instance *i)
{
	return i->node->unfit || drive_of(i->node, STATE_DIR) == DRIVE_FAILS ||
	       i->d.state_dir_ms > TICKET_FILE_HANGS_MS;
}

/* As vm_check_fitness(). */
static const char *failed_check(const struct instance *i)
{
	enum arbiter_reach reach = REACH_ENOUGH;

	if (runs(i)) /* as vm_cluster_check() */
		return file_read(i->node, state_path(i, "obstacle")) != NULL ?
			       "failover: the cluster" :
			       NULL;
	if (remusd_cannot_activate(i))
		return "a takeover would fail";
	if (i->d.cut_ms > 0)
		return "network: no carrier";
	if (i->d.link != 0 || i->d.copy.kind == NO_COPY)
		reach = decisions_reach(i);
	if (reach == REACH_FORGOTTEN && i->d.link != 0 && i->ticket.state == TICKET_PROTECTED)
		return "witnesses: no majority of them has the ticket";
	if (reach == REACH_SILENT)
		return "witnesses: no majority of them responds";
	if (reach == REACH_UNSEATED)
		return LACKS_SEATS;
	return reach == REACH_NEEDS_PEER ? "failover: too few witnesses" : NULL;
}

static void check_fitness(struct instance *i)
{
	const char *why = failed_check(i);

	i->d.unfit[0] = '\0';
	if (why != NULL)
		snprintf(i->d.unfit, sizeof(i->d.unfit), "%.1s: %s", i->node->name, why);
}

/* ---- time ---- */

/* Output waits for both journals, or without a backup for the disk. */
static bool writes_end(struct instance *i, const struct instance *backup)
{
	uint64_t sync_ms = drives_sync_ms(i->node);

	if (backup == NULL ? !drives_work(i->node) :
			     !images_journal_works(i) || !images_journal_works(backup))
		return false;
	if (world.now_ms < i->d.synced_ms || (backup != NULL && world.now_ms < backup->d.synced_ms))
		return false;
	i->d.synced_ms = world.now_ms + sync_ms;
	if (backup != NULL)
		i->d.peer->d.synced_ms = world.now_ms + drives_sync_ms(backup->node);
	return true;
}

static void release_output(struct instance *i)
{
	struct daemon *d = &i->d;
	bool acknowledged = is_protected(i) && link_works(i);

	if (acknowledged)
		d->confirmed_ms = now_boot_ms();
	else if (runs(i) && broken != NO_PROOF &&
		 !(d->alone && permit_live(&d->permit, now_boot_ns())))
		return;
	if (runs(i) && (d->qemu_hung_ms != 0 || !writes_end(i, acknowledged ? d->peer : NULL)))
		return;
	d->released_ms = world.now_ms;
	if (runs(i) && i->node->side[CLIENTS] == 0)
		oracle_sees(i, acknowledged ? d->peer : NULL);
}

static void tick(struct instance *i)
{
	struct daemon *d = &i->d;

	d->cut_ms = i->node->side[CLIENTS] == 0 ? 0 : d->cut_ms + TICK_MS;
	drives_tick(i);
	if (d->preparing && world.now_ms >= d->due_ms)
		finish_preparing(i);
	if (d->activating && can_resume(i))
		run_guest(i, "takes over");
	if (d->off_ms != 0 && world.now_ms >= d->off_ms && d->qemu_hung_ms == 0)
		remusd_power_off(i);
	disks_ask_peer(i);
	if (world.now_ms % SECOND == 0) {
		check_fitness(i);
		images_tend(i);
		decisions_check(i);
	}
	release_output(i);
	tend_link(i);
	decisions_follow(i);
	remusd_report_change(i);
}

void remusd_tick(void)
{
	EACH_VM(v)
		EACH_INSTANCE(i, v)
			if (i->d.pid != 0 && !is_hung(i))
				tick(i);
}
