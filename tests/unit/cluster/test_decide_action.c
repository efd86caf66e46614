/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Whole actions of node a, whose peer is b, on facts that never change.  Each step succeeds. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>

#include "phases.h"
#include "util.h"

enum { A = 1, B = 2, C = 4, NOW = 1000 };

static struct text_pool pool;
static struct facts f;
static struct record r;
static struct step steps[1024];
static size_t n_steps;

static int begin(void **state)
{
	static const struct node_names names = { 3, { "a", "b", "c" } };
	static const struct claim paired = { 4, TICKET_PROTECTED, A, B };

	(void)state;
	pool_free(&pool);
	f = (struct facts){ .names = &names,
			    .pool = &pool,
			    .date = "",
			    .presence.found = "",
			    .stored_ticket = &paired,
			    .cluster_ticket = &paired };
	f.call = (struct call){ .by_pacemaker = true,
				.is_promotable = true,
				.vm = "vm1",
				.resource = "web",
				.action_name = "it",
				.cleanup_advice = "",
				.self = A,
				.started_s = NOW,
				.timeout_s = 20 };
	f.status = (struct remusd_status){ .peer = B, .ticket = paired };
	for (int i = 0; i < CONFIG_VERSIONS; i++)
		f.config[i] =
			(struct config_facts){ .nodes = A | B, .ram_dir = "/m", .memory = "2M" };
	memset(f.age_s, -1, sizeof(f.age_s));
	f.nodes[NODES_MEMBER] = A | B | C;
	f.is[CLUSTER_CIB_READ] = f.is[CLUSTER_STATUS_READ] = f.is[CLUSTER_HAS_QUORUM] = true;
	r = (struct record){ 0 };
	return 0;
}

static void be(enum instance_state state)
{
	r.told.state = f.status.state = state;
	f.status.is_primary = is_guest(state);
	f.status.is_backup = !is_guest(state);
	f.status.link_up = state == GUEST_PROTECTED || state == BACKUP_STANDBY;
}

/* A request takes the guest away, and its reply comes too late. */
static bool leaves_late;

/* The exit code. */
static int play(enum action action)
{
	static struct progress p;

	memset(&p, 0, sizeof(p));
	memset(f.known, 0, sizeof(f.known));
	f.call.action = action;
	f.now_s = NOW;
	for (n_steps = 0; n_steps < ARRAY_LEN(steps);) {
		struct step s = steps[n_steps++] = next_step(&f, &r, &p);

		if (s.kind == STEP_RETURN)
			return (int)s.code + (int)s.hook_code;
		if (s.kind == STEP_READ)
			f.known[s.source] = true;
		if (s.kind > STEP_UNLOCK)
			p.last = (struct outcome){ .why = "" };
		if (s.kind == STEP_REQUEST && leaves_late) {
			p.last.reply = REPLY_LATE;
			be(BACKUP_EMPTY);
		}
		f.now_s += s.kind == STEP_WAIT;
	}
	return -1;
}

/* Whether a step of that kind was taken, for which the condition on `s` holds. */
#define TOOK(of_kind, condition)                                             \
	__extension__({                                                      \
		bool found = false;                                          \
		for (const struct step *s = steps; s < steps + n_steps; s++) \
			found |= s->kind == (of_kind) && (condition);        \
		found;                                                       \
	})

static bool took(enum step_kind kind)
{
	return TOOK(kind, true);
}

static bool requested(enum request request)
{
	return TOOK(STEP_REQUEST, s->request == request);
}

static bool destroyed(enum destruction how)
{
	return TOOK(STEP_DESTROY, s->destruction == how);
}

static bool ran_hook(const char *action)
{
	return TOOK(STEP_RUN_HOOK, strcmp(s->text, action) == 0);
}

static bool said(const char *text)
{
	for (size_t i = 0; i < n_steps; i++)
		if (steps[i].kind == STEP_EXPLAIN && strstr(steps[i].text, text) != NULL)
			return true;
	return false;
}

static bool asked_cluster(void)
{
	return TOOK(STEP_READ, s->source >= SOURCE_NODES);
}

static bool starts(void)
{
	f.asked = REPLY_NONE;
	f.presence.is_empty = true;
	(void)play(ACTION_START);
	return took(STEP_RUN_REMUSD);
}

