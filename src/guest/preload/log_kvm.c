/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * log_kvm.c - see log_kvm.h.  The interfaces are those of Documentation/virt/kvm/api.rst in Linux:
 * KVM_GET_DIRTY_LOG and KVM_CAP_DIRTY_LOG_RING.
 */
#include "log_kvm.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

#include "log_wire.h"

/* Linux 6.8.  Its argument begins as that of KVM_SET_USER_MEMORY_REGION does. */
#define SET_USER_MEMORY_REGION2 _IOC(_IOC_WRITE, KVMIO, 0x49, 160)
#define RING_PAGE_OFFSET 64 /* x86's KVM_DIRTY_LOG_PAGE_OFFSET */
#define RESET_TRIES 1000
/* More than the longest interval.  A guest without a backup is not to fault for full rings. */
#define UNREAD_S 120

static uint64_t now_s(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return (uint64_t)t.tv_sec;
}

static void fail(struct log_kvm *k, int error)
{
	if (k->error == 0)
		k->error = -error;
}

/* ---- memory slots ---- */

static struct kvm_userspace_memory_region *slot_of(struct log_kvm *k, uint32_t id)
{
	if (id >> 16 >= LOG_KVM_SPACES || (id & 0xffff) >= LOG_KVM_SLOTS)
		return NULL;
	return &k->slot[id >> 16][id & 0xffff];
}

static bool is_asked_for(const struct kvm_userspace_memory_region *s)
{
	return s->memory_size != 0 && (s->flags & KVM_MEM_LOG_DIRTY_PAGES) != 0;
}

static bool is_main(const struct log_kvm *k, const struct kvm_userspace_memory_region *s)
{
	return s->userspace_addr - (uintptr_t)k->main < k->main_bytes;
}

static uint32_t kernel_flags(const struct log_kvm *k, const struct kvm_userspace_memory_region *s)
{
	return is_main(k, s) && !k->logging ? s->flags & ~KVM_MEM_LOG_DIRTY_PAGES : s->flags;
}

static uint8_t *page_of(const struct kvm_userspace_memory_region *s, uint64_t page)
{
	return (uint8_t *)(uintptr_t)(s->userspace_addr + page * LOG_PAGE_BYTES);
}

static void set_logging(struct log_kvm *k, bool on)
{
	if (k->logging == on)
		return;
	k->logging = on;
	for (unsigned int i = 0; i < k->slots * LOG_KVM_SPACES; i++) {
		struct kvm_userspace_memory_region s = k->slot[i / k->slots][i % k->slots];

		if (!is_asked_for(&s) || !is_main(k, &s))
			continue;
		s.flags = kernel_flags(k, &s);
		if (k->kernel(k->vm_fd, KVM_SET_USER_MEMORY_REGION, &s) < 0)
			fail(k, errno);
	}
}

/* ---- bitmaps ---- */

static void take_bitmap(struct log_kvm *k, const struct kvm_userspace_memory_region *s)
{
	size_t words = (size_t)((s->memory_size / LOG_PAGE_BYTES + 63) / 64);
	struct kvm_dirty_log log = { .slot = s->slot };

	if (s->memory_size == 0 || (kernel_flags(k, s) & KVM_MEM_LOG_DIRTY_PAGES) == 0 ||
	    (s->flags & KVM_MEM_READONLY) != 0)
		return;
	if (k->bitmap_bytes < words * sizeof(uint64_t)) {
		free(k->bitmap);
		k->bitmap = calloc(words, sizeof(uint64_t));
		k->bitmap_bytes = k->bitmap == NULL ? 0 : words * sizeof(uint64_t);
	}
	log.dirty_bitmap = k->bitmap;
	if (k->bitmap == NULL || k->kernel(k->vm_fd, KVM_GET_DIRTY_LOG, &log) < 0) {
		fail(k, errno);
		return;
	}
	for (size_t w = 0; w < words; w++)
		for (uint64_t bits = k->bitmap[w]; bits != 0; bits &= bits - 1)
			k->written(page_of(s, w * 64 + (uint64_t)__builtin_ctzll(bits)));
}

