/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * xen_libxl_save.c - checkpoints of a domain: a stream of libxl whose inner one
 * libxenguest writes.
 *
 * libxl has no call that makes one checkpoint when it is told to.  So its layer
 * is made here: header and LIBXC_CONTEXT before, and behind each CHECKPOINT of
 * libxc the state of an HVM guest's device model, and CHECKPOINT_END.
 */
#ifdef HAVE_XENLIGHT

#include "xen_libxl_priv.h"

#include <endian.h>
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/time.h>
#include <xen/io/xenbus.h>

#include "util.h"
#include "xen_emulator.h"

/* Where libxl has a device model's state saved. */
#define SAVED_STATE "/var/lib/xen/qemu-save.%u"
#define SUSPEND_CHANNEL "/local/domain/%u/device/suspend/event-channel"
#define VIFS "/local/domain/%u/device/vif"
#define PHYSMAP "/local/domain/0/device-model/%u/physmap"

/* libxl polls its wake-up pipe, xenstore, an event channel and a QMP socket. */
#define POLLED_MAX 16
#define CLOSE_EVERY 8 /* checkpoints */

static enum xen_life life_after(libxl_shutdown_reason reason)
{
	switch (reason) {
	case LIBXL_SHUTDOWN_REASON_SUSPEND: return XEN_LIFE_SUSPENDED;
	case LIBXL_SHUTDOWN_REASON_POWEROFF: return XEN_LIFE_POWERED_OFF;
	case LIBXL_SHUTDOWN_REASON_REBOOT:
	case LIBXL_SHUTDOWN_REASON_SOFT_RESET: return XEN_LIFE_REBOOTED;
	case LIBXL_SHUTDOWN_REASON_CRASH: return XEN_LIFE_CRASHED;
	case LIBXL_SHUTDOWN_REASON_WATCHDOG: return XEN_LIFE_WATCHDOG;
	default: return XEN_LIFE_UNKNOWN;
	}
}

enum xen_life xen_libxl_life(void *xen, uint32_t domid)
{
	const struct xen *x = xen;
	enum xen_life life = XEN_LIFE_UNKNOWN;
	libxl_dominfo info;
	int r;

	libxl_dominfo_init(&info);
	r = libxl_domain_info(x->ctx, &info, domid);
	if (r == ERROR_DOMAIN_NOTFOUND || (r == 0 && info.dying))
		life = XEN_LIFE_DESTROYED;
	else if (r == 0)
		life = info.shutdown ? life_after(info.shutdown_reason) : XEN_LIFE_THERE;
	libxl_dominfo_dispose(&info);
	return life;
}

/* libxl stops an HVM guest without a callback IRQ from outside, and asks all others
 * (domain_suspend_callback_common() in libxl_dom_suspend.c). */
static bool is_asked_to_suspend(struct xen *x, uint32_t domid)
{
	uint64_t irq = 0;

	return xen_libxl_is_hvm(x, domid) == 0 ||
	       (xc_hvm_param_get(x->xc, domid, HVM_PARAM_CALLBACK_IRQ, &irq) == 0 && irq != 0);
}

/* For keys that the guest writes, and that may be missing. */
static void *log_if_unread(void *value, const char *path)
{
	if (value == NULL && errno != ENOENT)
		fprintf(stderr, "xenstore: error: cannot read %s: %s\n", path, strerror(errno));
	return value;
}

static bool vif_is_unconnected(struct xen *x, uint32_t domid, const char *vif)
{
	char path[96], *state;
	bool is;

	snprintf(path, sizeof(path), VIFS "/%.16s/state", domid, vif);
	state = log_if_unread(xs_read(x->xs, XBT_NULL, path, NULL), path);
	is = state != NULL && strtol(state, NULL, 10) != XenbusStateConnected;
	free(state);
	return is;
}

bool xen_libxl_awaits_drivers(void *xen, uint32_t domid)
{
	struct xen *x = xen;
	unsigned int n = 0;
	char path[64], **vifs;
	bool awaits;

	snprintf(path, sizeof(path), VIFS, domid);
	vifs = log_if_unread(xs_directory(x->xs, XBT_NULL, path, &n), path);
	awaits = vifs != NULL;
	for (unsigned int i = 0; awaits && i < n; i++)
		awaits = vif_is_unconnected(x, domid, vifs[i]);
	free(vifs);
	return awaits && is_asked_to_suspend(x, domid);
}

struct outcome {
	bool done;
	int r;
};

static void on_done(libxl_ctx *ctx, int r, void *data)
{
	(void)ctx;
	*(struct outcome *)data = (struct outcome){ .done = true, .r = r };
}

