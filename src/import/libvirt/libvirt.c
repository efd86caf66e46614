/* SPDX-License-Identifier: GPL-2.0-or-later */
/* libvirt.c - the XML itself, and what it says of the machine as a whole. */
#include "libvirt.h"

#include <ctype.h>
#include <errno.h>
#include <fnmatch.h>
#include <libxml/parser.h>
#include <libxml/xmlerror.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "libvirt_priv.h"
#include "util.h"

#define TAGS_MAX 20000
#define ATTRIBUTES_MAX 100

/* ---- looking at elements ---- */

static bool is(const xmlNode *n, const char *name)
{
	return n->type == XML_ELEMENT_NODE && strcmp((const char *)n->name, name) == 0;
}

static xmlNode *marked(xmlNode *n)
{
	if (n != NULL)
		libvirt_mark(&n->_private, LIBVIRT_READ);
	return n;
}

xmlNode *libvirt_next(xmlNode *n, const char *name)
{
	for (n = n->next; n != NULL && !is(n, name);)
		n = n->next;
	return marked(n);
}

xmlNode *libvirt_child(xmlNode *n, const char *name)
{
	n = n == NULL ? NULL : n->children;
	return n == NULL || is(n, name) ? marked(n) : libvirt_next(n, name);
}

/* `mark` may be NULL. */
static const char *trimmed(xmlChar *text, void **mark, char *buf, size_t bytes)
{
	const char *s = text == NULL ? "" : (const char *)text;
	size_t n;

	s += strspn(s, " \t\r\n");
	n = strlen(s);
	while (n > 0 && isspace((unsigned char)s[n - 1]))
		n--;
	snprintf(buf, bytes, "%.*s", (int)(n < bytes ? n : bytes), s);
	if (mark != NULL && n >= bytes)
		libvirt_mark(mark, LIBVIRT_CUT);
	xmlFree(text);
	return buf;
}

static xmlAttr *attribute(xmlNode *n, const char *name)
{
	return n == NULL ? NULL : xmlHasNsProp(n, (const xmlChar *)name, NULL);
}

/* Without a mark. */
static const char *peek(xmlNode *n, const char *name, char *buf, size_t bytes)
{
	return trimmed(n == NULL ? NULL : xmlGetNoNsProp(n, (const xmlChar *)name), NULL, buf,
		       bytes);
}

bool libvirt_has_attr(xmlNode *n, const char *name)
{
	xmlAttr *a = attribute(n, name);

	if (a != NULL)
		libvirt_mark(&a->_private, LIBVIRT_READ);
	return a != NULL;
}

const char *libvirt_attr(xmlNode *n, const char *name, char *buf, size_t bytes)
{
	if (!libvirt_has_attr(n, name))
		return trimmed(NULL, NULL, buf, bytes);
	return trimmed(xmlGetNoNsProp(n, (const xmlChar *)name), &attribute(n, name)->_private, buf,
		       bytes);
}

const char *libvirt_text(xmlNode *n, char *buf, size_t bytes)
{
	if (n == NULL)
		return trimmed(NULL, NULL, buf, bytes);
	libvirt_mark(&n->_private, LIBVIRT_TEXT);
	return trimmed(xmlNodeGetContent(n), &n->_private, buf, bytes);
}

bool libvirt_attr_is(xmlNode *n, const char *name, const char *value)
{
	char buf[64];

	if (strcmp(peek(n, name, buf, sizeof(buf)), value) != 0)
		return false;
	libvirt_has_attr(n, name);
	return true;
}

unsigned int libvirt_number(xmlNode *n, const char *name, unsigned int otherwise)
{
	char buf[32], *end;
	unsigned long v;

	peek(n, name, buf, sizeof(buf));
	v = strtoul(buf, &end, 0);
	if (!isdigit((unsigned char)buf[0]) || *end != '\0' || v > UINT32_MAX)
		return otherwise;
	libvirt_has_attr(n, name);
	return (unsigned int)v;
}

static const struct rule *find_rule(const char *name, const struct rule *rules, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (strcmp(rules[i].name, name) == 0)
			return &rules[i];
	return NULL;
}

