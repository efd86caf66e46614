/* SPDX-License-Identifier: GPL-2.0-or-later */
/* distribution.h - where this host's distribution keeps programs, and what it calls packages. */
#ifndef REMUS_DISTRIBUTION_H
#define REMUS_DISTRIBUTION_H

#include <limits.h>
#include <stdbool.h>

/* The executable file that `name` leads to, by PATH if it has no slash.  False: none. */
bool program_path(const char *name, char out[PATH_MAX]);

/* The QEMU of a VM that names none. */
const char *distribution_qemu(void);

enum package { PACKAGE_QEMU, PACKAGE_UEFI, PACKAGE_VIRSH };
const char *distribution_package(enum package what);
/* Where a kernel with PAGEMAP_SCAN is to be had, as advice. */
const char *distribution_newer_kernel(void);

#endif
