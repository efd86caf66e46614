#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# export --to libvirt gives the domain that was imported, with the changes made since.
set -eu
# shellcheck source=tests/lib/assert.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib/assert.sh"
data=${top_srcdir:-$(dirname "$0")/../..}/tests/import/data
ctl=${top_builddir:-.}/src/remusctl
grep -q 'define HAVE_LIBXML2' "${top_builddir:-.}/config.h" || cannot_run "built without the import of XML"
command -v xmllint >/dev/null || cannot_run "needs the package libxml2-utils"
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT

canonical() { xmllint --noblanks --c14n "$1" | xmllint --format - | grep -v '<!-- A dry run'; }

LOSSES=vlan,filter,isolation,network,limit,label,lock,read-only,encryption
# The import of a file cannot know that a display had no password.
AS_ADOPTED='s/ password_file=[^ ]*//'

# FILE SED-SCRIPT: $out has the lines that differ after that change of the configuration.
there_and_back() {
	local name
	name=$(xmllint --xpath 'string(/domain/name)' "$1" | tr -cd A-Za-z0-9)
	"$ctl" import "$1" --name "$name" --nodes a=192.0.2.1,b=192.0.2.2 --lose "$LOSSES" 2>/dev/null |
		sed -E "s,/etc/remus/$name.vnc,$dir/vnc,; $2" >"$dir/$name.conf"
	cp "$1" "$dir/$name.libvirt.xml"
	"$ctl" --config-dir "$dir" export "$name" --to libvirt --dry-run >"$dir/back" 2>"$dir/err" ||
		fail "$1: $(<"$dir/err")"
	! grep 'configuration alone' "$dir/err" || fail "$1 is not used"
	out=$(diff <(canonical "$1") <(canonical "$dir/back") | sed -n 's/^\([<>]\) */\1 /p')
}
differs_by() { [ "$out" = "$(printf '%s\n' "$@")" ] || fail "the difference is: $out"; }

install -m 600 /dev/stdin "$dir/vnc" <<<secret
guarded=$data/guarded.xml

echo "- nothing has changed"
there_and_back "$guarded" ''
differs_by
there_and_back "$data/shop-q35.xml" "$AS_ADOPTED"
differs_by

echo "- a display that was closed comes back so, also if 0.5.0 had left it open"
for graphics in "" "<graphics type='vnc'><listen type='socket'/></graphics>" \
	"<graphics type='vnc' passwd='own' passwdValidTo='2016-01-01T00:00:00'/>"; do
	sed "s|<graphics.*|$graphics|" "$guarded" >"$dir/closed.xml"
	for change in '' "$AS_ADOPTED"; do
		there_and_back "$dir/closed.xml" "$change"
		differs_by
	done
	there_and_back "$dir/closed.xml" 's/vnc:127.0.0.1:[0-9]+/vnc:127.0.0.1:9/'
	says '^> <graphics .*passwd="secret".*port="5909"'
done

