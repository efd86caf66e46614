/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The QEMU driver with a real QEMU and a tiny guest.  The guest counts: in a
 * register, in memory at COUNT, and it writes the count into one page after
 * another.  It compares register and memory each time, and sets WRONG when they
 * differ: then device state and RAM were not of the same instant.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <qb/qbdefs.h>
#include <qb/qblog.h>
#include <sched.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include <cmocka.h>

#include "config_value.h"
#include "heard_guest.h"
#include "qemu_cmdline.h"
#include "qemu_firmware.h"
#include "qemu_stream.h"
#include "qmp.h"
#include "util.h"

#define RAM_BYTES ((uint64_t)64 << 20)
#define COUNT 0x200000
#define WRONG 0x200008
#define BOOTS 0x200010
#define OFF 0x200018 /* not 0: it powers off */
#define WAIT_MS 60000
#define EPOCHS 15
#define ops (&driver_qemu_ops)

/* A multiboot image, loaded at 1 MiB; `limit` holds the count at which it
 * powers off (port 0x604 is the machine's ACPI PM1a control), or resets the
 * machine when `again` is not 0 (port 0xcf9). */
extern const uint8_t payload[], payload_limit[], payload_again[], payload_end[];
__asm__(".section .rodata\n"
	".code32\n"
	"payload: .long 0x1badb002, 0x10000, -(0x1badb002 + 0x10000)\n"
	"	.long 0x100000, 0x100000, 0x100000 + payload_end - payload\n"
	"	.long 0, 0x100000 + payload_entry - payload\n"
	"payload_limit: .long 0\n"
	"payload_again: .long 0\n"
	"payload_entry:\n"
	"	cli\n"
	"	xorl %ebx, %ebx\n"
	"	movl %ebx, 0x200000\n"
	"	incl 0x200010\n"
	"1:	cmpl %ebx, 0x200000\n"
	"	jne 3f\n"
	"	incl %ebx\n"
	"	movl %ebx, %edi\n"
	"	andl $1023, %edi\n"
	"	shll $12, %edi\n"
	"	movl %ebx, 0x400000(%edi)\n"
	"	movl %ebx, 0x200000\n"
	"	movl $20000, %ecx\n"
	"2:	loop 2b\n"
	"	cmpl $0, 0x200018\n"
	"	jne 4f\n"
	"	cmpl 0x100000 + payload_limit - payload, %ebx\n"
	"	jne 1b\n"
	"	cmpl $0, 0x100000 + payload_again - payload\n"
	"	je 4f\n"
	"	movw $0xcf9, %dx\n"
	"	movb $6, %al\n"
	"	outb %al, %dx\n"
	"	hlt\n"
	"4:	movw $0x604, %dx\n"
	"	movw $0x2000, %ax\n"
	"	outw %ax, %dx\n"
	"3:	movl $1, 0x200008\n"
	"	jmp 3b\n"
	"payload_end:\n"
	".code64\n"
	".previous\n");

static char dir[] = "/tmp/remus-test-XXXXXX";
static char kernel[64], kernel_off[64], kernel_again[64], old_qemu[64];
static char other_bios[64];
static qb_loop_t *loop;

/* ---- what happened, and waiting for it ---- */

static const struct driver_events events = {
	.running = on_running,
	.standby = on_standby,
	.suspended = on_suspended,
	.device_state = on_device_state,
	.resumed = on_resumed,
	.gone = on_gone,
};

static void stop_loop(__attribute__((unused)) void *data)
{
	qb_loop_stop(loop);
}

static void turn(uint64_t ms)
{
	qb_loop_timer_handle h;

	qb_loop_timer_add(loop, QB_LOOP_LOW, ms * 1000000, NULL, stop_loop, &h);
	qb_loop_run(loop);
}

static void wait_for(const int *counter, int value)
{
	uint64_t deadline = now_mono_ns() + WAIT_MS * (uint64_t)1000000;

	while (*counter < value && now_mono_ns() < deadline)
		turn(2);
	assert_int_equal(*counter, value);
}

static uint32_t at(struct guest *g, size_t address)
{
	uint32_t v;

	memcpy(&v, ops->ram(g->d) + address, sizeof(v));
	return v;
}

static void collect(struct guest *g)
{
	assert_int_equal(ops->collect(g->d, &g->dirty), 0);
}

/* Under the compare tracker ram() shows nothing new without a collect(). */
static void wait_count(struct guest *g, uint32_t more_than)
{
	uint64_t deadline = now_mono_ns() + WAIT_MS * (uint64_t)1000000;

	while (at(g, COUNT) <= more_than && now_mono_ns() < deadline &&
	       g->gone == 0) {
		turn(2);
		if (g->gone == 0)
			collect(g);
	}
	assert_int_equal(g->gone, 0);
	assert_true(at(g, COUNT) > more_than);
	assert_int_equal(at(g, WRONG), 0);
}

/* ---- guests ---- */

static void create_with(struct guest *g, const char *name, const char *qemu)
{
	char err[512] = "";

	memset(g, 0, sizeof(*g));
	snprintf(g->cfg.name, sizeof(g->cfg.name), "%s", name);
	g->cfg.driver = (char *)"qemu";
	g->cfg.memory_bytes = RAM_BYTES;
	g->cfg.cpus = 1;
	g->cfg.kernel = kernel;
	g->cfg.accel = VM_ACCEL_TCG;
	strcpy(g->cfg.nic[0].mac, "52:54:00:0a:0b:0c");
	g->cfg.nics = 1;
	g->cfg.ram_dir = (char *)"/dev/shm";
	g->cfg.tracker = (char *)"auto";
	g->cfg.gate = (char *)"relay";
	g->cfg.run_dir = dir;
	g->cfg.qemu_binary = (char *)qemu;
	if (ops->create(&g->d, &g->cfg, loop, &events, g, err, sizeof(err)) < 0)
		fail_msg("%s", err);
	assert_int_equal(page_bitmap_init(&g->dirty, ops->npages(g->d)), 0);
}

static void create(struct guest *g, const char *name)
{
	create_with(g, name, NULL);
}

static void destroy(struct guest *g)
{
	ops->destroy(g->d);
	page_bitmap_free(&g->dirty);
	free(g->state);
}

static void boot(struct guest *g, const int *net_fd)
{
	char err[512] = "";

	if (ops->boot(g->d, net_fd, err, sizeof(err)) < 0)
		fail_msg("%s", err);
	assert_int_equal(g->running, 0); /* never from inside the call */
	assert_null(ops->ram(g->d));
	wait_for(&g->running, 1);
	if (g->rc != 0)
		fail_msg("%s", g->why);
}

