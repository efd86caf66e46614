/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The tracker pagemap under KVM: it reports what a guest writes, and leaves KVM's page tables
 * alone where the guest only reads.  This process is the emulator.  Its guest is a few
 * instructions of a 64-bit user program, which runs on every kind of KVM.
 */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/kvm.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "read_file.h"
#include "tracker.h"
#include "util.h"

#define NPAGES 16384u
#define BYTES (NPAGES * REMUS_PAGE_SIZE)
#define EPOCHS 5

/* The pages of the guest.  The one after its memory is not there: a write to it ends KVM_RUN. */
enum { CODE, PML4, PDPT, DIRECTORY, TABLES, DATA = 512, DOORBELL = NPAGES };

static const uint8_t program[] = {
	0x88, 0x07,			    /* 1: mov %al, (%rdi) */
	0x48, 0x01, 0xd7,		    /*    add %rdx, %rdi */
	0xe2, 0xf9,			    /*    loop 1b */
	0x8a, 0x06,			    /* 2: mov (%rsi), %al */
	0x48, 0x81, 0xc6, 0x00, 0x10, 0, 0, /*    add $4096, %rsi */
	0x48, 0x39, 0xde,		    /*    cmp %rbx, %rsi */
	0x72, 0xf2,			    /*    jb 2b */
	0x88, 0x03,			    /*    mov %al, (%rbx) */
	0xeb, 0xfe,			    /* 3: jmp 3b */
};

static struct {
	uint8_t *ram;
	int vcpu, stats;
	struct kvm_run *run;
	off_t faults_at; /* in stats */
	struct tracker *tracker;
	struct page_bitmap dirty;
} vm;

static void unusable(const char *why)
{
	printf("test_tracker_kvm: skipped: %s\n", why);
	exit(77);
}

