/* SPDX-License-Identifier: GPL-2.0-or-later */
/* adopt_source.c - what would stop the switch on this node, found before the guest is touched. */
#include <stdlib.h>
#include <unistd.h>

#include "adopt.h"
#include "host_fit.h"
#include "net_judge.h"
#include "qemu_program.h"
#include "qemu_vlans.h"
#include "tpm_copy.h"
#include "virsh.h"

/* The reply to a QMP command without arguments; NULL with a line. */
static json_t *query(struct adopt *a, const char *name)
{
	char command[80];
	json_t *value;

	snprintf(command, sizeof(command), "{\"execute\":\"%s\"}", name);
	return virsh_qmp(a->domain.uuid, command, 0, &value, ERR(a)) == 0 ? value : NULL;
}

/* MigrationStatus in QEMU's qapi/migration.json; without one, there has been no migration. */
static bool is_at_rest(const char *status)
{
	static const char *const ends[] = { "", "none", "completed", "failed", "cancelled" };

	for (size_t i = 0; i < ARRAY_LEN(ends); i++)
		if (strcmp(status, ends[i]) == 0)
			return true;
	return false;
}

static int check_migration(struct adopt *a)
{
	json_t *info = query(a, "query-migrate");
	const char *blocker =
		json_string_value(json_array_get(json_object_get(info, "blocked-reasons"), 0));
	int rc = info == NULL ? -EIO : 0;

	if (blocker != NULL)
		rc = ADOPT_FAIL(
			a, -ENOTSUP,
			"QEMU cannot migrate the guest (%s): 'remusctl adopt %s --reboot' shuts it down instead",
			blocker, a->ctl.vm);
	else if (rc == 0 && !is_at_rest(show_str(info, "status")))
		rc = ADOPT_FAIL(a, -EBUSY,
				"the domain is being migrated or saved: see 'virsh domjobinfo %s'",
				a->ctl.vm);
	json_decref(info);
	return rc;
}

static int check_block_jobs(struct adopt *a)
{
	json_t *jobs = query(a, "query-block-jobs");
	int rc = jobs == NULL ? -EIO : 0;

	if (json_array_size(jobs) > 0)
		rc = ADOPT_FAIL(
			a, -EBUSY,
			"a disk of the domain has a block job (%s): wait for its end, or use 'virsh blockjob --abort'",
			show_str(json_array_get(jobs, 0), "type"));
	json_decref(jobs);
	return rc;
}

static int check_virsh(struct adopt *a)
{
	int rc = virsh_prints(ARGS("help", "qemu-monitor-command"), "--pass-fds", ERR(a));

	if (rc == 0)
		return ADOPT_FAIL(a, -ENOTSUP,
				  "a running guest needs libvirt 8.2: upgrade it, or add --reboot");
	return rc < 0 ? rc : 0;
}

/* A running TPM may still change its state. */
static int check_tpm(struct adopt *a)
{
	const struct vm_disk *tpm = vm_config_tpm(a->conf.cfg);
	const char *path;

	if (tpm == NULL || a->machine.tpm_state == NULL)
		return 0;
	path = vm_disk_path(tpm, (unsigned int)node_self(a->conf.cfg));
	if (a->way == ADOPT_REBOOT && access(path, F_OK) == 0)
		return ADOPT_FAIL(
			a, -EEXIST,
			"%s exists, and is to get the state of the domain's TPM: move it away",
			path);
	return tpm_check_in(a->machine.tpm_state, path, ERR(a));
}

/* remusd never calls such a VM protected. */
static int check_bridges(struct adopt *a)
{
	const struct vm_config *c = a->conf.cfg;
	struct links l = { 0 };
	unsigned int local = 0;
	char why[256];
	int rc = c->nics == 0 ? 0 : links_read(&l);

	for (unsigned int i = 0; rc == 0 && i < c->nics; i++) {
		struct net_path p = { .vlan = c->nic[i].vlan, .joins = true, .vif = true };

		memcpy(p.bridge, c->nic[i].bridge, sizeof(p.bridge));
		local += !c->nic[i].unplugged && net_judge(&p, &l, why, sizeof(why)) == NET_GOOD &&
			 net_is_local(&p, &l);
	}
	links_free(&l);
	if (rc < 0)
		return ADOPT_FAIL(
			a, rc,
			"cannot list this host's interfaces to check the bridges (%s): see 'ip link', and try again",
			strerror(-rc));
	if (local == 0 || local < c->nics)
		return 0;
	return ADOPT_FAIL(
		a, -ENETUNREACH,
		"bridge %s is local to this host, so a failover would break all connections: give the guest a NIC on a bridge with an uplink",
		c->nic[0].bridge);
}

/* libvirt's QEMU does not have the library that fills a VLAN filter again. */
static void tell_of_vlan_filters(const struct vm_config *c)
{
	struct qemu_program qemu;
	bool has_virtio = false;
	char ignored[8]; /* the check of the nodes reports a QEMU that does not run */

	for (unsigned int i = 0; i < c->nics; i++)
		has_virtio |= c->nic[i].model == VM_NIC_VIRTIO;
	if (has_virtio && qemu_program_probe(&qemu, c, NULL, ignored, sizeof(ignored)) == 0 &&
	    !qemu_vlans_are_kept(qemu.version))
		ctl_warn(
			"note: changed: VLANs in the guest after a live export: QEMU %s would lose "
			"them, so a virtio NIC then receives all VLANs until the guest reboots",
			qemu.emulator);
}

void adopt_check_source(struct adopt *a)
{
	const struct vm_config *c = a->conf.cfg;

	(void)adopt_note_obstacle(a, check_bridges(a));
	if (a->way == ADOPT_XL)
		(void)adopt_note_obstacle(a, host_check_free_memory(c->memory_bytes, ERR(a)));
	if (a->domain.uuid[0] == '\0')
		return;
	tell_of_vlan_filters(c);
	adopt_check_writers(a);
	(void)adopt_note_obstacle(a, adopt_check_merges(a));
	(void)adopt_note_obstacle(a, check_tpm(a));
	if (a->way != ADOPT_LIVE)
		return;
	(void)adopt_note_obstacle(a, host_check_free_memory(vm_config_image_bytes(c), ERR(a)));
	(void)adopt_note_obstacle(a, check_virsh(a));
	(void)adopt_note_obstacle(a, check_migration(a));
	(void)adopt_note_obstacle(a, check_block_jobs(a));
}
