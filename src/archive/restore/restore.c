/* SPDX-License-Identifier: GPL-2.0-or-later */
/* restore.c - the commands restore and source.  Both work with and without a remusd. */
#include <unistd.h>

#include "archive/disk_traits.h"
#include "archive/own_store.h"
#include "archive/remote_disks.h"
#include "node/node_files.h"
#include "command/command.h"
#include "node/config_doc.h"
#include "command/remusd_replies.h"
#include "restore.h"
#include "util.h"

/* `node`: as remusd calls this one; NULL: there is none. */
static enum ctl_exit load(const struct ctl *ctl, const char *node, struct vm_config **cfg,
			  char *err, size_t err_bytes)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/%s.conf", ctl->config_dir, ctl->vm);
	if (vm_config_load(cfg, path, err, err_bytes) < 0 ||
	    vm_config_self(*cfg, node, err, err_bytes) < 0)
		return CTL_USAGE;
	if ((*cfg)->stored == 0) {
		set_err(err, err_bytes, -ENOENT, "%s: the VM has no writable disk", path);
		return CTL_USAGE;
	}
	if ((*cfg)->shared) {
		set_err(err, err_bytes, -EINVAL,
			"its disks are shared, so there is one copy: stop the "
			"VM on both nodes, and write to that");
		return CTL_REFUSED;
	}
	if (node == NULL && node_has_preserved(*cfg)) {
		set_err(err, err_bytes, -EBUSY, PRESERVED_HERE);
		return CTL_REFUSED;
	}
	return CTL_DONE;
}

/* ---- source ---- */

static int name_source(const struct vm_config *cfg, char *err, size_t err_bytes)
{
	struct disk_summary ours;
	struct own_store o;
	int rc = own_store_open(&o, cfg, err, err_bytes);

	if (rc != 0)
		return rc;
	rc = store_summary(o.s, &ours) && disks_are_blank(&ours) ? -ENODATA :
								   store_name_source(o.s, 0);
	return own_store_close(&o, rc == 0 ? store_rest(o.s) : rc, err, err_bytes);
}

static enum ctl_exit name_without_remusd(struct restore *r)
{
	const int lock = own_store_lock(r->cfg, ERR(r));
	int rc;

	if (lock < 0)
		return CTL_REFUSED;
	rc = name_source(r->cfg, ERR(r));
	close(lock);
	return rc < 0 ? CTL_REFUSED : CTL_DONE;
}

static enum ctl_exit name_by_remusd(struct restore *r)
{
	json_t *reply = nullptr;
	const enum ctl_exit x =
		ctl_request(r->ctl, json_pack("{s:s}", "cmd", "source"), &reply, ERR(r));

	json_decref(reply);
	return x;
}

/* `status` is that of the remusd here, which has no guest; or NULL. */
static enum ctl_exit name_stopped(struct restore *r, const json_t *status)
{
	struct node_look look = { 0 };
	enum ctl_exit x =
		load(r->ctl, r->has_remusd ? remusd_status_of(status).node : NULL, &r->cfg, ERR(r));

	if (x == CTL_DONE && !r->has_remusd &&
	    disks_check_applied(r->ctl, r->cfg, r->args.disk == NULL, &look, ERR(r)) < 0)
		x = CTL_REFUSED;
	if (x == CTL_DONE && source_check_node(r, &look, remusd_status_of(status).peer) < 0)
		x = CTL_REFUSED;
	node_group_close(look.group);
	if (x != CTL_DONE)
		return x;
	if (r->has_remusd)
		x = name_by_remusd(r);
	else
		x = name_without_remusd(r);
	if (x != CTL_DONE)
		return x;
	if (order_record(r) < 0)
		return CTL_OUTCOME_UNKNOWN;
	return CTL_DONE;
}

/* remusd decides alone if its guest runs, since it has the ticket then.  It also refuses by itself as
 * the backup of a guest, and for disks that cannot be a source. */
static bool is_up_to_remusd(const json_t *status)
{
	const struct status_view v = status_view(status);

	return v.runs_guest || v.link_up || v.disks == SEEN_NO_DISKS || v.shared > SEEN_NOT_SHARED;
}

