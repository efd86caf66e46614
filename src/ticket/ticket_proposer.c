/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * ticket_proposer.c - rounds of changes, and the holder's lease.
 *
 *	IDLE --start--> PREPARE --majority promised--> ACCEPT --majority--> IDLE
 *	                  |  ^                           |
 *	  cannot be had,  v  | delay over                | cannot be had
 *	  silence:       PAUSE <-------------------------+
 *
 * A round that the lease or the roster needs is `internal`: nobody hears of
 * its outcome, and one that is asked for takes its place.
 */
#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "boot_ticket.h"
#include "ticket_proposer_priv.h"

#define PAUSE_MS_FIRST 16
#define PAUSE_MS_MAX 512
/* A witness that sees a copy for so long is asked again in the same attempt. */
#define AGAIN_MS_MAX 300
/* After a refused ballot, a dead witness is waited for only so long. */
#define OUTBID_MS 30

/* splitmix64 (Steele, Lea, Flood, 2014) */
static uint64_t random_below(struct ticket_proposer *p, uint64_t n)
{
	uint64_t x = p->rng += 0x9e3779b97f4a7c15u;

	x = (x ^ (x >> 30)) * 0xbf58476d1ce4e5b9u;
	x = (x ^ (x >> 27)) * 0x94d049bb133111ebu;
	return (x ^ (x >> 31)) % n;
}

static bool alone_self(const struct ticket_proposer *p, const struct ticket *t)
{
	return t->state == TICKET_ALONE && strcmp(t->holder, p->c.self) == 0;
}

/* ---- rounds ---- */

static void round_end(struct ticket_proposer *p)
{
	p->phase = IDLE;
	p->internal = p->upkeeps = false;
	for (unsigned int i = 0; i < p->c.witnesses; i++) {
		p->w[i].round_id = p->w[i].again_ms = 0;
		p->w[i].round_send = false;
	}
}

static void ask_all(struct ticket_proposer *p, enum round_phase phase)
{
	p->phase = phase;
	p->until_ms = p->now_ms + p->c.answer_ms;
	for (unsigned int i = 0; i < p->c.witnesses; i++) {
		struct round_witness *w = &p->w[i];

		w->round_id = ++p->last_id;
		w->round_sent_ms = p->now_ms;
		w->round_send = true;
		w->answered = w->agreed = w->failed = false;
		w->why[0] = '\0';
		w->lease_left_ms = 0;
		w->again_ms = 0;
	}
}

/* What they saw must be old by now. */
static void ask_again(struct ticket_proposer *p)
{
	for (unsigned int i = 0; i < p->c.witnesses; i++) {
		struct round_witness *w = &p->w[i];

		if (w->again_ms == 0 || p->now_ms < w->again_ms)
			continue;
		w->again_ms = 0;
		w->round_id = ++p->last_id;
		w->round_sent_ms = p->now_ms;
		w->round_send = true;
		p->until_ms = later(p->until_ms, p->now_ms + p->c.answer_ms);
	}
}

static void attempt(struct ticket_proposer *p)
{
	p->attempts++;
	p->max_n++;
	if (p->c.wall_offset_ms != 0)
		p->max_n = later(p->max_n, p->c.wall_offset_ms + p->now_ms);
	p->ballot.n = p->max_n;
	p->ballot.proposer = p->c.proposer;
	ask_all(p, PREPARE);
}

static unsigned int agreeing(const struct ticket_proposer *p)
{
	unsigned int set = 0;

	for (unsigned int i = 0; i < p->c.witnesses; i++)
		set |= (unsigned int)(p->w[i].answered && p->w[i].agreed) << i;
	return set;
}

static unsigned int count_agreed(const struct ticket_proposer *p)
{
	return (unsigned int)__builtin_popcount(agreeing(p));
}

/* Of the promises the one of the greatest ballot counts: if a majority has
 * accepted anything, it is that or was made from it.  A witness of version 0.3.0
 * has the same without its roster. */
