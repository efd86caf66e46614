/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "frames.h"

#include <elf.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ENTRY_MAX 65536u /* of one FDE or CIE */
#define PHDRS_MAX 64
#define DYNAMIC_MAX 128
#define REMEMBERED_MAX 16
#define OPS_MAX 65536
#define KNOWN 64u

/* .eh_frame_hdr: version 1, pointers as sdata4 from the section's start */
static const uint8_t HEAD[4] = { 1, 0x1b, 0x03, 0x3b };

struct pair {
	int32_t pc, fde; /* relative to the header */
};

struct frames {
	uint64_t base, bias, header;
	struct pair *table;
	uint32_t pairs;
	Elf64_Sym *sym;
	size_t syms;
	char *names;
	size_t names_bytes; /* the last is 0 */
	uint8_t *entries;   /* room for two */
	struct {
		uint64_t pc; /* 0: none */
		struct frame_rule rule;
	} known[KNOWN]; /* by the last bits of pc: recursions ask for the same again */
};

/* DWARF's numbers of registers (ABI, figure 3.36); 16 is the return address. */
static const int DWARF[17] = {
	R_RAX, R_RDX, R_RCX, R_RBX, R_RSI, R_RDI, R_RBP, R_RSP, R_R8,
	R_R9, R_R10, R_R11, R_R12, R_R13, R_R14, R_R15, R_RIP,
};

/* ---- the file's head ---- */

static void *read_table(uint64_t va, size_t bytes, frames_read *read, void *ctx)
{
	void *p = bytes == 0 || bytes > FRAMES_TABLE_MAX ? NULL : malloc(bytes + 1);

	if (p != NULL && !read(ctx, va, p, bytes)) {
		free(p);
		return NULL;
	}
	if (p != NULL)
		((char *)p)[bytes] = '\0';
	return p;
}

/* The loader has made the addresses absolute, but for the vdso's. */
static uint64_t absolute(const struct frames *f, uint64_t v)
{
	return v >= f->bias ? v : v + f->bias;
}

/* .dynstr follows .dynsym in what the linkers write: that tells how long it is.  Without
 * names a back trace has offsets only. */
static void read_names(struct frames *f, uint64_t va, uint64_t bytes, frames_read *read,
		       void *ctx)
{
	Elf64_Dyn d[DYNAMIC_MAX];
	uint64_t str = 0, sym = 0, size = 0;
	size_t n = bytes / sizeof(*d);

	n = n > DYNAMIC_MAX ? DYNAMIC_MAX : n;
	if (n == 0 || !read(ctx, va, d, n * sizeof(*d)))
		return;
	for (size_t i = 0; i < n && d[i].d_tag != DT_NULL; i++) {
		if (d[i].d_tag == DT_STRTAB)
			str = absolute(f, d[i].d_un.d_ptr);
		else if (d[i].d_tag == DT_SYMTAB)
			sym = absolute(f, d[i].d_un.d_ptr);
		else if (d[i].d_tag == DT_STRSZ)
			size = d[i].d_un.d_val;
	}
	if (str <= sym)
		return;
	f->sym = read_table(sym, str - sym, read, ctx);
	f->names = f->sym == NULL ? NULL : read_table(str, size, read, ctx);
	if (f->names == NULL) {
		free(f->sym);
		f->sym = NULL;
		return;
	}
	f->syms = (str - sym) / sizeof(*f->sym);
	f->names_bytes = size + 1;
}

static int read_frames(struct frames *f, frames_read *read, void *ctx)
{
	struct {
		uint8_t head[4];
		int32_t eh_frame;
		uint32_t pairs;
	} h;

	if (!read(ctx, f->header, &h, sizeof(h)))
		return -EFAULT;
	if (memcmp(h.head, HEAD, sizeof(HEAD)) != 0 || h.pairs == 0)
		return -EBADMSG;
	f->table = read_table(f->header + sizeof(h), h.pairs * sizeof(*f->table), read, ctx);
	f->pairs = h.pairs;
	return f->table == NULL ? -EFAULT : 0;
}

