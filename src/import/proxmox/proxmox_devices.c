/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * proxmox_devices.c - processors, network cards and small devices, at the places that Proxmox
 * gives them.
 *
 * On i440FX its bus pci.0 is the machine's own.  On q35 it has four bridges behind another one
 * at 1e.0, which the guest finds after the buses of four ports at 1c: pci.0 is bus 6 there.
 */
#include <errno.h>
#include <gnutls/gnutls.h>
#include <stdlib.h>
#include <string.h>

#include "config_value.h"
#include "proxmox_priv.h"
#include "shell_word.h"
#include "util.h"

#define Q35_PORTS 4
#define Q35_BRIDGE 5 /* the one at 1e.0; the four are behind it */

/* ---- places ---- */

struct vm_place pve_place(struct pve *p, unsigned int bus, unsigned int slot)
{
	p->bridge[bus] = true;
	return (struct vm_place){
		.given = true, .bus = p->q35 ? Q35_BRIDGE + 1 + bus : bus, .slot = slot,
	};
}

static void place_words(struct pve *p, unsigned int bus, unsigned int slot, char out[48])
{
	struct vm_place at = pve_place(p, bus, slot);

	if (at.bus == 0)
		p->m->slots |= UINT32_C(1) << slot;
	snprintf(out, 48, ",bus=pci.%u,addr=0x%x", at.bus, slot);
}

static void q35_bridges(struct pve *p)
{
	unsigned int last = 0;

	for (unsigned int i = 0; i < PVE_BRIDGES; i++)
		last = p->bridge[i] ? i + 1 : last;
	if (last == 0)
		return;
	for (unsigned int i = 0; i < Q35_PORTS; i++)
		import_arg(p->m, "-device", "pcie-root-port,id=pci.%u,port=%u,chassis=%u,"
			   "bus=pcie.0,addr=0x1c.0x%x,multifunction=on", i + 1, i + 1, i + 1, i);
	import_arg(p->m, "-device", "i82801b11-bridge,id=pci.%u,bus=pcie.0,addr=0x1e", Q35_BRIDGE);
	for (unsigned int i = 0; i < last; i++)
		import_arg(p->m, "-device",
			   "pci-bridge,id=pci.%u,chassis_nr=%u,bus=pci.%u,addr=0x%x",
			   Q35_BRIDGE + 1 + i, i + 1, Q35_BRIDGE, i + 1);
}

static void pc_bridges(struct pve *p)
{
	static const unsigned int slots[PVE_BRIDGES] = { 0, 0x1e, 0x1f, 0x05 };

	p->bridge[1] = p->bridge[1] || p->bridge[2]; /* the guest numbers it before the other */
	for (unsigned int i = 1; i < PVE_BRIDGES; i++) {
		if (!p->bridge[i])
			continue;
		p->m->slots |= UINT32_C(1) << slots[i];
		import_arg(p->m, "-device",
			   "pci-bridge,id=pci.%u,chassis_nr=%u,bus=pci.0,addr=0x%x", i, i,
			   slots[i]);
	}
}

void pve_bridges(struct pve *p)
{
	size_t args = p->m->args;

	if (p->q35)
		q35_bridges(p);
	else
		pc_bridges(p);
	import_args_first(p->m, args);
}

/* ---- processors ---- */

/* Models that only Proxmox knows: $builtin_models_by_arch in CPUConfig.pm. */
#define V2 "qemu64,popcnt=on,pni=on,sse4.1=on,sse4.2=on,ssse3=on"
#define V3 V2 ",aes=on,avx=on,avx2=on,bmi1=on,bmi2=on,f16c=on,fma=on,abm=on,movbe=on,xsave=on"
static const struct {
	const char *name, *words;
} models[] = {
	{ "host", "max" }, /* the same under KVM, and known without it too */
	{ "kvm64", "kvm64,lahf-lm=on,sep=on" },
	{ "x86-64-v2", V2 },
	{ "x86-64-v2-AES", V2 ",aes=on" },
	{ "x86-64-v3", V3 },
	{ "x86-64-v4", V3 ",avx512f=on,avx512bw=on,avx512cd=on,avx512dq=on,avx512vl=on" },
};

