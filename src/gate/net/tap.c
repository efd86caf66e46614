/* SPDX-License-Identifier: GPL-2.0-or-later */
/* tap.c - see tap.h. */
#include "tap.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/if_tun.h>
#include <linux/sockios.h>
#include <net/if.h>
#include <netinet/ether.h>
#include <qb/qblog.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

#include "bridge_vlan.h"
#include "host_net.h"
#include "links.h"
#include "ovs.h"
#include "packet_socket.h"
#include "util.h"

#ifndef IFF_TUN_EXCL
#define IFF_TUN_EXCL 0x8000
#endif

/* The largest that the kernel lets a tap have (tun.c: MAX_MTU less the Ethernet
 * header); a bridge goes up to 65535. */
#define TAP_MTU_MAX (65535 - 14)

int tap_name_check(const char *name, const char *what, char *err,
		   size_t err_bytes)
{
	const char *p;

	if (name == NULL || name[0] == '\0' || strlen(name) >= IFNAMSIZ)
		return set_err(err, err_bytes, -EINVAL,
			       "%s '%s': an interface name must have 1 to %d bytes",
			       what, name == NULL ? "" : name,
			       IFNAMSIZ - 1);
	/* '%' would make the kernel choose another name. */
	for (p = name; *p != '\0'; p++)
		if (*p == '/' || *p == '%' || *p == ':' ||
		    !isgraph((unsigned char)*p))
			return set_err(err, err_bytes, -EINVAL,
				       "%s '%s': not an interface name", what,
				       name);
	if (strcmp(name, ".") == 0 || strcmp(name, "..") == 0)
		return set_err(err, err_bytes, -EINVAL,
			       "%s '%s': not an interface name", what, name);
	return 0;
}

static void set_name(struct ifreq *ifr, const char *name)
{
	memset(ifr, 0, sizeof(*ifr));
	memcpy(ifr->ifr_name, name, strlen(name)); /* checked: shorter */
}

static int attach(const struct tap *t, char *err, size_t err_bytes)
{
	const char *name = t->name;
	struct ifreq ifr;
	int rc;

	set_name(&ifr, name);
	/* EXCL: an existing interface would be somebody else's, and might be
	 * persistent, that is, outlive us. */
	ifr.ifr_flags = (short)(IFF_TAP | IFF_NO_PI | IFF_TUN_EXCL | (t->offload ? IFF_VNET_HDR : 0));
	if (ioctl(t->fd, TUNSETIFF, &ifr) == 0) {
		if (t->offload) /* after a failure the kernel hands out complete frames */
			(void)ioctl(t->fd, TUNSETOFFLOAD, (unsigned long)PACKET_OFFLOADS);
		return 0;
	}
	rc = -errno;
	if (rc == -EBUSY || if_nametoindex(name) != 0)
		return set_err(err, err_bytes, -EEXIST,
			       "tap '%s': an interface of that name exists already; remusd "
			       "creates its own", name);
	return set_err(err, err_bytes, rc, "tap '%s': cannot be created: %s%s",
		       name, strerror(-rc),
		       rc == -EPERM ? " (it needs CAP_NET_ADMIN)" : "");
}

/* A bridge without an address of its own takes the lowest of its ports'; one
 * that begins with fe cannot be the lowest, so that the host's address on the
 * bridge does not change when a guest comes or goes. */
static int set_high_mac(int s, const char *name)
{
	struct ifreq ifr;

	set_name(&ifr, name);
	if (ioctl(s, SIOCGIFHWADDR, &ifr) < 0)
		return -errno;
	ifr.ifr_hwaddr.sa_data[0] = (char)0xfe;
	return ioctl(s, SIOCSIFHWADDR, &ifr) < 0 ? -errno : 0;
}

/* A bridge whose MTU nobody set by hand takes the lowest of its ports' (kernel,
 * br_mtu_auto_adjust): a tap of 1500 would shrink a bridge with jumbo frames for
 * the host and all other guests.  So the tap has the bridge's before it joins. */
static int take_mtu(int s, const char *name, const char *bridge)
{
	struct ifreq ifr;
	int mtu;

	set_name(&ifr, bridge);
	if (ioctl(s, SIOCGIFMTU, &ifr) < 0)
		return -errno;
	mtu = ifr.ifr_mtu < TAP_MTU_MAX ? ifr.ifr_mtu : TAP_MTU_MAX;
	set_name(&ifr, name);
	ifr.ifr_mtu = mtu;
	return ioctl(s, SIOCSIFMTU, &ifr) < 0 ? -errno : 0;
}

static int join_linux(int s, const char *name, const struct vm_nic *nic, char *err,
		      size_t err_bytes)
{
	struct ifreq ifr;

	set_name(&ifr, nic->bridge);
	ifr.ifr_ifindex = (int)if_nametoindex(name);
	if (ioctl(s, SIOCBRADDIF, &ifr) == 0)
		return nic->vlan == 0 ? 0 : bridge_vlan_join(name, nic->bridge, nic->vlan, err,
							     err_bytes);
	return set_err(err, err_bytes, -errno, "tap '%s': cannot join bridge '%s': %s", name,
		       nic->bridge, strerror(errno));
}

