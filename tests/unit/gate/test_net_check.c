/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * test_net_check.c - what an administrator can do to a guest's network, on the real kernel and the
 * real Open vSwitch: it is repaired, or named.
 *
 *	tap0 --[br0]-- v0 ~~ o0
 *
 * Every test has a network namespace of its own.  Exits 77 without root or /dev/net/tun.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <stdio.h>

#include "net_check.h"
#include "../netns.h"
#include "util.h"
#include "xen_vif.h"

#define BRIDGE "ip link add br0 up type bridge && ip link set v0 master br0"

static char dir[] = "/tmp/remus-test-XXXXXX";
static struct net_check check;
static struct tap tap;

static void sh(const char *line)
{
	if (system(line) != 0)
		fail_msg("failed: %s", line);
}

/* The kernel passes a change of carrier on to a bridge up to a second later. */
static void expect(const char *text)
{
	uint64_t end = test_ms() + UINT64_C(3) * DEADLINE_MS;
	const char *why;

	for (;; usleep(10000)) {
		why = net_check_run(&check);
		if (text[0] == '\0' ? why[0] == '\0' : strstr(why, text) != NULL)
			return;
		if (test_ms() > end)
			fail_msg("'%s', not '%s'", why, text);
	}
}

/* A frame of the guest's comes out of the uplink. */
static void expect_heard(void)
{
	uint64_t end = test_ms() + DEADLINE_MS;
	int outside = frame_socket("o0");
	uint8_t f[TEST_FRAME_BYTES];
	uint32_t nr;

	make_frame(f, 1);
	do {
		assert_true(test_ms() < end);
		assert_int_equal(write(tap.fd, f, sizeof(f)), sizeof(f));
	} while (!frame_next(outside, &nr, 20));
	close(outside);
}

static void is_repaired(const char *damage, const char *fault)
{
	sh(damage);
	for (int i = 0; i < NET_OVS_CHECKS; i++) {
		net_check_run(&check);
		if (check.repaired[0] != '\0')
			break;
	}
	if (strstr(check.repaired, fault) == NULL)
		fail_msg("%s: repaired '%s', not '%s'", damage, check.repaired, fault);
	expect("");
	if (tap.fd >= 0)
		expect_heard();
}

static void is_named(const char *damage, const char *fault, const char *remedy)
{
	sh(damage);
	expect(fault);
	assert_false(check.unsure);
	sh(remedy);
	expect("");
	if (tap.fd >= 0)
		expect_heard();
}

static void begin(const char *bridge, unsigned int vlan)
{
	struct vm_nic nic = { .tap = "tap0", .vlan = vlan };
	char err[300];

	snprintf(nic.bridge, sizeof(nic.bridge), "%s", bridge);
	if (tap_open(&tap, &nic, NULL, err, sizeof(err)) < 0)
		fail_msg("%s", err);
	net_check_add(&check, &nic, &tap);
	expect("");
	assert_string_equal(check.repaired, "");
}

static int setup(void **state)
{
	(void)state;
	check = (struct net_check){ .cards = 0 };
	tap = (struct tap){ .fd = -1 };
	return enter_new_netns() < 0 ||
	       system("ip link add v0 up type veth peer name o0 && ip link set o0 up") != 0;
}

static int teardown(void **state)
{
	(void)state;
	net_check_fini(&check);
	tap_close(&tap);
	return 0;
}

/* ---- Linux bridges ---- */

static void a_tap_joins_again(void **state)
{
	(void)state;
	sh(BRIDGE);
	begin("br0", 0);
	is_repaired("ip link set tap0 nomaster", "tap0 is not a port of bridge br0");
	is_repaired("ip link set tap0 down", "tap0 is down");
	is_repaired("ip link del tap0", "tap0 was deleted");
	is_repaired("ip link add br1 type bridge && ip link set tap0 master br1", "not a port");
	is_repaired("ip link del br0 && ip link set v0 mtu 9000 && " BRIDGE, "not a port");
	sh("ip link show br0 | grep -q 'mtu 9000'");
}

/* An error that says nothing of the network must not move the guest. */
static void a_failed_query_is_no_verdict(void **state)
{
	int fd;

	(void)state;
	sh(BRIDGE);
	begin("br0", 0);
	fd = tap.fd;
	tap.fd = -1;
	expect("tap 'tap0': cannot be queried: Bad file descriptor");
	assert_true(check.unsure);
	tap.fd = fd;
	expect("");
	assert_false(check.unsure);
}

