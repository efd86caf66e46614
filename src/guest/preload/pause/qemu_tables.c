/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "qemu_tables.h"

#include <link.h>
#include <stdlib.h>
#include <string.h>

#include "rpc_preload.h"
#include "sink.h"

#define ENTRIES_BEFORE_CPU_MAX 64
#define TABLE_WORDS_MAX 24
#define LONG_ARRAY 256
enum { VMS_ARRAY = 0x04, VMS_BUFFER = 0x20 }; /* include/migration/vmstate.h */

union word {
	uintptr_t number;
	const void *pointer;
};

IMPORTED const union word vmstate_cpu_common[];
IMPORTED const char vmstate_info_uint8[], vmstate_info_uint32[], vmstate_info_buffer[];

/* ---- the list ---- */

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

/* ---- tables ---- */

/* In words: where a table has its fields; how long a field is, and where it has its size and type. */
static size_t fields_at, field_words, size_at, type_at;

static bool is_text(union word w, const char *text)
{
	char copy[32];

	return sink_peek(copy, w.pointer, strlen(text) + 1) &&
	       memcmp(copy, text, strlen(text) + 1) == 0;
}

/* It has two fields of 4 bytes. */
static bool measure(void)
{
	const union word *field = NULL;
	union word name;

	for (size_t i = 1; field_words == 0 && field == NULL && i < TABLE_WORDS_MAX; i++)
		if (sink_peek(&name, vmstate_cpu_common[i].pointer, sizeof(name)) &&
		    is_text(name, "halted"))
			field = vmstate_cpu_common[fields_at = i].pointer;
	for (size_t i = 1; field_words == 0 && field != NULL && i < TABLE_WORDS_MAX; i++)
		if (is_text(field[i], "interrupt_request"))
			field_words = i;
		else if (field[i].pointer == vmstate_info_uint32)
			type_at = i;
		else if (field[i].number == 4 && type_at == 0)
			size_at = i;
	return field_words != 0 && size_at != 0 && type_at != 0 && vmstate_info_buffer;
}

/* The flags follow the type, and the count is the only other number before it. */
static bool make_buffer(union word *field)
{
	size_t count_at = size_at + 1;

	while (count_at < type_at && field[count_at].number == 0)
		count_at++;
	if (field[type_at].pointer != vmstate_info_uint8 ||
	    field[type_at + 1].number != VMS_ARRAY || field[size_at].number != 1 ||
	    count_at == type_at || field[count_at].number < LONG_ARRAY)
		return false;
	field[size_at] = field[count_at];
	field[count_at].number = 0;
	field[type_at].pointer = vmstate_info_buffer;
	field[type_at + 1].number = VMS_BUFFER;
	return true;
}

void *qemu_table_with_buffers(const void *table)
{
	const union word *fields = measure() ? ((const union word *)table)[fields_at].pointer :
					       NULL;
	const size_t head = 2 * (size_t)TABLE_WORDS_MAX;
	size_t words = 0;
	union word *copy;
	bool any = false;

	while (fields != NULL && fields[words].pointer != NULL)
		words += field_words;
	copy = words == 0 ? NULL : calloc(head + words + field_words, sizeof(*copy));
	if (copy == NULL)
		return NULL;
	memcpy(copy, table, (fields_at + 2) * sizeof(*copy)); /* only the subsections follow */
	copy[fields_at].pointer =
		memcpy(copy + head, fields, (words + field_words) * sizeof(*copy));
	for (size_t at = 0; at < words; at += field_words)
		any |= make_buffer(copy + head + at);
	if (any)
		return copy;
	free(copy);
	return NULL;
}
