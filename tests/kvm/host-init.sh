#!/boot/busybox sh
# shellcheck shell=dash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# host-init.sh - the first process of a host of the KVM lab.  It runs the cases that /lab/todo
# names, leaves the exit status of each in /lab/out/CASE/status, and switches the host off.
set -e
/boot/busybox --install -s /boot
export PATH=/boot

mkdir -p /proc /sys /dev /etc /run /tmp /usr /lab /opt
chmod 1777 /tmp
mount -t proc proc /proc
mount -t sysfs sys /sys
mount -t devtmpfs dev /dev
exec </dev/console >/dev/console 2>&1
mkdir /dev/shm
mount -t tmpfs shm /dev/shm
mount -t debugfs debug /sys/kernel/debug
mount -t cgroup2 cgroup /sys/fs/cgroup
echo +memory >/sys/fs/cgroup/cgroup.subtree_control
ln -s /proc/self/fd /dev/fd
while read -r module; do
	insmod "/boot/$module" || echo "host: $module does not load"
done </boot/modules
mkswap /dev/vda
swapon /dev/vda

options=trans=virtio,version=9p2000.L,msize=512000
mount -t 9p -o "$options,ro,cache=loose" usr /usr
mount -t 9p -o "$options" lab /lab
for dir in bin sbin lib lib64; do
	ln -s "usr/$dir" "/$dir"
done
printf '%s\n' root:x:0:0::/:/bin/sh nobody:x:65534:65534::/:/bin/false >/etc/passwd
printf '%s\n' root:x:0: nogroup:x:65534: >/etc/group
tar -C /opt -xf /lab/files.tar
echo "host: Linux $(uname -r) is up, with $(ls /dev/kvm)"

while read -r name; do
	mkdir -p "/lab/out/$name"
	status=0
	PATH=/opt/sbin:/opt/bin:/usr/sbin:/usr/bin REMUS_TRACK_LIB=/opt/libremus-track.so \
		/usr/bin/unshare -nm /bin/bash /opt/tests/kvm/inside.sh "$name" "/lab/out/$name" \
		</dev/null >"/lab/out/$name/case.log" 2>&1 || status=$?
	echo "$status" >"/lab/out/$name/status"
done </lab/todo
poweroff -f
