/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The real remusctl against a server that plays remusd: what it asks, what it
 * prints, and above all its exit codes.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>

#include <fcntl.h>
#include <poll.h>
#include <qb/qbloop.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "ipc.h"
#include "../qb_leftovers.h"
#include "run_remusctl.h"
#include "status.h"

#define REASON "it's \"so\" $(exit 9) `exit 9` \\"

static pid_t server;

/* ---- the server ---- */

/* Of the server: it hands over when asked to demote, else it dies. */
static bool hands_over;
/* Statuses since it was asked to protect, which it does twice only. */
static unsigned int since_protect, protections;
/* Its disks' sync changes by so much with each status, and ends after DISK_LOOKS; 0: it has none. */
static int disks_step;
static unsigned int looks;
#define DISK_LOOKS 10

static void play_status(struct ipc_request *req)
{
	struct vm_status s = {
		.vm = vm, .node = "alpha", .role = ROLE_PRIMARY,
		.state = STATE_SYNCING, .generation = 3,
		.reason = REASON,
		.ticket = "protected(alpha,beta)", .epoch_committed = 41,
		.interval_ms = 25, .pause_us = { 900, 1500, 2500 },
		.dirty_pages = { 100, 200, 300 }, .ack_us = { 1, 2, 3000000 },
		.bytes_raw = 8192000, .bytes_sent = 1024000,
		.gate = { .held = 5, .released = 6, .dropped = 7 },
		.gate_name = "relay", .gate_state = GATE_HOLDING,
		.peer = "beta", .peer_address = "192.0.2.2:7070",
		.link_up = true, .rtt_us = 120, .sync_done_pages = 25,
		.sync_total_pages = 100, .driver = "fake", .tracker = "none",
		.compression = COMPRESSION_AUTO, .codec = COMPRESSION_TIGHT,
		.encode_threads = 2,
	};

	if (since_protect > 0 && since_protect++ > 3)
		s.state = STATE_PROTECTED;
	if (disks_step != 0) {
		s.disks_differ_bytes = (uint64_t)(100 + disks_step * (int)looks);
		s.state = ++looks > DISK_LOOKS ? STATE_PROTECTED : STATE_SYNCING;
	}
	if (hands_over) {
		s.role = ROLE_BACKUP;
		s.link_up = false;
	}
	ipc_reply_ok(req, status_to_json(&s));
}

static void handle(void *ctx, struct ipc_request *req, const char *cmd,
		   const json_t *args)
{
	char *text;

	(void)ctx;
	if (strcmp(cmd, "status") == 0)
		play_status(req);
	else if (strcmp(cmd, "start") == 0)
		ipc_reply_error(req, "the guest runs already");
	else if (strcmp(cmd, "checkpoint") == 0)
		return; /* and never answer */
	else if (strcmp(cmd, "demote") == 0 && !hands_over)
		_exit(0);
	else {
		since_protect = strcmp(cmd, "protect") == 0 &&
				++protections <= 2;
		/* say what was asked */
		text = json_dumps(args, JSON_SORT_KEYS | JSON_COMPACT);
		ipc_reply_ok(req, json_pack("{s:s}", "message", text));
		free(text);
	}
}

static void run_server(int ready_fd)
{
	qb_loop_t *loop = qb_loop_create();
	struct ipc_server *s;
	char err[256];

	prctl(PR_SET_PDEATHSIG, SIGKILL);
	if (ipc_server_start(&s, loop, vm, 0, handle, NULL, err,
			     sizeof(err)) < 0 ||
	    write(ready_fd, "r", 1) != 1)
		_exit(8);
	qb_loop_run(loop);
	_exit(0);
}

static int begin(void **state)
{
	static unsigned int serial;
	int fds[2];
	char c;

	(void)state;
	snprintf(vm, sizeof(vm), "ctl%d-%u", (int)getpid(), serial++);
	if (pipe2(fds, O_CLOEXEC) < 0)
		return -1;
	fflush(NULL);
	server = fork();
	if (server == 0)
		run_server(fds[1]);
	close(fds[1]);
	if (read(fds[0], &c, 1) != 1)
		return -1;
	close(fds[0]);
	return 0;
}

static int end(void **state)
{
	(void)state;
	kill(server, SIGKILL);
	waitpid(server, NULL, 0);
	qb_leftovers_remove(server);
	return 0;
}

/* ---- the tests ---- */

