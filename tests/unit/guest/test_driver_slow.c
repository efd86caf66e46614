/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * driver_ops.slow, with a real QEMU whose two vCPUs count in memory.  A busy host slows them too, so
 * each test waits for one window of time that shows what it expects.
 * REMUS_OTHER_QEMU names another QEMU to test.
 */
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <unistd.h>

#include <cmocka.h>

#include "heard_guest.h"
#include "slices.h"
#include "util.h"

#define CPUS 2
#define COUNTS 0x200000 /* a page for each vCPU */
#define ROM_BYTES 65536
#define WINDOW_MS 100
#define WAIT_NS UINT64_C(60000000000)

/* A firmware, at 0xf0000.  The first vCPU starts the other one there. */
extern const uint8_t rom[];
__asm__(".section .rodata\n"
	".code16\n"
	"rom:	lgdtl %cs:rom_gdt_at - rom\n"
	"	mov $1, %eax\n"
	"	mov %eax, %cr0\n"
	"	ljmpl $8, $0xf0000 + rom_32 - rom\n"
	".code32\n"
	"rom_32: mov $16, %eax\n"
	"	mov %eax, %ds\n"
	"	mov 0xfee00020, %ebx\n" /* the APIC's id */
	"	shr $12, %ebx\n"
	"	jnz 1f\n"
	"	movl $0x1ff, 0xfee000f0\n"
	"	movl $0xc4500, 0xfee00300\n" /* INIT, and STARTUP */
	"	movl $0xc46f0, 0xfee00300\n"
	"1:	incl 0x200000(%ebx)\n"
	"	jmp 1b\n"
	"rom_gdt: .quad 0, 0x00cf9b000000ffff, 0x00cf93000000ffff\n"
	"rom_gdt_at: .word 23\n"
	"	.long 0xf0000 + rom_gdt - rom\n"
	"	.fill 0xfff0 - (. - rom)\n"
	".code16\n"
	"	ljmp $0xf000, $0\n"
	"	.fill 0x10000 - (. - rom)\n"
	".code64\n"
	".previous\n");

static const struct driver_events events = {
	.running = on_running,
	.standby = on_standby,
	.suspended = on_suspended,
	.device_state = on_device_state,
	.resumed = on_resumed,
	.gone = on_gone,
};

static char dir[] = "/tmp/remus-slow-XXXXXX", rom_path[64], log_path[64];
static const struct driver_ops *ops;
static qb_loop_t *loop;
static struct guest g;

#define EVENTUALLY(condition)                                               \
	for (uint64_t end = now_mono_ns() + WAIT_NS; !(condition); turn(1)) \
	assert_true(now_mono_ns() < end && g.gone == 0)

static void leave(__attribute__((unused)) void *data)
{
	qb_loop_stop(loop);
}

static void turn(uint64_t ms)
{
	qb_loop_timer_add(loop, QB_LOOP_LOW, ms * 1000000, NULL, leave, NULL);
	qb_loop_run(loop);
}

static uint32_t count(size_t cpu)
{
	size_t at = ops == &driver_fake_ops ? 0 : COUNTS + cpu * REMUS_PAGE_SIZE;

	return *(volatile uint32_t *)(void *)(ops->ram(g.d) + at);
}

static bool kvm_runs_it(void)
{
	for (int i = 0; i < 1000 && g.rc == 0 && g.gone == 0; i++) {
		if (count(CPUS - 1) != 0)
			return true;
		turn(10);
	}
	return false;
}

static void boot(const struct driver_ops *driver, enum vm_accel accel)
{
	static char *args[] = { (char *)"-bios", rom_path, NULL };
	char err[512] = "";

	ops = driver;
	g.cfg = (struct vm_config){
		.name = "vm",
		.memory_bytes = 16 << 20,
		.cpus = CPUS,
		.accel = accel,
		.interval_ms = 4,
		.ram_dir = (char *)"/dev/shm",
		.run_dir = dir,
		.qemu_binary = getenv("REMUS_OTHER_QEMU"),
		.qemu_args = args,
	};
	if (ops->create(&g.d, &g.cfg, loop, &events, &g, err, sizeof(err)) < 0 ||
	    ops->boot(g.d, NULL, err, sizeof(err)) < 0)
		fail_msg("%s", err);
	EVENTUALLY(g.running == 1);
	if (accel == VM_ACCEL_KVM && !kvm_runs_it()) {
		print_message("SKIP: this KVM does not run the guest: %s\n", g.why);
		skip();
	}
	assert_string_equal(g.why, "");
}

