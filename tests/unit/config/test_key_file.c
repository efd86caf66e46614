/* SPDX-License-Identifier: GPL-2.0-or-later */
/* key_file.h: who may read the file besides its owner, and what is the key in it. */
#include "key_file.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <cmocka.h>

#define SOMEBODY 12345

static char path[64];

struct acl {
	struct posix_acl_xattr_header header;
	struct posix_acl_xattr_entry entry[6];
};

static void entry(struct acl *a, size_t *n, unsigned int tag, unsigned int perm,
		  uint32_t id)
{
	a->entry[*n].e_tag = htole16((uint16_t)tag);
	a->entry[*n].e_perm = htole16((uint16_t)perm);
	a->entry[(*n)++].e_id = htole32(id);
}

/* As systemd makes it: the owner and one user read, nobody else; `group` are
 * the rights of the file's own group.  In the order that the kernel wants. */
static void put_acl(uint32_t user, unsigned int group)
{
	struct acl a = { .header.a_version = htole32(POSIX_ACL_XATTR_VERSION) };
	size_t n = 0;

	entry(&a, &n, ACL_USER_OBJ, ACL_READ, (uint32_t)ACL_UNDEFINED_ID);
	entry(&a, &n, ACL_USER, ACL_READ, user);
	entry(&a, &n, ACL_GROUP_OBJ, group, (uint32_t)ACL_UNDEFINED_ID);
	entry(&a, &n, ACL_MASK, ACL_READ, (uint32_t)ACL_UNDEFINED_ID);
	entry(&a, &n, ACL_OTHER, 0, (uint32_t)ACL_UNDEFINED_ID);
	if (setxattr(path, "system.posix_acl_access", &a,
		     sizeof(a.header) + n * sizeof(a.entry[0]), 0) == 0)
		return;
	if (errno != EOPNOTSUPP)
		fail_msg("setxattr: %s", strerror(errno));
	print_message("no access control lists on this file system\n");
	skip();
}

static int read_it(char *err, size_t err_bytes)
{
	uint8_t key[VM_KEY_BYTES_MAX];
	size_t bytes = 0;

	return key_file_read(path, key, &bytes, err, err_bytes);
}

static void expect_refused(void)
{
	char err[256] = "";

	assert_int_equal(read_it(err, sizeof(err)), -EINVAL);
	assert_non_null(strstr(err, "has mode 0440, open to group or others"));
}

static int make_file(void **state)
{
	uint8_t key[VM_KEY_BYTES_MIN] = { 1 };
	int fd;

	(void)state;
	strcpy(path, "/tmp/test_key_file.XXXXXX");
	fd = mkstemp(path);
	if (fd < 0 || write(fd, key, sizeof(key)) != (ssize_t)sizeof(key) ||
	    fchmod(fd, 0400) < 0)
		return -1;
	return close(fd);
}

static int remove_file(void **state)
{
	(void)state;
	return unlink(path);
}

static void a_list_with_the_caller_alone_is_accepted(void **state)
{
	char err[256] = "";
	struct stat st;

	(void)state;
	put_acl(geteuid(), 0);
	assert_int_equal(stat(path, &st), 0);
	assert_int_equal(st.st_mode & 07777, 0440); /* the trap */
	assert_int_equal(read_it(err, sizeof(err)), 0);
}

static void a_list_with_somebody_else_is_refused(void **state)
{
	(void)state;
	put_acl(SOMEBODY, 0);
	expect_refused();
}

static void a_list_that_lets_the_group_in_is_refused(void **state)
{
	(void)state;
	put_acl(geteuid(), ACL_READ);
	expect_refused();
}

static void the_group_without_a_list_is_refused(void **state)
{
	(void)state;
	assert_int_equal(chmod(path, 0440), 0);
	expect_refused();
}

/* A file that has a key's size is the key to the last byte, a line's end too: the
 * other node, of whatever version, sees the same. */
static void a_key_is_what_people_saved(void **state)
{
	static const char hex[] = "00112233445566778899aAbBcCdDeEfF";
	struct {
		int digits; /* of hex, again and again */
		const char *end;
		size_t bytes, from_hex;
	} rows[] = {
		{ 32, "", 32, 0 },     { 32, "\n", 33, 0 },
		{ 62, "\r\n", 64, 0 }, { 64, "", 64, 0 },
		{ 64, "\n", 64, 0 },   { 64, "\r\n", 64, 0 },
		{ 96, "", 48, 1 },     { 96, "\n", 48, 1 },
		{ 128, "\r\n", 64, 1 }, { 130, "\n", 0, 0 },
		{ 65, "\n", 0, 0 },    { 96, "x\n", 0, 0 },
	};

	(void)state;
	assert_int_equal(chmod(path, 0600), 0); /* only root could write it as it is */
	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
		uint8_t key[VM_KEY_BYTES_MAX];
		char err[256], text[200] = "";
		size_t bytes = 0;
		FILE *f = fopen(path, "w");

		assert_non_null(f);
		for (int j = 0; j < rows[i].digits; j++)
			text[j] = hex[j % 32];
		strcat(text, rows[i].end);
		fputs(text, f);
		assert_int_equal(fclose(f), 0);
		assert_int_equal(key_file_read(path, key, &bytes, err,
					       sizeof(err)),
				 rows[i].bytes == 0 ? -EINVAL : 0);
		assert_int_equal(bytes, rows[i].bytes);
		if (rows[i].from_hex)
			assert_memory_equal(key, "\x00\x11\x22\x33\x44\x55\x66"
					    "\x77\x88\x99\xaa\xbb\xcc\xdd"
					    "\xee\xff", 16);
		else
			assert_memory_equal(key, text, bytes);
	}
}

#define FILE_TEST(f) cmocka_unit_test_setup_teardown(f, make_file, remove_file)

int main(void)
{
	const struct CMUnitTest tests[] = {
		FILE_TEST(a_list_with_the_caller_alone_is_accepted),
		FILE_TEST(a_list_with_somebody_else_is_refused),
		FILE_TEST(a_list_that_lets_the_group_in_is_refused),
		FILE_TEST(the_group_without_a_list_is_refused),
		FILE_TEST(a_key_is_what_people_saved),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
