/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A guest with a disk: real QEMUs, real stores, and a boot sector for a guest, which the
 * firmware finds on the disk.  It counts, and writes each count to the disk after it has
 * read back the one before: memory and disk of different instants make it set WRONG.
 */
#include <errno.h>
#include <fcntl.h>
#include <qb/qbdefs.h>
#include <qb/qblog.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>
/* after those */
#include <cmocka.h>

#include "heard_guest.h"
#include "store_process.h"
#include "util.h"
#include "../with_store.h"

#define RAM_BYTES ((uint64_t)16 << 20)
#define DISK_BYTES ((size_t)10 << 20) /* the room of a qcow2 image of: */
#define GUEST_BYTES ((size_t)1 << 20)
#define WAIT_MS 60000
#define EPOCHS 8
#define ops (&driver_qemu_ops)

/* In the guest's memory. */
#define COUNT 0x8000
#define WRONG 0x8008
#define BOOTS 0x800c

/* Sector 1 of the disk has the number of boots, sector 2 the count.  Sector 3 is ours to
 * write: the guest resets itself when it is not 0, and sets it back. */
#define AGAIN (3 * 512)
extern const uint8_t sector[], sector_end[];
__asm__(".section .rodata\n"
	".code16\n"
	"sector:	cli\n"
	"	xorw %ax, %ax\n"
	"	movw %ax, %ds\n"
	"	movw %ax, %es\n"
	"	movw %ax, %ss\n"
	"	movw $0x7c00, %sp\n"
	"	sti\n"
	"	cld\n"
	"	movb %dl, 0x7c00 + sector_drive - sector\n"
	"	movl $0, 0x8008\n"
	"	movb $0x42, %ah\n" /* read */
	"	call sector_disk\n"
	"	incl 0x7e00\n"
	"	movb $0x43, %ah\n" /* write */
	"	call sector_disk\n"
	"	movl 0x7e00, %eax\n"
	"	movl %eax, 0x800c\n"
	"	xorl %ebx, %ebx\n"
	"	jmp 2f\n"
	"1:	movb $2, 0x7c00 + sector_lba - sector\n"
	"	movb $0x42, %ah\n"
	"	call sector_disk\n"
	"	cmpl 0x7e00, %ebx\n"
	"	jne sector_bad\n"
	"	incl %ebx\n"
	"2:	movb $2, 0x7c00 + sector_lba - sector\n"
	"	movl %ebx, 0x7e00\n"
	"	movl %ebx, 0x8000\n"
	"	movb $0x43, %ah\n"
	"	call sector_disk\n"
	"	incb 0x7c00 + sector_lba - sector\n"
	"	movb $0x42, %ah\n"
	"	call sector_disk\n"
	"	cmpl $0, 0x7e00\n"
	"	je 1b\n"
	"	movl $0, 0x7e00\n"
	"	movb $0x43, %ah\n"
	"	call sector_disk\n"
	"	movw $0xcf9, %dx\n"
	"	movb $6, %al\n"
	"	outb %al, %dx\n"
	"3:	hlt\n"
	"	jmp 3b\n"
	"sector_bad: incl 0x8008\n"
	"	jmp 3b\n"
	"sector_disk: movb 0x7c00 + sector_drive - sector, %dl\n"
	"	movb $0, %al\n"
	"	movw $(0x7c00 + sector_dap - sector), %si\n"
	"	int $0x13\n"
	"	jc sector_bad\n"
	"	ret\n"
	"	.balign 4\n"
	"sector_dap: .byte 16, 0\n"
	"	.word 1, 0x7e00, 0\n"
	"sector_lba: .long 1, 0\n"
	"sector_drive: .byte 0\n"
	"	.org sector + 510\n"
	"	.word 0xaa55\n"
	"sector_end:\n"
	".code64\n"
	".previous\n");

static char dir[] = "/tmp/remus-test-XXXXXX";
static qb_loop_t *loop;

/* A node: its guest, its store and its disk. */
struct node {
	struct guest g;
	struct store_process *store;
	int ready, ended;
	char path[64], disk[80], other[80];
	char why[512];
};

static const struct driver_events events = {
	.running = on_running,
	.standby = on_standby,
	.suspended = on_suspended,
	.device_state = on_device_state,
	.resumed = on_resumed,
	.gone = on_gone,
};

/* ---- waiting ---- */

static void stop_loop(void *data)
{
	(void)data;
	qb_loop_stop(loop);
}

static void turn(uint64_t ms)
{
	qb_loop_timer_handle h;

	qb_loop_timer_add(loop, QB_LOOP_LOW, ms * NS_PER_MS, NULL, stop_loop, &h);
	qb_loop_run(loop);
}

