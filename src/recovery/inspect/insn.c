/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "insn.h"

#include <Zydis/Zydis.h>
#include <errno.h>
#include <string.h>

/* Flags of the processor that an arithmetic instruction sets. */
#define FLAG_CARRY 0x1u
#define FLAG_PARITY 0x4u
#define FLAG_ADJUST 0x10u
#define FLAG_ZERO 0x40u
#define FLAG_SIGN 0x80u
#define FLAG_OVERFLOW 0x800u
#define FLAGS_OF_RESULT (FLAG_CARRY | FLAG_PARITY | FLAG_ADJUST | FLAG_ZERO | FLAG_SIGN | \
			 FLAG_OVERFLOW)

#define EPILOGUE_POPS 4

struct decoded {
	ZydisDecodedInstruction i;
	ZydisDecodedOperand op[ZYDIS_MAX_OPERAND_COUNT];
};

static bool decode(const uint8_t *code, size_t bytes, struct decoded *out)
{
	ZydisDecoder d;

	return ZYAN_SUCCESS(ZydisDecoderInit(&d, ZYDIS_MACHINE_MODE_LONG_64,
					     ZYDIS_STACK_WIDTH_64)) &&
	       ZYAN_SUCCESS(ZydisDecoderDecodeFull(&d, code, bytes, &out->i, out->op));
}

/* -1: none that we keep. */
static int general(ZydisRegister r)
{
	switch (ZydisRegisterGetLargestEnclosing(ZYDIS_MACHINE_MODE_LONG_64, r)) {
	case ZYDIS_REGISTER_RAX: return R_RAX;
	case ZYDIS_REGISTER_RBX: return R_RBX;
	case ZYDIS_REGISTER_RCX: return R_RCX;
	case ZYDIS_REGISTER_RDX: return R_RDX;
	case ZYDIS_REGISTER_RSI: return R_RSI;
	case ZYDIS_REGISTER_RDI: return R_RDI;
	case ZYDIS_REGISTER_RBP: return R_RBP;
	case ZYDIS_REGISTER_RSP: return R_RSP;
	case ZYDIS_REGISTER_R8: return R_R8;
	case ZYDIS_REGISTER_R9: return R_R9;
	case ZYDIS_REGISTER_R10: return R_R10;
	case ZYDIS_REGISTER_R11: return R_R11;
	case ZYDIS_REGISTER_R12: return R_R12;
	case ZYDIS_REGISTER_R13: return R_R13;
	case ZYDIS_REGISTER_R14: return R_R14;
	case ZYDIS_REGISTER_R15: return R_R15;
	default: return -1;
	}
}

static const ZydisDecodedOperand *memory_operand(const struct decoded *d)
{
	for (unsigned int n = 0; n < d->i.operand_count_visible; n++)
		if (d->op[n].type == ZYDIS_OPERAND_TYPE_MEMORY)
			return &d->op[n];
	return NULL;
}

/* The vector register's number that is written; -1: none. */
static int vector(const struct decoded *d)
{
	ZydisRegister r;

	if (d->i.operand_count_visible == 0 || d->op[0].type != ZYDIS_OPERAND_TYPE_REGISTER ||
	    !(d->op[0].actions & ZYDIS_OPERAND_ACTION_MASK_WRITE))
		return -1;
	r = d->op[0].reg.value;
	switch (ZydisRegisterGetClass(r)) {
	case ZYDIS_REGCLASS_XMM:
	case ZYDIS_REGCLASS_YMM:
	case ZYDIS_REGCLASS_ZMM:
		return ZydisRegisterGetId(r) < 16 ? ZydisRegisterGetId(r) : -1;
	default:
		return -1;
	}
}

