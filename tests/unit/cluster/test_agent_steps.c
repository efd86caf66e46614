/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Steps of the agent on node a, whose remusd hangs with the only guest.  Pacemaker's own cibadmin works
 * on a file. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>

#include <inttypes.h>
#include <stdlib.h>

#include "agent/agent_host.h"
#include "agent/agent_priv.h"
#include "decide_ticket.h"
#include "util.h"

static struct text_pool pool;
static struct agent_host host;
static struct agent_ops ops;
static struct agent_call call;
static struct agent agent;
static unsigned int destructive;
static const char *file_text;

static const char *read_one_text(void *ctx, const char *path)
{
	(void)ctx, (void)path;
	return file_text;
}

static int64_t nothing_exists(void *ctx, const char *path)
{
	(void)ctx, (void)path;
	return -1;
}

static bool is_locked(void *ctx, const char *path)
{
	(void)ctx, (void)path;
	return true;
}

static bool alone(void *ctx, const char *path, struct ticket *t)
{
	(void)ctx, (void)path;
	*t = (struct ticket){ .generation = 1, .state = TICKET_ALONE, .holder = "a" };
	return true;
}

static int one_remusd(void *ctx, const char *vm, bool store, struct agent_process *found,
		      size_t max)
{
	(void)ctx, (void)vm, (void)store, (void)max;
	*found = (struct agent_process){ .pid = 2, .is_remusd = true };
	return 1;
}

static int count_kill(void *ctx, pid_t pid, int signal)
{
	(void)ctx, (void)pid, (void)signal;
	destructive++;
	return 0;
}

static int count_remove(void *ctx, const char *path)
{
	(void)ctx, (void)path;
	destructive++;
	return 0;
}

static enum agent_reply count_ask(void *ctx, const char *vm, const json_t *request,
				  unsigned int timeout_s, json_t **reply, char *err,
				  size_t err_bytes)
{
	(void)ctx, (void)vm, (void)timeout_s, (void)reply;
	destructive += !same(json_string_value(json_object_get(request, "cmd")), "status");
	return set_err(err, err_bytes, REPLY_LATE, "it hangs");
}

static int count_run(void *ctx, const struct agent_program *program, const char **output)
{
	(void)ctx;
	destructive += same(program->argv[1], "start");
	*output = "";
	return 1;
}

static int begin(void **state)
{
	static char on_node[] = "OCF_RESKEY_CRM_meta_on_node=a";
	static char *const env[] = { on_node, NULL };

	(void)state;
	agent_host_open(&host);
	ops = agent_host_ops;
	ops.read = read_one_text;
	ops.age_s = nothing_exists;
	ops.is_locked = is_locked;
	ops.ticket = alone;
	ops.processes = one_remusd;
	ops.kill = count_kill;
	ops.remove = count_remove;
	ops.ask = count_ask;
	call.env = env;
	file_text = "";
	agent = (struct agent){ .ops = &ops, .ctx = &host, .call = &call, .pool = &pool };
	agent.action = "stop";
	agent.resource = agent.name = "no-such-vm";
	agent.self = "a";
	agent.value[P_WITNESSES] = agent.value[P_COLD_BOOT] = "";
	agent.definition = agent.why = agent.found = "";
	agent.plan = (struct transition){ "", "", "", "", "", "" };
	ra_no_status(&agent);
	return 0;
}

static int end(void **state)
{
	(void)state;
	ra_cib_outdated(&agent);
	agent_host_close(&host);
	pool_free(&pool);
	return 0;
}

static void no_step_is_taken_without_a_permit(void **state)
{
	static char *const typed_by_an_administrator[] = { NULL };

	(void)state;
	ops.run = count_run;
	for (enum discard_step step = STEP_STOP; step <= STEP_PRESERVED; step++)
		assert_int_equal(ra_discard(&agent, step, 1).reply, REPLY_NO_PERMIT);
	assert_int_equal(destructive, 0);
	call.env = typed_by_an_administrator;
	for (enum discard_step step = STEP_STOP; step <= STEP_PRESERVED; step++) {
		destructive = 0;
		assert_int_not_equal(ra_discard(&agent, step, 1).reply, REPLY_NO_PERMIT);
		assert_int_not_equal(destructive, 0);
	}
}

