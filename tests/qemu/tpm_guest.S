/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * tpm_guest.S - a firmware of 64 KiB, linked at ROM, that counts in its TPM for ever.
 *
 * It starts the TPM, and defines a counter in its NVRAM unless that is there.  In each round it
 * increments the counter, extends PCR 16, and reads both.  The counter is permanent state, and the
 * PCR is not.  So `count` - `rounds` is constant within a boot, unless a command is lost or
 * duplicated, and `pcr` follows from `rounds`.  It halts at the first error.
 *
 * When a test sets the byte `order`, it writes that to its UEFI variables and to an IDE disk, and
 * powers off without a flush.
 */
	.set ROM, 0xf0000
	.set STACK, 0x8000
	.set APIC, 0xfee00000
	.set VECTOR, 32
	.set ACCESS, 0xfed40000		/* registers of locality 0 (TCG PC Client, FIFO interface) */
	.set STATUS, ACCESS + 0x18
	.set FIFO, ACCESS + 0x24
	.set RC_NV_DEFINED, 0x4c010000	/* response codes, byte-swapped */
	.set RC_RETRY, 0x22090000
	.set rounds, 0x1000
	.set count, 0x1004
	.set first, 0x1008		/* count - rounds */
	.set error, 0x100c		/* a response code, or 1: `first` has changed */
	.set retries, 0x1010
	.set pcr, 0x1014		/* its first word */
	.set response, 0x2000
	.set order, 0x3000
	.set VARIABLES, 0xfffe0000	/* a flash of 64 KiB below this one */
	.set IDE, 0x1f0
	.set PM_BASE, 0x600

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
	mov %eax, %es
	mov %eax, %ss
	mov $STACK, %esp
	lidt idt_at
	movl $0x1ff, APIC + 0xf0	/* enabled */
	movl $0xb, APIC + 0x3e0		/* the timer is not divided, */
	movl $VECTOR, APIC + 0x320	/* and fires once */
	movl $0, rounds
	movb $2, ACCESS			/* requestUse */
	mov $startup, %ebx
	call ask
	mov $define, %ebx
	call ask

round:	mov $increment, %ebx
	call ask
	mov $extend, %ebx
	call ask
	mov $read_pcr, %ebx
	call ask
	mov response + 30, %eax
	mov %eax, pcr
	mov $read_counter, %ebx
	call ask
	mov response + 20, %eax
	bswap %eax
	mov %eax, count
	sub rounds, %eax
	cmpl $0, rounds
	jne 1f
	mov %eax, first
1:	cmp first, %eax
	mov $1, %eax
	jne fail
	incl rounds
	cmpb $0, order
	jne power_off
	movl $20000000, APIC + 0x380	/* the timer's count, in nanoseconds */
	sti
	hlt
tick:	mov $STACK, %esp		/* it never returns */
	movl $0, APIC + 0xb0		/* end of interrupt */
	jmp round

	.macro put port, value, register=%al
	mov $\port, %dx
	mov $\value, \register
	out \register, %dx
	.endm
	.macro pm_config offset, value	/* the function 00:01.3 of the machine type pc */
	put 0xcf8, (0x80000b00 + \offset), %eax
	put 0xcfc, \value, %eax
	.endm
	.macro await_ide status		/* of BSY and DRQ */
	mov $IDE + 7, %dx
1:	in %dx, %al
	and $0x88, %al
	cmp $\status, %al
	jne 1b
	.endm
power_off:
	mov order, %bl
	movb $0x10, VARIABLES		/* CFI: program a byte, */
	mov %bl, VARIABLES
	movb $0xff, VARIABLES		/* and read the array again */
	put (IDE + 6), 0xe0		/* WRITE SECTORS: one, at LBA 1 */
	put (IDE + 2), 1
	put (IDE + 3), 1
	put (IDE + 4), 0
	put (IDE + 5), 0
	put (IDE + 7), 0x30
	await_ide 8
	mov $order, %esi
	mov $256, %ecx
	mov $IDE, %dx
	rep outsw
	await_ide 0
	pm_config 0x40, (PM_BASE + 1)
	pm_config 0x80, 1
	put (PM_BASE + 4), 0x2000, %ax	/* SLP_EN, with the type of S5 */
	hlt

	/* Sends the command at %ebx, and reads the response. */
ask:	movb $0x40, STATUS		/* commandReady */
	mov %ebx, %esi
	movzbl 5(%ebx), %ecx
1:	lodsb
	mov %al, FIFO
	loop 1b
	movb $0x20, STATUS		/* tpmGo */
2:	testb $0x10, STATUS		/* dataAvail */
	jz 2b
	mov $response, %edi
3:	mov FIFO, %al
	stosb
	testb $0x10, STATUS
	jnz 3b
	mov response + 6, %eax
	cmp $RC_RETRY, %eax
	jne 4f
	incl retries
	jmp ask
4:	cmp $RC_NV_DEFINED, %eax
	je 5f
	bswap %eax
	test %eax, %eax
	jnz fail
5:	ret
fail:	mov %eax, error
	hlt

	/* TPM 2.0 Library, Part 3. */
	.macro be32 value
	.byte \value >> 24, \value >> 16 & 255, \value >> 8 & 255, \value & 255
	.endm
	.macro command sessions, code
8:	.byte 0x80, 1 + \sessions, 0, 0, 0, 9f - 8b
	be32 \code
	.endm
	.macro no_password
	be32 9
	be32 0x40000009
	.byte 0, 0, 0, 0, 0
	.endm
	.set OWNER, 0x40000001
	.set INDEX, 0x01000001

startup: command 0, 0x144
	.byte 0, 0
9:
define:	command 1, 0x12a
	be32 OWNER
	no_password
	.byte 0, 0, 0, 14
	be32 INDEX
	.byte 0, 0x0b			/* SHA-256 */
	be32 0x02020012			/* a counter that the owner reads and writes */
	.byte 0, 0, 0, 8
9:
increment: command 1, 0x134
	be32 OWNER
	be32 INDEX
	no_password
9:
read_counter: command 1, 0x14e
	be32 OWNER
	be32 INDEX
	no_password
	.byte 0, 8, 0, 0
9:
extend:	command 1, 0x182
	be32 16
	no_password
	be32 1
	.byte 0, 0x0b
	.fill 32
9:
read_pcr: command 0, 0x17e
	be32 1
	.byte 0, 0x0b, 3, 0, 0, 1
9:

	.balign 8
gdt:	.quad 0, 0x00cf9b000000ffff, 0x00cf93000000ffff
gdt_at:	.word 23
	.long gdt
gate:	.word tick - _start, 8, 0x8e00, ROM >> 16
idt_at:	.word VECTOR * 8 + 7
	.long gate - VECTOR * 8

	.org 0xfff0
	.code16
	ljmp $ROM >> 4, $0
	.org 0x10000