static void make_standby(struct guest *g, const int *net_fd)
{
	char err[512] = "";

	if (ops->standby(g->d, net_fd, err, sizeof(err)) < 0)
		fail_msg("%s", err);
	wait_for(&g->standby, 1);
	if (g->rc != 0)
		fail_msg("%s", g->why);
	assert_non_null(ops->ram(g->d));
}

static void track(struct guest *g)
{
	char err[512] = "";

	if (ops->track_start(g->d, err, sizeof(err)) < 0)
		fail_msg("%s", err);
}

static void suspend(struct guest *g)
{
	int n = g->saved;

	assert_int_equal(ops->suspend(g->d), 0);
	wait_for(&g->saved, n + 1);
	assert_int_equal(g->suspended, g->saved);
	assert_int_equal(g->rc, 0);
	assert_true(g->state_bytes > 1000);
}

static void resume(struct guest *g)
{
	int n = g->resumed;

	assert_int_equal(ops->resume(g->d), 0);
	wait_for(&g->resumed, n + 1);
	assert_int_equal(g->rc, 0);
}

/* Process id of our only, or newest, child that is a QEMU. */
static pid_t qemu_pid(void)
{
	char path[64], buf[4096], *p, *save = NULL;
	pid_t pid = -1;
	ssize_t n;
	int fd;

	snprintf(path, sizeof(path), "/proc/self/task/%d/children",
		 (int)getpid());
	fd = open(path, O_RDONLY);
	assert_true(fd >= 0);
	n = read(fd, buf, sizeof(buf) - 1);
	close(fd);
	assert_true(n > 0);
	buf[n] = '\0';
	for (p = strtok_r(buf, " ", &save); p != NULL;
	     p = strtok_r(NULL, " ", &save))
		pid = atoi(p);
	return pid;
}

/* ---- tests ---- */

static void test_boot_suspend_resume(__attribute__((unused)) void **state)
{
	struct guest g;
	uint32_t count;

	create(&g, "vm");
	assert_int_equal(ops->npages(g.d), RAM_BYTES / REMUS_PAGE_SIZE);
	assert_string_equal(ops->tracker_name(g.d), "none");
	assert_true(ops->suspend(g.d) < 0); /* nothing runs yet */
	boot(&g, NULL);
	track(&g);
	wait_count(&g, 0);
	print_message("tracker: %s\n", ops->tracker_name(g.d));
	assert_true(ops->resume(g.d) < 0); /* it is not suspended */
	suspend(&g);
	assert_true(ops->suspend(g.d) < 0); /* twice */
	collect(&g);
	count = at(&g, COUNT);
	turn(50);
	collect(&g);
	assert_int_equal(at(&g, COUNT), count);
	resume(&g);
	wait_count(&g, count);
	order_end(ops, g.d);
	assert_int_equal(g.gone, 0);
	wait_for(&g.gone, 1);
	assert_int_equal(g.expected, 1);
	assert_null(ops->ram(g.d));
	destroy(&g);
}

static void copy_dirty(struct guest *to, struct guest *from)
{
	struct page_bitmap *dirty = &from->dirty;

	for (gfn_t p = page_bitmap_next(dirty, 0); p < dirty->npages;
	     p = page_bitmap_next(dirty, p + 1))
		memcpy(ops->ram(to->d) + p * REMUS_PAGE_SIZE,
		       ops->ram(from->d) + p * REMUS_PAGE_SIZE,
		       REMUS_PAGE_SIZE);
	page_bitmap_clear_all(dirty);
}

/* A live copy, then checkpoints of the dirty pages alone, each compared with
 * the whole RAM; a is left suspended. */
static void replicate(struct guest *a, struct guest *b)
{
	page_bitmap_set_all(&a->dirty);
	copy_dirty(b, a);
	for (int i = 0; i < EPOCHS; i++) {
		if (i > 0)
			resume(a);
		wait_count(a, at(b, COUNT));
		if (i == EPOCHS / 2) { /* one more live round */
			collect(a);
			copy_dirty(b, a);
		}
		suspend(a);
		collect(a);
		if (i != EPOCHS / 2)
			assert_true(page_bitmap_test(&a->dirty, COUNT /
						     REMUS_PAGE_SIZE));
		copy_dirty(b, a);
		assert_memory_equal(ops->ram(a->d), ops->ram(b->d), RAM_BYTES);
	}
}

static void failover_with(const char *tracker)
{
	struct guest a, b;
	uint8_t fa[16], fb[16];
	char err[512] = "";
	uint32_t count;

	create(&a, "a");
	create(&b, "b");
	a.cfg.tracker = (char *)tracker;
	ops->fingerprint(a.d, fa);
	ops->fingerprint(b.d, fb);
	assert_memory_equal(fa, fb, 16);
	boot(&a, NULL);
	make_standby(&b, NULL);
	track(&a);
	wait_count(&a, 0);
	replicate(&a, &b);
	if (strcmp(tracker, "auto") != 0)
		assert_string_equal(ops->tracker_name(a.d), tracker);
	count = at(&b, COUNT);
	assert_true(count > 0);
	resume(&a);
	wait_count(&a, count + 5); /* the old one goes on, and is lost */
	order_end(ops, a.d);
	wait_for(&a.gone, 1);
	assert_int_equal(at(&b, COUNT), count);
	if (ops->activate(b.d, a.state, a.state_bytes, err, sizeof(err)) < 0)
		fail_msg("%s", err);
	wait_for(&b.running, 1);
	if (b.rc != 0)
		fail_msg("%s", b.why);
	track(&b); /* it can be protected in its turn */
	wait_count(&b, count);
	for (int i = 0; i < 5; i++) {
		turn(50);
		suspend(&b);
		resume(&b);
	}
	assert_int_equal(at(&b, WRONG), 0);
	assert_int_equal(a.gone, 1);
	assert_int_equal(b.gone, 0);
	destroy(&a);
	destroy(&b);
}

static void test_failover(__attribute__((unused)) void **state)
{
	failover_with("auto");
}

static void test_failover_compare(__attribute__((unused)) void **state)
{
	failover_with("compare");
}

static void wait_unfit(struct guest *g)
{
	uint64_t deadline = now_mono_ns() + WAIT_MS * (uint64_t)1000000;

	while (ops->unfit(g->d)[0] == '\0' && now_mono_ns() < deadline)
		turn(5);
	assert_string_not_equal(ops->unfit(g->d), "");
}

