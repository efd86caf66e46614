/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qemu_migration.c - see qemu_migration.h, and QEMU's migration/savevm.c and migration/ram.c.
 *
 *	header, configuration, the section "ram" in any number of parts, one section for each device
 *
 * A device's section has no length, so all from the first one on is the device state.
 */
#include "qemu_migration.h"

#include <fnmatch.h>
#include <inttypes.h>
#include <stdlib.h>

#include "machine_id.h"
#include "page.h"
#include "qemu_files.h"
#include "qemu_firmware.h"
#include "qemu_roms.h"
#include "qemu_vlans.h"
#include "rpc_wire.h"
#include "util.h"

#define MAGIC "QEVM\0\0\0\3"
#define MAGIC_BYTES 8
#define NAME_BYTES 256
#define RAM_VERSION 4
#define RAM_SECTION_ID 0x7264
#define PROGRESS_BYTES (16u << 20)
#define MAIN_BLOCK "pc.ram"

enum { START = 1, PART, END, FULL, CONFIGURATION = 7, COMMAND, FOOTER = 0x7e };
/* In the low bits of an offset. */
enum { RAM_ZERO = 2, RAM_SIZES = 4, RAM_PAGE = 8, RAM_END = 0x10, RAM_SAME_BLOCK = 0x20 };

struct block {
	uint8_t *data; /* NULL: its pages are not needed */
	uint64_t bytes;
};

struct reader {
	struct qemu_migration *m;
	FILE *f;
	struct block block, firmware;
	struct named_list roms;
	uint64_t page_bytes;
	bool has_main;
	int rc; /* of the first error; after it all numbers read as 0 */
	char *err;
	size_t err_bytes;
};

#define FAIL(r, code, ...) \
	((r)->rc = (r)->rc < 0 ? (r)->rc : set_err((r)->err, (r)->err_bytes, code, __VA_ARGS__))

static void get(struct reader *r, void *to, size_t bytes)
{
	if (r->rc == 0 && fread(to, 1, bytes, r->f) != bytes)
		FAIL(r, -EPIPE, "the migration stream ends early");
}

static uint64_t get_number(struct reader *r, size_t bytes)
{
	uint8_t digit[8] = { 0 };
	uint64_t n = 0;

	get(r, digit, bytes);
	for (size_t i = 0; r->rc == 0 && i < bytes; i++)
		n = n << 8 | digit[i];
	return n;
}

static void get_name(struct reader *r, size_t length_bytes, char name[NAME_BYTES])
{
	uint64_t n = get_number(r, length_bytes);

	memset(name, 0, NAME_BYTES);
	if (n >= NAME_BYTES)
		FAIL(r, -EBADMSG, "the migration stream has an invalid name");
	else
		get(r, name, n);
}

/* qemu_stream.h says why a new QEMU has the other ROMs.  The UEFI variables are in their file. */
static struct block find_block(struct reader *r, const char *name)
{
	struct named rom;

	if (named_find(&r->roms, name, &rom))
		return (struct block){ rom.data, rom.bytes };
	if (strcmp(name, MAIN_BLOCK) == 0)
		return (struct block){ r->m->ram, r->m->main_bytes };
	if (fnmatch("*vga.vram", name, 0) == 0)
		return (struct block){ r->m->ram + r->m->main_bytes, r->m->vram_bytes };
	if (strcmp(name, "pc.bios") == 0)
		return r->firmware;
	if (fnmatch("@(*.rom|/rom@*|isa-bios|system.flash[01])", name, FNM_EXTMATCH) != 0)
		FAIL(r, -ENOTSUP, "remusd has no place for the guest's RAM block %s", name);
	return (struct block){ NULL, UINT64_MAX };
}

/* A ROM that has no room stays behind, and the guest gets that of remusd's QEMU. */
static void expect_rom(struct reader *r, const char *name, uint64_t bytes)
{
	if (bytes == 0 || bytes % REMUS_PAGE_SIZE != 0)
		return;
	if (r->roms.data == NULL)
		r->roms = (struct named_list){ calloc(1, QEMU_ROMS_MAX), 0, QEMU_ROMS_MAX };
	if (r->roms.data == NULL)
		FAIL(r, -ENOMEM, "out of memory");
	else
		named_add(&r->roms, name, bytes);
}

static void read_sizes(struct reader *r, uint64_t total)
{
	while (r->rc == 0 && total > 0) {
		char name[NAME_BYTES];
		struct block b;
		uint64_t bytes;

		get_name(r, 1, name);
		bytes = get_number(r, 8);
		if (strcmp(name, "pc.bios") == 0 && r->firmware.data == NULL && bytes > 0 &&
		    bytes <= QEMU_FIRMWARE_MAX && bytes % REMUS_PAGE_SIZE == 0) {
			r->firmware = (struct block){ calloc(1, bytes), bytes };
			if (r->firmware.data == NULL)
				FAIL(r, -ENOMEM, "out of memory");
		}
		if (fnmatch(RPC_ROM_PATTERN, name, 0) == 0)
			expect_rom(r, name, bytes);
		b = find_block(r, name);
		if (b.bytes != UINT64_MAX && b.bytes != bytes)
			FAIL(r, -ENOTSUP,
			     "the guest's RAM block %s has %" PRIu64
			     " bytes, and remusd's %" PRIu64,
			     name, bytes, b.bytes);
		r->has_main |= b.data == r->m->ram;
		total -= min_u64(total, bytes);
	}
}

