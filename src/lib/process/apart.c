/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * apart.c - see apart.h: the processes, then their owner.
 *
 * Each worker has a socket to the owner, its life line.  Before any work it sends one byte there,
 * to which the kernel adds its pid (SO_PASSCRED), so no worker can name another process.  A worker
 * that has not done so is unborn, and can be killed only with the nursery's whole process group.
 */
#include "apart.h"

#include <errno.h>
#include <poll.h>
#include <qb/qbdefs.h>
#include <qb/qblog.h>
#include <signal.h>
#include <stdalign.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "jail.h"
#include "jailed.h"
#include "process_fd.h"
#include "process_state.h"
#include "resting_timer.h"
#include "sandbox.h"
#include "signals.h"
#include "util.h"

#define WATCH_MS 500
#define STOPPED_WATCHES 3 /* a whole host may be continued, one process after the other */
#define IDLE_LOOKS 20

_Static_assert(APART_FDS_MAX < JAILED_FDS_MAX, "no room for the life line");

enum worker_state { WORKER_OWNED = 0, WORKER_RELEASED, WORKER_ABANDONED };

struct apart_worker {
	struct apart_worker *next;
	struct apart *apart;
	apart_work *work;
	enum worker_state state;
	int life;
	pid_t pid; /* 0: unborn */
	int pidfd; /* -1: none yet */
	bool killed;
	uint64_t mark; /* process_state() */
	unsigned int stopped_watches, watches; /* the latter while it is unborn or released */
};

struct apart {
	const char *name;
	struct jailed nursery;
	struct apart_worker *workers;
	bool failure_logged; /* since a nursery last worked */
	qb_loop_t *loop;     /* NULL: nobody watches */
	struct loop_timer timer;
};

struct task {
	ptrdiff_t work;
	alignas(max_align_t) uint8_t bytes[APART_TASK_MAX];
};

/* ---- the processes ---- */

/* fd[0] is the life line.  It replaces JAIL_FD, where other workers' tasks arrive. */
static void run_worker(const struct task *t, const int *fd, pid_t nursery)
{
	if (prctl(PR_SET_PDEATHSIG, SIGKILL) < 0 || getppid() != nursery ||
	    dup2(fd[0], JAIL_FD) < 0)
		return;
	close(fd[0]);
	if (send(JAIL_FD, "", 1, MSG_NOSIGNAL) == 1)
		((apart_work *)jailed_function_at(t->work))(t->bytes, fd + 1);
}

static void run_nursery(void)
{
	static struct task t;
	int fd[JAILED_FDS_MAX], fds;
	pid_t self = getpid();

	/* The kernel reaps them, even while this process is stopped: wait(2). */
	(void)signal(SIGCHLD, SIG_IGN);
	while ((fds = jailed_receive(&t, sizeof(t), fd)) > 0) {
		if (signals_fork() == 0) {
			run_worker(&t, fd, self);
			return;
		}
		explicit_bzero(&t, sizeof(t));
		while (fds > 0) /* without a process: that is its end */
			close(fd[--fds]);
	}
}

/* ---- a worker ---- */

static bool polls(int fd, short events, int wait_ms)
{
	struct pollfd p = { .fd = fd, .events = events };

	return TEMP_FAILURE_RETRY(poll(&p, 1, wait_ms)) == 1;
}

/* A thread gives up its memory before its descriptors (do_exit() in Linux), so the end of the life
 * line also means that the process writes nothing any more. */
static bool is_dead(const struct apart_worker *w, int wait_ms)
{
	return w->pidfd >= 0 ? polls(w->pidfd, POLLIN, wait_ms) : polls(w->life, 0, wait_ms);
}

static pid_t hear_pid(int life)
{
	union {
		struct cmsghdr align;
		char room[CMSG_SPACE(sizeof(struct ucred))];
	} with;
	char byte;
	struct iovec iov = { .iov_base = &byte, .iov_len = 1 };
	struct msghdr m = { .msg_iov = &iov,
			    .msg_iovlen = 1,
			    .msg_control = &with,
			    .msg_controllen = sizeof(with) };
	struct ucred sender;

	if (recvmsg(life, &m, MSG_DONTWAIT) != 1 || CMSG_FIRSTHDR(&m) == NULL ||
	    with.align.cmsg_type != SCM_CREDENTIALS)
		return 0;
	memcpy(&sender, CMSG_DATA(&with.align), sizeof(sender));
	return sender.pid;
}

/* The pidfd is the worker's if the life line still holds after it was opened. */
static void identify(struct apart_worker *w)
{
	if (w->pid == 0)
		w->pid = hear_pid(w->life);
	if (w->pid == 0 || w->pidfd >= 0)
		return;
	w->pidfd = pidfd_open(w->pid, 0);
	if (w->pidfd >= 0 && polls(w->life, 0, 0)) {
		close(w->pidfd);
		w->pidfd = -1;
	}
}

