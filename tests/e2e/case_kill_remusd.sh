# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# kill -9 of the primary's remusd: no frame passes.  After a takeover, the next remusd there
# discards the preserved guest unseen, and does not boot a second one.
export WITNESSED= # the administrator decides here
pair_up
client_begin
client_goes_on

host_signal alpha remusd KILL
frames=$(vm_frames_out alpha)
wait_until 10 qemu_gone alpha || die "the guest runs on without remusd"
stays 1 "$frames" vm_frames_out alpha
link_soon beta false
must beta activate "$VM"
client_goes_on

remusd_begin alpha
wait_until 30 grep -q 'steps down' "$LAB_DIR/alpha-remusd.log" || die "the superseded guest stays"
soon alpha .role backup
refused alpha 1 'runs on beta already' remusctl start "$VM"
refused alpha 1 'no committed epoch' remusctl activate "$VM"
[ "$(vm_frames_out alpha)" = "$frames" ] || die "frames of alpha were seen"
protect_from beta
client_goes_on
client_end
