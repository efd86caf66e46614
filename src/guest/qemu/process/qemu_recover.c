/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "qemu_recover.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <poll.h>
#include <qb/qblog.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "child.h"
#include "line_buffer.h"
#include "loop.h"
#include "oom.h"
#include "recover_policy.h"
#include "resting_timer.h"
#include "sandbox.h"
#include "turn.h"
#include "unix_connect.h"
#include "util.h"

#ifndef REMUS_PKGLIBDIR
#define REMUS_PKGLIBDIR "/usr/lib/remus-ha"
#endif

#define PROGRAM REMUS_PKGLIBDIR "/remus-recovery"
#define FD_RAM 3
#define FD_TURN 4
#define FD_OUT 5
#define WORDS_MAX 32
#define LINE_MAX_BYTES 16384
#define TICK_MS 50
#define RELEASE_MS 300 /* for one trial */
#define RELEASE_MAX_MS 3000
#define AGAIN_MAX_MS 60000

enum recover_state { RECOVER_OFF = 0, RECOVER_RUNS, RECOVER_RELEASING };

struct qemu_recover {
	struct qemu_recover_start s;
	enum recover_state state;
	struct turn *turn;
	int turn_fd;
	struct child *child;
	int out; /* what it tells; -1 */
	char line[LINE_MAX_BYTES];
	struct line_buffer lines;
	uint64_t beat, beat_ns; /* the last that was seen */
	uint64_t began_ns;
	bool ends;		/* asked to */
	bool inspected;

	int stub; /* RELEASING; -1 */
	unsigned int acks;
	bool lets_run;	     /* what was said to it does */
	uint64_t release_ns; /* when the trial began */
	uint64_t release_end_ns;

	uint64_t again_ns;
	uint32_t delay_ms;
	struct loop_timer timer;
};

static const char *name_of(const struct qemu_recover *r)
{
	return r->s.cfg->name;
}

bool qemu_recover_socket(const struct vm_config *cfg, char *path, size_t bytes)
{
	int n = snprintf(path, bytes, "%s/%s.stub", cfg->run_dir, cfg->name);

	return n > 0 && (size_t)n < bytes &&
	       (size_t)n < sizeof(((struct sockaddr_un *)NULL)->sun_path);
}

static void tick_later(struct qemu_recover *r);

/* ---- what it tells ---- */

static void take_line(struct qemu_recover *r, const char *line)
{
	json_t *o = json_loads(line, 0, NULL);

	if (json_is_object(o))
		r->s.told(r->s.ctx, o);
	json_decref(o);
}

static void close_out(struct qemu_recover *r)
{
	if (r->out < 0)
		return;
	loop_close(r->s.loop, &r->out);
	r->lines = LINE_BUFFER_OF(r->line);
}

/* All that there is.  False: there will be no more. */
static bool read_out(struct qemu_recover *r)
{
	const char *line;
	ssize_t n;

	while ((n = line_buffer_read(&r->lines, r->out)) > 0) {
		while ((line = line_buffer_next(&r->lines)) != NULL)
			take_line(r, line);
		if (r->lines.bytes == r->lines.room) /* it is not to be trusted */
			r->lines.bytes = 0;
	}
	return n == -EAGAIN || n == -EINTR;
}

static int on_out(int32_t fd, int32_t revents, void *data)
{
	struct qemu_recover *r = data;

	(void)fd;
	(void)revents;
	if (!read_out(r)) {
		close_out(r);
	} else if (!r->inspected && r->child != NULL) { /* it says nothing before it is confined */
		r->inspected = true;
		sandbox_inspect(SANDBOX_RECOVERY, child_pid(r->child));
	}
	return 0;
}

/* ---- the child ---- */

static void later(struct qemu_recover *r, uint32_t ms)
{
	r->again_ns = now_mono_ns() + (uint64_t)ms * NS_PER_MS;
}

static void begin_releasing(struct qemu_recover *r)
{
	r->state = RECOVER_RELEASING;
	r->release_ns = 0;
	r->release_end_ns = now_mono_ns() + RELEASE_MAX_MS * NS_PER_MS;
	tick_later(r);
}

/* What it told last holds no more. */
static void tell_ended(struct qemu_recover *r)
{
	take_line(r, "{\"event\": \"waits\", \"text\": \"its process has exited\"}");
}

