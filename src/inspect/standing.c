/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "standing.h"

#include <stdlib.h>
#include <time.h>

#include "node/node_files.h"
#include "cluster_tool.h"
#include "cluster_view.h"
#include "command/command.h"

/* Without an answer there is no standing but that of the configuration. */
static void ask_cluster(struct standings *s)
{
	char ignored[8];

	s->asked = true;
	(void)cluster_open_vm(&s->cluster, "", ignored, sizeof(ignored));
	if (*cib_vm_resources(&s->cluster.cib) != '\0')
		s->view = cluster_view(&s->cluster, (int64_t)time(NULL));
	json_clean(s->view);
}

static json_t *make(const char *here, json_t *text, json_t *view)
{
	json_t *j = json_pack("{s:s, s:o}", "here", here, "text", text);

	json_object_update(j, view);
	return j;
}

json_t *standing_of(struct standings *s, const char *config_dir, const char *vm)
{
	const char *resource;
	json_t *view;

	if (may_have_instance(vm) || node_has_remusd(vm))
		return NULL;
	if (!s->asked)
		ask_cluster(s);
	resource = cib_resource_of(&s->cluster.cib, vm);
	view = cluster_view_find(s->view, vm);
	if (resource != NULL && cib_is_disabled(&s->cluster.cib, resource))
		return make("disabled",
			    json_sprintf("it is disabled: 'pcs resource enable %s' starts it",
					 resource),
			    view);
	if (*show_str(view, "primary") != '\0' && standing_is_spare(config_dir, vm))
		return make("spare",
			    json_sprintf("this node is a spare; the guest runs on %s",
					 show_str(view, "primary")),
			    view);
	if (resource != NULL)
		return make("stopped",
			    json_string("Pacemaker has not started it here: see 'pcs status'"),
			    view);
	return standing_is_spare(config_dir, vm) ?
		       make("spare", json_string("this node is a spare"), NULL) :
		       NULL;
}

void standings_free(struct standings *s)
{
	cluster_close(&s->cluster);
	json_decref(s->view);
}
