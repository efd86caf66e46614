/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_overview_judge.c - the verdict rests only on what a source says now. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "inspect/overview/overview.h"

#define NOW 1800000000

/* JSON with ' for ".  A later member replaces an earlier one, so MORE can change a status. */
#define STATUS(node, peer, more) "{'vm':'web','node':'" node "','peer':'" peer "'," more "}"
#define PRIMARY(more) \
	STATUS("a", "b", "'role':'primary','state':'protected','link_up':true,'generation':5" more)
#define BACKUP(more) STATUS("b", "a", "'role':'backup','state':'standby','link_up':true" more)
#define WITNESSED ",'ticket_leads':true,'witnesses':'reached'"
#define UNLINKED ",'link_up':false"
#define HOST(status) "{'vms':{'web':" status "}}"
#define SPARE HOST("{}")
#define SILENT "{'error':'it does not respond'}"
#define CLUSTER(a, resource, more)                                                               \
	"{'hosts':{'a':'" a "','b':'online','c':'online'},'vms':{'web':{'resource':'r'" resource \
	"}}" more "}"
#define HEALTHY CLUSTER("online", "", "")

static json_t *overview; /* the last one, which the next one follows */

static json_t *parse(const char *text)
{
	char *copy = strdup(text);
	json_t *j;

	for (char *at = copy; (at = strchr(at, '\'')) != NULL;)
		*at = '"';
	j = json_loads(copy, 0, NULL);
	free(copy);
	assert_non_null(j);
	return j;
}

static void judge(const char *a, const char *b, const char *c, const char *pacemaker)
{
	struct overview_facts f = {
		.hosts = json_pack("{s:o, s:o, s:o}", "c", parse(c), "a", parse(a), "b", parse(b)),
		.pacemaker = parse(pacemaker),
		.before = overview,
		.self = "c",
		.now = NOW,
	};
	json_t *next = overview_judge(&f);

	json_decref(overview);
	overview = next;
	json_decref(f.hosts);
	json_decref(f.pacemaker);
}

static int forget(__attribute__((unused)) void **state)
{
	json_decref(overview);
	overview = NULL;
	return 0;
}

static const json_t *first(const char *list)
{
	return json_array_get(json_object_get(overview, list), 0);
}

/* Macros, so that a failure names the caller's line. */
#define EXPECT(state, survives)                                                    \
	do {                                                                       \
		assert_string_equal(show_str(first("vms"), "state"), state);       \
		assert_string_equal(show_str(first("vms"), "survives"), survives); \
		assert_string_equal(show_str(overview, "survives"), survives);     \
	} while (0)
#define EXPECT_TEXT(key, part) assert_non_null(strstr(show_str(first("vms"), key), part))

static bool offers(const char *list, const char *expected)
{
	json_t *wanted = parse(expected);
	bool is_equal = json_equal(json_object_get(first("vms"), list), wanted);

	json_decref(wanted);
	return is_equal;
}

static void witnesses_need_no_pacemaker(__attribute__((unused)) void **state)
{
	judge(HOST(PRIMARY(WITNESSED)), HOST(BACKUP(WITNESSED)), SPARE, HEALTHY);
	EXPECT("protected", "yes");
	assert_true(offers("actions", "['shutdown','restart','move','archive']"));
	assert_true(offers("targets", "['b','c']"));
	judge(HOST(PRIMARY(WITNESSED)), HOST(BACKUP(WITNESSED)), SPARE, SILENT);
	EXPECT("protected", "yes");
	assert_true(offers("actions", "['archive']"));
	judge(HOST(PRIMARY(WITNESSED ",'witnesses':'lost'")), HOST(BACKUP("")), SPARE, HEALTHY);
	EXPECT("protected", "no");
}

