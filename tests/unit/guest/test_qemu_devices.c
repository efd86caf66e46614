/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The guest's screen, firmware and disks at their places as words for QEMU, and the memory
 * that the first two have beside the main one. */
#include "../config_lines.h"

#include "qemu_blocks.h"
#include "qemu_cmdline.h"

static char vars[80];

/* All words of a line, with a blank behind each. */
static void words_of(const char *lines, bool trial, char *out, size_t bytes)
{
	struct vm_config *c = accepted(lines);
	struct qemu_start s = { .cfg = c, .trial = trial, .flash_bytes = 540672 };
	char **argv = qemu_cmdline_build(&s);
	size_t at = 0;

	assert_non_null(argv);
	for (char **a = argv; *a != NULL && at < bytes; a++)
		at += (size_t)snprintf(out + at, bytes - at, "%s ", *a);
	free(argv);
	vm_config_free(c);
}

static const struct {
	const char *lines, *want;
} has[] = {
	{ "display = vnc:127.0.0.1:1", " -vnc none -device VGA,id=video0,vgamem_mb=16 " },
	{ "display = vnc:127.0.0.1:1 at=00:01\nmachine = pc", "vgamem_mb=16,bus=pci.0,addr=0x1.0x0 " },
	{ "firmware = /dev/null", ",pflash0=firmware " },
	{ "firmware = uefi-secure\ndisk = /vars bus=flash", ",smm=on,pflash0=firmware," },
	{ "firmware = uefi-secure\ndisk = /vars bus=flash",
	  " -global driver=cfi.pflash01,property=secure,value=on " },
	{ "firmware = /dev/null", " -blockdev driver=file,node-name=firmware0,read-only=on,"
				  "filename=/dev/null -blockdev driver=raw,node-name=firmware,"
				  "read-only=on,file=firmware0" },
	{ "firmware = /dev/null\ndisk = /a\ndisk = /vars bus=flash",
	  ",pflash0=firmware,pflash1=drive1 " },
	{ "machine = pc\ndisk = /a bus=ide\ndisk = /b bus=ide\ndisk = /c bus=ide unit=0",
	  " -device ide-hd,id=disk0,drive=drive0,bootindex=1,bus=ide.0,unit=1," },
	{ "machine = pc\ndisk = /a bus=ide\ndisk = /b bus=ide\ndisk = /c bus=ide unit=0",
	  " -device ide-hd,id=disk1,drive=drive1,bootindex=2,bus=ide.1,unit=0," },
	{ "machine = pc\ndisk = /a bus=sata", " -device ich9-ahci,id=ahci0 -blockdev " },
	{ "machine = pc\ndisk = /a bus=sata", ",bus=ahci0.0," },
	{ "disk = /a bus=sata\ndisk = /b bus=sata unit=3\ndisk = /c bus=sata", ",bus=ide.1," },
	{ "disk = /a bus=scsi at=02:00.0 unit=5", " -device virtio-scsi-pci,id=scsi0,bus=pci.2,"
						  "addr=0x0.0x0 " },
	{ "disk = /a bus=scsi at=02:00.0 unit=5", ",bus=scsi0.0,scsi-id=0,lun=5," },
	{ "disk = none", " -device ide-cd,id=disk0,bootindex=1,bus=ide.0," },
	{ "spare_ports = 2", " -device pcie-root-port,id=pci.241,chassis=241,port=241,bus=pcie.0,"
			     "addr=0x1f.0x5 " },
	{ "spare_ports = 1\ndisk = /a at=f0:00.0\ndisk = /b", ",id=disk0,drive=drive0,bootindex=2," },
	{ "disk = /a at=03:00.0", ",bootindex=1,bus=pci.3,addr=0x0.0x0," },
};

static void devices_are_words(void **state)
{
	char words[8192];

	(void)state;
	for (size_t i = 0; i < ARRAY_LEN(has); i++) {
		words_of(has[i].lines, false, words, sizeof(words));
		if (strstr(words, has[i].want) == NULL)
			fail_msg("'%s' is not in\n%s", has[i].want, words);
	}
}

/* A flash has its size from its disk, and no device beside that. */
static void a_trial_has_a_flash_of_the_same_size(void **state)
{
	char words[8192];

	(void)state;
	words_of("firmware = /dev/null\ndisk = /vars bus=flash", true, words, sizeof(words));
	assert_non_null(strstr(words, "driver=null-co,node-name=drive0,read-only=off,"
				      "read-zeroes=on,size=540672"));
	assert_null(strstr(words, "id=disk0"));
}

static void make_vars(off_t bytes)
{
	FILE *f = fopen(vars, "w");

	assert_non_null(f);
	assert_int_equal(ftruncate(fileno(f), bytes), 0);
	fclose(f);
}

static struct vm_config *with_flash(bool screen)
{
	char lines[256];
	struct vm_config *c;

	snprintf(lines, sizeof(lines), "firmware = /dev/null\ndisk = %s bus=flash\n%s", vars,
		 screen ? "display = vnc:127.0.0.1:1" : "");
	c = accepted(lines);
	assert_true(vm_config_self(c, "alpha", lines, sizeof(lines)) == 0);
	return c;
}

static void memory_beside_the_main_one(void **state)
{
	struct vm_config *c = with_flash(true);
	struct qemu_blocks b;
	char text[256];

	(void)state;
	make_vars(540672);
	assert_int_equal(qemu_blocks_of(c, &b, text, sizeof(text)), 0);
	assert_int_equal(vm_config_image_bytes(c), (256u + 16 + 2) << 20);
	qemu_blocks_env(&b, 4, BLOCKS_BOOT, text, sizeof(text));
	assert_string_equal(text, "REMUS_BLOCKS=4:shared:16777216@268435456,540672@285212672");
	assert_int_equal(qemu_blocks_flash(&b), 540672);
	vm_config_free(c);

	c = accepted("");
	assert_int_equal(vm_config_image_bytes(c), 256u << 20);
	assert_int_equal(qemu_blocks_of(c, &b, text, sizeof(text)), 0);
	assert_int_equal(b.n, 0);
	vm_config_free(c);
}

static void refuses_what_is_no_flash(void **state)
{
	static const struct {
		off_t bytes;
		const char *want;
	} wrong[] = {
		{ 0, "is not a UEFI variable store" },
		{ 540000, "is not a UEFI variable store" },
		{ 4 << 20, "is not a UEFI variable store" },
		{ 131072, "older, 2 MB firmware" },
	};
	struct vm_config *c = with_flash(false);
	struct qemu_blocks b;
	char err[512];

	(void)state;
	for (size_t i = 0; i < ARRAY_LEN(wrong); i++) {
		make_vars(wrong[i].bytes);
		assert_int_equal(qemu_blocks_of(c, &b, err, sizeof(err)), -EINVAL);
		assert_non_null(strstr(err, wrong[i].want));
	}
	unlink(vars);
	assert_int_equal(qemu_blocks_of(c, &b, err, sizeof(err)), -ENOENT);
	vm_config_free(c);
}

static int set_up(void **state)
{
	int rc = make_dir(state);

	snprintf(vars, sizeof(vars), "%s/vars", dir);
	return rc;
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(devices_are_words),
		cmocka_unit_test(a_trial_has_a_flash_of_the_same_size),
		cmocka_unit_test(memory_beside_the_main_one),
		cmocka_unit_test(refuses_what_is_no_flash),
	};

	return cmocka_run_group_tests(tests, set_up, drop_dir);
}
