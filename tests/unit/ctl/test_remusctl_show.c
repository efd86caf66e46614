/* SPDX-License-Identifier: GPL-2.0-or-later */
/* remusctl_show.c: what a state is called, and what is said to do in it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>

#include "../../../src/ctl/remusctl.h"
#include "status.h"
#include "util.h"

#define P .role = ROLE_PRIMARY
#define B .role = ROLE_BACKUP

static const struct {
	struct vm_status status;
	const char *summary, *advice;
} rows[] = {
	{ { P, .state = STATE_PROTECTED, .link_up = true,
	    .gate_state = GATE_HOLDING }, "primary, protected", "" },
	{ { P, .state = STATE_SYNCING, .link_up = true, .sync_done_pages = 1,
	    .sync_total_pages = 4, .gate_state = GATE_OPEN },
	  "primary, syncing 25 %", "" },
	{ { P, .state = STATE_SYNCING, .link_up = true, .sync_total_pages = 4,
	    .gate_state = GATE_OPEN, .reason = "beta swaps" },
	  "primary, syncing 0 % (beta swaps)", "" },
	/* The backup died: nobody sees the guest any more. */
	{ { P, .state = STATE_SYNCING, .gate_state = GATE_HOLDING,
	    .gate.held = 12, .reason = "Connection refused" },
	  "primary, its output waits for beta, which is not connected; 12 "
	  "frames held (Connection refused)",
	  "if beta is certainly off: remusctl alone web "
	  "--peer-is-dead" },
	{ { P, .state = STATE_SYNCING, .gate_state = GATE_HOLDING,
	    .witnesses = "lost" },
	  "primary, its output waits for beta, which is not connected; 0 "
	  "frames held",
	  "output resumes when beta is back, or a majority of the witnesses "
	  "agrees" },
	{ { P, .state = STATE_ALONE, .gate_state = GATE_OPEN },
	  "primary, alone", "to replicate it to beta: remusctl protect web" },
	{ { P, .state = STATE_ALONE, .gate_state = GATE_OPEN,
	    .reason = "Connection refused" },
	  "primary, alone (Connection refused)", "" },
	{ { B, .state = STATE_STANDBY, .link_up = true }, "backup, standby",
	  "" },
	{ { B, .state = STATE_STANDBY }, "backup, standby",
	  "only if beta is certainly off or has handed over, and has not run the guest alone: "
	  "remusctl activate web --peer-is-dead" },
	{ { B, .state = STATE_STANDBY, .witnesses = "reached" }, "backup, standby",
	  "to run it here, if the witnesses agree: remusctl activate web" },
	{ { B, .state = STATE_STANDBY, .ticket = "alone(beta)" }, "backup, stale",
	  "this checkpoint is outdated: see remusctl status web on beta" },
	{ { B, .state = STATE_STANDBY, .ticket = "alone(alpha2)" }, "backup, stale",
	  "this checkpoint is outdated: see remusctl status web on beta" },
	{ { B, .state = STATE_STANDBY, .ticket = "alone(alpha)", .witnesses = "reached" },
	  "backup, standby", "to run it here, if the witnesses agree: remusctl activate web" },
	{ { B, .state = STATE_SYNCING }, "backup, syncing", "" },
	{ { P, .state = STATE_FAILED, .reason = "QEMU ended" },
	  "primary, failed (QEMU ended)",
	  "check whether beta can take over: remusctl status web there; to boot it "
	  "again: remusctl start web" },
};

static void each_state_has_its_words(void **state)
{
	char text[512];

	(void)state;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct vm_status s = rows[i].status;
		json_t *j;

		s.vm = "web";
		s.node = "alpha";
		s.peer = "beta";
		if (s.witnesses == NULL)
			s.witnesses = "none";
		j = status_to_json(&s);
		show_summary(j, text, sizeof(text));
		assert_string_equal(text, rows[i].summary);
		assert_string_equal(show_advice(j, text, sizeof(text)),
				    rows[i].advice);
		json_decref(j);
	}
}

static void view_reads_what_remusd_writes(void **state)
{
	static const unsigned int seen[] = {
		[STATE_SYNCING] = SEEN_SYNCING, [STATE_PROTECTED] = SEEN_PROTECTED,
		[STATE_ALONE] = SEEN_ALONE,	[STATE_STANDBY] = SEEN_STANDBY,
		[STATE_ACTIVE] = SEEN_ACTIVE,	[STATE_FAILED] = SEEN_FAILED,
	};

	(void)state;
	for (unsigned int i = 0; i < ARRAY_LEN(seen); i++) {
		json_t *j = status_to_json(&(struct vm_status){
			P, .state = (enum vm_state)i, .ticket = "alone(a)", .witnesses = "lost",
			.disks = "torn", .disks_shared = "unproven", .unfit = "cpu" });
		const struct status_view v = status_view(j);

		assert_int_equal(v.role, SEEN_PRIMARY);
		assert_int_equal(v.state, seen[i]);
		assert_int_equal(v.ticket, SEEN_TICKET_ALONE);
		assert_int_equal(v.witnesses, SEEN_LOST);
		assert_int_equal(v.disks, SEEN_TORN);
		assert_int_equal(v.shared, SEEN_UNPROVEN);
		assert_int_equal(v.runs_guest, i != STATE_FAILED);
		assert_true(v.unfit);
		json_decref(j);
	}
}

static void other_versions_words_are_unknown_but_shown(void **state)
{
	json_t *j = json_pack("{s:s, s:s, s:s, s:i, s:s}", "role", "primary", "state",
			      "protected-twice", "ticket", "alone", "witnesses", 3, "link_up", "yes");
	const struct status_view v = status_view(j);
	char text[64];

	(void)state;
	assert_true(v.runs_guest);
	assert_int_equal(v.state, SEEN_STATE_UNKNOWN);
	assert_int_equal(v.ticket, SEEN_TICKET_UNKNOWN);
	assert_int_equal(v.witnesses, SEEN_WITNESSES_UNKNOWN);
	assert_int_equal(v.disks, SEEN_DISKS_UNKNOWN);
	assert_false(v.link_up || v.unfit || v.protection_off);
	assert_int_equal(status_view(NULL).role, SEEN_ROLE_UNKNOWN);
	show_summary(j, text, sizeof(text));
	assert_string_equal(text, "primary, protected-twice");
	assert_string_equal(show_advice(j, text, sizeof(text)), "");
	json_decref(j);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_state_has_its_words),
		cmocka_unit_test(view_reads_what_remusd_writes),
		cmocka_unit_test(other_versions_words_are_unknown_but_shown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
