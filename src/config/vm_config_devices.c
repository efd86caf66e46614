/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_config_devices.c - `console`, `display` and `firmware` of remus.conf(5), the places
 * of devices, and how the processors are arranged.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "config_quote.h"
#include "config_value.h"
#include "util.h"
#include "vm_config_parse.h"

#define VNC_DISPLAY_MAX 59635 /* port 65535 */

/* ---- where a device is ---- */

/* As lspci(8) writes it, also with the domain, which is 0 here. */
int config_place(struct parse *p, const char *what, const char *value, struct vm_place *out)
{
	unsigned int bus, slot, function = 0;
	int n = -1;

	if (strncmp(value, "0000:", 5) == 0)
		value += 5;
	if (sscanf(value, "%2x:%2x%n.%1x%n", &bus, &slot, &n, &function, &n) < 2 || n < 0 ||
	    value[n] != '\0' || strpbrk(value, " +-") != NULL || slot > 31 || function > 7)
		return config_bad(p, p->line,
				  "%s: at=%s is not a PCI address such as 00:03.0 (bus, slot and "
				  "function, as lspci shows them)", what, value);
	*out = (struct vm_place){ true, bus, slot, function };
	return 0;
}

/* ---- the serial console ---- */

static int set_console(struct parse *p, const struct key *k, char *value)
{
	int rc = 0;

	p->c->serial = true;
	if (value[0] == '/')
		return config_set_path(p, k, value, &p->c->console);
	rc = config_meant(p, k, &value);
	if (rc < 0 || strcasecmp(value, "on") == 0)
		return rc;
	p->c->serial = strcasecmp(value, "none") != 0;
	if (p->c->serial && value[0] != '/')
		return config_bad(p, p->line,
				  "console must be on, none, or the absolute path of a log file, "
				  "not '%s'", value);
	return p->c->serial ? config_keep(&p->c->console, value) : 0;
}

static bool show_console(const struct vm_config *c, const struct key *k, unsigned int i,
			 char *buf, size_t bytes)
{
	(void)k;
	if (i > 0)
		return false;
	if (c->console != NULL)
		config_show_text(c->console, buf, bytes);
	else
		snprintf(buf, bytes, "%s", c->serial ? "on" : "none");
	return true;
}

/* ---- the screen ---- */

/* "127.0.0.1:1", "[::1]:1": a numeric address, for names may mean another one later. */
static bool vnc_ok(const char *text)
{
	const char *colon = strrchr(text, ':');
	char host[INET6_ADDRSTRLEN + 2];
	size_t len;
	unsigned char addr[16];
	uint64_t n;

	if (colon == NULL || (size_t)(colon - text) >= sizeof(host) ||
	    parse_uint(colon + 1, 0, VNC_DISPLAY_MAX, &n) < 0)
		return false;
	snprintf(host, sizeof(host), "%.*s", (int)(colon - text), text);
	len = strlen(host);
	if (host[0] != '[' || host[len - 1] != ']')
		return inet_pton(AF_INET, host, addr) == 1;
	host[len - 1] = '\0';
	return inet_pton(AF_INET6, host + 1, addr) == 1;
}

static int set_password(struct parse *p, const char *path)
{
	if (p->c->display_password != NULL)
		return config_bad(p, p->line, "display: password_file is given twice");
	if (path[0] != '/' || strpbrk(path, " \t#\"'\\") != NULL)
		return config_bad(p, p->line,
				  "display: password_file must be an absolute path without spaces, "
				  "quotes or '#'");
	p->c->display_password = strdup(path);
	return p->c->display_password == NULL ? -ENOMEM : 0;
}

