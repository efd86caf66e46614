/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The site's decisions: its links, its settings, which VM follows them, and when the witnesses may fence. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "change/site/site_links.h"
#include "change/witness_wish.h"
#include "cluster_silence.h"
#include "node/config_doc.h"
#include "site_settings.h"
#include "util.h"

/* ---- links ---- */

#define AT(address, bits)                                                                          \
	"{\"family\":\"inet\",\"scope\":\"global\",\"local\":\"" address "\",\"prefixlen\":" #bits \
	"}"
#define AT6(address, more)                                                \
	"{\"family\":\"inet6\",\"scope\":\"global\",\"local\":\"" address \
	"\",\"prefixlen\":64" more "}"
#define NIC(more, addresses) "{" more "\"addr_info\":[" addresses "]}"
#define BRIDGE "\"linkinfo\":{\"info_kind\":\"bridge\"},"

static void links_are(const char *first, const char *second, const char *wanted)
{
	json_t *host[] = { json_loads(first, 0, nullptr), json_loads(second, 0, nullptr) };
	const char *link[COROSYNC_LINKS];
	const unsigned int n = site_links_choose(host, 2, link);
	char found[512] = "";

	for (unsigned int i = 0; i < n; i++)
		snprintf(found + strlen(found), 100, "%s-%s ", link[i],
			 site_address_near(host[1], link[i]));
	assert_string_equal(found, wanted);
	json_decref(host[0]);
	json_decref(host[1]);
}

static void the_clients_network_is_the_first_link(void **)
{
	links_are("[" NIC("", AT("192.0.2.1", 30)) "," NIC(BRIDGE, AT("10.0.1.1", 16)) "]",
		  "[" NIC(BRIDGE, AT("10.0.2.2", 16)) "," NIC("", AT("192.0.2.2", 30)) "]",
		  "10.0.1.1-10.0.2.2 192.0.2.1-192.0.2.2 ");
}

static void a_network_that_joins_nothing_is_no_link(void **)
{
	links_are("[" NIC(BRIDGE, AT("192.168.122.1", 24)) "]",
		  "[" NIC(BRIDGE, AT("192.168.122.1", 24)) "]", "");
	links_are("[" NIC("", AT("192.0.2.1", 30)) "]", "[" NIC("", AT("192.0.2.5", 30)) "]", "");
	links_are("[" NIC("", AT("192.0.2.1", 24)) "]",
		  "[" NIC("\"operstate\":\"DOWN\",", AT("192.0.2.2", 24)) "]", "");
}

static void ipv6_serves_without_ipv4(void **)
{
	links_are("[" NIC("", AT6("fd00::9", ",\"temporary\":true") "," AT6("fd00::1", "")) "]",
		  "[" NIC("", AT6("fd00::2", "")) "]", "fd00::1-fd00::2 ");
	links_are("[" NIC("", AT6("fd00::1", "") "," AT("192.0.2.1", 24)) "]",
		  "[" NIC("", AT6("fd00::2", "") "," AT("192.0.2.2", 24)) "]",
		  "192.0.2.1-192.0.2.2 ");
}

/* ---- which VM follows ---- */

#define NODES "witness = nodes\n"
#define OLD "witness = old http://192.0.2.8:7071\n"
#define NEW "witness = new http://192.0.2.9:7071\n"

static bool follows(const char *lines, bool has_changed, struct witness_wish *wish)
{
	struct witness_list site = {}, former = {};
	struct vm_config *cfg;
	char text[1024], err[256];
	bool does;

	snprintf(
		text, sizeof(text),
		"name = web\ndriver = fake\nmemory = 8M\nkey_file = /key\nnode = a 192.0.2.1\nnode = b 192.0.2.2\n%s",
		lines);
	if (config_doc_load(&cfg, "web", "web.conf", text, false, err, sizeof(err)) < 0)
		fail_msg("%s", err);
	assert_int_equal(witness_list_add(&site, "new=192.0.2.9", err, sizeof(err)), 0);
	assert_int_equal(witness_list_add(&former, "old=192.0.2.8", err, sizeof(err)), 0);
	does = witness_wish_of_site(wish, cfg, &site, has_changed ? &former : nullptr);
	vm_config_free(cfg);
	return does;
}

static void a_vm_follows_unless_its_file_says_otherwise(void **)
{
	struct witness_wish w;

	assert_true(follows("", false, &w));
	assert_true(w.after.nodes && w.after.named.n == 1);
	assert_true(follows(NODES NEW "arbiter = both\n", false, &w));
	assert_false(follows(NODES NEW, true, &w));
	assert_false(follows("arbiter = operator\n", true, &w));
	assert_false(follows("disk = /dev/x shared\n", true, &w));
	assert_false(follows(NODES OLD, false, &w));
	assert_false(follows(NODES OLD "witness_key = /own\n", true, &w));
	assert_false(follows(NODES "witness = own http://192.0.2.7:7071\n", true, &w));
}

static void a_former_witness_stays_until_the_new_one_votes(void **)
{
	struct witness_wish w;

	assert_true(follows(NODES OLD, true, &w));
	assert_int_equal(w.between.named.n, 2);
	assert_int_equal(w.after.named.n, 1);
	assert_string_equal(w.after.named.witness[0].name, "new");
	assert_true(follows(NODES OLD NEW, true, &w));
}

/* ---- the cluster ---- */

