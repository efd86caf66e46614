/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "kernel.h"

#include <bpf/btf.h>
#include <bpf/libbpf.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "insn.h"
#include "util.h"

#define TYPES_MAX (UINT64_C(64) << 20)
#define NAMES_MAX 2000000u
#define NAME_MAX_BYTES 512
#define LAST_TOKEN_BYTES 64
#define MEMBER_STEPS_MAX 20000u /* task_struct has some 300 members */
#define FUNCTION_BYTES 8192
#define PART_BYTES (UINT64_C(256) << 20)

/* In the order of enum kernel_symbol; where a name has changed, the newer one stands second. */
static const char *const symbol_names[SYMBOLS][2] = {
	[SYM_FAULT] = { "force_sig_info_to_task" },
	[SYM_CORE] = { "do_coredump", "vfs_coredump" },	  /* 6.17 */
	[SYM_GET_SIGNAL] = { "get_signal" },
	[SYM_CURRENT] = { "current_task", "pcpu_hot" },	  /* 6.2 to 6.14; its first member */
	[SYM_INIT_TASK] = { "init_task" },
	[SYM_TABLES] = { "init_top_pgt" },
	[SYM_DIRECT] = { "page_offset_base" },
	[SYM_PAGES] = { "vmemmap_base" },
	[SYM_TYPES] = { "__start_BTF" },
	[SYM_TYPES_END] = { "__stop_BTF" },
	[SYM_VDSO] = { "vdso_image_64", "vdso64_image" },
	[SYM_VDSO_ON] = { "vdso64_enabled" },
	[SYM_PRINT_FATAL] = { "print_fatal_signals" },
	[SYM_TICK] = { "update_wall_time" },
	[SYM_JIFFIES] = { "jiffies_64" },
	[SYM_INSTALL] = { "arch_install_hw_breakpoint" },
	[SYM_CPU_SLOTS] = { "cpu_pinned" },
	[SYM_TASK_SLOTS] = { "task_bps_ht" },
};

static const struct {
	const char *type, *member;
} member_names[MEMBERS] = {
	[TASK_COMM] = { "task_struct", "comm" },
	[TASK_PID] = { "task_struct", "pid" },
	[TASK_TGID] = { "task_struct", "tgid" },
	[TASK_MM] = { "task_struct", "mm" },
	[TASK_FLAGS] = { "task_struct", "flags" },
	[TASK_CRED] = { "task_struct", "cred" },
	[TASK_SIGHAND] = { "task_struct", "sighand" },
	[TASK_TASKS] = { "task_struct", "tasks" },
	[TASK_WAITS] = { "task_struct", "nvcsw" },
	[TASK_LEADER] = { "task_struct", "group_leader" },
	[TASK_SIGNAL] = { "task_struct", "signal" },
	[SIGNAL_THREADS] = { "signal_struct", "nr_threads" },
	[SIGNAL_THREAD_LIST] = { "signal_struct", "thread_head" },
	[TASK_THREAD_LIST] = { "task_struct", "thread_node" },
	[TASK_STACK] = { "task_struct", "stack" },
	[TASK_IO] = { "task_struct", "ioac" },
	[IO_READS] = { "task_io_accounting", "syscr" },
	[IO_WRITES] = { "task_io_accounting", "syscw" },
	[MM_PGD] = { "mm_struct", "pgd" },
	[MM_STACK] = { "mm_struct", "start_stack" },
	[MM_TREE] = { "mm_struct", "mm_mt" },
	[TREE_ROOT] = { "maple_tree", "ma_root" },
	[VMA_START] = { "vm_area_struct", "vm_start" },
	[VMA_END] = { "vm_area_struct", "vm_end" },
	[VMA_PGOFF] = { "vm_area_struct", "vm_pgoff" },
	[VMA_FILE] = { "vm_area_struct", "vm_file" },
	[VMA_FLAGS] = { "vm_area_struct", "vm_flags" },
	[FILE_MAPPING] = { "file", "f_mapping" },
	[MAPPING_PAGES] = { "address_space", "i_pages" },
	[XARRAY_HEAD] = { "xarray", "xa_head" },
	[XA_SHIFT] = { "xa_node", "shift" },
	[XA_SLOTS] = { "xa_node", "slots" },
	[PAGE_INDEX] = { "folio", "index" },
	[NODE_PIVOTS] = { "maple_arange_64", "pivot" },
	[NODE_SLOTS] = { "maple_arange_64", "slot" },
	[RANGE_PIVOTS] = { "maple_range_64", "pivot" },
	[RANGE_SLOTS] = { "maple_range_64", "slot" },
	[CRED_UID] = { "cred", "uid" },
	[CRED_EUID] = { "cred", "euid" },
	[CRED_SUID] = { "cred", "suid" },
	[SIGHAND_ACTION] = { "sighand_struct", "action" },
	[TASK_FILES] = { "task_struct", "files" },
	[FILES_TABLE] = { "files_struct", "fdt" },
	[TABLE_SIZE] = { "fdtable", "max_fds" },
	[TABLE_FILES] = { "fdtable", "fd" },
	[FILE_PRIVATE] = { "file", "private_data" },
	[SOCKET_FILE] = { "socket", "file" },
	[SOCKET_SOCK] = { "socket", "sk" },
	[SOCKET_QUEUE] = { "socket", "wq" },
	[QUEUE_HEAD] = { "wait_queue_head", "head" },
	[SOCK_PORT] = { "sock_common", "skc_num" },
	[SOCK_STATE] = { "sock_common", "skc_state" },
	[SOCK_PROTOCOL] = { "sock", "sk_protocol" },
	[SOCK_READ] = { "tcp_sock", "copied_seq" },
	[SOCK_WRITTEN] = { "tcp_sock", "write_seq" },
};

