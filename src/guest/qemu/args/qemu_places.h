/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qemu_places.h - where the guest sees a device: `at` of remus.conf(5) as words for QEMU.
 * Pure.
 *
 * Bus 0 is the machine's own.  Any other bus N is behind a port or a bridge that the
 * definition describes by qemu_arg, with the id that libvirt gives it, pci.N:
 *
 *	qemu_arg = -device pcie-root-port,id=pci.1,bus=pcie.0,addr=0x2,chassis=1
 */
#ifndef REMUS_QEMU_PLACES_H
#define REMUS_QEMU_PLACES_H

#include "qemu_genid.h"
#include "qemu_words.h"
#include "vm_config.h"

/* What this QEMU's newest machine of the definition's kind is called: "q35" or "pc". */
const char *qemu_newest_machine(const struct vm_config *c);

/* ",bus=...,addr=..." behind the other words of a -device; nothing, unless at->given. */
void qemu_place(struct qemu_words *w, const struct vm_config *c, const struct vm_place *at);

/* The number in QEMU's names of a removable device (vm_config_hotplug.h).  It follows from the
 * address, so it stays when other devices come and go. */
#define QEMU_PLACE_ID_FIRST 100u
unsigned int qemu_place_id(const struct vm_place *at);

/* The spare ports, and the words of qemu_arg in two parts.  QEMU wants a bus before what sits on it, so where
 * the definition gives a place to any device, its ports and bridges stand before all
 * devices.  Elsewhere the first part is empty: devices without a place get one by their
 * order, and a guest would find them moved. */
void qemu_args_buses(struct qemu_words *w, const struct vm_config *c);
void qemu_args_others(struct qemu_words *w, const struct vm_config *c,
		      const struct qemu_genid *genid);

#endif
