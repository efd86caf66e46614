/* SPDX-License-Identifier: GPL-2.0-or-later */
/* machine.c - see machine.h: notes, words and lists; machine_rules.c knows remus.conf(5). */
#include "machine.h"

#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#define ABOUT_LINES_MAX 40
#define LINES_MAX 300 /* nobody reads more, and each is compared with the others */

static void lines_free(struct import_lines *l)
{
	for (size_t i = 0; i < l->n; i++)
		free(l->line[i]);
	free(l->line);
}

void import_free(struct import_machine *m)
{
	for (unsigned int i = 0; i < m->disks; i++)
		free(m->disk[i].path);
	lines_free(&m->gone_cds);
	for (size_t i = 0; i < m->args; i++) {
		free(m->arg[i].option);
		free(m->arg[i].value);
	}
	free(m->arg);
	free(m->tpm_state);
	free(m->screen_password);
	free(m->old_machine);
	free(m->old_emulator);
	free(m->firmware);
	free(m->kernel);
	free(m->initrd);
	free(m->append);
	lines_free(&m->about);
	lines_free(&m->notes);
	lines_free(&m->unseen);
	lines_free(&m->unguarded);
	lines_free(&m->tunings);
	lines_free(&m->refused);
	lines_free(&m->needs_reboot);
	memset(m, 0, sizeof(*m));
}

/* Takes `text`, which may be NULL: out of memory.  What was said before is not said again. */
static void add(struct import_machine *m, struct import_lines *l, char *text)
{
	char **more;

	if (text != NULL && l->n >= LINES_MAX) {
		free(text);
		if (l->n > LINES_MAX)
			return;
		text = strdup("and more of this kind");
	}
	if (text != NULL && l != &m->about && import_has_line(l, text)) {
		free(text);
		return;
	}
	more = text == NULL ? NULL : realloc(l->line, (l->n + 1) * sizeof(*more));
	if (more == NULL) {
		free(text);
		m->failed = -ENOMEM;
		return;
	}
	l->line = more;
	l->line[l->n++] = text;
}

__attribute__((format(printf, 2, 0)))
static char *format(const char *before, const char *fmt, va_list ap)
{
	char *text = NULL, *all = NULL;

	if (vasprintf(&text, fmt, ap) < 0)
		return NULL;
	if (asprintf(&all, "%s%s", before, text) < 0)
		all = NULL;
	free(text);
	return all;
}

void import_add_line(struct import_machine *m, struct import_lines *lines, const char *prefix, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	add(m, lines, format(prefix, fmt, ap));
	va_end(ap);
}

void import_add_unguarded(struct import_machine *m, const struct import_machine *from)
{
	m->lost_guards |= from->lost_guards;
	for (size_t i = 0; i < from->unguarded.n; i++)
		add(m, &m->unguarded, strdup(from->unguarded.line[i]));
}

void import_lock_screen(struct import_machine *m, const char *why)
{
	if (!m->screen_locked)
		import_changed(m, "the display takes a new password from " IMPORT_PASSWORD
			       ", because it %s", m->name, why);
	m->screen_locked = true;
}

bool import_has_password(const struct import_machine *m)
{
	return m->screen && (m->screen_locked || m->screen_password != NULL);
}

void import_gone_cd(struct import_machine *m, const char *path)
{
	add(m, &m->gone_cds, strdup(path));
}

void import_last_is_unseen(struct import_machine *m)
{
	if (m->notes.n > 0)
		add(m, &m->unseen, strdup(m->notes.line[m->notes.n - 1]));
}

bool import_has_line(const struct import_lines *l, const char *text)
{
	for (size_t i = 0; i < l->n; i++)
		if (strcmp(l->line[i], text) == 0)
			return true;
	return false;
}

void import_unchanged(struct import_machine *m, const char *what, const char *value)
{
	struct import_lines *l = &m->notes;
	char start[128];

	snprintf(start, sizeof(start), "changed: %s %s:", what, value);
	for (size_t i = 0; i < l->n; i++) {
		if (strncmp(l->line[i], start, strlen(start)) != 0)
			continue;
		free(l->line[i]);
		memmove(l->line + i, l->line + i + 1, (--l->n - i) * sizeof(*l->line));
		return;
	}
}

void import_about(struct import_machine *m, const char *text)
{
	while (*text != '\0') {
		size_t n = strcspn(text, "\r\n"), first = strspn(text, " \t");

		if (m->about.n == ABOUT_LINES_MAX) {
			add(m, &m->about, strdup("..."));
			return;
		}
		if (first < n)
			add(m, &m->about, strndup(text + first, n - first));
		text += n + strspn(text + n, "\r\n");
	}
}

