#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# An emulated guest keeps time: remus-checkpoints(7), THE GUEST'S CLOCK.
# shellcheck source=tests/qemu/guest_clock.sh
. "$(dirname "$0")/guest_clock.sh"

accel=tcg cpu=max clocks=p
clocks_keep_time

step "the chipset's watchdog is spared once the guest has started it"
boot 25ms
begin a
ask a send t
protect a
slow_takeover 3

watchdog_works

step "status says when the library is not in force"
ctl b move vm1
loses a "cannot advance QEMU's virtual clock"
