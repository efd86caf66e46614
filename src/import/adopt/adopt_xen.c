/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * adopt_xen.c - the guest of an xl domain goes to remusd.
 *
 * Its disks have to move behind the store, so xl saves the domain, which ends it, and remusd restores it
 * on the store's devices.  Until remusd's claim, `xl restore` can undo that.  The file counts only while
 * NAME.incoming exists: after a reboot of the host, the disks may have gone on without it.
 */
#include <fcntl.h>
#include <glob.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "adopt.h"
#include "arrival.h"
#include "config_quote.h"
#include "node/remote/remote.h"
#include "xen_helper.h"
#include "xen_orphan.h"
#include "xen_twin.h"
#include "xen_vif.h"

#define XL_DIR "/etc/xen"
#define SAVED_BYTES(memory) ((memory) + (memory) / 128 + (UINT64_C(16) << 20))

enum domain_owner { DOMAIN_NONE, DOMAIN_OF_XL, DOMAIN_OF_REMUSD };

/* An enum domain_owner, or -errno.  `wakes`: one of xl's is resumed if it is suspended. */
static int find_domain(struct adopt *a, bool wakes)
{
	uint32_t domid;
	void *xen;
	int rc = xen_libxl->open(&xen, ERR(a));

	if (rc < 0)
		return rc;
	rc = xen_libxl->find(xen, a->ctl.vm, &domid);
	if (rc == 0)
		rc = xen_libxl->marked(xen, domid);
	if (rc == 0 && wakes && xen_libxl->life(xen, domid) == XEN_LIFE_SUSPENDED)
		rc = xen_libxl->resume(xen, domid);
	xen_libxl->close(xen);
	if (rc == -ENOENT)
		return DOMAIN_NONE;
	if (rc < 0)
		return ADOPT_FAIL(a, rc, "Xen does not answer: see 'xl list'");
	return rc == 1 ? DOMAIN_OF_REMUSD : DOMAIN_OF_XL;
}

/* ---- the plan ---- */

static int refuse(struct adopt *a, const char *what, const char *why)
{
	return ADOPT_FAIL(a, -EOPNOTSUPP, "%s: %s", what, why);
}

static int write_path(struct adopt *a, FILE *f, const char *key, const char *path)
{
	char word[PATH_MAX + 8];

	if (!config_quote(path, false, word, sizeof(word)))
		return refuse(a, path, "remus.conf cannot hold this name: rename the file");
	fprintf(f, "%s = %s\n", key, word);
	return 0;
}

static int write_conf(struct adopt *a, const char *xl)
{
	struct xen_needs needs;
	char why[600];
	size_t bytes;
	FILE *f;
	int rc;

	if (xen_needs_read(&needs, xl, a->ctl.vm, why, sizeof(why)) < 0)
		return refuse(a, xl, why);
	f = open_memstream(&a->conf.text, &bytes);
	if (f == NULL)
		return ADOPT_FAIL(a, -ENOMEM, "out of memory");
	fprintf(f, "name = %s\ndriver = xen\nmemory = %" PRIu64 "M\n", a->ctl.vm,
		((needs.memory_bytes >> 20) + 1) / 2 * 2);
	rc = write_path(a, f, "xl", xl);
	for (unsigned int i = 0; rc == 0 && i < needs.disks.n; i++)
		rc = write_path(a, f, "disk", needs.disks.path[i]);
	return fclose(f) != 0 ? ADOPT_FAIL(a, -ENOMEM, "out of memory") : rc < 0 ? rc : 1;
}