#define PAIR(name, value) "<nvpair name='" name "' value='" value "'/>"
#define CIB(properties, resources, levels, history)                                                     \
	"<cib><configuration><crm_config><cluster_property_set>" properties                             \
	"</cluster_property_set></crm_config>"                                                          \
	"<nodes><node uname='a'/><node uname='b'/></nodes><resources>" resources                        \
	"</resources><fencing-topology>" levels                                                         \
	"</fencing-topology></configuration><status><node_state uname='a'><lrm><lrm_resources>" history \
	"</lrm_resources></lrm></node_state></status></cib>"
#define DEVICE(id, type) "<primitive id='" id "' class='stonith' type='" type "'/>"
#define DEVICES                              \
	DEVICE("probe", "fence_clientprobe") \
	DEVICE("remus-guard", "fence_clientprobe") DEVICE("ipmi", "fence_ipmilan")
#define LEVEL(devices) "<fencing-level id='" devices "' target='a' devices='" devices "'/>"
#define IP(meta)                                                               \
	"<primitive id='ip' class='ocf' type='IPaddr2'><meta_attributes>" meta \
	"</meta_attributes></primitive>"
#define PROBED "<lrm_resource id='ip'><lrm_rsc_op/></lrm_resource>"
#define RUNS_ON(id, node) "<r><resource id='" id "'><node name='" node "'/></resource></r>"

static struct cluster cluster;

static int close_cluster(void **)
{
	cluster_close(&cluster);
	return 0;
}

static struct cib *given(const char *cib, const char *status)
{
	cluster_close(&cluster);
	cluster_open(&cluster);
	cluster.asked[DOC_CIB] = cluster.asked[DOC_STATUS] = true;
	cluster.cib.doc = cluster.document[DOC_CIB] = xml_parse(cib);
	cluster.document[DOC_STATUS] = xml_parse(status);
	return &cluster.cib;
}

static void the_settings_are_read_as_written(void **)
{
	static const char archives[] = "at=03:30 keep=2 chain=7 /my archives";
	struct site_settings s;
	char err[512];

	assert_int_equal(
		site_settings_read(given(CIB("", "", "", ""), nullptr), &s, err, sizeof(err)), 0);
	assert_false(s.has_majority);
	assert_string_equal(s.archive_dir, "");
	given(CIB(PAIR(SITE_WITNESSES, "w1=192.0.2.9")
			  PAIR(SITE_ARCHIVES, "at=03:30 keep=2 /my archives"),
		  "", "", ""),
	      nullptr);
	assert_int_equal(site_settings_read(&cluster.cib, &s, err, sizeof(err)), 0);
	assert_true(s.has_majority);
	assert_string_equal(site_witnesses_text(&cluster.cib.pool, &s.witnesses),
			    "w1=http://192.0.2.9:7071");
	assert_string_equal(site_archives_text(&cluster.cib.pool, &s), archives);
	assert_int_equal(site_settings_read(given(CIB(PAIR(SITE_ARCHIVES, "keep=0 /a"), "", "", ""),
						  nullptr),
					    &s, err, sizeof(err)),
			 -EINVAL);
	assert_non_null(strstr(err, SITE_ARCHIVES " is invalid ('keep=0'"));
}

static bool needs_power_off(const char *cib, const char *status)
{
	given(cib, status);
	return cluster_needs_power_off(&cluster, "a") != nullptr;
}

static void another_resource_needs_real_fencing(void **)
{
	assert_false(needs_power_off(CIB("", DEVICES, "", ""), RUNS_ON("ipmi", "a")));
	assert_true(needs_power_off(CIB("", IP(""), "", PROBED), RUNS_ON("ip", "a")));
	assert_true(needs_power_off(CIB("", IP(""), "", PROBED), RUNS_ON("ip:1", "a")));
	assert_false(needs_power_off(CIB("", IP(""), "", PROBED), RUNS_ON("ip", "b")));
	assert_true(needs_power_off(CIB("", IP(""), "", ""), RUNS_ON("ip", "b")));
	assert_true(needs_power_off(CIB("", IP(""), "", PROBED), nullptr));
	assert_false(needs_power_off(CIB("", IP(PAIR("requires", "quorum")), "", PROBED),
				     RUNS_ON("ip", "a")));
	assert_true(needs_power_off(
		CIB("", "<primitive id='ip' class='ocf' provider='remus' type='vm'/>", "", PROBED),
		RUNS_ON("ip", "a")));
}

static void a_level_with_a_power_device_needs_no_such_check(void **)
{
	assert_true(cib_revokes_alone(given(CIB("", DEVICES, "", ""), nullptr), "a"));
	assert_false(cib_revokes_alone(
		given(CIB("", DEVICES, LEVEL("remus-guard,probe,ipmi"), ""), nullptr), "a"));
	assert_true(cib_revokes_alone(
		given(CIB("", DEVICES, LEVEL("ipmi") LEVEL("remus-guard,probe"), ""), nullptr),
		"a"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_clients_network_is_the_first_link),
		cmocka_unit_test(a_network_that_joins_nothing_is_no_link),
		cmocka_unit_test(ipv6_serves_without_ipv4),
		cmocka_unit_test(a_vm_follows_unless_its_file_says_otherwise),
		cmocka_unit_test(a_former_witness_stays_until_the_new_one_votes),
		cmocka_unit_test(the_settings_are_read_as_written),
		cmocka_unit_test(another_resource_needs_real_fencing),
		cmocka_unit_test(a_level_with_a_power_device_needs_no_such_check),
	};

	return cmocka_run_group_tests(tests, nullptr, close_cluster);
}
