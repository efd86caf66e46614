# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# trixie.sh - Debian 13 beside the machine's own Debian 12: its libraries and its
# QEMU.  It borrows the machine's compiler.
#
#   trixie_root           sets TRIXIE_ROOT, a root of Debian 13 with all that the
#                         build and the unit tests need
#   trixie_labs_root      the same, with all that the labs need: Pacemaker, pcs, libvirt
#   trixie_exec DIR CMD...   CMD in there, in DIR; the directories of $TRIXIE_SHARE, one
#                         a line, are seen at the same paths
#   trixie_qemu SUITE     sets TRIXIE_QEMU, a program that runs the QEMU of SUITE
#                         (trixie, trixie-backports) as this machine's own
#   trixie_scheduler      sets TRIXIE_SCHEDULER, a program that runs its arguments with
#                         Debian 13's crm_simulate and Pacemaker libraries
#
# Each is made once, in the cache.  Needs packages and common.

# shellcheck source=tests/lib/archive.sh
. "${BASH_SOURCE[0]%/*}/archive.sh"

# Some names differ from Debian 12's, and systemd's directories are told by a
# package of their own.
TRIXIE_PACKAGES="$PACKAGES_BUILD $PACKAGES_LAB systemd-dev mandoc nftables iptables openssl
	libxml2-utils resource-agents qemu-utils file ca-certificates mount
	build-essential debhelper"

TRIXIE_LAB_PACKAGES="$PACKAGES_BUILD $PACKAGES_LAB $PACKAGES_CLUSTER $PACKAGES_SYSTEMD
	$PACKAGES_LIBVIRT $PACKAGES_ADOPT $PACKAGES_DEBIAN $PACKAGES_DOMAINS
	$PACKAGES_COCKPIT $PACKAGES_BROWSER
	qemu-system-modules-spice systemd-dev nftables ca-certificates mount"

# The machine's own mirrors, as lines for sources.list.
trixie_sources() {
	local codename
	codename=$(. /etc/os-release && echo "$VERSION_CODENAME")
	apt-get indextargets 'Created-By: Packages' 'Origin: Debian' \
		--format 'deb $(REPO_URI) $(CODENAME) $(COMPONENT)' |
		sed "s/ $codename/ trixie/" | sort -u
}

trixie_apt() {
	archive_apt
	echo 'APT::Sandbox::User "root";'
	echo 'APT::Install-Recommends "false";'
}

# trixie_make TMP VARIANT SUITE PACKAGE...: TMP/root.  It mounts the machine's /dev
# and more in there: in a namespace of its own, so that nothing of it is left when
# this is interrupted.
trixie_make() {
	local tmp=$1 variant=$2 suite=$3
	shift 3
	trixie_sources >"$tmp/sources.list"
	trixie_apt >"$tmp/apt.conf"
	if [ "$suite" != trixie ]; then
		sed -n "s/ trixie / $suite /p" "$tmp/sources.list" >"$tmp/more"
		cat "$tmp/more" >>"$tmp/sources.list"
		echo "APT::Default-Release \"$suite\";" >>"$tmp/apt.conf"
	fi
	unshare -m --propagation private \
		mmdebstrap --quiet --mode=root --variant="$variant" \
		--include="$(tr -s ' \t\n' ',' <<<"$*" | sed 's/,$//')" \
		--aptopt="$tmp/apt.conf" --dpkgopt=force-unsafe-io \
		trixie "$tmp/root" "$tmp/sources.list"
}

# trixie_cached VAR NAME ARG...: the root that trixie_make TMP ARG... makes.  It
# stays until this process has ended: who makes another waits for that.
trixie_cached() {
	local cache lock tmp dir name=$2
	cache=$(cache_dir)
	dir=$cache/$name-$({ echo "${@:3}"
		declare -f trixie_make; } | sha256sum | cut -c 1-16)
	exec {lock}>"$cache/$name.lock"
	flock -s "$lock"
	[ -d "$dir" ] || flock "$lock"
	if [ ! -d "$dir" ]; then
		rm -rf --one-file-system "$cache/$name"-???????????????? \
			"$cache/$name"-tmp.??????
		tmp=$(mktemp -d "$cache/$name-tmp.XXXXXX")
		if ! trixie_make "$tmp" "${@:3}" >"$cache/$name.log" 2>&1; then
			tail -n 40 "$cache/$name.log" >&2
			rm -rf --one-file-system "$tmp"
			die "$name: cannot be made"
		fi
		chmod 755 "$tmp/root"
		mv -T "$tmp/root" "$dir"
		rm -rf "$tmp"
	fi
	flock -s "$lock"
	printf -v "$1" '%s' "$dir"
}

