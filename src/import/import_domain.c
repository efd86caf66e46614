/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "import_domain.h"

#include <errno.h>
#include <glob.h>
#include <stdlib.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "command/command.h"
#include "disk_image.h"
#include "private_file.h"
#include "shell_word.h"
#include "source.h"
#include "tpm_copy.h"
#include "util.h"
#include "virsh.h"
#include "vnc_password.h"

#define STATE_DIR "/var/lib/remus" /* an imported VM has the default */
#define LIBVIRT_CONFIG "/etc/libvirt"

/* ---- what the XML does not say ---- */

static char *read_network(const char *name, char *err, size_t err_bytes)
{
	return virsh(ARGS("net-dumpxml", "--network", name), err, err_bytes);
}

static char *read_qemu_conf(char *err, size_t err_bytes)
{
	char *text;
	size_t bytes;
	int rc = import_read(LIBVIRT_CONFIG "/qemu.conf", &text, &bytes, err, err_bytes);

	if (rc == -ENOENT && (text = strdup("")) == NULL)
		set_err(err, err_bytes, -ENOMEM, "out of memory");
	return text;
}

/* hooks/DRIVER, and each program in hooks/DRIVER.d: libvirt's "Hooks for specific system management". */
static bool find_hook(const char *driver, char *out, size_t bytes)
{
	bool found = false;
	glob_t all;

	snprintf(out, bytes, LIBVIRT_CONFIG "/hooks/%s{,.d/*}", driver);
	if (glob(out, GLOB_BRACE, NULL, &all) != 0)
		return false;
	for (size_t i = 0; !found && i < all.gl_pathc; i++) {
		found = access(all.gl_pathv[i], X_OK) == 0;
		snprintf(out, bytes, "%s", all.gl_pathv[i]);
	}
	globfree(&all);
	return found;
}

static int has_backing_file(const char *qcow2)
{
	struct disk_image i;
	int rc = disk_image_peek(qcow2, &i);

	return rc < 0 ? rc : i.backing_file;
}

static bool find_volume(const char *pool, const char *volume, char *out, size_t bytes)
{
	char ignored[8]; /* the reader reports a volume that is not found */
	char *path =
		virsh(ARGS("vol-path", "--pool", pool, "--vol", volume), ignored, sizeof(ignored));

	if (path == NULL)
		return false;
	snprintf(out, bytes, "%.*s", (int)strcspn(path, "\n"), path);
	free(path);
	return true;
}

/* With firmware='efi', libvirt 9.0 chooses the file only at the boot. */
static bool find_nvram(const char *domain, char *out, size_t bytes)
{
	snprintf(out, bytes, "/var/lib/libvirt/qemu/nvram/%s_VARS.fd", domain);
	return access(out, F_OK) == 0;
}

static bool is_gone(const char *path)
{
	return access(path, F_OK) < 0 && errno == ENOENT;
}

static bool is_drbd(const char *path)
{
	constexpr unsigned int drbd_major = 147; /* Linux's admin-guide/devices.txt */
	struct stat st;

	return stat(path, &st) == 0 && S_ISBLK(st.st_mode) && major(st.st_rdev) == drbd_major;
}

const struct import_host import_this_host = {
	.network = read_network,
	.qemu_conf = read_qemu_conf,
	.hook = find_hook,
	.has_backing_file = has_backing_file,
	.volume = find_volume,
	.nvram = find_nvram,
	.is_gone = is_gone,
	.is_drbd = is_drbd,
};

/* ---- the steps ---- */

int import_domain_fetch(struct import_domain *d, const char *config_dir, struct import_machine *m,
			char *err, size_t err_bytes)
{
	int rc = virsh_find(d->name, d->uuid, err, err_bytes);
	size_t bytes;

	if (rc < 0)
		return rc;
	m->host = &import_this_host;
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

static int check_idle(const struct import_domain *d, bool may_run, char *err, size_t err_bytes)
{
	const struct {
		const char *const *args;
		const char *text, *problem, *command;
		bool allowed;
	} checks[] = {
		{ ARGS("list", "--uuid"), d->uuid, "is running: shut it down first", "shutdown",
		  may_run },
		{ ARGS("list", "--all", "--with-managed-save", "--uuid"), d->uuid,
		  "has saved memory, and would boot as after a power failure: resume it, and shut it down",
		  "start", false },
		{ ARGS("list", "--transient", "--uuid"), d->uuid,
		  "is transient: give its XML to virsh define", "dumpxml", d->may_be_transient },
		{ ARGS("snapshot-list", "--name", d->uuid), NULL,
		  "has snapshots, which libvirt would forget: delete them, or only their --metadata",
		  "snapshot-list", false },
		{ ARGS("checkpoint-list", "--name", d->uuid), NULL,
		  "has checkpoints of incremental backups: delete them", "checkpoint-list", false },
	};
	char word[SHELL_WORD_BYTES];
	int rc = 0;

	for (size_t i = 0; i < ARRAY_LEN(checks); i++) {
		char why[512];
		int r = checks[i].allowed ?
				0 :
				virsh_prints(checks[i].args, checks[i].text, why, sizeof(why));

		if (r < 0)
			return set_err(err, err_bytes, r, "%s", why);
		if (r > 0 && rc < 0) /* all are named at once */
			ctl_warn("%s", err);
		if (r > 0)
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

int import_domain_check(const struct import_domain *d, const char *vm, bool may_run, char *err,
			size_t err_bytes)
{
	int rc = check_idle(d, may_run, err, err_bytes);

	return rc < 0 ? rc : check_name_is_free(d, vm, err, err_bytes);
}

/* VNC uses eight bytes.  Each is one of 64 characters that any keyboard has. */
static int write_random_password(const char *path, char *err, size_t err_bytes)
{
	static const char letters[] =
		"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+.";
	char text[] = "........\n";
	uint8_t random[8];

	if (getrandom(random, sizeof(random), 0) != sizeof(random))
		return set_err(err, err_bytes, -errno, "getrandom: %s", strerror(errno));
	for (size_t i = 0; i < sizeof(random); i++)
		text[i] = letters[random[i] % (sizeof(letters) - 1)];
	return private_file_write(path, text, strlen(text), err, err_bytes);
}

int import_domain_password(const struct import_machine *m, char *err, size_t err_bytes)
{
	char path[PATH_MAX], earlier[VNC_PASSWORD_BYTES];

	if (!import_has_password(m))
		return 0;
	snprintf(path, sizeof(path), IMPORT_PASSWORD, m->name);
	if (!m->screen_locked)
		return private_file_write(path, m->screen_password, strlen(m->screen_password), err,
					  err_bytes);
	/* Other nodes may have this one from an interrupted command. */
	if (vnc_password_read(path, earlier, err, err_bytes) == 0)
		return 0;
	*err = '\0';
	return write_random_password(path, err, err_bytes);
}

int import_domain_save(const struct import_domain *d, struct import_machine *m, char *err,
		       size_t err_bytes)
{
	int rc;

	if (d->uuid[0] == '\0')
		return 0;
	rc = import_domain_check(d, m->name, false, err, err_bytes);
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