enum ctl_exit disks_name_source(const struct ctl *ctl, json_t **reply, char *err, size_t err_bytes)
{
	struct restore r = { .ctl = ctl, .err = err, .err_bytes = err_bytes };
	json_t *status = nullptr;
	enum ctl_exit x = ctl_request(ctl, json_pack("{s:s}", "cmd", "status"), &status, ERR(&r));

	*reply = nullptr;
	r.has_remusd = x == CTL_DONE;
	if (r.has_remusd && (is_up_to_remusd(status) || !order_reaches_nodes(ctl)))
		x = ctl_request(ctl, json_pack("{s:s}", "cmd", "source"), reply, ERR(&r));
	else if (r.has_remusd || x == CTL_NO_ANSWER)
		x = name_stopped(&r, status);
	json_decref(status);
	restore_free(&r);
	return x;
}

/* ---- restore ---- */

/* Takes `files`. */
static enum ctl_exit send_files(struct restore *r, json_t *files, const char *input)
{
	const enum ctl_exit x = remote_restore(r, files, input);

	json_decref(files);
	return x;
}

static enum ctl_exit restore_image(struct restore *r)
{
	static struct images v;
	enum ctl_exit x = images_choose(r->args.input, r->args.disk, r->cfg, &v, ERR(r));

	if (x != CTL_DONE)
		return x;
	if (r->remote != NULL)
		return send_files(r, json_pack("{s:o}", "image", base64_of_text(v.of[0].path)),
				  "image");
	if (restore_note(r, v.of[0].path, v.of[0].disk->path[r->cfg->self]) < 0)
		return CTL_REFUSED;
	return restore_images(r, &v);
}

static enum ctl_exit restore_directory(struct restore *r, const char *dir)
{
	static struct saved_disks saved;
	static struct images v;
	json_t *files;

	if (restore_input_list(r, dir, &saved) < 0 || restore_apply_maps(r, &saved) < 0)
		return CTL_REFUSED;
	if (r->remote == NULL)
		return restore_plan(r, &saved, &v) < 0 ? CTL_REFUSED : restore_images(r, &v);
	files = json_object();
	for (const struct saved_disk *d = saved.of; d < saved.of + saved.n; d++)
		if (json_object_set_new(files, d->name, base64_of_text(d->image)) < 0) {
			json_decref(files);
			return set_err(ERR(r), CTL_REFUSED, "out of memory");
		}
	return send_files(r, files, "");
}

static bool is_archived(const struct restore_input *in)
{
	return in->kind != INPUT_IMAGE && in->kind != INPUT_DIRECTORY;
}

static int check_words(struct restore *r, const struct restore_input *in, const char *conf)
{
	const struct ctl *ctl = r->ctl;
	struct vm_config *cfg = NULL;
	int rc = 0;

	if (in->kind == INPUT_STREAM && isatty(STDIN_FILENO))
		return set_err(ERR(r), -EINVAL,
			       "pipe the output of 'remusctl snapshot %s -' into it", ctl->vm);
	if (r->args.disk != NULL && in->kind != INPUT_IMAGE && in->only[0] == '\0')
		return set_err(ERR(r), -EINVAL,
			       "--disk is for one image: name a file %s.diskN, or use --map",
			       ctl->vm);
	if (r->args.maps == 0)
		return 0;
	if (in->kind == INPUT_IMAGE || r->args.disk != NULL)
		return set_err(ERR(r), -EINVAL,
			       "--map is for an archive or a directory, and --disk for one image");
	if (access(conf, F_OK) == 0)
		rc = vm_config_load_text(&cfg, conf, ERR(r));
	if (rc == 0)
		rc = restore_read_maps(r, cfg);
	vm_config_free(cfg);
	if (rc == 0 && r->beside && !is_archived(in))
		return set_err(ERR(r), -EINVAL,
			       "--map names no disk of the VM; for a new file, copy the image");
	return rc;
}

