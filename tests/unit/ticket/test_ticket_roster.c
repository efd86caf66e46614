/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Whose votes count, and who may change that: the proposer of node a against three acceptors. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "boot_ticket.h"
#include "ticket_acceptor.h"
#include "ticket_proposer.h"

#define WITNESSES 3
#define LEASE_MS 5000
#define ANSWER_MS 1000
#define BEGIN_MS 50000
#define WALL_MS 1000000
#define NEW_ID 99

#define TEST(name) static void name(__attribute__((unused)) void **state)
#define ASK(...) ask(&(struct ticket_request){ .purpose = __VA_ARGS__ })

static const struct roster all = { .now = { 3, { { "w0", 10 }, { "w1", 11 }, { "w2", 12 } } } };
static const struct ticket alone_a = { .generation = 4, .state = TICKET_ALONE, .holder = "a" };
static const struct ticket alone_b = { .generation = 5, .state = TICKET_ALONE, .holder = "b" };
static const struct ticket latest = { .generation = 7, .state = TICKET_ALONE, .holder = "a" };

static struct ticket_acceptor witness[WITNESSES];
static enum { ANSWERS, SILENT, UNREACHABLE } fate[WITNESSES];
static bool accepts_are_lost;
static struct ticket_proposer *p;
static struct ticket_outcome outcome;
static uint64_t now;

static void begin(const struct ticket *value, bool shrinks)
{
	const struct ticket_proposer_config c = {
		.vm = "vm",
		.self = "a",
		.witnesses = WITNESSES,
		.name = { "w0", "w1", "w2" },
		.proposer = 77,
		.lease_ms = LEASE_MS,
		.answer_ms = ANSWER_MS,
		.shrinks = shrinks,
		.wall_offset_ms = WALL_MS,
	};

	for (unsigned int i = 0; i < WITNESSES; i++) {
		fate[i] = ANSWERS;
		witness[i] = (struct ticket_acceptor){ .stored = { .id = all.now.seat[i].id,
								   .promised = { 5, 1 },
								   .accepted = { 5, 1 },
								   .value = *value,
								   .roster = all } };
	}
	accepts_are_lost = false;
	now = BEGIN_MS;
	ticket_proposer_free(p);
	p = ticket_proposer_new(&c);
	assert_non_null(p);
}

static void loses_its_state(unsigned int i)
{
	witness[i] = (struct ticket_acceptor){ .stored = { .id = NEW_ID + i,
							   .standing = TICKET_LEARNER } };
}

/* Must its state be stored? */
static bool tell(unsigned int to, const struct ticket_message *m, struct ticket_answer *answer)
{
	bool store;

	ticket_acceptor_on(&witness[to], m, &(struct ticket_evidence){ 0 }, now, LEASE_MS, answer,
			   &store);
	return store;
}

static void deliver(void)
{
	struct ticket_answer answer;
	struct ticket_send s;

	while (ticket_proposer_next_send(p, &s)) {
		if (fate[s.to] == SILENT ||
		    (accepts_are_lost && s.message.question == TICKET_ACCEPT))
			continue;
		if (fate[s.to] == ANSWERS)
			tell(s.to, &s.message, &answer);
		ticket_proposer_answer(p, s.to, s.id, fate[s.to] == ANSWERS ? &answer : NULL, now);
	}
}

/* Or until a round has an outcome. */
static bool run_for(uint64_t ms)
{
	for (const uint64_t end = now + ms; now < end; ticket_proposer_tick(p, ++now)) {
		deliver();
		if (ticket_proposer_outcome(p, &outcome))
			return true;
	}
	return false;
}

static void start(struct ticket_request *r)
{
	r->give_up_ms = LEASE_MS;
	assert_int_equal(ticket_proposer_start(p, r, now), 0);
	deliver();
}

static int ask(struct ticket_request *r)
{
	start(r);
	assert_true(run_for(LEASE_MS + 1));
	return outcome.rc;
}

static void hear_all(void)
{
	for (unsigned int i = 0; i < WITNESSES; i++) {
		const struct ticket_stamp stamp = ticket_acceptor_stamp(&witness[i]);

		ticket_proposer_heard(p, i, &stamp, now);
	}
}

static void keep_up(unsigned int retired)
{
	hear_all();
	ticket_proposer_upkeep(p, &(struct ticket_upkeep){ .known = alone_a, .retired = retired },
			       now);
	deliver();
}