static int set_display(struct parse *p, const struct key *k, char *value)
{
	const char *what = config_word(&value), *word;
	int rc = 0;

	if (what != NULL && strcasecmp(what, "none") == 0 && config_word(&value) == NULL)
		return 0;
	if (what == NULL || strncasecmp(what, "vnc:", 4) != 0 || !vnc_ok(what + 4))
		return config_bad(p, p->line,
				  "%s must be vnc:ADDRESS:N, as in vnc:127.0.0.1:1 for port "
				  "5901, or none, not '%s'", k->name,
				  what == NULL ? "" : what);
	p->c->display = strdup(what + 4);
	while (rc == 0 && (word = config_word(&value)) != NULL) {
		if (strcasecmp(word, "model=virtio") == 0 || strcasecmp(word, "model=vga") == 0) {
			p->c->display_virtio = strcasecmp(word, "model=virtio") == 0;
			continue;
		}
		if (strncasecmp(word, "password_file=", 14) == 0) {
			rc = set_password(p, word + 14);
			continue;
		}
		if (strncasecmp(word, "at=", 3) != 0)
			return config_bad(p, p->line,
					  "%s: unknown option '%s': the options are "
					  "at=BUS:SLOT.FN, model=vga|virtio and password_file=PATH", k->name, word);
		rc = config_place(p, k->name, word + 3, &p->c->display_at);
	}
	return p->c->display == NULL ? -ENOMEM : rc;
}

static bool show_display(const struct vm_config *c, const struct key *k, unsigned int i,
			 char *buf, size_t bytes)
{
	const struct vm_place *at = &c->display_at;
	int n;

	(void)k;
	if (i > 0)
		return false;
	n = snprintf(buf, bytes, "%s%s%s%s%s", c->display == NULL ? "none" : "vnc:",
		     c->display == NULL ? "" : c->display, c->display_virtio ? " model=virtio" : "",
		     c->display_password == NULL ? "" : " password_file=",
		     c->display_password == NULL ? "" : c->display_password);
	if (at->given && n > 0 && (size_t)n < bytes)
		snprintf(buf + n, bytes - (size_t)n, " at=%02x:%02x.%x", at->bus, at->slot,
			 at->function);
	return true;
}

/* ---- the firmware ---- */

static int set_firmware(struct parse *p, const struct key *k, char *value)
{
	int rc;

	if (value[0] == '/')
		return config_set_path(p, k, value, &p->c->firmware);
	rc = config_meant(p, k, &value);
	if (rc < 0)
		return rc;
	if (strcasecmp(value, "bios") == 0)
		value = strcpy(value, "bios");
	else if (strcasecmp(value, "uefi") == 0)
		value = strcpy(value, "uefi");
	else if (strcasecmp(value, "uefi-secure") == 0)
		value = strcpy(value, "uefi-secure");
	else if (value[0] != '/')
		return config_bad(p, p->line,
				  "%s must be one of bios|uefi|uefi-secure, or the absolute path "
				  "of UEFI firmware, not '%s'", k->name, value);
	return config_keep(&p->c->firmware, value);
}

static bool show_firmware(const struct vm_config *c, const struct key *k, unsigned int i,
			  char *buf, size_t bytes)
{
	(void)k;
	if (i == 0)
		config_show_text(c->firmware, buf, bytes);
	return i == 0;
}

const struct kind kind_console = { set_console, show_console, .letter = true };
const struct kind kind_display = { set_display, show_display, false };
const struct kind kind_firmware = { set_firmware, show_firmware, .letter = true };

/* ---- what no single line can show ---- */

bool vm_config_uefi(const struct vm_config *c)
{
	return c->firmware != NULL && strcmp(c->firmware, "bios") != 0;
}

bool vm_config_pc(const struct vm_config *c)
{
	return c->machine != NULL && (strcmp(c->machine, "pc") == 0 ||
				      strncmp(c->machine, "pc-i440fx", 9) == 0);
}

bool vm_config_secure_boot(const struct vm_config *c)
{
	return c->firmware != NULL && strcmp(c->firmware, "uefi-secure") == 0;
}

static const struct vm_disk *disk_on(const struct vm_config *c, enum vm_disk_bus bus)
{
	for (unsigned int i = 0; i < c->disks; i++)
		if (c->disk[i].bus == bus)
			return &c->disk[i];
	return NULL;
}

const struct vm_disk *vm_config_flash(const struct vm_config *c)
{
	return disk_on(c, VM_DISK_FLASH);
}