/* ---- what a guest has beside its main memory ---- */

/* b goes on from where a is now, and a is no more. */
static void take_over(struct guest *a, struct guest *b)
{
	char err[512] = "";

	suspend(a);
	/* so that its tables are marked, whatever the emulator's version */
	assert_non_null(memmem(a->state, a->state_bytes,
			       "\x0a" "acpi_build\0\0\0\0\0\0\0\1", 19));
	collect(a);
	page_bitmap_set_all(&a->dirty);
	copy_dirty(b, a);
	ops->committed(b->d, &a->dirty, a->state, a->state_bytes);
	order_end(ops, a->d);
	wait_for(&a->gone, 1);
	if (ops->activate(b->d, a->state, a->state_bytes, err, sizeof(err)) < 0)
		fail_msg("%s", err);
	wait_for(&b->running, 1);
	if (b->rc != 0)
		fail_msg("%s", b->why);
	a->gone = a->standby = a->running = 0;
	track(b);
}

/* It resets itself after some counting, and comes up again. */
static void boots_again(struct guest *g)
{
	uint64_t deadline = now_mono_ns() + WAIT_MS * (uint64_t)1000000;
	uint32_t boots;

	collect(g);
	boots = at(g, BOOTS);
	while (at(g, BOOTS) < boots + 2 && now_mono_ns() < deadline &&
	       g->gone == 0) {
		turn(5);
		collect(g);
	}
	assert_int_equal(g->gone, 0);
	assert_true(at(g, BOOTS) >= boots + 2);
	assert_int_equal(at(g, WRONG), 0);
}

static void to_and_fro(const char *qemu_of_a, const char *qemu_of_b,
		       const char *machine)
{
	struct guest a, b;

	create_with(&a, "a", qemu_of_a);
	create_with(&b, "b", qemu_of_b);
	a.cfg.kernel = b.cfg.kernel = kernel_again;
	a.cfg.machine = b.cfg.machine = (char *)machine;
	boot(&a, NULL);
	make_standby(&b, NULL);
	track(&a);
	boots_again(&a);
	take_over(&a, &b);
	boots_again(&b);
	make_standby(&a, NULL);
	take_over(&b, &a);
	boots_again(&a);
	destroy(&a);
	destroy(&b);
}

static void test_reset_after_takeover(__attribute__((unused)) void **state)
{
	to_and_fro(NULL, NULL, "q35");
}

/* QEMU's older kind of machine, i440FX. */
static void test_reset_of_a_pc_after_takeover(__attribute__((unused)) void **state)
{
	to_and_fro(NULL, NULL, "pc");
}

/* The machine type is the guest's, under whatever QEMU it was booted. */
static void test_takeover_by_another_version(__attribute__((unused))
					     void **state)
{
	to_and_fro(old_qemu, NULL, NULL);
}

/* One that both have was chosen: then the newer one may boot the guest. */
static void test_machine_that_both_have(__attribute__((unused)) void **state)
{
	to_and_fro(NULL, old_qemu, "pc-q35-6.2");
}

/* The firmware is the guest's, too: what runs of it can only begin anew with the
 * same build of it in the ROM. */
static void test_takeover_by_a_host_with_other_firmware(__attribute__((unused))
							void **state)
{
	to_and_fro(other_bios, NULL, NULL);
}

/* REMUS_OTHER_QEMU names a newer one, as tests/check --only two-qemus has it. */
static void test_takeover_by_a_real_other_version(__attribute__((unused))
						  void **state)
{
	const char *other = getenv("REMUS_OTHER_QEMU");

	if (other == NULL) {
		print_message("SKIP: REMUS_OTHER_QEMU names no other QEMU\n");
		skip();
	}
	to_and_fro(NULL, other, NULL);
	to_and_fro(other, NULL, "pc-q35-7.2");
}

/* Its remusd was started anew, with another QEMU. */
static void test_kept_memory_keeps_its_machine(__attribute__((unused))
					       void **state)
{
	char path[PATH_MAX], err[512] = "";
	struct guest a, b;

	create_with(&a, "a", old_qemu);
	create(&b, "b");
	a.cfg.kernel = b.cfg.kernel = kernel_again;
	boot(&a, NULL);
	suspend(&a);
	if (ops->keep(a.d, path, err, sizeof(err)) < 0)
		fail_msg("%s", err);
	order_end(ops, a.d);
	wait_for(&a.gone, 1);
	assert_int_equal(ops->use(b.d, path), 0);
	make_standby(&b, NULL);
	assert_int_equal(unlink(path), 0);
	assert_int_equal(ops->activate(b.d, a.state, a.state_bytes, err,
				       sizeof(err)), 0);
	wait_for(&b.running, 1);
	assert_int_equal(b.rc, 0);
	track(&b);
	boots_again(&b);
	destroy(&a);
	destroy(&b);
}

static void test_rotten_device_state(__attribute__((unused)) void **state)
{
	struct guest g;
	static const uint8_t magic[8] = { 'Q', 'E', 'V', 'M', 0, 0, 0, 3 };
	uint8_t junk[5000];
	char err[512] = "";

	memset(junk, 0x5a, sizeof(junk));
	create(&g, "vm");
	assert_true(ops->activate(g.d, junk, sizeof(junk), err,
				  sizeof(err)) < 0); /* no standby */
	make_standby(&g, NULL);
	assert_true(ops->activate(g.d, junk, 0, err, sizeof(err)) < 0);
	assert_true(ops->activate(g.d, junk, sizeof(junk), err,
				  sizeof(err)) < 0);
	memcpy(junk, magic, sizeof(magic)); /* QEMU itself has to find out */
	assert_int_equal(ops->activate(g.d, junk, sizeof(junk), err,
				       sizeof(err)), 0);
	/* The memory may be the last copy: it is kept, and tried again. */
	wait_unfit(&g);
	print_message("why: %s\n", ops->unfit(g.d));
	assert_int_equal(g.running + g.gone, 0);
	assert_non_null(ops->ram(g.d));
	order_end(ops, g.d);
	wait_for(&g.gone, 1);
	assert_int_equal(g.expected, 1);
	assert_null(ops->ram(g.d));
	destroy(&g);
}

