/* SPDX-License-Identifier: GPL-2.0-or-later */
/* device_state.c - see device_state.h, and qemu_save_device_state() in migration/savevm.c. */
#include "device_state.h"

#include <endian.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "clock_preload.h"
#include "kvm_state.h"
#include "long_arrays.h"
#include "qemu_tables.h"
#include "rpc_preload.h"
#include "run_state.h"
#include "virtio_devices.h"

#define MAGIC "QEVM\0\0\0\3"
#define MAGIC_BYTES 8
#define SECTIONS_MAX 2048
#define HOLES_MAX 4 /* of a section */
#define HOLE_STEP 256
#define COMPARE_NS UINT64_C(10000000000)
#define COUNT_EVERY 100

/* Older versions ignore the last parameter of these two. */
IMPORTED int qemu_save_device_state(void *file, void **error);
IMPORTED int vmstate_save_state(void *file, const void *table, void *device, void *json,
				void **error);
IMPORTED bool vmstate_save_needed(const void *table, void *device);
IMPORTED bool vmstate_section_needed(const void *table, void *device); /* its later name */
IMPORTED void global_state_store_running(void);
IMPORTED void *qemu_add_vm_change_state_handler(void (*fn)(void *, bool, int), void *opaque);

static struct section {
	const struct qemu_entry *entry;
	uint32_t id;	   /* a later entry may have the same address */
	const void *table; /* the entry's, or a faster copy */
	struct virtio *virtio;
	struct vcpu *vcpu;
	struct bytes saved;
	size_t header_bytes, holes;
	size_t file_at; /* after the last short pause */
	struct hole {
		size_t at, bytes;
	} hole[HOLES_MAX];
	bool reused;
} section[SECTIONS_MAX];
static size_t sections;

static const struct qemu_entry *const *entries;
static size_t file_bytes; /* 0: not known */
static uint64_t compare_ns;
static int state_running, state_paused;
static bool is_new, always_compares;

/* ---- the hardware ---- */

/* QEMU may write the file itself now.  And the guest may do anything before the next short pause. */
static void on_state(__attribute__((unused)) void *data, __attribute__((unused)) bool running,
		     __attribute__((unused)) int state)
{
	file_bytes = 0;
}

static bool begin(void)
{
	state_running = run_state_named("running");
	state_paused = run_state_named("paused");
	if (state_running < 0 || state_paused < 0 || !qemu_save_device_state ||
	    !vmstate_save_state || (!vmstate_save_needed && !vmstate_section_needed) ||
	    !global_state_store_running || !qemu_add_vm_change_state_handler || !sink_open())
		return false;
	qemu_add_vm_change_state_handler(on_state, NULL);
	always_compares = getenv(COMPARE_ENV) != NULL;
	entries = qemu_entries_find();
	return entries != NULL;
}

static bool sections_are_known(void)
{
	const struct qemu_entry *e = *entries;

	for (const struct section *s = section; s < section + sections; s++, e = e->next)
		if (e == NULL || e != s->entry || e->id != s->id)
			return false;
	return e == NULL;
}

enum rpc_obstacle device_state_follow_hardware(void)
{
	const struct qemu_entry *e;

	if (entries == NULL && !begin())
		return RPC_UNKNOWN_QEMU;
	if (sections_are_known())
		return RPC_NO_OBSTACLE;
	long_arrays_forget();
	for (e = *entries, sections = 0; e != NULL && sections < SECTIONS_MAX; e = e->next) {
		struct section *s = &section[sections++];

		*s = (struct section){ e, e->id, long_arrays_join(e->table), .saved = s->saved };
	}
	is_new = true;
	compare_ns = 0;
	if (e != NULL || !virtio_devices_find())
		return RPC_UNKNOWN_QEMU;
	return virtio_devices_need_stop() ? RPC_IOEVENTFDS : RPC_NO_OBSTACLE;
}

/* ---- a section ---- */

static void add_number(struct bytes *b, uint32_t n)
{
	n = htobe32(n);
	bytes_add(b, &n, sizeof(n));
}

