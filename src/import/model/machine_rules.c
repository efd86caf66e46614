/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * machine_rules.c - what remus.conf(5) has room for: names, types, sizes, formats.  The readers
 * give what they found; here it becomes what a definition may say, with a note where that is
 * not the same.
 */
#include <ctype.h>
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "config_value.h"
#include "machine.h"
#include "qemu_args.h"
#include "shell_word.h"
#include "util.h"

#define MIB ((uint64_t)1 << 20)
#define MEMORY_STEP (2 * MIB)
#define MEMORY_MAX ((uint64_t)1 << 40)
#define CPUS_MAX 255

/* ---- the name ---- */

bool import_name(struct import_machine *m, const char *name)
{
	size_t n = 0;

	for (const char *s = name; *s != '\0' && n < VM_NAME_MAX; s++) {
		bool good = isalnum((unsigned char)*s) || (n > 0 && strchr("-_.", *s) != NULL);

		if (good)
			m->name[n++] = *s;
		else if (n > 0 && m->name[n - 1] != '-')
			m->name[n++] = '-';
	}
	while (n > 0 && m->name[n - 1] == '-')
		n--;
	m->name[n] = '\0';
	if (n > 0 && strcmp(name, m->name) != 0)
		import_changed(m, "name '%s': it is %s now, because a VM's name has only ASCII "
			       "letters, digits and '-_.' (--name gives another)",
			       name, m->name);
	return n > 0;
}

/* ---- the type of machine ---- */

/* "7.2", from 2.0 on: older ones are in no QEMU that remusd runs with. */
static bool is_version(const char *text)
{
	unsigned int major, minor;
	int n = 0;

	return sscanf(text, "%2u.%2u%n", &major, &minor, &n) == 2 && text[n] == '\0' && major >= 2;
}

void import_machine_type(struct import_machine *m, const char *type)
{
	static const char *const versions[] = { "pc-q35-", "pc-i440fx-" };
	const char *now = strstr(type, "q35") != NULL ? "q35" : "pc";

	for (size_t i = 0; i < ARRAY_LEN(versions); i++) {
		size_t n = strlen(versions[i]);

		if (strncmp(type, versions[i], n) == 0 && is_version(type + n))
			now = type;
	}
	if (now != type && strcmp(now, "pc") == 0 && strncmp(type, "pc", 2) != 0 &&
	    strncmp(type, "rhel", 4) != 0) {
		import_refuse(m, "machine %s: remusd runs only the machine types pc and q35", type);
		return;
	}
	snprintf(m->machine, sizeof(m->machine), "%s", now);
	if (strcmp(now, type) == 0)
		return;
	import_keep(m, &m->old_machine, type);
	import_changed(m, "machine %s: it is %s now, the newest of that kind, because "
		       "only another QEMU knows this version", type, now);
}

void import_no_sleep(struct import_machine *m, unsigned int state, bool had_it)
{
	import_arg(m, "-global", "%s.disable_s%u=1", import_is_pc(m) ? "PIIX4_PM" : "ICH9-LPC",
		   state);
	if (had_it)
		import_left_out(m, "%s (ACPI S%u): a sleeping guest serves no clients; remove "
				"disable_s%u to have it",
				state == 3 ? "suspend to RAM" : "hibernation", state, state);
}

bool import_is_pc(const struct import_machine *m)
{
	return strstr(m->machine, "q35") == NULL;
}

/* ---- memory and processors ---- */

void import_memory(struct import_machine *m, uint64_t bytes)
{
	char was[24], now[24];

	if (bytes == 0) {
		import_refuse(m, "its memory size is missing or 0: correct that first");
		return;
	}
	if (bytes > MEMORY_MAX) {
		import_refuse(m, "it has more memory than 1T, which is remusd's limit");
		return;
	}
	m->memory_bytes = (bytes + MEMORY_STEP - 1) / MEMORY_STEP * MEMORY_STEP;
	if (m->memory_bytes != bytes)
		import_changed(m, "memory of %s: it is %s now, because remusd gives it in steps "
			       "of 2M", size_str(bytes, was), size_str(m->memory_bytes, now));
}

void import_cpus(struct import_machine *m, unsigned int cpus, unsigned int sockets,
		 unsigned int cores, unsigned int threads)
{
	uint64_t in_socket = (uint64_t)cores * threads;

	if (cpus > CPUS_MAX)
		import_changed(m, "%u vCPUs: it has %d now, remusd's limit", cpus,
			       CPUS_MAX);
	m->cpus = cpus > CPUS_MAX ? CPUS_MAX : cpus == 0 ? 1 : cpus;
	m->sockets = m->cores = m->threads = 0;
	if (sockets == 0 || in_socket == 0 || (m->cpus == 1 && sockets * in_socket == 1))
		return;
	if (m->cpus % in_socket != 0) {
		import_changed(m, "%u sockets of %u cores of %u threads are not %u vCPUs: QEMU "
			       "arranges them", sockets, cores, threads, m->cpus);
		return;
	}
	m->sockets = (unsigned int)(m->cpus / in_socket);
	m->cores = cores;
	m->threads = threads;
}

/* ---- disks ---- */

