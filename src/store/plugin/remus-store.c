/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * remus-store.c - the plugin for nbdkit: each disk is an export of its own name; see
 * remus-store(8).  After nbdkit-plugin(3).
 */
#define NBDKIT_API_VERSION 2
#include <nbdkit-plugin.h>

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "jail.h"
#include "keeper.h"
#include "formers.h"
#include "store.h"
#include "store_bell.h"
#include "store_control.h"
#include "store_erase.h"
#include "store_lend.h"
#include "store_limits.h"
#include "store_link.h"
#include "store_socket.h"
#include "version.h"

#define THREAD_MODEL NBDKIT_THREAD_MODEL_PARALLEL
#define REQUEST_MAX (UINT32_C(32) << 20)
#define RETRIES_PER_S 10u /* of a write that waits for space */
#define NAME_LETTERS \
	"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_"

static void say(const char *text)
{
	nbdkit_error("remus-store: %s", text);
}

static struct store_config config = {
	.memory_bytes = UINT64_C(128) << 20,
	.spill_bytes = UINT64_C(512) << 20,
	.tell_ms = 1000,
	.say = say,
};
static const char *control, *link_path;
static int control_fd = -1, link_fd = -1;
static struct store *store;

/* disk=NAME:PATH, or disk=none */
static int config_disk(const char *value)
{
	size_t name = strspn(value, NAME_LETTERS);
	struct store_disk *d = &config.disk[config.disks];

	if (config.disks == HELD_DISKS_MAX) {
		nbdkit_error("more than %u disks", HELD_DISKS_MAX);
		return -1;
	}
	if (strcmp(value, "none") == 0) {
		config.disks++;
		return 0;
	}
	if (name == 0 || name > STORE_NAME_MAX || value[name] != ':' ||
	    value[name + 1] == '\0') {
		nbdkit_error("disk=%s: write disk=NAME:PATH, with a name of up to %d letters, "
			     "digits, - and _", value, STORE_NAME_MAX);
		return -1;
	}
	memcpy(d->name, value, name);
	for (unsigned int i = 0; i < config.disks; i++)
		if (strcmp(config.disk[i].name, d->name) == 0) {
			nbdkit_error("disk=%s: there is a disk %s already", value,
				     d->name);
			return -1;
		}
	d->path = nbdkit_absolute_path(value + name + 1);
	config.disks++;
	return d->path == NULL ? -1 : 0;
}

static int config_size(const char *key, const char *value, uint64_t min,
		       uint64_t *out)
{
	int64_t n = nbdkit_parse_size(value);

	if (n < 0)
		return -1;
	if ((uint64_t)n < min) {
		nbdkit_error("%s=%s: must be at least %" PRIu64 "M", key, value, min >> 20);
		return -1;
	}
	*out = (uint64_t)n;
	return 0;
}

static int config_bool(const char *value, bool *out)
{
	int yes = nbdkit_parse_bool(value);

	*out = yes == 1;
	return yes < 0 ? -1 : 0;
}

static int config_durable(const char *value)
{
	config.lazy = strcmp(value, "memory") == 0;
	if (config.lazy || strcmp(value, "both") == 0)
		return 0;
	nbdkit_error("durable=%s: write durable=both or durable=memory", value);
	return -1;
}

static int config_formers(const char *value)
{
	if (nbdkit_parse_unsigned("formers", value, &config.formers) != 0)
		return -1;
	if (config.formers <= FORMERS_MAX)
		return 0;
	nbdkit_error("formers=%s: must be at most %u", value, FORMERS_MAX);
	return -1;
}