static void a_start_needs_room_and_fencing_unless_a_guest_is_preserved(void **state)
{
	(void)state;
	f.config[CONFIG_FILE].ram_bytes = 1;
	assert_true(starts());
	f.tenants = 1;
	assert_false(starts());
	f.tenants = 0;
	f.config[CONFIG_FILE].has_spare_nodes = true;
	assert_false(starts());
	f.free_bytes = 1;
	assert_true(starts());
	f.config[CONFIG_FILE].shares_disks = true;
	f.fencing_objection = "it is off";
	assert_true(!starts() && said("shared, and it is off"));
	f.free_bytes = f.age_s[FILE_KEPT] = 0;
	assert_true(starts());
}

/* The first letters of those that a round of the hook bans, in their order. */
static const char *evicted(uint64_t ram_bytes)
{
	static char names[8];
	size_t n = 0;

	f.config[CONFIG_FILE].ram_bytes = ram_bytes;
	r.lacks_room_s = r.sought_room_s = NOW - 10;
	(void)play(ACTION_HELD);
	for (size_t i = 0; i < n_steps; i++)
		if (steps[i].kind == STEP_CONSTRAIN)
			names[n++] = steps[i].resource[0];
	names[n] = '\0';
	return names;
}

static void guests_come_before_backups_by_priority(void **state)
{
	static const struct claim off = { 5, TICKET_NONE, 0, 0 };
	static const struct tenant tenants[] = {
		{ "important", 1, 9, BACKUP_STANDBY, .has_guest_elsewhere = true },
		{ "protected guest", 1, 0, .state = GUEST_PROTECTED },
		{ "backup", 1, 0, BACKUP_STANDBY, .has_guest_elsewhere = true },
		{ "syncing", 1, 0, BACKUP_SYNCING, .has_guest_elsewhere = true },
		{ "lone guest", 1, -1, .state = GUEST_ALONE },
		{ "orphaned replica", 1, -1, .state = BACKUP_STANDBY },
		{ "about to boot", 1, -1, BACKUP_EMPTY, .has_score = true },
		{ "empty", 1, 10, .state = BACKUP_EMPTY },
		{ "unmanaged", 1, -1, BACKUP_STANDBY, true, .is_unmanaged = true },
	};

	(void)state;
	memcpy(f.tenant, tenants, sizeof(tenants));
	f.tenants = ARRAY_LEN(tenants);
	f.stored_ticket = f.cluster_ticket = &off;
	f.presence.is_empty = true;
	f.nodes[NODES_START_FAILED] = A;
	f.is[VM_HAS_EVICTED] = true;
	assert_string_equal(evicted(1), "s");
	assert_string_equal(evicted(5), "sbpie");
	assert_string_equal(evicted(6), "");
	assert_true(TOOK(STEP_TELL, s->topic == TOPIC_WAITS && strstr(s->text, "enlarge") != NULL));
	f.tenant[3].is_leaving = true;
	assert_string_equal(evicted(2), "b");

	f.nodes[NODES_WITH_GUEST] = f.nodes[NODES_REPORTING] = B;
	assert_string_equal(evicted(2), "");
	assert_true(r.lacks_room_s == 0 && took(STEP_END_EVICTIONS));
	f.priority = 1;
	assert_string_equal(evicted(2), "b");
	assert_string_equal(evicted(3), "");

	f.free_bytes = 3;
	assert_string_equal(evicted(3), "");
	assert_true(TOOK(STEP_CLEAN_UP, s->nodes == A && strcmp(s->name, "start") == 0));
}

static void a_boot_does_not_wait_for_a_node_whose_failed_start_was_stopped(void **state)
{
	(void)state;
	be(BACKUP_EMPTY);
	f.call.plan = (struct transition){ .active = A | B, .stops = B, .promotes = A };
	assert_true(play(ACTION_PROMOTE) == 1 && said("b has not said yet"));
	f.nodes[NODES_STOPPED] = B;
	assert_true(play(ACTION_PROMOTE) == 0 && destroyed(DESTROY_BY_BOOT));
}

static bool blocks_stop(void)
{
	r.notes.following_s = 0;
	(void)play(ACTION_MONITOR);
	return took(STEP_BLOCK);
}

static bool unblocks_stop(enum action action)
{
	r.notes.following_s = r.told.options_checked_s = r.told.leftovers_checked_s = 0;
	(void)play(action);
	return took(STEP_UNBLOCK);
}

