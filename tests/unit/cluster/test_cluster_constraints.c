/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which constraints and defaults are named for the VM "web", and with which remedy? */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>

#include "cluster_constraints.h"
#include "util.h"

#define PAIR(name, value) "<nvpair id='" name "-id' name='" name "' value='" value "'/>"
#define META(pairs) "<meta_attributes>" pairs "</meta_attributes>"
#define USES(n) "<utilization>" PAIR("memory", n) "</utilization>"
#define VM(id, more)                                                                       \
	"<clone id='" id "-clone'><primitive id='" id "' provider='remus' type='vm'>" more \
	"</primitive></clone>"
#define OPS                                                                                        \
	"<operations><op name='start' interval='0s' timeout='60s'/><op name='stop' timeout='1m'/>" \
	"<op name='demote'>" META(                                                                 \
		PAIR("timeout",                                                                    \
		     "60s")) "</op>"                                                               \
			     "<op name='monitor' interval='10s' role='Promoted'/>"                 \
			     "<op name='monitor' interval='11s' role='Unpromoted'/></operations>"
#define NODE(name, rack, memory)                             \
	"<node uname='" name "'><instance_attributes>" PAIR( \
		"rack", rack) "</instance_attributes>" USES(memory) "</node>"

static const char resources[] = VM("web", OPS USES("4") META(PAIR("remus-follows-ticket", "true")))
	VM("db",
	   USES("4")) "<primitive id='remus-guard'/><primitive id='ip'/><group id='group'><primitive id='member'/></group>"
		      "<clone id='fs-clone'><primitive id='fs'/></clone>"
		      "<clone id='drbd-clone'><primitive id='drbd'/></clone>"
		      "<clone id='one-clone'><primitive id='one'/>" META(
			      PAIR("clone-max", "1")) "</clone>";

#define WEB "web-clone"
#define DB "db-clone"
#define COLOCATION(score, rsc, with, more) \
	"<rsc_colocation id='c' score='" score "' rsc='" rsc "' with-rsc='" with "' " more "/>"
#define WITH(rsc, with, more) COLOCATION("INFINITY", rsc, with, more)
#define APART(rsc, with, more) COLOCATION("-INFINITY", rsc, with, more)
#define OWN "rsc-role='Promoted' "
#define ITS "with-rsc-role='Master' "
#define ORDER(first, then, more) "<rsc_order id='o' first='" first "' then='" then "' " more "/>"
#define ACTIONS(first, then) "first-action='" first "' then-action='" then "' "
#define REF(id) "<resource_ref id='" id "'/>"
#define SET(more, refs) "<resource_set " more ">" refs "</resource_set>"
#define COLOCATED(score, sets) "<rsc_colocation id='s' score='" score "'>" sets "</rsc_colocation>"
#define ORDERED(sets) "<rsc_order id='s'>" sets "</rsc_order>"
#define AT(node, score, more) \
	"<rsc_location id='l" node "' node='" node "' score='" score "' " more "/>"
#define OF_WEB "rsc='web-clone' "
#define BAN(node, more) AT(node, "-INFINITY", more)
#define RULE(more, tests) \
	"<rsc_location id='r' rsc='web-clone'><rule " more ">" tests "</rule></rsc_location>"
#define NEVER "score='-INFINITY'"
#define TEST(attribute, operation, value) \
	"<expression attribute='" attribute "' operation='" operation "' value='" value "'/>"
#define STATE(node, pairs)                                          \
	"<node_state uname='" node "'><transient_attributes>" pairs \
	"</transient_attributes></node_state>"
#define OFFLINE(node) "<node_state uname='" node "' crmd='offline'/>"
#define RUNS(vm) PAIR("remus-" vm "-state", "primary alone")
#define OFFERS(vm) PAIR("master-" vm, "900")
#define OPT_IN PAIR("symmetric-cluster", "false")
#define BALANCED PAIR("placement-strategy", "balanced")

