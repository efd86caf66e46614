/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qemu_stream.c - see qemu_stream.h.  The format is that of QEMU's
 * migration/savevm.c and migration/ram.c, unchanged from 7.2 to 11; all integers
 * are big-endian.
 */
#include "qemu_stream.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "page.h"
#include "qemu_firmware.h"
#include "util.h"

#define HEADER_BYTES 8
#define HOLES_BYTES_MAX ((size_t)64 << 20)
#define END_MARK 0
#define SECTION_FULL 4
#define SECTION_FOOTER 0x7e
#define RAM_VERSION 4
#define RAM_PAGE 0x08 /* in the low bits of an offset */
#define RAM_END 0x10
#define RAM_SECTION_ID 0x7265 /* any number will do */
#define FIRMWARE_BLOCK "pc.bios"

/* Behind the tail's text: its length and this. */
#define TAIL_MARK "remus-vm"
#define TAIL_END_BYTES (1 + sizeof(TAIL_MARK) - 1)
/* Behind the firmware: its length, 4 bytes, and this. */
#define FIRMWARE_MARK "remus-fw"
#define FIRMWARE_END_BYTES (4 + sizeof(FIRMWARE_MARK) - 1)
/* Behind the CPU's words: their number, 1 byte, and this.  A word is the leaf, 4 bytes; subleaf
 * and register, 1 each; and the bits, 4. */
#define CPU_MARK "remus-cp"
#define CPU_END_BYTES (1 + sizeof(CPU_MARK) - 1)
#define CPU_WORD_BYTES ((size_t)10)
/* After the devices: the empty drives, 2 bytes; the devices' number, 1 byte; and this.  A device is
 * its id, 2 bytes, and its digest, 4. */
#define DEVICES_MARK "remus-dv"
#define DEVICES_END_BYTES (3 + sizeof(DEVICES_MARK) - 1)
#define DEVICE_BYTES ((size_t)6)

static const uint8_t header[HEADER_BYTES] = { 'Q', 'E', 'V', 'M', 0, 0, 0, 3 };

static uint8_t *put_be(uint8_t *p, uint64_t v, size_t bytes)
{
	for (size_t i = bytes; i > 0; i--)
		*p++ = (uint8_t)(v >> (8 * (i - 1)));
	return p;
}

static uint8_t *put_name(uint8_t *p, const char *name)
{
	size_t len = strlen(name);

	*p++ = (uint8_t)len;
	memcpy(p, name, len);
	return p + len;
}

/* ---- the firmware ---- */

static uint8_t *begin_ram(uint8_t *p)
{
	p = put_be(p, SECTION_FULL, 1);
	p = put_be(p, RAM_SECTION_ID, 4);
	p = put_name(p, "ram");
	p = put_be(p, 0, 4); /* instance */
	return put_be(p, RAM_VERSION, 4);
}

static uint8_t *end_ram(uint8_t *p)
{
	p = put_be(p, RAM_END, 8);
	p = put_be(p, SECTION_FOOTER, 1);
	return put_be(p, RAM_SECTION_ID, 4);
}

/* Pages of zeroes are left out: the block is empty. */
static uint8_t *put_firmware(uint8_t *p, const uint8_t *data, size_t bytes)
{
	p = begin_ram(p);
	for (size_t at = 0; at < bytes; at += REMUS_PAGE_SIZE) {
		if (is_all_zero(data + at, REMUS_PAGE_SIZE))
			continue;
		p = put_be(p, at | RAM_PAGE, 8);
		p = put_name(p, FIRMWARE_BLOCK);
		memcpy(p, data + at, REMUS_PAGE_SIZE);
		p += REMUS_PAGE_SIZE;
	}
	return end_ram(p);
}

size_t qemu_stream_add_pages(uint8_t *state, size_t bytes, const char (*name)[QEMU_BLOCK_NAME_BYTES],
			     unsigned int n, uint8_t **page)
{
	uint8_t *p = begin_ram(state + bytes - 1);

	for (unsigned int i = 0; i < n; i++) {
		page[i] = put_name(put_be(p, RAM_PAGE, 8), name[i]);
		p = page[i] + REMUS_PAGE_SIZE;
	}
	return (size_t)(put_be(end_ram(p), END_MARK, 1) - state);
}

