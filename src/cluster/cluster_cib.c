/* SPDX-License-Identifier: GPL-2.0-or-later */
/* cluster_cib.c - see cluster_cib.h. */
#include "cluster_cib.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cluster_tool.h"
#include "util.h"

static void give_up(void *ctx)
{
	(void)ctx;
	fputs("cannot process the cluster's configuration: out of memory\n", stderr);
	abort();
}

static int read_from(struct cib *c, const char *const *argv, unsigned int timeout_ms, char *err,
		     size_t err_bytes)
{
	char *text;
	int r;

	*c = (struct cib){ .pool.give_up = give_up };
	if (getenv("CIB_file") == NULL && access(CIB_FILE, F_OK) < 0 && errno == ENOENT)
		return set_err(err, err_bytes, -ENOENT, "Pacemaker has never run on this node");
	text = pool_need(&c->pool, malloc(CLUSTER_XML_MAX));
	r = child_run(&(struct child_run){ .argv = argv,
					   .in = CHILD_NULL,
					   .out = CHILD_CAPTURE,
					   .err = CHILD_NULL,
					   .text = text,
					   .text_bytes = CLUSTER_XML_MAX,
					   .timeout_ms = timeout_ms });
	if (r == 0)
		c->doc = xml_parse(text, strlen(text));
	free(text);
	if (c->doc == NULL || cib_first(c, CIB_CONF "/resources", NULL) == NULL)
		return set_err(err, err_bytes, r == -ETIMEDOUT ? r : -ENOTCONN,
			       "cannot read the cluster's configuration: see 'pcs status'");
	c->original = pool_need(&c->pool, xmlCopyDoc(c->doc, 1));
	return 0;
}

int cib_read(struct cib *c, unsigned int timeout_ms, char *err, size_t err_bytes)
{
	return read_from(c, ARGS("cibadmin", "--query"), timeout_ms, err, err_bytes);
}

int cib_read_saved(struct cib *c, char *err, size_t err_bytes)
{
	return read_from(c, ARGS("cat", CIB_FILE), CIB_QUERY_MS, err, err_bytes);
}

/* As `pcs cluster cib-push diff-against=`.  crm_diff exits with 1 if the files differ. */
static int push_files(struct cib *c, const char *from, const char *to, const char *patch, char *err,
		      size_t err_bytes)
{
	int r, fd = -1;

	if (xmlSaveFile(from, c->original) >= 0 && xmlSaveFile(to, c->doc) >= 0)
		fd = open(patch, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	if (fd < 0)
		return set_err(err, err_bytes, -EIO, "cannot write %s: %s", to, strerror(errno));
	r = child_run(&(struct child_run){
		.argv = ARGS("crm_diff", "--no-version", "--original", from, "--new", to),
		.in = CHILD_NULL,
		.out = fd });
	close(fd);
	if (r == 0)
		return 0;
	if (r < 0 || !WIFEXITED(r) || WEXITSTATUS(r) != 1)
		return set_err(err, err_bytes, -EIO,
			       "crm_diff has failed: check that it is installed");
	return cluster_do(ARGS("cibadmin", "--patch", "--xml-file", patch), err, err_bytes);
}

int cib_push(struct cib *c, char *err, size_t err_bytes)
{
	char dir[] = "/tmp/remus-cib.XXXXXX";
	const char *file[3];
	int rc;

	if (mkdtemp(dir) == NULL)
		return set_err(err, err_bytes, -errno, "cannot create %s: %s", dir,
			       strerror(errno));
	for (size_t i = 0; i < ARRAY_LEN(file); i++)
		file[i] = pool_format(&c->pool, "%s/%zu.xml", dir, i);
	rc = push_files(c, file[0], file[1], file[2], err, err_bytes);
	for (size_t i = 0; i < ARRAY_LEN(file); i++)
		(void)unlink(file[i]); /* it may not exist */
	(void)rmdir(dir);
	return rc;
}

void cib_free(struct cib *c)
{
	xmlFreeDoc(c->doc);
	xmlFreeDoc(c->original);
	pool_free(&c->pool);
}

const char *cib_texts(struct cib *c, const char *path, const char *word)
{
	return xml_texts(&c->pool, c->doc, (struct xml_query){ .path = path, .word = word });
}

xmlNode *cib_first(struct cib *c, const char *path, const char *word)
{
	return xml_first(&c->pool, c->doc, (struct xml_query){ .path = path, .word = word });
}

void cib_drop(struct cib *c, const char *path, const char *word)
{
	for (xmlNode *element; (element = cib_first(c, path, word)) != NULL;) {
		xmlUnlinkNode(element);
		xmlFreeNode(element);
	}
}

/* `sets` may use $resource. */
static const char *value_in(struct cib *c, const char *sets, const char *resource, const char *name)
{
	const struct xml_query q = { .path = pool_format(&c->pool,
							 CIB_CONF "%s/nvpair[@name=$word]", sets),
				     .resource = resource,
				     .word = name };

	return xml_word(&c->pool, xml_first(&c->pool, c->doc, q), "value");
}

const char *cib_property(struct cib *c, const char *name)
{
	return value_in(c, "/crm_config/*", NULL, name);
}

/* Pacemaker 3.0.2 prefers fencing-NAME (lib/common/options.c). */
const char *cib_fencing_property(struct cib *c, const char *name)
{
	const char *value = cib_property(c, pool_format(&c->pool, "fencing-%s", name));

	return *value != '\0' ? value : cib_property(c, pool_format(&c->pool, "stonith-%s", name));
}

const char *cib_parameter(struct cib *c, const char *resource, const char *name)
{
	return value_in(c, "//primitive[@id=$resource]/instance_attributes", resource, name);
}

const char *cib_meta(struct cib *c, const char *resource, const char *name)
{
	static const char *const sets[] = {
		"//primitive[@id=$resource]/meta_attributes",
		"//primitive[@id=$resource]/ancestor::*/meta_attributes",
		"/rsc_defaults/meta_attributes[not(rule)]",
	};
	const char *value = "";

	for (size_t i = 0; i < ARRAY_LEN(sets) && *value == '\0'; i++)
		value = value_in(c, sets[i], resource, name);
	return value;
}

const char *cib_nodes(struct cib *c)
{
	return cib_texts(c, CIB_CONF "/nodes/node[not(@type='remote')]/@uname", NULL);
}

const char *cib_vm_resources(struct cib *c)
{
	return cib_texts(c, CIB_CONF "//primitive[@provider='remus'][@type='vm']/@id", NULL);
}

const char *cib_resource_of(struct cib *c, const char *vm)
{
	EACH_ITEM(id, &c->pool, cib_vm_resources(c), BLANKS) {
		const char *file = strrchr(cib_parameter(c, id, "config"), '/');

		if (file != NULL && same(file, pool_format(&c->pool, "/%s.conf", vm)))
			return id;
	}
	return NULL;
}

bool cib_is_unmanaged(struct cib *c, const char *resource, const char *node)
{
	const char *managed = cib_meta(c, resource, "is-managed");

	return xml_is_true(cib_property(c, "maintenance-mode")) ||
	       xml_is_true(cib_meta(c, resource, "maintenance")) ||
	       xml_is_true(value_in(c, "/nodes/node[@uname=$resource]/instance_attributes", node,
				    "maintenance")) ||
	       (*managed != '\0' && !same(managed, "default") && !xml_is_true(managed));
}
