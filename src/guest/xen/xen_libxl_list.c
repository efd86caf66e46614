/* SPDX-License-Identifier: GPL-2.0-or-later */
/* xen_libxl_list.c - what tells one domain from another (xen_twin.h). */
#ifdef HAVE_XENLIGHT

#include <errno.h>
#include <stdlib.h>

#include <libxl_utils.h>

#include "util.h"
#include "xen_libxl_priv.h"

/* The address is all zero until libxl has chosen one. */
static const char *mac_of(const libxl_device_nic *nic, char out[XEN_MAC_BYTES])
{
	static const libxl_mac none;

	out[0] = '\0';
	if (memcmp(nic->mac, none, sizeof(none)) != 0)
		snprintf(out, XEN_MAC_BYTES, LIBXL_MAC_FMT, LIBXL_MAC_BYTES(nic->mac));
	return out;
}

static const char *uuid_text(libxl_uuid uuid, char out[XEN_UUID_BYTES])
{
	snprintf(out, XEN_UUID_BYTES, LIBXL_UUID_FMT, LIBXL_UUID_BYTES(uuid));
	return out;
}

void xen_libxl_identify(const libxl_domain_config *c, struct xen_needs *out)
{
	memset(out->mac, 0, sizeof(out->mac));
	uuid_text(c->c_info.uuid, out->uuid);
	for (int i = 0; i < c->num_nics && i < VM_NICS_MAX; i++)
		mac_of(&c->nics[i], out->mac[i]);
}

/* JSON holds only UTF-8.  A text that is not cannot be the guest's, and becomes null. */
static json_t *text_or_null(const char *text)
{
	json_t *j = text != NULL ? json_string(text) : NULL;

	return j != NULL ? j : json_null();
}

/* libxl reads its lists of devices from this directory, and so needs no answer from a device model.
 * It returns an empty list if it cannot read one device (libxl__device_list(), 4.17 to 4.22). */
static bool lists_all(struct xen *x, uint32_t domid, const char *kind, int listed)
{
	char path[64], **entries;
	unsigned int n = 0;

	snprintf(path, sizeof(path), "/libxl/%u/device/%s", domid, kind);
	entries = xs_directory(x->xs, XBT_NULL, path, &n);
	if (entries == NULL)
		return errno == ENOENT;
	free(entries);
	return n <= (unsigned int)listed;
}

static json_t *macs_of(struct xen *x, uint32_t domid)
{
	int n = 0;
	libxl_device_nic *nics = libxl_device_nic_list(x->ctx, domid, &n);
	json_t *all = json_array();
	char mac[XEN_MAC_BYTES];
	bool failed = !lists_all(x, domid, "vif", n);

	for (int i = 0; i < n; i++)
		failed |= json_array_append_new(all, json_string(mac_of(&nics[i], mac))) < 0;
	libxl_device_nic_list_free(nics, n);
	if (failed)
		json_decref(all);
	return failed ? NULL : all;
}

static json_t *disks_of(struct xen *x, uint32_t domid)
{
	int n = 0;
	libxl_device_disk *disks = libxl_device_disk_list(x->ctx, domid, &n);
	json_t *all = json_array();
	bool failed = !lists_all(x, domid, "vbd", n);

	for (int i = 0; i < n; i++)
		if (disks[i].readwrite)
			failed |= json_array_append_new(all, text_or_null(disks[i].pdev_path)) < 0;
	libxl_device_disk_list_free(disks, n);
	if (failed)
		json_decref(all);
	return failed ? NULL : all;
}

static int add_domain(struct xen *x, const libxl_dominfo *info, json_t *all, char *err,
		      size_t err_bytes)
{
	char uuid[XEN_UUID_BYTES], *name = libxl_domid_to_name(x->ctx, info->domid);
	int marked = xen_libxl_marked(x, info->domid);
	json_t *j = json_pack("{s:o, s:s, s:o, s:o, s:b}", "name", text_or_null(name), "uuid",
			      uuid_text(info->uuid, uuid), "macs", macs_of(x, info->domid), "disks",
			      disks_of(x, info->domid), "marked", marked == 1);

	free(name);
	if (json_array_append_new(all, j) == 0 && marked >= 0)
		return 0;
	return set_err(
		err, err_bytes, -EIO,
		"cannot read the devices of Xen's domain %u: see 'xl network-list %u' and 'xl block-list %u'",
		info->domid, info->domid, info->domid);
}

int xen_libxl_list(void *xen, json_t *all, char *err, size_t err_bytes)
{
	struct xen *x = xen;
	int n = 0;
	libxl_dominfo *domains = libxl_list_domain(x->ctx, &n);
	int rc = 0;

	if (domains == NULL)
		return xen_bad(x, err, err_bytes, "cannot list Xen's domains");
	for (int i = 0; rc == 0 && i < n; i++)
		if (domains[i].domid != 0 && !domains[i].dying)
			rc = add_domain(x, &domains[i], all, err, err_bytes);
	libxl_dominfo_list_free(domains, n);
	return rc;
}

#endif
