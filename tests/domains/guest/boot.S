/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * boot.S - the boot sector.  It loads the program from sector 2 on to 0x10000, draws the picture,
 * fills each struct bios_disk, and enters long mode with the first 4 GiB mapped.
 */
	.code16
	cli
	xor %ax, %ax
	mov %ax, %ds
	mov %ax, %es
	mov %ax, %ss
	mov $0x7c00, %sp
	sti
	cld
	mov $0x1000, %di	/* page tables, and the disks' records */
	mov $0x3600, %cx
	rep stosw
	mov $0x42, %ah
	mov $program, %si
	int $0x13
	mov $0x0003, %ax	/* text of 80 x 25, with the VGA BIOS's font */
	int $0x10
	mov $0x01, %ah		/* no cursor, which would blink */
	mov $0x2000, %cx
	int $0x10
	mov $0x0900 + 'R', %ax	/* yellow on blue; bochs-display has text only through its BIOS */
	mov $0x001e, %bx
	mov $400, %cx
	int $0x10

	mov $0x80, %dl
	mov $0x7000, %di
1:	movw $26, (%di)
	mov %di, %si
	mov $0x48, %ah
	int $0x13
	lea 512(%di), %ax
	mov %ax, label + 4
	mov $label, %si
	mov $0x42, %ah
	int $0x13
	add $1024, %di
	inc %dl
	cmp $0x82, %dl
	jb 1b

	cli
	movw $0x2003, 0x1000
	mov $0x2000, %di
	mov $0x3003, %ax
2:	mov %ax, (%di)
	add $8, %di
	add $0x1000, %ax
	cmp $0x2020, %di
	jb 2b
	mov $0x3000, %di
	mov $0x83, %eax
3:	mov %eax, (%di)
	add $8, %di
	add $0x200000, %eax
	jnc 3b
	mov $0x1000, %eax
	mov %eax, %cr3
	mov $0x20, %eax		/* PAE */
	mov %eax, %cr4
	mov $0xc0000080, %ecx
	rdmsr
	or $0x100, %ax		/* LME */
	wrmsr
	lgdt gdt
	mov $0x80000011, %eax
	mov %eax, %cr0
	ljmp $8, $long_mode

	.code64
long_mode:
	xor %eax, %eax
	mov %eax, %ss
	mov $0x10000 + 0x1000, %eax
	jmp *%rax

	.balign 8
gdt:	.word 15		/* the null descriptor holds the table's own address */
	.long gdt
	.word 0
	.quad 0x00209a0000000000
program: .word 16, 127, 0, 0x1000
	.quad 2
label:	.word 16, 1, 0, 0
	.quad 1

	.org 446		/* one EFI system partition, from 1 MiB to 4 MiB */
	.byte 0x80, 0, 0, 0, 0xef, 0, 0, 0
	.long 2048, 6144
	.org 510
	.word 0xaa55
