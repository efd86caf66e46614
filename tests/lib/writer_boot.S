/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * writer_boot.S - from a multiboot loader to writer_main(), in long mode with 128 GiB mapped one
 * to one.  It runs in ring 3, because a KVM without VMX and SVM emulates ring 0.  An invalid
 * opcode halts the processor.
 */
#define PML4 0x210000
#define PDPT 0x211000
#define DIRECTORIES 0x212000
#define TSS 0x20f000
#define GIB 128
#define LARGE_PAGE 0xe7 /* 2 MiB; accessed and dirty, so that the processor never writes to it */
#define STACK 0x3ff000
#define MAGIC 0x1badb002
#define HAS_ADDRESSES 0x10000 /* QEMU loads no 64-bit ELF file */

	.code32
	.text
header:
	.long MAGIC, HAS_ADDRESSES, -(MAGIC + HAS_ADDRESSES), header, header, 0, 0, _start

	.globl _start
_start:
	movl $PDPT + 7, PML4 /* present, writable, for ring 3 */
	movl $DIRECTORIES + 7, PDPT
	movl $LARGE_PAGE, DIRECTORIES
	movl $LARGE_PAGE + (1 << 21), DIRECTORIES + 8
	mov $0x20, %eax /* PAE */
	mov %eax, %cr4
	mov $PML4, %eax
	mov %eax, %cr3
	xor %edx, %edx
	mov $0xc0000080, %ecx /* EFER: long mode */
	mov $0x100, %eax
	wrmsr
	mov $0x80000011, %eax /* paging */
	mov %eax, %cr0
	lgdt gdt_pointer
	ljmp $8, $long_mode

	.code64
long_mode:
	mov $STACK, %esp
	mov %esp, TSS + 4
	mov $0x28, %eax
	ltr %ax
	mov $halt, %eax
	mov %ax, invalid_opcode
	shr $16, %eax
	mov %ax, invalid_opcode + 6
	lidt idt_pointer
	push $0x18 + 3
	push $STACK - 8
	push $2 /* no interrupts */
	push $0x20 + 3
	push $map_all
	iretq

map_all:
	mov $LARGE_PAGE, %eax
	mov $DIRECTORIES, %edi
1:	stosq
	add $1 << 21, %rax
	cmp $DIRECTORIES + GIB * 4096, %edi
	jb 1b
	mov $DIRECTORIES + 7, %eax
	mov $PDPT, %edi
1:	stosq
	add $4096, %eax
	cmp $PDPT + GIB * 8, %edi
	jb 1b
	jmp writer_main

halt:
	hlt
	jmp halt

	.balign 8
gdt:
	.quad 0, 0x00af9b000000ffff, 0x00cf93000000ffff, 0x00cff3000000ffff, 0x00affb000000ffff
	.word 0x67, TSS & 0xffff, 0x8900 + (TSS >> 16), 0, 0, 0, 0, 0
idt:
	.fill 6 * 2, 8, 0
invalid_opcode:
	.word 0, 8, 0x8e00, 0, 0, 0, 0, 0
gdt_pointer:
	.word idt - gdt - 1
	.long gdt
idt_pointer:
	.word 7 * 16 - 1
	.quad idt

	.section .note.GNU-stack, "", @progbits
