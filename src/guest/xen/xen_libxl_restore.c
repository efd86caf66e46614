/* SPDX-License-Identifier: GPL-2.0-or-later */
/* xen_libxl_restore.c - a domain from a stored configuration. */
#ifdef HAVE_XENLIGHT

#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "read_file.h"
#include "util.h"
#include "xen_libxl_priv.h"
#include "xen_state.h"
#include "xen_vif.h"

#define BALLOON_S 10	/* without any progress */
#define BALLOON_STEPS 3 /* libxl_wait_for_memory_target() may return short of the target */
#define TRIAL_KB ((uint64_t)1 << 20)

static int replace(char **text, const char *with, char *err, size_t err_bytes)
{
	free(*text);
	*text = strdup(with);
	return *text == NULL ? set_err(err, err_bytes, -ENOMEM, "out of memory") : 0;
}

/* The caller disposes of `c` in any case. */
static int read_config(struct xen *x, libxl_domain_config *c, const char *config, const char *name,
		       char *err, size_t err_bytes)
{
	x->log.first[0] = '\0';
	libxl_domain_config_init(c);
	if (libxl_domain_config_from_json(x->ctx, c, config) != 0)
		return xen_bad(x, err, err_bytes, "the domain's configuration cannot be read");
	return replace(&c->c_info.name, name, err, err_bytes);
}

/* Without dom0_mem, which is Debian's default, dom0 owns all memory.  xl takes from it what a domain
 * needs (freemem() in xl_vmcontrol.c), and libxl does not.  False: too little is free. */
static bool make_room(struct xen *x, libxl_domain_config *c)
{
	const libxl_version_info *info = libxl_get_version_info(x->ctx);
	uint64_t need_kb, free_kb;

	if (info == NULL ||
	    libxl_domain_need_memory(x->ctx, c, (uint32_t)INVALID_DOMID, &need_kb) != 0)
		return true;
	for (int step = 0; libxl_get_free_memory(x->ctx, &free_kb) == 0 && free_kb < need_kb;
	     step++)
		if (step == BALLOON_STEPS || !xen_balloons(XEN_XL_CONF, info->commandline) ||
		    libxl_set_memory_target(x->ctx, 0, -(int64_t)(need_kb - free_kb), 1, 0) != 0 ||
		    libxl_wait_for_memory_target(x->ctx, 0, BALLOON_S) != 0)
			return false;
	return true;
}

/* From the stream `fd`, unless that is -1.  libxl's need is an estimate, so it is tried in any case. */
static int create(struct xen *x, libxl_domain_config *c, int fd, bool checkpoints, uint32_t *domid,
		  char *err, size_t err_bytes)
{
	const bool has_room = make_room(x, c);
	libxl_domain_restore_params params;
	int r;

	libxl_domain_restore_params_init(&params);
	params.checkpointed_stream = checkpoints ? LIBXL_CHECKPOINTED_STREAM_REMUS :
						   LIBXL_CHECKPOINTED_STREAM_NONE;
	params.stream_version = 2;
	r = fd < 0 ? libxl_domain_create_new(x->ctx, c, domid, NULL, NULL) :
		     libxl_domain_create_restore(x->ctx, c, domid, fd, -1, &params, NULL, NULL);
	libxl_domain_restore_params_dispose(&params);
	if (r == 0)
		return 0;
	if (!has_room)
		return set_err(err, err_bytes, -ENOMEM,
			       "Xen has too little free memory for the domain: see 'xl info'");
	return xen_bad(x, err, err_bytes,
		       fd < 0 ? "the domain cannot be created" : "the domain cannot be restored");
}

int xen_libxl_create_again(void *xen, const char *config, const char *name,
			   const struct xen_disks *disks, uint32_t *domid, char *err,
			   size_t err_bytes)
{
	libxl_domain_config c;
	int rc = read_config(xen, &c, config, name, err, err_bytes);

	if (rc == 0)
		rc = xen_forget_content(disks, err, err_bytes);
	if (rc == 0)
		rc = create(xen, &c, -1, false, domid, err, err_bytes);
	libxl_domain_config_dispose(&c);
	return rc;
}

