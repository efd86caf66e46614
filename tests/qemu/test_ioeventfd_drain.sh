#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A guest whose virtio disks have ioeventfds is protected, and reads on in a QEMU without them.
# shellcheck source=tests/qemu/tiny_qemu.sh
. "$(dirname "$0")/tiny_qemu.sh"

export REMUS_STORE_PLUGIN=$build/src/remus-store.so
command -v nbdkit >/dev/null || cannot_run "needs the package nbdkit"
assemble_guest "$dir/firmware" "$(dirname "$0")/virtio_guest.S" -DDEPTH=4

truncate -s 1M "$dir"/{a,b}/{blk,scsi}
define tcg "disk = a:$dir/a/blk b:$dir/b/blk" "disk = a:$dir/a/scsi b:$dir/b/scsi bus=scsi"
qemu_of a -global\ virtio-{blk,scsi}-pci.ioeventfd=on
pair
wait_for a state protected
counts a
for _ in 1 2 3 4 5; do
	ctl a checkpoint vm1 >/dev/null
done
crash a
ctl b activate vm1 --peer-is-dead >/dev/null || fail "no failover"
counts b
