/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * test_gate_cards.c - the relay gate of a guest with two cards, on the bridges that people
 * have: plain ones, VLAN-aware ones, and those of Open vSwitch.
 *
 *	card 0 --> gate --> tap0 --[br0]-- v0 ~~ o0 <-- outside 0 (AF_PACKET)
 *	card 1 --> gate --> tap1 --[br1]-- v1 ~~ o1 <-- outside 1
 *
 * Every test has a network namespace of its own.  Needs root, /dev/net/tun and iproute2; exits
 * 77 where one is missing.  That nothing came out is shown by a marker frame that is sent
 * through the same bridge afterwards.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <sys/stat.h>

#include "gate.h"
#include "../netns.h"
#include "permit_make.h"
#include "util.h"

#define CARDS 2
#define MARKER 0xffff0000u
#define WARM_UP (MARKER - 1)
#ifdef HAVE_LIBNL_ROUTE
#define ASKS_BRIDGES true
#else
#define ASKS_BRIDGES false
#endif

static const struct gate_ops *const ops = &gate_relay_ops;
static const struct vm_nic two[CARDS] = {
	{ .tap = "tap0", .bridge = "br0", .mac = "52:54:00:00:00:0a" },
	{ .tap = "tap1", .bridge = "br1", .mac = "52:54:00:00:00:0b" },
};
static char dir[] = "/tmp/remus-test-XXXXXX";

struct world {
	qb_loop_t *loop;
	struct gate *g;
	int guest[CARDS], outside[CARDS], marker[CARDS];
	uint32_t markers;
};

static const char *const net_up =
	"for i in 0 1; do ip link add br$i type bridge && "
	"ip link add v$i type veth peer name o$i && ip link set v$i master br$i && "
	"ip link set br$i up && ip link set v$i up && ip link set o$i up || exit 1; done";

/* ---- the outside ---- */

static void send_on(int s, uint32_t nr)
{
	uint8_t f[TEST_FRAME_BYTES];

	make_frame(f, nr);
	assert_int_equal(send(s, f, sizeof(f), 0), sizeof(f));
}

/* The next frame outside, but those that made sure of the cable. */
static uint32_t next_on(int s)
{
	uint32_t nr;

	do {
		if (!frame_next(s, &nr, DEADLINE_MS))
			fail_msg("nothing came");
	} while (nr == WARM_UP);
	return nr;
}

/* A cable that was just plugged in drops what is sent until the kernel has noticed. */
static void wait_for_cable(int from, int to)
{
	uint64_t end = test_ms() + DEADLINE_MS;
	uint32_t nr;

	do
		send_on(from, WARM_UP);
	while (!frame_next(to, &nr, 100) && test_ms() < end);
	assert_true(test_ms() < end);
}

static void expect_silence(struct world *w, int card)
{
	uint32_t nr = MARKER + w->markers++;

	send_on(w->marker[card], nr);
	assert_int_equal(next_on(w->outside[card]), nr);
}

/* ---- setting up ---- */

static int setup(void **state)
{
	struct world *w = calloc(1, sizeof(*w));

	if (w == NULL || enter_new_netns() < 0 || system(net_up) != 0)
		return -1;
	*state = w;
	w->loop = qb_loop_create();
	for (int i = 0; i < CARDS; i++) {
		char outside[] = "o0", bridge[] = "br0";

		outside[1] = bridge[2] = (char)('0' + i);
		w->outside[i] = frame_socket(outside);
		w->marker[i] = frame_socket(bridge);
		if (w->outside[i] < 0 || w->marker[i] < 0)
			return -1;
		wait_for_cable(w->marker[i], w->outside[i]);
	}
	return 0;
}

static int teardown(void **state)
{
	struct world *w = *state;

	ops->destroy(w->g);
	qb_loop_destroy(w->loop);
	for (int i = 0; i < CARDS; i++) {
		close(w->outside[i]);
		close(w->marker[i]);
	}
	free(w);
	return 0;
}

static int create(struct world *w, const struct vm_nic *nic, unsigned int nics, char *err,
		  size_t err_bytes)
{
	const struct gate_config c = {
		.vm = "v", .nic = nic, .nics = nics, .queue_bytes = 1 << 20,
	};

	return ops->create(&w->g, &c, w->loop, err, err_bytes);
}

