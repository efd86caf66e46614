/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * log_guest.S - a firmware of 64 kB for a q35 machine with 16 MB, two vCPUs and a screen, which
 * changes its memory in every way that a tracker has to see.
 *
 * The second vCPU counts in 64 pages, for ever.  The first takes a step for each byte from the
 * serial port.  In each it has fw_cfg write a page by DMA, and at last counts in 64 other pages.
 * In odd steps it draws on the screen and spoils AHCI's received FIS.  In even ones VGA clears the
 * screen, and AHCI writes the FIS again.
 */
#define COUNTERS_0 0x200000
#define COUNTERS_1 0xfc0000 /* up to the last page */
#define COUNTERS 64
#define STACK_0 0x102000
#define STACK_1 0x103000
#define DMA_REQUEST 0x100000
#define DMA_PAGES 0x600000
#define FIS 0x500000
#define SCREEN 0xe0000000
#define AHCI 0xf0000000
#define PORT_0 (AHCI + 0x100)
#define SERIAL 0x3f8
#define APIC 0xfee00000
#define PCI_VGA (0x80000000 | 1 << 11)
#define PCI_AHCI (0x80000000 | 0x1f << 11 | 2 << 8)

.macro put port, value, register=%eax
	mov $\port, %dx
	mov $\value, \register
	out \register, %dx
.endm
.macro pci address, value
	put 0xcf8, \address
	put 0xcfc, \value
.endm
.macro vbe index, value
	put 0x1ce, \index, %ax
	put 0x1cf, \value, %ax
.endm
.macro nap /* for 10 ms; the timer's handler jumps back */
	mov $8f, %edi
	movl $5000000, APIC + 0x380
	sti
	hlt
8:
.endm
.macro count first
	mov $\first, %esi
9:	incl (%esi)
	add $4096, %esi
	cmp $\first + COUNTERS * 4096, %esi
	jb 9b
.endm

	.text
	.code16
	.globl _start
_start: /* of both vCPUs */
	cli
	lgdtl %cs:gdt_pointer - _start
	mov $0x11, %eax
	mov %eax, %cr0
	ljmpl $8, $flat

	.code32
flat:
	mov $16, %ax
	mov %ax, %ds
	mov %ax, %ss
	lidt idt_pointer
	movl $0x1ff, APIC + 0xf0
	movl $32, APIC + 0x320 /* the timer's vector */
	mov $0x1b, %ecx /* IA32_APIC_BASE */
	rdmsr
	mov $STACK_0, %esp
	test $0x100, %eax
	jnz first
	mov $STACK_1, %esp
second:
	nap
	count COUNTERS_1
	jmp second

tick:
	movl $0, APIC + 0xb0
	add $12, %esp
	jmp *%edi

first:
	movl $0xc4500, APIC + 0x300 /* INIT */
	movl $0xc46f0, APIC + 0x300 /* start at 0xf0000 */
	pci PCI_VGA + 0x10, SCREEN
	pci PCI_VGA + 4, 3
	pci PCI_AHCI + 0x24, AHCI
	pci PCI_AHCI + 4, 6
	movl $FIS, PORT_0 + 0x08
	vbe 1, 640
	vbe 2, 480
	vbe 3, 32
	xor %ebp, %ebp /* counts the steps */
step:
	nap
	mov $SERIAL + 5, %dx
	in %dx, %al
	test $1, %al
	jz step
	mov $SERIAL, %dx
	in %dx, %al
	inc %ebp

	mov %ebp, %eax /* fw_cfg's signature, to another place each time */
	imul $4100, %eax
	and $0x3ffffc, %eax
	add $DMA_PAGES, %eax
	bswap %eax
	movl $0x0a000000, DMA_REQUEST /* select item 0 and read; all is big-endian */
	movl $0x04000000, DMA_REQUEST + 4
	mov %eax, DMA_REQUEST + 12
	put 0x518, 0x1000

	test $1, %ebp
	jnz draw
	vbe 4, 0
	vbe 4, 0x41
	movl $1, PORT_0 + 0x2c /* reset the link, */
	movl $0, PORT_0 + 0x2c
	movl $0x10, PORT_0 + 0x18 /* and receive FISes */
	jmp done
draw:
	mov %ebp, SCREEN + 0x100000
	mov %ebp, FIS + 0x40
done:
	count COUNTERS_0
	jmp step

	.balign 8
gdt:
	.quad 0, 0x00cf9b000000ffff, 0x00cf93000000ffff
idt:
	.fill 32, 8, 0
	.word tick - _start, 8, 0x8e00, 0xf
idt_pointer:
	.word 33 * 8 - 1
	.long idt
gdt_pointer:
	.word 3 * 8 - 1
	.long gdt

	.org 0xfff0
	.code16
	ljmp $0xf000, $0
	.org 0x10000

	.section .note.GNU-stack, "", @progbits
