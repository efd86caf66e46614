/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the cluster means for a guest: geo tickets, and quorum and fencing after its node's loss. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>

#include "cluster_fencing.h"
#include "cluster_geo.h"
#include "util.h"

static struct text_pool pool;

#define RESOURCES                                                                        \
	"<clone id='web-clone'><primitive id='web' provider='remus' type='vm'/></clone>" \
	"<clone id='drbd-clone'><primitive id='drbd'/></clone><primitive id='ip'/>"      \
	"<group id='share'><primitive id='fs'/><primitive id='nfs'/></group>"
#define TICKET(of, rest) "<rsc_ticket id='t' ticket='site' rsc='" of "' " rest "/>"
#define ORDER(first, then, rest) "<rsc_order id='o' first='" first "' then='" then "' " rest "/>"
#define WITH(id, leader, rest) \
	"<rsc_colocation id='c' rsc='" id "' with-rsc='" leader "' " rest "/>"
#define GRANTED "<ticket_state id='site' granted='true'/>"
#define REVOKED "<ticket_state id='site' granted='false'/><ticket_state id='other' granted='true'/>"
#define STANDBY "<ticket_state id='site' granted='true' standby='true'/>"
#define OF_DRBD TICKET("drbd-clone", "rsc-role='Promoted'")

static const struct {
	const char *constraints, *state;
	enum geo_ticket wanted;
} tickets[] = {
	{ "", REVOKED, GEO_GRANTED },
	{ TICKET("web-clone", ""), GRANTED, GEO_GRANTED },
	{ TICKET("web-clone", ""), REVOKED, GEO_LOST },
	{ TICKET("web-clone", ""), "", GEO_LOST },
	{ TICKET("web", "rsc-role='Promoted'"), REVOKED, GEO_LOST },
	{ TICKET("vms", ""), STANDBY, GEO_LOST },
	{ TICKET("web-clone", "loss-policy='freeze'"), REVOKED, GEO_FROZEN },
	{ TICKET("web-clone", "loss-policy='freeze'"), STANDBY, GEO_LOST },
	{ TICKET("web-clone", "loss-policy='fence'") TICKET("web", ""), REVOKED, GEO_DEADMAN },
	{ TICKET("web-clone", "loss-policy='fence'"), STANDBY, GEO_LOST },
	{ "<rsc_ticket ticket='site'><resource_set><resource_ref id='ip'/>"
	  "<resource_ref id='web-clone'/></resource_set></rsc_ticket>",
	  REVOKED, GEO_LOST },
	{ TICKET("ip", ""), REVOKED, GEO_GRANTED },
	{ TICKET("ip", "") ORDER("web-clone", "ip", ""), REVOKED, GEO_GRANTED },
	{ TICKET("ip", "") ORDER("ip", "web-clone", ""), REVOKED, GEO_LOST },
	{ TICKET("ip", "loss-policy='fence'") ORDER("ip", "web-clone", ""), REVOKED, GEO_LOST },
	{ TICKET("ip", "loss-policy='freeze'") ORDER("ip", "web-clone", ""), REVOKED, GEO_GRANTED },
	{ TICKET("ip", "") ORDER("ip", "web-clone", "kind='Optional'"), REVOKED, GEO_GRANTED },
	{ TICKET("ip", "") ORDER("ip", "web-clone", "symmetrical='false'"), REVOKED, GEO_GRANTED },
	{ TICKET("ip", "") WITH("web-clone", "ip", "score='100'"), REVOKED, GEO_GRANTED },
	{ OF_DRBD WITH("web-clone", "drbd-clone", "score='INFINITY'"), REVOKED, GEO_GRANTED },
	{ OF_DRBD WITH("web-clone", "drbd-clone", "score='INFINITY' with-rsc-role='Master'"),
	  REVOKED, GEO_LOST },
	{ OF_DRBD ORDER("drbd-clone", "share", "first-action='promote' then-action='start'")
		  ORDER("share", "web-clone", ""),
	  REVOKED, GEO_LOST },
	{ TICKET("fs", "") ORDER("nfs", "web-clone", ""), REVOKED, GEO_LOST },
	{ TICKET("nfs", "") ORDER("fs", "web-clone", ""), REVOKED, GEO_GRANTED },
	{ OF_DRBD ORDER("ip", "web-clone", "") ORDER("web-clone", "ip", ""), REVOKED, GEO_GRANTED },
};

