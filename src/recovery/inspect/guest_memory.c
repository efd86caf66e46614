/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "guest_memory.h"

#include <string.h>

#define ADDRESS UINT64_C(0x000ffffffffff000)
#define PRESENT UINT64_C(0x1)
#define WRITABLE UINT64_C(0x2)
#define USER UINT64_C(0x4)
#define LARGE UINT64_C(0x80)
#define GIB4 (UINT64_C(4) << 30)
#define TABLES_MAX (UINT64_C(1) << 18) /* they map 512 GiB in small pages */

uint64_t guest_below_4g(uint64_t bytes, bool q35)
{
	const uint64_t most = q35 ? UINT64_C(0xb0000000) : UINT64_C(0xe0000000);
	const uint64_t rest = q35 ? UINT64_C(0x80000000) : UINT64_C(0xc0000000);

	return bytes < most ? bytes : rest;
}

const uint8_t *guest_physical(const struct guest_memory *m, uint64_t pa, size_t bytes)
{
	uint64_t at = pa, end = m->below_4g;

	if (pa >= GIB4) {
		at = pa - GIB4 + m->below_4g;
		end = m->bytes;
	}
	return at < end && end - at >= bytes ? m->ram + at : NULL;
}

static uint64_t entry(const struct guest_memory *m, uint64_t table, unsigned int n)
{
	const uint8_t *p = guest_physical(m, (table & ADDRESS) + n * 8, 8);
	uint64_t e = 0;

	if (p != NULL)
		memcpy(&e, p, sizeof(e));
	return e;
}

bool guest_walk(const struct guest_memory *m, uint64_t tables, uint64_t va,
		struct guest_page *out)
{
	uint64_t e = tables, rights = WRITABLE | USER;

	for (int shift = m->five_levels ? 48 : 39; shift >= 12; shift -= 9) {
		e = entry(m, e, (unsigned int)(va >> shift & 511));
		if ((e & PRESENT) == 0)
			return false;
		rights &= e;
		if (shift == 12 || ((e & LARGE) != 0 && shift < 39)) {
			uint64_t within = (UINT64_C(1) << shift) - 1;

			out->pa = (e & ADDRESS & ~within) | (va & within);
			out->writable = (rights & WRITABLE) != 0;
			out->user = (rights & USER) != 0;
			return true;
		}
	}
	return false;
}

bool guest_read(const struct guest_memory *m, uint64_t tables, uint64_t va, void *to,
		size_t bytes)
{
	uint8_t *at = to;

	while (bytes > 0) {
		size_t n = GUEST_PAGE - (va & (GUEST_PAGE - 1));
		struct guest_page page;
		const uint8_t *p;

		n = n < bytes ? n : bytes;
		if (!guest_walk(m, tables, va, &page))
			return false;
		p = guest_physical(m, page.pa, n);
		if (p == NULL)
			return false;
		memcpy(at, p, n);
		at += n;
		va += n;
		bytes -= n;
	}
	return true;
}

void guest_text(char *text)
{
	for (; *text != '\0'; text++)
		if (*text < ' ' || *text > '~')
			*text = '?';
}

struct each {
	const struct guest_memory *m;
	bool (*fn)(void *ctx, uint64_t va, const uint8_t *page);
	void *ctx;
	uint64_t tables_left;
};

static bool each_page(const struct each *e, uint64_t pa, uint64_t va, int shift)
{
	for (uint64_t at = 0; at < UINT64_C(1) << shift; at += GUEST_PAGE) {
		const uint8_t *p = guest_physical(e->m, pa + at, GUEST_PAGE);

		if (p == NULL)
			break; /* the hole below 4 GiB ends where any large page does */
		if (!e->fn(e->ctx, va + at, p))
			return false;
	}
	return true;
}

/* At most five deep.  A guest may have tables that lead to themselves, and to no page. */
static bool each_entry(struct each *e, uint64_t table, uint64_t va, int shift, int top)
{
	const uint64_t want = PRESENT | WRITABLE | USER;

	if (e->tables_left-- == 0)
		return false;
	for (unsigned int n = 0; n < (shift == top ? 256u : 512u); n++) {
		uint64_t t = entry(e->m, table, n), at = va | (uint64_t)n << shift;
		bool go_on = true;

		if ((t & want) != want)
			continue;
		if (shift == 12 || ((t & LARGE) != 0 && shift < 39))
			go_on = each_page(e, t & ADDRESS & ~((UINT64_C(1) << shift) - 1), at,
					  shift);
		else
			go_on = each_entry(e, t, at, shift - 9, top);
		if (!go_on)
			return false;
	}
	return true;
}

void guest_each_writable(const struct guest_memory *m, uint64_t tables,
			 bool (*fn)(void *ctx, uint64_t va, const uint8_t *page), void *ctx)
{
	const uint64_t pages = m->bytes / GUEST_PAGE;
	struct each e = { m, fn, ctx, pages < TABLES_MAX ? pages : TABLES_MAX };
	int top = m->five_levels ? 48 : 39;

	each_entry(&e, tables, 0, top, top);
}
