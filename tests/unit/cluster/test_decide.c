/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_decide.c - the resource agent's decisions, as tables of facts and answers. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "question.h"
#include "util.h"

struct row {
	const char *facts;  /* KEY=VALUE, separated by ';' */
	const char *answer; /* the code, and the value if there is one */
	const char *why;    /* a part of the text; NULL: any */
};

/* The node is b, and its peer a. */
#define NODE "vm=vm1;self=b;peer=a;"
#define TWO "others=a;"
#define THREE "others=a c;"
#define PAIRED "ticket=4 protected(a,b);cluster=4 protected(a,b);"
#define IDLE "states=a backup empty\nb backup empty;"
#define CHANGED(node) \
	"unfit=" node \
	": disks: another program has written;unfit_kind=disks-changed;unfit_node=" node ";"

static int ask(const char *q, const char *facts, struct answer *a, char err[512])
{
	char *text = strdup(facts), *words[32], *at = NULL;
	int n = 0, rc;

	assert_non_null(text);
	for (char *w = strtok_r(text, ";", &at); w != NULL; w = strtok_r(NULL, ";", &at))
		words[n++] = w;
	*a = (struct answer){ 0 };
	rc = question_ask(q, words, n, a, err, 512);
	free(text);
	return rc;
}

static void check(const char *q, const char *common, const struct row *rows, size_t n)
{
	for (const struct row *r = rows; r < rows + n; r++) {
		char facts[1024], err[512], got[512];
		struct answer a;

		snprintf(facts, sizeof(facts), "%s%s", common, r->facts);
		if (ask(q, facts, &a, err) < 0)
			fail_msg("%s: %s", facts, err);
		snprintf(got, sizeof(got), "%s%s%s", a.code, a.value[0] != '\0' ? " " : "",
			 a.value);
		if (strcmp(got, r->answer) != 0 ||
		    (r->why != NULL && strstr(a.why, r->why) == NULL))
			fail_msg("%s: '%s' (%s), not '%s'", facts, got, a.why, r->answer);
	}
}

static void which_ticket_is_newer(void **state)
{
	static const struct row rows[] = {
		{ "", "no", NULL },
		{ "ticket=5 none;cluster=4 alone(a)", "no", NULL },
		{ "ticket=3 alone(b);cluster=4 protected(a,b)", "yes", NULL },
		{ PAIRED, "no", NULL },
		{ "ticket=4 protected(a,b);cluster=4 none", "yes", NULL },
		{ "ticket=4 none;cluster=4 protected(a,b)", "no", NULL },
		{ "ticket=4 alone(b);cluster=4 none", "no", NULL },
		{ "ticket=4 protected(a,b);cluster=4 alone(a)", "yes", NULL },
		{ "ticket=4 alone(a);cluster=4 alone(a)", "yes", NULL },
		{ "ticket=4 protected(a,b);cluster=4 alone(b)", "no", NULL },
		{ "ticket=3 none;cluster=4 alone(b)", "no", NULL },
		{ "ticket=0 none;cluster=1 alone(b)", "no", NULL },
		{ "ticket=0 none;cluster=2 alone(b)", "yes", NULL },
		{ "ticket=4 alone(b);cluster=4 alone(bb)", "yes", NULL },
	};

	(void)state;
	check("behind", "self=b;", rows, ARRAY_LEN(rows));
}

static void score_of_a_primary(void **state)
{
	static const struct row rows[] = {
		{ "", "score 2000", NULL },
		{ "told_score=3000", "need states", NULL },
		{ "told_score=3000;states=a primary protected", "score 3000", NULL },
		{ "told_score=3000;states=a backup standby\naa primary alone", "score 2000", NULL },
		{ "disks=failing", "score 500", NULL },
		{ "witnesses=reached", "score 2000", NULL },
		{ "witnesses=lost", "need reach", NULL },
		{ "witnesses=lost;reach=a lost\nc reached", "score 2000", NULL },
		{ "witnesses=lost;reach=a reached", "need states", NULL },
		{ "witnesses=lost;reach=a reached;states=a backup stale", "score 2000", NULL },
		{ "witnesses=lost;reach=a reached;states=a backup standby", "score 500", NULL },
	};

	(void)state;
	check("score", NODE "seen=primary protected;ticket=4 protected(b,a);", rows,
	      ARRAY_LEN(rows));
}