static bool is_wanted(const struct qemu_recover *r)
{
	return r->s.cfg->recover != NULL && r->s.cfg->recover[0] != NULL;
}

void qemu_recover_restarts(struct qemu_recover *r)
{
	if (r != NULL && is_wanted(r))
		take_line(r, "{\"event\": \"waits\", \"text\": \"its process restarts\"}");
}

static void on_ended(void *ctx, const char *why)
{
	struct qemu_recover *r = ctx;

	child_free(r->child);
	r->child = NULL;
	if (r->out >= 0)
		read_out(r); /* its last lines */
	close_out(r);
	if (r->ends) {
		qemu_recover_restarts(r);
		r->delay_ms = RECOVER_AGAIN_MS;
		later(r, 0);
	} else {
		qb_log(LOG_WARNING,
		       "%s: recovery: %s: the guest keeps running without it; retrying in %u s",
		       name_of(r), why, r->delay_ms / 1000);
		tell_ended(r);
		later(r, r->delay_ms);
		r->delay_ms = r->delay_ms * 2 > AGAIN_MAX_MS ? AGAIN_MAX_MS : r->delay_ms * 2;
	}
	r->ends = false;
	begin_releasing(r);
}

/* Its memory snapshots are large, and the guest keeps running without it. */
static void prepare_child(void *ctx)
{
	(void)ctx;
	if (oom_become_ordinary() < 0)
		dprintf(STDERR_FILENO, "cannot reset oom_score_adj\n");
}

static int start_child(struct qemu_recover *r, int out, const char *stub, char *err,
		       size_t err_bytes)
{
	const struct vm_config *cfg = r->s.cfg;
	char memory[24], ram[32], turn[32], told[32], log[PATH_MAX];
	const char *argv[WORDS_MAX + 9] = {
		PROGRAM, ram, memory,
		vm_config_pc(cfg) ? "pc" : "q35", stub, turn, told,
	};
	int fd[FD_OUT + 1] = { -1, -1, -1, r->s.ram_fd, r->turn_fd, out };
	struct child_start c = {
		.loop = r->s.loop, .what = "remus-recovery", .argv = (char *const *)argv,
		.fd = fd, .fds = FD_OUT + 1, .log = log, .ended = on_ended, .ctx = r,
		.prepare = prepare_child,
	};

	snprintf(memory, sizeof(memory), "%" PRIu64, cfg->memory_bytes);
	snprintf(ram, sizeof(ram), "/proc/self/fd/%d", FD_RAM);
	snprintf(turn, sizeof(turn), "/proc/self/fd/%d", FD_TURN);
	snprintf(told, sizeof(told), "/proc/self/fd/%d", FD_OUT);
	snprintf(log, sizeof(log), "%s/%s.recovery.log", cfg->run_dir, cfg->name);
	for (size_t i = 0; i < WORDS_MAX && cfg->recover[i] != NULL; i++) {
		struct recover_policy p;

		argv[7 + i] = cfg->recover[i];
		if (recover_policy_read(&p, cfg->recover[i], err, err_bytes) == 0 && p.ignored)
			qb_log(LOG_WARNING,
			       "%s: %s is not recovered, because the guest's security depends on "
			       "it: remove it from recover", cfg->name, p.program);
	}
	return child_start(&r->child, &c, err, err_bytes);
}

static int start(struct qemu_recover *r, char *err, size_t err_bytes)
{
	char stub[PATH_MAX];
	int p[2], rc;

	if (!qemu_recover_socket(r->s.cfg, stub, sizeof(stub)))
		return set_err(err, err_bytes, -ENAMETOOLONG, "the path of run_dir is too long");
	if (pipe2(p, O_CLOEXEC | O_NONBLOCK) < 0)
		return set_err(err, err_bytes, -errno, "cannot create a pipe: %s", strerror(errno));
	rc = start_child(r, p[1], stub, err, err_bytes);
	close(p[1]);
	if (rc == 0)
		rc = qb_loop_poll_add(r->s.loop, QB_LOOP_LOW, p[0], POLLIN, r, on_out);
	if (rc < 0) {
		close(p[0]);
		child_leave(r->child);
		r->child = NULL;
		return rc;
	}
	r->out = p[0];
	r->inspected = false;
	r->state = RECOVER_RUNS;
	r->beat_ns = r->began_ns = now_mono_ns();
	return 0;
}