/* One turn of libxl's events (libxl_event.h). */
static void turn(struct xen *x)
{
	struct pollfd fds[POLLED_MAX];
	int n = POLLED_MAX, ms = XEN_LOOK_MS, ready;
	struct timeval now;

	gettimeofday(&now, NULL);
	if (libxl_osevent_beforepoll(x->ctx, &n, fds, &ms, now) != 0)
		n = 0;
	ready = poll(fds, (nfds_t)n, ms);
	gettimeofday(&now, NULL);
	if (ready >= 0)
		libxl_osevent_afterpoll(x->ctx, n, fds, now);
}

/* libxl_domain_suspend_only() binds a guest's suspend event channel and never releases it, so the second
 * call fails.  Without the key it asks through control/shutdown (libxl_dom_suspend.c). */
static bool hide_suspend_channel(struct xen *x, uint32_t domid)
{
	unsigned int bytes = 0;
	char path[80];

	snprintf(path, sizeof(path), SUSPEND_CHANNEL, domid);
	free(log_if_unread(xs_read(x->xs, XBT_NULL, path, &bytes), path));
	return bytes == 0 || xs_write(x->xs, XBT_NULL, path, "", 0);
}

/* libxl waits 60 s for the guest to acknowledge the request, even if the guest has shut down
 * meanwhile, and then reports success (domain_suspend_common_pvcontrol_suspending() in
 * libxl_dom_suspend.c). */
int xen_libxl_suspend(void *xen, uint32_t domid, bool (*waits)(void *ctx), void *ctx)
{
	struct xen *x = xen;
	struct outcome outcome = { .done = false };
	libxl_asyncop_how how = { .callback = on_done, .u.for_callback = &outcome };
	uint64_t look_ms = now_boot_ms() + XEN_LOOK_MS;
	bool aborted = false;

	if (!hide_suspend_channel(x, domid) || libxl_domain_suspend_only(x->ctx, domid, &how) != 0)
		return -EIO;
	while (!outcome.done) {
		turn(x); /* the suspends of other domains wake it too */
		if (outcome.done || aborted || now_boot_ms() < look_ms)
			continue;
		aborted = !waits(ctx) && libxl_ao_abort(x->ctx, &how) == 0;
		look_ms = now_boot_ms() + XEN_LOOK_MS;
	}
	return outcome.r == 0 && xen_libxl_life(x, domid) == XEN_LIFE_SUSPENDED ? 0 : -EIO;
}

/* Without a device model these two calls are all that libxl makes (domain_resume_done() in
 * libxl_dom_suspend.c), after it has asked xenstore for the type.  It would stop at a dead one. */
int xen_libxl_resume(void *xen, uint32_t domid)
{
	struct xen *x = xen;

	if (xen_libxl_lacks_emulator(x, domid) || (x->emulator_known && x->emulator_fd < 0))
		return xc_domain_resume(x->xc, domid, 1) == 0 && xs_resume_domain(x->xs, domid) ? 0 : -EIO;
	return libxl_domain_resume(x->ctx, domid, 1, NULL) == 0 ? 0 : -EIO;
}

int xen_libxl_announce(void *xen, uint32_t domid, char *err, size_t err_bytes)
{
	char path[64];

	(void)xen;
	snprintf(path, sizeof(path), XEN_QMP_SOCKET, domid);
	return xen_emulator_announce(path, err, err_bytes);
}

struct saving {
	struct xen *x;
	uint32_t domid;
	int fd;
	bool hvm;
	unsigned int checkpoints;
	const struct xen_save_calls *calls;
	void *ctx;
	struct xen_bytes records;
	char why[200];
};

/* ---- libxl's layer ---- */

static int put_record(struct saving *s, uint32_t type)
{
	uint32_t head[2] = { htole32(type), 0 };

	return xen_bytes_add(&s->records, head, sizeof(head));
}

static int flush(struct saving *s)
{
	int rc = write_fully(s->fd, s->records.data, s->records.bytes);

	s->records.bytes = 0;
	return rc;
}

static int begin(struct saving *s)
{
	static const uint8_t header[16] = {
		'L', 'i', 'b', 'x', 'l', 'F', 'm', 't', 0, 0, 0, 2,
	};
	int rc = xen_bytes_add(&s->records, header, sizeof(header));

	if (rc == 0)
		rc = put_record(s, XL_LIBXC_CONTEXT);
	return rc == 0 ? flush(s) : rc;
}

/* ---- the device model ---- */

static int add_pair(struct saving *s, struct xen_bytes *pairs,
		    const char *entry, const char *key)
{
	char path[160], name[100];
	unsigned int n;
	char *value;
	int rc;

	snprintf(name, sizeof(name), "physmap/%s/%s", entry, key);
	snprintf(path, sizeof(path), PHYSMAP "/%s/%s", s->domid, entry, key);
	value = xs_read(s->x->xs, XBT_NULL, path, &n);
	if (value == NULL)
		return -errno;
	rc = xen_bytes_add(pairs, name, strlen(name) + 1);
	if (rc == 0)
		rc = xen_bytes_add(pairs, value, strlen(value) + 1);
	free(value);
	return rc;
}