static void a_time_of_day_in_an_old_file_is_read_as_it_was_meant(void **state)
{
	(void)state;
	file_text = pool_format(&pool, "%" PRId64 " b c\n", ops.date_s(&host) - 1000);
	assert_null(ra_stamped_within(&agent, F_LEAVING, 900));
	assert_string_equal(ra_stamped_within(&agent, F_LEAVING, 1100), "b c");
}

/* ---- on-fail=block ---- */

static void cib_with(const char *op, const char *history)
{
	const char *dir = host.scratch != NULL ? host.scratch : ops.scratch(&host);
	const char *path = pool_format(&pool, "%s/cib.xml", dir);

	if (!ops.is_installed(&host, "cibadmin")) {
		print_message("needs cibadmin (package pacemaker-cli-utils)\n");
		skip();
	}
	assert_true(ra_write_path(
		&agent, path,
		pool_format(
			&pool,
			"<cib validate-with='pacemaker-3.0' epoch='1' num_updates='0' admin_epoch='0'>"
			"<configuration><crm_config/><nodes/><resources><clone id='c'><primitive "
			"id='no-such-vm' class='ocf' provider='remus' type='vm'>%s%s%s</primitive>"
			"</clone></resources><constraints/></configuration><status><node_state id='1' "
			"uname='a'><lrm><lrm_resources><lrm_resource id='no-such-vm'>%s</lrm_resource>"
			"</lrm_resources></lrm></node_state></status></cib>",
			op[0] != '\0' ? "<operations>" : "", op,
			op[0] != '\0' ? "</operations>" : "", history)));
	assert_int_equal(setenv("CIB_file", path, 1), 0);
	ra_cib_outdated(&agent);
}

static bool blocks(const char *action)
{
	return ra_cib_has(&agent, "//op[@name=$word][@on-fail='block']", NULL, action) == MAYBE_YES;
}

static void block(const char *action)
{
	agent.action = action;
	if (!ra_block_on_failure(&agent))
		fail_msg("%s", agent.why);
	assert_true(blocks(action));
}

static void operations_become_as_they_were_written(void **state)
{
	static const char *const written[] = {
		"",
		"<op id='d' name='demote' interval='0s' timeout='2min'/>",
		("<op id='s' name='stop' interval='0' on-fail='fence'><meta_attributes id='m'>"
		 "<nvpair id='n' name='timeout' value='9s'/></meta_attributes></op>"),
		"<op id='d' name='demote' interval='0' on-fail='block'/>",
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_LEN(written); i++) {
		const char *before;

		cib_with(written[i], "");
		before = ra_cib_texts(&agent, "//op/descendant-or-self::*/@*", NULL, NULL);
		block("demote");
		block("stop");
		block("stop");
		ra_unblock(&agent);
		assert_string_equal(
			ra_cib_texts(&agent, "//op/descendant-or-self::*/@*", NULL, NULL), before);
	}
}

/* Else its node would be fenced. */
static void a_stop_that_is_listed_as_failed_stays_blocked(void **state)
{
	(void)state;
	cib_with("", "<lrm_rsc_op id='no-such-vm_last_0' operation='stop' rc-code='1'/>");
	block("stop");
	ra_unblock(&agent);
	assert_true(blocks("stop"));
}

/* ---- the cluster's ticket ---- */

static bool leads_with(const char *ticket)
{
	assert_true(
		ra_do(&agent, WORDS("crm_attribute", "--type", "crm_config", "--set-name", "remus",
				    "--name", "remus-no-such-vm-ticket", "--update", ticket)));
	return ra_still_leads(&agent);
}

static void a_guest_goes_on_alone_only_if_its_backup_is_known_not_to_have(void **state)
{
	(void)state;
	cib_with("", "");
	agent.value[P_WITNESSES] = "";
	assert_true(decide_read_ticket("4 protected(a,b)", &agent.s.ticket));
	assert_true(leads_with("4 protected(a,b)"));
	assert_true(leads_with("3 alone(b)"));
	assert_false(leads_with("4 alone(b)"));
	assert_true(leads_with("a typing error"));
	ops.run = count_run;
	ra_cib_outdated(&agent);
	assert_false(ra_still_leads(&agent));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(no_step_is_taken_without_a_permit),
		TEST(a_time_of_day_in_an_old_file_is_read_as_it_was_meant),
		TEST(operations_become_as_they_were_written),
		TEST(a_stop_that_is_listed_as_failed_stays_blocked),
		TEST(a_guest_goes_on_alone_only_if_its_backup_is_known_not_to_have),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
