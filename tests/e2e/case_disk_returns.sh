# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# The other host comes back: of its disk only what differs is copied.  The guest
# is moved back to it and stopped, and both disks are the same.
# shellcheck source=tests/e2e/disk.sh
. "$TESTS_DIR/e2e/disk.sh"

# So many MiB on the disk that cannot be packed: copied once, never again.
export VM_DISK_FILL=40

# The bytes on the wire would include the memory, which costs twice as much on a busy host.
written_mib() { # HOST: by its store, so far
	local bytes
	bytes=$(host_exec "$1" sh -c 'sed -n "s/^wchar: //p" "/proc/$(pgrep -x nbdkit)/io"')
	echo $((${bytes:?no store on $1} >> 20))
}

pair_up
first=$(written_mib beta)
[ "$first" -ge "$VM_DISK_FILL" ] || die "protected after a copy of $first MiB"
writer_begin first
# The backup keeps the first copy in its dirty bitmap until the primary's disk has an epoch.
little_differs() { [ "$(vm_get beta .disks_differ_bytes)" -lt $((VM_DISK_FILL / 8 << 20)) ]; }
wait_until 30 little_differs || die "beta: $(vm_get beta .disks_differ_bytes) bytes stay dirty"
loses_host alpha
writer_goes_on first

host_back alpha
protect_from beta
again=$(written_mib alpha)
fact "MiB that the backup wrote: $first for the first copy, $again for the second"
[ "$again" -lt $((VM_DISK_FILL / 2)) ] || die "$again MiB were copied again, of $first"
writer_goes_on first

must beta demote "$VM"
must alpha activate "$VM"
writer_goes_on first
protect_from alpha
writer_goes_on first
writer_dies first
all_there first
must alpha checkpoint "$VM"
pair_stop alpha beta
same_disks
whole alpha
