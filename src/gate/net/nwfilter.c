/* SPDX-License-Identifier: GPL-2.0-or-later */
/* nwfilter.c - see nwfilter.h. */
#include "nwfilter.h"

#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

#include "child_run.h"
#include "util.h"

#define VIRSH_MS 20000

/* `said` gets virsh's errors as one line. */
static int virsh(const char *command, const char *word, int in, char said[256])
{
	int status = child_run(&(struct child_run){
		.argv = ARGS("virsh", "--quiet", "--connect", "nwfilter:///system", command, word),
		.in = in,
		.out = CHILD_NULL,
		.err = CHILD_CAPTURE,
		.text = said,
		.text_bytes = 256,
		.timeout_ms = VIRSH_MS });

	for (char *end; (end = strchr(said, '\n')) != NULL;)
		*end = end[1] != '\0' ? ' ' : '\0';
	if (status < 0)
		return set_err(said, 256, status, "virsh: %s", strerror(-status));
	return status == 0 ? 0 : -EIO;
}

int nwfilter_check(const struct vm_nic *nic, char *err, size_t err_bytes)
{
	char name[VM_FILTER_BYTES], said[256] = "";
	int rc;

	snprintf(name, sizeof(name), "%.*s", (int)strcspn(nic->filter, ","), nic->filter);
	rc = virsh("nwfilter-dumpxml", name, CHILD_NULL, said);
	return rc == 0 ? 0 :
			 set_err(err, err_bytes, rc,
				 "libvirt has no filter %s here (%s): give the output of 'virsh "
				 "nwfilter-dumpxml %s' to 'virsh nwfilter-define' on this node",
				 name, said, name);
}

/* vm_filter_ok() admits nothing that XML would have to escape, and the TAP's name is written as
 * numbers.  libvirt wants an owner with a UUID, and only stores it. */
static bool write_binding(FILE *f, const struct vm_nic *nic)
{
	const char *at = nic->filter + strcspn(nic->filter, ",");

	fputs("<filterbinding><owner><name>remus-ha</name>"
	      "<uuid>72656d75-732d-8861-8000-000000000000</uuid></owner><portdev name='",
	      f);
	for (const char *c = nic->tap; *c != '\0'; c++)
		fprintf(f, "&#%d;", *c);
	fprintf(f, "'/><mac address='%s'/><filterref filter='%.*s'>", nic->mac,
		(int)(at - nic->filter), nic->filter);
	for (const char *value; *at == ','; at = value + strcspn(value, ",")) {
		value = strchr(at, '=') + 1;
		fprintf(f, "<parameter name='%.*s' value='%.*s'/>", (int)(value - at - 2), at + 1,
			(int)strcspn(value, ","), value);
	}
	return fputs("</filterref></filterbinding>\n", f) >= 0 && fflush(f) == 0;
}

int nwfilter_bind(const struct vm_nic *nic, char *err, size_t err_bytes)
{
	int fd = memfd_create("binding", MFD_CLOEXEC), rc = -ENOMEM;
	FILE *f = fd < 0 ? NULL : fdopen(fd, "w");
	char said[256] = "out of memory or descriptors";

	/* virsh opens /dev/stdin anew, and so reads from the start. */
	if (f != NULL && write_binding(f, nic)) {
		rc = virsh("nwfilter-binding-create", "/dev/stdin", fd, said);
		if (rc == -EIO && nwfilter_unbind(nic->tap) == 0)
			rc = virsh("nwfilter-binding-create", "/dev/stdin", fd, said);
	}
	if (f != NULL)
		(void)fclose(f); /* it was flushed */
	else if (fd >= 0)
		close(fd);
	return rc == 0 ? 0 :
			 set_err(err, err_bytes, rc,
				 "tap '%s': libvirt does not apply its filter: %s", nic->tap, said);
}

int nwfilter_unbind(const char *tap)
{
	char said[256] = "";

	return virsh("nwfilter-binding-delete", tap, CHILD_NULL, said);
}

bool nwfilter_is_recorded(const char *tap)
{
	char path[64];

	snprintf(path, sizeof(path), "/run/libvirt/nwfilter-binding/%s.xml", tap);
	return access(path, F_OK) == 0;
}
