/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "source.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "command/command.h"
#include "config_text.h"
#include "libvirt.h"
#include "proxmox.h"
#include "read_file.h"
#include "util.h"

/* ---- reading ---- */

int import_read(const char *path, char **text, size_t *bytes, char *err, size_t err_bytes)
{
	bool is_stdin = strcmp(path, "-") == 0;
	int fd = is_stdin ? STDIN_FILENO : open(path, O_RDONLY | O_CLOEXEC), rc;

	*text = NULL;
	*bytes = 0;
	if (fd < 0)
		return set_err(err, err_bytes, -errno, "%s: %s", path, strerror(errno));
	rc = read_to_end(fd, IMPORT_BYTES_MAX, text, bytes);
	if (rc == -EFBIG)
		rc = set_err(err, err_bytes, -EFBIG, "%s is larger than 10 MB, too large for a "
			     "VM's configuration: name the file that 'virsh dumpxml' or 'qm "
			     "config' prints", path);
	else if (rc == -ENOMEM)
		set_err(err, err_bytes, rc, "%s: out of memory", path);
	else if (rc < 0)
		rc = set_err(err, err_bytes, -EIO, "%s: cannot read: %s", path, strerror(-rc));
	if (!is_stdin)
		close(fd);
	return rc;
}

/* ---- what it is ---- */

static const struct {
	const char *begin, *what;
} kinds[] = {
	{ "QFI\xfb", "a qcow2 disk image" },
	{ "KDMV", "a VMware disk image" },
	{ "\x7f" "ELF", "a program" },
	{ "PK\x03\x04", "a zip archive: unpack it first" },
	{ "\x1f\x8b", "compressed with gzip: unpack it first" },
	{ "{", "JSON" },
	{ ".encoding", "a VMware VM: convert it with virt-v2v" },
};

static const struct {
	const char *has, *what;
} texts[] = {
	{ "&lt;domain", "the source of a web page, whose '&lt;' stand for '<': copy the text as "
			"the browser shows it" },
	{ "key_file", "a remus-ha configuration already: 'remusctl check FILE' checks it" },
	{ "virtualHW.version", "a VMware VM: convert it with virt-v2v" },
	{ "builder", "perhaps a Xen domain (xl.cfg), which is protected as it is: remus-xen(7)" },
	{ "qemu-system", "perhaps a QEMU command line: write a configuration as in remus.conf(5)" },
};

static const char *kind_of(const char *text)
{
	for (size_t i = 0; i < ARRAY_LEN(kinds); i++)
		if (strncmp(text, kinds[i].begin, strlen(kinds[i].begin)) == 0)
			return kinds[i].what;
	return NULL;
}

static int unknown(const char *text, char *err, size_t err_bytes)
{
	static const char next[] = "import takes what 'virsh dumpxml NAME' or 'qm config ID' "
				   "prints";

	if (text[strspn(text, " \t\r\n")] == '\0')
		return set_err(err, err_bytes, -EINVAL, "it is empty: %s", next);
	if (kind_of(text) != NULL)
		return set_err(err, err_bytes, -EINVAL, "it is %s; %s", kind_of(text), next);
	for (size_t i = 0; i < ARRAY_LEN(texts); i++)
		if (strstr(text, texts[i].has) != NULL)
			return set_err(err, err_bytes, -EINVAL, "it is %s; %s", texts[i].what,
								next);
	return set_err(err, err_bytes, -EINVAL,
		       "it is neither a libvirt domain nor a Proxmox VM: %s", next);
}

static bool is_xml(const char *text)
{
	text += strspn(text, " \t\r\n");
	return text[0] == '<' || strstr(text, "</domain>") != NULL;
}

int import_text(struct import_machine *m, char **text, size_t *bytes, char *err, size_t err_bytes)
{
	unsigned int line;
	char why[128];
	int rc = config_text_decode(text, bytes, TEXT_PLAIN, &line, why, sizeof(why));

	if (rc == -EINVAL && kind_of(*text) != NULL)
		return unknown(*text, err, err_bytes);
	if (rc < 0)
		return set_err(err, err_bytes, rc, "line %u: %s", line, why);
	if (is_xml(*text)) {
#ifdef HAVE_LIBXML2
		return import_libvirt(m, *text, *bytes, err, err_bytes);
#else
		return set_err(err, err_bytes, -ENOSYS, "it is XML, and this remusctl was built "
							"without libxml2: build it with "
							"./configure --with-import, or import it "
							"on a host with the packaged one");
#endif
	}
	proxmox_remove_tags(*text);
	if (proxmox_is(*text))
		return import_proxmox(m, *text, err, err_bytes);
	return unknown(*text, err, err_bytes);
}

void import_tell(const struct import_lines *l, const char *what)
{
	for (size_t i = 0; i < l->n; i++)
		ctl_warn("%s: %s", what, l->line[i]);
}

int import_check_guards(const struct import_machine *m, unsigned int ordered, char *err,
			size_t err_bytes)
{
	import_tell(&m->unguarded, "warning");
	return guard_kinds_check(m->lost_guards, ordered, err, err_bytes);
}

int import_here(struct import_machine *m, const char *from, char *text, size_t bytes, char *err,
		size_t err_bytes)
{
	char why[768] = "";
	int rc = text == NULL ? -ENOMEM : import_text(m, &text, &bytes, why, sizeof(why));

	free(text);
	*err = '\0';
	if (rc < 0)
		set_err(err, err_bytes, rc, "%s: %s", from, why);
	else
		rc = import_finish(m);
	if (rc == 0) {
		import_fit_here(m);
		rc = m->failed;
	}
	if (rc == -ENOMEM)
		set_err(err, err_bytes, rc, "%s: out of memory", from);
	import_tell(&m->refused, from); /* all that has to be changed, at once */
	return rc;
}
