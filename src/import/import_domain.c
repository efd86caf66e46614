/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "import_domain.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "child_run.h"
#include "distribution.h"
#include "private_file.h"
#include "shell_word.h"
#include "source.h"
#include "tpm_copy.h"
#include "util.h"

#define VIRSH_MS 120000
#define STATE_DIR "/var/lib/remus" /* an imported VM has the default */
#define UUID_LEN 36
#define ARGS(...) ((const char *const[]){ __VA_ARGS__, NULL })

/* ---- virsh ---- */

static int explain(const char *command, int status, int log, char *err, size_t err_bytes)
{
	char why[512] = "";

	if (status == -ENOENT ||
	    (status > 0 && WIFEXITED(status) && WEXITSTATUS(status) == CHILD_NOT_FOUND))
		return set_err(err, err_bytes, -ENOENT,
			       "cannot run virsh: install %s, or import a file",
			       distribution_package(PACKAGE_VIRSH));
	if (status < 0 || pread(log, why, sizeof(why) - 1, 0) <= 0)
		snprintf(why, sizeof(why), "%s", status < 0 ? strerror(-status) : "no message");
	for (char *c = why; (c = strchr(c, '\n')) != NULL;)
		*c = c[1] == '\0' ? '\0' : ' ';
	return set_err(err, err_bytes, -EIO, "'virsh %s' failed: %s", command, why);
}

/* Its standard output, from malloc(); NULL with a line. */
static char *virsh(const char *const *args, char *err, size_t err_bytes)
{
	const char *argv[16] = { "env",	    "LC_ALL=C",	 "virsh",
				 "--quiet", "--connect", "qemu:///system" };
	struct child_run run = { .argv = argv,
				 .in = CHILD_NULL,
				 .out = CHILD_CAPTURE,
				 .err = memfd_create("virsh", MFD_CLOEXEC),
				 .text_bytes = (size_t)IMPORT_BYTES_MAX,
				 .timeout_ms = VIRSH_MS };
	int status;

	for (size_t i = 0; args[i] != NULL; i++)
		argv[6 + i] = args[i];
	run.text = run.err < 0 ? NULL : malloc(run.text_bytes);
	status = run.text == NULL ? -errno : child_run(&run);
	if (status != 0) {
		(void)explain(args[0], status, run.err, err, err_bytes);
		free(run.text);
		run.text = NULL;
	}
	if (run.err >= 0)
		close(run.err);
	return run.text;
}

/* Does its output have `text`, or for NULL anything?  1, 0, or -errno with a line. */
static int virsh_prints(const char *const *args, const char *text, char *err, size_t err_bytes)
{
	char *out = virsh(args, err, err_bytes);
	int rc = -EIO;

	if (out != NULL)
		rc = text == NULL ? out[strspn(out, " \n")] != '\0' : strstr(out, text) != NULL;
	free(out);
	return rc;
}

/* The rest of the line after `label`.  The reader reports what is not found. */
static bool virsh_value(const char *const *args, const char *label, char *out, size_t bytes)
{
	char ignored[8], *text = virsh(args, ignored, sizeof(ignored));
	const char *at = text == NULL ? NULL : strstr(text, label);
	bool found = at != NULL;

	if (found) {
		at += strlen(label);
		at += strspn(at, " ");
		snprintf(out, bytes, "%.*s", (int)strcspn(at, "\n"), at);
	}
	free(text);
	return found;
}

/* ---- what the XML does not say ---- */

static bool find_bridge(const char *network, char *out, size_t bytes)
{
	return virsh_value(ARGS("net-info", "--network", network), "\nBridge:", out, bytes);
}

static bool find_volume(const char *pool, const char *volume, char *out, size_t bytes)
{
	return virsh_value(ARGS("vol-path", "--pool", pool, "--vol", volume), "", out, bytes);
}

/* With firmware='efi', libvirt 9.0 chooses the file only at the boot. */
static bool find_nvram(const char *domain, char *out, size_t bytes)
{
	snprintf(out, bytes, "/var/lib/libvirt/qemu/nvram/%s_VARS.fd", domain);
	return access(out, F_OK) == 0;
}

static const struct import_host this_host = { find_bridge, find_volume, find_nvram };

/* ---- the steps ---- */

/* virsh would take a name like "105" for the id of another domain. */
static int find_uuid(struct import_domain *d, char *err, size_t err_bytes)
{
	char *list = virsh(ARGS("list", "--all", "--uuid", "--name"), err, err_bytes), *save = NULL;

	if (list == NULL)
		return -EIO;
	for (char *l = strtok_r(list, "\n", &save); l != NULL; l = strtok_r(NULL, "\n", &save))
		if (strlen(l) > UUID_LEN && strcmp(l + UUID_LEN + 1, d->name) == 0)
			snprintf(d->uuid, sizeof(d->uuid), "%.*s", UUID_LEN, l);
	free(list);
	return 0;
}

