#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# remusctl import as it is typed: its words, exit codes and outputs, and files as people save them.
set -eu
# shellcheck source=tests/lib/assert.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib/assert.sh"
src=${top_srcdir:-$(dirname "$0")/../..}
ctl=${top_builddir:-.}/src/remusctl
data=$src/tests/import/data
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT

# import_says CODE WORDS...: its outputs are in $dir/out and $dir/err
import_says() {
	local want=$1 got=0

	shift
	"$ctl" import "$@" >"$dir/out" 2>"$dir/err" || got=$?
	[ "$got" = "$want" ] || complain "import $*: exit code $got, not $want: $(cat "$dir/err")"
	[ "$want" = 0 ] || [ ! -s "$dir/out" ] || complain "import $*: refused, with an output"
}

has() {
	grep -qF -- "$2" "$dir/$1" || complain "no '$2' in $1: $(cat "$dir/$1")"
}

nodes='alpha=192.0.2.1,beta=[2001:db8::2]:7099'
import_says 2 "$data/mail-pve.conf" --nodes "$nodes"
has err 'accept the loss with --lose filter'
import_says 0 "$data/mail-pve.conf" --nodes "$nodes" --lose filter
has out 'node     = alpha 192.0.2.1:70'
has out 'node     = beta [2001:db8::2]:7099'
has err 'remusctl: note: not carried over: onboot: '
has out '# not carried over: onboot: '

# as it stands, the definition is good
umask 077
sed "s|/etc/remus/key|$dir/key|" "$dir/out" >"$dir/mail.example.conf"
head -c 32 /dev/urandom >"$dir/key"
"$ctl" check "$dir/mail.example.conf" >"$dir/out" 2>&1 || complain "check: $(cat "$dir/out")"

import_says 0 --name post --lose filter - <"$data/mail-pve.conf"
has out 'name     = post'
has out '#node    = alpha 192.0.2.1:7070'
import_says 0 --help
has out 'usage: remusctl import FILE'

# words that are wrong
import_says 2
has err 'import needs a file'
import_says 2 a b
has err 'import takes one file'
import_says 2 "$data/mail-pve.conf" --nodes alpha=192.0.2.1
has err '--nodes must be 2 to 16 different nodes'
import_says 2 "$data/mail-pve.conf" --nodes 'alpha=one,beta=two'
has err '--nodes must be 2 to 16 different nodes with numeric addresses'
import_says 2 "$data/mail-pve.conf" --name 'a b'
has err "--name must be 1 to 64 ASCII letters, digits or any of '-_.', not 'a b'"
import_says 2 "$dir/none"
has err "$dir/none: No such file or directory"
head -c 11000000 /dev/zero >"$dir/large"
import_says 2 "$dir/large"
has err 'is larger than 10 MB'

# the same machine, however it was saved
saved() {
	local name=$1 file=$2

	"$ctl" import - "${@:3}" <"$file" 2>/dev/null | tail -n +2 >"$dir/want"
	for code in UTF-16 UTF-32; do
		iconv -f UTF-8 -t "$code" "$file" >"$dir/$name.$code"
	done
	sed 's/$/\r/' "$file" >"$dir/$name.crlf"
	{ printf '\xef\xbb\xbf'; cat "$file"; } >"$dir/$name.bom"
	{ echo 'root@host:~# print it'; cat "$file"; echo 'root@host:~#'; } >"$dir/$name.terminal"
	for variant in "$dir/$name".*; do
		import_says 0 "$variant" "${@:3}"
		tail -n +2 "$dir/out" | cmp -s - "$dir/want" ||
			complain "${variant##*/}: $(tail -n +2 "$dir/out" | diff - "$dir/want" | head)"
	done
}
saved desk "$data/desk-pve-q35.conf"
if grep -q 'define HAVE_LIBXML2' "${top_builddir:-.}/config.h"; then
	saved shop "$data/shop-q35.xml" --lose label
	{ echo "<domstatus state='running'>"; cat "$data/shop-q35.xml"; echo '</domstatus>'; } >"$dir/run"
	import_says 0 "$dir/run" --lose label
	has out 'name     = shop'

	# <emulator> is run, and kept, only if it is a QEMU of root's.
	with_emulator() {
		echo "<domain type='kvm'><name>a</name><memory>65536</memory><os>
			<type machine='pc-q35-noble'>hvm</type></os><devices>
			<emulator>$1</emulator></devices></domain>" >"$dir/own.xml"
		import_says 0 "$dir/own.xml"
	}
	printf '#!/bin/sh\ntouch %s/ran\nprintf "Types:\\npc-q35-noble Ubuntu\\n"\n' "$dir" >"$dir/reboot"
	chmod 755 "$dir/reboot"
	with_emulator "$dir/reboot"
	has err "this host has no such QEMU"
	[ ! -e "$dir/ran" ] || complain "the import has run a program that is no QEMU"
	mv "$dir/reboot" "$dir/qemu-system-own"
	with_emulator "$dir/qemu-system-own"
	if [ "$(id -u)" = 0 ]; then
		has out "qemu_binary = $dir/qemu-system-own"
		has out "machine  = pc-q35-noble"
	else
		has err "this host has no such QEMU"
	fi
	with_emulator /usr/libexec/qemu-kvm
	! grep qemu_binary "$dir/out" || complain "a distribution's QEMU is named"
else
	import_says 2 "$data/shop-q35.xml"
	has err 'built without libxml2'
fi
exit "$failed"
