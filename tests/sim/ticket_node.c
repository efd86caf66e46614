/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * ticket_node.c - a model of remusd, as far as the ticket decides what it does:
 *
 *	IDLE --BOOT--> PRIMARY <--TAKEOVER-- TAKING <--told to-- BACKUP <-- IDLE
 *
 * A PRIMARY's gate is GATE_ALONE (a lease), GATE_ACK (the backup's
 * acknowledgements, of epochs of this generation) or GATE_CLOSED (between the
 * two).  A guest's state is (branch, seq): each resumption begins a branch, and
 * each tick of the guest is one more seq, with one frame.
 */
#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "ticket_world.h"

#define QUEUE_MAX 24 /* frames; older ones are dropped */
#define REPORT_MS 200

struct node nodes[NODES];

static struct party *party(const struct node *n)
{
	return &world.party[n->id];
}

static uint64_t now_ms(const struct node *n)
{
	return clock_ms(&party(n)->clock);
}

unsigned int node_other_than(unsigned int id)
{
	return (id + 1 + (unsigned int)rnd(world.k.nodes - 1)) % world.k.nodes;
}

/* ---- a life ---- */

static void node_open(struct node *n, unsigned int id)
{
	struct ticket disk = n->disk;
	struct ticket last = n->last;
	uint64_t told = n->told_generation;

	memset(n, 0, sizeof(*n));
	n->id = id;
	n->disk = disk;
	n->told_generation = told;
	n->last = last;
	n->restart_at = NEVER;
	n->tick_at = world.now + rnd(world.k.tick_us);
	n->report_at = world.now + rnd(REPORT_MS * MS);
	n->retry_at = NEVER;
	asker_open(&n->asker, id, party_name(id));
}

void nodes_reset(void)
{
	memset(nodes, 0, sizeof(nodes));
	for (unsigned int i = 0; i < world.k.nodes; i++)
		node_open(&nodes[i], i);
}

void nodes_free(void)
{
	for (unsigned int i = 0; i < world.k.nodes; i++)
		if (nodes[i].asker.proposer != NULL)
			asker_close(&nodes[i].asker);
}

void node_crash(struct node *n, uint64_t for_us)
{
	if (!party(n)->up)
		return;
	say("%s crashes", party_name(n->id));
	world.n->crashes++;
	party(n)->up = false;
	party_thaw(n->id);
	n->role = IDLE;
	n->gate = GATE_CLOSED;
	n->permit_end_ms = 0;
	asker_close(&n->asker);
	n->restart_at = world.now + for_us;
}

void node_start(struct node *n)
{
	party(n)->up = true;
	party(n)->paused = false;
	party(n)->life++;
	if (rnd(2) == 0)
		clock_boot(&party(n)->clock); /* the host, too */
	node_open(n, n->id);
	say("%s starts", party_name(n->id));
}

void node_drop(struct node *n)
{
	if (n->role != IDLE)
		say("%s drops its guest", party_name(n->id));
	n->role = IDLE;
	n->gate = GATE_CLOSED;
	n->permit_end_ms = 0;
	n->session = 0;
	n->bursting = false;
	n->retry_at = NEVER;
}

/* ---- output ---- */

bool node_permitted(const struct node *n)
{
	return party(n)->up && !party(n)->paused && n->role == PRIMARY &&
	       n->gate == GATE_ALONE &&
	       now_ms(n) < n->permit_end_ms;
}

/* Frames that may leave, one by one: before each the gate looks at the clock,
 * and between any two the node may be frozen. */
static void burst(struct node *n)
{
	bool look = true;

	if (n->bursting && broken == GATE_NO_CLOCK)
		look = false; /* it did, when the burst began */
	n->bursting = false;
	while (n->released < n->burst_to) {
		if (n->burst_permit_ms != 0 && look &&
		    now_ms(n) >= n->burst_permit_ms)
			return;
		if (broken == GATE_NO_CLOCK)
			look = false;
		outside_frame(n, ++n->released, n->burst_permit_ms != 0);
		if (chaos() && n->released < n->burst_to &&
		    permille(15)) {
			party_freeze(n->id, rnd_in(1, 1500) * MS);
			n->bursting = true;
			return;
		}
	}
}

static void release(struct node *n)
{
	if (n->seq - n->released > QUEUE_MAX)
		n->released = n->seq - QUEUE_MAX;
	n->burst_to = n->released;
	n->burst_permit_ms = 0;
	if (n->gate == GATE_ALONE && n->permit_end_ms != 0) {
		n->burst_to = n->seq;
		n->burst_permit_ms = n->permit_end_ms;
	} else if (n->gate == GATE_ACK && n->acked > n->released) {
		n->burst_to = n->acked;
	}
	burst(n);
}