/* ---- rings ---- */

/* Returns how many entries KVM has not reset.  Linux 6.17 ends the call early when a signal is
 * pending (kvm_dirty_ring_reset()). */
static uint32_t flush_batch(struct log_kvm *k)
{
	uint32_t reset = 0, left;

	for (int i = 0; i < RESET_TRIES && reset < k->batched; i++) {
		int r = k->kernel(k->vm_fd, KVM_RESET_DIRTY_RINGS, NULL);

		reset += r > 0 ? (uint32_t)r : 0;
	}
	left = reset < k->batched ? k->batched - reset : 0;
	if (left > 0)
		set_logging(k, false);
	for (uint32_t i = 0; i < k->batched; i++)
		if (k->batch[i] != NULL)
			k->written(k->batch[i]);
	k->batched = 0;
	return left;
}

static struct kvm_dirty_gfn *entry_at(const struct log_kvm *k, const struct log_kvm_ring *r,
				      uint32_t ahead)
{
	return &r->entry[(r->next + ahead) & (k->ring_entries - 1)];
}

static bool is_dirty(const struct kvm_dirty_gfn *e)
{
	return (__atomic_load_n(&e->flags, __ATOMIC_ACQUIRE) & KVM_DIRTY_GFN_F_DIRTY) != 0;
}

static void take_entry(struct log_kvm *k, struct log_kvm_ring *r)
{
	struct kvm_dirty_gfn *e = entry_at(k, r, 0);
	const struct kvm_userspace_memory_region *s = slot_of(k, e->slot);
	bool known = s != NULL && e->offset < s->memory_size / LOG_PAGE_BYTES;

	k->batch[k->batched++] = known ? page_of(s, e->offset) : NULL;
	__atomic_store_n(&e->flags, KVM_DIRTY_GFN_F_RESET, __ATOMIC_RELEASE);
	r->next++;
}

/* A vCPU leaves the kernel 64 entries before its ring is full, but one emulated string instruction
 * can log more.  KVM then overwrites the oldest entries (kvm_dirty_ring_push() in
 * virt/kvm/dirty_ring.c), and goes on at a place that only its next entries show.  The pages of the
 * lost entries stay writable until logging begins again. */
static void note_overrun(struct log_kvm *k, struct log_kvm_ring *r)
{
	r->overrun = true;
	set_logging(k, false);
}

/* How many entries lie before the last dirty one, and that one. */
static uint32_t extent(const struct log_kvm *k, const struct log_kvm_ring *r)
{
	uint32_t n = k->ring_entries;

	while (n > 0 && !is_dirty(entry_at(k, r, n - 1)))
		n--;
	return n;
}

/* The batch has this ring's entries alone.  A vCPU that runs may have overrun them since they were
 * taken.  KVM's reset then stops at the first of those, and the whole ring from there on is due. */
static void reset_ring(struct log_kvm *k, struct log_kvm_ring *r)
{
	uint32_t left;

	while ((left = flush_batch(k)) > 0 && is_dirty(entry_at(k, r, -left))) {
		r->next -= left;
		for (uint32_t n = 0; n < k->ring_entries; n++)
			take_entry(k, r);
		note_overrun(k, r);
	}
}

static void take_ring(struct log_kvm *k, struct log_kvm_ring *r)
{
	uint32_t least = r->overrun ? extent(k, r) : 0, n = 0;

	for (; n < least || (n < k->ring_entries && is_dirty(entry_at(k, r, 0))); n++)
		take_entry(k, r);
	if (n == k->ring_entries)
		note_overrun(k, r);
	else if (n > 0)
		r->overrun = false;
	reset_ring(k, r);
}

/* A running vCPU might overrun entries that are taken and not yet reset.  It will soon stop. */
static bool is_about_to_fill(const struct log_kvm *k, const struct log_kvm_ring *r)
{
	return r->running && is_dirty(entry_at(k, r, k->ring_entries / 8 * 7));
}

static void take_rings(struct log_kvm *k, bool all)
{
	for (unsigned int i = 0; i < k->rings; i++)
		if (all || !is_about_to_fill(k, &k->ring[i]))
			take_ring(k, &k->ring[i]);
}

