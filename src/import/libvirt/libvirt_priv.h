/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * libvirt_priv.h - what the parts of libvirt.c share.
 *
 * The functions that look at an element, an attribute or a text mark it as read.  At the end,
 * libvirt_unread() reports all that is not marked, so nothing is dropped in silence, not even
 * what a newer libvirt writes.  Therefore read only what you carry over or report.
 */
#ifndef REMUS_IMPORT_LIBVIRT_PRIV_H
#define REMUS_IMPORT_LIBVIRT_PRIV_H

#include <libxml/tree.h>

#include "machine.h"

#define CONTROLLERS_MAX 64

enum pci_kind { PCI_ROOT, PCI_PORT, PCI_TO_PCI, PCI_DMI, PCI_BRIDGE, PCI_OTHER };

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
	xmlNode *scsi, *sata, *virtio_serial; /* the first controller of each; NULL */
	char scsi_model[32];
	bool has_screen; /* <graphics> */
	bool has_card;	 /* <video> */
	bool has_network; /* a NIC is in one of libvirt's networks */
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

#define TUNING(element) { element, NULL, NULL, true }
#define LEFT_OUT(element, reason) { element, NULL, reason, false }
#define TAKEN(element, function) { element, function, NULL, false }

/* Each element below `n` that has a rule.  `once`: only the first of each name. */
void libvirt_walk(struct libvirt *v, xmlNode *n, const struct rule *rules, size_t rules_n,
		  bool once);

/* The first element `name` below `n`; NULL.  `n` may be NULL. */
xmlNode *libvirt_child(xmlNode *n, const char *name);
/* The next element called so behind `n`. */
xmlNode *libvirt_next(xmlNode *n, const char *name);
/* An attribute, or the element's text without blanks around it, "" when there is none: cut to
 * `bytes`, and `buf` itself.  `n` may be NULL. */
const char *libvirt_attr(xmlNode *n, const char *name, char *buf, size_t bytes);
const char *libvirt_text(xmlNode *n, char *buf, size_t bytes);
bool libvirt_has_attr(xmlNode *n, const char *name);
/* Marks the attribute only if it has this value. */
bool libvirt_attr_is(xmlNode *n, const char *name, const char *value);
/* An attribute as a number, also hexadecimal; `otherwise`: there is none. */
unsigned int libvirt_number(xmlNode *n, const char *name, unsigned int otherwise);

/* The element's text in the usual form.  False: it is no UUID. */
#define LIBVIRT_UUID_BYTES 37
bool libvirt_uuid(xmlNode *n, char out[LIBVIRT_UUID_BYTES]);

/* ---- libvirt_unread.c ---- */

enum libvirt_mark {
	LIBVIRT_READ = 1,
	LIBVIRT_TEXT = 2,     /* an element's text was read */
	LIBVIRT_CUT = 4,      /* the reader had no room for all of it */
	LIBVIRT_REPORTED = 8, /* a note covers the element with all that is in it */
};

/* `mark` is the `_private` of an element or attribute. */
void libvirt_mark(void **mark, enum libvirt_mark what);
/* Marks `n` as LIBVIRT_REPORTED.  False: `n` is NULL. */
bool libvirt_reported(xmlNode *n);
void libvirt_unread(struct libvirt *v, xmlNode *domain);

/* "devices/controller.usb/address" for an element below <domain>, with "@NAME=VALUE" after it
 * for an attribute `a`. */
#define LIBVIRT_PATH_BYTES 512
void libvirt_path(const xmlNode *n, const xmlAttr *a, char path[LIBVIRT_PATH_BYTES]);
/* May this path go without a note? */
bool libvirt_is_harmless(const char *path);

/* ---- libvirt_guards.c ---- */

/* When the NIC has its bridge and model; `card` names it in notes. */
void libvirt_nic_guards(struct libvirt *v, xmlNode *i, struct import_nic *n, const char *card);
void libvirt_lost_guards(struct libvirt *v, xmlNode *domain);

/* ---- libvirt_display.c ---- */

/* When all devices are read. */
void libvirt_display_access(struct libvirt *v, xmlNode *domain);
void libvirt_keep_password(struct libvirt *v, const char *text);

/* ---- libvirt_host.c ---- */

/* When all devices are read. */
void libvirt_host(struct libvirt *v);

/* ---- libvirt_network.c ---- */

struct libvirt_network {
	char bridge[64]; /* "": none is known, and a note or refusal says why */
	bool local;	 /* it is known to end at this host */
};

/* For an <interface> whose source is a network.  Adds to it what the network gives its ports. */
void libvirt_network(struct libvirt *v, xmlNode *nic, const char *card, struct libvirt_network *out);

/* For a NIC that is on macvtap; `where` follows "on". */
void libvirt_macvtap(struct libvirt *v, const char *card, const char *where);

/* ---- libvirt_limits.c ---- */

void libvirt_disk_limits(struct libvirt *v, xmlNode *disk, struct import_disk *d, const char *name);
void libvirt_nic_limits(struct libvirt *v, xmlNode *nic, struct import_nic *n, const char *name);

struct libvirt_finding {
	const char *path, *what; /* an XPath from the domain, and its words */
};

/* Calls `tell` with the words of each finding whose path is true. */
void libvirt_tell_found(struct libvirt *v, xmlNode *domain, const struct libvirt_finding *findings,
			size_t n, void (*tell)(struct import_machine *m, const char *what));

/* ---- libvirt_live.c ---- */

/* Fills needs_reboot. */
void libvirt_live(struct libvirt *v, xmlNode *domain);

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