static void where_the_ticket_leads_only_a_real_failure_of_a_stop_is_fenced(void **state)
{
	(void)state;
	be(GUEST_PROTECTED);
	f.status.ticket_leads = f.is[VM_FOLLOWS_TICKET] = f.is[VM_HAS_REQUIRES] = true;
	f.nodes[NODES_FOLLOWING_TICKET] = A | B;
	assert_true(blocks_stop());
	f.nodes[NODES_STOP_FAILED] = C;
	assert_false(blocks_stop());

	f.is[VM_BLOCKS_STOP] = true;
	assert_false(unblocks_stop(ACTION_MONITOR));
	f.nodes[NODES_STOP_TIMED_OUT] = C;
	assert_true(unblocks_stop(ACTION_MONITOR));
	f.nodes[NODES_STOP_FAILED] = B | C;
	assert_false(unblocks_stop(ACTION_MONITOR));
	f.nodes[NODES_STOP_FAILED] = f.nodes[NODES_STOP_TIMED_OUT] = 0;
	assert_false(unblocks_stop(ACTION_MONITOR));

	/* Its processes do not end, and its own stop is recorded as pending. */
	be(BACKUP_EMPTY);
	f.nodes[NODES_STOP_FAILED] = A;
	assert_true(unblocks_stop(ACTION_STOP) && said("cannot stop"));
}

static void monitor(void **state)
{
	static const struct {
		enum instance_state state;
		int unprotected_s;
		bool stayed, probe, is_first, has_dependents;
		enum ocf_exit code;
	} rows[] = {
		{ INSTANCE_FAILED, .code = OCF_ERR_GENERIC },
		{ BACKUP_STANDBY, .stayed = true, .code = OCF_SUCCESS },
		{ GUEST_PROTECTED, .stayed = true, .code = OCF_SUCCESS },
		{ GUEST_PROTECTED, GRACE_S, .code = OCF_RUNNING_PROMOTED },
		{ GUEST_PROTECTION_OFF, GRACE_S, .code = OCF_RUNNING_PROMOTED },
		{ GUEST_WAITING, GRACE_S - 1, .code = OCF_RUNNING_PROMOTED },
		{ GUEST_WAITING, GRACE_S, .code = OCF_DEGRADED_PROMOTED },
		{ GUEST_WAITING, GRACE_S, .probe = true, .code = OCF_RUNNING_PROMOTED },
		{ GUEST_WAITING, GRACE_S, .is_first = true, .code = OCF_RUNNING_PROMOTED },
		{ GUEST_WAITING, GRACE_S, .has_dependents = true, .code = OCF_RUNNING_PROMOTED },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		(void)begin(state);
		be(rows[i].state);
		r.told.unprotected_s = NOW - rows[i].unprotected_s;
		r.promotion_s = rows[i].stayed ? NOW : 0;
		f.call.is_probe = rows[i].probe;
		f.nodes[NODES_MONITOR_PENDING] = rows[i].is_first ? A : 0;
		f.is[VM_HAS_DEPENDENTS] = rows[i].has_dependents;
		assert_int_equal(play(ACTION_MONITOR), rows[i].code);
	}
}

static void a_probe_tells_again_since_when_the_guest_is_unprotected(void **state)
{
	const char *since = NULL;

	(void)state;
	be(GUEST_ALONE);
	f.date_s = 7200;
	r.told.unprotected_s = NOW - 60;
	r.told.unprotected_date = f.date_s - 60;
	f.call.is_probe = true;
	(void)play(ACTION_MONITOR);
	for (size_t i = 0; i < n_steps; i++)
		if (steps[i].kind == STEP_TELL && steps[i].topic == TOPIC_UNPROTECTED_SINCE)
			since = steps[i].text;
	assert_non_null(since);
	assert_string_equal(since, "1970-01-01T01:59:00Z");
}

static void a_monitor_without_news_asks_the_cluster_nothing(void **state)
{
	(void)state;
	be(GUEST_PROTECTED);
	r.told.score = SCORE_PRIMARY;
	(void)play(ACTION_MONITOR);
	assert_true(asked_cluster());
	(void)play(ACTION_MONITOR);
	assert_false(asked_cluster());
}