/* A bridge of Open vSwitch has an interface of its name too, in most cases. */
static int join(int s, struct tap *t, const struct vm_nic *nic, char *err, size_t err_bytes)
{
	bool there = if_nametoindex(nic->bridge) != 0;
	bool linux_has = there && host_has_bridge(nic->bridge);
	int ovs = linux_has ? 0 : ovs_has_bridge(nic->bridge), rc;
	const char *but = ovs < 0 && ovs != -ENOENT ?
			  "; Open vSwitch does not respond: try ovs-vsctl show" : "";

	if (!there && ovs != 1)
		return set_err(err, err_bytes, -ENODEV, "tap '%s': there is no bridge '%s'%s",
			       t->name, nic->bridge, but);
	if (!linux_has && ovs != 1)
		return set_err(err, err_bytes, -EOPNOTSUPP, "tap '%s': '%s' is not a bridge%s",
			       t->name, nic->bridge, but);
	rc = there ? take_mtu(s, t->name, nic->bridge) : 0;
	if (rc < 0)
		return set_err(err, err_bytes, rc,
			       "tap '%s': cannot adopt the MTU of bridge '%s': %s",
			       t->name, nic->bridge, strerror(-rc));
	if (ovs != 1)
		return join_linux(s, t->name, nic, err, err_bytes);
	strcpy(t->ovs, nic->bridge);
	return ovs_add_port(nic->bridge, t->name, nic->vlan, err, err_bytes);
}

static int set_state(int s, const char *name, bool up)
{
	struct ifreq ifr;

	set_name(&ifr, name);
	if (ioctl(s, SIOCGIFFLAGS, &ifr) < 0)
		return -errno;
	ifr.ifr_flags = (short)(up ? ifr.ifr_flags | IFF_UP : ifr.ifr_flags & ~IFF_UP);
	return ioctl(s, SIOCSIFFLAGS, &ifr) < 0 ? -errno : 0;
}

/* For the ioctls.  The descriptor, or -errno with a line. */
static int open_socket(const char *name, char *err, size_t err_bytes)
{
	int s = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	return s >= 0 ? s : set_err(err, err_bytes, -errno, "tap '%s': cannot open a socket: %s",
				    name,
				    strerror(errno));
}

static int set_up(int s, const char *name, char *err, size_t err_bytes)
{
	int rc = set_state(s, name, true);

	return rc == 0 ? 0 : set_err(err, err_bytes, rc, "tap '%s': cannot be brought up: %s", name,
				     strerror(-rc));
}

static int guard(struct tap *t, const struct vm_nic *nic, char *err, size_t err_bytes)
{
	int rc;

	if (t->ovs[0] != '\0' && (nic->isolated || nic->filter[0] != '\0'))
		return set_err(err, err_bytes, -EOPNOTSUPP,
			       "tap '%s': isolated and filter need a Linux bridge, and '%s' is Open "
			       "vSwitch's", t->name, nic->bridge);
	rc = nic->isolated ? link_isolate(t->name) : 0;
	if (rc < 0)
		return set_err(err, err_bytes, rc, "tap '%s': cannot be isolated: %s", t->name,
			       strerror(-rc));
	if (nic->filter[0] == '\0')
		return 0;
	return nwfilter_bind(&t->filter, nic, t->prober, err, err_bytes);
}

/* The interface is down, and in no Linux bridge.  It comes up only when it is in its VLAN and has its
 * guards, so that no frame gets past them. */
static int configure(int s, struct tap *t, const struct vm_nic *nic, char *err, size_t err_bytes)
{
	int rc = set_high_mac(s, t->name);

	if (rc < 0)
		return set_err(err, err_bytes, rc, "tap '%s': cannot set its address: %s", t->name,
			       strerror(-rc));
	if (nic->bridge[0] != '\0' && !nic->unplugged) {
		rc = join(s, t, nic, err, err_bytes);
		if (rc == 0)
			rc = guard(t, nic, err, err_bytes);
	}
	return rc < 0 ? rc : set_up(s, t->name, err, err_bytes);
}

/* ---- repairs ---- */

/* If it stays in a bridge, joining fails and says so. */
static void leave_bridge(int s, const char *name)
{
	struct links l = { 0 };
	const struct link *port = links_read(&l) < 0 ? NULL : links_find(&l, name);
	const struct link *br = port == NULL ? NULL : links_at(&l, port->master);
	struct ifreq ifr;

	if (br != NULL && br->kind == LINK_BRIDGE) {
		set_name(&ifr, br->name);
		ifr.ifr_ifindex = port->index;
		ioctl(s, SIOCBRDELIF, &ifr);
	}
	links_free(&l);
}

