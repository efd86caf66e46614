/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Steps of the agent on node a, whose remusd hangs with the only guest.  Pacemaker's own cibadmin works
 * on a file. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "agent_host.h"
#include "agent_priv.h"
#include "cluster_order.h"
#include "phases.h"
#include "util.h"

static struct agent_host host;
static struct agent_ops ops;
static struct agent_call call;
static struct agent agent;
static unsigned int destructive;

/* The agent's files are in a scratch directory. */
static const char *moved(const char *path)
{
	return FORMAT(&agent, "%s%s", host.scratch, strrchr(path, '/'));
}

static const char *read_moved(void *ctx, const char *path)
{
	return agent_host_ops.read(ctx, moved(path));
}

static int read_moved_config(void *ctx, struct config_lines *l, const char *path, char *err,
			     size_t err_bytes)
{
	return agent_host_ops.read_config(ctx, l, moved(path), err, err_bytes);
}

static int write_moved(void *ctx, const char *path, const char *text, enum agent_write how)
{
	return agent_host_ops.write(ctx, moved(path), text, how);
}

static int64_t age_of_moved(void *ctx, const char *path)
{
	return agent_host_ops.age_s(ctx, moved(path));
}

static bool lock_moved(void *ctx, enum agent_lock which, const char *path, unsigned int wait_s)
{
	return agent_host_ops.lock(ctx, which, moved(path), wait_s);
}

static void put(const char *path, const char *text)
{
	assert_int_equal(write_moved(&host, path, text, WRITE_AT_ONCE), 0);
}

static bool is_locked(void *ctx, const char *path)
{
	(void)ctx, (void)path;
	return true;
}

static bool alone(void *ctx, const char *path, struct ticket *t)
{
	(void)ctx, (void)path;
	*t = (struct ticket){ .generation = 1, .state = TICKET_ALONE, .holder = "a" };
	return true;
}

static int one_remusd(void *ctx, const char *vm, bool store, struct agent_process *found,
		      size_t max)
{
	(void)ctx, (void)vm, (void)store, (void)max;
	*found = (struct agent_process){ .pid = 2, .is_remusd = true };
	return 1;
}

static int count_kill(void *ctx, pid_t pid, int signal)
{
	(void)ctx, (void)pid, (void)signal;
	destructive++;
	return 0;
}

static int count_remove(void *ctx, const char *path)
{
	destructive++;
	return agent_host_ops.remove(ctx, moved(path));
}

static enum agent_reply count_ask(void *ctx, const char *vm, const json_t *request,
				  unsigned int timeout_s, json_t **reply, char *err,
				  size_t err_bytes)
{
	(void)ctx, (void)vm, (void)timeout_s, (void)reply;
	destructive += !same(json_string_value(json_object_get(request, "cmd")), "status");
	return set_err(err, err_bytes, REPLY_LATE, "it hangs");
}

static int count_run(void *ctx, const struct agent_program *program, const char **output)
{
	(void)ctx;
	destructive += same(program->argv[1], "start");
	*output = "";
	return 1;
}

static int begin(void **state)
{
	static char variables[][48] = { "OCF_RESKEY_CRM_meta_on_node=a",
					"OCF_RESOURCE_INSTANCE=no-such-vm",
					"OCF_RESKEY_config=/no-such-vm.conf", "OCF_RESKEY_port=9" };
	static char *const env[] = { variables[0], variables[1], variables[2], variables[3], NULL };

	(void)state;
	agent_host_open(&host);
	ops = agent_host_ops;
	assert_non_null(ops.scratch(&host));
	ops.read = read_moved;
	ops.read_config = read_moved_config;
	ops.write = write_moved;
	ops.age_s = age_of_moved;
	ops.lock = lock_moved;
	ops.is_locked = is_locked;
	ops.ticket = alone;
	ops.processes = one_remusd;
	ops.kill = count_kill;
	ops.remove = count_remove;
	ops.ask = count_ask;
	call = (struct agent_call){ .action = "stop", .argument = "", .env = env };
	agent_open(&agent, &ops, &host, &call);
	return 0;
}