static const struct {
	const char *words, *want;
} misuse[] = {
	{ "", "a command is missing (remusctl help)" },
	{ "dance", "unknown command 'dance' (remusctl help)" },
	{ "stauts VM", "unknown command 'stauts': did you mean status?" },
	{ "status", "status needs a VM name (remusctl list)" },
	{ "status ../x", "'../x' is not the name of a VM (remusctl list)" },
	{ "stop VM --wait", "stop does not take --wait" },
	{ "status VM extra", "status does not take 'extra' (remusctl help)" },
	{ "list extra", "list does not take 'extra' (remusctl help)" },
	{ "--bogus status VM",
	  "unknown option, or one without its value: '--bogus' (remusctl help)" },
	{ "--timeout 0 status VM",
	  "--timeout must be 1 to 3600 seconds, not '0'" },
	{ "--timeout x status VM",
	  "--timeout must be 1 to 3600 seconds, not 'x'" },
	{ "status VM --timeout",
	  "unknown option, or one without its value: '--timeout' (remusctl help)" },
	{ "--count 0 top VM", "--count must be a number from 1, not '0'" },
	{ "stop VM --peer-is-dead", "stop does not take --peer-is-dead" },
	{ "protect VM --peer-is-dead",
	  "protect does not take --peer-is-dead" },
	{ "set VM", "set needs interval=TIME, peer=NODE, recover=PROGRAMS or "
		    "compression=off|fast|tight|auto|on" },
	{ "set VM interval=4",
	  "interval must be a time from 5ms to 10000ms, or auto, not '4'" },
	{ "set VM interval=10001",
	  "interval must be a time from 5ms to 10000ms, or auto, not '10001'" },
	{ "set VM interval=", "interval must be a time from 5ms to 10000ms, or auto, not "
			      "''" },
	{ "set VM compression=yes",
	  "compression must be one of off|fast|tight|auto|on, not 'yes'" },
	{ "set VM memory=1G",
	  "'memory=1G' cannot be set: use interval=TIME, peer=NODE, recover=PROGRAMS or "
	  "compression=off|fast|tight|auto|on" },
	{ "set VM interval=50 bogus",
	  "'bogus' cannot be set: use interval=TIME, peer=NODE, recover=PROGRAMS or "
	  "compression=off|fast|tight|auto|on" },
};

static void wrong_usage_is_2(void **state)
{
	(void)state;
	for (size_t i = 0; i < sizeof(misuse) / sizeof(*misuse); i++) {
		assert_int_equal(ctl(misuse[i].words), 2);
		assert_err("remusctl: %s\n", misuse[i].want);
		assert_out("%s", "");
	}
}

static void a_refusal_is_1(void **state)
{
	json_t *j;

	(void)state;
	assert_int_equal(ctl("start VM"), 1);
	assert_err("remusctl: %s: the guest runs already\n", vm);
	assert_out("%s", "");
	assert_int_equal(ctl("--json start VM"), 1);
	assert_err("remusctl: %s: the guest runs already\n", vm);
	j = json_loads(out, 0, NULL);
	assert_true(json_is_false(json_object_get(j, "ok")));
	assert_string_equal(json_string_value(json_object_get(j, "error")),
			    "the guest runs already");
	assert_int_equal(json_integer_value(json_object_get(j, "exit")), 1);
	json_decref(j);
}

static void nobody_there_is_3_and_never_called_stopped(void **state)
{
	static const char *const cmds[] = {
		"status", "start", "stop", "protect", "activate", "demote",
		"checkpoint", "alone", "top", "set",
	};
	char words[128];

	(void)state;
	for (size_t i = 0; i < sizeof(cmds) / sizeof(*cmds); i++) {
		snprintf(words, sizeof(words), "--config-dir DIR %s no-such-vm%s",
			 cmds[i],
			 strcmp(cmds[i], "set") == 0 ? " interval=50" : "");
		assert_int_equal(ctl(words), 3);
		assert_err("remusctl: no-such-vm: no remusd of no-such-vm "
			   "answers on this node, and there is no %s/no-such-vm"
			   ".conf: 'remusctl list' shows the VMs\n", dir);
		assert_out("%s", "");
	}
	assert_int_equal(ctl("--json status no-such-vm"), 3);
	has("\"exit\": 3");
	assert_null(strstr(out, "stopped"));
}

