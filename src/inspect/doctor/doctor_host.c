/* SPDX-License-Identifier: GPL-2.0-or-later */
/* doctor_host.c - KVM, the kernel, QEMU and memory. */
#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <linux/userfaultfd.h>
#include <mntent.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysinfo.h>
#include <sys/utsname.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "distribution.h"
#include "doctor_gather.h"
#include "qemu_process.h"
#include "read_file.h"
#include "tracker_maps.h"
#include "util.h"

/* For a host without definitions. */
#define DEFAULT_RAM_DIR "/dev/shm"
#define DEFAULT_GUEST_BYTES (UINT64_C(1) << 30)

#define PAGEMAP_SOFT_DIRTY (UINT64_C(1) << 55)

static bool has_driver(const struct vm_config *c, const char *driver)
{
	return strcmp(c->driver, driver) == 0;
}

/* ---- KVM, the kernel, QEMU ---- */

static void check_kvm(const struct doctor *d)
{
	struct doctor_kvm k = { .root = d->root };
	char cpu[16384];

	doctor_step(d, "/dev/kvm");
	qemu_host_cpu(cpu, sizeof(cpu));
	k.cpu_can = strstr(cpu, " vmx") != NULL || strstr(cpu, " svm") != NULL;
	k.error = access("/dev/kvm", R_OK | W_OK) < 0 ? errno : 0;
	k.works = qemu_kvm_usable();
	doctor_report(d, doctor_judge_kvm(&k));
}

/* Any user may have one for faults in user mode: userfaultfd(2), Linux 5.11. */
static bool has_userfaultfd(void)
{
	int fd = (int)syscall(SYS_userfaultfd, O_CLOEXEC | UFFD_USER_MODE_ONLY);

	if (fd >= 0)
		close(fd);
	return fd >= 0 || access("/dev/userfaultfd", R_OK | W_OK) == 0;
}

/* A written page has the bit, if the kernel keeps it: admin-guide/mm/soft-dirty.rst. */
static bool has_soft_dirty(void)
{
	int fd = open("/proc/self/pagemap", O_RDONLY | O_CLOEXEC);
	uint64_t entry = 0;
	off_t at = (off_t)((uintptr_t)&entry / REMUS_PAGE_SIZE * sizeof(entry));
	bool known = fd >= 0 && pread(fd, &entry, sizeof(entry), at) == (ssize_t)sizeof(entry);

	if (fd >= 0)
		close(fd);
	return known && (entry & PAGEMAP_SOFT_DIRTY) != 0;
}

static bool has_log(const struct doctor *d, const char *binary, const char *library,
		    struct doctor_kernel *k)
{
	doctor_step(d, binary);
	return qemu_exports_log(binary, library, qemu_kvm_usable(), k->kvm_failure,
				sizeof(k->kvm_failure));
}

static void check_tracker(const struct doctor *d, const struct doctor_vms *v)
{
	const char *library = qemu_preload_path();
	struct utsname u = { 0 };
	struct doctor_kernel k = { .release = u.release };
	const char *asked = NULL; /* the last QEMU */
	bool all_log = true;

	doctor_step(d, library);
	uname(&u);
	k.pagemap_scan = tracker_pagemap_in_kernel();
	k.userfaultfd = has_userfaultfd();
	k.soft_dirty = has_soft_dirty();
	k.missing_library = access(library, R_OK) == 0 ? NULL : library;
	for (size_t i = 0; i < v->n; i++) {
		const struct vm_config *vm = v->vm[i];

		if (!has_driver(vm, "qemu"))
			continue;
		if (asked == NULL || strcmp(asked, vm->qemu_binary) != 0)
			k.qemu_log = has_log(d, vm->qemu_binary, library, &k);
		asked = vm->qemu_binary;
		all_log &= k.qemu_log;
		if (doctor_lacks_tracker(&k, vm->tracker))
			doctor_report(d,
				      doctor_finding(DOCTOR_FAIL, "tracker",
						     "set tracker = auto, or it does not boot here",
						     "%s: this host lacks the tracker %s", vm->name,
						     vm->tracker));
	}
	k.qemu_log = asked != NULL ? all_log : has_log(d, distribution_qemu(), library, &k);
	doctor_report(d, doctor_judge_tracker(&k));
}

static void check_qemu(const struct doctor *d, const char *binary)
{
	char version[256] = "", err[512];
	struct doctor_qemu q = { .binary = binary, .version = version };

	doctor_step(d, binary);
	if (qemu_version(binary, version, sizeof(version), &q.sandbox, err, sizeof(err)) < 0)
		q.error = err;
	doctor_report(d, doctor_judge_qemu(&q));
}

static bool is_first_with_its_qemu(const struct doctor_vms *v, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (has_driver(v->vm[i], "qemu") &&
		    strcmp(v->vm[i]->qemu_binary, v->vm[n]->qemu_binary) == 0)
			return false;
	return has_driver(v->vm[n], "qemu");
}

/* ---- ram_dir ---- */

static bool is_on(const char *path, dev_t dev)
{
	struct stat st;

	return stat(path, &st) == 0 && st.st_dev == dev;
}