static void score_in_other_states(void **state)
{
#define SYNCING "seen=primary syncing;ticket=4 protected(b,a);"
	static const struct row rows[] = {
		{ "seen=primary alone;ticket=4 alone(b);disks=failing", "score 3000", NULL },
		{ SYNCING "disks=failing;witnesses=lost", "score 2000", NULL },
		{ SYNCING CHANGED("b") "link_up=true", "score 500", NULL },
		{ SYNCING CHANGED("b") "link_up=false", "score 2000", NULL },
		{ SYNCING CHANGED("a") "link_up=true", "score 2000", NULL },
		{ "seen=backup standby", "score 1000", NULL },
		{ "seen=backup standby;disks=failing", "score 400", NULL },
		{ "seen=backup standby;unfit=b: no bridge;unfit_kind=takeover;unfit_node=b",
		  "score 400", NULL },
		{ "seen=backup standby;unfit=b: no bridge;unfit_kind=takeover;unfit_node=b;link_up=true",
		  "score -INFINITY", NULL },
		{ "seen=backup standby;link_up=true;" CHANGED("a"), "score 1000", NULL },
		{ "seen=backup standby;link_up=true;" CHANGED("b"), "score -INFINITY", NULL },
		{ "seen=backup stale", "score -INFINITY", NULL },
		{ "seen=backup syncing", "score -INFINITY", NULL },
		{ "seen=failed", "score -INFINITY", NULL },
	};

	(void)state;
	check("score", NODE, rows, ARRAY_LEN(rows));
}

static void score_of_an_empty_node(void **state)
{
	static const struct row rows[] = {
		{ "peer=a;cold_boot=never", "score -INFINITY", NULL },
		{ "peer=a", "need states", NULL },
		{ "peer=a;states=a primary alone", "score -INFINITY", NULL },
		{ "peer=a;" IDLE, "need cluster", NULL },
		{ "peer=a;" IDLE PAIRED, "need tickets", NULL },
		{ "peer=a;tickets=;" IDLE PAIRED TWO, "score 5", NULL },
		{ "peer=c;tickets=;" IDLE PAIRED, "score 6", NULL },
		{ "peer=a;tickets=;" IDLE PAIRED THREE, "score 905", NULL },
		{ "peer=a;tickets=;" IDLE "ticket=4 protected(b,a);cluster=0 none", "score 10",
		  NULL },
		{ "peer=a;tickets=;" IDLE "ticket=4 alone(b);cluster=0 none", "score 10", NULL },
		{ "peer=a;tickets=a 4 alone(a);" IDLE PAIRED, "score -INFINITY", NULL },
		{ "peer=a;tickets=;disks_boot=wait;" IDLE PAIRED, "score -INFINITY", NULL },
	};

	(void)state;
	check("score", "self=b;seen=backup empty;", rows, ARRAY_LEN(rows));
}

static void boot_by_the_tickets(void **state)
{
#define OLD "ticket=4 protected(a,b);tickets=;"
	static const struct row rows[] = {
		{ "cluster=0 none;tickets=", "yes 0", NULL },
		{ PAIRED "tickets=a 4 protected(a,b)\nc 2 alone(c)", "yes 4", NULL },
		{ "cold_boot=never", "refuse", "cold_boot=never" },
		{ "cluster=;cold_boot=always", "refuse", "ticket cannot be read" },
		{ "cluster=4 alone", "refuse", "ticket cannot be read" },
		{ OLD "cluster=4 alone(a)", "refuse",
		  "the cluster knows alone(a) of generation 4, b protected(a,b) of 4" },
		{ OLD "cluster=7 alone(a);cold_boot=always", "yes 7", NULL },
		{ OLD "cluster=5 alone(a);disks_boot=only-here;" THREE, "yes 5", NULL },
		{ OLD "cluster=5 alone(c);disks_boot=only-here;" THREE, "refuse", NULL },
		{ OLD "cluster=5 protected(a,c);disks_boot=only-here;" THREE, "refuse", NULL },
		{ OLD "cluster=5 none;disks_boot=only-here;" TWO, "yes 5", NULL },
	};

	(void)state;
	check("boot", NODE IDLE "gone=c;", rows, ARRAY_LEN(rows));
}

static void boot_after_the_holder_lost_its_disks(void **state)
{
	static const struct row rows[] = {
		{ "gone=c;tickets=c 3 protected(a,c)", "yes 5", NULL },
		{ "gone=c;tickets=c 5 protected(a,c)", "yes 5", NULL },
	};
	/* The guest was shut down, and the ticket names no node. */
	static const struct row ended[] = {
		{ "gone=c;tickets=a 5 none", "yes 5", NULL },
		{ "gone=c;tickets=a 3 none", "refuse", NULL },
		{ "gone=c;tickets=c 3 none", "yes 5", NULL },
		{ "gone=c;tickets=c 5 none", "refuse", NULL },
		{ "gone=;tickets=", "refuse", NULL },
	};
	/* The holder itself was reinstalled, and an administrator has chosen its disks. */
	static const struct row chosen = { "gone=c;tickets=c 5 alone(b)", "yes 5", NULL };

	(void)state;
	check("boot",
	      NODE IDLE THREE "ticket=4 protected(a,b);cluster=5 alone(a);disks_boot=only-here;",
	      rows, ARRAY_LEN(rows));
	check("boot",
	      NODE IDLE THREE "ticket=4 protected(a,b);cluster=5 none;disks_boot=only-here;", ended,
	      ARRAY_LEN(ended));
	check("boot", NODE IDLE THREE "cluster=5 alone(b);disks_boot=only-here;", &chosen, 1);
}