void libvirt_walk(struct libvirt *v, xmlNode *n, const struct rule *rules, size_t rules_n,
		  bool once)
{
	for (xmlNode *c = xmlFirstElementChild(n); c != NULL; c = xmlNextElementSibling(c)) {
		const char *name = (const char *)c->name;
		const struct rule *r = find_rule(name, rules, rules_n);

		if (r == NULL || (once && libvirt_child(n, name) != c))
			continue;
		if (r->take != NULL) {
			r->take(v, marked(c));
			continue;
		}
		libvirt_reported(c);
		if (r->tuning)
			import_tuning(v->m, "<%s>", name);
		else
			import_left_out(v->m, "%s", r->why);
	}
}

/* libvirt finds their children by XPath, in all elements of the name. */
static void join_repeated(xmlNode *domain)
{
	static const char *const names[] = { "devices", "features", "os", "clock", "commandline" };

	for (size_t i = 0; i < ARRAY_LEN(names); i++) {
		xmlNode *first = libvirt_child(domain, names[i]), *c;

		for (xmlNode *n = first; n != NULL && (n = libvirt_next(n, names[i])) != NULL;)
			while ((c = xmlFirstElementChild(n)) != NULL) {
				xmlUnlinkNode(c);
				xmlAddChild(first, c);
			}
	}
}

/* ---- the machine as a whole ---- */

/* Units as in libvirt's virScaleInteger(): KB is 1000 bytes, k and KiB are 1024. */
static uint64_t bytes_of(struct libvirt *v, xmlNode *n, const char *text)
{
	static const char letters[] = "bkmgtpe";
	uint64_t bytes, scale = 1;
	char unit[16], *end;

	if (libvirt_attr(n, "unit", unit, sizeof(unit))[0] == '\0')
		strcpy(unit, "KiB");
	bytes = strtoull(text, &end, 10);
	if (!isdigit((unsigned char)text[0]) || *end != '\0' ||
	    fnmatch("@(b?(yte?(s))|[kmgtpe]?(?(i)b))", unit, FNM_EXTMATCH | FNM_CASEFOLD) != 0) {
		import_refuse(v->m, "<%s> is '%s' with the unit '%s': write a whole number, and a "
			      "unit such as KiB, MiB or GiB", (const char *)n->name, text, unit);
		return 0;
	}
	for (long i = strchr(letters, tolower((unsigned char)unit[0])) - letters; i > 0; i--)
		scale *= strcasecmp(unit + 1, "b") == 0 ? 1000 : 1024;
	return bytes > UINT64_MAX / scale ? UINT64_MAX : bytes * scale;
}

static uint64_t memory_of(struct libvirt *v, xmlNode *n)
{
	char text[32];

	return n == NULL ? 0 : bytes_of(v, n, libvirt_text(n, text, sizeof(text)));
}

static uint64_t sum(uint64_t a, uint64_t b)
{
	return a > UINT64_MAX - b ? UINT64_MAX : a + b;
}

/* When a domain is defined, its NUMA cells and memory modules overrule <memory>:
 * virDomainDefPostParseMemory().  0: it has no cells. */
static uint64_t memory_of_cells(struct libvirt *v, xmlNode *domain)
{
	xmlNode *n = libvirt_child(libvirt_child(libvirt_child(domain, "cpu"), "numa"), "cell");
	uint64_t all = 0;
	char text[32];

	for (; n != NULL; n = libvirt_next(n, "cell"))
		all = sum(all, bytes_of(v, n, libvirt_attr(n, "memory", text, sizeof(text))));
	n = all == 0 ? NULL : libvirt_child(v->devices, "memory");
	for (; n != NULL; n = libvirt_next(n, "memory"))
		all = sum(all, memory_of(v, libvirt_child(libvirt_child(n, "target"), "size")));
	return all;
}