static const struct round_witness *newest_promise(const struct ticket_proposer *p)
{
	static const struct round_witness none;
	const struct round_witness *best = &none;

	for (unsigned int i = 0; i < p->c.witnesses; i++) {
		const struct round_witness *w = &p->w[i];
		int cmp = ballot_cmp(&w->ballot, &best->ballot);

		if (w->answered && w->agreed && (cmp > 0 || (cmp == 0 && w->roster.now.n > 0 && best->value.newest[0][0] == '\0')))
			best = w;
	}
	return best;
}

static struct register_copy copy_of(const struct round_witness *w)
{
	return (struct register_copy){ &w->value, &w->roster };
}

static const struct roster *attempt_roster(const struct ticket_proposer *p)
{
	const struct round_witness *newest;
	unsigned int seated;

	if (p->phase != PREPARE)
		return &p->next_roster;
	newest = newest_promise(p);
	seated = roster_seated(&newest->roster, &p->voters) & agreeing(p);
	if (seated != 0 &&
	    roster_voter_is_rolled_back(copy_of(newest), copy_of(&p->w[__builtin_ctz(seated)])))
		return &roster_without_votes;
	return &newest->roster;
}

/* Those who may still agree: asked, or to be asked again. */
static unsigned int count_open(const struct ticket_proposer *p)
{
	unsigned int n = 0;

	for (unsigned int i = 0; i < p->c.witnesses; i++)
		n += p->w[i].round_id != 0 || p->w[i].again_ms != 0;
	return n;
}

static unsigned int count_answered(const struct ticket_proposer *p)
{
	unsigned int n = 0;

	for (unsigned int i = 0; i < p->c.witnesses; i++)
		n += p->w[i].answered;
	return n;
}

/* A majority answered, and without those that see a copy, or count for one, it
 * would have been enough. */
static bool is_busy(const struct ticket_proposer *p)
{
	unsigned int said = 0, busy = 0;

	for (unsigned int i = 0; i < p->c.witnesses; i++) {
		const struct round_witness *w = &p->w[i];

		if (!w->answered || w->failed)
			continue;
		said++;
		busy += !w->agreed && (w->reply == TICKET_REFUSED_SEEN ||
				       w->reply == TICKET_REFUSED_LEASE);
	}
	return busy > 0 && said >= majority(p) &&
	       count_agreed(p) < majority(p);
}

/* "w1: alpha's remusd served 89 ms ago; w2: silent" */
static void say_why(const struct ticket_proposer *p, char *buf, size_t bytes)
{
	unsigned int voteless = agreeing(p) & ~roster_seated(attempt_roster(p), &p->voters);
	size_t at = 0;

	buf[0] = '\0';
	for (unsigned int i = 0; i < p->c.witnesses && at < bytes; i++) {
		const struct round_witness *w = &p->w[i];
		const char *what = !w->answered ? "silent" :
				   w->failed    ? "not reached" :
						  ticket_reply_to_str(w->reply);
		int n;

		if ((voteless >> i & 1) != 0)
			what = "has no vote: it is new, or has lost its state or its seat";
		if (w->answered && w->why[0] != '\0')
			what = w->why;
		n = snprintf(buf + at, bytes - at, "%s%s: %s",
			     i == 0 ? "" : "; ",
			     p->voters.voter[i].name, what);
		at += n < 0 ? 0 : (size_t)n;
	}
}

static uint64_t pause_ms(struct ticket_proposer *p)
{
	uint64_t most = PAUSE_MS_MAX, wait = 0;

	if (p->attempts < 6)
		most = (uint64_t)PAUSE_MS_FIRST << p->attempts;
	/* A lease runs: no use before it is over, unless it is given back. */
	for (unsigned int i = 0; i < p->c.witnesses; i++)
		if (p->w[i].answered && p->w[i].lease_left_ms > 0 &&
		    (wait == 0 || p->w[i].lease_left_ms < wait))
			wait = p->w[i].lease_left_ms;
	wait = sooner(wait, PAUSE_MS_MAX / 2);
	return later(wait, most / 4) + random_below(p, most);
}