static void wait_for(const int *counter, int value)
{
	uint64_t deadline = now_mono_ns() + WAIT_MS * NS_PER_MS;

	while (*counter < value && now_mono_ns() < deadline)
		turn(2);
	assert_int_equal(*counter, value);
}

/* Some trackers show nothing new without a collect(). */
static uint32_t at(struct node *n, size_t address)
{
	uint32_t v;

	assert_int_equal(ops->collect(n->g.d, &n->g.dirty), 0);
	memcpy(&v, ops->ram(n->g.d) + address, sizeof(v));
	return v;
}

static void wait_more(struct node *n, size_t address, uint32_t than)
{
	uint64_t deadline = now_mono_ns() + WAIT_MS * NS_PER_MS;

	while (n->g.gone == 0 && at(n, address) <= than &&
	       at(n, WRONG) == 0 && now_mono_ns() < deadline)
		turn(2);
	if (n->g.gone != 0)
		fail_msg("%s", n->g.why);
	assert_int_equal(at(n, WRONG), 0);
	assert_true(at(n, address) > than);
}

static void track(struct node *n)
{
	char err[512] = "";

	if (ops->track_start(n->g.d, err, sizeof(err)) < 0)
		fail_msg("%s", err);
}

/* ---- the store ---- */

static void on_ready(void *ctx)
{
	((struct node *)ctx)->ready++;
}

static void on_ended(void *ctx, const char *why)
{
	struct node *n = ctx;

	n->ended++;
	snprintf(n->why, sizeof(n->why), "%s", why);
}

static void start_store(struct node *n)
{
	struct store_process_start s = {
		.loop = loop,
		.cfg = &n->g.cfg,
		.ready = on_ready,
		.ended = on_ended,
		.ctx = n,
	};
	char err[512] = "";

	n->ready = n->ended = 0;
	if (store_process_start(&n->store, &s, err, sizeof(err)) < 0)
		fail_msg("%s", err);
	while (n->ready == 0 && n->ended == 0)
		turn(2);
	if (n->ended != 0)
		fail_msg("%s", n->why);
}

static void ask(struct node *n, const char *request, char *answer, size_t bytes)
{
	struct sockaddr_un a = { .sun_family = AF_UNIX };
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	ssize_t r;

	snprintf(a.sun_path, sizeof(a.sun_path), "%s/vm.store", n->path);
	assert_int_equal(connect(fd, (struct sockaddr *)&a, sizeof(a)), 0);
	assert_int_equal(write(fd, request, strlen(request)), strlen(request));
	r = read(fd, answer, bytes - 1);
	assert_true(r > 0);
	answer[r] = '\0';
	close(fd);
	if (strncmp(answer, "ok", 2) != 0)
		fail_msg("%s: %s", request, answer);
}

static void tell(struct node *n, const char *request)
{
	char answer[1024];

	ask(n, request, answer, sizeof(answer));
}

/* ---- guests ---- */

static void run(const char *fmt, ...) __attribute__((format(printf, 1, 2)));

static void run(const char *fmt, ...)
{
	char command[512];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(command, sizeof(command), fmt, ap);
	va_end(ap);
	assert_int_equal(system(command), 0);
}

/* Of the right size; the backup's is blank until its first copy, also as qcow2. */
static void put_disk(const char *path, enum vm_disk_format format, bool blank)
{
	int fd = open(path, O_RDWR | O_CREAT | O_TRUNC, 0600);

	assert_true(fd >= 0);
	if (!blank)
		assert_int_equal(write(fd, sector, 512), 512);
	assert_int_equal(ftruncate(fd, (off_t)GUEST_BYTES), 0);
	close(fd);
	if (format == VM_DISK_QCOW2 && !blank)
		run("qemu-img convert -f raw -O qcow2 -o cluster_size=4k '%s' '%s.q' "
		    "&& mv '%s.q' '%s'", path, path, path, path);
	assert_int_equal(truncate(path, (off_t)DISK_BYTES), 0);
}

/* Disk 0 is the one to boot from; the other one is there to be saved and loaded too. */
static void create(struct node *n, const char *name, const struct vm_disk d[2])
{
	struct vm_config *c = &n->g.cfg;
	char err[512] = "";

	memset(n, 0, sizeof(*n));
	snprintf(n->path, sizeof(n->path), "%s/%s%d", dir, name, d->bus);
	snprintf(n->disk, sizeof(n->disk), "%s/a disk,img", n->path);
	snprintf(n->other, sizeof(n->other), "%s/other", n->path);
	assert_int_equal(mkdir(n->path, 0700), 0);
	put_disk(n->disk, d[0].format, name[0] == 'b');
	put_disk(n->other, d[1].format, true);
	strcpy(c->name, "vm");
	c->memory_bytes = RAM_BYTES;
	c->cpus = 1;
	c->accel = VM_ACCEL_TCG;
	c->ram_dir = (char *)"/dev/shm";
	c->tracker = (char *)"auto";
	c->gate = (char *)"relay";
	c->run_dir = c->state_dir = n->path;
	memcpy(c->disk, d, 2 * sizeof(*d));
	c->disk[0].path[0] = n->disk;
	c->disk[1].path[0] = n->other;
	c->disk[1].number = 1;
	c->disks = 2;
	c->stored = d[1].readonly ? 1 : 2;
	start_store(n);
	if (ops->create(&n->g.d, c, loop, &events, &n->g, err, sizeof(err)) < 0)
		fail_msg("%s", err);
	assert_int_equal(page_bitmap_init(&n->g.dirty, ops->npages(n->g.d)), 0);
}