static int on_config(const char *key, const char *value)
{
	if (strcmp(key, "disk") == 0)
		return config_disk(value);
	if (strcmp(key, "state") == 0)
		return (config.state = nbdkit_absolute_path(value)) == NULL ? -1 : 0;
	if (strcmp(key, "control") == 0)
		return (control = nbdkit_absolute_path(value)) == NULL ? -1 : 0;
	if (strcmp(key, "link") == 0)
		return (link_path = nbdkit_absolute_path(value)) == NULL ? -1 : 0;
	if (strcmp(key, "retained") == 0)
		return (config.retained = nbdkit_absolute_path(value)) == NULL ? -1 : 0;
	if (strcmp(key, "epoch") == 0)
		return nbdkit_parse_uint64_t(key, value, &config.epoch);
	if (strcmp(key, "memory") == 0)
		return config_size(key, value, 4 * CHUNK_BYTES, &config.memory_bytes);
	if (strcmp(key, "spill") == 0)
		return config_size(key, value, 0, &config.spill_bytes);
	if (strcmp(key, "durable") == 0)
		return config_durable(value);
	if (strcmp(key, "formers") == 0)
		return config_formers(value);
	if (strcmp(key, "verify") == 0)
		return nbdkit_parse_uint64_t(key, value, &config.verify_every_s);
	if (strcmp(key, "verify_rate") == 0)
		return config_size(key, value, 0, &config.verify_rate);
	if (strcmp(key, "stale") == 0)
		return config_bool(value, &config.stale);
	if (strcmp(key, "exposed") == 0)
		return config_bool(value, &config.exposed);
	if (strcmp(key, "create") == 0)
		return config_bool(value, &config.create);
	if (strcmp(key, "paused_writer") == 0)
		return config_bool(value, &config.paused_writer);
	if (strcmp(key, "shared") == 0)
		return config_bool(value, &config.shared);
	nbdkit_error("remus-store has no parameter '%s'", key);
	return -1;
}

static int on_config_complete(void)
{
	if (config.disks > 0 && config.state != NULL && control != NULL)
		return 0;
	nbdkit_error("remus-store needs disk=NAME:PATH, state=DIRECTORY and "
		     "control=SOCKET");
	return -1;
}

static int on_socket(const char *path, int type)
{
	int fd = store_listen(path, type);

	if (fd < 0)
		nbdkit_error("%s: %s", path, strerror(-fd));
	return fd;
}

/* Before nbdkit goes into the background: what fails is seen. */
static int on_get_ready(void)
{
	char err[400];

	if (store_open(&store, &config, err, sizeof(err)) != 0) {
		nbdkit_error("%s", err);
		return -1;
	}
	control_fd = on_socket(control, SOCK_STREAM);
	if (control_fd >= 0 && link_path != NULL)
		link_fd = on_socket(link_path, SOCK_SEQPACKET);
	return control_fd < 0 || (link_path != NULL && link_fd < 0) ? -1 : 0;
}

/* All files are open, and no thread has begun.  The other node's bytes are read here, and
 * the guest's, who need no right of root's. */
static int give_up_rights(void)
{
	pid_t parent = getppid();
	int end_with_it = 0, rc;
	char err[200];

	/* nbdkit 1.32 asks for SIGTERM even without --exit-with-parent, and then fails all requests. */
	if (getenv(LIFELINE_ENV) == NULL)
		prctl(PR_GET_PDEATHSIG, &end_with_it);
	rc = jail_confine(err, sizeof(err));
	if (rc < 0)
		nbdkit_error("cannot drop privileges: %s", err);
	/* Another user's process is not asked to end with its parent any more: prctl(2). */
	prctl(PR_SET_PDEATHSIG, end_with_it);
	if (end_with_it != 0 && getppid() != parent)
		_exit(1);
	return jail_is_impossible(rc) ? 0 : rc;
}

static int on_after_fork(void)
{
	int rc;

	if (give_up_rights() < 0)
		return -1;
	rc = store_start(store);
	if (rc == 0)
		rc = store_erase_start(store);
	if (rc == 0)
		rc = store_serve(store, control_fd, store_control_run);
	if (rc == 0 && link_fd >= 0)
		rc = store_serve(store, link_fd, store_link_run);
	if (rc != 0)
		nbdkit_error("cannot start threads: %s", strerror(-rc));
	return rc == 0 ? 0 : -1;
}

static int on_list_exports(int readonly, int is_tls, struct nbdkit_exports *exports)
{
	(void)readonly;
	(void)is_tls;
	for (unsigned int i = 0; i < HELD_DISKS_MAX; i++)
		if (store_has_disk(store, i) &&
		    nbdkit_add_export(exports, store_disk_named(store, i)->name,
				      store_disk_named(store, i)->path) != 0)
			return -1;
	return 0;
}