static void attempt_failed(struct ticket_proposer *p)
{
	p->busy = is_busy(p);
	if (!p->internal)
		say_why(p, p->outcome.why, sizeof(p->outcome.why));
	p->phase = PAUSE;
	p->until_ms = p->now_ms + pause_ms(p);
	for (unsigned int i = 0; i < p->c.witnesses; i++) {
		p->w[i].round_id = p->w[i].again_ms = 0;
		p->w[i].round_send = false;
	}
}

static void give_up(struct ticket_proposer *p)
{
	bool internal = p->internal;

	if (p->phase != PAUSE && count_answered(p) >= majority(p))
		p->busy = is_busy(p);
	if (!internal && p->phase != PAUSE)
		say_why(p, p->outcome.why, sizeof(p->outcome.why));
	round_end(p);
	if (internal)
		return;
	p->outcome_due = true;
	p->outcome.rc = p->busy ? -EBUSY : -ETIMEDOUT;
	if (p->known)
		p->outcome.value = p->ticket;
}

static void message_base(const struct ticket_proposer *p,
			 struct ticket_message *m)
{
	memset(m, 0, sizeof(*m));
	memcpy(m->vm, p->c.vm, strnlen(p->c.vm, VM_NAME_MAX));
	memcpy(m->from, p->c.self, strnlen(p->c.self, VM_NAME_MAX));
}

static void message_round(const struct ticket_proposer *p,
			  struct ticket_message *m)
{
	message_base(p, m);
	m->purpose = p->r.purpose;
	m->ballot = p->ballot;
	if (p->r.purpose == TICKET_FOR_FENCE)
		memcpy(m->target, p->r.target, sizeof(m->target));
}

/* Does this round, when it is decided, make this proposer the holder? */
static bool gives_lease(const struct ticket_proposer *p)
{
	return p->rc == 0 && p->c.lease_ms != 0 && alone_self(p, &p->next) &&
	       (p->r.purpose == TICKET_FOR_BOOT ||
		p->r.purpose == TICKET_FOR_ALONE ||
		p->r.purpose == TICKET_FOR_TAKEOVER);
}

/* Only the holder changes the roster, and under alone() only together with its lease. */
static bool keeps_roster(const struct ticket_proposer *p)
{
	return p->upkeeps && (gives_lease(p) || (p->next.state == TICKET_PROTECTED &&
						 strcmp(p->next.holder, p->c.self) == 0));
}

int ticket_request_may_boot(const struct ticket_request *r, const struct ticket *now,
			    const char *self, char *err, size_t err_bytes)
{
	if (r->needs_newest &&
	    ticket_check_disks(now, &r->known, self, r->peer, err, err_bytes) < 0)
		return -EPERM;
	if (!r->of_many || r->any_node)
		return 0;
	return ticket_may_boot(now, &r->known, self, r->above, err, err_bytes);
}

/* An earlier attempt may have been accepted without this node's learning or storing that.  In a
 * second generation, ticket_request_may_boot() would take the node for a reinstalled one. */
static bool repeats_first_boot(const struct ticket_proposer *p, const struct ticket *now)
{
	return p->r.purpose == TICKET_FOR_BOOT && p->r.needs_newest &&
	       p->r.known.generation == 0 && generation_count(p->r.above) == 0 &&
	       now->generation == p->r.above + 1 && alone_self(p, now);
}

/* Sets p->next and p->rc. */
static void change(struct ticket_proposer *p, bool founds)
{
	struct ticket now = newest_promise(p)->value;
	struct ticket_message m;

	if ((founds || p->r.ahead) && !ticket_is_later(&now, &p->r.known))
		now = p->r.known;
	message_round(p, &m);
	p->rc = ticket_change(&now, &m, p->r.peer,
			      p->r.purpose == TICKET_FOR_BOOT ? p->r.above :
								p->r.generation,
			      &p->next, p->err, sizeof(p->err));
	if (p->r.purpose == TICKET_FOR_BOOT &&
	    ticket_request_may_boot(&p->r, &now, p->c.self, p->err,
			    sizeof(p->err)) < 0)
		p->rc = -EPERM;
	/* Not allowed, by a value that perhaps only a few have accepted: before
	 * anybody relies on that, it is decided as it is. */
	if (p->rc != 0 || repeats_first_boot(p, &now))
		p->next = now;
}

