# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034,SC2153 # set here for those who source it
#
# The released version is replaced by this one, on nodes that protect a machine.

# Nodes with the release, on which vm1 is protected; skips where it is not at hand.
released() {
	local root=$LAB_DIR/release VM_DISK=64M
	release_build
	VMS=(vm1)
	if [ ! -d "$root" ]; then
		cp -a "$RELEASE_ROOT" "$root"
		install -D "$CLUSTER_DIR/fence_lab" "$root/usr/sbin/fence_lab"
	fi
	HOST_ROOT=$root cluster_start alpha beta
	vm_files vm1 "interval = 100ms"
	sed -i '/^source/d' "$(host_dir alpha etc)/vm1.conf" "$(host_dir beta etc)/vm1.conf"
	create_vm1
	settled
	look
}

# As a package manager does: each file takes the place of the former one at once,
# and what this version does not have goes at the end.
replace() { # NODE [DIRECTORY]
	say "$1: this version takes the place of the released one${2:+ in $2}"
	# shellcheck disable=SC2016 # expands in the node
	quiet "$1" sh -ec '
		cd "$0"
		find ".$2" -type f | while read -r file; do
			mkdir -p "/${file%/*}"
			cp -p "$file" "/$file.new"
			mv -f "/$file.new" "/$file"
		done
		cd "$1"
		find ".$2" -type f | while read -r file; do
			[ -e "$0/$file" ] || rm -f "/$file"
		done' "$PRODUCT_ROOT" "$RELEASE_ROOT" "${2:-}"
}

runs_this_version() { # NODE
	quiet "$1" cmp "/proc/$(quiet "$1" pgrep -x remusd)/exe" \
		"$PRODUCT_ROOT/usr/sbin/remusd"
}

# Node by node: one is emptied before, the other's guest runs on under its feet (fresh)
case_upgrade() {
	released
	watch_start
	on "$B" pcs node standby "$B"
	wait_for 60 rest idle
	replace "$B"
	on "$B" pcs node unstandby "$B"
	settled_at "$P"
	watch_goes_on
	# The agent first: it gets on with remusctl and remusd of the release.
	replace "$P" /usr/lib
	on "$P" pcs resource refresh vm1-clone
	wait_for 60 rest idle
	settled_at "$P"
	replace "$P"
	on "$P" pcs node standby "$P"
	wait_for 60 "vm1 promoted on $B" promoted vm1-clone "$B"
	watch_goes_on
	on "$P" pcs node unstandby "$P"
	settled_at "$B"
	runs_this_version alpha
	runs_this_version beta
	watch_end vm1 "$P $B"
}
