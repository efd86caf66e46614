/* SPDX-License-Identifier: GPL-2.0-or-later */
/* sandbox.c - see sandbox.h. */
#include "sandbox.h"

#include <errno.h>
#include <qb/qblog.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "read_file.h"
#include "util.h"

#define GAP_BYTES 256

static const struct {
	const char *name;
	bool filtered; /* it installs a system call filter */
} kinds[SANDBOX_PARTS] = {
	[SANDBOX_PEER] = { "remusd-peer", true },
	[SANDBOX_PAGES] = { "remusd-pages", true },
	[SANDBOX_HTTP] = { "remusd-http", true },
	[SANDBOX_STORE] = { "the disk store", true },
	[SANDBOX_QEMU] = { "QEMU", true },
	[SANDBOX_TPM] = { "remus-tpm", false },
	[SANDBOX_RECOVERY] = { "remus-recovery", true },
};

static struct {
	char gap[GAP_BYTES];
	pid_t unread; /* /proc could not be read; 0: nothing is to be repeated */
} parts[SANDBOX_PARTS];

struct rights {
	unsigned long long uid, capabilities, filters;
};

static void read_field(const char *line, const char *name, int base, unsigned long long *out)
{
	if (strncmp(line, name, strlen(name)) == 0)
		*out = strtoull(line + strlen(name), NULL, base);
}

/* proc_pid_status(5).  A kernel without seccomp has no line for it. */
static int read_rights(pid_t pid, struct rights *r)
{
	struct file_lines l = file_lines_open("/proc/%d/status", (int)pid);

	*r = (struct rights){ 0 };
	while (file_lines_next(&l)) {
		read_field(l.line, "Uid:", 10, &r->uid);
		read_field(l.line, "CapPrm:", 16, &r->capabilities);
		read_field(l.line, "Seccomp_filters:", 10, &r->filters);
	}
	return file_lines_close(&l);
}

/* The filters of a unit or a container are inherited, and do not count. */
static void judge(enum sandbox_part part, const struct rights *its, const struct rights *ours,
		  char gap[GAP_BYTES])
{
	const char *user = its->uid == 0	  ? " runs as root" :
			   its->capabilities != 0 ? " has capabilities" :
						    "";
	bool open = kinds[part].filtered && its->filters <= ours->filters;

	gap[0] = '\0';
	if (user[0] != '\0' || open)
		snprintf(gap, GAP_BYTES, "%s%s%s%s", kinds[part].name, user,
			 user[0] != '\0' && open ? " and" : "",
			 open ? " has no system call filter" : "");
}

static void note(enum sandbox_part part, char gap[GAP_BYTES])
{
	replace_unprintable(gap, strlen(gap));
	if (gap[0] != '\0' && strcmp(gap, parts[part].gap) != 0)
		qb_log(LOG_WARNING, "a sandbox is not in force: %s; see remus-security(7)", gap);
	snprintf(parts[part].gap, GAP_BYTES, "%s", gap);
	parts[part].unread = 0;
}

void sandbox_missing(enum sandbox_part part, const char *why)
{
	char gap[GAP_BYTES];

	snprintf(gap, sizeof(gap), "the work of %s is done with full privileges (%.180s)",
		 kinds[part].name, why);
	note(part, gap);
}

void sandbox_inspect(enum sandbox_part part, pid_t pid)
{
	struct rights its, ours;
	char gap[GAP_BYTES];
	int rc = read_rights(pid, &its);

	if (rc == 0)
		rc = read_rights(getpid(), &ours);
	if (rc != 0) {
		parts[part].unread = rc == -ENOENT ? 0 : pid;
		return;
	}
	judge(part, &its, &ours, gap);
	note(part, gap);
}

void sandbox_forget(enum sandbox_part part)
{
	parts[part].gap[0] = '\0';
	parts[part].unread = 0;
}

const char *sandbox_gaps(void)
{
	static char line[SANDBOX_PARTS * (GAP_BYTES + 2)];
	char *end = line;

	*end = '\0';
	for (enum sandbox_part part = 0; part < SANDBOX_PARTS; part++) {
		if (parts[part].unread != 0)
			sandbox_inspect(part, parts[part].unread);
		if (parts[part].gap[0] != '\0')
			end = stpcpy(stpcpy(end, end == line ? "" : "; "), parts[part].gap);
	}
	return line;
}

void sandbox_add_status(json_t *status)
{
	const char *gaps = sandbox_gaps();

	json_object_set_new(status, "sandbox", json_string(gaps[0] == '\0' ? "on" : "incomplete"));
	json_object_set_new(status, "sandbox_reason", json_string(gaps));
}