int insn_read(const uint8_t *code, size_t bytes, struct insn *out)
{
	const ZydisDecodedOperand *m;
	ZydisFormatter f;
	struct decoded d;

	*out = (struct insn){ .base = -1, .xmm = -1 };
	if (!decode(code, bytes, &d))
		return -EBADMSG;
	out->bytes = d.i.length;
	m = memory_operand(&d);
	if (m != NULL) {
		out->base = general(m->mem.base);
		out->writes = (m->actions & ZYDIS_OPERAND_ACTION_MASK_WRITE) != 0;
	}
	out->calls = d.i.meta.category == ZYDIS_CATEGORY_CALL;
	out->xmm = vector(&d);
	if (!ZYAN_SUCCESS(ZydisFormatterInit(&f, ZYDIS_FORMATTER_STYLE_INTEL)) ||
	    !ZYAN_SUCCESS(ZydisFormatterFormatInstruction(&f, &d.i, d.op,
							  d.i.operand_count_visible, out->text,
							  sizeof(out->text), 0, NULL)))
		strcpy(out->text, "?");
	return 0;
}

static uint64_t mask(unsigned int bits)
{
	return bits >= 64 ? UINT64_MAX : (UINT64_C(1) << bits) - 1;
}

/* Of a part of a register: where it begins. */
static unsigned int first_bit(ZydisRegister r)
{
	return r == ZYDIS_REGISTER_AH || r == ZYDIS_REGISTER_BH || r == ZYDIS_REGISTER_CH ||
	       r == ZYDIS_REGISTER_DH ? 8 : 0;
}

static uint64_t operand(const ZydisDecodedOperand *o, uint64_t value, const struct regs *u)
{
	int r;

	if (o->type == ZYDIS_OPERAND_TYPE_IMMEDIATE)
		return o->imm.value.u;
	if (o->type != ZYDIS_OPERAND_TYPE_REGISTER)
		return value;
	r = general(o->reg.value);
	return r < 0 ? 0 : u->r[r] >> first_bit(o->reg.value);
}

static void compare(const struct decoded *d, uint64_t value, struct regs *u)
{
	unsigned int bits = d->op[0].size;
	uint64_t a = operand(&d->op[0], value, u) & mask(bits);
	uint64_t b = operand(&d->op[1], value, u) & mask(bits);
	bool cmp = d->i.mnemonic == ZYDIS_MNEMONIC_CMP;
	uint64_t r = (cmp ? a - b : a & b) & mask(bits);
	uint64_t f = u->r[R_EFLAGS] & ~(uint64_t)FLAGS_OF_RESULT;

	f |= r == 0 ? FLAG_ZERO : 0;
	f |= r >> (bits - 1) & 1 ? FLAG_SIGN : 0;
	f |= __builtin_parity((unsigned int)(r & 0xff)) ? 0 : FLAG_PARITY;
	if (cmp) {
		f |= a < b ? FLAG_CARRY : 0;
		f |= ((a ^ b) & (a ^ r)) >> (bits - 1) & 1 ? FLAG_OVERFLOW : 0;
	}
	u->r[R_EFLAGS] = f;
}

static void put(struct regs *u, const ZydisDecodedOperand *o, uint64_t value)
{
	unsigned int shift = first_bit(o->reg.value);
	int r = general(o->reg.value);

	if (r < 0)
		return;
	if (o->size >= 32) /* the upper half becomes 0 */
		u->r[r] = value & mask(o->size);
	else
		u->r[r] = (u->r[r] & ~(mask(o->size) << shift)) | (value & mask(o->size)) << shift;
}

/* With 0 in memory these leave their register as it is. */
static bool zero_changes_nothing(ZydisMnemonic m)
{
	return m == ZYDIS_MNEMONIC_ADD || m == ZYDIS_MNEMONIC_SUB || m == ZYDIS_MNEMONIC_OR ||
	       m == ZYDIS_MNEMONIC_XOR || m == ZYDIS_MNEMONIC_ADC || m == ZYDIS_MNEMONIC_SBB;
}

