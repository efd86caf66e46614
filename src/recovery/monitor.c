/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "monitor.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "debug_regs.h"
#include "doze.h"
#include "history.h"
#include "probe.h"
#include "record.h"
#include "surgery.h"
#include "util.h"

#define TURN_MS 60000 /* a checkpoint may wait for the link */
#define FIND_MS 1000	  /* between two looks for a kernel, at least */
#define FIND_SHARE 20	  /* of the time, one part at most */
#define COPY_MS 200	  /* between two copies of the programs, at least */
#define COPY_SHARE 20
#define TASKS_MAX 100000

struct monitor {
	const struct monitor_config *c;
	struct kernel k;
	struct gdb g;
	enum doze doze;
	uint64_t doze_ns; /* since when, or since the last hit */
	bool may_doze;
	bool takes_debug_regs; /* for its breakpoints, as under KVM */
	struct probe probe;
	uint64_t stopped_us; /* of struct turn, as last seen */
	bool sure;	 /* it is the kernel that runs, and not one before a reboot */
	uint64_t cr3;	 /* of a processor, as last seen; 0: unknown */
	uint64_t find_ns, copy_ns; /* when next */
	uint64_t find_at;	   /* so much of the memory has been looked through ... */
	char why[256];		   /* ... and this was wrong */
	int trouble;		   /* -errno: while a copy was made */
	uint64_t between_ns;	   /* processor time for faults meanwhile */
	struct program_files *files;
	struct past *past;
	struct history history;
	struct history_minute minute[MONITOR_PROGRAMS_MAX];
	char last[256];	 /* what was told last */
};

static void tell(struct monitor *m, const char *event, const char *text)
{
	if (strcmp(m->last, text) == 0)
		return;
	snprintf(m->last, sizeof(m->last), "%s", text);
	record_tell(m->c->out, event, text);
}

/* ---- turns ---- */

static void beat(void *ctx)
{
	struct turn *t = ctx;

	atomic_fetch_add(&t->beat, 1);
}

static int take_turn(struct monitor *m)
{
	uint64_t end = now_mono_ns() + TURN_MS * NS_PER_MS;

	while (!turn_take(m->c->turn, TURN_RECOVERY)) {
		if (now_mono_ns() > end)
			return -ETIMEDOUT;
		beat(m->c->turn);
		usleep(50);
	}
	return 0;
}

static void give_turn(struct monitor *m)
{
	turn_give(m->c->turn, TURN_RECOVERY);
}

/* ---- breakpoints ---- */

static bool is_armed(const struct monitor *m)
{
	return m->doze != DOZE_UNARMED;
}

/* The guest stands.  The words wait for gdb_flush(). */
static void become(struct monitor *m, enum doze to)
{
	const struct kernel *k = &m->k;
	bool breaks = doze_breaks(to), watches = doze_watches(to);

	if (breaks != doze_breaks(m->doze)) {
		gdb_break_at(&m->g, k->on_fault, breaks);
		gdb_break_at(&m->g, k->on_core, breaks);
		if (m->takes_debug_regs && k->on_install != 0)
			gdb_break_at(&m->g, k->on_install, breaks);
	}
	if (watches != doze_watches(m->doze)) {
		gdb_watch_at(&m->g, k->before_fault.va, k->before_fault.bytes, watches);
		gdb_watch_at(&m->g, k->before_core.va, k->before_core.bytes, watches);
	}
	m->doze = to;
	m->doze_ns = now_mono_ns();
	atomic_store(&m->c->turn->asleep, to == DOZE_ASLEEP);
}

static void tell_armed(struct monitor *m, const char *untested)
{
	char text[256];

	snprintf(text, sizeof(text), "Linux %s%s", m->k.release, untested);
	tell(m, "armed", text);
}

static uint64_t jiffies(const struct monitor *m)
{
	return kernel_word(&m->k, m->k.symbol[SYM_JIFFIES]);
}

/* The guest stands.  The words wait for gdb_flush(). */
static void probe_to(struct monitor *m, enum probe_state to)
{
	bool had = probe_has_breakpoint(&m->probe);

	m->probe = (struct probe){ .state = to, .jiffies = jiffies(m) };
	if (probe_has_breakpoint(&m->probe) != had)
		gdb_break_at(&m->g, m->k.on_tick, !had);
}