static void roster_is_unchanged(void)
{
	assert_int_equal(witness[0].stored.roster.next.n, 0);
	for (unsigned int i = 0; i < WITNESSES; i++)
		assert_true(roster_has_id(&witness[0].stored.roster, all.now.seat[i].id));
}

TEST(a_witness_with_another_id_has_no_vote)
{
	begin(&alone_a, false);
	witness[1].stored.id = NEW_ID;
	fate[2] = UNREACHABLE;
	assert_int_equal(ASK(TICKET_FOR_READ), -ETIMEDOUT);
	assert_non_null(strstr(outcome.why, "w1: has no vote: it is new"));
	assert_int_equal(witness[0].stored.accepted.n, 5);
	assert_false(ticket_proposer_census(p).lost);
}

TEST(a_witness_that_stores_no_roster_does_not_erase_it)
{
	for (unsigned int older = 0; older < 2; older++) {
		begin(&alone_a, false);
		witness[older].stored.roster = (struct roster){ 0 };
		assert_int_equal(ASK(TICKET_FOR_READ), 0);
		roster_is_unchanged();
	}
}

TEST(a_lost_register_is_founded_only_on_request)
{
	uint64_t asked;

	begin(&alone_a, false);
	loses_its_state(1);
	loses_its_state(2);
	assert_int_equal(ASK(TICKET_FOR_READ, .known = latest), -ETIMEDOUT);
	assert_true(ticket_proposer_census(p).lost);
	asked = now;
	assert_int_equal(ASK(TICKET_FOR_READ, .known = latest, .founds = FOUNDS_WITH_ALL), 0);
	assert_int_equal(now, asked);
	assert_true(ticket_equal(&outcome.value, &latest));
	assert_false(ticket_proposer_census(p).lost);
}

static const struct ticket pair_a_b = {
	.generation = 4, .state = TICKET_PROTECTED, .holder = "a", .backup = "b", .witnessed = true
};
static const struct ticket pair_b_a = {
	.generation = 4, .state = TICKET_PROTECTED, .holder = "b", .backup = "a", .witnessed = true
};

/* The first step of the agent's boot, after b has been fenced. */
static int takes_from_b(bool vouched)
{
	return ASK(TICKET_FOR_FENCE, .target = "b", .known = pair_b_a,
		   .founds = FOUNDS_WITH_MAJORITY, .vouched = vouched);
}

static void only_w0_votes(void)
{
	for (unsigned int i = 0; i < WITNESSES; i++)
		witness[i].stored.roster = (struct roster){ .now = { 1, { all.now.seat[0] } } };
}

TEST(only_an_administrator_replaces_witnesses_that_may_have_decided_alone)
{
	for (unsigned int lost = 1; lost <= WITNESSES; lost++) {
		begin(&pair_b_a, true);
		if (lost == 1)
			only_w0_votes();
		for (unsigned int i = 0; i < lost; i++)
			loses_its_state(i);
		assert_int_equal(takes_from_b(false), -ETIMEDOUT);
		assert_int_equal(takes_from_b(true), 0);
	}
}

TEST(a_witness_that_was_leaving_the_roster_proves_nothing)
{
	begin(&alone_a, true);
	for (unsigned int i = 0; i < WITNESSES; i++)
		witness[i].stored.roster.next = (struct seats){ 1, { all.now.seat[0] } };
	loses_its_state(0);
	assert_int_equal(ASK(TICKET_FOR_BOOT, .known = alone_a, .founds = FOUNDS_WITH_ALL),
			 -ETIMEDOUT);
}

TEST(a_reinstalled_node_founds_no_register_that_has_been_used)
{
	begin(&alone_a, true);
	loses_its_state(0);
	loses_its_state(1);
	assert_int_equal(ASK(TICKET_FOR_BOOT, .founds = FOUNDS_WITH_ALL), -ETIMEDOUT);
	begin(&alone_a, true);
	for (unsigned int i = 0; i < WITNESSES; i++)
		loses_its_state(i);
	assert_int_equal(ASK(TICKET_FOR_BOOT, .founds = FOUNDS_WITH_ALL), 0); /* as a new VM */
}

/* It finds trusts-old-voter of tests/sim/agent/rules.c. */
TEST(the_only_voter_has_no_vote_after_a_rollback)
{
	for (int same_roster = 0; same_roster < 2; same_roster++) {
		begin(&pair_b_a, true);
		only_w0_votes();
		witness[0].stored.accepted.n--;
		if (same_roster)
			witness[0].stored.value.generation -= 2;
		else
			witness[0].stored.roster = all;
		hear_all();
		assert_int_equal(takes_from_b(false), -ETIMEDOUT);
		assert_int_equal(takes_from_b(true), 0);
	}
}

