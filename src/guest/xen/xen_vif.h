/* SPDX-License-Identifier: GPL-2.0-or-later */
/* xen_vif.h - the bridge that a domain's vif will join, known before there is a vif. */
#ifndef REMUS_XEN_VIF_H
#define REMUS_XEN_VIF_H

#include "vm_config.h"

#define XEN_XL_CONF "/etc/xen/xl.conf"

/* Fills in out->bridge and out->vlan from that vif of `xl_cfg`, with the defaults of
 * `xl_conf` (xl-network-configuration(5), xl.conf(5)).  They stay empty where that does not tell:
 * no such vif or file (`xl_cfg` may be NULL), a script other than vif-bridge and vif-openvswitch, a
 * backend in another domain, a build without Xen. */
void xen_vif_bridge(const char *xl_cfg, const char *xl_conf, unsigned int index,
		    struct vm_nic *out);
/* The domain gets several interfaces in dom0: for a second vif, or for an emulated NIC. */
bool xen_vif_has_several(const char *xl_cfg);

/* autoballoon of xl.conf(5).  In a build with libxenlight only. */
bool xen_balloons(const char *xl_conf, const char *xen_command_line);
/* Leaves `out` as it is if the file names no domain. */
void xen_cfg_name(const char *xl_cfg, char *out, size_t bytes);

#endif