static int read_file(struct frames *f, frames_read *read, void *ctx)
{
	uint64_t dynamic = 0, dynamic_bytes = 0;
	Elf64_Phdr p[PHDRS_MAX];
	bool loaded = false;
	Elf64_Ehdr e;
	int rc;

	if (!read(ctx, f->base, &e, sizeof(e)))
		return -EFAULT;
	if (memcmp(e.e_ident, ELFMAG, SELFMAG) != 0 || e.e_ident[EI_CLASS] != ELFCLASS64 ||
	    e.e_phnum > PHDRS_MAX || e.e_phentsize != sizeof(*p))
		return -EBADMSG;
	if (!read(ctx, f->base + e.e_phoff, p, e.e_phnum * sizeof(*p)))
		return -EFAULT;
	for (size_t i = 0; i < e.e_phnum; i++) {
		if (p[i].p_type == PT_LOAD && !loaded) {
			f->bias = f->base - (p[i].p_vaddr & ~UINT64_C(4095));
			loaded = true;
		} else if (p[i].p_type == PT_GNU_EH_FRAME) {
			f->header = p[i].p_vaddr;
		} else if (p[i].p_type == PT_DYNAMIC) {
			dynamic = p[i].p_vaddr;
			dynamic_bytes = p[i].p_memsz;
		}
	}
	if (!loaded || f->header == 0)
		return -EBADMSG;
	f->header += f->bias;
	rc = read_frames(f, read, ctx);
	if (rc == 0 && dynamic != 0)
		read_names(f, f->bias + dynamic, dynamic_bytes, read, ctx);
	return rc;
}

int frames_open(struct frames **out, uint64_t base, frames_read *read, void *ctx)
{
	struct frames *f = calloc(1, sizeof(*f));
	int rc;

	if (f == NULL)
		return -ENOMEM;
	f->base = base;
	f->entries = malloc(2 * ENTRY_MAX);
	rc = f->entries == NULL ? -ENOMEM : read_file(f, read, ctx);
	if (rc < 0) {
		frames_close(f);
		return rc;
	}
	*out = f;
	return 0;
}

void frames_close(struct frames *f)
{
	if (f == NULL)
		return;
	free(f->entries);
	free(f->table);
	free(f->sym);
	free(f->names);
	free(f);
}

uint64_t frames_base(const struct frames *f)
{
	return f->base;
}

size_t frames_bytes(const struct frames *f)
{
	return f == NULL ? 0 : f->pairs * sizeof(*f->table) + f->syms * sizeof(*f->sym) +
				       f->names_bytes;
}

bool frames_name(const struct frames *f, uint64_t pc, char *name, uint64_t *start)
{
	uint64_t at = pc - f->bias;

	for (size_t i = 0; i < f->syms; i++) {
		const Elf64_Sym *s = &f->sym[i];
		unsigned int type = ELF64_ST_TYPE(s->st_info);

		if (s->st_shndx == SHN_UNDEF || (type != STT_FUNC && type != STT_GNU_IFUNC) ||
		    at < s->st_value || at - s->st_value >= (s->st_size == 0 ? 1 : s->st_size) ||
		    s->st_name >= f->names_bytes)
			continue;
		snprintf(name, FRAMES_NAME_MAX, "%s", f->names + s->st_name);
		*start = f->bias + s->st_value;
		return true;
	}
	return false;
}

/* ---- what .eh_frame says of one place ---- */

/* Bytes of the guest that are read one after the other; beyond the end they are 0, and
 * `bad` is set. */
struct bytes {
	const uint8_t *p, *end;
	bool bad;
};

static uint64_t fixed(struct bytes *b, unsigned int n)
{
	uint64_t v = 0;

	if ((size_t)(b->end - b->p) < n) {
		b->bad = true;
		b->p = b->end;
		return 0;
	}
	memcpy(&v, b->p, n);
	b->p += n;
	return v;
}

static void skip(struct bytes *b, uint64_t n)
{
	b->bad = b->bad || n > (uint64_t)(b->end - b->p);
	b->p = b->bad ? b->end : b->p + n;
}

static uint64_t uleb(struct bytes *b)
{
	uint64_t v = 0, c = 0x80;

	for (unsigned int shift = 0; (c & 0x80) != 0 && !b->bad; shift += 7) {
		c = fixed(b, 1);
		v |= shift < 64 ? (c & 0x7f) << shift : 0;
	}
	return v;
}

static int64_t sleb(struct bytes *b)
{
	uint64_t v = 0, c = 0x80;
	unsigned int shift = 0;

	for (; (c & 0x80) != 0 && !b->bad; shift += 7) {
		c = fixed(b, 1);
		v |= shift < 64 ? (c & 0x7f) << shift : 0;
	}
	if (shift < 64 && (c & 0x40) != 0)
		v |= UINT64_MAX << shift;
	return (int64_t)v;
}