/* However its emulators end, a standby keeps its epoch, and goes on from it. */
static void test_epoch_outlives_its_emulator(void **signal_number)
{
	struct guest a, b;
	char err[512] = "";
	uint32_t count;
	pid_t pid;

	create(&a, "a");
	create(&b, "b");
	boot(&a, NULL);
	make_standby(&b, NULL);
	pid = qemu_pid();
	track(&a);
	wait_count(&a, 0);
	suspend(&a);
	collect(&a);
	page_bitmap_set_all(&a.dirty);
	copy_dirty(&b, &a);
	count = at(&b, COUNT);
	ops->committed(b.d, &a.dirty, a.state, a.state_bytes);
	kill(pid, *(int *)*signal_number);
	wait_unfit(&b);
	while (ops->unfit(b.d)[0] != '\0')
		turn(2);
	/* Nor does it cost the epoch if QEMU has begun to load it. */
	assert_int_equal(ops->activate(b.d, a.state, a.state_bytes, err, sizeof(err)), 0);
	assert_true(ops->cancel_activate(b.d));
	turn(200);
	assert_int_equal(b.running, 0);
	assert_int_equal(ops->activate(b.d, a.state, a.state_bytes, err,
				       sizeof(err)), 0);
	wait_for(&b.running, 1);
	assert_int_equal(b.rc, 0);
	assert_int_equal(b.gone, 0);
	assert_false(ops->cancel_activate(b.d));
	track(&b);
	wait_count(&b, count);
	destroy(&a);
	/* That the first QEMU was shut down says nothing about the guest in this one. */
	kill(qemu_pid(), SIGKILL);
	wait_for(&b.gone, 1);
	assert_int_equal(b.expected, -1);
	destroy(&b);
}

static bool would_work;

static void on_log(__attribute__((unused)) int32_t target,
		   __attribute__((unused)) struct qb_log_callsite *cs,
		   __attribute__((unused)) struct timespec *when,
		   const char *line)
{
	would_work |= strstr(line, "trial succeeded") != NULL;
}

static int hear_log(void)
{
	int32_t t;

	qb_log_init("test", LOG_USER, LOG_INFO);
	qb_log_ctl(QB_LOG_SYSLOG, QB_LOG_CONF_ENABLED, QB_FALSE);
	t = qb_log_custom_open(on_log, NULL, NULL, NULL);
	assert_true(t >= 0);
	qb_log_filter_ctl(t, QB_LOG_FILTER_ADD, QB_LOG_FILTER_FILE, "*",
			  LOG_INFO);
	qb_log_ctl(t, QB_LOG_CONF_ENABLED, QB_TRUE);
	return t;
}

/* A new standby gets the state of `a` until its trial has failed. */
static void expect_failed_trial(struct guest *a, struct guest *b, const char *cause)
{
	uint64_t deadline = now_mono_ns() + WAIT_MS * (uint64_t)1000000;

	b->gone = b->standby = 0;
	order_end(ops, b->d);
	wait_for(&b->gone, 1);
	make_standby(b, NULL);
	while (strstr(ops->unfit(b->d), cause) == NULL && now_mono_ns() < deadline) {
		ops->committed(b->d, &a->dirty, a->state, a->state_bytes);
		turn(20);
	}
	print_message("why: %s\n", ops->unfit(b->d));
	assert_non_null(strstr(ops->unfit(b->d), "a takeover would fail"));
	assert_non_null(strstr(ops->unfit(b->d), cause));
}

/* What would fail is known before it is needed; what works is not doubted. */
static void test_takeover_is_tried_out(__attribute__((unused)) void **state)
{
	struct guest a, b;
	uint64_t deadline = now_mono_ns() + WAIT_MS * (uint64_t)1000000;
	uint8_t *cpu;
	int heard = hear_log();

	create(&a, "a");
	create(&b, "b");
	boot(&a, NULL);
	make_standby(&b, NULL);
	track(&a);
	wait_count(&a, 0);
	suspend(&a);
	collect(&a);
	page_bitmap_set_all(&a.dirty);
	copy_dirty(&b, &a);
	while (!would_work && now_mono_ns() < deadline) {
		ops->committed(b.d, &a.dirty, a.state, a.state_bytes);
		turn(20);
	}
	assert_true(would_work);
	assert_string_equal(ops->unfit(b.d), "");
	qb_log_custom_close(heard);
	/* the state of a device that no machine has */
	cpu = memmem(a.state, a.state_bytes, "\3cpu\0", 5);
	assert_non_null(cpu);
	cpu[1] = 'z';
	expect_failed_trial(&a, &b, "zpu");
	/* one that does not even reach QEMU */
	memset(a.state, 0, 8);
	expect_failed_trial(&a, &b, "malformed");
	destroy(&a);
	destroy(&b);
}

static void test_guest_powers_off(__attribute__((unused)) void **state)
{
	struct guest g;

	create(&g, "vm");
	g.cfg.kernel = kernel_off;
	boot(&g, NULL);
	wait_for(&g.gone, 1);
	assert_int_equal(g.expected, 0);
	assert_non_null(strstr(g.why, "powered off"));
	destroy(&g);
}

static void test_pause_is_from_stop_to_resume(__attribute__((unused)) void **state)
{
	uint64_t asked, stopped, let_go, answered;
	struct guest g;

	create(&g, "vm");
	boot(&g, NULL);
	asked = now_mono_ns();
	suspend(&g);
	stopped = now_mono_ns();
	track(&g);
	let_go = now_mono_ns();
	resume(&g);
	answered = now_mono_ns();
	assert_in_range(ops->stood_us(g.d), (let_go - stopped) / 1000 + 1,
			(answered - asked) / 1000);
	destroy(&g);
}

static void test_no_onboard_device_is_saved(__attribute__((unused)) void **state)
{
	static const char *const sections[] = { "ich9_ahci", "ich9_smb", "pckbd", "\4hpet", "vmmouse" };

	for (int lean = 0; lean < 2; lean++) {
		struct guest g;

		create_with(&g, "vm", getenv("REMUS_OTHER_QEMU"));
		g.cfg.onboard_off = lean ? VM_ONBOARD_ALL : 0;
		boot(&g, NULL);
		track(&g);
		wait_count(&g, 0);
		suspend(&g);
		for (size_t i = 0; i < ARRAY_LEN(sections); i++)
			assert_int_equal(memmem(g.state, g.state_bytes, sections[i],
						strlen(sections[i])) == NULL, lean);
		destroy(&g);
	}
}

