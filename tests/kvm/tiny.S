/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * tiny.S - a multiboot guest of 16 MB without an operating system, for a lab in which Linux
 * would take minutes.
 *
 * At each tick of the timer, 18 a second, it takes a step: it writes the step's number into the
 * next page of a ring, and reads 8 MB that it never writes.  Every eighth step it reads the ring
 * back and prints "step N lost M": M pages do not hold what it wrote.  Both are hexadecimal.
 *
 * With CMOS, each step also selects a byte of the RTC, which the next step reads.  KVM buffers that
 * selection.  A wrong byte counts as lost.
 */
#define STACK 0x1ff000
#define RING 0x200000
#define RING_PAGES 1024
#define READ_ONLY 0x600000
#ifdef CMOS
#define READ_PAGES 1
#else
#define READ_PAGES 2048
#endif
#define SERIAL 0x3f8

.macro put port, value
	mov $\value, %al
	out %al, $\port
.endm

	.code32
	.text
	.long 0x1badb002, 0, -0x1badb002

/* %ebp counts the steps. */
	.globl _start
_start:
	lgdt gdt_pointer
	lidt idt_pointer
	mov $tick, %eax
	mov %ax, timer_gate
	shr $16, %eax
	mov %ax, timer_gate + 6
	put 0x20, 0x11 /* the PIC: the timer alone, as vector 32, with automatic EOI */
	put 0x21, 32
	put 0x21, 4
	put 0x21, 3
	put 0x21, 0xfe
	put 0x43, 0x34 /* the PIT: periodic, at its lowest rate */
	put 0x40, 0
	put 0x40, 0
#ifdef CMOS
	put 0x70, 0x61
	put 0x71, 1
	put 0x70, 0x60
	put 0x71, 0
#endif
	xor %ebp, %ebp
idle:
	mov $STACK, %esp
	sti
	hlt
	jmp idle

/* It does not return: idle drops the frame. */
tick:
#ifdef CMOS
	in $0x71, %al
	xor %ebp, %eax
	and $1, %eax
	add %eax, wrong_bytes
	lea 1(%ebp), %eax
	and $1, %al
	or $0x60, %al
	out %al, $0x70
#endif
	mov %ebp, %eax
	call ring_page
	inc %ebp
	mov %ebp, (%eax)
	mov $READ_ONLY, %esi
1:	mov (%esi), %eax
	add $4096, %esi
	cmp $READ_ONLY + READ_PAGES * 4096, %esi
	jb 1b
	test $7, %ebp
	jnz idle
	call count_lost
	mov $step_text, %esi
	mov %ebp, %ebx
	call print
	mov $lost_text, %esi
	mov %edi, %ebx
	call print
	mov $'\n', %al
	out %al, %dx
	jmp idle

/* The page that step %eax + 1 writes, in %eax. */
ring_page:
	and $RING_PAGES - 1, %eax
	shl $12, %eax
	add $RING, %eax
	ret

/* In %edi, of the last round of the ring. */
count_lost:
	mov wrong_bytes, %edi
	mov %ebp, %ebx
	mov $RING_PAGES, %ecx
1:	lea -1(%ebx), %eax
	call ring_page
	cmp %ebx, (%eax)
	je 2f
	inc %edi
2:	dec %ebx
	loopnz 1b
	ret

/* The text at %esi, then %ebx.  Leaves the port in %dx. */
print:
	mov $SERIAL, %dx
	mov $6, %ecx
	rep outsb
	mov $8, %ecx
1:	rol $4, %ebx
	mov %ebx, %eax
	and $15, %eax
	mov digits(%eax), %al
	out %al, %dx
	loop 1b
	ret

wrong_bytes:
	.long 0
step_text:
	.ascii " step "
lost_text:
	.ascii " lost "
digits:
	.ascii "0123456789abcdef"

	.balign 8
gdt:
	.quad 0, 0x00cf9b000000ffff, 0x00cf93000000ffff
idt:
	.fill 32, 8, 0
timer_gate:
	.word 0, 8, 0x8e00, 0
gdt_pointer:
	.word 3 * 8 - 1
	.long gdt
idt_pointer:
	.word 33 * 8 - 1
	.long idt

	.section .note.GNU-stack, "", @progbits