struct run {
	struct frame_rule now, first, kept[REMEMBERED_MAX];
	unsigned int depth;
	uint64_t at, code_unit;
	int64_t data_unit;
	bool expression; /* the frame's end is one: not followed */
};

/* Wraps around: the product of the guest's numbers may be any. */
static int64_t scaled(const struct run *s, uint64_t units)
{
	return (int64_t)(units * (uint64_t)s->data_unit);
}

static void saved(struct frame_rule *r, uint64_t reg, int64_t at)
{
	if (reg >= sizeof(DWARF) / sizeof(*DWARF))
		return;
	r->saved |= 1u << DWARF[reg];
	r->at[DWARF[reg]] = at;
}

static void as_before(struct frame_rule *r, uint64_t reg)
{
	if (reg < sizeof(DWARF) / sizeof(*DWARF))
		r->saved &= ~(1u << DWARF[reg]);
}

static void restore(struct run *s, uint64_t reg)
{
	as_before(&s->now, reg);
	if (reg < sizeof(DWARF) / sizeof(*DWARF) && (s->first.saved & 1u << DWARF[reg]) != 0)
		saved(&s->now, reg, s->first.at[DWARF[reg]]);
}

static void cfa(struct run *s, uint64_t reg)
{
	s->expression = reg >= 16;
	s->now.cfa = reg < 16 ? DWARF[reg] : -1;
}

/* The operations of DWARF 4, 7.23, and GNU's two. */
static int extended(struct run *s, uint8_t op, struct bytes *b)
{
	uint64_t reg;

	switch (op) {
	case 0x00: break; /* nop */
	case 0x02: s->at += fixed(b, 1) * s->code_unit; break;
	case 0x03: s->at += fixed(b, 2) * s->code_unit; break;
	case 0x04: s->at += fixed(b, 4) * s->code_unit; break;
	case 0x05: reg = uleb(b); saved(&s->now, reg, scaled(s, uleb(b))); break;
	case 0x06: restore(s, uleb(b)); break;
	case 0x07: /* undefined */
	case 0x08: as_before(&s->now, uleb(b)); break;
	case 0x09: as_before(&s->now, uleb(b)); uleb(b); break;
	case 0x0a:
		if (s->depth == REMEMBERED_MAX)
			return -EBADMSG;
		s->kept[s->depth++] = s->now;
		break;
	case 0x0b:
		if (s->depth == 0)
			return -EBADMSG;
		s->now = s->kept[--s->depth];
		s->expression = s->now.cfa < 0;
		break;
	case 0x0c: cfa(s, uleb(b)); s->now.cfa_offset = (int64_t)uleb(b); break;
	case 0x0d: cfa(s, uleb(b)); break;
	case 0x0e: s->now.cfa_offset = (int64_t)uleb(b); break;
	case 0x0f: cfa(s, 16); skip(b, uleb(b)); break;
	case 0x10:
	case 0x16: as_before(&s->now, uleb(b)); skip(b, uleb(b)); break;
	case 0x11: reg = uleb(b); saved(&s->now, reg, scaled(s, (uint64_t)sleb(b))); break;
	case 0x12: cfa(s, uleb(b)); s->now.cfa_offset = scaled(s, (uint64_t)sleb(b)); break;
	case 0x13: s->now.cfa_offset = scaled(s, (uint64_t)sleb(b)); break;
	case 0x2e: uleb(b); break; /* GNU_args_size */
	default: return -EBADMSG;
	}
	return 0;
}

static int run(struct run *s, struct bytes *b, uint64_t pc)
{
	uint64_t reg;
	uint8_t op;
	int rc = 0;

	for (int n = 0; b->p < b->end && rc == 0 && n < OPS_MAX; n++) {
		op = (uint8_t)fixed(b, 1);
		if (op >> 6 == 1) {
			s->at += (op & 0x3f) * s->code_unit;
		} else if (op >> 6 == 2) {
			reg = op & 0x3f;
			saved(&s->now, reg, scaled(s, uleb(b)));
		} else if (op >> 6 == 3) {
			restore(s, op & 0x3f);
		} else {
			rc = extended(s, op, b);
		}
		if (s->at > pc) /* it holds from behind `pc` on */
			return rc;
	}
	return b->bad ? -EBADMSG : rc;
}

