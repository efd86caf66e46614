/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What adopt finds on alpha and beta before it touches the guest.  The replies of libvirt, qemu-img and
 * the nodes are made up. */
#include "../unit/config_lines.h"

#include "adopt.h"
#include "child_run.h"
#include "links.h"
#include "qemu_program.h"
#include "node/remote/remote.h"

#pragma GCC diagnostic ignored "-Wmissing-prototypes" /* of the wrappers */
#pragma GCC diagnostic ignored "-Wunused-parameter"

#define DISK_BYTES (1 << 20)
#define FEATURES(bits) \
	"[{\"cpuid-input-eax\": 1, \"cpuid-register\": \"ECX\", \"features\": " #bits "}]"
#define HOST(kvm, model, bits, room)                                            \
	"{\"has_memory\": true, \"room\": [" room "], \"cpu\": {\"kvm\": " #kvm \
	", \"model\": \"" model "\", \"features\": " FEATURES(bits) "}}"
#define USUAL(room) HOST(true, "GenuineIntel 6/85", 3, room)

static struct adopt a;
static struct node_group group;
static char disk[80], betas_file[80], obstacles[4096], warning[512];
static const char *migration, *jobs, *measured, *alpha, *beta;
static unsigned int dumps;
static int dump_rc;

/* ---- the world ---- */

int __wrap_virsh_qmp(const char *uuid, const char *command, int fd, json_t **value, char *err,
		     size_t err_bytes)
{
	*value = json_loads(strstr(command, "query-migrate") != NULL ? migration : jobs, 0, NULL);
	assert_non_null(*value);
	return 0;
}

int __wrap_virsh_prints(const char *const *args, const char *text, char *err, size_t err_bytes)
{
	return 1;
}

int __wrap_qemu_program_probe(struct qemu_program *out, const struct vm_config *cfg,
			      const char *preload, char *err, size_t err_bytes)
{
	return set_err(err, err_bytes, -ENOENT, "none");
}

int __wrap_child_run(const struct child_run *run)
{
	assert_string_equal(run->argv[1], "measure");
	snprintf(run->text, run->text_bytes, "%s", measured);
	return 0;
}

int __wrap_links_read(struct links *l)
{
	dumps++;
	return dump_rc;
}

/* The real operation, on beta's own file. */
static void look_on_beta(struct file_request q, struct file_reply *r)
{
	q.path = betas_file;
	assert_int_equal(node_op_file.serve(&(struct node_call){}, &q, r), 0);
}

enum ctl_exit __wrap_node_group_call(struct node_group *g, struct node_member *m,
				     struct node_exchange x, char *err, size_t err_bytes)
{
	json_t *reply = json_loads(m == g->self ? alpha : beta, 0, NULL);

	node_exchange_cancel(x);
	if (x.operation == &node_op_file)
		look_on_beta(*(const struct file_request *)x.request, x.reply);
	else
		assert_int_equal(message_unpack(&host_reply_type, reply, MESSAGE_PARTIAL, x.reply,
						err, err_bytes),
				 0);
	json_decref(reply);
	return CTL_DONE;
}

/* ---- the rest of remusctl ---- */

/* clang-format off */
int __wrap_node_self(const struct vm_config *c) { return 0; }
void __wrap_adopt_say(const struct adopt *of, const char *format, ...) {}
void __wrap_adopt_check_writers(struct adopt *of) {}
/* clang-format on */

static void hear(enum news kind, const char *line)
{
	snprintf(warning, sizeof(warning), "%s", line);
}

int __wrap_adopt_note_obstacle(struct adopt *of, int rc)
{
	size_t used = strlen(obstacles);

	if (rc < 0)
		snprintf(obstacles + used, sizeof(obstacles) - used, "%s\n", of->err);
	return 0;
}

/* ---- the tests ---- */

static void define(const char *disk_options, const char *more)
{
	char lines[512];

	snprintf(lines, sizeof(lines),
		 "disk = %s%s\nnic = web0 bridge=br0\nnic = web1 bridge=br1\n%s", disk,
		 disk_options, more);
	vm_config_free(a.conf.cfg);
	a.conf.cfg = accepted(lines);
}

static void write_image(const char *path, const void *head, size_t bytes)
{
	FILE *f = fopen(path, "we");

	assert_non_null(f);
	assert_int_equal(fwrite(head, 1, bytes, f), bytes);
	assert_int_equal(fclose(f), 0);
	assert_int_equal(truncate(path, DISK_BYTES), 0);
}

static int begin(void **state)
{
	a = (struct adopt){
		.way = ADOPT_LIVE, .self = "alpha", .ctl.vm = "web", .domain.uuid = "1"
	};
	group = (struct node_group){ .ctl = &a.ctl, .members = 2, .self = group.member };
	ctl_listen(&(struct listener){ .hear = hear });
	strcpy(group.member[1].node.name, "beta");
	migration = "{}";
	jobs = "[]";
	alpha = beta = USUAL("");
	dumps = dump_rc = 0;
	snprintf(disk, sizeof(disk), "%s/disk", dir);
	snprintf(betas_file, sizeof(betas_file), "%s/betas", dir);
	write_image(disk, "raw", 3);
	define("", "");
	a.conf.cfg->memory_bytes = 1 << 20;
	return 0;
}

static int end(void **state)
{
	vm_config_free(a.conf.cfg);
	return unlink(disk);
}

/* NULL: there is no obstacle. */
static void expect(const char *obstacle)
{
	obstacles[0] = warning[0] = '\0';
	adopt_check_source(&a);
	adopt_check_peers(&a, &group);
	if (obstacle == NULL)
		assert_string_equal(obstacles, "");
	else if (strstr(obstacles, obstacle) == NULL)
		fail_msg("'%s' is not among: %s", obstacle, obstacles);
}