/* ---- VMCOREINFO ---- */

struct info {
	char text[GUEST_PAGE];
};

/* The value behind "KEY=" at a line's start, in this base; false: there is none. */
static bool number(const struct info *i, const char *key, int base, uint64_t *out)
{
	size_t n = strlen(key);
	char *end;

	for (const char *p = i->text; p != NULL && *p != '\0'; p = strchr(p, '\n')) {
		p += *p == '\n';
		if (strncmp(p, key, n) != 0 || p[n] != '=')
			continue;
		*out = *(p + n + 1) == '-' ? (uint64_t)strtoll(p + n + 1, &end, base) :
					     strtoull(p + n + 1, &end, base);
		return end != p + n + 1;
	}
	return false;
}

static bool symbol(const struct info *i, const char *name, uint64_t *out)
{
	char key[64];

	snprintf(key, sizeof(key), "SYMBOL(%s)", name);
	return number(i, key, 16, out);
}

/* Both copies that the kernel keeps begin with a page: the text, and the note around it. */
static bool is_info(const uint8_t *p, struct info *out)
{
	static const char first[] = "OSRELEASE=";
	const size_t note = 12 + 12; /* struct elf64_note, and "VMCOREINFO" padded */

	if (memcmp(p, first, sizeof(first) - 1) == 0)
		memcpy(out->text, p, sizeof(out->text));
	else if (memcmp(p + 12, "VMCOREINFO", 10) == 0 &&
		 memcmp(p + note, first, sizeof(first) - 1) == 0)
		memcpy(out->text, p + note, sizeof(out->text) - note);
	else
		return false;
	out->text[sizeof(out->text) - note] = '\0';
	return strstr(out->text, "SYMBOL(kallsyms_names)=") != NULL;
}

/* ---- symbols ---- */

/* What an entry of kallsyms_offsets means: kallsyms_sym_address() in kernel/kallsyms.c. */
enum offsets {
	OFFSETS_PERCPU = 0, /* up to 6.14: absolute, or if negative the distance from the base */
	OFFSETS_FROM_BASE,  /* 6.15 to 6.19: unsigned, from the base */
	OFFSETS_FROM_SELF,  /* since 7.0: signed, from the entry's own address */
};

/* The tables of scripts/kallsyms.c. */
struct symbols {
	uint8_t *names;
	int32_t *offsets;
	uint16_t index[256];
	char tokens[UINT16_MAX + LAST_TOKEN_BYTES + 1];
	enum offsets meaning;
	uint64_t base; /* kallsyms_relative_base; with OFFSETS_FROM_SELF where `offsets` is */
	uint32_t count;
	size_t names_bytes;
};

