/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "qemu_tables.h"

#include <link.h>

#include "rpc_preload.h"
#include "sink.h"

#define ENTRIES_BEFORE_CPU_MAX 64

static bool is_head(const union word *head)
{
	const void *previous = head, *at = head->pointer;
	struct qemu_entry e;

	for (int i = 0;
	     i < ENTRIES_BEFORE_CPU_MAX && sink_peek(&e, at, sizeof(e)) && e.previous == previous;
	     i++) {
		if (e.table == vmstate_cpu_common && e.device == qemu_get_cpu(0))
			return true;
		previous = at;
		at = e.next;
	}
	return false;
}

/* The heap may lie on either side of the program: that depends on the loader and the allocator. */
static bool may_be_allocated(union word w, uintptr_t program, uintptr_t end)
{
	return w.number % sizeof(w) == 0 && w.number > UINT16_MAX &&
	       (w.number < program || w.number > end);
}

/* The head is a static variable with an initialiser, and points into the heap twice.  The program is
 * the first object. */
static int search_program(struct dl_phdr_info *info, __attribute__((unused)) size_t bytes,
			  void *found)
{

	for (const ElfW(Phdr) *p = info->dlpi_phdr; p < info->dlpi_phdr + info->dlpi_phnum; p++) {
		union word start = { (info->dlpi_addr + p->p_vaddr + 7) / 8 * 8 };
		uintptr_t end = start.number + p->p_memsz;
		const union word *w = start.pointer;

		if (p->p_type != PT_LOAD || (p->p_flags & PF_W) == 0)
			continue;
		for (size_t i = 0; i + 2 < p->p_filesz / sizeof(*w); i++)
			if (may_be_allocated(w[i], info->dlpi_addr, end) &&
			    may_be_allocated(w[i + 1], info->dlpi_addr, end) && is_head(&w[i]))
				*(const void **)found = &w[i];
	}
	return 1;
}

const struct qemu_entry *const *qemu_entries_find(void)
{
	const void *head = NULL;

	if (vmstate_cpu_common && qemu_get_cpu)
		dl_iterate_phdr(search_program, &head);
	return head;
}