static void other_faults_are_named(void **state)
{
	(void)state;
	sh(BRIDGE);
	begin("br0", 0);
	is_named("ip link del br0", "there is no bridge br0", BRIDGE);
	is_named("ip link set br0 down", "bridge br0 is down", "ip link set br0 up");
	is_named("ip link set v0 down", "uplink v0 of bridge br0 is down", "ip link set v0 up");
	is_named("ip link set o0 down", "v0 of bridge br0 has no carrier", "ip link set o0 up");
	is_named("ip link set v0 nomaster", "lost its uplink v0", "ip link set v0 master br0");
	is_named("bridge link set dev tap0 state 0", "port tap0 of bridge br0 does not forward",
		 "bridge link set dev tap0 state 3");
	is_named("bridge link set dev v0 state 0", "uplink v0 of bridge br0 does not forward",
		 "bridge link set dev v0 state 3");
	is_named("for p in v0 tap0; do bridge link set dev $p isolated on; done", "isolated",
		 "bridge link set dev v0 isolated off");
	is_named("ip link set tap0 down && ip link set tap0 name x0", "was renamed",
		 "ip link set x0 name tap0");
	is_named("ip link del tap0 && ip tuntap add tap0 mode tap", "exists already",
		 "ip link del tap0");
}

static void a_routed_bridge_needs_no_uplink(void **state)
{
	(void)state;
	sh("ip link add br0 up type bridge && ip addr add 192.0.2.1/24 dev br0");
	begin("br0", 0);
	sh("ip link set v0 master br0"); /* a container comes and goes */
	expect("");
	sh("ip link del v0");
	assert_string_equal(net_check_run(&check), "");
}

static void a_network_that_ends_on_the_host_is_named(void **state)
{
	struct vm_nic nat = { .bridge = "virbr0" }, bare = { .bridge = "br0" };

	(void)state;
	sh("ip link add virbr0 up type bridge && ip addr add 192.0.2.1/24 dev virbr0");
	net_check_add(&check, &nat, NULL);
	expect("bridge virbr0 is local to this host");
	assert_true(check.local);
	net_check_add(&check, &bare, NULL);
	expect("there is no bridge br0");
	assert_false(check.local);
	sh("ip link add br0 up type bridge");
	expect("is local to this host");
	sh("ip link set v0 master br0");
	expect("");
	assert_false(check.local);
}

static void a_vif_is_checked_before_it_exists(void **state)
{
	struct vm_nic nic = { .bridge = "br0" };

	(void)state;
	net_check_add(&check, &nic, NULL);
	is_named("true", "there is no bridge br0", BRIDGE);
	sh("ip link add vif1.0 address fe:ff:ff:ff:ff:ff type veth peer name guest0 && "
	   "ip link set guest0 up");
	net_check_vif(&check, 0, "vif1.0");
	assert_string_equal(net_check_run(&check), "");
	assert_string_equal(check.repaired, ""); /* the hotplug script's job */
	sh("ip link set vif1.0 master br0 up");
	expect("");
	is_named("ip link set o0 down", "has no carrier", "ip link set o0 up");
	is_repaired("ip link del br0 && " BRIDGE, "vif1.0 is not a port");
	sh("ip link del vif1.0");
	assert_string_equal(net_check_run(&check), "");
}

static void somebody_elses_interface_is_followed(void **state)
{
	struct vm_nic nic = { .tap = "own0" };

	(void)state;
	sh(BRIDGE " && ip tuntap add own0 mode tap && ip link set own0 master br0 up");
	net_check_add(&check, &nic, NULL);
	expect("");
	is_repaired("ip link set own0 nomaster", "own0 is not a port of bridge br0");
	sh("ip link del own0");
	expect("interface own0 is gone");
	sh("ip tuntap add own0 mode tap && ip link set own0 master br0 up");
	expect("interface own0 was replaced");
}

static void vlans_of_the_kernel(void **state)
{
	(void)state;
	sh(BRIDGE);
#ifdef HAVE_LIBNL_ROUTE
	if (system("ip link set br0 type bridge vlan_filtering 1 2>/dev/null") != 0)
#endif
	{
		print_message("SKIP: no VLAN filtering in this kernel or build\n");
		skip();
	}
	sh("bridge vlan add dev v0 vid 20 pvid untagged");
	begin("br0", 20);
	is_repaired("bridge vlan del dev tap0 vid 20", "lost its VLAN");
	is_named("bridge vlan del dev v0 vid 20", "carries VLAN 20",
		 "bridge vlan add dev v0 vid 20 pvid untagged");
	is_named("ip link set br0 type bridge vlan_filtering 0", "does not filter VLANs",
		 "ip link set br0 type bridge vlan_filtering 1");
}

/* ---- the judge alone, for what not every kernel can do ---- */