TEST(the_only_voter_may_have_missed_the_last_round)
{
	begin(&pair_b_a, true);
	only_w0_votes();
	witness[0].stored.accepted.n--;
	witness[0].stored.roster.next = witness[0].stored.roster.now;
	witness[0].stored.roster.now = all.now;
	hear_all();
	assert_int_equal(takes_from_b(false), 0);
}

TEST(half_a_roster_is_enough_for_a_guest_but_not_for_a_boot)
{
	const struct ticket pair = pair_a_b;

	begin(&pair, true);
	for (unsigned int i = 0; i < WITNESSES; i++)
		witness[i].stored.roster.now.n = 2;
	loses_its_state(1);
	assert_int_equal(ASK(TICKET_FOR_FENCE, .target = "b", .known = pair,
			     .founds = FOUNDS_WITH_MAJORITY),
			 -ETIMEDOUT);
	assert_int_equal(ASK(TICKET_FOR_ALONE, .known = pair, .founds = FOUNDS_WITH_MAJORITY), 0);
}

TEST(a_primary_that_has_not_stored_its_new_pair_may_boot)
{
	const struct ticket pair = {
		.generation = 5, .state = TICKET_PROTECTED, .holder = "a", .backup = "b"
	};

	assert_int_equal(ticket_may_boot(&pair, &alone_a, "a", 0, NULL, 0), 0);
	assert_int_equal(ticket_may_boot(&pair, &alone_a, "b", 0, NULL, 0), -EPERM);
	assert_int_equal(ticket_may_boot(&alone_b, &alone_a, "a", 0, NULL, 0), -EPERM);
}

/* While w2 is away. */
static void pair_keeps_up(struct ticket_upkeep u)
{
	fate[2] = UNREACHABLE;
	for (unsigned int i = 0; i < 2; i++) {
		const struct ticket_stamp stamp = ticket_acceptor_stamp(&witness[i]);

		ticket_proposer_heard(p, i, &stamp, now);
	}
	u.known = pair_a_b;
	ticket_proposer_upkeep(p, &u, now);
	assert_false(run_for(LEASE_MS));
}

TEST(a_pair_replaces_its_only_voter_once_the_backup_has_confirmed)
{
	begin(&pair_a_b, true);
	only_w0_votes();
	loses_its_state(0);
	pair_keeps_up((struct ticket_upkeep){ .confirmed_ms = now });
	assert_false(roster_has_id(&witness[1].stored.roster, NEW_ID));
	pair_keeps_up((struct ticket_upkeep){ .confirmed_ms = now });
	assert_true(roster_has_id(&witness[1].stored.roster, NEW_ID));
}

TEST(a_silent_witness_gets_a_seat_only_for_a_backup_that_needs_it)
{
	struct attendance at = { .all = 7, .silent = 4, .own = 1, .backup = 2, .on_nodes = true };

	assert_int_equal(roster_recalled(&at), 0);
	at.backup_lacks_seats = true;
	begin(&pair_a_b, true);
	only_w0_votes();
	hear_all();
	ticket_proposer_heard(p, 2, NULL, now);
	for (int round = 0; round < 2; round++)
		pair_keeps_up((struct ticket_upkeep){ .recalled = roster_recalled(&at) });
	roster_is_unchanged();
	at.all = 15; /* the backup may reach either */
	at.silent = 12;
	assert_int_equal(roster_recalled(&at), 0);
}

TEST(a_nodes_own_ticket_does_not_replace_the_register)
{
	begin(&alone_b, false);
	assert_int_equal(ASK(TICKET_FOR_READ, .known = latest), 0);
	assert_true(ticket_equal(&outcome.value, &alone_b));
	assert_true(witness[0].stored.accepted.n >= WALL_MS + BEGIN_MS);
}

TEST(the_holder_votes_a_new_witness_in_by_two_rounds)
{
	begin(&alone_a, false);
	loses_its_state(2);
	hear_all();
	assert_int_equal(ASK(TICKET_FOR_ALONE), 0);
	roster_is_unchanged();
	keep_up(0);
	assert_int_equal(witness[0].stored.roster.next.n, WITNESSES);
	keep_up(0);
	assert_int_equal(witness[0].stored.roster.next.n, 0);
	assert_true(roster_has_id(&witness[0].stored.roster, witness[2].stored.id));
}