static void add_header(struct section *s)
{
	uint8_t length = (uint8_t)strlen(s->entry->name);

	bytes_add(&s->saved, "\4", 1);
	add_number(&s->saved, s->id);
	bytes_add(&s->saved, &length, 1);
	bytes_add(&s->saved, s->entry->name, length);
	add_number(&s->saved, s->entry->instance);
	add_number(&s->saved, s->entry->version);
	s->header_bytes = s->saved.n;
}

static void find_holes(struct section *s)
{
	static const uint8_t zero[HOLE_STEP];
	struct hole *h = NULL;

	for (size_t at = virtio_head_bytes(s->virtio); at + HOLE_STEP < s->saved.n;
	     at += HOLE_STEP) {
		if (memcmp(s->saved.at + at, zero, HOLE_STEP) != 0) {
			h = NULL;
		} else if (h != NULL) {
			h->bytes += HOLE_STEP;
		} else if (s->holes < HOLES_MAX) {
			h = &s->hole[s->holes++];
			*h = (struct hole){ at, HOLE_STEP };
		}
	}
}

static bool save_section(struct section *s)
{
	const struct qemu_entry *e = s->entry;
	void *error = NULL;
	int rc;

	if (s->vcpu != NULL)
		s->reused = kvm_state_update(s->vcpu, &s->saved);
	else
		s->reused = s->virtio != NULL && virtio_update(s->virtio, &s->saved);
	s->reused &= file_bytes != 0;
	if (s->reused)
		return true;
	s->saved.n = s->header_bytes = s->holes = 0;
	if (e->table == NULL ||
	    !(vmstate_save_needed ? vmstate_save_needed : vmstate_section_needed)(e->table,
										  e->device))
		return true;
	add_header(s);
	rc = vmstate_save_state(sink_begin(&s->saved), s->table, e->device, NULL, &error);
	sink_end();
	bytes_add(&s->saved, "\x7e", 1);
	add_number(&s->saved, s->id);
	if (is_new) {
		s->virtio = virtio_with_signature(e->device, &s->saved);
		s->vcpu = strcmp(e->name, "cpu") == 0 ? kvm_state_vcpu(e->device) : NULL;
	}
	if (s->vcpu != NULL)
		kvm_state_saved(s->vcpu, &s->saved);
	else
		find_holes(s);
	return rc == 0;
}

static bool save_sections(void)
{
	bool good = true;

	for (struct section *s = section; good && s < section + sections; s++)
		good = save_section(s);
	is_new = false;
	return good && !sink_has_failed();
}

/* A save between a DMA command and the start of its transfer marks the command for a retry, also in
 * the running device (ide_bmdma_pre_save() in hw/ide/pci.c).  If the mark stayed, a later takeover
 * would repeat a command that has long ended. */
bool device_state_restarts_ide(void)
{
	static const char mark[] = "\5\15ide_bus/error";

	for (const struct section *s = section; s < section + sections; s++) {
		const char *name = strrchr(s->entry->name, '/');

		if (name != NULL && strcmp(name, "/ide") == 0)
			return memmem(s->saved.at, s->saved.n, mark, sizeof(mark) - 1) != NULL;
	}
	return false;
}

/* ---- the comparison ---- */

/* What QEMU has saved twice may differ by its time, such as the RTC and KVM's timers. */
static const char *first_difference(const struct bytes *whole)
{
	/* QEMU 11 writes the magic elsewhere. */
	size_t at = whole->n > MAGIC_BYTES && memcmp(whole->at, MAGIC, MAGIC_BYTES) == 0 ?
			    MAGIC_BYTES :
			    0;

	for (const struct section *s = section; s < section + sections; at += s++->saved.n) {
		size_t ours = s->reused || s->table != s->entry->table ? s->saved.n :
									 s->header_bytes;

		if (at + s->saved.n >= whole->n ||
		    (ours > 0 && memcmp(whole->at + at, s->saved.at, ours) != 0))
			return s->entry->name;
	}
	return at + 1 == whole->n ? NULL : "the end";
}

static enum rpc_obstacle save_both_ways(void)
{
	static struct bytes whole;
	static unsigned long count, reused;
	const char *differs;
	void *error = NULL;
	int rc;

