/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * ovs_links.c - see ovs_links.h.  The columns are those of ovs-vswitchd.conf.db(5).  A value is
 * written as RFC 7047 has it: an atom, ["uuid", ID], ["set", [VALUE...]] or ["map", [[K, V]...]];
 * a set of one is that one.
 */
#include "ovs_links.h"

#include <errno.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "ovs.h"

enum { BRIDGES, PORTS, INTERFACES, TABLES };
enum { UUID, NAME, MEMBERS };
enum { PORT_TAG = MEMBERS + 1, PORT_TRUNKS, PORT_MODE, PORT_FAKE, PORT_STP, PORT_RSTP };
enum { IF_TYPE = NAME + 1, IF_OFPORT, IF_LINK };

#define PORT_COLUMNS \
	"--columns=_uuid,name,interfaces,tag,trunks,vlan_mode,fake_bridge,status,rstp_status"

struct ovs_db {
	json_t *table[TABLES];
};

int ovs_db_read(struct ovs_db **out)
{
	static const char *const words[] = {
		"--format=json",
		"--",
		"--columns=_uuid,name,ports",
		"list",
		"Bridge",
		"--",
		PORT_COLUMNS,
		"list",
		"Port",
		"--",
		"--columns=_uuid,name,type,ofport,link_state",
		"list",
		"Interface",
		NULL,
	};
	struct ovs_db *db = calloc(1, sizeof(*db));
	FILE *f = NULL;
	int rc = db == NULL ? -ENOMEM : ovs_query(words, &f);

	for (int i = 0; i < TABLES && rc == 0; i++) {
		db->table[i] = json_loadf(f, JSON_DISABLE_EOF_CHECK, NULL);
		rc = db->table[i] == NULL ? -EBADMSG : 0;
	}
	if (f != NULL)
		(void)fclose(f); /* only read */
	if (rc < 0)
		ovs_db_free(db);
	*out = rc < 0 ? NULL : db;
	return rc;
}

void ovs_db_free(struct ovs_db *db)
{
	for (int i = 0; db != NULL && i < TABLES; i++)
		json_decref(db->table[i]);
	free(db);
}

/* ---- values; each takes NULL, as jansson does ---- */

static const char *text(const json_t *v)
{
	return json_is_string(v) ? json_string_value(v) : "";
}

static bool is(const json_t *v, const char *s)
{
	return strcmp(text(v), s) == 0;
}

/* Element `i` of a set or map; NULL behind the last. */
static const json_t *element(const json_t *v, size_t i)
{
	if (is(json_array_get(v, 0), "set") || is(json_array_get(v, 0), "map"))
		return json_array_get(json_array_get(v, 1), i);
	return i == 0 ? v : NULL;
}

static const char *map_text(const json_t *map, const char *key)
{
	const json_t *pair;

	for (size_t i = 0; (pair = element(map, i)) != NULL; i++)
		if (is(json_array_get(pair, 0), key))
			return text(json_array_get(pair, 1));
	return "";
}

static const json_t *row_at(const struct ovs_db *db, int table, size_t i)
{
	return json_array_get(json_object_get(db->table[table], "data"), i);
}

/* The row that element `i` of the members of `row` refers to; NULL behind the last. */
static const json_t *member(const struct ovs_db *db, int table, const json_t *row, size_t i)
{
	const json_t *uuid = element(json_array_get(row, MEMBERS), i), *r = NULL;

	for (size_t j = 0; uuid != NULL && (r = row_at(db, table, j)) != NULL; j++)
		if (json_equal(json_array_get(r, UUID), uuid))
			break;
	return r;
}

static unsigned int tag_of(const json_t *port)
{
	return (unsigned int)json_integer_value(json_array_get(port, PORT_TAG)) % VLAN_IDS;
}

/* ---- bridges and ports ---- */

/* The real bridge that is, or has the fake bridge, `name`. */
static const json_t *find_bridge(const struct ovs_db *db, const char *name, unsigned int *vlan)
{
	const json_t *br, *port;

	*vlan = 0;
	for (size_t i = 0; (br = row_at(db, BRIDGES, i)) != NULL; i++)
		if (is(json_array_get(br, NAME), name))
			return br;
	for (size_t i = 0; (br = row_at(db, BRIDGES, i)) != NULL; i++)
		for (size_t j = 0; (port = member(db, PORTS, br, j)) != NULL; j++)
			if (is(json_array_get(port, NAME), name) &&
			    json_is_true(json_array_get(port, PORT_FAKE))) {
				*vlan = tag_of(port);
				return br;
			}
	return NULL;
}