static int end(void **state)
{
	(void)state;
	cluster_close(&agent.cluster);
	agent_host_close(&host);
	return 0;
}

static enum agent_reply run(struct step item)
{
	agent.progress.agenda[0] = (struct step){ .kind = STEP_RETURN };
	agent.progress.agenda[1] = item;
	for (agent.progress.items = 2; agent.progress.items > 0; agent_carry_out(&agent, &item))
		item = next_step(&agent.facts, &agent.record, &agent.progress);
	return agent.progress.last.reply;
}

#define RUN(...) run((struct step){ __VA_ARGS__ })

static void destroy(struct turn *t)
{
	ra_destroy(t, t->arg.destruction, 1);
}

static void no_step_is_taken_without_a_permit(void **state)
{
	(void)state;
	ops.run = count_run;
	for (int how = DESTROY_BY_STOP; how <= DESTROY_PRESERVED; how++) {
		destructive = 0;
		agent.facts.call.by_pacemaker = true;
		assert_int_equal(RUN(.kind = STEP_DESTROY, .destruction = how), REPLY_NO_PERMIT);
		assert_int_equal(RUN(.phase = destroy, .destruction = how), REPLY_NO_PERMIT);
		assert_int_equal(destructive, 0);
		agent.facts.call.by_pacemaker = false;
		assert_int_not_equal(RUN(.phase = destroy, .destruction = how), REPLY_NO_PERMIT);
		assert_int_not_equal(destructive, 0);
	}
}

/* ---- the record ---- */

static void a_record_of_version_0_4_0_is_read_and_written(void **state)
{
	int64_t now_s = (int64_t)(ops.uptime_ms(&host) / 1000);
	struct record *r = &agent.record;

	(void)state;
	put("/no-such-vm.agent",
	    FORMAT(&agent,
		   "format=2\nstate=primary alone\nscore=3000\nticket=4 alone(a)\n"
		   "refused=demote\nrefused_at=77\npreserved=primary\npeer_gone=true\n"
		   "passing=a b\npassing_ms=9000\nstopping=b c\nstopping_at=%" PRId64 "\n",
		   now_s + 1000));
	agent_load_record(&agent);
	r->hold.refusal = STOP_REFUSED;
	assert_true(agent_store_record(&agent));

	cluster_close(&agent.cluster);
	agent_open(&agent, &ops, &host, &call);
	agent_load_record(&agent);
	assert_true(r->told.state == GUEST_ALONE && r->told.score == 3000 &&
		    r->told.ticket.generation == 4);
	assert_true(r->hold.refusal == STOP_REFUSED && r->preserved == GUEST_PRESERVED &&
		    r->notes.peer_is_gone);
	assert_int_equal(r->passing, cluster_named(&agent.cluster, "a b"));
	assert_int_equal(r->passing_ms, 9000);
	assert_int_equal(r->notes.stopping, cluster_named(&agent.cluster, "b c"));
	assert_in_range(r->notes.stopping_s - now_s, 900, 1100);
}

static void a_change_keeps_what_another_call_has_written(void **state)
{
	(void)state;
	put("/no-such-vm.agent", "format=2\nscore=5\npeer_gone=true\n");
	agent_load_record(&agent);
	put("/no-such-vm.agent", "format=2\nscore=5\nstate=backup empty\n");
	agent.record.told.score = SCORE_NEVER;
	assert_true(agent_store_record(&agent));
	assert_string_equal(agent_text(&agent, FILE_RECORD),
			    "format=2\nstate=backup empty\nscore=-INFINITY");
}

/* ---- the configuration ---- */

