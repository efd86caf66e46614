/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * devices.c - attach, detach, insert and eject.
 *
 *	attach, insert:  the configuration on all nodes ─▶ plug ─▶ a checkpoint
 *	detach, eject:   unplug ─▶ a checkpoint ─▶ the configuration on all nodes
 *
 * All nodes judge the final configuration before the first step.  Each step can be repeated, so the
 * same command completes what an earlier one has begun.
 */
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>
#include <unistd.h>

#include "change.h"
#include "config_quote.h"
#include "config_value.h"
#include "disk_change.h"
#include "driver_hotplug.h"
#include "node/config_change.h"
#include "util.h"
#include "vm_config_diff.h"
#include "vm_config_hotplug.h"

#define POLL_NS (100 * NS_PER_MS)
/* A guest that boots misses the request.  A second one within 5 s would cancel the first on a
 * native PCI Express slot. */
#define ASK_AGAIN_NS (6000 * NS_PER_MS)
#define VALUE_BYTES (CONFIG_LINE_MAX + 1)

struct job {
	const struct ctl *ctl;
	const struct device_args *args;
	struct config_change *change;
	bool nic;	  /* attach, detach: or else a disk */
	const char *what; /* the first word, without "nic=" or "disk="; NULL: none */
	char done[DEVICE_DONE_BYTES];
	char *err;
	size_t err_bytes;
};

#define refuse(j, ...) ((enum ctl_exit)set_err((j)->err, (j)->err_bytes, CTL_REFUSED, __VA_ARGS__))

static const struct vm_config *config(const struct job *j)
{
	return config_change_config(j->change);
}

static enum ctl_exit commit(struct job *j)
{
	return config_change_commit(j->change, j->err, j->err_bytes);
}

/* `edited`: the result of the edits. */
static enum ctl_exit try_edits(struct job *j, enum ctl_exit edited, int new_disk)
{
	return edited == CTL_DONE ? config_change_try(j->change, new_disk, j->err, j->err_bytes) :
				    edited;
}

static enum ctl_exit commit_edits(struct job *j, enum ctl_exit edited)
{
	return edited == CTL_DONE ? commit(j) : edited;
}

/* ---- lines ---- */

/* With quotes if it needs them.  False: no line can hold it. */
static bool append(char value[VALUE_BYTES], const char *word)
{
	const char *quote = strpbrk(word, " #'") != NULL ? "\"" : "";
	size_t at = strlen(value);

	return strpbrk(word, "\"\n\r\t") == NULL &&
	       (size_t)snprintf(value + at, VALUE_BYTES - at, "%s%s%s%s", at == 0 ? "" : " ", quote,
				word, quote) < VALUE_BYTES - at;
}

static enum ctl_exit unwritable(struct job *j)
{
	return refuse(
		j, "a line of the configuration cannot hold these arguments: they are too long, or "
		   "have a double quote or a control character");
}

/* The device's line with all defaults spelled out.  False: out of memory. */
static bool full_line(const struct vm_config *c, struct driver_device dev, char out[VALUE_BYTES])
{
	const char *key = dev.nic ? "\nnic = " : "\ndisk = ";
	char *values = vm_config_values(c), *at = values;

	/* With the older key `tap`, the first NIC has no such line. */
	for (unsigned int i = dev.nic && c->tap != NULL; at != NULL && i <= dev.index; i++)
		if ((at = strstr(at, key)) != NULL)
			at += strlen(key);
	if (at != NULL)
		snprintf(out, VALUE_BYTES, "%.*s", (int)strcspn(at, "\n"), at);
	free(values);
	return at != NULL;
}

/* The words after the paths stay. */
static enum ctl_exit set_medium(struct job *j, struct driver_device drive, const char *path)
{
	char line[VALUE_BYTES], value[VALUE_BYTES] = "";
	const char *words = full_line(config(j), drive, line) ? strstr(line, " format=") : NULL;

	if (words == NULL || !append(value, path) || strlen(value) + strlen(words) >= VALUE_BYTES)
		return unwritable(j);
	memcpy(value + strlen(value), words, strlen(words) + 1);
	return config_change_rewrite(j->change, "disk", drive.index, value, j->err, j->err_bytes);
}

/* A default MAC address follows from the NIC's position, which is about to change. */
static enum ctl_exit pin_later_nics(struct job *j, struct driver_device gone)
{
	enum ctl_exit x = CTL_DONE;
	char line[VALUE_BYTES];

