/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * start.S - the program's PE header and its two entries.  The file is its own image in memory, and
 * has no relocations: boot.S loads it as it is.
 */
	.section .header, "a"
	.ascii "MZ"
	.org 0x3c
	.long 0x40
	.ascii "PE\0\0"
	.word 0x8664, 2
	.long 0, 0, 0
	.word sections - optional, 0x22
optional:
	.word 0x20b, 0
	.long text_bytes, data_bytes, 0, from_uefi, 0x1000
	.quad 0
	.long 0x1000, 0x1000
	.word 0, 0, 0, 0, 0, 0
	.long 0, image_bytes, 0x1000, 0
	.word 10, 0		/* an EFI application */
	.quad 0, 0, 0, 0
	.long 0, 16
	.fill 16, 8, 0
sections:
	.ascii ".text\0\0\0"
	.long text_bytes, 0x1000, text_bytes, 0x1000, 0, 0, 0, 0x60000020
	.ascii ".data\0\0\0"
	.long memory_bytes, data_start, data_bytes, data_start, 0, 0, 0, 0xc0000040

	.section .entry, "ax"
from_bios:			/* first, for boot.S */
	mov $0x100000, %edi	/* the buffers do not fit below 640 KiB */
	mov $0x10000, %esi
	mov $127 * 512, %ecx
	rep movsb
	mov $0x100000 + 1f, %eax
	jmp *%rax
1:	lea bss_start(%rip), %rdi
	lea bss_end(%rip), %rcx
	sub %rdi, %rcx
	xor %eax, %eax
	rep stosb
	mov $0x80000, %esp
	call bios_main

from_uefi:
	mov %rcx, %rdi
	mov %rdx, %rsi
	and $-16, %rsp
	call uefi_main

	.globl on_timer
	.hidden on_timer
on_timer:
	push %rax
	mov $0xfee000b0, %eax	/* end of interrupt */
	movl $0, (%rax)
	pop %rax
	iretq