static const struct example {
	const char *given;	   /* the constraints */
	const char *harm, *remedy; /* the start and the end of the only line; NULL: there is none */
	bool two_nodes;
	const char *properties, *op_defaults, *nodes, *status;
} examples[] = {
	{ .given = "" },
	{ .given = WITH(WEB, "fs-clone", "") ORDER("fs-clone", WEB, "") },
	{ .given = WITH(WEB, "fs-clone", OWN) },
	{ .given = WITH("fs-clone", WEB, "") },
	{ .given = WITH("ip", WEB, ITS) ORDER("ip", WEB, ACTIONS("start", "promote")) },
	{ .given = WITH("ip", WEB, "with-rsc-role='Unpromoted'") },
	{ .given = WITH(WEB, "ip", "node-attribute='rack'") },
	{ .given = WITH(DB, "ip", "") ORDER(DB, "ip", "") },
	{ .given = COLOCATION("100", WEB, "ip", "") COLOCATION("-100", WEB, DB, "") },
	{ .given = WITH(WEB, "ip", ""),
	  "c: web-clone may use only the node of ip",
	  "to fix it: pcs constraint delete c && pcs constraint colocation add ip with Promoted web-clone" },
	{ .given = COLOCATION("2000000", "web", "member", "rsc-role='Started'"),
	  "c: web-clone may use only",
	  "add member with Promoted web-clone" },
	{ .given = WITH(WEB, "one-clone", ""),
	  "c: web-clone may use only",
	  "with Promoted web-clone" },
	{ .given = WITH(WEB, "drbd-clone", ITS),
	  "c: web-clone may use only",
	  "add Promoted drbd-clone with Promoted web-clone" },
	{ .given = WITH(WEB, "group", OWN),
	  "c: group may go to a node without a replica",
	  "add group with Promoted web-clone" },
	{ .given = WITH("ip", WEB, ""),
	  "c: ip may run beside the backup",
	  "add ip with Promoted web-clone" },
	{ .given = WITH("ip", "vms", ""),
	  "c: ip may run beside the backup of web-clone",
	  "set or tag, then: pcs constraint colocation add ip with Promoted web-clone" },
	{ .given = WITH(WEB, "fs-clone", OWN) BAN("a", "rsc='fs-clone'"),
	  "c: the backup of web-clone",
	  "add web-clone with fs-clone" },
	{ .given = WITH(WEB, "fs-clone", "") BAN("a", "rsc='fs-clone'") },
	{ .given = WITH(WEB, "fs-clone", "") BAN("a", "rsc='fs'") BAN("b", OF_WEB),
	  "c: fs-clone is on fewer than two",
	  "delete la" },

	{ .given = WITH(WEB, DB, "") WITH(WEB, DB, OWN ITS) },
	{ .given = WITH(WEB, DB, OWN ITS), .two_nodes = true },
	{ .given = WITH(WEB, DB, OWN ITS),
	  "c: the backups of",
	  "it: pcs constraint colocation add web-clone with db-clone --force" },
	{ .given = WITH(DB, WEB, ""),
	  "c: the guests of",
	  "add Promoted db-clone with Promoted web-clone --force" },
	{ .given = WITH(WEB, DB, ITS),
	  "c: web-clone may use only one node",
	  "add web-clone with db-clone --force" },
	{ .given = WITH(WEB, DB, OWN),
	  "c: the guests of",
	  "Promoted web-clone with Promoted db-clone",
	  true },

	{ .given = APART(WEB, DB, OWN ITS) APART("ip", WEB, ITS) APART(WEB, "ip", "")
		  APART(WEB, "fs-clone", "") },
	{ .given = APART(WEB, DB, OWN ITS),
	  "c: after a failure, web-clone may stay down",
	  "score=-4",
	  true },
	{ .given = COLOCATION("-4", WEB, DB, OWN ITS), .two_nodes = true },
	{ .given = COLOCATION("-100", WEB, DB, OWN ITS) },
	{ .given = COLOCATION("-100", WEB, DB, OWN ITS), "c: the score -100", "score=-4", true },
	{ .given = COLOCATION("-1500", WEB, "ip", OWN), "c: the score -1500", "with ip score=-4" },
	{ .given = APART(WEB, DB, ""),
	  "c: web-clone must avoid the backup of db-clone",
	  "add web-clone with Promoted db-clone score=-INFINITY" },
	{ .given = APART(WEB, DB, ""),
	  "c: ",
	  "add Promoted web-clone with Promoted db-clone score=-4",
	  true },
	{ .given = APART("ip", WEB, ""),
	  "c: ip must avoid the backup",
	  "add ip with Promoted web-clone score=-INFINITY" },
	{ .given = APART(WEB, "ip", ""),
	  "c: web-clone must avoid the node of ip",
	  "add Promoted web-clone with ip score=-4",
	  true },
	{ .given = APART(WEB, "ip", OWN),
	  "c: the backup of web-clone may be beside ip",
	  "add web-clone with ip score=-INFINITY" },

	{ .given = ORDER("ip", WEB, "") ORDER(WEB, "group", ACTIONS("promote", "start")) },
	{ .given = ORDER(DB, WEB, "first-action='promote'") ORDER(WEB, "ip", "kind='Serialize'") },
	{ .given = ORDER(DB, WEB, ACTIONS("promote", "start"))
		  ORDER(WEB, "ip", ACTIONS("stop", "stop")) },
	{ .given = ORDER(WEB, "ip", "") ORDER(WEB, "ip", ACTIONS("promote", "start")) },
	{ .given = ORDER(WEB, "ip", "symmetrical='false'"),
	  "o: ip does not wait for the guest of web-clone",
	  "delete o && pcs constraint order promote web-clone then start ip symmetrical=false" },
	{ .given = ORDER(DB, WEB, ""),
	  "o: the guest of web-clone does not wait for that of db-clone, and is suspended",
	  "order promote db-clone then promote web-clone" },
	{ .given = ORDER(DB, WEB, "score='0'"),
	  "o: web-clone does not wait",
	  "then promote web-clone kind=Optional" },
	{ .given = ORDER("ip", WEB, ACTIONS("stop", "stop")),
	  "o: the guest of web-clone shuts down",
	  "order stop ip then demote web-clone" },
	{ .given = WITH("ip", WEB, ITS) ORDER("ip", WEB, ""),
	  "o: both instances",
	  "order start ip then promote web-clone" },

	{ .given = COLOCATED("INFINITY", SET("", REF("ip") REF(WEB))),
	  "s: web-clone may use only the node of ip",
	  "" },
	{ .given = COLOCATED("INFINITY", SET("", REF(WEB) REF("ip"))), "s: ip may run beside", "" },
	{ .given = COLOCATED("INFINITY", SET("", REF("ip")) SET("", REF(WEB))),
	  "s: ip may run beside",
	  "" },
	{ .given = COLOCATED("INFINITY", SET("", REF("ip")) SET("role='Promoted'", REF(WEB))) },
	{ .given = COLOCATED("INFINITY", SET("sequential='false'", REF("ip") REF(WEB))) },
	{ .given = COLOCATED("-INFINITY", SET("", REF("ip") REF(DB) REF("group") REF(WEB))),
	  "s: web-clone must avoid the backup of db-clone",
	  "" },
	{ .given = ORDERED(SET("", REF("fs-clone") REF(WEB) REF("ip") REF("group"))),
	  "s: ip does not wait",
	  "" },
	{ .given = ORDERED(SET("sequential='false'", REF(WEB) REF("group"))
				   SET("", REF("ip") REF("one"))),
	  "s: ip does not wait",
	  "" },
	{ .given = ORDERED(SET("action='promote'", REF(DB) REF(WEB)) SET("", REF("ip"))) },

	{ .given = BAN("a", OF_WEB) AT("b", "INFINITY", OF_WEB) BAN("c", "rsc='db-clone'") },
	{ .given = BAN("a", OF_WEB) AT("b", "-1", "rsc='vms'"),
	  "la lb: web-clone may use only c",
	  "delete la" },
	{ .given = BAN("a", "rsc-pattern='^w.*-clone$'"),
	  "la: web-clone may use only b",
	  "delete la",
	  true },
	{ .given = BAN("a", "rsc-pattern='!^db'"), "la: ", "", true },
	{ .given = BAN("a", "rsc-pattern='^web$'") BAN("b", "rsc-pattern='('"), .two_nodes = true },
	{ .given = "<rsc_location id='l' node='a' " NEVER
		   ">" SET("", REF(DB) REF(WEB)) "</rsc_location>",
	  "l: ",
	  "",
	  true },
	{ .given = "<rsc_location id='web-remus-avoid-a' node='a' " OF_WEB NEVER "/>",
	  .two_nodes = true },
	{ .given = BAN("a", OF_WEB "role='Promoted'"),
	  "la: the backup of web-clone may be on a",
	  "web-clone avoids a" },
	{ .given = BAN("a", OF_WEB "role='Promoted'") BAN("a", OF_WEB)
		  AT("b", "-500", OF_WEB "role='Promoted'") },
	{ .given = RULE(NEVER, TEST("#uname", "ne", "A")),
	  "r: web-clone may use only a",
	  "delete r" },
	{ .given = RULE(NEVER, TEST("rack", "eq", "1")), "r: web-clone may use only c", "" },
	{ .given = RULE(NEVER, TEST("rack", "eq", "2")) },
	{ .given = RULE(NEVER " boolean-op='or'",
			TEST("pingd", "not_defined", "") TEST("pingd", "lt", "1")) },
	{ .given = RULE(NEVER, TEST("#uname", "ne", "a") "<date_expression/>") },
	{ .given = AT("a", "0", OF_WEB) AT("b", "5", OF_WEB), .properties = OPT_IN },
	{ .given = RULE("score-attribute='pingd'", TEST("pingd", "defined", "")),
	  .properties = OPT_IN },
	{ .given = AT("a", "0", OF_WEB),
	  "symmetric-cluster=false: web-clone may use only a",
	  "location web-clone prefers b=0",
	  .properties = OPT_IN },
	{ .given = "",
	  "symmetric-cluster=false: web-clone may use no node",
	  "",
	  .properties = OPT_IN },
	{ .given = AT("a", "0", OF_WEB "resource-discovery='exclusive'"),
	  "resource-discovery=exclusive: ",
	  "b 0 resource-discovery=exclusive" },

	{ .given = AT("a", "0", OF_WEB) AT("b", "0", OF_WEB) AT("c", "9", OF_WEB "role='Promoted'"),
	  "lc: with symmetric-cluster=false, web-clone gets no instance on c",
	  "web-clone rule score=0 '#uname' eq c",
	  .properties = OPT_IN },
	{ .given = AT("a", "0", OF_WEB) AT("b", "0", OF_WEB) AT("b", "9", OF_WEB "role='Promoted'")
		  BAN("c", OF_WEB "role='Promoted'"),
	  .properties = OPT_IN },
	{ .given = RULE(NEVER " role='Promoted' boolean-op='or'",
			TEST("pingd", "not_defined", "") TEST("pingd", "lt", "1")),
	  "r: the backup of web-clone may be on a node that this rule bans",
	  "delete r && pcs constraint location web-clone rule score=-INFINITY not_defined 'pingd' or 'pingd' lt '1'" },
	{ .given = RULE(NEVER " role='Promoted'", TEST("pingd", "lt", "1")), .two_nodes = true },
	{ .given = RULE(NEVER " role='Promoted'", TEST("pingd", "lt", "1"))
		  RULE(NEVER, TEST("pingd", "lt", "1")) },
	{ .given = RULE(NEVER " role='Promoted'", "<date_expression/>") },

	{ .given = APART(WEB, DB, ITS),
	  "c: web-clone stays down: only b can run it",
	  "remusctl move db",
	  .status = STATE("b", RUNS("db") OFFERS("web")) },
	{ .given = APART(DB, WEB, ITS),
	  "c: db-clone stays down",
	  "remusctl move web",
	  .status = STATE("b", RUNS("web") OFFERS("db")) },
	{ .given = APART(WEB, DB, ITS),
	  .status = STATE("b", RUNS("db") OFFERS("web")) STATE("c", OFFERS("web")) },
	{ .given = APART(WEB, DB, ITS),
	  .status = STATE("b", RUNS("db") RUNS("web") OFFERS("web")) },
	{ .given = WITH(WEB, DB, "") WITH(WEB, DB, OWN ITS),
	  "c: web-clone stays down: a has the guest of db-clone",
	  "remusctl move db --to b",
	  .status = STATE("a", RUNS("db")) STATE("b", OFFERS("web")) },
	{ .given = WITH(WEB, DB, "") WITH(WEB, DB, OWN ITS),
	  .status = STATE("b", RUNS("db") OFFERS("web")) },

	{ .given = "", .properties = BALANCED },
	{ .given = "",
	  "placement-strategy: without a, a backup may take the memory",
	  "utilization c memory=8",
	  .properties = BALANCED,
	  .nodes = NODE("a", "1", "8") NODE("b", "1", "8") NODE("c", "1", "4") },
	{ .given = "",
	  .properties = BALANCED,
	  .nodes = NODE("a", "1", "8") NODE("b", "1", "8") NODE("c", "1", "4")
		  NODE("d", "1", "4") },
	{ .given = "",
	  "placement-strategy: without a and b, ",
	  "utilization d memory=8",
	  .properties = BALANCED,
	  .nodes = NODE("a", "1", "8") NODE("b", "1", "8") NODE("c", "1", "4") NODE("d", "1", "4"),
	  .status = OFFLINE("a") OFFLINE("b") },
	{ .given = "", .properties = BALANCED, .two_nodes = true },
	{ .given = "", .nodes = NODE("a", "1", "1") NODE("b", "1", "1") },
	{ .given = "",
	  "placement-strategy: web-clone needs memory=4 on two nodes",
	  "utilization b memory=4",
	  .properties = BALANCED,
	  .nodes = NODE("a", "1", "99") NODE("b", "1", "3") },
	{ .given = "",
	  "placement-strategy: with the backups, the resources need memory=16 and the nodes have 15",
	  "utilization b memory=8",
	  .properties = BALANCED,
	  .nodes = NODE("a", "1", "8") NODE("b", "1", "7") },

	{ .given = "",
	  .op_defaults = PAIR("on-fail", "restart") PAIR("timeout", "20")
		  PAIR("record-pending", "true") },
	{ .given = "", .op_defaults = "<rule/>" PAIR("on-fail", "fence") },
	{ .given = "",
	  "on-fail-id: with the default on-fail=fence",
	  "update web op start interval=0s timeout=60s on-fail=restart op monitor interval=11s role=Unpromoted on-fail=restart",
	  .op_defaults = PAIR("on-fail", "fence") },
	{ .given = "",
	  "on-fail-id: with the default on-fail=block",
	  "role=Unpromoted on-fail=restart",
	  .op_defaults = PAIR("on-fail", "block") },
	{ .given = "<rsc_location id='home' node='a' role='Promoted' score='INFINITY' " OF_WEB
		   "/>" },
	{ .given = "<rsc_location id='home' node='a' role='Promoted' score='INFINITY' " OF_WEB
		   "/>" COLOCATION("INFINITY", "ip", WEB, ITS),
	  "home: when a returns",
	  "location web-clone prefers a" },
	{ .given = "<rsc_ticket id='site' rsc='web-clone' ticket='a' loss-policy='fence'/>" },
	{ .given = "<rsc_ticket id='site' rsc='web-clone' ticket='a'/>" },
	{ .given = "",
	  "timeout-id: ",
	  "update web op promote timeout=60s op notify timeout=30s",
	  .op_defaults = PAIR("timeout", "5s") },
	{ .given = "",
	  "record-pending-id: ",
	  "update record-pending=true",
	  .op_defaults = PAIR("record-pending", "false") },

	{ .given = "", .properties = PAIR("no-quorum-policy", "ignore"), .two_nodes = true },
	{ .given = "",
	  "no-quorum-policy=ignore: ",
	  "no-quorum-policy=freeze",
	  .properties = PAIR("no-quorum-policy", "ignore") },
};