static void a_change_removes_the_failure_of_a_cancelled_monitor(void **state)
{
	(void)state;
	be(GUEST_ALONE);
	r.passing = A;
	(void)play(ACTION_CHANGED);
	assert_false(ran_hook("forgive"));
	f.nodes[NODES_UNMONITORED] = A;
	(void)play(ACTION_CHANGED);
	assert_true(ran_hook("forgive") && !took(STEP_CLEAN_UP));
	(void)play(ACTION_FORGIVE);
	assert_true(TOOK(STEP_CLEAN_UP, s->nodes == A));
}

static void after_a_probe_a_guest_that_stayed_counts_as_promoted(void **state)
{
	(void)state;
	be(GUEST_PROTECTED);
	r.promotion = NOT_DEMOTED;
	r.promotion_s = NOW;
	f.call.is_probe = true;
	assert_int_equal(play(ACTION_MONITOR), OCF_RUNNING_PROMOTED);
	f.call.is_probe = false;
	assert_int_equal(play(ACTION_MONITOR), OCF_RUNNING_PROMOTED);
}

static void next_statistics(void)
{
	r.told.statistics_s = 0;
	(void)play(ACTION_MONITOR);
}

static void statistics_are_left_to_attrd_where_it_shows_them_as_asked(void **state)
{
	(void)state;
	be(GUEST_PROTECTED);
	f.call.parameters.shows_statistics = f.is[CLUSTER_TAKES_STATUS_EDITS] = true;
	next_statistics();
	f.is[VM_SHOWS_STATISTICS] = true;
	next_statistics();
	assert_false(r.writes_statistics || took(STEP_HIDE_STATISTICS));
	f.call.parameters.shows_statistics = false;
	next_statistics();
	assert_true(took(STEP_HIDE_STATISTICS));

	f.call.parameters.shows_statistics = true;
	f.is[VM_SHOWS_STATISTICS] = f.is[CLUSTER_TAKES_STATUS_EDITS] = false;
	next_statistics();
	assert_false(r.writes_statistics);
	f.is[CLUSTER_TAKES_STATUS_EDITS] = true;
	next_statistics();
	assert_true(r.writes_statistics);
}

static void promote(void **state)
{
	(void)state;
	be(GUEST_WAITING);
	assert_true(play(ACTION_PROMOTE) == 0 && !requested(DO_ACTIVATE));
	be(BACKUP_STANDBY);
	assert_true(play(ACTION_PROMOTE) == 0 && requested(DO_ACTIVATE));
	be(BACKUP_EMPTY);
	assert_true(play(ACTION_PROMOTE) == 0 && destroyed(DESTROY_BY_BOOT));
	be(BACKUP_STALE);
	assert_true(play(ACTION_PROMOTE) == 1 && said("stale: a knows") &&
		    TOOK(STEP_SCORE, s->score == SCORE_NEVER));
	be(BACKUP_SYNCING);
	assert_true(play(ACTION_PROMOTE) == 1 && said("a is still syncing vm1"));
	be(INSTANCE_FAILED);
	assert_true(play(ACTION_PROMOTE) == 1 && said("pcs resource cleanup web"));
}

/* The table at the top of demote.c. */
static void demote(void **state)
{
	(void)state;
	be(BACKUP_STANDBY);
	assert_true(play(ACTION_DEMOTE) == 0 && !requested(DO_DEMOTE));
	be(INSTANCE_FAILED);
	assert_true(play(ACTION_DEMOTE) == 0 && requested(DO_DEMOTE));
	be(GUEST_PROTECTED);
	f.call.plan =
		(struct transition){ .active = A | B, .promoted = A, .demotes = A, .promotes = B };
	assert_true(play(ACTION_DEMOTE) == 0 && requested(DO_DEMOTE) && !asked_cluster());
	be(GUEST_WAITING);
	assert_true(play(ACTION_DEMOTE) == 1 && took(STEP_BLOCK) &&
		    r.hold.refusal == DEMOTE_REFUSED);
	f.nodes[NODES_WITH_REPLICA] = B;
	assert_true(play(ACTION_DEMOTE) == 1 && !took(STEP_BLOCK) && said("b cannot be reached"));
	f.call.plan.stops = A | B;
	f.is[CLUSTER_HAS_QUORUM] = false;
	assert_true(play(ACTION_DEMOTE) == 0 && r.promotion == NOT_DEMOTED &&
		    !requested(DO_SHUTDOWN));
	f.order = ORDER_STOP;
	assert_true(play(ACTION_DEMOTE) == 0 && requested(DO_SHUTDOWN));

	f.asked = REPLY_LATE;
	f.presence.has_remusd = true;
	(void)play(ACTION_DEMOTE);
	assert_true(destroyed(DESTROY_PROCESSES));
	f.order = ORDER_RUN;
	assert_true(play(ACTION_DEMOTE) == 1 && said("is not killed") &&
		    !destroyed(DESTROY_PROCESSES));
	f.presence.is_empty = true;
	assert_int_equal(play(ACTION_DEMOTE), OCF_NOT_RUNNING);
}

