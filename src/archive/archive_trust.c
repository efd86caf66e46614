/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * archive_trust.c - what an archive may bring to a host that lacks its VM; see archive.h.
 *
 * The archive chooses the paths of that VM, and root creates them.  A new file in /etc/cron.d or ~/.ssh is as
 * good as a root shell, and a VM that has /etc/shadow as its CD reads that file.
 */
#include <fnmatch.h>
#include <stdlib.h>

#include "archive.h"
#include "util.h"

/* Patterns as in fnmatch(3), where * also matches a slash. */
static const char *const system_places[] = {
	"/bin/*",  "/boot/*",  "/dev/*",       "/etc/*",     "/lib*/*",	     "/proc/*",
	"/run/*",  "/sbin/*",  "/sys/*",       "/usr/*",     "/root/.*",     "/home/*/.*",
	"*/bin/*", "*/sbin/*", "/var/cache/*", "/var/lib/*", "/var/spool/*", "/var/www/*",
};
/* Exceptions: where hypervisors have their images, and udisks mounts drives. */
static const char *const image_places[] = {
	"/var/lib/remus/*", "/var/lib/libvirt/*", "/var/lib/vz/*",
	"/var/lib/xen/*",   "/run/media/*",	  "/dev/shm/*",
};
/* Of the system's places, those whose files any user may read anyway. */
static const char *const public_places[] = { "/usr/*", "/boot/vmlinu*", "/boot/initr*" };

#define MATCHES(path, patterns) matches(path, patterns, ARRAY_LEN(patterns))

static bool matches(const char *path, const char *const *patterns, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (fnmatch(patterns[i], path, 0) == 0)
			return true;
	return false;
}

/* Follows the links in the part of `path` that exists.  False: it is relative, or has ".." in the rest. */
static bool resolve(const char *path, char out[PATH_MAX])
{
	char known[PATH_MAX], real[PATH_MAX];
	const char *rest;

	if (path[0] != '/' || snprintf(known, sizeof(known), "%s", path) >= PATH_MAX)
		return false;
	while (known[0] != '\0' && realpath(known, real) == nullptr)
		*strrchr(known, '/') = '\0';
	rest = path + strlen(known);
	if (known[0] == '\0' || strcmp(real, "/") == 0)
		real[0] = '\0';
	return strstr(rest, "/../") == nullptr &&
	       snprintf(out, PATH_MAX, "%s%s", real, rest) < PATH_MAX;
}

static bool is_directly_in(const char *real, const char *dir)
{
	char prefix[PATH_MAX];

	return resolve(dir, prefix) && strncmp(real, prefix, strlen(prefix)) == 0 &&
	       strrchr(real, '/') == real + strlen(prefix);
}

static bool is_of_system(const char *real)
{
	return MATCHES(real, system_places) && !MATCHES(real, image_places);
}

static bool ends_with(const char *text, const char *end)
{
	return strlen(text) >= strlen(end) && strcmp(text + strlen(text) - strlen(end), end) == 0;
}

bool archive_may_create(const char *path, const char *end, const char *config_dir, char *why,
			size_t why_bytes)
{
	char real[PATH_MAX];

	if (resolve(path, real) &&
	    (!is_of_system(real) ||
	     (end != nullptr && ends_with(real, end) &&
	      (is_directly_in(real, config_dir) || is_directly_in(real, "/etc/xen")))))
		return true;
	snprintf(why, why_bytes, "the archive would create %s, among the system's own files", path);
	return false;
}

/* `path` may be NULL, or a word such as "uefi". */
static bool reads_system_file(const char *path)
{
	char real[PATH_MAX];

	if (path == nullptr || strchr(path, '/') == nullptr)
		return false;
	return !resolve(path, real) || (is_of_system(real) && !MATCHES(real, public_places));
}

static bool writes_system_file(const char *path)
{
	char real[PATH_MAX];

	return path != nullptr && (!resolve(path, real) || is_of_system(real));
}

static bool is_system_directory(const char *dir)
{
	char path[PATH_MAX];

	return writes_system_file(archive_path(path, dir, "file"));
}

static bool is_packaged_qemu(const char *program)
{
	const char *slash = strrchr(program, '/');
	char real[PATH_MAX];

	if (slash == nullptr)
		return strncmp(program, "qemu-", 5) == 0;
	return resolve(program, real) && fnmatch("/usr/*/qemu-*", real, 0) == 0;
}

/* qemu_args_check() leaves no other way to the host than the name of a file, as in -fw_cfg. */
static bool names_a_file(char *const *args)
{
	for (; args != nullptr && *args != nullptr; args++)
		if ((strchr(*args, '/') != nullptr && !ends_with(*args, "=/dev/urandom")) ||
		    strcmp(*args, "-sandbox") == 0)
			return true;
	return false;
}

static bool has_system_disk(const struct vm_config *c)
{
	for (const struct vm_disk *d = c->disk; d < c->disk + c->disks; d++)
		for (unsigned int i = 0; i < VM_NODES_MAX; i++)
			if (reads_system_file(d->path_on[i]))
				return true;
	return false;
}

const char *archive_powerful_key(const struct vm_config *c, const char *config_dir)
{
	char ignored[8];
	const struct {
		const char *key;
		bool is_powerful;
	} keys[] = {
		{ "on_change", c->on_change != nullptr },
		{ "xl", c->xl != nullptr },
		{ "group", c->group != 0 },
		{ "qemu_binary", c->qemu_binary != nullptr && !is_packaged_qemu(c->qemu_binary) },
		{ "qemu_arg", names_a_file(c->qemu_args) },
		{ "disk", has_system_disk(c) },
		{ "kernel", reads_system_file(c->kernel) },
		{ "initrd", reads_system_file(c->initrd) },
		{ "firmware", reads_system_file(c->firmware) },
		{ "console", writes_system_file(c->console) },
		{ "display", c->display_password != nullptr &&
				     !archive_may_create(c->display_password, ARCHIVE_PASSWORD,
							 config_dir, ignored, sizeof(ignored)) },
		{ "state_dir", is_system_directory(c->state_dir) },
		{ "run_dir",
		  strcmp(c->run_dir, "/run/remus") != 0 && is_system_directory(c->run_dir) },
		{ "ram_dir", is_system_directory(c->ram_dir) },
	};

	for (size_t i = 0; i < ARRAY_LEN(keys); i++)
		if (keys[i].is_powerful)
			return keys[i].key;
	return nullptr;
}
