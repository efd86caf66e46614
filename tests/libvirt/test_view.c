/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What tests/libvirt/run cannot vary cheaply: configurations, security drivers and requests. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <cmocka.h>

#include "process_state.h"
#include "util.h"
#include "view_qmp.h"
#include "view_xml.h"

#define CLUSTER "on_change = /bin/sh /run/remus/web.hook changed shop /etc/remus/web.conf"

static struct view_guest guest;

/* `line` overrides the others. */
static int parse(const char *line)
{
	json_auto_t *values = json_pack("[ssssssss]", line, "name = web", "memory = 6G", "cpus = 2",
					"console = on", "display = none", "run_dir = /run/remus",
					"on_change");

	return view_guest_parse(&guest, values, "beta");
}

static bool xml_has(const char *capabilities, const char *text)
{
	char xml[4096];
	FILE *f = fmemopen(xml, sizeof(xml), "w");

	view_xml_write(f, &guest, capabilities);
	assert_int_equal(fclose(f), 0);
	return strstr(xml, text) != NULL;
}

static bool reply_has(struct view_qmp *q, const char *command, const char *text,
		      enum view_qmp_action expected)
{
	enum view_qmp_action action;
	json_auto_t *request = json_pack("{s:s?, s:s}", "execute", command, "id", "libvirt-7");
	json_auto_t *reply = view_qmp_reply(q, request, &action);
	char dump[4096] = "";

	assert_in_range(json_dumpb(reply, dump, sizeof(dump), JSON_COMPACT), 1, sizeof(dump) - 1);
	assert_non_null(strstr(dump, "\"id\":\"libvirt-7\""));
	assert_int_equal(action, expected);
	return strstr(dump, text) != NULL;
}

static void the_domain_has_the_password_as_vnc_uses_it(void **state)
{
	static const char *const rows[][2] = {
		{ "a'<&b\n", " passwd='a&#39;&#60;&#38;b'/>" },
		{ "123456789", " passwd='12345678'/>" },
		{ "1234567\xc3\xa4", "listen='::1'/>" },
		{ "a\1", "listen='::1'/>" },
		{ "", "listen='::1'/>" },
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		char path[] = "/tmp/remus-vnc-XXXXXX", line[128];
		int fd = mkstemp(path);

		assert_int_equal(write(fd, rows[i][0], strlen(rows[i][0])), strlen(rows[i][0]));
		close(fd);
		snprintf(line, sizeof(line), "display = vnc:[::1]:3 password_file=%s at=00:02.0",
			 path);
		assert_int_equal(parse(line), 0);
		view_guest_read_password(&guest);
		unlink(path);
		assert_true(xml_has("", rows[i][1]));
	}
}

static void the_domain_follows_the_configuration(void **state)
{
	static const char *const rows[][2] = {
		{ "", ">6291456</memory>" },
		{ "", "Start: remusctl start web" },
		{ CLUSTER, "Start: pcs resource enable shop\n" },
		{ "on_change = /bin/sh a.hook changed x<y", "enable x\n" },
		{ "on_change = /usr/bin/logger changed it", "Start: remusctl" },
		{ "machine = pc-q35-7.2", "machine='q35'" },
		{ "machine = pc-i440fx-7.2", "machine='pc'" },
		{ "display = vnc:[::1]:3 at=00:02.0", "port='5903' listen='::1'" },
		{ "display = vnc:0.0.0.0:59635", "port='65535' listen='0.0.0.0'" },
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		assert_int_equal(parse(rows[i][0]), 0);
		guest.qemu = 1;
		if (!xml_has("", rows[i][1]))
			fail_msg("no %s after '%s'", rows[i][1], rows[i][0]);
	}
	assert_int_equal(parse("console = none"), 0);
	assert_false(xml_has("", "<serial") || xml_has("", "<graphics"));
}

