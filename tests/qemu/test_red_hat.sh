#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A host with RHEL's paths: advice names its packages, and a guest runs with /usr/libexec/qemu-kvm.
# shellcheck source=tests/qemu/tiny_qemu.sh
. "$(dirname "$0")/tiny_qemu.sh"

mkdir "$dir"/{etc,libexec,bin}
touch "$dir/etc/redhat-release"
# COMMAND...: with these files, and nothing in PATH
on_rhel=(unshare -m sh -c "mount -t overlay -o lowerdir=$dir/etc:/etc etc /etc &&
	mount --bind $dir/libexec /usr/libexec && PATH=$dir/bin exec \"\$@\"" sh)
"${on_rhel[@]}" /bin/true || cannot_run "no overlay file system"

define tcg
sed -i /^qemu_binary/d "$dir"/[ab]/vm1.conf
out=$("${on_rhel[@]}" "$build/src/remusctl" --config-dir "$dir/bin" doctor 2>&1) && fail "doctor: $out"
says "install qemu-kvm, or set qemu_binary"

printf '#!/bin/sh\nexec %s "$@"\n' "$qemu" >"$dir/libexec/qemu-kvm"
chmod 755 "$dir/libexec/qemu-kvm"
"${on_rhel[@]}" "$build/src/remusd" -f --node a -c "$dir/a/vm1.conf" vm1 2>"$dir/a.log" &
pid[a]=$!
eventually "a is ready" is_ready a
ctl a start vm1 --peer-is-dead || fail "it does not start"
counts a
finish