/* Where in the guest's memory its device model has put some of its own: the
 * screen's. */
static int add_physmap(struct saving *s)
{
	static const char *const keys[] = { "start_addr", "size", "name" };
	struct xen_bytes pairs = { .data = NULL };
	unsigned int n = 0;
	char path[64], **entries;
	int rc = 0;

	snprintf(path, sizeof(path), PHYSMAP, s->domid);
	entries = xs_directory(s->x->xs, XBT_NULL, path, &n);
	if (entries == NULL && errno != ENOENT)
		rc = -errno;
	for (unsigned int i = 0; entries != NULL && i < n; i++)
		for (size_t k = 0; k < ARRAY_LEN(keys) && rc == 0; k++)
			rc = add_pair(s, &pairs, entries[i], keys[k]);
	if (rc == 0)
		rc = xen_emulator_add_xenstore(&s->records, &pairs);
	free(entries);
	free(pairs.data);
	return rc < 0 ? set_err(s->why, sizeof(s->why), rc,
				"cannot read %s in xenstore: %s", path,
				strerror(-rc))
		      : 0;
}

static int add_emulator(struct saving *s)
{
	char path[64];
	int rc = add_physmap(s);

	snprintf(path, sizeof(path), SAVED_STATE, s->domid);
	return rc < 0 ? rc
		      : xen_emulator_add_context(&s->records, path, s->why,
						 sizeof(s->why));
}

/* ---- what libxenguest calls ---- */

static int on_precopy(struct precopy_stats st, void *data)
{
	struct saving *s = data;
	int r;

	if (st.dirty_count >= 0) /* before a round */
		return XGS_POLICY_CONTINUE_PRECOPY;
	r = s->calls->live(s->ctx, st.iteration);
	return r < 0 ? XGS_POLICY_ABORT :
	       r > 0 ? XGS_POLICY_CONTINUE_PRECOPY : XGS_POLICY_STOP_AND_COPY;
}

static int on_suspend(void *data)
{
	struct saving *s = data;

	return s->calls->suspend(s->ctx);
}

/* Behind libxc's CHECKPOINT. */
static int on_postcopy(void *data)
{
	struct saving *s = data;
	int rc = s->hvm ? add_emulator(s) : 0;

	if (rc == 0)
		rc = put_record(s, XL_CHECKPOINT_END);
	if (rc == 0)
		rc = flush(s);
	return rc < 0 ? 0 : s->calls->postcopy(s->ctx);
}

static int on_checkpoint(void *data)
{
	struct saving *s = data;
	char path[64], err[240];

	snprintf(path, sizeof(path), XEN_QMP_SOCKET, s->domid);
	if (s->hvm && s->checkpoints++ % CLOSE_EVERY == 0 &&
	    (xen_emulator_close_saved(path, err, sizeof(err)) < 0 ||
	     xen_libxl_trim_log(s->x, s->domid, err, sizeof(err)) < 0))
		fprintf(stderr, "%s\n", err); /* the next time makes up for it */
	return s->calls->checkpoint(s->ctx);
}

/* PVH guests have no device model; PV guests do not ask. */
static int on_logdirty(uint32_t domid, unsigned int enable, void *data)
{
	struct saving *s = data;
	char path[64];

	if (!s->hvm)
		return 0;
	snprintf(path, sizeof(path), XEN_QMP_SOCKET, domid);
	return xen_emulator_log_dirty(path, enable, s->why, sizeof(s->why));
}

/* Not known is an error: without its device model an HVM guest is not whole. */
static int find_type(struct saving *s)
{
	int rc = xen_libxl_is_hvm(s->x, s->domid);

	s->hvm = rc == 1;
	return rc >= 0 ? 0 : set_err(s->why, sizeof(s->why), rc, "xenstore lacks the domain's type");
}

int xen_libxl_save(void *xen, uint32_t domid, int fd,
		   const struct xen_save_calls *calls, void *ctx, char *err,
		   size_t err_bytes)
{
	struct saving s = { .x = xen, .domid = domid, .fd = fd,
			    .calls = calls, .ctx = ctx };
	struct save_callbacks cb = {
		.suspend = on_suspend,
		.precopy_policy = on_precopy,
		.postcopy = on_postcopy,
		.checkpoint = on_checkpoint,
		.switch_qemu_logdirty = on_logdirty,
		.data = &s,
	};
	int rc;

	s.x->log.first[0] = '\0';
	rc = find_type(&s);
	if (rc == 0)
		rc = begin(&s);
	if (rc == 0)
		rc = xc_domain_save(s.x->xc, fd, domid, XCFLAGS_LIVE, &cb,
				    XC_STREAM_REMUS, -1);
	free(s.records.data);
	if (rc == 0)
		return 0;
	if (s.why[0] != '\0')
		return set_err(err, err_bytes, -EIO, "%s", s.why);
	return xen_bad(xen, err, err_bytes, "the domain cannot be saved");
}

#endif
