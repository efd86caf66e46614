/* SPDX-License-Identifier: GPL-2.0-or-later */
/* xen_libxl_check.c - can a domain be protected?  A refusal names the key of xl.cfg. */
#ifdef HAVE_XENLIGHT

#include <stdlib.h>

#include "child_run.h"
#include "util.h"
#include "xen_libxl_priv.h"

#define XL_MS 60000
#define JSON_BYTES ((size_t)1 << 20)

static int unfit(char *err, size_t err_bytes, const char *why)
{
	return set_err(err, err_bytes, -EOPNOTSUPP, "%s", why);
}

static int refuse_key(const char *key, char *err, size_t err_bytes)
{
	return set_err(err, err_bytes, -EOPNOTSUPP,
		       "it has %s, which cannot be replicated: remove that from xl.cfg", key);
}

static bool is_on(libxl_defbool b)
{
	return !libxl_defbool_is_default(b) && libxl_defbool_val(b);
}

static int check_hvm(const libxl_domain_config *c, char *err, size_t err_bytes)
{
	const libxl_domain_build_info *b = &c->b_info;

	if (b->device_model_version == LIBXL_DEVICE_MODEL_VERSION_QEMU_XEN_TRADITIONAL)
		return refuse_key("the device_model_version qemu-xen-traditional", err, err_bytes);
	if (is_on(b->device_model_stubdomain))
		return refuse_key("device_model_stubdomain_override", err, err_bytes);
	if (is_on(b->nested_hvm) || is_on(b->u.hvm.nested_hvm))
		return refuse_key("nestedhvm", err, err_bytes);
	return 0;
}

static int check_kind(struct xen *x, const libxl_domain_config *c, char *err, size_t err_bytes)
{
	libxl_physinfo p;
	bool shadow;

	if (c->c_info.type == LIBXL_DOMAIN_TYPE_PVH)
		return 0;
	if (c->c_info.type == LIBXL_DOMAIN_TYPE_HVM)
		return check_hvm(c, err, err_bytes);
	if (c->c_info.type != LIBXL_DOMAIN_TYPE_PV)
		return unfit(err, err_bytes, "a guest of unknown type");
	libxl_physinfo_init(&p);
	if (libxl_get_physinfo(x->ctx, &p) != 0)
		return xen_bad(x, err, err_bytes, "cannot query the hypervisor's capabilities");
	shadow = p.cap_shadow;
	libxl_physinfo_dispose(&p);
	if (!shadow)
		return unfit(err, err_bytes,
			     "this hypervisor has no shadow "
			     "paging: PV guests cannot be checkpointed; use "
			     "type=\"pvh\"");
	return 0;
}

static int check_disks(const libxl_domain_config *c, const struct xen_disks *disks, char *err,
		       size_t err_bytes)
{
	unsigned int stored = 0;

	for (int i = 0; i < c->num_disks; i++) {
		const libxl_device_disk *d = &c->disks[i];

		if (d->pdev_path != NULL && xen_disks_find(disks, d->pdev_path) >= 0)
			stored++;
		else if (d->readwrite)
			return set_err(err, err_bytes, -EOPNOTSUPP,
				       "it can write to its "
				       "disk %s, which is not replicated: use remusctl adopt, "
				       "or shut it down and let remusctl start it",
				       d->pdev_path != NULL ? d->pdev_path : "");
	}
	return stored == disks->n ?
		       0 :
		       unfit(err, err_bytes,
			     "its disks differ from the configuration: shut it down, and let remusctl "
			     "start it");
}

static int check_devices(const libxl_domain_config *c, char *err, size_t err_bytes)
{
	const struct {
		int n;
		const char *key;
	} devices[] = {
		{ c->num_pcidevs, "pci" },	{ c->num_rdms, "rdm" },
		{ c->num_dtdevs, "dtdev" },	{ c->num_usbdevs, "usbdev" },
		{ c->num_usbctrls, "usbctrl" }, { c->num_vtpms, "vtpm" },
		{ c->num_p9s, "p9" },		{ c->num_pvcallsifs, "pvcalls" },
		{ c->num_vdispls, "vdispl" },	{ c->num_vsnds, "vsnd" },
#ifdef HAVE_LIBXL_DOMAIN_CONFIG_NUM_VIRTIOS
		{ c->num_virtios, "virtio" },
#endif
	};

	for (size_t i = 0; i < ARRAY_LEN(devices); i++)
		if (devices[i].n > 0)
			return refuse_key(devices[i].key, err, err_bytes);
	if (c->num_nics < 1 || c->num_nics > VM_NICS_MAX)
		return set_err(err, err_bytes, -EOPNOTSUPP, "it has %d vifs, and must have 1 to %d",
			       c->num_nics, VM_NICS_MAX);
	return 0;
}

int xen_libxl_check(struct xen *x, const libxl_domain_config *c, uint64_t memory_bytes,
		    const struct xen_disks *disks, char *err, size_t err_bytes)
{
	int rc = check_kind(x, c, err, err_bytes);

	if (rc == 0)
		rc = check_disks(c, disks, err, err_bytes);
	if (rc == 0)
		rc = check_devices(c, err, err_bytes);
	if (rc == 0 && c->b_info.max_memkb > memory_bytes / 1024)
		rc = set_err(err, err_bytes, -EOPNOTSUPP,
			     "it has up to %llu MiB of memory, and the configuration says %llu",
			     (unsigned long long)c->b_info.max_memkb / 1024,
			     (unsigned long long)memory_bytes >> 20);
	return rc;
}

