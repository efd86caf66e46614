/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Nothing vanishes in an import: each key, option, element, attribute and text is changed in turn,
 * and the result has to change too, in a line of the configuration, a note or a refusal.
 */
#include "imported.h"

#ifdef HAVE_LIBXML2
#include <libxml/parser.h>

#include "libvirt_priv.h"
#endif

static unsigned int lost;

/* Takes `before` and `after`. */
static void must_differ(char *before, char *after, const char *what)
{
	if (strcmp(before, after) == 0) {
		print_error("without effect: %s\n", what);
		lost++;
	}
	free(before);
	free(after);
}

/* ---- Proxmox ---- */

#define THROTTLES                                                                        \
	"bps=1 bps_rd=1 bps_wr=1 mbps=1 mbps_rd=1 mbps_wr=1 iops=1 iops_rd=1 iops_wr=1 " \
	"mbps_max=1 mbps_rd_max=1 mbps_wr_max=1 iops_max=1 iops_rd_max=1 iops_wr_max=1 " \
	"bps_max_length=1 bps_rd_length=1 bps_wr_max_length=1 iops_max_length=1 iops_rd_length=1"

/* All of qemu-server 9, each with a value that is not its default.  Missing, because they only
 * describe a snapshot, the file or an image: digest, parent, snaptime, snapstate, runningmachine,
 * runningcpu, running-nets-host-mtu, and the option size. */
static const struct {
	const char *start; /* of a text that each item ends */
	const char *items; /* separated by spaces */
} proxmox[] = {
	{ "",
	  "onboot:1 autostart:1 hotplug:0 hotplug:disk,memory reboot:0 lock:backup cpulimit:1 "
	  "cpuunits:5 memory:64 amd-sev:std intel-tdx:tdx balloon:0 shares:5 keyboard:de "
	  "description:a ostype:win10 ostype:new boot:order=net0 boot:ncd smp:2 sockets:2 numa:1 "
	  "numa0:cpus=0 hugepages:2 keephugepages:1 vcpus:1 acpi:0 agent:1 kvm:0 tdf:1 "
	  "localtime:1 freeze:1 vga:qxl watchdog:ib700 startdate:2006-06-17 startup:order=1 "
	  "template:1 args:-no-hpet args:-snapshot tablet:0 migrate_speed:1 migrate_downtime:1 "
	  "cdrom:none cpu:host vmstate:a:b vmstatestorage:a machine:q35 arch:aarch64 "
	  "smbios1:serial=a protection:1 bios:ovmf bios:new vmgenid:1 hookscript:a:b "
	  "ivshmem:size=1 audio0:device=AC97 spice_enhancements:foldersharing=1 tags:a "
	  "rng0:/dev/hwrng affinity:0 allow-ksm:0 ide3:/a sata5:/a scsi30:/a virtio15:/a "
	  "efidisk0:/a tpmstate0:/a unused9:/a net31:virtio serial0:socket serial3:socket "
	  "parallel0:/dev/parport0 usb0:spice usb1:1-2 hostpci0:01:00 virtiofs0:a citype:nocloud "
	  "ciuser:a cipassword:a ciupgrade:1 cicustom:user=a searchdomain:a nameserver:a "
	  "sshkeys:a ipconfig0:ip=dhcp scsi31:/a net32:virtio serial4:socket efidisk1:/a new:1" },
	{ "scsi0: /a\nscsi1: /b\n", "scsihw:virtio-scsi-single bootdisk:scsi1 boot:order=scsi1" },
	{ "machine: q35\nostype: l26\n", "meta:creation-qemu=8.0.2" },
	{ "scsi0: /a,",
	  "media=cdrom snapshot=1 cache=none format=qcow2 backup=0 replicate=0 rerror=stop "
	  "werror=stop aio=native discard=on detect_zeroes=0 serial=a shared=1 iothread=1 "
	  "product=a vendor=a model=a queues=2 ro=1 scsiblock=1 ssd=1 wwn=0x1 cyls=1 heads=1 "
	  "secs=1 trans=lba import-from=/b /b new=1 " THROTTLES },
	{ "bios: ovmf\nefidisk0: /a.fd,", "efitype=4m ms-cert=2023 new=1" },
	{ "bios: ovmf\nefidisk0: /a.fd,efitype=4m,", "pre-enrolled-keys=1 format=qcow2" },
	{ "tpmstate0: /a,", "version=v2.0 new=1" },
	{ "net0: virtio,bridge=a,",
	  "macaddr=02:00:00:00:00:01 queues=2 rate=0.5 tag=2 trunks=2;3 firewall=1 link_down=1 "
	  "mtu=9000 host-tunnel=1 new=1" },
	{ "cpu: host,", "reported-model=kvm64 hidden=1 hv-vendor-id=a flags=+aes flags=aes "
			"guest-phys-bits=40 phys-bits=40 phys-bits=host level=7 new=1" },
	{ "machine: q35,", "viommu=intel aw-bits=39 enable-s3=1 enable-s4=1 new=1" },
	{ "vga: std,", "memory=64 clipboard=vnc new=1" },
	{ "agent: 1,", "fstrim_cloned_disks=1 freeze-fs=0 freeze-fs-on-backup=0 type=isa new=1" },
	{ "rng0: /dev/urandom,", "max_bytes=1 period=1 new=1" },
	{ "watchdog: i6300esb,", "action=pause new=1" },
	{ "memory: 64,", "new=1" },
	{ "boot: order=scsi0,", "new=1" },
	{ "smbios1: sku=YQ==,", "uuid=a manufacturer=a product=a version=a serial=a family=a "
				"base64=1 new=1" },
};

