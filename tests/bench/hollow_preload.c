/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * hollow_preload.c - preloaded into remusd, lets a guest be larger than the host's memory.
 *
 * The RAM file is not reserved, and beyond its first 256 MB remusd sees zero pages instead of
 * it.  QEMU's mapping, its page tables and all bitmaps have their full size.  Beyond those
 * 256 MB the guest may write only zeros.
 */
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#define REAL_BYTES (256ul << 20)
#define HOLLOW_BYTES (32l << 30) /* anything as large is taken for the RAM */

__attribute__((constructor)) static void spare_children(void)
{
	unsetenv("LD_PRELOAD");
}

static char *kernel_mmap(void *addr, size_t len, int prot, int flags, int fd, off_t offset)
{
	/* NOLINTNEXTLINE(performance-no-int-to-ptr) */
	return (char *)syscall(SYS_mmap, addr, len, prot, flags, fd, offset);
}

int fallocate(int fd, int mode, off_t offset, off_t len)
{
	return len >= HOLLOW_BYTES && mode == 0 ?
		       0 :
		       (int)syscall(SYS_fallocate, fd, mode, offset, len);
}

void *mmap(void *addr, size_t len, int prot, int flags, int fd, off_t offset)
{
	char *p = kernel_mmap(addr, len, prot, flags, fd, offset);

	if (p == MAP_FAILED || fd < 0 || len < HOLLOW_BYTES)
		return p;
	if (kernel_mmap(p + REAL_BYTES, len - REAL_BYTES, prot,
			MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_FIXED, -1,
			0) == MAP_FAILED)
		abort();
	(void)madvise(p + REAL_BYTES, len - REAL_BYTES, MADV_HUGEPAGE); /* only faster */
	return p;
}

int fallocate64(int fd, int mode, off64_t offset, off64_t len) __attribute__((alias("fallocate")));
void *mmap64(void *addr, size_t len, int prot, int flags, int fd, off64_t offset)
	__attribute__((alias("mmap")));
