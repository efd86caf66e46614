/* SPDX-License-Identifier: GPL-2.0-or-later */
/* remusctl_serve.c - the command serve, which starts remus-node(8). */
#include <errno.h>
#include <libgen.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "child_run.h"
#include "node/node_files.h"
#include "remusctl.h"
#include "util.h"

/* The one beside this program, so that both are of one build. */
static enum ctl_exit become_service(const struct ctl *ctl, char *err, size_t err_bytes)
{
	char own[PATH_MAX] = "", path[PATH_MAX + 16];

	if (readlink("/proc/self/exe", own, sizeof(own) - 1) < 0)
		return set_err(err, err_bytes, CTL_REFUSED, "/proc/self/exe: %s", strerror(errno));
	snprintf(path, sizeof(path), "%s/remus-node", dirname(own));
	/* NOLINTNEXTLINE(clang-analyzer-optin.taint.GenericTaint): the kernel has named our own file */
	execl(path, "remus-node", "--config-dir", ctl->config_dir,
	      cli.background ? "--background" : nullptr, nullptr);
	return set_err(err, err_bytes, CTL_REFUSED, "cannot run %s: %s: install remus-ha again",
		       path, strerror(errno));
}

/* For the resource agent.  A unit that the administrator has masked stays off. */
static enum ctl_exit start_service(const struct ctl *ctl, char *err, size_t err_bytes)
{
	const char *const argv[] = { "systemctl", "start", "--no-block", "remus-node.service",
				     NULL };

	if (ctl_is_served(ctl->config_dir))
		return CTL_DONE;
	if (mkdir(ctl->config_dir, 0755) < 0 && errno != EEXIST)
		return set_err(err, err_bytes, CTL_REFUSED, "%s: %s", ctl->config_dir,
			       strerror(errno));
	if (access("/run/systemd/system", F_OK) == 0) /* sd_booted(3) */
		return child_run(&(struct child_run){ .argv = argv,
						      .err = CHILD_CAPTURE,
						      .text = err,
						      .text_bytes = err_bytes,
						      .timeout_ms = 5000 }) == 0 ?
			       CTL_DONE :
			       CTL_REFUSED;
	return become_service(ctl, err, err_bytes);
}

enum ctl_exit ctl_serve(const struct ctl *ctl, char *err, size_t err_bytes)
{
	return cli.background ? start_service(ctl, err, err_bytes) :
				become_service(ctl, err, err_bytes);
}
