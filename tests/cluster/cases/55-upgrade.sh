# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034,SC2153 # set here for those who source it
#
# The released version is replaced by this one, on nodes that protect a machine.

# Nodes with the release, on which vm1 is protected; skips where it is not at hand.
released() {
	local root=$LAB_DIR/release VM_DISK=64M
	release_build "$RELEASE_0_5"
	VMS=(vm1)
	if [ ! -d "$root" ]; then
		cp -a "$RELEASE_ROOT" "$root"
		install -D "$CLUSTER_DIR/fence_lab" "$root/usr/sbin/fence_lab"
	fi
	HOST_ROOT=$root cluster_start alpha beta
	vm_files vm1 "interval = 100ms"
	create_vm1
	settled
	look
}

# As a package manager does: each file takes the place of the former one at once,
# and what this version does not have goes at the end.
install_over() { # NODE NEW-ROOT OLD-ROOT [DIRECTORY]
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
		done' "$2" "$3" "${4:-}"
}

replace() { # NODE [DIRECTORY]
	say "$1: this version takes the place of the released one${2:+ in $2}"
	install_over "$1" "$PRODUCT_ROOT" "$RELEASE_ROOT" "${2:-}"
}

go_back() { # NODE
	say "$1: the released version comes back"
	install_over "$1" "$RELEASE_ROOT" "$PRODUCT_ROOT"
}

# Each agent goes on from the other's files: it monitors, probes, and applies a parameter.
takes_over_the_files() { # INTERVAL-MS
	on "$P" pcs resource update vm1 "interval=$1ms"
	wait_for 60 "the interval $1 ms" has_interval "$1"
	on "$P" pcs resource refresh vm1-clone
	wait_for 60 rest idle
	settled_at "$P"
}

has_interval() { quiet "$P" remusctl --shell status vm1 | has "^remus_interval_ms='$1'"; }

runs_this_version() { # NODE
	quiet "$1" cmp "/proc/$(quiet "$1" pgrep -x remusd)/exe" \
		"$PRODUCT_ROOT/usr/sbin/remusd"
}

# From 0.5.0, node by node: one is emptied before, the other's guest runs on under its feet (fresh)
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

# The agent of 0.5.0 is replaced under a running guest, and comes back (fresh)
case_upgrade_and_back() {
	released
	watch_start
	replace "$P"
	replace "$B"
	takes_over_the_files 90
	on "$P" pcs node standby "$P"
	wait_for 60 "vm1 promoted on $B" promoted vm1-clone "$B"
	on "$P" pcs node unstandby "$P"
	settled_at "$B"
	watch_goes_on
	# Both have files of the new agent now, and one of them a new remusd.
	local first=$P second=$B
	look
	go_back "$P"
	go_back "$B"
	takes_over_the_files 80
	on "$P" pcs node standby "$P"
	wait_for 60 "vm1 promoted on $B" promoted vm1-clone "$B"
	on "$P" pcs node unstandby "$P"
	settled_at "$B"
	watch_end vm1 "$first $second $first"
}
