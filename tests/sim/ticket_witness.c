/* SPDX-License-Identifier: GPL-2.0-or-later */
/* ticket_witness.c - a witness around an acceptor; see ticket_world.h. */
#include <string.h>

#include "ticket_world.h"

/* As fence/witness/witness.c has them. */
#define BLINK_MS 500
#define DOZE_MS 130

static struct witness {
	struct ticket_acceptor acceptor, disk; /* disk: `stored` of it */
	struct ticket_acceptor saved;	       /* an old copy of the disk */
	struct evidence evidence;
	uint64_t probed_at, thawed_at;
} witnesses[SIM_WITNESSES_MAX];

static uint64_t now_ms(unsigned int p)
{
	return clock_ms(&world.party[p].clock);
}

static void look_from_now_on(unsigned int p)
{
	struct witness *w = &witnesses[p - WITNESS0];
	const char *node[NODES];

	for (unsigned int i = 0; i < NODES; i++)
		node[i] = party_name(i);
	evidence_init(&w->evidence, node, world.k.nodes, 100, 300, now_ms(p));
	w->evidence.probes = 1;
	w->evidence.probe[0].text = "service";
	w->probed_at = world.now;
}

static void draw_id(struct ticket_acceptor *a, enum ticket_standing standing)
{
	a->stored.id = seat_id_from(rnd(UINT64_MAX));
	a->stored.standing = standing;
}

void witnesses_reset(void)
{
	memset(witnesses, 0, sizeof(witnesses));
	for (unsigned int i = 0; i < SIM_WITNESSES_MAX; i++) {
		struct witness *w = &witnesses[i];

		draw_id(&w->disk, world.k.blank || i >= world.k.witnesses ? TICKET_LEARNER :
									    TICKET_FOUNDER);
		w->acceptor = w->saved = w->disk;
		look_from_now_on(WITNESS0 + i);
	}
}

const struct ticket_acceptor *witness_disk(unsigned int p)
{
	return &witnesses[p - WITNESS0].disk;
}

void witness_wipe(unsigned int p)
{
	struct witness *w = &witnesses[p - WITNESS0];

	say("%s loses its state", party_name(p));
	world.n->wipes++;
	witness_crash(p);
	w->disk = (struct ticket_acceptor){ .stored.id = w->disk.stored.id };
	if (broken != FORGETFUL_VOTES)
		draw_id(&w->disk, TICKET_LEARNER);
}

void witness_restore(unsigned int p, bool noticed)
{
	struct witness *w = &witnesses[p - WITNESS0];

	say("%s is restored from an old copy", party_name(p));
	world.n->restores++;
	witness_crash(p);
	w->disk = w->saved;
	if (noticed)
		draw_id(&w->disk, TICKET_LEARNER);
}

/* It was frozen since it was last here. */
static void wake(unsigned int p)
{
	struct witness *w = &witnesses[p - WITNESS0];
	const struct party *f = &world.party[p];
	uint64_t away = (f->frozen_until - f->frozen_since) / MS;

	if (f->frozen_until == w->thawed_at || f->frozen_until == 0)
		return;
	w->thawed_at = f->frozen_until;
	if (away > DOZE_MS)
		evidence_dozed(&w->evidence, now_ms(p));
	if (away > BLINK_MS)
		evidence_blinked(&w->evidence, now_ms(p));
}

/* A probe is answered by the first frame that anybody sends after it. */
static void probe(unsigned int p)
{
	struct witness *w = &witnesses[p - WITNESS0];
	uint64_t seen = outside_seen_at(), now = now_ms(p);

	if (seen > w->probed_at)
		evidence_probed(&w->evidence, 0, true,
				now - (world.now - w->probed_at) / MS,
				now - (world.now - seen) / MS, "");
	w->probed_at = world.now;
}

void witness_reported(const struct message *m)
{
	struct evidence_report r = m->u.report;
	struct message *back = message_new(REPORTED, m->to, m->from);

	wake(m->to);
	probe(m->to);
	if (broken == ASKING_NO_VETO || broken == REPORTS_NO_VETO)
		r.asking = false;
	if (broken == REPORTS_NO_VETO)
		r.serving = false;
	if (broken == SIGHTINGS_AGE)
		r.next_ms = 0;
	evidence_reported(&witnesses[m->to - WITNESS0].evidence,
			  party_name(m->from), &r, now_ms(m->to));
	back->life = m->life;
	back->u.answer.stamp = ticket_acceptor_stamp(&witnesses[m->to - WITNESS0].acceptor);
	message_send(back);
}

void witness_start(unsigned int p)
{
	struct witness *w = &witnesses[p - WITNESS0];

	if (world.party[p].up)
		return;
	world.party[p].up = true;
	world.party[p].life++;
	if (rnd(2) == 0)
		clock_boot(&world.party[p].clock); /* its host, too */
	memset(&w->acceptor, 0, sizeof(w->acceptor));
	w->acceptor.stored = w->disk.stored;
	w->acceptor.entropy = rnd(UINT64_MAX);
	if (broken == FORGET_PROMISES)
		memset(&w->acceptor.stored.promised, 0,
		       sizeof(w->acceptor.stored.promised));
	if (broken != RESTART_GRANTS)
		ticket_acceptor_restart(&w->acceptor,
					clock_ms(&world.party[p].clock),
					world.k.lease_max_ms);
	look_from_now_on(p);
	say("%s starts with %s", party_name(p),
	    ticket_str(&w->acceptor.stored.value));
}