/* By the tables and not by the release, since distributions backport such changes.  A kernel is
 * smaller than 2 GiB, so no unsigned offset looks negative. */
static void find_meaning(const struct kernel *k, const struct info *i, uint64_t offsets,
			 struct symbols *s)
{
	uint64_t base;

	if (!symbol(i, "kallsyms_relative_base", &base)) {
		s->meaning = OFFSETS_FROM_SELF;
		s->base = offsets;
		return;
	}
	s->meaning = OFFSETS_FROM_BASE;
	s->base = kernel_word(k, base);
	for (uint32_t n = 0; n < s->count; n++)
		if (s->offsets[n] < 0)
			s->meaning = OFFSETS_PERCPU;
}

static bool read_symbols(const struct kernel *k, const struct info *i, struct symbols *s)
{
	uint64_t names, offsets, index, tokens, count;

	if (!symbol(i, "kallsyms_names", &names) || !symbol(i, "kallsyms_offsets", &offsets) ||
	    !symbol(i, "kallsyms_token_index", &index) ||
	    !symbol(i, "kallsyms_token_table", &tokens) ||
	    !symbol(i, "kallsyms_num_syms", &count))
		return false;
	s->count = kernel_half(k, count);
	if (s->count == 0 || s->count > NAMES_MAX ||
	    !kernel_read(k, index, s->index, sizeof(s->index)) ||
	    !kernel_read(k, tokens, s->tokens, (size_t)s->index[255] + LAST_TOKEN_BYTES))
		return false;
	/* names are 12 bytes long on average, and what follows them is the kernel's as well */
	s->names_bytes = (size_t)s->count * 20;
	s->names = malloc(s->names_bytes);
	s->offsets = malloc(s->count * sizeof(*s->offsets));
	if (s->names == NULL || s->offsets == NULL ||
	    !kernel_read(k, names, s->names, s->names_bytes) ||
	    !kernel_read(k, offsets, s->offsets, s->count * sizeof(*s->offsets)))
		return false;
	find_meaning(k, i, offsets, s);
	return true;
}

static uint64_t address(const struct symbols *s, uint32_t n)
{
	int64_t o = s->offsets[n];

	if (s->meaning == OFFSETS_FROM_SELF)
		return s->base + n * sizeof(*s->offsets) + (uint64_t)o;
	if (s->meaning == OFFSETS_FROM_BASE)
		return s->base + (uint64_t)o;
	return o >= 0 ? (uint64_t)o : s->base - 1 - (uint64_t)o;
}

static void expand(const struct symbols *s, const uint8_t *p, size_t n, char *out)
{
	size_t at = 0;

	for (size_t i = 0; i < n; i++)
		for (const char *t = s->tokens + s->index[p[i]]; *t != '\0' &&
		     at + 1 < NAME_MAX_BYTES; t++)
			out[at++] = *t;
	out[at] = '\0';
}

static void compare(struct kernel *k, const char *name, uint64_t va)
{
	for (int i = 0; i < SYMBOLS; i++)
		for (int j = 0; j < 2; j++)
			if (k->symbol[i] == 0 && symbol_names[i][j] != NULL &&
			    strcmp(name, symbol_names[i][j]) == 0)
				k->symbol[i] = va;
}

static void find_symbols(struct kernel *k, const struct symbols *s)
{
	char name[NAME_MAX_BYTES];
	size_t at = 0;

	for (uint32_t i = 0; i < s->count && at + 2 < s->names_bytes; i++) {
		size_t n = s->names[at++];

		if (n & 0x80) /* a long one */
			n = (n & 0x7f) | (size_t)s->names[at++] << 7;
		if (n > s->names_bytes - at)
			return;
		expand(s, s->names + at, n, name);
		if (name[0] != '\0') /* the first character is the kind */
			compare(k, name + 1, address(s, i));
		at += n;
	}
}

/* VMCOREINFO names init_top_pgt too, which shows whether address() is right. */
static bool addresses_are_wrong(const struct kernel *k, const struct info *i)
{
	uint64_t tables;

	return symbol(i, "init_top_pgt", &tables) && k->symbol[SYM_TABLES] != tables;
}