/* A stopped remusd and a mistyped name. */
static void a_name_is_looked_up_when_nobody_answers(void **state)
{
	(void)state;
	put("asleep.conf", "");
	assert_int_equal(ctl("--config-dir DIR status asleep"), 3);
	has_err("answers on this node: start it with 'systemctl start "
		"remusd@asleep'");
	assert_int_equal(ctl("--config-dir DIR status asleeep"), 3);
	has_err("asleeep.conf: did you mean asleep?\n");
	drop("asleep.conf");
}

static void a_remusd_that_hangs_is_3(void **state)
{
	(void)state;
	kill(server, SIGSTOP);
	assert_int_equal(waitpid(server, NULL, WUNTRACED), server);
	assert_int_equal(ctl("--timeout 200ms status VM"), 3);
	assert_err("remusctl: %s: the remusd of %s hangs: it does not "
		   "answer: see 'journalctl -t remusd'\n", vm, vm);
	assert_out("%s", "");
}

static void no_answer_in_time_is_4(void **state)
{
	(void)state;
	assert_int_equal(ctl("--timeout 300ms checkpoint VM"), 4);
	assert_err("remusctl: %s: no reply in time; the outcome is unknown: see 'remusctl status "
		   "%s'\n", vm, vm);
	assert_out("%s", "");
	assert_int_equal(ctl("-j --timeout 300ms checkpoint VM"), 4);
	has("\"exit\": 4");
}

static void a_remusd_that_dies_before_its_answer_is_4(void **state)
{
	(void)state;
	assert_int_equal(ctl("demote VM"), 4);
	assert_err("remusctl: %s: remusd exited before it replied; the outcome is unknown: see "
		   "'remusctl status %s'\n", vm, vm);
	assert_out("%s", "");
}

static void requests_carry_what_was_said(void **state)
{
	(void)state;
	assert_int_equal(ctl("stop VM"), 0);
	assert_out("%s: stop: done: {\"cmd\":\"stop\"}\n", vm);
	assert_int_equal(ctl("protect VM"), 0);
	assert_out("%s: protect: done: {\"cmd\":\"protect\"}\n", vm);
	assert_int_equal(ctl("activate VM"), 0);
	assert_out("%s: activate: done: {\"cmd\":\"activate\"}\n", vm);
	assert_int_equal(ctl("activate VM --peer-is-dead"), 0);
	assert_out("%s: activate: done: {\"attended\":true,\"cmd\":\"activate\",\"peer_is_dead\":true}\n", vm);
	assert_int_equal(ctl("--peer-is-dead alone VM"), 0);
	assert_out("%s: alone: done: {\"attended\":true,\"cmd\":\"alone\",\"peer_is_dead\":true}\n", vm);
	assert_int_equal(ctl("alone VM"), 0);
	assert_out("%s: alone: done: {\"cmd\":\"alone\"}\n", vm);
	assert_int_equal(ctl("set VM interval=2s compression=off"), 0);
	assert_out("%s: set: done: {\"cmd\":\"set\",\"compression\":\"off\","
		   "\"interval\":\"2s\"}\n", vm);
	assert_err("%s", "");
}

static void protect_waits_until_it_is(void **state)
{
	(void)state;
	assert_int_equal(ctl("protect VM --wait"), 0);
	assert_out("%s: protect: done: protected by beta\n", vm);
	/* Nothing moves any more. */
	assert_int_equal(ctl("stop VM"), 0);
	assert_int_equal(ctl("protect VM --wait --json"), 0);
	has("\"state\": \"protected\"");
	assert_int_equal(ctl("protect VM --wait --timeout 1s"), 1);
	has_err("not protected: primary, syncing 25 % (" REASON "): see 'remusctl status ");
}

static int begin_with_disks(void **state)
{
	int rc;

	disks_step = *(int *)*state;
	rc = begin(state);
	disks_step = 0;
	return rc;
}

/* The looks take longer than the timeout, and nothing else changes. */
static void only_disks_that_converge_are_progress(void **state)
{
	assert_int_equal(ctl("protect VM --wait --timeout 1s"), *(int *)*state < 0 ? 0 : 1);
}

