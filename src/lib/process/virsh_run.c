/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "virsh_run.h"

#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "read_file.h"
#include "util.h"

constexpr size_t OUTPUT_BYTES_MAX = 4 << 20; /* libvirt's limit for a string: REMOTE_STRING_MAX */

/* virsh opens /dev/stdin anew, and so reads from the start. */
static int run(const struct virsh_call *c, FILE *in, int out, char *said, size_t said_bytes)
{
	const char *argv[16] = { "env",	      "LC_ALL=C",
				 "virsh",     "--quiet",
				 "--connect", c->uri != nullptr ? c->uri : "qemu:///system" };

	for (size_t i = 0; c->args[i] != nullptr; i++)
		argv[6 + i] = c->args[i];
	if (c->write != nullptr)
		c->write(in, c->ctx);
	if (fflush(in) != 0 || ferror(in))
		return -ENOMEM;

	const int status = child_run(&(struct child_run){ .argv = argv,
							  .in = fileno(in),
							  .out = out,
							  .err = CHILD_CAPTURE,
							  .text = said,
							  .text_bytes = said_bytes,
							  .fd3 = c->fd3,
							  .timeout_ms = c->timeout_ms });

	if (status == W_EXITCODE(CHILD_NOT_FOUND, 0))
		return -ENOENT;
	return status > 0 ? -EIO : status;
}

int virsh_run(const struct virsh_call *call, char **out, char *err, size_t err_bytes)
{
	const int in = memfd_create("virsh", MFD_CLOEXEC), fd = memfd_create("virsh", MFD_CLOEXEC);
	FILE *input = in < 0 || fd < 0 ? nullptr : fdopen(in, "w");
	char said[512] = "";
	int rc = input == nullptr ? -ENOMEM : run(call, input, fd, said, sizeof(said));

	if (out != nullptr)
		*out = nullptr;
	if (rc == 0 && out != nullptr)
		rc = lseek(fd, 0, SEEK_SET) < 0 ?
			     -errno :
			     read_to_end(fd, OUTPUT_BYTES_MAX, out, &(size_t){});
	if (input != nullptr)
		(void)fclose(input); /* it was flushed */
	else if (in >= 0)
		close(in);
	if (fd >= 0)
		close(fd);
	for (char *end; (end = strchr(said, '\n')) != nullptr;)
		*end = end[1] != '\0' ? ' ' : '\0';
	return rc == 0 ? 0 :
			 set_err(err, err_bytes, rc, "'virsh %s' failed: %s", call->args[0],
				 rc == -EIO ? said : strerror(-rc));
}
