/* SPDX-License-Identifier: GPL-2.0-or-later */
/* libvirt_limits.c - <iotune> and <bandwidth>, as formatdomain and formatnetwork of libvirt have them. */
#include <stdio.h>

#include "config_value.h"
#include "libvirt_priv.h"
#include "util.h"

/* 0: there is none, or it is no number; then *good becomes false. */
static uint64_t amount(xmlNode *iotune, const char *name, const char *suffix, bool *good)
{
	char element[48], text[32];
	uint64_t n = 0;

	snprintf(element, sizeof(element), "%s%s", name, suffix);
	if (libvirt_text(libvirt_child(iotune, element), text, sizeof(text))[0] != '\0' &&
	    parse_uint(text, 0, RATE_MAX, &n) < 0)
		*good = false;
	return n;
}

void libvirt_disk_limits(struct libvirt *v, xmlNode *disk, struct import_disk *d, const char *name)
{
	xmlNode *iotune = libvirt_child(disk, "iotune");
	bool good = true;

	for (unsigned int i = 0; iotune != NULL && i < DISK_LIMITS; i++) {
		const uint64_t per_s = amount(iotune, import_iotune[i], "", &good);
		const uint64_t max = amount(iotune, import_iotune[i], "_max", &good);

		d->limit[i] = import_disk_limit(
			per_s, max, amount(iotune, import_iotune[i], "_max_length", &good));
	}
	if (libvirt_reported(iotune) && !good)
		import_unguarded(v->m, GUARD_LIMIT,
				 "a limit of %s, which is no number: add it to its disk line",
				 name);
	import_check_limits(v->m, d, name);
}

void libvirt_nic_limits(struct libvirt *v, xmlNode *nic, struct import_nic *n, const char *name)
{
	static const char *const directions[NIC_LIMITS] = { "inbound", "outbound" };
	xmlNode *bandwidth = libvirt_child(nic, "bandwidth");

	for (unsigned int i = 0; i < NIC_LIMITS; i++) {
		xmlNode *way = libvirt_child(bandwidth, directions[i]);
		struct rate_limit *l = &n->guards.limit[i];

		l->per_s = (uint64_t)libvirt_number(way, "average", 0) << 10;
		l->burst = l->per_s == 0 ? 0 : (uint64_t)libvirt_number(way, "burst", 0) << 10;
		if (libvirt_has_attr(way, "floor") ||
		    (l->per_s == 0 && !libvirt_attr_is(way, "average", "0") && way != NULL))
			import_unguarded(v->m, GUARD_LIMIT,
					 "the %s floor of %s, or a limit that is no number",
					 directions[i], name);
		/* libvirt ignores an outbound peak. */
		if (libvirt_has_attr(way, "peak") && i == NIC_IN_RATE)
			import_changed(v->m, "%s has no peak: a burst passes at full speed", name);
	}
	libvirt_reported(bandwidth);
}