	for (unsigned int i = gone.index + 1; x == CTL_DONE && i < config(j)->nics; i++) {
		struct driver_device dev = { true, i };

		x = !full_line(config(j), dev, line) ?
			    refuse(j, "out of memory") :
			    config_change_rewrite(j->change, "nic", i, line, j->err, j->err_bytes);
	}
	return x;
}

/* ---- finding ---- */

/* By any node's path, also after "NODE:". */
static bool has_path(const struct vm_config *c, const struct vm_disk *d, const char *path)
{
	for (unsigned int n = 0; n < c->nodes; n++) {
		size_t length = strlen(c->node[n].name);
		bool names_node = strncmp(path, c->node[n].name, length) == 0 &&
				  path[length] == ':';

		if (strcmp(vm_disk_path(d, n), names_node ? path + length + 1 : path) == 0)
			return true;
	}
	return false;
}

static bool find(const struct job *j, struct driver_device *out)
{
	const struct vm_config *c = config(j);

	for (unsigned int i = 0; i < (j->nic ? c->nics : c->disks); i++) {
		*out = (struct driver_device){ j->nic, i };
		if (j->nic ? strcmp(c->nic[i].tap, j->what) == 0 ||
				     strcasecmp(c->nic[i].mac, j->what) == 0 :
			     has_path(c, &c->disk[i], j->what))
			return true;
	}
	return false;
}

/* The CD drives with this image ("none": the empty ones; NULL: the loaded ones), and the first. */
static unsigned int drives_with(const struct job *j, const char *path, struct driver_device *first)
{
	const struct vm_config *c = config(j);
	unsigned int n = 0;

	for (unsigned int i = 0; i < c->disks; i++) {
		const struct vm_disk *d = &c->disk[i];

		if (vm_disk_is_cd(d) && (path == NULL ? !vm_disk_empty(d) : has_path(c, d, path)) &&
		    n++ == 0)
			*first = (struct driver_device){ false, i };
	}
	return n;
}

/* ---- the primary's remusd ---- */

static const char *name_on_primary(const struct job *j, struct driver_device dev)
{
	const struct vm_config *c = config(j);
	const char *primary = config_change_primary(j->change);
	unsigned int n = 0;

	while (primary != NULL && n + 1 < c->nodes && strcmp(c->listed[n].name, primary) != 0)
		n++;
	return dev.nic ? c->nic[dev.index].mac : vm_disk_path(&c->disk[dev.index], n);
}

static enum ctl_exit too_late(struct job *j, const char *cmd, struct driver_device dev,
			      const char *waits)
{
	const struct vm_config *c = config(j);

	if (waits[0] != '\0')
		return refuse(j, "%s: see 'remusctl status %s', and run this command again", waits,
			      c->name);
	if (strcmp(cmd, "plug") == 0)
		return refuse(
			j, "the backup has not acknowledged the change: see 'remusctl status %s'",
			c->name);
	return refuse(
		j,
		"the guest has not released %s, or the backup has not acknowledged that: %s in "
		"the guest, and run this command again",
		name_on_primary(j, dev), dev.nic ? "stop using it" : "unmount it");
}

/* `cmd`: "plug" or "unplug" (vm_devices.h). */
static enum ctl_exit until_done(struct job *j, const char *cmd, struct driver_device dev)
{
	uint64_t end_ns = now_mono_ns() + (uint64_t)j->ctl->timeout_ms * NS_PER_MS, ask_ns = 0;

	for (;; usleep(POLL_NS / 1000)) {
		bool ask = now_mono_ns() >= ask_ns, done;
		json_t *reply = NULL;
		char waits[512];
		enum ctl_exit x = config_change_ask(
			j->change, NULL,
			json_pack("{s:s, s:i, s:s, s:b}", "cmd", cmd, dev.nic ? "nic" : "disk",
				  (int)dev.index, "name", name_on_primary(j, dev), "ask", ask),
			&reply, j->err, j->err_bytes);

		done = remusd_reply_of(reply).done;
		snprintf(waits, sizeof(waits), "%s", remusd_reply_of(reply).waits);
		json_decref(reply);
		if (x != CTL_DONE || done)
			return x;
		if (now_mono_ns() >= end_ns)
			return too_late(j, cmd, dev, waits);
		if (ask && waits[0] == '\0')
			ask_ns = now_mono_ns() + ASK_AGAIN_NS;
	}
}

/* ---- attach and detach ---- */

static bool has_word(const struct job *j, const char *start)
{
	for (int i = 0; i < j->args->options; i++)
		if (strncasecmp(j->args->option[i], start, strlen(start)) == 0)
			return true;
	return false;
}