static void begin(struct world *w, const struct vm_nic *nic)
{
	char err[300] = "";

	if (create(w, nic, CARDS, err, sizeof(err)) < 0)
		fail_msg("%s", err);
	for (unsigned int i = 0; i < CARDS; i++) {
		w->guest[i] = ops->guest_fd(w->g, i);
		assert_true(w->guest[i] >= 0);
	}
	ops->hold(w->g, 1);
}

static int release(struct world *w, uint64_t epoch)
{
	struct permit p = permit_from_ack(epoch, UINT64_MAX);

	return ops->release(w->g, &p);
}

static void open_gate(struct world *w)
{
	struct permit p = permit_from_ticket(PERMIT_FOREVER);

	assert_int_equal(ops->open(w->g, &p), 0);
}

static void stop_loop(void *data)
{
	qb_loop_stop(data);
}

static void turn(struct world *w)
{
	qb_loop_timer_handle h;

	qb_loop_timer_add(w->loop, QB_LOOP_LOW, 1000000, w->loop, stop_loop, &h);
	qb_loop_run(w->loop);
}

/* ---- two cards ---- */

static void one_barrier_is_for_both(void **state)
{
	struct world *w = *state;

	begin(w, two);
	send_on(w->guest[0], 1);
	send_on(w->guest[1], 2);
	assert_int_equal(ops->barrier(w->g, 1), 0); /* reads both sockets */
	send_on(w->guest[1], 3);
	send_on(w->guest[0], 4);
	turn(w);
	expect_silence(w, 0);
	expect_silence(w, 1);
	assert_int_equal(release(w, 1), 2);
	assert_int_equal(next_on(w->outside[0]), 1);
	assert_int_equal(next_on(w->outside[1]), 2);
	expect_silence(w, 0);
	expect_silence(w, 1);
	assert_int_equal(ops->barrier(w->g, 2), 0);
	assert_int_equal(release(w, 2), 2);
	assert_int_equal(next_on(w->outside[0]), 4);
	assert_int_equal(next_on(w->outside[1]), 3);
}

static int try_nics(struct world *w, const struct vm_nic *nic, unsigned int nics, char *err,
		    size_t err_bytes)
{
	int rc;

	while ((rc = ops->set_nics(w->g, nic, nics, err, err_bytes)) == -EINPROGRESS)
		usleep(1000);
	return rc;
}

static void set_nics(struct world *w, const struct vm_nic *nic, unsigned int nics)
{
	char err[300] = "";

	if (try_nics(w, nic, nics, err, sizeof(err)) < 0)
		fail_msg("%s", err);
}

/* The second card becomes the first, and a new one gets its number. */
static void cards_come_and_go_while_frames_are_held(void **state)
{
	const struct vm_nic next[] = {
		two[1], { .tap = "tap2", .bridge = "br0", .mac = "52:54:00:00:00:0c" }
	};
	struct world *w = *state;

	begin(w, two);
	send_on(w->guest[0], 1);
	send_on(w->guest[1], 2);
	assert_int_equal(ops->barrier(w->g, 1), 0);
	set_nics(w, next, 2);
	assert_int_equal(if_nametoindex("tap0"), 0);
	send_on(ops->guest_fd(w->g, 1), 3);
	send_on(w->guest[1], 4);
	turn(w);
	expect_silence(w, 0);
	assert_int_equal(release(w, 1), 1);
	assert_int_equal(next_on(w->outside[1]), 2);
	expect_silence(w, 0);
	assert_int_equal(ops->barrier(w->g, 2), 0);
	assert_int_equal(release(w, 2), 2);
	assert_int_equal(next_on(w->outside[0]), 3);
	assert_int_equal(next_on(w->outside[1]), 4);
}

static void a_card_that_cannot_come_changes_nothing(void **state)
{
	const struct vm_nic next[] = {
		two[1], { .tap = "tap2", .bridge = "br0" }, { .tap = "tap3", .bridge = "none" }
	};
	struct world *w = *state;
	char err[300];

	begin(w, two);
	assert_true(try_nics(w, next, 3, err, sizeof(err)) < 0);
	assert_int_equal(if_nametoindex("tap2"), 0);
	send_on(w->guest[0], 1);
	assert_int_equal(ops->barrier(w->g, 1), 0);
	assert_int_equal(release(w, 1), 1);
	assert_int_equal(next_on(w->outside[0]), 1);
}

