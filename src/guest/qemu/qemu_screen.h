/* SPDX-License-Identifier: GPL-2.0-or-later */
/* qemu_screen.h - the words for the guest's screen; driver_qemu_screen.c has it listen. */
#ifndef REMUS_QEMU_SCREEN_H
#define REMUS_QEMU_SCREEN_H

#include "qemu_words.h"
#include "vm_config.h"

/* The card, and a VNC server that listens nowhere yet. */
void qemu_screen_words(struct qemu_words *w, const struct vm_config *cfg);

#endif
