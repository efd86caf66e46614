/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * test_ticket_proposer.c - rounds and leases of a proposer against three
 * acceptors; each message waits until a test says what becomes of it.
 */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "ticket_acceptor.h"
#include "ticket_proposer.h"

#define W 3
#define LEASE 1000u
#define LEASE_SURE 990u /* drift taken off */
#define ANSWER 100u

static struct ticket_acceptor acceptors[W];
static bool dead[W], blind = true;
static uint64_t seen_until[W]; /* a copy, as the witness says */
static struct ticket_proposer *p;
static struct ticket_outcome outcome;
static uint64_t now;
static unsigned int asked[W];

static const struct ticket alone_a = { 1, TICKET_ALONE, "a", "", { "" }, false, 0 },
			   none_1 = { 1, TICKET_NONE, "", "", { "" }, false, 0 },
			   prot_ba = { 4, TICKET_PROTECTED, "b", "a", { "" }, false, 0 };

static struct ticket_proposer *open_as(const char *self)
{
	struct ticket_proposer_config c = { .vm = "vm",
					    .self = self,
					    .witnesses = W,
					    .proposer = 77,
					    .seed = 5,
					    .lease_ms = LEASE,
					    .answer_ms = ANSWER };

	return ticket_proposer_new(&c);
}

static int setup(void **state)
{
	(void)state;
	memset(acceptors, 0, sizeof(acceptors));
	memset(dead, 0, sizeof(dead));
	memset(asked, 0, sizeof(asked));
	memset(seen_until, 0, sizeof(seen_until));
	blind = true;
	now = 50000;
	p = open_as("a");
	return p == NULL ? -1 : 0;
}

static int teardown(void **state)
{
	(void)state;
	ticket_proposer_free(p);
	return 0;
}

static void at_witness(const struct ticket_send *s, struct ticket_answer *a)
{
	struct ticket_evidence seen = { .seen = !blind || now < seen_until[s->to],
					.why = "b serves" };
	bool store;

	if (now < seen_until[s->to])
		seen.lasts_ms = (uint32_t)(seen_until[s->to] - now);
	ticket_acceptor_on(&acceptors[s->to], &s->message, &seen, now, LEASE,
			   a, &store);
}

/* All that is sent is answered at once, except by the dead. */
static void flow(void)
{
	struct ticket_answer a;
	struct ticket_send s;

	while (ticket_proposer_next_send(p, &s)) {
		assert_string_equal(s.message.vm, "vm");
		asked[s.to]++;
		if (dead[s.to])
			continue;
		at_witness(&s, &a);
		ticket_proposer_answer(p, s.to, s.id, &a, now);
	}
}

/* Until the round ends, or for so long. */
static bool run_for(uint64_t ms)
{
	uint64_t end = now + ms;

	flow();
	while (!ticket_proposer_outcome(p, &outcome)) {
		uint64_t wake = ticket_proposer_wake_ms(p);

		if (wake > end) {
			now = end;
			return false;
		}
		now = wake > now ? wake : now;
		ticket_proposer_tick(p, now);
		flow();
	}
	return true;
}

static int ask(struct ticket_request r)
{
	if (r.give_up_ms == 0)
		r.give_up_ms = 3000;
	assert_int_equal(ticket_proposer_start(p, &r, now), 0);
	assert_true(run_for(r.give_up_ms + 1));
	return outcome.rc;
}

static int ask_for(enum ticket_purpose purpose)
{
	return ask((struct ticket_request){ .purpose = purpose, .peer = "b" });
}

static void put(unsigned int w, uint64_t n, const struct ticket *t)
{
	acceptors[w].stored.promised = acceptors[w].stored.accepted =
		(struct ballot){ n, 1 };
	acceptors[w].stored.value = *t;
}

static void put_all(uint64_t n, const struct ticket *t)
{
	for (unsigned int i = 0; i < W; i++)
		put(i, n, t);
}