static void begin_accept(struct ticket_proposer *p, bool founds)
{
	const struct round_witness *newest = newest_promise(p);

	change(p, founds);
	if (p->holding && !ticket_equal(&p->held, &p->next))
		lease_drop(p);
	p->next_roster = newest->roster;
	if (founds)
		roster_found(&p->next_roster, &p->voters, agreeing(p));
	else if (keeps_roster(p))
		upkeep_change(p, &newest->ballot);
	if (p->next_roster.next.n > 0)
		p->lease_roster = p->next_roster;
	ask_all(p, ACCEPT);
}

/* A refusal is not written: that would take the register from the others, and gain nothing. */
static void go_on_as_minority(struct ticket_proposer *p)
{
	change(p, true);
	if (p->rc == 0) {
		lease_drop(p);
		roster_restrict(&p->next_roster, &p->voters, agreeing(p));
		ask_all(p, ACCEPT);
		return;
	}
	round_end(p);
	p->outcome_due = true;
	p->outcome.rc = -EBUSY;
	p->outcome.by_minority = true;
	p->outcome.value = p->next;
	snprintf(p->outcome.why, sizeof(p->outcome.why), "%s", p->err);
}

/* No more answers are to come, and those that came do not decide. */
static void attempt_over(struct ticket_proposer *p)
{
	const struct roster *r = attempt_roster(p);
	const struct register_copy left = { &newest_promise(p)->value, r };
	unsigned int promised = agreeing(p);
	bool lost = p->phase == PREPARE &&
		    !roster_quorum(r, &p->voters, promised, voters_all(&p->voters) & ~promised);

	p->lost |= lost;
	if (p->phase == PREPARE && roster_quorum(r, &p->voters, promised, 0) &&
	    !minority_has_overruled(p, newest_promise(p)))
		begin_accept(p, false);
	else if (lost && upkeep_may_found(p, left, promised))
		begin_accept(p, true);
	else if (minority_suffices(p, r, promised))
		go_on_as_minority(p);
	else
		attempt_failed(p);
}

static uint64_t quiet_at(const struct ticket_proposer *p)
{
	uint64_t at = p->now_ms;

	for (unsigned int i = 0; i < p->c.witnesses; i++) {
		const struct round_witness *w = &p->w[i];

		if (w->answered && w->agreed && w->lease_left_ms > 0)
			at = later(at, ticket_lease_over_ms(w->answered_ms,
							      w->lease_left_ms));
	}
	return at;
}

static void decided(struct ticket_proposer *p)
{
	p->known = true;
	p->ticket = p->next;
	p->roster = p->lease_roster = p->next_roster;
	p->decided_ballot = p->ballot;
	p->lost = false;
	if (keeps_roster(p))
		upkeep_decided(p);
	if (gives_lease(p))
		lease_hold(p);
	else if (p->holding)
		p->held_ballot = p->ballot; /* the same, decided anew */
	if (!p->internal) {
		p->outcome_due = true;
		p->outcome.rc = p->rc;
		p->outcome.value = p->next;
		p->outcome.quiet_at_ms = quiet_at(p);
		snprintf(p->outcome.why, sizeof(p->outcome.why), "%s",
			 p->rc != 0 ? p->err : "");
	}
	round_end(p);
}

static void read_answer(struct ticket_proposer *p, struct round_witness *w,
			const struct ticket_answer *a)
{
	bool preparing = p->phase == PREPARE;

	w->answered = true;
	w->answered_ms = p->now_ms;
	w->reply = a->reply;
	w->agreed = a->reply == (preparing ? TICKET_PROMISE : TICKET_ACCEPTED);
	w->failed = preparing && w->agreed && !ticket_is_sound(&a->value);
	if (w->failed)
		w->agreed = false;
	if (preparing) {
		w->ballot = a->ballot;
		w->value = a->value;
		ticket_drop_leftover(&w->value, &p->r.known);
		w->roster = a->roster;
	}
	if (a->reply == TICKET_REFUSED_BALLOT || w->agreed)
		note_ballot(p, &a->ballot);
	if (a->reply == TICKET_REFUSED_BALLOT)
		p->until_ms = sooner(p->until_ms, p->now_ms + OUTBID_MS);
	if (a->reply == TICKET_ACCEPTED || a->reply == TICKET_REFUSED_LEASE)
		w->lease_left_ms = a->lease_left_ms;
	if (a->reply == TICKET_REFUSED_SEEN && a->lease_left_ms > 0 &&
	    a->lease_left_ms <= AGAIN_MS_MAX)
		w->again_ms = p->now_ms + a->lease_left_ms;
	snprintf(w->why, sizeof(w->why), "%.*s", TICKET_WHY_MAX - 1, a->why);
}

