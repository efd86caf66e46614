/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The key `disk`: what is understood, what is refused with which words, and that
 * what is printed reads the same again. */
#include "../config_lines.h"

static const struct right_lines good[] = {
	{ "disk = /srv/web.img", "disk = /srv/web.img format=raw bus=virtio" },
	{ "DISK=/srv/web.img Format=QCOW2  bus=SCSI # the root",
	  "disk = /srv/web.img format=qcow2 bus=scsi" },
	{ "disk = alpha:/dev/vg0/web beta:/dev/vg1/web",
	  "disk = alpha:/dev/vg0/web beta:/dev/vg1/web format=raw bus=virtio" },
	{ "disk = beta:/dev/vg1/web alpha:/dev/vg0/web serial=root",
	  "disk = alpha:/dev/vg0/web beta:/dev/vg1/web format=raw bus=virtio "
	  "serial=root" },
	{ "disk = alpha:/x beta:/x", "disk = /x format=raw bus=virtio" },
	{ "disk = /srv/debian.iso readonly",
	  "disk = /srv/debian.iso format=raw bus=sata readonly" },
	{ "disk = readonly bus=virtio /srv/data",
	  "disk = /srv/data format=raw bus=virtio readonly" },
	{ "disk = \"/srv/my disk, #1.img\" bus=ide",
	  "disk = \"/srv/my disk, #1.img\" format=raw bus=sata" },
	{ "disk = \"/srv/my disk.img\"",
	  "disk = \"/srv/my disk.img\" format=raw bus=virtio" },
	{ "disk = \"alpha:/srv/my disk\" 'beta:/srv/his \"disk'",
	  "disk = \"alpha:/srv/my disk\" \"beta:/srv/his \"disk\" format=raw "
	  "bus=virtio" },
	{ "disk = \u201c/srv/a 'b' \"c\" d\u201d",
	  "disk = \u201c/srv/a 'b' \"c\" d\u201d format=raw bus=virtio" },
	{ "disk = /dev/disk/by-path/pci-0000:00:1f.2-ata-1,x=y",
	  "disk = /dev/disk/by-path/pci-0000:00:1f.2-ata-1,x=y format=raw "
	  "bus=virtio" },
	{ "disk = /a\ndisk = /b", "disk = /a format=raw bus=virtio\n"
				  "disk = /b format=raw bus=virtio" },
	{ "driver = fake\ndisk = /a", "disk = /a format=raw bus=virtio" },
	{ "disk = /a bus=ide\ndisk = /b.iso readonly\nmachine = pc",
	  "disk = /a format=raw bus=ide\ndisk = /b.iso format=raw bus=ide readonly\n"
	  "machine = pc" },
	{ "disk = /a at=0000:01:00.0\ndisk = /b bus=scsi at=0:5 unit=3",
	  "disk = /a format=raw bus=virtio at=01:00.0\n"
	  "disk = /b format=raw bus=scsi at=00:05.0 unit=3" },
	{ "firmware = uefi\ndisk = /vars bus=flash",
	  "firmware = uefi\ndisk = /vars format=raw bus=flash" },
	{ "firmware = UEFI-Secure\ndisk = /v bus=flash\ndisk = /t bus=tpm",
	  "firmware = uefi-secure\ndisk = /v format=raw bus=flash\ndisk = /t format=raw bus=tpm" },
};

static void disks_as_people_write_them(void **state)
{
	(void)state;
	understood(good, ARRAY_LEN(good), "disk firmware machine");
}

static void verification(void **state)
{
	struct vm_config *c = accepted("disk = /a");

	(void)state;
	assert_int_equal(c->verify_every_s, 7 * 86400);
	assert_int_equal(c->verify_rate, 32 << 20);
	vm_config_free(c);
	c = accepted("verify = OFF\nverify_rate = Unlimited");
	assert_int_equal(c->verify_every_s + c->verify_rate, 0);
	vm_config_free(c);
}

