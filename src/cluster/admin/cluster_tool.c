/* SPDX-License-Identifier: GPL-2.0-or-later */
/* cluster_tool.c - see cluster_tool.h. */
#include "cluster_tool.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "pacemaker_tools.h"
#include "util.h"

#define TOOL_MS 120000
#define AWAIT_POLL_NS (250 * NS_PER_MS)

/* 0, -ENOENT or -EIO; `text` gets the first line that the tool prints, or why it has not run. */
static int run_tool(const char *file, const char *const *argv, unsigned int timeout_ms, char *text,
		    size_t text_bytes)
{
	char variable[PATH_MAX + 16];
	const char *in_file[16] = { "env", variable };

	snprintf(variable, sizeof(variable), "CIB_file=%s", file != NULL ? file : "");
	for (size_t i = 0; argv[i] != NULL && i + 3 < ARRAY_LEN(in_file); i++)
		in_file[i + 2] = argv[i];

	int status = child_run(&(struct child_run){ .argv = file != NULL ? in_file : argv,
						    .in = CHILD_NULL,
						    .out = CHILD_CAPTURE,
						    .err = CHILD_CAPTURE,
						    .text = text,
						    .text_bytes = text_bytes,
						    .timeout_ms = timeout_ms });

	if (status == W_EXITCODE(CHILD_NOT_FOUND, 0))
		status = -ENOENT;
	if (status < 0)
		snprintf(text, text_bytes, "%s", strerror(-status));
	text[strcspn(text, "\n")] = '\0';
	return status == 0 || status == -ENOENT ? status : -EIO;
}

int cluster_do(const char *const *argv, char *err, size_t err_bytes)
{
	return cluster_do_in(NULL, argv, 0, err, err_bytes);
}

int cluster_do_in(const char *file, const char *const *argv, unsigned int timeout_ms, char *err,
		  size_t err_bytes)
{
	char why[512] = "";
	int rc = run_tool(file, argv, timeout_ms != 0 ? timeout_ms : TOOL_MS, why, sizeof(why));

	return rc == 0 ? 0 :
			 set_err(err, err_bytes, rc,
				 "%s has failed (%s): correct that, and try again", argv[0], why);
}

int cluster_set_meta(const char *resource, const char *name, const char *value, char *err,
		     size_t err_bytes)
{
	return cluster_do(PCMK_SET_META(resource, name, value), err, err_bytes);
}

/* ---- reading ---- */

static void give_up(void *ctx)
{
	(void)ctx;
	fputs("cannot process the cluster's configuration: out of memory, or over 64 nodes\n",
	      stderr);
	abort();
}

/* As child_run(); *output is NULL unless that is 0. */
static int capture(struct cib *c, const char *const *argv, unsigned int timeout_ms,
		   const char **output)
{
	char *text = c->output = pool_need(&c->pool, realloc(c->output, CLUSTER_XML_MAX));
	int status = child_run(&(struct child_run){ .argv = argv,
						    .in = CHILD_NULL,
						    .out = CHILD_CAPTURE,
						    .err = CHILD_NULL,
						    .text = text,
						    .text_bytes = CLUSTER_XML_MAX,
						    .timeout_ms = timeout_ms });

	*output = status == 0 ? text : NULL;
	return status;
}

const char *cib_ask(struct cib *c, const char *const *argv, unsigned int timeout_ms)
{
	const char *output;

	(void)capture(c, argv, timeout_ms, &output);
	return output;
}

static const char *query(struct cluster *c, const char *const *argv, bool all_nodes,
			 unsigned int timeout_s)
{
	(void)all_nodes; /* only an agent's environment names a node */
	return cib_ask(&c->cib, argv, timeout_s != 0 ? timeout_s * 1000 : TOOL_MS);
}

void cluster_open(struct cluster *c)
{
	*c = (struct cluster){
		.query = query, .self = "", .vm = "", .resource = "", .cib.pool.give_up = give_up
	};
}

static bool has_never_run(void)
{
	return getenv("CIB_file") == NULL && access(CIB_FILE, F_OK) < 0 && errno == ENOENT;
}

int cluster_open_vm(struct cluster *c, const char *vm, char *err, size_t err_bytes)
{
	const char *resource;
	struct cib saved;
	bool is_known;

	cluster_open(c);
	c->vm = vm;
	c->asked[DOC_CIB] = has_never_run();
	resource = cib_resource_of(cluster_cib(c), vm);
	c->resource = resource != NULL ? resource : "";
	if (c->cib.doc != NULL)
		return 0;
	is_known = cib_read_saved(&saved, err, err_bytes) == 0 &&
		   (cib_resource_of(&saved, vm) != NULL ||
		    cib_first(&saved, "//nvpair[@name=concat('remus-', $word, '-ticket')]", vm) !=
			    NULL);
	cib_free(&saved);
	return !is_known ?
		       0 :
		       set_err(err, err_bytes, -ENOTCONN,
			       "it is Pacemaker's, and the cluster does not answer: start the cluster on this node");
}

int cluster_await_vm(const char *vm, int timeout_ms, char *err, size_t err_bytes)
{
	const uint64_t end_ms = now_boot_ms() + (uint64_t)timeout_ms;

	for (;; nanosleep(&(struct timespec){ .tv_nsec = AWAIT_POLL_NS }, NULL)) {
		struct cluster c;
		int rc = cluster_open_vm(&c, vm, err, err_bytes);
		bool rests = rc == 0 && cluster_rests(&c);

		cluster_close(&c);
		if (rc < 0 || rests)
			return rc;
		if (now_boot_ms() > end_ms)
			return set_err(
				err, err_bytes, -ETIMEDOUT,
				"Pacemaker has not finished with the VM in %d s: see crm_mon",
				timeout_ms / 1000);
	}
}