/* r->err has why the guest would boot from that node's disks. */
static enum ctl_exit turn_elsewhere(struct restore *r)
{
	const size_t n = strlen(r->err);
	char why[200];

	if (r->elsewhere[0] == '\0' || r->for_node)
		return CTL_REFUSED;
	if (remote_open_node(&r->remote, r->ctl, r->elsewhere, why, sizeof(why)) == CTL_DONE)
		return CTL_DONE;
	return set_err(r->err + n, r->err_bytes - n, CTL_REFUSED,
		       "; %s: restore it on %s, or add --without %s if that node is lost", why,
		       r->elsewhere, r->elsewhere);
}

static bool may_leave_disks(const struct restore *r, const struct restore_input *in)
{
	return r->cfg->stored > 1 &&
	       (in->kind == INPUT_IMAGE || in->only[0] != '\0' || r->args.maps > 0);
}

static enum ctl_exit check_nodes(struct restore *r, const struct restore_input *in)
{
	struct node_look look = { 0 };
	enum ctl_exit x = CTL_DONE;

	if (disks_check_applied(r->ctl, r->cfg, r->args.disk == NULL, &look, ERR(r)) < 0)
		x = CTL_REFUSED;
	else if (restore_check_node(r, &look) < 0 ||
		 (r->cfg->paired && may_leave_disks(r, in) && restore_check_peer(r, &look) < 0))
		x = turn_elsewhere(r);
	if (x == CTL_DONE && r->remote == NULL && restore_check_replaced(r, &look) < 0)
		x = CTL_REFUSED;
	node_group_close(look.group);
	return x;
}

/* remusd would refuse a running guest too, but only after all has been read. */
static enum ctl_exit prepare_node(struct restore *r, const struct restore_input *in)
{
	json_t *status = NULL;
	enum ctl_exit x = ctl_request(r->ctl, json_pack("{s:s}", "cmd", "status"), &status, ERR(r));

	r->has_remusd = x == CTL_DONE;
	if (r->has_remusd || x == CTL_NO_ANSWER)
		x = load(r->ctl, r->has_remusd ? remusd_status_of(status).node : NULL, &r->cfg,
			 ERR(r));
	if (x == CTL_DONE && status_view(status).runs_guest)
		x = set_err(ERR(r), CTL_REFUSED, "the guest runs here: shut it down first");
	if (x == CTL_DONE && status_view(status).state == SEEN_STANDBY &&
	    status_view(status).link_up)
		x = set_err(ERR(r), CTL_REFUSED, "the guest runs on %s: shut it down first",
			    remusd_status_of(status).peer);
	json_decref(status);
	return x == CTL_DONE ? check_nodes(r, in) : x;
}

enum ctl_exit restore_run(struct restore *r)
{
	static struct restore_input in;
	enum ctl_exit x = CTL_DONE;
	char conf[PATH_MAX];

	snprintf(conf, sizeof(conf), "%s/%s.conf", r->ctl->config_dir, r->ctl->vm);
	r->plan = json_array();
	r->notes = json_array();
	if (restore_input_find(r, &in) < 0)
		return CTL_REFUSED;
	if (check_words(r, &in, conf) < 0)
		return CTL_USAGE;
	if (r->for_node && (r->beside || in.kind == INPUT_TAR))
		return set_err(ERR(r), CTL_REFUSED,
			       "another node may restore only the VM's disks, from unpacked files");
	if (r->beside)
		return archive_restore(r, &in);
	if (!is_archived(&in) || access(conf, F_OK) == 0)
		x = prepare_node(r, &in);
	else if (restore_check_new(r) < 0)
		x = CTL_REFUSED;
	if (x != CTL_DONE)
		return x;
	if (in.kind == INPUT_IMAGE)
		return restore_image(r);
	return in.kind == INPUT_DIRECTORY ? restore_directory(r, in.dir) : archive_restore(r, &in);
}

void restore_free(struct restore *r)
{
	remote_close(r->remote);
	vm_config_free(r->cfg);
	json_decref(r->plan);
	json_decref(r->notes);
}