static int look_up_symbols(struct kernel *k, const struct info *i, struct symbols *s, char *err,
			   size_t err_bytes)
{
	if (!read_symbols(k, i, s))
		return set_err(err, err_bytes, -ENOTSUP, "its symbol tables (kallsyms) cannot be "
			       "read: Linux %s may have an unknown format", k->release);
	find_symbols(k, s);
	if (k->symbol[SYM_GET_SIGNAL] == 0)
		return set_err(err, err_bytes, -ENOTSUP, "Linux %s encodes the names of its "
			       "symbols (kallsyms) in an unknown way", k->release);
	if (k->symbol[SYM_INIT_TASK] == 0)
		return set_err(err, err_bytes, -ENOTSUP, "its symbols lack the variables "
			       "(CONFIG_KALLSYMS_ALL)");
	for (int n = 0; n < SYMBOLS_NEEDED; n++)
		if (k->symbol[n] == 0)
			return set_err(err, err_bytes, -ENOTSUP, "its symbols lack %s",
				       symbol_names[n][0]);
	return 0;
}

/* ---- types ---- */

/* Also within structures without a name, which may contain themselves.  Bytes, or -ENOENT. */
static int64_t member(const struct btf *b, const struct btf_type *t, const char *name, int depth,
		      unsigned int *steps)
{
	const struct btf_member *m = btf_members(t);

	for (uint32_t i = 0; i < btf_vlen(t) && ++*steps < MEMBER_STEPS_MAX; i++) {
		const char *own = btf__name_by_offset(b, m[i].name_off);
		int64_t at = btf_member_bit_offset(t, i) / 8, in;
		const struct btf_type *inner;

		if (own != NULL && strcmp(own, name) == 0)
			return at;
		if (own != NULL && own[0] != '\0')
			continue;
		inner = btf__type_by_id(b, m[i].type);
		if (depth == 0 || inner == NULL || !btf_is_composite(inner))
			continue;
		in = member(b, inner, name, depth - 1, steps);
		if (in >= 0)
			return at + in;
	}
	return -ENOENT;
}

static int64_t member_of(const struct btf *b, const char *type, const char *name)
{
	int id = btf__find_by_name_kind(b, type, BTF_KIND_STRUCT);
	unsigned int steps = 0;

	return id < 0 ? id : member(b, btf__type_by_id(b, (uint32_t)id), name, 8, &steps);
}

static int find_members(struct kernel *k, const struct btf *b, char *err, size_t err_bytes)
{
	int64_t at;
	int id;

	for (int i = 0; i < MEMBERS; i++) {
		at = member_of(b, member_names[i].type, member_names[i].member);
		if (at < 0)
			return set_err(err, err_bytes, -ENOTSUP, "its structure %s has no %s",
				       member_names[i].type, member_names[i].member);
		k->member[i] = (uint32_t)at;
	}
	id = btf__find_by_name_kind(b, "page", BTF_KIND_STRUCT);
	k->page_bytes = id < 0 ? 64 : (uint32_t)btf__resolve_size(b, (uint32_t)id);
	if (k->page_bytes == 0)
		return set_err(err, err_bytes, -ENOTSUP, "its structure page has no size");
	return 0;
}

/* Before it signals any fault of a program, the kernel looks into the vDSO's table of exceptions
 * (fixup_vdso_exception() in arch/x86/entry/vdso/extable.c, called in kernel/traps.c and
 * mm/fault.c there).  It need not read all three words of a table that is empty, and reads none
 * after a boot with vdso=0.  get_signal() reads print_fatal_signals just before a core dump. */
static void find_omens(struct kernel *k, const struct btf *b)
{
	int64_t at = member_of(b, "vdso_image", "extable_base");
	uint64_t va = k->symbol[SYM_VDSO] + (uint64_t)at;

	if (at < 0 || member_of(b, "vdso_image", "extable_len") != at + 8 ||
	    member_of(b, "vdso_image", "extable") != at + 16 || kernel_word(k, va + 8) == 0 ||
	    kernel_half(k, k->symbol[SYM_VDSO_ON]) == 0 || k->symbol[SYM_PRINT_FATAL] == 0)
		return;
	k->before_fault = (struct kernel_omen){ va, 24 };
	k->before_core = (struct kernel_omen){ k->symbol[SYM_PRINT_FATAL], 4 };
}