static void invalid_values_are_refused(void **state)
{
	static const char *const lines[] = {
		"name = a<b", "name = ../web",	     "cpus = 0",
		"cpus = 256", "display = vnc:'/>:1", "display = vnc:127.0.0.1:59636",
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_LEN(lines); i++)
		assert_int_equal(parse(lines[i]), -EINVAL);
	assert_int_equal(view_guest_parse(&guest, NULL, ""), -EINVAL); /* remusd 0.1.0 */
}

static void the_domain_fits_the_host(void **state)
{
	(void)state;
	assert_int_equal(parse(""), 0);
	assert_true(xml_has("<model>apparmor</model>", "type='none' model='apparmor'"));
	assert_true(xml_has("<model>selinux</model>", "type='none' model='selinux'"));
	assert_false(xml_has("<model>dac</model>", "<seclabel type='none'"));
	assert_true(xml_has("<domain type='kvm'/>", "<domain type='qemu'>"));
	guest.kvm = true;
	assert_true(xml_has("<domain type='kvm'/>", "<domain type='kvm'>"));
	assert_true(xml_has("", "<domain type='qemu'>"));
	assert_int_equal(parse("disk = alpha:/a \"beta:/it's <b>\" format=raw bus=virtio"), 0);
	assert_true(xml_has("", "<source file='/it&#39;s &#60;b>'/>"));
}

static void each_vm_has_its_uuid(void **state)
{
	char a[VIEW_UUID_BYTES], b[VIEW_UUID_BYTES];

	(void)state;
	view_xml_uuid("web", a);
	view_xml_uuid("web2", b);
	assert_int_equal(strspn(a, "0123456789abcdef-"), 36);
	assert_string_not_equal(a, b);
}

static void the_monitor_changes_nothing(void **state)
{
	static const char *const refused[] = {
		"stop", "quit", "migrate", "device_add", "set_password", "add_client", NULL,
	};
	struct view_qmp q = { .guest = &guest, .thread = (pid_t[]){ 71, 72 }, .pty = "" };

	(void)state;
	assert_int_equal(parse(CLUSTER), 0);
	assert_true(reply_has(&q, "query-cpus-fast", "\"thread-id\":72", VIEW_QMP_NOTHING));
	assert_true(reply_has(&q, "set_password", "\"return\"", VIEW_QMP_NOTHING));
	assert_true(reply_has(&q, "cont", "\"return\"", VIEW_QMP_START));
	assert_true(reply_has(&q, "cont", "\"return\"", VIEW_QMP_NOTHING));
	for (size_t i = 0; i < ARRAY_LEN(refused); i++)
		assert_true(reply_has(&q, refused[i], "\"error\"", VIEW_QMP_NOTHING));
	assert_true(
		reply_has(&q, "system_powerdown", "pcs resource disable shop", VIEW_QMP_NOTHING));
	/* Without these, a restarted libvirtd 11.3 destroys the domain. */
	assert_true(reply_has(&q, "query-target", "x86_64", VIEW_QMP_NOTHING));
	assert_true(reply_has(&q, "query-machines", "[]", VIEW_QMP_NOTHING));
	assert_true(reply_has(&q, "query-status", "\"running\":true", VIEW_QMP_NOTHING));
}

static void a_process_cannot_choose_its_parent_by_its_name(void **state)
{
	struct process_stat st;

	(void)state;
	assert_int_equal(prctl(PR_SET_NAME, "a) S 7\n("), 0);
	assert_int_equal(process_stat(getpid(), 0, &st), 0);
	assert_string_equal(st.name, "a) S 7\n(");
	assert_int_equal(st.parent, getppid());
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_domain_follows_the_configuration),
		cmocka_unit_test(the_domain_has_the_password_as_vnc_uses_it),
		cmocka_unit_test(invalid_values_are_refused),
		cmocka_unit_test(the_domain_fits_the_host),
		cmocka_unit_test(each_vm_has_its_uuid),
		cmocka_unit_test(the_monitor_changes_nothing),
		cmocka_unit_test(a_process_cannot_choose_its_parent_by_its_name),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
