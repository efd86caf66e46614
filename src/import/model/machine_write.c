/* SPDX-License-Identifier: GPL-2.0-or-later */
/* machine_write.c - a machine as the lines of remus.conf(5). */
#include <stdlib.h>
#include <string.h>

#include "command/command.h"
#include "config_quote.h"
#include "config_value.h"
#include "machine.h"
#include "qemu_args.h"

/* ---- text that reads the same again ---- */

bool import_quote(const char *text, bool whole, char *buf, size_t bytes)
{
	size_t n = strlen(text);

	if (n == 0 || n > IMPORT_VALUE_MAX || n + 8 > bytes)
		return false;
	for (size_t i = 0; i < n; i++)
		if ((unsigned char)text[i] < ' ' || text[i] == 0x7f)
			return false;
	return config_quote(text, whole, buf, bytes);
}

/* ---- lines ---- */

static void key(FILE *f, const char *name)
{
	fprintf(f, "%-8s = ", name);
}

/* What cannot be written was refused, or is told in its place. */
static void value(FILE *f, const char *name, const char *text)
{
	char word[CONFIG_LINE_MAX], clean[CONFIG_LINE_MAX];

	if (text == NULL)
		return;
	if (import_quote(text, true, word, sizeof(word))) {
		key(f, name);
		fprintf(f, "%s\n", word);
	} else {
		fprintf(f, "# not carried over: %s: a configuration cannot hold this text: %s\n",
			name,
			text_clean(text, clean, sizeof(clean)));
	}
}

/* The guest's kernel gets it to the letter, quotes and '#' too. */
static void command_line(FILE *f, const char *text)
{
	if (text == NULL || *text == '\0')
		return;
	key(f, "append");
	for (size_t i = 0; i < IMPORT_VALUE_MAX && text[i] != '\0'; i++)
		fputc((unsigned char)text[i] < ' ' ? ' ' : text[i], f);
	fputc('\n', f);
}

static void number(FILE *f, const char *name, unsigned int n)
{
	if (n == 0)
		return;
	key(f, name);
	fprintf(f, "%u\n", n);
}

static void put_place(FILE *f, const struct vm_place *at)
{
	if (at->given)
		fprintf(f, " at=%02x:%02x.%x", at->bus, at->slot, at->function);
}

static void put_disk(FILE *f, const struct import_disk *d)
{
	static const char *const buses[] = { "virtio", "scsi", "sata", "ide", "flash", "tpm" };
	char word[CONFIG_LINE_MAX], limits[VM_LIMITS_BYTES];

	import_quote(d->path, false, word, sizeof(word));
	key(f, "disk");
	fprintf(f, "%s format=%s bus=%s", word, d->format == VM_DISK_RAW ? "raw" : "qcow2",
		buses[d->bus]);
	if (d->serial[0] != '\0')
		fprintf(f, " serial=%s", d->serial);
	if (d->readonly)
		fputs(" readonly", f);
	if (d->not_cdrom && d->bus != VM_DISK_VIRTIO)
		fputs(" media=disk", f);
	if (d->throw_away)
		fputs(" revert=" IMPORT_SNAPSHOT, f);
	if (d->sector_bytes != 0)
		fprintf(f, " sector=%u/%u", d->sector_bytes, d->physical_sector_bytes);
	fputs(vm_disk_limits(d->limit, limits), f);
	put_place(f, &d->at);
	if (d->unit >= 0)
		fprintf(f, " unit=%d", d->unit);
	fputc('\n', f);
}

void import_tap(const char *name, unsigned int i, char out[16])
{
	char mac[18];

	/* One digit behind the name: no two names come to the same. */
	if (strlen(name) <= 14 && strchr(name, '.') == NULL) {
		snprintf(out, 16, "%.14s%u", name, i % 10);
		return;
	}
	mac_from_name(name, mac);
	snprintf(out, 16, "%.*s-%.2s%.2s%.2s%u", (int)strcspn(name, ".") < 7 ?
		 (int)strcspn(name, ".") : 7, name, mac + 9, mac + 12, mac + 15, i % 10);
}

static void put_nics(FILE *f, const struct import_machine *m)
{
	static const char *const models[] = { "virtio", "e1000e", "e1000", "rtl8139" };
	char tap[16], guards[VM_GUARDS_BYTES];

	if (m->nics == 0) {
		key(f, "nic");
		fputs("none\n", f);
	}
	for (unsigned int i = 0; i < m->nics; i++) {
		const struct import_nic *n = &m->nic[i];

		import_tap(m->name, i, tap);
		key(f, "nic");
		fputs(tap, f);
		if (n->bridge[0] != '\0')
			fprintf(f, " bridge=%s", n->bridge);
		if (n->vlan != 0 && n->bridge[0] != '\0')
			fprintf(f, " vlan=%u", n->vlan);
		if (n->mac[0] != '\0')
			fprintf(f, " mac=%s", n->mac);
		fprintf(f, " model=%s", models[n->model]);
		if (n->model == VM_NIC_VIRTIO)
			fputs(" offload=on", f);
		if (m->live && !n->no_rom)
			fputs(" rom=on", f);
		fputs(vm_nic_guards(&n->guards, guards), f);
		put_place(f, &n->at);
		fputc('\n', f);
	}
}

/* Machines of one host need ports of their own: 6101 to 6999, by the name. */
static unsigned int screen_number(const struct import_machine *m)
{
	unsigned int h = 0;

	for (const char *c = m->name; *c != '\0'; c++)
		h = h * 31 + (unsigned char)*c;
	return m->screen_port != 0 ? m->screen_port - 5900 : 201 + h % 899;
}