static const char *on_default_export(int readonly, int is_tls)
{
	(void)readonly;
	(void)is_tls;
	return store_disks(store) == 1 ? store_disk_named(store, 0)->name : "";
}

/* A connection's handle tells its disk, and whether it reads the lent one (store_lend.h). */
static char handles[2 * HELD_DISKS_MAX];

static void *on_open(int readonly)
{
	const char *name = nbdkit_export_name();
	const bool lent =
		name != NULL && strncmp(name, STORE_LENT_EXPORT, strlen(STORE_LENT_EXPORT)) == 0;

	(void)readonly;
	if (lent)
		name += strlen(STORE_LENT_EXPORT);
	for (unsigned int i = 0; name != NULL && i < HELD_DISKS_MAX; i++)
		if (store_has_disk(store, i) &&
		    (strcmp(store_disk_named(store, i)->name, name) == 0 ||
		     (*name == '\0' && store_disks(store) == 1)))
			return &handles[i + (lent ? HELD_DISKS_MAX : 0)];
	nbdkit_error("there is no disk '%s' here", name != NULL ? name : "");
	return NULL;
}

static unsigned int disk_of(const void *handle)
{
	return (unsigned int)((const char *)handle - handles) % HELD_DISKS_MAX;
}

static int is_lent(void *handle)
{
	return (char *)handle >= handles + HELD_DISKS_MAX;
}

static int is_live(void *handle)
{
	return !is_lent(handle);
}

static int64_t on_get_size(void *handle)
{
	return (int64_t)store_disk_bytes(store, disk_of(handle));
}

static int on_block_size(void *handle, uint32_t *minimum, uint32_t *preferred,
			 uint32_t *maximum)
{
	(void)handle;
	*minimum = 512;
	*preferred = 4096;
	*maximum = REQUEST_MAX;
	return 0;
}

static int yes(void *handle)
{
	(void)handle;
	return 1;
}

static int on_can_fua(void *handle)
{
	(void)handle;
	return NBDKIT_FUA_NATIVE;
}

static int result(const void *handle, const char *what, int rc)
{
	if (rc == 0)
		return 0;
	nbdkit_error("%s: %s: %s", store_disk_named(store, disk_of(handle))->path, what,
		     strerror(-rc));
	nbdkit_set_error(-rc);
	return -1;
}

static int on_pread(void *handle, void *buf, uint32_t count, uint64_t offset,
		    uint32_t flags)
{
	(void)flags;
	if (is_lent(handle))
		return result(handle, "read of the snapshot",
			      store_lent_read(store, disk_of(handle), offset, buf, count));
	store_limits_await(store_limits_of(store), disk_of(handle), false, count);
	store_await_read(store, count);
	return result(handle, "read",
		      store_read(store, disk_of(handle), offset, buf, count));
}

static int on_extents(void *handle, uint32_t count, uint64_t offset, uint32_t flags,
		      struct nbdkit_extents *extents)
{
	const uint64_t end = offset + count;

	for (uint64_t at = offset, bytes; at < end; at += bytes) {
		bool is_hole;

		bytes = store_lent_extent(store, disk_of(handle), at, end - at, &is_hole);
		if (nbdkit_add_extent(extents, at, bytes,
				      is_hole ? NBDKIT_EXTENT_HOLE | NBDKIT_EXTENT_ZERO : 0) != 0)
			return -1;
		if ((flags & NBDKIT_FLAG_REQ_ONE) != 0 && (is_hole || at - offset >= REQUEST_MAX))
			break;
	}
	return 0;
}

static bool valve_is_open(void)
{
	struct store_status st;

	store_status(store, &st);
	return st.use.valve;
}

/* Should a write be tried again that went through, and found no space?  The guest would get
 * the error (werror=report), so the write waits.  A pause waits for every request; remusd
 * therefore has writes held before it pauses the guest, and the next attempt succeeds.  A write
 * fails only if the valve stays open for a second without that, or if the guest is gone, which
 * ends the sleep. */
