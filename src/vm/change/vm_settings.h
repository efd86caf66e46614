/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_settings.h - do both nodes have the settings of vm_config_common.h in common (S11)?
 *
 * The primary compares those in force, which a takeover would use, and those in the files, which
 * any restart of a remusd puts in force.  It sets FITNESS_SETTINGS.  A peer of 0.5.0 sends only its
 * file.
 */
#ifndef REMUS_VM_SETTINGS_H
#define REMUS_VM_SETTINGS_H

struct vm;

/* When the file has been read, so that those in force go to the peer with its values. */
void vm_settings_publish(struct vm *vm);
/* Once a second. */
void vm_settings_check(struct vm *vm);
/* When the peer's settings have changed. */
void vm_settings_judge(struct vm *vm);

#endif