static void put_screen(FILE *f, const struct import_machine *m)
{
	if (!m->screen)
		return;
	key(f, "display");
	fprintf(f, "vnc:127.0.0.1:%u%s", screen_number(m), m->screen_virtio ? " model=virtio" : "");
	if (import_has_password(m))
		fprintf(f, " password_file=" IMPORT_PASSWORD, m->name);
	put_place(f, &m->screen_at);
	fputc('\n', f);
}

static void put_guest_agent(FILE *f, const struct import_machine *m)
{
	if (!m->guest_agent)
		return;
	fputs("guest_agent = on", f);
	put_place(f, &m->guest_agent_at);
	if (m->live) /* QEMU's default */
		fprintf(f, " ports=%d", VM_AGENT_PORTS_MAX);
	fputc('\n', f);
}

/* QEMU takes the last -cpu.  NULL: there is none, or the key cannot have its text. */
static const char *cpu_for_key(const struct import_machine *m)
{
	const char *cpu = NULL;

	for (size_t i = 0; i < m->args; i++)
		if (import_names_cpu(&m->arg[i]))
			cpu = m->arg[i].value;
	return cpu != NULL && qemu_arg_is_cpu(cpu) ? cpu : NULL;
}

static void put_args(FILE *f, const struct import_machine *m)
{
	const char *cpu = cpu_for_key(m);
	char word[CONFIG_LINE_MAX], clean[CONFIG_LINE_MAX];

	if (cpu != NULL)
		value(f, "cpu", cpu);
	for (size_t i = 0; i < m->args; i++) {
		const struct import_arg *a = &m->arg[i];

		if (cpu != NULL && import_names_cpu(a))
			continue;
		if (a->value != NULL && !import_quote(a->value, false, word, sizeof(word)))
			fprintf(f, "# not carried over: %s: a configuration cannot hold this text: "
				"%s\n", a->option, text_clean(a->value, clean, sizeof(clean)));
		else
			fprintf(f, "qemu_arg = %s%s%s\n", a->option, a->value == NULL ? "" : " ",
				a->value == NULL ? "" : word);
	}
}

/* Where the disks are, nobody guesses: the host of the import has them. */
static void put_source(FILE *f, const struct import_machine *m, const struct import_node *node)
{
	bool writes = false;

	for (unsigned int i = 0; i < m->disks; i++)
		writes |= !m->disk[i].readonly;
	if (!writes)
		return;
	for (int i = 0; node != NULL && node[i].name[0] != '\0'; i++)
		if (node[i].here) {
			value(f, "source", node[i].name);
			return;
		}
	fprintf(f, "# Fill in the node that has the disks' data; the other one gets a copy:\n"
		"#source  = %s\n", node != NULL ? node[0].name : "alpha");
}

static void put_nodes(FILE *f, const struct import_machine *m, const struct import_node *node)
{
	fputc('\n', f);
	if (node == NULL) {
		fputs("# Fill in both nodes, as 'uname -n' calls them, and where remusd listens:\n"
		      "#node    = alpha 192.0.2.1:7070\n"
		      "#node    = beta 192.0.2.2:7070\n", f);
	} else {
		for (int i = 0; node[i].name[0] != '\0'; i++) {
			key(f, "node");
			fprintf(f, "%s %s\n", node[i].name, node[i].address);
		}
	}
	put_source(f, m, node);
	fputs("key_file = /etc/remus/key\n", f);
}

static void comments(FILE *f, const struct import_lines *l)
{
	char text[2 * CONFIG_LINE_MAX];

	if (l->n > 0)
		fputs("#\n", f);
	for (size_t i = 0; i < l->n; i++)
		fprintf(f, "# %.*s\n", CONFIG_LINE_MAX - 8, text_clean(l->line[i], text,
								       sizeof(text)));
}

void import_write_hardware(const struct import_machine *m, const char *from, FILE *f)
{
	char text[1024], size[24];

	fprintf(f, "# /etc/remus/%s.conf, made from %s by remusctl import: remus-import(7)\n",
		m->name, text_clean(from, text, sizeof(text)));
	comments(f, &m->about);
	comments(f, &m->unguarded);
	comments(f, &m->notes);
	fputc('\n', f);
	value(f, "name", m->name);
	key(f, "memory");
	fprintf(f, "%s\n", size_str(m->memory_bytes, size));
	number(f, "cpus", m->cpus);
	number(f, "sockets", m->sockets);
	number(f, "cores", m->cores);
	number(f, "threads", m->threads);
	if (m->live)
		value(f, "accel", m->emulated ? "tcg" : "kvm");
	value(f, "qemu_binary", m->emulator);
	value(f, "machine", m->machine);
	if (m->onboard_off != 0)
		value(f, "onboard", vm_onboard_to_str(m->onboard_off, text));
	value(f, "firmware", m->firmware);
	value(f, "kernel", m->kernel);
	value(f, "initrd", m->initrd);
	command_line(f, m->append);
	for (unsigned int i = 0; i < m->disks; i++)
		put_disk(f, &m->disk[i]);
	put_nics(f, m);
	if (m->console)
		value(f, "console", "on");
	put_screen(f, m);
	put_guest_agent(f, m);
	number(f, "spare_ports", m->no_hotplug || m->live ? 0 : VM_SPARE_PORTS_MAX);
	put_args(f, m);
}

void import_write(const struct import_machine *m, const struct import_node *node,
		  const char *from, FILE *f)
{
	import_write_hardware(m, from, f);
	put_nodes(f, m, node);
}
