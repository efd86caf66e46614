/* SPDX-License-Identifier: GPL-2.0-or-later */
/* view_guest.c - see view_guest.h.  It sends remusd no request that changes anything. */
#include "view_guest.h"

#include <errno.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "config_quote.h"
#include "config_value.h"
#include "ipc_name.h"
#include "process_fd.h"
#include "process_state.h"
#include "read_file.h"
#include "status_view.h"
#include "util.h"

#define VNC_PORT 5900
/* New attempts would fill the queue of a stalled remusd, and the agent would be turned away. */
#define PATIENCE_MS 3600000

/* ---- the configuration ---- */

static const char *value_of(const json_t *values, const char *key)
{
	size_t n = strlen(key);

	for (size_t i = 0; i < json_array_size(values); i++) {
		const char *line = json_string_value(json_array_get(values, i));

		if (line != NULL && strncmp(line, key, n) == 0 && strncmp(line + n, " = ", 3) == 0)
			return line + n + 3;
	}
	return "";
}

static int parse_display(struct view_guest *g, const char *value)
{
	static const char option[] = " password_file=";
	const char *file = strstr(value, option);
	char number[8];
	uint64_t n;

	if (strcmp(value, "none") == 0)
		return 0;
	if (sscanf(value, "vnc:[%45[0-9a-fA-F:.]]:%7s", g->vnc_host, number) != 2 &&
	    sscanf(value, "vnc:%45[0-9.]:%7s", g->vnc_host, number) != 2)
		return -EINVAL;
	if (parse_uint(number, 0, UINT16_MAX - VNC_PORT, &n) < 0)
		return -EINVAL;
	g->vnc_port = VNC_PORT + (unsigned int)n;
	if (file != NULL) {
		file += strlen(option);
		snprintf(g->vnc_password_file, sizeof(g->vnc_password_file), "%.*s",
			 (int)strcspn(file, " "), file);
	}
	return 0;
}

/* The agent's on_change names the resource: see vm_cluster.c. */
static void parse_resource(struct view_guest *g, const char *on_change)
{
	const char *hook = strstr(on_change, ".hook");

	if (hook == NULL || sscanf(hook, "%*s changed %127[A-Za-z0-9_.-]", g->resource) != 1)
		g->resource[0] = '\0';
}

static void parse_disk(struct view_devices *all, const char *value, const char *node)
{
	char line[CONFIG_LINE_MAX + 1], *at = line;
	struct view_disk d = { .cd = true };
	size_t n = strlen(node);

	snprintf(line, sizeof(line), "%s", value);
	for (const char *word; (word = config_word(&at)) != NULL;) {
		if (word[0] == '/' ||
		    (strncmp(word, node, n) == 0 && strncmp(word + n, ":/", 2) == 0))
			snprintf(d.path, sizeof(d.path), "%s", strchr(word, '/'));
		(void)sscanf(word, "bus=%7[a-z]", d.bus); /* most words are others */
		d.qcow2 |= strcmp(word, "format=qcow2") == 0;
		d.readonly |= strcmp(word, "readonly") == 0;
		d.cd &= strcmp(word, "media=disk") != 0 && strcmp(word, "bus=virtio") != 0;
	}
	d.cd &= d.readonly;
	if (all->disks < VM_DISKS_MAX && strcmp(d.bus, "flash") != 0 && strcmp(d.bus, "tpm") != 0)
		all->disk[all->disks++] = d;
}

static void parse_nic(struct view_devices *all, const char *mac)
{
	struct view_nic n = { .model = "virtio" };

	if (all->nics < VM_NICS_MAX &&
	    sscanf(mac, "%17[0-9a-fA-F:] model=%15[a-z0-9]", n.mac, n.model) > 0)
		all->nic[all->nics++] = n;
}

static void parse_devices(struct view_devices *all, const json_t *values, const char *node)
{
	if (*value_of(values, "tap") != '\0')
		parse_nic(all, value_of(values, "mac"));
	for (size_t i = 0; i < json_array_size(values); i++) {
		const char *line = json_string_value(json_array_get(values, i));

		if (line != NULL && strncmp(line, "disk = ", 7) == 0)
			parse_disk(all, line + 7, node);
		else if (line != NULL && strncmp(line, "nic = ", 6) == 0 &&
			 strstr(line, " mac=") != NULL)
			parse_nic(all, strstr(line, " mac=") + 5);
	}
}