static size_t firmware_room(size_t bytes)
{
	return 64 + bytes / REMUS_PAGE_SIZE *
			    (REMUS_PAGE_SIZE + 9 + sizeof(FIRMWARE_BLOCK));
}

/* ---- ACPI ---- */

/* Section "acpi_build" has one byte: the tables are made.  They are, but in the
 * memory of the QEMU that saved this. */
static void forget_tables(uint8_t *sections, size_t bytes)
{
	static const uint8_t name[] = "\x0a" "acpi_build\0\0\0\0\0\0\0\1";
	const size_t name_bytes = sizeof(name) - 1;
	uint8_t *at = memmem(sections, bytes, name, name_bytes);
	size_t left;

	if (at == NULL || at < sections + 5 || at[-5] != SECTION_FULL)
		return;
	left = bytes - (size_t)(at - sections) - name_bytes;
	/* the byte, and a footer with the section's number */
	if (left >= 6 && at[name_bytes + 1] == SECTION_FOOTER &&
	    memcmp(at + name_bytes + 2, at - 4, 4) == 0)
		at[name_bytes] = 0;
}

static int make(uint8_t **out, size_t *out_bytes, const void *state,
		size_t bytes, const uint8_t *firmware, size_t firmware_bytes)
{
	uint8_t *buf, *p;

	buf = malloc(bytes + firmware_room(firmware_bytes));
	if (buf == NULL)
		return -ENOMEM;
	memcpy(buf, header, HEADER_BYTES);
	p = buf + HEADER_BYTES;
	if (firmware_bytes > 0)
		p = put_firmware(p, firmware, firmware_bytes);
	bytes -= HEADER_BYTES;
	memcpy(p, (const uint8_t *)state + HEADER_BYTES, bytes);
	forget_tables(p, bytes);
	*out = buf;
	*out_bytes = (size_t)(p - buf) + bytes;
	return 0;
}

static int make_of_whole(uint8_t **out, size_t *out_bytes, const void *state, size_t bytes,
			 const uint8_t *firmware, size_t firmware_bytes)
{
	const uint8_t *packed;
	uint8_t *guests = NULL;
	size_t n;
	int rc = 0;

	if (bytes <= HEADER_BYTES || memcmp(state, header, HEADER_BYTES) != 0)
		return -EBADMSG;
	if (qemu_firmware_get(state, bytes, &packed, &n))
		rc = qemu_firmware_unpack(packed, n, &guests, &n);
	if (rc == -EBADMSG)
		rc = 0; /* a takeover is worth more than a reboot */
	if (guests != NULL && (firmware == NULL || n == firmware_bytes)) {
		firmware = guests;
		firmware_bytes = n;
	}
	if (rc == 0)
		rc = make(out, out_bytes, state, bytes, firmware,
			  firmware_bytes);
	free(guests);
	return rc;
}

static uint32_t get_be32(const uint8_t *p)
{
	return (uint32_t)p[0] << 24 | (uint32_t)p[1] << 16 | (uint32_t)p[2] << 8 | p[3];
}

static bool has_holes(const void *state, size_t bytes)
{
	return bytes > 4 && memcmp(state, "QEVZ", 4) == 0;
}

/* `list`: after the "QEVZ".  Returns what follows the list; NULL if that is malformed. */
static const uint8_t *count_zeroes(const uint8_t *list, const uint8_t *end, size_t *zeroes)
{
	size_t from = 0;

	for (*zeroes = 0; end - list >= 8 && get_be32(list) > from; list += 8) {
		from = get_be32(list);
		*zeroes += get_be32(list + 4);
	}
	return end - list < 8 || get_be32(list) != 0 || from > (size_t)(end - list) - 4 ? NULL :
											  list + 4;
}

size_t qemu_stream_whole_bytes(const uint8_t *state, size_t bytes)
{
	const uint8_t *end = state + bytes, *rest;
	size_t zeroes;

	if (!has_holes(state, bytes) || (rest = count_zeroes(state + 4, end, &zeroes)) == NULL)
		return bytes;
	return (size_t)(end - rest) + zeroes;
}

