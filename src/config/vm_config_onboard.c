/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_config_onboard.c - `onboard` of remus.conf(5): the devices that QEMU would add by itself. */
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "config_quote.h"
#include "util.h"
#include "vm_config_parse.h"

/* In the order of the bits of enum vm_onboard. */
static const char *const names[] = { "sata", "smbus", "ps2", "hpet", "vmport" };

static unsigned int bit_of(const char *name)
{
	for (unsigned int i = 0; i < ARRAY_LEN(names); i++)
		if (strcasecmp(name, names[i]) == 0)
			return 1u << i;
	return 0;
}

static int set_onboard(struct parse *p, const struct key *k, char *value)
{
	const char *word;

	p->c->onboard_off = strcasecmp(value, "all") == 0 ? 0 : VM_ONBOARD_ALL;
	if (p->c->onboard_off == 0 || strcasecmp(value, "none") == 0)
		return 0;
	while ((word = config_word(&value)) != NULL) {
		if (bit_of(word) == 0)
			return config_bad(p, p->line,
					  "%s must be all, none, or a list such as 'sata smbus "
					  "ps2 hpet vmport', not '%s'",
					  k->name, word);
		p->c->onboard_off &= ~bit_of(word);
	}
	return 0;
}

const char *vm_onboard_to_str(unsigned int off, char out[VM_ONBOARD_TEXT_BYTES])
{
	int n = 0;

	for (unsigned int i = 0; i < ARRAY_LEN(names); i++)
		if ((off & 1u << i) == 0)
			n += snprintf(out + n, VM_ONBOARD_TEXT_BYTES - (size_t)n, "%s%s",
				      n > 0 ? " " : "", names[i]);
	return n > 0 ? out : "none";
}

static bool show_onboard(const struct vm_config *c, const struct key *k, unsigned int i, char *buf,
			 size_t bytes)
{
	char text[VM_ONBOARD_TEXT_BYTES];

	(void)k;
	snprintf(buf, bytes, "%s", vm_onboard_to_str(c->onboard_off, text));
	return i == 0 && c->onboard_off != 0;
}

const struct kind kind_onboard = { set_onboard, show_onboard, false };

unsigned int vm_config_onboard_off(const struct vm_config *c)
{
	unsigned int needed = vm_config_pc(c) ? VM_ONBOARD_SATA | VM_ONBOARD_SMBUS : 0;

	for (unsigned int i = 0; i < c->disks; i++)
		if (c->disk[i].bus == VM_DISK_SATA)
			needed |= VM_ONBOARD_SATA;
	/* QEMU creates vmport with the i8042 (pc_superio_init() in hw/i386/pc.c). */
	if (c->display != NULL || (c->onboard_off & VM_ONBOARD_VMPORT) == 0)
		needed |= VM_ONBOARD_PS2;
	return c->onboard_off & ~needed;
}
