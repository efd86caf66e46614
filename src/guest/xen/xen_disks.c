/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "xen_disks.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "disk_devices.h"
#include "disk_image.h"
#include "util.h"

void xen_disks_of(struct xen_disks *d, const struct vm_config *cfg, int self)
{
	d->n = 0;
	for (unsigned int i = 0; i < cfg->disks; i++) {
		d->disk[d->n].path = cfg->disk[i].path[self];
		disk_device_path(cfg, cfg->disk[i].number, d->disk[d->n++].device);
	}
}

/* Where `path` is in it as a whole: behind a comma, a key or one of the old prefixes. */
static const char *find(const char *spec, const char *path)
{
	size_t n = strlen(path);

	for (const char *at = spec; (at = strstr(at, path)) != NULL; at++)
		if ((at == spec || strchr(",=: \t", at[-1]) != NULL) &&
		    (at[n] == ',' || at[n] == '\0' || isspace((unsigned char)at[n])))
			return at;
	return NULL;
}

/* The store's device has what is in the file, whatever that is; qcow2 and others it
 * would be for QEMU to read. */
static bool has_format(const char *spec)
{
	return strcasestr(spec, "qcow") != NULL || strcasestr(spec, "vhd") != NULL ||
	       strcasestr(spec, "qed") != NULL;
}

int xen_disks_put(const struct xen_disks *d, const char *spec, char *out, size_t out_bytes,
		  char *err, size_t err_bytes)
{
	for (unsigned int i = 0; i < d->n; i++) {
		const struct xen_disk *disk = &d->disk[i];
		const char *at = find(spec, disk->path);
		char rest[PATH_MAX];

		if (at == NULL)
			continue;
		snprintf(rest, sizeof(rest), "%.*s%s", (int)(at - spec), spec,
			 at + strlen(disk->path));
		if (has_format(rest))
			return set_err(err, err_bytes, -EOPNOTSUPP, "disk \"%s\": only raw "
				       "images and devices of a domain are replicated",
				       spec);
		snprintf(out, out_bytes, "%.*s%s%s", (int)(at - spec), spec, disk->device,
			 at + strlen(disk->path));
		return (int)i;
	}
	snprintf(out, out_bytes, "%s", spec);
	return -ENOENT;
}

/* xl-disk-configuration(5): all that follows "target=", or else the first parameter without a
 * key, less its prefixes ("tap:qcow2:").  `rest` gets the remainder of the line. */
static void split(const char *spec, char target[PATH_MAX], char rest[PATH_MAX])
{
	const char *at = NULL;
	size_t n = 0;

	for (const char *p = spec; p != NULL; p = strchr(p, ',')) {
		p += *p == ',';
		p += strspn(p, " \t");
		if (strncmp(p, "target=", 7) == 0) {
			at = p + 7;
			n = strlen(at);
			break;
		}
		if (at == NULL && p[strcspn(p, "=/,")] == '/') {
			for (at = p; at[strcspn(at, ":/")] == ':';)
				at = strchr(at, ':') + 1;
			n = strcspn(at, ",");
		}
	}
	if (at == NULL)
		at = spec;
	snprintf(target, PATH_MAX, "%.*s", (int)n, at);
	snprintf(rest, PATH_MAX, "%.*s%s", (int)(at - spec), spec, at + n);
}

int xen_disks_check(const char *spec, char *err, size_t err_bytes)
{
	char target[PATH_MAX], rest[PATH_MAX], why[300];
	struct disk_image i;
	int rc;

	split(spec, target, rest);
	if (strcasestr(rest, "qcow") == NULL && strcasestr(rest, "qed") == NULL)
		return 0;
	if (strcasestr(rest, "qcow2") == NULL)
		return set_err(err, err_bytes, -EOPNOTSUPP, "disk \"%s\" may have a backing file: "
			       "convert it to raw or qcow2 (qemu-img convert)", spec);
	rc = disk_image_peek(target, &i);
	if (rc < 0)
		return set_err(err, err_bytes, rc, "disk \"%s\" cannot be read: %s: give its "
			       "absolute path", spec, strerror(-rc));
	return !disk_image_linked(&i, why, sizeof(why)) ? 0 :
		       set_err(err, err_bytes, -EMEDIUMTYPE, "disk %s %s", target, why);
}

const char *xen_disks_device(const struct xen_disks *d, const char *path)
{
	for (unsigned int i = 0; path != NULL && i < d->n; i++)
		if (strcmp(d->disk[i].path, path) == 0)
			return d->disk[i].device;
	return NULL;
}

int xen_disks_find(const struct xen_disks *d, const char *device)
{
	for (unsigned int i = 0; i < d->n; i++)
		if (strcmp(d->disk[i].device, device) == 0)
			return (int)i;
	return -ENOENT;
}
