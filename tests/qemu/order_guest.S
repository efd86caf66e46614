/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * order_guest.S - a firmware of 64 KiB that counts 200 times a second, and carries out what a test
 * writes into its memory (orders.sh).  It is linked at ROM, and needs no iret.
 */
	.set ROM, 0xf0000
	.set APIC, 0xfee00000
	.set ACPI, 0x600
	.set SERIAL, 0x3f8
	.set count, 0x1000
	.set starts, 0x1008	/* a wake-up is one too: the memory stays */
	.set printed, 0x100c
	.set printing, 0x1010
	/* 1 wrmsr, 2 outl, 3 print for ever, 4 sleep (seconds to an alarm), 5 outb, 6 read into `what` */
	.set order, 0x1020
	.set where, order + 4
	.set what, order + 8
	.set idt, 0x2000
	.set stack, 0x8000

	.macro put port, value
	mov $\value, %al
	out %al, $\port
	.endm

	.macro cmos index, value
	put 0x70, \index
	put 0x71, \value
	.endm

	.text
	.code16
	.globl _start
_start:	lgdtl %cs:gdt_at - _start
	mov $1, %eax
	mov %eax, %cr0
	ljmpl $8, $1f
	.code32
1:	mov $16, %eax
	mov %eax, %ds
	mov %eax, %ss
	mov $stack, %esp
	incl starts
	movl $0x1ff, APIC + 0xf0
	movl $0x700, APIC + 0x350
	mov $tick, %eax
	mov %ax, idt + 32 * 8
	movl $0x8e000008, idt + 32 * 8 + 2
	shr $16, %eax
	mov %ax, idt + 32 * 8 + 6
	lidt idt_at
	put 0x20, 0x11
	put 0x21, 32
	put 0x21, 4
	put 0x21, 1
	put 0x21, 0xfe
	put 0xa1, 0xff
	put 0x43, 0x34
	put 0x40, 0x4e
	put 0x40, 0x17
wait:	sti
	hlt

tick:	mov $stack, %esp
	put 0x20, 0x20
	incl count
	mov printing, %ecx
	jecxz 2f
1:	mov $SERIAL + 5, %dx
	in %dx, %al
	test $0x20, %al
	jz 2f
	mov $SERIAL, %dx
	out %al, %dx
	incl printed
	loop 1b
2:	xor %ebx, %ebx
	xchg order, %ebx
	mov where, %ecx
	mov %ecx, %edx
	mov what, %eax
	cmp $5, %ebx
	jne 1f
	out %al, %dx
1:	cmp $6, %ebx
	jne 1f
	mov (%ecx), %eax
	mov %eax, what
1:	dec %ebx
	jnz 1f
	xor %edx, %edx
	wrmsr
1:	dec %ebx
	jnz 1f
	out %eax, %dx
1:	dec %ebx
	jnz 1f
	movl $16, printing
1:	dec %ebx
	jnz wait
	jecxz 2f
	cmos 0xb, 6		/* binary */
	put 0x70, 0
	in $0x71, %al
	add %cl, %al
	aam $60
	mov %al, %bl
	put 0x70, 1
	mov %bl, %al
	out %al, $0x71
	cmos 3, 0xff		/* at any minute and hour */
	cmos 5, 0xff
	put 0x70, 0xc
	in $0x71, %al
	cmos 0xb, 0x26
	mov $0x400, %ax		/* RTC_EN */
	mov $ACPI + 2, %dx
	out %ax, %dx
2:	mov $0x2400, %ax
	mov $ACPI + 4, %dx
	out %ax, %dx
1:	hlt			/* as a system that waits for its wake-up */
	jmp 1b

	.balign 8
gdt:	.quad 0, 0xcf9b000000ffff, 0xcf93000000ffff
gdt_at:	.word 23
	.long gdt
idt_at:	.word 33 * 8 - 1
	.long idt

	.org 0xfff0
	.code16
	ljmp $ROM >> 4, $0
	.org 0x10000
