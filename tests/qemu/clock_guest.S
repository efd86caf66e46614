/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * clock_guest.S - a firmware of 64 KiB that tells its clocks, for clock_ask.py.  It is linked
 * at ROM, and needs no iret, which a KVM that emulates each instruction lacks.
 *
 * It answers each byte on the serial port with `reply`, in hexadecimal, and a newline.
 * These bytes do something first:
 *
 *   k  turn kvmclock on      h  turn Hyper-V's reference page on
 *   p  turn the HPET and ACPI's timer on
 *   f  feed the watchdog ib700, with four seconds, at each tick from now on
 *   w  give it two seconds, and feed it no more
 *   t  start the chipset's watchdog with ten minutes, after p
 */
	.set ROM, 0xf0000
	.set APIC, 0xfee00000
	.set HPET, 0xfed00000
	.set HPET_COUNT, HPET + 0xf0
	.set ACPI, 0x600
	.set SERIAL, 0x3f8
	.set MSR_KVM_SYSTEM_TIME, 0x4b564d01
	.set MSR_HV_REFERENCE_TSC, 0x40000021
	.set PVCLOCK_GUEST_STOPPED, 2
	.set pvclock, 0x200000
	.set hv_page, 0x201000
	.set idt, 0x202000
	.set reply, 0x203000
	.set asked, reply
	.set told, reply + 1
	.set stepped_back, reply + 5	/* the TSC or the HPET did, from one tick to the next */
	.set copies, reply + 6		/* see `read` */
	.set reply_end, copies + 32 + 24 + 4 + 8 + 4 + 4 + 1
	.set last_tsc, reply + 256
	.set last_hpet, last_tsc + 8
	.set feeding, last_hpet + 4
	.set stack, 0x205000

	.macro put port, value
	mov $\value, %al
	mov $\port, %dx
	out %al, %dx
	.endm

	.macro set_msr msr, value
	mov $\msr, %ecx
	mov $\value, %eax
	xor %edx, %edx
	wrmsr
	.endm

	.macro put32 port, value
	mov $\value, %eax
	mov $\port, %dx
	out %eax, %dx
	.endm

	.macro set_lpc register, value
	put32 0xcf8, (0x8000f800 + \register)
	put32 0xcfc, \value
	.endm

	.macro cmos index
	put 0x70, \index
	in $0x71, %al
	stosb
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
	mov %eax, %es
	mov %eax, %ss
	mov $stack, %esp
	movl $0x1ff, APIC + 0xf0	/* on, and passing the interrupts of the PIC */
	movl $0x700, APIC + 0x350
	mov $pvclock, %edi		/* after a reset the pages are as they were */
	mov $4 * 1024, %ecx
	xor %eax, %eax
	rep stosl
	mov $tick, %eax
	mov %ax, idt + 32 * 8
	movl $0x8e000008, idt + 32 * 8 + 2
	shr $16, %eax
	mov %ax, idt + 32 * 8 + 6
	lidt idt_at
	put 0x20, 0x11			/* the PIC: only the timer, as vector 32 */
	put 0x21, 32
	put 0x21, 4
	put 0x21, 1
	put 0x21, 0xfe
	put 0xa1, 0xff
	put 0x43, 0x34			/* the PIT: 200 Hz */
	put 0x40, 0x4e
	put 0x40, 0x17

wait:	sti
	hlt
tick:	mov $stack, %esp
	put 0x20, 0x20
	testb $PVCLOCK_GUEST_STOPPED, pvclock + 29
	jz 1f
	andb $~PVCLOCK_GUEST_STOPPED, pvclock + 29	/* as Linux does */
	incl told
1:	rdtsc
	xchg %eax, last_tsc
	xchg %edx, last_tsc + 4
	cmp %eax, last_tsc
	mov last_tsc + 4, %eax
	sbb %edx, %eax
	jb 2f
	mov HPET_COUNT, %eax
	xchg %eax, last_hpet
	cmp %eax, last_hpet
	jns 1f
2:	movb $1, stepped_back
1:	cmpb $0, feeding
	je 1f
	put 0x443, 13
1:	mov $SERIAL + 5, %dx
	in %dx, %al
	test $1, %al
	jz wait
	mov $SERIAL, %dx
	in %dx, %al
	mov %al, %bl
	mov %al, asked
	cmp $'k', %bl
	jne 1f
	set_msr MSR_KVM_SYSTEM_TIME, pvclock + 1
1:	cmp $'h', %bl
	jne 1f
	set_msr MSR_HV_REFERENCE_TSC, hv_page + 1
1:	cmp $'p', %bl
	jne 1f
	movl $1, HPET + 0x10
	set_lpc 0x40, ACPI + 1
	set_lpc 0x44, 0x80
1:	cmp $'t', %bl
	jne 1f
	mov $1000, %ax
	mov $ACPI + 0x72, %dx
	out %ax, %dx
	put (ACPI + 0x60), 1
1:	cmp $'f', %bl
	jne 1f
	movb $1, feeding
1:	cmp $'w', %bl
	jne read
	movb $0, feeding
	put 0x443, 14

/* kvmclock, Hyper-V's page, HPET, TSC, HPET, ACPI's timer, the RTC's seconds */
read:	mov $copies, %edi
	mov $pvclock, %esi
	mov $8, %ecx
	rep movsl
	mov $hv_page, %esi
	mov $6, %ecx
	rep movsl
	mov HPET_COUNT, %eax
	stosl
	rdtsc
	stosl
	mov %edx, %eax
	stosl
	mov HPET_COUNT, %eax
	stosl
	mov $ACPI + 8, %dx
	in %dx, %eax
	stosl
	mov pvclock, %eax		/* both pages begin with a version */
	cmp copies, %eax
	jne read
	mov hv_page, %eax
	cmp copies + 32, %eax
	jne read
	cmos 0

	mov $reply, %esi
1:	movzbl (%esi), %eax
	shr $4, %eax
	call digit
	lodsb
	call digit
	cmp $reply_end, %esi
	jne 1b
	mov $10, %bl
	call send
	jmp wait

digit:	and $15, %eax
	mov digits(%eax), %bl
send:	mov $SERIAL + 5, %dx
	in %dx, %al
	test $0x20, %al
	jz send
	mov $SERIAL, %dx
	mov %bl, %al
	out %al, %dx
	ret

digits:	.ascii "0123456789abcdef"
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