static void load(struct cib *c, const struct example *e)
{
	const char *nodes = e->two_nodes ? NODE("a", "1", "8") NODE("b", "1", "8") :
					   NODE("a", "1", "8") NODE("b", "1", "8")
						   NODE("c", "2", "8");

	c->doc = xml_parse(pool_format(
		&c->pool,
		"<cib><configuration><crm_config><cluster_property_set>%s</cluster_property_set>"
		"</crm_config><nodes>%s</nodes><resources>%s</resources><constraints>%s</constraints>"
		"<op_defaults>" META(
			"%s") "</op_defaults><tags><tag id='vms'><obj_ref id='web-clone'/>"
			      "<obj_ref id='db-clone'/></tag></tags></configuration><status>%s</status></cib>",
		e->properties != NULL ? e->properties : "", e->nodes != NULL ? e->nodes : nodes,
		resources, e->given, e->op_defaults != NULL ? e->op_defaults : "",
		e->status != NULL ? e->status : ""));
	assert_non_null(c->doc);
}

static bool is_expected(const struct example *e, const char *lines)
{
	if (e->harm == NULL)
		return *lines == '\0';
	return strchr(lines, '\n') == NULL && strstr(lines, e->harm) == lines &&
	       strstr(lines, OBJECTION_REMEDY) != NULL && strlen(lines) > strlen(e->remedy) &&
	       same(lines + strlen(lines) - strlen(e->remedy), e->remedy);
}

