#!/boot/busybox sh
# shellcheck shell=dash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# host-init.sh - the first process of a host of the KVM lab.  It runs the cases that /lab/todo
# names, leaves the exit status of each in /lab/out/CASE/status, and switches the host off.
# /lab/env says where the tests, the product and the guest are.
set -e

# The root is the machine's, with an overlay.  Namespaces can be entered only after switch_root.
make_root() {
	options=trans=virtio,version=9p2000.L,msize=512000
	/boot/busybox --install -s /boot
	mkdir -p /dev /machine /changes /new
	mount -t devtmpfs dev /dev
	exec </dev/console >/dev/console 2>&1
	while read -r module; do
		insmod "/boot/$module" || echo "host: $module does not load"
	done </boot/modules
	mount -t 9p -o "$options,ro,cache=loose" machine /machine
	mount -t tmpfs changes /changes
	mkdir /changes/upper /changes/work
	cp -a /boot /init /changes/upper/
	mount -t overlay -o lowerdir=/machine,upperdir=/changes/upper,workdir=/changes/work root /new
	mkdir -p /new/lab /new/scratch
	mount -t 9p -o "$options" lab /new/lab
	mount -t ext4 /dev/vdb /new/scratch
	chmod 1777 /new/scratch
	# These hide the machine's own.
	mount -t proc proc /new/proc
	mount -t sysfs sys /new/sys
	mount -t tmpfs run /new/run
	mount --move /dev /new/dev
	exec switch_root /new /init cases
}

export PATH=/boot
[ "${1:-}" = cases ] || make_root

mkdir /dev/shm /dev/pts /run/lock
mount -t tmpfs shm /dev/shm
mount -t devpts pts /dev/pts
mount -t debugfs debug /sys/kernel/debug
mount -t cgroup2 cgroup /sys/fs/cgroup
echo +memory >/sys/fs/cgroup/cgroup.subtree_control
ln -s /proc/self/fd /dev/fd
ln -s /proc/self/fd/0 /dev/stdin
ln -s /proc/self/fd/1 /dev/stdout
ln -s /proc/self/fd/2 /dev/stderr
mkswap /dev/vda
swapon /dev/vda
echo "host: Linux $(uname -r) is up, with $(ls /dev/kvm)"

# shellcheck source=/dev/null
. /lab/env
while read -r name; do
	mkdir -p "/lab/out/$name"
	status=0
	PATH=/usr/sbin:/usr/bin TMPDIR=/scratch \
		/usr/bin/unshare -nm /bin/bash "$KVM_DIR/inside.sh" "$name" "/lab/out/$name" \
		</dev/null >"/lab/out/$name/case.log" 2>&1 || status=$?
	echo "$status" >"/lab/out/$name/status"
done </lab/todo
poweroff -f