static void a_file_is_read_as_remusd_reads_it_despite_its_errors(void **state)
{
	const struct config_facts *c;

	(void)state;
	put("/no-such-vm.conf",
	    "\xef\xbb\xbfRUN_DIR=/r\r\nnew_key = 1\r\ndriver = none\r\nDisk = /a SHARED\r\n");
	c = agent_config(&agent, CONFIG_FILE);
	assert_string_equal(c->run_dir, "/r");
	assert_true(c->shares_disks);
	put("/no-such-vm.conf",
	    "disk = /srv/shared.img\ndisk = /i readonly shared\n# disk = /a shared");
	assert_false(agent_config(&agent, CONFIG_GIVEN)->shares_disks);
}

static void parameters_replace_lines_and_the_others_keep_their_numbers(void **state)
{
	(void)state;
	ops.run = count_run;
	put("/no-such-vm.conf", "node = a 192.0.2.1\nnode = b [2001:db8::1]:7070\n\nmemory=1G");
	RUN(.kind = STEP_WRITE_CONFIG);
	assert_string_equal(
		agent_text(&agent, FILE_EFFECTIVE),
		"#\n#\n#\nmemory = 1G\n"
		"on_change = /bin/sh /run/remus/no-such-vm.hook changed no-such-vm /no-such-vm.conf\n"
		"node = a 192.0.2.1:9\nnode = b [2001:db8::1]:9");
}

/* ---- on-fail=block ---- */

static void cib_with(const char *op, const char *history)
{
	const char *path = moved("/cib.xml");

	if (!ops.is_installed(&host, "cibadmin")) {
		print_message("needs cibadmin (package pacemaker-cli-utils)\n");
		skip();
	}
	put(path,
	    FORMAT(&agent,
		   "<cib validate-with='pacemaker-3.0' epoch='1' num_updates='0' admin_epoch='0'>"
		   "<configuration><crm_config/><nodes/><resources><clone id='c'><primitive "
		   "id='no-such-vm' class='ocf' provider='remus' type='vm'>%s%s%s</primitive>"
		   "</clone></resources><constraints/></configuration><status><node_state id='1' "
		   "uname='a'><lrm><lrm_resources><lrm_resource id='no-such-vm'>%s</lrm_resource>"
		   "</lrm_resources></lrm></node_state></status></cib>",
		   op[0] != '\0' ? "<operations>" : "", op, op[0] != '\0' ? "</operations>" : "",
		   history));
	assert_int_equal(setenv("CIB_file", path, 1), 0);
	agent_forget(&agent);
}

static bool blocks(const char *action)
{
	return cluster_find(&agent.cluster, DOC_CIB, "//op[@name=$word][@on-fail='block']",
			    action) != NULL;
}

static void block(const char *action)
{
	assert_int_equal(RUN(.kind = STEP_BLOCK, .name = action), REPLY_DONE);
	assert_true(blocks(action));
}

static void operations_become_as_they_were_written(void **state)
{
	static const char *const written[] = {
		"",
		"<op id='d' name='demote' interval='0s' timeout='2min'/>",
		("<op id='s' name='stop' interval='0' on-fail='fence'><meta_attributes id='m'>"
		 "<nvpair id='n' name='timeout' value='9s'/></meta_attributes></op>"),
		"<op id='d' name='demote' interval='0' on-fail='block'/>",
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_LEN(written); i++) {
		const char *before;

		cib_with(written[i], "");
		before = cluster_texts(&agent.cluster, DOC_CIB, "//op/descendant-or-self::*/@*",
				       NULL);
		block("demote");
		block("stop");
		block("stop");
		RUN(.phase = ra_unblock);
		assert_string_equal(cluster_texts(&agent.cluster, DOC_CIB,
						  "//op/descendant-or-self::*/@*", NULL),
				    before);
	}
}

/* Else its node would be fenced. */
static void a_stop_that_is_listed_as_failed_stays_blocked(void **state)
{
	(void)state;
	cib_with("", "<lrm_rsc_op id='no-such-vm_last_0' operation='stop' rc-code='1'/>");
	block("stop");
	RUN(.phase = ra_unblock);
	assert_true(blocks("stop"));
}

/* ---- order constraints ---- */

