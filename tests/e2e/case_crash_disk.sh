# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# when: asked
#
# The shortest test of a host, for tests/kvm: a guest with a disk loses its host while a client
# writes.  The client loses nothing, the guest keeps time, and the disk is in order.
# shellcheck source=tests/e2e/disk.sh
. "$TESTS_DIR/e2e/disk.sh"
# shellcheck source=tests/e2e/clock.sh
. "$TESTS_DIR/e2e/clock.sh"

pair_up "cpus = ${VM_CPUS:-1}"
clock_begin
client_begin
client_goes_on
loses_host alpha
client_goes_on
clock_kept
client_end
pair_stop beta
whole beta
grep -aq e2e:key: "$(vm_image beta)" || die "the disk lacks what was acknowledged"