static void destroy(struct node *n)
{
	ops->destroy(n->g.d);
	page_bitmap_free(&n->g.dirty);
	free(n->g.state);
	store_process_free(n->store);
	run("rm -rf '%s'", n->path);
}

/* Epoch `n` of a: memory and device state are with b, the disk's writes sealed. */
static void checkpoint(struct node *a, struct node *b, int n)
{
	int saved = a->g.saved;
	char seal[32];

	tell(a, "valve open\n");
	assert_int_equal(ops->suspend(a->g.d), 0);
	wait_for(&a->g.saved, saved + 1);
	assert_int_equal(a->g.rc, 0);
	snprintf(seal, sizeof(seal), "seal %d\n", n);
	tell(a, seal);
	tell(a, "valve close\n");
	assert_int_equal(ops->collect(a->g.d, &a->g.dirty), 0);
	memcpy(ops->ram(b->g.d), ops->ram(a->g.d), RAM_BYTES);
	assert_int_equal(ops->resume(a->g.d), 0);
	wait_for(&a->g.resumed, saved + 1);
	snprintf(seal, sizeof(seal), "commit %d\n", n);
	tell(a, seal);
}

static void wait_settled(struct node *n, int epoch)
{
	char answer[1024], want[32];

	snprintf(want, sizeof(want), " settled=%d ", epoch);
	do {
		turn(2);
		ask(n, "status\n", answer, sizeof(answer));
	} while (strstr(answer, want) == NULL);
}

static bool would_work;

static void on_log(int32_t target, struct qb_log_callsite *cs, struct timespec *when,
		   const char *line)
{
	(void)target;
	(void)cs;
	(void)when;
	would_work |= strstr(line, "trial succeeded") != NULL;
}

/* The trial has no disks, and yet takes the state of a guest that has. */
static void try_out(struct node *a, struct node *b)
{
	uint64_t deadline = now_mono_ns() + WAIT_MS * NS_PER_MS;
	int32_t t = qb_log_custom_open(on_log, NULL, NULL, NULL);

	assert_true(t >= 0);
	qb_log_filter_ctl(t, QB_LOG_FILTER_ADD, QB_LOG_FILTER_FILE, "*", LOG_INFO);
	qb_log_ctl(t, QB_LOG_CONF_ENABLED, QB_TRUE);
	would_work = false;
	while (!would_work && ops->unfit(b->g.d)[0] == '\0' &&
	       now_mono_ns() < deadline) {
		ops->committed(b->g.d, &a->g.dirty, a->g.state, a->g.state_bytes);
		turn(20);
	}
	qb_log_custom_close(t);
	assert_string_equal(ops->unfit(b->g.d), "");
	assert_true(would_work);
}

static void copy_disk(const struct node *from, const struct node *to)
{
	uint8_t *data = malloc(DISK_BYTES);
	int in = open(from->disk, O_RDONLY), out = open(to->disk, O_WRONLY);

	assert_non_null(data);
	assert_int_equal(read(in, data, DISK_BYTES), DISK_BYTES);
	assert_int_equal(write(out, data, DISK_BYTES), DISK_BYTES);
	close(in);
	close(out);
	free(data);
}

/* Also within a qcow2, which has the first clusters in one piece. */
static void ask_again(const struct node *n)
{
	int fd = open(n->disk, O_RDWR);
	uint8_t at[512];
	off_t disk = 0;

	while (pread(fd, at, 512, disk) == 512 && memcmp(at, sector, 512) != 0)
		disk += 512;
	assert_int_equal(pwrite(fd, "x", 1, disk + AGAIN), 1);
	close(fd);
}

/* ---- tests ---- */

/* It boots from the disk, goes on elsewhere from an epoch that was committed, and boots
 * there again from what it wrote. */