#define VM(id) \
	"<clone id='" id "-clone'><primitive id='" id "' provider='remus' type='vm'/></clone>"
#define ORDER(first, rest) "<rsc_order first='" first "' then='app-clone' " rest "/>"
#define REFS(one, two) "<resource_ref id='" one "'/><resource_ref id='" two "'/>"

static void only_an_order_after_a_partial_clone_ends_the_interleaving(void **state)
{
	static const struct {
		const char *constraints, *misordered;
		bool on_two_nodes;
	} rows[] = {
		{ ORDER("db-clone", ""), .misordered = "app-clone" },
		{ ORDER("databases", "kind='Mandatory'"), .misordered = "app-clone" },
		{ ORDER("db-clone", "kind='Optional'"), .misordered = "" },
		{ ORDER("db-clone", "score='0'"), .misordered = "" },
		{ ORDER("db-clone", ""), "", true },
		{ ORDER("db-clone",
			"") "<rsc_location id='ban' rsc='db-clone' node='b' score='-INFINITY'/>",
		  "app-clone", true },
		{ ORDER("db-clone", "first-action='promote'"), "app-clone", true },
		{ ORDER("mounts", ""), .misordered = "" },
		{ ORDER("drbd", ""), .misordered = "app-clone" },
		{ ORDER("drbd", ""), "", true },
		{ ORDER("drbd",
			"") "<rsc_colocation rsc='app-clone' with-rsc='drbd' score='INFINITY'/>",
		  .misordered = "" },
		{ "<rsc_order><resource_set>" REFS("app-clone",
						   "db-clone") "</resource_set></rsc_order>",
		  .misordered = "db-clone" },
		{ "<rsc_order><resource_set><resource_ref id='mounts'/></resource_set><resource_set sequential='false'>" REFS(
			  "app-clone", "db-clone") "</resource_set></rsc_order>",
		  .misordered = "" },
		{ "<rsc_order><resource_set><resource_ref id='drbd'/></resource_set><resource_set sequential='false'>" REFS(
			  "app-clone", "db-clone") "</resource_set></rsc_order>",
		  .misordered = "db-clone app-clone" },
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct cib c = { .pool = { .give_up = ops.give_up, .ctx = &host } };

		c.doc = xml_parse(FORMAT(
			&agent,
			"<cib><configuration><nodes><node uname='a'/><node uname='b'/>%s</nodes><resources>" VM(
				"db")
				VM("app") "<clone id='mounts'><primitive id='m'/></clone><clone id='drbd'><primitive id='d'/><meta_attributes><nvpair name='clone-max' value='2'/></meta_attributes></clone>"
					  "</resources><constraints>%s</constraints><tags><tag id='databases'><obj_ref id='db-clone'/></tag></tags>"
					  "<rsc_defaults><meta_attributes><nvpair name='interleave' value='true'/></meta_attributes></rsc_defaults></configuration></cib>",
			rows[i].on_two_nodes ? "" : "<node uname='c'/>", rows[i].constraints));
		if (!same(cib_misordered_vms(&c), rows[i].misordered))
			fail_msg("%s: '%s'", rows[i].constraints, cib_misordered_vms(&c));
		cib_free(&c);
	}
}

/* ---- the cluster's ticket ---- */

static void leads(struct turn *t)
{
	STEP(t, STEP_RESULT, .reply = ra_why_not_leading(t) == NULL ? REPLY_DONE : REPLY_REFUSED);
}

static bool leads_with(const char *ticket)
{
	assert_int_equal(RUN(.kind = STEP_RECORD_TICKET, .text = ticket), REPLY_DONE);
	return RUN(.phase = leads) == REPLY_DONE;
}

