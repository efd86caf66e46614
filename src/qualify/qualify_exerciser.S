/* SPDX-License-Identifier: GPL-2.0-or-later */
/* qualify_exerciser.S - the firmware of src/qualify/exerciser, as data for remusctl. */
#include "qualify_board.h"

#ifdef __CET__
#include <cet.h>
#endif

	.section .rodata
	.globl qualify_exerciser
	.hidden qualify_exerciser
qualify_exerciser:
#ifdef __x86_64__
	.incbin "src/exerciser.bin"
#endif
	.org qualify_exerciser + QUALIFY_GUEST_BYTES

	.section .note.GNU-stack, "", %progbits