static void a_boot_is_decided_and_gives_a_lease(void **state)
{
	struct ticket known;

	(void)state;
	assert_false(ticket_proposer_known(p, &known));
	assert_int_equal(ticket_proposer_lease_ms(p), 0);
	assert_int_equal(ask_for(TICKET_FOR_BOOT), 0);
	assert_true(ticket_equal(&outcome.value, &alone_a));
	assert_true(ticket_proposer_known(p, &known));
	assert_true(ticket_equal(&known, &alone_a));
	assert_int_equal(ticket_proposer_lease_ms(p), now + LEASE_SURE);
	assert_false(ticket_proposer_outcome(p, &outcome)); /* once */
}

static void one_dead_witness_does_no_harm(void **state)
{
	uint64_t began = now;

	(void)state;
	dead[1] = true;
	assert_int_equal(ask_for(TICKET_FOR_BOOT), 0);
	assert_int_equal(now, began);
	assert_int_equal(ticket_proposer_lease_ms(p), now + LEASE_SURE);
}

static void two_dead_witnesses_leave_it_unknown(void **state)
{
	uint64_t began = now;

	(void)state;
	dead[1] = dead[2] = true;
	assert_int_equal(ask_for(TICKET_FOR_BOOT), -ETIMEDOUT);
	assert_int_equal(now, began + 3000);
	assert_non_null(strstr(outcome.why, "witness 3: silent"));
	assert_int_equal(ticket_proposer_lease_ms(p), 0);
	assert_true(asked[0] > 3 && asked[0] < 60);
}

static void the_lease_counts_from_when_it_was_asked_for(void **state)
{
	struct ticket_request r = { .purpose = TICKET_FOR_BOOT,
				    .give_up_ms = 1000 };
	struct ticket_answer a;
	struct ticket_send s[W];
	uint64_t sent;

	(void)state;
	assert_int_equal(ticket_proposer_start(p, &r, now), 0);
	for (int phase = 0; phase < 2; phase++) {
		for (int i = 0; i < W; i++)
			assert_true(ticket_proposer_next_send(p, &s[i]));
		sent = now;
		now += 30;
		for (int i = 0; i < 2; i++) {
			at_witness(&s[i], &a);
			ticket_proposer_answer(p, s[i].to, s[i].id, &a, now);
		}
	}
	assert_true(ticket_proposer_outcome(p, &outcome));
	assert_int_equal(outcome.rc, 0);
	assert_int_equal(ticket_proposer_lease_ms(p), sent + LEASE_SURE);
	/* The third one comes late, and doubled; it makes no majority. */
	at_witness(&s[2], &a);
	ticket_proposer_answer(p, s[2].to, s[2].id, &a, now);
	ticket_proposer_answer(p, s[2].to, s[2].id, &a, now);
	assert_int_equal(ticket_proposer_lease_ms(p), sent + LEASE_SURE);
}

static void it_is_renewed_several_times_in_a_lease(void **state)
{
	(void)state;
	ask_for(TICKET_FOR_BOOT);
	memset(asked, 0, sizeof(asked));
	for (int i = 0; i < 100; i++) {
		assert_false(run_for(100));
		assert_true(ticket_proposer_lease_ms(p) >
			    now + LEASE_SURE / 2);
	}
	for (int i = 0; i < W; i++)
		assert_in_range(asked[i], 20, 60);
}

static void one_renewal_is_no_majority(void **state)
{
	uint64_t end;

	(void)state;
	ask_for(TICKET_FOR_BOOT);
	end = ticket_proposer_lease_ms(p);
	dead[0] = dead[2] = true;
	assert_false(run_for(5000));
	assert_int_equal(ticket_proposer_lease_ms(p), end);
	/* Nobody else had it meanwhile, so it comes back. */
	dead[0] = false;
	assert_false(run_for(1000));
	assert_true(ticket_proposer_lease_ms(p) > now);
}

static void who_missed_the_accept_gets_it_later(void **state)
{
	(void)state;
	dead[2] = true;
	ask_for(TICKET_FOR_BOOT);
	dead[2] = false;
	assert_false(run_for(600));
	assert_true(ticket_equal(&acceptors[2].stored.value, &alone_a));
	dead[0] = true;
	assert_false(run_for(3000));
	assert_true(ticket_proposer_lease_ms(p) > now);
}

