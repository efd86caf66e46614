/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * virtio_guest.S - a firmware of 64 KiB, linked at ROM, that starts every virtio device of PCI
 * bus 0 by the legacy interface.  Then it reads the first 4 KiB of its virtio-blk disk into
 * `data` for ever, with DEPTH requests under way, and counts them in `requests`.  It polls, and
 * needs no interrupt.  With DEPTH 0 it halts instead.
 *
 * All requests use the same descriptors, which QEMU tolerates.
 */
	.set ROM, 0xf0000
	.set VIRTIO, 0x1af4
	.set VIRTIO_BLK, 0x1001 << 16 | VIRTIO
	.set QUEUE_PAGE, 8		/* registers in the I/O BAR */
	.set QUEUE_SIZE, 12
	.set QUEUE_NOTIFY, 16
	.set STATUS, 18
	.set requests, 0x1000
	.set header, 0x1010		/* zeroes: read sector 0 */
	.set data, 0x2000		/* the status byte follows it */
	.set descriptors, 0x10000	/* 256 of them, or 1024 in Debian's QEMU 10.0 */
	.set available, 0		/* from %ebp, which points past the descriptors */
	.set used, 0x1000

	/* Selects a register of the PCI function in %ebx, and leaves the data port in %dx. */
	.macro config register
	lea \register(%ebx), %eax
	mov $0xcf8, %dx
	out %eax, %dx
	mov $0xcfc, %dx
	.endm

	/* Writes to a register of the device whose ports begin at %esi. */
	.macro put register, value, from
	lea \register(%esi), %edx
	mov $\value, \from
	out \from, %dx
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
	mov %eax, %ss			/* for addresses from %ebp */
	mov $1 << 31, %ebx
	mov $0xc000, %esi
device:	config 0
	in %dx, %eax
	mov %eax, %ecx
	cmp $VIRTIO, %cx
	jne next
	config 0x10
	mov %esi, %eax
	out %eax, %dx
	config 4
	mov $5, %eax			/* I/O ports and bus master */
	out %ax, %dx
	put STATUS, 3, %al		/* ACKNOWLEDGE and DRIVER */
	cmp $VIRTIO_BLK, %ecx
	jne 1f
	put QUEUE_PAGE, (descriptors >> 12), %eax
	lea QUEUE_SIZE(%esi), %edx
	in %dx, %ax
	movzwl %ax, %ebp
	shl $4, %ebp
	add $descriptors, %ebp
	lea QUEUE_NOTIFY(%esi), %edi
1:	put STATUS, 7, %al		/* and DRIVER_OK */
next:	add $0x100, %esi
	add $1 << 11, %ebx
	test %bx, %bx
	jnz device

	movl $header, descriptors
	movl $16, descriptors + 8
	movl $1 << 16 | 1, descriptors + 12	/* continued in descriptor 1 */
	movl $data, descriptors + 16
	movl $4096 + 1, descriptors + 24
	movl $2, descriptors + 28		/* written by the device */
	movw $1, available(%ebp)		/* no interrupts */
	mov %edi, %edx
#if DEPTH == 0
	incl requests
1:	hlt
	jmp 1b
#endif
wait:	mov available + 2(%ebp), %ax
	sub used + 2(%ebp), %ax
	cmp $DEPTH, %ax
	jae wait
	incl requests
	lock incw available + 2(%ebp)
	testw $1, used(%ebp)			/* the device wants no notification */
	jnz wait
	xor %eax, %eax
	out %ax, %dx
	jmp wait

	.balign 8
gdt:	.quad 0, 0xcf9b000000ffff, 0xcf93000000ffff
gdt_at:	.word 23
	.long gdt

	.org 0xfff0
	.code16
	ljmp $ROM >> 4, $0
	.org 0x10000