static void numbers_may_have_gaps(void **state)
{
	struct vm_config *c = accepted("disk = /a\ndisk = /b number=3\ndisk = /c\n"
				       "new_disk = beta:/e alpha:/d number=1");
	char text[1024];

	(void)state;
	assert_int_equal(c->disks, 3);
	assert_int_equal(c->stored, 3);
	assert_null(vm_config_stored(c, 1));
	assert_string_equal(vm_config_stored(c, 4)->path[0], "/c");
	assert_string_equal(vm_config_new_disk(c)->path[1], "/e");
	printed(c, "disk", text, sizeof(text));
	assert_non_null(strstr(text, "/b format=raw bus=virtio number=3"));
	assert_null(strstr(text, "number=4"));
	vm_config_free(c);
}

static void numbers_are_those_of_the_store(void **state)
{
	struct vm_config *c = accepted(
		"disk = /a\ndisk = /b.iso readonly\ndisk = beta:/d alpha:/c");

	(void)state;
	assert_int_equal(c->disks, 3);
	assert_int_equal(c->stored, 2);
	assert_int_equal(c->disk[0].number, 0);
	assert_int_equal(c->disk[1].number, -1);
	assert_int_equal(c->disk[2].number, 1);
	assert_int_equal(c->disk[2].line, 4);
	assert_string_equal(c->disk[0].path[1], "/a");
	assert_string_equal(c->disk[2].path[0], "/c");
	assert_string_equal(c->disk[2].path[1], "/d");
	vm_config_free(c);
}

