#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# A guest that ignores its power button is demoted, and no stop follows.  The forced end shows in a
# node attribute.  The cluster case shutdown_time has the stop.
set -eu
# shellcheck source=tests/agents/stage.sh
. "${top_srcdir:-$(cd "$(dirname "$0")/../.." && pwd)}/tests/agents/stage.sh"

command -v qemu-system-x86_64 >/dev/null || skip "needs QEMU"
sed -i 's/^driver.*/accel = tcg\nnic = none/; s/^memory.*/memory = 16M/' \
	"$(host_dir alpha etc)/$VM.conf"
echo alpha >"$STUBS/members"
expect $OK alpha start "REMUS_TRACK_LIB=$(realpath "$programs")/libremus-track.so"
wait_until 30 ctl alpha start $VM --peer-is-dead || wrong "the guest does not boot"
expect $OK alpha demote
is "alpha's role" "$(status alpha role)" backup
[[ $(stub_attr alpha remus-$VM-forced-off) == *"did not power down in time"* ]] ||
	wrong "the forced end is not shown"
log ok
