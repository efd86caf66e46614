/* SPDX-License-Identifier: GPL-2.0-or-later */
/* proxmox_priv.h - what the parts of proxmox.c share. */
#ifndef REMUS_IMPORT_PROXMOX_PRIV_H
#define REMUS_IMPORT_PROXMOX_PRIV_H

#include <stdbool.h>
#include <stddef.h>

#include "machine.h"

#define PVE_KEYS_MAX 256
#define PVE_BRIDGES 4 /* pci.0 to pci.3 */

struct pve {
	struct import_machine *m;
	struct {
		const char *key, *value;
	} line[PVE_KEYS_MAX];
	size_t n;
	unsigned int repeats; /* keys that were given again, with another value */
	bool several;	      /* the text has more than one VM */
	bool q35;
	unsigned int windows; /* 5: XP; 6: Vista; 7, 8, 10, 11; 0: none */
	bool bridge[PVE_BRIDGES]; /* devices are behind it */
};

/* The value of `key`; `otherwise`: it is not given. */
const char *pve_get(const struct pve *p, const char *key, const char *otherwise);
/* Of "a,name=b,other=c": the text behind `name`, or with NULL the one without a name; "". */
const char *pve_part(const char *value, const char *name, char *buf, size_t bytes);
/* The same for an option that may also stand without its name. */
const char *pve_main_part(const char *value, const char *name, char *buf, size_t bytes);
/* Decodes "%0A" and the like, in place. */
void pve_unescape(char *text);
/* Is it a key that Proxmox knows? */
bool pve_is_key(const char *key);
/* "scsi12" is `kind` scsi with number 12; -1: it is something else. */
int pve_number(const char *key, const char *kind);
/* Where Proxmox puts a device that is on its bus pci.`bus` (PCI.pm). */
struct vm_place pve_place(struct pve *p, unsigned int bus, unsigned int slot);

/* ---- proxmox_lines.c ---- */

/* Takes the line "key: value", and one that a narrow terminal has joined to it.  0, or -EINVAL
 * with a line. */
int pve_add_line(struct pve *p, const char *key, char *value, char *err, size_t err_bytes);
/* Is it a shell's prompt, or a fence of Markdown? */
bool pve_is_decoration(const char *line);
/* 1 or 0 for each spelling that Proxmox takes; -1. */
int pve_boolean(const char *text);

/* ---- proxmox_options.c ---- */

/* Reports the options in `value` that no reader takes. */
void pve_other_options(struct pve *p, const char *key, const char *value);
/* A boolean option of `key`; `otherwise`: it is not given. */
bool pve_option_on(struct pve *p, const char *key, const char *name, bool otherwise);
/* The same for a number up to `max`. */
unsigned int pve_option_number(struct pve *p, const char *key, const char *name, unsigned int max,
			       unsigned int otherwise);
/* Is the VM pinned to a machine type, and is that older than this one? */
bool pve_type_before(const struct pve *p, unsigned int major, unsigned int minor,
		     unsigned int revision);

/* ---- proxmox_disks.c ---- */

void pve_disks(struct pve *p);

/* ---- proxmox_devices.c ---- */

void pve_processors(struct pve *p);
void pve_devices(struct pve *p);
/* The bridges that devices are behind, when all devices are read. */
void pve_bridges(struct pve *p);

/* ---- proxmox_limits.c ---- */

void pve_disk_limits(struct pve *p, const char *key, struct import_disk *d);
void pve_nic_limits(struct pve *p, const char *key, struct import_nic *n);

#endif
