# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# last_epoch_lab.sh - two_disks.sh with checkpoints so rare that the test's writes stay held.  The
# guest obeys its power button.
#
#   configure [LINE...]   as `fresh`, with a's disk as the source; `shared` as the first makes it one
#   runs_on NODE          it boots there, and is protected
#   ends NODE CMD [WORD...]   sets $out
# shellcheck source=tests/store/two_disks.sh
. "$(dirname "$0")/two_disks.sh"

configure() {
	local n shared=
	[ "${1:-}" != shared ] || { shared=yes && shift; }
	fresh "$@"
	image "$dir/a/disk" 7
	truncate -s 32M "$dir/b/disk"
	for n in a b; do
		sed -i -e 's/^interval.*/interval = 10s/' -e '/^shutdown_timeout = 0/d' "$dir/$n/vm1.conf"
		[[ $* != *link_timeout* ]] || sed -i '/^link_timeout = 10s/d' "$dir/$n/vm1.conf"
		[ -z "$shared" ] || sed -i "s|^disk = .*|disk = $dir/a/disk shared|" "$dir/$n/vm1.conf"
	done
}

is_backup() { [ "$(value "$1" role)" = backup ] && [ "$(value "$1" disks)" = good ]; }
ready() {
	local n
	for n in "$@"; do
		[ -n "${pid[$n]:-}" ] || up "$n"
		eventually "$n is a backup" is_backup "$n"
	done
}

runs_on() {
	ready a b
	boots "$1"
	protects "$1"
}

ends() { out=$(ctl "$1" "$2" vm1 "${@:3}" 2>&1) || fail "$step: $*: $out"; }
is() { [ "$(value "$1" "$2")" = "$3" ] || fail "$step: $1: $2 is '$(value "$1" "$2")', not '$3'"; }
has_now() { has "$@" || fail "$step: the disk of $1 lacks the write $2"; }
equal_now() { cmp "$dir/a/disk" "$dir/b/disk" || fail "$step: the disks differ"; }

# NODE knows by itself, also after a restart, that it must not boot the guest.
knows_it_is_older() {
	local n
	eventually "$1 has recorded that it is older" test -s "$dir/$1/state/vm1.older"
	for n in "${!pid[@]}"; do
		crash "$n"
	done
	idle "$1"
	is "$1" disks_current false
	until_matches "$1" reason "older, and lack the guests last writes"
	refuses "lack the guest's last writes" "$1" start --peer-is-dead
}