static void add(char *words, size_t bytes, const char *more)
{
	size_t n = strlen(words);

	if (n + strlen(more) < bytes)
		strcpy(words + n, more);
}

/* "+aes;-pcid" */
static void flags(struct pve *p, const char *cpu, char *words, size_t bytes)
{
	char text[1024], flag[80], *save = NULL;

	pve_part(cpu, "flags", text, sizeof(text));
	for (char *f = strtok_r(text, ";", &save); f != NULL; f = strtok_r(NULL, ";", &save)) {
		if (f[0] != '+' && f[0] != '-') {
			import_left_out(p->m, "the flag %s of cpu: it has neither + nor -", f);
			continue;
		}
		snprintf(flag, sizeof(flag), ",%.60s=%s", f + 1, f[0] == '+' ? "on" : "off");
		add(words, bytes, flag);
	}
}

/* get_hyperv_enlightenments() */
static void hyperv(const struct pve *p, char *words, size_t bytes)
{
	if (p->windows < 6 || (p->windows < 8 && p->m->firmware != NULL))
		return;
	add(words, bytes, ",hv-spinlocks=0x1fff,hv-vapic=on,hv-time=on,hv-reset=on,hv-vpindex=on,"
	    "hv-runtime=on");
	if (p->windows >= 7)
		add(words, bytes, ",hv-relaxed=on,hv-synic=on,hv-stimer=on,hv-ipi=on");
}

/* Options that QEMU has under the same name. */
static void cpu_numbers(struct pve *p, char *words, size_t bytes)
{
	static const char *const names[] = { "phys-bits", "guest-phys-bits", "level" };
	char text[48];

	for (size_t i = 0; i < ARRAY_LEN(names); i++) {
		if (pve_part(pve_get(p, "cpu", ""), names[i], text, sizeof(text))[0] == '\0')
			continue;
		if (i == 0 && strcmp(text, "host") == 0)
			strcpy(text, ",host-phys-bits=on");
		else
			snprintf(text, sizeof(text), ",%s=%u", names[i],
				 pve_option_number(p, "cpu", names[i], UINT32_MAX, 0));
		add(words, bytes, text);
	}
}

static void cpu_model(struct pve *p)
{
	const char *cpu = pve_get(p, "cpu", "kvm64");
	char type[64], part[32], words[IMPORT_VALUE_MAX];

	pve_main_part(cpu, "cputype", type, sizeof(type));
	if (strncmp(type, "custom-", 7) == 0) {
		import_changed(p->m, "cpu %s: it is defined in Proxmox's cpu-models.conf; the "
				     "guest has the host's CPU now", type);
		strcpy(type, "host");
	}
	snprintf(words, sizeof(words), "%s", type[0] == '\0' ? "kvm64" : type);
	for (size_t i = 0; i < ARRAY_LEN(models); i++)
		if (strcmp(models[i].name, words) == 0)
			snprintf(words, sizeof(words), "%s", models[i].words);
	flags(p, cpu, words, sizeof(words));
	hyperv(p, words, sizeof(words));
	cpu_numbers(p, words, sizeof(words));
	if (pve_option_on(p, "cpu", "hidden", false))
		add(words, sizeof(words), ",kvm=off");
	if (pve_part(cpu, "hv-vendor-id", part, sizeof(part))[0] != '\0') {
		add(words, sizeof(words), ",hv-vendor-id=");
		add(words, sizeof(words), part);
	}
	if (strcmp(words, "max") != 0)
		import_arg(p->m, "-cpu", "%s", words);
}

