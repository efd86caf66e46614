# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# packages.sh - the one list of Debian packages, and how they get installed.
#
# Sourced by tests/demo and tests/check before anything else: it uses nothing
# but bash, dpkg and apt.  packages_need WHICH... installs what is missing of
# the named groups, without a question; when nothing is missing it costs one
# dpkg-query.  The redis-server package is left out on purpose: installing it
# would start a server on the machine; redis-tools has the same program.

PACKAGES_BUILD="autoconf automake libtool make gcc libc6-dev pkg-config
	libqb-dev libgnutls28-dev libcurl4-gnutls-dev libjansson-dev
	libmicrohttpd-dev libvotequorum-dev libcmap-dev libxxhash-dev libzstd-dev libnl-3-dev libnl-route-3-dev libcmocka-dev xz-utils libxml2-dev
	libxen-dev libnbd-dev nbdkit-plugin-dev libbpf-dev libzydis-dev"
PACKAGES_LAB="iproute2 util-linux procps kmod cpio busybox-static redis-tools iputils-ping
	qemu-system-x86 qemu-utils jq python3 nbdkit e2fsprogs ovmf swtpm zstd"
PACKAGES_BMC="openipmi ipmitool fence-agents"
PACKAGES_CLUSTER="corosync pacemaker pacemaker-cli-utils pcs crmsh
	resource-agents tcpdump"
PACKAGES_SYSTEMD="systemd"
PACKAGES_LIBVIRT="libvirt-daemon-system libvirt-clients libxml2-utils swtpm-tools
	python3-libvirt dbus systemd-container"
PACKAGES_ADOPT="virtinst openssh-client dropbear-bin"
PACKAGES_SECURE_BOOT="cryptsetup-bin mtools tpm2-tools"
PACKAGES_DOMAINS="mtools sbsigntool openssl openvswitch-switch iptables"
PACKAGES_COCKPIT="cockpit-ws cockpit-bridge cockpit-system sudo socat"
PACKAGES_BROWSER="chromium fonts-dejavu-core"
PACKAGES_QNETD="corosync-qnetd corosync-qdevice"
PACKAGES_BENCH="liblz4-dev pv fio iperf3"
PACKAGES_XEN="mmdebstrap dpkg-dev flex bison openssh-client python3 syslinux mtools"
PACKAGES_LIBXL="acpica-tools libyajl-dev uuid-dev libncurses-dev python3-dev python3-distutils zlib1g-dev"
PACKAGES_SVM="dpkg-dev meson ninja-build libglib2.0-dev libpixman-1-dev libattr1-dev
	libcap-ng-dev libfdt-dev zlib1g-dev"
PACKAGES_INTEL="dpkg-dev g++ genisoimage"
PACKAGES_DEBIAN="mmdebstrap openssh-client qemu-utils fdisk mtools"
PACKAGES_DEB="build-essential debhelper lintian mmdebstrap"
PACKAGES_LINT="clang-format-22 clang-tidy-22"
PACKAGES_FUZZ="clang-22 llvm-22 libclang-rt-22-dev"
PACKAGES_CHECK="ccache valgrind shellcheck mandoc git
	tcpdump nftables iptables resource-agents libxml2-utils openssl python3
	nbdkit qemu-utils openvswitch-switch prometheus flake8 strace restic borgbackup bindfs"
# shellcheck disable=SC2034 # for the part sanitize
if grep -qsx VERSION_CODENAME=bookworm /etc/os-release; then
	PACKAGE_FENCE_SCHEMA=fence-agents
else # Debian 13 has split prometheus and fence-agents
	PACKAGES_CHECK+=" promtool"
	PACKAGES_DOMAINS+=" qemu-system-modules-spice" # has the QXL card
	PACKAGE_FENCE_SCHEMA=fence-agents-common
fi

packages_missing() {
	local p have
	have=$(dpkg-query -W -f '${Package} ${db:Status-Status}\n' "$@" \
		2>/dev/null | sed -n 's/ installed$//p')
	for p in "$@"; do
		grep -qxF -- "$p" <<<"$have" || printf '%s ' "$p"
	done
}

