/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Two nodes compare the networks of a guest's NIC.  Node 0 is the primary. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>
#include <string.h>

#include "paths.h"

static const uint8_t nic[MAC_BYTES] = { 0x52, 0x54, 0, 1, 2, 3 };
enum { ROUTER = 1, GUEST = 10, CLIENT = 100 };

static struct node {
	struct paths paths;
	struct gate_network net;
	int segment; /* that its port leads to */
	bool reaches[256];
	uint16_t lacks_tag;
	unsigned int arps;
} node[2];
static bool is_connected;

/* ARP between 10.0.0.from and 10.0.0.to. */
static struct own_frame arp(uint8_t from, uint8_t to, uint16_t tag, const uint8_t *reply_to)
{
	const uint8_t other[MAC_BYTES] = { 0x06, from };
	struct own_frame f = own_frame_arp_probe(from == GUEST ? nic : other, tag,
						 (const uint8_t[]){ 10, 0, 0, to });
	uint8_t *body = f.bytes + (tag != 0 ? 18 : 14);

	memcpy(body + 14, (const uint8_t[]){ 10, 0, 0, from }, 4);
	if (reply_to != nullptr) {
		body[7] = 2;
		memcpy(body + 18, reply_to, MAC_BYTES);
	}
	return f;
}

static struct own_frame deliver(struct node *to, struct own_frame f)
{
	struct own_frame answer;
	struct heard_ping ping;

	assert_int_equal(paths_received(&to->paths, nic, f.bytes, f.len, &answer),
			 own_frame_read_ping(f.bytes, f.len, &ping));
	return answer;
}

static bool carries(const struct node *n, uint16_t tag)
{
	return tag == 0 || tag != n->lacks_tag;
}

static void on_wire(void *ctx, const struct own_frame *f)
{
	struct node *from = ctx, *other = &node[from == node];
	struct heard_ping ping;
	struct heard_arp probe;

	if (own_frame_read_arp(f->bytes, f->len, &probe)) {
		from->arps++;
		if (from->reaches[probe.to_ip[3]] && carries(from, probe.tag))
			deliver(from, arp(probe.to_ip[3], 0, probe.tag, from->net.card[0].prober));
		return;
	}
	assert_true(own_frame_read_ping(f->bytes, f->len, &ping));
	if (from->segment == other->segment && carries(from, ping.tag) && carries(other, ping.tag))
		deliver(from, deliver(other, *f));
}

static void look()
{
	for (struct node *n = node; n < node + 2; n++) {
		char text[PATHS_TEXT_BYTES + 1] = "\n";

		paths_look(&n->paths, &n->net);
		paths_probe(&n->paths, nic, on_wire, n);
		paths_describe(&n->paths, text + 1);
		paths_take_peer(&node[n == node].paths, is_connected ? text : nullptr, n == node);
	}
}

static void looks(unsigned int n)
{
	while (n-- > 0)
		look();
}

static enum path_verdict verdict(int i)
{
	char why[256];

	return paths_verdict(&node[i].paths, "peer", why, sizeof(why));
}

#define SETTLES(primary, backup)                                 \
	do {                                                     \
		looks(PATH_ANSWER_LOOKS + 2 * PATH_DOUBT_LOOKS); \
		assert_int_equal(verdict(0), primary);           \
		assert_int_equal(verdict(1), backup);            \
		assert_true(paths_are_tried(&node[1].paths));    \
	} while (0)

static void guest_talks_to(uint8_t ip, uint16_t tag)
{
	const struct own_frame f = arp(GUEST, ip, tag, nullptr);

	paths_sent(&node[0].paths, nic, f.bytes, f.len);
	deliver(&node[0], arp(ip, GUEST, tag, nic));
}

static void unplug(int i)
{
	node[i].segment = i + 1;
	memset(node[i].reaches, 0, sizeof(node[i].reaches));
}

static int begin(void **)
{
	memset(node, 0, sizeof(node));
	for (uint8_t i = 0; i < 2; i++) {
		node[i].net.cards = 1;
		node[i].net.card[0] = (struct gate_card){ .prober = { 2, i },
							  .bridge = "br0",
							  .has_uplink = true };
		memcpy(node[i].net.card[0].nic, nic, MAC_BYTES);
		node[i].reaches[ROUTER] = node[i].reaches[CLIENT] = true;
	}
	is_connected = false;
	look();
	is_connected = true;
	return 0;
}

