/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * driver_qemu_hotplug.c - driver_hotplug.h for QEMU.
 *
 * A device state and its device list must agree.  QEMU refuses a state that has a device more than
 * it was started with, so:
 *
 *   - A step that adds or removes is sent while the guest runs, and no pause begins before its
 *     reply.
 *   - A device that the guest lets go of stays in the list until DEVICE_DELETED, which follows the
 *     removal by an RCU grace period (device_finalize() in hw/core/qdev.c).  A takeover in between
 *     has the device again, in its reset state.
 *   - A checkpoint gets the list as it was when its pause began.  An event that is read later may
 *     have followed the save.
 *
 * The waiting QEMU has the devices of the last committed checkpoint, and is replaced when they
 * change.  No error here ends a guest.
 */
#include <errno.h>
#include <fcntl.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "disk_image.h"
#include "disk_job.h"
#include "driver_qemu_priv.h"
#include "qemu_nics.h"
#include "util.h"

#define STEP_MS 60000
/* Other steps hold pauses back for so long.  QEMU could otherwise begin one inside the library's
 * `stop`, which polls for disk requests; but a step may itself wait for a checkpoint, if the store
 * is full. */
#define HOLD_NS (1000 * NS_PER_MS)
/* After those of QEMU's command line. */
#define BOOTINDEX_FIRST (VM_DISKS_MAX + 1)

/* ---- the waiting QEMU ---- */

const struct vm_config *qemu_view(struct driver *d)
{
	qemu_devices_view(&d->qemu.hotplug.has, d->cfg, &d->view);
	return &d->view;
}

/* The checkpoint's devices, as far as the configuration has them. */
static void wanted_devices(const struct driver *d, struct qemu_devices *out)
{
	struct vm_config view;

	if (d->standby.devices_told)
		qemu_devices_view(&d->standby.devices, d->cfg, &view);
	qemu_devices_of(d->standby.devices_told ? &view : d->cfg, out);
}

void qemu_choose_devices(struct driver *d)
{
	wanted_devices(d, &d->qemu.hotplug.has);
	d->qemu.hotplug.open = d->qemu.hotplug.has;
	d->qemu.hotplug.stale = false;
}

void qemu_learn_devices(struct driver *d, const void *device_state, size_t bytes)
{
	qemu_devices_get(device_state, bytes, &d->standby.devices);
	d->standby.devices_told = true;
}

bool qemu_needs_other_devices(struct driver *d)
{
	struct qemu_devices wanted;

	wanted_devices(d, &wanted);
	if (!d->qemu.hotplug.stale && qemu_devices_equal(&wanted, &d->qemu.hotplug.has))
		return false;
	qb_log(LOG_INFO, "%s: restarting the waiting QEMU with the guest's devices", d->cfg->name);
	return true;
}

void qemu_drop_missing_cds(struct driver *d)
{
	const struct vm_config *c = qemu_view(d);
	struct qemu_hotplug *h = &d->qemu.hotplug;

	for (struct driver_device dev = { 0 }; dev.index < c->disks; dev.index++) {
		const struct qemu_image *image = &d->qemu.images.disk[dev.index];

		if (image->use != QEMU_IMAGE_NO_CD)
			continue;
		qb_log(LOG_WARNING,
		       "%s: the guest's CD drive is empty: %s: %s; run 'remusctl insert' when the "
		       "file is back, or 'remusctl eject'",
		       c->name, driver_device_name(c, dev), strerror(-image->cd_rc));
		qemu_devices_set(&h->has, c, dev, false);
		qemu_devices_set(&h->open, c, dev, false);
	}
}

const char *qemu_unknown_device(struct driver *d)
{
	if (d->standby.devices_told &&
	    qemu_devices_unknown(&d->standby.devices, d->cfg, d->unknown_device,
				 sizeof(d->unknown_device)))
		return d->unknown_device;
	return "";
}

static enum driver_presence has(struct driver *d, struct driver_device dev)
{
	const struct qemu_hotplug *h = &d->qemu.hotplug;

	if (!dev.nic && vm_disk_empty(&d->cfg->disk[dev.index]))
		return DRIVER_ABSENT;
	if (!qemu_runs(d) && !d->standby.devices_told)
		return DRIVER_ABSENT;
	if (!qemu_runs(d))
		return qemu_devices_has(&d->standby.devices, d->cfg, dev) ? DRIVER_PRESENT :
									    DRIVER_ABSENT;
	if (qemu_devices_has(&h->has, d->cfg, dev))
		return DRIVER_PRESENT;
	return !qemu_device_is_cd(d->cfg, dev) && qemu_devices_has(&h->open, d->cfg, dev) ?
		       DRIVER_LEFT :
		       DRIVER_ABSENT;
}