/* Until a promise tells, the roster may lack a witness that has just been configured. */
static unsigned int fewest_needed(const struct ticket_proposer *p)
{
	unsigned int seats = attempt_roster(p)->now.n, half = (p->c.witnesses + 1) / 2;

	if ((p->c.shrinks || p->r.minority != MINORITY_NEVER) && !minority_is_opposed(p))
		return 1;
	return seats == 0 ? half : (unsigned int)sooner(half, ticket_majority(seats));
}

static void on_round_answer(struct ticket_proposer *p, struct round_witness *w,
			    const struct ticket_answer *a)
{
	bool enough;

	w->round_id = 0;
	if (a == NULL)
		w->answered = w->failed = true;
	else
		read_answer(p, w, a);
	enough = roster_quorum(attempt_roster(p), &p->voters, agreeing(p), 0);
	if (enough && p->phase == PREPARE && minority_may_have_overruled(p, newest_promise(p)))
		enough = false;
	if (enough && p->phase == PREPARE)
		begin_accept(p, false);
	else if (enough)
		decided(p);
	else if (count_open(p) == 0 || count_agreed(p) + count_open(p) < fewest_needed(p))
		attempt_over(p);
}

/* ---- from outside ---- */

struct ticket_proposer *
ticket_proposer_new(const struct ticket_proposer_config *c)
{
	struct ticket_proposer *p = calloc(1, sizeof(*p));

	assert(c->witnesses >= 1 && c->witnesses <= WITNESSES_MAX);
	assert(c->proposer != 0);
	if (p == NULL)
		return NULL;
	p->c = *c;
	p->rng = c->seed;
	for (; p->voters.n < c->witnesses; p->voters.n++) {
		struct voter *v = &p->voters.voter[p->voters.n];

		if (c->name[p->voters.n] != NULL)
			snprintf(v->name, sizeof(v->name), "%s", c->name[p->voters.n]);
		else
			snprintf(v->name, sizeof(v->name), "witness %u", p->voters.n + 1);
		v->established = true;
	}
	return p;
}

void ticket_proposer_free(struct ticket_proposer *p)
{
	free(p);
}

static void round_begin(struct ticket_proposer *p,
			const struct ticket_request *r)
{
	round_end(p);
	p->r = *r;
	p->attempts = 0;
	p->busy = false;
	p->give_up_at_ms = p->now_ms + r->give_up_ms;
}

int ticket_proposer_start(struct ticket_proposer *p,
			  const struct ticket_request *r, uint64_t now_ms)
{
	if ((p->phase != IDLE && !p->internal) || p->outcome_due)
		return -EBUSY;
	p->now_ms = now_ms;
	memset(&p->outcome, 0, sizeof(p->outcome));
	round_begin(p, r);
	if (r->purpose == TICKET_FOR_BOOT || r->purpose == TICKET_FOR_TAKEOVER ||
	    r->purpose == TICKET_FOR_PROTECTED || r->purpose == TICKET_FOR_END)
		lease_drop(p);
	attempt(p);
	return 0;
}

void round_begin_internal(struct ticket_proposer *p, const struct ticket_request *r)
{
	round_begin(p, r);
	p->internal = true;
	attempt(p);
}

static void refresh_if_needed(struct ticket_proposer *p)
{
	struct ticket_request r = { .purpose = TICKET_FOR_ALONE,
				    .generation = p->held.generation,
				    .known = p->held,
				    .give_up_ms = p->c.lease_ms };

	if (p->phase != IDLE || p->outcome_due || !lease_needs_round(p))
		return;
	round_begin_internal(p, &r);
}