/* shmem_enabled overrides the mount's option with `force` and `deny`, and the option is not shown
 * when it is `never`: admin-guide/mm/transhuge.rst, shmem_show_options(). */
static bool gives_huge_pages(dev_t dev)
{
	const struct mntent *m;
	char all[128];
	bool huge = false;
	FILE *f;

	if (read_file_start(all, sizeof(all), "/sys/kernel/mm/transparent_hugepage/shmem_enabled") >
		    0 &&
	    (strstr(all, "[force]") != NULL || strstr(all, "[deny]") != NULL))
		return strstr(all, "[force]") != NULL;
	f = setmntent("/proc/self/mounts", "re");
	while (f != NULL && (m = getmntent(f)) != NULL)
		if (strcmp(m->mnt_type, "tmpfs") == 0 && is_on(m->mnt_dir, dev))
			huge = hasmntopt(m, "huge") != NULL; /* the last mount hides the others */
	if (f != NULL)
		endmntent(f);
	return huge;
}

static bool uses_ram_dir(const struct vm_config *c)
{
	return !has_driver(c, "xen");
}

/* Nothing if one of the first `done` VMs has the same file system. */
static void check_ram_dir(const struct doctor *d, const char *dir, const struct doctor_vms *v,
			  size_t done)
{
	struct doctor_ram r = { .dir = dir };
	struct statfs fs;
	struct stat st;

	doctor_step(d, dir);
	if (stat(dir, &st) < 0 || statfs(dir, &fs) < 0) {
		r.error = errno;
		doctor_report(d, doctor_judge_room(&r));
		return;
	}
	for (size_t i = 0; i < v->n; i++) {
		if (!uses_ram_dir(v->vm[i]) || !is_on(v->vm[i]->ram_dir, st.st_dev))
			continue;
		if (i < done)
			return;
		r.need_bytes += vm_config_image_bytes(v->vm[i]);
	}
	if (fs.f_type == TMPFS_MAGIC)
		r.fs = DOCTOR_FS_TMPFS;
	else if (fs.f_type == HUGETLBFS_MAGIC)
		r.fs = DOCTOR_FS_HUGETLBFS;
	r.size_bytes = (uint64_t)fs.f_blocks * (uint64_t)fs.f_bsize;
	r.huge = r.fs == DOCTOR_FS_TMPFS && gives_huge_pages(st.st_dev);
	doctor_report(d, doctor_judge_room(&r));
	if (r.fs != DOCTOR_FS_OTHER)
		doctor_report(d, doctor_judge_huge_pages(&r));
}

/* ---- memory ---- */

/* As QEMU is made to do it.  No page is touched, so it takes no memory.  0 or errno. */
static int try_locking(uint64_t bytes)
{
	const struct rlimit none = { RLIM_INFINITY, RLIM_INFINITY };
	void *p = mmap(NULL, bytes, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
	int error;

	if (p == MAP_FAILED)
		return errno;
	(void)setrlimit(RLIMIT_MEMLOCK, &none); /* mlock2() tells whether that mattered */
	error = mlock2(p, bytes, MLOCK_ONFAULT) < 0 ? errno : 0;
	munmap(p, bytes);
	return error;
}

static void check_memory(const struct doctor *d, const struct doctor_vms *v)
{
	struct doctor_memory m = { .root = d->root };
	struct sysinfo info = { 0 };
	uint64_t largest = 0;

	doctor_step(d, "the host's memory");
	for (size_t i = 0; i < v->n; i++) {
		uint64_t bytes = uses_ram_dir(v->vm[i]) ? vm_config_image_bytes(v->vm[i]) : 0;

		m.need_bytes += bytes;
		largest = max_u64(largest, bytes);
	}
	sysinfo(&info); /* fails only for a bad address */
	m.host_bytes = (uint64_t)info.totalram * info.mem_unit;
	m.swap_bytes = (uint64_t)info.totalswap * info.mem_unit;
	if (largest > 0 || v->n == 0) {
		m.lock_error = try_locking(largest > 0 ? largest : DEFAULT_GUEST_BYTES);
		doctor_report(d, doctor_judge_memory(&m));
		doctor_report(d, doctor_judge_locking(&m));
	}
	doctor_report(d, doctor_judge_swap(&m));
}

void doctor_check_host(const struct doctor *d)
{
	struct doctor_vms v;
	bool qemu = false;

	doctor_vms_load(d, &v);
	for (size_t i = 0; i < v.n; i++)
		qemu |= has_driver(v.vm[i], "qemu");
	if (qemu || v.n == 0)
		check_kvm(d);
	check_memory(d, &v);
	if (v.n == 0) {
		check_ram_dir(d, DEFAULT_RAM_DIR, &v, 0);
		check_qemu(d, distribution_qemu());
	}
	for (size_t i = 0; i < v.n; i++)
		if (uses_ram_dir(v.vm[i]))
			check_ram_dir(d, v.vm[i]->ram_dir, &v, i);
	for (size_t i = 0; i < v.n; i++)
		if (is_first_with_its_qemu(&v, i))
			check_qemu(d, v.vm[i]->qemu_binary);
	if (qemu || v.n == 0)
		check_tracker(d, &v);
	doctor_vms_free(&v);
}
