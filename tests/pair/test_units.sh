#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The systemd units: systemd reads them without a complaint, and the quorum
# device's fits those of corosync and corosync-qdevice, which pcs manages.
set -eu
# shellcheck source=tests/lib/assert.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib/assert.sh"
src=${top_srcdir:-$(dirname "$0")/../..}
dir=$(mktemp -d)
trap 'chmod -R u+w "$dir"; rm -rf "$dir"' EXIT # distcheck's source is read-only

# ---- as systemd sees them ----

mkdir "$dir/bin"
for program in remusd remusctl remus-node remus-libvirt remus-witness remus-qdevice; do
	ln -s /bin/true "$dir/bin/$program"
done
cp "$src/src/remusd-unit" "$dir/bin"
for unit in "$src"/src/*.service.in "$src"/src/{service,libvirt}/*.service.in \
	"$src"/fence/*/*.service.in; do
	name=$(basename "$unit" .in)
	sed -e "s|@sbindir@|$dir/bin|g" -e "s|@bindir@|$dir/bin|g" \
		-e 's|@confdir@|/etc/remus|g' -e "s|@pkgdatadir@|$dir/bin|g" "$unit" >"$dir/${name/@./@x.}"
	! grep -n '@[a-z]*@' "$dir/${name/@./@x.}" ||
		complain "$name: see above: not replaced"
done
# A corosync to refer to, whether one is installed here or not.
printf '[Service]\nExecStart=/bin/true\n' | tee "$dir/corosync.service" \
	>"$dir/corosync-qdevice.service"
cp -r "$src"/fence/*/*.service.d "$dir"
if command -v systemd-analyze >/dev/null; then
	SYSTEMD_UNIT_PATH="$dir:" systemd-analyze verify --man=no \
		"$dir"/remus*.service "$dir"/corosync*.service >"$dir/said" 2>&1 ||
		complain "systemd-analyze verify fails"
	! grep -E 'remus|corosync' "$dir/said" || complain "see above"
else
	echo "skipped the units' form: no systemd-analyze"
fi

# ---- the guest in remusd@.service ----

guest=$dir/remusd@x.service
# Each of these closes devices, which a guest's emulator needs, or its JIT's pages.
! grep -nE '^(ProtectClock|PrivateDevices|DevicePolicy|DeviceAllow|MemoryDenyWriteExecute)=' \
	"$guest" || complain "remusd@.service: see above: no guest could start"
# systemd-analyze of Debian 12 and later judges files.
if systemd-analyze security --help 2>/dev/null | grep -q -- --offline; then
	systemd-analyze security --offline=yes --threshold=80 --no-pager "$guest" \
		>"$dir/said" 2>&1 ||
		complain "remusd@.service: $(tail -n 1 "$dir/said")"
else
	echo "skipped the unit's exposure: no systemd-analyze with --offline"
fi

# What remusctl is asked, in this order, when systemd's job is $1, remusd's process
# $2, and remusctl's commands that fail are $3.
stopping() {
	local command

	command=$(sed -n 's/%i/x/g; s/^ExecStop=-//p' "$guest")
	rm -f "$dir/bin/remusctl" "$dir/asked"
	cat >"$dir/bin/remusctl" <<-END
	#!/bin/sh
	shift 2 # -t SECONDS
	echo "\$*" >>"$dir/asked"
	case " $3 " in *" \$1 "*) echo refused >&2; exit 1 ;; esac
	END
	printf '#!/bin/sh\necho "7 remusd@x.service %s running"\n' "$1" >"$dir/bin/systemctl"
	chmod +x "$dir/bin/remusctl" "$dir/bin/systemctl"
	PATH="$dir/bin:$PATH" MAINPID=$2 bash -c "$command" >/dev/null 2>&1 || :
	[ ! -e "$dir/asked" ] || tr '\n' ';' <"$dir/asked"
}
expect_stop() { # what is meant, what is asked, the three of stopping()
	local asked

	asked=$(stopping "$3" "$4" "$5")
	[ "$asked" = "$2" ] ||
		complain "remusd@.service, $1: asks '$asked', not '$2'"
}
expect_stop "a restart" "keep --force x;" restart 7 ""
expect_stop "a stop" "demote x;" stop 7 ""
expect_stop "a stop without a backup" "demote x;demote --end x;" stop 7 "demote"
expect_stop "it ended by itself" "" stop "" ""

# ---- which daemon runs for which corosync.conf ----

# The condition of a unit's file $1, on the corosync.conf $2.
runs() {
	local command

	command=$(sed -n 's/^ExecCondition=//p' "$1")
	[ -n "$command" ] || { complain "$1: no ExecCondition="; return 1; }
	bash -c "${command//\/etc\/corosync\/corosync.conf/$2}"
}
ours=$dir/remus-qdevice.service
theirs=$dir/corosync-qdevice.service.d/remus-qdevice.conf
conf=$dir/corosync.conf
expect() { # what is meant, "ours" or "theirs", the device's lines
	printf 'quorum {\n  device {\n%s\n  }\n}\n' "$3" >"$conf"
	if runs "$ours" "$conf"; then
		[ "$2" = ours ] || complain "$1: remus-qdevice would run"
	else
		[ "$2" = theirs ] || complain "$1: remus-qdevice would not run"
	fi
	if runs "$theirs" "$conf"; then
		[ "$2" = theirs ] || complain "$1: corosync-qdevice would run"
	else
		[ "$2" = ours ] || complain "$1: corosync-qdevice would not run"
	fi
}
expect "as pcs writes it" ours $'\tmodel: clientprobe'
expect "other blanks" ours $'model :clientprobe \t'
expect "the model net" theirs '    model: net'
expect "a comment" theirs $'    #model: clientprobe\n    model: net'
expect "no device" theirs ''

# A requirement would start a corosync that was stopped or has crashed.
! grep -n '^\(Requires\|Wants\|BindsTo\|Upholds\)=.*corosync' "$ours" ||
	complain "remus-qdevice.service must not start corosync"
grep -qx 'Wants=remus-qdevice.service' "$dir/corosync.service.d/"*.conf ||
	complain "corosync.service does not start remus-qdevice.service"
grep -qx 'Wants=remus-qdevice.service' "$theirs" ||
	complain "pcs does not start remus-qdevice.service"
exit "$failed"
