/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What Pacemaker lists of its nodes, as machines: whole, and in any disorder. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>

#include <string.h>

#include "cluster_view.h"

#define NODE(name, attributes) "<node name=\"" name "\">" attributes "</node>"
#define SAYS(name, value) "<attribute name=\"remus-" name "\" value=\"" value "\"/>"
#define ALL(nodes) "<?xml version=\"1.0\"?>\n<pacemaker-result><nodes>" \
	"<node name=\"alpha\" online=\"true\"/></nodes><node_attributes>" nodes \
	"</node_attributes></pacemaker-result>"

static const char *printed;

static const char *crm_mon(struct cluster *c, const char *const *argv, bool all, unsigned int s)
{
	(void)c, (void)argv, (void)all, (void)s;
	return printed;
}

static void view_is(const char *xml, const char *want)
{
	struct cluster c = { .query = crm_mon };
	json_t *all;
	char *text;

	printed = xml;
	all = cluster_view(&c, 1000);
	text = json_dumps(all, JSON_COMPACT);
	cluster_close(&c);
	assert_string_equal(text, want);
	free(text);
	json_decref(all);
}

static void each_machine_has_its_two_nodes(void **state)
{
	(void)state;
	view_is(ALL(NODE("alpha", SAYS("web-state", "primary protected")
				  SAYS("a-b-state", "backup empty") SAYS("web-peer", "gamma")
				  SAYS("web-unprotected_since", "1970-01-01T00:16:33Z"))
		    NODE("beta", SAYS("a-b-state", "primary alone") SAYS("a-b-unprotected", "940")
				 "<attribute name=\"master-web\" value=\"1000\"/>")
		    NODE("gamma", SAYS("web-state", "backup standby"))),
		"[{\"vm\":\"a-b\",\"primary\":\"beta\",\"backup\":\"alpha\",\"state\":\"alone\","
		"\"copy\":\"empty\",\"unprotected_s\":60},"
		"{\"vm\":\"web\",\"primary\":\"alpha\",\"backup\":\"gamma\",\"state\":\"protected\","
		"\"copy\":\"standby\",\"unprotected_s\":7}]");
}

static void a_wait_is_shown_as_it_was_told(void **state)
{
	(void)state;
	view_is(ALL(NODE("alpha", SAYS("web-waits", "for &lt;b&gt;") SAYS("db-waits", ""))),
		"[{\"vm\":\"web\",\"primary\":\"\",\"backup\":\"\",\"state\":\"\",\"copy\":\"\","
		"\"unprotected_s\":0,\"waits\":\"for <b>\"}]");
}

static void odd_words_are_no_machines(void **state)
{
	(void)state;
	view_is(ALL(""), "[]");
	view_is("<other/>", "[]");
	view_is(ALL(NODE("alpha", SAYS("-state", "x y") SAYS("state", "primary alone")
				  SAYS("web-state", "failed") SAYS("web-unprotected", "2000")
				  "<attribute name=\"remus-db-state\"/><attribute/>")
		    "<node><attribute name=\"remus-db-state\" value=\"primary alone\"/></node>"),
		"[{\"vm\":\"web\",\"primary\":\"\",\"backup\":\"\",\"state\":\"\",\"copy\":\"\","
		"\"unprotected_s\":0}]");
}

static void what_is_no_xml_is_refused(void **state)
{
	static const char *const wrong[] = { "", "crm_mon: Error", "<a><b></a>", "<node_attributes>" };
	struct cluster c = { .query = crm_mon };

	(void)state;
	for (size_t i = 0; i < sizeof(wrong) / sizeof(*wrong); i++) {
		printed = wrong[i];
		assert_false(cluster_is(&c, CLUSTER_STATUS_READ));
		cluster_forget(&c);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_machine_has_its_two_nodes),
		cmocka_unit_test(a_wait_is_shown_as_it_was_told),
		cmocka_unit_test(odd_words_are_no_machines),
		cmocka_unit_test(what_is_no_xml_is_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