trixie_root() {
	trixie_cached TRIXIE_ROOT debian-13 apt trixie "$TRIXIE_PACKAGES"
	export TRIXIE_ROOT
}

trixie_labs_root() {
	trixie_cached TRIXIE_ROOT trixie-labs apt trixie "$TRIXIE_LAB_PACKAGES"
	export TRIXIE_ROOT
}

# Prints the prefix of the machine's GCC, and makes that the gcc of $TRIXIE_ROOT, where trixie_exec
# mounts it on /opt/compiler.  GCC finds its parts relative to its driver, and every installation has
# the driver bin/TARGET-gcc.  An unchanged script keeps its time, by which ccache knows a compiler.
trixie_compiler() {
	local script=$TRIXIE_ROOT/usr/local/bin/gcc prefix text
	prefix=$(realpath "$(gcc -print-file-name=)/../../../..") || return
	printf -v text '#!/bin/sh\n# %s\nexec /opt/compiler/bin/%s-gcc --sysroot=/ "$@"' \
		"$(gcc -dumpfullversion)" "$(gcc -dumpmachine)"
	if [ "$(cat "$script" 2>/dev/null)" != "$text" ]; then
		mkdir -p "$TRIXIE_ROOT/opt/compiler" && ln -sfn gcc "${script%/*}/cc" &&
			install /dev/stdin "$script.$BASHPID" <<<"$text" && mv "$script.$BASHPID" "$script" || return
	fi
	echo "$prefix"
}

# What a program leaves in /run and /tmp is gone with it.  Not by chroot: what goes
# into a namespace of mounts (nsenter) finds itself in that one's root.
trixie_exec() {
	local compiler
	compiler=$(trixie_compiler) || return
	# shellcheck disable=SC2016 # expands in there
	unshare -m --propagation private sh -ec 'root=$0 share=$1 compiler=$2 dir=$3
		shift 3
		mount --bind "$root" "$root"
		mount --bind -o ro "$compiler" "$root/opt/compiler"
		for d in proc sys dev; do mount --rbind "/$d" "$root/$d"; done
		mount -t tmpfs none "$root/run"
		mkdir -p "$root/run/lock"
		mount -t tmpfs none "$root/tmp"
		printf "%s\n" "$share" | while IFS= read -r d; do
			mkdir -p "$root$d"
			mount --bind "$d" "$root$d"
		done
		cd "$root"
		pivot_root . mnt
		umount -l mnt
		cd "$dir"
		exec env -i PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin HOME=/root \
			LANG=C.UTF-8 "$@"' "$TRIXIE_ROOT" "$TRIXIE_SHARE" "$compiler" "$@"
}

# With its own loader and libraries, for this machine has older ones.
trixie_qemu() {
	local root
	trixie_cached root "qemu-$1" extract "$1" qemu-system-x86
	TRIXIE_QEMU=$root/qemu
	cat >"$TRIXIE_QEMU.$$" <<-END
	#!/bin/sh
	export QEMU_MODULE_DIR=$root/usr/lib/x86_64-linux-gnu/qemu
	exec $root/usr/lib64/ld-linux-x86-64.so.2 \\
		--library-path $root/usr/lib/x86_64-linux-gnu \\
		$root/usr/bin/qemu-system-x86_64 \\
		-L $root/usr/share/qemu -L $root/usr/share/seabios "\$@"
	END
	chmod 755 "$TRIXIE_QEMU.$$"
	mv "$TRIXIE_QEMU.$$" "$TRIXIE_QEMU"
	export TRIXIE_QEMU
}

trixie_scheduler() {
	local root
	packages_need xen # has mmdebstrap
	trixie_cached root scheduler-trixie extract trixie pacemaker-cli-utils
	TRIXIE_SCHEDULER=$root/with
	cat >"$TRIXIE_SCHEDULER.$$" <<-END
	#!/bin/sh
	program=\$(PATH=$root/usr/sbin command -v "\$1") && shift || exit
	PCMK_schema_directory=$root/usr/share/pacemaker \\
		exec $root/usr/lib64/ld-linux-x86-64.so.2 \\
		--library-path $root/usr/lib/x86_64-linux-gnu "\$program" "\$@"
	END
	chmod 755 "$TRIXIE_SCHEDULER.$$"
	mv "$TRIXIE_SCHEDULER.$$" "$TRIXIE_SCHEDULER"
	export TRIXIE_SCHEDULER
}
