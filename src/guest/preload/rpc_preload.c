/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * rpc_preload.c - in libremus-track.so: QEMU's main loop serves remusd's calls.
 *
 * A handler of qemu_set_fd_handler() is called with the big lock held, and only by the main loop
 * itself: not by the nested loops in which a command of QMP waits for the disks (iohandler_ctx in
 * util/main-loop.c, QEMU 7.2, 10.0 and 11.1).
 */
#include "rpc_preload.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#define HOLD_MS 20
#define AWAIT_US 50

IMPORTED void qemu_set_fd_handler(int fd, void (*read)(void *), void (*write)(void *), void *data);
IMPORTED unsigned int g_timeout_add(unsigned int ms, int (*fn)(void *), void *data); /* GLib's */
/* The big lock has the first names since QEMU 9.0. */
IMPORTED void bql_lock_impl(const char *file, int line);
IMPORTED void bql_unlock(void);
IMPORTED void qemu_mutex_lock_iothread_impl(const char *file, int line);
IMPORTED void qemu_mutex_unlock_iothread(void);

bool big_lock_is_exported(void)
{
	return (bql_lock_impl && bql_unlock) ||
	       (qemu_mutex_lock_iothread_impl && qemu_mutex_unlock_iothread);
}

void big_lock(void)
{
	(bql_lock_impl ? bql_lock_impl : qemu_mutex_lock_iothread_impl)(__FILE__, __LINE__);
}

void big_unlock(void)
{
	(bql_unlock ? bql_unlock : qemu_mutex_unlock_iothread)();
}

int rpc_await_vcpus(void)
{
	big_unlock();
	usleep(AWAIT_US);
	big_lock();
	return RPC_NEXT_TURN;
}

/* QEMU's signals are for its own threads. */
int preload_thread(const char *name, void *(*fn)(void *))
{
	sigset_t all, old;
	pthread_t thread;
	int r;

	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &old);
	r = pthread_create(&thread, NULL, fn, NULL);
	pthread_sigmask(SIG_SETMASK, &old, NULL);
	if (r == 0)
		pthread_setname_np(thread, name);
	return -r;
}

static int echo(__attribute__((unused)) uint64_t *value)
{
	return 0;
}

static rpc_serve_fn server[RPC_CALLS] = { [RPC_ECHO] = echo };
static struct rpc_page *page;
static int socket_fd;
static void (*holder)(void);

void rpc_serve(enum rpc_call call, rpc_serve_fn fn)
{
	server[call] = fn;
}

struct rpc_page *rpc_shared_page(void)
{
	return page;
}

void *rpc_shared_bulk(void)
{
	return (uint8_t *)page + RPC_BULK_OFFSET;
}

void rpc_hold_main_loop(void (*let_go)(void))
{
	holder = let_go;
}

/* A call for the next turn stays in the socket, which so stays readable.  A reply finds room, for each
 * call has one at most.  False: the channel is broken. */
static bool serve_one(void)
{
	bool peeks = holder == NULL;
	struct rpc_packet p;
	ssize_t n = recv(socket_fd, &p, sizeof(p), MSG_DONTWAIT | (peeks ? MSG_PEEK : 0));

	if (n != sizeof(p))
		return n < 0 && (errno == EAGAIN || errno == EINTR);
	p.rc = p.call < RPC_CALLS && server[p.call] != NULL ? server[p.call](&p.value) : -ENOSYS;
	return p.rc == RPC_NEXT_TURN ||
	       (send(socket_fd, &p, sizeof(p), MSG_DONTWAIT | MSG_NOSIGNAL) == sizeof(p) &&
		(!peeks || recv(socket_fd, &p, sizeof(p), MSG_DONTWAIT) == sizeof(p)));
}

/* One call in each turn of the main loop: a reset that the guest has asked for while it was being
 * stopped is carried out before the save (main_loop_should_exit() in system/runstate.c). */
static void on_readable(__attribute__((unused)) void *data)
{
	struct pollfd next = { .fd = socket_fd, .events = POLLIN };
	bool works = serve_one();

	while (works && holder != NULL && poll(&next, 1, HOLD_MS) > 0)
		works = serve_one();
	if (holder != NULL)
		holder();
	if (works)
		return;
	qemu_set_fd_handler(socket_fd, NULL, NULL, NULL);
	shutdown(socket_fd, SHUT_RDWR);
}

static int on_main_loop(__attribute__((unused)) void *data)
{
	uint64_t served = 0;

	qemu_set_fd_handler(socket_fd, on_readable, NULL, NULL);
	for (int call = 0; call < RPC_CALLS; call++)
		served |= (uint64_t)(server[call] != NULL) << call;
	atomic_store(&page->served, served);
	return false;
}

__attribute__((constructor)) static void begin(void)
{
	const char *text = getenv(RPC_ENV);
	struct rpc_page head;
	char *comma;
	int file_fd;
	void *p;

	if (!qemu_set_fd_handler || !g_timeout_add || text == NULL)
		return;
	socket_fd = (int)strtol(text, &comma, 10);
	file_fd = *comma == ',' ? (int)strtol(comma + 1, NULL, 10) : -1;
	if (pread(file_fd, &head, sizeof(head), 0) != sizeof(head) || head.magic != RPC_MAGIC)
		return;
	p = mmap(NULL, RPC_BULK_OFFSET + head.bulk_bytes + (head.has_annex ? RPC_ANNEX_BYTES : 0),
		 PROT_READ | PROT_WRITE, MAP_SHARED, file_fd, 0);
	if (p == MAP_FAILED) {
		perror("libremus-track: cannot map the channel to remusd");
		return;
	}
	page = p;
	g_timeout_add(0, on_main_loop, NULL);
}
