# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# remusctl move, from either node, while a client counts what is written to a disk; and when
# the other node is not well: the guest runs on, and the command says why.
export VM_LOAD=400,8 VM_DISK=64M
pair_up
client_begin
must alpha move "$VM" --wait
get_is beta .state protected || die "beta: $(get beta .state)"
client_goes_on
must alpha move "$VM" --wait
get_is alpha .state protected || die "alpha: $(get alpha .state)"
client_goes_on
must alpha move "$VM"
client_goes_on
protected_soon beta

host_signal alpha remusd STOP
refused beta 1 'cannot be asked|the guest keeps running here|not protected' remusctl move "$VM"
host_signal alpha remusd CONT
get_is beta .role primary || die "beta: $(get beta .role)"
protected_soon beta
client_goes_on
client_end

# ---- the power button, of a guest that does not listen to it ----
sed -i "\$ashutdown_timeout = 3s" "$(host_dir beta etc)/$VM.conf"
restarts_protected beta
refused beta 1 'keeps running: it did not power down within 3 s' remusctl shutdown "$VM"
wait_until 90 vm_answers || die "the guest is gone after a shutdown that it did not hear"