static void who_promised_more_is_won_back_by_a_round(void **state)
{
	(void)state;
	dead[2] = true;
	ask_for(TICKET_FOR_BOOT);
	dead[2] = false;
	dead[0] = true;
	acceptors[2].stored.promised = (struct ballot){ 9, 9 };
	assert_false(run_for(5000)); /* and nobody hears of that round */
	assert_true(ticket_equal(&acceptors[2].stored.value, &alone_a));
	assert_true(acceptors[2].stored.accepted.n > 9);
	assert_true(ticket_proposer_lease_ms(p) > now);
}

static void a_ticket_that_is_another_ends_the_lease(void **state)
{
	struct ticket known;

	(void)state;
	ask_for(TICKET_FOR_BOOT);
	put(0, 8, &none_1);
	assert_false(run_for(1000));
	assert_true(ticket_proposer_lease_ms(p) > now);
	put(1, 8, &none_1);
	assert_false(run_for(1000));
	assert_int_equal(ticket_proposer_lease_ms(p), 0);
	assert_true(ticket_proposer_known(p, &known));
	assert_true(ticket_equal(&known, &none_1));
	/* It never comes back by itself. */
	put_all(9, &alone_a);
	assert_false(run_for(3000));
	assert_int_equal(ticket_proposer_lease_ms(p), 0);
}

static void protection_gives_the_lease_up_at_once(void **state)
{
	struct ticket_request r = { .purpose = TICKET_FOR_PROTECTED,
				    .peer = "b",
				    .give_up_ms = 1000 };

	(void)state;
	ask_for(TICKET_FOR_BOOT);
	assert_int_equal(ticket_proposer_start(p, &r, now), 0);
	assert_int_equal(ticket_proposer_lease_ms(p), 0);
	assert_int_equal(ticket_proposer_start(p, &r, now), -EBUSY);
	assert_true(run_for(1000));
	assert_int_equal(outcome.rc, 0);
	assert_int_equal(outcome.value.generation, 2);
	for (int i = 0; i < W; i++)
		assert_string_equal(acceptors[i].leased_to, "");
	assert_int_equal(ticket_proposer_wake_ms(p), UINT64_MAX);
}

static void the_value_of_the_greatest_ballot_counts(void **state)
{
	static const struct ticket old = { 3, TICKET_ALONE, "b", "", { "" }, false, 0 };

	(void)state;
	put(0, 2, &old);
	put(1, 6, &prot_ba);
	put(2, 4, &old);
	assert_int_equal(ask_for(TICKET_FOR_READ), 0);
	assert_true(ticket_equal(&outcome.value, &prot_ba));
	assert_int_equal(ticket_proposer_lease_ms(p), 0);
	/* Decided anew, by two; the third was not needed. */
	for (int i = 0; i < 2; i++)
		assert_true(ticket_equal(&acceptors[i].stored.value,
					 &prot_ba));
}

static void a_refusal_is_of_a_decided_ticket(void **state)
{
	static const struct ticket theirs = { 4, TICKET_ALONE, "b", "", { "" }, false, 0 };

	(void)state;
	put_all(1, &prot_ba);
	put(1, 6, &theirs); /* one alone had accepted it */
	dead[0] = true;
	assert_int_equal(ask((struct ticket_request){
				 .purpose = TICKET_FOR_TAKEOVER,
				 .generation = 4 }), -EPERM);
	assert_true(ticket_equal(&outcome.value, &theirs));
	assert_true(ticket_equal(&acceptors[2].stored.value, &theirs));
	assert_non_null(strstr(outcome.why, "alone(b) of generation 4"));
	assert_int_equal(ticket_proposer_lease_ms(p), 0);
}

static void a_takeover_is_of_its_generation_and_learns_what_was(void **state)
{
	struct ticket_request r = { .purpose = TICKET_FOR_TAKEOVER,
				    .generation = 3 };

	(void)state;
	put_all(1, &prot_ba);
	assert_int_equal(ask(r), -EPERM);
	r.generation = 4;
	assert_int_equal(ask(r), 0);
	assert_int_equal(outcome.value.state, TICKET_ALONE);
	ticket_proposer_free(p);
	p = open_as("a"); /* which did not hear of it */
	assert_int_equal(ask(r), 0);
	assert_int_equal(ticket_proposer_lease_ms(p), now + LEASE_SURE);
}

