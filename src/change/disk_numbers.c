/* SPDX-License-Identifier: GPL-2.0-or-later */
/* disk_numbers.c - see disk_numbers.h. */
#include "disk_numbers.h"

#include <stdlib.h>
#include <unistd.h>

#include "archive/disk_traits.h"
#include "archive/restore/restore.h"
#include "config_value.h"
#include "node/node_files.h"
#include "util.h"

#define BIT(number) (UINT32_C(1) << (number))

/* A file that is missing may be yet to move here. */
static bool is_blank_here(const struct vm_config *c, const struct vm_disk *d)
{
	const int self = node_self(c);
	const char *path = vm_disk_path(d, self < 0 ? 0 : (unsigned int)self);
	struct workplace scratch;
	char ignored[8]; /* the disk then counts as one with data */
	bool is;

	if (access(path, F_OK) < 0 || workplace_open(&scratch, NULL, ignored, sizeof(ignored)) < 0)
		return false;
	is = disk_has_no_data(path, d->format == VM_DISK_QCOW2, scratch.path);
	workplace_close(&scratch);
	return is;
}

static bool has_new_disk(const struct vm_config *c, const struct vm_config *before)
{
	for (const struct vm_disk *d = c->disk; d < c->disk + c->disks; d++)
		if (!d->readonly && !d->numbered && restore_disk_at(before, d->path_on[0]) == NULL)
			return true;
	return false;
}

/* A store remembers a disk that was removed until it next runs. */
static uint32_t former_numbers(const struct vm_config *c, const struct vm_config *before,
			       struct node_group *g)
{
	uint32_t numbers = 0;

	for (int number = 0; number < VM_DISKS_MAX; number++)
		numbers |= vm_config_stored(before, number) != NULL ? BIT(number) : 0;
	for (struct node_member *m = g->member; m < g->member + g->members; m++) {
		char why[PATH_MAX + 200];
		MESSAGE_AUTO struct disk_numbers_reply reply = {};

		if (node_group_call(g, m, op_disk_numbers(NULL, &reply), why, sizeof(why)) !=
			    CTL_DONE &&
		    has_new_disk(c, before))
			ctl_warn(
				"%s does not say which disks it has had (%s): if one was removed since "
				"the last boot, the next may wait for 'remusctl source %s'",
				m->node.name, why, before->name);
		numbers |= (uint32_t)reply.numbers;
	}
	return numbers;
}

/* Another path with data, under the number of a disk that has gone, is that disk after a move.  A blank one
 * is new. */
static int number_for_new(const struct vm_config *c, const struct vm_disk *d, uint32_t former,
			  uint32_t taken, bool is_created)
{
	if ((taken & BIT(d->number)) == 0 &&
	    ((former & BIT(d->number)) == 0 || !(is_created || is_blank_here(c, d))))
		return d->number;
	for (int number = 0; number < VM_DISKS_MAX; number++)
		if (((taken | former) & BIT(number)) == 0)
			return number;
	return __builtin_ctz(~taken);
}

static void choose(const struct vm_config *c, const struct vm_config *before, uint32_t former,
		   uint32_t created, int *number)
{
	uint32_t taken = 0;

	for (unsigned int i = 0; i < c->disks; i++) {
		number[i] = c->disk[i].numbered ? c->disk[i].number : -1;
		taken |= number[i] < 0 ? 0 : BIT(number[i]);
	}
	for (unsigned int i = 0; i < c->disks; i++) {
		const struct vm_disk *was = restore_disk_at(before, c->disk[i].path_on[0]);

		if (c->disk[i].readonly || number[i] >= 0 || was == NULL ||
		    (taken & BIT(was->number)) != 0)
			continue;
		number[i] = was->number;
		taken |= BIT(number[i]);
	}
	for (unsigned int i = 0; i < c->disks; i++) {
		if (c->disk[i].readonly || number[i] >= 0)
			continue;
		number[i] = number_for_new(c, &c->disk[i], former, taken, (created & BIT(i)) != 0);
		taken |= BIT(number[i]);
	}
}

/* NULL: out of memory. */
static char *numbered_text(const struct config_doc *wanted, const int *number)
{
	const struct vm_config *c = wanted->cfg;
	char written[CONFIG_LINE_MAX], value[CONFIG_LINE_MAX + 32], *text = strdup(wanted->text);
	int by_default = 0;

	for (unsigned int i = 0; text != NULL && i < c->disks; i++) {
		if (!c->disk[i].readonly && !c->disk[i].numbered && number[i] != by_default) {
			char *was = text;

			snprintf(value, sizeof(value), "%s number=%d",
				 config_lines_value(&c->lines, "disk", i, written, sizeof(written)),
				 number[i]);
			text = config_doc_put(was, config_doc_find(was, "disk", i), "disk", value);
			free(was);
		}
		if (number[i] >= by_default)
			by_default = number[i] + 1;
	}
	return text;
}

int disk_numbers_keep(struct config_doc *wanted, const struct vm_config *before, uint32_t created,
		      struct node_group *g, char *err, size_t err_bytes)
{
	struct config_doc numbered = { 0 };
	int number[VM_DISKS_MAX];
	char why[600], *text;

	if (wanted->cfg->shared)
		return 0; /* they have no history */
	choose(wanted->cfg, before, former_numbers(wanted->cfg, before, g), created, number);
	text = numbered_text(wanted, number);
	if (text == NULL)
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	if (config_doc_set(&numbered, wanted->cfg->name, wanted->cfg->path, text, why,
			   sizeof(why)) < 0) {
		ctl_warn("the disks cannot keep their numbers (%s), so the next boot waits for "
			 "'remusctl source %s'",
			 why, wanted->cfg->name);
		config_doc_free(&numbered);
		return 0;
	}
	config_doc_free(wanted);
	*wanted = numbered;
	return 0;
}
