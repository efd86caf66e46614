/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vm_config_limits.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "config_value.h"
#include "vm_config_parse.h"

static const struct kind_of_limits {
	const char *key, *name[DISK_LIMITS + 1];
} of_disk = { "disk", { "rate", "read_rate", "write_rate", "iops", "read_iops", "write_iops" } },
  of_nic = { "nic", { "in_rate", "out_rate" } };

static bool counts_requests(unsigned int i)
{
	return i >= DISK_IOPS;
}

static bool parse_amount_of(unsigned int i, const char *text, uint64_t *out)
{
	int rc = counts_requests(i) ? parse_uint(text, 1, RATE_MAX, out) : parse_bytes(text, out);

	return rc == 0 && *out >= 1 && *out <= RATE_MAX;
}

static int read_limit(struct parse *p, const struct kind_of_limits *k, const char *word,
		      struct rate_limit *limit)
{
	const size_t length = strcspn(word, "=");
	const char *value = word + length + 1, *burst;
	unsigned int i = 0;
	char rate[32];

	while (k->name[i] != NULL &&
	       (strlen(k->name[i]) != length || strncasecmp(k->name[i], word, length) != 0))
		i++;
	if (k->name[i] == NULL || word[length] != '=')
		return 1;
	if (limit[i].per_s != 0)
		return config_bad(p, p->line, "%s: %s is given twice", k->key, k->name[i]);
	burst = strchr(value, '/');
	if (snprintf(rate, sizeof(rate), "%.*s", (int)strcspn(value, "/"), value) <
		    (int)sizeof(rate) &&
	    parse_amount_of(i, rate, &limit[i].per_s) &&
	    (burst == NULL || parse_amount_of(i, burst + 1, &limit[i].burst)))
		return 0;
	return config_bad(p, p->line, "%s: %s must be %s, not '%.60s'", k->key, k->name[i],
			  counts_requests(i) ?
				  "requests per second, such as 500, or with a burst 500/30000" :
				  "bytes per second, such as 10M, or with a burst 10M/1G",
			  value);
}

int config_disk_limit(struct parse *p, const char *word, struct rate_limit limit[DISK_LIMITS])
{
	return read_limit(p, &of_disk, word, limit);
}

int config_nic_limit(struct parse *p, const char *word, struct rate_limit limit[NIC_LIMITS])
{
	return read_limit(p, &of_nic, word, limit);
}

static const char *amount_text(unsigned int i, uint64_t amount, char out[24])
{
	if (!counts_requests(i))
		return size_str(amount, out);
	snprintf(out, 24, "%" PRIu64, amount);
	return out;
}

static const char *show_limits(const struct kind_of_limits *k, const struct rate_limit *limit,
			       char out[VM_LIMITS_BYTES])
{
	char rate[24], burst[24];
	size_t at = 0;

	out[0] = '\0';
	for (unsigned int i = 0; k->name[i] != NULL && at < VM_LIMITS_BYTES; i++)
		if (limit[i].per_s != 0)
			at += (size_t)snprintf(
				out + at, VM_LIMITS_BYTES - at, " %s=%s%s%s", k->name[i],
				amount_text(i, limit[i].per_s, rate),
				limit[i].burst != 0 ? "/" : "",
				limit[i].burst != 0 ? amount_text(i, limit[i].burst, burst) : "");
	return out;
}

const char *vm_disk_limits(const struct rate_limit limit[DISK_LIMITS], char out[VM_LIMITS_BYTES])
{
	return show_limits(&of_disk, limit, out);
}

const char *vm_nic_limits(const struct rate_limit limit[NIC_LIMITS], char out[VM_LIMITS_BYTES])
{
	return show_limits(&of_nic, limit, out);
}