static void a_demotion_whose_reply_is_late_has_succeeded_if_the_guest_has_left(void **state)
{
	int left, preserved;

	(void)state;
	f.call.plan =
		(struct transition){ .active = A | B, .promoted = A, .demotes = A, .promotes = B };
	leaves_late = true;
	be(GUEST_PROTECTED);
	left = play(ACTION_DEMOTE);
	be(GUEST_PROTECTED);
	f.age_s[FILE_KEPT] = 0;
	preserved = play(ACTION_DEMOTE);
	leaves_late = false;
	assert_int_equal(left, OCF_SUCCESS);
	assert_int_equal(preserved, OCF_ERR_GENERIC);
}

/* Until the action asks remusd to give up its copy. */
static int seconds_held(enum action action, enum instance_state state)
{
	int seconds = 0;

	be(state);
	if (action == ACTION_NOTIFY) { /* of the peer's promotion, after the guest has stayed */
		f.call.notified = ACTION_PROMOTE;
		r.promotion = NOT_DEMOTED;
		r.promotion_s = NOW;
	}
	(void)play(action);
	for (size_t i = 0; i < n_steps; i++) {
		if (steps[i].kind == STEP_DESTROY || steps[i].kind == STEP_REQUEST)
			return seconds;
		seconds += steps[i].kind == STEP_WAIT;
	}
	return -1;
}

static void no_copy_is_left_to_a_peer_that_is_about_to_be_fenced(void **state)
{
	static const struct {
		enum action action;
		enum instance_state state;
		struct transition plan;
	} rows[] = {
		{ ACTION_DEMOTE, GUEST_PROTECTED, { .promoted = A, .demotes = A, .promotes = B } },
		{ ACTION_STOP, GUEST_PROTECTED, { .stops = A, .promotes = B } },
		{ ACTION_STOP, BACKUP_STANDBY, { .stops = A, .promoted = B } },
		{ ACTION_NOTIFY, GUEST_PROTECTED, { .promotes = B } },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		(void)begin(state);
		f.call.timeout_s = 120;
		f.call.plan = rows[i].plan;
		f.call.plan.active = A | B;
		f.status.ticket_leads = true;
		f.nodes[NODES_BEING_FENCED] = C;
		assert_in_range(seconds_held(rows[i].action, rows[i].state), 0, 1);
		f.nodes[NODES_BEING_FENCED] = B;
		assert_in_range(seconds_held(rows[i].action, rows[i].state), 10, 11);
		f.nodes[NODES_BEING_FENCED] = 0;
		f.age_s[FILE_PEER_PASSED] = 7;
		assert_in_range(seconds_held(rows[i].action, rows[i].state), 3, 4);
	}
}

static int64_t limit_of(enum request request)
{
	for (size_t i = 0; i < n_steps; i++)
		if (steps[i].kind == STEP_REQUEST && steps[i].request == request)
			return steps[i].timeout_s;
	return -1;
}

static int64_t seconds_for_handover(int64_t spent_s)
{
	f.call.timeout_s = 60;
	f.call.started_s = NOW - spent_s;
	f.call.plan =
		(struct transition){ .active = A | B, .promoted = A, .demotes = A, .promotes = B };
	be(GUEST_PROTECTED);
	(void)play(ACTION_DEMOTE);
	return limit_of(DO_DEMOTE);
}

static void a_late_handover_leaves_time_to_report_its_failure(void **state)
{
	(void)state;
	assert_int_equal(seconds_for_handover(0), 30);
	assert_int_equal(seconds_for_handover(30), 20);
	assert_int_equal(seconds_for_handover(50), 15);
}

static int64_t seconds_for_shutdown(uint64_t gib)
{
	f.config[CONFIG_RUNNING].ram_bytes = gib << 30;
	be(GUEST_ALONE);
	(void)play(ACTION_STOP);
	return limit_of(DO_SHUTDOWN);
}