/* The gate's end of a pair, in this very process. */
static int other_end(int guest)
{
	char byte;

	for (int fd = 3; fd < 256; fd++)
		if (fd != guest && send(fd, "", 1, MSG_DONTWAIT | MSG_NOSIGNAL) == 1 &&
		    recv(guest, &byte, 1, MSG_DONTWAIT) == 1)
			return fd;
	fail();
	return -1;
}

static void a_barrier_that_fails_for_one_fails_for_both(void **state)
{
	int null = open("/dev/null", O_RDWR | O_CLOEXEC);
	struct world *w = *state;

	begin(w, two);
	send_on(w->guest[0], 1);
	assert_true(dup2(null, other_end(w->guest[1])) >= 0);
	close(null);
	assert_true(ops->barrier(w->g, 1) < 0);
	assert_int_equal(release(w, 1), 0);
	expect_silence(w, 0);
}

static void each_guest_card_hears_its_own_bridge(void **state)
{
	uint64_t end = test_ms() + DEADLINE_MS;
	struct world *w = *state;
	uint8_t f[2000];
	uint32_t nr = 0;

	begin(w, two);
	send_on(w->outside[1], 7);
	send_on(w->outside[0], 8);
	while (nr != 7 && test_ms() < end) {
		turn(w);
		while (recv(w->guest[1], f, sizeof(f), MSG_DONTWAIT) > 0)
			if (f[12] == TEST_ETHERTYPE >> 8 && frame_nr(f) != WARM_UP)
				nr = frame_nr(f);
	}
	assert_int_equal(nr, 7);
}

static void what_is_put_leaves_by_the_card_that_sent_it(void **state)
{
	static const uint8_t mac[6] = { 0x52, 0x54, 0, 0, 0, 0x0b };
	struct world *w = *state;
	uint8_t f[TEST_FRAME_BYTES];

	begin(w, two);
	make_frame(f, 9);
	memcpy(f + 6, mac, sizeof(mac));
	ops->put(w->g, f, sizeof(f));
	f[11] = 0x0c; /* of no card: it may be another network's */
	ops->put(w->g, f, sizeof(f));
	open_gate(w);
	assert_int_equal(next_on(w->outside[1]), 9);
	expect_silence(w, 0);
	expect_silence(w, 1);
}

/* `nic = none`: all calls are as usual. */
static void a_guest_without_cards_has_a_gate_too(void **state)
{
	struct world *w = *state;
	struct gate_stats n;
	char err[300] = "";

	assert_int_equal(create(w, NULL, 0, err, sizeof(err)), 0);
	assert_int_equal(ops->guest_fd(w->g, 0), -EINVAL);
	ops->hold(w->g, 1);
	assert_int_equal(ops->barrier(w->g, 1), 0);
	assert_int_equal(release(w, 1), 0);
	open_gate(w);
	ops->stats(w->g, &n);
	assert_int_equal(n.released + n.dropped + n.held, 0);
	ops->shut(w->g);
	assert_int_equal(ops->state(w->g), GATE_CLOSED);
}

/* The second one cannot be had: the first is given back. */
static void all_interfaces_or_none(void **state)
{
	struct world *w = *state;
	struct vm_nic nic[CARDS] = { two[0], two[1] };
	char err[300] = "";

	strcpy(nic[1].bridge, "br9");
	assert_int_equal(create(w, nic, CARDS, err, sizeof(err)), -ENODEV);
	assert_non_null(strstr(err, "'tap1': there is no bridge 'br9'"));
	assert_int_equal(if_nametoindex("tap0"), 0);
}

/* ---- VLANs of a Linux bridge ---- */