static void permit_update(struct node *n)
{
	n->permit_end_ms = n->gate == GATE_ALONE ?
				   ticket_proposer_lease_ms(n->asker.proposer) :
				   0;
}

/* ---- rounds ---- */

static void ask(struct node *n, enum ticket_purpose purpose)
{
	struct ticket_request r = { .purpose = purpose, .known = n->disk };

	r.give_up_ms = (uint32_t)rnd_in(300, 1500);
	if (purpose == TICKET_FOR_BOOT) {
		r.of_many = world.k.nodes > 2 && broken != ANY_NODE_BOOTS;
		r.founds = !world.disturbed || world.rescued ? FOUNDS_WITH_ALL : FOUNDS_NEVER;
		/* When all has healed it is booted only where no guest runs: that is vouched for. */
		r.above = r.of_many && !world.faults ? n->last.generation + 1 : n->disk.generation;
	}
	if (purpose == TICKET_FOR_TAKEOVER) {
		r.generation = n->told_generation;
		r.parted_at_ms = now_ms(n);
	}
	if (purpose == TICKET_FOR_PROTECTED)
		strcpy(r.peer, party_name(n->peer));
	if (purpose != TICKET_FOR_READ)
		n->retry_at = NEVER;
	asker_start(&n->asker, &r);
	permit_update(n);
}

static void go_alone(struct node *n, uint64_t generation)
{
	outside_generation(n, generation, true);
	n->role = PRIMARY;
	n->gate = GATE_ALONE;
	n->generation = generation;
	n->session = 0;
	world.n->alone++;
}

static void took_over(struct node *n, const struct ticket *t)
{
	if (world.faults && world.k.fate == ALIVE)
		violate("move: %s takes over from a host that is well",
			party_name(n->id));
	n->branch = outside_resume(n, t->generation);
	n->seq = n->released = n->acked = 0;
	go_alone(n, t->generation);
	world.n->takeovers++;
	say("%s resumes from seq %u as branch %u", party_name(n->id),
	    n->have_seq, n->branch);
}

static void booted(struct node *n, const struct ticket *t)
{
	n->branch = outside_boot(n, t->generation);
	n->seq = n->released = n->acked = 0;
	go_alone(n, t->generation);
	world.n->boots++;
}

static void protected(struct node *n, const struct ticket *t)
{
	outside_generation(n, t->generation, false);
	n->gate = GATE_ACK;
	n->generation = t->generation;
	n->acked = 0; /* what B has of this generation */
	n->heard_at = world.now;
	world.n->protects++;
}

static void done(struct node *n, const struct ticket *t)
{
	switch (n->asker.purpose) {
	case TICKET_FOR_BOOT: booted(n, t); break;
	case TICKET_FOR_TAKEOVER: took_over(n, t); break;
	case TICKET_FOR_ALONE: go_alone(n, t->generation); break;
	case TICKET_FOR_PROTECTED: protected(n, t); break;
	case TICKET_FOR_END: node_drop(n); break;
	default: break;
	}
}

static void outcome(struct node *n, const struct ticket_outcome *o)
{
	n->last = o->value;
	if (n->asker.purpose == TICKET_FOR_READ) {
		; /* what it is for comes back by itself */
	} else if (o->rc == 0) {
		if (o->value.state != TICKET_NONE || world.k.nodes == 2)
			n->disk = o->value;
		else
			n->disk = (struct ticket){ n->disk.generation, TICKET_NONE, "", "", { "" }, false, 0 };
		done(n, &o->value);
	} else if (o->rc == -EPERM &&
		   n->asker.purpose != TICKET_FOR_PROTECTED) {
		node_drop(n);
	} else {
		n->retry_at = world.now + rnd_in(20, 300) * MS;
	}
	permit_update(n);
}

/* Not decided, or the lease was lost: what the role wants is asked for anew. */
static void retry(struct node *n)
{
	n->retry_at = NEVER;
	if (n->role == TAKING)
		ask(n, TICKET_FOR_TAKEOVER);
	else if (n->role == ENDING)
		ask(n, TICKET_FOR_END);
	else if (n->role == PRIMARY && n->gate != GATE_ACK)
		ask(n, TICKET_FOR_ALONE);
}

/* ---- commands ---- */

static bool can(const struct node *n)
{
	return party_runs(n->id) && !n->asker.busy;
}