static void a_bmc_does_not_outlast_a_pulled_cord(__attribute__((unused)) void **state)
{
	const char *bmc = CLUSTER("online", "", ",'needs_power':{'b':'always'}");
	const char *probe = CLUSTER("online", "", ",'needs_power':{'a':'without witnesses'}");

	judge(HOST(PRIMARY("")), HOST(BACKUP("")), SPARE, bmc);
	EXPECT("protected", "no");
	EXPECT_TEXT("why", "a pulled cord");
	judge(HOST(PRIMARY(WITNESSED)), HOST(BACKUP(WITNESSED)), SPARE, bmc);
	EXPECT("protected", "yes");
	judge(HOST(PRIMARY("")), HOST(BACKUP("")), SPARE, probe);
	EXPECT("protected", "no");
	judge(HOST(PRIMARY(",'witnesses':'reached'")), HOST(BACKUP("")), SPARE, probe);
	EXPECT("protected", "yes");
}

static void a_replica_is_not_enough_without_witnesses(__attribute__((unused)) void **state)
{
	const char *a = HOST(PRIMARY("")), *b = HOST(BACKUP(""));

	judge(a, b, SPARE, HEALTHY);
	EXPECT("protected", "yes");
	judge(a, b, SPARE, SILENT);
	EXPECT("protected", "unknown");
	judge(a, b, SPARE, CLUSTER("online", ",'unmanaged':true", ""));
	EXPECT("protected", "no");
	judge(a, b, SPARE, CLUSTER("maintenance", "", ""));
	EXPECT("protected", "no");
	judge(a, b, SPARE, CLUSTER("online", "", ",'obstacle':'no quorum'"));
	EXPECT("protected", "no");
	EXPECT_TEXT("why", "no quorum");
	judge(a, b, SPARE, "{'hosts':{},'vms':{}}");
	EXPECT("protected", "no");
}

static void pacemakers_word_does_not_protect(__attribute__((unused)) void **state)
{
	judge(SILENT, SILENT, SPARE, CLUSTER("online", ",'primary':'a'", ""));
	EXPECT("unknown", "unknown");
	assert_string_equal(show_str(first("hosts"), "state"), "unknown");
	assert_string_equal(show_str(first("hosts"), "action"), "");
	assert_string_equal(show_str(first("vms"), "primary"), "");
	judge(HOST(SILENT), HOST(BACKUP(UNLINKED)), SPARE, HEALTHY); /* remusd hangs */
	EXPECT("unknown", "unknown");
}

static void a_connected_backup_speaks_for_a_silent_host(__attribute__((unused)) void **state)
{
	judge(SILENT, HOST(BACKUP(WITNESSED)), SPARE, HEALTHY);
	EXPECT("protected", "yes");
	assert_string_equal(show_str(first("vms"), "primary"), "a");
	judge(SILENT, HOST(BACKUP(WITNESSED ",'unfit':'b: no bridge'")), SPARE, HEALTHY);
	EXPECT("unknown", "unknown");
}

/* The dead host's last report is not overdue yet. */
static void a_failover_beats_the_old_primarys_report(__attribute__((unused)) void **state)
{
	const char *old = HOST(PRIMARY(WITNESSED));
	const char *taken = HOST(
		BACKUP(UNLINKED ",'role':'primary','state':'active','generation':6,'since':7"));

	judge(old, HOST(BACKUP(UNLINKED)), SPARE, HEALTHY);
	EXPECT("unknown", "unknown");
	judge(old, taken, SPARE, HEALTHY);
	EXPECT("unprotected", "no");
	assert_string_equal(show_str(first("vms"), "primary"), "b");
	assert_int_equal(show_num(first("vms"), "since"), 7);
	judge(SILENT, taken, SPARE,
	      CLUSTER("lost", "", ",'fencing':'failed','fencing_advice':'confirm'"));
	EXPECT_TEXT("next", "confirm");
	assert_string_equal(show_str(first("hosts"), "state"), "lost");
}

