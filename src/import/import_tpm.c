/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "import_tpm.h"

#include <errno.h>
#include <limits.h>
#include <string.h>

#include "shell_word.h"

#define LOSES_KEYS "suspend BitLocker, and whatever else keeps keys in it, before the first start"

void import_secure_boot(struct import_machine *m)
{
	import_keep(m, &m->firmware, import_is_pc(m) ? "uefi" : "uefi-secure");
	if (import_is_pc(m))
		import_unguarded(
			m, GUARD_SECURE_BOOT,
			"Secure Boot: firmware = uefi-secure needs a q35 machine; with uefi, "
			"the host's build decides whether signatures are checked, and the "
			"guest's kernel can overwrite the keys");
}

/* NULL: the VM is refused, or there is no memory. */
static const char *add_disk(struct import_machine *m)
{
	struct import_disk *d = import_disk(m);

	if (d == NULL)
		return NULL;
	d->bus = VM_DISK_TPM;
	d->boot = UINT_MAX;
	if (asprintf(&d->path, "/var/lib/remus/%s.tpm", m->name) < 0) {
		d->path = NULL;
		m->failed = -ENOMEM;
	}
	return d->path;
}

void import_tpm(struct import_machine *m, const char *path, const char *format)
{
	const char *copy = add_disk(m);
	char word[SHELL_WORD_BYTES];

	if (copy == NULL)
		return;
	shell_word(path, word);
	if (m->host != NULL)
		import_keep(m, &m->tpm_state, path);
	else
		import_changed(
			m,
			"the TPM's contents: copy them once the old VM is shut down: (umask 077; "
			"%s if=%s of=%s bs=1M count=1 && truncate -s 1M %s)",
			strcmp(format, "raw") == 0 ? "dd conv=excl" : "qemu-img dd -O raw", word,
			copy, copy);
	import_changed(m, "the TPM's PCRs may differ, since firmware and devices do: have the "
			  "recovery key of BitLocker or LUKS ready for the first start");
}

void import_tpm_empty(struct import_machine *m, const char *why)
{
	const char *disk = add_disk(m);

	if (disk != NULL)
		import_left_out(m,
				"the TPM's contents: %s; " LOSES_KEYS ", and make a new TPM: "
				"(umask 077; truncate -s 1M %s)",
				why, disk);
}

void import_no_tpm(struct import_machine *m, const char *what, const char *why)
{
	import_left_out(m, "%s: %s; " LOSES_KEYS "; disk = PATH bus=tpm adds a new TPM 2.0", what,
			why);
}