int tap_rejoin(struct tap *t, const struct vm_nic *nic, char *err, size_t err_bytes)
{
	int s = open_socket(t->name, err, err_bytes), rc;

	if (s < 0)
		return s;
	rc = set_state(s, t->name, false);
	if (rc == 0) {
		leave_bridge(s, t->name);
		rc = configure(s, t, nic, err, err_bytes);
	} else {
		set_err(err, err_bytes, rc, "tap '%s': cannot be brought down: %s", t->name,
			strerror(-rc));
	}
	close(s);
	return rc;
}

int tap_rejoin_other(const char *name, const char *bridge, char *err, size_t err_bytes)
{
	struct vm_nic nic = { .vlan = 0 };
	int s = open_socket(name, err, err_bytes), rc;

	if (s < 0)
		return s;
	strcpy(nic.bridge, bridge);
	rc = join_linux(s, name, &nic, err, err_bytes);
	if (rc == 0)
		rc = set_up(s, name, err, err_bytes);
	close(s);
	return rc;
}

int tap_set_up(const char *name, char *err, size_t err_bytes)
{
	int s = open_socket(name, err, err_bytes), rc;

	if (s < 0)
		return s;
	rc = set_up(s, name, err, err_bytes);
	close(s);
	return rc;
}

/* Deleting the interface detaches the descriptor: it gives EBADFD, and TUNSETIFF takes it again
 * (tun_detach_all() and __tun_chr_ioctl() in drivers/net/tun.c). */
int tap_recreate(struct tap *t, char *err, size_t err_bytes)
{
	struct ifreq ifr = { 0 };
	int rc;

	if (ioctl(t->fd, TUNGETIFF, &ifr) == 0)
		return strcmp(ifr.ifr_name, t->name) == 0 ? 0 :
		       set_err(err, err_bytes, -ENODEV, "tap '%s' was renamed: ip link set %s name "
			       "%s", t->name, ifr.ifr_name, t->name);
	if (errno != EBADFD)
		return set_err(err, err_bytes, -EAGAIN, "tap '%s': cannot be queried: %s", t->name,
			       strerror(errno));
	rc = attach(t, err, err_bytes);
	return rc < 0 ? rc : set_err(err, err_bytes, 1, "%s was deleted", t->name);
}

/* ---- life ---- */

void tap_close(struct tap *t)
{
	if (t->ovs[0] != '\0')
		ovs_del_port(t->ovs, t->name);
	t->ovs[0] = '\0';
	if (t->fd >= 0)
		close(t->fd); /* takes the interface with it */
	t->fd = -1;
	if (nwfilter_unbind(&t->filter, t->name) < 0)
		qb_log(LOG_WARNING, "tap '%s': its filter stays: virsh nwfilter-binding-delete %s",
		       t->name, t->name);
}

int tap_open(struct tap *t, const struct vm_nic *nic, const struct guest_ips *ips, char *err,
	     size_t err_bytes)
{
	struct ether_addr mac;
	int rc;

	*t = (struct tap){ .fd = -1, .offload = nic->offload, .prober = { 0x02 } };
	rc = tap_name_check(nic->tap, "tap", err, err_bytes);
	if (rc == 0 && nic->bridge[0] != '\0')
		rc = tap_name_check(nic->bridge, "bridge", err, err_bytes);
	if (rc < 0)
		return rc;
	memcpy(t->name, nic->tap, sizeof(t->name));
	if (ips != NULL && ether_aton_r(nic->mac, &mac) != NULL)
		t->filter.wanted = guest_ips_of(ips, mac.ether_addr_octet);
	if (getrandom(t->prober + 1, MAC_BYTES - 1, 0) < 0)
		return set_err(err, err_bytes, -errno, "tap '%s': cannot draw an address: %s",
			       t->name, strerror(errno));
	t->fd = open("/dev/net/tun", O_RDWR | O_NONBLOCK | O_CLOEXEC);
	if (t->fd < 0)
		return set_err(err, err_bytes, -errno,
			       "tap '%s': /dev/net/tun: %s", t->name,
			       strerror(errno));
	rc = attach(t, err, err_bytes);
	if (rc == 0)
		rc = tap_rejoin(t, nic, err, err_bytes);
	if (rc < 0)
		tap_close(t);
	return rc;
}

int tap_send(const struct tap *t, struct virtio_net_hdr header, const void *packet, size_t bytes)
{
	const struct iovec parts[] = { { &header, sizeof(header) }, { (void *)(uintptr_t)packet, bytes } };
	ssize_t n;

	do
		n = t->offload ? writev(t->fd, parts, 2) : write(t->fd, packet, bytes);
	while (n < 0 && errno == EINTR);
	return n < 0 ? -errno : 0;
}

ssize_t tap_receive(const struct tap *t, struct virtio_net_hdr *header, void *packet, size_t bytes)
{
	const struct iovec parts[] = { { header, sizeof(*header) }, { packet, bytes } };
	ssize_t n;

	*header = (struct virtio_net_hdr){ 0 };
	if (!t->offload)
		return read(t->fd, packet, bytes);
	n = readv(t->fd, parts, 2);
	return n <= 0 ? n : n - (ssize_t)sizeof(*header);
}
