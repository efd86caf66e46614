/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * site_setup.c - `remusctl site setup` and `replace`; see site.h.
 *
 *	nodes ─▶ the third machine ─▶ its vote ─▶ fencing ─▶ the VMs' nodes ─▶ their settings ─▶ the site's
 *
 * The properties come last, so that a repeated run still knows which VMs had the former ones.
 */
#include <netdb.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "change/reconcile/reconcile.h"
#include "change/witness_calls.h"
#include "cluster_silence.h"
#include "config_value.h"
#include "pacemaker_tools.h"
#include "site_work.h"

#define FENCE_ID "remus-fence"
constexpr unsigned int VOTE_MS = 60'000;
constexpr unsigned int POLL_MS = 500;
constexpr unsigned int REQUEST_MS = 1000;
constexpr unsigned int GREETINGS = 3; /* of a witness that has just been started */

struct setup {
	struct site_work w;
	struct site_settings former, site;
	struct site_host third[WITNESSES_MAX]; /* of those in the arguments */
};

/* ---- what is wanted; nothing changes ---- */

/* By its number, for the name server may be one of the VMs. */
static int add_witness(struct site_work *w, struct witness_list *list, const struct site_host *h)
{
	struct addrinfo *found;
	char address[NI_MAXHOST];
	int r = getaddrinfo(h->reach, nullptr, &(struct addrinfo){ .ai_socktype = SOCK_STREAM },
			    &found);

	if (r == 0) {
		r = getnameinfo(found->ai_addr, found->ai_addrlen, address, sizeof(address),
				nullptr, 0, NI_NUMERICHOST);
		freeaddrinfo(found);
	}
	if (r != 0)
		return set_err(W_ERR(w), -EINVAL,
			       "cannot resolve %s (%s): write witness=%s=ADDRESS", h->reach,
			       gai_strerror(r), h->name);
	return witness_list_add(list, W_TEXT(w, "%s=%s", h->name, address), W_ERR(w));
}

static int read_witnesses(struct setup *s)
{
	struct site_work *w = &s->w;

	if (w->args->witnesses > 0)
		s->site.witnesses.n = 0;
	for (unsigned int i = 0; i < w->args->witnesses; i++) {
		struct site_host *third = &s->third[s->site.witnesses.n];

		if (site_host_read(w, w->args->witness[i], third) < 0)
			return -EINVAL;
		EACH_NODE(h, w)
		if (same(h->name, third->name))
			return set_err(
				W_ERR(w), -EINVAL,
				"%s is a server, and so a witness anyway: name a third machine",
				h->name);
		if (add_witness(w, &s->site.witnesses, third) < 0)
			return -EINVAL;
	}
	s->site.has_majority = w->nodes + s->site.witnesses.n >= 3;
	return 0;
}

static int read_archives(struct setup *s)
{
	struct site_work *w = &s->w;
	const char *dir = w->args->archive_dir;
	size_t n = dir != nullptr ? strlen(dir) : 0;
	struct stat st;

	while (n > 1 && dir[n - 1] == '/')
		n--;
	if (dir != nullptr)
		s->site.archive_dir = pool_part(&w->cluster.cib.pool, dir, n);
	if (n > 0 && (dir[0] != '/' || stat(dir, &st) < 0 || !S_ISDIR(st.st_mode)))
		return set_err(
			W_ERR(w), -EINVAL,
			"'%s' is not the absolute path of a directory: mount the storage for the archives there, on all servers",
			dir);
	if (w->args->plans > 0 && s->site.archive_dir[0] == '\0')
		return set_err(W_ERR(w), -EINVAL, "%s needs archives=DIR", w->args->plan[0]);
	for (unsigned int i = 0; i < w->args->plans; i++)
		if (archive_plan_set(&s->site.archive_plan, w->args->plan[i], W_ERR(w)) < 0)
			return -EINVAL;
	return 0;
}

static int plan(struct setup *s)
{
	struct site_work *w = &s->w;
	int rc = site_read_nodes(w);

	w->cluster.asked[DOC_CIB] = w->self.is_blank;
	if (rc == 0 && site_settings_read(cluster_cib(&w->cluster), &s->former, W_ERR(w)) < 0)
		rc = -EIO;
	s->site = s->former;
	if (rc == 0)
		rc = read_witnesses(s);
	return rc < 0 ? rc : read_archives(s);
}

/* ---- the third machine ---- */

/* NULL: it responds. */
static const char *why_silent(struct site_work *w, const struct witness_address *witness)
{
	struct vm_config nobody = { .nodes = 1, .witness_timeout_ms = REQUEST_MS };
	struct witness_errors e;

	snprintf(nobody.listed[0].name, sizeof(nobody.listed[0].name), "%s", w->self.name);
	witnesses_greet(&nobody, &(struct witness_list){ 1, { *witness } }, &e);
	return e.why[0][0] != '\0' ? W_TEXT(w, "%s", e.why[0]) : nullptr;
}