static struct link *add(struct links *l, const char *name, enum link_kind kind, unsigned int vlan)
{
	struct link *k = links_add(l, name);

	k->kind = kind;
	k->up = k->carrier = k->forwards = k->filters = true;
	k->master = kind == LINK_BRIDGE ? 0 : l->link[0].index;
	k->pvid = (uint16_t)vlan;
	link_add_vlans(k, vlan, vlan);
	return k;
}

static void uplinks_count_by_kind_and_vlan(void **state)
{
	struct net_path p = {
		.port = "tap0", .bridge = "br0", .vlan = 20, .own = true, .joins = true
	};
	struct links *l = &check.links;
	char why[NET_LINE_BYTES];

#define JUDGED(verdict, text)                                                          \
	(why[0] = '\0', assert_int_equal(net_judge(&p, l, why, sizeof(why)), verdict), \
	 assert_non_null(strstr(why, text)))
	(void)state;
	add(l, "br0", LINK_BRIDGE, 1);
	add(l, "tap0", LINK_LOCAL, 1);
	JUDGED(NET_REJOIN, "lost its VLAN");
	l->link[1].pvid = 20;
	add(l, "eth0", LINK_UPLINK, 1);
	JUDGED(NET_BAD, "no uplink of bridge br0 carries VLAN 20");
	link_add_vlans(&l->link[0], 20, 20); /* the host routes for it */
	JUDGED(NET_GOOD, "");
	add(l, "eth1", LINK_UPLINK, 20)->carrier = false;
	add(l, "tap1", LINK_LOCAL, 20);
	add(l, "veth0", LINK_VETH, 20);
	JUDGED(NET_BAD, "uplink eth1 of bridge br0 has no carrier");
	link_add_vlans(&l->link[2], 2, 4094); /* one good uplink is enough */
	JUDGED(NET_GOOD, "");
	l->link[2].master = l->link[3].master = 0;
	JUDGED(NET_BAD, "has lost its uplink eth0");
	l->link[0].filters = false;
	JUDGED(NET_BAD, "does not filter VLANs");
}

static void a_vlan_on_a_bond_fails_with_its_last_cable(void **state)
{
	(void)state;
	if (system("ip link add bond0 up type bond mode active-backup miimon 100 2>/dev/null && "
		   "ip link add vlan5 link bond0 up type vlan id 5 2>/dev/null") != 0) {
		print_message("SKIP: no bonds or VLAN interfaces in this kernel\n");
		skip();
	}
	sh("ip link add v1 type veth peer name o1 && ip link set o1 up && ip link set v0 down && "
	   "ip link set v0 master bond0 && ip link set v1 master bond0 && "
	   "ip link add br0 up type bridge && ip link set vlan5 master br0");
	begin("br0", 0);
	sh("ip link set o0 down && ip link set o1 down");
	expect("uplink vlan5 of bridge br0 has no carrier");
	sh("ip link set o1 up");
	expect("");
}

/* ---- Open vSwitch, with its own datapath ---- */

#define VSCTL "ovs-vsctl --timeout=30 "
#define SWITCH "ovs-vswitchd --pidfile=switch.pid --detach --log-file=$PWD/log 2>/dev/null"
#define OVS_BRIDGE \
	VSCTL "add-br ovs0 -- set bridge ovs0 datapath_type=netdev -- add-port ovs0 v0 tag=20"
#define STOP(name)                                                \
	"if [ -e " name ".pid ]; then kill $(cat " name ".pid); " \
	"while [ -e " name ".pid ]; do sleep 0.01; done; fi"

static int end_ovs(void **state)
{
	int rc = teardown(state);

	return system(STOP("switch") "; " STOP("db")) != 0 || rc != 0;
}