void node_boot(struct node *n)
{
	if (!can(n) || (n->role != IDLE && n->role != BACKUP))
		return;
	node_drop(n);
	ask(n, TICKET_FOR_BOOT);
}

void node_takeover(struct node *n)
{
	if (!can(n) || n->role != BACKUP)
		return;
	if (n->told_generation == 0) {
		node_drop(n);
		return;
	}
	n->role = TAKING; /* acknowledges nothing any more (S4) */
	ask(n, TICKET_FOR_TAKEOVER);
}

void node_end(struct node *n)
{
	if (!can(n) || n->role != PRIMARY || n->gate != GATE_ALONE)
		return;
	n->role = ENDING;
	n->gate = GATE_CLOSED;
	n->bursting = false;
	ask(n, TICKET_FOR_END);
}

void node_read(struct node *n)
{
	if (can(n))
		ask(n, TICKET_FOR_READ);
}

/* With a new proposer, and new connections. */
void node_reload(struct node *n)
{
	if (!party_runs(n->id) || party(n)->paused || n->bursting ||
	    n->asker.configured == world.configured || (n->asker.busy && world.faults))
		return;
	asker_close(&n->asker);
	party(n)->life++;
	asker_open(&n->asker, n->id, party_name(n->id));
	n->retry_at = world.now;
	permit_update(n);
}

/* ---- the link ---- */

static void send_epoch(struct node *n)
{
	struct message *m = message_new(EPOCH, n->id, n->peer);

	m->u.epoch = (struct epoch_message){ n->session, n->branch, n->seq,
					     n->disk, 0, now_ms(n) };
	message_send(m);
}

static void send_ack(struct node *n, unsigned int to, const struct epoch_message *e,
		     uint32_t branch, uint32_t seq)
{
	struct message *m = message_new(ACK, n->id, to);

	m->u.epoch = (struct epoch_message){ .session = e->session,
					     .branch = branch,
					     .seq = seq,
					     .sent_ms = e->sent_ms,
					     .generation = n->told_generation };
	message_send(m);
}

/* As ARBITER_NOTE: from a primary that does not know what became of its ticket,
 * nothing is taken. */
static bool is_obsolete(const struct node *n, const struct ticket *told)
{
	return ticket_cmp(told, &n->disk) < 0 ||
	       (ticket_cmp(told, &n->disk) == 0 &&
		!ticket_equal(told, &n->disk));
}

static void on_epoch(struct node *n, unsigned int from, const struct epoch_message *e)
{
	if (n->role == TAKING && broken == ACK_WHILE_TAKING &&
	    n->from_session == e->session)
		send_ack(n, from, e, e->branch, e->seq);
	if (is_obsolete(n, &e->ticket))
		return;
	/* A connection that has ended does not come back. */
	if (n->role == IDLE && !n->asker.busy &&
	    e->session > n->from_session)
		n->role = BACKUP;
	if (n->role != BACKUP || e->session < n->from_session)
		return;
	n->fed_at = world.now;
	if (e->session > n->from_session) {
		n->from_session = e->session;
		n->have_seq = 0;
	}
	if (e->seq > n->have_seq) {
		n->have_branch = e->branch;
		n->have_seq = e->seq;
		n->disk = e->ticket;
		/* It learns of the generation together with state that was
		 * made after the gate had been closed for it. */
		if (e->ticket.state == TICKET_PROTECTED)
			n->told_generation = e->ticket.generation;
	}
	send_ack(n, from, e, n->have_branch, n->have_seq);
}

static void on_ack(struct node *n, const struct epoch_message *e)
{
	if (n->role != PRIMARY || n->session == 0 || e->session != n->session ||
	    e->branch != n->branch)
		return;
	n->heard_at = world.now;
	if (n->gate == GATE_ALONE && !n->asker.busy && n->permit_end_ms != 0) {
		/* Nothing leaves from here on, until it has what comes next. */
		n->gate = GATE_CLOSED;
		ask(n, TICKET_FOR_PROTECTED);
	} else if (n->gate == GATE_ACK && e->generation == n->generation &&
		   e->seq > n->acked) {
		n->acked = e->seq;
		n->confirmed_ms = e->sent_ms;
		release(n);
	}
}

/* The wall clock jumped: the gate's leases are void, and asked for anew. */
static void look_at_clocks(struct node *n)
{
	if (!party(n)->paused)
		return;
	party(n)->paused = false;
	if (broken == TRUST_PAUSED_CLOCK)
		return;
	if (n->burst_permit_ms != 0)
		n->bursting = false;
	asker_doubt(&n->asker);
	permit_update(n);
}

