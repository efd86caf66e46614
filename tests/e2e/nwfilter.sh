# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# nwfilter.sh - for the cases on network filters: a real libvirtd with its stock filters on both
# hosts, and a guest with a shell.
# shellcheck source=tests/e2e/drivers.sh
. "$TESTS_DIR/e2e/drivers.sh"
# shellcheck source=tests/lib/libvirt.sh
. "$TESTS_DIR/lib/libvirt.sh"
packages_need libvirt

SPOOFED=10.77.2.66

nwfilter() { host_exec "$1" timeout 60 virsh -q -c nwfilter:///system "nwfilter-$2" "${@:3}"; }

libvirt_on_both() {
	local h f commands=
	for f in /usr/share/libvirt/nwfilter/*.xml; do commands+="nwfilter-define $f;"; done
	for h in alpha beta; do
		libvirt_start $h
		host_exec $h virsh -q -c nwfilter:///system "$commands" >/dev/null
	done
}
# shellcheck disable=SC2034 # for pair_begin
PAIR_PREPARE=libvirt_on_both

rules_have() { host_exec "$1" ebtables -t nat -L | has "$2"; } # HOST REGEX
rules_lack() { ! rules_have "$@"; }
# libvirt builds new rules in chains of other names, and renames them last.
admits() { rules_have "$1" "ip-src $2 " && rules_lack "$1" "libvirt-[JP]-"; } # HOST ADDRESS
admits_soon() { wait_until 60 admits "$@" || die "the rules on $1 do not admit $2"; }

# remusd applies new rules twice, and again after a failure.  A flush or a stop of libvirtd in between
# may leave half of them.  libvirt saves the filter after it has changed the rules, so the file's age
# does not show a virsh that still runs.
is_confirmed() { # HOST
	local outer=/etc/libvirt/nwfilter/remus-$VM_TAP.xml
	[ -z "$(host_exec "$1" find "$outer" -newermt '8 seconds ago')" ] && admits "$1" "$VM_IP" &&
		[[ $(vm_get "$1" .unfit) != *"$VM_TAP"* ]] && ! host_exec "$1" pgrep -x virsh
}
rules_rest() { wait_until 90 is_confirmed "$1" || die "$1: the rules keep changing"; } # HOST

libvirt_rests() { # HOST
	rules_rest "$1"
	libvirt_stop "$1"
}

# The guest's packets from that address get to the client, and are answered.
passes() { [ "$(in_guest "ping -c 1 -W 2 -I $1 $CLIENT_IP >/dev/null; echo \$?")" = 0 ]; }

is_reached_and_cannot_spoof() { # WHEN
	wait_until 60 passes "$VM_IP" || die "$1: the guest is not reached"
	guest_says "ip addr add $SPOOFED/32 dev eth0; ip addr | grep -c $SPOOFED" 1 ||
		die "$1: the guest does not take a second address"
	! passes $SPOOFED || die "$1: the guest can use another address"
}

unprotected_for() { # PRIMARY REGEX
	wait_until 60 reason_matches "$@" || die "$1: the reason is '$(vm_get "$1" .reason)', not '$2'"
	! get_is "$1" .state protected || die "protected in spite of '$2'"
}

restart_remusd() { # HOST
	must "$1" keep "$VM"
	wait_until 60 remusd_ended "$1" || die "$1: remusd does not end"
	remusd_begin "$1"
}

shell_over
image_over
