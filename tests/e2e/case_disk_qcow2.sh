# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# A compressed qcow2 image with an internal snapshot, and a blank file at the backup: initial sync
# and takeover work.  A backing or data file is refused before a boot, whenever it came into the
# header; under a running guest it is never opened, and costs neither a restart nor a takeover.
#
# OTHER_QEMU in the environment names another QEMU for both nodes.
# shellcheck source=tests/e2e/disk.sh
. "$TESTS_DIR/e2e/disk.sh"
command -v qemu-img >/dev/null || skip "no qemu-img"

IMAGE=/var/lib/remus/$VM.img
CD=/var/lib/remus/cd.qcow2
OTHER=/var/lib/remus/other-file
NBD="nbd+unix:///disk0?socket=/run/remus/$VM.nbd"
LINKED='has a part of its data in another file'

backing() { host_exec "$1" qemu-img rebase -u -f qcow2 -b "$3" -F raw "$2"; } # HOST IMAGE FILE
# The last byte of the incompatible features; 4 is "external data file".
features() { host_exec alpha qemu-io -f raw -c "write -P $1 79 1" "$NBD" >/dev/null; }
has_backing() { qemu-img info -U "$(vm_image "$1")" 2>&1 | has "$OTHER"; }
has_data_file() { [ "$(od -An -tu1 -j 79 -N 1 "$(vm_image "$1")")" -eq 4 ]; }
opened_nothing() {
	! host_exec "$1" ls -l "/proc/$(qemu_pid "$1")/fd" | has "$OTHER" ||
		die "$1: QEMU has opened the file that the header names"
}
waits_with_image() { host_exec beta pgrep -f 'qcow2.*image0' -a | has qemu-system; }
is_refused() { # HOST REGEX CMD...: notes may come with it
	local out rc=0
	out=$(host_exec "$1" "${@:3}" 2>&1) || rc=$?
	[[ $rc -eq 1 && $out =~ $2 ]] || die "${*:3}: exit $rc, saying: $out"
}

images() {
	local h bytes image
	image=$(vm_image alpha)
	qemu-img convert -c -f raw -O qcow2 "$image" "$image.new"
	mv "$image.new" "$image"
	qemu-img snapshot -c before "$image"
	for h in alpha beta; do
		truncate -s "$VM_DISK" "$(host_dir "$h" lib)/${OTHER##*/}"
		qemu-img create -q -f qcow2 "$(host_dir "$h" lib)/${CD##*/}" 1M
		sed -i -e '/^disk /s/$/ format=qcow2/' -e "\$a disk = $CD format=qcow2 readonly" \
			${OTHER_QEMU:+-e "\$a qemu_binary = $OTHER_QEMU"} \
			"$(host_dir "$h" etc)/$VM.conf"
	done
	bytes=$(ctl alpha check "$VM" 2>&1 | sed -n 's/.* has \([0-9]*\) bytes; .*/\1/p')
	rm "$(vm_image beta)"
	truncate -s "$bytes" "$(vm_image beta)"

	backing alpha "$IMAGE" "$OTHER"
	is_refused alpha "$LINKED" remusctl check "$VM"
	refused alpha 1 "$LINKED" remusd --check "$VM"
	backing alpha "$IMAGE" ""
}
[ -z "${OTHER_QEMU:-}" ] || qemu_pid() { host_exec "$1" pgrep -n -f '^[^ ]*ld-linux.*-name'; }
PAIR_PREPARE=images pair_begin

# ---- headers that change after remusd has started ----
refused beta 1 blank remusctl start "$VM"
backing alpha "$CD" "$OTHER"
refused alpha 1 "$CD $LINKED" remusctl start "$VM"
backing alpha "$CD" ""
backing alpha "$NBD" "$OTHER"
refused alpha 1 "$IMAGE $LINKED" remusctl start "$VM"
backing alpha "$NBD" ""

must alpha start "$VM"
wait_until 60 vm_answers || die "the guest does not answer"
protect_from alpha
wait_until 60 waits_with_image || die "beta's QEMU does not get the image"
client_begin --answers "$(answers_of e2e)"
client_goes_on

# ---- and under a running guest ----
backing alpha "$NBD" "$OTHER"
wait_until 30 has_backing alpha || die "the header does not reach alpha's disk"
restarts_protected alpha
client_goes_on
opened_nothing alpha
grep -q "will not boot again.*$LINKED" "$LAB_DIR/alpha-remusd.log" || die "alpha does not warn"
protected_soon alpha

features 4
wait_until 30 has_data_file alpha || die "the header does not reach alpha's disk"
wait_until 30 has_data_file beta || die "the header does not reach beta's disk"
refused alpha 1 "$LINKED" remusctl keep "$VM"
client_goes_on
protected_soon alpha

loses_host alpha
client_goes_on
opened_nothing beta
client_end
pair_stop beta
printf '\0' | dd of="$(vm_image beta)" bs=1 seek=79 conv=notrunc status=none
qemu-img rebase -u -f qcow2 -b "" "$(vm_image beta)"
qemu-img snapshot -l "$(vm_image beta)" | has before || die "the snapshot is lost"
qemu-img convert -O raw "$(vm_image beta)" "$(vm_image beta).raw"
mv "$(vm_image beta).raw" "$(vm_image beta)"
whole beta