TEST(without_its_lease_the_holder_changes_no_roster)
{
	begin(&alone_a, false);
	loses_its_state(2);
	keep_up(0);
	assert_int_not_equal(witness[0].stored.accepted.n, 5);
	roster_is_unchanged();
}

TEST(a_lease_needs_the_next_roster_as_soon_as_that_is_proposed)
{
	begin(&alone_a, false);
	fate[2] = SILENT;
	assert_int_equal(ASK(TICKET_FOR_ALONE), 0);
	assert_true(ticket_proposer_lease_ms(p) > now);
	accepts_are_lost = true;
	keep_up(1u << 1);
	assert_int_equal(ticket_proposer_lease_ms(p), 0);
}

TEST(a_lease_needs_the_former_roster_until_the_change_is_decided)
{
	const unsigned int retired = 1u << 1 | 1u << 2;

	begin(&alone_a, false);
	assert_int_equal(ASK(TICKET_FOR_ALONE), 0);
	keep_up(retired);
	accepts_are_lost = true;
	keep_up(retired);
	fate[1] = fate[2] = SILENT;
	assert_false(run_for(LEASE_MS));
	assert_true(ticket_proposer_lease_ms(p) < now);
}

TEST(a_minority_goes_by_the_later_ticket_and_writes_no_refusal)
{
	begin(&alone_b, false);
	fate[1] = fate[2] = UNREACHABLE;
	assert_int_equal(ASK(TICKET_FOR_ALONE, .known = alone_a, .minority = MINORITY_ANY), -EBUSY);
	assert_true(outcome.by_minority);
	roster_is_unchanged();
	assert_int_equal(ASK(TICKET_FOR_ALONE, .known = latest, .minority = MINORITY_ANY), 0);
	assert_int_equal(witness[0].stored.roster.now.n, 1);
}

TEST(a_majority_waits_for_a_witness_that_has_a_later_ballot)
{
	begin(&alone_a, false);
	witness[2].stored.accepted.n++;
	hear_all();
	fate[2] = SILENT;
	assert_int_equal(ASK(TICKET_FOR_READ), 0);
	assert_int_equal(now, BEGIN_MS + ANSWER_MS);
	roster_is_unchanged();
}

TEST(a_roster_that_has_shrunk_to_one_decides)
{
	begin(&alone_a, true);
	witness[2].stored.roster.now = (struct seats){ 1, { all.now.seat[2] } };
	fate[0] = fate[1] = UNREACHABLE;
	assert_int_equal(ASK(TICKET_FOR_READ), 0);
}

TEST(a_hopeless_attempt_does_not_wait_for_the_silent)
{
	for (int outbid = 0; outbid < 2; outbid++) {
		begin(&alone_a, false);
		fate[0] = outbid ? ANSWERS : UNREACHABLE;
		fate[1] = outbid ? SILENT : UNREACHABLE;
		fate[2] = SILENT;
		witness[0].stored.promised.n = UINT32_MAX;
		start(&(struct ticket_request){ .purpose = TICKET_FOR_READ });
		assert_true(ticket_proposer_wake_ms(p) < now + ANSWER_MS);
	}
}

TEST(a_boot_needs_the_newest_disks_here_or_on_the_peer)
{
	begin(&(struct ticket){ .generation = 4, .newest = { "b" } }, false);
	assert_int_equal(ASK(TICKET_FOR_BOOT, .peer = "c", .needs_newest = true), -EPERM);
	assert_int_equal(ASK(TICKET_FOR_BOOT, .peer = "b", .needs_newest = true), 0);
}

TEST(a_reinstalled_holder_does_not_boot_by_its_name)
{
	begin(&alone_a, false);
	assert_int_equal(ASK(TICKET_FOR_BOOT, .needs_newest = true), -EPERM);
	assert_int_equal(ASK(TICKET_FOR_BOOT, .needs_newest = true, .known = alone_a), 0);
	assert_int_equal(ASK(TICKET_FOR_BOOT, .needs_newest = true, .peer = "b"), 0);
}

TEST(a_first_boot_can_be_repeated)
{
	begin(&(struct ticket){ .generation = 1, .state = TICKET_ALONE, .holder = "a" }, false);
	for (int attempt = 0; attempt < 2; attempt++) {
		assert_int_equal(ASK(TICKET_FOR_BOOT, .needs_newest = true), 0);
		assert_int_equal(outcome.value.generation, 1);
	}
	assert_int_equal(ASK(TICKET_FOR_BOOT, .needs_newest = true, .known = outcome.value), 0);
	assert_int_equal(outcome.value.generation, 2);
}

