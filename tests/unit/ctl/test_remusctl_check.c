/* SPDX-License-Identifier: GPL-2.0-or-later */
/* remusctl check: what only shows when remusd starts, and how it is told. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>

#include <jansson.h>
#include <netinet/in.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/utsname.h>

#include "run_remusctl.h"

#define KEY "0123456789abcdef0123456789abcdef"

/* A definition for this node, at an address that it has. */
static void put_conf_here(const char *name, unsigned int port, const char *more)
{
	char text[2048], file[64];
	struct utsname u;

	uname(&u);
	snprintf(text, sizeof(text),
		 "name = %s\nmemory = 2M\n%s\nnode = %s 127.0.0.1:%u\n"
		 "node = other-node 192.0.2.2\nkey_file = %s/key\n",
		 name, more, u.nodename, port, dir);
	snprintf(file, sizeof(file), "%s.conf", name);
	put(file, text);
}

/* As the kernel has it: valgrind runs a test under another one. */
static const char *own_name(void)
{
	static char name[17];

	assert_int_equal(prctl(PR_GET_NAME, name), 0);
	return name;
}

/* A socket of ours, of which the port is known before it listens. */
static int bind_somewhere(unsigned int *port)
{
	struct sockaddr_in a = { .sin_family = AF_INET,
				 .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	socklen_t bytes = sizeof(a);
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

	assert_int_equal(bind(fd, (struct sockaddr *)&a, bytes), 0);
	assert_int_equal(getsockname(fd, (struct sockaddr *)&a, &bytes), 0);
	*port = ntohs(a.sin_port);
	return fd;
}

static void what_this_node_lacks_is_told(void **state)
{
	unsigned int port;
	char words[600];
	json_t *j;
	int fd = bind_somewhere(&port);

	(void)state;
	put("key", KEY);
	put_conf_here("one", port, "driver = fake");
	assert_int_equal(ctl("--config-dir DIR check one"), 0);
	assert_err("%s", "");
	assert_int_equal(listen(fd, 1), 0);
	put_conf_here("two", port, "driver = fake\ntap = two0\nbridge = lo");
	assert_int_equal(ctl("--config-dir DIR check two"), 1);
	has_err("two: lo is an interface, but not a bridge: correct");
	put_conf_here("two", port, "tap = lo\nbridge = no-such-bridge\n"
				   "qemu_binary = /no/such/qemu");
	assert_int_equal(ctl("--config-dir DIR check two"), 1);
	has_err("remusctl: two: cannot find the QEMU binary /no/such/qemu: install");
	has_err("remusctl: two: there is no bridge no-such-bridge: create it");
	has_err("two: an interface lo exists already");
	has_err("is the address of one too (");
	has_err("process"); /* "one" does not run, so the port has a third user */
	assert_out("%s", "");
	put_conf_here("two", port, "tap = two0\nmachine = pc-q35-9.1\n"
				   "qemu_binary = /bin/echo");
	assert_int_equal(ctl("--config-dir DIR check two"), 1);
	has_err("two: /bin/echo has no machine type pc-q35-9.1: set machine");
	put_conf_here("two", port, "tap = lo\nbridge = no-such-bridge\n"
				   "qemu_binary = /no/such/qemu");
	drop("one.conf");
	assert_int_equal(ctl("--config-dir DIR check two"), 1);
	snprintf(words, sizeof(words), "two: %s (process ", own_name());
	has_err(words);
	/* A file may be for another node, or for later. */
	snprintf(words, sizeof(words), "check --json --config-dir %s %s/two.conf",
		 dir, dir);
	assert_int_equal(ctl(words), 0);
	j = json_loads(out, 0, NULL);
	assert_int_equal(json_array_size(json_object_get(j, "problems")), 4);
	json_decref(j);
	close(fd);
	drop("key"), drop("two.conf");
}

static void size(const char *name, off_t bytes)
{
	char path[128];

	snprintf(path, sizeof(path), "%s/%s", dir, name);
	assert_int_equal(truncate(path, bytes), 0);
}

/* Of a machine called web: `more` has the disks. */
static void check_disks(unsigned int port, int code, const char *more)
{
	char text[1024], *p = text;

	for (; *more != '\0'; more++)
		p += *more == '@' ? sprintf(p, "%s", dir) : sprintf(p, "%c", *more);
	put_conf_here("web", port, text);
	assert_int_equal(ctl("--config-dir DIR check web"), code);
}

static void what_is_wrong_with_its_disks_is_told(void **state)
{
	char path[256], magic[105] = "QFI\xfb";
	unsigned int port;
	int lock, fd = bind_somewhere(&port);
	struct flock l = { .l_type = F_RDLCK, .l_whence = SEEK_SET, .l_start = 101,
			   .l_len = 1 };

	(void)state;
	/* whatever is installed, and however much room there is */
	put("nbdkit", "");
	snprintf(path, sizeof(path), "%s/nbdkit", dir);
	assert_int_equal(chmod(path, 0700), 0);
	setenv("REMUS_STORE_PLUGIN", path, 1);
	setenv("PATH", dir, 1);
	snprintf(path, sizeof(path), "%s/web.disks", dir);
	assert_int_equal(mkdir(path, 0700), 0);
	put("web.disks/journal", "");

	put("key", KEY);
	put("a", ""), put("b", "x"), put("q", "");
	check_disks(port, 1, "driver = fake\nstate_dir = @\ndisk = @/none\n"
			     "disk = @/a\ndisk = @/b\ndisk = @\ndisk = /dev/null\n"
			     "disk = @/c.iso readonly");
	has_err("/none does not exist: is its file system mounted? If so, create one as large as "
		"the one on other-node");
	has_err("/a has 0 bytes, which is not a valid disk size");
	has_err("/b has 1 bytes, which is not a valid disk size");
	has_err(" is neither a file nor a block device: correct line 8");
	has_err("disk /dev/null is neither a file nor a block device");
	has_err("/c.iso does not exist: each node needs a copy at that path; or correct line 10");
	size("a", 1 << 20);
	check_disks(port, 0, "driver = fake\nstate_dir = @\ndisk = @/a");
	has_err("/a has 1048576 bytes; its replica on other-node needs the same size");
	check_disks(port, 0, "driver = fake\nstate_dir = @\ndisk = @/a format=qcow2");
	has_err("/a is blank: the guest can boot here only after other-node");
	size("b", 1 << 20);
	check_disks(port, 1, "driver = fake\nstate_dir = @\ndisk = @/b format=qcow2");
	has_err("/b is not a qcow2 image: remove format=qcow2, or create an image");

	magic[7] = 3;	      /* version */
	magic[23] = 16;	      /* 64K clusters */
	magic[28] = 1;	      /* 16 MiB for the guest */
	snprintf(path, sizeof(path), "%s/q", dir);
	lock = open(path, O_RDWR | O_CLOEXEC);
	assert_int_equal(write(lock, magic, 104), 104);
	check_disks(port, 1, "driver = fake\nstate_dir = @\ndisk = @/q");
	has_err("/q is a qcow2 image: add format=qcow2 to its line");
	check_disks(port, 0, "driver = fake\nstate_dir = @\ndisk = @/q format=qcow2");
	has_err("/q has 26214400 bytes; its replica on other-node needs the same size");
	assert_int_equal(pwrite(lock, "x", 1, 15), 1);
	check_disks(port, 1, "driver = fake\nstate_dir = @\ndisk = @/q format=qcow2");
	has_err("/q has a part of its data in another file, which the other node");
	close(lock);

	/* as QEMU and the store do it */
	snprintf(path, sizeof(path), "%s/a", dir);
	lock = open(path, O_RDONLY | O_CLOEXEC);
	assert_int_equal(fcntl(lock, F_OFD_SETLK, &l), 0);
	check_disks(port, 1, "driver = fake\nstate_dir = @\ndisk = @/a");
	has_err("/a is in use: stop the program that has it open, or unmount it");
	close(lock);

	snprintf(path, sizeof(path), "driver = fake\ndisk = %s/a", dir);
	put_conf_here("other", port + 1, path);
	check_disks(port, 1, "driver = fake\nstate_dir = @\ndisk = @/a");
	has_err("/a is used by other too (");
	drop("other.conf");

	drop("nbdkit");
	check_disks(port, 1, "driver = fake\nstate_dir = @\ndisk = @/a");
	has_err("install the package nbdkit");
	close(fd);
	drop("key"), drop("web.conf"), drop("a"), drop("b"), drop("q");
	drop("web.disks/journal");
	snprintf(path, sizeof(path), "%s/web.disks", dir);
	assert_int_equal(rmdir(path), 0);
}

static void a_definition_is_printed_as_understood(void **state)
{
	(void)state;
	put("key", KEY);
	put_conf("web", "key");
	assert_int_equal(ctl("--config-dir DIR check --print web"), 0);
	has("name = web\ndriver = fake\nmemory = 2M\n#cpus = 1\n");
	has("\nnode = alpha 192.0.2.1:7070\n");
	assert_int_equal(ctl("--config-dir DIR --json check --print web"), 0);
	has("\"node = alpha 192.0.2.1:7070\"");
	assert_int_equal(ctl("list --print"), 2);
	drop("key"), drop("web.conf");
}

/* What is in a definition cannot move the cursor, nor break the JSON. */
static void text_of_others_stays_text(void **state)
{
	json_t *j;

	(void)state;
	put("odd.conf", "name = \xc2\x9b" "2J\n");
	assert_int_equal(ctl("--config-dir DIR --json list"), 0);
	j = json_loads(out, 0, NULL);
	assert_int_equal(json_array_size(json_object_get(j, "vms")), 1);
	json_decref(j);
	assert_int_equal(ctl("--config-dir DIR check odd"), 2);
	has_err("name '\\xc2\\x9b2J' is not");
	drop("odd.conf");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_this_node_lacks_is_told),
		cmocka_unit_test(what_is_wrong_with_its_disks_is_told),
		cmocka_unit_test(a_definition_is_printed_as_understood),
		cmocka_unit_test(text_of_others_stays_text),
	};

	return cmocka_run_group_tests(tests, find_program, drop_dir);
}