# The import converts some disks and UEFI variables, and gives a name, a UUID and MAC addresses where one
# is needed.
rest_of() {
	canonical "$1" | sed -E "/<disk /,/<\/disk>/d; /<interface /,/<\/interface>/d; /^  <(name|uuid)>/d; $firmware"
}
for file in "$data"/*.xml; do
	firmware=
	! grep -q '<nvram.*qcow2' "$file" || firmware='/<(loader|nvram)/d; s/ firmware="efi"//'
	change=$AS_ADOPTED
	! grep -q '<graphics.*passwd=' "$file" || change=
	there_and_back "$file" "$change"
	diff <(rest_of "$file") <(rest_of "$dir/back") || fail "$file comes back changed"
	! grep '^< <mac ' <<<"$out" || fail "a NIC of $file comes back changed"
done

echo "- a NIC without a MAC address keeps its network"
there_and_back "$data/office-pc.xml" ''
[ "$(xmllint --xpath 'count(//interface[mac][source/@network="default"])' "$dir/back")" = 1 ] ||
	fail "the difference is: $out"
there_and_back "$guarded" ''

echo "- it has the guards"
grep -q '^nic.* isolated=on filter=clean-traffic,IP=192.0.2.7,IP=192.0.2.8 without=csum,guest_tso4 ' \
	"$dir/guarded.conf" && grep -q '^nic.* link=down' "$dir/guarded.conf" || fail "$(<"$dir/guarded.conf")"
exits 0 "$ctl" --config-dir "$dir" export guarded --dry-run
says "passwd='secret'" "<port isolated='yes'/>" "<link state='down'/>" "<host csum='off'/>" \
	"<guest tso4='off'/>" "<filterref filter='clean-traffic'>" "<parameter name='IP' value='192.0.2.8'/>"
grep -q '^disk.* write_rate=50M iops=500/30000 ' "$dir/guarded.conf" &&
	grep -q '^nic.* in_rate=1000K/4M out_rate=128K ' "$dir/guarded.conf" || fail "$(<"$dir/guarded.conf")"
says '<write_bytes_sec>52428800<' '<total_iops_sec>500<' '<total_iops_sec_max>30000<' \
	"<inbound average='1000' burst='4096'/>" "<outbound average='128'/>"
gives 2 'no longer in force: size_iops_sec.*nothing was changed' \
	"$ctl" import "$guarded"
printf '%s\n' "name: limited" "memory: 64" "cpulimit: 1" >"$dir/100.conf"
gives 2 'no longer in force: cpulimit.*nothing was changed' "$ctl" import "$dir/100.conf"

echo "- one thing has changed"
there_and_back "$guarded" 's/^memory .*/memory = 2G/'
differs_by '< <memory unit="KiB">1048576</memory>' '< <currentMemory unit="KiB">1048576</currentMemory>' \
	'> <memory unit="MiB">2048</memory>'
there_and_back "$guarded" 's/ link=down//'
says '^< <link state="down"/>'
! grep -E '^>.*<address|^<.*(<address|iotune|filterref)' <<<"$out" || fail "more has changed: $out"
there_and_back "$guarded" 's/write_rate=50M/write_rate=1M/; s/ in_rate=[^ ]*//'
says '^> <write_bytes_sec>1048576<' '^< <inbound'
there_and_back "$guarded" 's,/srv/a.iso,/srv/b.iso,'
says '^> <source file="/srv/b.iso"/>' '^< <source file="/srv/a.iso"/>'
[ "$(grep -c 'device="cdrom"' "$dir/back")" = 1 ] || fail "there are two drives: $out"
echo other >"$dir/vnc"
there_and_back "$guarded" ''
says '^> <graphics .*passwd="other"'
echo 'more than eight' >"$dir/vnc"
there_and_back "$guarded" ''
says '^> <graphics .*passwd="more tha"'
echo secret >"$dir/vnc"

echo "- disks come and go, and change their order"
there_and_back "$guarded" '/data.img/d; $a disk = /srv/new.img bus=scsi\ndisk = /srv/more.img'
! grep data.img "$dir/back" || fail "a detached disk is back"
says '^> <source file="/srv/new.img"/>' '^> <controller .*virtio-scsi'
[ -z "$(grep -o 'target dev="[a-z]*"' "$dir/back" | sort | uniq -d)" ] || fail "a target is there twice"
there_and_back "$guarded" '/root.qcow2/{h;d}; /data.img/G'
says '^< <boot dev="hd"/>'
[ "$(xmllint --xpath 'string(//disk[boot/@order=1]/source/@file)' "$dir/back")" = /srv/data.img ] ||
	fail "another disk boots: $out"
sed 's|<boot dev=.hd./>||; s|</devices>|<disk type="file" device="disk"><driver name="qemu" type="raw"/>\
<source file="/srv/third.img"/><target dev="vdz" bus="virtio"/></disk>&|' "$guarded" >"$dir/three.xml"
there_and_back "$dir/three.xml" '/data.img/{h;d}; /third.img/G'
[ "$(xmllint --xpath 'string(//disk[boot/@order=2]/source/@file)' "$dir/back")" = /srv/third.img ] ||
	fail "another disk is the second: $out"

echo "- a disk that the import had converted is not the old one again"
there_and_back "$data/office-pc.xml" ''
says '^< .*old disk.*vmdk' '^> .*old disk.*qcow2'
! grep -E '^<.*(sound|toaster|floppy)' <<<"$out" || fail "what the import left out is lost"
there_and_back "$data/everything-q35.xml" ''
says '^< <backingStore' '^< <nvram .*variables.qcow2' '^> <nvram.*variables.fd'
there_and_back "$data/everything-pc.xml" ''
says '^< .*/srv/golden' '^> .*/var/lib/remus/old-3.qcow2'
