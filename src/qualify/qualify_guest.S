/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qualify_guest.S - the guest of `remusctl qualify`: a firmware that checks its own memory, counts the
 * interrupts of its timers, and reads its clocks (qualify_board.h).  To remusctl it is data.
 *
 * No handler returns, since a KVM that emulates each instruction has no iret.
 */
#include "qualify_board.h"

#ifdef __CET__
#include <cet.h>
#endif

#define AT(label) (0xf0000 + (label - qualify_guest))
#define WORD(n) (BOARD_ADDRESS + 4 * (n))
#define SHOT_BEGAN WORD(BOARD_WORDS)
#define IDT 0x2000
#define MESSAGES 0x4000
#define EVENTS 0x5000
#define MARK 0xf00 /* in both: a slot that no SINT uses */
#define STACK 0x8000
#define RING 0x200000
#define RING_PAGES (2 * RING_STEPS)
#define APIC 0xfee00000
#define HPET 0xfed00000

#define VECTOR_PIT 0x20
#define VECTOR_RTC 0x28
#define VECTOR_APIC 0x40
#define VECTOR_DEADLINE 0x41
#define VECTOR_SINT 0x50

	.section .rodata
	.globl qualify_guest
	.hidden qualify_guest
qualify_guest:
#ifdef __x86_64__
	.macro put port, value
	mov $\value, %al
	out %al, $\port
	.endm

	.macro set_msr msr, value
	mov $\msr, %ecx
	mov $\value, %eax
	xor %edx, %edx
	wrmsr
	.endm

	.macro gate vector, handler
	mov $AT(\handler), %eax
	mov %ax, IDT + 8 * \vector
	.endm

	.code16
	lgdtl %cs:gdt_at - qualify_guest
	mov $1, %eax
	mov %eax, %cr0
	.byte 0x66, 0xea /* ljmpl */
	.long AT(flat)
	.word 8

	.code32
flat:	mov $16, %eax
	mov %eax, %ds
	mov %eax, %es
	mov %eax, %ss
	mov $STACK, %esp
	incl WORD(BOARD_STARTS)

	mov $IDT, %edi
	mov $AT(idle), %eax
1:	mov %ax, (%edi)
	movl $0x8e000008, 2(%edi)
	movw $0xf, 6(%edi)
	add $8, %edi
	cmp $IDT + 8 * 256, %edi
	jb 1b
	gate VECTOR_PIT, on_pit
	gate VECTOR_RTC, on_rtc
	gate VECTOR_APIC, on_apic
	gate VECTOR_DEADLINE, on_deadline
	gate VECTOR_SINT, on_sint
	lidt AT(idt_at)

	put 0x20, 0x11 /* the PICs: the PIT and the RTC */
	put 0x21, VECTOR_PIT
	put 0x21, 4
	put 0x21, 1
	put 0x21, 0xfa
	put 0xa0, 0x11
	put 0xa1, VECTOR_RTC
	put 0xa1, 2
	put 0xa1, 1
	put 0xa1, 0xfe
	put 0x43, 0x34 /* periodic, at its lowest rate */
	put 0x40, 0
	put 0x40, 0
	put 0x70, 0xa /* 256 Hz, and an interrupt for each second */
	put 0x71, 0x28
	put 0x70, 0xb
	put 0x71, 0x52
	movl $1, HPET + 0x10
	movl $0x1ff, APIC + 0xf0 /* on, and passing the PIC's interrupts */
	movl $0x700, APIC + 0x350
	movl $0xb, APIC + 0x3e0 /* its timer counts nanoseconds */

	mov $1, %eax
	cpuid
	bt $24, %ecx
	jnc 1f
	orl $HAS_DEADLINE, WORD(BOARD_FEATURES)
1:	mov $0x40000000, %esi
	mov %esi, %eax
	cpuid
	cmp $0x7263694d, %ebx /* "Micr": KVM's own leaves come after Hyper-V's */
	jne 2f
	add $0x100, %esi
	mov $0x40000003, %eax
	cpuid
	not %eax
	test $0xc, %eax
	jnz 2f
	orl $HAS_SYNIC, WORD(BOARD_FEATURES)
	set_msr 0x40000083, (MESSAGES + 1)
	set_msr 0x40000082, (EVENTS + 1)
	set_msr 0x40000080, 1
	set_msr 0x40000092, VECTOR_SINT
	set_msr 0x400000b1, (STIMER_US * 10)
	set_msr 0x400000b0, 0x20003 /* periodic, to SINT 2 */
