/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Does the fencing of a CIB switch each node off, and does the cluster wait for it? */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>

#include "cluster_fencing.h"
#include "util.h"

static struct text_pool pool;

#define PAIR(name, value) "<nvpair name='" name "' value='" value "'/>"
#define DEVICE(id, type, pairs)                                                              \
	"<primitive id='" id "' class='stonith' type='" type "'><instance_attributes>" pairs \
	"</instance_attributes></primitive>"
#define PROBE_WITH(pairs) DEVICE("probe", "fence_clientprobe", pairs)
#define PROBE PROBE_WITH("")
#define IPMI DEVICE("ipmi", "fence_ipmilan", "")
#define ONLY(id, node) DEVICE(id, "fence_apc", PAIR("pcmk_host_list", node))
#define LEVEL(target, devices) "<fencing-level " target " devices='" devices "'/>"
#define A "target='a'"
#define B "target='b'"
#define ALL "target-pattern='^[a-c]{1}$'"
#define RACK "target-attribute='rack' target-value='1'" /* a's */
#define EACH LEVEL(A, "ipmi,probe") LEVEL(B, "probe,ipmi")

static const struct {
	const char *title, *devices, *levels, *objection;
} fencings[] = {
	{ "no device", "", "", "switches a off" },
	{ "the probe alone", PROBE, "", "switches a off" },
	{ "a power device", IPMI, "", NULL },
	{ "either of them", IPMI PROBE, "", "probe may fence a by itself" },
	{ "the site's probe, which refuses by itself", IPMI PROBE_WITH(PAIR("mode", "site")), "",
	  NULL },
	{ "the site's probe alone", PROBE_WITH(PAIR("mode", "site")), "", "switches a off" },
	{ "a probe for other nodes", IPMI PROBE_WITH(PAIR("pcmk_host_list", "c,ab")), "", NULL },
	{ "a probe whose list is not used",
	  IPMI PROBE_WITH(PAIR("pcmk_host_list", "c") PAIR("pcmk_host_check", "none")), "",
	  "probe may fence a" },
	{ "a power device for one node", ONLY("pa", "a"), "", "switches b off" },
	{ "one for each",
	  ONLY("pa", "a") DEVICE("pdu", "fence_apc", PAIR("pcmk_host_map", "c:1;B:2,3")), "",
	  NULL },
	{ "a level for one node", IPMI PROBE, LEVEL(A, "ipmi,probe"), "probe may fence b" },
	{ "a level for each", IPMI PROBE, EACH, NULL },
	{ "the probe alone for another node", IPMI PROBE, EACH LEVEL("target='c'", "probe"), NULL },
	{ "a second level of the probe", IPMI PROBE, EACH LEVEL(B, "probe"), "probe may fence b" },
	{ "levels without the probe", IPMI PROBE, LEVEL(A, "ipmi") LEVEL(B, "ipmi"), NULL },
	{ "a device that does not exist", IPMI PROBE, LEVEL(A, "ipmi") LEVEL(B, "probe,sbd"),
	  "no fencing level of b can succeed" },
	{ "a pattern", IPMI PROBE, LEVEL(ALL, "ipmi,probe"), NULL },
	{ "an attribute beside the pattern", IPMI PROBE,
	  LEVEL(ALL, "ipmi,probe") LEVEL(RACK, "probe"), "probe may fence a" },
	{ "the name replaces both", IPMI PROBE,
	  LEVEL(ALL, "ipmi,probe") LEVEL(RACK, "probe") LEVEL(A, "ipmi"), NULL },
	{ "another value, and an invalid pattern", IPMI PROBE,
	  LEVEL(RACK, "ipmi,probe") LEVEL("target-pattern='('", "ipmi"), "probe may fence b" },
	{ "an attribute, and a name in capitals", IPMI PROBE,
	  LEVEL(RACK, "ipmi,probe") LEVEL("target='B'", "ipmi"), NULL },
	{ "the other node's power device", PROBE ONLY("pa", "a") ONLY("pb", "b"),
	  LEVEL(ALL, "probe,pa"), "no fencing level of b can succeed" },
};

#define IN_RACK(rack) "<instance_attributes>" PAIR("rack", rack) "</instance_attributes>"
#define NODE(name, rack) "<node uname='" name "'>" IN_RACK("0") IN_RACK(rack) "</node>"

