/* SPDX-License-Identifier: GPL-2.0-or-later */
/* guest_fate.c - see guest_fate.h. */
#include "guest_fate.h"

#include <limits.h>
#include <stdio.h>

#include "alert_mark.h"
#include "read_file.h"
#include "util.h"

enum guest_fate guest_fate_after(enum guest_fate now, enum fate_event e)
{
	switch (e) {
	case FATE_SEES_GUEST:
		return FATE_HERE;
	case FATE_SEES_PRIMARY:
		return FATE_AT_PEER;
	case FATE_SEES_NOBODY:
		if (now == FATE_HERE)
			return FATE_HANDED_OVER;
		return now == FATE_AT_PEER ? FATE_LOST : now;
	case FATE_SEES_TICKET:
		return now == FATE_ENDED ? now : FATE_OUTDATED;
	case FATE_SEES_FAILURE:
		return now == FATE_HERE || now == FATE_HANDED_OVER ? FATE_LOST : now;
	case FATE_SEES_HANDOVER:
		return FATE_HANDED_OVER;
	case FATE_SEES_SHUTDOWN:
		return FATE_ENDED;
	case FATE_SEES_EXIT:
		return now == FATE_LOST ? now : FATE_ENDED;
	}
	return now;
}

bool guest_note_read(const char *state_dir, const char *vm, char cause[FATE_CAUSE_BYTES])
{
	char path[PATH_MAX];
	const ssize_t n = read_file_start(cause, FATE_CAUSE_BYTES, "%s",
					  alert_mark_path(path, state_dir, vm, MARK_GUEST));

	if (n >= 0 && *cause == '\0') /* the write was torn */
		snprintf(cause, FATE_CAUSE_BYTES, "the guest was not shut down");
	return n >= 0;
}

int guest_note_write(const char *state_dir, const char *vm, const char *cause, char *err,
		     size_t err_bytes)
{
	char path[PATH_MAX];

	alert_mark_path(path, state_dir, vm, MARK_GUEST);
	return alert_mark_set(path, *cause != '\0' ? cause : nullptr, err, err_bytes);
}