/* The line goes away when it is done. */
static void a_copy_is_followed_on_a_terminal(void **state)
{
	const char *src = getenv("top_srcdir");
	char words[9000];
	size_t n;
	FILE *f;

	(void)state;
	snprintf(words, sizeof(words), "TERM=xterm python3 '%s/tests/ctl/on_terminal.py' 80x24 see "
		 "'memory  25 %% [####............]' -- '%s' protect %s --wait",
		 src == NULL ? "." : src, program, vm);
	f = popen(words, "r");
	assert_non_null(f);
	n = fread(out, 1, sizeof(out) - 1, f);
	out[n] = '\0';
	if (WEXITSTATUS(pclose(f)) == 127) {
		print_message("no python3\n");
		skip();
	}
	has("\r\033[K");
	has(": protect: done: protected by beta\r\n");
}

static int begin_handing_over(void **state)
{
	int rc;

	hands_over = true;
	rc = begin(state);
	hands_over = false;
	return rc;
}

static void demote_tells_where_to_go_on(void **state)
{
	(void)state;
	assert_int_equal(ctl("demote VM"), 0);
	assert_out("%s: demote: done: {\"cmd\":\"demote\"}\n%s: runs nowhere "
		   "until 'remusctl activate %s' on beta\n", vm, vm, vm);
	assert_int_equal(ctl("demote VM --end"), 0);
	assert_null(strstr(out, "activate"));
}

/* Its lines are for eval: nothing in a value may become a command. */
static void status_is_for_a_shell(void **state)
{
	(void)state;
	assert_int_equal(ctl("status VM --shell"), 0);
	assert_non_null(strstr(out, "remus_state='syncing'\n"));
	assert_non_null(strstr(out, "remus_link_up='true'\n"));
	assert_non_null(strstr(out, "remus_pause_us_p99='1500'\n"));
	assert_non_null(strstr(out, "remus_gate_state='holding'\n"));
	assert_non_null(strstr(out, "remus_ratio='8.00'\n"));
	assert_non_null(strstr(out, "remus_reason='it'\\''s \"so\" "
				    "$(exit 9) `exit 9` \\'\n"));
	for (const char *line = out; *line != '\0';
	     line = strchr(line, '\n') + 1)
		assert_int_equal(strncmp(line, "remus_", 6), 0);
	assert_int_equal(ctl("status VM --shell --json"), 2);
	assert_int_equal(ctl("stop VM --shell"), 2);
	assert_int_equal(ctl("keep VM --end"), 2);
	assert_int_equal(ctl("stop VM --generation-above 3"), 2);
	assert_int_equal(ctl("start VM --generation-above x"), 2);
}

static void status_is_text_or_json(void **state)
{
	json_t *j;

	(void)state;
	assert_int_equal(ctl("status VM"), 0);
	has(" on alpha: primary, syncing 25 % (" REASON ")\n");
	has("beta 192.0.2.2:7070, connected, round trip 120 us\n");
	has("protected(alpha,beta), generation 3\n");
	has("41 committed; 0 checkpoints, one every 25 ms; lag 0 ms\n");
	has("pause      p50 900 us, p99 1.5 ms, max 2.5 ms\n");
	has("ack        p50 1 us, p99 2 us, max 3.0 s\n");
	has("dirty      p50 100, p99 200, max 300 pages\n");
	has("1.0 MB sent for 8.2 MB of pages: ratio 8.00, compression auto, now\n"
	    "             tight, 2 threads\n");
	has("relay, holding: held 5, released 6, dropped 7\n");
	assert_int_equal(ctl("status VM --json"), 0);
	j = json_loads(out, 0, NULL);
	assert_string_equal(json_string_value(json_object_get(j, "vm")), vm);
	assert_string_equal(json_string_value(json_object_get(j, "state")),
			    "syncing");
	assert_true(json_is_true(json_object_get(j, "ok")));
	json_decref(j);
}

static void check_tells_good_from_bad(void **state)
{
	char words[600];

	(void)state;
	put("key", "0123456789abcdef0123456789abcdef");
	put_conf("good", "key");
	put_conf("bad", "nokey");
	assert_int_equal(ctl("--config-dir DIR check good"), 0);
	assert_out("%s/good.conf: good\n", dir);
	snprintf(words, sizeof(words), "check %s/good.conf", dir);
	assert_int_equal(ctl(words), 0);
	assert_int_equal(ctl("--config-dir DIR check bad"), 2);
	has_err("/bad.conf:6: key_file '");
	has_err("/nokey': No such file or directory: make one with 'head -c 32 "
		"/dev/urandom', the same for both nodes\n");
	assert_int_equal(ctl("--config-dir DIR check none"), 2);
	assert_err("remusctl: %s/none.conf: No such file or directory: "
		   "'remusctl list' shows the VMs\n", dir);
	drop("key"), drop("good.conf"), drop("bad.conf");
}