static void taken_over(const struct vm_disk d[2])
{
	struct node a, b;
	char err[512] = "";
	uint32_t count;

	create(&a, "a", d);
	create(&b, "b", d);
	if (ops->boot(a.g.d, NULL, err, sizeof(err)) < 0 ||
	    ops->standby(b.g.d, NULL, err, sizeof(err)) < 0)
		fail_msg("%s", err);
	wait_for(&a.g.running, 1);
	if (a.g.rc != 0)
		fail_msg("%s", a.g.why);
	wait_for(&b.g.standby, 1);
	if (b.g.rc != 0)
		fail_msg("%s", b.g.why);
	track(&a);
	wait_more(&a, COUNT, 10);
	assert_int_equal(at(&a, BOOTS), 1);
	tell(&a, "hold\n");
	for (int i = 1; i <= EPOCHS; i++) {
		wait_more(&a, COUNT, at(&a, COUNT));
		checkpoint(&a, &b, i);
	}
	memcpy(&count, ops->ram(b.g.d) + COUNT, sizeof(count));
	wait_more(&a, COUNT, count + 3); /* what nobody will know of */
	wait_settled(&a, EPOCHS);
	copy_disk(&a, &b);
	try_out(&a, &b);
	order_end(ops, a.g.d);
	wait_for(&a.g.gone, 1);
	store_process_free(b.store); /* the standby gets another one */
	start_store(&b);
	copy_disk(&a, &b);
	if (ops->activate(b.g.d, a.g.state, a.g.state_bytes, err, sizeof(err)) < 0)
		fail_msg("%s", err);
	wait_for(&b.g.running, 1);
	if (b.g.rc != 0)
		fail_msg("%s", b.g.why);
	track(&b);
	wait_more(&b, COUNT, count + 3);
	ask_again(&b);
	wait_more(&b, BOOTS, 1);
	wait_more(&b, COUNT, 3);
	destroy(&a);
	destroy(&b);
}

static void test_virtio_and_scsi(void **state)
{
	const struct vm_disk d[2] = {
		{ .bus = VM_DISK_VIRTIO, .serial = "root" },
		{ .bus = VM_DISK_SCSI },
	};

	(void)state;
	taken_over(d);
}

static void test_qcow2_on_sata_and_a_cdrom(void **state)
{
	const struct vm_disk d[2] = {
		{ .bus = VM_DISK_SATA, .format = VM_DISK_QCOW2 },
		{ .bus = VM_DISK_SATA, .readonly = true },
	};

	(void)state;
	taken_over(d);
}

/* remusd has found the header good, and QEMU finds another one. */
static void test_a_data_file_that_comes_late_is_found(void **state)
{
	const struct vm_disk d[2] = {
		{ .bus = VM_DISK_VIRTIO, .format = VM_DISK_QCOW2 },
		{ .bus = VM_DISK_SCSI },
	};
	char qemu[100], err[512] = "";
	struct node a;

	(void)state;
	create(&a, "a", d);
	snprintf(qemu, sizeof(qemu), "%s/qemu", a.path);
	run("cd %s && qemu-img create -q -f qcow2 -o data_file=$PWD/data late 1M && "
	    "printf '%%s\\n' '#!/bin/sh' "
	    "\"[ \\$1 != -name ] || dd if=$PWD/late of='%s' conv=notrunc\" "
	    "'exec qemu-system-x86_64 \"$@\"' >qemu && chmod +x qemu", a.path, a.disk);
	a.g.cfg.qemu_binary = qemu;
	if (ops->boot(a.g.d, NULL, err, sizeof(err)) < 0)
		fail_msg("%s", err);
	wait_for(&a.g.running, 1);
	assert_true(a.g.rc < 0);
	if (strstr(a.g.why, "got an external data file") == NULL)
		fail_msg("%s", a.g.why);
	assert_int_equal(ops->boot(a.g.d, NULL, err, sizeof(err)), -EMEDIUMTYPE);
	destroy(&a);
}

static int make_all(void **state)
{
	(void)state;
	qb_log_init("test", LOG_USER, LOG_INFO);
	qb_log_ctl(QB_LOG_SYSLOG, QB_LOG_CONF_ENABLED, QB_FALSE);
	loop = qb_loop_create();
	return loop == NULL || mkdtemp(dir) == NULL ? -1 : 0;
}

static int drop_all(void **state)
{
	(void)state;
	qb_loop_destroy(loop);
	qb_log_fini();
	return rmdir(dir);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_virtio_and_scsi),
		cmocka_unit_test(test_qcow2_on_sata_and_a_cdrom),
		cmocka_unit_test(test_a_data_file_that_comes_late_is_found),
	};

	if (!store_is_here())
		return 77;
	if (system("{ qemu-system-x86_64 --version && qemu-img --version; } >/dev/null 2>&1") != 0) {
		puts("needs the packages qemu-system-x86 and qemu-utils");
		return 77;
	}
	return cmocka_run_group_tests(tests, make_all, drop_all);
}
