/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_config_check.c - what no single line can show: keys that must fit
 * together, files that must be there, and the key that must be secret.
 */
#include "vm_config_parse.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "key_file.h"
#include "util.h"
#include "witness_list.h"

#define MIB ((uint64_t)1 << 20)

static int check_witnesses(struct parse *p)
{
	const struct vm_config *c = p->c;
	bool wanted = strcmp(c->arbiter, "operator") != 0;

	if (!wanted && config_given(p, "witness"))
		return config_bad(p, c->witnesses > 0 ? p->witness_line[0] : config_line_of(p, "witness"),
				  "witness needs arbiter = witness");
	if (wanted && !config_given(p, "witness"))
		return config_bad(p, config_line_of(p, "arbiter"),
				  "arbiter = %s needs a 'witness'", c->arbiter);
	if (c->node_witnesses && c->lease_ms > NODE_WITNESS_LEASE_MAX_MS)
		return config_bad(p, config_line_of(p, "lease"),
				  "with witness = nodes, lease may be at most %ums",
				  NODE_WITNESS_LEASE_MAX_MS);
	if (c->takeover_clients && !wanted)
		return config_bad(p, config_line_of(p, "takeover"),
				  "takeover = clients needs arbiter = witness");
	if (c->takeover_clients && !c->alone_run)
		return config_bad(p, config_line_of(p, "takeover"),
				  "takeover = clients cannot be used with alone = freeze: after "
				  "a takeover the VM would run unprotected");
	for (unsigned int i = 0; i < c->witnesses; i++)
		for (unsigned int j = 0; j < i; j++)
			if (strcmp(c->witness[i].name, c->witness[j].name) ==
				    0 ||
			    strcmp(c->witness[i].url, c->witness[j].url) == 0)
				return config_bad(
					p, p->witness_line[i],
					"witness %s duplicates witness %s of line %u",
					c->witness[i].name, c->witness[j].name,
					p->witness_line[j]);
	return 0;
}

/* What xl.cfg says is not said again. */
static int check_xen(struct parse *p)
{
	static const char *const not[] = {
		"cpus", "kernel", "initrd", "append", "accel", "mac",
		"qemu_binary", "machine", "qemu_arg", "console", "ram_dir", "tracker",
		"tap", "bridge", "nic", "display", "firmware", "sockets", "cores", "threads",
		"cpu", "onboard", "guest_agent", "spare_ports",
	};

	for (size_t i = 0; i < ARRAY_LEN(not); i++)
		if (config_given(p, not[i]))
			return config_bad(p, config_line_of(p, not[i]),
					  "%s cannot be used with driver xen: xl.cfg describes "
					  "the VM", not[i]);
	for (unsigned int i = 0; i < p->c->disks; i++) {
		const struct vm_disk *d = &p->c->disk[i];

		if (d->format != VM_DISK_RAW)
			return config_bad(p, d->line, "with driver xen only raw images "
					  "and devices are replicated");
		if (d->readonly || d->bus != VM_DISK_VIRTIO || d->serial[0] != '\0')
			return config_bad(p, d->line,
					  "with driver xen a disk takes only a path: xl.cfg has "
					  "its options%s",
					  d->readonly ? ", and the read-only disks" : "");
	}
	if (config_given(p, "recover"))
		return config_bad(p, config_line_of(p, "recover"),
				  "recover cannot be used with driver xen: it needs QEMU's gdb "
				  "stub (remus-recovery(7))");
	if (strcmp(p->c->gate, "plug") != 0)
		return config_bad(p, config_line_of(p, "gate"),
				  "driver xen needs gate plug");
	return 0;
}

static int check_cpu(struct parse *p)
{
	for (char **a = p->c->qemu_args; p->c->cpu != NULL && a != NULL && *a != NULL; a++)
		if (strcmp(*a, "-cpu") == 0 || strcmp(*a, "--cpu") == 0)
			return config_bad(p, config_line_of(p, "cpu"),
					  "cpu and qemu_arg = -cpu both name the CPU: keep cpu");
	return 0;
}

