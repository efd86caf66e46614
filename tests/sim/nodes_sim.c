/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * nodes_sim.c - a machine that any of three to six nodes may have, under Pacemaker: hosts
 * lose power one by one or all at once, at any moment, and come back.
 *
 * The tickets are moved by the daemon's own ticket_move(), and the agent's decisions are those of
 * boot_verdict.h.  Pacemaker is modelled as ocf_remus_vm(7) has it: two instances wherever there is
 * room, a third node in the place of a lost one, and a configuration that reaches the disk late.
 * The rest is one number: each state of the guest knows the one before it.
 *
 *   - a guest that goes on, or boots from its disk, knows all that was seen of it
 *   - no copy costs a guest that runs
 *   - when all nodes are back, somebody runs it
 *
 * After the cluster has lost a ticket, the next boot happens only while all nodes are up.
 * --break absent-node shows the limit that the manual states.
 */
#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "arbiter.h"
#include "boot_verdict.h"
#include "schedules.h"
#include "ticket.h"

#define HOSTS_MIN 3u
#define HOSTS_MAX 6u
#define STEPS 300u
#define STATES 4096u

enum rule { KEPT, LATE_CLUSTER, ANY_TICKET, NO_OFFER, ONLY_CLUSTER, ABSENT_NODE, RULES };

static const char *const rules[RULES] = {
	/* The cluster hears of a takeover or a boot when the guest is seen already. */
	[LATE_CLUSTER] = "late-cluster",
	/* Who had the machine earlier boots it, whatever the cluster knows. */
	[ANY_TICKET] = "any-ticket",
	/* Who had the machine last, and has no instance, waits for one. */
	[NO_OFFER] = "no-offer",
	/* The nodes do not report their own tickets. */
	[ONLY_CLUSTER] = "only-cluster",
	/* The cluster has lost a ticket, and promotes while a node is absent. */
	[ABSENT_NODE] = "absent-node",
};

struct counts {
	uint64_t schedules, steps, crashes, blackouts, replaced, takeovers, boots, moves, forgotten;
};

struct node {
	char name[4];
	bool up, instance, primary;
	unsigned int peer;
	struct ticket ticket; /* on its disk */
	struct ticket probed; /* what it had when it came up */
	unsigned int memory;  /* state of the guest, or of a whole epoch; 0: none */
	unsigned int disk;    /* 0: torn */
};

static struct {
	struct node node[HOSTS_MAX];
	unsigned int nodes;
	struct ticket cluster; /* the newest, as Pacemaker's configuration has it */
	struct ticket written; /* and as its file has it */
	bool outdated;	       /* a power failure has cost it a change */
	unsigned int before[STATES], states, seen;
	uint64_t random;
	struct counts *n;
	char violation[200];
} w;
static enum rule broken;
static bool verbose;
static jmp_buf violated;

static unsigned int draw(unsigned int below)
{
	return (unsigned int)(splitmix64(&w.random) % below);
}