/* Of the first message, for a takeover that began at `at`; -1: not parted. */
static int64_t said_parted(enum ticket_purpose purpose, uint64_t at)
{
	struct ticket_request r = { .purpose = purpose, .generation = 4,
				    .give_up_ms = 100, .parted_at_ms = at };
	struct ticket_send s;

	ticket_proposer_free(p);
	p = open_as("a");
	assert_int_equal(ticket_proposer_start(p, &r, now), 0);
	assert_true(ticket_proposer_next_send(p, &s));
	return s.message.parted ? (int64_t)s.message.parted_ms : -1;
}

static void a_takeover_says_since_when_the_backup_is_apart(void **state)
{
	(void)state;
	assert_int_equal(said_parted(TICKET_FOR_TAKEOVER, now - 7), 7);
	assert_int_equal(said_parted(TICKET_FOR_TAKEOVER, now), 0);
	assert_int_equal(said_parted(TICKET_FOR_TAKEOVER, 0), -1);
	assert_int_equal(said_parted(TICKET_FOR_BOOT, now - 7), -1);
}

static void a_copy_that_is_seen_is_busy(void **state)
{
	(void)state;
	put_all(1, &prot_ba);
	blind = false;
	assert_int_equal(ask((struct ticket_request){
				 .purpose = TICKET_FOR_TAKEOVER,
				 .generation = 4 }), -EBUSY);
	assert_non_null(strstr(outcome.why, ": b serves"));
	assert_true(ticket_equal(&acceptors[0].stored.value, &prot_ba));
}

/* Not a moment later. */
static void waits_until_a_majority_would_agree(bool with_a_dead_one)
{
	uint64_t began = now;

	dead[2] = with_a_dead_one;
	put_all(1, &prot_ba);
	seen_until[0] = now + 190;
	seen_until[1] = now + 20;
	seen_until[2] = now + 100;
	assert_int_equal(ask((struct ticket_request){
				 .purpose = TICKET_FOR_TAKEOVER,
				 .generation = 4 }), 0);
	assert_int_equal(now - began, with_a_dead_one ? 190 : 100);
	assert_true(ticket_equal(&outcome.value,
				 &(struct ticket){ 4, TICKET_ALONE, "a", "", { "" }, false, 0 }));
}

static void a_takeover_waits_until_a_majority_would_agree(void **state)
{
	(void)state;
	waits_until_a_majority_would_agree(false);
}

static void a_takeover_does_not_wait_for_a_dead_witness(void **state)
{
	(void)state;
	waits_until_a_majority_would_agree(true);
}

static void a_fence_is_quiet_when_the_longest_lease_is_over(void **state)
{
	uint64_t lease;

	(void)state;
	ask_for(TICKET_FOR_BOOT);
	lease = ticket_proposer_lease_ms(p);
	ticket_proposer_free(p);
	p = open_as("f");
	now += 300;
	assert_int_equal(ask((struct ticket_request){
				 .purpose = TICKET_FOR_FENCE, .target = "a" }),
			 0);
	assert_true(ticket_equal(&outcome.value, &none_1));
	assert_in_range(outcome.quiet_at_ms, lease + 20, lease + 60);
	/* Once more, later: it has been done, and what is left is less. */
	now += 2000;
	assert_int_equal(ask((struct ticket_request){
				 .purpose = TICKET_FOR_FENCE, .target = "a" }),
			 0);
	assert_int_equal(outcome.quiet_at_ms, now);
}

static void a_lease_of_another_is_waited_for(void **state)
{
	uint64_t began = now;

	(void)state;
	ask_for(TICKET_FOR_BOOT);
	ticket_proposer_free(p);
	p = open_as("f");
	ask((struct ticket_request){ .purpose = TICKET_FOR_FENCE,
				     .target = "a" });
	ticket_proposer_free(p);
	p = open_as("b");
	assert_int_equal(ask((struct ticket_request){
				 .purpose = TICKET_FOR_BOOT,
				 .give_up_ms = 500 }), -EBUSY);
	assert_int_equal(ask_for(TICKET_FOR_BOOT), 0);
	assert_true(now >= began + LEASE);
	assert_string_equal(outcome.value.holder, "b");
}

