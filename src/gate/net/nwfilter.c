/* SPDX-License-Identifier: GPL-2.0-or-later */
/* nwfilter.c - see nwfilter.h. */
#include "nwfilter.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "child_run.h"
#include "links.h"
#include "nft_ask.h"
#include "nwfilter_rules.h"
#include "read_file.h"
#include "util.h"
#include "virsh_run.h"

#define VIRSH_MS 20000
#define SAID_BYTES 200
#define URI "nwfilter:///system"
#define REST_CHECKS 4

/* ---- virsh ---- */

/* As virsh_run().  `word` may be NULL. */
static int query(const char *command, const char *word, char **out, char said[SAID_BYTES])
{
	return virsh_run(&(struct virsh_call){ URI, ARGS(command, word), .timeout_ms = VIRSH_MS },
			 out, said, SAID_BYTES);
}

static int tell(const char *command, const char *word)
{
	char said[SAID_BYTES];

	return query(command, word, NULL, said);
}

/* An nwfilter_dump_fn.  -ENOTCONN: libvirt does not respond. */
static int dump(const char *name, char **xml, char *err, size_t err_bytes)
{
	char said[SAID_BYTES] = "";
	int rc = query("nwfilter-dumpxml", name, xml, said);

	if (rc == 0)
		return 0;
	if (rc == -ENOMEM)
		return set_err(err, err_bytes, rc, "cannot read filter %s: %s", name, said);
	if (rc == -EIO && tell("nwfilter-list", NULL) == 0)
		return set_err(err, err_bytes, -ENOENT,
			       "libvirt has no filter %s here: give the output of 'virsh "
			       "nwfilter-dumpxml %s' to 'virsh nwfilter-define' on this node",
			       name, name);
	return set_err(err, err_bytes, -ENOTCONN,
		       "filter %s needs libvirt, which does not respond: start libvirtd or "
		       "virtnwfilterd (%s)",
		       name, said);
}

/* Somebody may have deleted or replaced the binding. */
static bool is_bound_to_outer(const char *tap)
{
	char said[SAID_BYTES] = "", *xml;
	bool is = query("nwfilter-binding-dumpxml", tap, &xml, said) == 0 && xml != NULL &&
		  strstr(xml, "<filterref filter='" NWFILTER_OUTER_PREFIX) != NULL;

	free(xml);
	return is;
}

struct submission {
	const struct vm_nic *nic;
	const struct nwfilter_outer *outer;
};

static void write_submission(FILE *f, const void *ctx)
{
	const struct submission *s = ctx;

	if (s->outer != NULL)
		nwfilter_write_outer(f, s->nic, s->outer);
	else
		nwfilter_write_binding(f, s->nic);
}

/* Gives libvirt the outer filter, or without `outer` the binding. */
static int submit(const struct vm_nic *nic, const struct nwfilter_outer *outer, char *err,
		  size_t err_bytes)
{
	const char *command = outer != NULL ? "nwfilter-define" : "nwfilter-binding-create";
	const struct virsh_call call = { URI, ARGS(command, "/dev/stdin"), write_submission,
					 &(struct submission){ nic, outer },
					 .timeout_ms = VIRSH_MS };
	char said[SAID_BYTES];
	int rc = virsh_run(&call, NULL, said, sizeof(said));

	return rc == 0 ?
		       0 :
		       set_err(err, err_bytes, rc,
			       "tap '%s': libvirt does not apply its filter: see libvirtd's log (%s)",
			       nic->tap, said);
}

/* ---- checks of the host ---- */

int nwfilter_check(const struct vm_nic *nic, struct nwfilter_needs *needs, char *err,
		   size_t err_bytes)
{
	return nwfilter_read_needs(nic, dump, needs, err, err_bytes);
}

/* Without the file br_netfilter is not loaded, and libvirt's first rule loads it (physdev_mt_check()
 * in Linux's xt_physdev.c). */
