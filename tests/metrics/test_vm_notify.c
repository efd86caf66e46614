/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What systemd is told of a machine, and whether stderr is the journal's. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "log.h"
#include "vm_notify.h"

static void line_is(const struct vm_status *s, const char *want)
{
	char line[200];

	notify_line(s, line, sizeof(line));
	assert_string_equal(line, want);
}

static void each_state_has_its_words(void **state)
{
	struct vm_status s = { .peer = "beta", .reason = "", .role = ROLE_PRIMARY,
			       .state = STATE_PROTECTED, .link_up = true };

	(void)state;
	line_is(&s, "runs here, protected by beta");
	s.state = STATE_SYNCING;
	s.sync_total_pages = 1000;
	s.sync_done_pages = 437;
	line_is(&s, "runs here, not protected: syncing to beta, 43 %");
	s.link_up = false;
	s.output_held_ms = 1;
	s.reason = "no route\nREADY=0";
	line_is(&s, "runs here, not protected, its output is held: no route READY=0");
	s = (struct vm_status){ .peer = "beta", .reason = "", .state = STATE_STANDBY };
	line_is(&s, "backup, could take over from beta");
	s.state = STATE_SYNCING;
	line_is(&s, "backup, empty: waits for beta");
	s.state = STATE_FAILED;
	s.reason = "it broke";
	line_is(&s, "failed: it broke");
}

static void told_is(int fd, const char *want)
{
	char text[600] = "";
	ssize_t n = recv(fd, text, sizeof(text) - 1, MSG_DONTWAIT);

	if (want == NULL)
		assert_true(n < 0 && errno == EAGAIN);
	else
		assert_string_equal(text, want);
}

static void systemd_is_told_once_of_each_line(void **state)
{
	struct sockaddr_un a = { .sun_family = AF_UNIX };
	int fd = socket(AF_UNIX, SOCK_DGRAM, 0), n;
	char name[64], pid[32];

	(void)state;
	n = snprintf(name, sizeof(name), "@remus-test-%d", (int)getpid());
	memcpy(a.sun_path + 1, name + 1, (size_t)n - 1);
	assert_int_equal(bind(fd, (struct sockaddr *)&a,
			      (socklen_t)(offsetof(struct sockaddr_un, sun_path) + (size_t)n)), 0);

	/* We are a child of what systemd started. */
	setenv("NOTIFY_SOCKET", name, 1);
	setenv("SYSTEMD_EXEC_PID", "1", 1);
	notify_init();
	assert_false(notify_wanted());
	assert_null(getenv("NOTIFY_SOCKET"));

	setenv("NOTIFY_SOCKET", name, 1);
	snprintf(pid, sizeof(pid), "%d", (int)getpid());
	setenv("SYSTEMD_EXEC_PID", pid, 1);
	notify_init();
	assert_true(notify_wanted());
	assert_null(getenv("NOTIFY_SOCKET")); /* an emulator's word would be refused */
	notify_status("one");
	notify_status("one");
	notify_status("two");
	told_is(fd, "READY=1\nSTATUS=one");
	told_is(fd, "READY=1\nSTATUS=two");
	told_is(fd, NULL);
	close(fd);
	notify_status("nobody is there"); /* and nothing happens */
}

static void the_journal_is_known_by_its_inode(void **state)
{
	char stream[64], more[80];
	struct stat st;
	int fd[2];

	(void)state;
	assert_int_equal(pipe(fd), 0);
	assert_int_equal(fstat(fd[1], &st), 0);
	snprintf(stream, sizeof(stream), "%llu:%llu", (unsigned long long)st.st_dev,
		 (unsigned long long)st.st_ino);
	snprintf(more, sizeof(more), "%s7", stream);
	assert_true(log_is_journal(stream, fd[1]));
	assert_false(log_is_journal(more, fd[1]));
	assert_false(log_is_journal(NULL, fd[1]));
	assert_false(log_is_journal("", fd[1]));
	assert_false(log_is_journal("8:x", fd[1]));
	close(fd[0]);
	close(fd[1]);
	assert_false(log_is_journal(stream, fd[1]));
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_state_has_its_words),
		cmocka_unit_test(systemd_is_told_once_of_each_line),
		cmocka_unit_test(the_journal_is_known_by_its_inode),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
