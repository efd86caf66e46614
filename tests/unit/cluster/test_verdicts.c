/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The agent's verdicts on facts that question.h has no words for.  This is node A, beside B. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>

#include "phases.h"
#include "util.h"

enum { A = 1, B = 2, C = 4 };

#define ALONE(generation, node) (&(struct claim){ generation, TICKET_ALONE, node, 0 })
#define PAIR(generation, holder, backup) \
	(&(struct claim){ generation, TICKET_PROTECTED, holder, backup })
#define TEST(name) static void name(__attribute__((unused)) void **state)

static const struct claim none;
static struct text_pool pool;
static struct facts f;
static struct step added[8];
static struct turn t;

static int begin(__attribute__((unused)) void **state)
{
	static const struct node_names names = { 3, { "a", "b", "c" } };

	f = (struct facts){
		.call = { .vm = "vm", .resource = "vm", .self = A, .by_pacemaker = true },
		.names = &names,
		.pool = &pool,
		.status.peer = B,
		.order = ORDER_RUN,
		.is[CLUSTER_CIB_READ] = true,
		.cluster_ticket = &none
	};
	memset(f.known, true, sizeof(f.known));
	t = ra_turn(&f, &(struct record){ 0 }, &(struct memo){ 0 });
	t.added = added;
	t.room = ARRAY_LEN(added);
	return 0;
}

static const struct step *run(struct step item)
{
	t.arg = item;
	t.n_added = 0;
	item.phase(&t);
	return &added[0];
}

TEST(a_boot_needs_the_witnesses_and_no_unseen_guest)
{
	assert_int_equal(ra_could_boot(&t).answer, VERDICT_YES);
	f.status.ticket_leads = true;
	assert_int_equal(ra_could_boot(&t).answer, VERDICT_NO);
	f.nodes[NODES_MEMBER] = A | B;
	assert_int_equal(ra_could_boot(&t).answer, VERDICT_YES);
	f.status.ticket_allows = ALLOWS_UNKNOWN;
	assert_int_equal(ra_could_boot(&t).answer, VERDICT_WAIT);
	f.status.ticket_allows = ALLOWS_NOT;
	assert_int_equal(ra_could_boot(&t).answer, VERDICT_NO);
}

TEST(the_survivor_boots_without_quorum_if_the_witnesses_agree)
{
	f.status.ticket_leads = f.is[CLUSTER_CIB_READ] = true;
	f.status.ticket =
		(struct claim){ .generation = 3, .state = TICKET_ALONE, .holder = t.self };
	assert_int_equal(ra_may_boot(&t).answer, VERDICT_YES);
	f.is[CLUSTER_USES_GEO_TICKETS] = true;
	assert_int_equal(ra_may_boot(&t).answer, VERDICT_NO);
	f.is[CLUSTER_USES_GEO_TICKETS] = false;
	f.status.ticket.state = TICKET_PROTECTED;
	assert_int_equal(ra_may_boot(&t).answer, VERDICT_NO);
}

TEST(shared_disks_wait_for_the_fencing_that_pacemaker_skips)
{
	f.option[OPTION_REQUIRES].differs = true;
	f.is[CLUSTER_HAS_QUORUM] = f.is[CLUSTER_FENCES] = true;
	assert_int_equal(ra_may_activate(&t, false).answer, VERDICT_YES);
	f.config[CONFIG_RUNNING].shares_disks = true;
	assert_int_equal(ra_may_activate(&t, false).answer, VERDICT_WAIT);
	f.nodes[NODES_OFFLINE_CLEAN] = B;
	assert_int_equal(ra_may_activate(&t, false).answer, VERDICT_YES);
}

TEST(a_guest_without_its_geo_ticket_does_not_wait_in_a_replica)
{
	const struct copy guest = { B, .is_guest = true, .is_protected = true, .link_up = true };
	const char *why;

	t.m.plan.active = A | B;
	f.order = ORDER_STOP;
	assert_int_equal(ra_leave(&t, guest, &why), LEAVE_HAND_OVER);
	f.is[VM_LACKS_GEO_TICKET] = true;
	assert_int_equal(ra_leave(&t, guest, &why), LEAVE_SHUT_DOWN);
}

