# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# store_nbdkit.sh - for tests that source it: real remusd and stores on the nodes a and b of
# two_nodes.sh, with nbd_guest.py in the place of the guest.
#
#   disk PATH_A PATH_B [OPTION]   adds a disk to both configurations: disk0, disk1, ...
#   loop_on FILE                  attaches a loop device and sets $device
#   io NODE DISK COMMAND...       see nbd_guest.py
#   until_says NODE PATTERN       its status gives such a reason
# shellcheck source=tests/pair/two_nodes.sh
. "$(dirname "$0")/../pair/two_nodes.sh"

export REMUS_STORE_PLUGIN=$build/src/remus-store.so
for tool in nbdkit python3 losetup; do
	command -v "$tool" >/dev/null || { echo "no $tool"; exit 77; }
done
[ -e "$REMUS_STORE_PLUGIN" ] || { echo "built without remus-store"; exit 77; }

devices=() mounts=()
end_with_devices() {
	local d
	for d in "${devices[@]}"; do losetup -d "$d"; done # at their last close
	for d in "${mounts[@]}"; do umount -l "$d"; done
	end
}
trap end_with_devices EXIT

pool() { # NAME TYPE [OPTIONS]: a file system at $dir/NAME
	mkdir "$dir/$1"
	mount -t "$2" -o "${3:-rw}" "$2" "$dir/$1"
	mounts+=("$dir/$1")
}

loop_on() {
	device=$(losetup -f --show "$1") || { echo "no loop device"; exit 77; }
	devices+=("$device")
}

disk() {
	echo "disk = a:$1 b:$2 ${3:-}" | tee -a "$dir/a/vm1.conf" >>"$dir/b/vm1.conf"
}

io() {
	python3 -S "$(dirname "$0")/nbd_guest.py" "$dir/$1/run/vm1.nbd" "${@:2}"
}

is() { [ "$(value "$1" "$2")" = "$3" ]; }
becomes() { comes_true is "$@" || fail "$1: $2 is '$(value "$1" "$2")': $(value "$1" reason)"; }
# shellcheck disable=SC2053 # a pattern
reason_is() { [[ $(value "$1" reason) == $2 ]]; }
until_says() { comes_true reason_is "$@" || fail "$1 says '$(value "$1" reason)', not '$2'"; }

runs_alone() {
	up a
	becomes a disks good
	ctl a start vm1 --peer-is-dead >/dev/null
	becomes a state alone
}