	whole.n = 0;
	rc = qemu_save_device_state(sink_begin(&whole), &error);
	sink_end();
	if (rc != 0 || !save_sections())
		return RPC_SAVE_FAILS;
	differs = first_difference(&whole);
	if (differs != NULL) {
		fprintf(stderr, "libremus-track: QEMU's own save differs at %s\n", differs);
		return RPC_SAVE_DIFFERS;
	}
	for (const struct section *s = section; s < section + sections; s++)
		reused += s->reused;
	if (!always_compares)
		compare_ns = clock_page_now_ns() + COMPARE_NS;
	else if (++count % COUNT_EVERY == 0)
		fprintf(stderr, "libremus-track: %lu saves were equal, with %lu reused sections\n",
			count, reused);
	return RPC_NO_OBSTACLE;
}

/* ---- the file ---- */

static size_t bytes_without_holes(const struct section *s)
{
	size_t bytes = s->saved.n;

	for (const struct hole *h = s->hole; h < s->hole + s->holes; h++)
		bytes -= h->bytes;
	return bytes;
}

/* qemu_stream.h has the format. */
static void add_list_of_holes(struct bytes *stream)
{
	size_t at = MAGIC_BYTES, left_out = 0;

	bytes_add(stream, "QEVZ", 4);
	for (const struct section *s = section; s < section + sections; at += s++->saved.n)
		for (const struct hole *h = s->hole; h < s->hole + s->holes; h++) {
			add_number(stream, (uint32_t)(at + h->at - left_out));
			add_number(stream, (uint32_t)h->bytes);
			left_out += h->bytes;
		}
	add_number(stream, 0);
}

static void add_without_holes(struct bytes *stream, const struct section *s)
{
	size_t at = 0;

	for (const struct hole *h = s->hole; h < s->hole + s->holes; h++) {
		bytes_add(stream, s->saved.at + at, h->at - at);
		at = h->at + h->bytes;
	}
	bytes_add(stream, s->saved.at + at, s->saved.n - at);
}

static bool flush(int fd, struct bytes *stream)
{
	bool good = pwrite(fd, stream->at, stream->n, (off_t)file_bytes) == (ssize_t)stream->n;

	file_bytes += stream->n;
	stream->n = 0;
	return good;
}

/* An unchanged display, of several megabytes, stays in the file from the pause before.  After its first
 * `stop`, QEMU reads kvmclock only there (kvmclock_pre_save()). */
static bool write_file(int fd)
{
	static struct bytes stream;
	size_t before = file_bytes;
	bool good = true;

	file_bytes = 0;
	add_list_of_holes(&stream);
	bytes_add(&stream, MAGIC, MAGIC_BYTES);
	for (struct section *s = section; s < section + sections; s++) {
		size_t at = file_bytes + stream.n;

		if (s->saved.n == 0)
			continue;
		if (strcmp(s->entry->name, "kvmclock") == 0)
			good &= kvmclock_save(s->saved.at + s->header_bytes);
		if (s->reused && virtio_is_display(s->virtio) && s->file_at == at) {
			good &= flush(fd, &stream);
			file_bytes += bytes_without_holes(s);
		} else {
			add_without_holes(&stream, s);
		}
		s->file_at = at;
	}
	bytes_add(&stream, "", 1);
	return flush(fd, &stream) && good && !sink_has_failed() &&
	       (file_bytes == before || ftruncate(fd, (off_t)file_bytes) == 0);
}

/*
 * Devices expect to be saved in a paused machine, and SCSI devices assert that
 * (scsi_device_for_each_req_sync() in hw/scsi/scsi-bus.c of QEMU 10.0 and 11.1).  The vCPUs are read
 * before: QEMU keeps a TSC that it reads in a paused machine until the next `cont` (kvm_get_msrs()).
 */
enum rpc_obstacle device_state_save(int fd)
{
	bool compares = clock_page_now_ns() >= compare_ns;
	enum rpc_obstacle o;

	global_state_store_running();
	if (!kvm_state_read_vcpus(compares))
		return RPC_SAVE_FAILS;
	runstate_set(state_paused);
	if (compares)
		o = save_both_ways();
	else
		o = save_sections() ? RPC_NO_OBSTACLE : RPC_SAVE_FAILS;
	runstate_set(state_running);
	return o != RPC_NO_OBSTACLE || write_file(fd) ? o : RPC_SAVE_FAILS;
}