/* "source=NODE" is the command's, and no part of the line. */
static bool is_source(const struct job *j, int i)
{
	return !j->nic && strncasecmp(j->args->option[i], "source=", 7) == 0;
}

static const char *source(const struct job *j)
{
	for (int i = 0; i < j->args->options; i++)
		if (is_source(j, i))
			return j->args->option[i] + 7;
	return NULL;
}

static bool is_writable(const struct job *j, struct driver_device dev)
{
	return !dev.nic && !config(j)->disk[dev.index].readonly;
}

/* The command's words, and what must not depend on the line's position. */
static enum ctl_exit new_line(struct job *j, char value[VALUE_BYTES])
{
	char word[VM_NAME_MAX + 32], mac[18];
	bool fits = append(value, j->what);
	struct vm_place at;

	for (int i = 0; i < j->args->options; i++)
		if (!is_source(j, i))
			fits = fits && append(value, j->args->option[i]);
	if (!j->nic && !has_word(j, "bus="))
		fits = fits && append(value, "bus=virtio");
	if (j->nic && !has_word(j, "mac=")) {
		snprintf(word, sizeof(word), "%s/%.16s", config(j)->name, j->what);
		mac_from_name(word, mac);
		snprintf(word, sizeof(word), "mac=%s", mac);
		fits = fits && append(value, word);
	}
	if (!has_word(j, "at=")) {
		if (vm_config_free_place(config(j), &at, j->err, j->err_bytes) < 0)
			return CTL_REFUSED;
		snprintf(word, sizeof(word), "at=%02x:%02x.0", at.bus, at.slot);
		fits = fits && append(value, word);
	}
	if (!j->nic && !has_word(j, "readonly") && !has_word(j, "number=") &&
	    disk_change_free_number(config(j)) >= 0) {
		snprintf(word, sizeof(word), "number=%d", disk_change_free_number(config(j)));
		fits = fits && append(value, word);
	}
	return fits ? CTL_DONE : unwritable(j);
}

static enum ctl_exit check_removable(struct job *j, struct driver_device dev)
{
	const struct vm_config *c = config(j);

	if (!dev.nic && vm_disk_is_cd(&c->disk[dev.index]))
		return refuse(j, "%s is a CD: use insert and eject", j->what);
	if (dev.nic && strcmp(c->gate, "relay") != 0)
		return refuse(j,
			      "with gate = %s, NICs change only at a boot: use 'remusctl edit %s'",
			      c->gate, c->name);
	if (driver_device_removable(c, dev))
		return CTL_DONE;
	return refuse(
		j,
		"%s changes only at a boot: a NIC or virtio disk needs spare_ports and an at= "
		"behind a port; use 'remusctl edit %s'",
		j->what, c->name);
}

static enum ctl_exit add_line(struct job *j, struct driver_device *dev)
{
	char value[VALUE_BYTES] = "";
	enum ctl_exit x = new_line(j, value);
	bool writable;

	/* That of an earlier command has the same number, and perhaps the same path. */
	if (x == CTL_DONE && !j->nic && !has_word(j, "readonly") &&
	    vm_config_new_disk(config(j)) != NULL)
		x = config_change_remove(j->change, "new_disk", 0, j->err, j->err_bytes);
	if (x == CTL_DONE)
		x = config_change_add(j->change, j->nic ? "nic" : "disk", value, j->err,
				      j->err_bytes);
	if (x == CTL_DONE && (!find(j, dev) || (j->nic && strcasecmp(j->what, "none") == 0)))
		x = refuse(j, "%s is not a TAP name or path", j->what);
	if (x == CTL_DONE)
		x = check_removable(j, *dev);
	if (x != CTL_DONE || j->nic)
		return commit_edits(j, x);
	writable = is_writable(j, *dev);
	x = try_edits(j, x, (int)dev->index);
	if (x != CTL_DONE)
		return x;
	if (writable)
		return disk_change_add(j->change, j->ctl, value, source(j), j->err, j->err_bytes);
	return commit_edits(j, config_change_add(j->change, "disk", value, j->err, j->err_bytes));
}

/* `word` is an option of the full line, or a node's path. */
static bool line_has(const struct job *j, struct driver_device dev, const char *line,
		     const char *word)
{
	char copy[VALUE_BYTES], *at = copy;
	const char *own;

	if (!dev.nic && has_path(config(j), &config(j)->disk[dev.index], word))
		return true;
	snprintf(copy, sizeof(copy), "%s", line);
	while ((own = config_word(&at)) != NULL && strcasecmp(own, word) != 0)
		continue;
	return own != NULL;
}

