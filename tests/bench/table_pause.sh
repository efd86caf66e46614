# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# pause - how long the guest stands still, beside what QEMU's own commands
# take: the same guest in a plain QEMU, checkpointed by bench_qmp.

PAUSE_INTERVAL_MS=25

# The same command line, but for what remusd would have given it open: control
# connection, RAM file, network, disk.
plain_words() {
	sed -e 's|^socket,id=qmp,fd=.*|socket,id=qmp,path=/run/plain.qmp,server=on,wait=off|' \
		-e 's|id=\(pause[0-9]\),fd=.*|id=\1,path=/run/plain.\1,server=on,wait=off|' \
		-e "s|=nbd,.*|=file,node-name=drive0,filename=/var/lib/remus/$VM.img|" \
		-e 's|mem-path=/proc/self/fd/[0-9]*|mem-path=/dev/shm/plain.ram|' \
		-e 's|^dgram,id=net0,.*|tap,id=net0,ifname=plain0,script=no,downscript=no|' \
		-e '/^-S$/d' "$1"
}

plain_ended() { ! host_alive alpha plain; }
plain_is_there() { host_exec alpha test -S /run/plain.qmp; }

# plain_begin WORDS_FILE
plain_begin() {
	local words
	mapfile -t words < <(plain_words "$1")
	host_exec alpha ip tuntap add dev plain0 mode tap
	host_exec alpha ip link set plain0 master br0 up
	host_spawn alpha plain "${words[@]}"
	wait_until 20 plain_is_there || give_up "the plain QEMU does not" \
		"start: $(cat "$LAB_DIR/alpha-plain.log")"
	wait_until 90 vm_answers || give_up "no answer from the plain guest"
	sleep 1
}

plain_end() {
	host_signal alpha plain TERM || :
	wait_until 20 plain_ended || give_up "the plain QEMU does not end"
	host_exec alpha rm -f /run/plain.{qmp,pause{0,1}} /dev/shm/plain.ram \
		/dev/shm/plain.state
	host_exec alpha ip link del plain0
}

# pause_cell MEGABYTES PROCESSORS LOAD COUNT
pause_cell() {
	local mb=$1 cpus=$2 load=$3 count=$4 ours ref words VM_DISK=''
	words=$OUT/pause.words
	step "$mb MB, $cpus, $load: protected"
	[[ $load != *disk ]] || VM_DISK=256M
	pair_up "$mb" "$([ "$load" != memload ] || echo 20000,16)" \
		"interval = $PAUSE_INTERVAL_MS" "cpus = $cpus"
	qemu_words alpha >"$words"
	[[ $load != redis* ]] || load_begin 2000
	protect
	sleep $((count * PAUSE_INTERVAL_MS / 1000)) # asking for status would take a processor
	ours=$(host_exec alpha remusctl status "$VM" --json)
	[[ $load != redis* ]] || load_end >/dev/null
	[ "$(jq -r .state <<<"$ours")" = protected ] || give_up "no longer protected"
	[ "$load" = idle ] || [ "$(jq .dirty_pages.p50 <<<"$ours")" -gt 20 ] ||
		give_up "$mb MB, $load: there is no load"
	pair_down

	step "$mb MB, $cpus, $load: plain QEMU"
	[ -z "$VM_DISK" ] || guest_disk "$(vm_image alpha)" "$VM_DISK"
	plain_begin "$words"
	rm -f "$words"
	[[ $load != redis* ]] || load_begin 2000
	ref=$(host_exec alpha "$BENCH_BIN/bench_qmp" /run/plain.pause{0,1} \
		/dev/shm/plain.state "$PAUSE_INTERVAL_MS" "$count")
	[[ $load != redis* ]] || load_end >/dev/null
	plain_end
	row mb="$mb" cpus="$cpus" load="$load" \
		dirty="$(jq .dirty_pages.p50 <<<"$ours")" track="$(jq .track_us.p50 <<<"$ours")" \
		p50="$(jq .pause_us.p50 <<<"$ours")" p99="$(jq .pause_us.p99 <<<"$ours")" \
		ref50="$(jq .pause.p50 <<<"$ref")" ref99="$(jq .pause.p99 <<<"$ref")" \
		save="$(jq .save.p50 <<<"$ref")" \
		ratio="$(jq -n --argjson a "$ours" --argjson b "$ref" \
			'$a.pause_us.p50 / $b.pause.p50')"
}

# A plain QEMU lacks its store.
pause_server() { # COUNT
	step server
	guest_up server "interval = $PAUSE_INTERVAL_MS"
	load_begin 2000
	protect
	sleep $(($1 * PAUSE_INTERVAL_MS / 1000))
	row mb=128 cpus=1 load="redis, server" dirty="$(status_of alpha .dirty_pages.p50)" \
		track="$(status_of alpha .track_us.p50)" p50="$(status_of alpha .pause_us.p50)" \
		p99="$(status_of alpha .pause_us.p99)"
	load_end >/dev/null
	pair_down
}

table_pause() {
	local cell count=320
	local cells=("128 1 "{idle,redis,redis+disk,memload} {"1024 4","8192 1"}" "{idle,redis})
	[ "$QUICK" = false ] || cells=("128 1 "{idle,redis+disk}) count=80
	table pause "Guest pause at $PAUSE_INTERVAL_MS ms, microseconds" \
		"mb|MB|0" "cpus|CPUs|0" "load|load|-" "dirty|pages|0" "track|tracking|0" \
		"p50|p50|0" "p99|p99|0" "ref50|QMP p50|0" "ref99|p99|0" "save|devices|0" \
		"ratio|p50/QMP|2"
	for cell in "${cells[@]}"; do
		# shellcheck disable=SC2086 # three words
		pause_cell $cell "$count"
	done
	pause_server "$count"
	note "QMP: a plain QEMU with the same guest and load, which only stops, saves its" \
		"devices and resumes. About $count checkpoints each."
	load_note
	plot '{kind: "bars", x: "load", panels: [{title: "128 MB",
		ylabel: "pause, us", where: {mb: 128}, upper_label: "p99",
		y: [{key: "p50", label: "remusd", upper: "p99"},
		{key: "ref50", label: "by QMP", upper: "ref99"}]}]}'
	table_end
}