static bool busy(struct driver *d)
{
	return d->qemu.hotplug.done != NULL || d->qemu.resize.done != NULL ||
	       d->state == QEMU_BOOTING || d->state == QEMU_ACTIVATING;
}

static void changed(struct driver *d, const int *net_fd)
{
	qemu_view(d); /* a trial points to it */
	if (qemu_runs(d))
		return;
	d->qemu.hotplug.stale = true;
	if (net_fd != NULL)
		memcpy(d->guest.net_fd, net_fd, d->cfg->nics * sizeof(*net_fd));
}

/* ---- links ---- */

static void on_unplugged(void *ctx, int rc, __attribute__((unused)) const json_t *value,
			 const char *why)
{
	const struct driver *d = ctx;

	if (rc < 0)
		qb_log(LOG_WARNING, "%s: the guest sees a link on a NIC with link=down: %s",
		       d->cfg->name, why);
}

/* Only for the guest's eyes: the TAP is in no bridge. */
void qemu_unplug_links(struct driver *d)
{
	for (unsigned int i = 0; i < d->cfg->nics; i++) {
		int rc;

		if (!d->cfg->nic[i].unplugged ||
		    has(d, (struct driver_device){ .nic = true, .index = i }) != DRIVER_PRESENT)
			continue;
		rc = qemu_command(d, "set_link",
				  json_pack("{s:o, s:b}", "name",
					    json_sprintf("nic%u", qemu_nic_id(d->cfg, i)), "up",
					    false),
				  on_unplugged, COMMAND_MS);
		if (rc < 0)
			on_unplugged(d, rc, NULL, strerror(-rc));
	}
}

/* ---- the steps ---- */

static void finish(struct driver *d)
{
	struct qemu_hotplug *h = &d->qemu.hotplug;
	driver_plugged_fn *done = h->done;

	disk_job_cancel(&d->qemu.plug_job);
	loop_soon_cancel(&h->soon);
	qemu_plug_free(&h->steps);
	if (h->fd >= 0)
		close(h->fd);
	h->done = NULL;
	h->hold_until_ns = 0;
	h->sent = false;
	done(h->ctx, h->why[0] == '\0' ? 0 : -EIO, h->why);
}

static void note_failure(struct driver *d, const char *why)
{
	if (d->qemu.hotplug.why[0] == '\0')
		snprintf(d->qemu.hotplug.why, sizeof(d->qemu.hotplug.why), "%s", why);
}

static void on_reply(void *ctx, int rc, __attribute__((unused)) const json_t *value,
		     const char *why)
{
	struct driver *d = ctx;
	struct qemu_hotplug *h = &d->qemu.hotplug;
	enum qemu_plug_kind kind = h->steps.step[h->next++].kind;

	h->sent = false;
	h->hold_until_ns = 0;
	if (rc < 0 && !qemu_plug_harmless(kind, why))
		note_failure(d, why);
	else if (rc == 0 && (kind == QEMU_PLUG_ADDS || kind == QEMU_PLUG_REMOVES))
		qemu_devices_set(&h->has, d->cfg, h->device, kind == QEMU_PLUG_ADDS);
	else if (kind == QEMU_PLUG_RELEASES && h->next == h->steps.n)
		qemu_devices_set(&h->open, d->cfg, h->device, false);
	if (rc == 0 && kind == QEMU_PLUG_ADDS && h->device.nic) {
		qemu_unplug_links(d);
		qemu_fetch_roms(d);
	}
	qemu_note_devices(d);
	qemu_hotplug_go_on(d);
}

static int send_step(struct driver *d, const struct qemu_plug_step *s)
{
	struct qemu_hotplug *h = &d->qemu.hotplug;
	int rc = s->kind == QEMU_PLUG_PASSES_FD ? qmp_pass_fd(d->qemu.qmp, h->fd) : 0;

	if (rc == 0)
		rc = qemu_command(d, s->name, json_incref(s->args), on_reply, STEP_MS);
	if (rc < 0)
		return rc;
	h->sent = true;
	h->hold_until_ns = s->kind >= QEMU_PLUG_ASKS ? UINT64_MAX : now_mono_ns() + HOLD_NS;
	return 0;
}