static void read_page(struct reader *r, uint64_t offset, unsigned int flags)
{
	uint8_t unneeded[REMUS_PAGE_SIZE], *page;
	char name[NAME_BYTES];

	if ((flags & RAM_SAME_BLOCK) == 0) {
		get_name(r, 1, name);
		r->block = find_block(r, name);
	}
	if (offset >= r->block.bytes) {
		FAIL(r, -EBADMSG, "the migration stream has a page outside its RAM block");
		return;
	}
	page = r->block.data != NULL ? r->block.data + offset : unneeded;
	if ((flags & RAM_ZERO) != 0)
		memset(page, (int)get_number(r, 1), REMUS_PAGE_SIZE);
	else
		get(r, page, REMUS_PAGE_SIZE);
	r->page_bytes += REMUS_PAGE_SIZE;
	if (r->m->progress != NULL && r->page_bytes % PROGRESS_BYTES == 0)
		r->m->progress(r->m->ctx, r->page_bytes);
}

static void read_ram(struct reader *r)
{
	while (r->rc == 0) {
		uint64_t word = get_number(r, 8);
		unsigned int flags = word % REMUS_PAGE_SIZE,
			     kind = flags & ~(unsigned int)RAM_SAME_BLOCK;

		if (flags == RAM_END)
			return;
		if (flags == RAM_SIZES)
			read_sizes(r, word - flags);
		else if (kind == RAM_ZERO || kind == RAM_PAGE)
			read_page(r, word - flags, flags);
		else
			FAIL(r, -ENOTSUP, "the migration stream has pages of the unknown kind %#x",
			     flags);
	}
}

static void read_section(struct reader *r, uint64_t kind)
{
	char name[NAME_BYTES];

	if (kind == CONFIGURATION) {
		get_name(r, 4, name);
		return;
	}
	/* QEMU 10.0 announces the switchover, by a command without data. */
	if (kind == COMMAND && (get_number(r, 4) & 0xffff) == 0)
		return;
	if (kind != FOOTER && (kind < START || kind > END))
		FAIL(r, -ENOTSUP, "the migration stream has a section of the unknown kind %" PRIu64,
		     kind);
	get_number(r, 4);
	if (kind == START) {
		get_name(r, 1, name);
		if (get_number(r, 8) != RAM_VERSION || strcmp(name, "ram") != 0)
			FAIL(r, -ENOTSUP, "remusd cannot take over the guest's '%s'", name);
	}
	if (kind != FOOTER)
		read_ram(r);
}

/* A QEMU that has itself lost a ROM sends it empty. */
static int pack_firmware(struct reader *r, uint8_t **packed, size_t *bytes)
{
	struct named_list filled = { malloc(r->roms.bytes + 1), 0, r->roms.bytes };
	int rc = filled.data == NULL ? -ENOMEM : 0;

	for (struct named e = { 0 }; rc == 0 && named_next(&r->roms, &e);) {
		uint8_t *to = is_all_zero(e.data, e.bytes) ? NULL :
							     named_add(&filled, e.name, e.bytes);

		if (to != NULL)
			memcpy(to, e.data, e.bytes);
	}
	if (rc == 0 && r->firmware.data != NULL)
		rc = qemu_firmware_pack(r->firmware.data, r->firmware.bytes, packed, bytes);
	if (rc == 0)
		rc = qemu_roms_put(packed, bytes, &filled);
	free(filled.data);
	return rc;
}

static void read_devices(struct reader *r)
{
	struct qemu_migration *m = r->m;
	uint8_t *packed = NULL;
	size_t packed_bytes = 0, n = MAGIC_BYTES + 1;

	if (pack_firmware(r, &packed, &packed_bytes) == 0)
		m->state =
			malloc(QEMU_STATE_MAX + packed_bytes + QEMU_FIRMWARE_ROOM + QEMU_TAIL_MAX);
	if (m->state == NULL) {
		FAIL(r, -ENOMEM, "out of memory");
	} else {
		memcpy(m->state, MAGIC, sizeof(MAGIC));
		m->state[MAGIC_BYTES] = FULL;
		n += fread(m->state + n, 1, QEMU_STATE_MAX - n, r->f);
		if (!feof(r->f))
			FAIL(r, -EMSGSIZE,
			     "the state of the guest's devices is larger than %zu MiB",
			     QEMU_STATE_MAX >> 20);
		m->state_bytes =
			packed == NULL ? n : qemu_firmware_put(m->state, n, packed, packed_bytes);
	}
	free(packed);
}

