#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Nodes and witnesses of the last release are upgraded one by one, and each mix fails over.
# shellcheck source=tests/pair/installed.sh
. "$(dirname "$0")/installed.sh" RELEASE_0_5
# shellcheck source=tests/pair/two_nodes.sh
. "$(dirname "$0")/two_nodes.sh"
# shellcheck source=tests/pair/witnesses.sh
. "$(dirname "$0")/witnesses.sh"

old=$RELEASE_ROOT/usr/sbin
fails_over() { # FROM TO THE-NEXT-REMUSD
	crash "$1"
	await is "$2" gate_state open
	remusd=$3 up "$1"
	await is "$2" state protected
}
upgrade_witness() {
	crash "$1"
	witness_up "$1"
}

use_witnesses
for w in w1 w2 w3; do
	printf '%s\n' "node = a" "node = b" "vm = vm1 a b" >>"$dir/$w.conf"
	witness=$old/remus-witness witness_up $w
done
remusd=$old/remusd boot_protected

fails_over a b ""
for w in w1 w2 w3 -; do
	echo "a is new, b is old, and $w is next"
	fails_over b a "$old/remusd"
	[ $w = - ] || upgrade_witness $w
	[ $w != w3 ] || await votes a w1 w2 w3
	fails_over a b ""
done
fails_over b a ""
await votes a w1 w2 w3
crash w1
fails_over a b ""
