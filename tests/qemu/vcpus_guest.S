/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vcpus_guest.S - a firmware of 64 KiB, linked at ROM, for CPUS processors.  The first wakes one of the
 * others after another by an interrupt, and counts the `rounds`.  Each counts its turns in memory, in a
 * register, in a debug register and in an MSR.  It adds to `faults` if those differ, or if its TSC is
 * far behind that of the first.
 */
	.set ROM, 0xf0000
	.set rounds, 0x1000
	.set faults, 0x1004
	.set answers, 0x1008
	.set time, 0x100c		/* in 2^26 ticks */
	.set turns, 0x1100
	.set idt, 0x4000
	.set stacks, 0x8000
	.set APIC, 0xfee00000
	.set VECTOR, 0x20
	.set SYSENTER_ESP, 0x175

	.macro now
	rdtsc
	shrd $26, %edx, %eax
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
	lidt idt_at
	movl $0x1ff, APIC + 0xf0
	mov APIC + 0x20, %esi
	shr $24, %esi
	jnz sleep

	movl $8 << 16 | (woken - _start), idt + 8 * VECTOR
	movl $ROM | 0x8e00, idt + 8 * VECTOR + 4
	movl $0xc4500, APIC + 0x300		/* INIT and STARTUP to all others */
	movl $0xc4600 | (ROM >> 12), APIC + 0x300
	mov $CPUS - 1, %ebx
round:	mov $1 << 24, %esi
wake:	cmp answers, %ebx
	jne wake
	now
	cmp time, %eax
	je wake
	mov %eax, time
	mov %esi, APIC + 0x310
	movl $0x4000 | VECTOR, APIC + 0x300
	inc %ebx
	add $1 << 24, %esi
	cmp $CPUS << 24, %esi
	jne wake
	incl rounds
	jmp round

sleep:	lock incl answers
1:	imul $0x100, %esi, %esp
	add $stacks, %esp
	sti
	hlt
	jmp 1b
woken:	movl $0, APIC + 0xb0
	now
	inc %eax
	cmp time, %eax
	jb fault
	mov $SYSENTER_ESP, %ecx
	rdmsr
	mov %dr0, %edi
	.irp copy, %eax, %ebx, %edi
	cmp turns(, %esi, 4), \copy
	jne fault
	.endr
	inc %eax
	wrmsr
	mov %eax, %ebx
	mov %eax, %dr0
	mov %eax, turns(, %esi, 4)
	jmp sleep
fault:	lock incl faults
	jmp sleep

idt_at:	.word 8 * VECTOR + 7
	.long idt
	.balign 8
gdt:	.quad 0, 0xcf9b000000ffff, 0xcf93000000ffff
gdt_at:	.word 23
	.long gdt

	.org 0xfff0
	.code16
	ljmp $ROM >> 4, $0
	.org 0x10000
