/* SPDX-License-Identifier: GPL-2.0-or-later */
/* libvirt_tpm.c - <tpm>, after "TPM device" in libvirt's formatdomain.rst. */
#include <ctype.h>
#include <limits.h>
#include <string.h>

#include "import_tpm.h"
#include "libvirt_priv.h"

#define STATE_FILE "tpm2-00.permall"
#define UUID_DIGITS 32

/* As libvirt prints it, however the XML has it.  False: there is none. */
static bool domain_uuid(struct libvirt *v, char out[UUID_DIGITS + 5])
{
	char text[64];
	size_t digits = 0;

	libvirt_text(libvirt_child(v->devices->parent, "uuid"), text, sizeof(text));
	for (const char *c = text; *c != '\0'; c++) {
		if (*c == '-' || *c == ' ')
			continue;
		if (!isxdigit((unsigned char)*c) || digits == UUID_DIGITS)
			return false;
		if (digits >= 8 && digits <= 20 && digits % 4 == 0)
			*out++ = '-';
		*out++ = (char)tolower((unsigned char)*c);
		digits++;
	}
	*out = '\0';
	return digits == UUID_DIGITS;
}

static bool find_state(struct libvirt *v, xmlNode *backend, char *path, size_t bytes)
{
	xmlNode *source = libvirt_child(backend, "source");
	char given[PATH_MAX], uuid[UUID_DIGITS + 5];

	if (libvirt_attr(source, "path", given, sizeof(given))[0] != '\0')
		snprintf(path, bytes, "%s%s", given,
			 libvirt_attr_is(source, "type", "dir") ? "/" STATE_FILE : "");
	else if (domain_uuid(v, uuid))
		snprintf(path, bytes, "/var/lib/libvirt/swtpm/%s/tpm2/" STATE_FILE, uuid);
	else
		return false;
	return true;
}

static void emulator(struct libvirt *v, xmlNode *tpm, xmlNode *backend)
{
	/* The state has its banks and its profile. */
	static const char *const known[] = { "source", "encryption", "active_pcr_banks", "profile",
					     NULL };
	xmlNode *profile = libvirt_child(backend, "profile");
	char path[PATH_MAX + 32];

	libvirt_others(v, backend, known, "the TPM's <backend>");
	if (libvirt_child(backend, "encryption") != NULL)
		import_tpm_empty(v->m, "they are encrypted with a secret of libvirt's");
	else if (!find_state(v, backend, path, sizeof(path)))
		import_tpm_empty(v->m, "the XML has no <uuid> to find them by (virsh dumpxml has)");
	else
		import_tpm(v->m, path, "raw");
	if (profile != NULL && !libvirt_attr_is(profile, "name", "null"))
		import_changed(v->m,
			       "the TPM has a <profile>: all nodes need libtpms 0.10 or newer");
	if (libvirt_attr_is(tpm, "model", "tpm-crb"))
		import_changed(v->m, "TPM model tpm-crb: it is tpm-tis now, for which Windows and "
				     "Linux have a driver");
}

static bool has_tpm(const struct import_machine *m)
{
	for (unsigned int i = 0; i < m->disks; i++)
		if (m->disk[i].bus == VM_DISK_TPM)
			return true;
	return false;
}

void libvirt_tpm(struct libvirt *v, xmlNode *tpm)
{
	xmlNode *backend = libvirt_child(tpm, "backend");

	if (libvirt_attr_is(backend, "type", "passthrough"))
		import_refuse(v->m, "the host's own TPM (passthrough): no other host has its keys; "
				    "take them out of it, and change the <backend> to an emulator");
	else if (!libvirt_attr_is(backend, "type", "emulator"))
		import_no_tpm(v->m, "an external TPM", "the XML does not say where its state is");
	else if (libvirt_attr_is(backend, "version", "1.2"))
		import_no_tpm(v->m, "the TPM 1.2", "only version 2.0 is replicated");
	else if (has_tpm(v->m))
		import_left_out(v->m, "a second <tpm>: a VM has one");
	else
		emulator(v, tpm, backend);
}