/* A stop that cannot prove the end in time has the node fenced. */
static void a_stop_keeps_the_time_to_free_a_large_memory(void **state)
{
	(void)state;
	f.order = ORDER_STOP;
	f.call.timeout_s = 600;
	assert_int_equal(seconds_for_shutdown(1), 580);
	assert_int_equal(seconds_for_shutdown(200), 520);
}

static void the_peer_is_not_restarted_while_the_guest_boots(void **state)
{
	(void)state;
	be(GUEST_WAITING);
	f.status.guest_starts = true;
	(void)play(ACTION_CUT);
	assert_false(took(STEP_REPORT_FAILURE));
	f.status.guest_starts = false;
	(void)play(ACTION_CUT);
	assert_true(took(STEP_REPORT_FAILURE));
}

static void notify(bool is_post, enum action of, struct transition plan)
{
	f.call.is_post = is_post;
	f.call.notified = of;
	f.call.plan = plan;
	assert_int_equal(play(ACTION_NOTIFY), OCF_SUCCESS);
}

static void a_stop_of_the_peer_is_a_proof_until_its_next_start(void **state)
{
	(void)state;
	be(GUEST_WAITING);
	f.call.parameters.runs_alone = true;
	notify(true, ACTION_STOP, (struct transition){ .stops = C });
	assert_false(requested(DO_ALONE));
	notify(true, ACTION_STOP, (struct transition){ .stops = B });
	assert_true(requested(DO_ALONE));
	notify(false, ACTION_START, (struct transition){ .starts = C });
	assert_true(r.notes.peer_is_gone);
	notify(false, ACTION_START, (struct transition){ .starts = B });
	assert_false(r.notes.peer_is_gone);
}

static void the_key_alone_holds_the_output_as_the_parameter_does(void **state)
{
	(void)state;
	be(GUEST_WAITING);
	f.call.parameters.runs_alone = true;
	f.config[CONFIG_FILE].freezes_alone = f.config[CONFIG_RUNNING].freezes_alone = true;
	notify(true, ACTION_STOP, (struct transition){ .stops = B });
	assert_false(requested(DO_ALONE));
	(void)play(ACTION_MONITOR);
	assert_false(requested(DO_ALONE));
	f.config[CONFIG_FILE].freezes_alone = false;
	(void)play(ACTION_MONITOR);
	assert_true(requested(DO_ALONE));
	/* The file, which may hang, has no say unless the running copy freezes. */
	f.config[CONFIG_FILE].freezes_alone = true;
	f.config[CONFIG_RUNNING].freezes_alone = false;
	(void)play(ACTION_MONITOR);
	assert_true(requested(DO_ALONE));
}

static void nothing_is_asked_in_the_middle_of_a_switchover(void **state)
{
	(void)state;
	be(BACKUP_STANDBY);
	notify(true, ACTION_DEMOTE, (struct transition){ .demotes = B, .promotes = A });
	assert_false(TOOK(STEP_READ, s->source == SOURCE_STATUS) || asked_cluster());
}

static bool bans_after(int64_t seconds)
{
	r.notes.useless_peer = B;
	r.notes.useless_s = NOW - seconds;
	(void)play(ACTION_MONITOR);
	return took(STEP_CONSTRAIN);
}

static void a_useless_backup_is_replaced_unless_it_may_take_over(void **state)
{
	(void)state;
	be(GUEST_ALONE);
	f.config[CONFIG_RUNNING].nodes |= f.nodes[NODES_STOPPED] = C;
	f.nodes[NODES_WITH_BACKUP] = B;
	assert_false(bans_after(25));
	f.status.ticket = (struct claim){ 4, TICKET_ALONE, A, 0 };
	assert_false(bans_after(24));
	assert_true(bans_after(25));
	f.config[CONFIG_RUNNING].ram_bytes = UINT64_C(100) << 30;
	assert_false(bans_after(124));
	assert_true(bans_after(125));
	f.status.protection_off = true;
	assert_false(bans_after(125));
}