static void unreached_witnesses_do_not_spin(void **state)
{
	struct ticket_request r = { .purpose = TICKET_FOR_READ,
				    .give_up_ms = 2000 };
	struct ticket_send s;
	unsigned int n = 0;
	uint64_t end = now + 2000;

	(void)state;
	ticket_proposer_start(p, &r, now);
	while (!ticket_proposer_outcome(p, &outcome) && n < 1000) {
		while (ticket_proposer_next_send(p, &s)) {
			ticket_proposer_answer(p, s.to, s.id, NULL, now);
			n++;
		}
		now = ticket_proposer_wake_ms(p);
		ticket_proposer_tick(p, now);
	}
	assert_int_equal(outcome.rc, -ETIMEDOUT);
	assert_int_equal(now, end);
	assert_in_range(n, 6, 150);
	assert_non_null(strstr(outcome.why, "witness 1: not reached"));
}

static void what_was_not_asked_is_passed_over(void **state)
{
	struct ticket_request r = { .purpose = TICKET_FOR_READ,
				    .give_up_ms = 2000 };
	struct ticket_answer a = { .reply = TICKET_PROMISE };
	struct ticket_send s;

	(void)state;
	ticket_proposer_start(p, &r, now);
	for (uint64_t id = 0; id < 3; id++)
		ticket_proposer_answer(p, 9, id, &a, now);
	while (ticket_proposer_next_send(p, &s)) {
		/* One witness's answer is not another's. */
		ticket_proposer_answer(p, (s.to + 1) % W, s.id, &a, now);
		ticket_proposer_answer(p, s.to, s.id + 100, &a, now);
	}
	assert_false(ticket_proposer_outcome(p, &outcome));
	assert_int_equal(ticket_proposer_wake_ms(p), now + ANSWER);
}

/* ---- one message at a time ---- */

static struct ticket_send sent_to[W];

/* Keeps the last message to each witness; returns how many asked this. */
static unsigned int take_sends(enum ticket_question question)
{
	struct ticket_send s;
	unsigned int n = 0;

	while (ticket_proposer_next_send(p, &s)) {
		sent_to[s.to] = s;
		n += s.message.question == question;
	}
	return n;
}

static void begin(enum ticket_purpose purpose)
{
	struct ticket_request r = { .purpose = purpose, .give_up_ms = 60000 };

	assert_int_equal(ticket_proposer_start(p, &r, now), 0);
	assert_int_equal(take_sends(TICKET_PREPARE), W);
}

static unsigned int sends_after(uint64_t ms, enum ticket_question question)
{
	now += ms;
	ticket_proposer_tick(p, now);
	return take_sends(question);
}

#define REPLY(w, ...) \
	ticket_proposer_answer(p, w, sent_to[w].id, &(struct ticket_answer){ __VA_ARGS__ }, now)

static uint64_t wakes_in(void)
{
	return ticket_proposer_wake_ms(p) - now;
}

static int given_up(void)
{
	ticket_proposer_give_up(p);
	assert_true(ticket_proposer_outcome(p, &outcome));
	return outcome.rc;
}

static void busy_needs_a_majority_that_answers_and_a_copy(void **state)
{
	(void)state;
	begin(TICKET_FOR_BOOT);
	assert_int_equal(given_up(), -ETIMEDOUT);

	begin(TICKET_FOR_BOOT);
	REPLY(0, .reply = TICKET_REFUSED_SEEN);
	sends_after(ANSWER, TICKET_PREPARE);
	assert_int_equal(given_up(), -ETIMEDOUT);

	begin(TICKET_FOR_BOOT);
	REPLY(0, .reply = TICKET_REFUSED_BAD);
	REPLY(1, .reply = TICKET_REFUSED_BAD);
	assert_int_equal(given_up(), -ETIMEDOUT);

	begin(TICKET_FOR_BOOT);
	REPLY(0, .reply = TICKET_REFUSED_SEEN, .why = "b serves");
	REPLY(1, .reply = TICKET_PROMISE);
	assert_int_equal(given_up(), -EBUSY);
	assert_non_null(strstr(outcome.why, "b serves; witness 2"));
	assert_int_equal(outcome.why[0], 'w');
}

