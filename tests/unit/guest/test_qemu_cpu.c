/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A guest's CPU features: compared, hidden, and carried by a device state. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "qemu_cmdline.h"
#include "qemu_cpu.h"
#include "qemu_stream.h"

#define VMX (1u << 5)
#define AES (1u << 25)
#define UNNAMED (1u << 11)
#define PCOMMIT (1u << 22)

static const struct qemu_cpu unknown;

static struct qemu_cpu cpu_of(uint32_t leaf1_ecx, uint32_t leaf7_ebx)
{
	return (struct qemu_cpu){
		2, { { 1, 0, CPUID_ECX, leaf1_ecx }, { 7, 0, CPUID_EBX, leaf7_ebx } }
	};
}

static void missing_features_are_named(void **state)
{
	struct qemu_cpu guest = cpu_of(AES | UNNAMED, 1 | PCOMMIT), here = cpu_of(1, 0);
	char names[120];

	(void)state;
	assert_true(qemu_cpu_lacks(&guest, &here, names, sizeof(names)));
	assert_string_equal(names, "CPUID.1.0.ECX.11, aes, fsgsbase");
	assert_false(qemu_cpu_lacks(&guest, &guest, names, sizeof(names)));
	assert_false(qemu_cpu_lacks(&unknown, &here, names, sizeof(names)));
	guest = cpu_of(0xff, 0);
	assert_true(qemu_cpu_lacks(&guest, &here, names, sizeof(names)));
	assert_string_equal(names, "pclmulqdq, dtes64, monitor, ds-cpl and 3 more");
}

static void one_restart_hides_what_has_a_name(void **state)
{
	struct qemu_cpu guest = cpu_of(1, 0), here = cpu_of(1 | AES | UNNAMED, 0), hidden = { 0 };

	(void)state;
	assert_true(qemu_cpu_hide(&hidden, &guest, &here));
	assert_int_equal(hidden.n, 1);
	assert_int_equal(hidden.word[0].bits, AES);
	assert_false(qemu_cpu_hide(&hidden, &guest, &here)); /* -cpu has turned it on again */
	here = cpu_of(1 | UNNAMED, 0);
	assert_false(qemu_cpu_hide(&hidden, &guest, &here));
}

static void a_running_guest_keeps_nesting(void **state)
{
	struct qemu_cpu guest = cpu_of(1 | VMX, 0), here = cpu_of(1, 0), hidden;

	(void)state;
	qemu_cpu_nesting(&hidden);
	assert_false(qemu_cpu_hide(&hidden, &here, &here));
	assert_true(qemu_cpu_hide(&hidden, &guest, &here));
	assert_int_equal(hidden.n, 1); /* svm */
	qemu_cpu_nesting(&hidden);
	assert_true(qemu_cpu_hide(&hidden, &unknown, &here));
	assert_int_equal(hidden.n, 0);
}

static void other_answers_are_refused(void **state)
{
	json_t *j = json_pack("[{s:i, s:s, s:i}]", "cpuid-input-eax", 1, "cpuid-register", "ESP",
			      "features", 1);
	struct qemu_cpu cpu = cpu_of(1, 1);

	(void)state;
	assert_int_equal(qemu_cpu_parse(j, &cpu), -EBADMSG);
	assert_int_equal(cpu.n, 0);
	assert_int_equal(qemu_cpu_parse(NULL, &cpu), -EBADMSG);
	json_decref(j);
}

static void check_state(bool firmware)
{
	static uint8_t buf[100 + QEMU_CPU_ROOM + QEMU_FIRMWARE_ROOM + QEMU_TAIL_MAX];
	const struct qemu_tail t = { .machine = "pc-q35-7.2", .emulator = "7.2.22" };
	struct qemu_cpu cpu = cpu_of(AES, 1), back;
	size_t n = qemu_cpu_put(buf, 100, &cpu);
	char names[64];

	if (firmware)
		n = qemu_firmware_put(buf, n, (const uint8_t *)"rom", 3);
	n += qemu_tail_put(buf + n, &t);
	qemu_cpu_get(buf, n, &back);
	assert_int_equal(back.n, 2);
	assert_false(qemu_cpu_lacks(&cpu, &back, names, sizeof(names)));
	assert_false(qemu_cpu_lacks(&back, &cpu, names, sizeof(names)));
	for (size_t from = 4000; from < n; from++) { /* for the sanitizers: its front is cut off */
		uint8_t *cut = malloc(n - from);

		assert_non_null(cut);
		qemu_cpu_get(memcpy(cut, buf + from, n - from), n - from, &back);
		assert_true(back.n == 0 || back.n == 2);
		free(cut);
	}
}

static void a_state_carries_the_features(void **state)
{
	(void)state;
	check_state(true);
	check_state(false);
}

static bool digests_match(const char *model, const char *a, const char *b)
{
	struct vm_config c = { .cpu = (char *)model };
	struct qemu_start s = { .cfg = &c, .kvm = true };

	return qemu_digest(&s, a) == qemu_digest(&s, b);
}

static void a_model_needs_only_one_vendor(void **state)
{
	(void)state;
	assert_false(digests_match(NULL, "GenuineIntel 306c0", "GenuineIntel 50650"));
	assert_false(digests_match("host,aes=off", "GenuineIntel 306c0", "GenuineIntel 50650"));
	assert_true(digests_match("Haswell-v4", "GenuineIntel 306c0", "GenuineIntel 50650"));
	assert_false(digests_match("Haswell-v4", "GenuineIntel 306c0", "AuthenticAMD 306c0"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(missing_features_are_named),
		cmocka_unit_test(one_restart_hides_what_has_a_name),
		cmocka_unit_test(a_running_guest_keeps_nesting),
		cmocka_unit_test(other_answers_are_refused),
		cmocka_unit_test(a_state_carries_the_features),
		cmocka_unit_test(a_model_needs_only_one_vendor),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
