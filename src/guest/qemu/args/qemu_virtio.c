/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qemu_virtio.c - virtio devices without ioeventfds.
 *
 * QEMU removes the ioeventfds of every queue at `stop` and registers new ones at `cont`
 * (virtio_pci_vmstate_change() in hw/virtio/virtio-pci.c).  KVM_IOEVENTFD can wait for an SRCU
 * grace period, and a disk has a queue for each vCPU.  Without ioeventfds the vCPU's thread
 * submits the requests itself, and a pause has nothing to remove.
 * A short pause would leave them, but a notification or an interrupt may wait in one, where no saved
 * state has it.
 *
 * The property is a flag of the PCI proxy.  The guest does not see it and no saved state holds it,
 * so it is no part of the fingerprint, and the two nodes may differ in it.  A QEMU with
 * ioeventfds leaves no notification unserved when it stops
 * (virtio_bus_cleanup_host_notifier() in hw/virtio/virtio-bus.c).
 *
 * All of this was read in QEMU 7.2, 10.0 and 11.1.
 */
#include "qemu_virtio.h"

#include "machine_id.h"
#include "util.h"

/* The kinds that remusd creates or qemu_args.c allows.  Input devices use no ioeventfds and lack
 * the property, so a -global for their common parent virtio-pci would be fatal to them. */
static const char *const kinds[] = { "net", "blk", "scsi", "rng" };

void qemu_virtio_words(struct qemu_words *w, uint32_t version)
{
	/* The base type includes the transitional and non-transitional variants. */
	for (size_t i = 0; i < ARRAY_LEN(kinds); i++)
		qemu_option(w, "-global", "virtio-%s-pci-base.ioeventfd=off", kinds[i]);
	/* It has got the property with its vectors (hw_compat_9_2 in hw/core/machine.c). */
	if (version >= MACHINE_VERSION(10, 0, 0))
		qemu_option(w, "-global", "virtio-balloon-pci-base.ioeventfd=off");
}
