/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qemu_cpu.c - see qemu_cpu.h.  "feature-words" lists the CPUID registers that hold features,
 * after QEMU has removed what the host cannot give (x86_cpu_get_feature_words() in
 * target/i386/cpu.c).  It omits the features that are bits of an MSR.
 */
#include "qemu_cpu.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "util.h"

#define NAME_BYTES 40
#define NAMES_SHOWN 4 /* at least */
#define ROOM_PER_NAME 30
/* The type of every vCPU.  QEMU applies -global in its order, and the options of -cpu last. */
#define CPU_TYPE "x86_64-cpu."

static const char *const registers[CPUID_REGISTERS] = { "EAX", "EBX", "ECX", "EDX" };

/* The properties for the bits of a register, from bit 0 on, as of QEMU 11.1.  "-": none. */
static const struct {
	uint32_t leaf;
	uint8_t subleaf, reg;
	const char *names;
} named[] = {
	{ 0x1, 0, CPUID_ECX,
	  "pni pclmulqdq dtes64 monitor ds-cpl vmx smx est tm2 ssse3 cid - fma cx16 xtpr pdcm - "
	  "pcid dca sse4.1 sse4.2 x2apic movbe popcnt tsc-deadline aes xsave - avx f16c rdrand "
	  "hypervisor" },
	{ 0x1, 0, CPUID_EDX,
	  "fpu vme de pse tsc msr pae mce cx8 apic - sep mtrr pge mca cmov pat pse36 pn clflush "
	  "- ds acpi mmx fxsr sse sse2 ss ht tm ia64 pbe" },
	{ 0x6, 0, CPUID_EAX, "- - arat" },
	{ 0x7, 0, CPUID_EBX,
	  "fsgsbase tsc-adjust sgx bmi1 hle avx2 fdp-excptn-only smep bmi2 erms invpcid rtm - "
	  "zero-fcs-fds mpx - avx512f avx512dq rdseed adx smap avx512ifma pcommit clflushopt "
	  "clwb intel-pt avx512pf avx512er avx512cd sha-ni avx512bw avx512vl" },
	{ 0x7, 0, CPUID_ECX,
	  "- avx512vbmi umip pku - waitpkg avx512vbmi2 cet-ss gfni vaes vpclmulqdq avx512vnni "
	  "avx512bitalg - avx512-vpopcntdq - la57 - - - - - rdpid - bus-lock-detect cldemote - "
	  "movdiri movdir64b - sgxlc pks" },
	{ 0x7, 0, CPUID_EDX,
	  "- - avx512-4vnniw avx512-4fmaps fsrm - - - avx512-vp2intersect - md-clear - - - "
	  "serialize - tsx-ldtrk - - arch-lbr cet-ibt - amx-bf16 avx512-fp16 amx-tile amx-int8 "
	  "spec-ctrl stibp flush-l1d arch-capabilities core-capability ssbd" },
	{ 0x7, 1, CPUID_EAX,
	  "sha512 sm3 sm4 - avx-vnni avx512-bf16 - cmpccxadd - - fzrm fsrs fsrc - - - - fred "
	  "lkgs wrmsrns - amx-fp16 - avx-ifma - - lam - - - - movrs" },
	{ 0x7, 1, CPUID_EDX,
	  "- - - - avx-vnni-int8 avx-ne-convert - - amx-complex - avx-vnni-int16 - - - "
	  "prefetchiti - - - - avx10 - apxf" },
	{ 0x7, 2, CPUID_EDX, "intel-psfd ipred-ctrl rrsba-ctrl ddpd-u bhi-ctrl mcdt-no" },
	{ 0xd, 1, CPUID_EAX, "xsaveopt xsavec xgetbv1 xsaves xfd" },
	{ 0x40000001, 0, CPUID_EAX,
	  "- kvm-nopiodelay kvm-mmu kvmclock kvm-asyncpf kvm-steal-time kvm-pv-eoi "
	  "kvm-pv-unhalt - kvm-pv-tlb-flush kvm-asyncpf-vmexit kvm-pv-ipi kvm-poll-control "
	  "kvm-pv-sched-yield kvm-asyncpf-int kvm-msi-ext-dest-id - - - - - - - - "
	  "kvmclock-stable-bit" },
	{ 0x80000001, 0, CPUID_ECX,
	  "lahf-lm cmp-legacy svm extapic cr8legacy abm sse4a misalignsse 3dnowprefetch osvw "
	  "ibs xop skinit wdt - lwp fma4 tce - nodeid-msr - tbm topoext perfctr-core perfctr-nb" },
	{ 0x80000001, 0, CPUID_EDX,
	  "- - - - - - - - - - - syscall - - - - - - - - nx - mmxext - - fxsr-opt pdpe1gb "
	  "rdtscp - lm 3dnowext 3dnow" },
	{ 0x80000007, 0, CPUID_EBX, "overflow-recov succor" },
	{ 0x80000008, 0, CPUID_EBX,
	  "clzero - xsaveerptr - - - - - - wbnoinvd - - ibpb - ibrs amd-stibp - stibp-always-on "
	  "- - - - - - amd-ssbd virt-ssbd amd-no-ssb - amd-psfd" },
	{ 0x8000000a, 0, CPUID_EDX,
	  "npt lbrv svm-lock nrip-save tsc-scale vmcb-clean flushbyasid decodeassists - - "
	  "pause-filter - pfthreshold avic - v-vmsave-vmload vgif gmet - - - - - - - vnmi - - "
	  "svme-addr-chk" },
	{ 0x80000021, 0, CPUID_EAX,
	  "no-nested-data-bp fs-gs-base-ns lfence-always-serializing - - verw-clear "
	  "null-sel-clr-base - auto-ibrs - - - - - - - - - - - prefetchi - - - eraps - - sbpb "
	  "ibpb-brtype srso-no srso-user-kernel-no" },
	{ 0x80000021, 0, CPUID_ECX, "- tsa-sq-no tsa-l1-no" },
	{ 0x80000022, 0, CPUID_EAX, "perfmon-v2" },
};