static void a_replica_is_given_up_only_for_a_spare_that_has_passed_its_check(void **state)
{
	(void)state;
	be(GUEST_SYNCING);
	f.status.link_up = true;
	f.status.demote_obstacle = "unfit";
	f.status.unfit_node = B;
	f.config[CONFIG_RUNNING].nodes |= f.nodes[NODES_STOPPED] = C;
	f.nodes[NODES_WITH_BACKUP] = f.nodes[NODES_WITH_REPLICA] = B;
	f.nodes[NODES_PASSED_CHECK] = C; /* long ago */
	assert_false(bans_after(25));
	assert_true(TOOK(STEP_REFRESH_NODE, s->nodes == C));
	f.nodes[NODES_PASSED_CHECK] = 0;
	assert_false(bans_after(25));
	f.nodes[NODES_PASSED_CHECK] = C;
	f.status.unfit_node = A;
	assert_false(bans_after(25));
	f.status.unfit_node = B;
	assert_true(bans_after(25));
}

static bool names_obstacle(const char *words)
{
	(void)play(ACTION_CHANGED);
	return TOOK(STEP_NOTE_OBSTACLE, strstr(s->text, words) != NULL);
}

static void remusd_learns_why_the_guest_would_not_fail_over(void **state)
{
	(void)state;
	be(GUEST_PROTECTED);
	f.is[VM_IS_CONFIGURED] = f.is[CLUSTER_CAN_FENCE_NODE] = true;
	f.nodes[NODES_JOINED] = A | B;
	f.nodes[NODES_WITH_SCORE] = f.nodes[NODES_HEIRS] = B;
	f.constraint_objections = "doctor objects";
	f.age_s[FILE_OBSTACLE] = 0;
	assert_false(names_obstacle(""));
	assert_true(TOOK(STEP_REMOVE, s->file == FILE_OBSTACLE));
	f.nodes[NODES_HEIRS] = C;
	assert_true(names_obstacle("from promoting b"));
	f.nodes[NODES_JOINED] = A;
	assert_true(names_obstacle("b is not in the cluster"));
	f.is[CLUSTER_QUORUM_NEEDS_NODE] = true;
	assert_true(names_obstacle("would lose its quorum with a"));
	f.is[CLUSTER_HAS_QUORUM] = false;
	assert_true(names_obstacle("has no quorum"));
	f.nodes[NODES_LOST] = f.nodes[NODES_UNCLEAN] = C;
	assert_true(names_obstacle("the fencing of c"));
	f.is[CLUSTER_CAN_FENCE_NODE] = false;
	assert_true(names_obstacle("no fence device is for a"));
	f.is[CLUSTER_NEVER_FENCES] = true;
	assert_true(names_obstacle("fencing is off"));
	f.nodes[NODES_IN_MAINTENANCE] = B;
	assert_true(names_obstacle("maintenance"));
	f.status.ticket_leads = true;
	assert_false(names_obstacle(""));
	f.is[CLUSTER_RESETS_MINORITY] = true;
	assert_true(names_obstacle("has no quorum"));
}

static bool cut_takes(enum step_kind kind)
{
	(void)play(ACTION_CUT);
	return took(kind);
}

static void in_maintenance_only_a_lost_backup_is_fenced(void **state)
{
	(void)state;
	be(GUEST_WAITING);
	f.call.parameters.runs_alone = f.is[CLUSTER_FENCES] = f.is[VM_IS_UNMANAGED] = true;
	assert_true(cut_takes(STEP_RECORD_TICKET));
	assert_true(requested(DO_ALONE) && !took(STEP_FENCE) && !took(STEP_REPORT_FAILURE));
	f.nodes[NODES_MEMBER] = A;
	f.nodes[NODES_UNCLEAN] = B;
	assert_true(cut_takes(STEP_FENCE));
	assert_false(requested(DO_ALONE));
	f.status.storage_proof = STORAGE_PENDING;
	assert_false(cut_takes(STEP_FENCE));
	f.status.storage_proof = STORAGE_NOT_AWAITED;
	f.is[VM_IS_UNMANAGED] = false;
	assert_false(cut_takes(STEP_FENCE));
}

static void a_takeover_does_not_outlive_the_geo_ticket(void **state)
{
	(void)state;
	be(GUEST_ACTIVE);
	f.order = ORDER_STOP;
	f.is[VM_LACKS_GEO_TICKET] = true;
	(void)play(ACTION_LOOK);
	assert_false(destroyed(DESTROY_BY_POWER_OFF)); /* Pacemaker shuts it down */
	r.promotion = TOOK_OVER;
	(void)play(ACTION_LOOK);
	assert_true(destroyed(DESTROY_BY_POWER_OFF));
	f.is[VM_IS_UNMANAGED] = true;
	(void)play(ACTION_LOOK);
	assert_false(destroyed(DESTROY_BY_POWER_OFF));
}

