/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "qemu_places.h"

#include <string.h>

#include "qemu_args.h"
#include "vm_config_hotplug.h"

/* i-th place of the definition; NULL behind the last one. */
static const struct vm_place *place_of(const struct vm_config *c, unsigned int i)
{
	if (i < c->nics)
		return &c->nic[i].at;
	i -= c->nics;
	if (i < c->disks)
		return &c->disk[i].at;
	if (i == c->disks + 1)
		return &c->guest_agent_at;
	return i == c->disks ? &c->display_at : NULL;
}

const char *qemu_newest_machine(const struct vm_config *c)
{
	return c->machine != NULL && vm_config_pc(c) ? "pc" : "q35";
}

/* A guest looks for further functions only where function 0 says that there are some
 * (pci_init_multifunction() in hw/pci/pci.c). */
static bool has_more_functions(const struct vm_config *c, const struct vm_place *at)
{
	const struct vm_place *o;

	for (unsigned int i = 0; (o = place_of(c, i)) != NULL; i++)
		if (o->given && o->bus == at->bus && o->slot == at->slot && o->function != 0)
			return at->function == 0;
	return false;
}

void qemu_place(struct qemu_words *w, const struct vm_config *c, const struct vm_place *at)
{
	if (!at->given)
		return;
	if (at->bus != 0)
		fprintf(w->f, ",bus=pci.%u", at->bus);
	else
		fprintf(w->f, ",bus=%s.0", strcmp(qemu_newest_machine(c), "pc") == 0 ? "pci" :
			"pcie");
	fprintf(w->f, ",addr=0x%x.0x%x%s", at->slot, at->function,
		has_more_functions(c, at) ? ",multifunction=on" : "");
}

unsigned int qemu_place_id(const struct vm_place *at)
{
	return QEMU_PLACE_ID_FIRST + (at->bus << 5 | at->slot);
}

static bool has_places(const struct vm_config *c)
{
	const struct vm_place *at;

	for (unsigned int i = 0; (at = place_of(c, i)) != NULL; i++)
		if (at->given)
			return true;
	return c->spare_ports > 0; /* a device with a place may come at any time */
}

/* "pcie-root-port", "pci-bridge", "pcie-pci-bridge", ... */
static bool is_bus(const char *option, const char *value)
{
	size_t n = strcspn(value, ",");

	return (strcmp(option, "-device") == 0 || strcmp(option, "--device") == 0) &&
	       ((n > 10 && strncmp(value + n - 10, "-root-port", 10) == 0) ||
		(n > 7 && strncmp(value + n - 7, "-bridge", 7) == 0));
}

static void args(struct qemu_words *w, const struct vm_config *c, bool buses,
		 const struct qemu_genid *genid)
{
	bool apart = has_places(c);

	for (char **a = c->qemu_args; a != NULL && *a != NULL; a++) {
		const char *value = qemu_arg_has_value(*a) ? a[1] : NULL;

		if ((apart && value != NULL && is_bus(*a, value)) == buses) {
			qemu_word(w, *a);
			if (value != NULL)
				qemu_genid_word(w, *a, value, genid);
		}
		a += value != NULL;
	}
}

/* The chipset leaves functions 4 to 7 of the last slot free (hw/i386/pc_q35.c).  Firmware numbers
 * the buses in the order of their ports, so no other bus gets a new number. */
static void spare_ports(struct qemu_words *w, const struct vm_config *c)
{
	for (unsigned int i = 0; i < c->spare_ports && !vm_config_pc(c); i++)
		qemu_option(w, "-device",
			    "pcie-root-port,id=pci.%u,chassis=%u,port=%u,bus=pcie.0,addr=0x1f.0x%x",
			    VM_SPARE_BUS + i, VM_SPARE_BUS + i, VM_SPARE_BUS + i, 4 + i);
}

void qemu_args_buses(struct qemu_words *w, const struct vm_config *c)
{
	spare_ports(w, c);
	args(w, c, true, NULL);
}

void qemu_args_others(struct qemu_words *w, const struct vm_config *c,
		      const struct qemu_genid *genid)
{
	args(w, c, false, genid);
}