/* Not in a standby, whose takeover would have to wait for it. */
static void begin_probe(struct monitor *m)
{
	if (m->k.on_tick != 0 && m->probe.state == PROBE_UNSET)
		probe_to(m, PROBE_SET);
}

static void judge_probe(struct monitor *m)
{
	if (probe_misses(&m->probe, jiffies(m)))
		tell(m, "not armed", "a test breakpoint did not fire: use a host whose KVM has "
				     "hardware breakpoints; nested KVM may lack them");
}

static bool is_at_breakpoint(const struct kernel *k, const struct gdb_regs *r)
{
	uint64_t at = r->r[GDB_RIP];

	return at == k->on_fault || at == k->on_core || (at != 0 && at == k->on_tick);
}

/* The guest stands. */
static int find_out_accel(struct monitor *m)
{
	int rc = gdb_can_watch(&m->g, m->k.symbol[SYM_INIT_TASK]);

	m->takes_debug_regs = rc == 0;
	m->may_doze = rc == 1 && m->k.before_fault.bytes > 0 &&
		      atomic_load(&m->c->turn->minds_sleep) &&
		      doze_suits(m->c->program, m->c->programs);
	return rc < 0 ? rc : 0;
}

/* `rip` is where a vCPU stands, or 0. */
static bool must_yield(const struct monitor *m, uint64_t rip)
{
	return m->takes_debug_regs && debug_regs_are_needed(&m->k, rip);
}

/* The guest stands.  The words wait for gdb_flush().  arm() tries again later. */
static void yield_debug_regs(struct monitor *m)
{
	become(m, DOZE_UNARMED);
	probe_to(m, PROBE_UNSET);
	m->find_ns = now_mono_ns() + FIND_MS * NS_PER_MS;
	tell(m, "not armed", "the guest uses the debug registers: end the process in it that has a "
			     "hardware breakpoint or watchpoint");
}

static bool runs(const struct turn *t)
{
	return atomic_load(&t->runs) != 0;
}

/* A standby stays as it is, unless remusd has let it run meanwhile; what was said to it then has
 * stopped it again. */
static int leave_alone(struct gdb *g, const struct turn *t, bool ran)
{
	if (ran)
		return gdb_go_on(g);
	return runs(t) ? gdb_go_on_anyway(g) : 0;
}

static int arm_here(struct monitor *m)
{
	bool ran = runs(m->c->turn);
	struct gdb_regs r;
	int rc = gdb_read_regs(&m->g, &r);

	if (rc < 0)
		return rc;
	m->cr3 = ran ? r.cr3 : 0; /* a standby has none yet */
	if (!ran || kernel_runs(&m->k, r.cr3)) {
		rc = find_out_accel(m);
		if (must_yield(m, 0))
			yield_debug_regs(m);
		else
			become(m, DOZE_AWAKE);
		if (ran && is_armed(m))
			begin_probe(m);
		rc = rc < 0 ? rc : gdb_flush(&m->g);
		m->sure = ran;
	}
	return rc == 0 ? leave_alone(&m->g, m->c->turn, ran) : rc;
}

static int arm(struct monitor *m)
{
	uint64_t began = now_mono_ns(), took;
	int rc = kernel_find(&m->k, &m->c->memory, m->cr3, &m->find_at, m->why, sizeof(m->why));

	if (rc == -EINPROGRESS)
		return 0;
	m->find_at = 0;
	if (rc == 0) {
		rc = take_turn(m);
		if (rc == 0)
			rc = arm_here(m);
		give_turn(m);
		if (rc < 0)
			return rc;
		if (m->probe.state == PROBE_SET)
			tell(m, "waits", "the guest has not reached a test breakpoint yet");
		else if (is_armed(m))
			tell_armed(m, m->k.on_tick != 0 ? "; untested until the guest runs here" :
							  "; untested: it lacks update_wall_time()");
	} else {
		m->cr3 = 0; /* it may be of a firmware, or of a process that has exited */
		tell(m, "waits", m->why);
	}
	took = now_mono_ns() - began;
	m->find_ns = now_mono_ns() + (took * FIND_SHARE > FIND_MS * NS_PER_MS ?
				      took * FIND_SHARE : FIND_MS * NS_PER_MS);
	return 0;
}