static void fencing_must_switch_each_node_off(void **state)
{
	static const char nodes[] = NODE("a", "1") NODE("b", "2");

	(void)state;
	for (size_t i = 0; i < ARRAY_LEN(fencings); i++) {
		const char *text = pool_format(&pool,
					       "<cib><configuration><nodes>%s</nodes><resources>%s"
					       "</resources><fencing-topology>%s</fencing-topology>"
					       "</configuration></cib>",
					       nodes, fencings[i].devices, fencings[i].levels);
		struct cib cib = { .doc = xml_parse(text) };
		const char *want = fencings[i].objection, *why;

		EACH_FOUND(level, &pool, cib.doc, .path = CIB_LEVELS)
			xml_set(&pool, level, "id", pool_format(&pool, "level-%p", (void *)level));
		why = cib_fencing_objection(&cib, "a");
		if (why == NULL)
			why = cib_fencing_objection(&cib, "b");
		if (want == NULL ? why != NULL : why == NULL || strstr(why, want) == NULL)
			fail_msg("%s: %s", fencings[i].title, why != NULL ? why : "no objection");
		cib_free(&cib);
	}
}

#define SHOWN(name, unclean) "<node name='" name "' unclean='" unclean "'/>"
#define EVENT(target, status) "<fence_event target='" target "' status='" status "'/>"
#define A_LOST SHOWN("a", "true") SHOWN("b", "false")

static const struct {
	const char *title, *quorum, *nodes, *events, *what;
} waits[] = {
	{ "a failure of last week", "true", SHOWN("a", "false"), EVENT("a", "failed"), NULL },
	{ "the first attempt", "true", A_LOST, EVENT("a", "pending"), "of a has not succeeded" },
	{ "the second", "true", A_LOST, EVENT("a", "pending") EVENT("a", "failed"),
	  "of a has failed" },
	{ "no attempt is left", "true", A_LOST, EVENT("b", "success") EVENT("a", "failed"),
	  "of a has failed" },
	{ "a failure before a success", "true", A_LOST,
	  EVENT("a", "pending") EVENT("a", "success") EVENT("a", "failed"), "not succeeded" },
	{ "another node's failure", "true", A_LOST, EVENT("b", "failed"), NULL },
	{ "a minority", "false", A_LOST, EVENT("a", "failed"), NULL },
	{ "a minority that fences", "false", A_LOST, EVENT("a", "pending") EVENT("a", "failed"),
	  "of a has failed" },
	{ "the failure comes first", "true", A_LOST SHOWN("c", "true") SHOWN("d", "true"),
	  EVENT("a", "pending") EVENT("d", "pending") EVENT("c", "failed"), "of c has failed" },
};

static const char *crm_mon_prints;

static const char *crm_mon(struct cluster *c, const char *const *argv, bool all_nodes,
			   unsigned int timeout_s)
{
	(void)c;
	(void)all_nodes;
	(void)timeout_s;
	assert_string_equal(argv[0], "crm_mon");
	return crm_mon_prints;
}

static void only_fencing_that_is_awaited_is_named(void **state)
{
	struct cluster c = { .query = crm_mon };

	(void)state;
	assert_null(cluster_fencing_wait(&c, 0).what);
	for (size_t i = 0; i < ARRAY_LEN(waits); i++) {
		const char *want = waits[i].what;
		struct fencing_wait w;

		crm_mon_prints = pool_format(&pool,
					     "<r><current_dc with_quorum='%s'/><nodes>%s</nodes>"
					     "<fence_history>%s</fence_history></r>",
					     waits[i].quorum, waits[i].nodes, waits[i].events);
		w = cluster_fencing_wait(&c, 0);
		if (want == NULL ? w.what != NULL : w.what == NULL || strstr(w.what, want) == NULL)
			fail_msg("%s: %s", waits[i].title, w.what != NULL ? w.what : "no wait");
		assert_int_equal(w.has_failed, want != NULL && strstr(want, "failed") != NULL);
	}
	cluster_close(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(fencing_must_switch_each_node_off),
		cmocka_unit_test(only_fencing_that_is_awaited_is_named),
	};
	int failed = cmocka_run_group_tests(tests, NULL, NULL);

	pool_free(&pool);
	return failed;
}