/* task_bps_ht is a struct rhltable, whose only member is a struct rhashtable. */
static void find_debugged_tasks(struct kernel *k, const struct btf *b)
{
	int64_t at = member_of(b, "rhashtable", "nelems");

	if (at >= 0 && k->symbol[SYM_TASK_SLOTS] != 0)
		k->debugged_tasks = k->symbol[SYM_TASK_SLOTS] + (uint64_t)at;
}

static int no_print(enum libbpf_print_level level, const char *text, va_list ap)
{
	(void)level;
	(void)text;
	(void)ap;
	return 0;
}

static int read_types(struct kernel *k, char *err, size_t err_bytes)
{
	uint64_t va = k->symbol[SYM_TYPES], n = k->symbol[SYM_TYPES_END] - va;
	void *data = n == 0 || n > TYPES_MAX ? NULL : malloc(n);
	struct btf *b = NULL;
	int rc;

	libbpf_set_print(no_print);
	if (data != NULL && kernel_read(k, va, data, n))
		b = btf__new(data, (uint32_t)n);
	free(data);
	if (b == NULL || libbpf_get_error(b) != 0)
		return set_err(err, err_bytes, -ENOTSUP, "it has no description of its types "
			       "(CONFIG_DEBUG_INFO_BTF)");
	rc = find_members(k, b, err, err_bytes);
	find_omens(k, b);
	find_debugged_tasks(k, b);
	btf__free(b);
	return rc;
}

/* ---- all of it ---- */

/* endbr64, or the `nop` that the kernel puts in its place: gen_endbr_poison() in
 * arch/x86/include/asm/ibt.h, which has another one in 6.18 than in 6.12. */
static bool is_mark(const uint8_t *code)
{
	static const uint8_t marks[][4] = {
		{ 0xf3, 0x0f, 0x1e, 0xfa }, { 0x66, 0x0f, 0x1f, 0x00 }, { 0x0f, 0x1f, 0x40, 0xd6 },
	};

	for (size_t i = 0; i < ARRAY_LEN(marks); i++)
		if (memcmp(code, marks[i], sizeof(marks[i])) == 0)
			return true;
	return false;
}

/* Behind a mark for indirect calls, if there is one, which the kernel may have made a `nop`. */
static uint64_t hook(const struct kernel *k, uint64_t va)
{
	static const uint8_t nop[HOOK_BYTES] = { 0x0f, 0x1f, 0x44, 0x00, 0x00 };
	uint8_t b[4 + HOOK_BYTES];
	size_t at;

	if (!kernel_read(k, va, b, sizeof(b)))
		return 0;
	at = is_mark(b) ? 4 : 0;
	/* e8: somebody traces it */
	return memcmp(b + at, nop, sizeof(nop)) == 0 || b[at] == 0xe8 ? va + at : 0;
}

static int find_leave(struct kernel *k)
{
	uint8_t *code = malloc(FUNCTION_BYTES);
	int at = -ENOENT;

	if (code != NULL && kernel_read(k, k->symbol[SYM_GET_SIGNAL], code, FUNCTION_BYTES))
		at = insn_epilogue(code, FUNCTION_BYTES, &k->leave_frame);
	free(code);
	if (at >= 0)
		k->leave = k->symbol[SYM_GET_SIGNAL] + (uint64_t)at;
	return at < 0 ? at : 0;
}

