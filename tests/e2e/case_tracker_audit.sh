# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# when: asked
# seconds: 1800
#
# All memory is compared in each of PAUSES pauses (1000), while the guest writes to its memory, its
# disk and a client: TRACKER (auto) has reported every page that changed.
export VM_LOAD=500,8 VM_DISK=64M CLIENT_ASKS_S=20
PAUSES=${PAUSES:-1000}

# shellcheck disable=SC2034 # for remusd_begin
REMUSD_ENV=(REMUS_AUDIT_PAUSES=1)

sums() { grep '^audit: pauses' "$LAB_DIR/alpha-remusd.log" | tail -n 1; }
pauses_above() {
	local pauses
	read -r _ _ pauses _ < <(sums)
	[ "$pauses" -gt "$1" ]
}

# Each pause is long, for all memory is compared.
pair_up "tracker = ${TRACKER:-auto}" "link_timeout = 30s"
tracker=$(get alpha .tracker)
client_begin
client_goes_on
for ((n = 0; n < PAUSES; n += 50)); do
	wait_until 120 pauses_above $((n + 50)) || die "the checkpoints have stopped: $(sums)"
	sums
done
get_is alpha .tracker "$tracker" || die "$tracker was replaced: $(get alpha .memory_alarm)"
client_end
read -r _ _ pauses _ changed _ missed < <(sums)
fact "$tracker: $changed changed pages in $pauses pauses, $missed of them unreported"
[ "$changed" -gt $((10 * pauses)) ] || die "the guest has hardly worked"
[ "$missed" -eq 0 ] || die "$(grep -m 1 'is missed' "$LAB_DIR/alpha-remusd.log")"