static int join(struct site_work *w, const struct site_host *third,
		const struct witness_address *witness)
{
	const char *why = nullptr;

	/* Not "systemctl clean": it needs D-Bus, which a small machine may lack. */
	if (w->args->resets_witness &&
	    site_type(
		    w, third,
		    "systemctl stop remus-witness && rm -rf /var/lib/remus-witness/* " WITNESS_KEY_FILE) <
		    0)
		return -EIO;
	if (site_pipe(w, "remus-witness --print-key", third, "remus-witness --join") < 0)
		return strstr(w->err, "has another key") == nullptr ?
			       -EIO :
			       W_FAIL(w,
				      "%s is the witness of another cluster: if that one is gone for good, add --reset-witness",
				      third->name);
	for (unsigned int i = 0; i < GREETINGS && !w->ctl->dry_run; i++)
		if ((why = why_silent(w, witness)) == nullptr)
			break;
	return why == nullptr ?
		       0 :
		       W_FAIL(w,
			      "the witness %s does not respond at %s (%s): open that port in its firewall",
			      third->name, witness->url, why);
}

static int join_all(struct setup *s)
{
	for (unsigned int i = 0; i < s->site.witnesses.n; i++) {
		const struct witness_address *witness = &s->site.witnesses.witness[i];
		const char *why = s->w.self.is_blank ? "" : why_silent(&s->w, witness);

		if (why == nullptr)
			continue;
		if (s->w.args->witnesses == 0)
			ctl_warn("warning: the witness %s does not respond: %s", witness->name,
				 why);
		else if (site_check_host(&s->w, &s->third[i], "remus-witness") < 0 ||
			 join(&s->w, &s->third[i], witness) < 0)
			return -EIO;
	}
	return 0;
}

/* ---- its vote ---- */

/* The words for pcs that make the device's witnesses the site's; "": they are. */
static const char *device_changes(struct setup *s, const char *has)
{
	struct text words = { .pool = &s->w.cluster.cib.pool };

	for (const struct witness_address *a = s->site.witnesses.witness;
	     a < s->site.witnesses.witness + s->site.witnesses.n; a++)
		if (strstr(has, W_TEXT(&s->w, ".witness_%s (str) = %s\n", a->name, a->url)) ==
		    nullptr)
			text_add(&words, " ", "'witness_%s=%s'", a->name, a->url);
	for (const struct witness_address *a = s->former.witnesses.witness;
	     a < s->former.witnesses.witness + s->former.witnesses.n; a++)
		if (witness_list_find(&s->site.witnesses, a->name) < 0 &&
		    strstr(has, W_TEXT(&s->w, ".witness_%s ", a->name)) != nullptr)
			text_add(&words, " ", "witness_%s=", a->name);
	return text_end(&words);
}

static int await_vote(struct site_work *w)
{
	const uint64_t end_ms = now_boot_ms() + VOTE_MS;

	while (!w->ctl->dry_run) {
		const char *text = site_ask(w, &w->self, "remus-qdevice-tool --json");
		json_t *status = text != nullptr ? json_loads(text, 0, nullptr) : nullptr;
		const bool votes = same(show_str(status, "vote"), "yes");

		json_decref(status);
		if (votes)
			break;
		if (!ctl_pause(end_ms, POLL_MS))
			return W_FAIL(w,
				      "the third machine gives no vote: see 'remus-qdevice-tool'");
	}
	return 0;
}

/* Another model, such as corosync-qnetd's, stays; and so does a list that somebody has written. */
static int give_vote(struct setup *s)
{
	struct site_work *w = &s->w;
	const char *has = w->self.is_blank ? "" : site_ask(w, &w->self, "corosync-cmapctl quorum.");
	const char *words = has != nullptr ? device_changes(s, W_TEXT(w, "%s\n", has)) : "";
	const bool is_new = has != nullptr && strstr(has, ".device.model ") == nullptr;

	if (has == nullptr)
		return -EIO;
	if (*words == '\0' ||
	    (is_new ? w->nodes != 2 : strstr(has, ".clientprobe.witness_") == nullptr))
		return 0;
	EACH_NODE(h, w)
	if (is_new && (site_check_host(w, h, "corosync-qdevice") < 0 ||
		       site_type(w, h, "remus-witness --node") < 0))
		return -EIO;
	if (site_authorize(w) < 0 ||
	    site_type(
		    w, &w->self,
		    W_TEXT(w,
			   is_new ?
				   "pcs quorum device add timeout=3000 sync_timeout=10000 model clientprobe %s --force" :
				   "pcs quorum device update model %s --force",
			   words)) < 0)
		return -EIO;
	return await_vote(w);
}

/* ---- fencing ---- */