/* An earlier command has added the line. */
static enum ctl_exit check_line(struct job *j, struct driver_device dev)
{
	char line[VALUE_BYTES];
	enum ctl_exit x = check_removable(j, dev);

	if (x == CTL_DONE && !full_line(config(j), dev, line))
		return refuse(j, "out of memory");
	for (int i = 0; x == CTL_DONE && i < j->args->options; i++)
		if (!is_source(j, i) && !line_has(j, dev, line, j->args->option[i]))
			return refuse(j, "%s is configured without %s: detach it first", j->what,
				      j->args->option[i]);
	return x;
}

static enum ctl_exit attach(struct job *j)
{
	struct driver_device dev;
	enum ctl_exit x = find(j, &dev) ? check_line(j, dev) : add_line(j, &dev);

	if (x == CTL_DONE && is_writable(j, dev))
		x = disk_change_await(j->change, j->ctl, j->err, j->err_bytes);
	if (x != CTL_DONE)
		return x;
	snprintf(j->done, sizeof(j->done), "the guest has %s", name_on_primary(j, dev));
	return until_done(j, "plug", dev);
}

static enum ctl_exit remove_line(struct job *j, struct driver_device dev)
{
	enum ctl_exit x = dev.nic ? pin_later_nics(j, dev) : CTL_DONE;

	if (is_writable(j, dev))
		return disk_change_remove(j->change, j->ctl, dev.index, j->err, j->err_bytes);
	return x != CTL_DONE ? x :
			       config_change_remove(j->change, dev.nic ? "nic" : "disk", dev.index,
						    j->err, j->err_bytes);
}

static enum ctl_exit detach(struct job *j)
{
	struct driver_device dev;
	enum ctl_exit x;
	bool writable;

	if (!j->nic && vm_config_new_disk(config(j)) != NULL &&
	    has_path(config(j), &config(j)->new_disk, j->what)) {
		snprintf(j->done, sizeof(j->done), "%s will not be attached", j->what);
		return disk_change_withdraw(j->change, j->ctl, j->err, j->err_bytes);
	}
	if (!find(j, &dev))
		return refuse(j, "%s has no %s %s: see 'remusctl check %s --print'", j->ctl->vm,
			      j->nic ? "NIC" : "disk", j->what, j->ctl->vm);
	snprintf(j->done, sizeof(j->done), "the guest has released %s", name_on_primary(j, dev));
	writable = is_writable(j, dev);
	x = check_removable(j, dev);
	if (x == CTL_DONE)
		x = try_edits(j, remove_line(j, dev), -1);
	if (x == CTL_DONE)
		x = until_done(j, "unplug", dev);
	if (x == CTL_DONE)
		x = commit_edits(j, remove_line(j, dev));
	return x == CTL_DONE && writable ?
		       disk_change_await(j->change, j->ctl, j->err, j->err_bytes) :
		       x;
}

/* ---- insert and eject ---- */

static enum ctl_exit no_drive(struct job *j)
{
	return refuse(
		j,
		"%s has no CD drive: add 'disk = none' with 'remusctl edit %s', then shut the "
		"guest down and start it",
		j->ctl->vm, j->ctl->vm);
}

static enum ctl_exit empty_drive(struct job *j, struct driver_device drive)
{
	enum ctl_exit x = try_edits(j, set_medium(j, drive, "none"), -1);

	if (x == CTL_DONE)
		x = until_done(j, "unplug", drive);
	return x == CTL_DONE ? commit_edits(j, set_medium(j, drive, "none")) : x;
}

/* The CD of the only drive is replaced. */
static enum ctl_exit choose_drive(struct job *j, struct driver_device *drive)
{
	unsigned int loaded;

	if (drives_with(j, "none", drive) > 0)
		return CTL_DONE;
	loaded = drives_with(j, NULL, drive);
	if (loaded == 0)
		return no_drive(j);
	if (loaded > 1)
		return refuse(j, "all CD drives are loaded: run 'remusctl eject %s ISO' first",
			      j->ctl->vm);
	return CTL_DONE;
}

/* `line` is the drive's former one.  `committed`: the nodes have the new one. */
static enum ctl_exit put_back(struct job *j, struct driver_device drive, const char *line,
			      bool committed)
{
	enum ctl_exit x = committed ? until_done(j, "unplug", drive) :
				      config_change_discard(j->change, j->err, j->err_bytes);

	if (x == CTL_DONE && committed)
		x = commit_edits(j, config_change_rewrite(j->change, "disk", drive.index, line,
							  j->err, j->err_bytes));
	if (x != CTL_DONE || vm_disk_empty(&config(j)->disk[drive.index]))
		return x;
	return until_done(j, "plug", drive);
}

