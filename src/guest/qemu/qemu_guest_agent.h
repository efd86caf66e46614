/* SPDX-License-Identifier: GPL-2.0-or-later */
/* qemu_guest_agent.h - the guest agent's channel on QEMU's command line.  Pure. */
#ifndef REMUS_QEMU_GUEST_AGENT_H
#define REMUS_QEMU_GUEST_AGENT_H

#include "qemu_cmdline.h"
#include "qemu_words.h"

/* Call it after all other devices: QEMU numbers PCI slots in order, so the others keep their
 * addresses when the key is turned on. */
void qemu_guest_agent_words(struct qemu_words *w, const struct qemu_start *s);

#endif