void ticket_proposer_answer(struct ticket_proposer *p, unsigned int from,
			    uint64_t id, const struct ticket_answer *answer,
			    uint64_t now_ms)
{
	struct round_witness *w;

	if (from >= p->c.witnesses || id == 0)
		return;
	p->now_ms = now_ms;
	w = &p->w[from];
	if (answer != NULL)
		upkeep_identify(p, from, &answer->stamp);
	if (id == w->round_id && !w->round_send)
		on_round_answer(p, w, answer);
	else if (id == w->hold_id && !w->hold_send)
		lease_answer(p, w, answer);
	refresh_if_needed(p);
}

void ticket_proposer_tick(struct ticket_proposer *p, uint64_t now_ms)
{
	p->now_ms = now_ms;
	if (p->phase != IDLE && now_ms >= p->give_up_at_ms)
		give_up(p);
	else if (p->phase == PAUSE && now_ms >= p->until_ms)
		attempt(p);
	else if (p->phase != IDLE && now_ms >= p->until_ms)
		attempt_over(p);
	ask_again(p);
	lease_tick(p);
	refresh_if_needed(p);
}

void ticket_proposer_give_up(struct ticket_proposer *p)
{
	if (p->phase != IDLE && !p->internal)
		give_up(p);
}

void ticket_proposer_doubt(struct ticket_proposer *p, uint64_t now_ms)
{
	p->now_ms = now_ms;
	lease_doubt(p);
	/* Its answers would be counted from when it was sent. */
	if (p->phase == ACCEPT)
		attempt(p);
}

static void fill_parted(const struct ticket_proposer *p,
			struct ticket_message *m)
{
	uint64_t at = p->r.parted_at_ms;

	if (p->r.purpose != TICKET_FOR_TAKEOVER || at == 0 || at > p->now_ms)
		return;
	m->parted = true;
	m->parted_ms = (uint32_t)sooner(p->now_ms - at, UINT32_MAX);
}

static void fill_round(struct ticket_proposer *p, struct round_witness *w,
		       struct ticket_send *out)
{
	w->round_send = false;
	out->id = w->round_id;
	message_round(p, &out->message);
	out->message.had = w->stamp;
	out->message.question = TICKET_PREPARE;
	if (p->phase == PREPARE) {
		fill_parted(p, &out->message);
		return;
	}
	out->message.question = TICKET_ACCEPT;
	out->message.value = p->next;
	out->message.roster = p->next_roster;
	out->message.lease_ms = gives_lease(p) ? p->c.lease_ms : 0;
}

bool ticket_proposer_next_send(struct ticket_proposer *p,
			       struct ticket_send *out)
{
	for (unsigned int i = 0; i < p->c.witnesses; i++) {
		struct round_witness *w = &p->w[i];

		if (!w->round_send && !w->hold_send)
			continue;
		out->to = i;
		if (w->round_send) {
			fill_round(p, w, out);
			return true;
		}
		out->id = w->hold_id;
		message_base(p, &out->message);
		out->message.had = w->stamp;
		lease_fill(p, w, &out->message);
		return true;
	}
	return false;
}

bool ticket_proposer_outcome(struct ticket_proposer *p,
			     struct ticket_outcome *out)
{
	if (!p->outcome_due)
		return false;
	p->outcome_due = false;
	*out = p->outcome;
	return true;
}

uint64_t ticket_proposer_wake_ms(const struct ticket_proposer *p)
{
	uint64_t at = lease_wake_ms(p);

	if (p->phase == IDLE)
		return at;
	for (unsigned int i = 0; i < p->c.witnesses; i++)
		if (p->w[i].again_ms != 0)
			at = sooner(at, p->w[i].again_ms);
	return sooner(at, sooner(p->until_ms, p->give_up_at_ms));
}

bool ticket_proposer_known(const struct ticket_proposer *p, struct ticket *t)
{
	if (p->known)
		*t = p->ticket;
	return p->known;
}
