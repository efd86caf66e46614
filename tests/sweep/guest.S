/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * guest.S - the sweep's guest for the real QEMU under TCG: 64 KiB of firmware in real mode.
 * The timer wakes it 18 times a second.  It counts in two pages, and compares the counts.
 * It powers off at the power button.
 */
#define COUNT 0x1000
#define BOOT 0x1004 /* differs from boot to boot */
#define WRONG 0x1008
#define TWIN 0x5000
#define PM 0x600 /* ICH9's PM1 registers: status, enable, control */

#define OUT(port, value) mov $value, %al; out %al, $port
#define LPC(offset, value) \
	mov $0xcf8, %dx; mov $(0x8000f800 + offset), %eax; out %eax, %dx; \
	mov $0xcfc, %dx; mov $value, %eax; out %eax, %dx

	.code16
	.org 0xfe00
begin:	xor %ax, %ax
	mov %ax, %ds
	mov %ax, %ss
	mov $0x8000, %sp
	movl $0xf000ff80, 8 * 4
	addr32 movl $0x700, 0xfee00350 /* the APIC's LINT0 passes the PIC's interrupts */
	OUT(0x20, 0x11); OUT(0x21, 8); OUT(0x21, 4); OUT(0x21, 1); OUT(0x21, 0xfe)
	OUT(0x43, 0x34); OUT(0x40, 0); OUT(0x40, 0)
	LPC(0x40, PM + 1)
	LPC(0x44, 0x80)
	mov $(PM + 2), %dx
	mov $0x100, %ax
	out %ax, %dx
	mov COUNT, %eax
	mov %eax, TWIN
	cmpl $0, BOOT /* a reset keeps the memory, and is the same guest to the judge */
	jne 1f
	rdtsc
	or $1, %al
	mov %eax, BOOT
1:	mov COUNT, %eax
	cmp TWIN, %eax
	je 2f
	movb $2, WRONG
2:	incl COUNT
	incl TWIN
	sti
	hlt
	cli
	mov $PM, %dx
	in %dx, %ax
	test $0x100, %ax
	jz 1b
	mov $(PM + 4), %dx
	mov $0x2000, %ax
	out %ax, %dx
3:	hlt
	jmp 3b

	.org 0xff80
	push %ax
	OUT(0x20, 0x20)
	pop %ax
	iret

	.org 0xfff0
	ljmp $0xf000, $0xfe00
	.org 0x10000