static void the_interfaces_are_read_once_and_a_failure_is_told(void **state)
{
	expect(NULL);
	assert_int_equal(dumps, 1);
	dump_rc = -ENOBUFS;
	expect("cannot list this host's interfaces to check the bridges (No buffer space");
}

static void a_volume_must_hold_the_disk(void **state)
{
	beta = USUAL("{\"device\": true, \"bytes\": 1048576}");
	expect(NULL);
	beta = USUAL("{\"device\": true, \"bytes\": 1048064}");
	expect("on beta has 1048064 bytes, and needs 1048576");
	beta = USUAL("{\"device\": false, \"bytes\": 0}"); /* a file system may compress */
	expect(NULL);
}

static void a_merge_must_fit_its_file_system(void **state)
{
	/* Version 2, a backing file's name at 128, clusters of 64 KiB, a disk of 1 MiB. */
	static const char head[] = "QFI\xfb\0\0\0\2\0\0\0\0\0\0\0\x80\0\0\0\4\0\0\0\x10"
				   "\0\0\0\0\0\x10\0\0";

	write_image(disk, head, sizeof(head));
	define(" format=qcow2", "");
	a.way = ADOPT_COLD;
	measured = "{\"required\": 65536}";
	expect(NULL);
	measured = "{\"required\": 1152921504606846976}";
	expect("MiB more for the data of its backing file");
	measured = "Could not open backing file\n";
	expect("with its backing file: Could not open backing file");
}

static void only_a_running_guest_needs_its_memory_twice(void **state)
{
	a.conf.cfg->memory_bytes = UINT64_C(1) << 50;
	expect("MiB of free memory for the migration");
	a.way = ADOPT_XL;
	expect("MiB of free memory for the migration");
	a.way = ADOPT_REBOOT;
	expect(NULL);
}

static void qemu_must_be_free_to_migrate(void **state)
{
	migration = "{\"status\": \"completed\"}";
	expect(NULL);
	migration = "{\"status\": \"active\"}";
	expect("is being migrated or saved");
	migration = "{\"blocked-reasons\": [\"non-migratable device: nvme\"]}";
	expect("(non-migratable device: nvme): 'remusctl adopt web --reboot'");
	jobs = "[{\"type\": \"mirror\"}]";
	expect("has a block job (mirror)");
	a.way = ADOPT_REBOOT;
	expect(NULL);
}

static void the_peer_must_have_kvm_too(void **state)
{
	beta = HOST(false, "GenuineIntel 6/85", 3, "");
	expect("alpha has KVM, and beta does not");
}

static void the_peers_cpu_must_fit_the_model(void **state)
{
	a.way = ADOPT_COLD;
	define("", "cpu = host");
	beta = HOST(true, "GenuineIntel 6/106", 3, "");
	expect("the CPU of beta is another model (GenuineIntel 6/106; here GenuineIntel 6/85)");
	define("", "cpu = Nehalem");
	expect(NULL);
	beta = HOST(true, "AuthenticAMD 25/1", 3, "");
	expect("is another model");
	beta = HOST(true, "GenuineIntel 6/85", 7, "");
	expect(NULL);
	beta = HOST(true, "GenuineIntel 6/85", 1, "");
	expect("the CPU of beta lacks features that the guest sees: pclmulqdq");
}

static void another_definition_of_a_filter_is_refused(void **state)
{
	strcpy(a.conf.cfg->nic[1].filter, "clean-traffic,IP=192.0.2.9");
	alpha = beta = "{\"has_memory\": true, \"filters\": [null, \"1\"]}";
	expect(NULL);
	assert_string_equal(warning, "");
	beta = "{\"has_memory\": true, \"filters\": [null, \"2\"]}";
	expect("--lose filter");
	assert_non_null(strstr(warning, "beta defines filter clean-traffic differently"));
	a.lose = GUARD_FILTER;
	expect(NULL);
}

static void a_kernel_or_initrd_of_the_same_size_is_compared(void **state)
{
	const struct provision p = { &group, &group.member[1], NULL, NULL, ERR(&a) };
	static struct vm_config boots[2];

	boots[0].kernel = boots[1].initrd = disk;
	for (const struct vm_config *c = boots; c < boots + ARRAY_LEN(boots); c++) {
		write_image(betas_file, "raw", 3);
		assert_int_equal(remote_provide(&p, c, true), 0);
		write_image(betas_file, "war", 3);
		assert_int_equal(remote_provide(&p, c, true), -EEXIST);
		assert_non_null(strstr(a.err, "beta has another"));
		assert_int_equal(remote_provide(&p, c, false), 0); /* it has had the VM before */
		assert_int_equal(truncate(betas_file, 512), 0);
		assert_int_equal(remote_provide(&p, c, true), -EEXIST);
	}
	assert_int_equal(unlink(betas_file), 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(the_interfaces_are_read_once_and_a_failure_is_told),
		TEST(a_volume_must_hold_the_disk),
		TEST(a_merge_must_fit_its_file_system),
		TEST(only_a_running_guest_needs_its_memory_twice),
		TEST(qemu_must_be_free_to_migrate),
		TEST(the_peer_must_have_kvm_too),
		TEST(the_peers_cpu_must_fit_the_model),
		TEST(another_definition_of_a_filter_is_refused),
		TEST(a_kernel_or_initrd_of_the_same_size_is_compared),
	};

	return cmocka_run_group_tests(tests, make_dir, drop_dir);
}