static void a_failed_start_is_retried_only_on_an_idle_node(void **state)
{
	(void)state;
	be(GUEST_ALONE);
	f.refused_long_ago = f.nodes[NODES_STOPPED] = f.nodes[NODES_BUSY] = C;
	(void)bans_after(25);
	assert_false(took(STEP_CLEAN_UP));
	f.nodes[NODES_BUSY] = B;
	(void)bans_after(25);
	assert_true(took(STEP_CLEAN_UP));
	f.nodes[NODES_WITH_WORK_DUE] = C;
	(void)bans_after(25);
	assert_false(took(STEP_CLEAN_UP));
}

static void a_node_that_shuts_down_records_its_handover(void **state)
{
	(void)state;
	be(GUEST_PROTECTED);
	r.told.ticket = f.status.ticket;
	r.hold = (struct hold){ .refusal = DEMOTE_REFUSED, .refused_s = NOW };
	f.presence.has_remusd = true;
	f.stop_timeout_s = 60;
	f.nodes[NODES_REPORTING] = A | B;
	f.nodes[NODES_LEAVING] = f.nodes[NODES_DEMOTE_FAILED] = A;
	(void)play(ACTION_HELD);
	assert_true(requested(DO_DEMOTE));
	assert_true(TOOK(STEP_RECORD_TICKET, strcmp(s->text, "4 alone(b)") == 0));
}

static void a_blocked_replica_makes_way_when_both_nodes_shut_down(void **state)
{
	(void)state;
	be(BACKUP_STANDBY);
	r.hold = (struct hold){ .refusal = STOP_REFUSED, .refused_s = NOW };
	f.presence.has_remusd = true;
	f.stop_timeout_s = 60;
	f.nodes[NODES_JOINED] = A | B | C;
	f.nodes[NODES_LEAVING] = f.nodes[NODES_REPORTING] = A | B;
	f.nodes[NODES_WITH_GUEST] = B;
	f.nodes[NODES_STOP_FAILED] = A;
	(void)play(ACTION_HELD);
	assert_false(destroyed(DESTROY_BY_STOP));
	f.nodes[NODES_STOP_FAILED] = A | B;
	(void)play(ACTION_HELD);
	assert_true(destroyed(DESTROY_BY_STOP));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, begin)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_start_needs_room_and_fencing_unless_a_guest_is_preserved),
		TEST(guests_come_before_backups_by_priority),
		TEST(where_the_ticket_leads_only_a_real_failure_of_a_stop_is_fenced),
		TEST(a_boot_does_not_wait_for_a_node_whose_failed_start_was_stopped),
		TEST(monitor),
		TEST(a_node_that_shuts_down_records_its_handover),
		TEST(a_replica_is_given_up_only_for_a_spare_that_has_passed_its_check),
		TEST(remusd_learns_why_the_guest_would_not_fail_over),
		TEST(in_maintenance_only_a_lost_backup_is_fenced),
		TEST(a_takeover_does_not_outlive_the_geo_ticket),
		TEST(a_failed_start_is_retried_only_on_an_idle_node),
		TEST(a_blocked_replica_makes_way_when_both_nodes_shut_down),
		TEST(a_probe_tells_again_since_when_the_guest_is_unprotected),
		TEST(a_monitor_without_news_asks_the_cluster_nothing),
		TEST(a_change_removes_the_failure_of_a_cancelled_monitor),
		TEST(after_a_probe_a_guest_that_stayed_counts_as_promoted),
		TEST(statistics_are_left_to_attrd_where_it_shows_them_as_asked),
		TEST(promote),
		TEST(demote),
		TEST(a_demotion_whose_reply_is_late_has_succeeded_if_the_guest_has_left),
		TEST(no_copy_is_left_to_a_peer_that_is_about_to_be_fenced),
		TEST(a_late_handover_leaves_time_to_report_its_failure),
		TEST(a_stop_keeps_the_time_to_free_a_large_memory),
		TEST(the_peer_is_not_restarted_while_the_guest_boots),
		TEST(a_stop_of_the_peer_is_a_proof_until_its_next_start),
		TEST(the_key_alone_holds_the_output_as_the_parameter_does),
		TEST(nothing_is_asked_in_the_middle_of_a_switchover),
		TEST(a_useless_backup_is_replaced_unless_it_may_take_over),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
