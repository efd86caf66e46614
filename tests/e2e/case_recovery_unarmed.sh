# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# when: asked
#
# For a KVM whose hardware breakpoints never fire, as that of tests/kvm: recovery says that it is not
# armed, and the guest is protected and taken over all the same.
guest_as_shipped
unarmed() { [[ $(vm_get "$1" .recovery) == "not armed: a test breakpoint did not fire"* ]]; }
unarmed_soon() { wait_until 60 unarmed "$1" || die "$1: recovery is '$(get "$1" .recovery)'"; }

pair_up "recover = redis-server"
client_begin
unarmed_soon alpha
protected_soon alpha
client_goes_on
host_kill alpha
must beta activate "$VM" --peer-is-dead
unarmed_soon beta
client_goes_on
client_end