/* One entry: its length, then so many bytes. */
static int read_entry(uint64_t va, uint8_t *to, struct bytes *b, frames_read *read, void *ctx)
{
	uint32_t n;

	if (!read(ctx, va, &n, sizeof(n)))
		return -EFAULT;
	if (n < 8 || n > ENTRY_MAX)
		return -EBADMSG;
	if (!read(ctx, va + sizeof(n), to, n))
		return -EFAULT;
	*b = (struct bytes){ .p = to, .end = to + n };
	return 0;
}

/* A common entry: false where it is of another kind than compilers write. */
static bool read_common(struct run *s, struct bytes *b, bool *augmented)
{
	const uint8_t *text = b->p + 5;
	size_t room = (size_t)(b->end - b->p) - 5, len = strnlen((const char *)text, room);

	if (len == room || b->p[4] != 1)
		return false;
	*augmented = text[0] == 'z';
	skip(b, 5 + len + 1);
	s->code_unit = uleb(b);
	s->data_unit = sleb(b);
	uleb(b); /* the return address' column */
	if (*augmented)
		skip(b, uleb(b));
	return !b->bad && (len == 0 || *augmented);
}

static int entry_rule(uint64_t fde, uint64_t start, uint64_t pc, frames_read *read, void *ctx,
		      struct run *s, uint8_t *buf)
{
	struct bytes f, c;
	bool augmented;
	uint64_t size;
	int rc = read_entry(fde, buf, &f, read, ctx);

	if (rc < 0)
		return rc;
	rc = read_entry(fde + 4 - fixed(&f, 4), buf + ENTRY_MAX, &c, read, ctx);
	if (rc < 0)
		return rc;
	if (!read_common(s, &c, &augmented))
		return -EBADMSG;
	fixed(&f, 4);
	size = fixed(&f, 4);
	if (pc < start || pc - start >= size)
		return -ENOENT;
	if (augmented)
		skip(&f, uleb(&f));
	s->at = 0;
	rc = run(s, &c, UINT64_MAX);
	if (rc < 0)
		return rc;
	s->first = s->now;
	s->at = start;
	rc = run(s, &f, pc);
	return rc == 0 && s->expression ? -ENOTSUP : rc;
}

static const struct pair *find(const struct frames *f, uint64_t pc)
{
	int64_t at = (int64_t)(pc - f->header);
	uint32_t low = 0, high = f->pairs;

	while (low < high) {
		uint32_t mid = low + (high - low) / 2;

		if (f->table[mid].pc <= at)
			low = mid + 1;
		else
			high = mid;
	}
	return low == 0 ? NULL : &f->table[low - 1];
}

int frames_rule(struct frames *f, uint64_t pc, frames_read *read, void *ctx,
		struct frame_rule *out)
{
	const struct pair *p = find(f, pc);
	uint64_t start;
	struct run s;
	int rc;

	if (f->known[pc % KNOWN].pc == pc && pc != 0) {
		*out = f->known[pc % KNOWN].rule;
		return 0;
	}
	if (p == NULL)
		return -ENOENT;
	start = f->header + (uint64_t)(int64_t)p->pc;
	s = (struct run){ .now = { .cfa = R_RSP, .cfa_offset = 8 } };
	rc = entry_rule(f->header + (uint64_t)(int64_t)p->fde, start, pc, read, ctx, &s,
			f->entries);
	*out = s.now;
	out->start = start;
	if (rc == 0) {
		f->known[pc % KNOWN].pc = pc;
		f->known[pc % KNOWN].rule = *out;
	}
	return rc;
}

int frame_up(const struct frame_rule *rule, frames_read *read, void *ctx, struct regs *u)
{
	uint64_t top = u->r[rule->cfa] + (uint64_t)rule->cfa_offset;
	struct regs n = *u;

	if ((rule->saved & 1u << R_RIP) == 0)
		return 1;
	for (int i = 0; i < REGS; i++)
		if ((rule->saved & 1u << i) != 0 &&
		    !read(ctx, top + (uint64_t)rule->at[i], &n.r[i], sizeof(n.r[i])))
			return -EFAULT;
	n.r[R_RSP] = top;
	*u = n;
	return 0;
}
