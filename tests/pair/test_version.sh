#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Every program reports the version of the build, and each node reports that of the other.
# shellcheck source=tests/pair/two_nodes.sh
. "$(dirname "$0")/two_nodes.sh"

version=$(sed -n 's/^const char remus_version.*"\(.*\)";$/\1/p' "$build/src/lib/version.c")
metrics() { ctl "$1" metrics --config-dir "$dir/$1"; }
has() { # TEXT COMMAND...
	local out
	out=$("${@:2}") || fail "${*:2} fails"
	[[ $out$'\n' == *"$1"$'\n'* ]] || fail "no line of ${*:2} ends with '$1': $out"
}

for program in src/remusd src/remusctl src/remus-stream fence/fence_clientprobe \
	fence/remus-witness fence/remus-qdevice fence/remus-qdevice-tool; do
	[ ! -e "$build/$program" ] || has " $version" "$build/$program" --version
done
has "\"version\": \"$version\"}" ctl a version --json
if [ -e "$build/src/remus-store.so" ] && command -v nbdkit >/dev/null; then
	has "version=$version" nbdkit --dump-plugin "$build/src/remus-store.so"
fi

# The program of node b is another build: the same bytes, but for the version's first.
theirs=9${version:1}
mkdir -p "$dir/other/src"
OWN=$version THEIRS=$theirs perl -0777 -pe 's/\Q$ENV{OWN}\E\0/$ENV{THEIRS}\0/g' \
	"$build/src/remusd" >"$dir/other/src/remusd"
chmod +x "$dir/other/src/remusd"

up a
build=$dir/other up b
until_is a version "$version"
until_is b version "$theirs"
has "  version    $version" ctl a status vm1
ctl a start vm1 >/dev/null || fail "it is not started"
ctl a protect vm1 >/dev/null || fail "it is not protected"
until_is a peer_version "$theirs"
until_is b peer_version "$version"
has "  version    $version; b runs $theirs" ctl a status vm1
has "remus_build_info{version=\"$version\"} 1" metrics a
has "remus_version_info{vm=\"vm1\",node=\"b\",version=\"$theirs\"} 1" metrics b
has "remus_peer_version_info{vm=\"vm1\",node=\"a\",peer_version=\"$theirs\"} 1" metrics a

# A version is forgotten with its connection, and an upgraded peer is seen as such.
crash b
until_is a peer_version ""
[[ $(metrics a) != *remus_peer_version* ]] || fail "the metrics name a lost peer's version"
up b
until_is a peer_version "$version"
has "  version    $version on both nodes" ctl a status vm1
crash a
until_is b peer_version ""
