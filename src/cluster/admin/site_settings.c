/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "site_settings.h"

#include "util.h"

const char *site_witnesses_text(struct text_pool *p, const struct witness_list *l)
{
	struct text t = { .pool = p };

	for (unsigned int i = 0; i < l->n; i++)
		text_add(&t, " ", "%s=%s", l->witness[i].name, l->witness[i].url);
	return text_end(&t);
}

/* The directory is last, for it may have blanks. */
const char *site_archives_text(struct text_pool *p, const struct site_settings *s)
{
	char plan[ARCHIVE_PLAN_BYTES];

	if (s->archive_dir[0] == '\0')
		return "";
	return pool_format(p, "%s %s", archive_plan_text(&s->archive_plan, plan), s->archive_dir);
}

/* As the property would have them; "": none, or the VMs differ. */
static const char *witnesses_of_vms(struct cib *c)
{
	const char *common = "";

	EACH_ITEM(id, &c->pool, cib_vm_resources(c), BLANKS) {
		struct witness_list named = {};
		struct vm_config *cfg;
		char ignored[8]; /* `remusctl list` reports a bad file */

		if (vm_config_load_text(&cfg, cib_parameter(c, id, "config"), ignored,
					sizeof(ignored)) == 0 &&
		    cfg->node_witnesses && cfg->witness_key == nullptr &&
		    cfg->witness_ca == nullptr && same(cfg->arbiter, "witness")) {
			named.n = cfg->witnesses;
			memcpy(named.witness, cfg->witness, sizeof(named.witness));
		}
		vm_config_free(cfg);
		if (named.n == 0)
			continue;
		if (*common != '\0' && !same(common, site_witnesses_text(&c->pool, &named)))
			return "";
		common = site_witnesses_text(&c->pool, &named);
	}
	return common;
}

static int read_witnesses(struct cib *c, struct site_settings *out, char *err, size_t err_bytes)
{
	const char *text = cib_property(c, SITE_WITNESSES);
	unsigned int nodes = 0;

	EACH_ITEM(node, &c->pool, cib_nodes(c), BLANKS)
		nodes++;
	if (*text == '\0' && nodes == 2)
		text = witnesses_of_vms(c);
	EACH_ITEM(word, &c->pool, text, BLANKS)
		if (witness_list_add(&out->witnesses, word, err, err_bytes) < 0)
			return -EINVAL;
	out->has_majority = nodes + out->witnesses.n >= 3;
	return 0;
}

static int read_archives(struct cib *c, struct site_settings *out, char *err, size_t err_bytes)
{
	const char *text = cib_property(c, SITE_ARCHIVES);

	out->archive_dir = strchrnul(text, '/');
	EACH_ITEM(word, &c->pool, pool_part(&c->pool, text, (size_t)(out->archive_dir - text)),
		  BLANKS)
		if (archive_plan_set(&out->archive_plan, word, err, err_bytes) < 0)
			return -EINVAL;
	return 0;
}

int site_settings_read(struct cib *c, struct site_settings *out, char *err, size_t err_bytes)
{
	const char *property = SITE_WITNESSES;
	char why[256];

	*out = (struct site_settings){ .archive_dir = "", .archive_plan = ARCHIVE_PLAN_DEFAULT };
	if (read_witnesses(c, out, why, sizeof(why)) == 0) {
		if (read_archives(c, out, why, sizeof(why)) == 0)
			return 0;
		property = SITE_ARCHIVES;
	}
	return set_err(
		err, err_bytes, -EINVAL,
		"the cluster property %s is invalid (%s): run 'crm_attribute --delete --name %s', and then 'remusctl site setup'",
		property, why, property);
}