int adopt_xen_read(struct adopt *a)
{
	const bool given = a->args.file != NULL;
	char usual[PATH_MAX], xl[PATH_MAX];
	const char *path = given ? a->args.file : usual, *ending;
	int owner;

	snprintf(usual, sizeof(usual), XL_DIR "/%s.cfg", a->ctl.vm);
	ending = strrchr(path, '.');
	if (!xen_is_here() || access(a->files.conf, F_OK) == 0 || ending == NULL ||
	    strcmp(ending, ".cfg") != 0)
		return 0;
	if (realpath(path, xl) != NULL)
		return write_conf(a, xl);
	owner = given ? DOMAIN_NONE : find_domain(a, false);
	return owner <= 0 ?
		       owner :
		       ADOPT_FAIL(
			       a, -ENOENT,
			       "there is no %s: name the domain's file, as in 'remusctl adopt %s FILE.cfg'",
			       usual, a->ctl.vm);
}

/* xendomains would boot a second copy on the same disks. */
static int check_autostart(struct adopt *a)
{
	char named[PATH_MAX];
	glob_t all;
	int rc = 0;

	snprintf(named, sizeof(named), XL_DIR "/auto/%s.cfg", a->ctl.vm);
	if (glob(XL_DIR "/auto/*", 0, NULL, &all) != 0)
		return 0;
	for (char **path = all.gl_pathv; *path != NULL; path++)
		if (strcmp(*path, named) == 0 || node_same_file(*path, a->conf.cfg->xl))
			rc = refuse(
				a, *path,
				"the host would start a second copy at its boot: move this out of that directory");
	globfree(&all);
	return rc;
}

int adopt_xen_plan(struct adopt *a)
{
	const struct vm_config *c = a->conf.cfg;
	struct xen_disks disks = { .n = c->disks };
	char why[600];
	int rc;

	if (c->xl == NULL || !xen_is_here())
		return 0;
	rc = check_autostart(a);
	if (rc == 0)
		rc = find_domain(a, false);
	if (rc < 0 || rc == DOMAIN_OF_REMUSD)
		return rc < 0 ? rc : 0;
	if (rc == DOMAIN_OF_XL && a->args.reboot)
		return refuse(a, "--reboot", "use 'xl shutdown -w', and adopt the domain then");
	if (rc == DOMAIN_OF_XL && access(a->files.conf, F_OK) == 0)
		return refuse(
			a, a->files.conf,
			"xl runs the domain: move this file elsewhere, and give it to adopt as FILE");
	if (rc == DOMAIN_OF_XL)
		a->way = ADOPT_XL;
	for (unsigned int i = 0; i < c->disks; i++)
		disks.disk[i].path = vm_disk_path(&c->disk[i], (unsigned int)node_self(c));
	rc = xen_needs_read(&a->xen, a->way == ADOPT_XL ? NULL : c->xl, c->name, why, sizeof(why));
	if (rc == 0)
		rc = xen_needs_met(&a->xen, c->memory_bytes, &disks, why, sizeof(why));
	return rc < 0 && rc != -ENODATA ?
		       refuse(a, a->way == ADOPT_XL ? "the running domain" : c->xl, why) :
		       0;
}

/* ---- twins ---- */

/* As in xen_twin.h; NULL: out of memory.  xl would give a new domain the name in its file. */
static json_t *describe_guest(const struct adopt *a)
{
	const struct vm_config *c = a->conf.cfg;
	json_t *macs = json_array(), *disks = json_array();
	bool failed = false;
	char name[256];

	snprintf(name, sizeof(name), "%s", c->name);
	if (a->way != ADOPT_XL)
		xen_cfg_name(c->xl, name, sizeof(name));
	replace_unprintable(name, strlen(name));
	for (unsigned int i = 0; i < VM_NICS_MAX; i++)
		if (a->xen.mac[i][0] != '\0')
			failed |= json_array_append_new(macs, json_string(a->xen.mac[i])) < 0;
	for (const struct vm_disk *d = c->disk; d < c->disk + c->disks; d++)
		failed |= json_array_append_new(disks, json_string(vm_disk_path(
							       d, (unsigned int)node_self(c)))) < 0;
	return json_pack("{s:[s, s], s:s, s:o, s:o}", "name", c->name, name, "uuid",
			 failed ? NULL : a->xen.uuid, "macs", macs, "disks", disks);
}