static void memory(struct libvirt *v, xmlNode *domain)
{
	uint64_t used = memory_of(v, libvirt_child(domain, "currentMemory"));
	uint64_t all = memory_of(v, libvirt_child(domain, "memory"));
	uint64_t cells = memory_of_cells(v, domain);

	if (cells != 0 && all != 0 && cells != all)
		import_changed(v->m, "<memory>: the guest has the sum of its NUMA cells, as under "
			       "libvirt");
	if (cells != 0)
		all = cells;
	if (all == 0)
		all = used;
	import_memory(v->m, all);
	if (used < all && used > 0)
		import_changed(v->m, "<currentMemory>: the guest has all of its %llu MiB now, not "
			       "the %llu that a balloon left it, because memory is fixed under "
			       "checkpoints; write memory = %lluM for less",
			       (unsigned long long)(all >> 20), (unsigned long long)(used >> 20),
			       (unsigned long long)((used >> 20) + 1) / 2 * 2);
}

static void name(struct libvirt *v, xmlNode *domain)
{
	char text[256];

	libvirt_text(libvirt_child(domain, "name"), text, sizeof(text));
	if (v->m->name[0] == '\0' && !import_name(v->m, text))
		import_refuse(v->m, "its name '%s' has no ASCII letter or digit: choose another "
			      "with --name", text);
}

static void about(struct libvirt *v, xmlNode *n)
{
	xmlChar *text = xmlNodeGetContent(n);

	libvirt_mark(&n->_private, LIBVIRT_TEXT);
	if (text != NULL)
		import_about(v->m, (const char *)text);
	xmlFree(text);
}

/* libvirt takes 32 digits with dashes and blanks anywhere: virUUIDParse(). */
bool libvirt_uuid(xmlNode *n, char out[LIBVIRT_UUID_BYTES])
{
	char text[128];
	const char *c = libvirt_text(n, text, sizeof(text));
	size_t at = 0;

	for (; at < 36 && (isxdigit((unsigned char)*c) || *c == '-' || *c == ' '); c++) {
		if (at == 8 || at == 13 || at == 18 || at == 23)
			out[at++] = '-';
		if (isxdigit((unsigned char)*c))
			out[at++] = (char)tolower((unsigned char)*c);
	}
	out[at] = '\0';
	return at == 36 && *c == '\0';
}

static bool uuid_of(struct libvirt *v, xmlNode *n, char out[LIBVIRT_UUID_BYTES])
{
	if (libvirt_uuid(n, out))
		return true;
	import_left_out(v->m, "<%s>: it is not a UUID", (const char *)n->name);
	return false;
}

/* The guest sees <hwuuid> in its place. */
static void uuid(struct libvirt *v, xmlNode *n)
{
	xmlNode *seen = libvirt_child(n->parent, "hwuuid");
	char text[LIBVIRT_UUID_BYTES];

	if (seen != NULL && seen != n)
		libvirt_reported(n);
	else if (uuid_of(v, n, text))
		import_arg(v->m, "-uuid", "%s", text);
}

static void genid(struct libvirt *v, xmlNode *n)
{
	char text[LIBVIRT_UUID_BYTES] = "auto";

	if (n->children == NULL || uuid_of(v, n, text))
		import_arg(v->m, "-device", "vmgenid,guid=%s", text);
}

static void event(struct libvirt *v, xmlNode *n)
{
	const char *name = (const char *)n->name;
	char text[32];

	libvirt_text(n, text, sizeof(text));
	if (strcmp(text, strcmp(name, "on_reboot") == 0 ? "restart" : "destroy") != 0)
		import_left_out(v->m, "<%s> %s: a guest that powers itself off stays off, and one "
				"that reboots keeps running", name, text);
}

/* libvirt learns of a crash only from a panic device. */
static void crash(struct libvirt *v, xmlNode *n)
{
	char text[32];

	if (strcmp(libvirt_text(n, text, sizeof(text)), "destroy") != 0 &&
	    libvirt_child(v->devices, "panic") != NULL)
		import_left_out(v->m, "<on_crash> %s: remusd neither dumps nor restarts a guest "
				"that panics", text);
}

/* Unless <pm> says otherwise, QEMU offers both. */
static void power(struct libvirt *v, xmlNode *n)
{
	static const char *const states[] = { "suspend-to-mem", "suspend-to-disk" };

	for (size_t i = 0; i < ARRAY_LEN(states); i++) {
		xmlNode *state = libvirt_child(n, states[i]);

		if (!libvirt_attr_is(state, "enabled", "yes"))
			import_no_sleep(v->m, 3 + (unsigned int)i,
					!libvirt_attr_is(state, "enabled", "no"));
	}
}

