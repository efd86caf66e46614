/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * machine_fit.c - a VM from a host with another QEMU, fitted to ours; see machine.h.
 *
 * The three lists have one entry a line in QEMU 7.2, 10.0 and 11.1.
 */
#include <errno.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "child_run.h"
#include "distribution.h"
#include "machine.h"
#include "qemu_process.h"
#include "util.h"

#define LIST_BYTES 65536
#define LIST_MS 30000

/* ---- the machine type ---- */

/* Of "KIND7.2", where `kind` has `n` bytes; 0: `type` is something else. */
static unsigned int version_of(const char *type, const char *kind, size_t n)
{
	unsigned int major, minor;

	/* NOLINTNEXTLINE(cert-err34-c): two digits cannot overflow */
	if (strncmp(type, kind, n) != 0 || sscanf(type + n, "%2u.%2u", &major, &minor) != 2)
		return 0;
	return 100 * major + minor;
}

/* The newest type that is not newer, else the oldest. */
static void fit_type(struct import_machine *m, const char *list)
{
	const char *kind = import_is_pc(m) ? "pc-i440fx-" : "pc-q35-";
	size_t n = strlen(kind);
	unsigned int wanted = version_of(m->machine, kind, n), below = 0, above = UINT_MAX;
	char now[VM_MACHINE_BYTES];

	for (const char *line = list; line != NULL; line = strchr(line, '\n')) {
		unsigned int v;

		line += *line == '\n';
		v = version_of(line, kind, n);
		if (v <= wanted && v > below)
			below = v;
		else if (v > wanted && v < above)
			above = v;
	}
	if (wanted == 0 || below == wanted || list[0] == '\0')
		return;
	if (below == 0 && above != UINT_MAX)
		below = above;
	if (below == 0)
		snprintf(now, sizeof(now), "%s", import_is_pc(m) ? "pc" : "q35");
	else
		snprintf(now, sizeof(now), "%s%u.%u", kind, below / 100, below % 100);
	import_changed(m,
		       "machine %s: it is %s now, the nearest type that this host's QEMU has; "
		       "Windows may find new hardware",
		       m->machine, now);
	memcpy(m->machine, now, sizeof(now));
}

/* Such as pc-q35-rhel9.4.0 or pc-q35-noble. */
static void keep_old_type(struct import_machine *m, const char *list)
{
	const char *type = m->old_machine;
	char line[VM_MACHINE_BYTES + 2];

	if (type == NULL || strlen(type) >= sizeof(m->machine) ||
	    fnmatch("pc-@(q35|i440fx)-+([a-z0-9.-])", type, FNM_EXTMATCH) != 0)
		return;
	snprintf(line, sizeof(line), "\n%s ", type);
	if (strstr(list, line) == NULL)
		return;
	snprintf(m->machine, sizeof(m->machine), "%s", type);
	import_unchanged(m, "machine", type);
}

/* ---- the CPU ---- */

/* Does `list` have `name` after a space and before one of `ends`? */
static bool lists(const char *list, const char *name, const char *ends)
{
	size_t n = strlen(name);

	for (const char *at = list; n > 0 && (at = strstr(at, name)) != NULL; at++)
		if (at > list && at[-1] == ' ' && at[n] != '\0' && strchr(ends, at[n]) != NULL)
			return true;
	return list[0] == '\0';
}

/* NAME, +NAME, -NAME or NAME=VALUE, read as x86_cpu_parse_featurestr() does. */
static bool has_feature(const struct import_qemu *q, const char *option)
{
	char name[64];

	option += *option == '+' || *option == '-';
	snprintf(name, sizeof(name), "%.*s", (int)strcspn(option, "="), option);
	if (lists(q->properties, name, "="))
		return true;
	for (char *c = name; (c = strchr(c, '_')) != NULL;)
		*c = '-';
	return lists(q->properties, name, "=") || strcmp(name, "tsc-freq") == 0;
}