void pve_processors(struct pve *p)
{
	unsigned int sockets = (unsigned int)atoi(pve_get(p, "sockets", pve_get(p, "smp", "1")));
	unsigned int cores = (unsigned int)atoi(pve_get(p, "cores", "1"));
	unsigned int all = sockets * cores, now = (unsigned int)atoi(pve_get(p, "vcpus", "0"));

	if (now > 0 && now < all)
		import_changed(p->m, "vcpus: the guest has the %u that were plugged in, of up to "
				     "%u, because remusd cannot hot-plug CPUs",
				     now, all);
	import_cpus(p->m, now > 0 && now < all ? now : all, sockets, cores, 1);
	if (strcmp(pve_get(p, "bios", "seabios"), "ovmf") == 0)
		import_keep(p->m, &p->m->firmware, "uefi");
	cpu_model(p);
	if (strcmp(pve_get(p, "kvm", "1"), "0") == 0)
		import_changed(p->m, "kvm: 0: Proxmox emulated the CPU, but the guest now uses KVM if "
				     "the host has it; write accel = tcg to keep the emulation");
}

/* ---- network cards ---- */

/* "virtio=BC:24:11:30:8A:77,bridge=vmbr0", or "model=virtio,macaddr=..." */
static void model_and_mac(struct pve *p, const char *key, const char *value, struct import_nic *n)
{
	static const struct {
		const char *name;
		enum vm_nic_model model;
	} all[] = {
		{ "virtio", VM_NIC_VIRTIO }, { "e1000e", VM_NIC_E1000E }, { "e1000", VM_NIC_E1000 },
		{ "rtl8139", VM_NIC_RTL8139 }, { "e1000-82540em", VM_NIC_E1000 },
	};
	static const char *const names[] = {
		"virtio", "e1000", "e1000e", "rtl8139", "vmxnet3", "e1000-82540em", "e1000-82544gc",
		"e1000-82545em", "i82551", "i82557b", "i82559er", "ne2k_isa", "ne2k_pci", "pcnet",
	};
	char model[32], mac[32], text[32];

	pve_part(value, "model", model, sizeof(model));
	pve_part(value, "macaddr", mac, sizeof(mac));
	if (model[0] == '\0')
		pve_part(value, NULL, model, sizeof(model));
	for (size_t i = 0; model[0] == '\0' && i < ARRAY_LEN(names); i++)
		if (pve_part(value, names[i], text, sizeof(text))[0] != '\0') {
			snprintf(model, sizeof(model), "%s", names[i]);
			memcpy(mac, text, sizeof(mac));
		}
	if (parse_mac(mac, n->mac) < 0)
		import_changed(p->m, "%s has no valid MAC address: it gets one derived from the "
				     "VM's name", key);
	for (size_t i = 0; i < ARRAY_LEN(all); i++) {
		if (strcmp(all[i].name, model) == 0) {
			n->model = all[i].model;
			return;
		}
	}
	n->model = VM_NIC_E1000;
	import_changed(p->m, "%s of model %s: it is e1000 now, which nearly every system has a "
			     "driver for", key, model);
}

static void lost_settings(struct pve *p, const char *key, const char *value,
			  const struct import_nic *n)
{
	char text[64];

	if (pve_option_on(p, key, "firewall", false))
		import_unguarded(p->m, GUARD_FILTER, "firewall of %s: write its rules as a network "
				 "filter of libvirt, and add filter=NAME to the nic line", key);
	if (pve_part(value, "trunks", text, sizeof(text))[0] != '\0')
		import_unguarded(p->m, GUARD_VLAN, "trunks of %s: a NIC can be in only one VLAN; "
				 "give the guest a NIC for each", key);
	if (pve_option_on(p, key, "link_down", false) && n->bridge[0] == '\0')
		import_unguarded(p->m, GUARD_FILTER, "link_down of %s: write link=down together "
				 "with bridge=", key);
	if (strcmp(pve_part(value, "mtu", text, sizeof(text)), "0") > 0)
		import_left_out(p->m, "mtu of %s: set it in the guest, and at the bridge", key);
	/* Proxmox calls its plain bridges vmbrN, unless the owner chose a name. */
	if (n->bridge[0] != '\0' && strncmp(n->bridge, "vmbr", 4) != 0)
		import_unguarded(p->m, GUARD_NETWORK, "the VLAN and isolation of %s, if that is a "
				 "VNet: see /etc/pve/sdn/vnets.cfg, and add vlan= or isolated=on to "
				 "the nic line of %s", n->bridge, key);
}

