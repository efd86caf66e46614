/* SPDX-License-Identifier: GPL-2.0-or-later */
/* qemu_revert.c - see qemu_revert.h. */
#include "qemu_revert.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "qemu_process.h"
#include "qemu_words.h"
#include "util.h"

static int image_options(const struct vm_config *c, const struct vm_disk *d, char *out,
			 size_t bytes)
{
	struct qemu_words w = { .f = fmemopen(out, bytes, "w") };

	if (w.f == NULL)
		return -ENOMEM;
	fprintf(w.f,
		"driver=qcow2,file.driver=nbd,file.export=disk%d,file.server.type=unix,"
		"file.server.path=",
		d->number);
	qemu_word_value(&w, c->run_dir);
	fprintf(w.f, "/%s.nbd", c->name);
	return fclose(w.f) == 0 ? 0 : -ENAMETOOLONG;
}

static int revert(const struct vm_config *c, const struct vm_disk *d, char *err, size_t err_bytes)
{
	char image[PATH_MAX], said[300] = "";
	const char *const argv[] = {
		"qemu-img", "snapshot", "-a", d->revert, "--image-opts", image, NULL,
	};
	int rc = image_options(c, d, image, sizeof(image));

	if (rc == 0)
		rc = qemu_run(argv, 0, 0, said, sizeof(said));
	if (rc == 0)
		return 0;
	said[strcspn(said, "\n")] = '\0';
	return set_err(err, err_bytes, -EIO,
		       "cannot revert disk %s to snapshot %s (see qemu-img snapshot -l): %s",
		       d->path[c->self], d->revert,
		       rc < 0	       ? strerror(-rc) :
		       said[0] != '\0' ? said :
					 "is qemu-img installed?");
}

int qemu_revert_disks(const struct vm_config *c, char *err, size_t err_bytes)
{
	int rc = 0;

	for (unsigned int i = 0; i < c->disks && rc == 0; i++)
		if (c->disk[i].revert[0] != '\0')
			rc = revert(c, &c->disk[i], err, err_bytes);
	return rc;
}
