/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * libvirt_live.c - what a running guest has, and remusd cannot give it.
 *
 * This list names the cause before anything is changed.  It need not be complete: QEMU refuses to
 * load the state of other hardware, and the guest then stays where it is.
 */
#include <libxml/xpath.h>

#include "libvirt_priv.h"
#include "util.h"

#define AGENT "channel[target/@name='org.qemu.guest_agent.0']"

static const struct libvirt_finding obstacles[] = {
	{ "devices/graphics[@type='spice'] | devices/*[@type='spicevmc']", "SPICE" },
	{ "devices/redirdev", "USB redirection" },
	{ "devices/sound", "the sound card" },
	{ "devices/tpm", "the TPM" },
	{ "devices/filesystem", "a shared folder" },
	{ "devices/smartcard", "the smart card" },
	{ "devices/hub", "a USB hub" },
	{ "devices/vsock", "<vsock>" },
	{ "devices/shmem", "<shmem>" },
	{ "devices/iommu", "<iommu>" },
	{ "devices/crypto", "<crypto>" },
	{ "devices/parallel | devices/serial[2]", "a second serial or a parallel port" },
	{ "devices/video[2] | devices/video/model[@heads>1 or not(@type='none' or "
	  "(@type='vga' and @vram=16384) or (@type='virtio' and not(acceleration[@accel3d='yes'])))]",
	  "a video card other than one plain vga or virtio" },
	{ "count(devices/channel[@type!='spicevmc']) > count(devices/" AGENT ") or "
	  "devices/console/target[@type='virtio'] or "
	  "(devices/controller[@type='virtio-serial'] and not(devices/" AGENT "))",
	  "a virtio serial port other than the guest agent's" },
	{ "currentMemory < memory or devices/memballoon[@freePageReporting='on' or @autodeflate='on']",
	  "a balloon that takes memory from the guest" },
	{ "maxMemory | cpu/numa | devices/memory", "NUMA cells or memory modules" },
	{ "memory mod 2048 != 0", "a memory size that is no multiple of 2 MiB" },
	{ "vcpu[@current < .]", "vCPUs that are not plugged in" },
	{ "features/hyperv[@mode!='custom'] | features/hyperv/synic[@state='on']",
	  "Hyper-V's SynIC" },
	{ "cpu/feature[@name='invtsc'][@policy='require'] | cpu[@migratable='off']",
	  "a CPU that QEMU cannot migrate" },
	{ "cpu/maxphysaddr", "<maxphysaddr>" },
	{ "not(features/acpi)", "a machine without ACPI" },
	{ "devices/controller[@type='usb'][@index>0 or not(@model='qemu-xhci' or @model='piix3-uhci' or "
	  "@model='none' or (starts-with(@model,'ich9') and address/@slot='0x1d'))]",
	  "a USB controller other than qemu-xhci or the chipset's" },
	{ "devices/controller[@type='scsi'][@index>0 or @model!='virtio-scsi' or "
	  "not(../disk/target[@bus='scsi'])]",
	  "a SCSI controller other than one virtio-scsi with disks" },
	{ "devices/disk/target[not(@bus='virtio' or @bus='scsi' or @bus='sata' or @bus='ide')]",
	  "a floppy, USB or NVMe disk" },
	{ "devices/disk/transient", "a transient disk" },
	{ "devices/*/driver[(@queues>1 and not(parent::interface)) or "
	  "@queue_size or @rx_queue_size or @packed='on' or @iommu='on']",
	  "a virtio device with its own queue settings" },
	{ "sum(devices/interface/driver/@queues[.>1])>64", "more than 64 queues of NICs" },
	{ "devices/interface/mtu", "a NIC with <mtu>" },
	{ "devices/interface/model[not(@type='virtio' or @type='e1000' or @type='e1000e' or "
	  "@type='rtl8139')]",
	  "a NIC other than virtio, e1000, e1000e or rtl8139" },
};

void libvirt_tell_found(struct libvirt *v, xmlNode *domain, const struct libvirt_finding *findings,
			size_t n, void (*tell)(struct import_machine *m, const char *what))
{
	xmlXPathContext *x = xmlXPathNewContext(domain->doc);

	for (size_t i = 0; i < n; i++) {
		xmlXPathObject *found =
			xmlXPathNodeEval(domain, (const xmlChar *)findings[i].path, x);

		if (found == NULL)
			v->m->failed = -ENOMEM;
		else if (xmlXPathCastToBoolean(found))
			tell(v->m, findings[i].what);
		xmlXPathFreeObject(found);
	}
	xmlXPathFreeContext(x);
}

static void needs_reboot(struct import_machine *m, const char *what)
{
	import_needs_reboot(m, "%s", what);
}

void libvirt_live(struct libvirt *v, xmlNode *domain)
{
	libvirt_tell_found(v, domain, obstacles, ARRAY_LEN(obstacles), needs_reboot);
}
