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
	char bridge[64], script[256], backend[64], type[16];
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

static bool read_vif(const char *path, unsigned int index, struct vif *v)
{
	XLU_Config *cfg = read_file(path);
	XLU_ConfigList *list;
	const char *spec = NULL;

	if (cfg == NULL)
		return false;
	if (xlu_cfg_get_list(cfg, "vif", &list, NULL, 1) == 0)
		spec = xlu_cfg_get_listitem(list, (int)index);
	if (spec != NULL) {
		take(spec, "bridge=", v->bridge, sizeof(v->bridge));
		take(spec, "script=", v->script, sizeof(v->script));
		take(spec, "type=", v->type, sizeof(v->type));
		take(spec, "backend=", v->backend, sizeof(v->backend));
	}
	xlu_cfg_destroy(cfg);
	return spec != NULL;
}

/* As xl reads `type` and the older `builder` (xl_parse.c). */
static bool is_hvm(const char *path)
{
	XLU_Config *cfg = read_file(path);
	char type[8] = "";

	if (cfg == NULL)
		return false;
	take_default(cfg, "builder", type, sizeof(type));
	take_default(cfg, "type", type, sizeof(type));
	xlu_cfg_destroy(cfg);
	return type[0] == 'h';
}

void xen_cfg_name(const char *xl_cfg, char *out, size_t bytes)
{
	XLU_Config *cfg = read_file(xl_cfg);

	if (cfg == NULL)
		return;
	take_default(cfg, "name", out, bytes);
	xlu_cfg_destroy(cfg);
}

bool xen_vif_has_several(const char *xl_cfg)
{
	struct vif v = { 0 };

	return read_vif(xl_cfg, 1, &v) || (read_vif(xl_cfg, 0, &v) && is_hvm(xl_cfg) &&
					   (v.type[0] == '\0' || strcmp(v.type, "ioemu") == 0));
}

void xen_vif_bridge(const char *xl_cfg, const char *xl_conf, unsigned int index, struct vm_nic *out)
{
	struct vif v = { .bridge = "xenbr0", .script = "vif-bridge" };
	const char *script;
	size_t len;

	memset(out, 0, sizeof(*out));
	read_defaults(xl_conf, &v);
	if (!read_vif(xl_cfg, index, &v) || v.backend[0] != '\0')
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

bool xen_balloons(const char *xl_conf, const char *xen_command_line)
{
	XLU_Config *cfg = read_file(xl_conf);
	char value[8] = "auto";

	if (cfg != NULL) {
		take_default(cfg, "autoballoon", value, sizeof(value));
		xlu_cfg_destroy(cfg);
	}
	if (strcmp(value, "auto") == 0)
		return strstr(xen_command_line, "dom0_mem=") == NULL;
	return strcmp(value, "on") == 0 || strcmp(value, "1") == 0;
}

#else

void xen_cfg_name(const char *xl_cfg, char *out, size_t bytes)
{
	(void)xl_cfg;
	(void)out;
	(void)bytes;
}

bool xen_vif_has_several(const char *xl_cfg)
{
	(void)xl_cfg;
	return false;
}

void xen_vif_bridge(const char *xl_cfg, const char *xl_conf, unsigned int index, struct vm_nic *out)
{
	(void)index;
	(void)xl_cfg;
	(void)xl_conf;
	memset(out, 0, sizeof(*out));
}

#endif
