/* SPDX-License-Identifier: GPL-2.0-or-later */
/* When Pacemaker has finished with a VM.  The actions are as Pacemaker 3.0.0 prints them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>

#include <string.h>

#include "cluster.h"

#define GRAPH(operation, key)                                                       \
	"<transition_graph><synapse><action_set><rsc_op operation='" operation "' " \
	"operation_key='" key "' on_node='b'/></action_set></synapse></transition_graph>"
#define ENTRY(node, id)                                                                      \
	"<cib><configuration/><status><node_state uname='" node "'><lrm><lrm_resources>"     \
	"<lrm_resource id='web'><lrm_rsc_op id='" id "' operation_key='web_monitor_10000'/>" \
	"</lrm_resource></lrm_resources></lrm></node_state></status></cib>"

static const char *graph, *cib;

static const char *tool(struct cluster *c, const char *const *argv, bool all, unsigned int s)
{
	(void)c, (void)all, (void)s;
	return strcmp(argv[0], "crm_simulate") == 0 ? graph : cib;
}

static bool rests(const char *planned, const char *history)
{
	struct cluster c = { .query = tool, .self = "", .vm = "web", .resource = "web" };
	bool result;

	graph = planned;
	cib = history;
	result = cluster_rests(&c);
	cluster_close(&c);
	return result;
}

static void only_its_own_actions_count(void **state)
{
	(void)state;
	assert_true(rests("<transition_graph/>", NULL));
	assert_true(rests(GRAPH("stop", "web2_stop_0"), NULL));
	assert_false(rests(GRAPH("stop", "web:1_stop_0"), NULL));
	assert_false(rests(NULL, NULL));
}

static void the_cancel_of_a_recorded_failure_is_not_awaited(void **state)
{
	static const char cancel[] = GRAPH("cancel", "web_monitor_10000");

	(void)state;
	assert_false(rests(cancel, ENTRY("b", "web_monitor_10000")));
	assert_false(rests(cancel, NULL));
	assert_true(rests(cancel, ENTRY("b", "web_last_failure_0")));
	assert_true(rests(cancel, ENTRY("a", "web_monitor_10000")));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_its_own_actions_count),
		cmocka_unit_test(the_cancel_of_a_recorded_failure_is_not_awaited),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
