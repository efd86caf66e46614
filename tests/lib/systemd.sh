# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# systemd.sh - the machine's systemd as the first process of a host of hosts.sh.
#
# It gets a control group, a /dev and a read-only /sys of its own, and only the units named
# below: the others would clean the machine's /tmp, or set its kernel's parameters.
#
#   systemd_lab               once, before any host; sets SYSTEMD_GROUP, under which each
#                             host has its control group
#   systemd_boot HOST [DIR]   a host that has just started; DIR has remusd and remusctl.
#                             Its journal is also in $LAB_DIR/HOST-journal.log
#   systemd_poweroff HOST     an orderly shutdown, to its end
#   systemd_unit HOST NAME    writes a unit or a drop-in from stdin
#   unit_get HOST UNIT PROPERTY
#   unit_is HOST UNIT STATE
#   unit_of HOST PID          the unit that a process is in

systemd_lab() {
	local root own
	[ -x /usr/lib/systemd/systemd ] || skip "needs systemd"
	root=$(findmnt -n -t cgroup2 -o TARGET | head -n 1)
	own=$(sed -n 's/^0:://p' /proc/self/cgroup)
	SYSTEMD_GROUP=$root${own%/}/$LAB_ID-$BASHPID
	[ -n "$root" ] && mkdir "$SYSTEMD_GROUP" || skip "cannot make a control group"
	on_exit systemd_lab_end
}

# A control group can be removed only when it is empty.
systemd_lab_end() {
	local group
	for group in "$SYSTEMD_GROUP"/*/; do
		host_end "$(basename "$group")"
	done
	wait_until 10 find "$SYSTEMD_GROUP" -depth -type d -delete
}

systemd_unit() {
	# shellcheck disable=SC2016 # expands in the host
	host_exec "$1" sh -c 'mkdir -p "${0%/*}" && cat >"$0"' "/etc/systemd/system/$2"
}

# In the host.
systemd_prepare() {
	local units=/usr/lib/systemd/system new=/run/lab/units dev=/run/lab/own-dev name
	set -eu
	mkdir -p "$new/sysinit.target.wants" "$dev" /run/lab/empty /etc/systemd/system
	cp -a "$units"/{*.target,*.slice,systemd-journald{.service,.socket,-dev-log.socket}} \
		"$units/systemd-poweroff.service" "$new"
	for name in dbus.service dbus.socket corosync.service pacemaker.service; do
		[ ! -e "$units/$name" ] || cp "$units/$name" "$new"
	done
	ln -s "$units"/systemd-journald{.service,-dev-log.socket} "$new/sysinit.target.wants"
	mount --bind "$new" "$units"
	mount --bind /run/lab/empty /usr/lib/systemd/system-generators
	mount -t tmpfs -o mode=755 tmpfs /etc/systemd/system
	tr -d - </proc/sys/kernel/random/uuid >/etc/machine-id
	printf '[Journal]\nStorage=volatile\nReadKMsg=no\nAudit=\n' >/etc/systemd/journald.conf

	mount -t tmpfs -o mode=755 tmpfs "$dev"
	for name in null zero full random urandom kvm userfaultfd net fd stdin stdout stderr; do
		[ ! -e "/dev/$name" ] || cp -a "/dev/$name" "$dev"
	done
	mkdir "$dev/shm"
	mount --bind /dev/shm "$dev/shm"
	mount --move "$dev" /dev
	mount --bind /proc/sys /proc/sys
	mount --bind /proc/sys/net /proc/sys/net
	mount -o remount,bind,ro /proc/sys
	mount -o remount,bind,ro /sys

	cat >/run/lab/init <<-'END'
	#!/bin/sh
	exec unshare --cgroup sh -c 'mount -t cgroup2 cgroup2 /sys/fs/cgroup &&
		exec env -i container=lab /usr/lib/systemd/systemd --unit=lab.target'
	END
	chmod +x /run/lab/init
}

systemd_product_units() { # HOST SBINDIR PKGDATADIR
	local unit=$TOP_DIR/src/remusd@.service.in
	local paths=(-e "s|@sbindir@|$2|g" -e 's|@confdir@|/etc/remus|g' -e "s|@pkgdatadir@|$3|g")
	sed "${paths[@]}" "$unit" | systemd_unit "$1" remusd@.service
	sed "${paths[@]}" "$TOP_DIR/src/service/remus-node.service.in" | systemd_unit "$1" remus-node.service
	sed "${paths[@]}" "$TOP_DIR/src/archive/schedule/remus-archive.service.in" | systemd_unit "$1" remus-archive.service
	systemd_unit "$1" remus-archive.timer <"$TOP_DIR/src/archive/schedule/remus-archive.timer"
	grep -e '^\[Unit\]' -e '^After=' "$unit" | systemd_unit "$1" pacemaker.service.d/remus-ha.conf
}

systemd_boot() {
	local host=$1 first
	first=$(host_first "$host")
	host_exec "$host" bash -c "$(declare -f systemd_prepare); systemd_prepare"
	systemd_product_units "$host" "${2:-/usr/sbin}" "$TOP_DIR/src"
	# Its directories would stay in the machine's /tmp.
	systemd_unit "$host" corosync.service.d/lab.conf <<<$'[Service]\nPrivateTmp=no'
	systemd_unit "$host" lab.target <<<$'[Unit]\nWants=basic.target lab-journal.service'
	systemd_unit "$host" lab-journal.service <<-END
	[Unit]
	DefaultDependencies=no
	After=systemd-journald.service
	[Service]
	ExecStart=journalctl --follow --no-tail --output=short-precise
	StandardOutput=append:$LAB_DIR/$host-journal.log
	END
	mkdir -p "$SYSTEMD_GROUP/$host"
	find "$SYSTEMD_GROUP/$host" -mindepth 1 -depth -type d -delete # of an earlier boot
	echo "$first" >"$SYSTEMD_GROUP/$host/cgroup.procs"
	kill -s USR1 "$first"
	wait_until 60 unit_is "$host" lab.target active ||
		die "systemd does not come up on $host: $(cat "$LAB_DIR/$host-init.log")"
}

# As `systemctl poweroff` does without logind.
systemd_poweroff() {
	local first
	first=$(host_first "$1")
	host_exec "$1" systemctl start --no-block --job-mode=replace-irreversibly poweroff.target
	wait_until 180 pid_ended "$first" || die "$1 does not shut down"
	host_end "$1"
}

unit_get() { host_exec "$1" timeout 60 systemctl show --value --property="$3" "$2"; }
unit_is() { [ "$(unit_get "$1" "$2" ActiveState)" = "$3" ]; }
unit_of() { host_exec "$1" sed -n 's|^0::.*/||p' "/proc/$2/cgroup"; }