static void a_guest_goes_on_alone_only_if_its_backup_is_known_not_to_have(void **state)
{
	(void)state;
	cib_with("", "");
	assert_true(cluster_parse_ticket(&agent.cluster, "4 protected(a,b)",
					 &agent.facts.status.ticket));
	assert_true(leads_with("4 protected(a,b)"));
	assert_true(leads_with("3 alone(b)"));
	assert_false(leads_with("4 alone(b)"));
	assert_true(leads_with("a typing error"));
	ops.run = count_run;
	agent_forget(&agent);
	assert_int_equal(RUN(.phase = leads), REPLY_REFUSED);
}

/* Whether a backup whose peer is promoted, when told of a start, goes on to look for another peer. */
static bool seeks_peer(bool peer_stops)
{
	struct facts *f = &agent.facts;
	struct step queue[64] = { { .phase = ra_notify } };
	node_set peer = cluster_named(&agent.cluster, "b");
	size_t n = 1;

	memset(f->known, true, sizeof(f->known));
	f->asked = REPLY_DONE;
	f->status =
		(struct remusd_status){ .state = BACKUP_EMPTY, .is_backup = true, .peer = peer };
	f->config[CONFIG_RUNNING].has_spare_nodes = f->call.is_post = true;
	f->call.notified = ACTION_START;
	for (size_t i = 0; i < n; i++) {
		struct turn t =
			ra_turn(f, &agent.record,
				&(struct memo){ .plan = { .promoted = peer,
							  .stops = peer_stops ? peer : 0 } });

		if (queue[i].phase == ra_replace_peer)
			return true;
		t.added = queue + n;
		t.room = (unsigned int)(ARRAY_LEN(queue) - n);
		if (queue[i].phase != NULL && queue[i].phase != ra_publish)
			queue[i].phase(&t);
		n += t.n_added;
	}
	return false;
}

static void a_backup_stays_with_the_guests_node_unless_that_stops(void **state)
{
	(void)state;
	assert_false(seeks_peer(false));
	assert_true(seeks_peer(true));
}

/* ---- node attributes ---- */

static const char *written;

static int note_name(void *ctx, const struct agent_program *program, const char **output)
{
	(void)ctx;
	for (const char *const *word = program->argv; *word != NULL; word++)
		if (same(*word, "-n") || same(*word, "--name"))
			written = FORMAT(&agent, "%s %s ", written, word[1]);
	*output = "";
	return 0;
}

/* Most appear only after some failure, so a cluster would show few of them. */
static void each_attribute_of_a_release_is_still_written(void **state)
{
	const char *top = getenv("top_srcdir");
	FILE *released =
		fopen(FORMAT(&agent, "%s/tests/nodes/released/attributes", top ? top : "."), "re");
	unsigned int names = 0;
	char name[64];

	(void)state;
	assert_non_null(released);
	ops.run = note_name;
	written = "";
	for (int topic = 0; topic < TOPICS; topic++)
		RUN(.kind = STEP_TELL, .topic = topic, .text = "1");
	RUN(.kind = STEP_TELL_PARAMETERS);
	RUN(.kind = STEP_RECORD_TICKET, .text = "1 alone(a)");
	for (; fscanf(released, "%63s", name) == 1; names++)
		if (strstr(written, FORMAT(&agent, " remus-no-such-vm-%s ", name)) == NULL)
			fail_msg("%s is not among%s", name, written);
	assert_int_not_equal(names, 0);
	assert_int_equal(fclose(released), 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(no_step_is_taken_without_a_permit),
		TEST(a_record_of_version_0_4_0_is_read_and_written),
		TEST(a_change_keeps_what_another_call_has_written),
		TEST(a_file_is_read_as_remusd_reads_it_despite_its_errors),
		TEST(parameters_replace_lines_and_the_others_keep_their_numbers),
		TEST(a_backup_stays_with_the_guests_node_unless_that_stops),
		TEST(operations_become_as_they_were_written),
		TEST(a_stop_that_is_listed_as_failed_stays_blocked),
		TEST(a_guest_goes_on_alone_only_if_its_backup_is_known_not_to_have),
		TEST(only_an_order_after_a_partial_clone_ends_the_interleaving),
		TEST(each_attribute_of_a_release_is_still_written),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