/* import_fit_here() decides. */
static void emulator(struct libvirt *v)
{
	char path[PATH_MAX];

	if (*libvirt_text(libvirt_child(v->devices, "emulator"), path, sizeof(path)) != '\0')
		import_keep(v->m, &v->m->old_emulator, path);
}

static void env(struct libvirt *v, xmlNode *n)
{
	for (n = libvirt_child(n, "env"); n != NULL; n = libvirt_next(n, "env")) {
		char text[128];

		import_left_out(v->m, "<qemu:env> %s: remusd gives QEMU no environment",
				libvirt_attr(n, "name", text, sizeof(text)));
		libvirt_reported(n);
	}
}

static void command_line(struct libvirt *v, xmlNode *n)
{
	env(v, n);
	libvirt_command_line(v, n);
}

static const struct rule of_domain[] = {
	TAKEN("uuid", uuid), TAKEN("hwuuid", uuid), TAKEN("genid", genid), TAKEN("title", about),
	TAKEN("description", about), TAKEN("clock", libvirt_clock),
	TAKEN("on_poweroff", event), TAKEN("on_reboot", event), TAKEN("on_crash", crash),
	TAKEN("commandline", command_line),
	TUNING("cputune"), TUNING("numatune"), TUNING("blkiotune"), TUNING("memtune"),
	TUNING("memoryBacking"), TUNING("iothreads"), TUNING("iothreadids"), TUNING("resource"),
	TUNING("defaultiothread"), TUNING("throttlegroups"), TUNING("perf"),
	TUNING("keywrap"), TUNING("idmap"), TUNING("capabilities"),
	LEFT_OUT("maxMemory", "<maxMemory>: remusd cannot hot-plug memory; increase memory = if "
		 "the guest needs more"),
	LEFT_OUT("override", "<qemu:override>: remusd sets the properties of devices itself"),
};

/* ---- what can be no machine of remusd's ---- */

static bool is_view(xmlNode *domain)
{
	xmlNode *n = libvirt_child(libvirt_child(domain, "metadata"), "view");

	for (; n != NULL; n = libvirt_next(n, "view"))
		if (n->ns != NULL && xmlStrEqual(n->ns->href, (const xmlChar *)"urn:remus-ha:view"))
			return true;
	return false;
}

static bool fit(struct libvirt *v, xmlNode *domain)
{
	char type[32], arch[32], os[32], machine[64];
	xmlNode *n = libvirt_child(v->os, "type");

	libvirt_attr(domain, "type", type, sizeof(type));
	libvirt_attr(n, "arch", arch, sizeof(arch));
	libvirt_attr(n, "machine", machine, sizeof(machine));
	libvirt_text(n, os, sizeof(os));
	if (is_view(domain))
		import_refuse(v->m, "it only shows a VM that remusd already runs (remusctl list)");
	else if (strcmp(type, "xen") == 0)
		import_refuse(v->m,
			      "it is a Xen domain, which is protected as it is: remus-xen(7)");
	else if (strcmp(type, "kvm") != 0 && strcmp(type, "qemu") != 0 && type[0] != '\0')
		import_refuse(v->m,
			      "it is of type '%s', and remusd imports only QEMU and KVM domains",
			      type);
	else if (strcmp(os, "hvm") != 0 && os[0] != '\0')
		import_refuse(v->m, "its <os> is of type '%s', and not a full virtual machine "
			      "(hvm)", os);
	else if (arch[0] != '\0' && strcmp(arch, "x86_64") != 0 && strcmp(arch, "i686") != 0)
		import_refuse(v->m, "it is for %s, and remusd runs only x86_64 VMs: reinstall the "
			      "guest for x86_64", arch);
	if (v->m->refused.n > 0)
		return false;
	if (strcmp(arch, "i686") == 0)
		import_changed(v->m, "arch i686: the CPU is 64-bit now, which a 32-bit guest does "
			       "not notice");
	v->m->emulated = strcmp(type, "qemu") == 0;
	if (v->m->emulated && !v->m->live)
		import_changed(v->m, "<domain type='qemu'>: libvirt emulated the CPU, but the guest now "
			       "uses KVM if the host has it; write accel = tcg to keep the emulation");
	import_machine_type(v->m, machine[0] == '\0' ? "pc" : machine);
	return true;
}