static void a_whole_network_costs_no_arp(void **)
{
	guest_talks_to(ROUTER, 0);
	look();
	assert_true(paths_are_tried(&node[1].paths));
	SETTLES(PATH_GOOD, PATH_GOOD);
	assert_true(node[0].arps + node[1].arps <= 2); /* before the first answer */
	node[0].arps = node[1].arps = 0;
	looks(100);
	assert_int_equal(node[0].arps + node[1].arps, 0);
}

static void a_bad_backup_is_untried_until_it_has_failed(void **)
{
	guest_talks_to(ROUTER, 0);
	unplug(1);
	for (int i = 0; i < 20; i++) {
		look();
		assert_true(!paths_are_tried(&node[1].paths) || verdict(1) != PATH_GOOD);
	}
	SETTLES(PATH_GOOD, PATH_NO_CLIENTS);
	node[1].segment = 0;
	SETTLES(PATH_GOOD, PATH_GOOD);
}

static void the_node_without_an_uplink_is_at_fault(void **)
{
	unplug(0);
	node[0].net.card[0].has_uplink = false;
	SETTLES(PATH_NO_UPLINK, PATH_GOOD);
	node[1].net.card[0].has_uplink = false;
	SETTLES(PATH_GOOD, PATH_GOOD);
	node[0].net.card[0].has_uplink = true;
	SETTLES(PATH_GOOD, PATH_NO_UPLINK);
}

static void a_container_on_one_routed_bridge_is_no_fault(void **)
{
	guest_talks_to(ROUTER, 0);
	node[1].segment = 1;
	node[1].net.card[0].has_uplink = false;
	SETTLES(PATH_GOOD, PATH_GOOD);
}

static void clients_say_which_port_is_wrong(void **)
{
	guest_talks_to(ROUTER, 0);
	guest_talks_to(CLIENT, 0);
	guest_talks_to(7, 0);
	SETTLES(PATH_GOOD, PATH_GOOD);
	unplug(0);
	node[0].reaches[7] = true; /* its own host */
	for (int i = 0; i < 20; i++) {
		look();
		assert_int_equal(verdict(1), PATH_GOOD);
	}
	SETTLES(PATH_NO_CLIENTS, PATH_GOOD);
}

static void isolated_switch_ports_are_a_design(void **)
{
	guest_talks_to(ROUTER, 0);
	node[1].segment = 1;
	SETTLES(PATH_GOOD, PATH_GOOD);
}

static void a_network_without_other_stations_has_nobody_to_lose(void **)
{
	unplug(1);
	deliver(&node[0], arp(GUEST, ROUTER, 0, nullptr));
	SETTLES(PATH_GOOD, PATH_GOOD);
	deliver(&node[0], arp(CLIENT, ROUTER, 0, nullptr));
	deliver(&node[1], arp(CLIENT, ROUTER, 0, nullptr));
	SETTLES(PATH_APART, PATH_APART);
}

static void a_silent_guest_leaves_a_port_that_was_never_alive(void **)
{
	unplug(0);
	memcpy(node[0].net.card[0].host, (const uint8_t[MAC_BYTES]){ 0x06, 7 }, MAC_BYTES);
	look();
	deliver(&node[0], arp(7, ROUTER, 0, nullptr));
	deliver(&node[1], arp(CLIENT, GUEST, 0, nullptr));
	SETTLES(PATH_APART, PATH_APART);
	SETTLES(PATH_DEAF, PATH_GOOD);
}

static void without_clients_nobody_is_accused(void **)
{
	SETTLES(PATH_GOOD, PATH_GOOD);
	unplug(1);
	SETTLES(PATH_APART, PATH_APART);
	is_connected = false;
	look();
	look();
	assert_int_equal(verdict(1), PATH_GOOD);
}

static void the_primarys_own_fault_mends_no_backup_and_spoils_none(void **)
{
	guest_talks_to(ROUTER, 0);
	SETTLES(PATH_GOOD, PATH_GOOD);
	unplug(0);
	node[1].reaches[ROUTER] = false;
	strcpy(node[0].net.why, "no carrier");
	SETTLES(PATH_GOOD, PATH_GOOD);
	node[0].net.why[0] = '\0';
	node[0].reaches[ROUTER] = true;
	looks(30);
	SETTLES(PATH_GOOD, PATH_NO_CLIENTS);
	unplug(0);
	strcpy(node[0].net.why, "no carrier");
	SETTLES(PATH_GOOD, PATH_NO_CLIENTS);
}