static void say(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
static void say(const char *fmt, ...)
{
	va_list ap;

	if (!verbose)
		return;
	va_start(ap, fmt);
	printf("%6" PRIu64 " ", w.n->steps);
	vprintf(fmt, ap);
	putchar('\n');
	va_end(ap);
}

static void violate(const char *what, const struct node *n)
{
	snprintf(w.violation, sizeof(w.violation), "%s: %s", n->name, what);
	say("%s", w.violation);
	longjmp(violated, 1);
}

/* ---- the guest ---- */

static unsigned int new_state(unsigned int after)
{
	w.before[++w.states] = after;
	return w.states;
}

static bool knows_all(unsigned int state)
{
	while (state > w.seen)
		state = w.before[state];
	return state == w.seen;
}

/* ---- power ---- */

static void crash(struct node *n)
{
	n->up = n->instance = n->primary = false;
	n->memory = 0;
	w.n->crashes++;
	say("%s loses its power", n->name);
}

static void blackout(void)
{
	for (unsigned int i = 0; i < w.nodes; i++)
		if (w.node[i].up)
			crash(&w.node[i]);
	w.n->blackouts++;
	if (ticket_equal(&w.cluster, &w.written))
		return;
	w.cluster = w.written;
	w.outdated = true;
	w.n->forgotten++;
	say("the cluster has lost its latest ticket");
}

static unsigned int up(void)
{
	unsigned int n = 0;

	for (unsigned int i = 0; i < w.nodes; i++)
		n += w.node[i].up;
	return n;
}

/* Between two steps of one action: does the node lose its power right here?  A majority
 * stays, or all are lost: without a quorum Pacemaker decides nothing. */
static bool dies(struct node *n)
{
	unsigned int what = draw(60);

	if (what == 0)
		blackout();
	else if (what < 4 && (up() - 1) * 2 > w.nodes)
		crash(n);
	return !n->up;
}

/* ---- tickets ---- */

static bool move(struct node *n, enum arbiter_move what, const struct ticket *told, bool dead)
{
	struct arbiter_request r = { .move = what, .peer_is_dead = dead };
	struct ticket next;
	char why[200];

	if (told != NULL)
		r.told = *told;
	if (ticket_move(&n->ticket, &r, n->name, w.node[n->peer].name, &next, why, sizeof(why)) < 0)
		return false;
	n->ticket = next;
	return true;
}

static bool is_alone(const struct node *n)
{
	return n->ticket.state == TICKET_ALONE && strcmp(n->ticket.holder, n->name) == 0;
}

static void tell_cluster(uint64_t generation, const struct node *n)
{
	w.cluster = (struct ticket){ .generation = generation, .state = TICKET_ALONE };
	strcpy(w.cluster.holder, n->name);
	w.outdated = false;
}

static node_set named(const char *name)
{
	for (unsigned int i = 0; i < w.nodes; i++)
		if (strcmp(w.node[i].name, name) == 0)
			return (node_set)1 << i;
	return 0;
}

static struct claim claim_of(const struct ticket *t)
{
	return (struct claim){ t->generation, t->state, named(t->holder), named(t->backup) };
}

/* What the agent on `n` decides while no node runs the guest. */
static bool agent(enum boot_question q, const struct node *n, uint64_t *generation)
{
	struct boot_situation s = { .self = named(n->name),
				    .peer = named(w.node[n->peer].name),
				    .own = claim_of(&n->ticket),
				    .cluster = claim_of(&w.cluster),
				    .boots_always = broken == ANY_TICKET };

	for (unsigned int i = 0; i < w.nodes && broken != ONLY_CLUSTER; i++)
		if (w.node[i].up)
			s.probed[i] = claim_of(&w.node[i].probed);
	return boot_verdict(q, &s, generation);
}

static bool may(enum boot_question q, const struct node *n)
{
	return agent(q, n, NULL);
}

/* ---- the instances ---- */

static struct node *primary(void)
{
	for (unsigned int i = 0; i < w.nodes; i++)
		if (w.node[i].primary)
			return &w.node[i];
	return NULL;
}

static struct node *other_instance(const struct node *n)
{
	for (unsigned int i = 0; i < w.nodes; i++)
		if (w.node[i].instance && &w.node[i] != n)
			return &w.node[i];
	return NULL;
}

static bool may_take_over(const struct node *n)
{
	return n->memory != 0 && n->ticket.state == TICKET_PROTECTED &&
	       strcmp(n->ticket.backup, n->name) == 0 &&
	       strcmp(n->ticket.holder, w.node[n->peer].name) == 0;
}

static void start_one(void)
{
	struct node *n = &w.node[draw(w.nodes)];
	unsigned int instances = 0;

	for (unsigned int i = 0; i < w.nodes; i++)
		instances += w.node[i].instance;
	if (instances >= 2 || !n->up || n->instance)
		return;
	n->instance = true;
	n->memory = 0;
	n->peer = (unsigned int)(other_instance(n) == NULL ? &w.node[n == w.node] - w.node
							   : other_instance(n) - w.node);
	say("%s gets an instance, its peer is %s", n->name, w.node[n->peer].name);
}

/* Nobody runs it, and nobody with an instance may: who may, and has none, tells Pacemaker a
 * score, which brings it one. */
static void offer(void)
{
	struct node *n = &w.node[draw(w.nodes)], *useless = NULL;

	if (broken == NO_OFFER || primary() != NULL || !n->up || n->instance ||
	    !may(MAY_OFFER, n))
		return;
	for (unsigned int i = 0; i < w.nodes; i++) {
		if (w.node[i].instance && may(COULD_BOOT, &w.node[i]))
			return;
		if (w.node[i].instance)
			useless = &w.node[i];
	}
	if (useless == NULL)
		return;
	useless->instance = false;
	useless->memory = 0;
	n->instance = true;
	n->memory = 0;
	say("%s gets the instance of %s", n->name, useless->name);
}

/* A backup's instance is stopped: its node is drained. */
static void stop_backup(void)
{
	struct node *p = primary(), *b = p == NULL ? NULL : other_instance(p);

	if (b == NULL)
		return;
	b->instance = false;
	b->memory = 0;
	say("%s is drained", b->name);
}

/* ---- the guest runs ---- */

static void run(struct node *p)
{
	struct node *b = &w.node[p->peer];

	p->memory = new_state(p->memory);
	if (is_alone(p)) {
		p->disk = w.seen = p->memory;
	} else if (b->instance && may_take_over(b)) {
		b->memory = b->disk = p->memory;
		if (dies(p))
			return;
		p->disk = w.seen = p->memory;
	}
}

/* The peer is gone, by Pacemaker's word: first the cluster, then the output. */
static void go_alone(struct node *p)
{
	if (is_alone(p) || w.node[p->peer].instance)
		return;
	tell_cluster(p->ticket.generation, p);
	if (dies(p))
		return;
	if (!move(p, ARBITER_ALONE, NULL, true))
		violate("may not go on without its backup", p);
	say("%s goes on alone", p->name);
}

static void copy(struct node *p)
{
	struct node *b = other_instance(p);

	if (b == NULL || !is_alone(p))
		return;
	if (w.node[p->peer].instance == false || &w.node[p->peer] != b) {
		w.n->replaced++;
		say("%s takes the place of %s", b->name, w.node[p->peer].name);
	}
	p->peer = (unsigned int)(b - w.node);
	if (b->memory == 0)
		b->peer = (unsigned int)(p - w.node);
	if (b->peer != (unsigned int)(p - w.node))
		return; /* it refuses a stranger */
	if (!move(b, ARBITER_NOTE, &p->ticket, false))
		violate("is told to end by a backup with a newer ticket", p);
	if (dies(b) || dies(p))
		return;
	b->memory = b->disk = 0;
	if (dies(b) || dies(p))
		return;
	b->disk = b->memory = p->memory;
	if (!move(p, ARBITER_PROTECTED, NULL, false))
		violate("may not be protected", p);
	if (dies(p) || dies(b))
		return;
	if (!move(b, ARBITER_NOTE, &p->ticket, false))
		violate("does not take the ticket that protects by it", b);
	w.cluster = p->ticket;
	say("%s is protected by %s in generation %" PRIu64, p->name, b->name,
	    p->ticket.generation);
}

/* ---- promotion ---- */

static void activate(struct node *n)
{
	struct ticket before = w.cluster;

	if (!may(MAY_ACTIVATE, n))
		return;
	if (broken != LATE_CLUSTER)
		tell_cluster(n->ticket.generation, n);
	if (dies(n))
		return;
	if (!move(n, ARBITER_ACTIVATE, NULL, true)) {
		w.cluster = before;
		return;
	}
	if (!knows_all(n->memory))
		violate("goes on from a state that lacks what was seen", n);
	n->primary = true;
	w.n->takeovers++;
	say("%s takes over", n->name);
	run(n);
	if (!dies(n))
		tell_cluster(n->ticket.generation, n);
}

static void boot(struct node *n)
{
	uint64_t generation;

	if (!agent(MAY_BOOT, n, &generation))
		return;
	if (n->disk == 0)
		violate("is to boot from a disk in the middle of a copy", n);
	if (broken != LATE_CLUSTER)
		tell_cluster(generation + 1, n);
	if (dies(n))
		return;
	if (!move(n, ARBITER_COLD_BOOT, &(struct ticket){ .generation = generation }, true))
		violate("may not boot", n);
	if (!knows_all(n->disk))
		violate("boots from a disk that lacks what was seen", n);
	n->memory = new_state(n->disk);
	n->primary = true;
	w.n->boots++;
	say("%s boots in generation %" PRIu64, n->name, n->ticket.generation);
	run(n);
	if (!dies(n))
		tell_cluster(n->ticket.generation, n);
}

/* Pacemaker fences who is lost before it promotes another one. */
static void promote(void)
{
	struct node *n = &w.node[draw(w.nodes)], *other = other_instance(n);

	if (primary() != NULL || up() * 2 <= w.nodes || !n->instance)
		return;
	if (w.outdated && up() < w.nodes && broken != ABSENT_NODE)
		return;
	if (may_take_over(n))
		activate(n);
	else if (other == NULL || !may_take_over(other) || !may(MAY_ACTIVATE, other))
		boot(n);
}

static void hand_over(struct node *p)
{
	struct node *b = &w.node[p->peer];

	if (!b->instance || !may_take_over(b) || is_alone(p))
		return;
	run(p);
	if (!p->up || !b->up)
		return;
	p->primary = false;
	p->memory = 0;
	w.n->moves++;
	activate(b);
}

/* ---- schedules ---- */

static void come_back(struct node *n)
{
	say("%s comes back", n->name);
	n->up = true;
	n->probed = n->ticket;
}

static void step(bool faults)
{
	struct node *p = primary(), *n = &w.node[draw(w.nodes)];

	w.n->steps++;
	if (draw(8) == 0)
		w.written = w.cluster;
	switch (draw(10)) {
	case 0:
		if (faults && n->up && (up() - 1) * 2 > w.nodes)
			crash(n);
		break;
	case 1:
		if (!n->up)
			come_back(n);
		break;
	case 2:
		start_one();
		offer();
		break;
	case 3: promote(); break;
	case 4:
		if (p != NULL)
			go_alone(p);
		break;
	case 5:
		if (p != NULL)
			copy(p);
		break;
	case 6:
		if (faults && p != NULL && draw(3) == 0)
			hand_over(p);
		break;
	case 7:
		if (faults && draw(4) == 0)
			stop_backup();
		break;
	default:
		if (p != NULL)
			run(p);
		break;
	}
}

static void schedule(void)
{
	for (unsigned int i = 0; i < w.nodes; i++) {
		snprintf(w.node[i].name, sizeof(w.node[i].name), "n%u", i + 1);
		w.node[i].up = true;
		w.node[i].disk = 1; /* each has the same empty one */
	}
	w.states = w.seen = 1;
	tell_cluster(1, w.node); /* it has been booted once */
	w.node[0].ticket = w.written = w.cluster;
	for (unsigned int i = 0; i < STEPS; i++)
		step(true);
	for (unsigned int i = 0; i < 20 * STEPS && primary() == NULL; i++)
		step(false);
	if (primary() == NULL)
		violate("and all others are back, and nobody may run it", &w.node[0]);
}

static void show(void)
{
	char text[TICKET_STR_MAX];

	say("the cluster knows %s of generation %" PRIu64, ticket_to_str(&w.cluster, text, sizeof(text)),
	    w.cluster.generation);
	for (unsigned int i = 0; i < w.nodes; i++)
		say("%s %s%s: %s of generation %" PRIu64, w.node[i].name, w.node[i].up ? "up" : "down",
		    w.node[i].instance ? ", with an instance" : "",
		    ticket_to_str(&w.node[i].ticket, text, sizeof(text)), w.node[i].ticket.generation);
}

static const char *run_schedule(uint64_t seed, void *counts)
{
	memset(&w, 0, sizeof(w));
	w.random = seed;
	w.n = counts;
	w.n->schedules++;
	w.nodes = HOSTS_MIN + draw(HOSTS_MAX - HOSTS_MIN + 1);
	if (setjmp(violated) == 0)
		schedule();
	else
		show();
	return w.violation;
}

static void break_rule(unsigned int rule) { broken = (enum rule)rule; }
static void be_verbose(void) { verbose = true; }

static void print(const void *counts)
{
	const struct counts *n = counts;

	printf("schedules=%" PRIu64 " steps=%" PRIu64 " crashes=%" PRIu64 " blackouts=%" PRIu64
	       " replaced=%" PRIu64 " takeovers=%" PRIu64 " boots=%" PRIu64 " moves=%" PRIu64
	       " forgotten=%" PRIu64,
	       n->schedules, n->steps, n->crashes, n->blackouts, n->replaced, n->takeovers,
	       n->boots, n->moves, n->forgotten);
}

int main(int argc, char **argv)
{
	static const struct schedules s = {
		.name = "nodes_sim",
		.about = "A machine that any of several nodes may have, through losses of power.",
		.rules = rules,
		.nrules = RULES,
		.counts_bytes = sizeof(struct counts),
		.break_rule = break_rule,
		.tell = be_verbose,
		.run = run_schedule,
		.print = print,
	};

	return schedules_main(&s, argc, argv);
}
