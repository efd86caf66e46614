# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# when: asked
# seconds: 3000
#
# Debian with two databases, PostgreSQL on xfs and SQLite on ext4, each on a disk of its own,
# and one failure after another, as in disk_random: no row is missing that was committed, and
# both databases and both file systems are in order.
# CASE_SECONDS=3000 ROUNDS=50 SEED=$RANDOM tests/e2e/run disk_databases
export WITNESSED= # the administrator decides in random.sh
# shellcheck source=tests/e2e/disk.sh
. "$TESTS_DIR/e2e/disk.sh"
export VM_DISK='' VM_MEMORY=512M
# shellcheck source=tests/e2e/random.sh
. "$TESTS_DIR/e2e/random.sh"
# shellcheck source=tests/lib/debian.sh
. "$TESTS_DIR/lib/debian.sh"

SSH="ssh -q -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o ConnectTimeout=20"
PSQL="runuser -u postgres -- psql -qAt -p 5433"
ROWS=/var/lib/rows.db
SQLITE="sqlite3 -batch $ROWS"

debian() {
	# shellcheck disable=SC2086 # words
	host_exec client timeout "${DEBIAN_SECONDS:-90}" $SSH -i "$DEBIAN_KEY" "root@$VM_IP" "$@" \
		</dev/null 2>/dev/null
}

# Two disks each: the system's, and a blank one for PostgreSQL.
databases_disks() {
	local h
	for h in alpha beta; do
		sed -i '/^\(kernel\|initrd\|append\) /d' "$(host_dir "$h" etc)/$VM.conf"
		qemu-img create -q -f qcow2 "$(host_dir "$h" lib)/debian.qcow2" "$DEBIAN_SIZE"
		truncate -s 640M "$(host_dir "$h" lib)/data.img"
	done
	cp "$DEBIAN_DISK" "$(host_dir alpha lib)/debian.qcow2"
}

# What is acknowledged: $(answers_of TAG-pg) and -lite, a row's number in each line.
database_writer() { # TAG KIND WORDS QUERY
	: >>"$(answers_of "$1-$2")"
	# shellcheck disable=SC2016 # expands in the client
	host_spawn client "$1-$2" bash -c '
		coproc DB { exec $0 -i "$1" "root@$2" "$3"; }
		for ((n = 1; ; n++)); do
			echo "${4//@/$n}" >&"${DB[1]}"
			read -r -t 120 got <&"${DB[0]}"
			[ "$got" = "$n" ] || break
			echo "$n" >>"$5"
		done
		echo "instead of $n: ${got:-nothing}"' \
		"$SSH" "$DEBIAN_KEY" "$VM_IP" "$3" "$4" "$(answers_of "$1-$2")"
}

writer_begin() {
	database_writer "$1" pg "$PSQL" \
		"insert into rows values ('$1', @) returning n;"
	# FULL, the default, does not sync the directory that its journal is taken from
	database_writer "$1" lite "stdbuf -oL sqlite3 -batch -cmd 'pragma synchronous=extra' $ROWS" \
		"insert into rows values ('$1', @); select @;"
	writer_goes_on "$1"
}

acked() { echo $(($(wc -l <"$(answers_of "$1-pg")") + $(wc -l <"$(answers_of "$1-lite")"))); }
lines_above() { [ "$(wc -l <"$(answers_of "$1")")" -gt "$2" ]; }

writer_goes_on() {
	local kind n
	for kind in pg lite; do
		n=$(wc -l <"$(answers_of "$1-$kind")")
		wait_until 90 lines_above "$1-$kind" $((n + 5)) ||
			die "$1-$kind: $n rows were committed, and no more:" \
				"$(tail -n 1 "$LAB_DIR/client-$1-$kind.log")"
	done
}

writer_dies() {
	local kind
	for kind in pg lite; do
		host_signal client "$1-$kind" KILL || :
	done
	fact "$1: $(wc -l <"$(answers_of "$1-pg")") rows of PostgreSQL and" \
		"$(wc -l <"$(answers_of "$1-lite")") of SQLite were committed"
}

all_there() {
	local tag n
	for tag in "$@"; do
		n=$(wc -l <"$(answers_of "$tag-pg")")
		[ "$(debian "$PSQL -c \"select count(*) from rows where tag='$tag' and n <= $n\"")" = \
			"$n" ] || die "PostgreSQL lacks some of $n rows of $tag"
		n=$(wc -l <"$(answers_of "$tag-lite")")
		[ "$(debian "$SQLITE \"select count(*) from rows where tag='$tag' and n <= $n\"")" = \
			"$n" ] || die "SQLite lacks some of $n rows of $tag"
	done
}

has_databases() { [ "$(debian "$PSQL -c 'select 1'")" = 1 ]; }
boots() {
	must "$1" start "$VM" --peer-is-dead
	wait_until 400 has_databases || die "no database comes up on $1's disks"
	in_order
}

in_order() {
	debian "$PSQL -c 'create extension if not exists amcheck' \
		-c \"select bt_index_check('rows_pkey', true)\" && runuser -u postgres -- \
		pg_dumpall -p 5433 >/dev/null" || die "PostgreSQL is damaged"
	[ "$(debian "$SQLITE 'pragma integrity_check'")" = ok ] || die "SQLite is damaged"
}

is_up() { debian true; }

packages_need debian
debian_image
PAIR_PREPARE=databases_disks pair_begin \
	"disk = /var/lib/remus/debian.qcow2 format=qcow2" "disk = /var/lib/remus/data.img"
must alpha start "$VM"
wait_until 400 is_up || die "Debian does not answer"
# An emulated guest on a busy machine takes over a minute for initdb alone.
# shellcheck disable=SC2016 # expands in the guest
DEBIAN_SECONDS=400 debian 'set -e
	mkfs.xfs -q /dev/vdb
	echo "/dev/vdb /data xfs defaults 0 0" >>/etc/fstab
	mkdir /data
	mount /data
	pg_createcluster -d /data/pg -p 5433 $(ls /usr/lib/postgresql) xfs
	systemctl daemon-reload
	systemctl start postgresql@$(ls /usr/lib/postgresql)-xfs' || die "no second disk"
wait_until 60 has_databases || die "PostgreSQL does not begin"
for words in "$PSQL -c" "$SQLITE"; do
	debian "$words 'create table rows (tag text, n int, primary key (tag, n))'" ||
		die "no table by $words"
done
protect_from alpha
fail_at_random
in_order
debian "systemctl stop 'postgresql@*' && umount /data && xfs_repair -n /dev/vdb" ||
	die "the xfs is damaged"
debian systemctl poweroff || :
wait_until 60 qemu_gone "$P" || die "Debian does not power off"
pair_stop "$P" "$B"
debian_disk_check "$(host_dir "$P" lib)/debian.qcow2" || die "the ext4 is damaged"