int cluster_check_answers(struct cluster *c, char *err, size_t err_bytes)
{
	char why[256] = "";

	if (cluster_is(c, CLUSTER_STATUS_READ))
		return 0;
	if (run_tool(NULL, PCMK_STATUS_TEXT, TOOL_MS, why, sizeof(why)) == 0)
		strcpy(why, "no valid XML");
	return set_err(
		err, err_bytes, -ENOTCONN,
		"the cluster does not answer: does pacemaker run on this node? (crm_mon: %s)", why);
}

int cluster_check_node(struct cluster *c, const char *node, char *err, size_t err_bytes)
{
	if (cluster_check_answers(c, err, err_bytes) < 0)
		return -ENOTCONN;
	if (!cluster_is(c, CLUSTER_DC_HAS_QUORUM))
		return set_err(err, err_bytes, -EAGAIN,
			       "the cluster has no quorum: see 'pcs status'");
	if (cluster_is(c, CLUSTER_IS_HALTED))
		return set_err(
			err, err_bytes, -EAGAIN,
			"the cluster has maintenance-mode or stop-all-resources: see 'pcs property'");
	if (cluster_nodes(c, NODES_UNCLEAN) != 0)
		return set_err(err, err_bytes, -EAGAIN,
			       "the cluster waits for fencing: see 'pcs status'");
	if (cluster_named(c, node) & cluster_nodes(c, NODES_ONLINE) &
	    ~cluster_nodes(c, NODES_UNAVAILABLE))
		return 0;
	return set_err(err, err_bytes, -EHOSTDOWN,
		       "%s is offline, in standby or in maintenance: see 'pcs status nodes'", node);
}

/* ---- a copy of the CIB, to change ---- */

static int read_from(struct cib *c, const char *const *argv, unsigned int timeout_ms, char *err,
		     size_t err_bytes)
{
	const char *text;
	int r;

	*c = (struct cib){ .pool.give_up = give_up };
	if (has_never_run())
		return set_err(err, err_bytes, -ENOENT, "Pacemaker has never run on this node");
	r = capture(c, argv, timeout_ms, &text);
	c->doc = xml_parse(text);
	if (cib_first(c, CIB_CONF "/resources", NULL) == NULL)
		return set_err(err, err_bytes, r == -ETIMEDOUT ? r : -ENOTCONN,
			       "cannot read the cluster's configuration: see 'pcs status'");
	c->original = pool_need(&c->pool, xmlCopyDoc(c->doc, 1));
	return 0;
}

int cib_read(struct cib *c, unsigned int timeout_ms, char *err, size_t err_bytes)
{
	return read_from(c, PCMK_CIB, timeout_ms, err, err_bytes);
}

int cib_read_file(struct cib *c, const char *path, char *err, size_t err_bytes)
{
	return read_from(c, ARGS("cat", path), CIB_QUERY_MS, err, err_bytes);
}

int cib_read_saved(struct cib *c, char *err, size_t err_bytes)
{
	return cib_read_file(c, CIB_FILE, err, err_bytes);
}

/* As `pcs cluster cib-push diff-against=`.  crm_diff exits with 1 if the files differ. */
static int push_files(struct cib *c, const char *from, const char *to, const char *patch,
		      bool rehearses, char *err, size_t err_bytes)
{
	char why[256] = "";
	int r, fd = -1;

	if (xmlSaveFile(from, c->original) >= 0 && xmlSaveFile(to, c->doc) >= 0)
		fd = open(patch, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	if (fd < 0)
		return set_err(err, err_bytes, -EIO, "cannot write %s: %s", to, strerror(errno));
	r = child_run(
		&(struct child_run){ .argv = PCMK_DIFF(from, to), .in = CHILD_NULL, .out = fd });
	close(fd);
	if (r == 0)
		return 0;
	if (r < 0 || !WIFEXITED(r) || WEXITSTATUS(r) != 1)
		return set_err(err, err_bytes, -EIO,
			       "crm_diff has failed: check that it is installed");
	if (!rehearses)
		return cluster_do(PCMK_PATCH(patch), err, err_bytes);
	if (run_tool(from, PCMK_PATCH(patch), TOOL_MS, why, sizeof(why)) == 0)
		return 0;
	return set_err(
		err, err_bytes, -EINVAL,
		"Pacemaker would reject the new configuration (%s): if its schema is older than 3.7, run 'cibadmin --upgrade --force'",
		why);
}

static int push(struct cib *c, bool rehearses, char *err, size_t err_bytes)
{
	char dir[] = "/tmp/remus-cib.XXXXXX";
	const char *file[3];
	int rc;

	if (mkdtemp(dir) == NULL)
		return set_err(err, err_bytes, -errno, "cannot create %s: %s", dir,
			       strerror(errno));
	for (size_t i = 0; i < ARRAY_LEN(file); i++)
		file[i] = pool_format(&c->pool, "%s/%zu.xml", dir, i);
	rc = push_files(c, file[0], file[1], file[2], rehearses, err, err_bytes);
	for (size_t i = 0; i < ARRAY_LEN(file); i++)
		(void)unlink(file[i]); /* it may not exist */
	(void)rmdir(dir);
	return rc;
}

int cib_push(struct cib *c, char *err, size_t err_bytes)
{
	return push(c, false, err, err_bytes);
}

int cib_rehearse(struct cib *c, char *err, size_t err_bytes)
{
	return push(c, true, err, err_bytes);
}