TEST(a_replica_has_no_score_while_the_primary_may_serve_unseen)
{
	f.status.state = BACKUP_STANDBY;
	f.status.ticket_leads = f.status.link_up = true;
	f.call.action = ACTION_NOTIFY;
	assert_int_equal(ra_score(&t), SCORE_STANDBY);
	t.m.plan.promotes = A;
	assert_int_equal(ra_score(&t), SCORE_NEVER);
	t.m.plan.promotes = 0;
	f.status.link_up = false;
	assert_int_equal(ra_score(&t), SCORE_NEVER);
	f.nodes[NODES_MEMBER] = A | B;
	assert_int_equal(ra_score(&t), SCORE_STANDBY);
}

TEST(a_primary_without_its_storage_gives_way_to_a_replica)
{
	int usual;

	f.status.state = GUEST_WAITING;
	f.nodes[NODES_WITH_REPLICA] = B;
	usual = ra_score(&t);
	f.status.storage_proof = STORAGE_LACKING;
	assert_true(ra_score(&t) < usual);
	f.nodes[NODES_WITH_REPLICA] = 0;
	assert_int_equal(ra_score(&t), usual);
	f.nodes[NODES_WITH_REPLICA] = B;
	f.status.ticket_leads = true;
	assert_int_equal(ra_score(&t), usual);
}

TEST(only_a_lost_score_is_refreshed)
{
	f.score = t.r.told.score = SCORE_STANDBY;
	assert_int_equal(run((struct step){ .phase = ra_refresh_if_lost })->kind, STEP_WAIT);
	f.score = 0;
	assert_int_equal(run(t.arg)->kind, STEP_REFRESH_ATTRIBUTES);
}

TEST(the_stored_ticket_tells_the_most_that_a_node_can_hold)
{
	assert_true(ra_copy_by_ticket(&t).is_guest && ra_copy_by_ticket(&t).is_alone);
	f.stored_ticket = PAIR(2, A, B);
	assert_true(ra_copy_by_ticket(&t).is_guest && !ra_copy_by_ticket(&t).is_alone);
	f.stored_ticket = PAIR(2, B, A);
	assert_true(ra_copy_by_ticket(&t).is_replica);
	f.stored_ticket = ALONE(2, B);
	assert_false(ra_copy_by_ticket(&t).is_guest || ra_copy_by_ticket(&t).is_replica);
}

TEST(the_last_node_ends_a_replica_only_with_authority)
{
	const struct copy replica = { .peer = B, .is_replica = true };
	const char *why;

	f.call.action = ACTION_STOP;
	f.nodes[NODES_LEAVING] = A;
	f.nodes[NODES_OFFLINE_CLEAN] = C;
	t.m.plan.stops = A | B;
	assert_int_equal(ra_leave(&t, replica, &why), LEAVE_STAY);
	f.is[CLUSTER_HAS_QUORUM] = true;
	assert_int_equal(ra_leave(&t, replica, &why), LEAVE_END);
}

TEST(a_permit_names_its_copy_and_its_condition)
{
	t.m.plan.active = f.nodes[NODES_MEMBER] = A | B;
	assert_true(ra_permit(&t, (struct copy){ .peer = B, .is_replica = true, .link_up = true })
			    .if_backup);
	f.order = ORDER_STOP;
	assert_false(ra_permit(&t, (struct copy){ .is_replica = true }).if_backup);
	assert_int_equal(
		ra_permit(&t, (struct copy){ .is_guest = true, .is_preserved = true }).copy,
		COPY_PRESERVED);
}

static bool may_kill(void)
{
	t.n_added = 0;
	ra_destroy(&t, DESTROY_PROCESSES, 0);
	run(added[1]);
	return added[t.n_added - 1].kind == STEP_DESTROY;
}

