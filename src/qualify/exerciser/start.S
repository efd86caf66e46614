/* SPDX-License-Identifier: GPL-2.0-or-later */
/* start.S - from the reset to exercise(), and what C cannot say. */
#define ROM 0xffff0000

	.section .start, "ax"
	.code16
begin:	lgdtl %cs:gdt_at - begin
	mov $0x11, %eax
	mov %eax, %cr0
	ljmpl $8, $1f
	.code32
1:	mov $16, %eax
	mov %eax, %ds
	mov %eax, %es
	mov %eax, %ss
	mov $0x80000, %esp
	lidt idt_at
	mov $bss_begin, %edi
	mov $bss_end, %ecx
	sub %edi, %ecx
	xor %eax, %eax
	rep stosb
	call exercise

	.globl switch_stack
switch_stack:
	mov 4(%esp), %eax
	pusha
	xchg %esp, (%eax)
	popa
	ret

/* The handler returns in its place, since a KVM that emulates each instruction has no iret. */
	.globl await_interrupt
await_interrupt:
	sti
	hlt
	jmp await_interrupt
woken:	add $12, %esp
	ret

	.balign 8
gdt:	.quad 0, 0xcf9b000000ffff, 0xcf93000000ffff
idt:	.fill 32, 8, 0
	.word woken - begin, 8, 0x8e00, ROM >> 16
gdt_at:	.word 23
	.long gdt
idt_at:	.word 33 * 8 - 1
	.long idt

	.section .reset, "ax"
	.byte 0xe9, 13, 0 /* a jump that wraps around to `begin` */
	.org 16

	.section .note.GNU-stack, "", %progbits