static void a_guest_needs_its_own_geo_tickets_and_those_of_its_leaders(void **state)
{
	(void)state;
	for (size_t i = 0; i < ARRAY_LEN(tickets); i++) {
		struct cib cib = {
			.doc = xml_parse(pool_format(
				&pool,
				"<cib><configuration><resources>" RESOURCES
				"</resources><constraints>%s</constraints><tags><tag id='vms'>"
				"<obj_ref id='web-clone'/></tag></tags></configuration>"
				"<status><tickets>%s</tickets></status></cib>",
				tickets[i].constraints, tickets[i].state))
		};

		assert_non_null(cib.doc);
		if (cib_geo_ticket(&cib, "web") != tickets[i].wanted)
			fail_msg("%s with %s", tickets[i].constraints, tickets[i].state);
		cib_free(&cib);
	}
}

#define VOTES(expected, total, quorum, flags, members)                                        \
	"Quorate:          Yes\n\nExpected votes:   " #expected "\nTotal votes:      " #total \
	"\nQuorum:           " #quorum "  \nFlags:            " flags                         \
	"\n\nMembership information\n----------------------\n    Nodeid      Votes Name\n" members
#define SELF(votes) "         2          " #votes " b (local)\n"
#define OTHER "         1          1 a\n"

static const struct {
	const char *output;
	bool needs_self;
} votes[] = {
	{ nullptr, false },
	{ VOTES(3, 3, 2, "Quorate", OTHER SELF(1) OTHER), false },
	{ VOTES(3, 2, 2, "Quorate", OTHER SELF(1)), true },
	{ VOTES(2, 2, 1, "2Node Quorate WaitForAll", OTHER SELF(1)), false },
	{ VOTES(2, 2, 2, "Quorate", OTHER SELF(1)), true },
	{ VOTES(3, 3, 2, "Quorate Qdevice", OTHER "  2  1  A,V,NMW b (local)\n  0  1  Qdevice\n"),
	  false },
	{ VOTES(4, 4, 3, "Quorate", OTHER SELF(2) OTHER), true },
	{ VOTES(2, 2, 2, "Quorate AutoTieBreaker", OTHER SELF(1)), false },
	{ VOTES(2, 2, 2, "Quorate AutoTieBreaker", SELF(1) OTHER), true },
};

static const char *tool_prints;

static const char *tool(struct cluster *, const char *const *, bool, unsigned int)
{
	return tool_prints;
}

static void the_quorum_needs_a_node_whose_votes_are_not_spare(void **state)
{
	struct cluster c = { .query = tool };

	(void)state;
	for (size_t i = 0; i < ARRAY_LEN(votes); i++) {
		tool_prints = votes[i].output;
		if (cluster_quorum_needs_self(&c) != votes[i].needs_self)
			fail_msg("row %zu", i);
	}
	cluster_close(&c);
}

#define PAIR(set, name, value) "<" set "><nvpair name='" name "' value='" value "'/></" set ">"
#define DEVICE(id, content) \
	"<primitive id='" id "' class='stonith' type='fence_apc'>" content "</primitive>"
#define OFF PAIR("meta_attributes", "target-role", "Stopped")

static const struct {
	const char *configuration;
	bool can_fence;
} fencings[] = {
	{ "", false },
	{ DEVICE("pdu", ""), true },
	{ DEVICE("pdu", OFF), false },
	{ DEVICE("pdu", OFF) DEVICE("bmc", ""), true },
	{ DEVICE("pdu", PAIR("instance_attributes", "pcmk_host_list", "b")), false },
	{ DEVICE("pdu",
		 "") "<fencing-topology><fencing-level id='l' target='a' devices='pdu,gone'/>"
		     "</fencing-topology>",
	  false },
	{ "<crm_config>" PAIR("cluster_property_set", "stonith-watchdog-timeout",
			      "10s") "</crm_config>",
	  true },
};

static void a_node_needs_a_usable_device_or_a_watchdog(void **state)
{
	(void)state;
	for (size_t i = 0; i < ARRAY_LEN(fencings); i++) {
		struct cib cib = { .doc = xml_parse(pool_format(
					   &pool, "<cib><configuration>%s</configuration></cib>",
					   fencings[i].configuration)) };

		if (cib_can_fence(&cib, "a") != fencings[i].can_fence)
			fail_msg("%s", fencings[i].configuration);
		cib_free(&cib);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_guest_needs_its_own_geo_tickets_and_those_of_its_leaders),
		cmocka_unit_test(the_quorum_needs_a_node_whose_votes_are_not_spare),
		cmocka_unit_test(a_node_needs_a_usable_device_or_a_watchdog),
	};
	const int failed = cmocka_run_group_tests(tests, nullptr, nullptr);

	pool_free(&pool);
	return failed;
}