int view_guest_parse(struct view_guest *g, const json_t *values, const char *node)
{
	const char *name = value_of(values, "name"), *machine = value_of(values, "machine");
	uint64_t cpus;

	memset(g, 0, sizeof(*g));
	if (!vm_name_ok(name) || parse_bytes(value_of(values, "memory"), &g->memory_bytes) < 0 ||
	    parse_uint(value_of(values, "cpus"), 1, VIEW_CPUS_MAX, &cpus) < 0)
		return -EINVAL;
	snprintf(g->name, sizeof(g->name), "%s", name);
	g->cpus = (unsigned int)cpus;
	g->pc = strcmp(machine, "pc") == 0 || strstr(machine, "i440fx") != NULL;
	if (strcmp(value_of(values, "console"), "none") == 0 ||
	    snprintf(g->console, sizeof(g->console), "%s/%s.console", value_of(values, "run_dir"),
		     name) >= (int)sizeof(g->console))
		g->console[0] = '\0';
	parse_resource(g, value_of(values, "on_change"));
	parse_devices(&g->devices, values, node);
	return parse_display(g, value_of(values, "display"));
}

bool view_guest_configured(struct view_guest *g, const char *name)
{
	char path[sizeof(REMUS_CONFDIR) + VM_NAME_MAX + 8], err[256];
	struct vm_config *c;
	bool is_qemu;

	snprintf(path, sizeof(path), REMUS_CONFDIR "/%s.conf", name);
	if (vm_config_load_text(&c, path, err, sizeof(err)) < 0)
		return false; /* it may be a witness's; `remusctl check` reports errors */
	*g = (struct view_guest){ .memory_bytes = c->memory_bytes,
				  .cpus = c->cpus,
				  .pc = vm_config_pc(c) };
	snprintf(g->name, sizeof(g->name), "%s", name);
	is_qemu = strcmp(c->driver, "qemu") == 0;
	vm_config_free(c);
	return is_qemu;
}

/* XML cannot hold a control character. */
static bool fits_into_xml(const char *text)
{
	while ((unsigned char)*text >= ' ')
		text++;
	return *text == '\0';
}

/* Cockpit takes the password from the domain, and waits for ever without one: `credentials` in
 * cockpit-machines' src/components/vm/consoles/vnc.jsx. */
void view_guest_read_password(struct view_guest *g)
{
	char err[PATH_MAX + 128] = "libvirt cannot hold it: use ASCII letters and digits";

	if (g->vnc_password_file[0] == '\0' ||
	    (vnc_password_read(g->vnc_password_file, g->vnc_password, err, sizeof(err)) == 0 &&
	     vnc_password_cut(g->vnc_password) && fits_into_xml(g->vnc_password)))
		return;
	g->vnc_password[0] = '\0';
	qb_log(LOG_WARNING, "%s: Cockpit cannot open the display without its password: %s", g->name,
	       err);
}

/* ---- remusd ---- */

pid_t view_guest_remusd(const char *name)
{
	struct sockaddr_un address;
	struct ucred peer = { 0 };
	socklen_t address_bytes = ipc_socket_address(&address, name), bytes = sizeof(peer);
	int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	pid_t pid;

	if (fd < 0)
		return -errno;
	if (connect(fd, (struct sockaddr *)&address, address_bytes) < 0 ||
	    getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &bytes) < 0)
		pid = errno == ECONNREFUSED ? -ENOENT : -errno;
	else
		pid = peer.uid == 0 && peer.pid > 0 ? peer.pid : -ENOENT;
	close(fd);
	return pid;
}

static int ask(const char *name, const char *cmd, json_t **reply, char *err, size_t err_bytes)
{
	json_auto_t *request = json_pack("{s:s}", "cmd", cmd);
	struct ipc_client *c;
	int rc = ipc_connect(&c, name, PATIENCE_MS, err, err_bytes);

	if (rc == 0)
		rc = ipc_call(c, request, PATIENCE_MS, reply, err, err_bytes);
	ipc_disconnect(c);
	return rc == -ECONNRESET ? -ENOENT : rc;
}

