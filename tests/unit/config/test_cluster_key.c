/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keys are derived as in version 0.3.0, or its nodes would refuse ours. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>

#include <stdio.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster_key.h"
#include "corosync_nodes.h"

static int secret;

void __wrap_corosync_nodes_read(struct corosync_nodes *c);
void __wrap_corosync_nodes_read(struct corosync_nodes *c)
{
	*c = (struct corosync_nodes){ .keyfile = "" };
	snprintf(c->keyfile, sizeof(c->keyfile), "/proc/self/fd/%d", secret);
}

static void expect_key(const char *vm, const char *expected)
{
	char hex[2 * VM_KEY_BYTES_MAX + 1] = "", err[300];
	uint8_t key[VM_KEY_BYTES_MAX];
	size_t bytes;

	assert_int_equal(cluster_key(vm, key, &bytes, err, sizeof(err)), 0);
	for (size_t i = 0; i < bytes; i++)
		snprintf(hex + 2 * i, 3, "%02x", key[i]);
	assert_string_equal(hex, expected);
}

static void the_labels_are_kept(__attribute__((unused)) void **state)
{
	if (geteuid() != 0) {
		print_message("the secret must belong to root\n");
		skip();
	}
	secret = memfd_create("authkey", 0);
	assert_int_equal(fchmod(secret, 0400), 0);
	assert_int_equal(dprintf(secret, "%032d", 0), 32);
	expect_key(NULL, "b1e5fa246956768ea93add29ecd9ca3e48f7f0d9574dcc9dd620c653544a17af");
	expect_key("web", "ee83cd09846077ff5bcbe1c1d0f609d934ad1c091264e692573928bf01532fff");
	close(secret);
}

int main(void)
{
	static const struct CMUnitTest tests[] = { cmocka_unit_test(the_labels_are_kept) };

	return cmocka_run_group_tests(tests, NULL, NULL);
}
