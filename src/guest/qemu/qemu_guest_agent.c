/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qemu_guest_agent.c - see qemu_guest_agent.h.
 *
 * A paused QEMU writes nothing from the channel into the guest's memory: the port has no handlers
 * then (set_status() in hw/char/virtio-serial-bus.c; QEMU 7.2, 10.0 and 11.1).
 */
#include "qemu_guest_agent.h"

#include "qemu_places.h"

void qemu_guest_agent_words(struct qemu_words *w, const struct qemu_start *s)
{
	char path[VM_SOCKET_PATH_BYTES];

	if (!s->cfg->guest_agent)
		return;
	qemu_word(w, "-chardev");
	if (!s->trial && vm_config_guest_agent_socket(s->cfg, path)) {
		fputs("socket,id=qga0,server=on,wait=off,path=", w->f);
		qemu_word_value(w, path);
	} else {
		fputs("null,id=qga0", w->f);
	}
	qemu_word_end(w);
	/* Each port adds two queues to every checkpoint, and port 0 is reserved for a console.
	 * qemu_virtio.c says why there are no ioeventfds. */
	qemu_word(w, "-device");
	fprintf(w->f, "virtio-serial-pci,id=qga-bus,max_ports=%u,ioeventfd=off",
		s->cfg->guest_agent_ports != 0 ? s->cfg->guest_agent_ports : 2);
	qemu_place(w, s->cfg, &s->cfg->guest_agent_at);
	qemu_word_end(w);
	qemu_option(w, "-device",
		    "virtserialport,id=qga-port,bus=qga-bus.0,nr=1,chardev=qga0,"
		    "name=org.qemu.guest_agent.0");
}