static bool paused_by(struct guest *g, const char *way, const char *reason)
{
	struct driver_pauses p = { .reason = "" };

	ops->pause_by(g->d, &p);
	return p.by != NULL && strcmp(p.by, way) == 0 && strstr(p.reason, reason) != NULL;
}

/* A busy host may need several checkpoints for the proof. */
static void boot_until_direct(struct guest *g)
{
	create_with(g, "vm", getenv("REMUS_OTHER_QEMU"));
	boot(g, NULL);
	track(g);
	for (int i = 0; i < 100 && !paused_by(g, "library", ""); i++) {
		suspend(g);
		resume(g);
	}
	assert_true(paused_by(g, "library", ""));
}

/* A copy of a descriptor of QEMU's; -1: not allowed here. */
static int their_fd(int number)
{
	int pidfd = (int)syscall(SYS_pidfd_open, qemu_pid(), 0);
	int fd = (int)syscall(SYS_pidfd_getfd, pidfd, number, 0);

	close(pidfd);
	return fd;
}

static void test_a_direct_pause_needs_no_command(__attribute__((unused)) void **state)
{
	struct guest g;
	int fd, rpc, before, unread;

	boot_until_direct(&g);
	fd = their_fd(QEMU_FD_PAUSE + QEMU_STOP);
	rpc = their_fd(QEMU_FD_RPC);
	if (fd < 0) {
		destroy(&g);
		print_message("pidfd_getfd() is not allowed\n");
		skip();
	}
	kill(qemu_pid(), SIGSTOP);
	assert_int_equal(waitid(P_PID, (id_t)qemu_pid(), &(siginfo_t){ 0 }, WSTOPPED), 0);
	assert_int_equal(ioctl(fd, FIONREAD, &before), 0);
	assert_int_equal(ops->suspend(g.d), 0);
	assert_int_equal(ioctl(fd, FIONREAD, &unread), 0);
	assert_int_equal(unread, before);
	assert_int_equal(ioctl(rpc, FIONREAD, &unread), 0);
	assert_true(unread > 0);
	close(fd);
	close(rpc);
	kill(qemu_pid(), SIGCONT);
	wait_for(&g.saved, g.resumed + 1);
	resume(&g);
	assert_true(ops->stood_us(g.d) < UINT64_MAX);
	kill(qemu_pid(), SIGSTOP);
	assert_int_equal(ops->suspend(g.d), 0);
	while (ops->waits_for(g.d)[0] == '\0')
		turn(10);
	assert_string_equal(ops->waits_for(g.d), "QEMU to pause the guest");
	kill(qemu_pid(), SIGCONT);
	wait_for(&g.saved, g.resumed + 1);
	resume(&g);
	assert_string_equal(ops->waits_for(g.d), "");
	destroy(&g);
}

/* The channel breaks before a pause, before its stop is answered, and before `cont`. */
static void test_guest_outlives_its_channel(__attribute__((unused)) void **state)
{
	for (int when = 0; when < 3; when++) {
		struct guest g;
		int fd;

		boot_until_direct(&g);
		fd = their_fd(QEMU_FD_RPC);
		if (fd < 0) {
			destroy(&g);
			print_message("pidfd_getfd() is not allowed\n");
			skip();
		}
		if (when == 0)
			shutdown(fd, SHUT_RDWR);
		else if (when == 1)
			shutdown(fd, SHUT_WR);
		suspend(&g);
		shutdown(fd, SHUT_RDWR);
		close(fd);
		resume(&g);
		assert_true(paused_by(&g, "qmp", "libremus-track.so"));
		suspend(&g);
		resume(&g);
		turn(10); /* no late event is taken for an error */
		assert_int_equal(g.gone, 0);
		destroy(&g);
	}
}

/* The second save is QMP's, whose `cont` is half sent by then. */
static void test_guest_outlives_a_failed_save(__attribute__((unused)) void **state)
{
	struct guest g;
	char path[64];

	boot_until_direct(&g);
	snprintf(path, sizeof(path), "/proc/%d/fd/%d", (int)qemu_pid(), QEMU_FD_STATE);
	assert_int_equal(chmod(path, 0), 0);
	for (int i = 0; i < 2; i++) {
		assert_int_equal(ops->suspend(g.d), 0);
		wait_for(&g.saved, g.saved + 1);
		assert_int_equal(g.rc, -EIO);
		assert_non_null(strstr(g.why, "xen-save-devices-state"));
		assert_true(paused_by(&g, "qmp", "cannot save the devices"));
	}
	wait_count(&g, at(&g, COUNT) + 10);
	assert_int_equal(chmod(path, 0666), 0);
	suspend(&g);
	resume(&g);
	destroy(&g);
}

static void power_off_now(void)
{
	const uint32_t now = 1;
	char path[64];
	int fd;

	snprintf(path, sizeof(path), "/proc/%d/fd/%d", (int)qemu_pid(), QEMU_FD_RAM);
	fd = open(path, O_WRONLY);
	assert_int_equal(pwrite(fd, &now, sizeof(now), OFF), sizeof(now));
	close(fd);
}

/* In a pause only its own monitors are read. */
static void test_guest_powers_off_at_a_pause(__attribute__((unused)) void **state)
{
	struct guest g;
	siginfo_t how;

	create(&g, "vm");
	boot(&g, NULL);
	track(&g);
	wait_count(&g, 1);
	power_off_now();
	assert_int_equal(waitid(P_PID, (id_t)qemu_pid(), &how, WEXITED | WNOWAIT), 0);
	assert_int_equal(ops->suspend(g.d), 0);
	wait_for(&g.gone, 1);
	assert_string_equal(g.why, "the guest powered off");
	assert_int_equal(g.expected, 0);
	destroy(&g);
}

/* ---- what fails once on our side ---- */

static const char *refused; /* the next command of this name cannot be queued */
static int refusals, sent_after;
static size_t failing_bytes; /* nor can so many be allocated, once */

typeof(qmp_send) __real_qmp_send, __wrap_qmp_send;
typeof(malloc) __real_malloc, __wrap_malloc;

int __wrap_qmp_send(struct qmp *q, const struct qmp_command *cmd, size_t n)
{
	if (refused == NULL || strcmp(cmd->name, refused) != 0)
		return __real_qmp_send(q, cmd, n);
	if (refusals++ > 0) {
		sent_after++;
		refused = NULL;
		return __real_qmp_send(q, cmd, n);
	}
	json_decref(cmd->args);
	return -EBUSY;
}

void *__wrap_malloc(size_t bytes)
{
	if (bytes != failing_bytes || bytes == 0)
		return __real_malloc(bytes);
	failing_bytes = 0;
	return NULL;
}

