/* SPDX-License-Identifier: GPL-2.0-or-later */
/* remusctl_resize.c - remusctl resize. */
#include <errno.h>
#include <limits.h>

#include "config_value.h"
#include "command/remusd_replies.h"
#include "remusctl.h"
#include "util.h"
#include "vm_config.h"

static void print(const struct ctl *ctl, const json_t *reply)
{
	const struct remusd_reply r = remusd_reply_of(reply);
	char now[24], before[24], path[PATH_MAX];

	printf("%s: %s has %s now, and had %s\n", ctl->vm, text_clean(r.disk, path, sizeof(path)),
	       size_str((uint64_t)r.bytes, now), size_str((uint64_t)r.bytes_before, before));
	printf("%s, grow the partition and the file system\n",
	       json_is_true(json_object_get(reply, "notified")) ? "In the guest" :
								  "In the guest, rescan the disk");
}

enum ctl_exit ctl_resize(const struct ctl *ctl, char *err, size_t err_bytes)
{
	const char *size = cli.n_more == 1 ? cli.more[0] : "";
	struct ctl patient = *ctl;
	bool more = size[0] == '+';
	json_t *reply = NULL;
	enum ctl_exit x;
	uint64_t bytes;

	if (parse_bytes(size + more, &bytes) < 0 || bytes == 0 || bytes > INT64_MAX) {
		set_err(err, err_bytes, -EINVAL,
			"resize takes one size, such as 20G, or +5G to add that much");
		return CTL_USAGE;
	}
	if (!ctl->timeout_given) /* zeroing a device may take hours */
		patient.timeout_ms = INT_MAX;
	x = ctl_request(&patient,
			json_pack("{s:s, s:I, s:b, s:s*}", "cmd", "resize", "bytes",
				  (json_int_t)bytes, "more", more, "disk", cli.disk),
			&reply, err, err_bytes);
	if (remusd_reply_of(reply).bytes != remusd_reply_of(reply).bytes_before)
		ctl_note_change();
	if (x == CTL_DONE && cli.json)
		ctl_print_json(reply);
	else if (x == CTL_DONE)
		print(ctl, reply);
	json_decref(reply);
	return x;
}