/* Not compared.  QEMU 10.0 lists ht and cmp-legacy, which 7.2 derives from the topology without
 * listing them.  TCG has dropped pcommit, an instruction that no CPU ever had. */
static const struct qemu_cpu ignored = {
	3,
	{ { 0x1, 0, CPUID_EDX, 1u << 28 },
	  { 0x80000001, 0, CPUID_ECX, 1u << 1 },
	  { 0x7, 0, CPUID_EBX, 1u << 22 } },
};

static bool same_register(const struct qemu_cpu_word *a, const struct qemu_cpu_word *b)
{
	return a->leaf == b->leaf && a->subleaf == b->subleaf && a->reg == b->reg;
}

/* The bits that `set` has in the register of `w`. */
static uint32_t bits_of(const struct qemu_cpu *set, const struct qemu_cpu_word *w)
{
	for (unsigned int i = 0; i < set->n; i++)
		if (same_register(&set->word[i], w))
			return set->word[i].bits;
	return 0;
}

static struct qemu_cpu_word named_register(size_t i)
{
	return (struct qemu_cpu_word){ named[i].leaf, named[i].subleaf, named[i].reg, 0 };
}

/* False: the bit has no name. */
static bool name_of(const struct qemu_cpu_word *w, unsigned int bit, char out[NAME_BYTES])
{
	const char *at = "";
	size_t n;

	for (size_t i = 0; i < ARRAY_LEN(named); i++) {
		struct qemu_cpu_word row = named_register(i);

		if (same_register(&row, w))
			at = named[i].names;
	}
	for (; bit > 0; bit--) {
		at += strcspn(at, " ");
		at += *at == ' ';
	}
	n = strcspn(at, " ");
	snprintf(out, NAME_BYTES, "%.*s", (int)n, at);
	return n > 1;
}

static int parse_word(const json_t *j, struct qemu_cpu_word *out)
{
	const char *reg = json_string_value(json_object_get(j, "cpuid-register"));
	const json_t *leaf = json_object_get(j, "cpuid-input-eax");
	const json_t *bits = json_object_get(j, "features");

	if (reg == NULL || !json_is_integer(leaf) || !json_is_integer(bits))
		return -EBADMSG;
	out->leaf = (uint32_t)json_integer_value(leaf);
	out->subleaf = (uint8_t)json_integer_value(json_object_get(j, "cpuid-input-ecx"));
	out->bits = (uint32_t)json_integer_value(bits);
	/* NOLINTNEXTLINE(bugprone-too-small-loop-variable): there are four */
	for (out->reg = 0; out->reg < CPUID_REGISTERS; out->reg++)
		if (strcmp(registers[out->reg], reg) == 0)
			return 0;
	return -EBADMSG;
}