static void card(struct pve *p, const char *key, const char *value, unsigned int i)
{
	struct import_nic *n = import_nic(p->m);
	char text[64];

	if (n == NULL)
		return;
	model_and_mac(p, key, value, n);
	pve_part(value, "bridge", text, sizeof(text));
	if (ifname_ok(text))
		snprintf(n->bridge, sizeof(n->bridge), "%.15s", text);
	else
		import_changed(p->m, "%s has no bridge, but Proxmox's NAT: it is disconnected "
			       "until you add bridge= to its nic line", key);
	n->vlan = pve_option_number(p, key, "tag", 4094, 0);
	if (n->vlan != 0 && n->bridge[0] == '\0')
		import_unguarded(p->m, GUARD_VLAN, "tag=%u of %s: write vlan= together with bridge=",
				 n->vlan, key);
	lost_settings(p, key, value, n);
	pve_nic_limits(p, key, n);
	import_nic_queues(p->m, n, pve_option_number(p, key, "queues", 64, 1), key);
	n->guards.unplugged = pve_option_on(p, key, "link_down", false) && n->bridge[0] != '\0';
	n->at = i < 6 ? pve_place(p, 0, 18 + i) : pve_place(p, 1, i - 5);
}

/* ---- small devices ---- */

static void screen(struct pve *p)
{
	const char *vga = pve_get(p, "vga", "");
	char type[32];

	pve_main_part(vga, "type", type, sizeof(type));
	if (type[0] == '\0' && p->windows == 5) /* get_vga_properties() */
		strcpy(type, "cirrus");
	if (strcmp(type, "none") == 0 || strncmp(type, "serial", 6) == 0)
		return;
	p->m->screen = true;
	import_lock_screen(p->m, "needed a login to Proxmox");
	p->m->screen_at = (struct vm_place){ .given = true, .slot = p->q35 ? 1 : 2 };
	if (type[0] != '\0' && strcmp(type, "std") != 0)
		import_changed(p->m, "vga %s: it is QEMU's standard VGA now, by VNC, which needs "
				     "no extra driver", type);
}

static void serials(struct pve *p)
{
	const char *first = pve_get(p, "serial0", NULL);

	p->m->console = first != NULL;
	if (first != NULL && strcmp(first, "socket") != 0)
		import_changed(p->m,
			       "serial0 was the host's %s: it is at 'remusctl console %s' now",
			       first, p->m->name);
	for (int i = 1; i < 4; i++) {
		char key[16];

		snprintf(key, sizeof(key), "serial%d", i);
		if (pve_get(p, key, NULL) != NULL)
			import_left_out(p->m, "%s: the guest has one serial port", key);
	}
}

static void usb(struct pve *p, const char *key, const char *value)
{
	if (strstr(value, "spice") != NULL)
		import_left_out(p->m, "%s: USB by SPICE: there is no SPICE", key);
	else
		import_refuse(p->m, "%s (%s) is a USB device of the host, which cannot fail over: "
				    "use it over the network (usbip, or a device server), and "
				    "remove this line", key, value);
}

static void tablet(struct pve *p)
{
	if (strcmp(pve_get(p, "tablet", p->m->screen ? "1" : "0"), "0") == 0)
		return;
	import_flag(p->m, "-usb");
	import_arg(p->m, "-device", "usb-tablet,id=tablet,bus=usb-bus.0,port=1");
}

static void rng(struct pve *p, const char *value)
{
	unsigned int bytes = pve_option_number(p, "rng0", "max_bytes", INT32_MAX, 1024);
	char source[128], place[48], limit[64] = "";

	if (value == NULL)
		return;
	pve_main_part(value, "source", source, sizeof(source));
	if (strcmp(source, "/dev/random") != 0 && strcmp(source, "/dev/urandom") != 0) {
		import_changed(p->m, "rng0 read the host's %s: it reads /dev/urandom now", source);
		strcpy(source, "/dev/urandom");
	}
	if (bytes != 0) /* 0: no limit */
		snprintf(limit, sizeof(limit), ",max-bytes=%u,period=%u", bytes,
			 pve_option_number(p, "rng0", "period", INT32_MAX, 1000));
	place_words(p, 1, 29, place);
	import_arg(p->m, "-object", "rng-random,id=rng0,filename=%s", source);
	import_arg(p->m, "-device", "virtio-rng-pci,rng=rng0%s%s", limit, place);
}

