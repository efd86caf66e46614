/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "program.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define VM_EXEC UINT64_C(4) /* include/linux/mm.h */
#define TREE_DEPTH_MAX 32
#define NODE_WORDS 32 /* a node of a maple tree has 256 bytes */
#define CODE_PAGES_MAX (1u << 18) /* searched for a system call: 1 GiB */
#define USER_END UINT64_C(0x00ffffffffffffff)
/* The file's first page may lie lower than its offset tells, by so many pages: linkers leave
 * gaps between the segments. */
#define GAPS_MAX 64

bool program_of(const struct kernel *k, uint64_t task, struct program *out)
{
	uint64_t mm = kernel_word(k, task + k->member[TASK_MM]);

	*out = (struct program){ .k = k, .mm = mm };
	if (mm == 0)
		return false;
	out->stack = kernel_word(k, mm + k->member[MM_STACK]);
	out->tables = kernel_word(k, mm + k->member[MM_PGD]) - k->direct;
	return true;
}

/* ---- the kernel's trees ---- */

/* One node of a maple tree (include/linux/maple_tree.h): the slot for `va`, and its range. */
static uint64_t descend(const struct kernel *k, uint64_t node, uint64_t va, uint64_t *first,
			uint64_t *last)
{
	bool with_gaps = (node >> 3 & 15) == 3; /* maple_arange_64 */
	uint32_t pivots = k->member[with_gaps ? NODE_PIVOTS : RANGE_PIVOTS];
	uint32_t slots = k->member[with_gaps ? NODE_SLOTS : RANGE_SLOTS];
	uint32_t n = (slots - pivots) / 8;
	uint64_t at = node & ~UINT64_C(255), p = 0;
	uint32_t i;

	for (i = 0; i < n && i < NODE_WORDS; i++) {
		p = kernel_word(k, at + pivots + i * 8);
		if ((p == 0 && i > 0) || p >= *last) /* the last one has no pivot */
			break;
		if (va <= p) {
			*last = p;
			break;
		}
		*first = p + 1;
	}
	return kernel_word(k, at + slots + i * 8);
}

bool program_area(const struct program *p, uint64_t va, struct area *out)
{
	const struct kernel *k = p->k;
	uint64_t first = 0, last = UINT64_MAX, vma = 0;
	uint64_t e = kernel_word(k, p->mm + k->member[MM_TREE] + k->member[TREE_ROOT]);

	for (int depth = 0; (e & 3) == 2 && e > 4096; depth++) {
		bool leaf = (e >> 3 & 15) < 2;

		if (depth == TREE_DEPTH_MAX)
			return false;
		e = descend(k, e, va, &first, &last);
		if (leaf) {
			vma = e;
			break;
		}
		e |= 2; /* only the root has it */
	}
	*out = (struct area){ .start = first, .end = last == UINT64_MAX ? last : last + 1 };
	if (vma == 0)
		return true;
	out->start = kernel_word(k, vma + k->member[VMA_START]);
	out->end = kernel_word(k, vma + k->member[VMA_END]);
	out->offset = kernel_word(k, vma + k->member[VMA_PGOFF]) * GUEST_PAGE;
	out->file = kernel_word(k, vma + k->member[VMA_FILE]);
	out->executable = (kernel_word(k, vma + k->member[VMA_FLAGS]) & VM_EXEC) != 0;
	out->mapped = out->start <= va && va < out->end;
	return out->mapped;
}

/* The page of a file in the kernel's cache: an xarray (include/linux/xarray.h) of folios. */
static uint64_t cached(const struct kernel *k, uint64_t file, uint64_t index)
{
	uint64_t mapping = kernel_word(k, file + k->member[FILE_MAPPING]);
	uint64_t e = kernel_word(k, mapping + k->member[MAPPING_PAGES] + k->member[XARRAY_HEAD]);
	uint64_t node, n, first;
	uint8_t shift;

	for (int depth = 0; (e & 3) == 2 && e > 4096 && depth < TREE_DEPTH_MAX; depth++) {
		node = e - 2;
		if (!kernel_read(k, node + k->member[XA_SHIFT], &shift, 1) || shift > 60)
			return 0;
		n = index >> shift & 63;
		e = kernel_word(k, node + k->member[XA_SLOTS] + n * 8);
		if ((e & 3) == 2 && e < 256) /* a large one, which is in an earlier slot */
			e = kernel_word(k, node + k->member[XA_SLOTS] + (e >> 2) * 8);
	}
	if (e == 0 || (e & 3) != 0)
		return 0;
	first = kernel_word(k, e + k->member[PAGE_INDEX]);
	return (e + (index - first) * k->page_bytes - k->pages) / k->page_bytes * GUEST_PAGE;
}

static const uint8_t *page(const struct program *p, uint64_t va)
{
	struct guest_page g;
	struct area a;
	uint64_t pa;

	if (guest_walk(&p->k->m, p->tables, va, &g))
		return g.user ? guest_physical(&p->k->m, g.pa & ~(GUEST_PAGE - 1), GUEST_PAGE) :
				NULL;
	if (!program_area(p, va, &a) || a.file == 0)
		return NULL;
	pa = cached(p->k, a.file, (va - a.start + a.offset) / GUEST_PAGE);
	return pa == 0 ? NULL : guest_physical(&p->k->m, pa, GUEST_PAGE);
}

