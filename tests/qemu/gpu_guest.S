/* SPDX-License-Identifier: GPL-2.0-or-later */
/* gpu_guest.S - a multiboot guest that resets its virtio-vga at 00:05.0, as firmware and drivers do at
 * each boot.  It begins when the byte at GO is set, and counts the resets. */
#define COUNT 0x1000
#define GO 0x300000
#define DEVICE_STATUS 0x1014 /* in BAR 2 */

	.long 0x1badb002, 0, -0x1badb002
	.globl _start
_start:	mov $0x80002818, %eax
	mov $0xcf8, %dx
	out %eax, %dx
	mov $0xcfc, %dx
	in %dx, %eax
	and $~15, %eax
	movl $0, COUNT
1:	cmpb $0, GO
	je 1b
	orb $0, GO	/* a write from outside is in no checkpoint */
2:	movb $0, DEVICE_STATUS(%eax)
	incl COUNT
	jmp 2b
