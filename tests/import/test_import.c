/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Machines of libvirt and Proxmox as definitions: each file in data with the definition that is
 * expected (.want), which loads; what is refused, with which words; and text that stays text. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "machine.h"
#include "source.h"
#include "util.h"

static char dir[] = "/tmp/test_import.XXXXXX", key[64];
static const struct import_node nodes[3] = {
	{ "alpha", "192.0.2.1:7070", true }, { "beta", "192.0.2.2:7070", false },
};

static char *written(const struct import_machine *m, const char *from)
{
	char *text = NULL;
	size_t n;
	FILE *f = open_memstream(&text, &n);

	assert_non_null(f);
	import_write(m, nodes, from, f);
	assert_int_equal(fclose(f), 0);
	return text;
}

/* With a key that is there. */
static struct vm_config *loaded(const struct import_machine *m, const char *definition)
{
	const char *line = strstr(definition, "key_file = ");
	struct vm_config *c = NULL;
	char path[256], err[1024] = "";
	FILE *f;

	snprintf(path, sizeof(path), "%s/%s.conf", dir, m->name);
	f = fopen(path, "w");
	assert_non_null(f);
	assert_non_null(line);
	fprintf(f, "%.*skey_file = %s\n", (int)(line - definition), definition, key);
	assert_int_equal(fclose(f), 0);
	if (vm_config_load(&c, path, err, sizeof(err)) != 0)
		fail_msg("%s\n%s", err, definition);
	unlink(path);
	return c;
}

static char *content(const char *name, size_t *bytes)
{
	const char *top = getenv("top_srcdir");
	char path[4096], err[256] = "", *text;

	snprintf(path, sizeof(path), "%s/tests/import/data/%s", top == NULL ? "." : top, name);
	if (import_read(path, &text, bytes, err, sizeof(err)) != 0)
		fail_msg("%s", err);
	return text;
}

/* ---- whole machines ---- */

static const struct sample {
	const char *file;
	unsigned int disks, nics;
} samples[] = {
#ifdef HAVE_LIBXML2
	{ "shop-q35.xml", 4, 2 },
	{ "office-pc.xml", 3, 2 },
#endif
	{ "mail-pve.conf", 4, 2 },
	{ "desk-pve-q35.conf", 3, 1 },
};

static void becomes_the_expected_definition(void **state)
{
	(void)state;
	for (size_t i = 0; i < ARRAY_LEN(samples); i++) {
		struct import_machine m = { 0 };
		char want[64], err[512] = "", *text, *expected, *got;
		struct vm_config *c;
		size_t bytes;

		text = content(samples[i].file, &bytes);
		if (import_text(&m, &text, &bytes, err, sizeof(err)) != 0)
			fail_msg("%s: %s", samples[i].file, err);
		assert_int_equal(import_finish(&m), 0);
		snprintf(want, sizeof(want), "%s.want", samples[i].file);
		expected = content(want, &bytes);
		got = written(&m, samples[i].file);
		assert_string_equal(got, expected);
		c = loaded(&m, got);
		assert_int_equal(c->disks, samples[i].disks);
		assert_int_equal(c->nics, samples[i].nics);
		vm_config_free(c);
		free(got);
		free(expected);
		free(text);
		import_free(&m);
	}
}

static void the_debugger_is_removed_in_any_spelling(void **state)
{
	struct import_machine m = { 0 };

	(void)state;
	import_arg(&m, "-cpu", "kvm64,hv_syndbg,hv-synic,+hv-syndbg,hv-syndbg=on,,hv-passthrough");
	import_finish_cpu(&m);
	assert_string_equal(m.arg[0].value, "kvm64,hv-synic,");
	assert_int_equal(m.notes.n, 1);
	import_free(&m);
}

/* ---- what is refused ---- */

#define DOMAIN(inner) "<domain type='kvm'><name>a</name><memory>4096</memory><os><type>hvm</type>" \
	"</os><features><acpi/></features><devices>" inner "</devices></domain>"

