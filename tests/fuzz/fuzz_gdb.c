/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * fuzz_gdb.c - any bytes from QEMU's debugging stub, which then hangs up.  The first four bytes
 * pick the requests.
 *
 * Each call ends with one of its documented results, and changes count as made only when the stub
 * has sent "OK".
 */
#include <errno.h>
#include <sys/socket.h>
#include <unistd.h>

#include "fuzz_input.h"
#include "gdb.h"

#define REQUESTS 4
#define BYTES_MAX 65536 /* the socket takes them at once */

enum request { READ_REGS, DESCRIBE, CHANGE, CAN_WATCH, GO_ON, HIT, KINDS };

static int ask(struct gdb *g, enum request what, const struct input *stub)
{
	struct gdb_regs r;
	int rc;

	switch (what) {
	case READ_REGS:
		return gdb_read_regs(g, &r);
	case DESCRIBE:
		return gdb_describe(g);
	case CAN_WATCH:
		return gdb_can_watch(g, 0x1000);
	case GO_ON:
		return gdb_go_on(g);
	case HIT:
		return gdb_hit(g);
	default:
		gdb_set_reg(g, GDB_RAX, 1);
		gdb_write(g, 0x1000, "abc", 3);
		rc = gdb_flush(g);
		CHECK(rc != 0 || memmem(stub->at, stub->left, "$OK", 3) != NULL);
		return rc;
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct gdb g;
	struct input in = { data, size < BYTES_MAX ? size : BYTES_MAX };
	uint8_t request[REQUESTS];
	int fd[2];

	input_bytes(&in, request, sizeof(request));
	CHECK(socketpair(AF_UNIX, SOCK_STREAM, 0, fd) == 0);
	CHECK(send(fd[1], in.at, in.left, MSG_DONTWAIT) == (ssize_t)in.left);
	shutdown(fd[1], SHUT_WR);
	gdb_init(&g, fd[0]);
	accepted = true;
	for (size_t i = 0; i < REQUESTS; i++) {
		int rc = ask(&g, request[i] % KINDS, &in);

		CHECK(rc == 0 || rc == 1 || rc == -ECONNRESET || rc == -EPROTO);
		CHECK(g.in_bytes <= sizeof(g.in) && g.out_bytes == 0 && g.pending == 0);
		accepted = accepted && rc >= 0;
	}
	close(fd[0]);
	close(fd[1]);
	return 0;
}

static void make_seeds(void)
{
	seed_bytes((uint8_t[]){ READ_REGS, DESCRIBE, CHANGE, CAN_WATCH }, REQUESTS);
	seed_text("$T05thread:01;#07+$QC01#f5+$");
	for (int i = 0; i < 30; i++)
		seed_text("0010400000000000");
	seed_text("#00+$l<target/>#00+$OK#9a+$OK#9a+$OK#9a+$OK#9a");
	seed_end();
	seed_bytes((uint8_t[]){ GO_ON, CAN_WATCH, DESCRIBE, CHANGE }, REQUESTS);
	seed_text("+$T02#b6+$E22#a9+$m#6d+$OK#9a+$OK#9a");
	seed_end();
}
