/* SPDX-License-Identifier: GPL-2.0-or-later */
/* long_arrays.c - see long_arrays.h, and include/migration/vmstate.h of QEMU 7.2, 10.0 and 11.1. */
#include "long_arrays.h"

#include <string.h>

#include "qemu_tables.h"
#include "sink.h"

#define TABLE_WORDS_MAX 24
#define LONG_ARRAY 200 /* numbers */
#define MEMBERS_MAX 16
#define DEPTH_MAX 6
#define ROOM_WORDS 65536
enum { VMS_SINGLE = 0x01, VMS_ARRAY = 0x04, VMS_STRUCT = 0x08, VMS_BUFFER = 0x20 };
enum { HOOKS_AT = 3 };		  /* in a table, after its name and versions */
enum { PUT_AT = 2, SAVE_AT = 4 }; /* in a type: QEMU 11.1 uses the second */

IMPORTED const union word vmstate_info_buffer[], vmstate_info_bool[], vmstate_info_uint8[],
	vmstate_info_uint16[], vmstate_info_uint32[], vmstate_info_int32[], vmstate_info_uint64[];

/* Both of them fit this.  That of a buffer cannot fail: the file keeps its errors. */
typedef int write_fn(void *file, const void *data, size_t bytes, const union word *field,
		     void *json, void *error);

/* The type of a joined array. */
struct array {
	union word type[SAVE_AT + 1];
	size_t count, members;
	struct member {
		size_t at, bytes;
	} member[MEMBERS_MAX];
};

static union word room[ROOM_WORDS];
static size_t used;

static union word *copy_of(const void *from, size_t words)
{
	if (words > ROOM_WORDS - used)
		return NULL;
	used += words;
	return memcpy(room + used - words, from, words * sizeof(*room));
}

void long_arrays_forget(void)
{
	used = 0;
}

/* ---- the layout ---- */

/* In words: where a table has its fields; how long a field is, and where it has its size and type.
 * A table ends with its subsections.  A field's offset precedes its size; its flags, and the table of
 * a structure, follow its type. */
static size_t fields_at, field_words, size_at, type_at, write_at;

static bool are_zero(const union word *w, size_t from, size_t to)
{
	while (from < to && w[from].number == 0)
		from++;
	return from >= to;
}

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
	if (field_words == 0 || size_at < 2 || type_at == 0 || !vmstate_info_buffer)
		return false;
	field = vmstate_cpu_common[fields_at].pointer;
	write_at = vmstate_info_buffer[PUT_AT].pointer != NULL ? PUT_AT : SAVE_AT;
	return are_zero(field, 1, size_at - 1) && field[size_at - 1].number != 0;
}

/* ---- an array ---- */

static int write_array(void *file, const void *data, size_t stride, const union word *field,
		       void *json, void *error)
{
	__attribute__((uninitialized)) uint8_t out[4096];
	uint8_t *to = out;
	write_fn *write_buffer;
	struct array a;

	memcpy(&a, field[type_at].pointer, sizeof(a));
	memcpy(&write_buffer, &vmstate_info_buffer[write_at], sizeof(write_buffer));
	for (const uint8_t *from = data; a.count > 0; a.count--, from += stride) {
		if (to > out + sizeof(out) - MEMBERS_MAX * sizeof(uint64_t)) {
			write_buffer(file, out, (size_t)(to - out), field, json, error);
			to = out;
		}
		for (const struct member *m = a.member; m < a.member + a.members; m++)
			for (size_t i = m->bytes; i > 0; i--) /* big-endian */
				*to++ = from[m->at + i - 1];
	}
	return write_buffer(file, out, (size_t)(to - out), field, json, error);
}

static bool add_number(struct array *a, const union word *field, size_t at)
{
	const struct {
		const void *type;
		size_t bytes;
	} numbers[] = { { vmstate_info_bool, 1 },   { vmstate_info_uint8, 1 },
			{ vmstate_info_uint16, 2 }, { vmstate_info_uint32, 4 },
			{ vmstate_info_int32, 4 },  { vmstate_info_uint64, 8 } };

	for (size_t i = 0; a->members < MEMBERS_MAX && i < sizeof(numbers) / sizeof(*numbers); i++)
		if (field[type_at].pointer == numbers[i].type) {
			a->member[a->members++] = (struct member){ at, numbers[i].bytes };
			return true;
		}
	return false;
}

/* Only of a structure of plain numbers: without hooks, subsections, versions or conditions. */
static bool add_members(struct array *a, const union word *table)
{
	const union word *f = table[fields_at].pointer;

	if (f == NULL || !are_zero(table, HOOKS_AT, fields_at) ||
	    table[fields_at + 1].pointer != NULL)
		return false;
	for (; f->pointer != NULL; f += field_words)
		if (f[type_at + 1].number != VMS_SINGLE || !are_zero(f, type_at + 2, field_words) ||
		    !add_number(a, f, f[size_at - 1].number))
			return false;
	return true;
}

/* The count is the only number between size and type. */
static bool join_array(union word *field)
{
	const uintptr_t flags = field[type_at + 1].number;
	struct array a = { .type = { vmstate_info_buffer[0] } };
	const union word *type = vmstate_info_buffer;

	if (!(flags == VMS_ARRAY && add_number(&a, field, 0)) &&
	    !(flags == (VMS_ARRAY | VMS_STRUCT) && add_members(&a, field[type_at + 2].pointer)))
		return false;
	for (size_t i = size_at + 1; a.count == 0 && i < type_at; i++)
		a.count = field[i].number;
	if (a.count * a.members < LONG_ARRAY)
		return false;
	a.type[write_at].number = (uintptr_t)write_array;
	if (field[size_at].number == 1)
		field[size_at].number = a.count;
	else if ((type = copy_of(&a, sizeof(a) / sizeof(*room))) == NULL)
		return false;
	field[type_at].pointer = type;
	field[type_at + 1].number = VMS_BUFFER;
	return true;
}

/* ---- a table ---- */

/* Of a list whose last entry begins with NULL.  NULL: there is none, or no room. */
static union word *own_list(union word *list, size_t entry_words)
{
	const union word *entry = list->pointer;
	union word *copy;
	size_t words = 0;

	if (entry == NULL)
		return NULL;
	while (entry[words].pointer != NULL)
		words += entry_words;
	copy = copy_of(entry, words + entry_words);
	if (copy != NULL)
		list->pointer = copy;
	return copy;
}

/* True: *table points to a copy now. */
static bool join_table(union word *table, int depth) /* NOLINT(misc-no-recursion): DEPTH_MAX */
{
	const size_t before = used;
	union word *copy = depth < DEPTH_MAX ? copy_of(table->pointer, fields_at + 2) : NULL, *w;
	bool any = false;

	if (copy == NULL)
		return false;
	for (w = own_list(&copy[fields_at], field_words); w != NULL && w->pointer != NULL;
	     w += field_words)
		any |= join_array(w) || ((w[type_at + 1].number & VMS_STRUCT) != 0 &&
					 join_table(&w[type_at + 2], depth + 1));
	for (w = own_list(&copy[fields_at + 1], 1); w != NULL && w->pointer != NULL; w++)
		any |= join_table(w, depth + 1);
	if (any)
		table->pointer = copy;
	else
		used = before;
	return any;
}

const void *long_arrays_join(const void *table)
{
	union word w = { .pointer = table };

	if (table != NULL && measure())
		join_table(&w, 0);
	return w.pointer;
}
