/* SPDX-License-Identifier: GPL-2.0-or-later */
/* proxmox_limits.c - the limits of disks and NICs: print_drive_commandline_full() in QemuServer.pm, and
 * tap_rate_limit() in Network.pm. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proxmox_priv.h"

#define MIB 1048576.0

/* The option, which may have a fraction, times `unit`; 0: there is none. */
static uint64_t amount(struct pve *p, const char *key, const char *name, double unit)
{
	char text[32], *end;
	double n;

	if (pve_part(pve_get(p, key, ""), name, text, sizeof(text))[0] == '\0')
		return 0;
	n = strtod(text, &end) * unit;
	if (*end == '\0' && strspn(text, "0123456789.") == strlen(text) && n <= (double)RATE_MAX)
		return n > 0 && n < 1 ? 1 : (uint64_t)n;
	import_refuse(p->m, "%s=%s of %s: write a number", name, text, key);
	return 0;
}

static uint64_t of_disk(struct pve *p, const char *key, const char *unit, unsigned int i,
			const char *suffix)
{
	static const char *const ways[] = { "", "_rd", "_wr" };
	char name[32];

	snprintf(name, sizeof(name), "%s%s%s", unit, ways[i % 3], suffix);
	return amount(p, key, name, unit[0] == 'm' ? MIB : 1);
}

static uint64_t either(uint64_t first, uint64_t second)
{
	return first != 0 ? first : second;
}

void pve_disk_limits(struct pve *p, const char *key, struct import_disk *d)
{
	for (unsigned int i = 0; i < DISK_LIMITS; i++) {
		const char *plain = i < DISK_IOPS ? "bps" : "iops",
			   *mega = i < DISK_IOPS ? "mbps" : plain;
		const uint64_t per_s =
			either(of_disk(p, key, mega, i, ""), of_disk(p, key, plain, i, ""));
		const uint64_t max = of_disk(p, key, mega, i, "_max");
		const uint64_t seconds = either(of_disk(p, key, plain, i, "_max_length"),
						of_disk(p, key, plain, i, "_length"));

		d->limit[i] = import_disk_limit(per_s, max, seconds);
		if ((max != 0 && per_s == 0) || (seconds != 0 && max == 0))
			import_left_out(p->m, "a burst of %s, which lacks one of its rates", key);
	}
	import_check_limits(p->m, d, key);
}

void pve_nic_limits(struct pve *p, const char *key, struct import_nic *n)
{
	n->guards.limit[NIC_IN_RATE].per_s = amount(p, key, "rate", MIB);
	n->guards.limit[NIC_OUT_RATE] = n->guards.limit[NIC_IN_RATE];
}
