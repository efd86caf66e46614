/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "driver.h"

#include <errno.h>
#include <string.h>

#include "driver_hotplug.h"
#include "util.h"

static const struct driver_ops *const drivers[] = {
	&driver_qemu_ops,
	&driver_fake_ops,
#ifdef HAVE_XENLIGHT
	&driver_xen_ops,
#endif
};

const struct driver_ops *driver_find(const char *name)
{
	for (size_t i = 0; i < ARRAY_LEN(drivers); i++)
		if (strcmp(drivers[i]->name, name) == 0)
			return drivers[i];
	return NULL;
}

/* ---- members that are the same for several drivers ---- */

#pragma GCC diagnostic ignored "-Wunused-parameter"

int driver_mapped_settled(struct driver *d, char *err, size_t err_bytes)
{
	return 1;
}

void driver_mapped_committed(struct driver *d, struct page_bitmap *changed,
			     const void *device_state, size_t bytes)
{
}

void driver_no_action(struct driver *d)
{
}

bool driver_never(struct driver *d)
{
	return false;
}

const char *driver_no_reason(struct driver *d)
{
	return "";
}

uint64_t driver_no_machine(struct driver *d)
{
	return 0;
}

uint64_t driver_no_stood_us(struct driver *d)
{
	return UINT64_MAX;
}

void driver_no_pause_by(struct driver *d, struct driver_pauses *out)
{
}

bool driver_no_trial(struct driver *d, const void *device_state, size_t bytes)
{
	return true;
}

enum driver_load driver_no_load_ahead(struct driver *d, const void *device_state, size_t bytes)
{
	return DRIVER_LOAD_OVER;
}

void driver_no_clock(struct driver *d, struct driver_clock *out)
{
}

void driver_no_rehearsal(struct driver *d, struct driver_rehearsal *out)
{
	(void)d;
	(void)out;
}

int driver_no_wake(struct driver *d)
{
	(void)d;
	return -EOPNOTSUPP;
}

void driver_no_peer(struct driver *d, bool has)
{
	(void)d;
	(void)has;
}

void driver_ignores(struct driver *d, uint64_t value)
{
}

int driver_no_slow(struct driver *d, uint32_t run_ppm)
{
	return -EOPNOTSUPP;
}

bool driver_no_unmap(struct driver *d, bool ours)
{
	return false;
}

int driver_no_resize(struct driver *d, unsigned int disk, uint64_t bytes, driver_resized done,
		     void *ctx)
{
	return -EOPNOTSUPP;
}

static enum driver_presence has_all(struct driver *d, struct driver_device dev)
{
	return DRIVER_PRESENT;
}

static void no_change(struct driver *d, const int *net_fd)
{
}

static int no_unplug(struct driver *d, struct driver_device dev, driver_plugged_fn *done, void *ctx,
		     char *err, size_t err_bytes)
{
	return set_err(err, err_bytes, -EOPNOTSUPP, "devices change only at a boot");
}

static int no_plug(struct driver *d, struct driver_device dev, int net_fd, driver_plugged_fn *done,
		   void *ctx, char *err, size_t err_bytes)
{
	return no_unplug(d, dev, done, ctx, err, err_bytes);
}

const struct driver_hotplug driver_no_hotplug = { has_all, driver_never, no_change, no_plug,
						  no_unplug };
