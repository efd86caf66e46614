/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which of the cluster's resources could start the guest web. */
#include "../unit/config_lines.h"

#include "adopt.h"

#pragma GCC diagnostic ignored "-Wmissing-prototypes" /* of the wrapper */
#pragma GCC diagnostic ignored "-Wunused-parameter"

#define MAC "52:54:00:ab:cd:01"

static struct adopt a;
static char file[80], text[2048], obstacle[sizeof(a.err)];
static unsigned int warnings;

/* clang-format off */
int __wrap_node_self(const struct vm_config *c) { return 0; }
bool __wrap_node_same_file(const char *one, const char *other) { return same(one, other); }
static void hear(enum news kind, const char *line) { warnings++; }
int __wrap_adopt_note_obstacle(struct adopt *of, int rc) { memcpy(obstacle, of->err, sizeof(obstacle)); return 0; }
static const char *query(struct cluster *c, const char *const *argv, bool all, unsigned int s) { return text; }
/* clang-format on */

static void write_domain(const char *inside)
{
	FILE *f;

	snprintf(file, sizeof(file), "%s/guest1.xml", dir);
	f = fopen(file, "w");
	assert_non_null(f);
	fprintf(f, "<domain>%s</domain>", inside);
	assert_int_equal(fclose(f), 0);
}

/* The cluster has this one resource.  The result is "former", "rival", "warning" or "unrelated". */
static const char *verdict(const char *id, const char *provider, const char *type, const char *name,
			   const char *value)
{
	snprintf(
		text, sizeof(text),
		"<cib><configuration><resources><primitive id='%s' class='ocf' provider='%s' type='%s'>"
		"<instance_attributes><nvpair name='%s' value='%s'/></instance_attributes>"
		"</primitive></resources></configuration></cib>",
		id, provider, type, name, value);
	a = (struct adopt){ .ctl.vm = "web",
			    .conf.cfg = accepted("driver = fake\nnic = web0 mac=" MAC) };
	obstacle[0] = '\0';
	warnings = 0;
	cluster_open(&a.cluster);
	a.cluster.query = query;
	snprintf(a.former, sizeof(a.former), "%s", adopt_find_former(&a));
	adopt_check_rivals(&a);
	cluster_close(&a.cluster);
	vm_config_free(a.conf.cfg);
	if (obstacle[0] != '\0') {
		assert_non_null(strstr(obstacle, id));
		return "rival";
	}
	if (same(a.former, id))
		return "former";
	return warnings > 0 ? "warning" : "unrelated";
}

static void the_file_names_the_domain(void **state)
{
	write_domain("<name>web</name>");
	assert_string_equal(verdict("r1", "heartbeat", "VirtualDomain", "config", file), "former");
	assert_string_equal(verdict("r1", "local", "VirtualDomain", "config", file), "rival");
	assert_string_equal(verdict("r1", "local", "guest", "xml", file), "rival");
	write_domain("<name>mail</name>");
	assert_string_equal(verdict("web", "heartbeat", "VirtualDomain", "config", file),
			    "unrelated");
	write_domain("<name>old</name><devices><interface><mac address='" MAC
		     "'/></interface></devices>");
	assert_string_equal(verdict("r1", "heartbeat", "VirtualDomain", "config", file), "rival");
	assert_int_equal(unlink(file), 0);
}

static void a_missing_file_is_judged_by_its_name(void **state)
{
	assert_string_equal(
		verdict("vm_web", "heartbeat", "VirtualDomain", "config", "/none/1.xml"), "rival");
	assert_string_equal(verdict("r1", "heartbeat", "VirtualDomain", "config", "/none/web.xml"),
			    "rival");
	assert_string_equal(verdict("r1", "heartbeat", "VirtualDomain", "config", "/none/web2.xml"),
			    "warning");
}

static void xen_has_a_name_or_an_id(void **state)
{
	assert_string_equal(verdict("r1", "heartbeat", "Xen", "name", "web"), "former");
	assert_string_equal(verdict("web", "heartbeat", "Xen", "xmfile", "/none/1.cfg"), "former");
	assert_string_equal(verdict("web", "heartbeat", "Xen", "name", "mail"), "unrelated");
}

static void a_command_line_may_start_it(void **state)
{
	assert_string_equal(verdict("r1", "heartbeat", "anything", "binfile",
				    "/usr/bin/virsh start web"),
			    "rival");
	assert_string_equal(verdict("web", "heartbeat", "apache", "configfile", "/etc/web.conf"),
			    "unrelated");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_file_names_the_domain),
		cmocka_unit_test(a_missing_file_is_judged_by_its_name),
		cmocka_unit_test(xen_has_a_name_or_an_id),
		cmocka_unit_test(a_command_line_may_start_it),
	};

	ctl_listen(&(struct listener){ .hear = hear });
	return cmocka_run_group_tests(tests, make_dir, drop_dir);
}
