/* SPDX-License-Identifier: GPL-2.0-or-later */
SECTIONS {
	.header 0 : { *(.header) }
	.text 0x1000 : { *(.entry) *(.text*) *(.rodata*) . = ALIGN(0x1000); }
	.data : { data_start = .; *(.data*) LONG(0) . = ALIGN(0x1000); }
	.bss : { bss_start = .; *(.bss*) . = ALIGN(0x1000); bss_end = .; }
	text_bytes = SIZEOF(.text);
	data_bytes = SIZEOF(.data);
	image_bytes = ABSOLUTE(bss_end);
	memory_bytes = image_bytes - ABSOLUTE(data_start);
	/DISCARD/ : { *(.note*) *(.comment) *(.eh_frame*) }
}