TEST(a_silent_remusd_may_hold_the_last_copy)
{
	f.asked = REPLY_LATE;
	assert_true(may_kill());
	f.presence.has_remusd = true;
	assert_false(may_kill());
	f.asked = REPLY_DONE;
	f.status.state = BACKUP_EMPTY;
	assert_true(may_kill());
	f.known[SOURCE_STATUS] = false;
	(void)may_kill();
	assert_int_equal(t.missing.timeout_s, 1); /* seconds; it has been silent for long */
}

TEST(tickets_are_compared_whole)
{
	assert_true(ra_same_ticket(PAIR(2, A, B), PAIR(2, A, B)));
	assert_false(ra_same_ticket(PAIR(2, A, B), PAIR(3, A, B)));
	f.node_ticket[1] = *ALONE(2, A);
	assert_int_equal(ra_newest_ticket(&t, ALONE(2, A), &none).owner, A);

	f.cluster_ticket = ALONE(3, B);
	assert_false(ra_is_behind_cluster(&t));
	f.stored_ticket = &none;
	assert_false(ra_is_behind_cluster(&t));
	f.stored_ticket = ALONE(2, A);
	assert_true(ra_is_behind_cluster(&t));
}

TEST(a_primary_leads_until_the_cluster_knows_of_a_takeover)
{
	f.status.ticket = *PAIR(2, A, B);
	f.cluster_ticket = PAIR(3, A, C);
	assert_null(ra_why_not_leading(&t));
	f.cluster_ticket = ALONE(2, B);
	assert_string_equal(ra_why_not_leading(&t), "b has taken over");
	f.is[CLUSTER_CIB_READ] = false;
	assert_string_equal(ra_why_not_leading(&t), "the CIB cannot be read");
	f.status.ticket = *ALONE(2, A);
	assert_null(ra_why_not_leading(&t));
}

TEST(a_ticket_is_recorded_without_quorum_only_if_no_node_is_missed)
{
	f.nodes[NODES_MEMBER] = A;
	assert_int_equal(run((struct step){ .phase = ra_check_record })->reply, REPLY_REFUSED);
	f.is[CLUSTER_STATUS_READ] = true;
	assert_int_equal(run(t.arg)->reply, REPLY_DONE);
}

static int check_record(void)
{
	return run((struct step){ .phase = ra_check_record, .nodes = ra_rivals(&t) })->reply;
}

TEST(of_two_nodes_quorum_does_not_prove_that_the_peer_has_the_record)
{
	f.is[CLUSTER_HAS_QUORUM] = f.is[CLUSTER_STATUS_READ] = true;
	f.nodes[NODES_CONFIGURED] = f.nodes[NODES_JOINED] = f.nodes[NODES_ONLINE] = A | B;
	f.nodes[NODES_MEMBER] = A | B;
	assert_int_equal(check_record(), REPLY_DONE);
	f.nodes[NODES_MEMBER] = A;
	assert_int_equal(check_record(), REPLY_REFUSED);
	f.nodes[NODES_CONFIGURED] |= C;
	assert_int_equal(check_record(), REPLY_DONE);
	f.is[CLUSTER_IGNORES_QUORUM] = true;
	assert_int_equal(check_record(), REPLY_REFUSED);
	f.nodes[NODES_JOINED] = A; /* B is fenced, and a failover asks nothing more */
	assert_int_equal(ra_rivals(&t), 0);
}

TEST(a_node_that_has_been_away_boots_only_after_it_has_met_its_peer)
{
	f.nodes[NODES_CONFIGURED] = A | B;
	f.nodes[NODES_JOINED] = A;
	f.status.state = BACKUP_EMPTY;
	f.status.has_disks = true;
	f.status.ticket = *(f.cluster_ticket = PAIR(2, B, A));
	assert_int_equal(ra_could_boot(&t).answer, VERDICT_NO);
	assert_non_null(strstr(ra_could_boot(&t).why, "cold_boot=always"));
	f.call.parameters.cold_boot = COLD_BOOT_ALWAYS;
	assert_int_equal(ra_could_boot(&t).answer, VERDICT_YES);
	f.call.parameters.cold_boot = COLD_BOOT_WHEN_NO_STATE;
	f.nodes[NODES_MET] = A;
	assert_int_equal(ra_could_boot(&t).answer, VERDICT_YES);
	f.nodes[NODES_MET] = 0;
	f.status.ticket = *ALONE(2, A);
	assert_int_equal(ra_could_boot(&t).answer, VERDICT_YES);
}