static void open_vswitch(void **state)
{
	(void)state;
	if (system("command -v ovs-vswitchd >/dev/null") != 0) {
		print_message("SKIP: no Open vSwitch here (openvswitch-switch)\n");
		skip();
	}
	sh("ovsdb-tool create conf.db ${OVS_PKGDATADIR:-/usr/share/openvswitch}/vswitch.ovsschema "
	   "&& ovsdb-server conf.db --remote=punix:db.sock --pidfile=db.pid --detach 2>/dev/null "
	   "&& ovs-vsctl --no-wait init && " SWITCH " && " OVS_BRIDGE);
	begin("ovs0", 20);
	is_repaired(VSCTL "del-port tap0", "tap0 is not a port of bridge ovs0");
	is_repaired(VSCTL "set port tap0 tag=21", "lost its VLAN");
	is_repaired("ip link del tap0", "tap0 was deleted");
	is_named(VSCTL "del-br ovs0", "there is no bridge ovs0", OVS_BRIDGE);
	is_named(VSCTL "set port v0 tag=21", "carries VLAN 20", VSCTL "set port v0 tag=20");
	is_named("ip link set o0 down", "has no carrier", "ip link set o0 up");
	is_named(VSCTL "set bridge ovs0 stp_enable=true", "does not forward",
		 VSCTL "set bridge ovs0 stp_enable=false");
	is_named(STOP("switch"), "ovs-vswitchd does not run", SWITCH);
	sh("ip link add v1 up type veth peer name o1 && " VSCTL
	   "del-port v0 -- add-bond ovs0 bond0 v0 v1 tag=20");
	is_named("ip link set o0 down", "has no carrier", "ip link set o0 up");

	assert_int_equal(teardown(state), 0);
	check = (struct net_check){ .cards = 0 };
	sh(VSCTL "add-br fake20 ovs0 20");
	begin("fake20", 0);
	is_repaired(VSCTL "clear port tap0 tag", "lost its VLAN");
	sh(STOP("db"));
	expect("its database does not respond");
	assert_true(check.unsure);
}

/* ---- the bridge of a Xen domain ---- */

static void expect_vif(const char *cfg, const char *conf, const char *bridge, unsigned int vlan)
{
	struct vm_nic nic;
	char line[300];

	snprintf(line, sizeof(line), "echo '%s' >xl.cfg; echo '%s' >xl.conf", cfg, conf);
	sh(line);
	xen_vif_bridge("xl.cfg", "xl.conf", 0, &nic);
	assert_string_equal(nic.bridge, bridge);
	assert_int_equal(nic.vlan, vlan);
}

static void xl_cfg_names_the_bridge(void **state)
{
	(void)state;
#ifndef HAVE_XENLIGHT
	print_message("built without Xen\n");
	skip();
#endif
	expect_vif("vif = [ \"mac=00:16:3e:00:00:01, bridge=br0.5,type=vif\" ]", "", "br0.5", 0);
	expect_vif("vif = [ \"\" ]", "", "xenbr0", 0);
	expect_vif("vif = [ \"\" ]", "vif.default.bridge=\"br7\"", "br7", 0);
	expect_vif("vif = [ \"bridge=ovs0.20,script=vif-openvswitch\" ]", "", "ovs0", 20);
	expect_vif("vif = [ \"ip=192.0.2.9\" ]", "vif.default.script=\"vif-route\"", "", 0);
	expect_vif("vif = [ \"bridge=br0,backend=netdom\" ]", "", "", 0);
	expect_vif("memory = 128", "", "", 0);
	assert_false(xen_vif_has_several("xl.cfg"));
	expect_vif("type = \"hvm\"; vif = [ \"type=vif\" ]", "", "xenbr0", 0);
	assert_false(xen_vif_has_several("xl.cfg"));
	expect_vif("builder = \"hvm\"; vif = [ \"\" ]", "", "xenbr0", 0);
	assert_true(xen_vif_has_several("xl.cfg"));
	expect_vif("vif = [ \"bridge=a\", \"bridge=b\" ]", "", "a", 0);
	assert_true(xen_vif_has_several("xl.cfg"));
}

#define CASE(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		CASE(a_tap_joins_again),
		CASE(a_failed_query_is_no_verdict),
		CASE(other_faults_are_named),
		CASE(a_routed_bridge_needs_no_uplink),
		CASE(a_network_that_ends_on_the_host_is_named),
		CASE(a_vif_is_checked_before_it_exists),
		CASE(somebody_elses_interface_is_followed),
		CASE(vlans_of_the_kernel),
		CASE(a_vlan_on_a_bond_fails_with_its_last_cable),
		CASE(uplinks_count_by_kind_and_vlan),
		cmocka_unit_test_setup_teardown(open_vswitch, setup, end_ovs),
		cmocka_unit_test(xl_cfg_names_the_bridge),
	};
	char line[4096];
	int rc;

	if (setup(NULL) != 0 || system(BRIDGE) != 0 || access("/dev/net/tun", W_OK) < 0) {
		printf("SKIP: no network namespace with bridge, veth and /dev/net/tun\n");
		return 77;
	}
	if (mkdtemp(dir) == NULL || chdir(dir) < 0)
		return 1;
	snprintf(line, sizeof(line), "%s:/usr/lib/openvswitch-switch", getenv("PATH"));
	setenv("PATH", line, 1);
	setenv("OVS_RUNDIR", dir, 1);
	rc = cmocka_run_group_tests(tests, NULL, NULL);
	snprintf(line, sizeof(line), "rm -rf %s", dir);
	return system(line) != 0 || rc != 0;
}
