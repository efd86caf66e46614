#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A takeover succeeds on a host where every QEMU needs longer than the first one is given.
# A switchover gets no more time, because the guest can go on where it is.
# shellcheck source=tests/qemu/tiny_qemu.sh
. "$(dirname "$0")/tiny_qemu.sh"

define tcg
# The device state comes by descriptor 7 (qemu_cmdline.h).  The delay is the fault.
cat >"$dir/b/qemu" <<END
#!/bin/bash
[[ \$* != *-incoming* ]] ||
	exec 7< <(dd bs=1 count=1 status=none <&7; [ ! -e $dir/slow ] || sleep 11; exec cat <&7)
exec $qemu "\$@"
END
pair
wait_for a state protected
late="did not load the device state in time"
: >"$dir/slow"

for _ in 1 2; do
	gives 1 "$late" ctl a -t 60 move vm1
	counts a
	wait_for a state protected
done

count=$(peek a 0x1000)
ctl a checkpoint vm1 >/dev/null || fail "no checkpoint"
crash a
: >"$dir/b.log"
ctl b -t 60 activate vm1 --peer-is-dead >/dev/null || fail "no takeover"
grep -q "$late" "$dir/b.log" || fail "the first QEMU was not late"
counted_past b $((count - 1)) || fail "the guest has booted again"
counts b
