/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "xen_twin.h"

#include <string.h>

static bool is_same_text(const char *a, const char *b)
{
	return strcmp(a, b) == 0;
}

/* A text counts as a list of one. */
static size_t count(const json_t *j)
{
	return json_is_array(j) ? json_array_size(j) : 1;
}

static const char *text_at(const json_t *j, size_t i)
{
	return json_string_value(json_is_array(j) ? json_array_get(j, i) : j);
}

/* The first of their texts that is among ours; or NULL. */
static const char *common(const json_t *ours, const json_t *theirs, xen_same_file_fn *same)
{
	for (size_t i = 0; i < count(theirs); i++)
		for (size_t k = 0; k < count(ours); k++)
			if (text_at(ours, k) != NULL && text_at(theirs, i) != NULL &&
			    same(text_at(ours, k), text_at(theirs, i)))
				return text_at(theirs, i);
	return NULL;
}

enum xen_likeness xen_likeness(const json_t *guest, const json_t *domain,
			       xen_same_file_fn *same_file, const char **what)
{
	static const char *const members[] = {
		[XEN_SAME_NAME] = "name",
		[XEN_SAME_MAC] = "macs",
		[XEN_SAME_DISK] = "disks",
		[XEN_SAME_UUID] = "uuid",
	};

	for (enum xen_likeness l = XEN_SAME_UUID; l > XEN_UNLIKE; l--) {
		xen_same_file_fn *same = l == XEN_SAME_DISK ? same_file : is_same_text;

		*what = same == NULL ? NULL :
				       common(json_object_get(guest, members[l]),
					      json_object_get(domain, members[l]), same);
		if (*what != NULL)
			return l;
	}
	return XEN_UNLIKE;
}

const char *xen_likeness_to_str(enum xen_likeness l)
{
	static const char *const names[] = {
		[XEN_UNLIKE] = "nothing", [XEN_SAME_NAME] = "name", [XEN_SAME_MAC] = "MAC address",
		[XEN_SAME_DISK] = "disk", [XEN_SAME_UUID] = "UUID",
	};

	return names[l];
}