static int fill_holes(uint8_t **out, size_t *out_bytes, const uint8_t *list, const uint8_t *end)
{
	size_t zeroes, from;
	const uint8_t *rest = count_zeroes(list, end, &zeroes);
	uint8_t *to;

	if (rest == NULL || zeroes > HOLES_BYTES_MAX)
		return -EBADMSG;
	*out_bytes = (size_t)(end - rest) + zeroes;
	to = *out = calloc(1, *out_bytes);
	if (to == NULL)
		return -ENOMEM;
	for (from = 0; list + 4 < rest; from = get_be32(list), list += 8)
		to = (uint8_t *)mempcpy(to, rest + from, get_be32(list) - from) + get_be32(list + 4);
	memcpy(to, rest + from, (size_t)(end - rest) - from);
	return 0;
}

int qemu_stream_make(uint8_t **out, size_t *out_bytes, const void *state, size_t bytes,
		     const uint8_t *firmware, size_t firmware_bytes)
{
	const uint8_t *at = state;
	uint8_t *whole = NULL;
	int rc = 0;

	if (has_holes(state, bytes))
		rc = fill_holes(&whole, &bytes, at + 4, at + bytes);
	if (rc == 0)
		rc = make_of_whole(out, out_bytes, whole != NULL ? whole : at, bytes, firmware,
				   firmware_bytes);
	free(whole);
	return rc;
}

/* ---- sections ---- */

/* Its kind, its number, and the length of its name. */
#define SECTION_HEAD_BYTES 6

static bool begins_section(const uint8_t *p, const uint8_t *end)
{
	if (end - p < SECTION_HEAD_BYTES || p[0] != SECTION_FULL || p[5] == 0 ||
	    end - p < SECTION_HEAD_BYTES + p[5])
		return false;
	for (unsigned int i = 0; i < p[5]; i++)
		if (p[SECTION_HEAD_BYTES + i] < ' ' || p[SECTION_HEAD_BYTES + i] > '~')
			return false;
	return true;
}

/* A section has no length, but a footer with its number.  NULL: no other follows. */
static uint8_t *next_section(uint8_t *p, const uint8_t *end)
{
	const uint8_t footer[] = { SECTION_FOOTER, p[1], p[2], p[3], p[4] };

	while ((p = memmem(p, (size_t)(end - p), footer, sizeof(footer))) != NULL) {
		p += sizeof(footer);
		if (begins_section(p, end))
			return p;
	}
	return NULL;
}

size_t qemu_stream_drop_virtio(uint8_t *stream, size_t bytes)
{
	uint8_t *p = stream + HEADER_BYTES, *to = p, *next;
	const uint8_t *end = stream + bytes;

	if (bytes < HEADER_BYTES)
		return bytes;
	for (; begins_section(p, end) && (next = next_section(p, end)) != NULL; p = next) {
		if (memmem(p + SECTION_HEAD_BYTES, p[5], "/virtio-", 8) != NULL)
			continue;
		memmove(to, p, (size_t)(next - p));
		to += next - p;
	}
	memmove(to, p, (size_t)(end - p));
	return bytes - (size_t)(p - to);
}

/* ---- the clock ---- */

/* Section "timer", version 2, has the TSC of TCG, 8 unused bytes and the clock (vmstate_timers in
 * system/cpu-timers.c).  It is among the first. */
bool qemu_stream_clock(const void *state, size_t bytes, uint64_t *ns)
{
	static const uint8_t name[] = "\x05" "timer\0\0\0\0\0\0\0\2";
	const size_t clock_at = sizeof(name) - 1 + 16;
	const uint8_t *begin = state, *at = memmem(state, bytes, name, sizeof(name) - 1);

	if (at == NULL || at - begin < 5 || at[-5] != SECTION_FULL ||
	    bytes - (size_t)(at - begin) < clock_at + 8)
		return false;
	*ns = 0;
	for (size_t i = 0; i < 8; i++)
		*ns = *ns << 8 | at[clock_at + i];
	return true;
}

