/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * test_net_filter.c - the verdict on real rule sets, beside what the kernel does to a real packet.
 *
 *	tap0 --[br0]-- v0 ~~ o0
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "../netns.h"
#include "net_check.h"
#include "util.h"

#define SYSCTL "/proc/sys/net/bridge/bridge-nf-call-iptables"
#define POLICY "iptables -P FORWARD DROP; "
#define ADD(rule) "iptables -A " rule "; "
#define CHAIN(name) "iptables -N " name "; "
#define NFT(family, rules)                                                                \
	"nft 'table " family " t { chain c { type filter hook forward priority 0; " rules \
	"; }; }'; "

/* The kinds of rule that Docker has for its own bridge. */
#define DOCKER                                                                               \
	POLICY CHAIN("USER") CHAIN("DOCKER") ADD("FORWARD -j USER") ADD("USER -j RETURN")    \
		ADD("FORWARD -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT")          \
			ADD("FORWARD -o docker0 -j DOCKER") ADD("FORWARD -i br-+ -j ACCEPT") \
				ADD("FORWARD -i docker0 ! -o docker0 -j ACCEPT")             \
					ADD("DOCKER -d 172.17.0.2 -p tcp --dport 80 -j ACCEPT")

enum outcome {
	PASSES,
	DROPS,
	ADMITS_OTHERS, /* our packet is dropped, but others are not */
};

static const struct rules {
	enum outcome outcome;
	const char *commands;
} cases[] = {
	{ PASSES, "true" },
	{ DROPS, POLICY },
	{ DROPS, DOCKER },
	{ PASSES, DOCKER "iptables -I FORWARD -i br0 -o br0 -j ACCEPT" },
	{ PASSES, DOCKER "iptables -I USER -j ACCEPT" },
	{ PASSES, DOCKER "iptables -I USER -i br+ -j ACCEPT" },
	{ PASSES, DOCKER "iptables -I USER ! -i docker0 -j ACCEPT" },
	{ PASSES, DOCKER "iptables -I USER -m conntrack --ctstate NEW -j ACCEPT" },
	{ PASSES, DOCKER "iptables -I USER -m conntrack ! --ctstate ESTABLISHED -j ACCEPT" },
	{ PASSES, DOCKER "iptables -I USER -p udp -j ACCEPT" },
	{ PASSES, DOCKER "echo 0 >" SYSCTL },
	{ DROPS, DOCKER "echo 0 >" SYSCTL "; ip link set br0 type bridge nf_call_iptables 1" },
	{ DROPS, DOCKER ADD("USER -j ACCEPT") }, /* after the RETURN */
	{ DROPS, POLICY ADD("FORWARD -p icmp -j ACCEPT") },
	{ ADMITS_OTHERS, POLICY ADD("FORWARD -d 192.0.2.9 -j ACCEPT") },
	{ ADMITS_OTHERS, POLICY ADD("FORWARD -p tcp --dport 443 -j ACCEPT") },
	{ ADMITS_OTHERS, ADD("FORWARD -s 192.0.2.1 -j DROP") },
	{ ADMITS_OTHERS, ADD("FORWARD -p udp -j DROP") },
	{ DROPS, ADD("FORWARD -m comment --comment all -j REJECT") },
	{ DROPS, CHAIN("X") ADD("X -j DROP") ADD("FORWARD -j X") ADD("FORWARD -j ACCEPT") },
	{ PASSES, CHAIN("X") ADD("FORWARD -g X") ADD("FORWARD -j DROP") },
	{ PASSES, CHAIN("X") ADD("X -s 192.0.2.1 -j RETURN") ADD("X -j DROP") ADD("FORWARD -j X") },
	{ PASSES, "iptables -P INPUT DROP; ip6tables -P FORWARD DROP" },
	{ DROPS, NFT("inet", "policy drop; ct state established,related accept") },
	{ PASSES, NFT("inet", "policy drop; iif br0 accept") },
	{ PASSES, NFT("inet", "policy drop; iifname vmap { br0 : accept }") },
	{ PASSES, NFT("inet", "policy drop") "nft 'add table inet t { flags dormant; }'" },
	{ DROPS, NFT("bridge", "policy drop; meta l4proto icmp accept") "echo 0 >" SYSCTL },
	{ PASSES, NFT("bridge", "policy drop; iifname tap0 accept") },
};

static struct net_check check;
static struct tap tap;