static void boot_after_the_cluster_lost_a_ticket(void **state)
{
	static const struct row rows[] = {
		{ PAIRED "tickets=a 4 alone(a)", "refuse", "a knows alone(a) of generation 4" },
		{ PAIRED "tickets=c 5 protected(a,c)\na 4 alone(a)", "refuse", "c knows" },
		{ PAIRED "tickets=a 4 none", "refuse", NULL },
		{ PAIRED "tickets=a 9 alone(a);cold_boot=always", "yes 9", NULL },
		{ PAIRED "tickets=c 4 alone(c);disks_boot=only-here", "refuse", NULL },
		{ PAIRED "tickets=a nonsense\n\nc\nb 9 alone(a)", "yes 4", NULL },
		{ "cluster=3 alone(a);ticket=4 alone(b);tickets=a 4 protected(a,b)", "yes 4",
		  NULL },
		{ "cluster=3 alone(a);ticket=4 none;tickets=a 4 alone(b)", "yes 4", NULL },
		/* It was getting a copy. */
		{ "cluster=3 alone(b);ticket=4 alone(a);tickets=", "refuse", "b knows" },
		/* Two holders: the cluster's counts, or else neither. */
		{ "cluster=4 alone(b);ticket=4 alone(b);tickets=a 4 alone(a)", "yes 4", NULL },
		{ "cluster=3 alone(b);ticket=4 alone(b);tickets=a 4 alone(a)", "refuse", NULL },
		/* Nothing was lost: the guest ended later. */
		{ "cluster=4 none;ticket=4 none;tickets=c 4 alone(b)", "yes 4", NULL },
		{ "cluster=4 none;ticket=4 alone(a);tickets=c 4 alone(a)", "refuse", NULL },
		/* The name was a removed VM's. */
		{ "cluster=1000000000000 none;ticket=0 none;tickets=c 7 alone(c)",
		  "yes 1000000000000", NULL },
		{ "cluster=1000000000000 none;ticket=7 alone(b);tickets=", "refuse",
		  "a removed VM" },
	};

	(void)state;
	check("boot", NODE THREE IDLE "gone=c;", rows, ARRAY_LEN(rows));
}

static void boot_by_the_other_nodes_and_the_disks(void **state)
{
	static const struct row rows[] = {
		{ "states=a primary waiting;cold_boot=always", "refuse", "vm1 runs on a" },
		{ "states=c backup standby", "refuse", "c holds a checkpoint" },
		{ "states=b primary alone\na failed", "yes 4", NULL },
		{ "states=;expected=a b", "wait", "a has not said yet" },
		{ "states=", "need gone", NULL },
		{ "states=;gone=", "refuse", "a is unreachable" },
		{ "states=;gone= a", "yes 4", NULL },
		{ IDLE THREE "gone=a", "refuse", "c is unreachable" },
		{ IDLE "disks_boot=wait;disks_boot_why=any text", "wait", "any text" },
		{ IDLE "disks_boot=no;disks_boot_why=any text", "refuse", "any text" },
		{ IDLE "disks_boot=if-alone", "need instances", NULL },
		{ IDLE "disks_boot=if-alone;instances=", "refuse", NULL },
		{ "states=;gone=a;disks_boot=if-alone;instances=b\na", "refuse", NULL },
		{ "states=b backup empty;gone=a;disks_boot=if-alone;instances=b", "yes 4", NULL },
	};

	(void)state;
	check("boot", NODE PAIRED "tickets=;", rows, ARRAY_LEN(rows));
}

static void activation(void **state)
{
	static const struct row rows[] = {
		{ "", "need cluster", NULL },
		{ "cluster=4 protected(a,b)", "yes", NULL },
		{ "cluster=3 alone(a)", "yes", NULL },
		{ "cluster=4 alone(b)", "yes", NULL },
		{ "cluster=", "yes", NULL },
		{ "cluster=4 alone(a)", "refuse", "stale" },
		{ "cluster=5 protected(a,c)", "refuse", "stale" },
		{ "cluster=;peer_probe=unknown", "wait", "CIB" },
		{ "cluster=;peer_probe=open", "need states", NULL },
		{ "cluster=;peer_probe=open;states=a primary protected", "refuse", "a still runs" },
		{ "cluster=;peer_probe=open;states=a backup empty", "yes", NULL },
		{ "cluster=;states=a primary protected", "yes", NULL },
	};

	(void)state;
	check("activate", NODE "ticket=4 protected(a,b);", rows, ARRAY_LEN(rows));
}

