/* SPDX-License-Identifier: GPL-2.0-or-later */
/* libvirt_devices.c - <devices>, but for disks and network cards. */
#include <stdlib.h>
#include <string.h>

#include "libvirt_priv.h"
#include "util.h"

#define PLACE_BYTES 64

/* ---- screen ---- */

static void graphics(struct libvirt *v, xmlNode *n)
{
	struct import_machine *m = v->m;
	char type[32], listen[64];
	unsigned int port = libvirt_number(n, "port", 0);

	libvirt_attr(n, "type", type, sizeof(type));
	if (v->has_screen) {
		import_left_out(m, "a second display of type '%s': remusd has one, by VNC", type);
		libvirt_reported(n);
		return;
	}
	v->has_screen = m->screen = true;
	if (strcmp(type, "vnc") != 0) {
		import_changed(m, "display by %s: it is VNC now, on 127.0.0.1 of the node that "
				  "runs the guest; connect with ssh -L", type);
		libvirt_reported(n);
		return;
	}
	if (port >= 5900 && port <= 65535 && !libvirt_attr_is(n, "autoport", "yes"))
		m->screen_port = port;
	libvirt_attr(n, "listen", listen, sizeof(listen));
	if (listen[0] == '\0')
		libvirt_attr(libvirt_child(n, "listen"), "address", listen, sizeof(listen));
	if (listen[0] != '\0' && strcmp(listen, "127.0.0.1") != 0) {
		libvirt_reported(libvirt_child(n, "listen"));
		import_changed(m, "VNC on %s: it is on 127.0.0.1 of the node that runs the guest "
				  "now, because VNC is not encrypted; connect with ssh -L",
				  listen);
	}
	if (libvirt_has_attr(n, "keymap"))
		import_left_out(m, "VNC's keymap: choose the keyboard in the guest");
}

/* Without a viewer the guest had the card all the same. */
static void video(struct libvirt *v, xmlNode *n)
{
	xmlNode *model = libvirt_child(n, "model");
	char type[32];

	libvirt_attr(model, "type", type, sizeof(type));
	if (strcmp(type, "none") == 0) {
		v->m->screen = false;
		return;
	}
	if (v->has_card || libvirt_attr_is(model, "primary", "no")) {
		import_left_out(v->m, "a second video card: the guest has one");
		libvirt_reported(n);
		return;
	}
	v->has_card = v->m->screen = true;
	libvirt_place(v, n, &v->m->screen_at);
	v->m->screen_virtio = v->m->live && strcmp(type, "virtio") == 0;
	if (type[0] != '\0' && strcmp(type, "vga") != 0 && libvirt_reported(model) &&
	    !v->m->screen_virtio)
		import_changed(v->m, "video card %s: it is QEMU's standard VGA now, which needs no "
				     "extra driver", type);
}

/* ---- serial console ---- */

static void set_console(struct libvirt *v, xmlNode *n)
{
	char type[32];

	libvirt_attr(n, "type", type, sizeof(type));
	if (!v->m->console && strcmp(type, "pty") != 0 && libvirt_reported(n))
		import_changed(v->m, "serial port by %s: it is at 'remusctl console %s' now%s", type,
			       v->m->name, strcmp(type, "file") == 0 ?
			       "; write console = PATH to log it to a file too" : "");
	v->m->console = true;
}

static void serial(struct libvirt *v, xmlNode *n)
{
	if (v->serials++ > 0 && libvirt_reported(n))
		import_left_out(v->m, "a second serial port: the guest has one");
	else
		set_console(v, n);
}

/* The same port once more, but for virtio's. */
static void console(struct libvirt *v, xmlNode *n)
{
	if (libvirt_attr_is(libvirt_child(n, "target"), "type", "virtio") && libvirt_reported(n))
		import_left_out(v->m, "a virtio console: let the guest use its serial port "
				      "(console=ttyS0)");
	else if (libvirt_child(v->devices, "serial") != NULL)
		libvirt_reported(n); /* libvirt writes it as a copy of that */
	else if (!v->m->console)
		set_console(v, n);
}

static void channel(struct libvirt *v, xmlNode *n)
{
	char name[128];

	libvirt_attr(libvirt_child(n, "target"), "name", name, sizeof(name));
	if (name[0] == '\0')
		libvirt_attr(n, "type", name, sizeof(name));
	if (strcmp(name, "org.qemu.guest_agent.0") == 0 && !v->m->guest_agent) {
		v->m->guest_agent = true;
		libvirt_place(v, v->virtio_serial, &v->m->guest_agent_at);
		return;
	}
	import_left_out(v->m, "channel %s: its output would bypass the gate; use the network",
			name);
	libvirt_reported(n);
}

/* ---- small devices ---- */

