/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "qemu_nics.h"

#include <stdio.h>
#include <string.h>

#include "qemu_places.h"
#include "vm_config_hotplug.h"

static const char *const models[] = {
	[VM_NIC_VIRTIO] = "virtio-net-pci",
	[VM_NIC_E1000E] = "e1000e",
	[VM_NIC_E1000] = "e1000",
	[VM_NIC_RTL8139] = "rtl8139",
};

static unsigned int fd_after(const struct qemu_nic_fds *given, unsigned int queue)
{
	if (queue > 0)
		return QEMU_FD_QUEUES + given->queues + queue;
	return given->cards == 0 ? QEMU_FD_NET : QEMU_FD_NETS + given->cards - 1;
}

void qemu_nic_pass(struct qemu_nic_fds *given, const struct vm_nic *n, int socket, int fd[QEMU_FD_END])
{
	for (unsigned int q = 0; q == 0 || q < n->queues; q++)
		fd[fd_after(given, q)] = socket;
	given->cards++;
	given->queues += n->queues;
}

static unsigned int queue_fd(const struct vm_config *c, unsigned int card, unsigned int queue)
{
	struct qemu_nic_fds given = { 0 };

	while (given.cards < card)
		given.queues += c->nic[given.cards++].queues;
	return fd_after(&given, queue);
}

unsigned int qemu_nic_id(const struct vm_config *c, unsigned int card)
{
	unsigned int id = 0;

	if (vm_nic_removable(c, &c->nic[card]))
		return qemu_place_id(&c->nic[card].at);
	while (card-- > 0)
		id += !vm_nic_removable(c, &c->nic[card]);
	return id;
}

static bool uses_taps(const struct qemu_start *s)
{
	return !s->have_net && s->cfg->gate != NULL && strcmp(s->cfg->gate, "plug") == 0;
}

bool qemu_nics_there(const struct qemu_start *s)
{
	return s->cfg->nics > 0 && (s->have_net || uses_taps(s));
}

static void netdev(struct qemu_words *w, const struct qemu_start *s, unsigned int i)
{
	unsigned int id = qemu_nic_id(s->cfg, i), queues = s->cfg->nic[i].queues;

	if (s->cfg->nic[i].offload && (s->trial ? !s->dry : s->have_net)) { /* tap_preload.c */
		qemu_word(w, "-netdev");
		fprintf(w->f, "tap,id=net%u,%s=%u", id, queues == 0 ? "fd" : "fds", queue_fd(s->cfg, i, 0));
		for (unsigned int q = 1; q < queues; q++)
			fprintf(w->f, ":%u", queue_fd(s->cfg, i, q));
		qemu_word_end(w);
	} else if (s->trial) {
		qemu_option(w, "-netdev", "hubport,id=net%u,hubid=%u", id, i);
	} else if (s->have_net) {
		qemu_option(w, "-netdev", "dgram,id=net%u,local.type=fd,local.str=%u", id,
			    queue_fd(s->cfg, i, 0));
	} else {
		qemu_word(w, "-netdev");
		fprintf(w->f, "tap,id=net%u,script=no,downscript=no,vhost=off,ifname=", id);
		qemu_word_value(w, s->cfg->nic[i].tap);
		if (queues != 0)
			fprintf(w->f, ",queues=%u", queues);
		qemu_word_end(w);
	}
}

/* A guest that comes from libvirt has seen the address of an option ROM.  Others need none. */
static void device(struct qemu_words *w, const struct vm_config *c, unsigned int i)
{
	const struct vm_nic *n = &c->nic[i];
	unsigned int id = qemu_nic_id(c, i);

	qemu_word(w, "-device");
	fprintf(w->f, "%s,id=nic%u,netdev=net%u,%smac=%s", models[n->model], id, id,
		n->rom ? "" : "romfile=,", n->mac);
	for (unsigned int k = 0; k < VM_OFFLOADS; k++)
		if ((n->without >> k & 1) != 0)
			fprintf(w->f, ",%s=off", vm_offloads[k]);
	if (n->queues != 0) /* as libvirt's qemuBuildNicDevProps() */
		fprintf(w->f, ",mq=on,vectors=%u", 2 * n->queues + 2);
	qemu_place(w, c, &n->at);
	qemu_word_end(w);
}

void qemu_nic_words(struct qemu_words *w, const struct qemu_start *s, unsigned int card)
{
	netdev(w, s, card);
	device(w, s->cfg, card);
}

void qemu_nics_words(struct qemu_words *w, const struct qemu_start *s)
{
	for (unsigned int i = 0; qemu_nics_there(s) && i < s->cfg->nics; i++)
		qemu_nic_words(w, s, i);
}

void qemu_nic_in_common(const struct vm_config *c, unsigned int card, char *out, size_t bytes)
{
	const struct vm_nic *n = &c->nic[card];

	out[0] = '\0';
	if (card > 0 || n->model != VM_NIC_VIRTIO || n->at.given || n->offload || n->rom)
		snprintf(out, bytes, "nic %s %s %d %x:%x.%x%s%s", models[n->model], n->mac,
			 n->at.given, n->at.bus, n->at.slot, n->at.function,
			 n->offload ? " offload" : "", n->rom ? " rom" : "");
	if (n->queues != 0)
		snprintf(out + strlen(out), bytes - strlen(out), " queues %u", n->queues);
	if (n->without != 0)
		snprintf(out + strlen(out), bytes - strlen(out), " without %x", n->without);
}
