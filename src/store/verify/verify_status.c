/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "verify_status.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "util.h"

static const char *const phases[] = { "none", "idle", "waiting", "running" };
static const char *const obstacles[] = { "none", "no-peer", "resync", "suspect" };

const char *verify_phase_to_str(enum verify_phase p)
{
	return phases[p];
}

const char *verify_obstacle_to_text(enum verify_obstacle o)
{
	switch (o) {
	case VERIFY_NO_OBSTACLE:
		break;
	case VERIFY_NO_PEER:
		return "the other node is not connected";
	case VERIFY_RESYNC:
		return "the disks are being copied to the backup";
	case VERIFY_SUSPECT:
		return "the primary's disks may be the wrong ones";
	}
	return "";
}

const char *disk_risk_to_text(enum disk_risk r)
{
	static const char *const texts[DISK_RISKS] = {
		[RISK_DAMAGE] =
			"a drive has damaged data, and no connected node had them intact: the log "
			"names the places; check the guest's files, or restore them",
		[RISK_NO_UNDO] = "the resync cannot keep the blocks that it replaces, so this node "
				 "has no usable disks until it ends: check state_dir's free space",
		[RISK_NO_HASHES] = "the hashes of the disks cannot be read or stored, so damage is "
				   "not repaired: check state_dir",
	};

	return texts[r];
}

const char *verify_result_to_str(const struct verify_status *s)
{
	if (s->unrepaired_bytes > 0)
		return "differs";
	if (s->unreadable_bytes > 0 || places_count(&s->unread) > 0)
		return "unreadable";
	if (s->differed_bytes > 0)
		return "repaired";
	return s->completed_at != 0 ? "equal" : "none";
}

static size_t put_places(char *text, size_t n, const char *key, const struct verify_places *p)
{
	n += (size_t)snprintf(text + n, VERIFY_STATUS_TEXT_MAX - n, "%s", key);
	for (size_t i = 0; i < places_count(p); i++)
		n += (size_t)snprintf(text + n, VERIFY_STATUS_TEXT_MAX - n,
				      "%s%" PRIx64 "-%" PRIx64, i > 0 ? "," : "", p->range[i].from,
				      p->range[i].to);
	return n;
}

static void get_places(const char *line, const char *key, struct verify_places *out)
{
	const char *at = strstr(line, key);
	struct place_range r;
	char *end;

	if (at == nullptr)
		return;
	for (at += strlen(key); isxdigit((unsigned char)*at); at = end + (*end == ',')) {
		r.from = strtoull(at, &end, 16);
		if (*end != '-')
			return;
		r.to = min_u64(strtoull(end + 1, &end, 16), PLACES_END);
		places_add(out, r);
	}
}

void verify_status_put(char text[VERIFY_STATUS_TEXT_MAX], const struct verify_status *s)
{
	size_t n = (size_t)snprintf(text, VERIFY_STATUS_TEXT_MAX,
				    "verify=%s,%s,%" PRIu64 ",%" PRIu64 ",%" PRIu64 ",%" PRIu64
				    ",%" PRIu64 ",%" PRIu64 ",%" PRIu64 ",%" PRIu64 " named=%s",
				    phases[s->phase], obstacles[s->obstacle], s->done_bytes,
				    s->total_bytes, s->differed_bytes, s->unreadable_bytes,
				    s->unrepaired_bytes, s->repaired_bytes, s->completed_at,
				    s->due_at, s->named ? "yes" : "no");

	n += (size_t)snprintf(text + n, VERIFY_STATUS_TEXT_MAX - n,
			      " mended=%" PRIu64 ",%" PRIu64 " risks=%u", s->mended_here_bytes,
			      s->mended_there_bytes, s->risks);
	n = put_places(text, n, " disputed=", &s->disputed);
	put_places(text, n, " unread=", &s->unread);
}

/* The index of the name at *at, which moves to the comma after it; -1: none. */
static int get_name(const char **at, const char *const *names, size_t n)
{
	size_t len = strcspn(*at, ",");

	for (size_t i = 0; i < n && (*at)[len] == ','; i++)
		if (strlen(names[i]) == len && strncmp(*at, names[i], len) == 0) {
			*at += len;
			return (int)i;
		}
	return -1;
}

void verify_status_get(const char *line, struct verify_status *out)
{
	struct verify_status s = {};
	uint64_t *const number[] = { &s.done_bytes,	  &s.total_bytes,
				     &s.differed_bytes,	  &s.unreadable_bytes,
				     &s.unrepaired_bytes, &s.repaired_bytes,
				     &s.completed_at,	  &s.due_at };
	const char *at = strstr(line, "verify=");
	int phase, obstacle;
	char *end;

	*out = (struct verify_status){ 0 };
	if (at == NULL)
		return;
	at += strlen("verify=");
	if ((phase = get_name(&at, phases, ARRAY_LEN(phases))) < 0)
		return;
	at++;
	if ((obstacle = get_name(&at, obstacles, ARRAY_LEN(obstacles))) < 0)
		return;
	for (size_t i = 0; i < ARRAY_LEN(number); i++, at = end) {
		if (*at != ',')
			return;
		*number[i] = strtoull(at + 1, &end, 10);
	}
	s.phase = (enum verify_phase)phase;
	s.obstacle = (enum verify_obstacle)obstacle;
	s.named = strstr(at, " named=yes") != nullptr;
	get_places(at, " disputed=", &s.disputed);
	get_places(at, " unread=", &s.unread);
	at = strstr(line, " risks=");
	if (at != NULL)
		s.risks = (unsigned int)strtoul(at + strlen(" risks="), NULL, 10);
	at = strstr(line, " mended=");
	if (at != NULL) {
		s.mended_here_bytes = strtoull(at + strlen(" mended="), &end, 10);
		s.mended_there_bytes = strtoull(end + (*end == ','), NULL, 10);
	}
	*out = s;
}