int qemu_cpu_parse(const json_t *words, struct qemu_cpu *out)
{
	unsigned int n = 0;

	out->n = 0;
	for (size_t i = 0; i < json_array_size(words); i++) {
		if (n == QEMU_CPU_WORDS_MAX ||
		    parse_word(json_array_get(words, i), &out->word[n]) < 0)
			return -EBADMSG;
		n += out->word[n].bits != 0;
	}
	out->n = n;
	return n > 0 ? 0 : -EBADMSG;
}

static void append_name(char *names, size_t bytes, const struct qemu_cpu_word *w, unsigned int bit)
{
	size_t at = strlen(names);
	char name[NAME_BYTES];

	if (!name_of(w, bit, name))
		snprintf(name, sizeof(name), "CPUID.%" PRIx32 ".%u.%s.%u", w->leaf, w->subleaf,
			 registers[w->reg % CPUID_REGISTERS], bit);
	snprintf(names + at, bytes - at, "%s%s", at > 0 ? ", " : "", name);
}

bool qemu_cpu_lacks(const struct qemu_cpu *guest, const struct qemu_cpu *here, char *names,
		    size_t names_bytes)
{
	const unsigned int fit = (unsigned int)(names_bytes / ROOM_PER_NAME),
			   shown = fit > NAMES_SHOWN ? fit : NAMES_SHOWN;
	unsigned int count = 0;

	names[0] = '\0';
	for (unsigned int i = 0; here->n > 0 && i < guest->n; i++) {
		const struct qemu_cpu_word *w = &guest->word[i];
		uint32_t missing = w->bits & ~bits_of(here, w) & ~bits_of(&ignored, w);

		for (unsigned int bit = 0; missing != 0; bit++, missing >>= 1)
			if ((missing & 1) != 0 && count++ < shown)
				append_name(names, names_bytes, w, bit);
	}
	if (count > shown)
		snprintf(names + strlen(names), names_bytes - strlen(names), " and %u more",
			 count - shown);
	return count > 0;
}

/* vmx and svm.  QEMU removes their subfeatures with them (feature_dependencies[]). */
void qemu_cpu_nesting(struct qemu_cpu *out)
{
	*out = (struct qemu_cpu){
		2,
		{ { 0x1, 0, CPUID_ECX, 1u << 5 }, { 0x80000001, 0, CPUID_ECX, 1u << 2 } },
	};
}

static uint32_t only_named(const struct qemu_cpu_word *w, uint32_t bits)
{
	char name[NAME_BYTES];

	for (unsigned int bit = 0; bit < 32; bit++)
		if ((bits >> bit & 1) != 0 && !name_of(w, bit, name))
			bits &= ~(1u << bit);
	return bits;
}

bool qemu_cpu_hide(struct qemu_cpu *hidden, const struct qemu_cpu *guest,
		   const struct qemu_cpu *here)
{
	struct qemu_cpu next = { 0 };
	bool changed = false;

	_Static_assert(ARRAY_LEN(named) <= QEMU_CPU_WORDS_MAX, "all may be hidden");
	for (size_t i = 0; i < ARRAY_LEN(named); i++) {
		struct qemu_cpu_word w = named_register(i);
		uint32_t before = bits_of(hidden, &w), offered = before | bits_of(here, &w);

		if (guest->n > 0)
			w.bits = only_named(&w,
					    offered & ~bits_of(guest, &w) & ~bits_of(&ignored, &w));
		changed = changed || w.bits != before;
		if (w.bits != 0)
			next.word[next.n++] = w;
	}
	*hidden = next;
	return changed;
}

void qemu_cpu_hide_options(struct qemu_words *w, const struct qemu_cpu *hidden)
{
	char name[NAME_BYTES];

	for (unsigned int i = 0; i < hidden->n; i++)
		for (unsigned int bit = 0; bit < 32; bit++)
			if ((hidden->word[i].bits >> bit & 1) != 0 &&
			    name_of(&hidden->word[i], bit, name))
				qemu_option(w, "-global", CPU_TYPE "%s=off", name);
}

bool qemu_cpu_hide_refused(const char *line)
{
	return strstr(line, "global " CPU_TYPE) != NULL;
}

static bool is_model(const char *cpu, const char *model)
{
	size_t n = strcspn(cpu, ",");

	return n == strlen(model) && strncmp(cpu, model, n) == 0;
}

bool qemu_cpu_follows_host(const char *cpu)
{
	return cpu == NULL || is_model(cpu, "host") || is_model(cpu, "max");
}