# Another apt may hold a lock (a fresh machine upgrades itself): wait for it,
# up to about five minutes, instead of failing.
packages_apt() {
	local try log
	log=$(mktemp)
	for try in $(seq 30); do
		if DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1 \
			apt-get -q -y -o DPkg::Lock::Timeout=300 \
			-o Dpkg::Options::=--force-confold \
			-o APT::Sandbox::User=root "$@" \
			</dev/null >"$log" 2>&1; then
			rm -f "$log"
			return 0
		fi
		grep -qiE 'could not get lock|unable to lock' "$log" || break
		[ "$try" -eq 1 ] && echo "waiting for another apt to end" >&2
		sleep 10
	done
	cat "$log" >&2
	rm -f "$log"
	return 1
}

# Some packages (corosync, pacemaker, pcs) would start a cluster on the machine
# itself, now and at its next boot.  The tests want their programs only.
packages_install() {
	local policy=/usr/sbin/policy-rc.d rc=0 daemon enabled=""
	[ -e "$policy" ] && policy=
	if [ -n "$policy" ]; then
		printf '#!/bin/sh\nexit 101\n' >"$policy"
		chmod 755 "$policy"
	fi
	for daemon in corosync pacemaker pcsd corosync-qnetd corosync-qdevice \
		openvswitch-switch prometheus; do
		[[ " $* " != *" ${daemon/pcsd/pcs} "* ]] || enabled+=" $daemon"
	done
	[[ " $* " != *" libvirt-daemon-system "* ]] || enabled+=" libvirtd libvirt-guests"
	[[ " $* " != *" cockpit-ws "* ]] || enabled+=" cockpit.socket"
	packages_apt install --no-install-recommends "$@" || rc=$?
	[ -z "$policy" ] || rm -f "$policy"
	# shellcheck disable=SC2086 # a list of words
	[ -z "$enabled" ] ||
		systemctl disable $enabled >/dev/null 2>&1 || :
	return "$rc"
}

# Labs beside each other may want some at the same moment.  The end of a slice waits for a while,
# rather than leave dpkg half done and policy-rc.d in place.
packages_one_by_one() (
	exec {lock}>/run/lock/remus-packages
	flock "$lock"
	trap '' TERM
	# shellcheck disable=SC2086 # a list of words
	missing=$(packages_missing $1)
	# shellcheck disable=SC2086
	[ -z "$missing" ] || { packages_apt update &&
		packages_install $missing; }
)

packages_need() {
	local group list="" missing
	for group in "$@"; do
		case $group in
		build) list+=" $PACKAGES_BUILD" ;;
		lab) list+=" $PACKAGES_LAB" ;;
		cluster) list+=" $PACKAGES_CLUSTER" ;;
		bmc) list+=" $PACKAGES_BMC" ;;
		systemd) list+=" $PACKAGES_SYSTEMD" ;;
		libvirt) list+=" $PACKAGES_LIBVIRT" ;;
		adopt) list+=" $PACKAGES_ADOPT" ;;
		secure_boot) list+=" $PACKAGES_SECURE_BOOT" ;;
		domains) list+=" $PACKAGES_DOMAINS" ;;
		cockpit) list+=" $PACKAGES_COCKPIT" ;;
		browser) list+=" $PACKAGES_BROWSER" ;;
		qnetd) list+=" $PACKAGES_QNETD" ;;
		ansible) list+=" ansible-core" ;;
		bench) list+=" $PACKAGES_BENCH" ;;
		debian) list+=" $PACKAGES_DEBIAN" ;;
		xen) list+=" $PACKAGES_XEN" ;;
		libxl) list+=" $PACKAGES_LIBXL" ;;
		svm) list+=" $PACKAGES_SVM" ;;
		intel) list+=" $PACKAGES_INTEL" ;;
		deb) list+=" $PACKAGES_DEB" ;;
		rpm) list+=" rpm rpmlint" ;;
		ccache) list+=" ccache" ;;
		lint) list+=" $PACKAGES_LINT" ;;
		fuzz) list+=" $PACKAGES_FUZZ" ;;
		check) list+=" $PACKAGES_CHECK" ;;
		*) echo "packages_need: no group '$group'" >&2; return 1 ;;
		esac
	done
	# shellcheck disable=SC2086 # a list of words
	missing=$(packages_missing $list)
	[ -n "$missing" ] || return 0
	if [ "$(id -u)" -ne 0 ]; then
		echo "missing packages, and not root: $missing" >&2
		return 1
	fi
	echo "installing: $missing" >&2
	# shellcheck disable=SC2086
	packages_one_by_one "$missing" || {
		echo "apt-get could not install: $missing" >&2
		return 1
	}
}