static void add_arg(struct import_machine *m, const char *option, char *value)
{
	struct import_arg *more = realloc(m->arg, (m->args + 1) * sizeof(*more));
	char *copy = strdup(option);

	m->arg = more == NULL ? m->arg : more;
	if (more == NULL || copy == NULL) {
		free(copy);
		free(value);
		m->failed = -ENOMEM;
		return;
	}
	m->arg[m->args++] = (struct import_arg){ copy, value };
}

/* Of several -global for one property, the last applies. */
static bool is_global_set(const struct import_machine *m, const char *value)
{
	const size_t property_bytes = strcspn(value, "=") + 1;

	for (size_t i = m->args; i-- > 0;)
		if (strcmp(m->arg[i].option, "-global") == 0 && m->arg[i].value != NULL &&
		    strncmp(m->arg[i].value, value, property_bytes) == 0)
			return strcmp(m->arg[i].value, value) == 0;
	return false;
}

void import_arg(struct import_machine *m, const char *option, const char *fmt, ...)
{
	char *value;
	va_list ap;

	va_start(ap, fmt);
	value = format("", fmt, ap);
	va_end(ap);
	if (value == NULL)
		m->failed = -ENOMEM;
	else if (strcmp(option, "-global") == 0 && is_global_set(m, value))
		free(value);
	else
		add_arg(m, option, value);
}

void import_flag(struct import_machine *m, const char *option)
{
	for (size_t i = 0; i < m->args; i++)
		if (strcmp(m->arg[i].option, option) == 0)
			return;
	add_arg(m, option, NULL);
}

void import_args_first(struct import_machine *m, size_t from)
{
	for (size_t i = from; i < m->args; i++) {
		struct import_arg a = m->arg[i];

		memmove(&m->arg[i - from + 1], &m->arg[i - from], from * sizeof(a));
		m->arg[i - from] = a;
	}
}

char *import_escape(struct import_machine *m, const char *text)
{
	char *out = malloc(2 * strlen(text) + 1), *p = out;

	if (out == NULL) {
		m->failed = -ENOMEM;
		return strdup("");
	}
	for (; *text != '\0'; text++) {
		bool blank = (unsigned char)*text < ' ' || *text == 0x7f;

		if (*text == ',')
			*p++ = ',';
		*p++ = blank ? ' ' : *text;
	}
	*p = '\0';
	return out;
}

void import_keep(struct import_machine *m, char **slot, const char *text)
{
	free(*slot);
	*slot = strdup(text);
	if (*slot == NULL)
		m->failed = -ENOMEM;
}

static void remove_empty_drive(struct import_machine *m)
{
	for (struct import_disk *d = m->disk; d < m->disk + m->disks; d++) {
		if (!import_is_empty_drive(d))
			continue;
		import_left_out(m, "an empty CD drive: a VM has at most %d disks", VM_DISKS_MAX);
		free(d->path);
		memmove(d, d + 1, (size_t)(m->disk + --m->disks - d) * sizeof(*d));
		return;
	}
}

struct import_disk *import_disk(struct import_machine *m)
{
	struct import_disk *d;

	if (m->disks == VM_DISKS_MAX)
		remove_empty_drive(m);
	d = &m->disk[m->disks];
	if (m->disks == VM_DISKS_MAX) {
		import_refuse(m, "it has more than %d disks, which is remusd's limit: merge some, "
			      "or remove CD drives", VM_DISKS_MAX);
		return NULL;
	}
	m->disks++;
	*d = (struct import_disk){ .unit = -1 };
	return d;
}

struct import_nic *import_nic(struct import_machine *m)
{
	struct import_nic *n = &m->nic[m->nics];

	if (m->nics == VM_NICS_MAX) {
		import_refuse(m, "it has more than %d NICs, which is remusd's limit: remove some",
			      VM_NICS_MAX);
		return NULL;
	}
	m->nics++;
	*n = (struct import_nic){ 0 };
	return n;
}

void import_nic_queues(struct import_machine *m, struct import_nic *n, unsigned int wanted,
		       const char *card)
{
	unsigned int left = VM_QUEUES_MAX;

	for (const struct import_nic *other = m->nic; other < n; other++)
		left -= other->guards.queues;
	if (n->model != VM_NIC_VIRTIO || wanted < 2)
		return;
	if (wanted <= left)
		n->guards.queues = wanted;
	else
		import_changed(m, "%s has one queue instead of %u: a VM's NICs can have %d together",
			       card, wanted, VM_QUEUES_MAX);
}
