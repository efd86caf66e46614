# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# beta has a newer QEMU than alpha: a guest that alpha booted is protected, taken
# over and rebooted there, and comes back.  One that beta booted is refused by
# alpha, until it is booted with a machine type and a CPU model that both have.
#
# OTHER_QEMU in the environment names the newer one; tests/check --only two-qemus
# has one.
[ -n "${OTHER_QEMU:-}" ] || skip "OTHER_QEMU names no newer QEMU"
# shellcheck source=/dev/null
. "$TESTS_DIR/e2e/door.sh"

# One definition for both nodes.
cat >"$E2E_TMP/qemu" <<END
#!/bin/sh
[ "\$(uname -n)" != beta ] || exec $OTHER_QEMU "\$@"
exec qemu-system-x86_64 "\$@"
END
chmod 755 "$E2E_TMP/qemu"

# taken_over FROM TO: at TO it reboots, and is protected by FROM.
taken_over() {
	client_begin
	client_goes_on
	loses_host "$1"
	client_goes_on
	client_end
	comes_again reboot "$2"
	host_back "$1"
	protect_from "$2"
}

# boots_at_beta [LINE]: anew, by a definition with one more line
boots_at_beta() {
	local h
	for h in beta alpha; do
		must "$h" stop "$VM"
		wait_until 20 remusd_ended "$h" || die "remusd does not end at $h"
		[ $# -eq 0 ] || echo "$1" >>"$(host_dir "$h" etc)/$VM.conf"
	done
	remusd_begin alpha
	remusd_begin beta
	wait_until 20 ctl beta start "$VM" --peer-is-dead ||
		must beta start "$VM" --peer-is-dead
	wait_until 60 vm_answers || die "the guest does not answer"
}

refusal() { vm_get beta .reason | grep -o 'machine = .*'; }

pair_up qemu_binary="$E2E_TMP/qemu"
for h in alpha beta; do
	fact "$h: $(host_exec "$h" "$E2E_TMP/qemu" --version | head -n 1)"
done
taken_over alpha beta
taken_over beta alpha

boots_at_beta
must beta protect "$VM"
wait_until 20 refusal || die "alpha does not refuse: $(vm_get beta .reason)"
fact "$(vm_get beta .reason)"

# Under TCG the default CPU has all that a QEMU can emulate, which grows with each version.
boots_at_beta "$(refusal)"$'\ncpu = Nehalem'
protect_from beta
taken_over beta alpha
