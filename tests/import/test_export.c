/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What export writes and decides, without libvirt; with_libvirt has the rest. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "export.h"
#include "export_choice.h"
#include "util.h"

static void has(const char *text, const char *wanted)
{
	if (strstr(text, wanted) == NULL)
		fail_msg("no '%s' in: %s", wanted, text);
}

/* `wanted` is in the XML, the notes or the error. */
static void gives(const char *key, const char *value, const char *wanted)
{
	const char *const all[][2] = {
		{ "name", "a" },	   { "memory", "2M" }, { "key_file", "/k" },
		{ "accel", "kvm" },	   { "nic", "a0" },    { "node", "a 192.0.2.1" },
		{ "node", "b 192.0.2.2" }, { key, value },
	};
	struct config_lines lines = { 0 };
	struct vm_config *c;
	struct exported e;
	char err[512];

	for (unsigned int i = 0; i < ARRAY_LEN(all); i++)
		assert_int_equal(config_lines_add(&lines, all[i][0], all[i][1], i + 1), 0);
	if (vm_config_load_lines(&c, "a.conf", &lines, true, err, sizeof(err)) < 0)
		fail_msg("%s", err);
	if (export_domain(&e, c, 1, err, sizeof(err)) < 0)
		has(err, wanted);
	else if (strstr(e.notes, wanted) == NULL)
		has(e.xml, wanted);
	free(e.xml);
	free(e.notes);
	vm_config_free(c);
	config_lines_free(&lines);
}

static void each_line_is_carried_over_or_noted(void **state)
{
	(void)state;
	gives("disk", "a:/one b:/dev/none/two", "<source dev='/dev/none/two'/>");
	gives("disk", "/d", "bus='0x0' slot='0x2'");
	gives("disk", "/d format=qcow2 revert=clean", "qemu-img snapshot -a clean /d");
	gives("nic", "a1 bridge=none0 vlan=7", "<tag id='7'/>");
	gives("display", "vnc:[::1]:2", "port='5902' autoport='no' listen='::1'");
	gives("firmware", "/own.fd", "stateless='yes'>/own.fd<");
	gives("cpus", "4", "sockets='1' cores='4' threads='1'");
	gives("cpu", "host,hv_relaxed", "<relaxed state='on'/>");
	gives("cpu", "host,hv-synic,hv-stimer", "<stimer state='on'/>");
	gives("cpu", "host,tsc-frequency=5000000000", "name='tsc' frequency='5000000000'");
	gives("cpu", "host,future=on", "<qemu:arg value='host,future=on'/>");
	gives("qemu_arg", "-rtc base=localtime", "offset='localtime'");
	gives("qemu_arg", "-rtc clock=vm", "<qemu:arg value='clock=vm'/>");
	gives("qemu_arg", "-device pvpanic,ioport=5", "not carried over: ioport=5");
	gives("qemu_arg", "-global ICH9-LPC.disable_s3=1",
	      "<suspend-to-mem enabled='no'/>\n    <suspend-to-disk enabled='yes'/>\n  </pm>");
	gives("qemu_arg", "-smbios type=2,manufacturer=,serial=1",
	      "<baseBoard>\n      <entry name='serial'>1</entry>\n    </baseBoard>");
	gives("qemu_arg", "-smbios type=3,serial=1", "<qemu:arg value='type=3,serial=1'/>");
	gives("qemu_arg",
	      "-smbios type=3,manufacturer=", "<qemu:arg value='type=3,manufacturer='/>");
	gives("qemu_arg", "-smbios type=1,product=,sku=1",
	      "<qemu:arg value='type=1,product=,sku=1'/>");
	gives("interval", "50ms", "settings of remusd: key_file node interval\n");
}

static void text_stays_text(void **state)
{
	(void)state;
	gives("qemu_arg", "-smbios type=1,serial=</a>,,&", ">&#60;/a&#62;,&#38;</entry>");
	gives("kernel", "/b\xfcro", "write it in UTF-8");
}

static struct last_holder last;

/* Export on the first of two nodes.  `wanted` "": it is allowed. */
static void decides(bool shared, const struct export_node node[2], const char *wanted)
{
	const struct vm_config c = { .stored = 1, .shared = shared };
	char err[512] = "";

	assert_int_equal(export_choose(&c, node, 2, node, &last, err, sizeof(err)) == 0,
			 *wanted == '\0');
	has(err, wanted);
}

static void only_the_newest_disks_are_exported(void **state)
{
	struct export_node n[2] = { { .name = "a", .disks.content = 1 }, { .name = "b" } };

	(void)state;
	lineage_found(&n[0].disks.lineage, 0, 0, 1);
	n[0].disks.lineage.flags = LINEAGE_PAIRED;
	n[1].disks = n[0].disks;
	decides(false, n, "");
	last = (struct last_holder){ .generation = 1, .holder = "a", .backup = "c", .rival = "c" };
	decides(false, n, "may have run since on c");
	last = (struct last_holder){ .generation = 1, .holder = "c" };
	decides(false, n, "ran last on c");
	last = (struct last_holder){ .generation = 1, .holder = "b", .backup = "a" };
	decides(false, n, "on b are newer");
	decides(true, n, "");
	n[1].unwritten = true;
	decides(true, n, "journal on b");
	lineage_advance(&n[0].disks.lineage, 2);
	decides(false, n, "");
	lineage_advance(&n[1].disks.lineage, 4);
	decides(false, n, "remusctl source");
	n[0].disks.torn = true;
	decides(false, n, "middle of a resync");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_line_is_carried_over_or_noted),
		cmocka_unit_test(text_stays_text),
		cmocka_unit_test(only_the_newest_disks_are_exported),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
