/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "qemu_flash.h"

#include <stdlib.h>
#include <string.h>

void qemu_flash_committed(struct qemu_flash *f, const struct qemu_blocks *b, const uint8_t *ram,
			  struct page_bitmap *changed)
{
	uint64_t bytes = qemu_blocks_flash(b), offset;
	bool first = f->copy == NULL;

	if (bytes == 0 || (first && (f->copy = malloc(bytes)) == NULL))
		return;
	offset = b->block[b->n - 1].offset;
	for (uint64_t at = 0; at < bytes; at += REMUS_PAGE_SIZE) {
		gfn_t page = (offset + at) >> REMUS_PAGE_SHIFT;

		if (first || page_bitmap_test(changed, page))
			memcpy(f->copy + at, ram + offset + at, REMUS_PAGE_SIZE);
		page_bitmap_clear(changed, page);
	}
}

void qemu_flash_restore(struct qemu_flash *f, const struct qemu_blocks *b, uint8_t *ram)
{
	if (f->overwritten && f->copy != NULL)
		memcpy(ram + b->block[b->n - 1].offset, f->copy, qemu_blocks_flash(b));
	f->overwritten = false;
}

void qemu_flash_free(struct qemu_flash *f)
{
	free(f->copy);
	*f = (struct qemu_flash){ 0 };
}
