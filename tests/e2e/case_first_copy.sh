# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# A guest with more memory than it uses, beside a busy processor: the first copy is
# one, whatever the size, and what is empty costs neither link nor time.
export VM_MEMORY=2G
host_busy() {
	local i
	for i in $(seq "$(nproc)"); do
		host_spawn beta "busy$i" sh -c 'while :; do :; done'
	done
}
pair_begin
must alpha start "$VM"
wait_until 60 vm_answers || die "the guest does not answer"
host_busy
begin=$(now_ms)
protect_from alpha
fact "protected after $(($(now_ms) - begin)) ms"

json=$(ctl alpha status "$VM" --json)
fact "$(jq -c '[.resyncs, .sync_bytes_raw, .sync_bytes_sent]' <<<"$json")"
fact "longest silence of beta: $(jq '.silence_us / 1000' <<<"$json") ms"
[ "$(jq .resyncs <<<"$json")" -eq 0 ] || die "the first copy began anew"
[ "$(jq .sync_bytes_raw <<<"$json")" -ge $((2 << 30)) ] ||
	die "that was not all of it"
[ "$(jq .sync_bytes_sent <<<"$json")" -lt $((512 << 20)) ] ||
	die "empty memory went over the link"

client_begin
client_goes_on
loses_host alpha
client_goes_on
client_end