static void refuse_once(const char *command)
{
	refused = command;
	refusals = sent_after = 0;
}

static void test_display_is_asked_for_again(void **)
{
	struct guest g;

	create(&g, "vm");
	g.cfg.display = (char *)"192.0.2.1:0"; /* not of this host: no port is opened */
	refuse_once("display-update");
	boot(&g, NULL);
	wait_for(&sent_after, 1);
	destroy(&g);
}

static void test_wake_in_a_pause_is_sent_again(void **)
{
	struct guest g;

	create(&g, "vm");
	boot(&g, NULL);
	track(&g);
	refuse_once("system_wakeup");
	suspend(&g);
	assert_int_equal(ops->wake(g.d), 0);
	resume(&g);
	assert_int_equal(refusals, 1);
	suspend(&g);
	resume(&g);
	assert_int_equal(sent_after, 1);
	destroy(&g);
}

/* The driver's part of a STOP under recovery, without the monitor that looks at the guest. */
void qemu_recover_stopped(struct driver *d, bool stopped);
void __wrap_qemu_recover_look(void *, uint64_t);
void __wrap_qemu_recover_look(void *, uint64_t)
{
}

static void test_guest_that_stands_is_asked_again(void **)
{
	struct guest g;

	create(&g, "vm");
	boot(&g, NULL);
	refuse_once("query-status");
	qemu_recover_stopped(g.d, true);
	wait_for(&sent_after, 1);
	destroy(&g);
}

/* The takeover is tried again: with its next host's firmware the guest could not reboot. */
static void test_no_takeover_without_the_firmware(void **)
{
	struct guest a, b;
	const uint8_t *packed;
	char err[512] = "";
	size_t n;

	create(&a, "a");
	create(&b, "b");
	boot(&a, NULL);
	make_standby(&b, NULL);
	track(&a);
	replicate(&a, &b);
	ops->committed(b.d, &a.dirty, a.state, a.state_bytes);
	assert_true(qemu_firmware_get(a.state, a.state_bytes, &packed, &n));
	assert_int_equal(ops->activate(b.d, a.state, a.state_bytes, err, sizeof(err)), 0);
	failing_bytes = n;
	wait_for(&b.running, 1);
	assert_int_equal(failing_bytes, 0);
	assert_int_equal(b.rc, 0);
	track(&b);
	wait_count(&b, at(&b, COUNT));
	suspend(&b);
	assert_true(qemu_firmware_get(b.state, b.state_bytes, &packed, &n));
	destroy(&a);
	destroy(&b);
}

static void test_qemu_dies(__attribute__((unused)) void **state)
{
	struct guest g;
	int saved;

	create(&g, "vm");
	boot(&g, NULL);
	kill(qemu_pid(), SIGKILL);
	saved = g.saved;
	ops->suspend(g.d); /* outstanding: gone() is the one event */
	wait_for(&g.gone, 1);
	turn(50);
	assert_int_equal(g.gone, 1);
	assert_int_equal(g.expected, -1);
	assert_int_equal(g.saved, saved);
	assert_non_null(strstr(g.why, "signal 9"));
	g.running = g.gone = 0;
	make_standby(&g, NULL);
	kill(qemu_pid(), SIGSEGV);
	wait_for(&g.gone, 1);
	assert_int_equal(g.expected, -1);
	destroy(&g);
}

static void test_kill_at_any_time(__attribute__((unused)) void **state)
{
	struct guest g;
	char err[512] = "";

	create(&g, "vm");
	order_end(ops, g.d); /* EMPTY */
	assert_int_equal(g.gone, 0);
	wait_for(&g.gone, 1);
	assert_int_equal(g.expected, 1);
	assert_int_equal(ops->boot(g.d, NULL, err, sizeof(err)), 0);
	assert_true(ops->boot(g.d, NULL, err, sizeof(err)) < 0);
	order_end(ops, g.d); /* while booting */
	wait_for(&g.gone, 2);
	assert_int_equal(g.running, 0);
	boot(&g, NULL);
	assert_int_equal(ops->suspend(g.d), 0);
	order_end(ops, g.d); /* while suspending */
	order_end(ops, g.d);
	wait_for(&g.gone, 3);
	turn(50);
	assert_int_equal(g.suspended + g.saved, 0);
	assert_int_equal(g.gone, 3);
	destroy(&g);
}

static void fails_to_boot(struct guest *g, const char *text)
{
	char err[512] = "";
	int rc = ops->boot(g->d, NULL, err, sizeof(err));

	if (rc == 0) {
		wait_for(&g->running, 1);
		rc = g->rc;
		snprintf(err, sizeof(err), "%s", g->why);
	}
	assert_true(rc < 0);
	print_message("why: %s\n", err);
	assert_non_null(strstr(err, text));
	assert_int_equal(g->gone, 0);
	destroy(g);
}

static void test_what_is_wrong_is_named(__attribute__((unused)) void **state)
{
	static char *args[] = { (char *)"-device", (char *)"i6300esb,nix=1",
				NULL };
	struct guest g;

	create(&g, "vm");
	g.cfg.kernel = (char *)"/nowhere/vmlinuz";
	fails_to_boot(&g, "/nowhere/vmlinuz");
	create(&g, "vm");
	g.cfg.ram_dir = (char *)"/nowhere/shm";
	fails_to_boot(&g, "/nowhere/shm");
	create(&g, "vm");
	g.cfg.run_dir = (char *)"/nowhere/run";
	fails_to_boot(&g, "/nowhere/run");
	create(&g, "vm");
	g.cfg.qemu_binary = (char *)"/nowhere/qemu";
	fails_to_boot(&g, "/nowhere/qemu");
	create_with(&g, "vm", old_qemu);
	g.cfg.machine = (char *)"pc-q35-7.0";
	fails_to_boot(&g, "newer than QEMU 6.2.0 here");
	create(&g, "vm"); /* QEMU itself finds out */
	g.cfg.machine = (char *)"pc-q35-0.1";
	fails_to_boot(&g, "unsupported machine type");
	create(&g, "vm");
	g.cfg.tracker = (char *)"guess";
	fails_to_boot(&g, "guess");
	create(&g, "vm");
	g.cfg.qemu_args = args;
	fails_to_boot(&g, "nix");
}