static void checkpoint(void)
{
	int n = g.resumed + 1;

	assert_int_equal(ops->suspend(g.d), 0);
	EVENTUALLY(g.saved == n);
	assert_int_equal(ops->resume(g.d), 0);
	EVENTUALLY(g.resumed == n);
}

/* ---- what the kernel knows of the threads of the vCPUs ---- */

struct usage {
	uint64_t ns[CPUS], sleeps[CPUS], steps[CPUS], wall_ns;
};

static uint64_t number_after(const char *task, const char *file, const char *label)
{
	char path[PATH_MAX], text[8192] = "", *at;
	int fd;

	snprintf(path, sizeof(path), "%s/%s", task, file);
	fd = open(path, O_RDONLY);
	(void)!read(fd, text, sizeof(text) - 1);
	close(fd);
	at = strstr(text, label);
	return at == NULL ? UINT64_MAX : strtoull(at + strlen(label), NULL, 10);
}

static struct usage usage(void)
{
	struct usage u = { .wall_ns = now_mono_ns() };
	unsigned int found = 0;
	char pattern[64];
	glob_t tasks;

	snprintf(pattern, sizeof(pattern), "/proc/%d/task/*",
		 (int)number_after("/proc/thread-self", "children", ""));
	assert_int_equal(glob(pattern, 0, NULL, &tasks), 0);
	for (char **task = tasks.gl_pathv; *task != NULL; task++) {
		uint64_t cpu = number_after(*task, "comm", "CPU ");

		if (cpu >= CPUS)
			continue;
		u.ns[cpu] = number_after(*task, "schedstat", "");
		u.sleeps[cpu] = number_after(*task, "status", "\nvoluntary_ctxt_switches:");
		u.steps[cpu] = count(cpu);
		found++;
	}
	globfree(&tasks);
	assert_int_equal(found, CPUS);
	return u;
}

/* `ppm` 0: it is not renewed. */
static struct usage window(uint32_t ppm)
{
	struct usage a, b;

	if (ppm != 0)
		assert_int_equal(ops->slow(g.d, ppm), 0);
	a = usage();
	turn(WINDOW_MS);
	b = usage();
	b.wall_ns -= a.wall_ns;
	for (size_t i = 0; i < CPUS; i++) {
		b.ns[i] -= a.ns[i];
		b.sleeps[i] -= a.sleeps[i];
		b.steps[i] = (uint32_t)(b.steps[i] - a.steps[i]);
	}
	return b;
}

static bool is_free(struct usage u)
{
	for (size_t i = 0; i < CPUS; i++)
		if (u.steps[i] == 0 || u.sleeps[i] > 2)
			return false;
	return true;
}

/* Each vCPU runs, sleeps often, and takes half a CPU at most. */
static bool is_slowed(struct usage u)
{
	for (size_t i = 0; i < CPUS; i++)
		if (u.steps[i] == 0 || u.sleeps[i] < 10 || u.ns[i] > u.wall_ns / 2)
			return false;
	return true;
}

static const char *paused_by(void)
{
	struct driver_pauses p = { 0 };

	ops->pause_by(g.d, &p);
	return p.by;
}

/* ---- tests ---- */

static void obeys(enum vm_accel accel)
{
	boot(&driver_qemu_ops, accel);
	EVENTUALLY(is_free(window(0)));
	EVENTUALLY(is_slowed(window(20000)));
	for (int i = 0; i < 20; i++) {
		assert_int_equal(ops->slow(g.d, 20000), 0);
		assert_false(ops->idle(g.d));
	}
	for (int i = 0; i < 10 || paused_by() == NULL; i++) {
		assert_int_equal(ops->slow(g.d, 2000), 0);
		checkpoint();
	}
	assert_string_equal(paused_by(), "library");
	EVENTUALLY(is_slowed(window(20000)));
	EVENTUALLY(is_free(window(DRIVER_FULL_SPEED)));
	EVENTUALLY(is_slowed(window(2000)));
	EVENTUALLY(is_free(window(0))); /* it lapses */
	EVENTUALLY(is_slowed(window(20000)));
}