/* An unborn worker waits for the nursery, or for a CPU. */
static enum process_state state_of(struct apart_worker *w)
{
	const struct jailed *nursery = &w->apart->nursery;

	identify(w);
	if (w->pid != 0)
		return process_state(w->pid, &w->mark);
	return nursery->pid != 0 && process_state(nursery->pid, NULL) == PROCESS_STOPPED ?
		       PROCESS_STOPPED :
		       PROCESS_BUSY;
}

static void worker_free(struct apart_worker *w)
{
	if (w->pidfd >= 0)
		close(w->pidfd);
	close(w->life);
	free(w);
}

static void forget_dead(struct apart *a)
{
	for (struct apart_worker **at = &a->workers, *w; (w = *at) != NULL;) {
		if (w->state != WORKER_OWNED && is_dead(w, 0)) {
			*at = w->next;
			worker_free(w);
		} else {
			at = &w->next;
		}
	}
}

static bool signal_worker(struct apart_worker *w)
{
	identify(w);
	return w->pidfd >= 0 && pidfd_send_signal(w->pidfd, SIGKILL, NULL, 0) == 0;
}

/* ---- the nursery ---- */

static void lose_nursery(struct apart *a, const char *why)
{
	if (!a->failure_logged)
		qb_log(LOG_ERR, "%s: %s; starting another", a->name, why);
	a->failure_logged = true;
	for (struct apart_worker *w = a->workers; w != NULL; w = w->next) {
		(void)signal_worker(w); /* else the group's signal does it */
		w->killed = true;
	}
	(void)jailed_kill(&a->nursery, 0);
}

static void check_nursery(struct apart *a)
{
	char why[JAILED_WHY_MAX];
	bool known = a->nursery.confined;
	int rc;

	if (a->nursery.pid == 0 || a->nursery.fd < 0)
		return;
	rc = jailed_hear_report(&a->nursery, why);
	if (rc < 0 && rc != -EAGAIN) {
		lose_nursery(a, why);
		return;
	}
	if (rc == 0)
		a->failure_logged = false;
	if (rc == 0 && polls(a->nursery.fd, 0, 0))
		lose_nursery(a, "it has exited");
	else if (rc == 0 && !known && a->loop != NULL)
		sandbox_inspect(SANDBOX_PEER, a->nursery.pid);
}

static int have_nursery(struct apart *a, int wait_ms)
{
	int rc;

	check_nursery(a);
	if (a->nursery.pid != 0 && a->nursery.fd >= 0)
		return 0;
	if (!jailed_kill(&a->nursery, wait_ms))
		return -EBUSY;
	rc = jailed_start(&a->nursery, a->name, run_nursery);
	if (rc < 0 && !a->failure_logged)
		qb_log(LOG_ERR, "cannot start %s: %s; trying again", a->name, strerror(-rc));
	a->failure_logged |= rc < 0;
	return rc;
}

static void kill_worker(struct apart_worker *w)
{
	if (!w->killed && !signal_worker(w) && !is_dead(w, 0))
		lose_nursery(w->apart, "it does not respond");
	w->killed = true;
}

/* ---- the watch ---- */

static void watch_worker(struct apart_worker *w)
{
	unsigned int limit_ms;

	if (w->killed || is_dead(w, 0))
		return;
	w->stopped_watches = state_of(w) == PROCESS_STOPPED ? w->stopped_watches + 1 : 0;
	w->watches = w->pid == 0 || w->state == WORKER_RELEASED ? w->watches + 1 : 0;
	limit_ms = w->pid == 0 ? APART_BUSY_MS : APART_FINISH_MS;
	if (w->stopped_watches >= STOPPED_WATCHES && w->pid != 0)
		qb_log(LOG_ERR, "process %d, a child of %s, was stopped: killing it", (int)w->pid,
		       w->apart->name);
	if (w->stopped_watches >= STOPPED_WATCHES || w->watches > limit_ms / WATCH_MS)
		kill_worker(w);
}

static void arm(struct apart *a);

static void on_watch(void *data)
{
	struct apart *a = data;

	for (struct apart_worker *w = a->workers; w != NULL; w = w->next)
		watch_worker(w);
	forget_dead(a);
	(void)have_nursery(a, 0); /* it logs, and the next watch tries again */
	arm(a);
}

/* If this fails, apart_begin() tries again. */
static void arm(struct apart *a)
{
	if (a->loop != NULL && !loop_timer_armed(&a->timer))
		loop_timer_set(&a->timer, a->loop, QB_LOOP_LOW, WATCH_MS * NS_PER_MS, a, on_watch);
}