static void read_domain(struct import_machine *m, xmlNode *domain)
{
	struct libvirt v = { .m = m, .os = libvirt_child(domain, "os"),
			     .devices = libvirt_child(domain, "devices") };

	join_repeated(domain);
	if (!fit(&v, domain))
		return;
	name(&v, domain);
	memory(&v, domain);
	libvirt_controllers(&v);
	libvirt_processors(&v, domain);
	libvirt_walk(&v, domain, of_domain, ARRAY_LEN(of_domain), true);
	power(&v, libvirt_child(domain, "pm"));
	emulator(&v);
	libvirt_smbios(&v, domain);
	libvirt_firmware(&v);
	libvirt_disks(&v);
	libvirt_devices(&v);
	libvirt_buses(&v);
	libvirt_display_access(&v, domain);
	libvirt_host(&v);
	libvirt_lost_guards(&v, domain);
	libvirt_unread(&v, domain);
	if (m->live)
		libvirt_live(&v, domain);
	if (!v.places && (m->disks > 0 || m->nics > 0))
		import_changed(m, "the devices have no <address>, so QEMU chooses their PCI "
				  "addresses: for an installed guest, use the XML that 'virsh "
				  "dumpxml %s' prints", m->name);
}

/* ---- the document ---- */

static const struct {
	const char *root, *what;
} others[] = {
	{ "network", "a libvirt network" }, { "pool", "a libvirt storage pool" },
	{ "volume", "a libvirt volume" }, { "domainbackup", "a libvirt backup job" },
	{ "domainCapabilities", "a libvirt host's capabilities" },
	{ "capabilities", "a libvirt host's capabilities" },
	{ "Envelope", "an OVF file from VMware or VirtualBox: convert it with virt-v2v" },
	{ "VirtualBox", "a VirtualBox VM: convert it with virt-v2v" },
	{ "html", "a web page" },
};

/* The domain itself, or the one within a snapshot, a checkpoint, libvirt's file in /run, or a
 * piece of somebody's notes. */
static xmlNode *find_domain(xmlNode *n)
{
	return n == NULL || is(n, "domain") ? n : libvirt_child(n, "domain");
}

static int several(char *err, size_t err_bytes)
{
	return set_err(err, err_bytes, -EINVAL, "there are several VMs in it: save each in a file "
						"of its own (virsh dumpxml NAME)");
}

static int check_root(xmlNode *root, char *err, size_t err_bytes)
{
	const char *name = root == NULL ? "" : (const char *)root->name;
	xmlNode *first = libvirt_child(root, "domain");

	if (first != NULL && libvirt_next(first, "domain") != NULL)
		return several(err, err_bytes);
	if (find_domain(root) != NULL)
		return 0;
	for (size_t i = 0; i < ARRAY_LEN(others); i++)
		if (strcmp(name, others[i].root) == 0)
			return set_err(err, err_bytes, -EINVAL,
				       "it is %s, not a VM: 'virsh dumpxml NAME' prints one",
				       others[i].what);
	return set_err(err, err_bytes, -EINVAL, "its XML begins with <%.64s>, not with <domain>: "
		       "'virsh dumpxml NAME' prints a VM", name);
}

static void be_quiet(void *ctx, const char *fmt, ...)
{
	(void)ctx;
	(void)fmt;
}

