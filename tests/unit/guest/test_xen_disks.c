/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_xen_disks.c - what xl.cfg says of a disk, and what Xen is told instead. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "xen_disks.h"

/* After the examples of xl-disk-configuration(5). */
static const struct {
	const char *spec, *put; /* NULL: refused */
	int which;
} specs[] = {
	{ "/dev/vg/web,raw,xvda,rw", "/run/r/vm1.disk0,raw,xvda,rw", 0 },
	{ "/dev/vg/web,,xvda", "/run/r/vm1.disk0,,xvda", 0 },
	{ "format=raw, vdev=xvda, access=rw, target=/dev/vg/web",
	  "format=raw, vdev=xvda, access=rw, target=/run/r/vm1.disk0", 0 },
	{ "phy:/dev/vg/web,xvda,w", "phy:/run/r/vm1.disk0,xvda,w", 0 },
	{ "file:/srv/web.img,xvdb,w", "file:/run/r/vm1.disk1,xvdb,w", 1 },
	{ "vdev=hdc, access=ro, devtype=cdrom, target=/srv/web.img",
	  "vdev=hdc, access=ro, devtype=cdrom, target=/run/r/vm1.disk1", 1 },
	{ "/dev/vg/web2,raw,xvdc,ro", "/dev/vg/web2,raw,xvdc,ro", -ENOENT },
	{ "/mnt/dev/vg/web,raw,xvdc,ro", "/mnt/dev/vg/web,raw,xvdc,ro", -ENOENT },
	{ "", "", -ENOENT },
	{ "/srv/web.img,qcow2,xvda,rw", NULL, -EOPNOTSUPP },
	{ "tap:qcow2:/srv/web.img,xvda,w", NULL, -EOPNOTSUPP },
	/* a name is no format */
	{ "/srv/qcow2/a.img,raw,xvda,rw", "/run/r/vm1.disk2,raw,xvda,rw", 2 },
};

static void each_disk_is_told_from_the_others(void **state)
{
	static struct vm_config c = { .name = "vm1", .self = 1, .run_dir = (char *)"/run/r",
				      .disks = 3, .stored = 3 };
	static char *const paths[] = { (char *)"/dev/vg/web", (char *)"/srv/web.img",
				       (char *)"/srv/qcow2/a.img" };
	static struct xen_disks d;
	char out[PATH_MAX], err[300];

	(void)state;
	for (int i = 0; i < 3; i++) {
		c.disk[i].path[1] = paths[i];
		c.disk[i].number = i;
	}
	xen_disks_of(&d, &c, c.self);
	for (size_t i = 0; i < sizeof(specs) / sizeof(specs[0]); i++) {
		err[0] = '\0';
		assert_int_equal(xen_disks_put(&d, specs[i].spec, out, sizeof(out), err,
					       sizeof(err)), specs[i].which);
		if (specs[i].put != NULL)
			assert_string_equal(out, specs[i].put);
		else
			assert_non_null(strstr(err, specs[i].spec));
	}
	assert_int_equal(xen_disks_find(&d, "/run/r/vm1.disk1"), 1);
	assert_int_equal(xen_disks_find(&d, "/dev/vg/web"), -ENOENT);
}

static void a_read_only_image_has_no_other_file(void **state)
{
	static const struct {
		const char *before, *after;
		int plain, linked;
	} forms[] = {
		{ "", ",qcow2,xvdb,ro", 0, -EMEDIUMTYPE },
		{ "tap:qcow2:", ",xvdb,r", 0, -EMEDIUMTYPE },
		{ "format=qcow2, script=/a/b, vdev=hdc, access=ro, target=", "", 0, -EMEDIUMTYPE },
		{ "", ",raw,xvdb,ro", 0, 0 }, /* a name is no format */
		{ "", ",qed,xvdb,ro", -EOPNOTSUPP, -EOPNOTSUPP },
		{ "", ".none,qcow2,xvdb,ro", -ENOENT, -ENOENT },
	};
	char path[] = "/tmp/test_xen_disks.qcow2.XXXXXX", spec[200], err[512];
	uint8_t head[512] = "QFI\xfb\0\0\0\3";
	int fd = mkstemp(path);

	(void)state;
	for (; head[15] < 2; head[15]++) { /* where the backing file's name is */
		assert_int_equal(pwrite(fd, head, sizeof(head), 0), sizeof(head));
		for (size_t i = 0; i < sizeof(forms) / sizeof(forms[0]); i++) {
			snprintf(spec, sizeof(spec), "%s%s%s", forms[i].before, path,
				 forms[i].after);
			assert_int_equal(xen_disks_check(spec, err, sizeof(err)),
					 head[15] == 0 ? forms[i].plain : forms[i].linked);
		}
	}
	assert_int_equal(xen_disks_check(",,hdc,cdrom", err, sizeof(err)), 0);
	close(fd);
	unlink(path);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_disk_is_told_from_the_others),
		cmocka_unit_test(a_read_only_image_has_no_other_file),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
