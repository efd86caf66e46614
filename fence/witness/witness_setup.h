/* SPDX-License-Identifier: GPL-2.0-or-later */
/* witness_setup.h - witnesses that nobody writes a file for.  0, or -errno with a line. */
#ifndef REMUS_WITNESS_SETUP_H
#define REMUS_WITNESS_SETUP_H

#include "witness_config.h"

/* The configuration of this node's own witness.  Its key is stored if it was derived, so that a
 * new secret of the cluster does not change it.  Free *out in any case. */
int setup_node(struct witness_config **out, char *err, size_t err_bytes);
/* Enters the state directory, which only root can reach, and becomes nobody. */
int setup_confine(struct witness_config *c, char *err, size_t err_bytes);

/* In hexadecimal digits, for setup_join(). */
int setup_print_key(const char *key_file, char *err, size_t err_bytes);
/* Stores the key from standard input, and writes `config` unless it exists. */
int setup_join(const char *config, const char *key_file, char *err, size_t err_bytes);

/* Has systemd run the witness.  -ENOSYS: this host has no systemd. */
int setup_start_unit(bool of_node, char *err, size_t err_bytes);

#endif
