/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * import_domain.h - takes a domain away from this host's libvirt, through virsh.
 *
 *	fetch ─▶ (convert) ─▶ save the XML and the TPM ─▶ (print the configuration) ─▶ undefine
 *
 * libvirt keeps the domain until the last step.  After that, fetch finds the saved XML.  So the
 * command can be repeated wherever it was interrupted.  Results are 0, or -errno with a line.
 */
#ifndef REMUS_IMPORT_DOMAIN_H
#define REMUS_IMPORT_DOMAIN_H

#include <limits.h>

#include "machine.h"

#define IMPORT_XML_SUFFIX ".libvirt.xml" /* beside NAME.conf */

struct import_domain {
	const char *name;
	char uuid[37]; /* "": libvirt no longer has it, and `xml` is the saved one */
	char saved[PATH_MAX];
	char *xml;	       /* the caller frees it */
	bool may_be_transient; /* the caller will define it */
};

extern const struct import_host import_this_host;

/* Lets the reader of `m` ask libvirt, and gives `m` the domain's name unless it has one. */
int import_domain_fetch(struct import_domain *d, const char *config_dir, struct import_machine *m,
			char *err, size_t err_bytes);
/* Refuses a domain that is in use, or that would lose something by being undefined. */
int import_domain_check(const struct import_domain *d, const char *vm, bool may_run, char *err,
			size_t err_bytes);
/* Writes the display's password, if it has one, to its file.  A locked display gets a random one,
 * unless the file has one already. */
int import_domain_password(const struct import_machine *m, char *err, size_t err_bytes);
/* Checks that again. */
int import_domain_save(const struct import_domain *d, struct import_machine *m, char *err,
		       size_t err_bytes);
int import_domain_undefine(const struct import_domain *d, char *err, size_t err_bytes);

#endif