/* Every q35 has the TCO timer.  Its deadline follows 18 bytes of registers, and is -1 while it is
 * stopped (vmstate_tco_io_sts in hw/acpi/ich9_tco.c). */
static bool tco_runs(const uint8_t *state, size_t bytes)
{
	static const uint8_t name[] = "\x0b" "ich9_pm/tco\0\0\0\1";
	const size_t deadline_at = sizeof(name) - 1 + 18;
	const uint8_t *at = memmem(state, bytes, name, sizeof(name) - 1);

	return at != NULL && bytes - (size_t)(at - state) > deadline_at && at[deadline_at] != 0xff;
}

/* The other two of x86 are the sections "ib700_wdt" and "i6300esb_wdt" (hw/watchdog/). */
bool qemu_stream_watchdog(const void *state, size_t bytes)
{
	return memmem(state, bytes, "ib700_wdt", 9) != NULL ||
	       memmem(state, bytes, "i6300esb_wdt", 12) != NULL || tco_runs(state, bytes);
}

/* ---- the tail ---- */

#define STAMP_BYTES (sizeof("stopped=.\n") + 32)
#define RESIZES_BYTES sizeof("resizes=ffff\n")
#define EXTRAS_BYTES sizeof("extras=ffffffff\n")

size_t qemu_tail_put(uint8_t out[QEMU_TAIL_MAX], const struct qemu_tail *t)
{
	int n = snprintf((char *)out, QEMU_TAIL_MAX, "machine=%s\nemulator=%s\n%s",
			 t->machine, t->emulator, t->self_contained ? "links=no\n" : "");

	_Static_assert(sizeof(t->machine) + sizeof(t->emulator) + 32 + STAMP_BYTES +
				       RESIZES_BYTES + EXTRAS_BYTES + TAIL_END_BYTES <= QEMU_TAIL_MAX,
		       "both fit");
	if (t->stamp.clock != 0)
		n += snprintf((char *)out + n, STAMP_BYTES, "stopped=%016" PRIx64 ".%016" PRIx64 "\n",
			      t->stamp.clock, t->stamp.ns);
	if (t->resizes != 0)
		n += snprintf((char *)out + n, RESIZES_BYTES, "resizes=%x\n", t->resizes);
	if (t->extras != 0)
		n += snprintf((char *)out + n, EXTRAS_BYTES, "extras=%x\n", t->extras);
	out[n] = (uint8_t)n;
	memcpy(out + n + 1, TAIL_MARK, TAIL_END_BYTES - 1);
	return (size_t)n + TAIL_END_BYTES;
}

/* The value of a line "key=value" in text; false: none that fits and can stand
 * on a command line. */
static bool value_of(const char *text, const char *key, char *out,
		     size_t out_bytes)
{
	const char *v = strstr(text, key);
	size_t n;

	if (v == NULL || (v != text && v[-1] != '\n'))
		return false;
	v += strlen(key);
	n = strspn(v, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
		      "0123456789.-_+~");
	if (n == 0 || n >= out_bytes || v[n] != '\n')
		return false;
	memcpy(out, v, n);
	out[n] = '\0';
	return true;
}

static struct time_stamp stamp_of(const char *text)
{
	static const char digits[] = "0123456789abcdef";
	char v[STAMP_BYTES];

	if (!value_of(text, "stopped=", v, sizeof(v)) || strspn(v, digits) != 16 || v[16] != '.' ||
	    strspn(v + 17, digits) != 16)
		return (struct time_stamp){ 0 };
	return (struct time_stamp){ strtoull(v, NULL, 16), strtoull(v + 17, NULL, 16) };
}

/* Where its text begins, of *n bytes; NULL: there is none. */
static const uint8_t *find_tail(const void *state, size_t bytes, size_t *n)
{
	const uint8_t *end = (const uint8_t *)state + bytes;

	if (bytes < TAIL_END_BYTES ||
	    memcmp(end - TAIL_END_BYTES + 1, TAIL_MARK, TAIL_END_BYTES - 1) != 0)
		return NULL;
	*n = end[-(ptrdiff_t)TAIL_END_BYTES];
	return *n + TAIL_END_BYTES > bytes ? NULL : end - TAIL_END_BYTES - *n;
}