static void sh(const char *line)
{
	char *all;

	assert_true(asprintf(&all, "set -e; %s", line) > 0);
	if (system(all) != 0)
		fail_msg("failed: %s", line);
	free(all);
}

/* UDP from 192.0.2.1 to 192.0.2.2. */
static bool packet_passes(void)
{
	static const uint8_t udp[60] =
		"\x02\0\0\0\0\x02\x02\0\0\0\0\x01\x08\0"
		"\x45\0\0\x1c\0\0\0\0\x40\x11\xf6\xcd\xc0\0\x02\x01\xc0\0\x02\x02"
		"\x04\0\x04\0\0\x08\0\0";
	const struct sockaddr_ll at = { .sll_family = AF_PACKET,
					.sll_protocol = htons(0x0800),
					.sll_ifindex = (int)if_nametoindex("o0") };
	struct pollfd outside = { socket(AF_PACKET, SOCK_RAW, 0), POLLIN, 0 };
	uint8_t got[sizeof(udp)];
	bool passes = false;

	assert_int_equal(bind(outside.fd, (const struct sockaddr *)&at, sizeof(at)), 0);
	assert_int_equal(write(tap.fd, udp, sizeof(udp)), sizeof(udp));
	while (!passes && poll(&outside, 1, 100) > 0)
		passes = read(outside.fd, got, sizeof(got)) > 30 && got[29] == 1 && got[23] == 17;
	close(outside.fd);
	return passes;
}

static void begin(void)
{
	const struct vm_nic nic = { .tap = "tap0", .bridge = "br0" };
	const uint64_t end = test_ms() + DEADLINE_MS;
	char err[300];

	assert_int_equal(enter_new_netns(), 0);
	sh("echo 1 >" SYSCTL "; ip link add br0 up type bridge; "
	   "ip link add v0 up master br0 type veth peer name o0; ip link set o0 up");
	check = (struct net_check){ .cards = 0 };
	assert_int_equal(tap_open(&tap, &nic, NULL, err, sizeof(err)), 0);
	net_check_add(&check, &nic, &tap);
	while (*net_check_run(&check) != '\0' || !packet_passes()) {
		assert_true(test_ms() < end);
		usleep(10000);
	}
}

static void end(void)
{
	net_check_fini(&check);
	tap_close(&tap);
}

static void the_verdict_agrees_with_the_kernel(void **state)
{
	(void)state;
	for (const struct rules *c = cases; c < cases + ARRAY_LEN(cases); c++) {
		const char *why;

		begin();
		sh(c->commands);
		why = net_check_run(&check);
		if (packet_passes() != (c->outcome == PASSES))
			fail_msg("the kernel disagrees: %s", c->commands);
		if (c->outcome == DROPS ? strstr(why, "packet filter drops") == NULL : *why != '\0')
			fail_msg("'%s' after %s", why, c->commands);
		end();
	}
}

static void the_advised_command_mends_it(void **state)
{
	(void)state;
	begin();
	sh(DOCKER);
	sh(strchr(net_check_run(&check), ':') + 1);
	assert_string_equal(net_check_run(&check), "");
	assert_true(packet_passes());
	end();
}

/* Each chain calls the next twice, which makes 2^14 ways. */
static void a_maze_is_given_up_at_once(void **state)
{
	uint64_t began;

	(void)state;
	begin();
	sh(POLICY
	   "iptables -N c14; for i in $(seq 13 -1 0); do iptables -N c$i; for s in 1 2; do "
	   "iptables -A c$i -s 10.0.0.$s -j c$((i + 1)); done; done; iptables -A FORWARD -j c0");
	began = test_ms();
	assert_string_equal(net_check_run(&check), "");
	assert_true(test_ms() - began < DEADLINE_MS);
	end();
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_verdict_agrees_with_the_kernel),
		cmocka_unit_test(the_advised_command_mends_it),
		cmocka_unit_test(a_maze_is_given_up_at_once),
	};

	if (enter_new_netns() < 0 || access("/dev/net/tun", W_OK) < 0 || access(SYSCTL, W_OK) < 0 ||
	    system("iptables -V | grep -q nf_tables && iptables -P FORWARD DROP && nft -v") != 0) {
		printf("SKIP: no br_netfilter, nft and iptables in a network namespace\n");
		return 77;
	}
	return cmocka_run_group_tests(tests, NULL, NULL);
}