static void each_lack_of_protection_has_its_reason(__attribute__((unused)) void **state)
{
	judge(HOST(PRIMARY(",'state':'syncing','percent':40")), SPARE, SPARE, HEALTHY);
	EXPECT("syncing", "no");
	assert_int_equal(show_num(first("vms"), "percent"), 40);
	judge(HOST(PRIMARY(",'state':'syncing','unfit':'b: no bridge'")), SPARE, SPARE, HEALTHY);
	EXPECT("unprotected", "no");
	EXPECT_TEXT("why", "no bridge");
	judge(HOST(PRIMARY(UNLINKED ",'state':'alone','protection_off':true")), SPARE, SPARE,
	      HEALTHY);
	EXPECT("off", "no");
	EXPECT_TEXT("next", "remusctl protect web --on");
	judge(HOST(PRIMARY(UNLINKED ",'state':'syncing','gate':{'state':'holding'}")), SPARE, SPARE,
	      HEALTHY);
	EXPECT_TEXT("why", "clients get no replies");
	judge(HOST(PRIMARY(UNLINKED ",'state':'alone','disks_conflict':'they differ'")), SPARE,
	      SPARE, HEALTHY);
	EXPECT_TEXT("next", "move it to a third host");
	assert_true(offers("actions", "['shutdown','restart','move','archive']"));
}

static void only_a_disabled_vm_may_be_off(__attribute__((unused)) void **state)
{
	judge(SILENT, SPARE, SPARE, CLUSTER("online", ",'disabled':true", ""));
	EXPECT("stopped", "");
	assert_true(offers("actions", "['start','archive']"));
	judge(SILENT, SPARE, SPARE, CLUSTER("online", ",'disabled':true,'primary':'a'", ""));
	EXPECT("unknown", "unknown");
	judge(SILENT, SPARE, SPARE, CLUSTER("offline", ",'disks':'a has newer disks'", ""));
	EXPECT("down", "no");
	EXPECT_TEXT("why", "newer disks");
	judge(SPARE, SPARE, SPARE, CLUSTER("online", ",'failure':'no such file'", ""));
	EXPECT_TEXT("why", "no such file");
	EXPECT_TEXT("next", "pcs resource cleanup r");
	judge(SPARE, SPARE, SPARE, CLUSTER("online", "", ",'stops_all':true"));
	EXPECT_TEXT("why", "stop-all-resources");
	judge(HOST(PRIMARY(",'state':'failed','reason':'QEMU died'")), SPARE, SPARE, HEALTHY);
	EXPECT("down", "no");
	EXPECT_TEXT("why", "QEMU died");
}

static void silence_makes_nothing_vanish(__attribute__((unused)) void **state)
{
	judge(SILENT, SILENT, "{'vms':{}}", SILENT);
	assert_string_equal(show_str(overview, "survives"), "unknown");
	judge("{'vms':{'web':" PRIMARY(WITNESSED) "},'witnesses':{'w':{'responds':true}}}",
	      HOST(BACKUP("")), SPARE, HEALTHY);
	assert_string_equal(show_str(first("witnesses"), "state"), "responds");
	judge(SILENT, SILENT, "{'vms':{}}", SILENT);
	EXPECT("unknown", "unknown");
	assert_int_equal(show_num(first("vms"), "since"), NOW);
	assert_string_equal(show_str(first("witnesses"), "state"), "unknown");
	judge("{'vms':{}}", "{'vms':{}}", "{'vms':{}}",
	      "{'hosts':{},'vms':{}}"); /* it was removed */
	assert_null(first("vms"));
	assert_string_equal(show_str(overview, "survives"), "");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_teardown(witnesses_need_no_pacemaker, forget),
		cmocka_unit_test_teardown(a_bmc_does_not_outlast_a_pulled_cord, forget),
		cmocka_unit_test_teardown(a_replica_is_not_enough_without_witnesses, forget),
		cmocka_unit_test_teardown(pacemakers_word_does_not_protect, forget),
		cmocka_unit_test_teardown(a_connected_backup_speaks_for_a_silent_host, forget),
		cmocka_unit_test_teardown(a_failover_beats_the_old_primarys_report, forget),
		cmocka_unit_test_teardown(each_lack_of_protection_has_its_reason, forget),
		cmocka_unit_test_teardown(only_a_disabled_vm_may_be_off, forget),
		cmocka_unit_test_teardown(silence_makes_nothing_vanish, forget),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
