/* SPDX-License-Identifier: GPL-2.0-or-later */
/* virsh.h - this host's libvirt, through virsh.  Each failure comes with a line.  The library is not linked:
 * its calls cannot be timed out, and remusctl also runs on hosts without it. */
#ifndef REMUS_VIRSH_H
#define REMUS_VIRSH_H

#include <jansson.h>

#include "child_run.h"

#define UUID_LEN 36

/* Its standard output, from malloc(); or NULL. */
char *virsh(const char *const *args, char *err, size_t err_bytes);
/* Does its output have `text`, or for NULL anything?  1, 0, or -errno. */
int virsh_prints(const char *const *args, const char *text, char *err, size_t err_bytes);
/* Does `xpath` find something in the domain's XML?  1, 0, or -errno. */
int virsh_has(const char *uuid, const char *xpath, char *err, size_t err_bytes);
/* Is it a domain of remus-libvirt(7)? */
bool virsh_is_view(const char *uuid);
/* These return 0 or -errno. */
int virsh_do(const char *const *args, char *err, size_t err_bytes);
/* "": there is no such domain. */
int virsh_find(const char *name, char uuid[UUID_LEN + 1], char *err, size_t err_bytes);
/* A QMP command; *value, unless NULL, gets what it returns.  `fd` goes with it, unless it is 0 (libvirt 8.2). */
int virsh_qmp(const char *uuid, const char *command, int fd, json_t **value, char *err,
	      size_t err_bytes);
/* -EPROTO: QEMU has another RunState. */
int virsh_qemu_is(const char *uuid, const char *state, char *err, size_t err_bytes);

#endif
