/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * test_witness_apart.c - a witness's answers by way of a process without rights, and
 * without it: the same.  The witness is a few lines of HTTP on this test's own loop.
 */
#include <config.h>

#include <errno.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <netinet/in.h>
#include <poll.h>
#include <qb/qbdefs.h>
#include <qb/qbloop.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cmocka.h>

#include "confined.h"
#include "key_file.h"
#include "sandbox.h"
#include "witness_client.h"
#include "witness_auth.h"

#define NAME "remusd-http"
#define BIG 100000 /* bytes of an answer */

static struct {
	qb_loop_t *loop;
	struct witness_client *client;
	char key_path[64];
	struct witness_key key;
	int listener;
	struct caller *callers;

	/* what the witness says */
	int status;
	const char *body; /* NULL: nothing at all */
	bool forged;

	int done, rc;
	char why[256], said[64];
	size_t said_bytes;
	bool free_it; /* in done */
} w;

/* ---- the witness ---- */

struct caller {
	struct caller *next;
	int fd; /* -1: closed */
	char text[WITNESS_BODY_MAX + 4096];
	size_t bytes;
};

static void answer(int fd, const struct caller *c, const char *body)
{
	static const char name[] = WITNESS_AUTH_HEADER ": ";
	const char *at = strstr(c->text, name);
	char value[WITNESS_AUTH_MAX], *text = NULL;
	struct witness_auth auth;
	int n;

	assert_non_null(at);
	assert_int_equal(sscanf(at + sizeof(name) - 1, "%319[^\r]", value), 1);
	assert_int_equal(witness_auth_from_header(&auth, value), 0);
	assert_int_equal(witness_auth_check(&auth, &w.key, "POST", "/v1/x", body,
					    strlen(body)), 0);
	assert_int_equal(witness_auth_answer(&auth, &w.key, 200, w.body,
					     strlen(w.body), value), 0);
	if (w.forged)
		value[strlen(value) - 1] ^= 1;
	n = asprintf(&text, "HTTP/1.1 %d x\r\n%s%s\r\nContent-Length: %zu\r\n\r\n"
		     "%s", w.status, name, value, strlen(w.body), w.body);
	for (int at_byte = 0; at_byte < n;) {
		ssize_t r = send(fd, text + at_byte, (size_t)(n - at_byte),
				 MSG_NOSIGNAL);

		assert_true(r > 0);
		at_byte += (int)r;
	}
	free(text);
}

static int32_t on_bytes(int32_t fd, int32_t revents, void *data)
{
	struct caller *c = data;
	ssize_t n = recv(fd, c->text + c->bytes,
			 sizeof(c->text) - 1 - c->bytes, MSG_DONTWAIT);
	const char *body, *len;

	(void)revents;
	if (n <= 0) {
		qb_loop_poll_del(w.loop, fd);
		close(fd);
		c->fd = -1;
		return 0;
	}
	c->bytes += (size_t)n;
	c->text[c->bytes] = '\0';
	body = strstr(c->text, "\r\n\r\n");
	len = strstr(c->text, "Content-Length: ");
	if (w.body == NULL || body == NULL || len == NULL ||
	    strlen(body + 4) < strtoul(len + 16, NULL, 10))
		return 0;
	answer(fd, c, body + 4);
	c->bytes = 0;
	return 0;
}

static int32_t on_call(int32_t fd, int32_t revents, void *data)
{
	struct caller *c = calloc(1, sizeof(*c));

	(void)revents;
	(void)data;
	c->fd = accept(fd, NULL, NULL);
	assert_true(c->fd >= 0);
	c->next = w.callers;
	w.callers = c;
	qb_loop_poll_add(w.loop, QB_LOOP_MED, c->fd, POLLIN, c, on_bytes);
	return 0;
}

/* ---- the node ---- */

static int set_up(void **state)
{
	struct witness_client_config c = {
		.self = "alpha", .witnesses = 1, .timeout_ms = 60000,
	};
	struct sockaddr_in a = { .sin_family = AF_INET };
	socklen_t bytes = sizeof(a);
	char err[256] = "thirty-two bytes that are no secret";
	int fd;

	memset(&w, 0, sizeof(w));
	w.status = 200;
	w.body = "{\"x\":1}";
	w.loop = qb_loop_create();
	strcpy(w.key_path, "/tmp/test_witness_apart.XXXXXX");
	fd = mkstemp(w.key_path);
	assert_int_equal(write(fd, err, 32), 32);
	close(fd);
	assert_int_equal(key_file_read(w.key_path, w.key.bytes, &w.key.count,
				       err, sizeof(err)), 0);
	a.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
	w.listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	assert_int_equal(bind(w.listener, (struct sockaddr *)&a, bytes), 0);
	assert_int_equal(listen(w.listener, 5), 0);
	getsockname(w.listener, (struct sockaddr *)&a, &bytes);
	qb_loop_poll_add(w.loop, QB_LOOP_MED, w.listener, POLLIN, NULL,
			 on_call);
	strcpy(c.witness[0].name, "w1");
	snprintf(c.witness[0].url, sizeof(c.witness[0].url),
		 "http://127.0.0.1:%d", ntohs(a.sin_port));
	c.key_file = w.key_path;
	assert_int_equal(witness_client_new(&w.client, &c, w.loop, err,
					    sizeof(err)), 0);
	assert_int_equal(child_of(getpid(), NAME) != 0, *state != NULL);
	assert_int_equal(sandbox_gaps()[0] == '\0', *state != NULL);
	return 0;
}