static int check_together(struct parse *p)
{
	const struct vm_config *c = p->c;
	bool fake = strcmp(c->driver, "fake") == 0;
	bool xen = strcmp(c->driver, "xen") == 0;

	if (c->memory_bytes % (2 * MIB) != 0)
		return config_bad(p, config_line_of(p, "memory"),
				  "memory must be a multiple of 2M");
	if (c->initrd != NULL && c->kernel == NULL)
		return config_bad(p, config_line_of(p, "initrd"),
				  "initrd needs kernel");
	if (c->append != NULL && c->kernel == NULL)
		return config_bad(p, config_line_of(p, "append"),
				  "append needs kernel");
	if (!fake && strcmp(c->gate, "fake") == 0)
		return config_bad(p, config_line_of(p, "gate"),
				  "gate fake is only for driver fake");
	if (xen && check_xen(p) < 0)
		return -EINVAL;
	if (!xen && c->xl != NULL)
		return config_bad(p, config_line_of(p, "xl"),
				  "xl is only for driver xen");
	if (check_cpu(p) < 0 || config_check_nics(p) < 0 || config_check_devices(p) < 0)
		return -EINVAL;
	if (c->link_timeout_ms < 2 * c->heartbeat_ms)
		return config_bad(
			p, config_line_of(p, "link_timeout"),
			"link_timeout (%u ms) is less than twice heartbeat "
			"(%u ms)",
			c->link_timeout_ms, c->heartbeat_ms);
	if (c->output_timeout_ms > 0 && c->output_timeout_ms < 200)
		return config_bad(p, config_line_of(p, "output_timeout"),
				  "output_timeout must be 0, or at least 200ms, not %ums",
				  c->output_timeout_ms);
	if (check_witnesses(p) < 0 || config_check_nodes(p) < 0)
		return -EINVAL;
	return config_check_disks(p);
}

static int check_readable(struct parse *p, const char *key, const char *path)
{
	struct stat st;

	if (path == NULL)
		return 0;
	if (stat(path, &st) < 0 || access(path, R_OK) < 0)
		return config_bad(p, config_line_of(p, key), "%s '%s': %s", key,
				  path, strerror(errno));
	if (!S_ISREG(st.st_mode))
		return config_bad(p, config_line_of(p, key),
				  "%s '%s' is not a regular file", key, path);
	return 0;
}

static int check_files(struct parse *p)
{
	const struct vm_config *c = p->c;
	struct stat st;
	int rc;

	rc = check_readable(p, "kernel", c->kernel);
	if (rc == 0)
		rc = check_readable(p, "initrd", c->initrd);
	if (rc == 0)
		rc = check_readable(p, "xl", c->xl);
	if (rc == 0)
		rc = check_readable(p, "witness_key", c->witness_key);
	if (rc == 0)
		rc = check_readable(p, "witness_ca", c->witness_ca);
	if (rc < 0)
		return rc;
	if (stat(c->ram_dir, &st) < 0 || !S_ISDIR(st.st_mode))
		return config_bad(p, config_line_of(p, "ram_dir"),
				  "ram_dir '%s' is not a directory",
				  c->ram_dir);
	return 0;
}

static int read_key(struct parse *p)
{
	struct vm_config *c = p->c;
	char why[512] = "";

	if (key_file_read(c->key_file, c->key, &c->key_bytes, why,
			  sizeof(why)) < 0)
		return config_bad(p, config_line_of(p, "key_file"), "%s", why);
	return 0;
}

static int check_witness_key(struct parse *p)
{
	uint8_t key[VM_KEY_BYTES_MAX];
	char why[512];
	size_t bytes;
	int rc;

	if (p->c->witness_key != NULL || !config_given(p, "witness"))
		return 0;
	rc = witness_key_read(NULL, key, &bytes, why, sizeof(why));
	explicit_bzero(key, sizeof(key));
	return rc < 0 ? config_bad(p, config_line_of(p, "witness"), "%s", why) : 0;
}

int config_check(struct parse *p)
{
	int rc = check_together(p);

	if (p->text_only)
		return rc;
	if (rc == 0)
		rc = check_files(p);
	if (rc == 0)
		rc = read_key(p);
	if (rc == 0)
		rc = check_witness_key(p);
	return rc;
}
