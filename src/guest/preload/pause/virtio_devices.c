/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * virtio_devices.c - see virtio_devices.h.  A signature has what virtio_save() reads, in
 * hw/virtio/virtio.c of QEMU 7.2, 10.0 and 11.1:
 *
 *	the objects		status, features, the device's own fields; a serial device's ports
 *	PCI and MSI-X		as QEMU's functions save them
 *	the configuration	a block that the object points to
 *	each queue		by QEMU's getters
 *
 * What a device has elsewhere, such as a NIC's filters or a display's pixels, changes by a request in
 * one of its queues.
 *
 * Of a NIC's frames and a disk's requests, once they are done and no bottom half is due, nothing stays
 * but the queue's index.  That is no part of the signature, and is written into the section.
 */
#include "virtio_devices.h"

#include <endian.h>
#include <fnmatch.h>
#include <string.h>

#include "rpc_preload.h"

#define DEVICES_MAX 64
#define PORTS_MAX 32
#define QUEUES_MAX 1024
#define DATA_QUEUES_MAX 32
#define CONFIG_MAX 256
#define HEAD_BYTES 2048
#define EXPRESS_CONFIG_BYTES 4096
#define WITH_SIGNATURE "virtio-@(net|blk|scsi|rng|serial|balloon|gpu)-device"

IMPORTED char address_space_memory[];
IMPORTED uint32_t address_space_read_full(void *space, uint64_t at, uint64_t attributes, void *to,
					  uint64_t bytes);
IMPORTED void *object_get_root(void);
IMPORTED int object_child_foreach_recursive(void *object, int (*fn)(void *, void *), void *data);
IMPORTED void *object_dynamic_cast(void *object, const char *type);
IMPORTED void *object_resolve_path_component(void *object, const char *name);
IMPORTED void *object_class_by_name(const char *type);
IMPORTED const char *object_get_typename(const void *object);
IMPORTED const char *object_get_canonical_path_component(const void *object);
IMPORTED bool object_property_get_bool(void *object, const char *name, void **error);
IMPORTED void pci_device_save(void *device, void *file);
IMPORTED void msix_save(void *device, void *file);
IMPORTED bool virtio_device_ioeventfd_enabled(void *device);
IMPORTED int virtio_queue_get_num(void *device, int n);
IMPORTED uint16_t virtio_queue_vector(void *device, int n);
IMPORTED uint64_t virtio_queue_get_desc_addr(void *device, int n);
IMPORTED uint64_t virtio_queue_get_avail_addr(void *device, int n);
IMPORTED uint64_t virtio_queue_get_used_addr(void *device, int n);
IMPORTED unsigned int virtio_queue_get_last_avail_idx(void *device, int n);

struct block {
	size_t bytes;
	const void *at;
};

static struct virtio {
	void *pci, *device; /* the first contains the second */
	size_t pci_bytes;
	const struct block *config; /* in `device`; NULL: it has none */
	bool is_serial, is_balloon, is_display, is_express;
	int data_queues;		    /* the first so many */
	uint16_t index_at[DATA_QUEUES_MAX]; /* in the section; 0: not looked for */
	struct bytes signature;
} all[DEVICES_MAX];
static struct block port[PORTS_MAX];
static size_t devices, ports;
static bool need_stop;

/* ---- finding ---- */

/* A class begins with its type (qom/object.c).  0: not known. */
static size_t bytes_of(const char *name)
{
	const struct type {
		const char *name;
		size_t class_bytes, object_bytes;
	} *const *class = object_class_by_name(name);

	return class != NULL && strcmp((*class)->name, name) == 0 ? (*class)->object_bytes : 0;
}

/* What a request changes in a SCSI disk is in that disk's own section. */
static int data_queues_of(void *device)
{
	if (object_dynamic_cast(device, "virtio-blk-device") != NULL ||
	    object_dynamic_cast(device, "virtio-scsi-device") != NULL)
		return DATA_QUEUES_MAX;
	return object_dynamic_cast(device, "virtio-net-device") != NULL ? 2 : 0;
}