/* ---- before a domain is ours ---- */

static bool is_host_usb(const char *usbdevice)
{
	return usbdevice != NULL && strncmp(usbdevice, "host:", 5) == 0;
}

/* Version 0.3.0 let these pass, so a guest that it has started is not refused for them. */
static int check_new(const libxl_domain_config *c, char *err, size_t err_bytes)
{
	const libxl_domain_build_info *b = &c->b_info;
	const bool hvm = b->type == LIBXL_DOMAIN_TYPE_HVM;
	bool host_usb = hvm && is_host_usb(b->u.hvm.usbdevice);
	const char *key;

	for (char **u = hvm ? b->u.hvm.usbdevice_list : NULL; u != NULL && *u != NULL; u++)
		host_usb |= is_host_usb(*u);
	key = host_usb					      ? "usbdevice with host:" :
	      b->num_ioports + b->num_iomem + b->num_irqs > 0 ? "ioports, iomem or irqs" :
	      is_on(b->nested_hvm)			      ? "nestedhvm" :
	      is_on(b->disable_migrate)			      ? "nomigrate" :
								NULL;
	for (int i = 0; i < c->num_nics; i++)
		if (c->nics[i].backend_domid != 0 ||
		    (c->nics[i].backend_domname != NULL &&
		     strcmp(c->nics[i].backend_domname, "0") != 0 &&
		     strcmp(c->nics[i].backend_domname, "Domain-0") != 0))
			key = "a vif with backend=";
	return key != NULL ? refuse_key(key, err, err_bytes) : 0;
}

static bool add_path(struct xen_paths *p, const char *path)
{
	if (path == NULL || path[0] != '/' || p->n == ARRAY_LEN(p->path))
		return false;
	snprintf(p->path[p->n++], PATH_MAX, "%s", path);
	return true;
}

static int list_needs(const libxl_domain_config *c, struct xen_needs *out, char *err,
		      size_t err_bytes)
{
	out->memory_bytes = c->b_info.max_memkb * 1024;
	out->disks.n = out->files.n = 0;
	xen_libxl_identify(c, out);
	add_path(&out->files, c->b_info.kernel);
	add_path(&out->files, c->b_info.ramdisk);
	for (int i = 0; i < c->num_disks; i++) {
		const libxl_device_disk *d = &c->disks[i];

		if (!d->readwrite)
			add_path(&out->files, d->pdev_path);
		else if (d->format != LIBXL_DISK_FORMAT_RAW)
			return set_err(
				err, err_bytes, -EOPNOTSUPP,
				"its disk %s has the format %s: convert it to raw (qemu-img convert)",
				d->vdev, libxl_disk_format_to_string(d->format));
		else if (!add_path(&out->disks, d->pdev_path))
			return set_err(
				err, err_bytes, -EOPNOTSUPP,
				"its disk %s cannot be replicated: give at most %d files or devices, by their absolute paths",
				d->vdev, VM_DISKS_MAX);
	}
	return 0;
}

/* A dry run prints the configuration after any warnings, as JSON unless xl.conf has another
 * output_format (create_domain() in xl_vmcontrol.c). */
static int ask_xl(struct xen *x, const char *cfg, const char *name, libxl_domain_config *c,
		  char *err, size_t err_bytes)
{
	char word[160], *text = calloc(1, JSON_BYTES), *json;
	int rc;

	if (text == NULL)
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	snprintf(word, sizeof(word), "name=\"%s\"", name);
	rc = child_run(&(struct child_run){ .argv = ARGS("xl", "-N", "create", "-q", cfg, word),
					    .in = CHILD_NULL,
					    .out = CHILD_CAPTURE,
					    .err = CHILD_CAPTURE,
					    .text = text,
					    .text_bytes = JSON_BYTES,
					    .timeout_ms = XL_MS });
	json = strstr(text, "{\n");
	if (rc != 0) {
		for (char *at = text; (at = strchr(at, '\n')) != NULL;)
			*at = ' ';
		rc = set_err(err, err_bytes, -EINVAL, "xl cannot read it: %s",
			     rc < 0 ? strerror(-rc) : text);
	} else if (json == NULL || libxl_domain_config_from_json(x->ctx, c, json) != 0) {
		rc = set_err(err, err_bytes, -ENODATA,
			     "xl prints no JSON: see output_format in xl.conf(5)");
	}
	free(text);
	return rc;
}

static int ask_xen(struct xen *x, const char *name, libxl_domain_config *c, char *err,
		   size_t err_bytes)
{
	uint32_t domid;

	if (xen_libxl_find(x, name, &domid) < 0 ||
	    libxl_retrieve_domain_configuration(x->ctx, domid, c, NULL) != 0)
		return xen_bad(x, err, err_bytes, "its configuration cannot be retrieved");
	return 0;
}

int xen_libxl_inspect(void *xen, const char *cfg, const char *name, struct xen_needs *out,
		      char *err, size_t err_bytes)
{
	libxl_domain_config c;
	int rc;

	libxl_domain_config_init(&c);
	rc = cfg != NULL ? ask_xl(xen, cfg, name, &c, err, err_bytes) :
			   ask_xen(xen, name, &c, err, err_bytes);
	if (rc == 0)
		rc = check_kind(xen, &c, err, err_bytes);
	if (rc == 0)
		rc = check_devices(&c, err, err_bytes);
	if (rc == 0)
		rc = check_new(&c, err, err_bytes);
	if (rc == 0)
		rc = list_needs(&c, out, err, err_bytes);
	libxl_domain_config_dispose(&c);
	return rc;
}

#endif
