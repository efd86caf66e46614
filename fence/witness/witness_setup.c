/* SPDX-License-Identifier: GPL-2.0-or-later */
/* witness_setup.c - see witness_setup.h. */
#include "witness_setup.h"

#include <errno.h>
#include <fcntl.h>
#include <gnutls/gnutls.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "child_run.h"
#include "durable_file.h"
#include "jail.h"
#include "key_file.h"
#include "util.h"

#define NOBODY 65534

static int failed(const char *what, const char *path, int rc, char *err, size_t err_bytes)
{
	return set_err(err, err_bytes, rc, "cannot %s %s: %s", what, path, strerror(-rc));
}

static int make_parent(const char *path, mode_t mode)
{
	char copy[PATH_MAX];

	snprintf(copy, sizeof(copy), "%s", path);
	return mkdir(dirname(copy), mode) < 0 && errno != EEXIST ? -errno : 0;
}

/* Whole or not at all.  A file that exists stays as it is. */
static int create(const char *path, mode_t mode, const void *data, size_t bytes, char *err,
		  size_t err_bytes)
{
	char draft[PATH_MAX + 8];
	int rc, fd;

	if (access(path, F_OK) == 0)
		return 0;
	snprintf(draft, sizeof(draft), "%s.XXXXXX", path);
	rc = make_parent(path, 0755);
	fd = rc < 0 ? -1 : mkostemp(draft, O_CLOEXEC);
	if (fd < 0)
		return failed("write", path, rc < 0 ? rc : -errno, err, err_bytes);
	rc = write_fully(fd, data, bytes);
	if (rc == 0 && (fchmod(fd, mode) < 0 || fsync(fd) < 0 || link(draft, path) < 0))
		rc = errno == EEXIST ? 0 : -errno;
	close(fd);
	unlink(draft);
	if (rc == 0)
		rc = durable_file_sync_dir(path);
	return rc < 0 ? failed("write", path, rc, err, err_bytes) : 0;
}

/* ---- on a node ---- */

/* A single node is what Debian's package of corosync comes with. */
static const char *node_name(const struct corosync_nodes *cluster, const char *host)
{
	for (unsigned int i = 0; cluster->n > 1 && i < cluster->n; i++)
		if (cluster->node[i].is_self && cluster->node[i].name[0] != '\0')
			return cluster->node[i].name;
	return host;
}

/* The other nodes keep their key when corosync's secret changes, so a derived one may differ.  If none of
 * them has a key, or answers, this node derives its own; `remusctl doctor` reports a difference. */
static void fetch_key(void)
{
	(void)child_run(&(struct child_run){ .argv = ARGS("remusctl", "reconcile", "--witness-key"),
					     .in = CHILD_NULL,
					     .out = CHILD_NULL,
					     .err = CHILD_NULL });
}

int setup_node(struct witness_config **out, char *err, size_t err_bytes)
{
	struct corosync_nodes cluster;
	struct witness_key *key;
	struct utsname host;
	int rc;

	uname(&host);
	corosync_nodes_read(&cluster);
	if (cluster.n > 1 && access(WITNESS_KEY_FILE, F_OK) < 0)
		fetch_key();
	rc = witness_config_of_node(out, node_name(&cluster, host.nodename), NODE_WITNESS_DIR, err,
				    err_bytes);
	if (rc != 0)
		return rc;
	key = &(*out)->key;
	rc = witness_key_read(NULL, key->bytes, &key->count, err, err_bytes);
	return rc < 0 ? rc : create(WITNESS_KEY_FILE, 0600, key->bytes, key->count, err, err_bytes);
}

int setup_confine(struct witness_config *c, char *err, size_t err_bytes)
{
	int rc = make_parent(c->state_dir, 0700);

	if (rc == 0 && ((mkdir(c->state_dir, 0700) < 0 && errno != EEXIST) ||
			chown(c->state_dir, NOBODY, NOBODY) < 0 || chdir(c->state_dir) < 0))
		rc = -errno;
	if (rc < 0)
		return failed("use", c->state_dir, rc, err, err_bytes);
	memcpy(c->state_dir, ".", sizeof("."));
	return jail_drop_rights_to(NOBODY, err, err_bytes);
}

