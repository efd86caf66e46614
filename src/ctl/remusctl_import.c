/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * remusctl_import.c - the command import: another program's machine as a definition on standard
 * output; what it does not have any more, there as comments and on standard error.
 */
#include <errno.h>
#include <getopt.h>
#include <stdlib.h>
#include <string.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "config_value.h"
#include "free_port.h"
#include "import/import_domain.h"
#include "import/source.h"
#include "remusctl.h"
#include "util.h"

struct asked {
	const char *file, *name;
	const char *from; /* the file, for people */
	struct import_node node[VM_NODES_MAX + 1];
	bool port[VM_NODES_MAX]; /* the address has one */
	int nodes;
	bool help;
	unsigned int lose; /* guard_kinds.h */
	struct import_domain domain; /* without a name: a file is imported */
	char from_domain[300];
};

static void usage(void)
{
	puts("usage: remusctl import FILE|--domain DOMAIN [options]\n\n"
	     "Prints a configuration for a VM from libvirt (virsh dumpxml) or Proxmox\n"
	     "(qm config).  FILE may be - for standard input.\n\n"
	     "      --domain DOMAIN              take it from libvirt, and undefine it there\n"
	     "      --nodes A=ADDRESS,B=ADDRESS  2 to 16 nodes, as 'uname -n' calls them\n"
	     "      --name NAME                  rename the VM\n"
	     "      --lose KINDS                 accept the loss of these security settings\n"
	     "      --keep-guards                refuse such a loss, as is the default\n\n"
	     "Example:\n"
	     "  remusctl import --domain web --nodes alpha=192.0.2.1,beta=192.0.2.2 \\\n"
	     "      > /etc/remus/web.conf\n\n"
	     "More is in remus-import(7).");
}

/* Did somebody name a port?  An address alone has none. */
static bool has_port(const char *address)
{
	const char *colon = strrchr(address, ':');

	return colon != NULL && (strchr(address, ':') == colon || colon[-1] == ']');
}

static bool repeats_node(const struct asked *a, int n)
{
	for (int i = 0; i < n; i++)
		if (strcmp(a->node[i].name, a->node[n].name) == 0 ||
		    strcmp(a->node[i].address, a->node[n].address) == 0)
			return true;
	return false;
}

/* "alpha=192.0.2.1,beta=[2001:db8::2]:7070" */
static int parse_nodes(struct asked *a, const char *text, char *err, size_t err_bytes)
{
	char copy[4096], *save = NULL;
	bool good = snprintf(copy, sizeof(copy), "%s", text) < (int)sizeof(copy);
	int n = 0;

	memset(a->node, 0, sizeof(a->node));
	for (char *one = strtok_r(copy, ",", &save); good && one != NULL;
	     one = strtok_r(NULL, ",", &save)) {
		char *address = strchr(one, '=');
		struct vm_node node;

		if (address != NULL)
			*address++ = '\0';
		good = n < VM_NODES_MAX && address != NULL && vm_name_ok(one) &&
		       parse_address(address, &node) == 0;
		if (!good)
			break;
		a->port[n] = has_port(address);
		snprintf(a->node[n].name, sizeof(a->node[n].name), "%s", one);
		snprintf(a->node[n].address, sizeof(a->node[0].address), "%s", node.address);
		good = !repeats_node(a, n++);
	}
	if (!good || n < 2)
		return set_err(err, err_bytes, -EINVAL,
			       "--nodes must be 2 to %d different nodes with numeric addresses, as "
			       "in alpha=192.0.2.1,beta=192.0.2.2, not '%s'", VM_NODES_MAX, text);
	a->nodes = n;
	return 0;
}

static int parse_option(struct asked *a, int opt, char *err, size_t err_bytes)
{
	switch (opt) {
	case 'N':
		return parse_nodes(a, optarg, err, err_bytes);
	case 'n':
		if (!vm_name_ok(optarg))
			return set_err(err, err_bytes, -EINVAL,
				       "--name must be 1 to %d ASCII letters, "
				       "digits or any of '-_.', not '%s'", VM_NAME_MAX, optarg);
		a->name = optarg;
		return 0;
	case 'd':
		a->domain.name = optarg;
		return 0;
	case 'g':
		return 0;
	case 'l':
		return guard_kinds_parse(optarg, &a->lose, err, err_bytes);
	case 'h':
		a->help = true;
		return 0;
	}
	return set_err(err, err_bytes, -EINVAL, "import: unknown option, or one without its value "
		       "(remusctl import --help)");
}

