# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034,SC2153 # for tests/cluster, and by it
#
# adopted - the pause of virt-install's usual guest, adopted live, beside the small guest's.

# The status covers the last 1024 checkpoints.  Asking for it would take a processor.
adopted_status() { # VM
	trio_settled >&2
	on "$P" remusctl set "$1" interval=25ms >&2
	if [ "$QUICK" = true ]; then sleep 5; else sleep 35; fi
	quiet "$P" remusctl status "$1" --json >"$LAB_DIR/$1.json"
	[ "$(jq -r .state "$LAB_DIR/$1.json")" = protected ] || die "$1 is not protected"
}

adopted_cell() { # TITLE VM
	local status=$LAB_DIR/$2.json
	cell guest="$1" dirty="$(jq .dirty_pages.p50 "$status")" p50="$(jq .pause_us.p50 "$status")" \
		p99="$(jq .pause_us.p99 "$status")" fallbacks="$(jq .pause_fallbacks "$status")" \
		short="$(jq -r 'if .pause_by_reason == "" then "yes" else "no" end' "$status")" \
		ratio="$(jq -s '.[0].pause_us.p50 / .[1].pause_us.p50' "$status" "$LAB_DIR/vm1.json")"
}

adopted_both() {
	. "$TESTS_DIR/cluster/cases/58-systemd.sh"
	. "$TESTS_DIR/cluster/cases/91-witness-tutorial.sh"
	. "$TESTS_DIR/lib/archive.sh"
	. "$TESTS_DIR/lib/libvirt.sh"
	. "$TESTS_DIR/cluster/domain.sh"
	domain_cluster
	# shellcheck disable=SC2119 # the usual options
	domain_install
	quiet alpha timeout 600 remusctl adopt web
	adopted_status web
	on alpha pcs resource disable web-clone --wait=300
	VMS=(vm1)
	trio_vm vm1 "witness = nodes"
	adopted_status vm1
	adopted_cell small vm1
	adopted_cell "virt-install's" web
}

table_adopted() {
	table adopted "Guest pause at 25 ms after a live adoption, microseconds" "guest|guest|-" \
		"dirty|pages|0" "p50|p50|0" "p99|p99|0" "short|short|-" "fallbacks|fallbacks|0" "ratio|p50/small|2"
	in_cluster adopted_both
	rows_of_cells
	note "Both guests are idle, one after the other, on the same cluster of three nodes."
	load_note
	table_end
}
