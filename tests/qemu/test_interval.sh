#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A fixed interval leaves the guest its share, and status says when and why it is not kept:
# remus-checkpoints(7), THE PAUSE.
# shellcheck source=tests/qemu/tiny_qemu.sh
. "$(dirname "$0")/tiny_qemu.sh"

command -v python3 >/dev/null || { echo "no python3"; exit 77; }
page_says() { ctl a status vm1 | grep "$1"; }
limited_by() { eventually "the limit is $1" page_says "interval  *not kept: .* (limit: $1)"; }
is_kept() { # MS
	local remus_interval_actual_us=0 remus_interval_limit=
	eval "$(ctl a status vm1 --shell | grep '^remus_interval_\(actual_us\|limit\)=')"
	[ "$remus_interval_limit" = none ] && ((remus_interval_actual_us >= $1 * 1000)) &&
		((remus_interval_actual_us < $1 * 1250))
}
# The sleep is the fault.  It may fall into a pause, which is then the limit.
starve() {
	kill -STOP "${pid[a]}"
	sleep 1.5
	kill -CONT "${pid[a]}"
	has a interval_limit host
}

echo "- an interval that is kept"
sed -i 's/^interval.*/interval = 200ms\nlink_timeout = 60s/' "$dir"/?/vm1.conf
pair
eventually "200 ms are kept" is_kept 200

echo "- remusd does not get to run"
eventually "the limit is host" starve

echo "- the backup does not acknowledge"
kill -STOP "${pid[b]}"
ctl a set vm1 interval=200ms >/dev/null
limited_by ack
metrics=$(ctl a metrics --config-dir "$dir/a")
grep '^remus_interval_limit{.*"ack"} 1$' <<<"$metrics" || fail "the metrics name no limit"
grep '^remus_checkpoint_interval_seconds{' <<<"$metrics" || fail "the metrics have no interval"

echo "- the report ends with the connection"
crash b
wait_for a interval_actual_us 0
has a interval_limit none || fail "a limit without checkpoints"
! page_says "not kept" || fail "status still complains"
finish

echo "- the link is too narrow"
printf '%s\n' "max_in_flight = 16" "compression = off" | tee -a "$dir"/?/vm1.conf >/dev/null
pair
if tc qdisc add dev va root tbf rate 2mbit burst 16kb latency 50ms; then
	limited_by link
	tc qdisc del dev va root
else
	echo "skipped slow link: this kernel has no tbf"
fi
finish

echo "- pauses that are longer than the interval leave the guest two thirds of its time"
sed -i '/^link_timeout/d' "$dir"/?/vm1.conf
define tcg "tracker = compare"
sed -i 's/^memory.*/memory = 128M/; s/^interval.*/interval = 5ms/' "$dir"/?/vm1.conf
# Not for the QEMUs that remusd only questions.
qemu_of a "\$([[ \$* != *share=on* ]] || echo -qmp unix:$dir/events,server=on,wait=off)"
pair
limited_by pause
times=$(python3 "$(dirname "$0")/../bench/qemu_events.py" "$dir/events" share 20)
read -r stood_us ran_us <<<"$times"
echo "  stood $stood_us us, ran $ran_us us"
[ "$ran_us" -ge $((stood_us * 19 / 10)) ] || fail "the guest has less than its share"
finish