static void test_full_tmpfs_is_an_error(__attribute__((unused)) void **state)
{
	char small[96];
	struct guest g;

	snprintf(small, sizeof(small), "%s/small", dir);
	/* in a mount namespace of our own: gone with this process */
	if (unshare(CLONE_NEWNS) < 0 ||
	    mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL) < 0 ||
	    mkdir(small, 0700) < 0 ||
	    mount("tmpfs", small, "tmpfs", 0, "size=8m") < 0) {
		print_message("SKIP: cannot mount a tmpfs\n");
		rmdir(small);
		skip();
	}
	create(&g, "vm");
	g.cfg.ram_dir = small;
	fails_to_boot(&g, "No space left");
	assert_int_equal(umount(small), 0);
	rmdir(small);
}

static void test_create_refuses(__attribute__((unused)) void **state)
{
	static char *args[] = { (char *)"-hda", (char *)"disk", NULL };
	struct vm_config cfg = { .memory_bytes = RAM_BYTES, .cpus = 1 };
	struct driver *d;
	char err[512] = "";

	cfg.qemu_args = args;
	assert_true(ops->create(&d, &cfg, loop, &events, NULL, err,
				sizeof(err)) < 0);
	assert_non_null(strstr(err, "-hda"));
	cfg.qemu_args = NULL;
	cfg.qemu_binary = (char *)"/nowhere/qemu";
	assert_true(ops->create(&d, &cfg, loop, &events, NULL, err,
				sizeof(err)) < 0);
	assert_non_null(strstr(err, "/nowhere/qemu"));
	cfg.qemu_binary = (char *)"/bin/false";
	assert_true(ops->create(&d, &cfg, loop, &events, NULL, err,
				sizeof(err)) < 0);
	assert_non_null(strstr(err, "/bin/false"));
}

#define CARDS 4

/* One of each model, at places and where QEMU puts it, one of them behind a port. */
static void give_cards(struct guest *g, int net[CARDS][2], int fd[CARDS])
{
	static char *port[] = { (char *)"-device",
				(char *)"pcie-root-port,id=pci.1,bus=pcie.0,addr=0x8,chassis=1",
				NULL };
	const struct vm_place at[CARDS] = {
		{ 0 }, { true, 1, 0, 0 }, { true, 0, 9, 0 }, { true, 0, 9, 1 },
	};

	g->cfg.qemu_args = port;
	g->cfg.nics = CARDS;
	for (unsigned int i = 0; i < CARDS; i++) {
		g->cfg.nic[i].model = (enum vm_nic_model)i;
		g->cfg.nic[i].at = at[i];
		snprintf(g->cfg.nic[i].mac, sizeof(g->cfg.nic[i].mac), "52:54:00:0a:0b:%02x",
			 i);
		assert_int_equal(socketpair(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0, net[i]), 0);
		fd[i] = net[i][0];
	}
}

/* It speaks as the guest, by each of its cards, and hears. */
static void each_card_speaks(struct guest *g, int net[CARDS][2])
{
	ops->announce(g->d);
	for (unsigned int i = 0; i < CARDS; i++) {
		const uint8_t mac[6] = { 0x52, 0x54, 0, 0x0a, 0x0b, (uint8_t)i };
		uint8_t frame[2048];
		ssize_t n = -1;

		for (int k = 0; k < WAIT_MS / 10 && n < 0; k++) {
			turn(10);
			n = recv(net[i][1], frame, sizeof(frame), MSG_DONTWAIT);
		}
		assert_true(n >= 42);
		assert_memory_equal(frame + 6, mac, 6);
		assert_int_equal(send(net[i][1], frame, (size_t)n, 0), n);
	}
}

static void test_frames_of_each_card_reach_the_gate(__attribute__((unused)) void **state)
{
	int net[2][CARDS][2], fd[2][CARDS];
	struct guest a, b;

	create(&a, "a");
	create(&b, "b");
	give_cards(&a, net[0], fd[0]);
	give_cards(&b, net[1], fd[1]);
	boot(&a, fd[0]);
	each_card_speaks(&a, net[0]);
	make_standby(&b, fd[1]);
	track(&a);
	wait_count(&a, 0);
	take_over(&a, &b);
	each_card_speaks(&b, net[1]);
	wait_count(&b, 0);
	destroy(&a);
	destroy(&b);
	for (unsigned int i = 0; i < 2 * CARDS; i++) {
		close(net[i / CARDS][i % CARDS][0]);
		close(net[i / CARDS][i % CARDS][1]);
	}
}

static bool alive(pid_t pid)
{
	char path[64], buf[512], *p;
	ssize_t n;
	int fd;

	snprintf(path, sizeof(path), "/proc/%d/stat", (int)pid);
	fd = open(path, O_RDONLY);
	if (fd < 0)
		return false;
	n = read(fd, buf, sizeof(buf) - 1);
	close(fd);
	if (n <= 0)
		return false;
	buf[n] = '\0';
	p = strrchr(buf, ')');
	return p != NULL && p[2] != 'Z' && p[2] != 'X';
}

static uid_t user_of(pid_t pid)
{
	char path[64], line[128];
	unsigned int uid = 0;
	FILE *f;

	snprintf(path, sizeof(path), "/proc/%d/status", (int)pid);
	f = fopen(path, "re");
	assert_non_null(f);
	while (fgets(line, sizeof(line), f) != NULL &&
	       sscanf(line, "Uid: %u", &uid) != 1)
		;
	fclose(f);
	return uid;
}

/* No guest without a keeper, however the keeper dies: though Linux forgets that order
 * when a process changes its user. */
static void test_guest_dies_with_its_keeper(__attribute__((unused))
					    void **state)
{
	pid_t keeper, pid = -1;
	int fd[2];

	assert_int_equal(pipe(fd), 0);
	keeper = fork();
	if (keeper == 0) {
		struct guest g;

		loop = qb_loop_create();
		create(&g, "kept");
		boot(&g, NULL);
		pid = qemu_pid();
		if (write(fd[1], &pid, sizeof(pid)) == sizeof(pid))
			turn(WAIT_MS);
		_exit(1);
	}
	assert_int_equal(read(fd[0], &pid, sizeof(pid)), sizeof(pid));
	assert_true(alive(pid));
	assert_int_equal(user_of(pid), getenv("REMUS_TRACK_LIB") == NULL ?
					       0 : user_from_name("kept"));
	kill(keeper, SIGKILL);
	waitpid(keeper, NULL, 0);
	for (int i = 0; i < WAIT_MS / 10 && alive(pid); i++)
		poll(NULL, 0, 10);
	assert_false(alive(pid));
	close(fd[0]);
	close(fd[1]);
}