static void append(char *text, size_t bytes, const char *separator, const char *more)
{
	size_t n = strlen(text);

	snprintf(text + n, bytes - n, "%s%s", n == 0 ? "" : separator, more);
}

static void fit_cpu(struct import_machine *m, char **cpu, const struct import_qemu *q)
{
	char kept[2 * IMPORT_VALUE_MAX] = "", lost[1024] = "", *rest = *cpu;
	const char *model = strsep(&rest, ",");

	/* A QEMU without KVM does not list "host". */
	if (strcmp(model, "host") != 0 && !lists(q->cpus, model, " \n")) {
		import_changed(m,
			       "CPU %s: this host's QEMU does not know it, so the guest has the "
			       "host's CPU now; 'remusctl check %s --cpu-models' lists others",
			       model, m->name);
		model = "max";
	}
	append(kept, sizeof(kept), ",", model);
	for (const char *option; (option = strsep(&rest, ",")) != NULL;) {
		if (has_feature(q, option))
			append(kept, sizeof(kept), ",", option);
		else
			append(lost, sizeof(lost), ", ", option);
	}
	if (lost[0] != '\0')
		import_left_out(m, "CPU features that this host's QEMU does not know: %s", lost);
	import_keep(m, cpu, kept);
}

void import_fit(struct import_machine *m, const struct import_qemu *q)
{
	fit_type(m, q->machines);
	keep_old_type(m, q->machines);
	for (struct import_arg *a = m->arg; a < m->arg + m->args; a++)
		if (import_names_cpu(a))
			fit_cpu(m, &a->value, q);
}

/* ---- asking QEMU ---- */

/* An incomplete list is worse than none. */
static const char *ask(const char *qemu, const char *option, const char *value,
		       char out[LIST_BYTES])
{
	const char *const argv[] = { qemu, option, value, NULL };

	if (qemu_run(argv, CHILD_NULL, LIST_MS, out, LIST_BYTES) != 0 ||
	    strlen(out) == LIST_BYTES - 1)
		return "";
	return out;
}

static bool is_usual_qemu(const struct stat *st)
{
	char path[PATH_MAX];
	struct stat usual;

	return program_path(distribution_qemu(), path) && stat(path, &usual) == 0 &&
	       usual.st_dev == st->st_dev && usual.st_ino == st->st_ino;
}

/* The file may be anybody's, and the import runs what it names: only a QEMU that root has put
 * there.  The paths of distributions all stand for this host's usual one. */
static const char *choose_emulator(struct import_machine *m)
{
	const char *old = m->old_emulator;
	char path[PATH_MAX];
	struct stat st;

	if (old == NULL || fnmatch("/usr/@(bin|libexec)/@(qemu-system-@(x86_64|i386)|?(qemu-)kvm"
				   "?(-spice))",
				   old, FNM_EXTMATCH) == 0)
		return distribution_qemu();
	if (old[0] != '/' ||
	    fnmatch("@(qemu-system|qemu-kvm|kvm)*", strrchr(old, '/') + 1, FNM_EXTMATCH) != 0 ||
	    !program_path(old, path) || stat(path, &st) < 0 || st.st_uid != 0 ||
	    (st.st_mode & S_IWOTH) != 0)
		import_changed(m,
			       "emulator %s: this host has no such QEMU that belongs to root, so "
			       "it is %s now; qemu_binary gives another",
			       old, distribution_qemu());
	else if (!is_usual_qemu(&st))
		m->emulator = old;
	return m->emulator != NULL ? m->emulator : distribution_qemu();
}

void import_fit_here(struct import_machine *m)
{
	char (*text)[LIST_BYTES] = calloc(3, LIST_BYTES);
	const char *qemu = choose_emulator(m);
	struct import_qemu q;

	if (text == NULL) {
		m->failed = -ENOMEM;
		return;
	}
	q.machines = ask(qemu, "-machine", "help", text[0]);
	q.cpus = ask(qemu, "-cpu", "help", text[1]);
	q.properties = ask(qemu, "-device", "max-x86_64-cpu,help", text[2]);
	import_fit(m, &q);
	free(text);
}