static bool wait_for_space(int rc, unsigned int *paused)
{
	if (rc != -ENOSPC && rc != -EDQUOT)
		return false;
	*paused = valve_is_open() ? *paused + 1 : 0;
	return *paused <= RETRIES_PER_S && nbdkit_nanosleep(0, 1000000000 / RETRIES_PER_S) == 0;
}

/* A flush that failed may have lost writes: the guest has to hear of it, and it is not for
 * QEMU to issue it again. */
static int flush(const void *handle)
{
	int rc = store_flush_disk(store, disk_of(handle));

	return rc == -ENOSPC || rc == -EDQUOT ? -EIO : rc;
}

static int written(const void *handle, const char *what, int rc, uint32_t flags)
{
	if (rc == 0 && (flags & NBDKIT_FLAG_FUA) != 0)
		rc = flush(handle);
	return result(handle, what, rc);
}

static int on_pwrite(void *handle, const void *buf, uint32_t count, uint64_t offset,
		     uint32_t flags)
{
	unsigned int paused = 0;
	int rc;

	store_limits_await(store_limits_of(store), disk_of(handle), true, count);
	do
		rc = store_write(store, disk_of(handle), offset, buf, count);
	while (wait_for_space(rc, &paused));
	return written(handle, "write", rc, flags);
}

static int zero(void *handle, uint32_t count, uint64_t offset, bool trim)
{
	unsigned int paused = 0;
	int rc;

	do
		rc = store_zero(store, disk_of(handle), offset, count, trim);
	while (wait_for_space(rc, &paused));
	return rc;
}

static int on_trim(void *handle, uint32_t count, uint64_t offset, uint32_t flags)
{
	return written(handle, "trim", zero(handle, count, offset, true), flags);
}

static int on_zero(void *handle, uint32_t count, uint64_t offset, uint32_t flags)
{
	return written(handle, "write zeroes",
		       zero(handle, count, offset, (flags & NBDKIT_FLAG_MAY_TRIM) != 0),
		       flags);
}

static int on_flush(void *handle, uint32_t flags)
{
	(void)flags;
	return result(handle, "flush", flush(handle));
}

static struct nbdkit_plugin plugin = {
	.name = "remus-store",
	.version = remus_version,
	.longname = "remus-ha disk replication store",
	.config = on_config,
	.config_complete = on_config_complete,
	.config_help = "disk=NAME:PATH    (required, repeated) an export and its disk\n"
		       "state=DIRECTORY   (required) for the journal and the dirty bitmaps\n"
		       "control=SOCKET    (required) for remusd's requests\n"
		       "link=SOCKET       for the epochs from and to the other node\n"
		       "memory=SIZE       for held writes (default: 128M)\n"
		       "spill=SIZE        disk space for further held writes (default: 512M)\n"
		       "durable=memory    the guest's flushes do not wait for a disk\n"
		       "formers=N         keep dirty bitmaps for N previous replicas\n"
		       "exposed=yes       state is less protected than a disk: refuse links\n"
		       "create=yes        create missing files, for the initial sync\n"
		       "paused_writer=yes a QEMU that has migrated away may have the files open\n"
		       "verify=SECONDS    between two verifications (default: 0, none)\n"
		       "verify_rate=SIZE  bytes verified per second (default: 0, no limit)\n"
		       "epoch=N           the memory here is at epoch N: write no later epoch\n"
		       "retained=FILE     hold these writes to shared disks again\n"
		       "stale=yes         the VM has continued on the other node: write no epoch",
	.get_ready = on_get_ready,
	.after_fork = on_after_fork,
	.list_exports = on_list_exports,
	.default_export = on_default_export,
	.open = on_open,
	.get_size = on_get_size,
	.block_size = on_block_size,
	.can_write = is_live,
	.can_flush = is_live,
	.can_trim = is_live,
	.can_zero = is_live,
	.can_extents = is_lent,
	.can_multi_conn = yes, /* a flush covers all connections' writes */
	.can_fua = on_can_fua,
	.pread = on_pread,
	.extents = on_extents,
	.pwrite = on_pwrite,
	.flush = on_flush,
	.trim = on_trim,
	.zero = on_zero,
	.errno_is_preserved = 1,
};

struct nbdkit_plugin *plugin_init(void); /* what the macro defines */
NBDKIT_REGISTER_PLUGIN(plugin)