static void list_shows_who_answers_and_who_does_not(void **state)
{
	char conf[64], line[256];
	json_t *j, *vms, *one;

	(void)state;
	put("key", "0123456789abcdef0123456789abcdef");
	put_conf("asleep", "key");
	put_conf(vm, "nokey");
	put("README", "no definition\n");
	assert_int_equal(ctl("--config-dir DIR list"), 0);
	has(" Name ");
	has("\n asleep ");
	has("  unknown\n      no remusd of asleep answers on this node: start it with ");
	snprintf(line, sizeof(line), "\n %s   running   beta         syncing  25 %% [##........]\n",
		 vm);
	has(line);
	has("nokey': No such file or directory: make one");
	assert_null(strstr(out, "README"));
	assert_int_equal(ctl("--json --config-dir DIR list"), 0);
	j = json_loads(out, 0, NULL);
	vms = json_object_get(j, "vms");
	assert_int_equal(json_array_size(vms), 2);
	one = json_array_get(vms, 0);
	assert_true(json_is_false(json_object_get(one, "answers")));
	assert_null(json_object_get(one, "state"));
	one = json_array_get(vms, 1);
	assert_true(json_is_true(json_object_get(one, "answers")));
	assert_string_equal(json_string_value(json_object_get(one, "role")),
			    "primary");
	json_decref(j);
	assert_int_equal(ctl("--config-dir /no/such/dir list"), 2);
	snprintf(conf, sizeof(conf), "%s.conf", vm);
	drop("key"), drop("asleep.conf"), drop(conf), drop("README");
}

static void top_in_a_pipe_is_lines(void **state)
{
	const char *nl;

	(void)state;
	assert_int_equal(ctl("--count 2 top VM"), 0);
	has(": primary, syncing 25 % (" REASON "); epoch 41; pause_us p50 900 p99 1500; "
	    "dirty_pages p50 100 p99 200; ratio 8.00; lag_ms 0; held 5;");
	assert_null(strchr(out, '\033'));
	nl = strchr(out, '\n');
	assert_non_null(nl);
	assert_non_null(strchr(nl + 1, '\n'));
	assert_int_equal(strlen(strchr(nl + 1, '\n')), 1);
}

static void help_and_version(void **state)
{
	(void)state;
	assert_int_equal(ctl("help"), 0);
	has("usage: remusctl");
	assert_int_equal(ctl("--help"), 0);
	has("usage: remusctl");
	assert_int_equal(ctl("--version"), 0);
	has("remusctl (remus-ha) ");
	assert_int_equal(ctl("version --json"), 0);
	has("\"version\"");
}

#define WITH_SERVER(f) cmocka_unit_test_setup_teardown(f, begin, end)

int main(void)
{
	const struct CMUnitTest tests[] = {
		WITH_SERVER(wrong_usage_is_2),
		WITH_SERVER(a_refusal_is_1),
		cmocka_unit_test(nobody_there_is_3_and_never_called_stopped),
		cmocka_unit_test(a_name_is_looked_up_when_nobody_answers),
		WITH_SERVER(a_remusd_that_hangs_is_3),
		WITH_SERVER(no_answer_in_time_is_4),
		WITH_SERVER(a_remusd_that_dies_before_its_answer_is_4),
		WITH_SERVER(requests_carry_what_was_said),
		WITH_SERVER(protect_waits_until_it_is),
		cmocka_unit_test_prestate_setup_teardown(only_disks_that_converge_are_progress,
							 begin_with_disks, end, &(int){ -1 }),
		cmocka_unit_test_prestate_setup_teardown(only_disks_that_converge_are_progress,
							 begin_with_disks, end, &(int){ 1 }),
		WITH_SERVER(a_copy_is_followed_on_a_terminal),
		cmocka_unit_test_setup_teardown(demote_tells_where_to_go_on,
						begin_handing_over, end),
		WITH_SERVER(status_is_for_a_shell),
		WITH_SERVER(status_is_text_or_json),
		cmocka_unit_test(check_tells_good_from_bad),
		WITH_SERVER(list_shows_who_answers_and_who_does_not),
		WITH_SERVER(top_in_a_pipe_is_lines),
		cmocka_unit_test(help_and_version),
	};

	return cmocka_run_group_tests(tests, find_program, drop_dir);
}