static const struct wrong_lines wrong[] = {
	{ "disk =", 2, "disk has no value: remove the line to use the default" },
	{ "verify = 7", 2,
	  "verify must be off, or a time up to 366d such as 7d, 12h or 30m, not '7'" },
	{ "verify_rate = 1K", 2,
	  "verify_rate must be unlimited, or bytes per second from 1M to 1024G, not '1K'" },
	{ "disk = # none", 2, "disk has no path" },
	{ "disk = format=raw", 2, "disk has no path" },
	{ "disk = web.img", 2, "disk must begin with an absolute path, not 'web.img'" },
	{ "disk = ./web.img", 2,
	  "disk must begin with an absolute path, not './web.img'" },
	{ "disks = /a", 2, "unknown key 'disks': did you mean disk?" },
	{ "disk = /srv/my disk.img", 2,
	  "disk: unknown option 'disk.img': the options are format=raw|qcow2, "
	  "bus=virtio|scsi|sata|ide|flash|tpm, serial=..., at=BUS:SLOT.FN, unit=N, "
	  "sector=BYTES, media=disk, revert=SNAPSHOT, number=N, rate=..., iops=N, "
	  "readonly, shared; put a path with spaces in quotes" },
	{ "disk = /a cache=none", 2,
	  "disk: unknown option 'cache=none': the options are format=raw|qcow2, "
	  "bus=virtio|scsi|sata|ide|flash|tpm, serial=..., at=BUS:SLOT.FN, unit=N, "
	  "sector=BYTES, media=disk, revert=SNAPSHOT, number=N, rate=..., iops=N, "
	  "readonly, shared; put a path with spaces in quotes" },
	{ "disk = /a number=16", 2, "disk: number must be from 0 to 15, not '16'" },
	{ "disk = /a\ndisk = /b number=0", 3,
	  "disk: number 0 is already used in line 2: give it a free one" },
	{ "disk = /a number=15\ndisk = /b", 3, "disk: give it a free number below 16, with number=N" },
	{ "disk = /a readonly number=1", 2, "disk: a readonly disk has no number" },
	{ "new_disk = /a", 2, "new_disk is written by 'remusctl attach', with a number: for another "
	  "disk at the next boot, write 'disk'" },
	{ "disk = /a\nnew_disk = /a number=1", 3,
	  "disk '/a' is already used in line 2" },
	{ "new_disk = /a shared number=0", 2,
	  "an attached disk must be shared if, and only if, the VM's other disks are" },
	{ "disk = /a read-only", 2,
	  "disk: unknown option 'read-only': did you mean readonly?" },
	{ "disk = /a fromat=raw", 2,
	  "disk: unknown option 'fromat=raw': did you mean format=?" },
	{ "disk = \"/a format=qcow2\"", 2, "disk: put the quotes around the path "
					   "only, not around '/a format=qcow2'" },
	{ "disk = /a format=vmdk", 2,
	  "disk: format must be one of raw|qcow2, not 'vmdk': convert the image with qemu-img "
	  "convert" },
	{ "disk = /a format=raw format=raw", 2, "disk: format is given twice" },
	{ "disk = /a bus=nvme", 2,
	  "disk: bus must be one of virtio|scsi|sata|ide|flash|tpm, not 'nvme'" },
	{ "disk = /a bus=scsi bus=sata", 2, "disk: bus is given twice" },
	{ "disk = /a serial=", 2,
	  "disk: serial must be 1 to 20 ASCII letters, digits or any of '-_.', not ''" },
	{ "disk = /a serial=a,b", 2,
	  "disk: serial must be 1 to 20 ASCII letters, digits or any of '-_.', not 'a,b'" },
	{ "disk = /a serial=123456789012345678901", 2,
	  "disk: serial must be 1 to 20 ASCII letters, digits or any of '-_.', not "
	  "'123456789012345678901'" },
	{ "disk = /a serial=x serial=x", 2, "disk: serial is given twice" },
	{ "disk = /a shared\ndisk = /i readonly\ndisk = /b", 4,
	  "disk: this one is not shared, and the one in line 2 is: share all, or give each node "
	  "disks of its own" },
	{ "disk = /a\ndisk = /b SHARED", 3,
	  "disk: this one is shared, and the one in line 2 is not: share all, or give each node "
	  "disks of its own" },
	{ "durable = memory\ndisk = /a shared", 3,
	  "disk: shared cannot be used with durable = memory: remove that line" },
	{ "disk = nbd://192.0.2.9/a", 2,
	  "disk: nbd://192.0.2.9/a is a network address: attach the disk to the hosts, and name "
	  "its block device" },
	{ "disk = /a /b", 2,
	  "disk: '/a' and '/b': give one path for both nodes, or one for each, as in "
	  "alpha:/dev/vg0/web beta:/dev/vg1/web" },
	{ "disk = alpha:/a /b", 2,
	  "disk: '/a' and '/b': give one path for both nodes, or one for each, as in "
	  "alpha:/dev/vg0/web beta:/dev/vg1/web" },
	{ "disk = alpha:/a beta:/b beta:/c", 2,
	  "disk has two paths on node beta: give each disk its own line" },
	{ "disk = alpha:/a", 2, "disk has no path on node beta" },
	{ "disk = beta:/a beta:/b", 2, "disk has no path on node alpha" },
	{ "disk = beta:/b alpha:/a\nnode = gamma 192.0.2.3", 2,
	  "disk has no path on node gamma" },
	{ "disk = alpha:/a gamma:/b", 2,
	  "disk: 'gamma' is not one of the nodes, which are alpha and beta" },
	{ "disk = /a\ndisk = beta:/a alpha:/b", 3,
	  "disk '/a' is already used in line 2" },
	{ "disk = /a readonly\ndisk = /a", 3,
	  "disk '/a' is already used in line 2" },
	{ "disk = /a serial=x\n\ndisk = /b serial=x", 4,
	  "disk: serial=x is already used in line 2" },
	{ "disk = /a readonly\ndisk = /a readonly\ndisk = /a readonly\n"
	  "disk = /a readonly\ndisk = /a readonly\ndisk = /a readonly\n"
	  "disk = /b bus=sata", 8,
	  "disk: a VM has 6 SATA ports: use bus=virtio or scsi" },
	{ "machine = pc\ndisk = /a bus=ide\ndisk = /b bus=ide\ndisk = /c bus=ide\n"
	  "disk = /d bus=ide\ndisk = /e bus=ide", 7,
	  "disk: a VM has at most 4 IDE drives: use bus=virtio or scsi" },
	{ "disk = /a bus=flash", 2,
	  "disk: bus=flash holds UEFI variables: write firmware = uefi too" },
	{ "firmware = uefi\ndisk = /a bus=flash readonly", 3,
	  "disk: bus=flash needs a writable raw image without a serial number" },
	{ "disk = /a unit=1", 2, "disk: unit is only for scsi, sata and ide" },
	{ "disk = /a bus=sata at=00:05.0", 2,
	  "disk: at is only for virtio and scsi, and for sata with machine = pc" },
	{ "disk = /a sector=4096/512", 2,
	  "disk: sector must be a power of two from 512 to 32768, or a logical and a larger "
	  "physical size as in 512/4096, not '4096/512'" },
	{ "disk = /a sector=520", 2,
	  "disk: sector must be a power of two from 512 to 32768, or a logical and a larger "
	  "physical size as in 512/4096, not '520'" },
	{ "disk = /a bus=sata sector=4096", 2,
	  "disk: sata and ide have logical sectors of 512 bytes: write bus=virtio or bus=scsi" },
	{ "disk = /a readonly sector=4096", 2,
	  "disk: sector cannot be used with a CD-ROM, flash or TPM" },
	{ "disk = /a readonly media=disk", 2,
	  "disk: readonly with media=disk needs bus=virtio or bus=scsi" },
	{ "disk = /a revert=clean", 2, "disk: revert needs a writable disk with format=qcow2" },
	{ "disk = /a bus=sata unit=1\ndisk = /b bus=sata unit=1", 3,
	  "disk: unit=1 is already used in line 2" },
	{ "disk = /a rate=fast", 2,
	  "disk: rate must be bytes per second, such as 10M, or with a burst 10M/1G, not 'fast'" },
	{ "disk = /a read_iops=5/0", 2,
	  "disk: read_iops must be requests per second, such as 500, or with a burst 500/30000, "
	  "not '5/0'" },
	{ "disk = /a iops=5 IOPS=6", 2, "disk: iops is given twice" },
	{ "disk = /a readonly rate=1M", 2,
	  "disk: a readonly disk, flash or TPM has no limits: remove rate=1M" },
	{ "disk = /a at=5", 2,
	  "disk: at=5 is not a PCI address such as 00:03.0 (bus, slot and function, as lspci "
	  "shows them)" },
	{ "disk = /a\nrun_dir = /run/a-name/that-is/too-long-for-the/path-of-a/"
	  "socket/which-linux/limits-to-108/bytes-with-its/nul", 3,
	  "run_dir is too long for the disk store's sockets: at most 97 bytes" },
};