void qemu_hotplug_go_on(void *data)
{
	struct driver *d = data;
	struct qemu_hotplug *h = &d->qemu.hotplug;

	if (h->done == NULL || h->sent || d->qemu.plug_job != NULL || d->qemu.dying ||
	    d->state != QEMU_RUNNING)
		return;
	for (; h->next < h->steps.n; h->next++) {
		const struct qemu_plug_step *s = &h->steps.step[h->next];

		if (h->why[0] != '\0' && s->kind != QEMU_PLUG_CLOSES_FD)
			continue;
		if (send_step(d, s) == 0)
			return;
		note_failure(d, "cannot send QEMU a command: try again");
	}
	finish(d);
}

bool qemu_hotplug_allows_pause(struct driver *d)
{
	if (d->qemu.hotplug.hold_until_ns != 0 && now_mono_ns() < d->qemu.hotplug.hold_until_ns)
		return false;
	d->qemu.hotplug.paused = d->qemu.hotplug.has;
	return true;
}

void qemu_hotplug_cancel(struct driver *d)
{
	if (d->qemu.hotplug.done == NULL)
		return;
	note_failure(d, "the guest no longer runs here");
	finish(d);
}

void qemu_on_device_deleted(struct driver *d, const json_t *data)
{
	const char *name = json_string_value(json_object_get(data, "device"));
	const struct vm_config *c = d->cfg;
	char own[32];

	for (unsigned int i = 0; name != NULL && i < c->nics + c->disks; i++) {
		struct driver_device dev = driver_device_nth(c, i);

		snprintf(own, sizeof(own), "%s%u", dev.nic ? "nic" : "disk",
			 qemu_device_id(c, dev));
		if (strcmp(name, own) != 0 || !qemu_device_optional(c, dev))
			continue;
		qb_log(LOG_NOTICE, "%s: the guest has released %s %s", c->name,
		       dev.nic ? "NIC" : "disk", driver_device_name(c, dev));
		qemu_devices_set(&d->qemu.hotplug.has, c, dev, false);
		if (dev.nic)
			qemu_fetch_roms(d);
	}
}

/* ---- the calls ---- */

static int may_begin(struct driver *d, struct driver_device dev, char *err, size_t err_bytes)
{
	if (!qemu_runs(d) || d->qemu.dying)
		return set_err(err, err_bytes, -ENOTCONN, "no guest runs here");
	if (busy(d))
		return set_err(err, err_bytes, -EBUSY, "another device is changing: try again");
	if (!qemu_device_optional(d->cfg, dev) || (dev.nic && !d->guest.have_net))
		return set_err(err, err_bytes, -EOPNOTSUPP,
			       "%s changes only at a boot: see attach in remusctl(8)",
			       driver_device_name(d->cfg, dev));
	return 0;
}

/* Takes over `fd`. */
static int begin(struct driver *d, struct driver_device dev, int fd, driver_plugged_fn *done,
		 void *ctx, char *err, size_t err_bytes)
{
	struct qemu_hotplug *h = &d->qemu.hotplug;

	if (h->steps.incomplete || loop_soon(&h->soon) < 0) {
		qemu_plug_free(&h->steps);
		if (fd >= 0)
			close(fd);
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	}
	h->device = dev;
	h->fd = fd;
	h->next = 0;
	h->why[0] = '\0';
	h->done = done;
	h->ctx = ctx;
	return 0;
}

/* As at a boot; a guest that uses files beside its images gets no further one. */
static int plan_image(const struct vm_config *c, struct driver_device dev,
		      struct qemu_images *images, char *err, size_t err_bytes)
{
	struct vm_config one = *c;
	struct qemu_images plan;
	int rc;

	one.disk[0] = c->disk[dev.index];
	one.disks = 1;
	rc = disk_images_bootable(&one, err, err_bytes);
	if (rc < 0)
		return rc;
	qemu_images_plan(&one, QEMU_IMAGES_RUN, true, &plan);
	images->disk[dev.index] = plan.disk[0];
	return plan.refusal[0] == '\0' ? 0 :
					 set_err(err, err_bytes, -EMEDIUMTYPE, "%s", plan.refusal);
}

