/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qemu_vlans.h - the VLAN filters of the virtio NICs in a device state.
 *
 * QEMU 7.2 loads such a filter and then empties it (virtio_net_set_features() in
 * hw/net/virtio-net.c), so the guest would be deaf in its VLANs.  The library therefore adds each
 * VLAN again, which changes nothing in a QEMU that has kept them.  Where the library is not, the
 * filter is switched off instead: the guest then drops the frames of other VLANs itself.
 *
 * Pure; takes any bytes (S8).  `stream` is what qemu_stream_make() has made.
 */
#ifndef REMUS_QEMU_VLANS_H
#define REMUS_QEMU_VLANS_H

#include "named_list.h"

/* Bit N % 8 of byte N / 8 lets VLAN N pass. */
#define QEMU_VLANS_BYTES 512

/* Appends each filter that lets a VLAN pass, under the name of its section.  0; -EBADMSG: a NIC's
 * section has an unknown form; -EMSGSIZE.  The other NICs' filters are appended all the same. */
int qemu_vlans_get(const uint8_t *stream, size_t bytes, struct named_list *out);

/* Is a QEMU of this MACHINE_VERSION() known to keep these filters when it loads a guest? */
bool qemu_vlans_are_kept(uint32_t version);

/* Unless it is, switches them off until their drivers start again. */
void qemu_vlans_open(uint8_t *stream, size_t bytes, uint32_t version);

#endif
