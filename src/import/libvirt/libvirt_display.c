/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * libvirt_display.c - who may open the display.
 *
 * remusd's display is a TCP port that each user of the node can reach, with at most a password.  It
 * stays as it is only if the domain's display is known to have been no more than that.  Any other
 * gets a new password that only root can read: import_lock_screen().
 */
#include <string.h>

#include "libvirt_priv.h"
#include "util.h"

constexpr size_t VNC_USES_BYTES = 8; /* of a password */

#define FIRST "devices/graphics[1]"

/* After "Graphical framebuffers" in libvirt's formatdomain.rst.  SPICE without any port listens
 * nowhere: virDomainGraphicsDefParseXMLSpice(). */
static const struct libvirt_finding closed[] = {
	{ "not(" FIRST "[@type='vnc' or @type='spice'])", "had no network port" },
	{ FIRST "[@socket or listen[not(@type='address' or @type='network')]]",
	  "had no network port" },
	{ FIRST "[@type='spice'][not(@autoport='yes' or @port=-1 or @port>0)]",
	  "had no plain network port" },
	{ FIRST "[@defaultMode='secure' or channel/@mode='secure']", "needed TLS" },
	{ FIRST "[@passwdValidTo]", "had a password that expires" },
};

void libvirt_keep_password(struct libvirt *v, const char *text)
{
	xmlNode *graphics = libvirt_child(v->devices, "graphics");

	if (text[0] == '\0' || strpbrk(text, "\r\n") != nullptr)
		import_lock_screen(v->m, "had a password that is empty or has several lines");
	else if (strlen(text) > VNC_USES_BYTES && !libvirt_attr_is(graphics, "type", "vnc"))
		import_lock_screen(v->m, "had a longer password than VNC uses");
	else
		import_keep(v->m, &v->m->screen_password, text);
}

void libvirt_display_access(struct libvirt *v, xmlNode *domain)
{
	xmlNode *graphics = libvirt_child(v->devices, "graphics");
	char text[256];

	if (!v->m->screen)
		return;
	libvirt_tell_found(v, domain, closed, ARRAY_LEN(closed), import_lock_screen);
	if (libvirt_has_attr(graphics, "passwd"))
		libvirt_keep_password(v, libvirt_attr(graphics, "passwd", text, sizeof(text)));
	else if (v->m->host == nullptr) /* without --security-info; or it is in qemu.conf */
		import_lock_screen(v->m, "may have had a password, which 'virsh dumpxml' omits");
}