/* For a standby, which meets no breakpoint, and for a debugged task that does not run. */
static int stop_and_yield(struct monitor *m)
{
	int rc = take_turn(m);
	bool ran = runs(m->c->turn);
	struct gdb_regs r;

	if (rc == 0)
		rc = gdb_read_regs(&m->g, &r);
	if (rc == 0) {
		yield_debug_regs(m);
		rc = gdb_flush(&m->g);
	}
	if (rc == 0)
		rc = leave_alone(&m->g, m->c->turn, ran);
	give_turn(m);
	return rc;
}

static void disarm(struct monitor *m)
{
	struct gdb_regs r;

	if (runs(m->c->turn) && take_turn(m) == 0) {
		if (gdb_read_regs(&m->g, &r) == 0)
			gdb_leave(&m->g);
		give_turn(m);
	}
}

/* ---- a fault ---- */

static int policy_of(const struct monitor *m, const char *name)
{
	for (unsigned int i = 0; i < m->c->programs; i++)
		if (!m->c->program[i].ignored && strcmp(m->c->program[i].program, name) == 0)
			return (int)i;
	return -1;
}

static enum ladder_action climb(struct monitor *m, const struct gdb_regs *r, struct fault *f,
				int policy, struct cure *cure)
{
	struct ladder_history h = {
		.here = history_add(&m->history, f->task, f->frame, f->marks),
		.minute = history_minute_add(&m->minute[policy], now_mono_ns()),
		.other_threads = f->other_threads,
		.own_handler = f->own_handler && !f->core,
		.runtime = f->runtime,
	};
	const struct cure_sources s = { m->files, m->past, h.here };
	enum ladder_action a;

	for (;;) {
		a = ladder_next(f->kind, &h, &m->c->program[policy]);
		if (a == LADDER_LET_THROUGH ||
		    (cure_find(a, f, &s, cure) &&
		     surgery_apply(&m->g, r, f, cure, m->files) == 0))
			return a;
		h.tried |= 1u << a;
	}
}

/* One that somebody wants to know of: true with what was done. */
static bool deal(struct monitor *m, const struct gdb_regs *r, struct fault *f, struct cure *cure,
		 enum ladder_action *a)
{
	int policy = fault_read(&m->k, r, f) && !f->privileged ? policy_of(m, f->name) : -1;

	if (policy >= 0 && surgery_back(&m->g, r, f, m->past, m->files))
		return false;
	*a = LADDER_LET_THROUGH;
	if (policy >= 0 && fault_judge(f, m->files))
		*a = climb(m, r, f, policy, cure);
	if (*a == LADDER_LET_THROUGH)
		surgery_none(&m->g, r);
	else if (cure->page)
		past_pin(m->past, &f->p, (unsigned int)cure->age, cure->arg[0]);
	return policy >= 0;
}

/* Another kernel runs: what is there now are somebody else's instructions. */
static int forget(struct monitor *m, const struct gdb_regs *r)
{
	int rc;

	become(m, DOZE_UNARMED);
	probe_to(m, PROBE_UNSET);
	rc = gdb_flush(&m->g);
	m->cr3 = r->cr3;
	m->find_ns = 0;
	tell(m, "waits", "the guest has rebooted");
	return rc == 0 ? gdb_go_on(&m->g) : rc;
}

