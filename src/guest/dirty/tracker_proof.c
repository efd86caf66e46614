/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tracker_proof.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/uio.h>

#include "tracker_maps.h"
#include "util.h"

/* The first write to a page, and a write after a collection has reported the page. */
#define ROUNDS 2
/* Of each mapping: its first page, one in the middle, and its last. */
#define SAMPLES 3

struct proof {
	struct ram_maps maps;
	struct page_bitmap dirty;
	void *unreadable; /* a page of ours */
	pid_t pid;
};

static uint64_t sample_page(const struct ram_map *m, unsigned int sample)
{
	return (((m->end - m->start) >> REMUS_PAGE_SHIFT) - 1) * sample / (SAMPLES - 1);
}

/* The kernel takes the write fault in the other process first, and reads our byte afterwards:
 * process_vm_rw_single_vec() in mm/process_vm_access.c.  That fails, so nothing is stored. */
static int fault_for_writing(const struct proof *p, uint64_t address)
{
	const struct iovec from = { p->unreadable, 1 }, to = { (void *)(uintptr_t)address, 1 };

	return process_vm_writev(p->pid, &from, 1, &to, 1, 0) < 0 && errno != EFAULT ? -errno : 0;
}

static int write_samples(const struct proof *p)
{
	int rc = 0;

	for (size_t i = 0; i < p->maps.n; i++) {
		const struct ram_map *m = &p->maps.map[i];

		for (unsigned int s = 0; s < SAMPLES && rc == 0; s++)
			rc = fault_for_writing(p, m->start + sample_page(m, s) * REMUS_PAGE_SIZE);
	}
	return rc;
}

static bool find_missed(const struct proof *p, gfn_t *missed)
{
	for (size_t i = 0; i < p->maps.n; i++) {
		for (unsigned int s = 0; s < SAMPLES; s++) {
			*missed = p->maps.map[i].first_gfn + sample_page(&p->maps.map[i], s);
			if (!page_bitmap_test(&p->dirty, *missed))
				return true;
		}
	}
	return false;
}

static enum tracker_proof untested(const char *step, int rc, char *why, size_t why_bytes)
{
	set_err(why, why_bytes, rc, "%s: %s", step, strerror(-rc));
	return TRACKER_UNTESTED;
}

static enum tracker_proof run_rounds(struct proof *p, const struct tracker_ops *ops,
				     struct tracker *t, char *why, size_t why_bytes)
{
	int rc = ops->start(t);
	gfn_t missed;

	if (rc < 0)
		return untested("cannot start it", rc, why, why_bytes);
	for (int round = 0; round < ROUNDS; round++) {
		rc = write_samples(p);
		if (rc < 0)
			return untested("process_vm_writev", rc, why, why_bytes);
		page_bitmap_clear_all(&p->dirty);
		rc = ops->collect(t, &p->dirty);
		if (rc < 0)
			return untested("cannot collect dirty pages", rc, why, why_bytes);
		if (find_missed(p, &missed)) {
			set_err(why, why_bytes, 0,
				"it missed a test write to page %" PRIu64 " of the guest's memory",
				missed);
			return TRACKER_BLIND;
		}
	}
	return TRACKER_PROVEN;
}

enum tracker_proof tracker_prove(const struct tracker_ops *ops, struct tracker *t,
				 const struct tracker_target *target, char *why, size_t why_bytes)
{
	struct proof p = { .pid = target->pid };
	enum tracker_proof result;

	if (ram_maps_read(&p.maps, target, why, why_bytes) < 0)
		return TRACKER_UNTESTED;
	/* In two steps, for valgrind rejects an argument that was never readable. */
	p.unreadable = mmap(NULL, REMUS_PAGE_SIZE, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	if (p.unreadable == MAP_FAILED)
		return untested("mmap", -errno, why, why_bytes);
	if (mprotect(p.unreadable, REMUS_PAGE_SIZE, PROT_NONE) < 0)
		result = untested("mprotect", -errno, why, why_bytes);
	else if (page_bitmap_init(&p.dirty, target->npages) < 0)
		result = untested("bitmap", -ENOMEM, why, why_bytes);
	else
		result = run_rounds(&p, ops, t, why, why_bytes);
	page_bitmap_free(&p.dirty);
	munmap(p.unreadable, REMUS_PAGE_SIZE);
	return result;
}