static void stop_listening(void)
{
	if (w.listener < 0)
		return;
	qb_loop_poll_del(w.loop, w.listener);
	close(w.listener);
	w.listener = -1;
}

static int take_down(void **state)
{
	(void)state;
	witness_client_free(w.client);
	assert_int_equal(child_of(getpid(), NAME), 0);
	stop_listening();
	for (struct caller *c = w.callers, *next; c != NULL; c = next) {
		next = c->next;
		if (c->fd >= 0)
			close(c->fd);
		free(c);
	}
	qb_loop_destroy(w.loop);
	unlink(w.key_path);
	return 0;
}

static void on_done(void *ctx, unsigned int witness, int rc, const json_t *body,
		    const char *why)
{
	char *text = body == NULL ? NULL : json_dumps(body, JSON_COMPACT);

	assert_null(ctx);
	assert_int_equal(witness, 0);
	w.done++;
	w.rc = rc;
	snprintf(w.why, sizeof(w.why), "%s", why);
	snprintf(w.said, sizeof(w.said), "%.63s", text == NULL ? "" : text);
	w.said_bytes = text == NULL ? 0 : strlen(text);
	free(text);
	if (w.free_it) {
		witness_client_free(w.client);
		w.client = NULL;
	}
	qb_loop_stop(w.loop);
}

static void post(void)
{
	json_t *o = json_pack("{s:i}", "y", 2);

	assert_int_equal(witness_client_post(w.client, 0, "/v1/x", o, on_done,
					     NULL), 0);
	json_decref(o);
}

static void ask(int rc, const char *why)
{
	int before = w.done;

	post();
	while (w.done == before)
		qb_loop_run(w.loop);
	assert_int_equal(w.rc, rc);
	assert_string_equal(w.why, why);
}

/* ---- the tests ---- */

static void answers_are_told(void **state)
{
	char *big = malloc(BIG + 1);

	(void)state;
	ask(0, "");
	assert_string_equal(w.said, "{\"x\":1}");
	memset(big, 'a', BIG);
	memcpy(big, "{\"x\":\"", 6);
	strcpy(big + BIG - 2, "\"}");
	w.body = big;
	ask(0, "");
	assert_int_equal(w.said_bytes, BIG);
	free(big);
}

static void what_is_not_signed_is_no_answer(void **state)
{
	(void)state;
	w.forged = true;
	ask(-EBADMSG, "the reply's signature is wrong");
	w.status = 503;
	w.body = "{\"error\":\"later\\u0007\"}";
	ask(-EBUSY, "HTTP status 503: later?");
	w.body = "[[[[[[[[[[[[[[[[[[[[[[";
	ask(-EBUSY, "HTTP status 503: no reason given");
}

static void nobody_there_is_told_as_such(void **state)
{
	int before = w.done;

	(void)state;
	stop_listening();
	post();
	while (w.done == before)
		qb_loop_run(w.loop);
	assert_int_equal(w.rc, -ECONNREFUSED);
}

static void the_client_may_end_in_its_answer(void **state)
{
	(void)state;
	w.free_it = true;
	post();
	ask(0, "");
	assert_int_equal(w.done, 1);
}

/* Two requests are under way: both end, and the next one goes to a confined successor. */
static void loses_its_process(int sig)
{
	pid_t pid = child_of(getpid(), NAME);

	ask(0, "");
	has_no_rights(pid);
	w.body = NULL;
	assert_int_equal(kill(pid, SIGSTOP), 0);
	post();
	post();
	assert_int_equal(kill(pid, sig), 0);
	w.done = 0;
	while (w.done < 2)
		qb_loop_run(w.loop);
	assert_int_equal(w.rc, -EIO);
	w.body = "{}";
	ask(0, "");
	assert_int_equal(kill(pid, 0), -1);
	has_no_rights(child_of(getpid(), NAME));
}

static void a_killed_process_is_replaced(void **state)
{
	(void)state;
	loses_its_process(SIGKILL);
}

static void a_stopped_process_is_replaced(void **state)
{
	(void)state;
	loses_its_process(SIGSTOP);
}

/* From here on this host has no seccomp(2). */
static int take_seccomp_away(void **state)
{
	struct sock_filter code[] = {
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_seccomp, 0, 1),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | ENOSYS),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
	};
	struct sock_fprog program = { ARRAY_LEN(code), code };

	(void)state;
	return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0 ||
	       prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) < 0;
}

static int apart = 1;

#define HERE(name) { #name, name, set_up, take_down, NULL }
#define APART(name) { #name " (apart)", name, set_up, take_down, &apart }

int main(void)
{
#ifdef HAVE_LIBCURL
	const struct CMUnitTest here[] = {
		HERE(answers_are_told),
		HERE(what_is_not_signed_is_no_answer),
		HERE(nobody_there_is_told_as_such),
		HERE(the_client_may_end_in_its_answer),
	};
	const struct CMUnitTest confined[] = {
		APART(answers_are_told),
		APART(what_is_not_signed_is_no_answer),
		APART(nobody_there_is_told_as_such),
		APART(the_client_may_end_in_its_answer),
		APART(a_killed_process_is_replaced),
		APART(a_stopped_process_is_replaced),
	};
	int failed;

	alarm(300);
	failed = cmocka_run_group_tests(confined, NULL, NULL);
	return failed + cmocka_run_group_tests(here, take_seccomp_away, NULL);
#else
	puts("built without libcurl");
	return 77;
#endif
}