TEST(after_a_power_failure_a_majority_waits_for_the_last_pair)
{
	f.config[CONFIG_RUNNING].has_spare_nodes = true;
	f.nodes[NODES_CONFIGURED] = A | B | C;
	f.nodes[NODES_JOINED] = f.nodes[NODES_REPORTING] = A | B;
	f.status.state = BACKUP_EMPTY;
	f.status.has_disks = true;
	f.status.ticket = *(f.cluster_ticket = PAIR(2, A, C));
	assert_non_null(strstr(ra_could_boot(&t).why, "waits for c"));
	f.cluster_ticket = PAIR(3, B, C);
	f.nodes[NODES_REPORTING] = A;
	assert_null(ra_why_awaits_peer(&t));
	f.cluster_ticket = PAIR(2, A, C);
	f.nodes[NODES_JOINED] |= C;
	assert_int_equal(ra_could_boot(&t).answer, VERDICT_NO);
	f.nodes[NODES_STOPPED] = C;
	assert_int_equal(ra_could_boot(&t).answer, VERDICT_YES);
}

TEST(a_probe_vouches_only_for_what_the_cluster_knows)
{
	f.config[CONFIG_RUNNING].nodes = f.nodes[NODES_JOINED] = A | B;
	f.cluster_ticket = PAIR(2, A, B);
	ra_note_meeting(&t, ALONE(2, A));
	assert_int_equal(t.n_added, 0);
	ra_note_meeting(&t, PAIR(2, A, B));
	assert_true(t.n_added == 1 && added[0].topic == TOPIC_MET && added[0].nodes == B);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(a_boot_needs_the_witnesses_and_no_unseen_guest, begin),
		cmocka_unit_test_setup(a_replica_has_no_score_while_the_primary_may_serve_unseen,
				       begin),
		cmocka_unit_test_setup(a_primary_without_its_storage_gives_way_to_a_replica, begin),
		cmocka_unit_test_setup(shared_disks_wait_for_the_fencing_that_pacemaker_skips,
				       begin),
		cmocka_unit_test_setup(the_survivor_boots_without_quorum_if_the_witnesses_agree,
				       begin),
		cmocka_unit_test_setup(a_guest_without_its_geo_ticket_does_not_wait_in_a_replica,
				       begin),
		cmocka_unit_test_setup(after_a_power_failure_a_majority_waits_for_the_last_pair,
				       begin),
		cmocka_unit_test_setup(only_a_lost_score_is_refreshed, begin),
		cmocka_unit_test_setup(the_stored_ticket_tells_the_most_that_a_node_can_hold,
				       begin),
		cmocka_unit_test_setup(the_last_node_ends_a_replica_only_with_authority, begin),
		cmocka_unit_test_setup(a_permit_names_its_copy_and_its_condition, begin),
		cmocka_unit_test_setup(a_silent_remusd_may_hold_the_last_copy, begin),
		cmocka_unit_test_setup(tickets_are_compared_whole, begin),
		cmocka_unit_test_setup(a_primary_leads_until_the_cluster_knows_of_a_takeover,
				       begin),
		cmocka_unit_test_setup(
			a_ticket_is_recorded_without_quorum_only_if_no_node_is_missed, begin),
		cmocka_unit_test_setup(
			of_two_nodes_quorum_does_not_prove_that_the_peer_has_the_record, begin),
		cmocka_unit_test_setup(
			a_node_that_has_been_away_boots_only_after_it_has_met_its_peer, begin),
		cmocka_unit_test_setup(a_probe_vouches_only_for_what_the_cluster_knows, begin),
	};
	int failed = cmocka_run_group_tests(tests, NULL, NULL);

	pool_free(&pool);
	return failed;
}