static bool member_is(const json_t *object, const char *key, const char *value)
{
	const char *is = json_string_value(json_object_get(object, key));

	return is != NULL && strcmp(is, value) == 0;
}

/* 1: this node runs the guest, and *g is as by view_guest_parse(); 0 or -errno. */
static int look(struct view_guest *g, const char *name, char *err, size_t err_bytes)
{
	json_auto_t *status = NULL, *config = NULL;
	const char *node;
	int rc = ask(name, "status", &status, err, err_bytes);

	if (rc < 0)
		return rc;
	if (!status_view(status).runs_guest)
		return 0;
	if (!member_is(status, "driver", "qemu"))
		return set_err(err, err_bytes, -ENOTSUP, "only VMs with driver = qemu are shown");
	rc = ask(name, "config", &config, err, err_bytes);
	if (rc < 0)
		return rc;
	node = json_string_value(json_object_get(status, "node"));
	if (node == NULL || view_guest_parse(g, json_object_get(config, "values"), node) < 0)
		return set_err(err, err_bytes, -EPROTO, "remusd does not report its configuration");
	return 1;
}

int view_guest_is_current(const struct view_guest *g, char *err, size_t err_bytes)
{
	struct view_guest now;
	int rc = look(&now, g->name, err, err_bytes);

	return rc <= 0 ? rc : memcmp(&now.devices, &g->devices, sizeof(now.devices)) == 0;
}

/* ---- QEMU ---- */

/* A QEMU that remusd starts on trial does not share the guest's memory (qemu_cmdline.c). */
static bool has_guest_memory(pid_t pid)
{
	struct file_lines arg = file_lines_open("/proc/%d/cmdline", (int)pid);
	bool found = false;

	arg.end = '\0';
	while (!found && file_lines_next(&arg))
		found = strstr(arg.line, ",id=ram0,") != NULL &&
			strstr(arg.line, ",share=on") != NULL;
	(void)file_lines_close(&arg); /* the process may be gone */
	return found;
}

static pid_t find_qemu(pid_t remusd)
{
	DIR_AUTO DIR *all = opendir("/proc");
	struct process_stat st;
	pid_t pid;

	if (all == NULL)
		return 0;
	while ((pid = process_next(all)) != 0)
		if (process_stat(pid, 0, &st) == 0 && st.parent == remusd && has_guest_memory(pid))
			break;
	return pid;
}

/* By their names, as in qemu_idle.c.  A thread that a vCPU starts inherits the name, but is listed
 * after it.  False until QEMU has started them all. */
static bool find_vcpus(struct view_guest *g)
{
	DIR *threads = process_threads(g->qemu);
	unsigned int missing = g->cpus;
	struct process_stat st;
	pid_t tid;

	if (threads == NULL)
		return false;
	while (missing > 0 && (tid = process_next(threads)) != 0) {
		unsigned long i;

		if (process_stat(g->qemu, tid, &st) < 0)
			continue;
		i = strncmp(st.name, "CPU ", 4) == 0 ? strtoul(st.name + 4, NULL, 10) : g->cpus;
		if (i < g->cpus && g->vcpu[i] == 0) {
			g->vcpu[i] = tid;
			g->kvm = strstr(st.name, "/KVM") != NULL;
			missing--;
		} else if (strcmp(st.name, "ALL CPUs/TCG") == 0) {
			g->vcpu[0] = tid;
			missing = 0;
		}
	}
	closedir(threads);
	return missing == 0;
}

int view_guest_find(struct view_guest *g, const char *name, char *err, size_t err_bytes)
{
	int rc = look(g, name, err, err_bytes);

	if (rc <= 0)
		return rc < 0 ? rc : -EAGAIN;
	g->qemu = find_qemu(view_guest_remusd(name));
	if (g->qemu == 0 || !find_vcpus(g))
		return -EAGAIN;
	view_guest_read_password(g);
	rc = pidfd_open(g->qemu, 0);
	if (rc < 0)
		return set_err(err, err_bytes, errno == ESRCH ? -EAGAIN : -errno,
			       "cannot watch QEMU: %s", strerror(errno));
	return rc;
}