2:	mov %esi, %eax
	cpuid
	cmp $0x4b4d564b, %ebx /* "KVMK" */
	jne one_shot
	orl $HAS_KVMCLOCK, WORD(BOARD_FEATURES)
	set_msr 0x4b564d01, (WORD(BOARD_PVCLOCK) + 1)

one_shot:
	rdtsc
	mov %eax, SHOT_BEGAN
	movl $VECTOR_APIC, APIC + 0x320
	movl $APIC_US * 1000, APIC + 0x380
idle:	mov $STACK, %esp
	sti
	hlt
	jmp idle

on_pit:	incl WORD(BOARD_PIT)
	put 0x20, 0x20
	jmp idle

/* The deadline is as far ahead as the last shot took. */
on_apic:
	incl WORD(BOARD_APIC)
	movl $0, APIC + 0xb0
	testl $HAS_DEADLINE, WORD(BOARD_FEATURES)
	jz one_shot
	movl $0x40000 + VECTOR_DEADLINE, APIC + 0x320
	rdtsc
	mov %eax, %ebx
	sub SHOT_BEGAN, %ebx
	add %ebx, %eax
	adc $0, %edx
	mov $0x6e0, %ecx
	wrmsr
	jmp idle

on_deadline:
	incl WORD(BOARD_DEADLINE)
	movl $0, APIC + 0xb0
	jmp one_shot

on_sint:
	incl WORD(BOARD_STIMER)
	xor %eax, %eax
	xchg %eax, MESSAGES + 2 * 256
	cmp $0x80000010, %eax /* "timer expired" */
	je 1f
	incl WORD(BOARD_LOST_SYNIC)
1:	set_msr 0x40000084, 0
	movl $0, APIC + 0xb0
	jmp idle

on_rtc:	put 0x70, 0xc
	in $0x71, %al
	test $0x10, %al
	jz 1f
	incl WORD(BOARD_RTC)
1:	put 0xa0, 0x20
	put 0x20, 0x20

	/* A step: write N + 1 goes to page N of the ring, which must still have that of a round ago. */
	mov WORD(BOARD_STEPS), %ebp
	lea (%ebp, %ebp), %ebx
2:	mov %ebx, %edi
	and $RING_PAGES - 1, %edi
	imul $4096 + 4, %edi, %edi
	inc %ebx
	mov %ebx, %eax
	sub $RING_PAGES, %eax
	ja 1f
	xor %eax, %eax
1:	cmp %eax, RING(%edi)
	je 1f
	incl WORD(BOARD_LOST_PAGES)
1:	mov %ebx, RING(%edi)
	test $1, %bl
	jnz 2b

	cmp %ebp, MESSAGES + MARK
	jne 2f
	cmp %ebp, EVENTS + MARK
	je 1f
2:	incl WORD(BOARD_LOST_SYNIC)
1:	inc %ebp
	mov %ebp, MESSAGES + MARK
	mov %ebp, EVENTS + MARK

	rdtsc
	cmp WORD(BOARD_TSC), %eax
	mov %edx, %ecx
	sbb WORD(BOARD_TSC + 1), %ecx
	jae 1f
	incl WORD(BOARD_STEPPED_BACK)
1:	mov %eax, WORD(BOARD_TSC)
	mov %edx, WORD(BOARD_TSC + 1)
1:	mov HPET + 0xf4, %edx
	mov HPET + 0xf0, %eax
	cmp HPET + 0xf4, %edx
	jne 1b
	mov %eax, WORD(BOARD_HPET)
	mov %edx, WORD(BOARD_HPET + 1)
	mov %ebp, WORD(BOARD_STEPS)
	jmp idle

gdt:	.quad 0, 0xcf9b000000ffff, 0xcf93000000ffff
gdt_at:	.word 23
	.long AT(gdt)
idt_at:	.word 256 * 8 - 1
	.long IDT

	.org qualify_guest + 0xfff0
	.code16
	ljmp $0xf000, $0
	.code64
#endif
	.org qualify_guest + QUALIFY_GUEST_BYTES

	.section .note.GNU-stack, "", %progbits
