#!/bin/busybox sh
# shellcheck shell=dash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# intel-init.sh - the first process of the Intel host (intel.sh): as host-init.sh, but it reports on
# the second serial port.
export PATH=/usr/sbin:/usr/bin TMPDIR=/scratch

mount -t proc proc /proc
mount -t sysfs sys /sys
mount -t devtmpfs dev /dev
exec </dev/console >/dev/console 2>&1
mkdir /dev/shm
mount -t tmpfs shm /dev/shm
mount -t debugfs debug /sys/kernel/debug
chmod 1777 /scratch
ln -s /proc/self/fd /dev/fd
insmod /boot/veth.ko
insmod /boot/irqbypass.ko
insmod /boot/kvm.ko
insmod /boot/kvm-intel.ko enable_apicv=0
echo "host: Linux $(uname -r) is up, with $(ls /dev/kvm)"
exec 3>/dev/ttyS1
stty -F /dev/ttyS1 115200

# shellcheck source=/dev/null
. /lab/env
while read -r name; do
	mkdir -p /lab/out
	status=0
	unshare -nm bash "$KVM_DIR/inside.sh" "$name" /lab/out </dev/null >/lab/case.log 2>&1 3>&- || status=$?
	[ "$status" = 0 ] || find /lab/out \( -name '*.log' -o -name '*.console' \) -exec tail -v -n 15 {} + >>/lab/case.log
	awk -v name="$name" '{ print name, "log", $0 }' /lab/case.log >&3
	echo "$name status $status" >&3
	rm -rf /lab/out
done </lab/todo
stty -F /dev/ttyS1 115200 # waits until all is sent
poweroff -f