static int give_fencing(struct setup *s)
{
	struct site_work *w = &s->w;
	struct cib *c = cluster_cib(&w->cluster);
	const bool is_off = xml_is_false(cib_fencing_property(c, "enabled"));
	const char *other = cib_resource_without_witnesses(c);

	if (!cib_has_watchdog(c) && *cib_fence_devices(c) == '\0') {
		if (!s->site.has_majority)
			return W_FAIL(
				w,
				"two servers cannot fence each other safely: add witness=HOST for a third machine; or create a device for each BMC with 'pcs stonith create', and run this again");
		if (other != nullptr && is_off)
			return W_FAIL(
				w,
				"fencing is off, and %s needs more than the witnesses can do: create a device for each BMC with 'pcs stonith create', and run this again",
				other);
		if (site_type(
			    w, &w->self,
			    "pcs stonith create " FENCE_ID
			    " fence_clientprobe mode=site pcmk_host_check=none meta priority=0 failure-timeout=60s") <
		    0)
			return -EIO;
	} else if (is_off) {
		return W_FAIL(
			w,
			"fencing is switched off: test the devices, run 'pcs property set stonith-enabled=true', and then this again");
	} else {
		EACH_NODE(h, w)
		if (!cib_has_fence_device(c, h->name))
			return W_FAIL(
				w,
				"no device can fence %s: create one with 'pcs stonith create', and run this again",
				h->name);
	}
	return is_off ? site_type(w, &w->self, "pcs property set stonith-enabled=true") : 0;
}

/* ---- the VMs ---- */

static void tell_difference(const void *, bool is_error, const char *line)
{
	ctl_tell(is_error ? NEWS_WARNING : NEWS_CHANGE, "%s", line);
}

static int give_vms(struct setup *s)
{
	struct site_work *w = &s->w;
	struct ctl ctl = *w->ctl;
	unsigned int failures = 0;

	EACH_ITEM(id, &w->cluster.cib.pool, cib_vm_resources(cluster_cib(&w->cluster)), BLANKS) {
		cluster_forget(&w->cluster); /* the last VM may have added the guard */

		struct cib *c = cluster_cib(&w->cluster);
		const char *config = cib_parameter(c, id, "config");

		ctl.vm = vm_of_config(&c->pool, config);
		if (access(config, F_OK) < 0 ||
		    site_give_these(&ctl, c, &s->site, &s->former, W_ERR(w)) == CTL_DONE)
			continue;
		ctl_warn("%s: %s", ctl.vm, w->err);
		failures++;
	}
	return failures == 0 ?
		       0 :
		       W_FAIL(w,
			      "%u of the VMs lack a setting; it is safe to run the command again",
			      failures);
}

static int record(struct site_work *w, const char *property, const char *value)
{
	if (same(cib_property(cluster_cib(&w->cluster), property), value))
		return 0;
	ctl_tell(NEWS_CHANGE, "cluster: %s=%s", property, value);
	if (w->ctl->dry_run)
		return 0;
	return cluster_do(*value != '\0' ? PCMK_SET_PROPERTY(property, value) :
					   PCMK_DELETE_PROPERTY(property),
			  W_ERR(w));
}

/* A VM that is to lose a dead witness cannot be reconciled before that. */
static int reconcile_vms(struct setup *s)
{
	struct site_work *w = &s->w;

	if (w->is_imagined || *cib_vm_resources(cluster_cib(&w->cluster)) == '\0' ||
	    !witness_list_has_all(&s->site.witnesses, &s->former.witnesses))
		return 0;
	return reconcile_cluster(w->ctl, false, tell_difference, nullptr, W_ERR(w)) == CTL_DONE ?
		       0 :
		       -EIO;
}

static int set_up(struct setup *s)
{
	struct site_work *w = &s->w;
	struct text_pool *p = &w->cluster.cib.pool;

	for (unsigned int i = 0; w->self.is_blank && i < w->args->witnesses; i++)
		if (site_check_host(w, &s->third[i], "remus-witness") < 0)
			return -EIO;
	if (site_make_nodes(w) < 0 || join_all(s) < 0 || give_vote(s) < 0 || give_fencing(s) < 0 ||
	    reconcile_vms(s) < 0 || give_vms(s) < 0 ||
	    record(w, SITE_WITNESSES, site_witnesses_text(p, &s->site.witnesses)) < 0)
		return -EIO;
	if (site_settle_race(w->ctl, cluster_cib(&w->cluster), &s->site, nullptr, W_ERR(w)) < 0)
		return -EIO;
	return record(w, SITE_ARCHIVES, site_archives_text(p, &s->site));
}

enum ctl_exit site_set_up(const struct ctl *ctl, const struct site_args *args, char *err,
			  size_t err_bytes)
{
	static struct setup s;
	struct utsname host;
	int rc;

	if (geteuid() != 0 || uname(&host) < 0)
		return set_err(err, err_bytes, CTL_REFUSED, "run this as root");
	s = (struct setup){ .w = { .ctl = ctl, .args = args } };
	cluster_open(&s.w.cluster);
	s.w.self.name = W_TEXT(&s.w, "%s", host.nodename);
	rc = plan(&s);
	if (rc == 0)
		rc = set_up(&s);
	snprintf(err, err_bytes, "%s", rc < 0 ? s.w.err : "");
	EACH_NODE(h, &s.w)
	json_decref(h->addresses);
	cluster_close(&s.w.cluster);
	if (rc == 0)
		return CTL_DONE;
	return rc == -EINVAL ? CTL_USAGE : CTL_REFUSED;
}
