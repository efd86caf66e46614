/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "overview_fencing.h"

#include "cluster_fencing.h"

/* Of fence-agents: power switches, blade chassis, storage, hypervisors and clouds. */
static const char independent_agents[] =
	"^(external/|fence_)(apc|cyberpower|eaton|emerson|eps|netio|powerman|raritan|tripplite|wti|"
	"bladecenter|cisco_ucs|hpblade|ibmblade|intelmodular|"
	"brocade|cisco_mds|mpath|sbd|scsi|watchdog|"
	"aliyun|aws|azure|gce|ibm_|kubevirt|openstack|pve|rhevm|vbox|virsh|virt|vmware|xenapi|xvm)";

static const char *agent_of(struct cib *c, const char *device)
{
	return cib_texts(c,
			 CIB_CONF "//primitive[@id=$word]/@type | " CIB_CONF
				  "//template[@id=" CIB_CONF
				  "//primitive[@id=$word]/@template]/@type",
			 device);
}

/* Of devices "ID,ID", which all have to succeed.  Beside another one, the probe is only a guard. */
static bool level_succeeds(struct cib *c, const char *devices, const char *node, bool with_probe)
{
	bool has_independent = false;

	EACH_ITEM(id, &c->pool, devices, ",") {
		const char *agent = agent_of(c, id);

		if (!cib_may_fence(c, id, node))
			return false;
		if (text_matches(independent_agents, false, agent))
			has_independent = true;
		else if (!same(agent, "fence_clientprobe"))
			return false;
	}
	return has_independent || with_probe;
}

/* Without levels, each device is one; and only then does the fencer fall back to sbd's watchdog
 * (request_peer_fencing() in daemons/fenced/fenced_remote.c). */
bool overview_fences_unpowered(struct cib *c, const char *node, bool with_probe)
{
	const char *levels = cib_levels_of(c, node);

	EACH_ITEM(id, &c->pool, levels, BLANKS)
		if (level_succeeds(c, xml_word(&c->pool, cib_level(c, id), "devices"), node,
				   with_probe))
			return true;
	if (*levels != '\0')
		return false;
	EACH_ITEM(id, &c->pool, cib_fence_devices(c), BLANKS)
		if (level_succeeds(c, id, node, with_probe))
			return true;
	return cib_duration_ms(cib_fencing_property(c, "watchdog-timeout")) != 0;
}
