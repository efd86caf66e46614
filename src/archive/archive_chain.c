/* SPDX-License-Identifier: GPL-2.0-or-later */
/* archive_chain.c - one disk of a chain, for QEMU's tools; see archive.h.  They would join the relative
 * names of all backing files into one path, which a long chain makes too long.  So each is named. */
#include <unistd.h>

#include "archive.h"
#include "util.h"

/* Bytes of the header: docs/interop/qcow2.txt.  Its numbers are big-endian, so these are their last ones. */
enum {
	QCOW2_VERSION = 7,
	QCOW2_CLUSTER_BITS = 23,
	QCOW2_INCOMPATIBLE = 79,
	QCOW2_COMPATIBLE = 87,
	QCOW2_REFCOUNT_ORDER = 99,
	QCOW2_COMPRESSION = 104,
};
#define QCOW2_OTHER_COMPRESSION 8u /* incompatible */
#define QCOW2_EXTENDED_L2 16u	   /* incompatible */
#define QCOW2_LAZY_REFCOUNTS 1u	   /* compatible */

static int add_layer(struct archive_chain *c, const json_t *index, const char *dir,
		     const char *name, char *err, size_t err_bytes)
{
	const json_t *f = archive_file(index, name);
	const bool is_overlay = json_is_true(json_object_get(f, "overlay"));
	char path[PATH_MAX];
	int fd;

	archive_path(path, dir, name);
	if (f == NULL || c->n == ARCHIVE_CHAIN_MAX)
		return set_err(err, err_bytes, -EINVAL, "%s is not in its archive: " ARCHIVE_AGAIN,
			       path);
	fd = archive_open_file(path, err, err_bytes);
	if (fd < 0)
		return fd;
	c->fd[c->n++] = fd;
	if (!is_overlay && strcmp(show_str(f, "format"), "qcow2") != 0)
		return 0;
	return archive_check_qcow2(fd, path, is_overlay, err, err_bytes);
}

/* qemu-img refuses what a damaged header gives. */
static void read_qcow2_options(struct archive_chain *c, int fd)
{
	uint8_t h[QCOW2_COMPRESSION + 1];

	if (pread(fd, h, sizeof(h), 0) != sizeof(h))
		return;
	if (h[QCOW2_VERSION] < 3) {
		snprintf(c->qcow2_options, sizeof(c->qcow2_options), "compat=0.10,cluster_size=%u",
			 1u << h[QCOW2_CLUSTER_BITS] % 32);
		return;
	}
	snprintf(c->qcow2_options, sizeof(c->qcow2_options),
		 "cluster_size=%u,refcount_bits=%u%s%s%s", 1u << h[QCOW2_CLUSTER_BITS] % 32,
		 1u << h[QCOW2_REFCOUNT_ORDER] % 32,
		 (h[QCOW2_INCOMPATIBLE] & QCOW2_EXTENDED_L2) != 0 ? ",extended_l2=on" : "",
		 (h[QCOW2_COMPATIBLE] & QCOW2_LAZY_REFCOUNTS) != 0 ? ",lazy_refcounts=on" : "",
		 (h[QCOW2_INCOMPATIBLE] & QCOW2_OTHER_COMPRESSION) != 0 &&
				 h[QCOW2_COMPRESSION] == 1 ?
			 ",compression_type=zstd" :
			 "");
}

static void join_layers(struct archive_chain *c, const char *base_format)
{
	c->options = image_options(base_format, image_file_options(c->fd[c->n - 1]), NULL);
	for (unsigned int i = c->n - 1; i > 0 && c->options != NULL; i--)
		c->options = image_options("qcow2", image_file_options(c->fd[i - 1]), c->options);
	if (strcmp(base_format, "qcow2") == 0)
		read_qcow2_options(c, c->fd[c->n - 1]);
}

int archive_chain_open(struct archive_chain *c, const char *dir, const char *vm, const char *name,
		       char *err, size_t err_bytes)
{
	char where[PATH_MAX];
	json_t *at = NULL;
	int rc = archive_read_index(&at, dir, vm, err, err_bytes);

	*c = (struct archive_chain){ 0 };
	snprintf(where, sizeof(where), "%s", dir);
	while (rc == 0 && (rc = add_layer(c, at, where, name, err, err_bytes)) == 0 &&
	       json_is_true(json_object_get(archive_file(at, name), "overlay"))) {
		json_t *older = NULL;

		rc = archive_step_back(at, &older, where, vm, err, err_bytes);
		json_decref(at);
		at = older;
	}
	if (rc == 0)
		join_layers(c, show_str(archive_file(at, name), "format"));
	json_decref(at);
	return rc == 0 && c->options == NULL ? set_err(err, err_bytes, -ENOMEM, "out of memory") :
					       rc;
}

void archive_chain_close(struct archive_chain *c)
{
	json_decref(c->options);
	c->options = NULL;
	while (c->n > 0)
		close(c->fd[--c->n]);
}