bool program_read(void *program, uint64_t va, void *to, size_t bytes)
{
	uint8_t *at = to;

	while (bytes > 0) {
		size_t within = va & (GUEST_PAGE - 1), n = GUEST_PAGE - within;
		const uint8_t *p = page(program, va & ~(GUEST_PAGE - 1));

		if (p == NULL)
			return false;
		n = n < bytes ? n : bytes;
		memcpy(at, p + within, n);
		at += n;
		va += n;
		bytes -= n;
	}
	return true;
}

/* ---- files ---- */

struct file {
	uint64_t mm, stack; /* of the program */
	uint64_t start, end;
	struct frames *frames; /* NULL: they cannot be read */
};

struct program_files {
	struct file file[PROGRAM_FILES_MAX]; /* the one that was used last comes first */
	unsigned int n;
	size_t bytes; /* of their tables */
	uint64_t mm, stack, syscall; /* the last that program_syscall() found */
};

struct program_files *program_files_new(void)
{
	return calloc(1, sizeof(struct program_files));
}

void program_files_free(struct program_files *f)
{
	for (unsigned int i = 0; f != NULL && i < f->n; i++)
		frames_close(f->file[i].frames);
	free(f);
}

static struct frames *open_frames(struct program *p, const struct area *a)
{
	struct frames *f;
	uint64_t base = a->start - a->offset;

	for (int i = 0; i < (a->file == 0 ? 1 : GAPS_MAX); i++, base -= GUEST_PAGE) {
		char magic[4];

		if (program_read(p, base, magic, 4) && memcmp(magic, "\177ELF", 4) == 0)
			return frames_open(&f, base, program_read, p) == 0 ? f : NULL;
	}
	return NULL;
}

/* In place of the file at `from`. */
static struct frames *put_first(struct program_files *f, unsigned int from, struct file file)
{
	memmove(f->file + 1, f->file, from * sizeof(file));
	f->file[0] = file;
	return file.frames;
}

static void make_room(struct program_files *f)
{
	while (f->n == PROGRAM_FILES_MAX ||
	       (f->bytes > PROGRAM_FILES_BYTES_MAX && f->n >= PROGRAM_FILES_KEPT)) {
		struct frames *last = f->file[--f->n].frames;

		f->bytes -= frames_bytes(last);
		frames_close(last);
	}
}

struct frames *program_file(struct program_files *f, struct program *p, uint64_t pc)
{
	struct file new;
	struct area a;

	for (unsigned int i = 0; i < f->n; i++)
		if (f->file[i].mm == p->mm && f->file[i].stack == p->stack &&
		    f->file[i].start <= pc && pc < f->file[i].end)
			return put_first(f, i, f->file[i]);
	if (!program_area(p, pc, &a) || !a.executable)
		return NULL;
	new = (struct file){ .mm = p->mm, .stack = p->stack, .start = a.start, .end = a.end,
			     .frames = open_frames(p, &a) };
	f->bytes += frames_bytes(new.frames);
	make_room(f);
	return put_first(f, f->n++, new);
}

int program_up(struct program_files *f, struct program *p, struct regs *u, bool first,
	       uint64_t *start, struct frames **file)
{
	uint64_t pc = u->r[R_RIP] - (first ? 0 : 1);
	struct frame_rule rule;
	int rc;

	*file = program_file(f, p, pc);
	if (*file == NULL)
		return -ENOENT;
	rc = frames_rule(*file, pc, program_read, p, &rule);
	if (rc < 0)
		return rc;
	*start = rule.start;
	return frame_up(&rule, program_read, p, u);
}

/* glibc: syscall; cmp rax,-4095; jae .+1; ret.  musl: syscall; ret. */
static uint64_t find_syscall(const uint8_t *p)
{
	static const uint8_t check[] = { 0x48, 0x3d, 0x01, 0xf0, 0xff, 0xff, 0x73 };

	for (size_t i = 0; i + 12 < GUEST_PAGE; i++)
		if (p[i] == 0x0f && p[i + 1] == 0x05 &&
		    (p[i + 2] == 0xc3 ||
		     (memcmp(p + i + 2, check, sizeof(check)) == 0 && p[i + 10] == 0xc3)))
			return i;
	return GUEST_PAGE;
}

uint64_t program_syscall(struct program_files *f, struct program *p)
{
	struct area a = { .end = 0 };
	unsigned int pages = 0;

	if (f->mm == p->mm && f->stack == p->stack)
		return f->syscall;
	f->mm = p->mm;
	f->stack = p->stack;
	f->syscall = 0;
	for (int n = 0; n < 65536 && a.end < USER_END; n++) {
		uint64_t at = a.end;

		if (!program_area(p, at, &a) && a.end <= at)
			break;
		for (at = a.start; a.executable && a.file != 0 && at < a.end; at += GUEST_PAGE) {
			const uint8_t *code = page(p, at);
			uint64_t i = code == NULL ? GUEST_PAGE : find_syscall(code);

			if (i < GUEST_PAGE)
				return f->syscall = at + i;
			if (++pages == CODE_PAGES_MAX)
				return 0;
		}
	}
	return 0;
}