static void rng(struct libvirt *v, xmlNode *n)
{
	xmlNode *backend = libvirt_child(n, "backend"), *rate = libvirt_child(n, "rate");
	unsigned int bytes = libvirt_number(rate, "bytes", 0), i = v->ids++;
	char place[PLACE_BYTES], limit[64] = "", file[128];

	libvirt_text(backend, file, sizeof(file));
	if (libvirt_attr_is(backend, "model", "random") && file[0] == '/' &&
	    strchr(file, ',') == NULL)
		import_arg(v->m, "-object", "rng-random,id=objrng%u,filename=%s", i, file);
	else
		import_arg(v->m, "-object", "rng-builtin,id=objrng%u", i);
	if (libvirt_attr_is(backend, "model", "egd") && libvirt_reported(backend))
		import_changed(v->m, "random numbers from a daemon (egd): they come from the node "
				     "that runs the guest now");
	if (bytes > 0)
		snprintf(limit, sizeof(limit), ",max-bytes=%u,period=%u", bytes,
			 libvirt_number(rate, "period", 1000));
	libvirt_place_words(v, n, place, sizeof(place));
	import_arg(v->m, "-device", "virtio-rng-pci,rng=objrng%u,id=rng%u%s%s", i, i, limit, place);
}

static void watchdog(struct libvirt *v, xmlNode *n)
{
	char model[32], action[32], place[PLACE_BYTES];

	libvirt_attr(n, "model", model, sizeof(model));
	libvirt_attr(n, "action", action, sizeof(action));
	if (strcmp(model, "i6300esb") == 0)
		import_arg(v->m, "-device", "i6300esb%s",
			   libvirt_place_words(v, n, place, sizeof(place)));
	else if (strcmp(model, "ib700") == 0)
		import_arg(v->m, "-device", "ib700");
	else if (strcmp(model, "itco") == 0)
		import_arg(v->m, "-global", "ICH9-LPC.noreboot=off");
	else if (libvirt_reported(n))
		import_left_out(v->m, "watchdog %s: use i6300esb", model);
	if (action[0] != '\0' && strcmp(action, "reset") != 0)
		import_changed(v->m, "watchdog's action '%s': it resets the guest now", action);
}

static void panic(struct libvirt *v, xmlNode *n)
{
	char model[32];

	libvirt_attr(n, "model", model, sizeof(model));
	if (model[0] == '\0' || strcmp(model, "isa") == 0)
		import_arg(v->m, "-device", "pvpanic");
	else if (libvirt_reported(n))
		import_left_out(v->m,
				"panic device %s: remusd does not use it",
				model);
}

/* What stands on bus "usb.0", or on the chipset's. */
static const char *usb_bus(struct libvirt *v)
{
	struct usb_bus *u = &v->usb;
	char place[PLACE_BYTES], ports[48] = "";

	u->used = true;
	if (!u->xhci) {
		/* piix3-uhci at 01.2, and ich9's at 1d.x, where libvirt puts them too */
		import_flag(v->m, "-usb");
		return "usb-bus.0";
	}
	if (u->ports > 0 && u->ports <= 15)
		snprintf(ports, sizeof(ports), ",p2=%u,p3=%u", u->ports, u->ports);
	if (!u->written)
		import_arg(v->m, "-device", "qemu-xhci,id=usb%s%s", ports,
			   libvirt_place_words(v, u->node, place, sizeof(place)));
	u->written = true;
	return "usb.0";
}

/* ",port=1": by it the guest names the device. */
static const char *usb_port(xmlNode *n, char *buf, size_t bytes)
{
	xmlNode *a = libvirt_child(n, "address");
	unsigned int port = libvirt_attr_is(a, "type", "usb") ? libvirt_number(a, "port", 0) : 0;

	buf[0] = '\0';
	if (port != 0) /* "1.2" is behind a hub, which is left out */
		snprintf(buf, bytes, ",port=%u", port);
	return buf;
}

static void input(struct libvirt *v, xmlNode *n)
{
	static const char *const types[] = { "tablet", "mouse", "keyboard" };
	static const char *const usb[] = { "usb-tablet", "usb-mouse", "usb-kbd" };
	char type[32], place[PLACE_BYTES];
	size_t i = 0;

	libvirt_attr(n, "type", type, sizeof(type));
	while (i < ARRAY_LEN(types) && strcmp(types[i], type) != 0)
		i++;
	if (libvirt_attr_is(n, "bus", "ps2") ||
	    (libvirt_attr_is(n, "bus", "") && i > 0 && i < ARRAY_LEN(types)))
		return; /* the chipset's */
	if (i == ARRAY_LEN(types) && libvirt_reported(n))
		import_left_out(v->m,
				"input device '%s': it is a host device, which cannot fail over",
				type);
	else if (libvirt_attr_is(n, "bus", "virtio"))
		import_arg(v->m, "-device", "virtio-%s-pci,id=input%u%s", type, v->ids++,
			   libvirt_place_words(v, n, place, sizeof(place)));
	else if (!v->usb.off)
		import_arg(v->m, "-device", "%s,id=input%u,bus=%s%s", usb[i], v->ids++, usb_bus(v),
			   usb_port(n, place, sizeof(place)));
	else if (libvirt_reported(n))
		import_left_out(v->m, "input device '%s': the guest has no USB controller", type);
}