static int on_object(void *object, __attribute__((unused)) void *data)
{
	struct virtio *v = &all[devices];

	if (object_dynamic_cast(object, "virtio-serial-port") != NULL)
		port[ports++] = (struct block){ bytes_of(object_get_typename(object)), object };
	if (object_dynamic_cast(object, "virtio-pci") == NULL ||
	    !object_property_get_bool(object, "realized", NULL))
		return ports == PORTS_MAX;
	v->pci = object;
	v->pci_bytes = bytes_of(object_get_typename(object));
	v->device = object_resolve_path_component(object, "virtio-backend");
	if ((uintptr_t)v->device - (uintptr_t)object >= v->pci_bytes)
		return 1;
	v->is_serial = object_dynamic_cast(v->device, "virtio-serial-device") != NULL;
	v->is_balloon = object_dynamic_cast(v->device, "virtio-balloon-device") != NULL;
	v->is_display = object_dynamic_cast(v->device, "virtio-gpu-device") != NULL;
	v->data_queues = data_queues_of(v->device);
	need_stop |= virtio_device_ioeventfd_enabled(v->device) ||
		     object_property_get_bool(v->device, "packed", NULL);
	return ++devices == DEVICES_MAX;
}

bool virtio_devices_find(void)
{
	devices = ports = 0;
	need_stop = false;
	return address_space_memory && address_space_read_full && object_get_root &&
	       object_child_foreach_recursive && object_dynamic_cast &&
	       object_resolve_path_component && object_class_by_name && object_get_typename &&
	       object_get_canonical_path_component && object_property_get_bool && pci_device_save &&
	       msix_save && virtio_device_ioeventfd_enabled && virtio_queue_get_num &&
	       virtio_queue_vector && virtio_queue_get_desc_addr && virtio_queue_get_avail_addr &&
	       virtio_queue_get_used_addr && virtio_queue_get_last_avail_idx &&
	       object_child_foreach_recursive(object_get_root(), on_object, NULL) == 0;
}

bool virtio_devices_need_stop(void)
{
	return need_stop;
}

/* The object has its length and then its address, and the section its length and then its bytes. */
static const struct block *find_config(const struct virtio *v, const struct bytes *saved)
{
	const size_t *word = v->device;

	for (size_t i = bytes_of("device") / sizeof(*word);
	     i + 2 <= bytes_of("virtio-device") / sizeof(*word); i++) {
		const struct block *b = (const void *)&word[i];
		struct {
			uint32_t bytes;
			uint8_t data[CONFIG_MAX];
		} sought = { .bytes = htobe32((uint32_t)b->bytes) };

		if (b->bytes >= 4 && b->bytes <= CONFIG_MAX &&
		    sink_peek(sought.data, b->at, b->bytes) &&
		    memmem(saved->at, saved->n, &sought, sizeof(sought.bytes) + b->bytes) != NULL)
			return b;
	}
	return NULL;
}

struct virtio *virtio_with_signature(const void *device, const struct bytes *saved)
{
	for (struct virtio *v = all; v < all + devices; v++) {
		if (v->device != device ||
		    fnmatch(WITH_SIGNATURE, object_get_typename(device), FNM_EXTMATCH) != 0)
			continue;
		v->signature.n = 0;
		v->config = find_config(v, saved);
		if (v->config != NULL ||
		    object_dynamic_cast(v->device, "virtio-rng-device") != NULL)
			return v;
	}
	return NULL;
}

bool virtio_is_display(const struct virtio *v)
{
	return v != NULL && v->is_display;
}

/* ---- requests in flight ---- */

static bool has_queue(const struct virtio *v, int q)
{
	return q < QUEUES_MAX && virtio_queue_get_num(v->device, q) != 0;
}

static bool queue_rests(void *device, int q)
{
	uint16_t used;

	return virtio_queue_get_desc_addr(device, q) == 0 ||
	       (address_space_read_full(address_space_memory,
					virtio_queue_get_used_addr(device, q) + 2, 0, &used,
					sizeof(used)) == 0 &&
		used == (uint16_t)virtio_queue_get_last_avail_idx(device, q));
}

