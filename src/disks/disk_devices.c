/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "disk_devices.h"

#include <qb/qblog.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "nbd_device.h"

void disk_device_path(const struct vm_config *cfg, int number, char path[PATH_MAX])
{
	snprintf(path, PATH_MAX, "%s/%s.disk%d", cfg->run_dir, cfg->name, number);
}

static bool wanted(const struct vm_config *cfg)
{
	return strcmp(cfg->driver, "xen") == 0;
}

int disk_devices_attach(const struct vm_config *cfg, char *err, size_t err_bytes)
{
	char socket[PATH_MAX], link[PATH_MAX], name[24];
	int rc = 0;

	snprintf(socket, sizeof(socket), "%s/%s.nbd", cfg->run_dir, cfg->name);
	for (unsigned int i = 0; wanted(cfg) && rc == 0 && i < cfg->stored; i++) {
		snprintf(name, sizeof(name), "disk%u", i);
		disk_device_path(cfg, (int)i, link);
		rc = nbd_device_attach(socket, name, link, err, err_bytes);
	}
	return rc;
}

void disk_devices_detach(const struct vm_config *cfg)
{
	char link[PATH_MAX];

	for (unsigned int i = 0; wanted(cfg) && i < cfg->stored; i++) {
		disk_device_path(cfg, (int)i, link);
		const int rc = nbd_device_detach(link);

		if (rc < 0)
			qb_log(LOG_WARNING,
			       "%s: the block device %s stays until the VM's next start: %s",
			       cfg->name, link, strerror(-rc));
	}
}