/* ---- on another machine ---- */

int setup_print_key(const char *key_file, char *err, size_t err_bytes)
{
	struct witness_key key;
	int rc = witness_key_read(key_file, key.bytes, &key.count, err, err_bytes);

	for (size_t i = 0; rc == 0 && i < key.count; i++)
		printf("%02x", key.bytes[i]);
	explicit_bzero(&key, sizeof(key));
	if (rc == 0 && (putchar('\n') == EOF || fflush(stdout) != 0))
		rc = failed("write", "the key", -errno, err, err_bytes);
	return rc;
}

static int read_key(struct witness_key *key, char *err, size_t err_bytes)
{
	char text[256] = "";
	gnutls_datum_t hex = { .data = (unsigned char *)text };
	bool good;

	if (isatty(STDIN_FILENO))
		fputs("Paste what 'remus-witness --print-key' prints on a node: ", stderr);
	good = scanf("%255s", text) == 1;
	hex.size = (unsigned int)strlen(text);
	key->count = sizeof(key->bytes);
	good = good && gnutls_hex_decode(&hex, key->bytes, &key->count) == 0 &&
	       key->count >= VM_KEY_BYTES_MIN;
	explicit_bzero(text, sizeof(text));
	return good ? 0 :
		      set_err(err, err_bytes, -EINVAL,
			      "standard input has no key: give it the line that 'remus-witness "
			      "--print-key' prints on a node");
}

static int store_key(const char *path, char *err, size_t err_bytes)
{
	struct witness_key given = { 0 }, stored = { 0 };
	int rc = read_key(&given, err, err_bytes);

	if (rc == 0)
		rc = create(path, 0600, given.bytes, given.count, err, err_bytes);
	if (rc == 0)
		rc = key_file_read(path, stored.bytes, &stored.count, err, err_bytes);
	if (rc == 0 &&
	    (given.count != stored.count || memcmp(given.bytes, stored.bytes, given.count) != 0))
		rc = set_err(
			err, err_bytes, -EEXIST,
			"%s has another key: remove it only if no other cluster uses this witness",
			path);
	explicit_bzero(&given, sizeof(given));
	explicit_bzero(&stored, sizeof(stored));
	return rc;
}

int setup_join(const char *config, const char *key_file, char *err, size_t err_bytes)
{
	const char *path = key_file != NULL ? key_file : WITNESS_KEY_FILE;
	int rc = store_key(path, err, err_bytes);
	char text[PATH_MAX + 256];
	struct utsname host;

	uname(&host);
	snprintf(text, sizeof(text), "name = %s\nkey_file = %s\n", host.nodename, path);
	return rc < 0 ? rc : create(config, 0644, text, strlen(text), err, err_bytes);
}

/* The node's unit stops after Pacemaker, so an ordinary start could wait for the very agent that
 * asks for it (systemd.unit(5), Before=). */
int setup_start_unit(bool of_node, char *err, size_t err_bytes)
{
	static const char *const start[] = { "systemctl", "start", "--job-mode=ignore-dependencies",
					     "remus-node-witness.service", NULL };
	static const char *const enable[] = { "systemctl", "enable", "--now",
					      "remus-witness.service", NULL };
	char text[512];
	const struct child_run run = { .argv = of_node ? start : enable,
				       .in = CHILD_NULL,
				       .out = CHILD_CAPTURE,
				       .err = CHILD_CAPTURE,
				       .text = text,
				       .text_bytes = sizeof(text),
				       .timeout_ms = of_node ? 5000 : 0 };
	int rc;

	if (access("/run/systemd/system", F_OK) < 0) /* sd_booted(3) */
		return -ENOSYS;
	rc = child_run(&run);
	return rc == 0 ? 0 :
			 set_err(err, err_bytes, -EIO, "cannot start %s: %s", run.argv[3],
				 rc < 0 ? strerror(-rc) : text);
}