void apart_watch(struct apart *a, qb_loop_t *loop)
{
	a->loop = loop;
	if (a->nursery.pid != 0 && a->nursery.confined)
		sandbox_inspect(SANDBOX_PEER, a->nursery.pid);
	arm(a);
}

/* ---- the owner ---- */

int apart_new(struct apart **out, const char *name, char *err, size_t err_bytes)
{
	struct apart *a = calloc(1, sizeof(*a));
	char why[JAILED_WHY_MAX];

	*out = NULL;
	if (a == NULL)
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	a->name = name;
	if (jailed_start_first(&a->nursery, name, run_nursery, why) == -ENOSYS) {
		free(a);
		return set_err(err, err_bytes, -ENOSYS, "%s", why);
	}
	*out = a;
	return 0;
}

static bool predecessors_are_dead(struct apart *a, apart_work *work)
{
	for (const struct apart_worker *w = a->workers; w != NULL; w = w->next)
		if (w->work == work && w->killed && !is_dead(w, JAILED_DEATH_MS))
			return false;
	forget_dead(a);
	return true;
}

static int send_task(struct apart *a, struct apart_worker *w, const void *task, size_t bytes,
		     const int *fd, unsigned int fds)
{
	struct task t = { .work = jailed_place_of((void (*)(void))w->work) };
	int ends[2], all[JAILED_FDS_MAX], rc;

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) < 0)
		return -errno;
	all[0] = ends[1];
	for (unsigned int i = 0; i < fds; i++)
		all[1 + i] = fd[i];
	memcpy(t.bytes, task, bytes);
	if (setsockopt(ends[0], SOL_SOCKET, SO_PASSCRED, &(int){ 1 }, sizeof(int)) < 0)
		rc = -errno;
	else
		rc = jailed_send(a->nursery.fd, &t, offsetof(struct task, bytes) + bytes, all,
				 1 + fds);
	explicit_bzero(&t, sizeof(t));
	close(ends[1]);
	if (rc < 0)
		close(ends[0]);
	else
		w->life = ends[0];
	return rc;
}

int apart_begin(struct apart_worker **out, struct apart *a, apart_work *work, const void *task,
		size_t bytes, const int *fd, unsigned int fds)
{
	struct apart_worker *w;
	int rc;

	if (bytes > APART_TASK_MAX || fds > APART_FDS_MAX)
		return -EMSGSIZE;
	arm(a);
	rc = have_nursery(a, JAILED_DEATH_MS);
	if (rc < 0)
		return rc;
	if (!predecessors_are_dead(a, work))
		return -EBUSY;
	w = malloc(sizeof(*w));
	if (w == NULL)
		return -ENOMEM;
	*w = (struct apart_worker){ .next = a->workers, .apart = a, .work = work, .pidfd = -1 };
	rc = send_task(a, w, task, bytes, fd, fds);
	if (rc < 0) {
		free(w);
		return rc;
	}
	a->workers = *out = w;
	return 0;
}

void apart_kill(struct apart_worker *w)
{
	if (w == NULL)
		return;
	kill_worker(w);
	w->state = WORKER_ABANDONED;
}

void apart_release(struct apart_worker *w)
{
	if (w == NULL)
		return;
	w->mark = 0;
	if (!is_dead(w, 0) && state_of(w) == PROCESS_STOPPED)
		kill_worker(w);
	w->state = WORKER_RELEASED;
}

bool apart_may_answer(struct apart_worker *w, struct apart_wait *wait)
{
	wait->idle_looks = state_of(w) == PROCESS_BUSY ? 0 : wait->idle_looks + 1;
	return ++wait->looks < APART_BUSY_MS / APART_LOOK_MS && wait->idle_looks < IDLE_LOOKS;
}

static int left_ms(uint64_t end_ns)
{
	uint64_t now = now_mono_ns();

	return now < end_ns ? (int)((end_ns - now) / NS_PER_MS) : 0;
}

/* The workers go first, so that the nursery reaps them. */
void apart_free(struct apart *a)
{
	uint64_t end_ns = now_mono_ns() + APART_LEAVE_MS * NS_PER_MS;
	struct apart_worker *w;

	if (a == NULL)
		return;
	loop_timer_cancel(&a->timer);
	while ((w = a->workers) != NULL) {
		a->workers = w->next;
		identify(w);
		if (w->killed || (!is_dead(w, left_ms(end_ns)) && signal_worker(w)))
			(void)is_dead(w, APART_BUSY_MS);
		worker_free(w);
	}
	(void)jailed_kill(&a->nursery, JAILED_DEATH_MS);
	free(a);
}
