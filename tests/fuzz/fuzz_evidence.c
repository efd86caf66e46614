/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * fuzz_evidence.c - any bytes as a witness's reply to the fence agent.
 *
 * A refusal has a reason.  What is accepted is within its bounds and has valid names, and a node
 * on which a VM is seen is never cleared.
 */
#include <errno.h>

#include "../../fence/agent/fence_sight.h"
#include "config_value.h"
#include "fuzz_input.h"
#include "witness_message.h"

static void check_vm(const struct sight *s, const struct sight_vm *v)
{
	char why[TICKET_WHY_MAX];

	CHECK(vm_name_ok(v->name) && sight_find(s, v->name) == v && ticket_is_sound(&v->ticket));
	CHECK(v->nodes >= 2 && v->nodes <= VM_NODES_MAX && v->reports <= SIGHT_REPORTS_MAX);
	CHECK(strpbrk(v->why, "\n\r\033") == NULL);
	for (unsigned int i = 0; i < v->nodes; i++) {
		const bool seen = sight_seen_on(v, v->node[i], why);

		CHECK(vm_name_ok(v->node[i]) && sight_names(v, v->node[i]));
		CHECK(!sight_clear_of(v, v->node[i], why) || !seen);
		sight_stands_by(v, v->node[i], v->ticket.generation);
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char err[256] = "";
	json_t *j = witness_json_parse((const char *)data, size, err, sizeof(err));
	struct sight *s = NULL;
	int rc = j == NULL ? -EBADMSG : sight_from_json(&s, "w1", j, err, sizeof(err));

	accepted = rc == 0;
	CHECK(accepted ? s->vms <= SIGHT_VMS_MAX : rc == -EBADMSG && err[0] != '\0');
	for (unsigned int i = 0; accepted && i < s->vms; i++)
		check_vm(s, &s->vm[i]);
	sight_free(s);
	json_decref(j);
	return 0;
}

static void make_seeds(void)
{
	static const char *const seen[] = { "true,\"seen_on\":\"a\"", "false,\"seen_on\":\"\"" };

	for (size_t i = 0; i < 2; i++) {
		seed_text("{\"witness\":\"w1\",\"vms\":[{\"vm\":\"vm1\","
			  "\"nodes\":[\"a\",\"b\",\"c\"],"
			  "\"ticket\":{\"generation\":3,\"state\":\"protected\",\"holder\":\"a\","
			  "\"backup\":\"b\"},"
			  "\"accepted\":{\"n\":2,\"proposer\":\"00000000000000a1\"},"
			  "\"leased_to\":\"*\",\"lease_left_ms\":0,\"looking_ms\":9000,"
			  "\"window_ms\":1000,\"why\":\"a\\treply\\n\",\"seen\":");
		seed_text(seen[i]);
		seed_text(",\"reports\":[{\"node\":\"a\",\"age_ms\":null},"
			  "{\"node\":\"b\",\"age_ms\":9,"
			  "\"role\":\"backup\",\"state\":\"standby\",\"generation\":3,"
			  "\"serving\":false}]}]}");
		seed_end();
	}
}