int nwfilter_check_bridge(const struct vm_nic *nic, const struct nwfilter_needs *needs, char *err,
			  size_t err_bytes)
{
	struct links l = { 0 };
	const struct link *br;
	bool calls;
	char on[8];

	if (!needs->uses_iptables ||
	    read_file_start(on, sizeof(on), "/proc/sys/net/bridge/bridge-nf-call-iptables") <= 0 ||
	    on[0] != '0')
		return 0;
	br = links_read(&l) < 0 ? NULL : links_find(&l, nic->bridge);
	calls = br != NULL && br->calls_iptables;
	links_free(&l);
	if (calls)
		return 0;
	return set_err(
		err, err_bytes, -ENOTSUP,
		"the filter of %s has rules for iptables, which does not see bridge %s: sysctl "
		"net.bridge.bridge-nf-call-iptables=1",
		nic->tap, nic->bridge);
}

/* ---- the rules in force ---- */

/* The kernel is asked for them only if some rule has changed. */
static int read_rules(struct nwfilter *f, const char *tap)
{
	uint32_t generation;
	uint64_t digest;
	int rc = nft_ask_generation(&generation);

	if (rc == 0 && f->is_read && generation == f->generation)
		return 0;
	rc = nwfilter_rules_digest(tap, &digest);
	if (rc < 0)
		return rc;
	f->generation = generation;
	f->seen = digest;
	if (!f->is_read) {
		f->is_doubtful = digest != f->expected;
		if (digest != 0) /* else they were flushed at once, or are never seen */
			f->expected = digest;
	}
	f->is_read = true;
	return 0;
}

/* Where the kernel shows no rules, the file that libvirt has for each binding stands for them. */
static bool is_in_force(const struct nwfilter *f, const char *tap)
{
	char path[64];

	if (f->expected != 0)
		return f->seen == f->expected;
	snprintf(path, sizeof(path), "/run/libvirt/nwfilter-binding/%s.xml", tap);
	return access(path, F_OK) == 0;
}

static bool has_new_ips(const struct nwfilter *f)
{
	return f->needs.learns_ip && memcmp(&f->wanted, &f->applied, sizeof(f->wanted)) != 0;
}

static bool blocks_wanted(const struct nwfilter *f, const struct vm_nic *nic)
{
	unsigned int admitted = 0;

	if (!f->needs.learns_ip || (f->applied.n == 0 && nwfilter_learning(nic) == IP_LEARNING_ANY))
		return false;
	for (unsigned int i = 0; i < f->wanted.n; i++)
		for (unsigned int k = 0; k < f->applied.n; k++)
			admitted += memcmp(f->wanted.ip[i], f->applied.ip[k],
					   sizeof(f->wanted.ip[i])) == 0;
	return admitted < f->wanted.n;
}

/* ---- applying ---- */

/* With `anew`, the NIC's filter may have been redefined, and the binding deleted. */
static int apply(struct nwfilter *f, const struct vm_nic *nic, const uint8_t *prober, bool anew)
{
	struct nwfilter_outer outer = { f->needs, f->wanted, prober, now_mono_ns() };
	int rc = anew ? nwfilter_check(nic, &outer.needs, f->fault, sizeof(f->fault)) : 0;
	const bool binds = rc == 0 && anew && (!f->bound || !is_bound_to_outer(nic->tap));

	if (binds)
		(void)tell("nwfilter-binding-delete", nic->tap); /* as a rule there is none */
	if (rc == 0)
		rc = submit(nic, &outer, f->fault, sizeof(f->fault));
	f->defined |= rc == 0;
	if (rc == 0 && binds)
		rc = submit(nic, NULL, f->fault, sizeof(f->fault));
	f->is_stale = rc < 0;
	f->rest = REST_CHECKS;
	if (rc < 0)
		return rc;
	f->bound = true;
	f->is_inherited = false;
	f->needs = outer.needs;
	f->applied = outer.ips;
	f->fault[0] = '\0';
	f->is_read = false;
	(void)read_rules(f, nic->tap); /* the next check tries again, and reports a failure */
	return 0;
}

/* Without libvirt, the previous remusd could not remove its rules either.  They serve the guest that
 * it has preserved, until libvirt is back. */
static bool inherit(struct nwfilter *f, const char *tap)
{
	if (f->bound || read_rules(f, tap) < 0 || f->seen == 0)
		return false;
	f->bound = f->is_inherited = true;
	return true;
}

int nwfilter_bind(struct nwfilter *f, const struct vm_nic *nic, const uint8_t *prober, char *err,
		  size_t err_bytes)
{
	int rc;

	if (f->bound && read_rules(f, nic->tap) == 0 && is_in_force(f, nic->tap))
		return 0;
	rc = apply(f, nic, prober, true);
	if (rc == -ENOTCONN && inherit(f, nic->tap))
		return 0;
	return rc == 0 ? 0 : set_err(err, err_bytes, rc, "%s", f->fault);
}