static const struct {
	const char *text, *want;
} wrong[] = {
#ifdef HAVE_LIBXML2
	{ DOMAIN("<hostdev type='pci'><source><address bus='0x0a' slot='0x00' function='0x1'/>"
		 "</source></hostdev>"), "it has the host's PCI device 0a:00.1 (<hostdev>)" },
	{ DOMAIN("<hostdev type='usb'><source><vendor id='0x1a86'/><product id='0x7523'/>"
		 "</source></hostdev>"), "it has the host's USB device 1a86:7523 (<hostdev>)" },
	{ DOMAIN("<interface type='hostdev'/>"), "NIC 1 is a device of the host" },
	{ DOMAIN("<disk type='network'><source protocol='rbd' name='p/i'/><target dev='vdb'/>"
		 "</disk>"),
	  "disk vdb is the RBD image p/i, which remusd cannot open itself: attach it to both hosts "
	  "(rbd map p/i)" },
	{ DOMAIN("<disk type='network'><source protocol='iscsi' name='iqn/1'/><target dev='vda'/>"
		 "</disk>"), "disk vda is reached by iscsi (iqn/1)" },
	{ DOMAIN("<disk type='file'><source file='a.img'/><target dev='vda'/></disk>"),
	  "disk 'a.img': the path must be absolute" },
	{ "<domain type='kvm'><os><type arch='aarch64'>hvm</type></os></domain>",
	  "it is for aarch64, and remusd runs only x86_64 VMs" },
	{ "<domain type='xen'/>", "it is a Xen domain, which is protected as it is" },
	{ "<domain type='lxc'/>", "it is of type 'lxc'" },
	{ "<domain type='kvm'><os><type machine='microvm'>hvm</type></os></domain>",
	  "machine microvm: remusd runs only the machine types pc and q35" },
	{ "<domain type='kvm'><name>\u0416</name></domain>", "its name '\u0416' has no ASCII letter" },
	{ "<domain type='kvm'><name>a</name><memory unit='TiB'>2</memory></domain>",
	  "it has more memory than 1T" },
	{ "<domain type='kvm'><name>a</name></domain>", "its memory size is missing" },
	{ DOMAIN("") "\n" DOMAIN(""), "there are several VMs in it" },
	{ "<domains>" DOMAIN("") DOMAIN("") "</domains>", "there are several VMs in it" },
	{ "<network><name>default</name></network>", "it is a libvirt network, not a VM" },
	{ "<domain><name>a</domain>", "line 1: the XML is broken: " },
	{ "<!DOCTYPE a [<!ENTITY x SYSTEM '/etc/passwd'>]><domain>&x;</domain>",
	  "it has a <!DOCTYPE>" },
#endif
	{ "", "it is empty: import takes what 'virsh dumpxml NAME' or 'qm config ID' prints" },
	{ "QFI\xfb", "it is a qcow2 disk image; import takes" },
	{ "hello", "it is neither a libvirt domain nor a Proxmox VM" },
	{ "name = a\nkey_file = /k\n", "it is a remus-ha configuration already" },
	{ "arch: amd64\nrootfs: local:1\nmemory: 512\n", "it is a Proxmox container" },
	{ "name: a\nmemory: 512\nhostpci0: 01:00\n", "hostpci0 (01:00) is a PCI device" },
	{ "name: a\nmemory: 512\nusb0: host=1-2\n", "usb0 (host=1-2) is a USB device of the host" },
	{ "name: a\nmemory: 512\ntemplate: 1\n", "it is a template, whose disks other VMs" },
};

static void refuses_by_name(void **state)
{
	(void)state;
	for (size_t i = 0; i < ARRAY_LEN(wrong); i++) {
		struct import_machine m = { 0 };
		size_t bytes = strlen(wrong[i].text);
		char err[512] = "", *text = strdup(wrong[i].text);
		int rc = import_text(&m, &text, &bytes, err, sizeof(err));

		if (rc == 0)
			rc = import_finish(&m);
		assert_int_equal(rc, -EINVAL);
		if (m.refused.n > 0)
			snprintf(err, sizeof(err), "%s", m.refused.line[0]);
		if (strncmp(err, wrong[i].want, strlen(wrong[i].want)) != 0)
			fail_msg("'%s'\ngave '%s'\nnot '%s'", wrong[i].text, err, wrong[i].want);
		free(text);
		import_free(&m);
	}
}