static int on_hit(struct monitor *m, uint64_t began, bool by_stub)
{
	struct record rec = { .action = LADDER_LET_THROUGH };
	struct cure cure = { .age = -1 };
	struct gdb_regs r;
	struct fault f;
	bool told = false;
	int rc = gdb_read_regs(&m->g, &r);

	if (rc < 0)
		return rc;
	if (!kernel_runs(&m->k, r.cr3))
		return forget(m, &r);
	become(m, doze_woken(m->doze, by_stub));
	if (r.r[GDB_RIP] == m->k.on_fault || r.r[GDB_RIP] == m->k.on_core)
		told = deal(m, &r, &f, &cure, &rec.action);
	if (must_yield(m, r.r[GDB_RIP])) {
		yield_debug_regs(m);
	} else if (is_armed(m) && m->probe.state != PROBE_PROVEN && is_at_breakpoint(&m->k, &r)) {
		probe_to(m, PROBE_PROVEN);
		tell_armed(m, "");
	}
	rc = gdb_flush(&m->g);
	if (rc == 0)
		rc = gdb_go_on(&m->g);
	if (rc < 0 || !told)
		return rc;
	rec.stood_ns = now_mono_ns() - began;
	give_turn(m);
	rec.age_ms = cure.age < 0 ? 0 : past_age_ns(m->past, &f.p, (unsigned int)cure.age,
						    now_mono_ns()) / NS_PER_MS;
	record_write(m->c->out, &rec, &f, &cure, m->files);
	return 0;
}

static int go_on_with_probe(struct monitor *m)
{
	int rc;

	begin_probe(m);
	rc = gdb_flush(&m->g);
	return rc == 0 ? gdb_go_on(&m->g) : rc;
}

/* The standby runs now, of whose kernel only the memory told. */
static int make_sure(struct monitor *m)
{
	struct gdb_regs r;
	int rc = take_turn(m);

	if (rc == 0)
		rc = gdb_read_regs(&m->g, &r);
	if (rc == 0 && !kernel_runs(&m->k, r.cr3))
		rc = forget(m, &r);
	else if (rc == 0)
		rc = go_on_with_probe(m);
	m->sure = true;
	give_turn(m);
	return rc;
}

static bool remusd_has_news(const struct monitor *m)
{
	return atomic_load(&m->c->turn->stopped_us) != m->stopped_us;
}

/* Waits so long; remusd's signal ends that. */
static bool hears(struct monitor *m, int ms)
{
	struct pollfd p = { .fd = m->g.fd, .events = POLLIN };

	return gdb_hears(&m->g) || remusd_has_news(m) || poll(&p, 1, ms) > 0 || remusd_has_news(m);
}

/* 1: the guest has stopped by itself, and *by_stub who says so; 0; -errno. */
static int was_hit(struct monitor *m, bool *by_stub)
{
	uint64_t known_us = m->stopped_us;
	int rc = gdb_hit(&m->g);

	m->stopped_us = atomic_load(&m->c->turn->stopped_us);
	*by_stub = rc > 0;
	if (rc != 0)
		return rc;
	return m->stopped_us != known_us && is_armed(m) && !gdb_is_past(&m->g, m->stopped_us);
}

static int listen_to_stub(struct monitor *m)
{
	uint64_t began = now_mono_ns();
	bool by_stub;
	int rc = was_hit(m, &by_stub);

	if (rc <= 0)
		return rc;
	rc = take_turn(m);
	if (rc == 0)
		rc = on_hit(m, began, by_stub);
	give_turn(m);
	return rc;
}

/* In our turn.  A hit that came before it outdates what was seen of the threads. */
static int doze_to(struct monitor *m, enum doze to)
{
	struct gdb_regs r;
	bool by_stub;
	int rc = was_hit(m, &by_stub);

	if (rc != 0)
		return rc < 0 ? rc : on_hit(m, now_mono_ns(), by_stub);
	rc = gdb_read_regs(&m->g, &r);
	if (rc < 0)
		return rc;
	become(m, to);
	rc = gdb_flush(&m->g);
	return rc < 0 ? rc : gdb_go_on(&m->g);
}

static int doze_on(struct monitor *m, bool under_way)
{
	enum doze to = doze_next(m->doze, now_mono_ns() - m->doze_ns, under_way);
	int rc;

	if (to == m->doze)
		return 0;
	rc = take_turn(m);
	if (rc == 0)
		rc = doze_to(m, to);
	give_turn(m);
	return rc;
}

/* ---- copies ---- */

/* A fault does not wait until a large program is copied. */
static void between(void *ctx)
{
	struct monitor *m = ctx;

	beat(m->c->turn);
	if (m->trouble == 0 && hears(m, 0)) {
		uint64_t began = now_thread_ns();

		m->trouble = listen_to_stub(m);
		m->between_ns += now_thread_ns() - began;
	}
}