static void a_verdict_outlasts_the_peer_only_briefly(void **)
{
	unplug(1);
	node[1].net.card[0].has_uplink = false;
	SETTLES(PATH_GOOD, PATH_NO_UPLINK);
	is_connected = false;
	looks(PATH_PARTED_LOOKS - 1);
	assert_int_equal(verdict(1), PATH_NO_UPLINK);
	SETTLES(PATH_GOOD, PATH_GOOD);
}

static void the_guests_own_vlans_are_tried(void **)
{
	guest_talks_to(ROUTER, 5);
	SETTLES(PATH_GOOD, PATH_GOOD);
	node[1].lacks_tag = 5;
	SETTLES(PATH_GOOD, PATH_NO_CLIENTS);
	node[0].lacks_tag = 5;
	SETTLES(PATH_GOOD, PATH_GOOD);
}

static void a_scan_does_not_displace_the_router(void **)
{
	guest_talks_to(ROUTER, 0);
	for (uint8_t ip = 20; ip < 90; ip++) {
		const struct own_frame f = arp(GUEST, ip, 0, nullptr);

		paths_sent(&node[0].paths, nic, f.bytes, f.len);
	}
	unplug(1);
	SETTLES(PATH_GOOD, PATH_NO_CLIENTS);
}

static void a_gateway_or_a_peer_without_lines_is_not_compared(void **)
{
	guest_talks_to(ROUTER, 0);
	unplug(1);
	node[0].net.card[0].has_gateway = true;
	SETTLES(PATH_GOOD, PATH_GOOD);
	assert_int_equal(node[1].arps, 0);
}

static void any_text_and_any_frame_may_come(void **)
{
	static const char line[] = "\npath 525400010203 0005 020100000000 03 0a000001+ 0a000064\n";
	const struct own_frame frames[] = { arp(1, 2, 5, nic), own_frame_ping(nic, nic, 5, true) };
	struct own_frame answer;
	struct path_view v;

	assert_non_null(paths_read_line(line, &v));
	assert_true(v.tag == 5 && v.has_uplink && !v.is_faulty && v.clients == 2);
	assert_true(v.client[0].answers && !v.client[1].answers);
	for (size_t n = 0; n < sizeof(line); n++) {
		char *cut = test_calloc(1, n + 1);

		paths_take_peer(&node[1].paths, memcpy(cut, line, n), true);
		test_free(cut);
	}
	for (size_t n = 0; n < 2 * frames[0].len; n++) {
		uint8_t *cut = memcpy(test_malloc(n / 2), frames[n % 2].bytes, n / 2);

		paths_sent(&node[0].paths, nic, cut, n / 2);
		if (paths_received(&node[0].paths, nic, cut, n / 2, &answer))
			assert_int_equal(answer.len, 0);
		test_free(cut);
	}
	for (uint16_t tag = 1; tag < 100; tag++)
		guest_talks_to(ROUTER, tag);
	SETTLES(PATH_GOOD, PATH_GOOD);
}

int main()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(a_whole_network_costs_no_arp, begin),
		cmocka_unit_test_setup(a_bad_backup_is_untried_until_it_has_failed, begin),
		cmocka_unit_test_setup(the_node_without_an_uplink_is_at_fault, begin),
		cmocka_unit_test_setup(a_container_on_one_routed_bridge_is_no_fault, begin),
		cmocka_unit_test_setup(clients_say_which_port_is_wrong, begin),
		cmocka_unit_test_setup(isolated_switch_ports_are_a_design, begin),
		cmocka_unit_test_setup(a_network_without_other_stations_has_nobody_to_lose, begin),
		cmocka_unit_test_setup(a_silent_guest_leaves_a_port_that_was_never_alive, begin),
		cmocka_unit_test_setup(without_clients_nobody_is_accused, begin),
		cmocka_unit_test_setup(the_primarys_own_fault_mends_no_backup_and_spoils_none,
				       begin),
		cmocka_unit_test_setup(a_verdict_outlasts_the_peer_only_briefly, begin),
		cmocka_unit_test_setup(the_guests_own_vlans_are_tried, begin),
		cmocka_unit_test_setup(a_scan_does_not_displace_the_router, begin),
		cmocka_unit_test_setup(a_gateway_or_a_peer_without_lines_is_not_compared, begin),
		cmocka_unit_test_setup(any_text_and_any_frame_may_come, begin),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