static char *proxmox_with(const char *start, const char *item)
{
	char text[512];

	snprintf(text, sizeof(text), "name: web\ncores: 2\n%s%s\n", start, item);
	return imported(text, NULL);
}

static void each_key_and_option_of_proxmox_counts(void **state)
{
	(void)state;
	lost = 0;
	for (size_t i = 0; i < ARRAY_LEN(proxmox); i++) {
		char *items = strdup(proxmox[i].items), *rest = items;
		char *plain = proxmox_with(proxmox[i].start, "");

		assert_null(strstr(plain, "refused: "));
		for (const char *item; (item = strsep(&rest, " ")) != NULL;)
			must_differ(strdup(plain), proxmox_with(proxmox[i].start, item), item);
		free(plain);
		free(items);
	}
	assert_int_equal(lost, 0);
}

/* ---- libvirt ---- */

#ifdef HAVE_LIBXML2
struct domain {
	xmlDoc *doc;
	char *plain; /* its import as it is */
};

static char *result(const struct domain *d)
{
	xmlChar *xml;
	char *got;
	int bytes;

	xmlDocDumpMemory(d->doc, &xml, &bytes);
	got = imported((const char *)xml, NULL);
	xmlFree(xml);
	return got;
}

/* These only put the disks in order, which the next value need not change. */
static bool is_rank(const char *path)
{
	return strstr(path, "disk/boot@order=") != NULL || strstr(path, "disk/target@dev=") != NULL;
}

/* `d` has just been changed at `n`, or at its attribute `a`. */
static void must_count(const struct domain *d, const xmlNode *n, const xmlAttr *a)
{
	char path[LIBVIRT_PATH_BYTES];

	libvirt_path(n, a, path);
	if (!libvirt_is_harmless(path) && !is_rank(path))
		must_differ(strdup(d->plain), result(d), path);
}

/* The text or attribute value `text` gets another one: the next number, or one more letter. */
static void change_value(const struct domain *d, const xmlNode *n, const xmlAttr *a, xmlNode *text)
{
	xmlChar *was = xmlNodeGetContent(text);
	char now[256], *end;
	unsigned long number = strtoul((const char *)was, &end, 0);

	if (*end == '\0')
		snprintf(now, sizeof(now), "%lu", number + 1);
	else
		snprintf(now, sizeof(now), "%sx", (const char *)was);
	xmlNodeSetContent(text, (const xmlChar *)now);
	must_count(d, n, a);
	xmlNodeSetContent(text, was);
	xmlFree(was);
}

static void add_unknown(const struct domain *d, xmlNode *n)
{
	xmlAttr *a = xmlNewProp(n, (const xmlChar *)"unheard", (const xmlChar *)"of");
	xmlNode *child;

	must_count(d, n, a);
	xmlRemoveProp(a);
	child = xmlNewChild(n, NULL, (const xmlChar *)"unheard", NULL);
	must_count(d, child, NULL);
	xmlUnlinkNode(child);
	xmlFreeNode(child);
}

/* The comment <!--whole--> before an element says that one note covers all that is in it.  Then
 * the element as a whole has to count. */
static bool counts_as_a_whole(const struct domain *d, xmlNode *n)
{
	xmlNode *comment = n->prev;
	char path[LIBVIRT_PATH_BYTES];

	if (comment == NULL || comment->type != XML_COMMENT_NODE ||
	    strcmp((const char *)comment->content, "whole") != 0)
		return false;
	libvirt_path(n, NULL, path);
	xmlUnlinkNode(n);
	must_differ(strdup(d->plain), result(d), path);
	xmlAddNextSibling(comment, n);
	return true;
}

static void change_all(const struct domain *d, xmlNode *n)
{
	char path[LIBVIRT_PATH_BYTES];

	libvirt_path(n, NULL, path);
	if (libvirt_is_harmless(path) || counts_as_a_whole(d, n))
		return;
	add_unknown(d, n);
	for (xmlAttr *a = n->properties; a != NULL; a = a->next)
		change_value(d, n, a, a->children);
	if (n->children != NULL && xmlFirstElementChild(n) == NULL)
		change_value(d, n, NULL, n->children);
	for (xmlNode *c = xmlFirstElementChild(n); c != NULL; c = xmlNextElementSibling(c))
		change_all(d, c);
}

static void each_element_and_attribute_of_libvirt_counts(void **state)
{
	static const char *const files[] = { "everything-q35.xml", "everything-pc.xml" };
	const char *top = getenv("top_srcdir");

	(void)state;
	lost = 0;
	for (size_t i = 0; i < ARRAY_LEN(files); i++) {
		char path[4096];
		struct domain d;

		snprintf(path, sizeof(path), "%s/tests/import/data/%s", top == NULL ? "." : top,
			 files[i]);
		d.doc = xmlReadFile(path, NULL, XML_PARSE_NONET | XML_PARSE_NOBLANKS);
		assert_non_null(d.doc);
		d.plain = result(&d);
		if (strstr(d.plain, "refused: ") != NULL)
			fail_msg("%s", d.plain);
		change_all(&d, xmlDocGetRootElement(d.doc));
		free(d.plain);
		xmlFreeDoc(d.doc);
	}
	assert_int_equal(lost, 0);
}
#endif

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_key_and_option_of_proxmox_counts),
#ifdef HAVE_LIBXML2
		cmocka_unit_test(each_element_and_attribute_of_libvirt_counts),
#endif
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