static void offer_without_an_instance(void **state)
{
	static const struct row rows[] = {
		{ "states=;tickets=;" PAIRED, "yes 900", NULL },
		{ "states=a backup standby", "refuse", NULL },
		{ "states=;cluster=", "refuse", NULL },
		{ "states=;tickets=a 4 alone(a);" PAIRED, "refuse", NULL },
		{ "states=;tickets=;cluster=1 alone(b)", "refuse", NULL },
		{ "states=;tickets=;cluster=0 none", "need source", NULL },
		{ "states=;tickets=;cluster=0 none;source=b", "yes 900", NULL },
		{ "states=;tickets=;cluster=0 none;source=a", "refuse", NULL },
		{ "states=;tickets=a 1 alone(a);cluster=0 none;source=b", "refuse", NULL },
	};

	(void)state;
	check("offer", NODE, rows, ARRAY_LEN(rows));
}

static void protection_that_is_switched_off(void **state)
{
	static const struct row rows[] = {
		{ "off=", "seek", NULL },
		{ "off=false;held=true", "seek", NULL },
		{ "off=true", "rest", NULL },
		{ "off=true;held=true", "need leaving", NULL },
		{ "off=true;held=true;leaving=a", "rest", NULL },
		{ "off=true;held=true;leaving=a b", "need unmanaged", NULL },
		{ "off=true;held=true;leaving=b;unmanaged=true", "rest", NULL },
		{ "off=true;held=true;leaving=b;unmanaged=false", "switch-on", "b shuts down" },
	};

	(void)state;
	check("protect", "self=b;", rows, ARRAY_LEN(rows));
}

static void a_backup_with_this_nodes_ticket_has_no_newer_one(void **state)
{
	static const struct row row = { "ticket=5 alone(b);cluster=4 none;tickets=a 5 alone(b)",
					"yes 5", NULL };

	(void)state;
	check("boot", NODE TWO IDLE, &row, 1);
}

static void bad_facts_are_named(void **state)
{
	static const char *const rows[][2] = {
		{ "colour=red", "one of the keys vm resource" },
		{ "self", "not KEY=VALUE" },
		{ "self=a;self=a", "self is given twice" },
		{ "self=a b", "self is one word" },
		{ "link_up=yes", "link_up is true or false" },
		{ "ticket=4", "a generation and a ticket" },
		{ "ticket=4 protected(a,b)x", "a generation and a ticket" },
		{ "ticket=4 protected(a,", "a generation and a ticket" },
		{ "ticket=000000000000000000000004 none", "a generation and a ticket" },
		{ "ticket=-1 none", "a generation and a ticket" },
		{ "ticket=9223372036854775808 none", "a generation and a ticket" },
		{ "ticket=4 alone()", "a generation and a ticket" },
		{ "ticket=4 alone(a)x", "a generation and a ticket" },
		{ "ticket=4 protected(a)", "a generation and a ticket" },
		{ "ticket=4 shared(a,b)", "a generation and a ticket" },
	};
	struct answer a;
	char err[512];

	(void)state;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		if (ask("score", rows[i][0], &a, err) != -EINVAL || strstr(err, rows[i][1]) == NULL)
			fail_msg("%s: not refused with '%s'", rows[i][0], rows[i][1]);
	assert_int_equal(ask("ticket", "file=/dev/null", &a, err), -EINVAL);
	assert_int_equal(ask("ticket", "file=/none/vm1.ticket", &a, err), 0);
	assert_string_equal(a.value, "0 none");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(which_ticket_is_newer),
		cmocka_unit_test(score_of_a_primary),
		cmocka_unit_test(score_in_other_states),
		cmocka_unit_test(score_of_an_empty_node),
		cmocka_unit_test(boot_by_the_tickets),
		cmocka_unit_test(boot_after_the_holder_lost_its_disks),
		cmocka_unit_test(boot_after_the_cluster_lost_a_ticket),
		cmocka_unit_test(boot_by_the_other_nodes_and_the_disks),
		cmocka_unit_test(activation),
		cmocka_unit_test(offer_without_an_instance),
		cmocka_unit_test(protection_that_is_switched_off),
		cmocka_unit_test(a_backup_with_this_nodes_ticket_has_no_newer_one),
		cmocka_unit_test(bad_facts_are_named),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
