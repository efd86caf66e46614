/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * remusd.c - a model of remusd with the arbiter `operator`, without disks.  It follows
 * src/vm/vm_commands.c, src/epoch/handshake.c and the two sides' status.  It has no epochs: a
 * replica is complete or not, and has what clients have seen or not.
 *
 *	connected -> the backup has a replica, the primary moves its ticket -> the backup notes it
 *
 * failover_sim checks the real engines; they know two nodes, and no `keep`.
 */
#include <stdio.h>
#include <string.h>

#include "arbiter.h"
#include "cluster_world.h"

#define LINK_TIMEOUT_MS (2 * SECOND)
#define SHUTDOWN_TIMEOUT_MS (5 * SECOND) /* of a guest that ignores the button */
#define BUTTON_AGAIN_MS (20 * SECOND)

bool is_hung(const struct instance *i)
{
	return i->d.hung_until_ms > world.now_ms;
}

bool is_kept(const struct instance *i)
{
	return i->kept.kind != NO_COPY && file_read(i->node, state_path(i, "kept")) != NULL;
}

static bool runs(const struct instance *i)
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

static bool move_ticket(struct instance *i, enum arbiter_move move, struct ticket told)
{
	const struct arbiter_request r = { .move = move, .peer_is_dead = true, .told = told };
	struct ticket next;
	char why[256];

	if (ticket_move(&i->ticket, &r, i->node->name, i->d.peer->node->name, &next, why,
			sizeof(why)) < 0)
		return false;
	i->ticket = next;
	return true;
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
	const struct node *a = i->node, *b = i->d.peer->node;

	return a->up && b->up && !a->isolated && !b->isolated && !a->cut && !b->cut;
}

/* The peer's kernel notices at once, if the network lets it. */
static void hang_up(struct instance *i)
{
	if (i->d.link != 0 && i->d.peer->d.link == i->d.link && reaches(i))
		i->d.peer->d.link = 0;
	i->d.link = 0;
}

static void lose_copy(struct instance *i, enum cause cause)
{
	hang_up(i);
	i->d.copy.kind = NO_COPY;
	i->d.protects = i->d.end_wanted = i->d.handed_over = false;
	i->d.off_ms = 0;
	oracle_copy_ended(i, cause);
}

static void step_down(struct instance *i, const char *why)
{
	say(i, why);
	lose_copy(i, BY_CLUSTER);
	i->d.failed = false;
}

static void accept_link(struct instance *p, struct instance *b)
{
	bool resumes = !is_alone(p) && b->d.copy.kind == REPLICA &&
		       b->d.copy.seen == p->d.copy.seen;

	if (is_alone(p) && !move_ticket(b, ARBITER_NOTE, p->ticket))
		return;
	p->d.link = b->d.link = ++world.serial;
	p->d.silent_ms = b->d.silent_ms = 0;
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

	if (!reaches(p) || b->d.pid == 0 || is_hung(b) || b->d.peer != p)
		return;
	if (newer > 0 && (runs(b) || b->ticket.state != TICKET_NONE || !is_alone(p)))
		step_down(p, "superseded");
	else if (newer < 0 && runs(b))
		step_down(b, "superseded");
	else if (newer <= 0 && !runs(b) && !b->d.preparing && !b->d.failed)
		accept_link(p, b);
}

static void advance_sync(struct instance *p)
{
	struct instance *b = p->d.peer;

	b->d.copy = (struct copy){ REPLICA, p->d.copy.seen };
	if (is_alone(p)) {
		move_ticket(p, ARBITER_PROTECTED, p->ticket);
	} else if (move_ticket(b, ARBITER_NOTE, p->ticket)) {
		p->d.synced = true;
		say(p, "protected");
	}
}

static bool link_works(const struct instance *i)
{
	return i->d.link != 0 && i->d.peer->d.link == i->d.link && reaches(i) &&
	       !is_hung(i->d.peer);
}

