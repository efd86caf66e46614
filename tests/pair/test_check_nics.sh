#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# `remusctl check` looks at every network card of a definition: its bridge, its interface, and
# the machines that want the same one.
set -eu
# shellcheck source=tests/lib/assert.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib/assert.sh"
if [ "${1:-}" != inside ]; then
	if ! unshare -n ip link >/dev/null 2>&1; then
		echo "SKIP: no network namespace of our own (root and iproute2 expected)"
		exit 77
	fi
	exec unshare -n "$0" inside
fi
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
ctl=${top_builddir:-.}/src/remusctl

put() { # NAME PORT LINE...
	local name=$1 port=$2
	shift 2
	printf '%s\n' "name = $name" "memory = 2M" "driver = fake" "state_dir = $dir" \
		"run_dir = $dir" "node = $(uname -n) 127.0.0.1:$port" \
		"node = other-node 192.0.2.2" "key_file = $dir/key" "$@" >"$dir/$name.conf"
}

check_finds() { # PATTERN...: these lines, and no other; without any, all is well
	local out
	if out=$("$ctl" --config-dir "$dir" check web 2>&1); then
		[ $# -eq 0 ] || fail "nothing is wrong with it: $out"
		return
	fi
	says "$@"
	[ "$(grep -c . <<<"$out" || :)" -eq $# ] || fail "$# lines expected: $out"
}

# Whatever is installed here, ovs0 is its only bridge.
mkdir "$dir/bin"
cat >"$dir/bin/ovs-vsctl" <<'END'
#!/bin/sh
[ "$3" = ovs0 ] || exit 2
END
chmod +x "$dir/bin/ovs-vsctl"
PATH=$dir/bin:$PATH

head -c 32 /dev/urandom >"$dir/key"
chmod 600 "$dir/key"
ip link set lo up
ip link add br0 type bridge
ip tuntap add taken mode tap

put web 7070 "nic = a0 bridge=br0" "nic = b0 bridge=ovs0 vlan=7" "nic = c0"
check_finds
put web 7070 "nic = none"
check_finds
put web 7070 "nic = a0 bridge=br0 vlan=7" "nic = b0 bridge=br9" "nic = taken bridge=lo"
check_finds "a0 has vlan=7, " \
	"there is no bridge br9: create it .* of b0 \(line 10\)" \
	"lo is an interface, but not a bridge: correct the bridge of taken \(line 11\)" \
	"an interface taken exists already, .* in line 11"
put web 7070 "nic = a0" "nic = b0"
put db 7071 "nic = x0" "nic = b0 bridge=br0"
check_finds "tap b0 is used by db too"
rm "$dir/db.conf"
put web 7070 "gate = plug" "nic = taken" "nic = b0 bridge=ovs0 vlan=7"
sed -i '/^driver/d' "$dir/web.conf"
printf '#!/bin/sh\n' >"$dir/bin/qemu-system-x86_64"
chmod +x "$dir/bin/qemu-system-x86_64"
check_finds "there is no interface b0, which gate plug needs" \
	"b0 has vlan=7, but gate plug cannot set a VLAN: write gate = relay"
