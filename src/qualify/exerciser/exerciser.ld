/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A ROM of 64 KiB below 4 GiB.  It has no initialised variables. */
OUTPUT_FORMAT(binary)
SECTIONS {
	.bss 0x100000 (NOLOAD) : { bss_begin = .; *(.bss*) *(COMMON) bss_end = .; }
	.text 0xffff0000 : { *(.start) *(.text*) *(.rodata*) . = 0xfff0; *(.reset) }
	/DISCARD/ : { *(*) }
}