/* A balloon keeps the buffer for its statistics, also over a `stop`. */
const char *virtio_devices_busy(void)
{
	static char name[64];

	for (const struct virtio *v = all; v < all + devices; v++)
		for (int q = 0; !v->is_balloon && has_queue(v, q); q++)
			if (!queue_rests(v->device, q)) {
				snprintf(name, sizeof(name), "%s (%s)", object_get_typename(v->pci),
					 object_get_canonical_path_component(v->pci));
				return name;
			}
	return NULL;
}

/* ---- signatures ---- */

/* The new signature overwrites the old one, from their first difference on. */
struct signing {
	struct bytes *signature;
	size_t old_bytes;
	bool changed;
};

static void sign(struct signing *s, const void *data, size_t bytes)
{
	struct bytes *b = s->signature;

	s->changed = s->changed || b->n + bytes > s->old_bytes ||
		     memcmp(b->at + b->n, data, bytes) != 0;
	if (s->changed)
		bytes_add(b, data, bytes);
	else
		b->n += bytes;
}

static void sign_queue(struct signing *s, void *device, int q, bool with_index)
{
	const uint64_t words[] = {
		(uint64_t)virtio_queue_get_num(device, q),
		virtio_queue_vector(device, q),
		virtio_queue_get_desc_addr(device, q),
		virtio_queue_get_avail_addr(device, q),
		virtio_queue_get_used_addr(device, q),
		with_index ? virtio_queue_get_last_avail_idx(device, q) : 0,
	};

	sign(s, words, sizeof(words));
}

static bool carries_data(const struct virtio *v, int q)
{
	return q < v->data_queues && virtio_queue_get_desc_addr(v->device, q) != 0;
}

static bool has_changed(struct virtio *v)
{
	static struct bytes pci;
	struct signing s = { &v->signature, v->signature.n, false };
	void *file = sink_begin(&pci);

	v->signature.n = pci.n = 0;
	pci_device_save(v->pci, file);
	msix_save(v->pci, file);
	sink_end();
	v->is_express = pci.n > EXPRESS_CONFIG_BYTES;
	sign(&s, v->pci, v->pci_bytes);
	sign(&s, pci.at, pci.n);
	if (v->config != NULL)
		sign(&s, v->config->at, v->config->bytes);
	for (size_t i = 0; v->is_serial && i < ports; i++)
		sign(&s, port[i].at, port[i].bytes);
	for (int q = 0; has_queue(v, q); q++)
		sign_queue(&s, v->device, q, !carries_data(v, q));
	return s.changed || v->signature.n != s.old_bytes;
}

/* The queues follow PCI's configuration space, which is larger behind a PCIe port. */
size_t virtio_head_bytes(const struct virtio *v)
{
	return HEAD_BYTES + (v != NULL && v->is_express ? EXPRESS_CONFIG_BYTES : 0);
}

/* It follows the queue's size and address.  0: that is not there, or twice. */
static uint16_t find_index(const struct virtio *v, int q, const struct bytes *saved)
{
	const struct __attribute__((packed)) {
		uint32_t size;
		uint64_t address;
	} sought = { htobe32((uint32_t)virtio_queue_get_num(v->device, q)),
		     htobe64(virtio_queue_get_desc_addr(v->device, q)) };
	size_t at = 0;

	if (saved->n > virtio_head_bytes(v))
		at = bytes_find_once(saved->at, virtio_head_bytes(v) - 2, &sought, sizeof(sought));
	return at == 0 ? 0 : (uint16_t)(at + sizeof(sought));
}

bool virtio_update(struct virtio *v, struct bytes *saved)
{
	if (has_changed(v)) {
		memset(v->index_at, 0, sizeof(v->index_at));
		return false;
	}
	for (int q = 0; q < v->data_queues && has_queue(v, q); q++) {
		uint16_t index = htobe16((uint16_t)virtio_queue_get_last_avail_idx(v->device, q));

		if (!carries_data(v, q))
			continue;
		if (v->index_at[q] == 0 && (v->index_at[q] = find_index(v, q, saved)) == 0)
			return false;
		memcpy(saved->at + v->index_at[q], &index, sizeof(index));
	}
	return true;
}