static void a_card_is_in_its_vlan_alone(void **state)
{
	struct world *w = *state;
	struct vm_nic nic[CARDS] = { two[0], two[1] };

	if (!ASKS_BRIDGES || system("ip link set br0 type bridge vlan_filtering 1") != 0) {
		print_message("SKIP: no libnl-route-3, or a kernel without "
			      "CONFIG_BRIDGE_VLAN_FILTERING\n");
		skip();
	}
	strcpy(nic[1].bridge, "br0");
	nic[0].vlan = 10;
	begin(w, nic);
	assert_int_equal(system("test \"$(bridge vlan show dev tap0 | awk 'NR > 1' | "
				"xargs)\" = 'tap0 10 PVID Egress Untagged'"), 0);
	open_gate(w);
	send_on(w->guest[0], 1);
	send_on(w->guest[1], 2); /* in the bridge's default VLAN, as o0 */
	turn(w);
	assert_int_equal(next_on(w->outside[0]), 2);
	assert_int_equal(system("bridge vlan add dev v0 vid 10 pvid untagged"), 0);
	send_on(w->guest[0], 3);
	turn(w);
	assert_int_equal(next_on(w->outside[0]), 3);
}

static void a_bridge_without_vlans_refuses_one(void **state)
{
	struct world *w = *state;
	struct vm_nic nic = two[0];
	char err[300] = "";

	nic.vlan = 10;
	assert_true(create(w, &nic, 1, err, sizeof(err)) < 0);
	assert_non_null(strstr(err, ASKS_BRIDGES ? "ip link set br0 type bridge vlan_filtering 1" :
						   "built with libnl-route-3"));
	assert_int_equal(if_nametoindex("tap0"), 0);
}

/* ---- Open vSwitch ---- */

/* One that knows the bridge ovs0, and notes what it is told. */
static const char stand_in[] =
	"#!/bin/sh\n"
	"echo \"$*\" >>$0.said\n"
	"case \"$*\" in\n"
	"*\" br-exists ovs0\") exit 0 ;;\n"
	"*\" br-exists dead\") exit 1 ;;\n"
	"*br-exists*) exit 2 ;;\n"
	"*tag=99) echo 'ovs-vsctl: no such tag' >&2; exit 1 ;;\n"
	"esac\n";

static void with_stand_in(void)
{
	char path[64], all[4096];
	int fd;

	snprintf(path, sizeof(path), "%s/ovs-vsctl", dir);
	fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0755);
	assert_int_equal(write(fd, stand_in, sizeof(stand_in) - 1), sizeof(stand_in) - 1);
	close(fd);
	snprintf(all, sizeof(all), "%s:%s", dir, getenv("PATH"));
	setenv("PATH", all, 1);
}

static void expect_said(const char *want)
{
	char path[64], got[2000] = "";
	size_t n;
	FILE *f;

	snprintf(path, sizeof(path), "%s/ovs-vsctl.said", dir);
	f = fopen(path, "re");
	assert_non_null(f);
	n = fread(got, 1, sizeof(got) - 1, f);
	got[n] = '\0';
	fclose(f);
	unlink(path);
	assert_string_equal(got, want);
}

static void open_vswitch_is_told_of_its_ports(void **state)
{
	struct vm_nic nic = { .tap = "tap0", .bridge = "ovs0", .vlan = 20 };
	struct world *w = *state;
	char err[300] = "", *path = strdup(getenv("PATH"));

	with_stand_in();
	if (create(w, &nic, 1, err, sizeof(err)) < 0)
		fail_msg("%s", err);
	expect_said("--timeout=10 br-exists ovs0\n"
		    "--timeout=10 --if-exists del-port tap0\n"
		    "--timeout=10 --may-exist add-port ovs0 tap0 tag=20\n");
	ops->destroy(w->g);
	w->g = NULL;
	expect_said("--timeout=10 --no-wait --if-exists del-port ovs0 tap0\n");
	nic.vlan = 99;
	assert_true(create(w, &nic, 1, err, sizeof(err)) < 0);
	assert_non_null(strstr(err, "ovs-vsctl: no such tag"));
	strcpy(nic.bridge, "dead");
	assert_true(create(w, &nic, 1, err, sizeof(err)) < 0);
	assert_non_null(strstr(err, "Open vSwitch does not respond"));
	strcpy(nic.bridge, "o0"); /* an interface, and no bridge */
	assert_true(create(w, &nic, 1, err, sizeof(err)) < 0);
	assert_non_null(strstr(err, "'o0' is not a bridge"));
	setenv("PATH", path, 1);
	free(path);
}