static void load(const struct decoded *d, uint64_t value, struct regs *u)
{
	const ZydisDecodedOperand *o = &d->op[0];

	if (d->i.operand_count_visible == 0 || o->type != ZYDIS_OPERAND_TYPE_REGISTER ||
	    !(o->actions & ZYDIS_OPERAND_ACTION_MASK_WRITE) ||
	    (value == 0 && zero_changes_nothing(d->i.mnemonic)))
		return;
	put(u, o, value);
}

static bool moves_elsewhere(const ZydisDecodedInstruction *i)
{
	switch (i->meta.category) {
	case ZYDIS_CATEGORY_CALL:
	case ZYDIS_CATEGORY_COND_BR:
	case ZYDIS_CATEGORY_UNCOND_BR:
	case ZYDIS_CATEGORY_RET:
	case ZYDIS_CATEGORY_PUSH:
	case ZYDIS_CATEGORY_POP:
	case ZYDIS_CATEGORY_INTERRUPT:
	case ZYDIS_CATEGORY_SYSCALL:
		return true;
	default:
		return i->mnemonic == ZYDIS_MNEMONIC_LEAVE || i->mnemonic == ZYDIS_MNEMONIC_UD2 ||
		       i->mnemonic == ZYDIS_MNEMONIC_HLT;
	}
}

static bool moves_stack(const struct decoded *d)
{
	for (unsigned int n = 0; n < d->i.operand_count; n++)
		if (d->op[n].type == ZYDIS_OPERAND_TYPE_REGISTER &&
		    (d->op[n].actions & ZYDIS_OPERAND_ACTION_MASK_WRITE) != 0 &&
		    general(d->op[n].reg.value) == R_RSP)
			return true;
	return false;
}

bool insn_skip(const uint8_t *code, size_t bytes, uint64_t value, struct regs *u)
{
	struct decoded d;

	if (!decode(code, bytes, &d) || moves_elsewhere(&d.i) || moves_stack(&d))
		return false;
	if (d.i.mnemonic == ZYDIS_MNEMONIC_DIV || d.i.mnemonic == ZYDIS_MNEMONIC_IDIV)
		u->r[R_RAX] = u->r[R_RDX] = 0;
	else if (d.i.attributes & (ZYDIS_ATTRIB_HAS_REP | ZYDIS_ATTRIB_HAS_REPE |
				   ZYDIS_ATTRIB_HAS_REPNE))
		u->r[R_RCX] = 0;
	else if (d.i.mnemonic == ZYDIS_MNEMONIC_CMP || d.i.mnemonic == ZYDIS_MNEMONIC_TEST)
		compare(&d, value, u);
	else
		load(&d, value, u);
	u->r[R_RIP] += d.i.length;
	return true;
}

static bool is_pop(const struct decoded *d)
{
	return d->i.mnemonic == ZYDIS_MNEMONIC_POP;
}

int insn_epilogue(const uint8_t *code, size_t bytes, uint32_t *frame)
{
	unsigned int pops = 0;
	struct decoded d;
	size_t start = 0;
	uint32_t size = 0;

	for (size_t at = 0; at < bytes; at += d.i.length) {
		if (!decode(code + at, bytes - at, &d))
			return -ENOENT;
		if (is_pop(&d)) {
			start = pops++ == 0 ? at : start;
			continue;
		}
		if (pops >= EPILOGUE_POPS && size != 0 &&
		    (d.i.meta.category == ZYDIS_CATEGORY_RET ||
		     d.i.meta.category == ZYDIS_CATEGORY_UNCOND_BR)) {
			*frame = size;
			return (int)start;
		}
		if (pops > 0)
			pops = size = 0;
		if (d.i.mnemonic == ZYDIS_MNEMONIC_ADD &&
		    d.op[0].type == ZYDIS_OPERAND_TYPE_REGISTER &&
		    d.op[0].reg.value == ZYDIS_REGISTER_RSP)
			size = (uint32_t)d.op[1].imm.value.u;
	}
	return -ENOENT;
}