/* A flush or a redefinition during apply() leaves wrong rules, and no error.  So new rules are applied a
 * second time.  If that fails the rules in force stay, and nothing is known against them. */
static void confirm(struct nwfilter *f, const struct vm_nic *nic, const uint8_t *prober)
{
	if (apply(f, nic, prober, true) == 0)
		return;
	f->is_doubtful = f->is_stale = false;
	f->fault[0] = '\0';
}

/* The first address will need libvirt, and the filter that no binding holds yet.  The requests also
 * keep an idle libvirtd from exiting. */
static void ask_while_learning(struct nwfilter *f, const struct vm_nic *nic)
{
	char name[VM_FILTER_BYTES], *xml = NULL;

	f->fault[0] = '\0';
	if (!f->needs.learns_ip || f->applied.n > 0)
		return;
	snprintf(name, sizeof(name), "%.*s", (int)strcspn(nic->filter, ","), nic->filter);
	if (dump(name, &xml, f->fault, sizeof(f->fault)) == 0)
		free(xml);
	f->rest = REST_CHECKS;
}

static enum nwfilter_verdict judge(const struct nwfilter *f, const struct vm_nic *nic, bool is_lost,
				   char *why, size_t why_bytes)
{
	if (f->fault[0] == '\0')
		return nwfilter_check_bridge(nic, &f->needs, why, why_bytes) < 0 ? NWFILTER_LOOSE :
										   NWFILTER_GOOD;
	if (is_lost) {
		set_err(why, why_bytes, 0, "%s has lost its filter: %s", nic->tap, f->fault);
		return NWFILTER_LOOSE;
	}
	if (f->is_inherited) {
		set_err(why, why_bytes, 0, "%s has the rules of the previous remusd: %s", nic->tap,
			f->fault);
		return NWFILTER_LOOSE;
	}
	set_err(why, why_bytes, 0, "%s cannot learn the guest's address: %s", nic->tap, f->fault);
	return blocks_wanted(f, nic) ? NWFILTER_DEAF : NWFILTER_LOOSE;
}

enum nwfilter_verdict nwfilter_maintain(struct nwfilter *f, const struct vm_nic *nic,
					const uint8_t *prober, char *why, size_t why_bytes)
{
	const uint64_t before = f->seen;
	int rc = read_rules(f, nic->tap);
	/* libvirt changes rules one at a time, so a difference counts once it has lasted. */
	const bool is_lost = rc == 0 && !is_in_force(f, nic->tap) &&
			     (f->seen == before || f->fault[0] != '\0');
	const bool is_due = is_lost || f->is_inherited || has_new_ips(f);

	if (rc < 0 && rc != -EAGAIN) {
		set_err(why, why_bytes, rc, "cannot read the filter of %s: %s", nic->tap,
			strerror(-rc));
		return NWFILTER_LOOSE;
	}
	if (f->is_stale && !is_due) /* the rules are back */
		f->rest = 0;
	if (f->rest > 0 && (f->is_stale || !is_due)) {
		f->rest--;
	} else if (!is_due) {
		f->is_stale = false;
		if (f->is_doubtful)
			confirm(f, nic, prober);
		ask_while_learning(f, nic);
	} else if (apply(f, nic, prober, is_lost || f->is_stale) == 0 && is_lost) {
		set_err(why, why_bytes, 0, "the rules of %s's filter had changed", nic->tap);
		return NWFILTER_REPAIRED;
	}
	return judge(f, nic, is_lost, why, why_bytes);
}

int nwfilter_unbind(struct nwfilter *f, const char *tap)
{
	char outer[sizeof(NWFILTER_OUTER_PREFIX) + IFNAMSIZ];
	int rc = 0;

	snprintf(outer, sizeof(outer), NWFILTER_OUTER_PREFIX "%s", tap);
	/* Somebody may have deleted the binding.  One that stays makes the second step fail. */
	if (f->bound)
		rc = tell("nwfilter-binding-delete", tap);
	if (f->defined && (rc == 0 || rc == -EIO))
		rc = tell("nwfilter-undefine", outer);
	*f = (struct nwfilter){ 0 };
	return rc;
}