/* With its own datapath, so that no module of the kernel is needed. */
static const char start_ovs[] =
	"export OVS_RUNDIR=%1$s PATH=$PATH:/usr/lib/openvswitch-switch && cd %1$s && "
	"ovsdb-tool create conf.db "
	"${OVS_PKGDATADIR:-/usr/share/openvswitch}/vswitch.ovsschema && "
	"ovsdb-server conf.db --remote=punix:%1$s/db.sock --pidfile=%1$s/db.pid --detach "
	"--log-file=%1$s/db.log 2>/dev/null && "
	"ovs-vsctl --no-wait init && "
	"ovs-vswitchd unix:%1$s/db.sock --pidfile=%1$s/switch.pid --detach "
	"--log-file=%1$s/switch.log 2>/dev/null && "
	"ovs-vsctl --timeout=30 add-br ovs0 -- set bridge ovs0 datapath_type=netdev && "
	"ip link set v0 nomaster && ip link set ovs0 up && "
	"ovs-vsctl --timeout=30 add-port ovs0 v0 tag=20";

static void end_ovs(void)
{
	char line[200];

	snprintf(line, sizeof(line), "cd %s && kill $(cat switch.pid db.pid) && "
		 "while [ -e switch.pid ] || [ -e db.pid ]; do sleep 0.01; done; "
		 "rm -f conf.db .conf.db.~lock~ *.log", dir);
	assert_int_equal(system(line), 0);
	unsetenv("OVS_RUNDIR");
}

static void a_port_of_the_real_open_vswitch(void **state)
{
	struct vm_nic nic[CARDS] = {
		{ .tap = "tap0", .bridge = "ovs0", .vlan = 20 },
		{ .tap = "tap1", .bridge = "ovs0" },
	};
	struct world *w = *state;
	char line[2000];

	if (system("PATH=$PATH:/usr/lib/openvswitch-switch; command -v ovs-vswitchd "
		   "ovsdb-server >/dev/null") != 0) {
		print_message("SKIP: no Open vSwitch here (openvswitch-switch)\n");
		skip();
	}
	snprintf(line, sizeof(line), start_ovs, dir);
	assert_int_equal(system(line), 0);
	setenv("OVS_RUNDIR", dir, 1);
	/* left by a remusd that was killed, elsewhere */
	assert_int_equal(system("ovs-vsctl --no-wait add-br ovs1 -- add-port ovs1 tap0"), 0);
	begin(w, nic);
	assert_int_equal(system("test $(ovs-vsctl port-to-br tap0) = ovs0"), 0);
	open_gate(w);
	send_on(w->guest[1], 1); /* another VLAN than outside */
	send_on(w->guest[0], 2);
	turn(w);
	assert_int_equal(next_on(w->outside[0]), 2);
	ops->destroy(w->g);
	w->g = NULL;
	assert_int_equal(system("test \"$(ovs-vsctl list-ports ovs0)\" = v0"), 0);
	end_ovs();
}

static const char *why_not(void)
{
	int fd = enter_new_netns() < 0 ? -1 : open("/dev/net/tun", O_RDWR | O_CLOEXEC);

	if (fd < 0)
		return "no network namespace of our own, or no /dev/net/tun";
	close(fd);
	return system(net_up) != 0 ? "no bridge or veth in this kernel" : NULL;
}

#define CASE(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		CASE(one_barrier_is_for_both),
		CASE(a_barrier_that_fails_for_one_fails_for_both),
		CASE(cards_come_and_go_while_frames_are_held),
		CASE(a_card_that_cannot_come_changes_nothing),
		CASE(each_guest_card_hears_its_own_bridge),
		CASE(what_is_put_leaves_by_the_card_that_sent_it),
		CASE(a_guest_without_cards_has_a_gate_too),
		CASE(all_interfaces_or_none),
		CASE(a_card_is_in_its_vlan_alone),
		CASE(a_bridge_without_vlans_refuses_one),
		CASE(open_vswitch_is_told_of_its_ports),
		CASE(a_port_of_the_real_open_vswitch),
	};
	const char *why = why_not();
	char line[64];
	int rc;

	if (why != NULL) {
		printf("SKIP: %s\n", why);
		return 77;
	}
	if (mkdtemp(dir) == NULL)
		return 1;
	rc = cmocka_run_group_tests(tests, NULL, NULL);
	snprintf(line, sizeof(line), "rm -rf %s", dir);
	return system(line) != 0 || rc != 0;
}
