/* SPDX-License-Identifier: GPL-2.0-or-later */
/* libvirt_tpm.c - <tpm>, after "TPM device" in libvirt's formatdomain.rst. */
#include <limits.h>
#include <string.h>

#include "import_tpm.h"
#include "libvirt_priv.h"
#include "tpm_copy.h"

static bool find_state(struct libvirt *v, xmlNode *backend, char *path, size_t bytes)
{
	xmlNode *source = libvirt_child(backend, "source");
	char given[PATH_MAX], uuid[LIBVIRT_UUID_BYTES];

	if (libvirt_attr(source, "path", given, sizeof(given))[0] != '\0')
		snprintf(path, bytes, "%s%s", given,
			 libvirt_attr_is(source, "type", "dir") ? "/" LIBVIRT_TPM_FILE : "");
	else if (libvirt_uuid(libvirt_child(v->devices->parent, "uuid"), uuid))
		snprintf(path, bytes, LIBVIRT_TPM_DIR "/%s/tpm2/" LIBVIRT_TPM_FILE, uuid);
	else
		return false;
	return true;
}

static void emulator(struct libvirt *v, xmlNode *tpm, xmlNode *backend)
{
	xmlNode *profile = libvirt_child(backend, "profile");
	char path[PATH_MAX + 32];

	if (libvirt_reported(libvirt_child(backend, "encryption")))
		import_tpm_empty(v->m, "they are encrypted with a libvirt secret");
	else if (!find_state(v, backend, path, sizeof(path)))
		import_tpm_empty(v->m, "the XML has no <uuid> to find them by (virsh dumpxml has)");
	else
		import_tpm(v->m, path, "raw");
	if (profile != NULL && !libvirt_attr_is(profile, "name", "null") &&
	    libvirt_reported(profile))
		import_changed(v->m,
			       "the TPM has a <profile>: all nodes need libtpms 0.10 or newer");
	if (libvirt_attr_is(tpm, "model", "tpm-crb"))
		import_changed(v->m, "TPM model tpm-crb: it is tpm-tis now, for which Windows and "
				     "Linux have a driver");
}

void libvirt_tpm(struct libvirt *v, xmlNode *tpm)
{
	xmlNode *backend = libvirt_child(tpm, "backend");

	if (libvirt_attr_is(backend, "type", "passthrough"))
		import_refuse(v->m, "the host's own TPM (passthrough): no other host has its keys; "
				    "take them out of it, and change the <backend> to an emulator");
	else if (!libvirt_attr_is(backend, "type", "emulator") && libvirt_reported(tpm))
		import_no_tpm(v->m, "an external TPM", "the XML does not say where its state is");
	else if (libvirt_attr_is(backend, "version", "1.2") && libvirt_reported(tpm))
		import_no_tpm(v->m, "the TPM 1.2", "only version 2.0 is replicated");
	else if (import_has_bus(v->m, VM_DISK_TPM) && libvirt_reported(tpm))
		import_left_out(v->m, "a second <tpm>: a VM has one");
	else
		emulator(v, tpm, backend);
}
