/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "site_links.h"

#include <arpa/inet.h>
#include <string.h>

static bool is(const json_t *object, const char *key, const char *value)
{
	const char *text = json_string_value(json_object_get(object, key));

	return text != nullptr && strcmp(text, value) == 0;
}

/* A temporary address of IPv6 changes, and a secondary one may be a cluster's service address. */
static const char *lasting(const json_t *interface, const json_t *address)
{
	if (is(interface, "operstate", "DOWN") || !is(address, "scope", "global") ||
	    json_is_true(json_object_get(address, "temporary")) ||
	    json_is_true(json_object_get(address, "secondary")))
		return nullptr;
	return json_string_value(json_object_get(address, "local"));
}

static bool is_in_network(const char *own, json_int_t bits, const char *other)
{
	const int family = strchr(own, ':') != nullptr ? AF_INET6 : AF_INET;
	uint8_t a[sizeof(struct in6_addr)] = {}, b[sizeof(a)] = {};

	if (inet_pton(family, own, a) != 1 || inet_pton(family, other, b) != 1 ||
	    bits > 8 * (json_int_t)sizeof(a))
		return false;
	for (json_int_t i = 0; i < bits; i++)
		if ((a[i / 8] ^ b[i / 8]) & 0x80 >> i % 8)
			return false;
	return bits > 0;
}

const char *site_address_near(const json_t *host, const char *other)
{
	const json_t *interface, *address;
	size_t i, k;

	json_array_foreach(host, i, interface)
		json_array_foreach(json_object_get(interface, "addr_info"), k, address) {
			const char *own = lasting(interface, address);

			if (own != nullptr &&
			    is_in_network(own,
					  json_integer_value(json_object_get(address, "prefixlen")),
					  other))
				return own;
		}
	return nullptr;
}

/* libvirt's and Docker's own networks have the same address on every host. */
static bool joins_all(json_t *const *host, unsigned int hosts, const char *own)
{
	for (unsigned int i = 0; i < hosts; i++) {
		const char *its = site_address_near(host[i], own);

		if (its == nullptr || (strcmp(its, own) == 0) != (i == 0))
			return false;
	}
	return true;
}

static unsigned int add_links(json_t *const *host, unsigned int hosts, const char *family,
			      bool bridges, const char *link[COROSYNC_LINKS], unsigned int n)
{
	const json_t *interface, *address;
	size_t i, k;

	json_array_foreach(host[0], i, interface)
		json_array_foreach(json_object_get(interface, "addr_info"), k, address) {
			const char *own = lasting(interface, address);

			if (own != nullptr && n < COROSYNC_LINKS && is(address, "family", family) &&
			    is(json_object_get(interface, "linkinfo"), "info_kind", "bridge") ==
				    bridges &&
			    joins_all(host, hosts, own))
				link[n++] = own;
		}
	return n;
}

unsigned int site_links_choose(json_t *const *host, unsigned int hosts,
			       const char *link[COROSYNC_LINKS])
{
	static const char *const families[] = { "inet", "inet6" };
	unsigned int n = 0;

	for (size_t i = 0; n == 0 && i < 2; i++)
		n = add_links(host, hosts, families[i], false, link,
			      add_links(host, hosts, families[i], true, link, 0));
	return n;
}
