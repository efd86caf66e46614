/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vnc_password.h - the file that a display's password_file names. */
#ifndef REMUS_VNC_PASSWORD_H
#define REMUS_VNC_PASSWORD_H

#include <stdbool.h>
#include <stddef.h>

#define VNC_PASSWORD_BYTES 64 /* VNC uses only the first eight */

/* The file's first line.  It blocks.  0, or -errno with a line. */
int vnc_password_read(const char *path, char out[VNC_PASSWORD_BYTES], char *err, size_t err_bytes);
/* Leaves the eight bytes that VNC uses, less a letter that they would split.  libvirt refuses more:
 * "only 8 permitted".  False: a letter was split, so the password is another. */
bool vnc_password_cut(char password[VNC_PASSWORD_BYTES]);

#endif