static void only_what_goes_wrong_is_named(void **state)
{
	unsigned int wrong = 0;

	(void)state;
	for (size_t i = 0; i < ARRAY_LEN(examples); i++) {
		struct cib c = { 0 };
		const char *lines;

		load(&c, &examples[i]);
		lines = cib_constraint_objections(&c, "web");
		if (!is_expected(&examples[i], lines)) {
			print_error("%zu: %s gives \"%s\"\n", i, examples[i].given, lines);
			wrong++;
		}
		cib_free(&c);
	}
	assert_int_equal(wrong, 0);
}

static void two_vms_get_the_same_lines(void **state)
{
	struct cib c = { 0 };
	const char *lines;

	(void)state;
	load(&c, &(struct example){ .given = ORDER(DB, WEB, "") APART(WEB, DB, "") });
	lines = cib_constraint_objections(&c, "web");
	assert_non_null(strstr(lines, "promote web-clone\nc: "));
	assert_string_equal(lines, cib_constraint_objections(&c, "db"));
	cib_free(&c);
}

static void nothing_is_named_without_a_clone(void **state)
{
	struct cib c = { 0 };

	(void)state;
	assert_string_equal(cib_constraint_objections(&c, "web"), "");
	load(&c, &(struct example){ .given = "", .properties = OPT_IN });
	assert_string_equal(cib_constraint_objections(&c, "ip"), "");
	assert_string_equal(cib_constraint_objections(&c, "no'such"), "");
	cib_free(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_what_goes_wrong_is_named),
		cmocka_unit_test(two_vms_get_the_same_lines),
		cmocka_unit_test(nothing_is_named_without_a_clone),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
