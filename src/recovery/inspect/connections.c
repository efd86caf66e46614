/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "connections.h"

#include <netinet/in.h>
#include <netinet/tcp.h>

#define FDS_MAX 65536u
#define STACK_BYTES (UINT64_C(256) << 10)

/* struct fdtable (include/linux/fdtable.h) */
struct table {
	const struct kernel *k;
	uint64_t file;
	uint32_t n;
};

struct tcp {
	uint64_t socket, sock;
	uint16_t port;
	uint8_t state;
};

static struct table table_of(const struct kernel *k, uint64_t task)
{
	uint64_t files = kernel_word(k, task + k->member[TASK_FILES]);
	uint64_t table = kernel_word(k, files + k->member[FILES_TABLE]);
	uint32_t n = kernel_half(k, table + k->member[TABLE_SIZE]);

	return (struct table){ k, kernel_word(k, table + k->member[TABLE_FILES]),
			       n < FDS_MAX ? n : FDS_MAX };
}

/* A socket and its file point at each other (sock_alloc_file() in net/socket.c). */
static bool tcp_of(const struct table *t, uint32_t fd, struct tcp *out)
{
	const struct kernel *k = t->k;
	uint64_t file = fd < t->n ? kernel_word(k, t->file + UINT64_C(8) * fd) : 0;

	if (file == 0)
		return false;
	out->socket = kernel_word(k, file + k->member[FILE_PRIVATE]);
	if (kernel_word(k, out->socket + k->member[SOCKET_FILE]) != file)
		return false;
	out->sock = kernel_word(k, out->socket + k->member[SOCKET_SOCK]);
	out->port = (uint16_t)kernel_half(k, out->sock + k->member[SOCK_PORT]);
	out->state = (uint8_t)kernel_half(k, out->sock + k->member[SOCK_STATE]);
	return (uint16_t)kernel_half(k, out->sock + k->member[SOCK_PROTOCOL]) == IPPROTO_TCP;
}

/* Readers, poll(2) and epoll(7) all stand in the queue with which struct socket_wq begins.
 * One whose user has hung up counts, or another one might be taken for it. */
static bool is_unattended(const struct kernel *k, const struct tcp *s)
{
	uint64_t head = s->socket + k->member[SOCKET_QUEUE] + k->member[QUEUE_HEAD];

	return (s->state == TCP_ESTABLISHED || s->state == TCP_CLOSE_WAIT) &&
	       kernel_word(k, head) == head;
}

static uint32_t passed(const struct kernel *k, const struct tcp *s)
{
	return kernel_half(k, s->sock + k->member[SOCK_READ]) +
	       kernel_half(k, s->sock + k->member[SOCK_WRITTEN]);
}

/* Of descriptors or of ports. */
struct numbers {
	uint8_t bit[FDS_MAX / 8];
};

static void add(struct numbers *set, uint64_t n)
{
	if (n < FDS_MAX)
		set->bit[n / 8] |= (uint8_t)(1u << n % 8);
}

static bool has(const struct numbers *set, uint32_t n)
{
	return (set->bit[n / 8] >> n % 8 & 1) != 0;
}

/* At the stack's top glibc keeps what the thread was started with (nptl/descr.h). */
static void add_known(struct numbers *set, struct program *p, const struct regs *u)
{
	uint64_t sp = u->r[R_RSP] & ~UINT64_C(3);
	struct area stack;
	uint32_t word;

	for (int r = 0; r < R_GENERAL; r++)
		add(set, u->r[r]);
	if (!program_area(p, sp, &stack) || !stack.mapped)
		return;
	for (uint64_t at = sp; at < stack.end && at - sp < STACK_BYTES; at += sizeof(word))
		if (guest_read(&p->k->m, p->tables, at, &word, sizeof(word)))
			add(set, word);
}

void connections_suspect(struct program *p, uint64_t task, const struct regs *u,
			 struct connections *out)
{
	const struct table t = table_of(p->k, task);
	struct numbers known = { { 0 } }, ports = { { 0 } };
	struct tcp s;

	add_known(&known, p, u);
	for (uint32_t fd = 0; fd < t.n; fd++)
		if (tcp_of(&t, fd, &s) && s.state == TCP_LISTEN)
			add(&ports, s.port);
	out->n = 0;
	for (uint32_t fd = 0; fd < t.n; fd++) {
		if (!has(&known, fd) || !tcp_of(&t, fd, &s) || !has(&ports, s.port) ||
		    !is_unattended(p->k, &s))
			continue;
		if (out->n == CONNECTIONS_MAX) {
			out->n = 0;
			return;
		}
		out->one[out->n++] = (struct connection){ fd, passed(p->k, &s) };
	}
}

int connections_left(const struct kernel *k, uint64_t task, const struct connections *before)
{
	const struct table t = table_of(k, task);
	int fd = -1;

	for (uint32_t i = 0; i < before->n && i < CONNECTIONS_MAX; i++) {
		const struct connection *c = &before->one[i];
		struct tcp s;

		if (!tcp_of(&t, c->fd, &s) || !is_unattended(k, &s) || passed(k, &s) != c->passed)
			continue;
		if (fd >= 0)
			return -1;
		fd = (int)c->fd;
	}
	return fd;
}