static void burst_first(struct node *n)
{
	look_at_clocks(n);
	if (n->bursting)
		burst(n);
}

void node_on(struct node *n, const struct message *m)
{
	struct ticket_outcome o;

	burst_first(n);
	if (!party_runs(n->id)) { /* frozen anew */
		return;
	}
	if (m->kind == EPOCH) {
		on_epoch(n, m->from, &m->u.epoch);
	} else if (m->kind == ACK) {
		on_ack(n, &m->u.epoch);
	} else {
		if (asker_answer(&n->asker, m, &o))
			outcome(n, &o);
		permit_update(n);
	}
}

/* ---- what witnesses are told ---- */

/* The lease was lost, the backup, or the round between them: none of it comes
 * back by itself. */
static bool has_no_output(const struct node *n)
{
	return n->gate == GATE_CLOSED ||
	       (n->gate == GATE_ALONE && n->permit_end_ms == 0) ||
	       (n->gate == GATE_ACK && n->session == 0);
}

bool node_is_protected(const struct node *n)
{
	const struct node *b = &nodes[n->peer];

	return n->role == PRIMARY && n->gate == GATE_ACK && n->acked > 0 &&
	       n->session != 0 && b->role == BACKUP &&
	       b->told_generation == n->generation;
}

static void report(struct node *n)
{
	bool primary = n->role == PRIMARY;

	n->report_at = world.now + REPORT_MS * MS;
	for (unsigned int i = 0; i < SIM_WITNESSES_MAX; i++) {
		struct message *m;

		if ((n->asker.configured >> i & 1) == 0)
			continue;
		m = message_new(REPORT, n->id, WITNESS0 + i);
		m->life = party(n)->life;
		memset(&m->u.report, 0, sizeof(m->u.report));
		m->u.report.generation = n->generation;
		m->u.report.serving = primary && !has_no_output(n);
		m->u.report.asking = primary && has_no_output(n);
		m->u.report.next_ms = REPORT_MS;
		message_send(m);
	}
}

/* ---- time ---- */

static void feed(struct node *n)
{
	if (n->session == 0 && n->gate == GATE_ALONE && rnd(3) == 0) {
		n->peer = node_other_than(n->id); /* a former one keeps its epoch */
		n->session = ++world.sessions;
		n->heard_at = world.now;
	}
	if (n->session != 0)
		send_epoch(n);
}

/* Nobody tells it to. */
static void look_for_primary(struct node *n)
{
	if (n->role == BACKUP && world.k.by_clients && n->fed_at != 0 &&
	    world.now > n->fed_at + world.k.ack_timeout_us) {
		n->fed_at = 0;
		node_takeover(n);
	}
}

static void upkeep(struct node *n)
{
	const struct ticket_upkeep u = {
		.known = n->disk,
		.confirmed_ms = broken == FOUND_UNCONFIRMED ? now_ms(n) : n->confirmed_ms,
	};

	asker_upkeep(&n->asker, &u);
}

static void tick(struct node *n)
{
	n->tick_at = world.now + world.k.tick_us;
	look_for_primary(n);
	if (n->role != PRIMARY)
		return;
	n->seq++;
	upkeep(n);
	feed(n);
	release(n);
	if (n->session != 0 &&
	    world.now > n->heard_at + world.k.ack_timeout_us && !n->asker.busy)
		n->session = 0;
	if (!n->asker.busy && n->retry_at == NEVER && has_no_output(n))
		ask(n, TICKET_FOR_ALONE);
}

uint64_t node_timer(const struct node *n)
{
	uint64_t at = n->tick_at;

	if (!party(n)->up)
		return n->restart_at;
	if (n->asker.wake < at)
		at = n->asker.wake;
	if (!n->asker.busy && n->retry_at < at)
		at = n->retry_at;
	if (n->report_at < at)
		at = n->report_at;
	return at > party(n)->frozen_until ? at : party(n)->frozen_until;
}

void node_run(struct node *n)
{
	struct ticket_outcome o;

	if (!party(n)->up) {
		node_start(n);
		return;
	}
	burst_first(n);
	if (!party_runs(n->id))
		return;
	if (world.now >= n->asker.wake) {
		if (asker_tick(&n->asker, &o))
			outcome(n, &o);
		permit_update(n);
	}
	if (world.now >= n->retry_at && !n->asker.busy)
		retry(n);
	if (world.now >= n->tick_at)
		tick(n);
	if (world.now >= n->report_at)
		report(n);
}