int qemu_migration_read(struct qemu_migration *m, FILE *f, char *err, size_t err_bytes)
{
	struct reader r = { .m = m, .f = f, .err = err, .err_bytes = err_bytes };
	char magic[MAGIC_BYTES] = "";
	uint64_t kind;

	m->state = NULL;
	get(&r, magic, sizeof(magic));
	if (memcmp(magic, MAGIC, sizeof(magic)) != 0)
		FAIL(&r, -EBADMSG, "QEMU has sent no migration stream");
	while (r.rc == 0 && (kind = get_number(&r, 1)) != FULL)
		read_section(&r, kind);
	if (!r.has_main)
		FAIL(&r, -EBADMSG, "the migration stream lacks the guest's memory");
	if (r.rc == 0)
		read_devices(&r);
	free(r.firmware.data);
	free(r.roms.data);
	return r.rc;
}

/* ---- writing ---- */

static void put_number(FILE *f, uint64_t n, size_t bytes)
{
	while (bytes-- > 0)
		putc((uint8_t)(n >> 8 * bytes), f);
}

static void put_name(FILE *f, size_t length_bytes, const char *name)
{
	put_number(f, strlen(name), length_bytes);
	fputs(name, f);
}

static void put_page(FILE *f, const char *name, const uint8_t *block, uint64_t at)
{
	put_number(f, at | RAM_PAGE, 8);
	put_name(f, 1, name);
	(void)fwrite(block + at, 1, REMUS_PAGE_SIZE, f); /* see ferror() */
}

/* A new QEMU's memory is blank. */
static void put_block(FILE *f, const char *name, const uint8_t *data, uint64_t bytes)
{
	for (uint64_t at = 0; at < bytes && !ferror(f); at += REMUS_PAGE_SIZE)
		if (!is_all_zero(data + at, REMUS_PAGE_SIZE))
			put_page(f, name, data, at);
}

/* With their zero pages: an older QEMU has filled its ROMs from files. */
static int put_roms(FILE *f, const struct qemu_migration *m)
{
	struct named_list roms = { malloc(QEMU_ROMS_MAX), 0, QEMU_ROMS_MAX };
	int rc = roms.data == NULL ? -ENOMEM : qemu_roms_get(m->state, m->state_bytes, &roms);

	for (struct named e = { 0 }; rc == 0 && named_next(&roms, &e);)
		for (size_t at = 0; at + REMUS_PAGE_SIZE <= e.bytes; at += REMUS_PAGE_SIZE)
			put_page(f, e.name, e.data, at);
	free(roms.data);
	return rc;
}

/* libvirt starts the QEMU that has saved the state, or a newer one.  0: unknown. */
static uint32_t saved_by(const struct qemu_migration *m)
{
	unsigned int v[3] = { 0 };
	struct qemu_tail t;

	if (qemu_tail_get(m->state, m->state_bytes, &t))
		/* NOLINTNEXTLINE(cert-err34-c): what is missing stays 0 */
		(void)sscanf(t.emulator, "%3u.%3u.%3u", &v[0], &v[1], &v[2]);
	return MACHINE_VERSION(v[0], v[1], v[2]);
}

/* The block is named after the card's PCI address, as the card's section is. */
static void name_vram(const struct qemu_migration *m, char name[NAME_BYTES])
{
	static const char vga[] = "/vga\0\0\0", virtio[] = "/virtio-vga\0\0\0";
	const uint8_t *end = memmem(m->state, m->state_bytes, vga, sizeof(vga)), *at;

	if (end == NULL)
		end = memmem(m->state, m->state_bytes, virtio, sizeof(virtio));
	for (at = end; at != NULL && at > m->state && at[-1] >= '.';)
		at--;
	snprintf(name, NAME_BYTES, "%.*s/vga.vram", (int)(end - at),
		 at != NULL ? (const char *)at : "");
}

int qemu_migration_write(const struct qemu_migration *m, const char *machine, FILE *f)
{
	char vram_block[NAME_BYTES];
	uint8_t *devices;
	size_t bytes;
	int rc = qemu_stream_make(&devices, &bytes, m->state, m->state_bytes, NULL, 0);

	if (rc < 0)
		return rc;
	qemu_vlans_open(devices, bytes, saved_by(m));
	(void)fwrite(MAGIC, 1, MAGIC_BYTES, f); /* the caller checks */
	putc(CONFIGURATION, f);
	put_name(f, 4, machine);
	putc(START, f);
	put_number(f, RAM_SECTION_ID, 4);
	put_name(f, 1, "ram");
	put_number(f, RAM_VERSION, 8);
	put_number(f, m->main_bytes | RAM_SIZES, 8);
	put_name(f, 1, MAIN_BLOCK);
	put_number(f, m->main_bytes, 8);
	put_block(f, MAIN_BLOCK, m->ram, m->main_bytes);
	name_vram(m, vram_block);
	put_block(f, vram_block, m->ram + m->main_bytes, m->vram_bytes);
	rc = put_roms(f, m);
	put_number(f, RAM_END, 8);
	putc(FOOTER, f);
	put_number(f, RAM_SECTION_ID, 4);
	(void)fwrite(devices + MAGIC_BYTES, 1, bytes - MAGIC_BYTES, f); /* the caller checks */
	free(devices);
	return rc;
}