static int parse_words(struct asked *a, char *err, size_t err_bytes)
{
	static const struct option longs[] = {
		{ "nodes", required_argument, NULL, 'N' },
		{ "name", required_argument, NULL, 'n' },
		{ "domain", required_argument, NULL, 'd' },
		{ "keep-guards", no_argument, NULL, 'g' },
		{ "lose", required_argument, NULL, 'l' },
		{ "help", no_argument, NULL, 'h' },
		{ NULL, 0, NULL, 0 },
	};
	char **words = cli.more - 1; /* getopt begins with the word behind the command's */
	int opt, n = cli.n_more + 1, rc = 0;

	opterr = 0;
	optind = 0;
	while (rc == 0 && (opt = getopt_long(n, words, "h", longs, NULL)) != -1)
		rc = parse_option(a, opt, err, err_bytes);
	if (rc < 0 || a->help)
		return rc;
	if (a->domain.name != NULL) {
		snprintf(a->from_domain, sizeof(a->from_domain), "domain %s", a->domain.name);
		a->from = a->from_domain;
		return n == optind ? 0 : set_err(err, err_bytes, -EINVAL, "import takes a file or "
						 "--domain, not both");
	}
	if (n - optind != 1)
		return set_err(err, err_bytes, -EINVAL,
			       n == optind ? "import needs a file, or - for "
			       "standard input (remusctl import --help)" : "import takes one file "
			       "(remusctl import --help)");
	a->file = words[optind];
	a->from = strcmp(a->file, "-") == 0 ? "standard input" : a->file;
	return 0;
}

static int import(const struct asked *a, struct import_machine *m, char *err, size_t err_bytes)
{
	char *text = a->domain.xml != NULL ? strdup(a->domain.xml) : NULL;
	size_t bytes = text != NULL ? strlen(text) : 0;
	int rc = a->domain.xml != NULL ? 0 : import_read(a->file, &text, &bytes, err, err_bytes);

	return rc < 0 ? rc : import_here(m, a->from, text, bytes, err, err_bytes);
}

/* Machines of the same two nodes need ports of their own. */
static void choose_port(const struct ctl *ctl, struct asked *a, const char *name)
{
	unsigned int port = free_port(ctl->config_dir, name, VM_PORT_DEFAULT);

	for (int i = 0; i < a->nodes; i++) {
		char *colon = strrchr(a->node[i].address, ':');

		if (!a->port[i] && colon != NULL)
			snprintf(colon, 8, ":%u", port);
	}
}

static void find_this_node(struct asked *a)
{
	struct utsname u;

	for (int i = 0; i < a->nodes && uname(&u) == 0; i++)
		a->node[i].here = strcmp(a->node[i].name, u.nodename) == 0;
}

/* Only once the configuration is safe.  A pipe or a terminal cannot be synced. */
static int leave_libvirt(const struct import_domain *d, char *err, size_t err_bytes)
{
	int rc;

	if (fflush(stdout) != 0 || ferror(stdout) || (fsync(STDOUT_FILENO) < 0 && errno != EINVAL))
		return set_err(err, err_bytes, -EIO, "cannot write the configuration: %s; nothing "
			       "was changed in libvirt", strerror(errno));
	if (d->uuid[0] == '\0') {
		ctl_warn("libvirt no longer has the domain: this configuration is "
			 "made from %s, and lacks all changes since the import",
			 d->saved);
		return 0;
	}
	rc = import_domain_undefine(d, err, err_bytes);
	if (rc == 0)
		ctl_warn("the domain is undefined in libvirt; its XML is saved as %s", d->saved);
	return rc;
}

static enum ctl_exit import_and_print(const struct ctl *ctl, struct asked *a,
				      struct import_machine *m, char *err, size_t err_bytes)
{
	struct import_domain *d = a->domain.name != NULL ? &a->domain : NULL;

	if (a->name != NULL)
		import_name(m, a->name);
	if (d != NULL && import_domain_fetch(d, ctl->config_dir, m, err, err_bytes) < 0)
		return CTL_REFUSED;
	if (import(a, m, err, err_bytes) < 0)
		return CTL_USAGE;
	if (import_check_guards(m, a->lose, err, err_bytes) < 0)
		return CTL_USAGE;
	if (d != NULL && (import_domain_save(d, m, err, err_bytes) < 0 ||
			  import_domain_password(m, err, err_bytes) < 0))
		return CTL_REFUSED;
	if (d != NULL && import_has_password(m))
		import_changed(m, "the display's password is in " IMPORT_PASSWORD
			       " now: copy that file to each node", m->name);
	import_tell(&m->notes, "note");
	choose_port(ctl, a, m->name);
	find_this_node(a);
	import_write(m, a->nodes ? a->node : NULL, a->from, stdout);
	return d != NULL && leave_libvirt(d, err, err_bytes) < 0 ? CTL_REFUSED : CTL_DONE;
}

enum ctl_exit ctl_import(const struct ctl *ctl, char *err, size_t err_bytes)
{
	struct asked a = { 0 };
	struct import_machine m = { 0 };
	enum ctl_exit x;

	if (parse_words(&a, err, err_bytes) < 0)
		return CTL_USAGE;
	if (a.help) {
		usage();
		return CTL_DONE;
	}
	x = import_and_print(ctl, &a, &m, err, err_bytes);
	free(a.domain.xml);
	import_free(&m);
	return x;
}
