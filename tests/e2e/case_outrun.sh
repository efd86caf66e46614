# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# A guest writes many times faster than the link carries, from before the first copy.  The copy
# converges, the guest is throttled and never waits in a pause for the link, the administrator is
# told so, and neither a switchover nor a failover loses a write.
# shellcheck source=tests/lib/writer.sh
. "$TESTS_DIR/lib/writer.sh"

MB=12 MBIT=100

outrun_define() {
	writer_define $((MB + 16)) "$accel" "capture = 4M" "compression = fast"
	link_throttle alpha $MBIT
}

ram_on() { writer_ram "$(writer_pid "$1")"; }

# Whole pages of noise, as fast as the vCPU can.
outruns() { # HOST
	local began rate stall
	writer "$(ram_on "$1")" scatter $MB 512 0
	began=$(now_ms)
	protect_from "$1"
	fact "$1: protected after $(($(now_ms) - began)) ms"
	wait_until 60 get_above "$1" .epochs $(($(get "$1" .epochs) + 3)) || die "no checkpoints"
	read -r rate stall _ < <(writer "$(ram_on "$1")" watch 1000)
	fact "$1: $rate pages a second, longest stall $stall us"
	[ "$rate" -gt 0 ] || die "the guest stands still"
	get_is "$1" .held_pauses 0 ||
		die "a pause has waited for the link: $(ctl "$1" status "$VM")"
	get_is "$1" .memory_mismatches 0 || die "the audit has found pages that differ"
}

prints() { host_exec alpha remusctl "${@:2}" | sed -z 's/\n \{13\}/ /g' | grep "$1"; }

dir=
make_tmp dir
chmod 755 "$dir"
writer_build "$dir"
accel=$(writer_accel)
fact "the writer runs under $accel"
PAIR_PREPARE=outrun_define pair_begin
vm_start alpha || die "the guest does not start"
sum=$(writer "$(ram_on alpha)" sum $MB)
outruns alpha
wait_until 30 prints 'throttled  *the vCPUs are stopped .* (limit: link)' status "$VM" ||
	die "status does not tell of it: $(ctl alpha status "$VM")"
wait_until 30 prints '^remus_throttle_limit{.*"link"} 1$' metrics || die "no limit in the metrics"
prints '^remus_throttled_seconds_total{.*} [0.]*[1-9]' metrics || die "no time in the metrics"
[[ $(host_exec alpha remusctl top "$VM" | head -n 1) == *"; throttled "* ]] || die "top is silent"

exec {from}<"$(ram_on alpha)" {to}<"$(ram_on beta)"
must alpha demote "$VM"
cmp "/dev/fd/$from" "/dev/fd/$to" || die "the backup's memory differs from the guest's"
exec {from}<&- {to}<&-
must beta activate "$VM"

outruns beta
loses_host beta
[ "$(writer "$(ram_on alpha)" sum $MB)" = "$sum" ] || die "the guest has lost writes"