static void watchdog(struct pve *p, const char *value)
{
	char place[48], text[32];

	if (value == NULL)
		return;
	if (pve_part(value, "action", text, sizeof(text))[0] != '\0' && strcmp(text, "reset") != 0)
		import_changed(p->m, "watchdog's action '%s': it resets the guest now", text);
	if (strcmp(pve_main_part(value, "model", text, sizeof(text)), "ib700") == 0) {
		import_arg(p->m, "-device", "ib700");
		return;
	}
	if (text[0] != '\0' && strcmp(text, "i6300esb") != 0)
		import_changed(p->m, "watchdog %s: it is i6300esb now", text);
	place_words(p, 0, 4, place);
	import_arg(p->m, "-device", "i6300esb%s", place);
}

static void guest_agent(struct pve *p)
{
	const char *value = pve_get(p, "agent", "0");
	char text[32];

	if (pve_main_part(value, "enabled", text, sizeof(text))[0] != '\0' && pve_boolean(text) < 0)
		import_refuse(p->m, "agent: %s: write 1 or 0", value);
	if (pve_boolean(text) != 1)
		return;
	p->m->guest_agent = true;
	p->m->guest_agent_at = pve_place(p, 0, 8);
	if (pve_part(value, "type", text, sizeof(text))[0] != '\0' && strcmp(text, "virtio") != 0)
		import_changed(p->m, "the guest agent's channel was of type %s: it is virtio-serial "
			       "now; set the guest's qemu-ga to that", text);
}

static void hotplug(struct pve *p)
{
	const char *kinds = pve_get(p, "hotplug", "1");

	p->m->no_hotplug = strcmp(kinds, "1") != 0 && strstr(kinds, "disk") == NULL &&
			   strstr(kinds, "network") == NULL;
	if (strstr(kinds, "cpu") != NULL || strstr(kinds, "memory") != NULL)
		import_left_out(p->m, "hotplug of CPUs and memory: both are fixed while the guest "
				"runs");
}

/* ---- clock, SMBIOS, options of the owner's ---- */

/* Timer.pm */
static void clock_words(struct pve *p)
{
	/* Older types have both by default: get_power_state_flags() in Machine.pm. */
	bool had_sleep = pve_type_before(p, 9, 2, 1) &&
			 strstr(pve_get(p, "machine", ""), "enable-s") == NULL;
	bool windows = p->windows >= 5;
	bool local = strcmp(pve_get(p, "localtime", windows ? "1" : "0"), "1") == 0;
	bool slew = strcmp(pve_get(p, "tdf", windows ? "1" : "0"), "1") == 0;

	if (local || slew)
		import_arg(p->m, "-rtc", "base=%s%s", local ? "localtime" : "utc",
			   slew ? ",driftfix=slew" : "");
	if (p->windows >= 6) {
		import_arg(p->m, "-global", "kvm-pit.lost_tick_policy=discard");
		p->m->onboard_off |= VM_ONBOARD_HPET;
	}
	if (strncmp(pve_get(p, "ostype", ""), "l2", 2) == 0 && strchr(p->m->machine, '.') != NULL &&
	    !pve_type_before(p, 10, 1, 0))
		p->m->onboard_off |= VM_ONBOARD_HPET;
	if (!pve_option_on(p, "machine", "enable-s3", false))
		import_no_sleep(p->m, 3, had_sleep);
	if (!pve_option_on(p, "machine", "enable-s4", false))
		import_no_sleep(p->m, 4, had_sleep);
	if (strcmp(pve_get(p, "startdate", "now"), "now") != 0)
		import_changed(p->m, "startdate: the guest's clock begins with the host's time");
}