/* -EAGAIN: the rest of another kernel, or one that is only beginning. */
static int understand(struct kernel *k, const struct info *i, char *err, size_t err_bytes)
{
	struct symbols *s = calloc(1, sizeof(*s));
	uint64_t tables, phys_base = 0, five = 0;
	int rc = -EAGAIN;

	if (s == NULL)
		return set_err(err, err_bytes, -EAGAIN, "out of memory");
	if (symbol(i, "init_top_pgt", &tables) || symbol(i, "swapper_pg_dir", &tables)) {
		number(i, "NUMBER(phys_base)", 10, &phys_base);
		number(i, "NUMBER(pgtable_l5_enabled)", 10, &five);
		k->m.five_levels = five == 1;
		k->tables = tables - KERNEL_IMAGE + phys_base;
		snprintf(k->release, sizeof(k->release), "%.*s",
			 (int)strcspn(i->text + 10, "\n"), i->text + 10);
		guest_text(k->release);
		rc = look_up_symbols(k, i, s, err, err_bytes);
	}
	free(s->names);
	free(s->offsets);
	free(s);
	if (rc == 0) {
		rc = read_types(k, err, err_bytes);
		if (rc < 0 && addresses_are_wrong(k, i))
			set_err(err, err_bytes, rc, "Linux %s encodes the addresses of its symbols "
				"(kallsyms) in an unknown way", k->release);
	}
	if (rc == 0 && find_leave(k) < 0)
		rc = set_err(err, err_bytes, -ENOTSUP, "its get_signal() ends in an unknown way");
	k->on_fault = hook(k, k->symbol[SYM_FAULT]);
	k->on_core = hook(k, k->symbol[SYM_CORE]);
	k->on_tick = k->symbol[SYM_JIFFIES] != 0 ? hook(k, k->symbol[SYM_TICK]) : 0;
	k->on_install = hook(k, k->symbol[SYM_INSTALL]);
	if (rc == 0 && (k->on_fault == 0 || k->on_core == 0))
		rc = set_err(err, err_bytes, -ENOTSUP,
			     "its functions have no tracing hooks (CONFIG_FUNCTION_TRACER)");
	k->direct = kernel_word(k, k->symbol[SYM_DIRECT]);
	k->pages = kernel_word(k, k->symbol[SYM_PAGES]);
	return rc;
}

int kernel_find(struct kernel *out, const struct guest_memory *m, uint64_t cr3, uint64_t *at,
		char *err, size_t err_bytes)
{
	struct info *i = malloc(sizeof(*i));
	const uint64_t above = m->bytes > m->below_4g ? (UINT64_C(4) << 30) - m->below_4g : 0;
	const uint64_t end = m->bytes - *at < PART_BYTES ? m->bytes : *at + PART_BYTES;
	int rc = -EAGAIN;

	if (*at == 0)
		set_err(err, err_bytes, -EAGAIN, "no Linux that publishes its symbols (VMCOREINFO, "
			"Linux 6.1 and later) is in the guest's memory");
	for (; i != NULL && rc != 0 && *at < end; *at += GUEST_PAGE) {
		const uint8_t *p = guest_physical(m, *at < m->below_4g ? *at : *at + above,
						  GUEST_PAGE);

		if (p == NULL || !is_info(p, i))
			continue;
		*out = (struct kernel){ .m = *m };
		rc = understand(out, i, err, err_bytes);
		if (rc == 0 && cr3 != 0 && !kernel_runs(out, cr3))
			rc = set_err(err, err_bytes, -EAGAIN,
				     "the guest's memory holds only the remains of a previous "
				     "kernel");
	}
	free(i);
	return rc != 0 && *at < m->bytes ? -EINPROGRESS : rc;
}

static bool is_mapped_by(const struct kernel *k, uint64_t tables)
{
	struct guest_page a, b;
	uint64_t va = k->symbol[SYM_FAULT];

	return guest_walk(&k->m, tables, va, &a) && guest_walk(&k->m, k->tables, va, &b) &&
	       a.pa == b.pa;
}

/* With page-table isolation a program's own tables are the second of two pages.  Without it newer
 * kernels allocate one page, which may be an odd one: pgd_allocation_order() in
 * arch/x86/include/asm/pgalloc.h. */
bool kernel_runs(const struct kernel *k, uint64_t cr3)
{
	return is_mapped_by(k, cr3 & ~UINT64_C(0x1fff)) || is_mapped_by(k, cr3 & ~UINT64_C(0xfff));
}

bool kernel_read(const struct kernel *k, uint64_t va, void *to, size_t bytes)
{
	return guest_read(&k->m, k->tables, va, to, bytes);
}

uint64_t kernel_word(const struct kernel *k, uint64_t va)
{
	uint64_t v = 0;

	kernel_read(k, va, &v, sizeof(v));
	return v;
}

uint32_t kernel_half(const struct kernel *k, uint64_t va)
{
	uint32_t v = 0;

	kernel_read(k, va, &v, sizeof(v));
	return v;
}