/* The new line follows the old one directly, since a node may allow the image only beside the old CD.
 * The nodes compare the content of images only once they are configured, after the old one is out. */
static enum ctl_exit replace(struct job *j, struct driver_device drive)
{
	const bool was_empty = vm_disk_empty(&config(j)->disk[drive.index]);
	char old[PATH_MAX], line[VALUE_BYTES], why[600];
	struct job back = {
		.ctl = j->ctl, .change = j->change, .err = why, .err_bytes = sizeof(why)
	};
	enum ctl_exit x, committed;
	size_t at;

	snprintf(old, sizeof(old), "%s", was_empty ? "an empty drive" : name_on_primary(j, drive));
	if (!full_line(config(j), drive, line))
		return refuse(j, "out of memory");
	/* With an empty drive this only waits for the backup, before anything changes. */
	x = until_done(j, "unplug", drive);
	if (x != CTL_DONE)
		return x;
	committed = commit_edits(j, set_medium(j, drive, j->what));
	x = committed == CTL_DONE ? until_done(j, "plug", drive) : committed;
	if (x != CTL_REFUSED)
		return x;
	at = strlen(j->err);
	if (put_back(&back, drive, line, committed == CTL_DONE) == CTL_DONE)
		snprintf(j->err + at, j->err_bytes - at, "; the guest has %s again", old);
	else
		snprintf(j->err + at, j->err_bytes - at, "; the guest did not get %s back: %s", old,
			 why);
	return x;
}

static enum ctl_exit insert(struct job *j)
{
	struct driver_device drive;
	enum ctl_exit x;

	if (j->what[0] != '/')
		return refuse(j, "%s: give the absolute path that the image has on all nodes",
			      j->what);
	snprintf(j->done, sizeof(j->done), "the guest has %s", j->what);
	if (drives_with(j, j->what, &drive) > 0)
		return until_done(j, "plug", drive);
	if (access(j->what, R_OK) < 0)
		return refuse(j, "%s: %s: all nodes need the image", j->what, strerror(errno));
	x = choose_drive(j, &drive);
	if (x == CTL_DONE)
		x = try_edits(j, set_medium(j, drive, j->what), (int)drive.index);
	return x == CTL_DONE ? replace(j, drive) : x;
}

static enum ctl_exit eject(struct job *j)
{
	struct driver_device drive;
	unsigned int n = drives_with(j, j->what, &drive);

	snprintf(j->done, sizeof(j->done), "the drive is empty");
	if (n == 0 && j->what != NULL)
		return refuse(j, "no CD drive of %s has %s", j->ctl->vm, j->what);
	if (n == 0)
		return drives_with(j, "none", &drive) > 0 ? CTL_DONE : no_drive(j);
	if (n > 1 && j->what == NULL)
		return refuse(j, "%s has %u CDs: name one, as in 'remusctl eject %s %s'",
			      j->ctl->vm, n, j->ctl->vm, name_on_primary(j, drive));
	return empty_drive(j, drive);
}

/* The first commit only reloads: each remusd then has the file's devices. */
enum ctl_exit device_change(const struct ctl *ctl, const struct device_args *args,
			    char done[DEVICE_DONE_BYTES], char *err, size_t err_bytes)
{
	static enum ctl_exit (*const work[])(struct job *j) = {
		[DEVICE_ATTACH] = attach,
		[DEVICE_DETACH] = detach,
		[DEVICE_INSERT] = insert,
		[DEVICE_EJECT] = eject,
	};
	struct job j = { .ctl = ctl,
			 .args = args,
			 .nic = args->nic,
			 .what = args->what,
			 .err = err,
			 .err_bytes = err_bytes };
	enum ctl_exit x = config_change_open(&j.change, ctl, err, err_bytes);

	if (x == CTL_DONE && strcmp(config(&j)->driver, "qemu") != 0)
		x = refuse(&j, "with driver = %s, devices change only at a boot",
			   config(&j)->driver);
	if (x == CTL_DONE && config_change_primary(j.change) == NULL)
		x = refuse(&j, "the guest does not run: start it, or use 'remusctl edit %s'",
			   ctl->vm);
	if (x == CTL_DONE)
		x = commit(&j);
	if (x == CTL_DONE)
		x = work[args->action](&j);
	config_change_close(j.change);
	memcpy(done, j.done, sizeof(j.done));
	return x;
}
