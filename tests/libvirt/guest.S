/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A boot sector that echoes lower-case letters in upper case, on the serial port and the screen.
 * After a '!' it prints 128 KiB of dots, as fast as the port takes them, and a '$'. */
	.code16
	sti
idle:	hlt
next:	mov $0x3fd, %dx
	in %dx, %al
	test $1, %al
	jz idle
	mov $0x3f8, %dx
	in %dx, %al
	cmp $'!', %al
	je flood
	cmp $'a', %al
	jb 1f
	sub $0x20, %al
1:	mov %al, %bl
	call put
	mov $0x0e, %ah
	xor %bx, %bx
	int $0x10
	jmp next

flood:	mov $'.', %bl
	xor %cx, %cx
1:	call put
	call put
	loop 1b
	mov $'$', %bl
	call put
	jmp next

put:	mov $0x3fd, %dx
	in %dx, %al
	test $0x20, %al
	jz put
	mov $0x3f8, %dx
	mov %bl, %al
	out %al, %dx
	ret

	.org 510
	.word 0xaa55