/* True: a fault may be under way in one of them. */
static bool copy_programs(struct monitor *m)
{
	const struct kernel *k = &m->k;
	uint64_t first = k->symbol[SYM_INIT_TASK] + k->member[TASK_TASKS], at = first;
	uint64_t began = now_mono_ns(), used = now_thread_ns();
	bool under_way = false;

	for (int i = 0; i < TASKS_MAX; i++) {
		char name[RECOVER_NAME_BYTES] = "";
		struct program p;
		uint64_t task;

		at = kernel_word(k, at);
		if (at == first || at == 0)
			break;
		task = at - k->member[TASK_TASKS];
		kernel_read(k, task + k->member[TASK_COMM], name, sizeof(name) - 1);
		if (policy_of(m, name) < 0)
			continue;
		under_way |= m->doze == DOZE_DROWSY && fault_may_be_under_way(k, task);
		if (program_of(k, task, &p))
			past_take(m->past, &p, began, between, m);
	}
	if (at == first)
		past_forget_before(m->past, began);
	/* By its own processor time: a wait for a busy host, or a fault, must not put off the next
	 * copy twenty times as long. */
	used = now_thread_ns() - used - m->between_ns;
	m->between_ns = 0;
	m->copy_ns = now_mono_ns() + max_u64(used * COPY_SHARE, COPY_MS * NS_PER_MS);
	return under_way || at != first || m->doze_ns > began; /* a hit meanwhile */
}

/* ---- all of it ---- */

static int step(struct monitor *m)
{
	int rc = 0;

	beat(m->c->turn);
	if (hears(m, m->find_at > 0 ? 0 : MONITOR_BEAT_MS))
		rc = listen_to_stub(m);
	if (rc == 0)
		judge_probe(m);
	if (rc == 0 && is_armed(m) && must_yield(m, 0))
		rc = stop_and_yield(m);
	/* Also then: the stub of QEMU 7.2 tells of each checkpoint, and may never be silent. */
	if (rc == 0 && !is_armed(m) && now_mono_ns() >= m->find_ns)
		rc = arm(m);
	if (rc == 0 && is_armed(m) && !m->sure && runs(m->c->turn))
		rc = make_sure(m);
	if (rc == 0 && is_armed(m) && m->probe.state != PROBE_MISSED &&
	    now_mono_ns() >= m->copy_ns) {
		bool under_way = copy_programs(m);

		if (m->trouble == 0 && m->may_doze && m->sure &&
		    !probe_has_breakpoint(&m->probe))
			rc = doze_on(m, under_way);
	}
	return rc == 0 ? m->trouble : rc;
}

int monitor_begin(int gdb, struct turn *turn)
{
	struct monitor m = { .c = &(struct monitor_config){ .turn = turn } };
	struct gdb_regs r;
	bool ran = runs(turn);
	int rc = take_turn(&m);

	gdb_init(&m.g, gdb);
	m.g.waits = beat;
	m.g.ctx = turn;
	if (rc == 0)
		rc = gdb_read_regs(&m.g, &r);
	if (rc == 0)
		rc = gdb_describe(&m.g);
	if (rc == 0)
		rc = leave_alone(&m.g, turn, ran);
	give_turn(&m);
	return rc;
}

int monitor_run(const struct monitor_config *c, const volatile int *stop, char *err,
		size_t err_bytes)
{
	struct monitor *m = calloc(1, sizeof(*m));
	int rc = 0;

	if (m == NULL)
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	m->c = c;
	gdb_init(&m->g, c->gdb);
	m->g.waits = beat;
	m->g.ctx = c->turn;
	m->files = program_files_new();
	m->past = past_new();
	if (m->files == NULL || m->past == NULL)
		rc = -ENOMEM;
	while (rc == 0 && !*stop)
		rc = step(m);
	if (rc < 0)
		set_err(err, err_bytes, rc, "QEMU's gdb stub: %s", strerror(-rc));
	disarm(m);
	program_files_free(m->files);
	past_free(m->past);
	free(m);
	return rc;
}