int xen_libxl_restore(void *xen, const char *config, const char *name, int fd, bool checkpoints,
		      uint32_t *domid, char *err, size_t err_bytes)
{
	libxl_domain_config c;
	int rc = read_config(xen, &c, config, name, err, err_bytes);

	if (rc == 0)
		rc = create(xen, &c, fd, checkpoints, domid, err, err_bytes);
	libxl_domain_config_dispose(&c);
	return rc;
}

/* ---- a trial ---- */

/* A script such as vif-route would draw the guest's traffic to this host. */
static int disconnect(libxl_domain_config *c, char *err, size_t err_bytes)
{
	int kept = 0, rc = 0;

	for (int i = 0; i < c->num_disks; i++)
		if (c->disks[i].readwrite)
			libxl_device_disk_dispose(&c->disks[i]);
		else
			c->disks[kept++] = c->disks[i];
	c->num_disks = kept;
	for (int i = 0; rc == 0 && i < c->num_nics; i++)
		rc = replace(&c->nics[i].script, "/bin/true", err, err_bytes);
	return rc;
}

int xen_libxl_create_trial(void *xen, const char *config, const char *name, uint32_t *domid,
			   char *err, size_t err_bytes)
{
	libxl_domain_config c;
	int rc = read_config(xen, &c, config, name, err, err_bytes);

	if (rc == 0)
		rc = c.c_info.type == LIBXL_DOMAIN_TYPE_HVM ? disconnect(&c, err, err_bytes) :
							      -ENODEV;
	if (c.b_info.num_vnuma_nodes == 0 && c.b_info.target_memkb > TRIAL_KB)
		c.b_info.max_memkb = c.b_info.target_memkb = TRIAL_KB;
	if (rc == 0)
		rc = create(xen, &c, -1, false, domid, err, err_bytes);
	libxl_domain_config_dispose(&c);
	return rc;
}

/* ---- a file of xl save ---- */

/* By save_domain_core_writeconfig() in xl_saverestore.c.  The configuration and the stream follow. */
struct saved_head {
	char magic[32];
	uint32_t byte_order, flags, optional_flags, optional_bytes, config_bytes;
};
#define SAVED_JSON_AND_STREAM_2 3

static char *read_saved_config(int fd)
{
	struct saved_head h;
	char *config;

	if (read_fully(fd, &h, sizeof(h)) != sizeof(h) || h.flags != SAVED_JSON_AND_STREAM_2 ||
	    h.config_bytes > XEN_CONFIG_MAX ||
	    h.optional_bytes != h.config_bytes + sizeof(uint32_t))
		return NULL;
	config = calloc(1, (size_t)h.config_bytes + 1);
	if (config != NULL && read_fully(fd, config, h.config_bytes) == h.config_bytes)
		return config;
	free(config);
	return NULL;
}

int xen_libxl_restore_saved(void *xen, const char *path, const char *name,
			    const struct xen_disks *disks, uint32_t *domid, char *err,
			    size_t err_bytes)
{
	int rc, fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
	libxl_domain_config c;
	char *config;

	if (fd < 0)
		return set_err(err, err_bytes, -errno, "%s: %s", path, strerror(errno));
	config = read_saved_config(fd);
	if (config == NULL) {
		close(fd);
		return set_err(err, err_bytes, -EBADMSG, "%s is not a file of xl save", path);
	}
	rc = read_config(xen, &c, config, name, err, err_bytes);
	for (int i = 0; rc == 0 && i < c.num_disks; i++) {
		const char *device = xen_disks_device(disks, c.disks[i].pdev_path);

		if (device != NULL)
			rc = replace(&c.disks[i].pdev_path, device, err, err_bytes);
	}
	if (rc == 0)
		rc = create(xen, &c, fd, false, domid, err, err_bytes);
	libxl_domain_config_dispose(&c);
	free(config);
	close(fd);
	return rc;
}

#endif
