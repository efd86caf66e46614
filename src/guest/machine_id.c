/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "machine_id.h"

#include <errno.h>
#include <stdio.h>

#include "util.h"

#define DIGEST_BITS 24

uint64_t machine_id_make(uint32_t emulator, uint32_t type, uint64_t digest)
{
	uint64_t d = (digest ^ digest >> DIGEST_BITS ^ digest >> 48) &
		     ((1u << DIGEST_BITS) - 1);

	return (uint64_t)(emulator & 0xffffff) << 40 |
	       (uint64_t)(type >> 8 & 0xffff) << DIGEST_BITS |
	       (d == 0 ? 1 : d);
}

static uint32_t digest_of(uint64_t id)
{
	return (uint32_t)id & ((1u << DIGEST_BITS) - 1);
}

uint64_t machine_id_with_digest(uint64_t id, uint64_t other)
{
	return (id ^ digest_of(id)) | digest_of(other);
}

static uint32_t type_of(uint64_t id)
{
	return (uint32_t)(id >> DIGEST_BITS) & 0x7fff;
}

static const char *kind_of(uint64_t id)
{
	return (id >> 16 & MACHINE_I440FX) != 0 ? "pc-i440fx" : "pc-q35";
}

/* "7.2.22" */
static void version_text(uint64_t id, char out[16])
{
	snprintf(out, 16, "%u.%u.%u", (unsigned int)(id >> 56) & 255,
		 (unsigned int)(id >> 48) & 255,
		 (unsigned int)(id >> 40) & 255);
}

int machine_id_judge(uint64_t primary, const char *primary_node,
		     uint64_t backup, const char *backup_node, char *err,
		     size_t err_bytes)
{
	uint32_t type = type_of(primary);
	char p[16], b[16];

	version_text(primary, p);
	version_text(backup, b);
	if (digest_of(primary) != digest_of(backup))
		return set_err(err, err_bytes, -EXDEV,
			       "the VM's hardware differs on %s (QEMU %s) and %s (%s): compare "
			       "cpus, accel, nic, machine, qemu_arg, host CPU; different CPUs "
			       "need a model in cpu",
			       primary_node, p, backup_node, b);
	/* An emulator has the machine types of its own version and of those
	 * before it. */
	if (type > (uint32_t)(backup >> 48))
		return set_err(err, err_bytes, -EXDEV,
			       "%s has machine type %s-%u.%u under QEMU %s, which QEMU %s on %s "
			       "lacks: upgrade that, or boot the guest again with machine = "
			       "%s-%u.%u", primary_node,
			       kind_of(primary), type >> 8, type & 255, p, b, backup_node,
			       kind_of(primary), (unsigned int)(backup >> 56) & 255,
			       (unsigned int)(backup >> 48) & 255);
	return 0;
}
