#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# workload_guest.sh PORT - in the guest: nginx; and if it has the disk, PostgreSQL, and a part
# of Linux is built for each who connects to PORT.

if [ "$1" = build ]; then
	set -- kernel/kthread.o mm/util.o
	cd /disk/linux && rm -f "$@" &&
		PATH=/usr/bin chroot /disk make -s -C /linux -o prepare -o scripts "$@" 2>&1 &&
		sync && echo "built $#"
	exit
fi
mount --bind /dev /nginx/dev
chroot /nginx /usr/sbin/nginx -e stderr -c /nginx.conf &
if [ -d /disk/pg ]; then
	mount -t proc proc /disk/proc
	mount -t tmpfs shm /disk/dev/shm
	chroot /disk /usr/sbin/runuser -u postgres -- /pgbin/postgres -D /pg -k /tmp -h '*' &
fi
exec nc -ll -p "$1" -e "$0" build
