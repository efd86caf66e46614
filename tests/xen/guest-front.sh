#!/bin/busybox sh
# shellcheck shell=dash
# SPDX-License-Identifier: GPL-2.0-or-later
# guest-front.sh - before the first process of the test guest: Xen's disks and network
# card.  That comes into being some time after its driver.

/bin/busybox mount -t sysfs sys /sys
/bin/busybox insmod /modules/xen-blkfront.ko
/bin/busybox insmod /modules/xen-netfront.ko
[ -d /sys/module/xen_netfront ] || /bin/busybox insmod /modules/e1000.ko
tries=0
while [ -d /sys/module/xen_netfront ] && [ ! -e /sys/class/net/eth0 ] && [ "$tries" -lt 200 ]; do
	/bin/busybox usleep 50000
	tries=$((tries + 1))
done
/bin/busybox umount /sys
# An HVM guest's first disk has only the boot loader.  All mounts of devtmpfs show this link.
/bin/busybox mount -t devtmpfs dev /dev
/bin/busybox ln -s xvdb /dev/vda
/bin/busybox umount /dev
# The kernel runs this when Xen asks for a shutdown.
/bin/busybox mkdir -p /sbin
echo '#!/bin/sh
sync; echo "guest: clean shutdown" >/dev/console; /bin/poweroff -f' >/sbin/poweroff
/bin/busybox chmod +x /sbin/poweroff
exec /init