static void tend_link(struct instance *i)
{
	struct daemon *d = &i->d;

	if (d->link == 0) {
		if (runs(i) && d->protects)
			connect_to_peer(i);
	} else if (link_works(i)) {
		d->silent_ms = 0;
		if (runs(i) && !d->synced && world.now_ms >= d->due_ms)
			advance_sync(i);
	} else if ((d->silent_ms += TICK_MS) >= LINK_TIMEOUT_MS) {
		say(i, "the link is lost");
		if (broken == NO_PROOF && runs(i))
			move_ticket(i, ARBITER_ALONE, i->ticket);
		hang_up(i);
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
	return 0;
}

void remusd_end(struct instance *i, enum cause cause)
{
	if (i->d.pid != 0)
		say(i, "ends");
	lose_copy(i, cause);
	i->d.pid = 0;
	i->d.hung_until_ms = 0;
}

static void finish_preparing(struct instance *i)
{
	i->d.preparing = false;
	if (!is_kept(i))
		return;
	i->d.copy = i->kept;
	i->d.protects = i->kept_protects;
	i->kept.kind = NO_COPY;
	file_remove(i->node, state_path(i, "kept"));
	say(i, "has restored what was preserved");
}

/* Without a request that waits for it, that is the guest's own doing. */
static void power_off(struct instance *i)
{
	bool wanted = i->d.end_wanted;

	counts->shutdowns++;
	oracle_powered_off(i);
	if (wanted)
		move_ticket(i, ARBITER_ENDED, i->ticket);
	step_down(i, "the guest is off");
	i->d.failed = !wanted;
}

static const char *state_of(const struct instance *i)
{
	if (i->d.failed)
		return "failed";
	if (!runs(i))
		return i->d.copy.kind == REPLICA ? "standby" : "syncing";
	if (is_protected(i))
		return "protected";
	if (!is_alone(i) || i->d.link != 0)
		return "syncing";
	return i->d.took_over ? "active" : "alone";
}

/* At most one runs (on_change.h). */
static void report_change(struct instance *i)
{
	const char *state = state_of(i);
	uint64_t look = i->ticket.generation << 32 | (uint64_t)i->ticket.state << 24 |
			(uint64_t)state[0] << 16 | (uint64_t)state[1] << 8 | runs(i) << 1 |
			(i->d.link != 0);
	struct task *t;

	if (i->d.look == 0)
		i->d.look = look;
	if (look == i->d.look || !has_ended(&i->d.on_change))
		return;
	i->d.look = look;
	t = task_new(hook_run, i->node, i);
	words_add(&t->argv, "%s", state_path(i, "hook"));
	words_add(&t->argv, "changed");
	i->d.on_change = t->pid;
}

static void tick(struct instance *i)
{
	struct daemon *d = &i->d;

	if (d->preparing && world.now_ms >= d->due_ms)
		finish_preparing(i);
	if (d->off_ms != 0 && world.now_ms >= d->off_ms)
		power_off(i);
	if (runs(i) && is_alone(i))
		oracle_sees(i);
	tend_link(i);
	if (!runs(i) || is_alone(i) || is_protected(i))
		d->released_ms = world.now_ms;
	report_change(i);
}

void remusd_tick(void)
{
	EACH_VM(v)
		EACH_INSTANCE(i, v)
			if (i->d.pid != 0 && !is_hung(i))
				tick(i);
}

/* ---- commands; each returns why it is refused, or NULL ---- */

struct request {
	struct task *task;
	struct instance *i;
	const json_t *json;
	uint64_t timeout_ms;
	bool late, forced;
};

static void run_guest(struct instance *i, const char *how)
{
	hang_up(i);
	i->d.copy.kind = GUEST;
	i->d.preparing = i->d.failed = i->d.handed_over = i->d.moved = false;
	say(i, how);
	oracle_sees(i);
}

static const char *start(struct request *r)
{
	struct ticket above = { 0 };
	struct instance *i = r->i;

	if (runs(i))
		return NULL;
	above.generation =
		(uint64_t)json_integer_value(json_object_get(r->json, "generation_above"));
	move_ticket(i, ARBITER_COLD_BOOT, above);
	oracle_boots(i);
	counts->boots++;
	file_remove(i->node, state_path(i, "kept"));
	i->d.took_over = false;
	run_guest(i, "boots");
	return NULL;
}

static const char *activate(struct request *r)
{
	struct instance *i = r->i;

	if (runs(i))
		return NULL;
	if (i->d.copy.kind != REPLICA || !move_ticket(i, ARBITER_ACTIVATE, i->ticket))
		return "there is no current epoch";
	*(i->d.handed_over ? &counts->handovers : &counts->takeovers) += 1;
	i->d.took_over = true;
	run_guest(i, "takes over");
	return NULL;
}

static const char *alone(struct request *r)
{
	if (!runs(r->i) || r->i->d.link != 0 || !move_ticket(r->i, ARBITER_ALONE, r->i->ticket))
		return "no guest is here, or its backup is connected";
	say(r->i, "goes on alone");
	oracle_sees(r->i);
	return NULL;
}

static const char *protect(struct request *r)
{
	r->i->d.protects |= runs(r->i);
	return runs(r->i) ? NULL : "no guest is here";
}

static const char *set(struct request *r)
{
	struct node *n = node_named(json_string_value(json_object_get(r->json, "peer")));
	struct instance *i = r->i;

	if (n != i->d.peer->node && (!runs(i) || i->d.link != 0 || !is_alone(i)))
		return "the peer may still take over";
	i->d.peer = instance_of(i->vm->name, n);
	return NULL;
}

static bool is_off(const void *instance)
{
	return !runs(instance);
}

/* Until the guest is off, or the request's time is over, or remusd's. */
static const char *shut_down(struct request *r)
{
	struct instance *i = r->i;
	uint64_t limit_ms = i->vm->shutdown_ms == FOREVER ? SHUTDOWN_TIMEOUT_MS : BUTTON_AGAIN_MS;
	pid_t pid = i->d.pid;

	if (!runs(i))
		return "no guest is here";
	oracle_pressed(i);
	if (i->d.off_ms == 0)
		i->d.off_ms = world.now_ms + i->vm->shutdown_ms;
	i->d.end_wanted = true;
	if (await(r->task, is_off, i, min_u64(limit_ms, r->timeout_ms)) || r->task->killed) {
		r->late = i->d.pid != pid;
		return NULL;
	}
	r->late = r->timeout_ms < limit_ms || is_hung(i);
	i->d.end_wanted = r->late;
	return "the guest keeps running";
}

static const char *hand_over(struct request *r)
{
	struct instance *i = r->i;

	if (!is_protected(i))
		return "not protected: a switchover would lose the guest";
	if (!link_works(i)) {
		r->late = !pause_ms(r->task, LINK_TIMEOUT_MS + TICK_MS);
		return "the backup was lost";
	}
	i->d.peer->d.handed_over = true;
	step_down(i, "has handed over");
	return NULL;
}

static const char *move(struct request *r)
{
	struct request there = { .i = r->i->d.peer };
	const char *why = runs(r->i) ? hand_over(r) : "no guest is here";

	if (why == NULL)
		why = draw(0, 9) == 0 ? "the peer cannot be notified" : activate(&there);
	there.i->d.moved |= why == NULL;
	return why;
}

static const char *demote(struct request *r)
{
	if (r->i->d.failed)
		r->i->d.failed = false;
	if (!runs(r->i))
		return NULL;
	if (!json_is_true(json_object_get(r->json, "end")))
		return hand_over(r);
	r->forced = shut_down(r) != NULL && !r->late;
	r->i->d.end_wanted |= r->forced;
	if (r->forced)
		power_off(r->i);
	return NULL;
}

static const char *stop(struct request *r)
{
	if (runs(r->i))
		move_ticket(r->i, ARBITER_ENDED, r->i->ticket);
	remusd_end(r->i, BY_CLUSTER);
	return NULL;
}

static const char *keep(struct request *r)
{
	struct instance *i = r->i;

	if (i->d.copy.kind != NO_COPY) {
		i->kept = i->d.copy;
		i->kept_protects = i->d.protects;
		counts->preserved++;
	}
	file_write(i->node, state_path(i, i->d.copy.kind != NO_COPY ? "kept" : "again"), "");
	remusd_end(i, BY_CLUSTER);
	return NULL;
}

static json_t *status_of(struct instance *i)
{
	char ticket[TICKET_STR_MAX];

	/* The one that has asked must learn of the next change, also of a change back. */
	report_change(i);
	return must(json_pack(
		"{s:b, s:s, s:s, s:b, s:I, s:s, s:s, s:s, s:s, s:b, s:I, s:b, s:s}", "ok", 1,
		"role", runs(i) || i->d.failed ? "primary" : "backup", "state", state_of(i),
		"link_up", i->d.link != 0, "generation", (json_int_t)i->ticket.generation, "ticket",
		ticket_to_str(&i->ticket, ticket, sizeof(ticket)), "peer", i->d.peer->node->name,
		"witnesses", "none", "disks", "none", "handed_over", i->d.handed_over,
		"output_held_ms", (json_int_t)(runs(i) ? world.now_ms - i->d.released_ms : 0),
		"peer_resumes", is_protected(i), "resumed_by",
		runs(i) && i->d.moved ? "move" : ""));
}

static bool is_awake(const void *instance)
{
	return !is_hung(instance);
}

enum agent_reply remusd_ask(struct task *t, struct instance *i, const json_t *request,
			    uint64_t timeout_ms, json_t **reply)
{
	static const struct {
		const char *name;
		const char *(*run)(struct request *r);
	} commands[] = {
		{ "start", start }, { "activate", activate },  { "alone", alone },
		{ "set", set },	    { "protect", protect },    { "demote", demote },
		{ "stop", stop },   { "shutdown", shut_down }, { "keep", keep },
		{ "move", move },
	};
	const char *cmd = json_string_value(json_object_get(request, "cmd")), *why;
	struct request r = { t, i, request, timeout_ms, false, false };
	size_t k = 0;

	if (!pause_ms(t, draw(1, is(cmd, "status") ? 5 : 150)) || i->d.pid == 0)
		return REPLY_NONE;
	if (!await(t, is_awake, i, timeout_ms) || i->d.pid == 0)
		return REPLY_LATE;
	if (is(cmd, "status")) {
		*reply = status_of(i);
		return REPLY_DONE;
	}
	while (!is(cmd, commands[k].name))
		if (++k == ARRAY_LEN(commands))
			die("the command %s is not played", cmd);
	why = commands[k].run(&r);
	if (r.late || t->killed)
		return REPLY_LATE;
	*reply = must(
		json_pack("{s:b, s:s*, s:b}", "ok", why == NULL, "error", why, "forced", r.forced));
	return REPLY_DONE;
}