/* No entity is replaced and nothing is loaded: neither XML_PARSE_NOENT nor XML_PARSE_DTDLOAD. */
static xmlDoc *parse(const char *text, size_t bytes, char *err, size_t err_bytes)
{
	xmlParserCtxt *ctx = xmlNewParserCtxt();
	xmlDoc *doc = NULL;
	const xmlError *e;

	if (ctx == NULL)
		return NULL;
	xmlSetGenericErrorFunc(NULL, be_quiet);
	doc = xmlCtxtReadMemory(ctx, text, (int)bytes, NULL, "UTF-8", XML_PARSE_NONET |
				XML_PARSE_NOERROR | XML_PARSE_NOWARNING | XML_PARSE_NOCDATA);
	e = xmlCtxtGetLastError(ctx);
	if (doc == NULL)
		set_err(err, err_bytes, 0,
			"line %d: the XML is broken: %.*s: save it again with 'virsh dumpxml NAME'",
			e == NULL ? 1 : e->line,
			e == NULL || e->message == NULL ? 0 : (int)strcspn(e->message, "\n"),
			e == NULL || e->message == NULL ? "" : e->message);
	xmlFreeParserCtxt(ctx);
	return doc;
}

/* "<domain" as an element: its attributes or its end follow. */
static const char *domain_tag(const char *s)
{
	while (s != NULL && (s = strstr(s, "<domain")) != NULL) {
		if (isspace((unsigned char)s[7]) || s[7] == '>')
			return s;
		s += 7;
	}
	return NULL;
}

/* A copy out of a terminal has prompts around it: the first to the last tag. */
static bool inner(const char **text, size_t *bytes)
{
	static const char end[] = "</domain>";
	const char *first = domain_tag(*text), *last = NULL;

	for (const char *s = first; s != NULL && (s = strstr(s, end)) != NULL; s++)
		last = s;
	if (last == NULL || (first == *text && last + sizeof(end) - 1 == *text + *bytes))
		return false;
	*bytes = (size_t)(last - first) + sizeof(end) - 1;
	*text = first;
	return true;
}

/* A second one begins behind the first one's end. */
static bool has_several(const char *text)
{
	const char *first = domain_tag(text);

	return first != NULL && domain_tag(strstr(first, "</domain>")) != NULL;
}

/* libxml2 2.9 compares each attribute of an element with all before it, and our own lists are
 * searched from their start.  No value of an attribute holds a '<'. */
static int check_size(const char *text, char *err, size_t err_bytes)
{
	unsigned int tags = 0, attributes = 0;
	bool in_tag = false;
	char quote = '\0';

	for (; *text != '\0' && tags <= TAGS_MAX && attributes <= ATTRIBUTES_MAX; text++) {
		if (*text == '<') {
			in_tag = text[1] != '!';
			tags++;
			attributes = 0;
			quote = '\0';
		} else if (quote != '\0') {
			quote = *text == quote ? '\0' : quote;
		} else if (in_tag && (*text == '"' || *text == '\'')) {
			quote = *text;
			attributes++;
		} else if (*text == '>') {
			in_tag = false;
		}
	}
	if (tags <= TAGS_MAX && attributes <= ATTRIBUTES_MAX)
		return 0;
	return set_err(err, err_bytes, -EINVAL, "it has more than %d %s, which no libvirt domain "
		       "has: save it again with 'virsh dumpxml NAME'",
		       tags > TAGS_MAX ? TAGS_MAX : ATTRIBUTES_MAX,
		       tags > TAGS_MAX ? "tags" : "attributes in one element");
}

int import_libvirt(struct import_machine *m, const char *text, size_t bytes, char *err,
		   size_t err_bytes)
{
	char again[512];
	int rc = check_size(text, err, err_bytes);
	xmlDoc *doc;

	if (rc < 0)
		return rc;
	doc = parse(text, bytes, err, err_bytes);
	if (doc == NULL && has_several(text))
		return several(err, err_bytes);
	if (doc == NULL && inner(&text, &bytes))
		doc = parse(text, bytes, again, sizeof(again));
	if (doc == NULL)
		return -EINVAL;
	/* Entities of its own could grow without end. */
	rc = doc->intSubset != NULL ? set_err(err, err_bytes, -EINVAL, "it has a <!DOCTYPE>, which "
					      "no libvirt domain has: remove it") :
	     check_root(xmlDocGetRootElement(doc), err, err_bytes);
	if (rc == 0)
		read_domain(m, find_domain(xmlDocGetRootElement(doc)));
	xmlFreeDoc(doc);
	return rc;
}