static void refuses_each_mistake_by_its_line(void **state)
{
	(void)state;
	refused(wrong, ARRAY_LEN(wrong));
}

/* Properties: any mixture either is refused or prints as what reads the same. */
static void what_is_printed_reads_the_same(void **state)
{
	static const char *const bits[] = {
		"/a", "/b c", "alpha:/x", "beta:/y", " ", " ", " ", "\"", "\"",
		"'", "\u201c", "\u201d", "#", ",", " iops=5/9", " rate=1000", "format=qcow2", "readonly",
		"serial=s", "bus=scsi", "sector=512/4096", "media=disk", "revert=a", "\ndisk = /z",
	};
	char a[4096], b[4096], lines[1024], err[1024];
	unsigned int seed = 1, taken = 0;

	(void)state;
	for (int round = 0; round < 4000; round++) {
		size_t n = (size_t)sprintf(lines, "disk = %s", round % 2 ? "/" :
					   "\"/");
		struct vm_config *c = NULL;

		for (unsigned int i = 0; i < 8; i++) {
			seed = seed * 1664525u + 1013904223u;
			n += (size_t)sprintf(lines + n, "%s",
					     bits[(seed >> 8) % ARRAY_LEN(bits)]);
		}
		if (load(&c, lines, err, sizeof(err)) != 0)
			continue;
		taken++;
		printed(c, "disk", a, sizeof(a));
		vm_config_free(c);
		if (load(&c, a, err, sizeof(err)) != 0)
			fail_msg("%s\ngave\n%s\n%s", lines, a, err);
		printed(c, "disk", b, sizeof(b));
		vm_config_free(c);
		assert_string_equal(a, b);
	}
	assert_true(taken > 200);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(disks_as_people_write_them),
		cmocka_unit_test(numbers_are_those_of_the_store),
		cmocka_unit_test(numbers_may_have_gaps),
		cmocka_unit_test(verification),
		cmocka_unit_test(refuses_each_mistake_by_its_line),
		cmocka_unit_test(what_is_printed_reads_the_same),
	};

	return cmocka_run_group_tests(tests, make_dir, drop_dir);
}
