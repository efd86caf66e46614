/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * libvirt_priv.h - what the parts of libvirt.c share.
 *
 * Each element is looked up in a table of what may stand there.  What is in no table is told by
 * its name, so that nothing is dropped in silence that a newer libvirt writes.
 */
#ifndef REMUS_IMPORT_LIBVIRT_PRIV_H
#define REMUS_IMPORT_LIBVIRT_PRIV_H

#include <libxml/tree.h>

#include "machine.h"

#define CONTROLLERS_MAX 64

enum pci_kind { PCI_ROOT, PCI_PORT, PCI_TO_PCI, PCI_BRIDGE, PCI_OTHER };

/* A bus behind a port or a bridge, by its number in the XML. */
struct pci_bus {
	bool given;
	enum pci_kind kind;
	struct vm_place at;
	unsigned int chassis, port;
	bool multifunction;
	bool wanted; /* a device of the machine is behind it */
	unsigned int order; /* in which a guest finds it; 0: not yet known */
	bool written;
};

struct usb_bus {
	bool given, xhci, off;
	unsigned int ports;
	xmlNode *node;
	bool used, written;
};

struct libvirt {
	struct import_machine *m;
	xmlNode *os, *devices;
	struct pci_bus pci[CONTROLLERS_MAX];
	struct usb_bus usb;	    /* the first one */
	struct vm_place scsi_at;    /* of SCSI's first controller */
	char scsi_model[32];
	bool has_screen; /* <graphics> */
	bool has_card;	 /* <video> */
	bool places;	 /* some <address> says one */
	unsigned int serials;
	unsigned int ids; /* of small devices, for QEMU */
};

/* What becomes of an element. */
struct rule {
	const char *name;
	void (*take)(struct libvirt *v, xmlNode *n);
	const char *why; /* it is left out: the reason, and what to do */
	bool tuning;	 /* it is one of the old host's */
};

/* With neither of these, it says nothing of the guest. */
#define IGNORED(element) { element, NULL, NULL, false }
#define TUNING(element) { element, NULL, NULL, true }
#define LEFT_OUT(element, reason) { element, NULL, reason, false }
#define TAKEN(element, function) { element, function, NULL, false }

/* Each element below `n` by its rule; `where` names `n` for a note about one without. */
void libvirt_walk(struct libvirt *v, xmlNode *n, const struct rule *rules, size_t rules_n,
		  const char *where);

/* Tells of each element below `n` that is not in `known`, which ends with NULL. */
void libvirt_others(struct libvirt *v, xmlNode *n, const char *const *known, const char *where);

/* The first element `name` below `n`; NULL.  `n` may be NULL. */
xmlNode *libvirt_child(xmlNode *n, const char *name);
/* The next element called so behind `n`. */
xmlNode *libvirt_next(xmlNode *n, const char *name);
/* An attribute, or the element's text without blanks around it, "" when there is none: cut to
 * `bytes`, and `buf` itself.  `n` may be NULL. */
const char *libvirt_attr(xmlNode *n, const char *name, char *buf, size_t bytes);
const char *libvirt_text(xmlNode *n, char *buf, size_t bytes);
bool libvirt_attr_is(xmlNode *n, const char *name, const char *value);
/* An attribute as a number, also hexadecimal; `otherwise`: there is none. */
unsigned int libvirt_number(xmlNode *n, const char *name, unsigned int otherwise);

/* ---- libvirt_pci.c ---- */

void libvirt_controllers(struct libvirt *v);
/* Where the device `n` is, by its <address type='pci'>. */
void libvirt_place(struct libvirt *v, xmlNode *n, struct vm_place *at);
/* The same as words of QEMU's: ",bus=pci.6,addr=0x0", or "". */
const char *libvirt_place_words(struct libvirt *v, xmlNode *n, char *buf, size_t bytes);
/* The ports and bridges that devices are behind, when all devices are read. */
void libvirt_buses(struct libvirt *v);

/* ---- libvirt_cpu.c, libvirt_disks.c, libvirt_nics.c, libvirt_devices.c ---- */

void libvirt_processors(struct libvirt *v, xmlNode *domain);
void libvirt_clock(struct libvirt *v, xmlNode *clock);
void libvirt_smbios(struct libvirt *v, xmlNode *domain);
void libvirt_firmware(struct libvirt *v);
void libvirt_tpm(struct libvirt *v, xmlNode *tpm);
/* All of them, since their order says what boots. */
void libvirt_disks(struct libvirt *v);
void libvirt_nic(struct libvirt *v, xmlNode *interface);
void libvirt_devices(struct libvirt *v);
void libvirt_command_line(struct libvirt *v, xmlNode *n);

#endif