/* Machines from before QEMU 6.1 keep the names of their network cards so: QemuServer.pm */
static void names_of_cards(struct pve *p)
{
	unsigned int major = 0, minor = 0;
	char version[32];

	pve_part(pve_get(p, "meta", ""), "creation-qemu", version, sizeof(version));
	if (sscanf(version, "%2u.%2u", &major, &minor) == 2 &&
	    (major > 6 || (major == 6 && minor > 0)))
		return;
	if (strcmp(p->m->machine, "q35") == 0 && strcmp(pve_get(p, "ostype", ""), "l26") == 0)
		import_arg(p->m, "-global", "ICH9-LPC.acpi-pci-hotplug-with-bridge-support=off");
}

static bool is_uuid(const char *text)
{
	return strlen(text) == 36 && text[strspn(text, "0123456789abcdefABCDEF-")] == '\0';
}

static void smbios(struct pve *p)
{
	static const char *const parts[] = { "uuid", "manufacturer", "product", "version", "serial",
					     "sku", "family" };
	const char *value = pve_get(p, "smbios1", "");
	char text[1024], words[2 * IMPORT_VALUE_MAX] = "type=1";
	bool packed = pve_option_on(p, "smbios1", "base64", false);
	size_t at = strlen(words);

	for (size_t i = 0; i < ARRAY_LEN(parts) && at < sizeof(words); i++) {
		gnutls_datum_t in = { (unsigned char *)text, 0 }, out = { NULL, 0 };
		char *plain;

		in.size = (unsigned int)strlen(pve_part(value, parts[i], text, sizeof(text)));
		if (in.size != 0 && i == 0 && !is_uuid(text))
			import_left_out(p->m, "uuid=%s of smbios1: it is not a UUID", text);
		if (in.size == 0 || (i == 0 && !is_uuid(text)))
			continue;
		if (packed && i > 0 && gnutls_base64_decode2(&in, &out) == 0)
			snprintf(text, sizeof(text), "%.*s", (int)out.size, (const char *)out.data);
		gnutls_free(out.data);
		plain = import_escape(p->m, text);
		at += (size_t)snprintf(words + at, sizeof(words) - at, ",%s=%s", parts[i], plain);
		free(plain);
	}
	if (strcmp(words, "type=1") != 0)
		import_arg(p->m, "-smbios", "%s", words);
}

/* "args: -cpu 'host,+x' -device ..." */
static void owner_args(struct pve *p)
{
	char *copy = strdup(pve_get(p, "args", "")), *at = copy, *next;

	if (copy == NULL)
		p->m->failed = -ENOMEM;
	for (char *w = copy == NULL ? NULL : shell_next(&at); w != NULL; w = next) {
		next = shell_next(&at);
		if (next != NULL && next[0] != '-') {
			import_option(p->m, "args", w, next);
			next = shell_next(&at);
		} else {
			import_option(p->m, "args", w, NULL);
		}
	}
	free(copy);
}

void pve_devices(struct pve *p)
{
	const char *genid = pve_get(p, "vmgenid", "0");

	for (size_t i = 0; i < p->n; i++)
		if (pve_number(p->line[i].key, "usb") >= 0)
			usb(p, p->line[i].key, p->line[i].value);
	for (unsigned int i = 0; i < 32; i++) {
		char key[16];

		snprintf(key, sizeof(key), "net%u", i);
		if (pve_get(p, key, NULL) != NULL)
			card(p, key, pve_get(p, key, NULL), i);
	}
	screen(p);
	serials(p);
	tablet(p);
	rng(p, pve_get(p, "rng0", NULL));
	watchdog(p, pve_get(p, "watchdog", NULL));
	guest_agent(p);
	hotplug(p);
	clock_words(p);
	names_of_cards(p);
	smbios(p);
	if (is_uuid(genid))
		import_arg(p->m, "-device", "vmgenid,guid=%s", genid);
	else if (strcmp(genid, "0") != 0)
		import_left_out(p->m, "vmgenid: %s: it is not a UUID", genid);
	owner_args(p);
}