/* Through libremus-track.so, as QEMU maps it. */
static void map_ram(void)
{
	void *(*track_mmap)(void *, size_t, int, int, int, off_t);
	const char *path = getenv("REMUS_TRACK_LIB");
	int fd = memfd_create("ram", MFD_CLOEXEC);
	struct stat st = { 0 };
	char file[64];
	void *lib;

	if (fd < 0 || ftruncate(fd, BYTES) < 0 || fstat(fd, &st) < 0)
		unusable("no memory");
	snprintf(file, sizeof(file), "%llu:%llu", (unsigned long long)st.st_dev,
		 (unsigned long long)st.st_ino);
	setenv("REMUS_TRACK_FILE", file, 1);
	/* NOLINTNEXTLINE(clang-analyzer-optin.taint.*,*.InvalidPtr): make check's, and not set here */
	lib = dlopen(path != NULL ? path : "src/libremus-track.so", RTLD_NOW);
	if (lib == NULL)
		unusable(dlerror());
	*(void **)&track_mmap = dlsym(lib, "mmap64");
	vm.ram = track_mmap(NULL, BYTES, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	if (vm.ram == MAP_FAILED)
		unusable("no memory");
	(void)madvise(vm.ram, BYTES, MADV_NOHUGEPAGE); /* fails where there are none */
}

/* Accessed and dirty already, so that the processor does not write to the tables. */
static void set_entry(uint64_t table, uint64_t index, uint64_t page)
{
	const uint64_t entry = page * REMUS_PAGE_SIZE | 0x67;

	memcpy(vm.ram + table * REMUS_PAGE_SIZE + index * sizeof(entry), &entry, sizeof(entry));
}

static void load_guest(void)
{
	memcpy(vm.ram, program, sizeof(program));
	set_entry(PML4, 0, PDPT);
	set_entry(PDPT, 0, DIRECTORY);
	for (uint64_t page = 0; page <= DOORBELL; page++) {
		set_entry(DIRECTORY, page / 512, TABLES + page / 512);
		set_entry(TABLES, page, page);
	}
}

static bool enter_long_mode(int kvm)
{
	static union {
		struct kvm_cpuid2 head;
		char room[16384];
	} cpuid = { .head.nent = 256 };
	struct kvm_segment segment = {
		.limit = ~0u, .selector = 0x2b, .type = 3, .present = 1, .dpl = 3, .s = 1, .g = 1
	};
	struct kvm_sregs s = { 0 };

	if (ioctl(kvm, KVM_GET_SUPPORTED_CPUID, &cpuid) < 0 ||
	    ioctl(vm.vcpu, KVM_SET_CPUID2, &cpuid) < 0 || ioctl(vm.vcpu, KVM_GET_SREGS, &s) < 0)
		return false;
	s.ss = s.ds = s.es = segment;
	segment.selector = 0x33;
	segment.type = 11;
	segment.l = 1;
	s.cs = segment;
	s.cr0 = 0x80010033; /* paging */
	s.cr3 = PML4 * REMUS_PAGE_SIZE;
	s.cr4 = 0x10020; /* FSGSBASE, PAE */
	s.efer = 0x501;	 /* long mode */
	return ioctl(vm.vcpu, KVM_SET_SREGS, &s) == 0;
}

static bool create_vm(void)
{
	struct kvm_userspace_memory_region slot = { .memory_size = BYTES,
						    .userspace_addr = (uintptr_t)vm.ram };
	int kvm = open("/dev/kvm", O_RDWR | O_CLOEXEC);
	int fd = kvm < 0 ? -1 : ioctl(kvm, KVM_CREATE_VM, 0);

	if (fd < 0 || ioctl(fd, KVM_SET_USER_MEMORY_REGION, &slot) < 0)
		return false;
	vm.vcpu = ioctl(fd, KVM_CREATE_VCPU, 0);
	vm.run = mmap(NULL, sizeof(*vm.run), PROT_READ | PROT_WRITE, MAP_SHARED, vm.vcpu, 0);
	return vm.run != MAP_FAILED && enter_long_mode(kvm);
}

/* KVM_GET_STATS_FD in the kernel's Documentation/virt/kvm/api.rst. */
static bool find_counter(const char *name)
{
	struct kvm_stats_header h;
	struct kvm_stats_desc d;
	char found[32] = "";

	vm.stats = ioctl(vm.vcpu, KVM_GET_STATS_FD, 0);
	if (vm.stats < 0 || pread(vm.stats, &h, sizeof(h), 0) != sizeof(h))
		return false;
	for (uint32_t i = 0; i < h.num_desc && strcmp(found, name) != 0; i++) {
		off_t at = (off_t)(h.desc_offset + i * (sizeof(d) + h.name_size));

		if (pread(vm.stats, &d, sizeof(d), at) < 0 ||
		    pread(vm.stats, found, sizeof(found) - 1, at + (off_t)sizeof(d)) < 0)
			return false;
		vm.faults_at = (off_t)h.data_offset + d.offset;
	}
	return strcmp(found, name) == 0;
}

static uint64_t faults(void)
{
	uint64_t n = 0;

	assert_int_equal(pread(vm.stats, &n, sizeof(n), vm.faults_at), sizeof(n));
	return n;
}

/* The guest writes `count` pages, `stride` apart, and then reads all of its data. */
static bool run_guest(uint64_t first, uint64_t count, uint64_t stride)
{
	struct kvm_regs regs = { .rsi = DATA * REMUS_PAGE_SIZE,
				 .rbx = DOORBELL * REMUS_PAGE_SIZE,
				 .rdi = first * REMUS_PAGE_SIZE,
				 .rdx = stride * REMUS_PAGE_SIZE,
				 .rcx = count,
				 .rflags = 2 };
	int r;

	if (ioctl(vm.vcpu, KVM_SET_REGS, &regs) < 0)
		return false;
	do
		r = ioctl(vm.vcpu, KVM_RUN, 0);
	while (r < 0 && errno == EINTR);
	return r == 0 && vm.run->exit_reason == KVM_EXIT_MMIO;
}

/* It grows before and after the kernel moves pages, as it does to compact memory. */
static uint64_t migrations(void)
{
	static const char *const names[] = { "\ncompact_isolated ", "\npgmigrate_success ",
					     "\npgmigrate_fail " };
	char text[16384];
	uint64_t sum = 0;

	assert_true(read_file_start(text, sizeof(text), "/proc/vmstat") > 0);
	for (size_t i = 0; i < ARRAY_LEN(names); i++) {
		const char *line = strstr(text, names[i]);

		sum += line == NULL ? 0 : strtoull(line + strlen(names[i]), NULL, 10);
	}
	return sum;
}

/* Exactly the written pages are reported, except that one which the kernel moves under the guest
 * may count as written.  Returns KVM's faults. */
static uint64_t epoch(uint64_t first, uint64_t count, uint64_t stride)
{
	uint64_t before = faults(), moved = migrations();

	assert_true(run_guest(first, count, stride));
	page_bitmap_clear_all(&vm.dirty);
	assert_int_equal(tracker_pagemap_ops.collect(vm.tracker, &vm.dirty), 0);
	for (uint64_t i = 0; i < count; i++)
		assert_true(page_bitmap_test(&vm.dirty, first + i * stride));
	/* With nested paging, a walk of the guest's page tables counts as a write to them. */
	for (uint64_t page = PML4; page <= TABLES + DOORBELL / 512; page++)
		count += page_bitmap_test(&vm.dirty, page);
	assert_in_range(page_bitmap_count(&vm.dirty), count, count + migrations() - moved);
	return faults() - before;
}

/* The fewest of some epochs, for the host may move pages too.  In each epoch the written pages lie
 * `shift` further on. */
static uint64_t faults_an_epoch(uint64_t count, uint64_t stride, uint64_t shift)
{
	uint64_t n = UINT64_MAX;

	epoch(DATA, count, stride);
	for (uint64_t i = 1; i <= EPOCHS; i++)
		n = min_u64(n, epoch(DATA + i * shift, count, stride));
	print_message("%llu faults for %llu dirty pages\n", (unsigned long long)n,
		      (unsigned long long)count);
	return n;
}

static void assert_few_faults(uint64_t count, uint64_t stride)
{
	assert_in_range(faults_an_epoch(count, stride, 0), 1, count * 3 / 2 + 50);
}

static void test_few_pages_far_apart(void **state)
{
	(void)state;
	assert_few_faults(8, 1900);
}

static void test_one_long_run(void **state)
{
	(void)state;
	assert_few_faults(1500, 1);
}

static void test_many_pages_apart(void **state)
{
	(void)state;
	assert_few_faults(200, 70);
}

/* A page that was protected again faults once more when it is read. */
static void test_other_pages_in_each_epoch(void **state)
{
	(void)state;
	assert_in_range(faults_an_epoch(200, 70, 1), 1, 2 * 200 + 50);
}

/* More runs than calls, close together: the rest of the memory is still spared. */
static void test_near_runs_are_joined(void **state)
{
	(void)state;
	assert_in_range(faults_an_epoch(1000, 2, 0), 1, 2 * 1000 + 50);
}

/* Too many runs for a call each: nothing is lost, and the faults are few again afterwards. */
static void test_scattered_writes_come_and_go(void **state)
{
	(void)state;
	for (uint64_t stride = 2; stride < 40; stride += 9) {
		epoch(DATA, (NPAGES - DATA) / stride, stride);
		epoch(DATA + 1, (NPAGES - DATA) / stride - 1, stride);
	}
	assert_few_faults(8, 1900);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_few_pages_far_apart),
		cmocka_unit_test(test_one_long_run),
		cmocka_unit_test(test_many_pages_apart),
		cmocka_unit_test(test_other_pages_in_each_epoch),
		cmocka_unit_test(test_near_runs_are_joined),
		cmocka_unit_test(test_scattered_writes_come_and_go),
	};
	struct tracker_target target = {
		.pid = getpid(), .npages = NPAGES, .main_pages = NPAGES, .kvm = true
	};
	char err[256];

	map_ram();
	load_guest();
	if (!create_vm() || !find_counter("pf_taken") || !run_guest(DATA, 1, 1))
		unusable("no /dev/kvm that runs a guest");
	if (faults() == 0)
		unusable("this KVM counts no faults");
	target.ram = vm.ram;
	if (tracker_pagemap_ops.attach(&vm.tracker, &target, err, sizeof(err)) < 0)
		unusable(err);
	if (page_bitmap_init(&vm.dirty, NPAGES) < 0 || tracker_pagemap_ops.start(vm.tracker) < 0)
		return 1;
	return cmocka_run_group_tests(tests, NULL, NULL);
}
