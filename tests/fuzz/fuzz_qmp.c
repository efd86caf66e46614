/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * fuzz_qmp.c - any bytes from QEMU's control socket, in pieces whose size the first byte picks.
 *
 * Commands are answered in their order and once; closed() comes once, and nothing after it.
 */
#include <errno.h>
#include <sys/socket.h>
#include <unistd.h>

#include "fuzz_input.h"
#include "qmp.h"

struct seen {
	unsigned int answers;
	bool closed;
};

static void on_event(void *ctx, const char *name, const json_t *data)
{
	(void)data;
	CHECK(!((struct seen *)ctx)->closed && name != NULL);
}

static void on_closed(void *ctx, int rc, const char *why)
{
	struct seen *s = ctx;

	CHECK(!s->closed && rc < 0 && why[0] != '\0');
	s->closed = true;
}

static void on_answer(struct seen *s, unsigned int nth, int rc, const json_t *value,
		      const char *why)
{
	CHECK(!s->closed && s->answers++ == nth);
	CHECK(rc == 0 ? value != NULL : rc == -EREMOTEIO && why[0] != '\0');
}

static void on_first(void *ctx, int rc, const json_t *value, const char *why)
{
	on_answer(ctx, 0, rc, value, why);
}

static void on_second(void *ctx, int rc, const json_t *value, const char *why)
{
	on_answer(ctx, 1, rc, value, why);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const struct qmp_ops ops = { .event = on_event, .closed = on_closed };
	static const struct qmp_command commands[] = {
		{ .name = "stop", .fn = on_first, .timeout_ms = 600000 },
		{ .name = "cont", .fn = on_second, .timeout_ms = 600000 },
	};
	qb_loop_t *loop = qb_loop_create();
	struct input in = { data, size };
	const size_t piece = 16 * (1 + input_number(&in, 1));
	struct seen s = { .answers = 0 };
	uint8_t buf[16 * 256];
	struct qmp *q;
	int fd[2];

	CHECK(loop != NULL && socketpair(AF_UNIX, SOCK_STREAM, 0, fd) == 0);
	CHECK(qmp_create(&q, loop, fd[0], &ops, &s) == 0 && qmp_send(q, commands, 2) == 0);
	while (in.left > 0 && !s.closed) {
		size_t n = piece < in.left ? piece : in.left;

		input_bytes(&in, buf, n);
		CHECK(send(fd[1], buf, n, MSG_NOSIGNAL) == (ssize_t)n);
		qmp_wait(q, 1);
	}
	accepted = s.answers == 2;
	close(fd[1]);
	if (!s.closed)
		qmp_wait(q, 1);
	CHECK(s.closed);
	qmp_destroy(q);
	qb_loop_destroy(loop);
	return 0;
}

static void make_seeds(void)
{
	seed_number(2, 1);
	seed_text("{\"QMP\": {\"version\": {}}}\r\n"
		  "{\"timestamp\": {\"seconds\": 17, \"microseconds\": 4}, \"event\": \"STOP\", "
		  "\"data\": {\"a\": [1, 2.5, null]}}\r\n"
		  "{\"return\": {}, \"id\": 1}\r\n\r\n"
		  "{\"error\": {\"class\": \"GenericError\", \"desc\": \"no\"}}\r\n");
	seed_end();
	seed_number(0, 1);
	seed_text("{\"return\": 1}\n{\"return\": 2}\n{\"return\": 3}\n"); /* one too many */
	seed_end();
}