/* blockdev-change-medium cannot tell a device from its descriptor's name. */
static int open_image(const struct vm_config *c, struct driver_device dev, struct qemu_image *image,
		      char *err, size_t err_bytes)
{
	const char *path = driver_device_name(c, dev);
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	struct stat st;

	if (fd < 0)
		return set_err(err, err_bytes, -errno, "%s: %s", path, strerror(errno));
	if (fstat(fd, &st) < 0 ||
	    !(S_ISREG(st.st_mode) || (S_ISBLK(st.st_mode) && !qemu_device_is_cd(c, dev)))) {
		close(fd);
		return set_err(err, err_bytes, -EINVAL, "%s is not an image file", path);
	}
	image->device = S_ISBLK(st.st_mode);
	return fd;
}

static void add_steps(struct driver *d, struct driver_device dev, const struct qemu_images *images)
{
	struct qemu_hotplug *h = &d->qemu.hotplug;
	struct qemu_start s = { .cfg = d->cfg, .have_net = true, .images = images };

	if (has(d, dev) == DRIVER_LEFT)
		qemu_plug_release(&h->steps, d->cfg, dev);
	qemu_plug_add(&h->steps, &s, dev, BOOTINDEX_FIRST + h->plugs++);
	qemu_devices_set(&h->open, d->cfg, dev, true);
	d->guest.tail.self_contained = d->guest.self_contained && qemu_images_qcow2(d->cfg);
	qemu_note_devices(d);
}

struct new_image {
	struct driver_device dev;
	struct qemu_images images;
	int fd;
};

static int read_image(const struct vm_config *c, void *data, char *err, size_t err_bytes)
{
	struct new_image *n = data;
	int rc = plan_image(c, n->dev, &n->images, err, err_bytes);

	if (rc == 0 && c->disk[n->dev.index].readonly)
		rc = n->fd = open_image(c, n->dev, &n->images.disk[n->dev.index], err, err_bytes);
	return rc < 0 ? rc : 0;
}

static void on_image(void *ctx, void *data, int rc, const char *err)
{
	struct driver *d = ctx;
	struct qemu_hotplug *h = &d->qemu.hotplug;
	struct new_image *n = data;

	h->fd = n->fd;
	n->fd = -1;
	if (rc == 0)
		add_steps(d, n->dev, &n->images);
	if (rc < 0 || h->steps.incomplete) {
		qemu_plug_free(&h->steps);
		note_failure(d, rc < 0 ? err : "out of memory");
	}
	if (loop_soon(&h->soon) < 0)
		qemu_hotplug_go_on(d);
}

static void close_image(void *data)
{
	const struct new_image *n = data;

	if (n->fd >= 0)
		close(n->fd);
}

static int plug(struct driver *d, struct driver_device dev, int net_fd, driver_plugged_fn *done,
		void *ctx, char *err, size_t err_bytes)
{
	static const struct disk_job_kind kind = { read_image, on_image, close_image,
						   sizeof(struct new_image) };
	struct new_image n = { .dev = dev, .fd = -1 };
	int fd = -1, rc = may_begin(d, dev, err, err_bytes);

	if (rc == 0 && dev.nic && (fd = fcntl(net_fd, F_DUPFD_CLOEXEC, 0)) < 0)
		rc = set_err(err, err_bytes, -errno, "the NIC's socket: %s", strerror(errno));
	if (rc < 0)
		return rc;
	if (dev.nic)
		add_steps(d, dev, &n.images);
	rc = begin(d, dev, fd, done, ctx, err, err_bytes);
	if (rc == 0 && !dev.nic)
		disk_job_run(&d->qemu.plug_job, &kind, d->cfg, &n, d);
	return rc;
}

static int unplug(struct driver *d, struct driver_device dev, driver_plugged_fn *done, void *ctx,
		  char *err, size_t err_bytes)
{
	int rc = may_begin(d, dev, err, err_bytes);

	if (rc < 0)
		return rc;
	if (has(d, dev) == DRIVER_PRESENT)
		qemu_plug_remove(&d->qemu.hotplug.steps, d->cfg, dev);
	else if (has(d, dev) == DRIVER_LEFT)
		qemu_plug_release(&d->qemu.hotplug.steps, d->cfg, dev);
	return begin(d, dev, -1, done, ctx, err, err_bytes);
}

const struct driver_hotplug qemu_hotplug_ops = {
	.has = has,
	.busy = busy,
	.changed = changed,
	.plug = plug,
	.unplug = unplug,
};