/* The database outlives ovs-vswitchd, which listens on BRIDGE.mgmt for each bridge that it serves
 * (ovs-ofctl(8)).  A datagram socket tells a live stream socket (EPROTOTYPE) from a stale or
 * missing one without a connection, which the switch would log.  True as well when the run
 * directory is unknown. */
static bool is_served(const char *bridge)
{
	const char *dir = getenv("OVS_RUNDIR");
	struct sockaddr_un to = { .sun_family = AF_UNIX };
	bool served;
	int fd;

	dir = dir != NULL ? dir : "/var/run/openvswitch";
	if (access(dir, X_OK) < 0 || snprintf(to.sun_path, sizeof(to.sun_path), "%s/%s.mgmt", dir,
					      bridge) >= (int)sizeof(to.sun_path))
		return true;
	fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return true;
	served = connect(fd, (struct sockaddr *)&to, sizeof(to)) == 0 ||
		 (errno != ENOENT && errno != ECONNREFUSED);
	close(fd);
	return served;
}

static void set_vlans(struct link *k, const json_t *port)
{
	const json_t *mode = json_array_get(port, PORT_MODE), *v;
	const json_t *trunks = json_array_get(port, PORT_TRUNKS);

	k->pvid = is(mode, "trunk") ? 0 : (uint16_t)tag_of(port);
	link_add_vlans(k, k->pvid, k->pvid);
	if (k->pvid != 0 && strncmp(text(mode), "native", 6) != 0)
		return; /* an access port */
	if (element(trunks, 0) == NULL)
		link_add_vlans(k, 0, VLAN_IDS - 1);
	for (size_t i = 0; (v = element(trunks, i)) != NULL; i++)
		link_add_vlans(k, (unsigned int)json_integer_value(v),
			       (unsigned int)json_integer_value(v));
}

static bool is_blocked(const json_t *port)
{
	const char *stp = map_text(json_array_get(port, PORT_STP), "stp_state");
	const char *rstp = map_text(json_array_get(port, PORT_RSTP), "rstp_port_state");

	return strcmp(stp, "blocking") == 0 || strcmp(stp, "listening") == 0 ||
	       strcmp(stp, "learning") == 0 || strcmp(rstp, "Discarding") == 0 ||
	       strcmp(rstp, "Learning") == 0;
}

/* Patch, tunnel and DPDK ports have no interface in the kernel.  The port of an interface that is
 * gone stays in the database, and is left out. */
static int add_interface(struct links *l, int bridge, const json_t *port, const json_t *iface)
{
	const char *name = text(json_array_get(iface, NAME));
	const json_t *type = json_array_get(iface, IF_TYPE);
	struct link *k = links_find(l, name);

	if (is(type, "internal")) {
		link_add_vlans(links_at(l, bridge), tag_of(port), tag_of(port));
		return 0;
	}
	if (k == NULL && (is(type, "") || is(type, "system")))
		return 0;
	if (k == NULL) {
		k = links_add(l, name);
		if (k == NULL)
			return -ENOMEM;
		k->kind = LINK_UPLINK;
		k->up = true;
		k->carrier = !is(json_array_get(iface, IF_LINK), "down");
	}
	/* The switch could not open it: no port at all. */
	k->master = json_integer_value(json_array_get(iface, IF_OFPORT)) < 0 ? 0 : bridge;
	k->forwards = !is_blocked(port);
	set_vlans(k, port);
	return 0;
}

int ovs_db_links(const struct ovs_db *db, const char *bridge, struct links *l)
{
	unsigned int vlan;
	const json_t *br = find_bridge(db, bridge, &vlan), *port, *iface;
	struct link *k = links_find(l, bridge);
	int index, rc = 0;

	if (br == NULL)
		return 0;
	if (!is_served(text(json_array_get(br, NAME))))
		return -ESRCH;
	if (k == NULL && (k = links_add(l, bridge)) == NULL)
		return -ENOMEM;
	/* The switch forwards whatever the state of the interface of its name. */
	k->kind = LINK_BRIDGE;
	k->up = k->filters = k->ovs = true;
	k->pvid = (uint16_t)vlan;
	index = k->index;
	for (size_t i = 0; rc == 0 && (port = member(db, PORTS, br, i)) != NULL; i++)
		for (size_t j = 0; rc == 0 && (iface = member(db, INTERFACES, port, j)) != NULL;
		     j++)
			rc = add_interface(l, index, port, iface);
	return rc < 0 ? rc : 1;
}
