/* SPDX-License-Identifier: GPL-2.0-or-later */
/* machine_limits.c - QEMU's throttling of a disk, which both libvirt and Proxmox use, as our limits. */
#include <string.h>

#include "machine.h"
#include "util.h"

const char *const import_iotune[DISK_LIMITS] = {
	"total_bytes_sec", "read_bytes_sec", "write_bytes_sec",
	"total_iops_sec",  "read_iops_sec",  "write_iops_sec",
};

/* The bucket holds `max` for `seconds`: throttle_compute_wait() in QEMU's util/throttle.c. */
struct rate_limit import_disk_limit(uint64_t per_s, uint64_t max, uint64_t seconds)
{
	struct rate_limit l = { .per_s = per_s };

	seconds = max_u64(seconds, 1);
	if (per_s != 0)
		l.burst = max > RATE_MAX / seconds ? RATE_MAX : max * seconds;
	return l;
}

void import_check_limits(struct import_machine *m, struct import_disk *d, const char *what)
{
	char words[VM_LIMITS_BYTES];

	if (vm_disk_limits(d->limit, words)[0] == '\0')
		return;
	if (d->readonly) {
		import_unguarded(m, GUARD_LIMIT, "the limits of %s: only a writable disk has any",
				 what);
		memset(d->limit, 0, sizeof(d->limit));
		return;
	}
	import_changed(
		m,
		"%s keeps its limits, but a deep queue can exceed them: each checkpoint lets "
		"the waiting requests pass; see remus.conf(5)",
		what);
}