/* ---- text stays text ---- */

static void random_text(unsigned int *seed, char *out, size_t bits_n)
{
	static const char *const bits[] = {
		"a", "web", "/", " ", " ", "#", " #", "\"", "'", "\u201c", "\u201d", ",", ";", "=",
		"\u00a0", "$(x)", "alpha:/x", " shared", "\\", "\t", "\u00e4", "%", "name = b",
	};

	for (size_t i = 0; i < bits_n; i++) {
		*seed = *seed * 1664525u + 1013904223u;
		strcat(out, bits[(*seed >> 8) % ARRAY_LEN(bits)]);
	}
}

/* Any path and text either is refused by name, or reads the same from the definition. */
static void what_is_written_reads_the_same(void **state)
{
	unsigned int seed = 7, taken = 0;

	(void)state;
	for (int round = 0; round < 1500; round++) {
		struct import_machine m = { 0 };
		char path[512] = "/", text[512] = "x", *got;
		struct import_disk *d;
		struct vm_config *c;

		random_text(&seed, path, 5);
		random_text(&seed, text, 6);
		assert_true(import_name(&m, text));
		import_memory(&m, UINT64_C(4) << 20);
		import_machine_type(&m, "pc");
		import_cpus(&m, 1, 1, 1, 1);
		import_about(&m, text);
		import_left_out(&m, "%s", text);
		import_keep(&m, &m.append, "");
		d = import_disk(&m);
		import_keep(&m, &d->path, path);
		import_arg(&m, "-smbios", "%s", text);
		if (import_finish(&m) == 0) {
			got = written(&m, text);
			c = loaded(&m, got);
			assert_string_equal(c->name, m.name);
			assert_string_equal(c->disk[0].path[0], path);
			assert_int_equal(c->disks, 1);
			if (strstr(got, "\nqemu_arg = ") != NULL)
				assert_string_equal(c->qemu_args[1], text);
			vm_config_free(c);
			free(got);
			taken++;
		}
		import_free(&m);
	}
	assert_true(taken > 1000);
}

/* ---- names on the host ---- */

static void interfaces_are_no_other_machines(void **state)
{
	static const char *const names[] = {
		"web", "web1", "instance-00000105", "instance-00000106", "web.example.com",
		"web.example.org", "a-name-of-15-xx", "a-name-of-14-x",
	};
	char tap[2 * ARRAY_LEN(names)][16];

	(void)state;
	for (size_t i = 0; i < 2 * ARRAY_LEN(names); i++) {
		import_tap(names[i / 2], i % 2, tap[i]);
		assert_true(strlen(tap[i]) <= 15);
		for (size_t k = 0; k < i; k++)
			assert_string_not_equal(tap[k], tap[i]);
	}
	assert_string_equal(tap[0], "web0");
}

static int make_dir(void **state)
{
	FILE *f;

	(void)state;
	if (mkdtemp(dir) == NULL)
		return -1;
	snprintf(key, sizeof(key), "%s/key", dir);
	umask(077);
	f = fopen(key, "w");
	if (f == NULL)
		return -1;
	fputs("0123456789abcdef0123456789abcdef", f);
	return fclose(f);
}

static int drop_dir(void **state)
{
	(void)state;
	unlink(key);
	return rmdir(dir);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(becomes_the_expected_definition),
		cmocka_unit_test(the_debugger_is_removed_in_any_spelling),
		cmocka_unit_test(refuses_by_name),
		cmocka_unit_test(what_is_written_reads_the_same),
		cmocka_unit_test(interfaces_are_no_other_machines),
	};

	return cmocka_run_group_tests(tests, make_dir, drop_dir);
}
