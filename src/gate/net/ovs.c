/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "ovs.h"

#include <errno.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "child_run.h"
#include "util.h"

#define TEXT(n) #n
#define SECONDS(n) TEXT(n)
#define WORDS_MAX 32

/* Its exit status, or -errno; the first line of its errors in `said`. */
static int vsctl_to(const char *const *argv, int out, char *said, size_t said_bytes)
{
	const struct child_run run = { .argv = argv, .in = CHILD_NULL, .out = out,
				       .err = CHILD_CAPTURE, .text = said,
				       .text_bytes = said_bytes };
	int rc = child_run(&run);

	said[strcspn(said, "\r\n")] = '\0';
	if (rc < 0)
		return rc;
	if (!WIFEXITED(rc))
		return -EIO;
	return WEXITSTATUS(rc) == CHILD_NOT_FOUND ? -ENOENT : WEXITSTATUS(rc);
}

static int vsctl(const char *const *argv, char *said, size_t said_bytes)
{
	return vsctl_to(argv, CHILD_NULL, said, said_bytes);
}

#define VSCTL "ovs-vsctl", "--timeout=" SECONDS(OVS_S)

int ovs_has_bridge(const char *bridge)
{
	const char *const argv[] = { VSCTL, "br-exists", bridge, NULL };
	char said[300];
	int rc = vsctl(argv, said, sizeof(said));

	if (rc < 0)
		return rc;
	return rc == 0 ? 1 : rc == 2 /* as the manual says */ ? 0 : -EIO;
}

int ovs_query(const char *const *words, FILE **out)
{
	const char *argv[WORDS_MAX] = { VSCTL };
	int fd = memfd_create("ovs-vsctl", MFD_CLOEXEC), rc;
	char said[300];

	*out = NULL;
	if (fd < 0)
		return -errno;
	for (size_t i = 2; *words != NULL && i + 1 < WORDS_MAX; i++)
		argv[i] = *words++;
	rc = vsctl_to(argv, fd, said, sizeof(said));
	if (rc == 0 && lseek(fd, 0, SEEK_SET) == 0)
		*out = fdopen(fd, "r");
	if (*out != NULL)
		return 0;
	close(fd);
	return rc < 0 ? rc : -EIO;
}

int ovs_add_port(const char *bridge, const char *port, unsigned int vlan, char *err,
		 size_t err_bytes)
{
	char tag[16], said[300];
	/* What is left of an earlier port goes first, in a transaction of its own: otherwise the
	 * switch sees no change, and keeps using a deleted interface of the same name. */
	const char *const del[] = { VSCTL, "--if-exists", "del-port", port, NULL };
	const char *const add[] = { VSCTL, "--may-exist", "add-port", bridge, port,
				    vlan == 0 ? NULL : tag, NULL };
	int rc;

	snprintf(tag, sizeof(tag), "tag=%u", vlan);
	rc = vsctl(del, said, sizeof(said));
	if (rc == 0)
		rc = vsctl(add, said, sizeof(said));
	if (rc == 0)
		return 0;
	return set_err(err, err_bytes, rc < 0 ? rc : -EIO, "tap '%s': cannot join bridge '%s' "
		       "of Open vSwitch: %s", port, bridge,
		       rc < 0 ? strerror(-rc) : said[0] != '\0' ? said : "no reason given");
}

void ovs_del_port(const char *bridge, const char *port)
{
	/* The switch itself may take its time. */
	const char *const argv[] = { VSCTL, "--no-wait", "--if-exists", "del-port", bridge, port,
				     NULL };
	char said[300];
	int rc = vsctl(argv, said, sizeof(said));

	if (rc != 0)
		qb_log(LOG_WARNING, "tap '%s': cannot leave bridge '%s' of Open vSwitch: %s",
		       port, bridge, rc < 0 ? strerror(-rc) : said);
}