static bool is_called(const json_t *domain, const char *name, const char *suffix)
{
	const char *is = host_domain_of(domain).name;

	return strncmp(is, name, strlen(name)) == 0 && strcmp(is + strlen(name), suffix) == 0;
}

/* The VM's remusd may run already, outside of Pacemaker. */
static bool is_of_remusd(const struct adopt *a, const json_t *domain)
{
	return is_called(domain, a->ctl.vm, XEN_STANDBY_SUFFIX) ||
	       (is_called(domain, a->ctl.vm, "") && host_domain_of(domain).marked);
}

static int check_member(struct adopt *a, struct node_group *g, struct node_member *m,
			const json_t *guest)
{
	const bool here = m == g->self;
	MESSAGE_AUTO struct domains_reply r = {};
	int rc = node_group_call(g, m, op_domains(NULL, &r), ERR(a)) == CTL_DONE ? 0 : -EIO;

	for (size_t i = 0; rc == 0 && i < json_array_size(r.domains); i++) {
		const json_t *d = json_array_get(r.domains, i);
		const char *what;
		enum xen_likeness l = xen_likeness(guest, d, here ? node_same_file : NULL, &what);

		if (l == XEN_UNLIKE || is_of_remusd(a, d) ||
		    (here && a->way == ADOPT_XL && is_called(d, a->ctl.vm, "")))
			continue;
		rc = ADOPT_FAIL(
			a, -EEXIST,
			"%s has the domain %s with the same %s (%s), and the guest would run twice: adopt that domain there, by its name, or shut it down",
			m->node.name, host_domain_of(d).name, xen_likeness_to_str(l), what);
		replace_unprintable(a->err, strlen(a->err));
	}
	return rc;
}

int adopt_xen_check_twins(struct adopt *a, struct node_group *g)
{
	json_t *guest;
	int rc = 0;

	if (a->conf.cfg->xl == NULL || !xen_is_here())
		return 0;
	guest = describe_guest(a);
	if (guest == NULL)
		return refuse(a, a->conf.cfg->xl, "out of memory, or a disk's path is not UTF-8");
	for (struct node_member *m = g->member; rc == 0 && m < g->member + g->members; m++)
		rc = check_member(a, g, m, guest);
	json_decref(guest);
	return rc;
}

/* ---- there and back ---- */

/* xl goes on when this command is interrupted, and holds `lock` meanwhile; 0: none. */
static int run_xl(struct adopt *a, const char *const *argv, int lock)
{
	char path[PATH_MAX];
	int log, status;

	snprintf(path, sizeof(path), "/var/log/xen/adopt-%s.log", a->ctl.vm);
	log = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
	status = child_run(&(struct child_run){ .argv = argv,
						.in = CHILD_NULL,
						.out = CHILD_NULL,
						.err = log >= 0 ? log : CHILD_INHERIT,
						.fd3 = lock,
						.own_session = true });
	if (log >= 0)
		close(log);
	if (status < 0)
		return refuse(a, "xl", strerror(-status));
	return status == 0 ? 0 :
			     ADOPT_FAIL(a, -EIO, "'xl %s %s' has failed: see %s", argv[1], argv[2],
					log >= 0 ? path : "above");
}

/* The offer says which guest is saved, for a later command that has to undo this one. */
static int offer(const struct adopt *a, int fd)
{
	json_t *guest = describe_guest(a);
	char *text = json_dumps(guest, JSON_COMPACT);
	int rc = text == NULL ? -ENOMEM : arrival_offer(a->conf.cfg, fd, text, strlen(text));

	free(text);
	json_decref(guest);
	return rc;
}

