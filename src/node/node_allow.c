/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "node_allow.h"

#include <ctype.h>
#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "cluster_key.h"
#include "corosync_nodes.h"
#include "config_file.h"
#include "config_quote.h"
#include "config_value.h"
#include "key_file.h"
#include "util.h"
#include "vm_config_diff.h"
#include "vm_config_hotplug.h"

struct judge {
	const struct node_files *files;
	const struct vm_config *const *trusted;
	const struct vm_config *first, *wanted;
	char *lines; /* "\nkey = value\n"...: the trusted values, and those of the allow files */
	size_t lines_bytes;
	node_refusal_fn *refuse;
	void *ctx;
	unsigned int refusals;
};

static void say(struct judge *j, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

static void say(struct judge *j, const char *fmt, ...)
{
	char line[2 * PATH_MAX];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(line, sizeof(line), fmt, ap);
	va_end(ap);
	j->refusals++;
	j->refuse(j->ctx, line);
}

static void ask_for(struct judge *j, const char *key, const char *line_key, const char *value)
{
	say(j,
	    "another node may not set this %s: on this node, add the line '%s = %s' to %s/%s.allow",
	    key, line_key, value, j->files->dir, j->files->vm);
}

/* ---- the lines that are allowed ---- */

static const char *const judged_as_paths[] = { "disk",	  "kernel",   "initrd", "firmware",
					       "console", "new_disk", NULL };

static bool is_among(const char *key, const char *const *keys)
{
	while (*keys != NULL && strcmp(*keys, key) != 0)
		keys++;
	return *keys != NULL;
}

struct allow_file {
	FILE *lines;
	unsigned int line;
	char path[PATH_MAX], err[PATH_MAX + 256];
};

/* NULL: none.  It leaves *value without its comment and quotes. */
static const char *fault_of(const char *key, char **value)
{
	bool is_path = strcmp(key, "path") == 0;

	*value = config_uncomment(*value);
	if (!is_path && !vm_config_is_key(key))
		return "is an unknown key: write path, or a key of remus.conf(5)";
	if (is_among(key, judged_as_paths))
		return "allows nothing: write 'path = ' and the file or its directory";
	/* The others may end in a quoted word. */
	if (config_unquote(value) < 0 && is_path)
		return "has an unmatched quote: remove it";
	if (**value == '\0')
		return "has no value: remove the line";
	if (is_path && (**value != '/' || strchr(*value, '*') != NULL))
		return "must be absolute, and without '*': a directory includes all below it";
	return NULL;
}

/* A value also counts as it is written, since that is how a refusal prints it. */
static int add_line(void *ctx, char *key, char *value)
{
	struct allow_file *a = ctx;
	const char *fault;

	for (char *k = key; *k != '\0'; k++)
		*k = (char)tolower((unsigned char)*k);
	fprintf(a->lines, "%s = %s\n", key, value);
	fault = fault_of(key, &value);
	if (fault != NULL)
		return set_err(a->err, sizeof(a->err), -EINVAL, "%s:%u: '%s' %s", a->path, a->line,
			       key, fault);
	fprintf(a->lines, "%s = %s\n", key, value);
	return 0;
}

static void add_file(struct judge *j, FILE *f, const char *vm)
{
	struct allow_file a = { .lines = f };
	int rc;

	snprintf(a.path, sizeof(a.path), "%s/%s%sallow", j->files->dir, vm, *vm == '\0' ? "" : ".");
	rc = config_file_read(a.path, &a.line, add_line, &a, a.err, sizeof(a.err));
	if (rc < 0 && rc != -ENOENT)
		say(j, "%s", a.err);
}

static void add_values(struct judge *j, FILE *f, const struct vm_config *c)
{
	char *values = c == NULL ? NULL : vm_config_values(c);

	if (values == NULL)
		say(j, "out of memory");
	else
		fprintf(f, "%s\n", values);
	free(values);
}

/* A new VM may have every default, and the key that all VMs can share. */
static void add_defaults(struct judge *j, FILE *f)
{
	static const char text[] = "name = new\nmemory = 2M\nnic = none\nkey_file = /dev/null\n"
				   "node = a 192.0.2.1\nnode = b 192.0.2.2\n";
	struct vm_config *c;
	char ignored[8];

	(void)config_doc_load(&c, "new", "", text, false, ignored, sizeof(ignored));
	add_values(j, f, c);
	vm_config_free(c);
	fprintf(f, "key_file = %s/key\n", j->files->dir);
}

static bool collect_lines(struct judge *j)
{
	FILE *f = open_memstream(&j->lines, &j->lines_bytes);

	if (f == NULL)
		return false;
	fprintf(f, "\nkey_file = %s\ndriver = qemu\ngate = relay\n", j->files->key);
	for (size_t i = 0; i < NODE_TRUSTED; i++)
		if (j->trusted[i] != NULL)
			add_values(j, f, j->trusted[i]);
	if (j->trusted[0] == NULL)
		add_defaults(j, f);
	add_file(j, f, "");
	add_file(j, f, j->files->vm);
	return fclose(f) == 0;
}

static bool has_line(const struct judge *j, const char *key, const char *value)
{
	char line[CONFIG_LINE_MAX + 128];

	return snprintf(line, sizeof(line), "\n%s = %s\n", key, value) < (int)sizeof(line) &&
	       strstr(j->lines, line) != NULL;
}

/* ---- values ---- */

/* `remusctl schedule` makes it with the rights of the administrator who types that command. */
static bool has_schedule_marker(const struct vm_config *c)
{
	char path[PATH_MAX];
	struct stat st;

	snprintf(path, sizeof(path), ARCHIVE_MARKER, c->archive_dir, c->name);
	return lstat(path, &st) == 0 && S_ISREG(st.st_mode);
}

static bool is_guarded(const struct judge *j, const char *key, const char *value)
{
	static const char *const always[] = { "qemu_binary", "qemu_arg", "on_change", "group",
					      "driver",	     "gate",	 NULL };
	static const char *const not_of_this_host[] = { "append", "witness", "recover", NULL };

	if (is_among(key, judged_as_paths) || is_among(key, not_of_this_host))
		return false;
	if (strcmp(key, "archive_dir") == 0) /* the directory may hang, so it is asked last */
		return j->wanted->archive_dir != NULL && !has_line(j, key, value) &&
		       !has_schedule_marker(j->wanted);
	if (strcmp(key, "display") == 0) /* VNC has at most a weak password */
		return j->wanted->display != NULL &&
		       strncmp(j->wanted->display, "127.0.0.1:", 10) != 0 &&
		       strncmp(j->wanted->display, "[::1]:", 6) != 0;
	if (strcmp(key, "nic") == 0 || strcmp(key, "tap") == 0) /* plug holds any interface */
		return strcmp(j->wanted->gate, "plug") == 0;
	return is_among(key, always) || strchr(value, '/') != NULL;
}

static void judge_values(struct judge *j)
{
	char *values = vm_config_values(j->wanted), *save = NULL;

	if (values == NULL) {
		say(j, "out of memory");
		return;
	}
	for (char *key = strtok_r(values, "\n", &save); key != NULL;
	     key = strtok_r(NULL, "\n", &save)) {
		char *value = strstr(key, " = ");

		if (value == NULL)
			continue;
		*value = '\0';
		value += 3;
		if (is_guarded(j, key, value) && !has_line(j, key, value) && !has_line(j, key, "*"))
			ask_for(j, key, key, value);
	}
	free(values);
}

/* ---- the files that a configuration names ---- */

struct use {
	const char *key, *path;
	bool writes;
};

typedef bool use_fn(void *ctx, const struct use *u);

static bool each_disk_use(const struct vm_config *c, const struct vm_disk *d, use_fn *fn, void *ctx)
{
	for (unsigned int n = 0; n < c->nodes; n++) {
		struct use u = { "disk", vm_disk_path(d, n), !d->readonly };

		if (u.path[0] == '/' && node_may_be_self(&c->listed[n]) && fn(ctx, &u))
			return true;
	}
	return false;
}

/* Until `fn` returns true. */
static bool each_use(const struct vm_config *c, use_fn *fn, void *ctx)
{
	const struct use files[] = {
		{ "kernel", c->kernel, false },
		{ "initrd", c->initrd, false },
		{ "firmware", c->firmware, false },
		{ "console", c->console, true },
		{ "display", c->display_password, false },
	};

	for (size_t i = 0; i < ARRAY_LEN(files); i++)
		if (files[i].path != NULL && files[i].path[0] == '/' && fn(ctx, &files[i]))
			return true;
	for (unsigned int i = 0; i < c->disks; i++)
		if (each_disk_use(c, &c->disk[i], fn, ctx))
			return true;
	return vm_config_new_disk(c) != NULL && each_disk_use(c, &c->new_disk, fn, ctx);
}

/* A path, and where it leads. */
struct place {
	const struct judge *judge;
	const struct use *use;
	char real[PATH_MAX], dir[PATH_MAX];
	const char *name; /* in `real` */
	bool device, linked;
	bool unknown;		     /* an invalid configuration may name it */
	char other[VM_NAME_MAX + 1]; /* the VM that has it */
};

/* A volume keeps the name of its link in /dev, since dm-3 tells nothing.  False: the path leads to
 * no directory, or to something that is neither a file nor a block device. */
static bool resolve(const char *path, struct place *p)
{
	const char *name = strrchr(path, '/') + 1;
	char parent[PATH_MAX];
	struct stat st;
	bool exists = lstat(path, &st) == 0;

	if (exists && (stat(path, &st) < 0 || !(S_ISREG(st.st_mode) || S_ISBLK(st.st_mode))))
		return false;
	p->device = exists && S_ISBLK(st.st_mode);
	p->linked = exists && st.st_nlink > 1;
	snprintf(parent, sizeof(parent), "%.*s", (int)(name - path), path);
	if (realpath(parent, p->dir) == NULL)
		return false;
	if (exists && !(p->device && strncmp(p->dir, "/dev/", 5) == 0)) {
		if (realpath(path, p->real) == NULL)
			return false;
	} else if (snprintf(p->real, sizeof(p->real), "%s/%s",
			    strcmp(p->dir, "/") == 0 ? "" : p->dir, name) >= PATH_MAX) {
		return false;
	}
	p->name = strrchr(p->real, '/') + 1;
	snprintf(p->dir, sizeof(p->dir), "%.*s", (int)(p->name - 1 - p->real), p->real);
	return true;
}

static bool is_present(void *ctx, const struct use *old)
{
	const struct use *u = ((struct place *)ctx)->use;

	return strcmp(old->path, u->path) == 0 && strcmp(old->key, u->key) == 0 &&
	       (old->writes || !u->writes);
}

static bool is_beside(void *ctx, const struct use *old)
{
	const struct place *p = ctx;
	struct place there;

	return strcmp(old->key, "console") != 0 && (old->writes || !p->use->writes) &&
	       resolve(old->path, &there) && strcmp(there.dir, p->dir) == 0;
}

static bool collides(void *ctx, const struct use *theirs)
{
	const struct use *u = ((struct place *)ctx)->use;

	return (theirs->writes || u->writes) && node_same_file(theirs->path, u->path);
}

/* Also of a file that is yet to be created. */
static bool leads_to(const char *path, const char *file)
{
	struct place a, b;

	return node_same_file(path, file) ||
	       (resolve(path, &a) && resolve(file, &b) && strcmp(a.real, b.real) == 0);
}

/* The stored answer names the secret's file. */
static bool is_cluster_secret(const char *path)
{
	struct corosync_nodes c;

	corosync_nodes_read(&c);
	return leads_to(path, COROSYNC_KEY) || leads_to(path, COROSYNC_CONF) ||
	       leads_to(path, COROSYNC_STORED) ||
	       (c.keyfile[0] != '\0' && leads_to(path, c.keyfile));
}

static bool is_replication_key_of(const struct vm_config *c, const char *path)
{
	char second[PATH_MAX];

	snprintf(second, sizeof(second), "%s" KEY_FILE_OTHER, c->key_file);
	return leads_to(path, c->key_file) || leads_to(path, second);
}

static bool is_key_of(const struct vm_config *c, const char *path)
{
	return is_replication_key_of(c, path) ||
	       (c->witness_key != NULL && leads_to(path, c->witness_key));
}

static bool belongs_to(void *ctx, const struct vm_config *other)
{
	struct place *p = ctx;

	p->unknown |= other == NULL;
	if (other == NULL || !(each_use(other, collides, p) || is_key_of(other, p->use->path)))
		return false;
	memcpy(p->other, other->name, sizeof(p->other));
	return true;
}

static bool any_trusted(struct place *p, use_fn *fn)
{
	for (size_t i = 0; i < NODE_TRUSTED; i++)
		if (p->judge->trusted[i] != NULL && each_use(p->judge->trusted[i], fn, p))
			return true;
	return false;
}

/* A refused insert puts the old CD back. */
static bool was_cd(struct place *p)
{
	const struct vm_config *c = p->judge->first;

	for (unsigned int i = 0; c != NULL && i < c->disks; i++)
		if (vm_disk_is_cd(&c->disk[i]) && each_disk_use(c, &c->disk[i], is_present, p))
			return true;
	return false;
}

/* By a line `path = ` with the file or with a directory above it. */
static bool is_listed(const struct place *p)
{
	static const char head[] = "\npath = ";
	char given[PATH_MAX], real[PATH_MAX];

	for (const char *at = p->judge->lines; (at = strstr(at, head)) != NULL;) {
		size_t n;

		at += strlen(head);
		snprintf(given, sizeof(given), "%.*s", (int)strcspn(at, "\n"), at);
		if (strcmp(given, p->use->path) == 0)
			return true;
		if (given[0] != '/' || realpath(given, real) == NULL)
			continue;
		n = strcmp(real, "/") == 0 ? 0 : strlen(real);
		if (strncmp(p->real, real, n) == 0 && (p->real[n] == '/' || p->real[n] == '\0'))
			return true;
	}
	return false;
}

/* What may lie beside a disk and yet be the host's: its volumes, and the files of remus-ha. */
static bool may_be_the_hosts(const struct place *p)
{
	const struct judge *j = p->judge;
	size_t n = strlen(j->files->vm);

	if (p->device)
		return strcmp(p->dir, "/dev") == 0 || strncmp(p->name, j->files->vm, n) != 0 ||
		       strchr("-_.", p->name[n]) == NULL;
	return p->linked || p->name[0] == '.' || strstr(p->name, ".ticket") != NULL ||
	       strstr(p->name, ".history") != NULL || strncmp(p->real, "/dev/", 5) == 0 ||
	       node_same_file(p->dir, j->files->dir) ||
	       node_same_file(p->dir, j->wanted->run_dir) || is_key_of(j->wanted, p->real);
}

static bool judge_use(void *ctx, const struct use *u)
{
	struct judge *j = ctx;
	struct place p = { .judge = j, .use = u };

	if (any_trusted(&p, is_present) || was_cd(&p))
		return false;
	if (strstr(u->path, "/../") != NULL)
		say(j, "%s %s: write the path without '..'", u->key, u->path);
	else if (!resolve(u->path, &p))
		say(j,
		    "%s %s is not a file or a block device here, and cannot be created: "
		    "correct the path",
		    u->key, u->path);
	else if (is_cluster_secret(u->path))
		say(j, "%s %s is the cluster's secret: choose another file", u->key, u->path);
	else if (node_files_others(j->files, belongs_to, &p))
		say(j, "%s %s belongs to the VM %s: choose another file", u->key, u->path, p.other);
	else if (!is_listed(&p) &&
		 (p.unknown || may_be_the_hosts(&p) || !any_trusted(&p, is_beside)))
		ask_for(j, u->key, "path", u->path);
	return false;
}

/* VMs share their witnesses' key. */
static bool has_as_key(void *ctx, const struct vm_config *other)
{
	struct place *p = ctx;

	if (other == NULL ||
	    !(p->use->writes ? is_key_of : is_replication_key_of)(other, p->use->path))
		return false;
	memcpy(p->other, other->name, sizeof(p->other));
	return true;
}

/* A VM keeps a key that it shares already, and a new one may share CONFIG_DIR/key. */
static void judge_key(struct judge *j, const struct use *u)
{
	struct place p = { .judge = j, .use = u };
	char shared[PATH_MAX];

	snprintf(shared, sizeof(shared), "%s/key", j->files->dir);
	if (u->path == NULL || (j->trusted[0] == NULL && strcmp(u->path, shared) == 0))
		return;
	for (size_t i = 0; i < NODE_TRUSTED; i++)
		if (j->trusted[i] != NULL && is_key_of(j->trusted[i], u->path))
			return;
	if (u->writes && is_cluster_secret(u->path))
		say(j, "%s %s is the cluster's secret: choose another file", u->key, u->path);
	else if (node_files_others(j->files, has_as_key, &p))
		say(j, "%s %s belongs to the VM %s: choose another file", u->key, u->path, p.other);
}

unsigned int node_allow(const struct node_files *f,
			const struct vm_config *const trusted[NODE_TRUSTED],
			const struct vm_config *first, const struct vm_config *wanted,
			node_refusal_fn *refuse, void *ctx)
{
	struct judge j = { .files = f,
			   .trusted = trusted,
			   .first = first,
			   .wanted = wanted,
			   .refuse = refuse,
			   .ctx = ctx };

	if (collect_lines(&j)) {
		judge_values(&j);
		judge_key(&j, &(struct use){ "key_file", wanted->key_file, true });
		judge_key(&j, &(struct use){ "witness_key", wanted->witness_key, false });
		(void)each_use(wanted, judge_use, &j);
	} else {
		say(&j, "out of memory");
	}
	free(j.lines);
	return j.refusals;
}
