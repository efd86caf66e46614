#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# remusctl qualify between two network namespaces: good hosts pass, each fault is named, and nothing
# is left behind.
set -u
# shellcheck source=tests/lib/assert.sh
. "$(dirname "$0")/../lib/assert.sh"
build=$(realpath "${top_builddir:-.}")
qemu=$(command -v qemu-system-x86_64) || cannot_run "no qemu-system-x86_64"
command -v nbdkit >/dev/null || cannot_run "needs the package nbdkit"
if [ -z "${QUALIFY_INSIDE:-}" ]; then
	unshare -nm true || cannot_run "it needs root"
	QUALIFY_INSIDE=1 exec unshare -nmp --fork --kill-child --mount-proc bash "$0"
fi
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
chmod 755 "$dir"
export PATH=$dir:$build/src:$PATH REMUS_TRACK_LIB=$build/src/libremus-track.so
export REMUS_STORE_PLUGIN=$build/src/remus-store.so
mount -t tmpfs run /run
mount -t tmpfs shm /dev/shm
mount -t tmpfs lib /var/lib
ip netns add peer
ip link add va type veth peer name vb netns peer
ip addr add 192.0.2.1/24 dev va
ip -n peer addr add 192.0.2.2/24 dev vb
ip link set va up
ip link set lo up
ip -n peer link set vb up
qualify=(remusctl qualify 192.0.2.2 --rsh "nsenter --net=/run/netns/peer" --pauses 40 --accel tcg)

guests() { pgrep -r D,R,S,T 'remus|qemu'; } # of this PID namespace
nothing_is_left() {
	! guests >/dev/null && [ -z "$(find /dev/shm /run -mindepth 1 ! -path '/run/netns*' ! -path '/run/mount*')" ]
}

echo "- bad input"
gives 2 "takes the other host's name" remusctl qualify
gives 2 "is this host" remusctl qualify 192.0.2.1
gives 2 "--pauses must be a number" "${qualify[@]}" --pauses many
gives 1 "needs a login as root" "${qualify[@]}" --rsh false

echo "- good hosts"
exits 0 "${qualify[@]}" --admit --takeovers 2
says "^ok +devices .* 2 takeovers" "^ok +admission "
rm /var/lib/remus/qemu-[1-9]*.qualified || fail "no QEMU is admitted"
says "KVM is NOT tested" "^ok +PIT " "^ok +clock " "^ok +move " "^ok +takeover " \
	"^ok +tracker compare .*missed 0 of [1-9]" "^ok +checkpoints .*pause [0-9]" " 0 failed"
nothing_is_left || fail "something is left: $(guests; find /dev/shm /run)"

for signal in TERM KILL; do
	echo "- SIG$signal"
	"${qualify[@]}" >"$dir/out" 2>&1 &
	eventually "the guest is protected" grep -q "^ok *protection" "$dir/out"
	kill -"$signal" $!
	wait $!
	rm "$dir/out"
	eventually "nothing is left" nothing_is_left
done

echo "- a PIT that is missing, a clock that is fast, and writes that no tracker sees"
gcc -D_GNU_SOURCE -shared -fPIC -o "$dir/faults.so" "$(dirname "$0")/qualify_faults.c" || fail "gcc"
cat >"$dir/qemu-system-x86_64" <<END
#!/bin/bash
[[ \$* == *" -bios "* ]] || exec $qemu "\$@"
LD_PRELOAD="\$LD_PRELOAD $dir/faults.so" exec $qemu "\$@" -machine pit=off
END
chmod 755 "$dir/qemu-system-x86_64"
exits 1 "${qualify[@]}" --admit
[ -z "$(ls /var/lib/remus)" ] || fail "this QEMU is admitted"
says "^FAIL +PIT +interrupts: 0 of" "^ok +APIC timer" "^FAIL +clock .*HPET \+[0-9]{3}" \
	"^FAIL +tracker log .*missed [1-9]"