void witness_crash(unsigned int p)
{
	if (!world.party[p].up)
		return;
	say("%s crashes", party_name(p));
	world.n->crashes++;
	world.party[p].up = false;
	party_thaw(p);
	message_at(message_new(WITNESS_RESTART, p, p),
		   world.now + rnd_in(1, 600) * MS);
}

/* What it sees, sometimes wrong, both ways. */
static bool sees(const struct message *q, struct ticket_evidence *evidence)
{
	static char why[EVIDENCE_WHY_MAX];
	const struct ticket_message *m = &q->u.question;
	const struct evidence *e = &witnesses[q->to - WITNESS0].evidence;
	uint64_t now = now_ms(q->to);

	if (chaos() && rnd(100) < world.k.blind)
		return permille(20);
	if (m->purpose == TICKET_FOR_TAKEOVER) {
		if (!evidence_against(e, m, NULL, now, why))
			return false;
		evidence->why = why;
		evidence->lasts_ms = evidence_lasts_ms(e, m, NULL, now);
		return true;
	}
	for (unsigned int i = 0; i < world.k.nodes; i++) {
		if (m->purpose == TICKET_FOR_FENCE ?
			    strcmp(m->target, party_name(i)) != 0 :
			    strcmp(m->from, party_name(i)) == 0)
			continue;
		if (outside_saw_lately(i))
			return true;
	}
	return false;
}

static void tamper(struct witness *w, const struct ticket_message *m)
{
	struct ticket_acceptor *a = &w->acceptor;

	if (broken == IGNORE_LEASES)
		a->leased_to[0] = '\0';
	if (broken == READER_GIVES_BACK && m->question == TICKET_ACCEPT &&
	    m->value.state != TICKET_ALONE && strcmp(m->from, a->leased_to) == 0)
		a->leased_to[0] = '\0';
}

static void reply(const struct message *m, const struct ticket_answer *a)
{
	struct message *r = message_new(FROM_WITNESS, m->to, m->from);

	r->life = m->life;
	r->id = m->id;
	r->u.answer = *a;
	message_send(r);
}

/* Durable, or not: false means that nothing may be said. */
static bool store(struct witness *w, const struct message *m,
		  const struct ticket_acceptor *before, bool *torn)
{
	if (chaos() && permille(4)) { /* disk full */
		say("%s: disk full", party_name(m->to));
		w->acceptor.stored = before->stored;
		return false;
	}
	if (chaos() && permille(8)) { /* torn between the two */
		if (broken == ANSWER_BEFORE_STORE)
			return *torn = true;
		if (rnd(2) == 0)
			w->disk.stored = w->acceptor.stored;
		if (w->disk.stored.accepted.n != before->stored.accepted.n)
			outside_accepted(m->to - WITNESS0, &w->disk);
		witness_crash(m->to);
		return false;
	}
	if (rnd(4) == 0)
		w->saved = w->disk;
	w->disk.stored = w->acceptor.stored;
	return true;
}

void witness_on(const struct message *m)
{
	struct witness *w = &witnesses[m->to - WITNESS0];
	const struct ticket_message *q = &m->u.question;
	struct ticket_evidence evidence = { .seen = false, .why = "seen" };
	struct ticket_acceptor before = w->acceptor;
	struct ticket_answer answer;
	uint64_t now = now_ms(m->to);
	bool must_store, torn = false;

	wake(m->to);
	if (q->question == TICKET_PREPARE)
		evidence.seen = sees(m, &evidence);
	tamper(w, q);
	if (broken == RENEW_ANYTHING && q->question == TICKET_RENEW) {
		memset(&answer, 0, sizeof(answer));
		answer.reply = TICKET_RENEWED;
		reply(m, &answer);
		return;
	}
	ticket_acceptor_on(&w->acceptor, q, &evidence, now,
			   world.k.lease_max_ms, &answer, &must_store);
	say("%s: %s %s from %s: ballot %u %s: %s", party_name(m->to),
	    q->question == TICKET_PREPARE ? "prepare" :
	    q->question == TICKET_ACCEPT  ? "accept" :
					    "renew",
	    ticket_purpose_to_str(q->purpose), q->from,
	    (unsigned int)q->ballot.n, ticket_str(&q->value),
	    ticket_reply_to_str(answer.reply));
	if (w->acceptor.stored.id != before.stored.id && broken == KEEP_ALL)
		violate("roster: %s takes itself for an old copy", party_name(m->to));
	if (must_store && !store(w, m, &before, &torn))
		return;
	if (must_store && !torn && answer.reply == TICKET_ACCEPTED)
		outside_accepted(m->to - WITNESS0, &w->disk);
	reply(m, &answer);
	if (torn)
		witness_crash(m->to);
}