static void balloon(struct libvirt *v, xmlNode *n)
{
	char place[PLACE_BYTES];

	libvirt_reported(n);
	if (libvirt_attr_is(n, "model", "none"))
		return;
	if (v->m->live)
		import_arg(v->m, "-device", "virtio-balloon-pci,id=balloon0%s",
			   libvirt_place_words(v, n, place, sizeof(place)));
	else
		import_left_out(v->m, "the balloon: a guest's memory is fixed under replication");
}

/* ---- what belongs to the host ---- */

static void hostdev(struct libvirt *v, xmlNode *n)
{
	xmlNode *source = libvirt_child(n, "source"), *a = libvirt_child(source, "address");
	char type[32];

	libvirt_attr(n, "type", type, sizeof(type));
	if (strcmp(type, "pci") == 0)
		import_refuse(v->m, "it has the host's PCI device %02x:%02x.%x (<hostdev>), which "
				    "cannot fail over: stop using it in the guest, and remove "
				    "<hostdev>", libvirt_number(a, "bus", 0),
				    libvirt_number(a, "slot", 0),
			      libvirt_number(a, "function", 0));
	else if (strcmp(type, "usb") == 0)
		import_refuse(v->m, "it has the host's USB device %04x:%04x (<hostdev>), which "
			      "cannot fail over: use it over the network (usbip, or a device "
			      "server), and remove <hostdev>",
			      libvirt_number(libvirt_child(source, "vendor"), "id", 0),
			      libvirt_number(libvirt_child(source, "product"), "id", 0));
	else
		import_refuse(v->m, "it has a host device of type '%s' (<hostdev>), which cannot "
				    "fail over: stop using it in the guest, and remove <hostdev>",
				    type);
}

static void filesystem(struct libvirt *v, xmlNode *n)
{
	char dir[512];

	libvirt_attr(libvirt_child(n, "target"), "dir", dir, sizeof(dir));
	libvirt_reported(n);
	import_left_out(v->m, "the shared folder that the guest mounts as '%s': it is not "
			"replicated; share it by NFS, and correct the guest's fstab", dir);
}

static const struct rule of_devices[] = {
	TAKEN("interface", libvirt_nic), TAKEN("graphics", graphics), TAKEN("video", video),
	TAKEN("serial", serial), TAKEN("console", console), TAKEN("channel", channel),
	TAKEN("rng", rng), TAKEN("watchdog", watchdog), TAKEN("panic", panic),
	TAKEN("input", input), TAKEN("memballoon", balloon), TAKEN("hostdev", hostdev),
	TAKEN("filesystem", filesystem),
	LEFT_OUT("sound", "the sound card: its output would bypass the gate"),
	LEFT_OUT("redirdev", "USB redirection by SPICE: there is no SPICE; the guest runs without"),
	LEFT_OUT("redirfilter", "USB redirection by SPICE: there is no SPICE; the guest runs "
		 "without"),
	LEFT_OUT("smartcard",
		 "the smart card: it belongs to the viewer or the host; use the network"),
	TAKEN("tpm", libvirt_tpm),
	LEFT_OUT("parallel", "the parallel port: print over the network"),
	LEFT_OUT("shmem", "memory shared with the host (<shmem>): it is not replicated"),
	LEFT_OUT("memory", "a memory module (<memory>): all memory is one piece now, which a guest "
		 "does not notice after it has booted"),
	LEFT_OUT("vsock", "<vsock>: its output would bypass the gate; use the network"),
	LEFT_OUT("crypto", "<crypto>: the guest encrypts on its vCPUs"),
	LEFT_OUT("iommu", "<iommu>: it serves only host devices"),
	LEFT_OUT("nvram", "<nvram> among the devices: it is for POWER only"),
	LEFT_OUT("pstore", "<pstore>: store the guest's crash logs on a disk"),
};

void libvirt_devices(struct libvirt *v)
{
	libvirt_walk(v, v->devices, of_devices, ARRAY_LEN(of_devices), false);
	if (v->has_screen && libvirt_child(v->devices, "video") == NULL)
		import_changed(v->m, "video card cirrus, libvirt's default: it is QEMU's standard "
			       "VGA now, which needs no extra driver");
	if (v->usb.given && !v->usb.off && v->m->live)
		usb_bus(v);
	if (v->usb.given && !v->usb.off && !v->usb.used)
		import_left_out(v->m, "the USB controller: no remaining device uses it");
}

/* ---- options that were given past libvirt ---- */

void libvirt_command_line(struct libvirt *v, xmlNode *n)
{
	xmlNode *a = libvirt_child(n, "arg");

	while (a != NULL) {
		xmlNode *next = libvirt_next(a, "arg");
		char name[256], value[2048];

		libvirt_attr(a, "value", name, sizeof(name));
		libvirt_attr(next, "value", value, sizeof(value));
		if (next != NULL && value[0] != '-') {
			import_option(v->m, "<qemu:commandline>", name, value);
			next = libvirt_next(next, "arg");
		} else {
			import_option(v->m, "<qemu:commandline>", name, NULL);
		}
		a = next;
	}
}