const struct vm_disk *vm_config_tpm(const struct vm_config *c)
{
	return disk_on(c, VM_DISK_TPM);
}

uint64_t vm_config_vram_bytes(const struct vm_config *c)
{
	return c->display == NULL ? 0 : c->display_virtio ? VM_VIRTIO_VRAM_BYTES : VM_VRAM_BYTES;
}

uint64_t vm_config_image_bytes(const struct vm_config *c)
{
	return c->memory_bytes + vm_config_vram_bytes(c) +
	       (vm_config_flash(c) != NULL ? VM_FLASH_MAX : 0);
}

/* QEMU wants the product. */
static int check_processors(struct parse *p)
{
	const struct vm_config *c = p->c;
	uint32_t all = 1, said[3] = { c->sockets, c->cores, c->threads };
	unsigned int n = 0;

	for (int i = 0; i < 3; i++) {
		all *= said[i] == 0 ? 1 : said[i];
		n += said[i] != 0;
	}
	if (n == 0 || all == c->cpus || (n < 3 && c->cpus % all == 0))
		return 0;
	return config_bad(p, config_line_of(p, "cpus"), "cpus = %u, but sockets, cores and threads "
			  "make %u: correct one of them", c->cpus, all);
}

static int check_firmware(struct parse *p)
{
	const struct vm_config *c = p->c;

	if (!vm_config_uefi(c))
		return 0;
	if (vm_config_secure_boot(c) && vm_config_pc(c))
		return config_bad(p, config_line_of(p, "firmware"),
				  "firmware = uefi-secure needs a q35 machine type, not %s: "
				  "change machine, or write firmware = uefi",
				  c->machine);
	if (vm_config_secure_boot(c) && vm_config_flash(c) == NULL)
		return config_bad(p, config_line_of(p, "firmware"), "firmware = uefi-secure needs "
				  "variables with its keys: add disk = PATH bus=flash, with a copy "
				  "of OVMF_VARS_4M.ms.fd");
	for (char **a = c->qemu_args; a != NULL && *a != NULL; a++)
		if (strcmp(*a, "-bios") == 0 || strcmp(*a, "--bios") == 0)
			return config_bad(p, config_line_of(p, "firmware"),
					  "firmware = %s conflicts with -bios in qemu_arg: "
					  "remove one of them", c->firmware);
	return 0;
}

struct place_user {
	const struct vm_place *at;
	const char *what;
	unsigned int line;
};

/* A bus behind a port or a bridge has to be described by qemu_arg; that, QEMU tells. */
static int check_places(struct parse *p)
{
	const struct vm_config *c = p->c;
	struct place_user u[VM_NICS_MAX + VM_DISKS_MAX + 2];
	unsigned int n = 0;

	for (unsigned int i = 0; i < c->nics; i++)
		u[n++] = (struct place_user){ &c->nic[i].at, "nic", c->nic[i].line };
	for (unsigned int i = 0; i < c->disks; i++)
		u[n++] = (struct place_user){ &c->disk[i].at, "disk", c->disk[i].line };
	u[n++] = (struct place_user){ &c->display_at, "display", config_line_of(p, "display") };
	u[n++] = (struct place_user){ &c->guest_agent_at, "guest_agent",
				      config_line_of(p, "guest_agent") };
	for (unsigned int i = 0; i < n; i++)
		for (unsigned int k = 0; k < i; k++)
			if (u[i].at->given && u[k].at->given && u[i].at->bus == u[k].at->bus &&
			    u[i].at->slot == u[k].at->slot &&
			    u[i].at->function == u[k].at->function)
				return config_bad(p, u[i].line,
						  "%s: at=%02x:%02x.%x is already used by %s in "
						  "line %u", u[i].what, u[i].at->bus,
						  u[i].at->slot, u[i].at->function, u[k].what,
						  u[k].line);
	return 0;
}

int config_check_devices(struct parse *p)
{
	int rc = check_processors(p);

	if (rc == 0)
		rc = check_firmware(p);
	if (rc == 0)
		rc = config_check_guest_agent(p);
	return rc < 0 ? rc : check_places(p);
}