static void take_slot(struct log_kvm *k, const struct kvm_userspace_memory_region *s)
{
	if (k->ring_entries != 0)
		take_rings(k, true);
	else if (s != NULL)
		take_bitmap(k, s);
}

/* ---- QEMU's calls ---- */

/* Rings can be had only before the first vCPU.  Any pending signal or task work makes KVM_CREATE_VM
 * fail with EINTR (mm_take_all_locks() in Linux's mm). */
static int create_vm(struct log_kvm *k, int system_fd, void *type)
{
	struct kvm_enable_cap cap = { .cap = KVM_CAP_DIRTY_LOG_RING };
	int vm = (int)TEMP_FAILURE_RETRY(k->kernel(system_fd, KVM_CREATE_VM, type)), bytes;

	if (vm < 0 || k->vm_fd != 0)
		return vm;
	k->system_fd = system_fd;
	k->vm_fd = vm;
	bytes = k->kernel(vm, KVM_CHECK_EXTENSION, (void *)KVM_CAP_DIRTY_LOG_RING);
	if (!k->want_rings || bytes <= 0)
		return vm;
	cap.args[0] = LOG_KVM_RING_MAX * sizeof(struct kvm_dirty_gfn);
	if (cap.args[0] > (uint64_t)bytes)
		cap.args[0] = (uint64_t)bytes;
	if (k->kernel(vm, KVM_ENABLE_CAP, &cap) == 0)
		k->ring_entries = (uint32_t)(cap.args[0] / sizeof(struct kvm_dirty_gfn));
	return vm;
}

/* A vCPU whose ring nobody empties would stop for good, so it fails with its ring. */
static int create_vcpu(struct log_kvm *k, void *id)
{
	struct log_kvm_ring r = { .fd = -1 };

	errno = ENOSPC;
	if (k->rings < LOG_KVM_VCPUS)
		r.fd = k->kernel(k->vm_fd, KVM_CREATE_VCPU, id);
	if (r.fd < 0 || k->ring_entries == 0)
		return r.fd;
	r.run = mmap(NULL, LOG_PAGE_BYTES, PROT_READ, MAP_SHARED, r.fd, 0);
	r.entry = mmap(NULL, k->ring_entries * sizeof(*r.entry), PROT_READ | PROT_WRITE, MAP_SHARED,
		       r.fd, (off_t)RING_PAGE_OFFSET * LOG_PAGE_BYTES);
	if (r.run == MAP_FAILED || r.entry == MAP_FAILED)
		return -1;
	k->ring[k->rings] = r;
	k->rings++;
	return r.fd;
}

/* A slot's bitmap goes with the slot, and its entries in the rings lose their meaning.  With
 * bitmaps, a page is missed that another vCPU first writes between the two calls, as it is by
 * QEMU's migration (kvm_set_phys_mem()).  Only firmware moves slots of the main memory. */
static int set_slot(struct log_kvm *k, unsigned long request, struct kvm_userspace_memory_region *s)
{
	struct kvm_userspace_memory_region *known = slot_of(k, s->slot);
	uint32_t asked = s->flags;
	int r, saved;

	take_slot(k, known);
	s->flags = kernel_flags(k, s);
	r = k->kernel(k->vm_fd, request, s);
	saved = errno;
	s->flags = asked;
	take_slot(k, NULL);
	if (known == NULL) {
		fail(k, E2BIG);
	} else if (r == 0) {
		*known = *s;
		if (k->slots <= (s->slot & 0xffff))
			k->slots = (s->slot & 0xffff) + 1;
	}
	errno = saved;
	return r;
}

/* A ring that is still full although nothing is in it was overrun by a lap or more.  KVM calls no
 * ring full that has less than half of its entries in use, so that many can be let go. */