static void test_under_tcg(__attribute__((unused)) void **state)
{
	obeys(VM_ACCEL_TCG);
}

static void test_under_kvm(__attribute__((unused)) void **state)
{
	if (access("/dev/kvm", W_OK) < 0) {
		print_message("SKIP: no /dev/kvm\n");
		skip();
	}
	obeys(VM_ACCEL_KVM);
}

static void test_not_without_the_library(__attribute__((unused)) void **state)
{
	setenv("REMUS_TRACK_LIB", "/nonexistent", 1);
	boot(&driver_qemu_ops, VM_ACCEL_TCG);
	assert_int_equal(ops->slow(g.d, 2000), -EOPNOTSUPP);
}

static void test_the_fake_guest(__attribute__((unused)) void **state)
{
	uint32_t before;

	boot(&driver_fake_ops, VM_ACCEL_TCG);
	before = count(0);
	assert_int_equal(ops->slow(g.d, 2000), 0);
	turn(20);
	assert_int_equal(count(0), before);
	assert_int_equal(ops->slow(g.d, DRIVER_FULL_SPEED), 0);
	EVENTUALLY(count(0) > before + 20);
}

/* The host ends each slice `late_ns` late.  Returns the share that the vCPU gets. */
static int64_t modelled_ppm(int64_t ppm, int64_t late_ns)
{
	int64_t now = 0, awake = 0;
	struct slices s = { 0 };

	while (now < 10000000000) {
		int64_t ns = slices_run_ns(&s, ppm) + late_ns;

		assert_true(ns - late_ns <= 1000000);
		slices_pass(&s, ppm, ns, ns);
		slices_ended_late(&s, late_ns);
		now += ns;
		awake += ns;
		if (!slices_must_sleep(&s, ppm))
			continue;
		ns = slices_wake_ns(ppm, now) - now;
		assert_in_range(ns, 1, ppm < 10000 ? 100000000 : 3000000);
		slices_pass(&s, ppm, ns, 0);
		now += ns;
	}
	return awake / 10000;
}

static void test_slices_add_up_to_the_share(__attribute__((unused)) void **state)
{
	for (int64_t ppm = 2000; ppm < SLICES_WHOLE_PPM; ppm += ppm / 20) {
		assert_in_range(modelled_ppm(ppm, 0), ppm - ppm / 50, ppm + ppm / 50);
		if (ppm > 45000)
			assert_in_range(modelled_ppm(ppm, 30000), ppm - ppm / 50, ppm + ppm / 50);
	}
	assert_in_range(modelled_ppm(10000, 30000), 39000, 41000); /* the guest still runs */
	assert_in_range(modelled_ppm(2000, 30000), 7000, 9000);
}

static int end_guest(__attribute__((unused)) void **state)
{
	if (g.d != NULL)
		ops->destroy(g.d);
	free(g.state);
	memset(&g, 0, sizeof(g));
	return 0;
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_slices_add_up_to_the_share),
		cmocka_unit_test_teardown(test_the_fake_guest, end_guest),
		cmocka_unit_test_teardown(test_under_tcg, end_guest),
		cmocka_unit_test_teardown(test_under_kvm, end_guest),
		cmocka_unit_test_teardown(test_not_without_the_library, end_guest), /* the last */
	};
	int fd, rc;

	if (system("qemu-system-x86_64 --version >/dev/null 2>&1") != 0) {
		printf("SKIP: qemu-system-x86_64 is not installed\n");
		return 77;
	}
	if (mkdtemp(dir) == NULL)
		return 1;
	snprintf(rom_path, sizeof(rom_path), "%s/rom", dir);
	snprintf(log_path, sizeof(log_path), "%s/vm.qemu.log", dir);
	fd = open(rom_path, O_WRONLY | O_CREAT, 0644);
	if (fd < 0 || write_fully(fd, rom, ROM_BYTES) < 0)
		return 1;
	close(fd);
	(void)signal(SIGPIPE, SIG_IGN); /* as remusd does */
	loop = qb_loop_create();
	rc = cmocka_run_group_tests(tests, NULL, NULL);
	qb_loop_destroy(loop);
	unlink(rom_path);
	unlink(log_path);
	rmdir(dir);
	return rc;
}