static int prepare_file(const struct adopt *a, int fd)
{
	const struct vm_config *c = a->conf.cfg;
	struct statvfs fs;

	if (flock(fd, LOCK_EX) < 0 || fstatvfs(fd, &fs) < 0 ||
	    (mkdir(c->run_dir, 0755) < 0 && errno != EEXIST))
		return -errno;
	if ((uint64_t)fs.f_bavail * fs.f_frsize < SAVED_BYTES(c->memory_bytes))
		return -ENOSPC;
	return offer(a, fd);
}

int adopt_xen_save(struct adopt *a)
{
	const struct vm_config *c = a->conf.cfg;
	char path[PATH_MAX];
	int rc, fd;

	if (mkdir(c->state_dir, 0700) < 0 && errno != EEXIST)
		return refuse(a, c->state_dir, strerror(errno));
	fd = open(xen_saved_path(c, path), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	rc = fd < 0 ? -errno : prepare_file(a, fd);
	if (rc < 0)
		rc = ADOPT_FAIL(a, rc, "cannot save the guest's memory as %s: %s", path,
				strerror(-rc));
	else
		rc = run_xl(a, ARGS("xl", "save", c->name, path), fd);
	if (fd >= 0)
		close(fd);
	return rc;
}

/* An enum xen_likeness, or -errno: of the domain here that is most like the saved guest. */
static int find_saved_guest(struct adopt *a)
{
	enum xen_likeness most = XEN_UNLIKE;
	json_t *all = json_array(), *guest = NULL;
	char *text = NULL;
	size_t bytes;
	int rc = arrival_state(a->conf.cfg, &text, &bytes);

	if (rc < 0)
		rc = refuse(a, a->conf.cfg->run_dir, strerror(-rc));
	else if ((guest = json_loadb(text, bytes, 0, NULL)) == NULL)
		rc = refuse(a, a->conf.cfg->run_dir, "the note of the saved guest is damaged");
	else
		rc = xen_domains_read(all, ERR(a));
	for (size_t i = 0; i < json_array_size(all); i++) {
		const json_t *d = json_array_get(all, i);
		const char *what;
		enum xen_likeness l = xen_likeness(guest, d, node_same_file, &what);

		if (l > most && !is_of_remusd(a, d))
			most = l;
	}
	free(text);
	json_decref(guest);
	json_decref(all);
	return rc < 0 ? rc : (int)most;
}

/* A domain of remusd's has never run, for that has lost the claim. */
static int restore(struct adopt *a, const char *path)
{
	int rc = find_domain(a, false);

	if (rc == DOMAIN_OF_REMUSD)
		rc = run_xl(a, ARGS("xl", "destroy", a->ctl.vm), 0);
	return rc < 0 ? rc : run_xl(a, ARGS("xl", "restore", path), 0);
}

int adopt_xen_resume(struct adopt *a)
{
	char path[PATH_MAX];
	int rc, fd = open(xen_saved_path(a->conf.cfg, path), O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return refuse(a, path, strerror(errno));
	rc = flock(fd, LOCK_EX) < 0 ? refuse(a, path, strerror(errno)) : find_saved_guest(a);
	close(fd);
	if (rc == XEN_UNLIKE)
		return restore(a, path);
	if (rc == XEN_SAME_NAME || rc == XEN_SAME_MAC)
		return ADOPT_FAIL(
			a, -EEXIST,
			"the guest waits in %s, for another domain has its %s now: see 'xl list', and shut that one down",
			path, xen_likeness_to_str(rc));
	if (rc == XEN_SAME_DISK) /* its memory would corrupt them */
		adopt_say(a,
			  "the saved guest is discarded: a new domain has booted from its disks");
	else if (rc == XEN_SAME_UUID)
		rc = find_domain(a, true);
	return rc < 0 ? rc : 0;
}

int adopt_xen_forget(struct adopt *a)
{
	char path[PATH_MAX];

	return unlink(xen_saved_path(a->conf.cfg, path)) < 0 && errno != ENOENT ?
		       refuse(a, path, strerror(errno)) :
		       0;
}
