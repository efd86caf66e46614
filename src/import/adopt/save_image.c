/* SPDX-License-Identifier: GPL-2.0-or-later */
/* save_image.c - a header, the domain's XML, and a migration stream (libvirt's qemu_saveimage.c). */
#include "save_image.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "export.h"
#include "kept.h"
#include "qemu_migration.h"
#include "util.h"

#define MAGIC "LibvirtQemudSave"

struct header {
	uint32_t version, xml_bytes, was_running, compression, cookie_offset, unused[14];
};

static int put_image(const struct qemu_migration *m, const char *machine, const char *xml, int fd)
{
	const struct header h = { .version = 2, .xml_bytes = (uint32_t)strlen(xml) + 1 };
	FILE *f = fdopen(fcntl(fd, F_DUPFD_CLOEXEC, 0), "w");
	int rc;

	if (f == NULL)
		return -errno;
	if (fputs(MAGIC, f) < 0 || fwrite(&h, sizeof(h), 1, f) != 1 ||
	    fwrite(xml, h.xml_bytes, 1, f) != 1)
		rc = -EIO;
	else
		rc = qemu_migration_write(m, machine, f);
	if (rc == 0 && (fflush(f) != 0 || ferror(f) || ftruncate(fd, ftello(f)) < 0))
		rc = errno != 0 ? -errno : -EIO;
	return fclose(f) != 0 && rc == 0 ? -errno : rc;
}

static int put_guest(const struct vm_config *c, const struct kept *k, const char *xml, int fd)
{
	struct qemu_migration m = { .main_bytes = c->memory_bytes,
				    .vram_bytes = vm_config_vram_bytes(c),
				    .state = k->state,
				    .state_bytes = k->state_bytes };
	int rc, ram = open(k->ram, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);

	if (ram < 0)
		return -errno;
	m.ram = mmap(NULL, k->ram_bytes, PROT_READ, MAP_SHARED, ram, 0);
	rc = m.ram == MAP_FAILED ? -errno : put_image(&m, c->machine, xml, fd);
	if (m.ram != MAP_FAILED)
		munmap(m.ram, k->ram_bytes);
	close(ram);
	return rc;
}

/* The guest has the machine type that it was booted with. */
static int convert(const struct vm_config *c, unsigned int node, const struct kept *k, int fd,
		   char *err, size_t err_bytes)
{
	struct vm_config running = *c;
	struct qemu_tail tail;
	struct exported e;
	int rc;

	if (!k->ran || k->retained || k->ram_bytes != vm_config_image_bytes(c) ||
	    !qemu_tail_get(k->state, k->state_bytes, &tail))
		return set_err(err, err_bytes, -ESTALE, "the preserved guest does not match %s",
			       c->path);
	running.machine = tail.machine;
	rc = export_domain(&e, &running, node, err, err_bytes);
	if (rc == 0 && (rc = put_guest(&running, k, e.xml, fd)) < 0)
		set_err(err, err_bytes, rc, "cannot save the guest's memory: %s", strerror(-rc));
	free(e.xml);
	free(e.notes);
	return rc;
}

int save_image_write(const struct vm_config *c, unsigned int node, int fd, char *err,
		     size_t err_bytes)
{
	struct copy_facts facts;
	struct kept k;
	int rc;

	if (kept_init(&k) < 0)
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	rc = kept_load(&k, c, &facts, err, err_bytes);
	if (rc == 0)
		rc = set_err(err, err_bytes, -ENOENT, "remusd has not preserved the guest");
	else if (rc > 0)
		rc = convert(c, node, &k, fd, err, err_bytes);
	kept_free(&k);
	return rc;
}
