/* SPDX-License-Identifier: GPL-2.0-or-later */
/* xen_vif.c - see xen_vif.h. */
#include "xen_vif.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#ifdef HAVE_XENLIGHT

#include <libxlutil.h>

struct vif {
	char bridge[64], script[256], backend[64];
};

/* NULL: it cannot be read; xl reports that when it starts the domain. */
static XLU_Config *read_file(const char *path)
{
	XLU_Config *cfg;

	if (path == NULL || access(path, R_OK) < 0)
		return NULL;
	cfg = xlu_cfg_init(stderr, path);
	if (cfg != NULL && xlu_cfg_readfile(cfg, path) != 0) {
		xlu_cfg_destroy(cfg);
		return NULL;
	}
	return cfg;
}

static void take_default(const XLU_Config *cfg, const char *key, char *out, size_t bytes)
{
	const char *value;

	if (xlu_cfg_get_string(cfg, key, &value, 1) == 0)
		snprintf(out, bytes, "%s", value);
}

static void read_defaults(const char *path, struct vif *v)
{
	XLU_Config *cfg = read_file(path);

	if (cfg == NULL)
		return;
	take_default(cfg, "defaultbridge", v->bridge, sizeof(v->bridge));
	take_default(cfg, "vif.default.bridge", v->bridge, sizeof(v->bridge));
	take_default(cfg, "vifscript", v->script, sizeof(v->script));
	take_default(cfg, "vif.default.script", v->script, sizeof(v->script));
	take_default(cfg, "vif.default.backend", v->backend, sizeof(v->backend));
	xlu_cfg_destroy(cfg);
}

/* `spec` is KEY=VALUE,KEY=VALUE...; `key` ends with the "=". */
static void take(const char *spec, const char *key, char *out, size_t bytes)
{
	for (; *spec != '\0'; spec += strcspn(spec, ",")) {
		spec += strspn(spec, ", ");
		if (strncmp(spec, key, strlen(key)) == 0)
			snprintf(out, bytes, "%.*s", (int)strcspn(spec + strlen(key), ", "),
				 spec + strlen(key));
	}
}

static bool read_vif(const char *path, struct vif *v)
{
	XLU_Config *cfg = read_file(path);
	XLU_ConfigList *list;
	const char *spec = NULL;

	if (cfg == NULL)
		return false;
	if (xlu_cfg_get_list(cfg, "vif", &list, NULL, 1) == 0)
		spec = xlu_cfg_get_listitem(list, 0);
	if (spec != NULL) {
		take(spec, "bridge=", v->bridge, sizeof(v->bridge));
		take(spec, "script=", v->script, sizeof(v->script));
		take(spec, "backend=", v->backend, sizeof(v->backend));
	}
	xlu_cfg_destroy(cfg);
	return spec != NULL;
}

void xen_vif_bridge(const char *xl_cfg, const char *xl_conf, struct vm_nic *out)
{
	struct vif v = { .bridge = "xenbr0", .script = "vif-bridge" };
	const char *script;
	size_t len;

	memset(out, 0, sizeof(*out));
	read_defaults(xl_conf, &v);
	if (!read_vif(xl_cfg, &v) || v.backend[0] != '\0')
		return;
	script = basename(v.script);
	if (strcmp(script, "vif-openvswitch") == 0)
		len = strcspn(v.bridge, ".:"); /* BRIDGE[.TAG][:TRUNK...] */
	else if (strcmp(script, "vif-bridge") == 0)
		len = strlen(v.bridge);
	else
		return;
	if (len >= sizeof(out->bridge))
		return;
	memcpy(out->bridge, v.bridge, len);
	if (v.bridge[len] == '.')
		out->vlan = (unsigned int)strtoul(v.bridge + len + 1, NULL, 10);
}

#else

void xen_vif_bridge(const char *xl_cfg, const char *xl_conf, struct vm_nic *out)
{
	(void)xl_cfg;
	(void)xl_conf;
	memset(out, 0, sizeof(*out));
}

#endif