static struct ticket_message message(enum ticket_question question)
{
	return (struct ticket_message){ .question = question,
					.vm = "vm",
					.from = "a",
					.ballot = { 6, 77 },
					.purpose = TICKET_FOR_ALONE,
					.value = alone_a,
					.lease_ms = question == TICKET_RENEW ? LEASE_MS : 0 };
}

TEST(a_register_that_was_restored_gives_up_its_vote)
{
	struct ticket_message renew = message(TICKET_RENEW), prepare = message(TICKET_PREPARE);
	struct ticket_answer answer;

	begin(&alone_a, false);
	renew.had = prepare.had =
		(struct ticket_stamp){ .id = witness[0].stored.id, .accepted = { 6, 1 } };
	assert_false(tell(0, &renew, &answer));
	assert_int_equal(answer.reply, TICKET_RENEWED);
	tell(1, &prepare, &answer);
	assert_int_equal(answer.stamp.standing, TICKET_VOTER);
	prepare.ballot = (struct ballot){ 1, 1 }; /* which is refused, and stores nothing itself */
	assert_true(tell(0, &prepare, &answer));
	assert_int_equal(answer.stamp.standing, TICKET_LEARNER);
}

TEST(a_founder_that_the_roster_lacks_becomes_a_learner)
{
	struct ticket_message accept = message(TICKET_ACCEPT);
	struct ticket_answer answer;

	begin(&alone_a, false);
	loses_its_state(0);
	witness[0].stored.standing = TICKET_FOUNDER;
	accept.roster = all;
	assert_true(tell(0, &accept, &answer));
	assert_int_equal(answer.stamp.standing, TICKET_LEARNER);
}

static int teardown(__attribute__((unused)) void **state)
{
	ticket_proposer_free(p);
	return 0;
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_witness_with_another_id_has_no_vote),
		cmocka_unit_test(a_witness_that_stores_no_roster_does_not_erase_it),
		cmocka_unit_test(a_lost_register_is_founded_only_on_request),
		cmocka_unit_test(
			only_an_administrator_replaces_witnesses_that_may_have_decided_alone),
		cmocka_unit_test(a_witness_that_was_leaving_the_roster_proves_nothing),
		cmocka_unit_test(a_reinstalled_node_founds_no_register_that_has_been_used),
		cmocka_unit_test(the_only_voter_has_no_vote_after_a_rollback),
		cmocka_unit_test(the_only_voter_may_have_missed_the_last_round),
		cmocka_unit_test(half_a_roster_is_enough_for_a_guest_but_not_for_a_boot),
		cmocka_unit_test(a_primary_that_has_not_stored_its_new_pair_may_boot),
		cmocka_unit_test(a_pair_replaces_its_only_voter_once_the_backup_has_confirmed),
		cmocka_unit_test(a_silent_witness_gets_a_seat_only_for_a_backup_that_needs_it),
		cmocka_unit_test(a_reinstalled_holder_does_not_boot_by_its_name),
		cmocka_unit_test(a_first_boot_can_be_repeated),
		cmocka_unit_test(a_nodes_own_ticket_does_not_replace_the_register),
		cmocka_unit_test(the_holder_votes_a_new_witness_in_by_two_rounds),
		cmocka_unit_test(without_its_lease_the_holder_changes_no_roster),
		cmocka_unit_test(a_lease_needs_the_next_roster_as_soon_as_that_is_proposed),
		cmocka_unit_test(a_lease_needs_the_former_roster_until_the_change_is_decided),
		cmocka_unit_test(a_minority_goes_by_the_later_ticket_and_writes_no_refusal),
		cmocka_unit_test(a_majority_waits_for_a_witness_that_has_a_later_ballot),
		cmocka_unit_test(a_roster_that_has_shrunk_to_one_decides),
		cmocka_unit_test(a_hopeless_attempt_does_not_wait_for_the_silent),
		cmocka_unit_test(a_boot_needs_the_newest_disks_here_or_on_the_peer),
		cmocka_unit_test(a_register_that_was_restored_gives_up_its_vote),
		cmocka_unit_test(a_founder_that_the_roster_lacks_becomes_a_learner),
	};

	return cmocka_run_group_tests(tests, NULL, teardown);
}
