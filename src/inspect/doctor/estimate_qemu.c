/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "estimate_qemu.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "page.h"
#include "process_state.h"
#include "read_file.h"
#include "util.h"

/* Documentation/admin-guide/mm/pagemap.rst */
#define PAGEMAP_PRESENT (UINT64_C(1) << 63)
#define PAGEMAP_SWAPPED (UINT64_C(1) << 62)
#define CMDLINE_MAX (6U << 20) /* execve(2) */

/* ---- which process ---- */

/* Options that are separated by commas; a literal comma is doubled.  The first one may leave
 * out "guest=". */
static bool names_guest(const char *options, const char *name)
{
	const char *at = strstr(options, ",guest=");

	if (at != NULL)
		at += strlen(",guest=");
	else
		at = options + (strncmp(options, "guest=", 6) == 0 ? 6 : 0);
	for (; *name != '\0'; name++, at++)
		if (*at != *name || (*at == ',' && *++at != ','))
			return false;
	return at[0] == '\0' || (at[0] == ',' && at[1] != ',');
}

static bool is_qemu(const char *program)
{
	const char *slash = strrchr(program, '/'), *base = slash != NULL ? slash + 1 : program;

	return strncmp(base, "qemu", 4) == 0 || strcmp(base, "kvm") == 0;
}

static bool runs_guest(pid_t pid, const char *name)
{
	bool found = false, is_name = false;
	int fd = process_open(pid, "cmdline", O_RDONLY);
	size_t bytes;
	char *args;

	if (fd < 0)
		return false;
	if (read_to_end(fd, CMDLINE_MAX, &args, &bytes) == 0 && is_qemu(args)) {
		for (const char *arg = args; !found && arg < args + bytes; arg += strlen(arg) + 1) {
			found = is_name && names_guest(arg, name);
			is_name = strcmp(arg, "-name") == 0 || strcmp(arg, "--name") == 0;
		}
	}
	free(args);
	close(fd);
	return found;
}

int estimate_qemu_find(const char *name, pid_t *pid, char *err, size_t err_bytes)
{
	pid_t found[2] = { 0 }, p;
	size_t n = 0;
	DIR *d;

	if (*pid != 0 && !runs_guest(*pid, name))
		return set_err(err, err_bytes, -ESRCH,
			       "process %d is not a QEMU with this -name: check --pid", (int)*pid);
	if (*pid != 0)
		return 0;
	d = opendir("/proc");
	if (d == NULL)
		return set_err(err, err_bytes, -errno, "cannot read /proc: %s", strerror(errno));
	while (n < ARRAY_LEN(found) && (p = process_next(d)) != 0)
		if (runs_guest(p, name))
			found[n++] = p;
	closedir(d);
	if (n == 0)
		return set_err(err, err_bytes, -ESRCH,
			       "no QEMU runs a VM of this name on this host: 'remusctl list' and "
			       "'virsh list' show the names");
	if (n > 1)
		return set_err(err, err_bytes, -EEXIST,
			       "the QEMU processes %d and %d have this name: choose one with --pid",
			       (int)found[0], (int)found[1]);
	*pid = found[0];
	return 0;
}

/* ---- its memory ---- */

/* QEMU marks its RAM blocks with MADV_DONTFORK (ram_block_add() in physmem.c of 7.2, 10.0 and
 * 11.1), which smaps shows as "dc".  A device's registers and KVM's rings are not to be read. */
static bool is_guest_memory(const char *flags)
{
	return strstr(flags, " dc") != NULL && strstr(flags, " rd wr") != NULL &&
	       strstr(flags, " io") == NULL && strstr(flags, " pf") == NULL;
}

static int find_blocks(struct estimate_qemu *q, pid_t pid)
{
	struct file_lines f = file_lines_open("/proc/%d/smaps", (int)pid);
	uint64_t from = 0, to = 0;
	int rc = 0, read_rc;
	char *end;

	while (rc == 0 && file_lines_next(&f)) {
		uint64_t address = strtoull(f.line, &end, 16);

		if (*end == '-') {
			from = address;
			to = strtoull(end + 1, NULL, 16);
		} else if (strncmp(f.line, "VmFlags:", 8) != 0 || !is_guest_memory(f.line)) {
			continue;
		} else if (q->blocks == ESTIMATE_BLOCKS_MAX) {
			rc = -E2BIG;
		} else {
			q->block[q->blocks].address = from;
			q->block[q->blocks].pages = (to - from) / REMUS_PAGE_SIZE;
			q->pages += q->block[q->blocks++].pages;
		}
	}
	read_rc = file_lines_close(&f);
	return rc < 0 ? rc : read_rc;
}

int estimate_qemu_open(struct estimate_qemu *q, pid_t pid, char *err, size_t err_bytes)
{
	int rc;

	*q = (struct estimate_qemu){ .mem = process_open(pid, "mem", O_RDONLY),
				     .pagemap = process_open(pid, "pagemap", O_RDONLY) };
	if (q->mem < 0 || q->pagemap < 0)
		rc = q->mem < 0 ? q->mem : q->pagemap;
	else
		rc = find_blocks(q, pid);
	if (rc == 0 && q->pages > 0)
		return 0;
	estimate_qemu_close(q);
	if (rc == 0)
		return set_err(err, err_bytes, -ENODATA,
			       "QEMU (process %d) has no guest memory: try again when the VM runs",
			       (int)pid);
	return set_err(err, err_bytes, rc, "cannot read the memory of QEMU (process %d): %s%s",
		       (int)pid, strerror(-rc),
		       rc == -EACCES || rc == -EPERM ? ": run this as "
						       "root" :
						       "");
}

void estimate_qemu_close(struct estimate_qemu *q)
{
	if (q->mem >= 0)
		close(q->mem);
	if (q->pagemap >= 0)
		close(q->pagemap);
}

/* Both files are empty once the process has exited. */
static int read_at(int fd, void *to, size_t bytes, uint64_t offset)
{
	ssize_t n = pread(fd, to, bytes, (off_t)offset);

	if (n < 0)
		return -errno;
	return (size_t)n == bytes ? 0 : -ESRCH;
}

int estimate_qemu_read(const struct estimate_qemu *q, uint64_t page, uint8_t *to)
{
	uint64_t address, entry;
	size_t b = 0;
	int rc;

	for (; page >= q->block[b].pages; b++)
		page -= q->block[b].pages;
	address = q->block[b].address + page * REMUS_PAGE_SIZE;
	rc = read_at(q->pagemap, &entry, sizeof(entry), address / REMUS_PAGE_SIZE * sizeof(entry));
	if (rc < 0)
		return rc;
	if ((entry & PAGEMAP_PRESENT) != 0)
		rc = read_at(q->mem, to, REMUS_PAGE_SIZE, address);
	else
		memset(to, 0, REMUS_PAGE_SIZE);
	return rc < 0 ? rc : (entry & PAGEMAP_SWAPPED) == 0;
}