/* ---- set-up ---- */

static void write_payload(const char *path, uint32_t limit, uint32_t again)
{
	size_t bytes = (size_t)(payload_end - payload);
	uint8_t *copy = malloc(bytes);
	int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC, 0600);

	memcpy(copy, payload, bytes);
	memcpy(copy + (payload_limit - payload), &limit, sizeof(limit));
	memcpy(copy + (payload_again - payload), &again, sizeof(again));
	assert_true(fd >= 0);
	assert_int_equal(write(fd, copy, bytes), bytes);
	close(fd);
	free(copy);
}

/* A QEMU of before: its "q35" is another machine, and it knows none newer. */
static void write_old_qemu(void)
{
	FILE *f = fopen(old_qemu, "w");

	assert_non_null(f);
	fputs("#!/bin/bash\n"
	      "[ \"${!#}\" != --version ] ||\n"
	      "	exec echo 'QEMU emulator version 6.2.0 (of old)'\n"
	      "case \" $* \" in *' pc-q35-7'*) echo no such machine >&2; exit 1;; esac\n"
	      "exec qemu-system-x86_64 \"${@/#q35,/pc-q35-6.2,}\"\n", f);
	fclose(f);
	assert_int_equal(chmod(old_qemu, 0700), 0);
}

/* SeaBIOS's smaller build, at the end of a ROM of the usual size. */
static void write_other_bios(void)
{
	char *const args[] = { (char *)"-bios", (char *)"bios.bin", NULL };
	char path[64], err[256] = "", *small;
	uint8_t *data, *rom = calloc(1, 256 << 10);
	size_t bytes;
	FILE *f;

	small = qemu_firmware_find("qemu-system-x86_64", qemu_firmware_name(args), err, sizeof(err));
	if (small == NULL)
		fail_msg("%s", err);
	assert_int_equal(qemu_firmware_read(small, &data, &bytes), 0);
	assert_true(bytes <= 128 << 10);
	memcpy(rom + (256 << 10) - bytes, data, bytes);
	snprintf(path, sizeof(path), "%s/bios-256k.bin", dir);
	f = fopen(path, "w");
	assert_non_null(f);
	assert_int_equal(fwrite(rom, 256 << 10, 1, f), 1);
	fclose(f);
	free(rom);
	free(data);
	free(small);
	f = fopen(other_bios, "w");
	assert_non_null(f);
	fprintf(f, "#!/bin/sh\nexec qemu-system-x86_64 -L %s \"$@\"\n", dir);
	fclose(f);
	assert_int_equal(chmod(other_bios, 0700), 0);
}

static int set_up(__attribute__((unused)) void **state)
{
	assert_non_null(mkdtemp(dir));
	snprintf(kernel, sizeof(kernel), "%s/count", dir);
	snprintf(kernel_off, sizeof(kernel_off), "%s/count-and-end", dir);
	snprintf(kernel_again, sizeof(kernel_again), "%s/count-again", dir);
	snprintf(old_qemu, sizeof(old_qemu), "%s/old-qemu", dir);
	write_payload(kernel, 0, 0);
	write_payload(kernel_off, 100, 0);
	write_payload(kernel_again, 2000, 1);
	write_old_qemu();
	snprintf(other_bios, sizeof(other_bios), "%s/other-bios", dir);
	write_other_bios();
	signal(SIGPIPE, SIG_IGN); /* as remusd does */
	loop = qb_loop_create();
	return 0;
}

static int tear_down(__attribute__((unused)) void **state)
{
	static const char *const names[] = {
		"count", "count-and-end", "count-again", "old-qemu",
		"other-bios", "bios-256k.bin", "vm.qemu.log", "a.qemu.log",
		"b.qemu.log", "kept.qemu.log", "b.trial.log",
	};
	char path[128];

	for (size_t i = 0; i < ARRAY_LEN(names); i++) {
		snprintf(path, sizeof(path), "%s/%s", dir, names[i]);
		unlink(path);
	}
	rmdir(dir);
	qb_loop_destroy(loop);
	return 0;
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_boot_suspend_resume),
		cmocka_unit_test(test_failover),
		cmocka_unit_test(test_failover_compare),
		cmocka_unit_test(test_reset_after_takeover),
		cmocka_unit_test(test_reset_of_a_pc_after_takeover),
		cmocka_unit_test(test_takeover_by_another_version),
		cmocka_unit_test(test_machine_that_both_have),
		cmocka_unit_test(test_takeover_by_a_host_with_other_firmware),
		cmocka_unit_test(test_takeover_by_a_real_other_version),
		cmocka_unit_test(test_kept_memory_keeps_its_machine),
		cmocka_unit_test(test_rotten_device_state),
		cmocka_unit_test_prestate(test_epoch_outlives_its_emulator, &(int){ SIGKILL }),
		cmocka_unit_test_prestate(test_epoch_outlives_its_emulator, &(int){ SIGTERM }),
		cmocka_unit_test(test_takeover_is_tried_out),
		cmocka_unit_test(test_guest_powers_off),
		cmocka_unit_test(test_guest_powers_off_at_a_pause),
		cmocka_unit_test(test_pause_is_from_stop_to_resume),
		cmocka_unit_test(test_no_onboard_device_is_saved),
		cmocka_unit_test(test_a_direct_pause_needs_no_command),
		cmocka_unit_test(test_guest_outlives_its_channel),
		cmocka_unit_test(test_guest_outlives_a_failed_save),
		cmocka_unit_test(test_display_is_asked_for_again),
		cmocka_unit_test(test_wake_in_a_pause_is_sent_again),
		cmocka_unit_test(test_guest_that_stands_is_asked_again),
		cmocka_unit_test(test_no_takeover_without_the_firmware),
		cmocka_unit_test(test_qemu_dies),
		cmocka_unit_test(test_kill_at_any_time),
		cmocka_unit_test(test_what_is_wrong_is_named),
		cmocka_unit_test(test_full_tmpfs_is_an_error),
		cmocka_unit_test(test_create_refuses),
		cmocka_unit_test(test_frames_of_each_card_reach_the_gate),
		cmocka_unit_test(test_guest_dies_with_its_keeper),
	};

	if (system("qemu-system-x86_64 --version > /dev/null 2>&1") != 0) {
		printf("SKIP: qemu-system-x86_64 is not installed\n");
		return 77;
	}
	return cmocka_run_group_tests(tests, set_up, tear_down);
}