int import_domain_fetch(struct import_domain *d, const char *config_dir, struct import_machine *m,
			char *err, size_t err_bytes)
{
	int rc = find_uuid(d, err, err_bytes);
	size_t bytes;

	if (rc < 0)
		return rc;
	m->host = &this_host;
	if (m->name[0] == '\0')
		import_name(m, d->name); /* the reader refuses an unusable one */
	snprintf(d->saved, sizeof(d->saved), "%s/%s" IMPORT_XML_SUFFIX, config_dir, m->name);
	if (d->uuid[0] != '\0') {
		d->xml = virsh(ARGS("dumpxml", "--inactive", "--security-info", d->uuid), err,
			       err_bytes);
		return d->xml == NULL ? -EIO : 0;
	}
	rc = import_read(d->saved, &d->xml, &bytes, err, err_bytes);
	if (rc == -ENOENT)
		set_err(err, err_bytes, rc, "libvirt has no domain '%s' (virsh list --all)",
			d->name);
	return rc;
}

static int check_idle(const struct import_domain *d, char *err, size_t err_bytes)
{
	const struct {
		const char *const *args;
		const char *text, *problem, *command;
	} checks[] = {
		{ ARGS("list", "--uuid"), d->uuid, "is running: shut it down first", "shutdown" },
		{ ARGS("list", "--all", "--with-managed-save", "--uuid"), d->uuid,
		  "has saved memory, and would boot as after a power failure: resume it, and shut it down",
		  "start" },
		{ ARGS("snapshot-list", "--name", d->uuid), NULL,
		  "has snapshots, which libvirt would forget: delete them, or only their --metadata",
		  "snapshot-list" },
		{ ARGS("checkpoint-list", "--name", d->uuid), NULL,
		  "has checkpoints of incremental backups: delete them", "checkpoint-list" },
	};
	char word[SHELL_WORD_BYTES];
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < ARRAY_LEN(checks); i++) {
		rc = virsh_prints(checks[i].args, checks[i].text, err, err_bytes);
		if (rc > 0)
			rc = set_err(err, err_bytes, -EBUSY, "domain %s %s (virsh %s %s)", d->name,
				     checks[i].problem, checks[i].command,
				     shell_word(d->name, word));
	}
	return rc;
}

/* NAME.conf says nothing: the caller's shell has just created it. */
static int check_name_is_free(const struct import_domain *d, const char *vm, char *err,
			      size_t err_bytes)
{
	char ticket[PATH_MAX], *saved;
	size_t bytes;
	int rc = import_read(d->saved, &saved, &bytes, err, err_bytes);
	bool other = rc == 0 && strstr(saved, d->uuid) == NULL;

	free(saved);
	snprintf(ticket, sizeof(ticket), STATE_DIR "/%s.ticket", vm);
	if (other || access(ticket, F_OK) == 0)
		return set_err(
			err, err_bytes, -EEXIST,
			"this node already has a VM called %s (%s): choose another with --name, "
			"or run 'remusctl remove %s'",
			vm, other ? d->saved : ticket, vm);
	return rc == -ENOENT ? 0 : rc;
}

static int copy_tpm(struct import_machine *m, char *err, size_t err_bytes)
{
	int rc = 0;

	if (m->tpm_state == NULL)
		return 0;
	if (mkdir(STATE_DIR, 0700) < 0 && errno != EEXIST)
		return set_err(err, err_bytes, -errno, STATE_DIR ": %s", strerror(errno));
	for (const struct import_disk *k = m->disk; k < m->disk + m->disks; k++)
		if (k->bus == VM_DISK_TPM)
			rc = tpm_copy_in(m->tpm_state, k->path, err, err_bytes);
	if (rc > 0)
		import_changed(m, "the TPM is blank: %s does not exist", m->tpm_state);
	return rc < 0 ? rc : 0;
}

int import_domain_save(const struct import_domain *d, struct import_machine *m, char *err,
		       size_t err_bytes)
{
	int rc;

	if (d->uuid[0] == '\0')
		return 0;
	rc = check_idle(d, err, err_bytes);
	if (rc == 0)
		rc = check_name_is_free(d, m->name, err, err_bytes);
	if (rc == 0)
		rc = copy_tpm(m, err, err_bytes);
	return rc < 0 ? rc : private_file_write(d->saved, d->xml, strlen(d->xml), err, err_bytes);
}

int import_domain_undefine(const struct import_domain *d, char *err, size_t err_bytes)
{
	/* libvirt before 8.9 lacks the option, and fails instead of deleting the state. */
	const char *keep_tpm = strstr(d->xml, "<tpm") != NULL ? "--keep-tpm" : NULL;
	int rc = virsh_prints(ARGS("undefine", d->uuid, "--keep-nvram", keep_tpm), NULL, err,
			      err_bytes);

	if (rc >= 0)
		rc = virsh_prints(ARGS("list", "--all", "--uuid"), d->uuid, err, err_bytes);
	if (rc <= 0)
		return rc;
	/* Undefining a running domain makes it transient. */
	rc = virsh_prints(ARGS("define", d->saved), NULL, err, err_bytes);
	return rc < 0 ?
		       rc :
		       set_err(err, err_bytes, -EBUSY,
			       "domain %s was started meanwhile: shut it down, and import it again",
			       d->name);
}
