/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * balloon_preload.c - in libremus-track.so: a balloon discards no memory.
 *
 * A guest may inflate its balloon unasked.  QEMU would punch a hole into the memory's file, which no
 * tracker reports, so the backup would keep the old page (virtio_balloon_inhibited() in
 * hw/virtio/virtio-balloon.c).
 */
#include <stdbool.h>
#include <stdio.h>

#include "rpc_preload.h"

IMPORTED int ram_block_discard_disable(bool disabled);

__attribute__((constructor)) static void begin(void)
{
	if (ram_block_discard_disable && ram_block_discard_disable(true) < 0)
		fputs("libremus-track: QEMU insists on discarding memory: remove the balloon\n",
		      stderr);
}
