/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * guest.S - the sweep's guest for the real QEMU under TCG: 64 KiB of firmware in real mode.
 * The timer wakes it 18 times a second.  It counts in two pages, and compares the counts.
 * It powers off at the power button.
 *
 * In each round it reads the number that it has last written to its first virtio disk, and writes the
 * next one (src/guest/fake_work.h).  The interface is the legacy one of the virtio specification.
 */
#define COUNT 0x1000
#define BOOT 0x1004 /* differs from boot to boot */
#define WRONG 0x1008
#define TWIN 0x5000
#define WRITTEN 0x100c
#define VIRTIO 0x700 /* its ports */
/* In segment FS.  The rings begin at SI, after as many descriptors as the device says: 256, or 1024
 * in QEMU 10.0.13. */
#define DESCRIPTORS 0x20000
#define AVAILABLE %fs:2(%si)
#define USED %fs:0x1002(%si)
#define HEADER 0x5100
#define STATUS 0x5110
#define SECTORS 0x6000
#define OUT_DX(port, value, register) mov $(port), %dx; mov $(value), register; out register, %dx
#define CONFIGURE(offset) lea offset(%ebx), %eax; mov $0xcf8, %dx; out %eax, %dx
#define DESCRIPTOR(n, address, bytes, flags_and_next) \
	movl $address, %fs:16 * n; movl $bytes, %fs:16 * n + 8; \
	movl $flags_and_next, %fs:16 * n + 12
#define PM 0x600 /* ICH9's PM1 registers: status, enable, control */

#define OUT(port, value) mov $value, %al; out %al, $port
#define LPC(offset, value) \
	mov $0xcf8, %dx; mov $(0x8000f800 + offset), %eax; out %eax, %dx; \
	mov $0xcfc, %dx; mov $value, %eax; out %eax, %dx

	.code16
	.org 0xfc00
open_disk:
	mov $0x80000000, %ebx
1:	add $0x800, %ebx
	CONFIGURE(0)
	mov $0xcfc, %dx
	in %dx, %eax
	cmp $0x10011af4, %eax
	jne 1b
	CONFIGURE(0x10); OUT_DX(0xcfc, VIRTIO, %eax)
	CONFIGURE(4); OUT_DX(0xcfc, 0x405, %ax) /* ports and DMA, but no interrupts */
	push $(DESCRIPTORS >> 4)
	pop %fs
	mov $(VIRTIO + 12), %dx
	in %dx, %ax
	imul $16, %ax, %si
	movw $0, AVAILABLE
	movw $0, USED
	OUT_DX(VIRTIO + 18, 3, %al); OUT_DX(VIRTIO + 8, DESCRIPTORS >> 12, %eax); OUT_DX(VIRTIO + 18, 7, %al)
	DESCRIPTOR(0, HEADER, 16, 0x10001); DESCRIPTOR(2, STATUS, 1, 2)
	call read
	mov %eax, WRITTEN
	ret

read:	movl $0, HEADER
	movl $-1, SECTORS
	DESCRIPTOR(1, SECTORS, 4096, 0x20003)
request: /* returns the first sector's number */
	incw AVAILABLE
	OUT_DX(VIRTIO + 16, 0, %ax)
1:	sti
	hlt
	cli
	mov AVAILABLE, %ax
	cmp USED, %ax
	jne 1b
	mov SECTORS, %eax
	ret

use_disk:
	call read
	cmp WRITTEN, %eax
	je 1f
	orb $1, WRONG
1:	inc %eax
	mov $SECTORS, %bx
2:	mov %eax, (%bx)
	add $512, %bx
	cmp $(SECTORS + 4096), %bx
	jne 2b
	movl $1, HEADER
	DESCRIPTOR(1, SECTORS, 4096, 0x20001)
	call request
	mov %eax, WRITTEN
	ret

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
	call open_disk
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
	call use_disk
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
