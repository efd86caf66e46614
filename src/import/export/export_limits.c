/* SPDX-License-Identifier: GPL-2.0-or-later */
/* export_limits.c - the limits of a disk as <iotune>, and those of a NIC as <bandwidth>. */
#include <inttypes.h>

#include "export_priv.h"
#include "machine.h"

#define PUT(x, ...) export_put(x, X_DEVICES, __VA_ARGS__)

static const char *decimal(uint64_t n, char out[24])
{
	snprintf(out, 24, "%" PRIu64, n);
	return out;
}

void export_disk_limits(struct exporter *x, const struct vm_disk *k)
{
	char text[VM_LIMITS_BYTES];

	if (vm_disk_limits(k->limit, text)[0] == '\0')
		return;
	PUT(x, "<iotune>\n");
	for (unsigned int i = 0; i < DISK_LIMITS; i++) {
		const unsigned int total = i < DISK_IOPS ? DISK_RATE : DISK_IOPS;
		const struct rate_limit *l = &k->limit[i];
		const char *name = import_iotune[i];

		if (l->per_s == 0)
			continue;
		if (i != total && k->limit[total].per_s != 0) {
			export_note(x, "left out: %s of a disk, which libvirt refuses beside %s",
				    name, import_iotune[total]);
			continue;
		}
		PUT(x, "<%s>%s</%s>\n", name, decimal(l->per_s, text), name);
		if (l->burst > l->per_s)
			PUT(x, "<%s_max>%s</%s_max>\n", name, decimal(l->burst, text), name);
	}
	PUT(x, "</iotune>\n");
}

void export_nic_limits(struct exporter *x, const struct vm_nic *n)
{
	char text[VM_LIMITS_BYTES];

	if (vm_nic_limits(n->limit, text)[0] == '\0')
		return;
	PUT(x, "<bandwidth>\n");
	for (unsigned int i = 0; i < NIC_LIMITS; i++) {
		const struct rate_limit *l = &n->limit[i];

		if (l->per_s == 0)
			continue;
		PUT(x, "<%s average='%s'", i == NIC_IN_RATE ? "inbound" : "outbound",
		    decimal((l->per_s + 1023) >> 10, text));
		if (l->burst != 0)
			PUT(x, " burst='%s'", decimal((l->burst + 1023) >> 10, text));
		PUT(x, "/>\n");
	}
	PUT(x, "</bandwidth>\n");
}