static void an_attempt_without_answers_keeps_the_last_verdict(void **state)
{
	(void)state;
	begin(TICKET_FOR_BOOT);
	REPLY(0, .reply = TICKET_REFUSED_SEEN);
	REPLY(1, .reply = TICKET_REFUSED_SEEN);
	assert_int_equal(sends_after(wakes_in(), TICKET_PREPARE), W);
	assert_int_equal(given_up(), -EBUSY);
}

static void pauses_between_attempts_begin_short_and_are_bounded(void **state)
{
	(void)state;
	for (int round = 0; round < 20; round++) {
		begin(TICKET_FOR_BOOT);
		for (int attempt = 0; attempt < 8; attempt++) {
			REPLY(0, .reply = TICKET_REFUSED_BAD);
			REPLY(1, .reply = TICKET_REFUSED_BAD);
			assert_true(wakes_in() < (attempt == 0 ? 40 : 640));
			assert_int_equal(sends_after(wakes_in(), TICKET_PREPARE), W);
		}
		given_up();
	}
}

static void a_pause_lasts_until_the_shortest_lease_is_over(void **state)
{
	static const uint32_t left[][2] = { { 150, 220 }, { 220, 150 }, { 150, 0 } };

	(void)state;
	for (size_t i = 0; i < sizeof(left) / sizeof(left[0]); i++) {
		begin(TICKET_FOR_BOOT);
		REPLY(0, .reply = TICKET_REFUSED_LEASE, .lease_left_ms = left[i][0]);
		REPLY(1, .reply = TICKET_REFUSED_LEASE, .lease_left_ms = left[i][1]);
		assert_in_range(wakes_in(), 150, 150 + 31);
		given_up();
	}
}

static void only_a_short_sighting_is_waited_for_within_an_attempt(void **state)
{
	(void)state;
	for (uint32_t lasts = 300; lasts <= 301; lasts++) {
		begin(TICKET_FOR_BOOT);
		REPLY(0, .reply = TICKET_REFUSED_SEEN, .lease_left_ms = lasts);
		REPLY(1, .reply = TICKET_REFUSED_SEEN, .lease_left_ms = lasts);
		assert_int_equal(wakes_in() == ANSWER, lasts == 300);
		given_up();
	}
}

static void a_timeout_reports_the_last_known_ticket(void **state)
{
	(void)state;
	ask_for(TICKET_FOR_BOOT);
	begin(TICKET_FOR_READ);
	assert_int_equal(given_up(), -ETIMEDOUT);
	assert_true(ticket_equal(&outcome.value, &alone_a));
}

static void a_round_for_the_lease_has_no_outcome(void **state)
{
	(void)state;
	ask_for(TICKET_FOR_BOOT);
	ticket_proposer_give_up(p);
	put(0, 8, &none_1);
	dead[1] = dead[2] = true;
	assert_false(run_for(5 * LEASE));
}

static void of_many_nodes_only_the_last_pair_boots(void **state)
{
	struct ticket_request r = { .purpose = TICKET_FOR_BOOT, .of_many = true };

	(void)state;
	put_all(3, &none_1);
	assert_int_equal(ask(r), -EPERM);
	assert_true(ticket_equal(&acceptors[0].stored.value, &none_1));
	r.known = none_1;
	assert_int_equal(ask(r), 0);
}

static void a_read_keeps_the_lease_only_of_the_same_ticket(void **state)
{
	(void)state;
	dead[2] = true;
	ask_for(TICKET_FOR_BOOT);
	ask_for(TICKET_FOR_READ);
	assert_int_equal(ticket_proposer_lease_ms(p), now + LEASE_SURE);
	dead[2] = false;
	assert_false(run_for(600));
	assert_int_equal(acceptors[2].stored.accepted.n, acceptors[0].stored.accepted.n);
	put_all(8, &none_1);
	ask_for(TICKET_FOR_READ);
	assert_int_equal(ticket_proposer_lease_ms(p), 0);
}

