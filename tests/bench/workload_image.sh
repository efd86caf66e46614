# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# workload_image.sh - what the guest of the table workloads has beyond the lab's.  Made once,
# and cached.
#
#   workload_image     sets WORKLOAD, a directory with
#                        disk   Debian with PostgreSQL, pgbench's tables, and Linux to be built
#                        root   the same as files, for the clients
#                      and GUEST_INITRD, the lab's with nginx and workload_guest.sh

# shellcheck source=tests/lib/archive.sh
. "$TESTS_DIR/lib/archive.sh"

WORKLOAD_PACKAGES="postgresql nginx wrk linux-source gcc libc6-dev make flex bison bc
	libelf-dev xz-utils"
WORKLOAD_FILES=1000

workload_make() { # TMP
	archive_root "$1" minbase "$WORKLOAD_PACKAGES"
	# In namespaces of its own, which end PostgreSQL with it.
	unshare --net --pid --fork --mount-proc="$1/root/proc" chroot "$1/root" bash -e <<-'END'
	export LC_ALL=C
	mkdir /linux
	tar -xf /usr/src/linux-source-*.tar.xz -C /linux --strip-components=1 \
		--exclude='*/drivers/*.[ch]'
	rm /usr/src/linux-*
	make -s -C /linux tinyconfig prepare
	ln -s /usr/lib/postgresql/*/bin /pgbin
	chmod 1777 /dev/shm
	install -d -o postgres /pg
	as() { runuser -u postgres -- "/pgbin/$1" "${@:2}" </dev/null; }
	as initdb --no-sync -D /pg
	echo "host all postgres samenet trust" >>/pg/pg_hba.conf
	as pg_ctl -D /pg -o "-k /tmp -h ''" start
	as pgbench -h /tmp -i -s 16 -q
	as pg_ctl -D /pg stop
	END
	mkdir "$1/out"
	mke2fs -q -t ext4 -d "$1/root" "$1/out/disk" 3G
	rm -rf "$1/root"/{linux,pg}
	mv "$1/root" "$1/out/"
}

# nginx and its files are in memory, for xl remus protects no disk but DRBD's.
workload_initrd() { # DIR
	local root=$1/root file
	for file in /usr/sbin/nginx $(chroot "$WORKLOAD/root" ldd /usr/sbin/nginx |
		grep -o '/[^ ]*'); do
		mkdir -p "$root/nginx${file%/*}"
		chroot "$WORKLOAD/root" cat "$file" >"$root/nginx$file"
		chmod 755 "$root/nginx$file"
	done
	mkdir -p "$root/nginx"/{www,etc,dev,var/lib/nginx}
	cp "$WORKLOAD/root/etc"/{passwd,group} "$root/nginx/etc/"
	head -c $((WORKLOAD_FILES * 768)) /dev/urandom | base64 -w 0 |
		split -b 1024 -d -a 3 - "$root/nginx/www/"
	cat >"$root/nginx/nginx.conf" <<-END
	daemon off;
	pid /nginx.pid;
	events { }
	http { access_log off; sendfile on; server { listen 80; root /www; } }
	END
	install -D "$BENCH_DIR/workload_guest.sh" "$root/serve/workload"
	cat "$GUEST_INITRD" <(cd "$root" && find . | cpio --quiet -o -H newc) >"$1/initrd"
	GUEST_INITRD=$1/initrd
}

workload_image() {
	local dir='' digest
	packages_need debian
	digest=$({ declare -f workload_make; echo "$WORKLOAD_PACKAGES"; } | sha256sum | cut -c 1-16)
	archive_cached WORKLOAD workload "$digest" workload_make
	make_tmp dir
	workload_initrd "$dir"
}