/* Of the copy that has to be made: the same name with another ending. */
static char *copy_path(const char *path, const char *ending)
{
	const char *base = strrchr(path, '/'), *dot = strrchr(path, '.');
	int n = dot == NULL || dot < base + 2 ? (int)strlen(path) : (int)(dot - path);
	char *out;

	if (asprintf(&out, "%.*s%s", n, path, ending) < 0)
		return NULL;
	if (strcmp(out, path) != 0)
		return out;
	free(out);
	return asprintf(&out, "%s%s", path, ending) < 0 ? NULL : out;
}

static void convert(struct import_machine *m, struct import_disk *d, const char *what,
		    const char *from, const char *to, const char *ending)
{
	char a[SHELL_WORD_BYTES], b[SHELL_WORD_BYTES], *copy = copy_path(d->path, ending);

	if (copy == NULL) {
		m->failed = -ENOMEM;
		return;
	}
	import_changed(m, "%s is a %s image, which remusd does not read: convert it before the "
		       "first start: qemu-img convert -O %s %s %s", what, from, to,
		       shell_word(d->path, a), shell_word(copy, b));
	free(d->path);
	d->path = copy;
}

void import_format(struct import_machine *m, struct import_disk *d, const char *what,
		   const char *format)
{
	d->format = VM_DISK_RAW;
	if (format == NULL || d->path == NULL || strcmp(format, "raw") == 0)
		return;
	if (d->bus == VM_DISK_FLASH) {
		convert(m, d, what, format, "raw", ".fd");
		return;
	}
	d->format = VM_DISK_QCOW2;
	if (strcmp(format, "qcow2") != 0)
		convert(m, d, what, format, "qcow2", ".qcow2");
}

/* Virtio and ATA have room for VM_SERIAL_MAX bytes, so that the guest never saw more of it
 * (VIRTIO_BLK_ID_BYTES, ide_dev_initfn() in QEMU). */
void import_serial(struct import_machine *m, struct import_disk *d, const char *what,
		   const char *serial)
{
	size_t n = strlen(serial);

	for (const char *c = serial; *c != '\0' && c < serial + VM_SERIAL_MAX; c++) {
		if (!isalnum((unsigned char)*c) && strchr("-_.", *c) == NULL) {
			import_left_out(m, "serial number '%s' of %s: only ASCII letters, digits "
					"and '-_.' are allowed; look for its name below "
					"/dev/disk/by-id in the guest's fstab", serial, what);
			return;
		}
	}
	snprintf(d->serial, sizeof(d->serial), "%s", serial);
	snprintf(d->serial_words, sizeof(d->serial_words), "'%s' of %s", serial, what);
	d->serial_cut = n > VM_SERIAL_MAX && d->bus == VM_DISK_SCSI;
}

static struct import_disk *flash(struct import_machine *m)
{
	struct import_disk *d = import_disk(m);

	if (d != NULL) {
		d->bus = VM_DISK_FLASH;
		d->boot = UINT_MAX;
	}
	return d;
}

void import_uefi_variables(struct import_machine *m, const char *path, const char *format)
{
	struct import_disk *d = flash(m);

	if (d == NULL)
		return;
	import_keep(m, &d->path, path);
	import_format(m, d, "the file of UEFI's variables", format);
}

void import_uefi_empty(struct import_machine *m, const char *why)
{
	struct import_disk *d = flash(m);

	if (d == NULL)
		return;
	if (asprintf(&d->path, "/var/lib/remus/%s_VARS.fd", m->name) < 0) {
		d->path = NULL;
		m->failed = -ENOMEM;
		return;
	}
	import_changed(m, "UEFI's variables: %s, so they begin empty: cp "
			  "/usr/share/OVMF/OVMF_VARS_4M%s.fd %s on both nodes; an installed Linux "
			  "may need 'grub-install --removable' first", why,
		       m->secure_boot_keys ? ".ms" : "", d->path);
}

/* ---- options for QEMU that the owner chose ---- */

/* QEMU takes the last one, so the others would only mislead. */
static void forget(struct import_machine *m, const char *option)
{
	for (size_t i = m->args; i-- > 0;) {
		if (strcmp(m->arg[i].option, option) != 0)
			continue;
		free(m->arg[i].option);
		free(m->arg[i].value);
		memmove(&m->arg[i], &m->arg[i + 1], (--m->args - i) * sizeof(m->arg[0]));
	}
}

/* Does it keep the guest's writes away from a disk? */
static bool protects_disk(const char *name, const char *value)
{
	if (strcmp(name + strspn(name, "-"), "snapshot") == 0)
		return true;
	return value != NULL && (strcmp(name, "-set") == 0 || strcmp(name, "-global") == 0) &&
	       (strstr(value, "readonly") != NULL || strstr(value, "read-only") != NULL ||
		strstr(value, "snapshot") != NULL);
}

void import_option(struct import_machine *m, const char *where, char *name, char *value)
{
	char *words[] = { name, value, NULL }, why[512];

	if (protects_disk(name, value))
		import_unguarded(m, GUARD_READ_ONLY, "%s %s%s%s: add readonly or revert= to the disk "
				 "lines", where, name, value == NULL ? "" : " ",
				 value == NULL ? "" : value);
	else if (qemu_args_check(words, why, sizeof(why)) < 0)
		import_left_out(m, "%s %s%s%s: %s", where, name, value == NULL ? "" : " ",
				value == NULL ? "" : value, why);
	else if (value == NULL)
		import_flag(m, name);
	else {
		if (strcmp(name, "-cpu") == 0)
			forget(m, name);
		import_arg(m, name, "%s", value);
	}
}
