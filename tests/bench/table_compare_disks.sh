# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# compare_disks - this build in turns with COMPARE_WITH=DESTDIR: syncs, and a guest's reads and writes.
# shellcheck source=tests/bench/table_store.sh
. "$BENCH_DIR/table_store.sh"
# shellcheck source=tests/bench/table_resync.sh
. "$BENCH_DIR/table_resync.sh"

compare_writes() { # OPTION...
	host_exec alpha fio --name=x --size=$STORE_SIZE --refill_buffers --end_fsync=1 --ioengine=nbd \
		--uri="nbd+unix:///disk0?socket=/run/remus/$VM.nbd" "$@" >/dev/null || give_up "fio fails"
	sync -f "$LAB_DIR"
}

# Right after a sync, when all data have hashes.
compare_reads() { # BUILD WHAT cached|cold OPTION...
	if [ "$3" = cold ]; then
		host_exec alpha dd if="/var/lib/remus/$VM.img" iflag=nocache count=0 status=none
	else
		host_exec alpha cat "/var/lib/remus/$VM.img" >/dev/null
	fi
	host_exec alpha fio --name=x --minimal --size=$STORE_SIZE --ioengine=nbd \
		--uri="nbd+unix:///disk0?socket=/run/remus/$VM.nbd" "${@:4}" |
		awk -F ';' -v row="$2 reads, $3, MB/s|$1|" '$1 == 3 { print row $7 * 1024 / 1e6 }' >>"$FIGURES"
}

compare_resync() { # BUILD WHAT OPTION...
	local MS MB
	host_signal beta remusd TERM
	wait_until 60 remusd_ended beta || give_up "beta: remusd does not end"
	host_exec alpha remusctl alone "$VM" --peer-is-dead >/dev/null || give_up "alone"
	compare_writes "${@:3}"
	until_protected beta_begins
	echo "$2|$1|$MS" >>"$FIGURES"
}

compare_disks_round() { # BUILD
	local h job rate MS MB
	hosts_anew
	VM_MEMORY=16M vm_define "driver = fake" "disk = /var/lib/remus/$VM.img" "link_timeout = 10s"
	sed -i '/^\(kernel\|initrd\|append\|console\)/d' "$LAB_DIR"/{alpha,beta}/etc/"$VM.conf"
	store_images
	for h in alpha beta; do
		host_spawn $h remusd remusd -f "$VM"
		wait_until 20 answers $h || give_up "no remusd on $h"
	done
	vm_start alpha || give_up "the guest does not start"
	compare_writes --rw=write --bs=1M
	until_protected protect
	echo "initial sync, ms|$1|$MS" >>"$FIGURES"
	sync -f "$LAB_DIR"
	for job in cached cold; do
		compare_reads "$1" sequential $job --rw=read --bs=1M --iodepth=4
		compare_reads "$1" scattered $job --rw=randread --bs=4k --iodepth=4 --number_ios=30000
	done
	for job in sequential scattered flushed; do
		sync -f "$LAB_DIR"
		read -r rate _ < <(store_fio "/run/remus/$VM.nbd" $job)
		echo "$job writes, MB/s|$1|$rate" >>"$FIGURES"
	done
	compare_resync "$1" "resync of all, ms" --rw=write --bs=1M
	compare_resync "$1" "resync of 2,000 blocks, ms" --rw=randwrite --bs=4k --number_ios=2000
}

compare_median() { # WHAT BUILD
	awk -F '|' -v what="$1" -v build="$2" '$1 == what && $2 == build { print $3 }' "$FIGURES" |
		sort -g | awk '{ v[NR] = $1 } END { print v[int((NR + 1) / 2)] }'
}

table_compare_disks() {
	local rounds=${COMPARE_ROUNDS:-5} FIGURES=$OUT/compare_disks.txt n what other this
	[ "$QUICK" = false ] || rounds=1 STORE_S=2
	[ -d "${COMPARE_WITH:-}" ] || die "compare_disks needs COMPARE_WITH=DESTDIR of another installation"
	table compare_disks "Against another build: syncs, reads and writes" "what|what|-" "other|other|1" \
		"this|this|1" "ratio|ratio|2"
	: >"$FIGURES"
	lab_once
	for ((n = 1; n <= rounds; n++)); do
		step "round $n"
		PRODUCT_ROOT=$COMPARE_WITH compare_disks_round other
		compare_disks_round this
	done
	while read -r what; do
		other=$(compare_median "$what" other) this=$(compare_median "$what" this)
		row what="$what" other="$other" this="$this" ratio="$(calc "$this / $other")"
	done < <(awk -F '|' '!seen[$1]++ { print $1 }' "$FIGURES")
	note "Medians of $rounds rounds.  The disk has $STORE_SIZE of noise, and the writes are those of the" \
		"table store.  A resync follows writes without a backup, and begins with the backup's remusd."
	load_note
	table_end
}
