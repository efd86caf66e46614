/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * block_preload.c - in libremus-track.so: blocks of guest memory beside the main one
 * (qemu_blocks.h) get a place in the guest's RAM file, behind that.
 *
 * QEMU has no option for it, but maps each such block in one way, anonymous at a fixed
 * address (mmap_activate() in util/mmap-alloc.c; qemu_ram_mmap() before 6.1), and nothing
 * else so.  A block is known by its size: qemu_blocks.c takes no other that another block
 * has too.  REMUS_BLOCKS is "FD:shared|private:SIZE@OFFSET,SIZE@OFFSET[;late]", all decimal.
 *
 * QEMU reads the flash's disk into its block as it starts (pflash_cfi01_realize() in
 * hw/block/pflash_cfi01.c).  On a backup that disk lags behind the checkpoint, to which the next one's
 * differences are applied meanwhile.  So with "late" a block gets its place only after the start.
 */
#include "block_preload.h"

#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#include "rpc_preload.h"

#define BLOCKS_MAX 4
#define G_PRIORITY_HIGH (-100)

IMPORTED unsigned int g_idle_add_full(int priority, int (*fn)(void *), void *data, void *notify);

static struct block {
	unsigned long long bytes, offset;
	void *address; /* NULL: not mapped yet */
	bool waits;    /* for its place */
} blocks[BLOCKS_MAX];
static unsigned int n;
static int ram_fd, sharing;
static bool late;

__attribute__((constructor)) static void read_environment(void)
{
	const char *text = getenv("REMUS_BLOCKS");
	char how[8];
	int at = 0;

	if (text == NULL || sscanf(text, "%d:%7[a-z]%n", &ram_fd, how, &at) != 2)
		return;
	sharing = strcmp(how, "shared") == 0 ? MAP_SHARED : MAP_PRIVATE;
	for (text += at; n < BLOCKS_MAX && sscanf(text, "%*1[:,]%llu@%llu%n", &blocks[n].bytes,
						  &blocks[n].offset, &at) == 2; text += at)
		n++;
	late = strcmp(text, ";late") == 0;
}

/* remusd gives up a QEMU in which this has failed (qemu_blocks_check()). */
void block_place_late(void)
{
	for (struct block *b = blocks; b < blocks + n; b++) {
		if (b->waits && mmap(b->address, b->bytes, PROT_READ | PROT_WRITE, MAP_FIXED | sharing,
				     ram_fd, (off_t)b->offset) == MAP_FAILED)
			perror("libremus-track: cannot map a block of the checkpoint");
		b->waits = false;
	}
}

static int on_main_loop(__attribute__((unused)) void *data)
{
	block_place_late();
	return 0;
}

void block_place(void *address, size_t len, int prot, int *flags, int *fd, off64_t *offset)
{
	const int as_ram = MAP_ANONYMOUS | MAP_FIXED;

	if ((*flags & as_ram) != as_ram || prot != (PROT_READ | PROT_WRITE))
		return;
	for (unsigned int i = 0; i < n; i++) {
		if (blocks[i].bytes != len || blocks[i].address != NULL) /* a second one is another block */
			continue;
		blocks[i].address = address;
		if (late && g_idle_add_full) {
			blocks[i].waits = true;
			g_idle_add_full(G_PRIORITY_HIGH, on_main_loop, NULL, NULL);
			return;
		}
		*flags = MAP_FIXED | sharing;
		*fd = ram_fd;
		*offset = (off64_t)blocks[i].offset;
		return;
	}
}

/* ---- SynIC's pages are too many for that, and of a common size: remusd reads them ---- */

IMPORTED void *qemu_ram_block_by_name(const char *name);
IMPORTED void *qemu_ram_get_host_addr(void *block);

static int serve_synic_page(uint64_t *value)
{
	char name[32];
	void *block;

	rpc_synic_name(name, sizeof(name), (unsigned int)*value);
	block = qemu_ram_block_by_name(name);
	if (block == NULL)
		return -ENXIO;
	*value = (uintptr_t)qemu_ram_get_host_addr(block);
	return 0;
}

__attribute__((constructor)) static void serve(void)
{
	if (qemu_ram_block_by_name && qemu_ram_get_host_addr)
		rpc_serve(RPC_SYNIC_PAGE, serve_synic_page);
}