static void empty_full_ring(struct log_kvm *k, struct log_kvm_ring *r)
{
	pthread_mutex_lock(&k->lock);
	if (r->next == r->emptied_at &&
	    (r->overrun ? extent(k, r) == 0 : !is_dirty(entry_at(k, r, 0)))) {
		note_overrun(k, r);
		for (uint32_t n = 0; n < k->ring_entries / 2; n++)
			take_entry(k, r);
		reset_ring(k, r);
	}
	take_rings(k, false);
	r->emptied_at = r->next;
	if (now_s() - k->collected_s > UNREAD_S)
		set_logging(k, false);
	pthread_mutex_unlock(&k->lock);
}

/* QEMU takes a full ring for an interruption, and enters the guest again. */
static int run_vcpu(struct log_kvm *k, int fd, void *arg)
{
	struct log_kvm_ring *ring = k->ring, *end = k->ring + k->rings;
	int r;

	while (ring < end && ring->fd != fd)
		ring++;
	if (ring == end)
		return k->kernel(fd, KVM_RUN, arg);
	ring->running = true;
	r = k->kernel(fd, KVM_RUN, arg);
	ring->running = false;
	if (r < 0 || ring->run->exit_reason != KVM_EXIT_DIRTY_RING_FULL)
		return r;
	empty_full_ring(k, ring);
	errno = EINTR;
	return -1;
}

/* KVM_GET_DIRTY_LOG leaves QEMU's buffer all zero, as QEMU has allocated it. */
static int change(struct log_kvm *k, int fd, uint32_t request, void *arg)
{
	if (request == KVM_CREATE_VM)
		return create_vm(k, fd, arg);
	if (fd != k->vm_fd)
		return k->kernel(fd, request, arg);
	if (request == KVM_CREATE_VCPU)
		return create_vcpu(k, arg);
	if (request != KVM_GET_DIRTY_LOG)
		return set_slot(k, request, arg);
	if (k->ring_entries != 0)
		take_rings(k, false);
	else
		take_slot(k, slot_of(k, ((struct kvm_dirty_log *)arg)->slot));
	return 0;
}

int log_kvm_ioctl(struct log_kvm *k, int fd, unsigned long request, void *arg)
{
	int r;

	switch ((uint32_t)request) { /* QEMU 7.2 passes an int, with its sign extended */
	case KVM_RUN:
		return run_vcpu(k, fd, arg);
	case KVM_CHECK_EXTENSION: /* without this one, reading a bitmap protects its pages */
		if ((int)(intptr_t)arg == KVM_CAP_MANUAL_DIRTY_LOG_PROTECT2)
			return 0;
		return k->kernel(fd, request, arg);
	case KVM_CREATE_VM:
	case KVM_CREATE_VCPU:
	case KVM_GET_DIRTY_LOG:
	case KVM_SET_USER_MEMORY_REGION:
	case SET_USER_MEMORY_REGION2:
		pthread_mutex_lock(&k->lock);
		r = change(k, fd, (uint32_t)request, arg);
		pthread_mutex_unlock(&k->lock);
		return r;
	default:
		return k->kernel(fd, request, arg);
	}
}

/* ---- remusd's calls ---- */

int log_kvm_collect(struct log_kvm *k)
{
	int rc;

	pthread_mutex_lock(&k->lock);
	if (k->ring_entries != 0)
		take_rings(k, false);
	for (unsigned int i = 0; k->ring_entries == 0 && i < k->slots * LOG_KVM_SPACES; i++)
		take_bitmap(k, &k->slot[i / k->slots][i % k->slots]);
	rc = !k->logging;
	set_logging(k, true);
	k->collected_s = now_s();
	if (k->error < 0)
		rc = k->error;
	pthread_mutex_unlock(&k->lock);
	return rc;
}

void log_kvm_rest(struct log_kvm *k)
{
	pthread_mutex_lock(&k->lock);
	set_logging(k, false);
	pthread_mutex_unlock(&k->lock);
}

uint64_t log_kvm_covered(struct log_kvm *k)
{
	uint64_t bytes = 0;

	pthread_mutex_lock(&k->lock);
	for (unsigned int i = 0; i < k->slots && k->error == 0; i++)
		if (is_asked_for(&k->slot[0][i]) && is_main(k, &k->slot[0][i]))
			bytes += k->slot[0][i].memory_size;
	pthread_mutex_unlock(&k->lock);
	return bytes;
}