bool qemu_tail_get(const void *state, size_t bytes, struct qemu_tail *out)
{
	char text[256], count[5], distance[9];
	size_t n;
	const uint8_t *at = find_tail(state, bytes, &n);

	if (at == NULL)
		return false;
	memcpy(text, at, n);
	text[n] = '\0';
	out->stamp = stamp_of(text);
	out->resizes = value_of(text, "resizes=", count, sizeof(count)) ?
			       (uint16_t)strtoul(count, NULL, 16) : 0;
	out->extras = value_of(text, "extras=", distance, sizeof(distance)) ?
			      (uint32_t)strtoul(distance, NULL, 16) : 0;
	out->self_contained = strstr(text, "\nlinks=no\n") != NULL;
	return value_of(text, "machine=", out->machine, sizeof(out->machine)) &&
	       value_of(text, "emulator=", out->emulator,
			sizeof(out->emulator));
}

const uint8_t *qemu_tail_extras(const void *state, size_t bytes, size_t *room)
{
	struct qemu_tail t;
	const uint8_t *tail;
	size_t n;

	if (!qemu_tail_get(state, bytes, &t) || t.extras == 0)
		return NULL;
	tail = find_tail(state, bytes, &n);
	*room = t.extras;
	return t.extras <= (size_t)(tail - (const uint8_t *)state) ? tail - t.extras : NULL;
}

/* ---- the firmware that goes with the state ---- */

size_t qemu_firmware_put(uint8_t *state, size_t bytes, const uint8_t *packed,
			 size_t packed_bytes)
{
	size_t at = (bytes + REMUS_PAGE_SIZE - 1) / REMUS_PAGE_SIZE *
		    REMUS_PAGE_SIZE;
	uint8_t *p = state + at + packed_bytes;

	_Static_assert(REMUS_PAGE_SIZE + FIRMWARE_END_BYTES <=
			       QEMU_FIRMWARE_ROOM, "both fit");
	memset(state + bytes, 0, at - bytes);
	memcpy(state + at, packed, packed_bytes);
	p = put_be(p, packed_bytes, 4);
	memcpy(p, FIRMWARE_MARK, sizeof(FIRMWARE_MARK) - 1);
	return at + packed_bytes + FIRMWARE_END_BYTES;
}

bool qemu_firmware_get(const void *state, size_t bytes, const uint8_t **packed,
		       size_t *packed_bytes)
{
	const uint8_t *end;
	size_t n, before;

	end = find_tail(state, bytes, &n);
	if (end == NULL)
		return false;
	before = (size_t)(end - (const uint8_t *)state);
	if (before < FIRMWARE_END_BYTES ||
	    memcmp(end - FIRMWARE_END_BYTES + 4, FIRMWARE_MARK,
		   FIRMWARE_END_BYTES - 4) != 0)
		return false;
	end -= FIRMWARE_END_BYTES;
	n = (size_t)end[0] << 24 | (size_t)end[1] << 16 | (size_t)end[2] << 8 |
	    end[3];
	if (n > before - FIRMWARE_END_BYTES)
		return false;
	*packed = end - n;
	*packed_bytes = n;
	return true;
}

/* ---- the CPU features that go with the state ---- */

/* They end with a page, where the firmware begins: a reader finds them from there. */
size_t qemu_cpu_put(uint8_t *state, size_t bytes, const struct qemu_cpu *cpu)
{
	size_t n = cpu->n * CPU_WORD_BYTES + CPU_END_BYTES;
	size_t end = (bytes + n + REMUS_PAGE_SIZE - 1) / REMUS_PAGE_SIZE * REMUS_PAGE_SIZE;
	uint8_t *p = state + end - n;

	_Static_assert(REMUS_PAGE_SIZE + QEMU_CPU_WORDS_MAX * CPU_WORD_BYTES + CPU_END_BYTES <=
			       QEMU_CPU_ROOM, "both fit");
	memset(state + bytes, 0, end - n - bytes);
	for (unsigned int i = 0; i < cpu->n; i++) {
		p = put_be(p, cpu->word[i].leaf, 4);
		p = put_be(p, cpu->word[i].subleaf, 1);
		p = put_be(p, cpu->word[i].reg, 1);
		p = put_be(p, cpu->word[i].bits, 4);
	}
	p = put_be(p, cpu->n, 1);
	memcpy(p, CPU_MARK, CPU_END_BYTES - 1);
	return end;
}