static void a_promise_of_an_invalid_ticket_does_not_count(void **state)
{
	(void)state;
	put_all(3, &(struct ticket){ 1, TICKET_NONE, "nobody", "", { "" }, false, 0 });
	assert_int_equal(ask_for(TICKET_FOR_BOOT), -ETIMEDOUT);
}

static void a_boot_or_takeover_gives_the_lease_up_at_once(void **state)
{
	(void)state;
	for (int takeover = 0; takeover <= 1; takeover++) {
		assert_int_equal(ask_for(TICKET_FOR_BOOT), 0);
		begin(takeover ? TICKET_FOR_TAKEOVER : TICKET_FOR_BOOT);
		assert_int_equal(ticket_proposer_lease_ms(p), 0);
		given_up();
	}
}

static void stray_answers_start_nothing_and_end_no_lease(void **state)
{
	struct ticket_answer moved = { .reply = TICKET_REFUSED_VALUE, .ballot = { 9, 9 } };

	(void)state;
	ticket_proposer_answer(p, 0, 0, &moved, now);
	ticket_proposer_answer(p, UINT32_MAX, 1, &moved, now);
	assert_int_equal(ticket_proposer_wake_ms(p), UINT64_MAX);
	ask_for(TICKET_FOR_BOOT);
	for (unsigned int w = 0; w < W; w++)
		ticket_proposer_answer(p, w, 999, &moved, now);
	assert_int_equal(ticket_proposer_lease_ms(p), now + LEASE_SURE);
}

static void after_a_clock_stop_only_new_answers_count(void **state)
{
	(void)state;
	begin(TICKET_FOR_BOOT);
	REPLY(0, .reply = TICKET_PROMISE);
	REPLY(1, .reply = TICKET_PROMISE);
	assert_int_equal(take_sends(TICKET_ACCEPT), W);
	ticket_proposer_doubt(p, now);
	REPLY(0, .reply = TICKET_ACCEPTED);
	REPLY(1, .reply = TICKET_ACCEPTED);
	assert_int_equal(ticket_proposer_lease_ms(p), 0);
	assert_true(run_for(LEASE));
	ticket_proposer_doubt(p, now);
	assert_int_equal(ticket_proposer_lease_ms(p), 0);
	flow();
	assert_int_equal(ticket_proposer_lease_ms(p), now + LEASE_SURE);
}

static void boot_until_the_first_renewal(void)
{
	ask_for(TICKET_FOR_BOOT);
	assert_int_equal(wakes_in(), LEASE / 4);
	assert_int_equal(sends_after(LEASE / 4 - 1, TICKET_RENEW), 0);
	assert_int_equal(sends_after(1, TICKET_RENEW), W);
}

static void a_renewal_is_waited_for(void **state)
{
	(void)state;
	boot_until_the_first_renewal();
	assert_int_equal(sends_after(ANSWER - 1, TICKET_RENEW), 0);
	REPLY(0, .reply = TICKET_RENEWED);
	REPLY(1, .reply = TICKET_RENEWED);
	assert_int_equal(ticket_proposer_lease_ms(p), now - (ANSWER - 1) + LEASE_SURE);
}

static void an_accept_that_is_under_way_is_waited_for(void **state)
{
	(void)state;
	begin(TICKET_FOR_BOOT);
	REPLY(0, .reply = TICKET_PROMISE);
	REPLY(1, .reply = TICKET_PROMISE);
	take_sends(TICKET_ACCEPT);
	REPLY(0, .reply = TICKET_ACCEPTED);
	REPLY(1, .reply = TICKET_ACCEPTED);
	assert_int_equal(take_sends(TICKET_RENEW), 0);
	assert_int_equal(wakes_in(), ANSWER);
}