int qemu_recover_find_program(void)
{
	return access(PROGRAM, X_OK) < 0 && errno == ENOENT ? -ENOENT : 0;
}

static void begin(struct qemu_recover *r)
{
	char err[512];

	if (!is_wanted(r))
		return;
	if (r->s.no_program < 0) {
		qb_log(LOG_WARNING,
		       "%s: cannot start crash recovery: %s: %s: remus-ha was built without it",
		       name_of(r), PROGRAM, strerror(-r->s.no_program));
		r->again_ns = UINT64_MAX;
		return;
	}
	if (start(r, err, sizeof(err)) < 0) {
		qb_log(LOG_WARNING, "%s: recovery: %s", name_of(r), err);
		later(r, AGAIN_MAX_MS);
	}
}

static uint64_t patience_ms(const struct qemu_recover *r)
{
	if (atomic_load(&r->turn->runs) == 0)
		return RECOVER_HUNG_STANDBY_MS;
	/* Twice as long for its start, in which it connects and looks for a kernel. */
	return r->beat == 0 ? 2 * RECOVER_HUNG_MS : RECOVER_HUNG_MS;
}

static void look_at_beat(struct qemu_recover *r)
{
	uint64_t beat = atomic_load(&r->turn->beat), now = now_mono_ns();

	if (beat != r->beat) {
		r->beat = beat;
		r->beat_ns = now;
		if (now - r->began_ns > AGAIN_MAX_MS * NS_PER_MS) /* it has run for long */
			r->delay_ms = RECOVER_AGAIN_MS;
	} else if (now - r->beat_ns > patience_ms(r) * NS_PER_MS) {
		qb_log(LOG_WARNING, "%s: crash recovery hangs", name_of(r));
		r->beat_ns = now;
		child_signal(r->child, SIGKILL);
	}
}

/* ---- the guest is let go on ---- */

static void released(struct qemu_recover *r)
{
	loop_close(r->s.loop, &r->stub);
	turn_give(r->turn, TURN_RECOVERY);
	atomic_store(&r->turn->asleep, 0);
	atomic_store(&r->turn->beat, 0);
	r->beat = 0;
	r->state = RECOVER_OFF;
}

static int on_stub(int32_t fd, int32_t revents, void *data)
{
	struct qemu_recover *r = data;
	char text[512];
	ssize_t n = recv(fd, text, sizeof(text), MSG_DONTWAIT);

	(void)revents;
	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return 0;
	for (ssize_t i = 0; i < n; i++)
		r->acks += text[i] == '+';
	/* A standby that has been let run meanwhile stands again. */
	if (n <= 0 || (r->acks >= 2 && !r->lets_run && atomic_load(&r->turn->runs) != 0)) {
		loop_close(r->s.loop, &r->stub); /* again with the next tick */
		r->release_ns = 0;
	} else if (r->acks >= 2) {
		released(r);
	}
	return 0;
}

/* A new connection stops the guest; behind `D` (detach) no breakpoint is left, and it runs.  The
 * first packet is there because a stub whose guest runs drops a character (gdb.c).  A standby must
 * not run: `?` takes its breakpoints away, too (handle_target_halt() in QEMU's gdbstub.c). */
static void release(struct qemu_recover *r)
{
	const char *words;
	char path[PATH_MAX];

	loop_close(r->s.loop, &r->stub);
	r->lets_run = atomic_load(&r->turn->runs) != 0;
	words = r->lets_run ? "$qC#b4$D#44" : "$qC#b4$?#3f";
	r->acks = 0;
	r->release_ns = now_mono_ns();
	if (!qemu_recover_socket(r->s.cfg, path, sizeof(path)))
		return;
	r->stub = unix_connect(path, SOCK_STREAM);
	if (r->stub >= 0 &&
	    (qb_loop_poll_add(r->s.loop, QB_LOOP_HIGH, r->stub, POLLIN, r, on_stub) < 0 ||
	     send(r->stub, words, strlen(words), MSG_NOSIGNAL) < 0))
		loop_close(r->s.loop, &r->stub);
}