/* The bytes up to the end of the CPU features; 0: there are none. */
static size_t cpu_end(const void *state, size_t bytes)
{
	const uint8_t *end;
	size_t n, before;

	if (!qemu_firmware_get(state, bytes, &end, &n))
		end = find_tail(state, bytes, &n);
	before = end == NULL ? 0 : (size_t)(end - (const uint8_t *)state);
	if (before < CPU_END_BYTES ||
	    memcmp(end - CPU_END_BYTES + 1, CPU_MARK, CPU_END_BYTES - 1) != 0)
		return 0;
	return before;
}

void qemu_cpu_get(const void *state, size_t bytes, struct qemu_cpu *out)
{
	size_t n, before = cpu_end(state, bytes);
	const uint8_t *end, *p;

	out->n = 0;
	if (before == 0)
		return;
	end = (const uint8_t *)state + before - CPU_END_BYTES;
	n = end[0];
	if (n > QEMU_CPU_WORDS_MAX || n * CPU_WORD_BYTES > before - CPU_END_BYTES)
		return;
	for (p = end - n * CPU_WORD_BYTES; p < end; p += CPU_WORD_BYTES)
		out->word[out->n++] =
			(struct qemu_cpu_word){ get_be32(p), p[4], p[5], get_be32(p + 6) };
}

/* ---- the devices that go with the state ---- */

/* They end with a page, so the CPU features take exactly the next one.  Without a list, that place
 * is inside QEMU's sections, where a guest could forge one; it would only spoil its own takeover. */
size_t qemu_devices_put(uint8_t *state, size_t bytes, const struct qemu_devices *list)
{
	size_t n = list->n * DEVICE_BYTES + DEVICES_END_BYTES;
	size_t end = (bytes + n + REMUS_PAGE_SIZE - 1) / REMUS_PAGE_SIZE * REMUS_PAGE_SIZE;
	uint8_t *p = state + end - n;

	_Static_assert(QEMU_CPU_WORDS_MAX * CPU_WORD_BYTES + CPU_END_BYTES <= REMUS_PAGE_SIZE,
		       "the CPU features take one page");
	if (list->n == 0 && list->empty == 0)
		return bytes;
	memset(state + bytes, 0, end - n - bytes);
	for (unsigned int i = 0; i < list->n; i++) {
		p = put_be(p, list->device[i].id, 2);
		p = put_be(p, list->device[i].digest, 4);
	}
	p = put_be(p, list->empty, 2);
	p = put_be(p, list->n, 1);
	memcpy(p, DEVICES_MARK, sizeof(DEVICES_MARK) - 1);
	return end;
}

void qemu_devices_get(const void *state, size_t bytes, struct qemu_devices *out)
{
	size_t before = cpu_end(state, bytes);
	const uint8_t *end, *p;

	*out = (struct qemu_devices){ 0 };
	if (before < 2 * (size_t)REMUS_PAGE_SIZE)
		return;
	end = (const uint8_t *)state + before - REMUS_PAGE_SIZE - DEVICES_END_BYTES;
	if (memcmp(end + 3, DEVICES_MARK, sizeof(DEVICES_MARK) - 1) != 0 ||
	    end[2] > QEMU_DEVICES_MAX)
		return;
	out->empty = (uint16_t)(end[0] << 8 | end[1]);
	for (p = end - end[2] * DEVICE_BYTES; p < end; p += DEVICE_BYTES)
		out->device[out->n++] =
			(struct qemu_device){ (uint16_t)(p[0] << 8 | p[1]), get_be32(p + 2) };
}