static void a_majority_that_has_moved_on_ends_the_lease_at_once(void **state)
{
	struct ticket known;

	(void)state;
	for (uint64_t second = 20; second >= 19; second--) {
		boot_until_the_first_renewal();
		REPLY(0, .reply = TICKET_REFUSED_VALUE, .ballot = { 19, 9 }, .value = none_1);
		assert_true(ticket_proposer_lease_ms(p) > now);
		REPLY(1, .reply = TICKET_REFUSED_VALUE, .ballot = { second, 9 }, .value = none_1);
		assert_int_equal(ticket_proposer_lease_ms(p), 0);
		assert_true(ticket_proposer_known(p, &known));
		/* Only one ballot of a majority is a decision. */
		assert_int_equal(ticket_equal(&known, &none_1), second == 19);
		teardown(state);
		setup(state);
	}
}

static void a_blocked_witness_is_won_back_at_half_the_lease(void **state)
{
	(void)state;
	boot_until_the_first_renewal();
	REPLY(0, .reply = TICKET_REFUSED_BALLOT, .ballot = { 9, 9 });
	assert_int_equal(sends_after(LEASE_SURE - LEASE / 2 - LEASE / 4, TICKET_PREPARE), 0);
	assert_int_equal(sends_after(1, TICKET_PREPARE), W);
	assert_int_equal(sends_after(10, TICKET_RENEW), W);
}

static void one_witness_that_has_moved_on_costs_a_round_only_without_a_lease(void **state)
{
	(void)state;
	boot_until_the_first_renewal();
	REPLY(0, .reply = TICKET_REFUSED_VALUE, .ballot = { 9, 9 }, .value = none_1);
	assert_int_equal(sends_after(LEASE_SURE - LEASE / 4 - 1, TICKET_PREPARE), 0);
	assert_int_equal(sends_after(1, TICKET_PREPARE), W);
}

int main(void)
{
#define T(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
	const struct CMUnitTest tests[] = {
		T(a_boot_is_decided_and_gives_a_lease),
		T(one_dead_witness_does_no_harm),
		T(two_dead_witnesses_leave_it_unknown),
		T(the_lease_counts_from_when_it_was_asked_for),
		T(it_is_renewed_several_times_in_a_lease),
		T(one_renewal_is_no_majority),
		T(who_missed_the_accept_gets_it_later),
		T(who_promised_more_is_won_back_by_a_round),
		T(a_ticket_that_is_another_ends_the_lease),
		T(protection_gives_the_lease_up_at_once),
		T(the_value_of_the_greatest_ballot_counts),
		T(a_refusal_is_of_a_decided_ticket),
		T(a_takeover_is_of_its_generation_and_learns_what_was),
		T(a_takeover_says_since_when_the_backup_is_apart),
		T(a_copy_that_is_seen_is_busy),
		T(a_takeover_waits_until_a_majority_would_agree),
		T(a_takeover_does_not_wait_for_a_dead_witness),
		T(a_fence_is_quiet_when_the_longest_lease_is_over),
		T(a_lease_of_another_is_waited_for),
		T(unreached_witnesses_do_not_spin),
		T(what_was_not_asked_is_passed_over),
		T(busy_needs_a_majority_that_answers_and_a_copy),
		T(an_attempt_without_answers_keeps_the_last_verdict),
		T(pauses_between_attempts_begin_short_and_are_bounded),
		T(a_pause_lasts_until_the_shortest_lease_is_over),
		T(only_a_short_sighting_is_waited_for_within_an_attempt),
		T(a_timeout_reports_the_last_known_ticket),
		T(a_round_for_the_lease_has_no_outcome),
		T(of_many_nodes_only_the_last_pair_boots),
		T(a_read_keeps_the_lease_only_of_the_same_ticket),
		T(a_promise_of_an_invalid_ticket_does_not_count),
		T(a_boot_or_takeover_gives_the_lease_up_at_once),
		T(stray_answers_start_nothing_and_end_no_lease),
		T(after_a_clock_stop_only_new_answers_count),
		T(a_renewal_is_waited_for),
		T(an_accept_that_is_under_way_is_waited_for),
		T(a_majority_that_has_moved_on_ends_the_lease_at_once),
		T(a_blocked_witness_is_won_back_at_half_the_lease),
		T(one_witness_that_has_moved_on_costs_a_round_only_without_a_lease),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
