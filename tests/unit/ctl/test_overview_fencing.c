/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Could the fencing of a CIB do without the power of host a? */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>

#include "inspect/overview/overview_fencing.h"

#define DEVICE(id, type) "<primitive id='" id "' class='stonith' type='" type "'/>"
#define IPMI DEVICE("ipmi", "fence_ipmilan")
#define PDU DEVICE("pdu", "fence_apc_snmp")
#define PROBE DEVICE("probe", "fence_clientprobe")
#define LEVEL(id, devices) "<fencing-level id='" id "' target='a' devices='" devices "'/>"

static bool fences(const char *devices, const char *levels, bool with_probe)
{
	struct cib cib = {};
	bool does;

	cib.doc = xml_parse(
		pool_format(&cib.pool,
			    "<cib><configuration><resources>%s</resources><fencing-topology>"
			    "%s</fencing-topology></configuration></cib>",
			    devices, levels));
	does = overview_fences_unpowered(&cib, "a", with_probe);
	cib_free(&cib);
	return does;
}

static void a_bmc_needs_a_level_behind_it(void **)
{
	assert_false(fences("", "", true));
	assert_false(fences(IPMI, "", true));
	assert_true(fences(IPMI PDU, "", false));
	assert_false(fences(IPMI PDU, LEVEL("1", "ipmi"), false));
	assert_false(fences(IPMI PDU, LEVEL("1", "ipmi,pdu"), false));
	assert_true(fences(IPMI PDU, LEVEL("1", "ipmi") LEVEL("2", "pdu"), false));
}

static void the_probe_alone_helps_only_with_witnesses(void **)
{
	assert_false(fences(IPMI PROBE, LEVEL("1", "probe,ipmi"), true));
	assert_true(fences(PDU PROBE, LEVEL("1", "probe,pdu"), false));
	assert_false(fences(IPMI PROBE, LEVEL("1", "ipmi") LEVEL("2", "probe"), false));
	assert_true(fences(IPMI PROBE, LEVEL("1", "ipmi") LEVEL("2", "probe"), true));
}

int main()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_bmc_needs_a_level_behind_it),
		cmocka_unit_test(the_probe_alone_helps_only_with_witnesses),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