/* What a dead child had, we have. */
static void go_on_releasing(struct qemu_recover *r)
{
	uint64_t now = now_mono_ns();

	if (atomic_load(&r->turn->of) == TURN_CHECKPOINT)
		return; /* the guest stands for that, and comes back */
	atomic_store(&r->turn->of, TURN_RECOVERY);
	if (now > r->release_end_ns) { /* the checkpoints must go on */
		qb_log(LOG_ERR, "%s: recovery: QEMU's gdb stub does not respond", name_of(r));
		released(r);
		return;
	}
	if (r->release_ns == 0 || now - r->release_ns > RELEASE_MS * NS_PER_MS)
		release(r);
}

/* ---- time ---- */

static void on_tick(void *data)
{
	struct qemu_recover *r = data;

	if (r->state == RECOVER_RUNS)
		look_at_beat(r);
	else if (r->state == RECOVER_RELEASING)
		go_on_releasing(r);
	else if (now_mono_ns() >= r->again_ns)
		begin(r);
	tick_later(r);
}

static void tick_later(struct qemu_recover *r)
{
	uint64_t ns = r->state == RECOVER_RELEASING ? NS_PER_MS : TICK_MS * NS_PER_MS;

	loop_timer_set(&r->timer, r->s.loop, QB_LOOP_MED, ns, r, on_tick);
}

/* ---- life ---- */

int qemu_recover_new(struct qemu_recover **out, const struct qemu_recover_start *s)
{
	struct qemu_recover *r = calloc(1, sizeof(*r));

	if (r == NULL)
		return -ENOMEM;
	r->s = *s;
	r->out = r->stub = -1;
	r->lines = LINE_BUFFER_OF(r->line);
	r->delay_ms = RECOVER_AGAIN_MS;
	r->turn = MAP_FAILED;
	r->turn_fd = memfd_create("remus-turn", MFD_CLOEXEC);
	if (r->turn_fd >= 0 && ftruncate(r->turn_fd, sizeof(*r->turn)) == 0)
		r->turn = mmap(NULL, sizeof(*r->turn), PROT_READ | PROT_WRITE, MAP_SHARED,
			       r->turn_fd, 0);
	if (r->turn == MAP_FAILED) {
		int rc = -errno;

		if (r->turn_fd >= 0)
			close(r->turn_fd);
		free(r);
		return rc;
	}
	atomic_store(&r->turn->runs, s->runs);
	atomic_store(&r->turn->minds_sleep, 1);
	if (s->in_pause)
		turn_take(r->turn, TURN_CHECKPOINT);
	begin(r);
	tick_later(r);
	*out = r;
	return 0;
}

void qemu_recover_free(struct qemu_recover *r)
{
	if (r == NULL)
		return;
	loop_timer_cancel(&r->timer);
	child_leave(r->child);
	sandbox_forget(SANDBOX_RECOVERY);
	close_out(r);
	loop_close(r->s.loop, &r->stub);
	munmap(r->turn, sizeof(*r->turn));
	close(r->turn_fd);
	free(r);
}

void qemu_recover_runs(struct qemu_recover *r)
{
	if (r == NULL)
		return;
	turn_take_to_run(r->turn);
	r->beat_ns = now_mono_ns();
}

bool qemu_recover_pause(struct qemu_recover *r, bool stands)
{
	return r == NULL || turn_take_unless_woken(r->turn, stands);
}

void qemu_recover_resumed(struct qemu_recover *r)
{
	if (r != NULL)
		turn_give(r->turn, TURN_CHECKPOINT);
}

void qemu_recover_look(struct qemu_recover *r, uint64_t stopped_us)
{
	atomic_store(&r->turn->stopped_us, stopped_us);
	if (r->child != NULL)
		child_signal(r->child, TURN_SIGNAL);
}

void qemu_recover_again(struct qemu_recover *r)
{
	r->ends = r->child != NULL;
	if (r->child != NULL)
		child_signal(r->child, SIGTERM);
	else
		later(r, 0);
}

void qemu_recover_unfreeze(struct qemu_recover *r)
{
	qb_log(LOG_WARNING, "%s: recovery: the guest has stalled", name_of(r));
	if (r->child != NULL)
		child_signal(r->child, SIGKILL);
	else if (r->state == RECOVER_OFF)
		begin_releasing(r);
}
